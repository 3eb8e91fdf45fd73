//! The match arms of `Decode::merge`, which read the fields of one tag.
//!
//! Invariant: an arm consumes the field whose tag has been read, and a repeated field's arm also consumes the fields
//! with the same tag that follow it.

use proc_macro2::{Literal, TokenStream};
use quote::quote;

use super::Emitter;
use super::decode::{WORD_BITS, missing_ident};
use super::field::{self, Shape};
use super::form::{Form, codec, field_codec, member, unknown_fields_member};
use super::number::hex;
use super::scope::{Scope, ident};
use crate::model::{Field, Message, Presence, Type};

impl Emitter<'_> {
    /// Emits the match arm of a field with at most one value, outside a oneof.
    pub(super) fn single_read(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        field: &Field,
        form: Form,
        bit: Option<usize>,
    ) -> TokenStream {
        let tag = hex(field::tag(field));
        let member = member(field);
        let is_optional = field.presence == Presence::Explicit;
        let some = scope.prelude("Some");
        let missing = bit.map(|bit| (missing_ident(bit / WORD_BITS), Literal::u64_unsuffixed(1 << (bit % WORD_BITS))));
        let mark_found = missing.as_ref().map(|(word, bit)| quote!(#word &= !#bit;));
        let wrap = |value: TokenStream| if is_optional { quote!(#some(#value)) } else { value };
        match Shape::of(field.ty) {
            Shape::Scalar if self.may_be_closed_enum(field) => {
                let read = closed_read(scope, message, field, &unknown_fields(scope, message));
                let set = wrap(quote!(value));
                quote! {
                    #tag => if let #some(value) = #read? { self.#member = #set; #mark_found },
                }
            }
            Shape::Scalar => {
                let codec = scope.as_trait(field_codec(scope, field), "Reads");
                if field.ty == Type::Bytes && form == Form::Owned {
                    let set = ident(if is_optional { "set_optional" } else { "set" });
                    let call = quote!(#codec::#set(&mut self.#member, &mut input, ctx)?);
                    return match_arm(&tag, &call, mark_found.as_ref());
                }
                let read = value_read(&codec, message, field);
                let set = wrap(quote!(#read?));
                match_arm(&tag, &quote!(self.#member = #set), mark_found.as_ref())
            }
            shape => {
                if is_optional {
                    let function = scope.wire(&format!("read_optional_{}", shape.name()));
                    return quote!(#tag => #function(#tag, &mut self.#member, &mut input, ctx)?,);
                }
                let function = scope.wire(&format!("read_{}", shape.name()));
                let seen_before = missing.map_or(quote!(false), |(word, bit)| quote!(#word & #bit == 0));
                quote!(#tag => { #function(#tag, &mut self.#member, #seen_before, &mut input, ctx)?; #mark_found })
            }
        }
    }

    /// Emits the expression that reads consecutive values of a repeated field, or a packed run.
    pub(super) fn repeated_read(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        field: &Field,
        packed: bool,
    ) -> TokenStream {
        let tag = hex(if packed { field::packed_tag(field) } else { field::tag(field) });
        let member = member(field);
        match Shape::of(field.ty) {
            Shape::Scalar if self.may_be_closed_enum(field) => {
                let function = if packed { "read_packed_closed" } else { "read_repeated_closed" };
                let unknown = unknown_fields(scope, message);
                let function = scope.wire(function);
                quote!(#function(#tag, &mut self.#member, #unknown, &mut input, ctx))
            }
            Shape::Scalar => {
                let codec = scope.as_trait(field_codec(scope, field), "Reads");
                if packed {
                    quote!(#codec::read_packed(&mut self.#member, &mut input, ctx))
                } else {
                    let read = quote!(#codec::read_repeated(#tag, &mut self.#member, &mut input, ctx));
                    with_text_field(scope, message, field, read)
                }
            }
            shape => {
                let function = scope.wire(&format!("read_repeated_{}", shape.name()));
                quote!(#function(#tag, &mut self.#member, &mut input, ctx))
            }
        }
    }

    /// Emits the expression that reads one entry of a map.
    pub(super) fn map_read(&self, scope: &Scope<'_>, message: &Message, field: &Field, key: Type) -> TokenStream {
        let member = member(field);
        let [key_tag, value_tag] = field::entry_tags(key, field.ty).map(hex);
        let key_codec = codec(scope, key);
        if self.may_be_closed_enum(field) {
            let function = scope.wire("read_map_closed");
            let unknown = unknown_fields(scope, message);
            let read = quote! {
                #function::<#key_codec, _, _>(
                    tag, [#key_tag, #value_tag], &mut self.#member, #unknown, &mut input, ctx,
                )
            };
            let read = with_text_field(scope, message, field, read);
            return quote!(#read?,);
        }
        let function = scope.wire("read_map");
        let value_codec = field_codec(scope, field);
        let read = quote! {
            #function::<#key_codec, #value_codec, _, _>(tag, [#key_tag, #value_tag], &mut self.#member, &mut input, ctx)
        };
        let read = with_text_field(scope, message, field, read);
        quote!(#read?,)
    }

    /// Reports whether the Rust type of a field may be a closed enum, so that an unknown number is kept among the unknown
    /// fields. The code that does so also reads open enums.
    ///
    /// An enum of another crate may be derived, and closed although the schema declares it open. If its field is
    /// implicit, a missing value would look like the default. So that field is read as an open enum, which does not
    /// compile for a closed one.
    pub(super) fn may_be_closed_enum(&self, field: &Field) -> bool {
        let Type::Enum(id) = field.ty else { return false };
        let item = self.schema.enumeration(id);
        item.closed || item.path.root.is_some() && field.presence != Presence::Implicit
    }
}

/// Emits the expression that reads a single value. An error about text names the field.
pub(super) fn value_read(codec: &TokenStream, message: &Message, field: &Field) -> TokenStream {
    if field.ty != Type::String {
        return quote!(#codec::read(&mut input, ctx));
    }
    let name = format!("{}.{}", message.full_name, field.name);
    quote!(#codec::read_named(#name, &mut input, ctx))
}

/// Wraps the expression that reads several values or a map with text, so that an error about the text names the field.
fn with_text_field(scope: &Scope<'_>, message: &Message, field: &Field, read: TokenStream) -> TokenStream {
    if field.ty != Type::String && !matches!(field.presence, Presence::Map { key: Type::String }) {
        return read;
    }
    let (function, name) = (scope.wire("text_field"), format!("{}.{}", message.full_name, field.name));
    quote!(#function(#name, #read))
}

/// Emits a match arm that runs `action` and then marks the field as found.
fn match_arm(tag: &Literal, action: &TokenStream, mark_found: Option<&TokenStream>) -> TokenStream {
    mark_found.map_or_else(|| quote!(#tag => #action,), |mark_found| quote!(#tag => { #action; #mark_found }))
}

/// Emits the expression that reads the number of a closed enum. An unknown number is stored in the unknown fields.
pub(super) fn closed_read(scope: &Scope<'_>, message: &Message, field: &Field, unknown: &TokenStream) -> TokenStream {
    let tag = hex(field::tag(field));
    if field.presence == Presence::Required {
        let (function, name) = (scope.wire("read_required_closed"), format!("{}.{}", message.full_name, field.name));
        return quote!(#function(#name, #tag, #unknown, &mut input, ctx));
    }
    let function = scope.wire("read_closed");
    quote!(#function(#tag, #unknown, &mut input, ctx))
}

/// Returns the expression for the collection of unknown fields.
pub(super) fn unknown_fields(scope: &Scope<'_>, message: &Message) -> TokenStream {
    if let Some(unknown) = unknown_fields_member(message) {
        quote!(&mut self.#unknown)
    } else {
        let ignore = scope.wire("Ignore");
        quote!(&mut #ignore)
    }
}

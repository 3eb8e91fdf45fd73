//! Emits the expressions that write the fields of a message.
//!
//! Each expression, a *write*, takes the writer `out` by value and evaluates to the writer at its new position. Most are
//! one call of the runtime, with the field's tag:
//!
//! ```text
//! required uint32 id = 1;      wire::Uint32::put(0x08, &self.id, out)
//! repeated Item items = 2;     wire::put_repeated_message(0x12, &self.items, out)
//! ```
//!
//! Scalars are written by their *codec*, a type such as `wire::Uint32`. Nested messages are written by free functions.
//!
//! Invariant: fields are written in the order of their numbers, and a oneof at the position of its lowest number.

use std::collections::BTreeSet;

use proc_macro2::{Ident, TokenStream};
use quote::quote;

use super::Emitter;
use super::field::{self, Shape, by_number};
use super::form::{Form, codec, field_codec, member, member_token};
use super::number::hex;
use super::oneof::oneof_path;
use super::scope::{Scope, ident};
use crate::model::{Field, Message, Oneof, Presence, Type};

impl Emitter<'_> {
    /// Emits a write for each field and each oneof of `self`. `form` says whether `self` owns or borrows its data.
    pub(super) fn field_writes(&self, scope: &Scope<'_>, message: &Message, form: Form) -> Vec<TokenStream> {
        let mut numbered_writes = Vec::new();
        let mut written_oneofs = BTreeSet::new();
        for field in by_number(&message.fields) {
            if let Presence::Oneof(index) = field.presence {
                // One write covers all fields of a oneof, so only the first of them emits it.
                if written_oneofs.insert(index) {
                    numbered_writes
                        .push((field.number, self.write_oneof(scope, message, &message.oneofs[index], form)));
                }
            } else {
                let member = member(field);
                let write = write_field(scope, field, &quote!(&self.#member));
                numbered_writes.push((field.number, self.with_field_span(message, field, write)));
            }
        }
        // A separate oneof is a hand-written enum that writes its own fields, so these are not in `message.fields`.
        for oneof in &message.separate_oneofs {
            let (put_oneof, member) = (scope.wire("put_oneof"), member_token(&oneof.rust_name));
            numbered_writes.push((oneof.number, quote!(#put_oneof(&self.#member, out))));
        }
        numbered_writes.sort_by_key(|(number, _)| *number);
        numbered_writes.into_iter().map(|(_, write)| write).collect()
    }
}

/// Emits the write of one field. `value` is an expression for a reference to the field's value.
pub(super) fn write_field(scope: &Scope<'_>, field: &Field, value: &TokenStream) -> TokenStream {
    let codec_function = |name| {
        let (codec, name) = (scope.as_trait(field_codec(scope, field), "Writes"), ident(name));
        quote!(#codec::#name)
    };
    let shape = Shape::of(field.ty);
    let function = match (shape, field.presence) {
        (_, Presence::Map { key }) => return write_map(scope, field, key, value),

        (Shape::Scalar, Presence::Required | Presence::Oneof(_)) => codec_function("put"),
        (Shape::Scalar, Presence::Explicit) => codec_function("put_optional"),
        (Shape::Scalar, Presence::Implicit) => codec_function("put_implicit"),
        (Shape::Scalar, Presence::Repeated { packed: false }) => codec_function("put_repeated"),
        (Shape::Scalar, Presence::Repeated { packed: true }) => codec_function("put_packed"),

        (Shape::Message, Presence::Explicit) => scope.wire("put_optional_message"),
        (Shape::Message, Presence::Repeated { .. }) => scope.wire("put_repeated_message"),
        (Shape::Message, _) => scope.wire("put_message"),

        (Shape::Group, Presence::Explicit) => scope.wire("put_optional_group"),
        (Shape::Group, Presence::Repeated { .. }) => scope.wire("put_repeated_group"),
        (Shape::Group, _) => scope.wire("put_group"),
    };
    // Packed values share one length prefix, so their tag has another wire type than that of a single value.
    let is_packed = shape == Shape::Scalar && field.presence == Presence::Repeated { packed: true };
    let tag = hex(if is_packed { field::packed_tag(field) } else { field::tag(field) });
    quote!(#function(#tag, #value, out))
}

/// Emits the write of a map field. `map` is an expression for a reference to the map, and `field.ty` is the type of its
/// values.
fn write_map(scope: &Scope<'_>, field: &Field, key_type: Type, map: &TokenStream) -> TokenStream {
    let (tag, key_codec) = (hex(field::tag(field)), codec(scope, key_type));
    let [key_tag, value_tag] = field::entry_tags(key_type, field.ty).map(hex);
    if Shape::of(field.ty) == Shape::Scalar {
        let (value_codec, function) = (field_codec(scope, field), scope.wire("put_map"));
        quote!(#function::<#key_codec, #value_codec, _, _>(#tag, [#key_tag, #value_tag], #map, out))
    } else {
        let function = scope.wire("put_message_map");
        quote!(#function::<#key_codec, _, _>(#tag, [#key_tag, #value_tag], #map, out))
    }
}

impl Emitter<'_> {
    /// Emits the write of a generated oneof: `match &self.payment { Some(Payment::Cents(value)) => …, None => out }`.
    fn write_oneof(&self, scope: &Scope<'_>, message: &Message, oneof: &Oneof, form: Form) -> TokenStream {
        let (member, enum_path) = (ident(&oneof.rust_name), oneof_path(scope, message, oneof, form));
        let (some, none) = (scope.prelude("Some"), scope.prelude("None"));
        let arms = self.variant_arms(scope, message, oneof, |variant| quote!(#some(#enum_path::#variant(value))));
        quote!(match &self.#member { #arms #none => out, })
    }

    /// Emits the write with which a hand-written oneof encodes itself: `match self { Self::Cents(value) => … }`.
    pub(super) fn write_own_variant(&self, scope: &Scope<'_>, message: &Message, oneof: &Oneof) -> TokenStream {
        let arms = self.variant_arms(scope, message, oneof, |variant| quote!(Self::#variant(value)));
        quote!(match self { #arms })
    }

    /// Emits a match arm for each variant of a oneof. `pattern` gets the name of the variant, and has to bind `value`.
    fn variant_arms(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        oneof: &Oneof,
        pattern: impl Fn(Ident) -> TokenStream,
    ) -> TokenStream {
        let arms = oneof.variants.iter().map(|(field_index, variant)| {
            let field = &message.fields[*field_index];
            let write = write_field(scope, field, &quote!(value));
            let pattern = pattern(ident(variant));
            self.with_field_span(message, field, quote!(#pattern => #write,))
        });
        arms.collect()
    }
}

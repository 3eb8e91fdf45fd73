//! `Message` impls, which encode messages.
//!
//! Invariant: fields are written in the order of their numbers, a oneof at the
//! position of its lowest number, and unknown fields last.

use std::collections::BTreeSet;

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::field::{self, Shape, by_number};
use super::form::{Form, codec, field_codec, member, member_token, unknown_fields_member};
use super::impl_header::ImplHeader;
use super::number::hex;
use super::oneof::oneof_path;
use super::scope::{Scope, ident};
use crate::model::{Field, Message, Oneof, Presence, SeparateOneof, Type};

impl Emitter<'_> {
    /// Emits the `Message` impl of one form.
    pub(super) fn message_impl(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let (message_trait, writer) = (scope.runtime("Message"), scope.wire("Writer"));
        let ImplHeader { generics, name, bounds } = self.encoding_header(message, form, &message_trait);
        let full_name = &message.full_name;
        let mut field_writes = self.field_writes(scope, message, form);
        if self.is_raw(message) {
            field_writes.push(quote!(out.raw(&self.body)));
        } else if let Some(unknown) = unknown_fields_member(message) {
            field_writes.push(quote!(self.#unknown.put(out)));
        }
        let (heap_size, at_least) = (self.heap_size_constant(scope, message), at_least(scope, message));
        let (lifetime, table) = (self.writers_lifetime(), self.table(scope, message, form));
        let method = |name: &str, field_writes: &[TokenStream]| {
            let (name, out) = (ident(name), quote!(out));
            let (last, others) = field_writes.split_last().unwrap_or((&out, &[]));
            quote! {
                #[inline]
                fn #name<#lifetime>(&self, out: #writer<#lifetime>) -> #writer<#lifetime> {
                    #(let out = #others;)*
                    #last
                }
            }
        };
        let omits_fields = message.bodyless && !self.is_raw(message);
        let encode = method("encode", if omits_fields { &[] } else { &field_writes });
        let has_fields = !(message.fields.is_empty() && message.separate_oneofs.is_empty());
        let encode_fields = (omits_fields && has_fields).then(|| method("encode_even_if_bodyless", &field_writes));
        quote! {
            impl #generics #message_trait for #name #bounds {
                const NAME: &'static str = #full_name;
                #heap_size
                #table

                #at_least

                #encode

                #encode_fields
            }
        }
    }

    /// Returns the lifetime of the writer. Its name does not occur in a hand-written declaration.
    fn writers_lifetime(&self) -> TokenStream {
        self.declared.map_or_else(|| quote!('w), |declared| declared.unused_lifetime("w"))
    }

    /// Emits the constant `BEHIND`: the heap memory that an empty message uses. Only required message fields contribute
    /// to it.
    fn heap_size_constant(&self, scope: &Scope<'_>, message: &Message) -> Option<TokenStream> {
        let members: Vec<TokenStream> = message
            .fields
            .iter()
            .filter(|field| field.presence == Presence::Required && self.allocates(field))
            .map(|field| {
                let (function, member) = (scope.wire("behind"), member(field));
                self.with_field_span(message, field, quote!(#function(|message: &Self| &message.#member)))
            })
            .collect();
        (!members.is_empty()).then(|| quote!(const BEHIND: usize = #(#members)+*;))
    }

    /// Reports whether an empty value of a field's type may allocate. Visits each message once, because there may be
    /// exponentially many paths along required fields.
    fn allocates(&self, field: &Field) -> bool {
        let mut seen = BTreeSet::new();
        let mut queue = vec![field];
        while let Some(field) = queue.pop() {
            let (Type::Message(id) | Type::Group(id)) = field.ty else { continue };
            // A derive cannot see the fields of another hand-written message.
            if field.boxed || self.declared.is_some() {
                return true;
            }
            if seen.insert(id) {
                let fields = &self.schema.message(id).fields;
                queue.extend(fields.iter().filter(|field| field.presence == Presence::Required));
            }
        }
        false
    }

    /// Emits the method that writes a separate oneof.
    pub(super) fn variants_encode(&self, scope: &Scope<'_>, message: &Message, oneof: &Oneof) -> TokenStream {
        let arms = variant_arms(scope, message, oneof, |variant| quote!(Self::#variant(value)));
        let (writer, lifetime) = (scope.wire("Writer"), self.writers_lifetime());
        quote! {
            #[inline]
            fn encode<#lifetime>(&self, out: #writer<#lifetime>) -> #writer<#lifetime> {
                match self { #(#arms)* }
            }
        }
    }

    /// Emits an expression for each field, which writes the field to the writer `out` and returns the writer.
    fn field_writes(&self, scope: &Scope<'_>, message: &Message, form: Form) -> Vec<TokenStream> {
        let mut written = vec![false; message.oneofs.len()];
        let mut separate = message.separate_oneofs.iter().collect::<Vec<_>>();
        separate.sort_by_key(|oneof| oneof.number);
        let mut separate = separate.into_iter().peekable();
        let mut field_writes = Vec::new();
        for field in by_number(&message.fields) {
            while let Some(oneof) = separate.next_if(|oneof| oneof.number < field.number) {
                field_writes.push(put_separate(scope, oneof));
            }
            field_writes.push(match field.presence {
                // A oneof is written once, at the position of its lowest number.
                Presence::Oneof(index) if std::mem::replace(&mut written[index], true) => continue,
                Presence::Oneof(index) => put_oneof(scope, message, &message.oneofs[index], form),
                _ => {
                    let member = member(field);
                    self.with_field_span(message, field, put(scope, field, &quote!(&self.#member)))
                }
            });
        }
        field_writes.extend(separate.map(|oneof| put_separate(scope, oneof)));
        field_writes
    }
}

/// Emits `at_least`, a lower bound of the encoded length: the total length of all singular bytes and text fields.
///
/// Emitted only if the message has such a field that is not optional. Other messages are usually short, so inspecting
/// all of their fields would cost more than it saves. A message with a code does not get the method either, because it
/// is rarely nested.
fn at_least(scope: &Scope<'_>, message: &Message) -> Option<TokenStream> {
    if message.code.is_some() {
        return None;
    }
    let values = || message.fields.iter().filter(|field| matches!(field.ty, Type::Bytes | Type::String));
    values().find(|field| matches!(field.presence, Presence::Required | Presence::Implicit))?;
    let mut lengths = values().filter_map(|field| {
        let (codec, member) = (scope.as_trait(field_codec(scope, field), "Writes"), member(field));
        match field.presence {
            Presence::Required | Presence::Implicit => Some(quote!(#codec::at_least(&self.#member))),
            Presence::Explicit => Some(quote!(#codec::optional_at_least(&self.#member))),
            _ => None,
        }
    });
    let first = lengths.next()?;
    // Not `+`, which triggers clippy's `arithmetic_side_effects`. A smaller sum is also a lower bound.
    Some(quote! {
        #[inline]
        fn at_least(&self) -> usize {
            #first #(.wrapping_add(#lengths))*
        }
    })
}

/// Emits the expression that writes a oneof.
fn put_oneof(scope: &Scope<'_>, message: &Message, oneof: &Oneof, form: Form) -> TokenStream {
    let member = ident(&oneof.rust_name);
    let path = oneof_path(scope, message, oneof, form);
    let (some, none) = (scope.prelude("Some"), scope.prelude("None"));
    let arms = variant_arms(scope, message, oneof, |variant| quote!(#some(#path::#variant(value))));
    quote!(match &self.#member { #(#arms)* #none => out, })
}

/// Emits the match arms that write the variants of a oneof.
fn variant_arms(
    scope: &Scope<'_>,
    message: &Message,
    oneof: &Oneof,
    pattern: impl Fn(proc_macro2::Ident) -> TokenStream,
) -> Vec<TokenStream> {
    let arm = |(index, variant): &(usize, String)| {
        let put = put(scope, &message.fields[*index], &quote!(value));
        let pattern = pattern(ident(variant));
        quote!(#pattern => #put,)
    };
    oneof.variants.iter().map(arm).collect()
}

/// Emits the expression that writes a separate oneof.
fn put_separate(scope: &Scope<'_>, oneof: &SeparateOneof) -> TokenStream {
    let member = member_token(&oneof.rust_name);
    let function = scope.wire("put_oneof");
    quote!(#function(&self.#member, out))
}

/// Emits the expression that writes one field. `value` is a reference to the field's value.
pub(super) fn put(scope: &Scope<'_>, field: &Field, value: &TokenStream) -> TokenStream {
    let shape = Shape::of(field.ty);
    let tag = hex(field::tag(field));
    if let Presence::Map { key } = field.presence {
        return put_map(scope, field, key, value);
    }
    if shape == Shape::Scalar {
        let codec = scope.as_trait(field_codec(scope, field), "Writes");
        let (kind, tag) = match field.presence {
            Presence::Required | Presence::Oneof(_) => ("", tag),
            Presence::Explicit => ("optional", tag),
            Presence::Implicit => ("implicit", tag),
            Presence::Repeated { packed: true } => ("packed", hex(field::packed_tag(field))),
            Presence::Repeated { packed: false } | Presence::Map { .. } => ("repeated", tag),
        };
        let function = put_function(kind, "");
        return quote!(#codec::#function(#tag, #value, out));
    }
    let kind = match field.presence {
        Presence::Explicit => "optional",
        Presence::Repeated { .. } => "repeated",
        _ => "",
    };
    let function = scope.wire(&put_function(kind, shape.name()).to_string());
    quote!(#function(#tag, #value, out))
}

/// Emits the expression that writes a map field.
fn put_map(scope: &Scope<'_>, field: &Field, key: Type, value: &TokenStream) -> TokenStream {
    let tag = hex(field::tag(field));
    let key_codec = codec(scope, key);
    let [key_tag, value_tag] = field::entry_tags(key, field.ty).map(hex);
    if Shape::of(field.ty) != Shape::Scalar {
        let function = scope.wire("put_message_map");
        return quote!(#function::<#key_codec, _, _>(#tag, [#key_tag, #value_tag], #value, out));
    }
    let value_codec = field_codec(scope, field);
    let function = scope.wire("put_map");
    quote!(#function::<#key_codec, #value_codec, _, _>(#tag, [#key_tag, #value_tag], #value, out))
}

/// Returns the name of a runtime function, such as `put_optional` or `put_repeated_message`.
fn put_function(kind: &str, shape: &str) -> proc_macro2::Ident {
    let parts: Vec<&str> = ["put", kind, shape].into_iter().filter(|part| !part.is_empty()).collect();
    ident(&parts.join("_"))
}

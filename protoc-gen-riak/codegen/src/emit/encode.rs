//! Emits the impl of `Message`, the trait that encodes a message.
//!
//! For `message User { required bytes name = 1; optional uint32 age = 2; }`, the impl is:
//!
//! ```text
//! impl Message for User {
//!     const NAME: &'static str = "User";
//!
//!     fn at_least(&self) -> usize { wire::Bytes::at_least(&self.name) }
//!
//!     fn encode<'w>(&self, out: wire::Writer<'w>) -> wire::Writer<'w> {
//!         let out = wire::Bytes::put(0x0a, &self.name, out);
//!         let out = wire::Uint32::put_optional(0x10, &self.age, out);
//!         self.unknown_fields.put(out)
//!     }
//! }
//! ```
//!
//! Each line of `encode` has one *write*: an expression that takes the writer `out`, and returns it at its new position.

use std::collections::BTreeSet;

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::form::{Form, field_codec, member, unknown_fields_member};
use super::impl_header::ImplHeader;
use super::scope::{Scope, ident};
use crate::model::{Field, Message, Presence, Type};

impl Emitter<'_> {
    /// Emits the `Message` impl. `form` selects the struct that owns its data or the struct that borrows it.
    pub(super) fn message_impl(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let (message_trait, full_name) = (scope.runtime("Message"), &message.full_name);
        let ImplHeader { generics, name, bounds } = self.encoding_header(message, form, &message_trait);
        let encode_methods = self.encode_methods(scope, message, form);
        let heap_size_constant = self.heap_size_constant(scope, message);
        let at_least_method = at_least_method(scope, message);
        let json_table = self.table(scope, message, form);
        quote! {
            impl #generics #message_trait for #name #bounds {
                const NAME: &'static str = #full_name;
                #heap_size_constant
                #json_table
                #at_least_method
                #encode_methods
            }
        }
    }

    /// Emits `encode`, and `encode_even_if_bodyless` if that has to differ from `encode`.
    fn encode_methods(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let mut writes = self.field_writes(scope, message, form);
        // A raw message is not protobuf. It holds its encoded bytes in the member `body`.
        if self.is_raw(message) {
            let borrow = (!self.has_slices(form)).then(|| quote!(&));
            writes.push(quote!(out.raw(#borrow self.body)));
            return self.writer_method(scope, "encode", &writes);
        }
        // Unknown fields are written last.
        writes.extend(unknown_fields_member(message).map(|member| quote!(self.#member.put(out))));
        if !message.bodyless {
            return self.writer_method(scope, "encode", &writes);
        }
        // A bodyless message is sent as nothing but its message code, so `encode` writes nothing. JSON and the text format
        // still show its fields. They are converted from the bytes that `encode_even_if_bodyless` writes.
        let mut methods = self.writer_method(scope, "encode", &[]);
        if !message.fields.is_empty() || !message.separate_oneofs.is_empty() {
            methods.extend(self.writer_method(scope, "encode_even_if_bodyless", &writes));
        }
        methods
    }

    /// Emits the method `name`, which passes the writer through all `writes` and returns it.
    pub(super) fn writer_method(&self, scope: &Scope<'_>, name: &str, writes: &[TokenStream]) -> TokenStream {
        let (name, writer_type) = (ident(name), scope.wire("Writer"));
        // A hand-written type may have a lifetime `'w` of its own.
        let lifetime = self.declared.map_or_else(|| quote!('w), |declared| declared.unused_lifetime("w"));
        let body = match writes {
            [] => quote!(out),
            [earlier @ .., last] => quote!(#(let out = #earlier;)* #last),
        };
        let checks = self.checks();
        quote! {
            #[inline]
            fn #name<#lifetime>(&self, out: #writer_type<#lifetime>) -> #writer_type<#lifetime> { #checks #body }
        }
    }

    /// Emits the constant for the heap memory that even an empty message allocates, which the decoder counts towards its
    /// memory limit. The runtime calls this constant `BEHIND`. Returns `None` if the trait's default of zero is right.
    ///
    /// Only a required message in a `Box` allocates while it is empty, so the constant is a sum over required fields:
    /// `const BEHIND: usize = wire::behind(|message: &Self| &message.inner) + …;`.
    fn heap_size_constant(&self, scope: &Scope<'_>, message: &Message) -> Option<TokenStream> {
        let allocating = message.fields.iter().filter(|field| self.may_allocate_when_empty(field));
        let heap_sizes = allocating.map(|field| {
            // The closure is never called. It lets the compiler infer the member's type, whose `BEHIND` is the result.
            let (heap_size_of, member) = (scope.wire("behind"), member(field));
            self.with_field_span(message, field, quote!(#heap_size_of(|message: &Self| &message.#member)))
        });
        let heap_sizes: Vec<TokenStream> = heap_sizes.collect();
        let sum = quote!(#(#heap_sizes)+*);
        let sum = self.checks().filter(|checks| !checks.is_empty()).map_or(sum.clone(), |it| quote!({ #it #sum }));
        (!heap_sizes.is_empty()).then(|| quote!(const BEHIND: usize = #sum;))
    }

    /// Reports whether a chain of required message fields, beginning with `field`, may lead to a `Box`.
    fn may_allocate_when_empty(&self, field: &Field) -> bool {
        // Each message is visited once, because there may be exponentially many chains.
        let (mut visited, mut pending) = (BTreeSet::new(), vec![field]);
        while let Some(field) = pending.pop() {
            let (Presence::Required, Type::Message(id) | Type::Group(id)) = (field.presence, field.ty) else {
                continue;
            };
            // The derive for a hand-written type cannot see the fields of a nested message, so it has to assume a `Box`.
            if field.boxed || self.declared.is_some() {
                return true;
            }
            if visited.insert(id) {
                pending.extend(&self.schema.message(id).fields);
            }
        }
        false
    }
}

/// Emits `at_least`, a cheap lower bound of the encoded length: the total length of the singular bytes and text fields.
/// When the message is nested in another, the writer uses the bound to reserve room for the length prefix.
///
/// Returns `None` if the method would cost more than it saves. The trait's default of zero then applies.
fn at_least_method(scope: &Scope<'_>, message: &Message) -> Option<TokenStream> {
    // A message with a message code is a whole request or response, and is rarely nested.
    if message.code.is_some() {
        return None;
    }
    let strings = || message.fields.iter().filter(|field| matches!(field.ty, Type::Bytes | Type::String));
    // A message without a required or implicit string is usually short.
    if !strings().any(|field| matches!(field.presence, Presence::Required | Presence::Implicit)) {
        return None;
    }
    let mut lengths = strings().filter_map(|field| {
        let (codec, member) = (scope.as_trait(field_codec(scope, field), "Writes"), member(field));
        match field.presence {
            Presence::Required | Presence::Implicit => Some(quote!(#codec::at_least(&self.#member))),
            Presence::Explicit => Some(quote!(#codec::optional_at_least(&self.#member))),
            _ => None,
        }
    });
    let first = lengths.next()?;
    // Not `+`, which triggers clippy's `arithmetic_side_effects`. A sum that wraps is smaller, and still a lower bound.
    Some(quote! {
        #[inline]
        fn at_least(&self) -> usize {
            #first #(.wrapping_add(#lengths))*
        }
    })
}

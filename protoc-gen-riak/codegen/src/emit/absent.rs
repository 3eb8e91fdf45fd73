//! Emits the methods of `Decode` that give absent fields their values: zero, `None` or empty.
//!
//! The decoder starts with the value of `Decode::without_wire_fields()`, and merges the input into it. Unless a type
//! overrides that method, the value is its `Default`. That is wrong if a hand-written `Default` sets, say, `limit` to
//! `Some(10)`: a message without `limit` must decode to `None`. So a struct with `limit: Option<u32>` gets:
//!
//! ```text
//! fn without_wire_fields() -> Self {
//!     let mut message = ManuallyDrop::new(Self::default());
//!     Self::clear_wire_fields(&mut message);
//!     ManuallyDrop::into_inner(message)
//! }
//!
//! fn clear_wire_fields(&mut self) {
//!     if (&self.limit).is_some() { _ = (&mut self.limit).take(); }
//! }
//! ```
//!
//! *Wire fields* are the members that are encoded. Other members, those with `#[riak(skip)]`, keep their values from
//! `Default`, also inside required nested messages.
//!
//! # Why the code has this form
//!
//! - If `Default` is derived, the clearing changes nothing. The optimiser removes it, but only if no call gets the address
//!   of the message. Otherwise, a message with 80 fields took twice the instructions. A call of `drop` would get that
//!   address. So an old value is moved out of its field before it is dropped, and `ManuallyDrop` keeps unwinding from
//!   dropping the message.
//! - Receivers are borrowed explicitly, as in `(&mut self.map).clear()`, so that a trait in the user's scope with a method
//!   of the same name cannot take the call.

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::declared::Declared;
use super::form::{field_codec, member, member_token, unknown_fields_member};
use super::late_zeros::is_zeroed_late;
use super::scope::Scope;
use crate::model::{Field, Message, Presence, Type};

impl Emitter<'_> {
    /// Emits the overrides for `impl Decode<'a>`, where `lifetime` is `'a`. Returns `None` if the message needs none.
    pub(super) fn absent_field_methods(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        lifetime: &TokenStream,
    ) -> Option<TokenStream> {
        match self.declared {
            Some(declared) => self.overrides_for_hand_written_type(scope, message, declared, lifetime),
            None => self.override_for_generated_type(scope, message, lifetime),
        }
    }

    /// Emits both methods for a type with `#[derive(RiakMessage)]`. They cover all fields, because the derive cannot see
    /// whether the type's `Default` is hand-written.
    fn overrides_for_hand_written_type(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        declared: &Declared,
        lifetime: &TokenStream,
    ) -> Option<TokenStream> {
        let clears = self.clear_all_wire_fields(scope, message, lifetime);
        // A message that contains this one as a required field calls `clear_wire_fields` on it. The trait's own version of
        // that method replaces the whole value. So a type with members to keep needs an override, even an empty one.
        let has_members_to_keep = !declared.skipped.is_empty() || message.fields.iter().any(is_zeroed_late);
        if clears.is_empty() && !has_members_to_keep {
            return None;
        }
        let (decode, default) = (scope.runtime("Decode"), scope.prelude("Default"));
        let checks = &declared.checks;
        // Not in debug builds, where inlined copies of the message would take stack at each level of nesting.
        let inline = quote!(#[cfg_attr(not(debug_assertions), inline(always))]);
        Some(quote! {
            #inline
            fn without_wire_fields() -> Self {
                let mut message = ::core::mem::ManuallyDrop::new(<Self as #default>::default());
                <Self as #decode<#lifetime>>::clear_wire_fields(&mut message);
                ::core::mem::ManuallyDrop::into_inner(message)
            }

            #inline
            fn clear_wire_fields(&mut self) { #checks #clears }
        })
    }

    /// Emits the statements that clear the fields, the oneofs and the unknown fields of a hand-written `self`.
    fn clear_all_wire_fields(&self, scope: &Scope<'_>, message: &Message, lifetime: &TokenStream) -> TokenStream {
        let mut clears = TokenStream::new();
        for field in &message.fields {
            clears.extend(self.with_field_span(message, field, clear_field(scope, field, &quote!(self), lifetime)));
        }
        for oneof in &message.separate_oneofs {
            let member = member_token(&oneof.rust_name);
            clears.extend(set_to_none(&quote!(self.#member)));
        }
        clears.extend(unknown_fields_member(message).map(|member| quote!(_ = ::core::mem::take(&mut self.#member);)));
        clears
    }

    /// Emits `without_wire_fields` for a type that is generated from a schema. The `Default` of such a type is generated
    /// too, so the method only clears the fields whose values come from another crate.
    fn override_for_generated_type(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        lifetime: &TokenStream,
    ) -> Option<TokenStream> {
        let fields = message.fields.iter().filter(|field| self.nesting.has_foreign_default(self.schema, field));
        let clears: TokenStream = fields.map(|field| clear_field(scope, field, &quote!(message), lifetime)).collect();
        if clears.is_empty() {
            return None;
        }
        let default = scope.prelude("Default");
        Some(quote! {
            #[inline]
            fn without_wire_fields() -> Self {
                let mut message = <Self as #default>::default();
                #clears
                message
            }
        })
    }
}

/// Emits the statement that gives a field its absent value. `owner` is the variable that holds the message.
fn clear_field(scope: &Scope<'_>, field: &Field, owner: &TokenStream, lifetime: &TokenStream) -> TokenStream {
    let member = member(field);
    let place = quote!(#owner.#member);
    match field.presence {
        // The input is merged into the nested message, so the fields of that message have to be cleared.
        Presence::Required if matches!(field.ty, Type::Message(_) | Type::Group(_)) => {
            let decode = scope.runtime("Decode");
            quote!(#decode::<#lifetime>::clear_wire_fields(&mut #place);)
        }
        // Decoding overwrites a required scalar or fails. A field of a oneof has no member of its own.
        Presence::Required | Presence::Oneof(_) => TokenStream::new(),
        // The user's conversion of this field may panic for zero. So `merge` sets it afterwards, and only if it is absent.
        Presence::Implicit if is_zeroed_late(field) => TokenStream::new(),
        Presence::Implicit => set_to_zero(scope, field, &place),
        Presence::Explicit => set_to_none(&place),
        Presence::Repeated { .. } => quote!(if !(&#place).is_empty() { _ = ::core::mem::take(&mut #place); }),
        // Not `take`, because the hasher of a map may have no `Default`.
        Presence::Map { .. } => quote!(if !(&#place).is_empty() { (&mut #place).clear(); }),
    }
}

/// Emits the statement that sets the `Option` in `place` to `None`.
fn set_to_none(place: &TokenStream) -> TokenStream {
    quote!(if (&#place).is_some() { _ = (&mut #place).take(); })
}

/// Emits the statement that sets the implicit field in `place` to zero, if its type has such a value.
pub(super) fn set_to_zero(scope: &Scope<'_>, field: &Field, place: &TokenStream) -> TokenStream {
    let (some, codec) = (scope.prelude("Some"), scope.as_trait(field_codec(scope, field), "Reads"));
    quote!(if let #some(zero) = #codec::zero() { _ = ::core::mem::replace(&mut #place, zero); })
}

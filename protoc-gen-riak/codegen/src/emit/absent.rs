//! The methods of `Decode` that give absent fields their values: zero, `None` or empty.
//!
//! Decoding begins with `Default`, unless a message overrides these methods to clear what `Default` has set. A derive cannot
//! see whether `Default` is derived, so all types with `#[derive(RiakMessage)]` override them. A generated message overrides
//! them only if it contains a type of another crate, whose `Default` may be hand-written.
//!
//! After a derived `Default`, the optimiser removes the clearing, as long as no call gets the address of the message
//! (measured with 80 fields: twice the instructions otherwise). A call of `drop` would get that address. So an old value is
//! moved out of its field before it is dropped, and the message is in a `ManuallyDrop`, which unwinding does not drop.
//!
//! A field that a user's module converts is the exception. Its `from_wire` may panic for zero, which the program itself never
//! writes. So such a field is set to zero after the message is read, and only if it was absent: see [`is_zeroed_late`].
//!
//! Invariant: members that are not encoded keep their values from `Default`, also in required messages. So do required
//! scalars, because decoding sets them or fails.

use std::collections::BTreeSet;

use proc_macro2::TokenStream;
use quote::{format_ident, quote};

use super::Emitter;
use super::field::tag;
use super::form::{field_codec, member, member_token, unknown_fields_member};
use super::scope::Scope;
use crate::model::{Field, Message, Presence, Type};

/// The parts of `merge` that set the fields with [`is_zeroed_late`] to zero if the input lacks them.
#[derive(Default)]
pub(super) struct LateZeros {
    /// Declares a flag for each field, such as `is_absent_3` for the field number 3. It has to follow the calls of
    /// `Context::missing` for required fields, which are numbered in the order in which they are made.
    pub(super) before_loop: TokenStream,
    /// Clears the flag of the field whose tag has been read.
    pub(super) for_each_tag: TokenStream,
    /// Sets each field whose flag is still set.
    pub(super) after_loop: TokenStream,
}

impl Emitter<'_> {
    pub(super) fn late_zeros(&self, scope: &Scope<'_>, message: &Message) -> LateZeros {
        let mut parts = LateZeros::default();
        for field in message.fields.iter().filter(|field| is_zeroed_late(field)) {
            let (is_absent, tag, member) = (format_ident!("is_absent_{}", field.number), tag(field), member(field));
            let set = self.with_field_span(message, field, set_to_zero(scope, field, &quote!(self.#member)));
            // A message can be split into several parts, and a later part must not reset the field. `missing` returns its
            // argument for the first part, and zero for later ones, since this field is never reported as lacking.
            parts.before_loop.extend(quote!(let mut #is_absent = ctx.missing(1) != 0;));
            parts.for_each_tag.extend(quote!(#is_absent &= tag != #tag;));
            parts.after_loop.extend(quote!(if #is_absent { #set }));
        }
        parts
    }

    /// Emits the methods that a message overrides. `lifetime` is that of the `Decode` impl.
    pub(super) fn absent_field_methods(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        lifetime: &TokenStream,
    ) -> Option<TokenStream> {
        match self.declared {
            Some(declared) => self.declared_methods(scope, message, !declared.skipped.is_empty(), lifetime),
            None => self.generated_method(scope, message, lifetime),
        }
    }

    /// Emits both methods for a derived type. For a field `limit: Option<u32>`, `clear_wire_fields` contains
    /// `if (&self.limit).is_some() { _ = (&mut self.limit).take(); }`.
    /// [`Emitter::mut_receiver`] says why the receivers are borrowed explicitly.
    fn declared_methods(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        has_skipped: bool,
        lifetime: &TokenStream,
    ) -> Option<TokenStream> {
        let fields = message.fields.iter();
        let fields =
            fields.map(|field| self.with_field_span(message, field, clear(scope, field, &quote!(self), lifetime)));
        let oneofs = message.separate_oneofs.iter().map(|oneof| {
            let member = member_token(&oneof.rust_name);
            clear_option(&quote!(self.#member))
        });
        let unknown = unknown_fields_member(message).map(|member| quote!(_ = ::core::mem::take(&mut self.#member);));
        let clears: TokenStream = fields.chain(oneofs).chain(unknown).collect();
        // The provided `clear_wire_fields` would reset the members that keep their values from the enclosing `Default`.
        if clears.is_empty() && !has_skipped && !message.fields.iter().any(is_zeroed_late) {
            return None;
        }
        let (decode, default) = (scope.runtime("Decode"), scope.prelude("Default"));
        // Without optimisation, inlined copies of the message would take stack at each level of nesting.
        let inline = quote!(#[cfg_attr(not(debug_assertions), inline(always))]);
        Some(quote! {
            #inline
            fn without_wire_fields() -> Self {
                let mut message = ::core::mem::ManuallyDrop::new(<Self as #default>::default());
                <Self as #decode<#lifetime>>::clear_wire_fields(&mut message);
                ::core::mem::ManuallyDrop::into_inner(message)
            }

            #inline
            fn clear_wire_fields(&mut self) { #clears }
        })
    }

    fn generated_method(&self, scope: &Scope<'_>, message: &Message, lifetime: &TokenStream) -> Option<TokenStream> {
        let fields = message.fields.iter().filter(|field| self.has_extern_default(field));
        let clears: TokenStream = fields.map(|field| clear(scope, field, &quote!(message), lifetime)).collect();
        (!clears.is_empty()).then(|| {
            let default = scope.prelude("Default");
            quote! {
                #[inline]
                fn without_wire_fields() -> Self {
                    let mut message = <Self as #default>::default();
                    #clears
                    message
                }
            }
        })
    }

    /// Reports whether an absent field has, or contains, the `Default` of another crate's type, which may be hand-written.
    fn has_extern_default(&self, field: &Field) -> bool {
        let (mut seen, mut queue) = (BTreeSet::new(), vec![field]);
        while let Some(field) = queue.pop() {
            match (field.presence, field.ty) {
                (Presence::Implicit, Type::Enum(id)) if self.schema.enumeration(id).path.root.is_some() => return true,
                (Presence::Required, Type::Message(id) | Type::Group(id)) if seen.insert(id) => {
                    let message = self.schema.message(id);
                    if message.path.root.is_some() {
                        return true;
                    }
                    queue.extend(&message.fields);
                }
                _ => {}
            }
        }
        false
    }
}

/// Emits the statement that makes a field of `message` absent.
fn clear(scope: &Scope<'_>, field: &Field, message: &TokenStream, lifetime: &TokenStream) -> TokenStream {
    let member = member(field);
    let place = quote!(#message.#member);
    match field.presence {
        Presence::Required if matches!(field.ty, Type::Message(_) | Type::Group(_)) => {
            let decode = scope.runtime("Decode");
            quote!(#decode::<#lifetime>::clear_wire_fields(&mut #place);)
        }
        Presence::Required | Presence::Oneof(_) => TokenStream::new(),
        Presence::Implicit if is_zeroed_late(field) => TokenStream::new(),
        Presence::Implicit => set_to_zero(scope, field, &place),
        Presence::Explicit => clear_option(&place),
        Presence::Repeated { .. } => quote!(if !(&#place).is_empty() { _ = ::core::mem::take(&mut #place); }),
        // A map keeps its hasher, which may have no `Default`.
        Presence::Map { .. } => quote!(if !(&#place).is_empty() { (&mut #place).clear(); }),
    }
}

/// Emits the statement that sets an `Option` to `None`.
fn clear_option(place: &TokenStream) -> TokenStream {
    quote!(if (&#place).is_some() { _ = (&mut #place).take(); })
}

/// Reports whether a field is set to zero after the message is read without it, instead of before the message is read.
fn is_zeroed_late(field: &Field) -> bool {
    field.presence == Presence::Implicit && field.with.is_some()
}

/// Emits the statement that sets a field without presence to zero, if its type has such a value.
fn set_to_zero(scope: &Scope<'_>, field: &Field, place: &TokenStream) -> TokenStream {
    let (some, codec) = (scope.prelude("Some"), scope.as_trait(field_codec(scope, field), "Reads"));
    quote!(if let #some(zero) = #codec::zero() { _ = ::core::mem::replace(&mut #place, zero); })
}

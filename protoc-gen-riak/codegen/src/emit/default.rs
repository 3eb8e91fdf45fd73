//! `Default` impls for messages that cannot derive `Default`, because a required field declares a default.
//!
//! A required field is no `Option`, so its member itself has to hold the default. For
//! `required uint32 seconds = 1 [default = 10]`:
//!
//! ```text
//! impl Default for Lease {
//!     fn default() -> Self {
//!         Self { seconds: 10, unknown_fields: <wire::UnknownFields>::default() }
//!     }
//! }
//! ```

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::form::{
    Form, StructMember, member, phantom_member, struct_members, unknown_fields_member, unknown_fields_type,
};
use super::scope::{Scope, ident};
use crate::model::{Field, Literal, Message, Presence, Type};

impl Emitter<'_> {
    /// Reports whether the struct of a message derives `Default`.
    pub(super) fn derives_default(&self, message: &Message) -> bool {
        message.fields.iter().all(|field| self.own_default(field).is_none())
    }

    /// Emits the `Default` impl of one form, unless it is derived.
    pub(super) fn default_impl(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        if self.derives_default(message) {
            return TokenStream::new();
        }
        let members = struct_members(message).map(|item| match item {
            StructMember::Field(field) => {
                let (name, value) = (member(field), self.initial_value(scope, field, form));
                quote!(#name: #value,)
            }
            StructMember::Oneof(oneof) => {
                let (name, none) = (ident(&oneof.rust_name), scope.prelude("None"));
                quote!(#name: #none,)
            }
        });
        let last_member = if let Some(name) = unknown_fields_member(message) {
            let ty = unknown_fields_type(scope, form);
            Some(quote!(#name: <#ty>::default(),))
        } else {
            let name = phantom_member(message);
            (form == Form::Borrowed && !self.borrows(message)).then(|| quote!(#name: ::core::marker::PhantomData,))
        };
        let (default, name, generics) = (scope.prelude("Default"), form.name(message), form.generics());
        quote! {
            impl #generics #default for #name #generics {
                fn default() -> Self {
                    Self { #(#members)* #last_member }
                }
            }
        }
    }

    /// Emits the value that a field's member has in `Default`.
    fn initial_value(&self, scope: &Scope<'_>, field: &Field, form: Form) -> TokenStream {
        match self.own_default(field) {
            Some(default) if form == Form::Owned => self.owned_default_value(scope, field, default).0,
            Some(default) => self.default_value(scope, field, default).0,
            None if field.presence == Presence::Explicit => scope.prelude("None"),
            None => {
                let ty = self.member_type(scope, field, form);
                quote!(<#ty>::default())
            }
        }
    }

    /// Returns the declared default of a required field, unless the `Default` of its Rust type has the same value.
    fn own_default<'f>(&self, field: &'f Field) -> Option<&'f Literal> {
        let default = field.default.as_ref().filter(|_| field.presence == Presence::Required)?;
        let is_default_of_type = match (default, field.ty) {
            (Literal::Int(0) | Literal::Uint(0) | Literal::Bool(false), _) => true,
            // By its bits, because -0.0 is another default.
            (Literal::Float(value), _) => value.to_bits() == 0,
            (Literal::Text(text), _) => text.is_empty(),
            (Literal::Bytes(bytes), _) => bytes.is_empty(),
            // The enum of another crate may have any `Default`.
            (Literal::Enum(0), Type::Enum(id)) => self.schema.enumeration(id).path.root.is_none(),
            _ => false,
        };
        (!is_default_of_type).then_some(default)
    }
}

//! Emits the impls of a hand-written struct that is a message.
//!
//! A message can have two *forms*: a struct that owns its data, and a struct that borrows it from the received bytes. The
//! trait `Owned` names the borrowed form of an owned one, and the trait `View` converts a borrowed form to its owned one.

use proc_macro2::TokenStream;
use quote::quote;

use crate::emit::Emitter;
use crate::emit::declared::{Declared, Pairing};
use crate::emit::form::{Form, owned_impl};
use crate::emit::impl_header::ImplHeader;
use crate::emit::scope::Scope;
use crate::model::{Field, Message};

impl Emitter<'_> {
    /// Emits all impls of a hand-written message, except for `Request`.
    pub(super) fn derived_message_impls(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        declared: &Declared,
    ) -> TokenStream {
        let form = declared.form();
        let mut items = TokenStream::new();
        // The user derives `Debug`, unless it would print a secret.
        if message.fields.iter().any(Field::is_secret) {
            items.extend(declared.with_secret_span(self.debug_impl(scope, message, form)));
        }
        items.extend(self.derived_getters(scope, message, form));
        items.extend(self.message_impl(scope, message, form));
        items.extend(self.decode_impl(scope, message, form));
        items.extend(self.derived_form_impls(scope, message, declared));
        items.extend(self.coded_impl(scope, message, form));
        items.extend(self.flags_impl(scope, message, form));
        items
    }

    /// Emits a getter for each member with `#[riak(default = …)]`.
    fn derived_getters(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let getters = self.getters(scope, message);
        if getters.is_empty() {
            return getters;
        }
        // Getters ask nothing of a type parameter, so its bound is `Sized`, which always holds.
        let ImplHeader { generics, name, bounds } = self.encoding_header(message, form, &quote!(Sized));
        quote!(impl #generics #name #bounds { #getters })
    }

    /// Emits the impls that connect the type with its other form.
    fn derived_form_impls(&self, scope: &Scope<'_>, message: &Message, declared: &Declared) -> TokenStream {
        match (&declared.pairing, declared.form()) {
            // `#[riak(owned = Foo)] struct FooRef<'a>`
            (Pairing::Owned(owned_type), _) => self.derived_view_impl(scope, message, declared, owned_type),
            // `#[riak(borrowed = FooRef)] struct Foo`
            (Pairing::Borrowed(borrowed_type), _) => {
                self.derived_owned_impl(scope, message, declared, &quote!(#borrowed_type<'a>))
            }
            // `struct Foo` alone serves as both forms.
            (Pairing::Alone, Form::Owned) => {
                let owned_impl = self.derived_owned_impl(scope, message, declared, &quote!(Self));
                let view_impl = self.view_impl_by_clone(scope, message, declared);
                quote!(#owned_impl #view_impl)
            }
            // `struct FooRef<'a>` alone has no owned form to convert to.
            (Pairing::Alone, Form::Borrowed) => TokenStream::new(),
        }
    }

    /// Emits the `Owned` impl of a type that owns its data.
    fn derived_owned_impl(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        declared: &Declared,
        borrowed_type: &TokenStream,
    ) -> TokenStream {
        let decode = scope.runtime("Decode");
        let mut header = self.plain_header(message, Form::Owned);
        if declared.is_generic() {
            // These are the supertraits of `Owned`. Whether a generic type has them depends on its arguments.
            let supertraits = quote!(Self: for<'a> #decode<'a> + Send + Sync + 'static);
            let bounds = declared.predicates.iter().chain([&supertraits]);
            header.bounds = quote!(where #(#bounds,)*);
        }
        owned_impl(scope, &header, borrowed_type)
    }
}

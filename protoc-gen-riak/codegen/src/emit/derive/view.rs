//! Emits the `View` impls of hand-written types. `View::owned` converts a message that borrows its data, such as
//! `UserRef<'a>`, to the form that owns it:
//!
//! ```text
//! impl View for UserRef<'_> {
//!     type Owned = User;
//!     fn owned(&self) -> User {
//!         User { name: (&*self.name).into(), age: self.age }
//!     }
//! }
//! ```

use proc_macro2::TokenStream;
use quote::quote;

use crate::emit::Emitter;
use crate::emit::declared::Declared;
use crate::emit::form::{Form, member, member_token, message_to_owned, unknown_fields_member, view_impl};
use crate::emit::scope::{Scope, ident};
use crate::model::{Field, Message, Presence, Type};

impl Emitter<'_> {
    /// Emits the `View` impl of a type that owns its data and has no separate borrowed form, so that `owned` is `clone`.
    pub(super) fn view_impl_by_clone(&self, scope: &Scope<'_>, message: &Message, declared: &Declared) -> TokenStream {
        let bound = scope.runtime("Message");
        let mut header = self.encoding_header(message, Form::Owned, &bound);
        let clone = quote!(::core::clone::Clone);
        // The type need not be `Clone`. A plain `where Self: Clone` would then be a compile error. With a lifetime in
        // `for<…>`, the compiler accepts the false bound, and the type merely lacks this impl.
        let clone_bound = quote!(for<'view> Self: #clone);
        header.bounds = declared.where_clause_with(&bound, &[clone_bound]);
        view_impl(scope, &header, &quote!(Self), &quote!(#clone::clone(self)))
    }

    /// Emits the `View` impl of a borrowed struct, which converts it member by member.
    pub(super) fn derived_view_impl(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        declared: &Declared,
        owned_type: &TokenStream,
    ) -> TokenStream {
        let view = scope.runtime("View");
        let mut members: Vec<TokenStream> = message
            .fields
            .iter()
            .map(|field| {
                let member = member(field);
                let value = member_to_owned(scope, field, &member);
                self.with_field_span(message, field, quote!(#member: #value))
            })
            .collect();
        members.extend(message.separate_oneofs.iter().map(|oneof| {
            let member = member_token(&oneof.rust_name);
            quote!(#member: self.#member.as_ref().map(#view::owned))
        }));
        members.extend(unknown_fields_member(message).map(|member| quote!(#member: self.#member.owned())));
        members.extend(self.is_raw(message).then(|| quote!(body: self.body.into())));
        // A member with `#[riak(skip)]` gets its value from the `Default` of the owned form, as it does in decoding. The value
        // is taken instead of moved, because nothing can be moved out of a type that implements `Drop`.
        let default = (!declared.skipped.is_empty()).then(|| {
            let default = scope.prelude("Default");
            quote!(let mut default = <#owned_type as #default>::default();)
        });
        members.extend(declared.skipped.iter().map(|skipped| {
            let member = member_token(skipped);
            quote!(#member: ::core::mem::take(&mut default.#member))
        }));
        let header = self.encoding_header(message, Form::Borrowed, &view);
        view_impl(scope, &header, owned_type, &quote!(#default #owned_type { #(#members),* }))
    }

    /// Emits the `View` impl of a borrowed oneof, which converts it to the variant of the same name.
    pub(super) fn derived_oneof_view_impl(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        owned_type: &TokenStream,
    ) -> TokenStream {
        let arms = message.oneofs[0].variants.iter().map(|(index, variant)| {
            let field = &message.fields[*index];
            let (variant, value) = (ident(variant), value_to_owned(scope, field, &quote!(value)));
            self.with_field_span(message, field, quote!(Self::#variant(value) => #owned_type::#variant(#value),))
        });
        let header = self.encoding_header(message, Form::Borrowed, &scope.runtime("View"));
        view_impl(scope, &header, owned_type, &quote!(match self { #(#arms)* }))
    }
}

/// Emits the expression that converts a member to its owned form.
///
/// The derive sees only the borrowed struct, so it does not know whether a `&str` becomes a `String`, a `Box<str>` or a
/// `Cow`. The expressions use `into` and `collect`, which leave that to the compiler.
fn member_to_owned(scope: &Scope<'_>, field: &Field, member: &TokenStream) -> TokenStream {
    let value = value_to_owned(scope, field, &quote!(value));
    let borrows_data = matches!(field.ty, Type::String | Type::Bytes | Type::Message(_) | Type::Group(_));
    match field.presence {
        // A type that a module converts, with `#[riak(with = …)]`, is the same in both forms.
        _ if field.with.is_some() => quote!(self.#member.clone()),
        Presence::Required | Presence::Implicit => match field.ty {
            Type::String | Type::Bytes => quote!((&*self.#member).into()),
            _ if borrows_data => value_to_owned(scope, field, &quote!(&self.#member)),
            _ => quote!(self.#member),
        },
        Presence::Explicit if !borrows_data => quote!(self.#member),
        Presence::Repeated { .. } if !borrows_data => quote!(self.#member.clone()),
        Presence::Explicit => quote!(self.#member.as_ref().map(|value| #value)),
        Presence::Repeated { .. } => quote!(<[_]>::iter(&self.#member).map(|value| #value).collect()),
        Presence::Map { key } => {
            let key = if key == Type::String { quote!((&**key).into()) } else { quote!(*key) };
            quote!(self.#member.iter().map(|(key, value)| (#key, #value)).collect())
        }
        Presence::Oneof(_) => unreachable!("members of a oneof are converted with it"),
    }
}

/// Emits the expression that converts a single value to its owned form. `value` is a reference.
fn value_to_owned(scope: &Scope<'_>, field: &Field, value: &TokenStream) -> TokenStream {
    match field.ty {
        _ if field.with.is_some() => quote!(#value.clone()),
        Type::String | Type::Bytes => quote!((&**#value).into()),
        Type::Message(_) | Type::Group(_) => message_to_owned(scope, field, value),
        _ => quote!(*#value),
    }
}

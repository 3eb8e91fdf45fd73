//! Setters: a method `with_field` for each field that the constructor of a message does not take.

use proc_macro2::TokenStream;
use quote::quote;

use super::docs::line;
use super::form::{Form, member};
use super::message::takes_into;
use super::oneof::oneof_path;
use super::scope::{Scope, ident};
use super::{Emitter, accessors};
use crate::ident::strip_raw;
use crate::model::{Field, Message, Presence, Type};

/// The parameter of a setter, and the expression that converts the parameter to what the message stores.
struct Parameter {
    name: TokenStream,
    ty: TokenStream,
    stored: TokenStream,
}

impl Emitter<'_> {
    /// Emits the setters of a message's owned form, if the options ask for them.
    pub(super) fn setters(&self, scope: &Scope<'_>, message: &Message) -> TokenStream {
        if !self.options.setters {
            return TokenStream::new();
        }
        accessors::setters(message)
            .iter()
            .map(|setter| self.setter(scope, message, setter.field, &setter.name))
            .collect()
    }

    fn setter(&self, scope: &Scope<'_>, message: &Message, field: &Field, name: &str) -> TokenStream {
        let Parameter { name: parameter, ty, stored } = self.setter_parameter(scope, field);
        let some = scope.prelude("Some");
        let own_link = member_link(&field.rust_name);
        let (member, value, docs) = match field.presence {
            Presence::Required | Presence::Implicit => (member(field), stored, format!("Sets {own_link}.")),
            Presence::Explicit => (member(field), quote!(#some(#stored)), format!("Sets {own_link}.")),
            Presence::Repeated { .. } => (member(field), stored, format!("Replaces the values of {own_link}.")),
            Presence::Map { .. } => (member(field), stored, format!("Replaces the entries of {own_link}.")),
            Presence::Oneof(index) => {
                let oneof = &message.oneofs[index];
                let is_field = |(index, _): &&(usize, String)| message.fields[*index].number == field.number;
                let variant = oneof.variants.iter().find(is_field).map(|(_, variant)| ident(variant));
                let (member, path) = (ident(&oneof.rust_name), oneof_path(scope, message, oneof, Form::Owned));
                let docs = format!("Sets {} to the field `{}`.", member_link(&oneof.rust_name), field.name);
                (quote!(#member), quote!(#some(#path::#variant(#stored))), docs)
            }
        };
        let (name, docs) = (ident(name), line(&docs));
        let deprecated = field.deprecated.then(|| quote!(#[deprecated] #[allow(deprecated)]));
        // With `#[inline]`, only the setters that a program calls are compiled to machine code.
        quote! {
            #docs
            #deprecated
            #[inline]
            #[must_use]
            pub fn #name(mut self, #parameter: #ty) -> Self {
                self.#member = #value;
                self
            }
        }
    }

    fn setter_parameter(&self, scope: &Scope<'_>, field: &Field) -> Parameter {
        // With `Into`, callers need not know which messages are in a `Box`.
        let has_into = takes_into(field) || field.boxed;
        let value = Parameter::single(scope, quote!(value), self.value_type(scope, field, Form::Owned), has_into);
        match field.presence {
            Presence::Repeated { .. } => {
                let conversion = has_into.then(|| {
                    let into = scope.prelude("Into");
                    quote!(#into::into)
                });
                Parameter::collection(scope, quote!(values), &value.ty, conversion)
            }
            Presence::Map { key } => {
                let is_text = key == Type::String;
                let key = Parameter::single(
                    scope,
                    quote!(key),
                    self.rust_type(scope, key, field.bytes, Form::Owned),
                    is_text,
                );
                let ((key_type, key), (value_type, value)) = ((key.ty, key.stored), (value.ty, value.stored));
                let conversion = (is_text || has_into).then(|| quote!(|(key, value)| (#key, #value)));
                Parameter::collection(scope, quote!(entries), &quote!((#key_type, #value_type)), conversion)
            }
            Presence::Required | Presence::Implicit | Presence::Explicit | Presence::Oneof(_) => value,
        }
    }
}

impl Parameter {
    /// Returns a parameter of the type `ty` or, with `has_into`, of any type that converts to `ty`.
    fn single(scope: &Scope<'_>, name: TokenStream, ty: TokenStream, has_into: bool) -> Self {
        if !has_into {
            return Self { stored: name.clone(), name, ty };
        }
        let into = scope.prelude("Into");
        Self { ty: quote!(impl #into<#ty>), stored: quote!(#name.into()), name }
    }

    /// Returns a parameter that iterates over values of the type `item`. `conversion` is a function for each value.
    fn collection(scope: &Scope<'_>, name: TokenStream, item: &TokenStream, conversion: Option<TokenStream>) -> Self {
        let into_iterator = scope.prelude("IntoIterator");
        let map = conversion.map(|conversion| quote!(.map(#conversion)));
        Self { ty: quote!(impl #into_iterator<Item = #item>), stored: quote!(#name.into_iter() #map .collect()), name }
    }
}

/// Returns a rustdoc link to a member of `Self`. A raw identifier gets no link, because rustdoc does not resolve it.
fn member_link(member: &str) -> String {
    match strip_raw(member) {
        name if name == member => format!("[`{name}`](field@Self::{name})"),
        name => format!("`{name}`"),
    }
}

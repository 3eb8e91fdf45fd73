//! Conversion of the borrowed form to the owned form.
//!
//! Invariant: no data is lost in the conversion, not even unknown fields.

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::field::Shape;
use super::form::{self, Form, StructMember, member, message_to_owned, struct_members, unknown_fields_member};
use super::oneof::oneof_path;
use super::scope::{Scope, ident};
use crate::model::{BytesType, Field, Message, Oneof, Presence, Type};

impl Emitter<'_> {
    /// Emits the `Owned` impl of a message.
    pub(super) fn owned_impl(&self, scope: &Scope<'_>, message: &Message) -> TokenStream {
        let view = if self.options.borrowed {
            let name = Form::Borrowed.name(message);
            quote!(#name<'a>)
        } else {
            quote!(Self)
        };
        form::owned_impl(scope, &self.plain_header(message, Form::Owned), &view)
    }

    /// Emits the `View` impl of the borrowed form.
    pub(super) fn view_impl(&self, scope: &Scope<'_>, message: &Message) -> TokenStream {
        let mut members: Vec<TokenStream> = struct_members(message)
            .map(|item| match item {
                StructMember::Oneof(oneof) => oneof_to_owned(scope, message, oneof),
                StructMember::Field(field) => {
                    let member = member(field);
                    let value = member_to_owned(scope, field, &quote!(self.#member));
                    quote!(#member: #value)
                }
            })
            .collect();
        if self.is_raw(message) {
            members.push(quote!(body: self.body.into()));
        } else if let Some(unknown) = unknown_fields_member(message) {
            members.push(quote!(#unknown: self.#unknown.owned()));
        }
        let (header, owned) = (self.plain_header(message, Form::Borrowed), Form::Owned.name(message));
        form::view_impl(scope, &header, &quote!(#owned), &quote!(#owned { #(#members),* }))
    }
}

/// Emits the expression that converts a member to its owned form. `borrowed` is the place expression of the member.
fn member_to_owned(scope: &Scope<'_>, field: &Field, borrowed: &TokenStream) -> TokenStream {
    let is_message = Shape::of(field.ty) != Shape::Scalar;
    let borrows_data = is_message || matches!(field.ty, Type::String | Type::Bytes);
    let convert = conversion(scope, field);
    match field.presence {
        // `message_to_owned` would emit `&**&self.member`, which clippy reports.
        Presence::Required | Presence::Implicit if is_message && field.boxed => {
            let (boxed, view) = (scope.prelude("Box"), scope.runtime("View"));
            quote!(#boxed::new(#view::owned(&*#borrowed)))
        }
        Presence::Required | Presence::Implicit if is_message => message_to_owned(scope, field, &quote!(&#borrowed)),
        Presence::Required | Presence::Implicit => value_to_owned(scope, field, borrowed),
        Presence::Explicit if !borrows_data => borrowed.clone(),
        Presence::Explicit if is_message => quote!(#borrowed.as_ref().map(#convert)),
        Presence::Explicit => quote!(#borrowed.map(#convert)),
        Presence::Repeated { .. } if !borrows_data => quote!(#borrowed.clone()),
        Presence::Repeated { .. } if is_message => quote!(#borrowed.iter().map(#convert).collect()),
        Presence::Repeated { .. } => quote!(#borrowed.iter().copied().map(#convert).collect()),
        Presence::Map { key } => {
            let key = if key == Type::String { quote!(str::to_owned(key)) } else { quote!(*key) };
            let value = reference_to_owned(scope, field);
            quote!(#borrowed.iter().map(|(key, value)| (#key, #value)).collect())
        }
        Presence::Oneof(_) => unreachable!("members of a oneof are converted with it"),
    }
}

/// Emits the function that converts a single borrowed value.
fn conversion(scope: &Scope<'_>, field: &Field) -> TokenStream {
    match field.ty {
        Type::Message(_) | Type::Group(_) if field.boxed => {
            let value = message_to_owned(scope, field, &quote!(value));
            quote!(|value| #value)
        }
        Type::Message(_) | Type::Group(_) => {
            let view = scope.runtime("View");
            quote!(#view::owned)
        }
        Type::Bytes if field.bytes == BytesType::Bytes => {
            let bytes = scope.item("bytes", "Bytes");
            quote!(#bytes::copy_from_slice)
        }
        Type::Bytes => {
            let into = scope.prelude("Into");
            quote!(#into::into)
        }
        _ => quote!(str::to_owned),
    }
}

/// Emits the expression that converts a single value to its owned form. `value` is a reference if it is a message.
fn value_to_owned(scope: &Scope<'_>, field: &Field, value: &TokenStream) -> TokenStream {
    match field.ty {
        Type::Message(_) | Type::Group(_) => message_to_owned(scope, field, value),
        Type::Bytes if field.bytes != BytesType::Bytes => quote!(#value.into()),
        Type::String | Type::Bytes => {
            let convert = conversion(scope, field);
            quote!(#convert(#value))
        }
        _ => value.clone(),
    }
}

/// Emits the expression that converts the variable `value` of the generated code, a reference, to its owned form.
fn reference_to_owned(scope: &Scope<'_>, field: &Field) -> TokenStream {
    match field.ty {
        Type::Message(_) | Type::Group(_) => message_to_owned(scope, field, &quote!(value)),
        Type::Bytes if field.bytes != BytesType::Bytes => quote!((*value).into()),
        Type::Bytes => value_to_owned(scope, field, &quote!(value)),
        _ => value_to_owned(scope, field, &quote!(*value)),
    }
}

fn oneof_to_owned(scope: &Scope<'_>, message: &Message, oneof: &Oneof) -> TokenStream {
    let member = ident(&oneof.rust_name);
    let from = oneof_path(scope, message, oneof, Form::Borrowed);
    let to = oneof_path(scope, message, oneof, Form::Owned);
    let arms = oneof.variants.iter().map(|(index, variant)| {
        let (variant, value) = (ident(variant), reference_to_owned(scope, &message.fields[*index]));
        quote!(#from::#variant(value) => #to::#variant(#value),)
    });
    quote!(#member: self.#member.as_ref().map(|value| match value { #(#arms)* }))
}

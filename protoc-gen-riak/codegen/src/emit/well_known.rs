//! Impls of the runtime's conversion traits for protobuf's well-known types.
//!
//! A type gets the impl only if it has the same fields as in protobuf, because a schema may contain its own version of
//! the type.

use proc_macro2::TokenStream;
use quote::quote;

use super::form::{Form, member};
use super::scope::Scope;
use crate::model::{BytesType, Field, Message, Presence, Type};

/// Emits the impl of a conversion trait for the owned form of a well-known type. Emits nothing for other messages.
pub(super) fn well_known_impl(scope: &Scope<'_>, message: &Message) -> TokenStream {
    let (conversions, types) = match message.full_name.as_str() {
        "google.protobuf.Timestamp" => ("TimestampExt", [Type::Int64, Type::Int32]),
        "google.protobuf.Duration" => ("DurationExt", [Type::Int64, Type::Int32]),
        "google.protobuf.Any" => ("AnyExt", [Type::String, Type::Bytes]),
        _ => return TokenStream::new(),
    };
    let [first, second] = message.fields.as_slice() else { return TokenStream::new() };
    let is_plain = |(field, ty): (&Field, Type)| field.presence == Presence::Implicit && field.ty == ty;
    if !message.fields.iter().zip(types).all(is_plain) {
        return TokenStream::new();
    }
    let name = Form::Owned.name(message);
    let conversions = scope.item("well_known", conversions);
    let is_vec = second.bytes == BytesType::Vec;
    let (first, second) = (member(first), member(second));
    let rest = message.unknown.is_some().then(|| quote!(..Self::default()));
    if types[0] == Type::Int64 {
        return quote! {
            impl #conversions for #name {
                fn from_parts(#first: i64, #second: i32) -> Self {
                    Self { #first, #second, #rest }
                }

                fn parts(&self) -> (i64, i32) {
                    (self.#first, self.#second)
                }
            }
        };
    }
    let (string, vec) = (scope.prelude("String"), scope.prelude("Vec"));
    let value = if is_vec { quote!(#second) } else { quote!(#second: #second.into()) };
    quote! {
        impl #conversions for #name {
            fn from_parts(#first: #string, #second: #vec<u8>) -> Self {
                Self { #first, #value, #rest }
            }

            fn parts(&self) -> (&str, &[u8]) {
                (&self.#first, &self.#second)
            }
        }
    }
}

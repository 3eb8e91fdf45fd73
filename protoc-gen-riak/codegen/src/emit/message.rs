//! Messages: the structs of both forms, and all impls except for encoding and decoding.
//!
//! A member is an `Option` if, and only if, the schema distinguishes an absent field from a field with its default
//! value.

use proc_macro2::{Literal, TokenStream};
use quote::quote;

use super::Emitter;
#[cfg(feature = "files")]
use super::Items;
use super::accessors::{self, Accessor};
#[cfg(feature = "files")]
use super::attributes::REDUNDANT_MESSAGE_DERIVES;
#[cfg(feature = "files")]
use super::docs::link;
use super::docs::{code_span, deprecated, docs, docs_or, line};
use super::form::{
    Form, StructMember, member, phantom_member, struct_members, unknown_fields_member, unknown_fields_type,
};
use super::impl_header::ImplHeader;
use super::number;
use super::oneof::oneof_type;
use super::scope::{Scope, ident};
#[cfg(feature = "files")]
use super::well_known::well_known_impl;
use crate::model::{Attributes, BytesType, Field, Kind, Literal as Value, Message, Presence, Type};

impl Emitter<'_> {
    /// Emits a message: the structs of both forms and all impls.
    #[cfg(feature = "files")]
    pub(super) fn message(&self, scope: &Scope<'_>, message: &Message, items: &mut dyn Items) {
        for form in self.forms() {
            items.add(self.struct_item(scope, message, form));
            if form == Form::Owned {
                items.add(self.inherent_impl(scope, message));
            }
            items.add(self.default_impl(scope, message, form));
            items.add(self.debug_impl(scope, message, form));
            items.add(self.message_impl(scope, message, form));
            items.add(self.decode_impl(scope, message, form));
            match form {
                Form::Owned => items.add(self.owned_impl(scope, message)),
                Form::Borrowed if self.options.owned => items.add(self.view_impl(scope, message)),
                Form::Borrowed => {}
            }
            items.add(self.coded_impl(scope, message, form));
            items.add(self.extensible_impl(scope, message, form));
            items.add(self.flags_impl(scope, message, form));
        }
        if self.options.owned {
            items.add(well_known_impl(scope, message));
        }
    }

    /// Iterates over the forms to emit.
    pub(super) fn forms(&self) -> impl Iterator<Item = Form> + use<> {
        let wanted = [(Form::Owned, self.options.owned), (Form::Borrowed, self.options.borrowed)];
        wanted.into_iter().filter(|(_, wanted)| *wanted).map(|(form, _)| form)
    }

    /// Reports whether a form has the comments of the schema. If both forms are emitted, only the owned form has them,
    /// unless `missing_docs` may apply to the code.
    pub(super) fn has_docs(&self, form: Form) -> bool {
        form == Form::Owned || !self.options.owned || self.options.lints
    }

    #[cfg(feature = "files")]
    fn struct_item(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let (name, generics) = (form.name(message), form.generics());
        let docs = if self.has_docs(form) {
            docs_or(&message.docs, &format!("The message `{}`.", message.full_name))
        } else {
            line(&format!(
                "The form of {} that borrows from the bytes it was decoded from.",
                link("struct", &message.path.name)
            ))
        };
        let deprecated = deprecated(message.deprecated);
        let debug = self.derives_debug(message, form).then(|| quote!(Debug,));
        let default = self.derives_default(message).then(|| quote!(Default,));
        let attributes = self.type_attributes(&message.full_name, REDUNDANT_MESSAGE_DERIVES, form);
        let members = self.members(scope, message, form);
        quote! {
            #docs
            #deprecated
            #[derive(Clone, #debug #default PartialEq)]
            #attributes
            pub struct #name #generics { #members }
        }
    }

    fn members(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let documented = self.has_docs(form);
        let mut members = TokenStream::new();
        for item in struct_members(message) {
            members.extend(match item {
                StructMember::Oneof(oneof) => {
                    let name = ident(&oneof.rust_name);
                    let ty = oneof_type(scope, message, oneof, form);
                    let docs = documented.then(|| docs_or(&oneof.docs, &format!("The oneof `{}`.", oneof.name)));
                    let attributes = self.member_attributes(&message.full_name, &oneof.name, form);
                    quote!(#docs #attributes pub #name: #ty,)
                }
                StructMember::Field(field) => {
                    let (name, ty) = (member(field), self.member_type(scope, field, form));
                    let docs = documented.then(|| field_docs(field));
                    let deprecated = deprecated(field.deprecated);
                    let attributes = self.member_attributes(&message.full_name, &field.name, form);
                    quote!(#docs #deprecated #attributes pub #name: #ty,)
                }
            });
        }
        if self.is_raw(message) {
            let ty = self.rust_type(scope, Type::Bytes, BytesType::Blob, form);
            let docs = documented.then(|| line("The frame's body, in an encoding other than protobuf."));
            members.extend(quote!(#docs pub body: #ty,));
        } else if let Some(name) = unknown_fields_member(message) {
            let ty = unknown_fields_type(scope, form);
            let docs = documented.then(|| line("Fields that the schema does not declare, kept byte for byte."));
            let attributes = self.member_attributes(&message.full_name, Attributes::UNKNOWN_FIELDS, form);
            members.extend(quote!(#docs #attributes pub #name: #ty,));
        } else if form == Form::Borrowed && !self.borrows(message) {
            // A struct must use its lifetime parameter.
            let name = phantom_member(message);
            members.extend(quote!(#[doc(hidden)] pub #name: ::core::marker::PhantomData<&'a ()>,));
        }
        members
    }

    /// Emits `new`, which takes the required fields, getters for fields with a declared default, and setters.
    #[cfg(feature = "files")]
    fn inherent_impl(&self, scope: &Scope<'_>, message: &Message) -> TokenStream {
        let name = Form::Owned.name(message);
        let methods = [self.constructor(scope, message), self.getters(scope, message), self.setters(scope, message)];
        if methods.iter().all(TokenStream::is_empty) {
            return TokenStream::new();
        }
        quote!(impl #name { #(#methods)* })
    }

    fn constructor(&self, scope: &Scope<'_>, message: &Message) -> TokenStream {
        let required: Vec<&Field> =
            message.fields.iter().filter(|field| field.presence == Presence::Required).collect();
        if required.is_empty() {
            return TokenStream::new();
        }
        let into = scope.prelude("Into");
        let parameters = required.iter().map(|field| {
            let (name, ty) = (member(field), self.value_type(scope, field, Form::Owned));
            if takes_into(field) { quote!(#name: impl #into<#ty>) } else { quote!(#name: #ty) }
        });
        let values = required.iter().map(|field| {
            let name = member(field);
            if takes_into(field) { quote!(#name: #name.into()) } else { quote!(#name) }
        });
        let has_other_members = required.len() < message.fields.len() || message.unknown.is_some();
        let other_members = has_other_members.then(|| quote!(..Self::default()));
        let docs = line("Creates a message with its required fields set, and no others.");
        quote! {
            #docs
            #[must_use]
            pub fn new(#(#parameters),*) -> Self {
                Self { #(#values,)* #other_members }
            }
        }
    }

    /// Emits the getters of fields with declared defaults.
    pub(super) fn getters(&self, scope: &Scope<'_>, message: &Message) -> TokenStream {
        let getters = accessors::getters(message)
            .into_iter()
            .filter_map(|Accessor { field, name, .. }| Some(self.getter(scope, field, field.default.as_ref()?, &name)));
        getters.collect()
    }

    fn getter(&self, scope: &Scope<'_>, field: &Field, default: &Value, name: &str) -> TokenStream {
        let (value, text) = self.default_value(scope, field, default);
        let docs = line(&format!("Returns `{}`, or its default {text} if it is absent.", field.name));
        let (member, name) = (member(field), ident(name));
        let body = match field.ty {
            Type::String | Type::Bytes => quote!(self.#member.as_deref().unwrap_or(#value)),
            _ => quote!(self.#member.unwrap_or(#value)),
        };
        let ty = match field.ty {
            Type::String => quote!(&str),
            Type::Bytes => quote!(&[u8]),
            _ => self.value_type(scope, field, Form::Owned),
        };
        let deprecated = deprecated(field.deprecated);
        quote! {
            #docs
            #deprecated
            #[must_use]
            pub fn #name(&self) -> #ty {
                #body
            }
        }
    }

    /// Returns a default value as an expression, and as text for a comment.
    pub(super) fn default_value(&self, scope: &Scope<'_>, field: &Field, default: &Value) -> (TokenStream, String) {
        match default {
            Value::Int(value) => {
                let literal = number::int(*value);
                (quote!(#literal), format!("`{value}`"))
            }
            Value::Uint(value) => {
                let literal = Literal::u64_unsuffixed(*value);
                let quorum = (field.kind == Kind::Quorum).then(|| scope.runtime("Quorum"));
                (quorum.map_or_else(|| quote!(#literal), |quorum| quote!(#quorum(#literal))), format!("`{value}`"))
            }
            Value::Float(value) => {
                let (tokens, text) = float(field.ty, *value);
                (tokens, format!("`{text}`"))
            }
            Value::Bool(value) => (quote!(#value), format!("`{value}`")),
            Value::Text(value) => (quote!(#value), code_span(&format!("{value:?}"))),
            Value::Bytes(value) => {
                let literal = Literal::byte_string(value);
                (quote!(#literal), code_span(&format!("b\"{}\"", value.escape_ascii())))
            }
            Value::Enum(index) => {
                let Type::Enum(id) = field.ty else { unreachable!("only enums have enum defaults") };
                let item = self.schema.enumeration(id);
                let (ty, value) = (scope.type_path(&item.path), ident(&item.values[*index].rust_name));
                (quote!(#ty::#value), format!("`{}`", item.values[*index].name))
            }
        }
    }

    /// Like [`default_value`](Self::default_value), but text and bytes are converted to the type of the owned form.
    pub(super) fn owned_default_value(
        &self,
        scope: &Scope<'_>,
        field: &Field,
        default: &Value,
    ) -> (TokenStream, String) {
        let (value, text) = self.default_value(scope, field, default);
        let value = match field.ty {
            Type::Bytes => quote!(#value.as_slice().into()),
            Type::String => quote!(#value.into()),
            _ => value,
        };
        (value, text)
    }

    /// Emits the `Coded` impl of one form.
    pub(super) fn coded_impl(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let Some(code) = message.code else { return TokenStream::new() };
        let coded = scope.runtime("Coded");
        let message_trait = scope.runtime("Message");
        let ImplHeader { generics, name, bounds } = self.encoding_header(message, form, &message_trait);
        let code = Literal::u8_unsuffixed(code);
        quote! {
            impl #generics #coded for #name #bounds {
                const CODE: u8 = #code;
            }
        }
    }
}

/// Reports whether a parameter for this field is an `impl Into`.
pub(super) fn takes_into(field: &Field) -> bool {
    matches!(field.ty, Type::String | Type::Bytes) || (field.kind == Kind::Quorum && field.ty == Type::Uint32)
}

/// Emits a field's comment. If there is none, emits a default comment with the unit that the field's kind implies.
fn field_docs(field: &Field) -> TokenStream {
    if !field.docs.lines.is_empty() {
        return docs(&field.docs);
    }
    let unit = match field.kind {
        Kind::Millis => ", in milliseconds",
        Kind::UnixSeconds => ", in seconds since the Unix epoch",
        _ => "",
    };
    line(&format!("`{}`, field {}{unit}.", field.name, field.number))
}

/// Returns a floating-point default as an expression, and as text. Infinities and NaN are constants, because they have
/// no literals.
fn float(ty: Type, value: f64) -> (TokenStream, String) {
    #[expect(clippy::cast_possible_truncation, reason = "the nearest float is what the schema means")]
    let (ty, text) = match ty {
        Type::Float => (quote!(f32), format!("{:?}", value as f32)),
        _ => (quote!(f64), format!("{value:?}")),
    };
    let tokens = match text.as_str() {
        "NaN" => quote!(#ty::NAN),
        "inf" => quote!(#ty::INFINITY),
        "-inf" => quote!(#ty::NEG_INFINITY),
        text => number::float(text),
    };
    (tokens, text)
}

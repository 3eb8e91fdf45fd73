//! A constant for each extension, and the `Extensible` impls of messages.

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::docs::{deprecated, docs_or, lines};
use super::field::{self, Shape, packable};
use super::form::{Form, field_codec, unknown_fields_member};
use super::number::hex;
use super::scope::{Scope, ident};
use super::write::write_field;
use crate::model::{Extension, Field, Literal, Message, Presence};

impl Emitter<'_> {
    /// Returns the extensions that are declared in a module.
    pub(super) fn extensions_in(&self, module: &[String]) -> impl Iterator<Item = &Extension> {
        let extensions = self.schema.extensions.iter();
        extensions.filter(move |extension| {
            extension.path.module == module && self.schema.message(extension.message).extensible
        })
    }

    /// Emits the constant of an extension.
    pub(super) fn extension(&self, scope: &Scope<'_>, extension: &Extension) -> TokenStream {
        let Extension { message, path, field } = extension;
        let message = self.schema.message(*message);
        let docs = docs_or(&field.docs, &format!("The extension `{}` of `{}`.", field.name, message.full_name));
        let deprecated = deprecated(field.deprecated);
        let (name, mut extended) = (ident(&path.name), self.owned_or_static_type(scope, message));
        if message.path.root.is_some() {
            // The other crate may emit an owned form even if this crate does not.
            let extensible = scope.runtime("Extensible");
            extended = quote!(<#extended as #extensible>::Message);
        }
        let (extension, ty) = (scope.runtime("Extension"), self.member_type(scope, field, Form::Owned));
        let is_repeated = matches!(field.presence, Presence::Repeated { .. });
        let packed_tag = (is_repeated && packable(field.ty)).then(|| hex(field::packed_tag(field)));
        let tags = std::iter::once(hex(field::tag(field))).chain(packed_tag);
        let (read, write) = (self.extension_read(scope, field, is_repeated), write_field(scope, field, &quote!(value)));
        let needs_no_tag = Shape::of(field.ty) == Shape::Scalar && !is_repeated && !self.may_be_closed_enum(field);
        // The lifetimes of the call need a closure. Clippy reports the closure as redundant unless a parameter has a type.
        let tag = if needs_no_tag { quote!(_) } else { quote!(tag: u32) };
        let default = field.default.as_ref().map(|default| self.extension_default(scope, field, default));
        let (default_docs, default) = default.unzip();
        quote! {
            #docs
            #default_docs
            #deprecated
            pub const #name: #extension<#extended, #ty> = #extension::new(
                &[#(#tags),*],
                |#tag, value, input, ctx| #read,
                |value, out| #write,
            )#default;
        }
    }

    /// Emits a comment about a default, and the call that sets it.
    fn extension_default(&self, scope: &Scope<'_>, field: &Field, default: &Literal) -> (TokenStream, TokenStream) {
        let (value, text) = self.owned_default_value(scope, field, default);
        (lines(["", &format!("Its default is {text}.")].into_iter()), quote!(.default(|| Some(#value))))
    }

    /// Emits the expression that reads a value into `value`.
    fn extension_read(&self, scope: &Scope<'_>, field: &Field, is_repeated: bool) -> TokenStream {
        let kind = if is_repeated { "repeated" } else { "optional" };
        let shape = Shape::of(field.ty);
        if shape != Shape::Scalar {
            let function = scope.wire(&format!("read_{kind}_{}", shape.name()));
            return quote!(#function(tag, value, input, ctx));
        }
        let (unpacked_read, packed_read) = if self.may_be_closed_enum(field) {
            let [single, repeated, packed, ignore] =
                ["read_closed", "read_repeated_closed", "read_packed_closed", "Ignore"].map(|name| scope.wire(name));
            if !is_repeated {
                return quote!(#single(tag, &mut #ignore, input, ctx).map(|read| *value = read.or(*value)));
            }
            let call = |function| quote!(#function(tag, value, &mut #ignore, input, ctx));
            (call(repeated), call(packed))
        } else {
            scope.use_trait("Reads");
            let codec = field_codec(scope, field);
            if !is_repeated {
                return quote!(#codec::set_optional(value, input, ctx));
            }
            (quote!(#codec::read_repeated(tag, value, input, ctx)), quote!(#codec::read_packed(value, input, ctx)))
        };
        if !packable(field.ty) {
            return unpacked_read;
        }
        let packed_tag = hex(field::packed_tag(field));
        quote!(if tag == #packed_tag { #packed_read } else { #unpacked_read })
    }

    /// Emits the `Extensible` impl of one form of a message.
    pub(super) fn extensible_impl(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let Some(unknown) = unknown_fields_member(message).filter(|_| message.extensible) else {
            return TokenStream::new();
        };
        let (name, lifetime) = (form.name(message), form.anonymous_lifetime());
        let extended = self.owned_or_static_type(scope, message);
        let (extensible, fields) = (scope.runtime("Extensible"), scope.wire("UnknownFields"));
        let cow = scope.std("::std::borrow", "Cow");
        let (get, set) = match form {
            Form::Owned => (quote!(as_bytes().into()), quote!(fields)),
            Form::Borrowed => (quote!(bytes()), quote!(fields.into())),
        };
        quote! {
            impl #extensible for #name #lifetime {
                type Message = #extended;

                fn unknown(&self) -> #cow<'_, [u8]> {
                    self.#unknown.#get
                }

                fn set_unknown(&mut self, fields: #fields) {
                    self.#unknown = #set;
                }
            }
        }
    }
}

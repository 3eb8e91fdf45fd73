//! `Debug` impls for types that cannot derive `Debug`: bytes are printed as text, and secrets are hidden.
//!
//! This is the impl for a message with a name and a password, of which the password is a secret:
//!
//! ```text
//! impl fmt::Debug for RpbAuthReqRef<'_> {
//!     fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
//!         f.debug_struct("RpbAuthReqRef")
//!             .field("user", &Shown(&self.user))
//!             .field("password", &Secret)
//!             .field("unknown_fields", &self.unknown_fields)
//!             .finish()
//!     }
//! }
//! ```
//!
//! The fields of a oneof are in an enum, which derives `Debug` or has an impl of its own:
//!
//! ```text
//! match self {
//!     Self::Token(_) => f.debug_tuple("Token").field(&Secret).finish(),
//!     Self::Port(value) => f.debug_tuple("Port").field(value).finish(),
//! }
//! ```
//!
//! A message has two [forms](Form), each with an impl of its own: `RpbAuthReq`, which owns its data, and
//! `RpbAuthReqRef`, which borrows it. Two kinds of messages differ from the others:
//!
//! - A *raw* message is not protobuf. Its struct has the member `body` for all its bytes.
//! - A *declared* message is a struct that somebody has written, with a derive. The derive emits only impls.
//!
//! Invariant: the value of a secret field never reaches a formatter. Both forms of a generated message print the same
//! members, in the same order and under the same names.

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::form::{Form, StructMember, member_token, struct_members};
use super::impl_header::ImplHeader;
use super::scope::{Scope, ident};
use crate::ident::strip_raw;
use crate::model::{BytesType, Field, Message, Oneof, Presence, Type};

/// How `Debug` prints a field.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    /// As a derived `Debug` does, with the `Debug` impl of the field's Rust type.
    Derived,
    /// Bytes as text: `"key"`, for which a derived `Debug` would print `[107, 101, 121]`.
    Text,
    /// Only the length of bytes that may contain a secret: `<length 3>`.
    Length,
    /// Without the value: `<secret>`.
    Secret,
}

impl Style {
    /// Emits the argument of `.field()` that prints a value in this style, such as `&Shown(&self.user)` for the
    /// reference `&self.user`.
    fn argument(self, scope: &Scope<'_>, reference: &TokenStream) -> TokenStream {
        let adapter = |name| scope.item("debug", name);
        match self {
            Self::Derived => reference.clone(),
            Self::Text => {
                let shown = adapter("Shown");
                quote!(&#shown(#reference))
            }
            Self::Length => {
                let length = adapter("Length");
                quote!(&#length(#reference))
            }
            Self::Secret => {
                let secret = adapter("Secret");
                quote!(&#secret)
            }
        }
    }
}

impl Emitter<'_> {
    /// Chooses how a field is printed.
    fn debug_style(&self, message: &Message, field: &Field, form: Form) -> Style {
        if field.is_secret() {
            return Style::Secret;
        }
        // A derive sees only the name of a member's type, such as `Payload` in `data: Payload`. `Shown` may not accept
        // this type, so the type's own `Debug` impl prints the member.
        let is_declared = self.declared.is_some();
        if is_declared || field.ty != Type::Bytes {
            return Style::Derived;
        }
        // The `value` of an `Any` is an encoded message, which may have secret fields.
        if message.full_name == "google.protobuf.Any" && field.presence == Presence::Implicit {
            return Style::Length;
        }
        // `Blob` and `bytes::Bytes` print text themselves, unlike `&[u8]` and `Vec<u8>`.
        let is_slice_or_vec = form == Form::Borrowed || field.bytes == BytesType::Vec;
        if is_slice_or_vec { Style::Text } else { Style::Derived }
    }

    /// Reports whether the struct of a message derives `Debug`.
    pub(super) fn derives_debug(&self, message: &Message, form: Form) -> bool {
        let has_slice_as_body = self.is_raw(message) && form == Form::Borrowed;
        !has_slice_as_body
            && struct_members(message).all(|member| match member {
                StructMember::Field(field) => self.debug_style(message, field, form) == Style::Derived,
                // The struct prints a oneof with the `Debug` impl of its enum, which hides secrets.
                StructMember::Oneof(_) => true,
            })
    }

    /// Reports whether the enum of a oneof derives `Debug`.
    pub(super) fn oneof_derives_debug(&self, message: &Message, oneof: &Oneof, form: Form) -> bool {
        let mut fields = oneof.variants.iter().map(|(index, _)| &message.fields[*index]);
        fields.all(|field| self.debug_style(message, field, form) == Style::Derived)
    }

    /// Emits the `Debug` impl of a message's struct, unless it is derived.
    pub(super) fn debug_impl(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        if self.derives_debug(message, form) {
            return TokenStream::new();
        }
        let members = struct_members(message).map(|member| match member {
            StructMember::Field(field) => (field.rust_name.as_str(), self.debug_style(message, field, form)),
            StructMember::Oneof(oneof) => (oneof.rust_name.as_str(), Style::Derived),
        });
        let separate_oneofs = message.separate_oneofs.iter().map(|oneof| (oneof.rust_name.as_str(), Style::Derived));
        let last = if self.is_raw(message) {
            Some(("body", Style::Text))
        } else {
            message.unknown.as_deref().map(|unknown_fields| (unknown_fields, Style::Derived))
        };
        let fields = members.chain(separate_oneofs).chain(last).map(|(rust_name, style)| {
            // A derived `Debug` does not print the prefix of raw identifiers either.
            let (name, member) = (strip_raw(rust_name), member_token(rust_name));
            // `Length` takes a slice, which the member of the borrowed form already is.
            let borrow = (style != Style::Length || form == Form::Owned).then(|| quote!(&));
            let argument = style.argument(scope, &quote!(#borrow self.#member));
            quote!(.field(#name, #argument))
        });
        let (title, fmt) = (form.name(message).to_string(), scope.std("::core", "fmt"));
        let header = self.encoding_header(message, form, &quote!(#fmt::Debug));
        let builder = self.mut_receiver(quote!(f.debug_struct(#title)));
        impl_with_body(scope, &header, &quote!(#builder #(#fields)* .finish()))
    }

    /// Emits the `Debug` impl of a oneof's enum, unless it is derived.
    pub(super) fn oneof_debug_impl(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        oneof: &Oneof,
        form: Form,
        header: &ImplHeader,
    ) -> TokenStream {
        if self.oneof_derives_debug(message, oneof, form) {
            return TokenStream::new();
        }
        let arms = oneof.variants.iter().map(|(index, variant)| {
            let style = self.debug_style(message, &message.fields[*index], form);
            let (variant, name) = (ident(variant), strip_raw(variant));
            let binding = if style == Style::Secret { quote!(_) } else { quote!(value) };
            let argument = style.argument(scope, &quote!(value));
            let builder = self.mut_receiver(quote!(f.debug_tuple(#name)));
            quote!(Self::#variant(#binding) => #builder.field(#argument).finish(),)
        });
        impl_with_body(scope, header, &quote!(match self { #(#arms)* }))
    }
}

/// Emits a `Debug` impl. `body` is the expression that formats `self` with the formatter `f`.
fn impl_with_body(scope: &Scope<'_>, header: &ImplHeader, body: &TokenStream) -> TokenStream {
    let (ImplHeader { generics, name, bounds }, fmt) = (header, scope.std("::core", "fmt"));
    quote! {
        impl #generics #fmt::Debug for #name #bounds {
            fn fmt(&self, f: &mut #fmt::Formatter<'_>) -> #fmt::Result {
                #body
            }
        }
    }
}

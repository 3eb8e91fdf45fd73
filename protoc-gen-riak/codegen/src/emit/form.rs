//! The two forms of a message: the owned form, and the form that borrows from the decoded input.
//!
//! Invariant: both forms have the same members under the same names.

use std::collections::BTreeSet;

use proc_macro2::{Literal, TokenStream};
use quote::{ToTokens, quote};

use super::Emitter;
use super::impl_header::ImplHeader;
use super::scope::{Scope, ident, path};
use crate::model::{BytesType, Field, Kind, Message, MessageId, Oneof, Presence, Type};

/// One of the two forms of a message.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// `Foo`.
    Owned,
    /// `FooRef<'a>`.
    Borrowed,
}

impl Form {
    /// Returns the name of the struct.
    pub(super) fn name(self, message: &Message) -> proc_macro2::Ident {
        ident(match self {
            Self::Owned => &message.path.name,
            Self::Borrowed => &message.ref_name,
        })
    }

    /// Returns `<'a>` for the borrowed form, and no tokens for the owned form.
    pub(super) fn generics(self) -> TokenStream {
        match self {
            Self::Owned => TokenStream::new(),
            Self::Borrowed => quote!(<'a>),
        }
    }

    /// Returns `<'_>` for the borrowed form, and no tokens for the owned form.
    pub(super) fn anonymous_lifetime(self) -> TokenStream {
        match self {
            Self::Owned => TokenStream::new(),
            Self::Borrowed => quote!(<'_>),
        }
    }
}

impl Emitter<'_> {
    /// Reports whether bytes are known to be `&[u8]` in this form, so that clippy would report borrowing them again. The
    /// members of a struct with a derive can have any type.
    pub(super) fn has_slices(&self, form: Form) -> bool {
        form == Form::Borrowed && self.declared.is_none()
    }

    /// Returns the type of a message, as a path from `scope`.
    pub(super) fn message_type(&self, scope: &Scope<'_>, id: MessageId, form: Form) -> TokenStream {
        let message = self.schema.message(id);
        match form {
            Form::Owned if self.options.owned => scope.type_path(&message.path),
            // No owned form is emitted, so the message's fields stay encoded.
            Form::Owned => scope.wire("UnknownFields"),
            Form::Borrowed => {
                let path = scope.sibling_path(&message.path, &message.ref_name);
                quote!(#path<'a>)
            }
        }
    }

    /// Returns the type that stands for a message in extensions and tables: the owned form or, if no owned form is
    /// emitted, the borrowed form with the lifetime `'static`.
    pub(super) fn owned_or_static_type(&self, scope: &Scope<'_>, message: &Message) -> TokenStream {
        if self.options.owned {
            return scope.type_path(&message.path);
        }
        let path = scope.sibling_path(&message.path, &message.ref_name);
        quote!(#path<'static>)
    }

    /// Returns the type of a single value of a field.
    pub(super) fn value_type(&self, scope: &Scope<'_>, field: &Field, form: Form) -> TokenStream {
        let value = self.rust_type(scope, field.ty, field.bytes, form);
        if field.kind == Kind::Quorum && field.ty == Type::Uint32 {
            return scope.runtime("Quorum");
        }
        if field.boxed {
            let boxed = scope.prelude("Box");
            return quote!(#boxed<#value>);
        }
        value
    }

    /// Returns the Rust type of a protobuf type.
    pub(super) fn rust_type(&self, scope: &Scope<'_>, ty: Type, bytes: BytesType, form: Form) -> TokenStream {
        match ty {
            Type::Int32 | Type::Sint32 | Type::Sfixed32 => quote!(i32),
            Type::Int64 | Type::Sint64 | Type::Sfixed64 => quote!(i64),
            Type::Uint32 | Type::Fixed32 => quote!(u32),
            Type::Uint64 | Type::Fixed64 => quote!(u64),
            Type::Float => quote!(f32),
            Type::Double => quote!(f64),
            Type::Bool => quote!(bool),
            Type::String if form == Form::Borrowed => quote!(&'a str),
            Type::String => scope.prelude("String"),
            Type::Bytes if form == Form::Borrowed => quote!(&'a [u8]),
            Type::Bytes => match bytes {
                BytesType::Blob => scope.runtime("Blob"),
                BytesType::Vec => {
                    let vec = scope.prelude("Vec");
                    quote!(#vec<u8>)
                }
                BytesType::Bytes => scope.item("bytes", "Bytes"),
            },
            Type::Enum(id) => scope.type_path(&self.schema.enumeration(id).path),
            Type::Message(id) | Type::Group(id) => self.message_type(scope, id, form),
        }
    }

    /// Returns the type of the member that holds a field.
    pub(super) fn member_type(&self, scope: &Scope<'_>, field: &Field, form: Form) -> TokenStream {
        let value = self.value_type(scope, field, form);
        match field.presence {
            Presence::Required | Presence::Implicit => value,
            Presence::Explicit => {
                let option = scope.prelude("Option");
                quote!(#option<#value>)
            }
            Presence::Repeated { .. } => {
                let vec = scope.prelude("Vec");
                quote!(#vec<#value>)
            }
            Presence::Map { key } => {
                let key = self.rust_type(scope, key, field.bytes, form);
                let map = scope.std("::std::collections", "BTreeMap");
                quote!(#map<#key, #value>)
            }
            Presence::Oneof(_) => unreachable!("members of a oneof have no member of their own"),
        }
    }

    /// Reports whether the borrowed form of a message has borrowed data, directly or in nested messages. A message that
    /// only contains itself has no borrowed data.
    pub(super) fn borrows(&self, message: &Message) -> bool {
        let mut seen = BTreeSet::new();
        let mut queue = vec![message];
        while let Some(message) = queue.pop() {
            let is_foreign = message.path.root.is_some();
            if is_foreign || message.unknown.is_some() || self.is_raw(message) {
                return true;
            }
            for field in &message.fields {
                match field.ty {
                    Type::String | Type::Bytes => return true,
                    _ if matches!(field.presence, Presence::Map { key: Type::String }) => return true,
                    Type::Message(id) | Type::Group(id) if seen.insert(id) => {
                        queue.push(self.schema.message(id));
                    }
                    _ => {}
                }
            }
        }
        false
    }

    /// Reports whether the body of a message is not protobuf.
    pub(super) fn is_raw(&self, message: &Message) -> bool {
        let mut raw = self.schema.frames.iter().filter(|frame| frame.raw);
        raw.any(|frame| frame.message.is_some_and(|id| std::ptr::eq(self.schema.message(id), message)))
    }
}

/// Returns the type of the member that holds unknown fields.
pub(super) fn unknown_fields_type(scope: &Scope<'_>, form: Form) -> TokenStream {
    match form {
        Form::Owned => scope.wire("UnknownFields"),
        Form::Borrowed => {
            let unknown = scope.wire("UnknownFieldsRef");
            quote!(#unknown<'a>)
        }
    }
}

/// Returns the type that reads and writes a field's values: [`Field::with`], or the runtime's type for the wire format.
pub(super) fn field_codec(scope: &Scope<'_>, field: &Field) -> TokenStream {
    field.with.as_deref().map_or_else(|| codec(scope, field.ty), path)
}

/// Returns the runtime's type that reads and writes values of a protobuf type, such as `wire::Uint32`.
pub(super) fn codec(scope: &Scope<'_>, ty: Type) -> TokenStream {
    match ty {
        Type::String => scope.wire("Text"),
        Type::Enum(_) => scope.wire("Enum"),
        Type::Message(_) | Type::Group(_) => scope.wire("Nested"),
        // Scalar types have the same names in the runtime as in the model.
        scalar => scope.wire(&format!("{scalar:?}")),
    }
}

/// Emits the `Owned` impl of a form that owns its data. `view` is the type of the borrowed form.
pub(super) fn owned_impl(scope: &Scope<'_>, header: &ImplHeader, view: &TokenStream) -> TokenStream {
    let (ImplHeader { generics, name, bounds }, owned) = (header, scope.runtime("Owned"));
    quote! {
        impl #generics #owned for #name #bounds {
            type Ref<'a> = #view;

            fn shorten<'s, 'l: 's>(view: &'s Self::Ref<'l>) -> &'s Self::Ref<'s> {
                view
            }
        }
    }
}

/// Emits the `View` impl of a borrowed form. `value` is the expression that converts `self` to the type `owned`.
pub(super) fn view_impl(
    scope: &Scope<'_>,
    header: &ImplHeader,
    owned: &TokenStream,
    value: &TokenStream,
) -> TokenStream {
    let (ImplHeader { generics, name, bounds }, view) = (header, scope.runtime("View"));
    quote! {
        impl #generics #view for #name #bounds {
            type Owned = #owned;

            fn owned(&self) -> #owned {
                #value
            }
        }
    }
}

/// Emits the expression that converts a nested message to its owned form. `value` is a reference to the message.
pub(super) fn message_to_owned(scope: &Scope<'_>, field: &Field, value: &TokenStream) -> TokenStream {
    let view = scope.runtime("View");
    if field.boxed {
        let boxed = scope.prelude("Box");
        quote!(#boxed::new(#view::owned(&**#value)))
    } else {
        quote!(#view::owned(#value))
    }
}

/// A member of a message's struct.
pub(super) enum StructMember<'m> {
    /// A member that holds one field.
    Field(&'m Field),
    /// A member that holds a oneof.
    Oneof(&'m Oneof),
}

/// Returns the members that hold fields, in the order of the struct. A oneof is at the position of its first field.
pub(super) fn struct_members(message: &Message) -> impl Iterator<Item = StructMember<'_>> {
    let mut seen = vec![false; message.oneofs.len()];
    message.fields.iter().filter_map(move |field| match field.presence {
        Presence::Oneof(index) => {
            let first = !std::mem::replace(&mut seen[index], true);
            first.then(|| StructMember::Oneof(&message.oneofs[index]))
        }
        _ => Some(StructMember::Field(field)),
    })
}

/// Returns the name of the member that holds a field.
pub(super) fn member(field: &Field) -> TokenStream {
    member_token(&field.rust_name)
}

/// Returns a member's name as a token: an identifier, or an index in a tuple struct.
pub(super) fn member_token(rust_name: &str) -> TokenStream {
    match rust_name.parse::<usize>() {
        Ok(index) => Literal::usize_unsuffixed(index).into_token_stream(),
        Err(_) => ident(rust_name).into_token_stream(),
    }
}

/// Returns the name of the `PhantomData` member, for a borrowed form without borrowed data.
pub(super) fn phantom_member(message: &Message) -> proc_macro2::Ident {
    let fields = message.fields.iter().map(|field| field.rust_name.as_str());
    let oneofs = message.oneofs.iter().map(|oneof| oneof.rust_name.as_str());
    ident(&crate::ident::Scope::with_taken(fields.chain(oneofs)).take("lifetime"))
}

/// Returns the name of the member that holds unknown fields, if any.
pub(super) fn unknown_fields_member(message: &Message) -> Option<TokenStream> {
    message.unknown.as_deref().map(member_token)
}

//! Maps Rust types to protobuf types, based on their tokens.
//!
//! Only the last segment of a path counts. A type with an unknown name is a message, unless an attribute says
//! otherwise.

use proc_macro2::TokenStream;
use quote::ToTokens;
use riak_codegen::model::{Presence, Type};
use syn::{GenericArgument, PathArguments};

use crate::placeholders::{PLACEHOLDER_ENUM, PLACEHOLDER_MESSAGE};

/// The error for a field with the lifetime `'static`.
const STATIC_LIFETIME: &str = "what is decoded is borrowed from the input: write a lifetime of the type, `struct Foo<'a>`, or a \
                      type that owns its data";

/// The type of a field, split into container and value.
pub(crate) struct Shape<'t> {
    pub(crate) container: Container<'t>,
    pub(crate) value: Value<'t>,
}

/// The container of a field's values.
pub(crate) enum Container<'t> {
    None,
    Option,
    Vec,
    Map(Value<'t>),
}

/// The type of a single value.
pub(crate) struct Value<'t> {
    pub(crate) ty: &'t syn::Type,
    pub(crate) rust: RustType,
    /// Whether the value is a message in a `Box`.
    pub(crate) boxed: bool,
}

/// The Rust types that the derive distinguishes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RustType {
    I32,
    I64,
    U32,
    U64,
    F32,
    F64,
    Bool,
    Text,
    Bytes,
    Quorum,
    /// A type whose name the derive does not know.
    Other,
}

impl RustType {
    /// Returns the names of the possible wire types, the default first.
    pub(crate) fn wire_types(self) -> &'static [&'static str] {
        match self {
            Self::I32 => &["int32", "sint32", "sfixed32"],
            Self::I64 => &["int64", "sint64", "sfixed64"],
            Self::U32 => &["uint32", "fixed32"],
            Self::U64 => &["uint64", "fixed64"],
            Self::F32 => &["float"],
            Self::F64 => &["double"],
            Self::Bool => &["bool"],
            Self::Text => &["string"],
            Self::Bytes => &["bytes"],
            Self::Quorum => &["uint32"],
            Self::Other => crate::targets::WIRE_TYPES,
        }
    }
}

/// The protobuf type and the usual Rust type of each wire type. Messages, groups and enums are placeholders.
const TYPES_BY_NAME: [(&str, Type, &str); 18] = [
    ("int32", Type::Int32, "i32"),
    ("int64", Type::Int64, "i64"),
    ("uint32", Type::Uint32, "u32"),
    ("uint64", Type::Uint64, "u64"),
    ("sint32", Type::Sint32, "i32"),
    ("sint64", Type::Sint64, "i64"),
    ("fixed32", Type::Fixed32, "u32"),
    ("fixed64", Type::Fixed64, "u64"),
    ("sfixed32", Type::Sfixed32, "i32"),
    ("sfixed64", Type::Sfixed64, "i64"),
    ("float", Type::Float, "f32"),
    ("double", Type::Double, "f64"),
    ("bool", Type::Bool, "bool"),
    ("string", Type::String, "String"),
    ("bytes", Type::Bytes, "Blob"),
    ("message", Type::Message(PLACEHOLDER_MESSAGE), "message"),
    ("group", Type::Group(PLACEHOLDER_MESSAGE), "message"),
    ("enum", Type::Enum(PLACEHOLDER_ENUM), "message"),
];

/// Returns the protobuf type with this name.
pub(crate) fn wire_type(name: &str) -> Type {
    let entry = TYPES_BY_NAME.iter().find(|(known, ..)| *known == name);
    entry.map_or(Type::Message(PLACEHOLDER_MESSAGE), |(_, ty, _)| *ty)
}

/// Returns the type of a member's values, without the container around them.
pub(crate) fn value_type(ty: &syn::Type, foreign: bool) -> TokenStream {
    Shape::of(ty, foreign).map_or_else(|_| ty.to_token_stream(), |shape| shape.value.ty.to_token_stream())
}

/// Returns the name of a protobuf type.
pub(crate) fn type_name(ty: Type) -> &'static str {
    TYPES_BY_NAME.iter().find(|(_, known, _)| *known == ty).map_or("message", |(name, ..)| name)
}

/// Returns the usual Rust type of the protobuf type with this name.
pub(crate) fn rust_type(name: &str) -> &'static str {
    TYPES_BY_NAME.iter().find(|(known, ..)| *known == name).map_or("message", |(.., rust)| rust)
}

impl Container<'_> {
    /// Returns the presence of a field in this container, if no attribute changes it.
    pub(crate) fn presence(&self, packed: bool) -> Presence {
        match self {
            Self::None => Presence::Required,
            Self::Option => Presence::Explicit,
            Self::Vec => Presence::Repeated { packed },
            Self::Map(_) => Presence::Map { key: Type::Int32 },
        }
    }
}

impl<'t> Shape<'t> {
    /// Splits the type of a member into container and value. With `foreign`, the value may have any type, because a
    /// module converts it.
    pub(crate) fn of(ty: &'t syn::Type, foreign: bool) -> syn::Result<Self> {
        let ty = ungroup(ty);
        let segment = last_segment(ty);
        let arguments = segment.map_or_default(arguments);
        let single = |container: Container<'t>, inner: &'t syn::Type| -> syn::Result<Self> {
            if !foreign {
                reject_container(inner)?;
            }
            Ok(Self { container, value: value(inner, foreign)? })
        };
        match (segment.map(|segment| segment.ident.to_string()).as_deref(), arguments.as_slice()) {
            (Some("Option"), [inner]) => single(Container::Option, inner),
            (Some("Vec"), [inner]) if foreign || !is_byte(inner) => single(Container::Vec, inner),
            (Some("BTreeMap" | "HashMap"), [key, of, ..]) => {
                reject_container(of)?;
                let key = value(key, false)?;
                Ok(Self { container: Container::Map(key), value: value(of, foreign)? })
            }
            _ => Ok(Self { container: Container::None, value: value(ty, foreign)? }),
        }
    }
}

impl Shape<'_> {
    /// Reports whether the derive knows the type or its container by name.
    pub(crate) fn is_known(&self) -> bool {
        self.value.rust != RustType::Other || !matches!(self.container, Container::None)
    }
}

/// Classifies the type of a single value.
pub(crate) fn value(ty: &syn::Type, foreign: bool) -> syn::Result<Value<'_>> {
    let ty = ungroup(ty);
    let as_type = |rust| Value { ty, rust, boxed: false };
    if foreign {
        return Ok(as_type(RustType::Other));
    }
    match ty {
        syn::Type::Path(path) => {
            let Some(segment) = path.path.segments.last() else { return Ok(as_type(RustType::Other)) };
            named_type(ty, segment)
        }
        syn::Type::Reference(reference) => {
            let rust = match ungroup(&reference.elem) {
                syn::Type::Slice(slice) if is_byte(&slice.elem) => RustType::Bytes,
                inner if is_named(inner, "str") => RustType::Text,
                _ => {
                    let text = "a borrowed field is a `&'a [u8]` or a `&'a str`; a borrowed message is a type \
                                with its own lifetime, such as `FooRef<'a>`";
                    return Err(syn::Error::new_spanned(ty, text));
                }
            };
            if reference.lifetime.is_none() {
                let text = "a borrowed field needs a lifetime: write `&'a`, and declare `'a` after the name of \
                            the type: `struct Foo<'a>`";
                return Err(syn::Error::new_spanned(ty, text));
            }
            if let Some(lifetime) = reference.lifetime.as_ref().filter(|lifetime| lifetime.ident == "static") {
                return Err(syn::Error::new_spanned(lifetime, STATIC_LIFETIME));
            }
            if let Some(mutability) = &reference.mutability {
                return Err(syn::Error::new_spanned(mutability, "a decoded field cannot be changed: leave `mut` out"));
            }
            Ok(as_type(rust))
        }
        syn::Type::Array(array) if is_byte(&array.elem) => Err(syn::Error::new_spanned(
            ty,
            "protobuf has no arrays: write `Blob` or `Vec<u8>`, or `bytes, with = \"module\"` with a module that \
             checks the length",
        )),
        syn::Type::Tuple(tuple) if tuple.elems.is_empty() => Err(syn::Error::new_spanned(
            ty,
            "protobuf has no such type: for an empty message, derive one from `struct Foo;`",
        )),
        _ => Err(syn::Error::new_spanned(
            ty,
            "protobuf has no such type: write a type that it has, or name a module that converts this one: \
             `with = \"module\"`",
        )),
    }
}

/// Classifies a path by its last segment.
fn named_type<'t>(ty: &'t syn::Type, segment: &'t syn::PathSegment) -> syn::Result<Value<'t>> {
    let as_type = |rust| Ok(Value { ty, rust, boxed: false });
    let instead = |known: &str| {
        let text = format!("protobuf has no type for `{}`: write `{known}`", segment.ident);
        Err(syn::Error::new_spanned(ty, text))
    };
    let arguments = arguments(segment);
    match (segment.ident.to_string().as_str(), arguments.as_slice()) {
        ("i32", []) => as_type(RustType::I32),
        ("i64", []) => as_type(RustType::I64),
        ("u32", []) => as_type(RustType::U32),
        ("u64", []) => as_type(RustType::U64),
        ("f32", []) => as_type(RustType::F32),
        ("f64", []) => as_type(RustType::F64),
        ("bool", []) => as_type(RustType::Bool),
        ("String", []) => as_type(RustType::Text),
        ("Blob" | "Bytes", []) => as_type(RustType::Bytes),
        ("Quorum", []) => as_type(RustType::Quorum),
        ("i8" | "i16", []) => instead("i32"),
        ("u8" | "u16", []) => instead("u32"),
        ("isize" | "i128", []) => instead("i64"),
        ("usize" | "u128", []) => instead("u64"),
        ("char", []) => instead("String"),
        ("str", []) => instead("&'a str"),
        ("Vec", [inner]) if is_byte(inner) => as_type(RustType::Bytes),
        ("Box", [inner]) => match ungroup(inner) {
            syn::Type::Slice(slice) if is_byte(&slice.elem) => as_type(RustType::Bytes),
            inner if is_named(inner, "str") => as_type(RustType::Text),
            inner => {
                // Any inner type is accepted here, because an attribute may say that it is a message.
                let value = value(inner, false)?;
                if value.boxed {
                    return Err(syn::Error::new_spanned(ty, "only a message can be in a `Box`: leave it out"));
                }
                Ok(Value { ty, boxed: true, ..value })
            }
        },
        ("Cow", [inner]) => {
            if lifetimes(segment).next().is_none() {
                let text = "a borrowed field needs a lifetime: write `Cow<'a, …>`, and declare `'a` after the \
                            name of the type: `struct Foo<'a>`";
                return Err(syn::Error::new_spanned(ty, text));
            }
            if lifetimes(segment).any(|lifetime| lifetime.ident == "static") {
                return Err(syn::Error::new_spanned(ty, STATIC_LIFETIME));
            }
            match ungroup(inner) {
                syn::Type::Slice(slice) if is_byte(&slice.elem) => as_type(RustType::Bytes),
                inner if is_named(inner, "str") => as_type(RustType::Text),
                _ => Err(syn::Error::new_spanned(ty, "a `Cow` is one of `[u8]` or of `str`")),
            }
        }
        ("HashSet" | "BTreeSet" | "VecDeque" | "LinkedList", [_]) => {
            Err(syn::Error::new_spanned(ty, "a repeated field is a `Vec`: protobuf keeps order and duplicates"))
        }
        ("Rc" | "Arc" | "Mutex" | "RwLock" | "RefCell" | "Cell", [_]) => {
            let text = "a message owns its fields or borrows from its input: write the inner type \
                        (`String` for `str`), or `skip` the member";
            Err(syn::Error::new_spanned(ty, text))
        }
        _ => as_type(RustType::Other),
    }
}

/// Returns an error for a container inside a container.
fn reject_container(ty: &syn::Type) -> syn::Result<()> {
    let Some(segment) = last_segment(ungroup(ty)) else { return Ok(()) };
    let arguments = arguments(segment);
    match (segment.ident.to_string().as_str(), arguments.as_slice()) {
        ("Vec", [inner]) if is_byte(inner) => Ok(()),
        ("Option", [_]) => {
            let text = "protobuf has no `Option` inside another container: leave one out, or nest a \
                        message that has it";
            Err(syn::Error::new_spanned(ty, text))
        }
        ("Vec" | "BTreeMap" | "HashMap", [_, ..]) => {
            let text = format!(
                "protobuf has no `{}` inside another container: an empty list is the same as an absent one; for \
                 lists of lists, nest a message that has a list",
                segment.ident
            );
            Err(syn::Error::new_spanned(ty, text))
        }
        _ => Ok(()),
    }
}

/// Strips parentheses and invisible groups from a type.
pub(crate) fn ungroup(ty: &syn::Type) -> &syn::Type {
    match ty {
        syn::Type::Paren(inner) => ungroup(&inner.elem),
        syn::Type::Group(inner) => ungroup(&inner.elem),
        ty => ty,
    }
}

pub(crate) fn last_segment(ty: &syn::Type) -> Option<&syn::PathSegment> {
    match ty {
        syn::Type::Path(path) => path.path.segments.last(),
        _ => None,
    }
}

/// Returns the name of the last segment of a type's path.
pub(crate) fn last_name(ty: &syn::Type) -> Option<String> {
    last_segment(ungroup(ty)).map(|segment| segment.ident.to_string())
}

/// Reports whether a type is `name`, or has `name` among its arguments.
///
/// A name after `::` belongs to another item: `I::Item` does not refer to a type `Item`.
pub(crate) fn refers_to(ty: &syn::Type, name: &syn::Ident) -> bool {
    let syn::Type::Path(path) = ungroup(ty) else { return false };
    let is_single_segment = path.qself.is_none() && path.path.leading_colon.is_none() && path.path.segments.len() == 1;
    is_single_segment && path.path.segments[0].ident == *name
        || last_segment(ungroup(ty)).is_some_and(|last| arguments(last).into_iter().any(|ty| refers_to(ty, name)))
}

pub(crate) fn arguments(segment: &syn::PathSegment) -> Vec<&syn::Type> {
    let PathArguments::AngleBracketed(arguments) = &segment.arguments else { return Vec::new() };
    let types = arguments.args.iter().filter_map(|argument| match argument {
        GenericArgument::Type(ty) => Some(ty),
        _ => None,
    });
    types.collect()
}

fn lifetimes(segment: &syn::PathSegment) -> impl Iterator<Item = &syn::Lifetime> {
    let arguments = match &segment.arguments {
        PathArguments::AngleBracketed(arguments) => Some(&arguments.args),
        _ => None,
    };
    arguments.into_iter().flatten().filter_map(|argument| match argument {
        GenericArgument::Lifetime(lifetime) => Some(lifetime),
        _ => None,
    })
}

/// Reports whether a type is `Vec<u8>`.
pub(crate) fn is_byte_list(ty: &syn::Type) -> bool {
    last_segment(ungroup(ty))
        .is_some_and(|last| last.ident == "Vec" && matches!(arguments(last).as_slice(), [element] if is_byte(element)))
}

/// Reports whether a type is a floating-point number, or a container of them.
pub(crate) fn has_fractions(ty: &syn::Type) -> bool {
    is_named(ty, "f32")
        || is_named(ty, "f64")
        || last_segment(ungroup(ty)).is_some_and(|last| arguments(last).into_iter().any(has_fractions))
}

/// Reports whether a type is a tuple, or a container of tuples.
pub(crate) fn has_tuple(ty: &syn::Type) -> bool {
    let is_container = |name: &syn::Ident| {
        ["Option", "Vec", "BTreeSet", "HashSet", "Latest", "MergeSet"].iter().any(|container| name == container)
    };
    matches!(ungroup(ty), syn::Type::Tuple(_))
        || last_segment(ungroup(ty))
            .is_some_and(|last| is_container(&last.ident) && arguments(last).into_iter().any(has_tuple))
}

fn is_byte(ty: &syn::Type) -> bool {
    is_named(ty, "u8")
}

/// Reports whether the last segment of a type has this name and no arguments.
pub(crate) fn is_named(ty: &syn::Type, name: &str) -> bool {
    last_segment(ungroup(ty)).is_some_and(|last| last.ident == name && last.arguments.is_none())
}

//! Attributes that the generator's settings add to declarations, as plain data.
//!
//! Invariant: the text of each attribute is valid Rust.

use std::collections::BTreeMap;

/// The attributes that the generator's settings add to declarations, by protobuf name without a leading dot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Attributes {
    /// Attributes of types: messages (`pkg.Message`), enums (`pkg.Enum`) and oneofs (`pkg.Message.oneof`).
    pub types: BTreeMap<String, Vec<Attribute>>,
    /// Attributes of items inside types: fields (`pkg.Message.field`), the members that hold
    /// oneofs (`pkg.Message.oneof`) and the values of enums (`pkg.Enum.VALUE`). The member that holds unknown fields
    /// has the name [`Attributes::UNKNOWN_FIELDS`].
    pub members: BTreeMap<String, Vec<Attribute>>,
}

impl Attributes {
    /// The name in [`Attributes::members`] of the member that holds unknown fields. It is not an identifier, because a
    /// schema may declare a field `unknown_fields`.
    pub const UNKNOWN_FIELDS: &str = "(unknown fields)";
}

/// An attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Attribute {
    /// `#[derive(…)]`, with the paths of the traits, such as `serde::Serialize`.
    Derive(Vec<String>),
    /// Any other attribute, such as `#[serde(default)]`.
    Other(String),
}

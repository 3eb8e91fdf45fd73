//! Messages, fields, oneofs and enums, as plain data.
//!
//! The invariants of [`Schema`](super::Schema) hold here as well.

use super::{Docs, EnumId, FileId, MessageId, RustPath};
use crate::ident::json_name;

/// One message.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Message {
    /// The fully qualified protobuf name without a leading dot, such as `pkg.Outer.Inner`.
    pub full_name: String,
    /// The location of the owned struct. The borrowed struct is in the same module,
    /// under the name [`Message::ref_name`].
    pub path: RustPath,
    /// The name of the borrowed struct, such as `RpbGetReqRef`.
    pub ref_name: String,
    /// The file that declares the message.
    pub file: FileId,
    /// The comments above and after the declaration.
    pub docs: Docs,
    /// Whether the schema marks the message deprecated.
    pub deprecated: bool,
    /// The fields, in declaration order.
    pub fields: Vec<Field>,
    /// The oneofs, without the synthetic ones of proto3 `optional` fields.
    pub oneofs: Vec<Oneof>,
    /// The module next to the struct that holds nested types and oneof enums, such as `rpb_index_req`.
    pub nested_module: String,
    /// The messages declared inside this one, without synthetic map entries.
    pub messages: Vec<MessageId>,
    /// The enums declared inside this message.
    pub enums: Vec<EnumId>,
    /// The message code, if the message is the body of a frame.
    pub code: Option<u8>,
    /// The Rust name of the member that holds unknown fields, or `None` if unknown fields are dropped.
    pub unknown: Option<String>,
    /// The oneofs that are separate, hand-written types. Their fields are not in [`Message::fields`].
    pub separate_oneofs: Vec<SeparateOneof>,
    /// Whether the message is always encoded without a body. Decoding accepts a body.
    pub bodyless: bool,
    /// The numbers of the `string` extensions that must be UTF-8, in ascending order. Extensions are stored as unknown
    /// fields.
    pub text_extensions: Vec<u32>,
    /// Whether the message declares extension ranges, and keeps the unknown fields in which extensions are stored.
    pub extensible: bool,
    /// The names that no field may have.
    pub reserved_names: Vec<String>,
}

/// One field.
#[derive(Clone, Debug, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "facts of the schema that do not depend on one another")]
pub struct Field {
    /// The protobuf name, such as `return_body`.
    pub name: String,
    /// The Rust name, such as `return_body` or `r#type`.
    pub rust_name: String,
    /// The name in JSON, such as `returnBody`.
    pub json_name: String,
    /// The field number.
    pub number: u32,
    /// The type of a single value.
    pub ty: Type,
    /// The condition for writing the field, and the meaning of an absent field.
    pub presence: Presence,
    /// The declared default; `None` if the default of the type applies.
    pub default: Option<Literal>,
    /// The semantic kind of the field, such as a timeout.
    pub kind: Kind,
    /// Whether protobuf's option `debug_redact` keeps the value out of logs. Such a field can have any kind.
    pub redacted: bool,
    /// Whether the value needs a `Box`, because the message contains itself through this field.
    pub boxed: bool,
    /// The owned Rust type of a `bytes` field.
    pub bytes: BytesType,
    /// Whether the schema declares a `string`, which a setting has turned into [`Type::Bytes`]. JSON still has text.
    pub is_text_in_bytes: bool,
    /// The path of a type that reads and writes the values instead of the runtime's type for [`Field::ty`]. Used for
    /// Rust types that the runtime does not support.
    pub with: Option<String>,
    /// The comments above and after the declaration.
    pub docs: Docs,
    /// Whether the schema marks the field deprecated.
    pub deprecated: bool,
}

impl Field {
    /// Creates a field with these properties, the usual name in JSON, and no options.
    #[must_use]
    pub fn new(name: &str, number: u32, ty: Type, presence: Presence) -> Self {
        Self {
            name: name.to_owned(),
            rust_name: name.to_owned(),
            json_name: json_name(name),
            number,
            ty,
            presence,
            default: None,
            kind: Kind::Plain,
            redacted: false,
            boxed: false,
            bytes: BytesType::Blob,
            is_text_in_bytes: false,
            with: None,
            docs: Docs::default(),
            deprecated: false,
        }
    }

    /// Reports whether logs must not contain the value, because of the field's kind or of `debug_redact`.
    #[must_use]
    pub fn is_secret(&self) -> bool {
        self.kind == Kind::Secret || self.redacted
    }

    /// Reports whether the field is a bool that is true if it is absent.
    #[must_use]
    pub fn is_true_by_default(&self) -> bool {
        self.default == Some(Literal::Bool(true))
    }

    /// Reports whether the field is a singular bool outside of oneofs. Only such a field can ask for a stream, or mark
    /// the last response of a stream.
    #[must_use]
    pub fn is_flag(&self) -> bool {
        self.presence.is_singular() && self.ty == Type::Bool && self.with.is_none()
    }

    /// Returns the message that the field holds directly or in a `Box`. Returns `None` for lists and maps, whose
    /// elements are on the heap.
    #[must_use]
    pub fn embedded(&self) -> Option<MessageId> {
        match (self.ty, self.presence) {
            (_, Presence::Repeated { .. } | Presence::Map { .. }) => None,
            (Type::Message(id) | Type::Group(id), _) => Some(id),
            _ => None,
        }
    }
}

/// A field that an `extend` block adds to a message.
#[derive(Clone, Debug, PartialEq)]
pub struct Extension {
    /// The message that is extended.
    pub message: MessageId,
    /// The location of the extension's constant.
    pub path: RustPath,
    /// The field, under its full name.
    pub field: Field,
}

/// The type of a single value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "protobuf's own names")]
pub enum Type {
    Int32,
    Int64,
    Uint32,
    Uint64,
    Sint32,
    Sint64,
    Fixed32,
    Fixed64,
    Sfixed32,
    Sfixed64,
    Float,
    Double,
    Bool,
    String,
    Bytes,
    Enum(EnumId),
    /// A length-delimited message.
    Message(MessageId),
    /// A message delimited by a start tag and an end tag: a proto2 group, or the
    /// `DELIMITED` message encoding of editions.
    Group(MessageId),
}

impl Type {
    /// Reports whether this is an integer type. Enums are not integer types.
    #[must_use]
    pub fn is_integer(self) -> bool {
        matches!(
            self,
            Self::Int32
                | Self::Int64
                | Self::Uint32
                | Self::Uint64
                | Self::Sint32
                | Self::Sint64
                | Self::Fixed32
                | Self::Fixed64
                | Self::Sfixed32
                | Self::Sfixed64
        )
    }
}

/// The condition for writing a field, and the meaning of an absent field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// Always written. Decoding fails if the field is absent.
    Required,
    /// Written if set. The member is an `Option`.
    Explicit,
    /// Written unless zero or empty: proto3 without `optional`.
    Implicit,
    /// Any number of values.
    Repeated {
        /// Whether all values are written as one length-delimited run. Both encodings can be read.
        packed: bool,
    },
    /// A map. [`Field::ty`] is the type of its values.
    Map {
        /// The type of the keys: an integer, `bool` or `string`.
        key: Type,
    },
    /// A member of the oneof at this index in [`Message::oneofs`].
    Oneof(usize),
}

impl Presence {
    /// Reports whether the field holds at most one value and is not a member of a oneof.
    #[must_use]
    pub fn is_singular(self) -> bool {
        matches!(self, Self::Required | Self::Explicit | Self::Implicit)
    }
}

/// The value of a declared default.
#[derive(Clone, Debug, PartialEq)]
pub enum Literal {
    /// A value of a signed integer type.
    Int(i64),
    /// A value of an unsigned integer type.
    Uint(u64),
    /// A `float` or `double`.
    Float(f64),
    /// A `bool`.
    Bool(bool),
    /// A `string`.
    Text(String),
    /// A `bytes` value, unescaped.
    Bytes(Vec<u8>),
    /// A value of an enum, as an index into [`Enum::values`].
    Enum(usize),
}

/// The semantic kind of a field, such as a timeout.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(missing_docs, reason = "documented at riak.Kind in riak_options.proto")]
pub enum Kind {
    #[default]
    Plain,
    Quorum,
    VClock,
    Context,
    Millis,
    Key,
    Text,
    Continuation,
    Secret,
    Bucket,
    BucketType,
    UnixSeconds,
    NodeConfirms,
    CoverContext,
    Wide,
}

/// The owned Rust type of a `bytes` field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BytesType {
    /// `riak_runtime::Blob`.
    #[default]
    Blob,
    /// `Vec<u8>`.
    Vec,
    /// `bytes::Bytes`, which needs the feature `bytes` of `riak-runtime`.
    Bytes,
}

/// One oneof.
#[derive(Clone, Debug, PartialEq)]
pub struct Oneof {
    /// The protobuf name.
    pub name: String,
    /// The Rust name of the member that holds the oneof.
    pub rust_name: String,
    /// The name of the owned Rust enum, in the message's nested module.
    pub enum_name: String,
    /// The name of the borrowed Rust enum, in the same module.
    pub enum_ref_name: String,
    /// For each field of the oneof, its index in [`Message::fields`] and the Rust name of its variant.
    pub variants: Vec<(usize, String)>,
    /// The comments above and after the declaration.
    pub docs: Docs,
}

/// A oneof that is a separate type: an enum that reads and writes its own fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeparateOneof {
    /// The protobuf name.
    pub name: String,
    /// The Rust name of the member that holds the oneof.
    pub rust_name: String,
    /// The lowest field number, which decides where the oneof is written.
    pub number: u32,
}

/// One enum.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Enum {
    /// The fully qualified protobuf name without a leading dot.
    pub full_name: String,
    /// The location of the Rust type.
    pub path: RustPath,
    /// Whether the enum is closed. A closed enum is a Rust enum, and a field with an unknown number becomes an unknown
    /// field. An open enum is a newtype over `i32` that can hold any number.
    pub closed: bool,
    /// The values in declaration order, including aliases.
    pub values: Vec<EnumValue>,
    /// The comments above and after the declaration.
    pub docs: Docs,
    /// Whether the schema marks the enum deprecated.
    pub deprecated: bool,
}

/// One value of an enum.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct EnumValue {
    /// The protobuf name, such as `xxsmall`.
    pub name: String,
    /// The Rust name: of a variant (`Xxsmall`) if the enum is closed, of a constant (`XXSMALL`) if it is open.
    pub rust_name: String,
    /// The name in JSON, if the schema sets one with `(pb.enumvalue.json).string`.
    pub json_name: Option<String>,
    /// The number.
    pub number: i32,
    /// The comments above and after the declaration.
    pub docs: Docs,
    /// Whether the schema marks the value deprecated.
    pub deprecated: bool,
}

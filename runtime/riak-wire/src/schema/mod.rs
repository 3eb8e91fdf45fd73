//! Prints derived types as a `.proto` file, from which other languages can generate code. Feature `schema`.
//!
//! With this feature, `#[derive(RiakMessage)]` also implements [`Described`]. A
//! [`Schema`] collects types, with all types that they refer to, and prints them:
//!
//! ```
//! # extern crate riak_wire as riak_runtime;
//! use riak_runtime::{Blob, RiakMessage};
//! use riak_runtime::schema::Schema;
//!
//! /// Asks for a price.
//! #[derive(Clone, Debug, Default, RiakMessage)]
//! # #[riak(crate = riak_wire)]
//! #[riak(code = 232, response = PriceResp, retry = "safe", rename = "shop.PriceReq")]
//! struct PriceReq {
//!     /// What is to be bought.
//!     #[riak(tag = 1)]
//!     item: Blob,
//!     #[riak(tag = 2, default = 1)]
//!     count: Option<u32>,
//! }
//!
//! #[derive(Clone, Debug, Default, RiakMessage)]
//! # #[riak(crate = riak_wire)]
//! #[riak(code = 233, rename = "shop.PriceResp")]
//! struct PriceResp {
//!     #[riak(tag = 1)]
//!     cents: u64,
//! }
//!
//! let text = Schema::new().with::<PriceReq>().service("Shop").print()?;
//! assert_eq!(text, r#"syntax = "proto2";
//!
//! package shop;
//!
//! import "riak_options.proto";
//!
//! // Asks for a price.
//! message PriceReq {
//!   option (riak.code) = 232;
//!
//!   // What is to be bought.
//!   required bytes item = 1;
//!   optional uint32 count = 2 [default = 1];
//! }
//!
//! message PriceResp {
//!   option (riak.code) = 233;
//!
//!   required uint64 cents = 1;
//! }
//!
//! service Shop {
//!   // Asks for a price.
//!   rpc Price(.shop.PriceReq) returns (.shop.PriceResp) {
//!     option (riak.operation) = { retry: SAFE };
//!   }
//! }
//! "#);
//! # Ok::<(), riak_runtime::schema::SchemaError>(())
//! ```
//!
//! The text imports `riak_options.proto`; the command `protoc-gen-riak include-dir` prints a directory that contains
//! it.
//!
//! The text is proto2 where possible, proto3 if [`implicit`] fields or open enums require it, and edition 2023 if both
//! are required. So is `implicit` beside a required field, and any `group`. The generator reads editions, and `protoc`
//! does since release 27. Debian's `protoc` is older, and refuses them.
//!
//! The other types here are the description that the derive emits and [`Schema`] reads; programs do not need them.
//!
//! Invariant: a description matches what the codec does, since both come from the same declaration. How a schema is
//! written is decided in this module alone.
//!
//! [`implicit`]: macro@crate::RiakMessage#implicit

mod collect;
mod error;
mod names;
mod print;
mod probe;
mod write;

use crate::operation::ErrorFrame;

pub use collect::Schema;
pub use error::SchemaError;
pub use probe::{Named, Probe, Unnamed};

/// A type that can be added to a [`Schema`]. Derived, with the feature `schema`.
pub trait Described {
    /// The description of the type.
    const DESCRIPTION: Description;

    /// Calls `add` with the name and the error frame of each request that defines its own error frame. The requests are
    /// the type itself, or the variants of [`Description::Frames`].
    fn error_frames(add: &mut dyn FnMut(&'static str, ErrorFrame)) {
        let _ = add;
    }

    /// Calls `add` with the name of a request and one of its alternative responses, for the same requests.
    fn alternative_responses(add: &mut dyn FnMut(&'static str, Refer)) {
        let _ = add;
    }
}

impl<T: Described> Described for Box<T> {
    const DESCRIPTION: Description = T::DESCRIPTION;

    fn error_frames(add: &mut dyn FnMut(&'static str, ErrorFrame)) {
        T::error_frames(add);
    }

    fn alternative_responses(add: &mut dyn FnMut(&'static str, Refer)) {
        T::alternative_responses(add);
    }
}

/// The description of a type.
#[derive(Clone, Copy, Debug)]
pub enum Description {
    /// A message.
    Message(&'static MessageDescription),
    /// An enum.
    Enum(&'static EnumDescription),
    /// The fields of a oneof.
    Oneof(&'static [Field]),
    /// A set of messages with codes.
    Frames(&'static [Refer]),
}

/// A function that returns a type to which a description refers. A function instead of a value, because a message may
/// refer to itself.
pub type Refer = fn() -> Reference;

/// A type that a description refers to.
#[derive(Clone, Copy, Debug)]
pub struct Reference {
    /// The name in the schema, if the type is a message or an enum; otherwise empty.
    pub name: &'static str,
    /// The name in Rust.
    pub rust: &'static str,
    /// The description; `None` if the type is not derived.
    pub description: Option<Description>,
}

/// The description of a message.
#[derive(Clone, Copy, Debug)]
pub struct MessageDescription {
    /// The name, with the package.
    pub name: &'static str,
    /// The doc comment, line by line.
    pub docs: &'static str,
    /// The message code, if the message can be the body of a frame.
    pub code: Option<u8>,
    /// The reserved field numbers: first and last of each range.
    pub reserved: &'static [(u32, u32)],
    /// The reserved names.
    pub reserved_names: &'static [&'static str],
    /// The fields and oneofs, in the order of declaration.
    pub members: &'static [Member],
    /// The response and the options of the request, if the message is a request.
    pub request: Option<RequestDescription>,
}

impl MessageDescription {
    /// Returns all fields, including those of the oneofs.
    fn fields(&self) -> impl Iterator<Item = &'static Field> {
        self.members.iter().flat_map(|member| match member {
            Member::Field(field) => std::slice::from_ref(field),
            Member::Oneof(_, oneof) => match oneof().description {
                Some(Description::Oneof(fields)) => fields,
                _ => &[],
            },
        })
    }
}

/// A member of a message.
#[derive(Clone, Copy, Debug)]
pub enum Member {
    /// A field.
    Field(Field),
    /// The name of a oneof, and the type that contains its fields.
    Oneof(&'static str, Refer),
}

/// The description of a field.
#[derive(Clone, Copy, Debug)]
pub struct Field {
    /// The name.
    pub name: &'static str,
    /// The number.
    pub number: u32,
    /// How often the field occurs.
    pub label: Label,
    /// The type of one value.
    pub ty: Type,
    /// The default that an absent field stands for, if one is declared.
    pub default: Option<DefaultValue>,
    /// The meaning beyond the type: a value of `riak.Kind`, or empty.
    pub kind: &'static str,
    /// The doc comment, line by line.
    pub docs: &'static str,
}

/// How often a field occurs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Label {
    /// Exactly once.
    Required,
    /// At most once.
    Optional,
    /// Once, unless its value is zero.
    Implicit,
    /// Any number of times.
    Repeated,
    /// Any number of times, written as one packed run.
    Packed,
    /// Once for each key, whose type is given.
    Map(&'static str),
    /// At most once, as a member of a oneof.
    Oneof,
}

/// The type of a field.
#[derive(Clone, Copy, Debug)]
pub enum Type {
    /// A scalar, by its name in schemas, such as `uint32`.
    Scalar(&'static str),
    /// A message.
    Message(Refer),
    /// A message between a start tag and an end tag.
    Group(Refer),
    /// An enum.
    Enum(Refer),
}

/// The default of an absent field.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum DefaultValue {
    /// A number or a bool, in schema syntax.
    Plain(&'static str),
    /// A string, or bytes.
    Bytes(&'static [u8]),
    /// A variant of an enum, by its name in Rust.
    Variant(&'static str),
}

/// An enum.
#[derive(Clone, Copy, Debug)]
pub struct EnumDescription {
    /// The name, with the package.
    pub name: &'static str,
    /// The doc comment, line by line.
    pub docs: &'static str,
    /// Whether the enum keeps unknown numbers.
    pub open: bool,
    /// The values, in the order of declaration. A value with other names is followed by a value for each of them, with
    /// the same number.
    pub values: &'static [Value],
}

/// A value of an enum.
#[derive(Clone, Copy, Debug)]
pub struct Value {
    /// The name.
    pub name: &'static str,
    /// The variant in Rust.
    pub variant: &'static str,
    /// The number.
    pub number: i32,
    /// The doc comment, line by line.
    pub docs: &'static str,
}

/// The response and the options of a request.
#[derive(Clone, Copy, Debug)]
pub struct RequestDescription {
    /// The type of the response.
    pub answer: Refer,
    /// Whether the request has a stream of responses, always or if it asks for one.
    pub streams: bool,
    /// The bool field of the response that is true in the last response.
    pub done: Option<Done>,
    /// The bool field of the request that asks for a stream; empty if there is none.
    pub stream_if: &'static str,
    /// The field for the server-side timeout in milliseconds; empty if there is none.
    pub timeout: &'static str,
    /// All other options, in the syntax of `riak.Operation`, such as `retry: SAFE`.
    pub facts: &'static str,
}

/// How a request names the field of the response that ends the stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Done {
    /// By its name.
    Name(&'static str),
    /// By its number.
    Number(u32),
}

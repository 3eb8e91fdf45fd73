//! Protobuf's JSON mapping, for messages with a [table](crate::table). Feature `json`.
//!
//! [`ProtoJson`] implements `serde`'s traits, so that messages can be written and read with `serde_json`, in responses
//! of a web framework, and inside other types. The JSON is the same as in other languages.
//!
#![cfg_attr(feature = "derive", doc = "```")]
#![cfg_attr(not(feature = "derive"), doc = "```ignore")]
//! # extern crate riak_wire as riak_runtime;
//! use riak_runtime::json::ProtoJson;
//! # use riak_runtime::RiakMessage;
//! # #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
//! # #[riak(crate = riak_wire)]
//! # struct Order { #[riak(tag = 1)] order_id: u64, #[riak(tag = 2)] items: Vec<String> }
//!
//! let order = Order { order_id: 7, items: vec!["apple".into()] };
//! let text = serde_json::to_string(&ProtoJson(&order))?;
//! assert_eq!(text, r#"{"orderId":"7","items":["apple"]}"#);
//!
//! let ProtoJson(read) = serde_json::from_str::<ProtoJson<Order>>(&text)?;
//! assert_eq!(read, order);
//!
//! // A field of another type can be a `ProtoJson<Order>`, or an `Order` with this module as its `serde` format.
//! #[derive(serde::Serialize, serde::Deserialize)]
//! struct Entry {
//!     user: String,
//!     #[serde(with = "riak_runtime::json")]
//!     order: Order,
//! }
//!
//! let entry: Entry = serde_json::from_str(r#"{"user": "ada", "order": {"orderId": 7}}"#)?;
//! assert_eq!(entry.order.order_id, 7);
//! # Ok::<(), serde_json::Error>(())
//! ```
//!
//! [`ProtoOptions`] has the choices that protobuf leaves to programs: whether unknown names are errors, which names are
//! written, and which types an `Any` may hold.
//!
//! Reading fails for these inputs:
//!
//! | input | remedy |
//! |--|--|
//! | a name that an enum does not declare | Skip it with [`ProtoOptions::ignore_unknown`]. |
//! | a number that a closed enum, such as one of proto2, does not declare | Skip it in the same way. To keep it, give a derived enum an `#[riak(other)]` variant. |
//! | any name for an enum that was generated without the setting `json`, and is thus written as a number | Generate the enum with `json`. |
//! | a fraction for an enum, such as `"1.5"` | Write a name or an integer, which can have quotes. |
//! | an unquoted integer of 2^53 or more with a fraction or an exponent, which the parser rounds | Write it in quotes. |
//! | `"value": null` in an `Any` that does not hold a `google.protobuf.Value` | Write the value, or leave the `Any` out. |
//!
//! As in decoding, messages can nest 100 levels deep, and the message in an `Any` counts as a level. Deeper messages are
//! neither written nor read. `serde_json` also refuses to parse 128 levels of objects and lists, unless you call its
//! `disable_recursion_limit`.
//!
//! An enum value with the option `(pb.enumvalue.json).string` is written as that string, and also read by its declared
//! name.
//!
//! JSON is converted from and to the binary form of messages, so that messages need no generated code for JSON.
//! Invariant: JSON that was written is read back as the same message, except for unknown fields, which JSON does not
//! have.
#![expect(clippy::inline_always, reason = "code for a value is short where its type is known")]

mod any;
mod number;
mod paths;
mod read;
mod time;
mod write;

use serde::de::DeserializeSeed;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::Message;
use crate::table::{FromWire, ProtoOptions};

/// The error for the name of a value whose enum has no table. Such an enum has a placeholder with an empty name.
pub(crate) const MISSING_ENUM_TABLE: &str =
    "the names of its enum are not known: generate the enum with the setting `json`, or write the value as a number";

/// A message as protobuf's JSON. See the [module](crate::json).
///
/// Writes messages in their owned and in their borrowed form. Reads messages in their owned form, or as
/// [`Framed`](crate::Framed) messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProtoJson<M>(pub M);

impl<M: Message> Serialize for ProtoJson<M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        ProtoOptions::DEFAULT.write(&self.0).serialize(serializer)
    }
}

impl<'de, M: FromWire> Deserialize<'de> for ProtoJson<M> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        ProtoOptions::DEFAULT.read().deserialize(deserializer).map(Self)
    }
}

/// Writes a message, for `#[serde(with = "riak_runtime::json")]`.
///
/// # Errors
///
/// The errors of the serializer. Also fails if a value has no JSON: see [`ProtoOptions::write`].
pub fn serialize<M: Message, S: Serializer>(message: &M, serializer: S) -> Result<S::Ok, S::Error> {
    ProtoJson(message).serialize(serializer)
}

/// Reads a message, for `#[serde(with = "riak_runtime::json")]`.
///
/// # Errors
///
/// The errors of the deserializer. Also fails if the JSON is not a valid message of this type.
pub fn deserialize<'de, M: FromWire, D: Deserializer<'de>>(deserializer: D) -> Result<M, D::Error> {
    ProtoJson::deserialize(deserializer).map(|ProtoJson(message)| message)
}

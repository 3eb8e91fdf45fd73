//! Protobuf's text format, for messages with a [table](crate::table). Feature `json`.
//!
//! The format is meant for people: in bug reports, failed assertions and test data.
//!
#![cfg_attr(feature = "derive", doc = "```")]
#![cfg_attr(not(feature = "derive"), doc = "```ignore")]
//! # extern crate riak_wire as riak_runtime;
//! use riak_runtime::text::ProtoText;
//! # use riak_runtime::RiakMessage;
//! # #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
//! # #[riak(crate = riak_wire)]
//! # struct Order { #[riak(tag = 1)] id: u64, #[riak(tag = 2)] items: Vec<Item> }
//! # #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
//! # #[riak(crate = riak_wire)]
//! # struct Item { #[riak(tag = 1)] name: String }
//!
//! let order = Order { id: 7, items: vec![Item { name: "apple".into() }] };
//! assert_eq!(ProtoText(&order).to_string(), r#"id: 7 items { name: "apple" }"#);
//! assert_eq!(format!("{:#}", ProtoText(&order)), "id: 7\nitems {\n  name: \"apple\"\n}");
//!
//! let ProtoText(read) = "id: 7, items: [{ name: 'apple' }]".parse::<ProtoText<Order>>()?;
//! assert_eq!(read, order);
//! # Ok::<(), riak_runtime::text::TextError>(())
//! ```
//!
//! Reading fails for a map entry with two keys or two values: write one entry for each key. It also fails for an `Any`
//! with both `value` and `[type.url/Name] { … }`: keep one of the two.
//!
//! Bytes that are not protobuf, such as the body of a raw message, are left out. The text then ends with a comment:
//! `# bytes that are not protobuf: 3`.
//!
//! As in decoding, messages can nest 100 levels deep, and the message in an `Any` counts as a level. A deeper `Any` is
//! written like one of unknown type, and another message as a string.
//! [`without_secrets`](ProtoOptions::without_secrets) leaves out the content of both.
//!
//! A `string` field that is stored as bytes need not be UTF-8. In an extension or inside an `Any`, reading such a
//! string is an error all the same, because tables do not tell how a field is stored.
//!
//! Invariant: a written message is read back unchanged, except for its unknown fields, and such bytes, strings and levels.

mod error;
mod number;
mod read;
mod scan;
mod write;

use std::fmt;
use std::str::FromStr;

pub use error::TextError;

use crate::Message;
use crate::table::{FromWire, ProtoOptions, Table, Types};

/// A message in protobuf's text format. See the [module](crate::text).
///
/// `{}` writes one line, and `{:#}` a line for each value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProtoText<M>(pub M);

impl<M: Message> fmt::Display for ProtoText<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        ProtoOptions::DEFAULT.write(&self.0).fmt(f)
    }
}

impl<M: FromWire> FromStr for ProtoText<M> {
    type Err = TextError;

    fn from_str(text: &str) -> Result<Self, TextError> {
        ProtoOptions::DEFAULT.read().text(text).map(Self)
    }
}

/// The placeholder for the table of an unknown message.
const UNKNOWN_TABLE: &Table = &Table::new("", &Types::NONE, &[]);

/// Reports whether the type URL of an `Any` can be written in brackets, as the name of its content.
fn is_url(url: &str) -> bool {
    let is_escape = |text: &str| text.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
    url.chars().all(|char| char.is_ascii_alphanumeric() || "-_.~!$&()*+,;=/%".contains(char))
        && url.split('%').skip(1).all(is_escape)
}

//! The protobuf codec of `riak-runtime`, which re-exports all of it: use that crate instead of this one.
//!
//! This crate is internal. Only the items that `riak-runtime` documents are stable, under its paths.
//!
//! | folder | |
//! |--|--|
//! | [`wire`] | protobuf's wire format, with varints and the limits of decoding |
//! | [`blob`] | [`Blob`], the type of a `bytes` field |
//! | [`message`] | the traits of messages, and the description of a request's [`operation`] |
//! | [`frame`] | frames: messages with their length and code |
//! | `json`, `text` | protobuf's JSON and its text format, converted from and to the binary form |
//! | `table` | the names and types of fields, which these conversions need |
//! | `schema` | derived types printed as a `.proto` file |
//!
//! Only this crate has `unsafe` code.

// With this, docs.rs shows which feature an item needs.
#![cfg_attr(docsrs, feature(doc_cfg))]

pub mod blob;
mod error;
mod excerpt;
pub mod frame;
#[cfg(feature = "json")]
pub mod json;
pub mod message;
#[cfg(feature = "schema")]
pub mod schema;
#[cfg(feature = "json")]
pub mod table;
#[cfg(test)]
mod test_rng;
#[cfg(feature = "json")]
pub mod text;
pub mod wire;

pub use blob::Blob;
/// The crate `bytes`, whose type `Bytes` a `bytes` field may have. Re-exported, so that generated code needs no
/// dependency on that crate.
#[cfg(feature = "bytes")]
#[doc(no_inline)]
pub use bytes;
pub use error::{DecodeError, DecodeErrorKind, FrameError};
#[doc(hidden)]
pub use excerpt::Excerpt;
pub use frame::{Frame, FrameReader, Framed, WriteBuffer};
#[doc(hidden)]
pub use message::calendar;
pub use message::extension::{Extensible, Extension};
pub use message::operation::{Answer, Operation, Request};
pub use message::quorum::Quorum;
pub use message::{Coded, Decode, Message, Owned, View};
#[doc(inline)]
pub use message::{debug, forms, operation, well_known};
#[cfg(feature = "derive")]
pub use riak_derive::RiakMessage;
pub use wire::limits::DecodeLimits;
#[doc(inline)]
pub use wire::varint;

// This dependency only enables `float_roundtrip`. Without the import, cargo would report it as unused in this
// workspace. Users must not get the import, because serde_json's impls of `PartialEq` can break their type inference, as
// in `assert_eq!(bytes, [])`.
#[cfg(feature = "_import-serde-json")]
use serde_json as _;

/// The version of the interface between generated code and this crate.
///
/// Generated code asserts this version in a constant, so code that was generated for another version does not compile,
/// and the compiler error says what to do.
pub const GENERATED_CODE_VERSION: u32 = 2;

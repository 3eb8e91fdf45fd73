//! Protobuf's wire format.
//!
//! | item | use it to |
//! |--|--|
//! | [`Enumeration`] | convert an enum from and to its number, find a value by its name, or list all values |
//! | [`UnknownFields`], [`UnknownFieldsRef`] | look at the fields of a message that its schema does not declare, or keep them in a derived type |
//! | [`Writes`], [`Reads`] | encode a type of your own as a scalar, with a [`Writer`], a [`Reader`] and a [`Context`]; the derive's attribute `with` is simpler |
//!
//! # For generated and derived code
//!
//! The items that only generated and derived code calls are left out of this documentation. They are public because that
//! code is in your crate.
//!
//! A message is encoded in one forward pass through a [`Writer`], and decoded by merging fields from a [`Reader`] in
//! place. Each protobuf type has a marker type in this module (`Uint32`, `Bytes`, `Text`, …), which implements
//! [`Writes`] and [`Reads`] for Rust values: `Uint32::put(0x18, &value, out)` writes field 3.
//!
//! A tag combines the field number and the wire type: `number << 3 | wire_type`.
//!
//! Invariant: `read_x` reads back what `put_x` writes.

// Why the codec is fast. Measure changes with `cargo run --release --manifest-path benchmarks/Cargo.toml`. Comments in
// the modules have further measurements.
//
// - Few instructions. The CPU already executes more than five of them per cycle, so the codec gets faster only by
//   executing fewer instructions. Rare cases, such as unknown fields, are in functions of their own. Values that can be
//   read again are not kept in registers across calls. Setting a field to a short blob needs no call, and so no saved
//   registers (a tenth of the time of decoding an `RpbPutReq`).
// - Cursors stay in registers. The writer is passed and returned by value. Functions that are not inlined get readers
//   by value, never by reference. Through a reference, each field would wait until the cursor of the previous field has
//   been stored (a third of the total time).
// - The length of a varint is decided by branches, for up to five bytes and in packed runs. The values of one field
//   tend to have the same length, so the CPU predicts the branch and reads on before the length is known (an eighth of
//   the time of decoding a request).

mod codec;
mod context;
mod cursor;
mod delimited;
mod encode_buffer;
mod enumeration;
mod growth;
pub(crate) mod limits;
mod map;
mod missing_fields;
mod nested;
mod oneof;
mod process_memory;
// For code that reads schemas at run time: the generator and riak-dynamic.
#[doc(hidden)]
pub mod raw;
mod reader;
#[cfg(test)]
mod reference;
mod scalar;
mod unknown;
mod unknown_first;
// Also re-exported at the root, but not hidden here, because rustdoc would then drop links to it from other crates.
pub mod varint;
mod writer;

pub use codec::{Reads, Writes};
pub use context::Context;
pub(crate) use context::PassOutcome;
pub(crate) use encode_buffer::{EncodeBuffer, LargeValue, MIN_BORROWED_LEN};
pub use enumeration::{Enumeration, OpenEnumeration};
pub use reader::Reader;
#[cfg(feature = "json")]
pub(crate) use reader::text;
pub(crate) use reader::{decode, decode_part};
pub use unknown::{UnknownFields, UnknownFieldsRef};
// For riak-client, which stores messages as the values of objects.
pub use unknown_first::encode_unknown_first;
pub use writer::Writer;
pub(crate) use writer::too_long;

// For generated and derived code. Each item is hidden where it is defined, because rustdoc ignores an attribute here when
// it copies this module into `riak-runtime`.
pub use {
    delimited::{Bytes, Text, text_field},
    enumeration::{Enum, read_closed, read_packed_closed, read_repeated_closed, read_required_closed},
    map::{Map, put_map, put_message_map, read_map, read_map_closed},
    nested::{
        FieldType, Nested, behind, check_nested, put_group, put_message, put_optional_group, put_optional_message,
        put_repeated_group, put_repeated_message, read_group, read_member_group, read_member_message, read_message,
        read_optional_group, read_optional_message, read_repeated_group, read_repeated_message,
    },
    oneof::{Oneof, ReadOneof, has_numbers, put_oneof, read_oneof},
    scalar::{Bool, Double, Fixed32, Fixed64, Float, Int32, Int64, Sfixed32, Sfixed64, Sint32, Sint64, Uint32, Uint64},
    unknown::{Ignore, KeepUnknown, read_unknown, read_unknown_text},
};

/// Wire type of varints.
#[doc(hidden)]
pub const VARINT: u32 = 0;
/// Wire type of eight-byte values.
#[doc(hidden)]
pub const FIXED64: u32 = 1;
/// Wire type of values with a length prefix: bytes, text, messages, packed runs.
#[doc(hidden)]
pub const DELIMITED: u32 = 2;
/// Wire type of a group's start tag.
#[doc(hidden)]
pub const GROUP: u32 = 3;
/// Wire type of a group's end tag.
#[doc(hidden)]
pub const END_GROUP: u32 = 4;
/// Wire type of four-byte values.
#[doc(hidden)]
pub const FIXED32: u32 = 5;

/// Returns how many bytes a tag takes.
#[doc(hidden)]
#[inline]
#[must_use]
pub const fn tag_len(tag: u32) -> usize {
    crate::varint::len(tag as u64)
}

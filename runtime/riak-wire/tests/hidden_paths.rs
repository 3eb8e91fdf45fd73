//! The items that the documentation hides still exist: code that an earlier generator has written uses them.
//!
//! `cargo-semver-checks` does not notice if a hidden item is removed. This test passes if it compiles.
#![expect(unused_imports, reason = "the imports are the test")]

use riak_wire::operation::IntegerEncoding;
use riak_wire::wire::{
    Bool, Bytes, DELIMITED, Double, END_GROUP, Enum, FIXED32, FIXED64, Fixed32, Fixed64, Float, GROUP, Ignore, Int32,
    Int64, KeepUnknown, Map, Nested, Oneof, ReadOneof, Sfixed32, Sfixed64, Sint32, Sint64, Text, Uint32, Uint64,
    VARINT, behind, has_numbers, put_group, put_map, put_message, put_message_map, put_oneof, put_optional_group,
    put_optional_message, put_repeated_group, put_repeated_message, read_closed, read_group, read_map, read_map_closed,
    read_member_group, read_member_message, read_message, read_oneof, read_optional_group, read_optional_message,
    read_packed_closed, read_repeated_closed, read_repeated_group, read_repeated_message, read_required_closed,
    read_unknown, read_unknown_text, tag_len, text_field,
};

//! Declarations in macros by example, whose arguments come in invisible groups, and whose paths begin with `$crate`.
#![deny(warnings)]

use std::borrow::Cow;
use std::collections::BTreeMap;

use riak_client::RiakMap;
use riak_client::data_type::MapFieldType;
use riak_client::riak_dt::{MapField, MapUpdate};
use riak_client::typed::MapValue;
use riak_runtime::{Decode, Message, RiakMessage};

/// Stands for a crate that exports macros. It re-exports the runtime, and has a type of its own.
pub(crate) mod exported {
    pub(crate) use riak_runtime as runtime;

    #[derive(Clone, Copy, Debug, Default, PartialEq, runtime::RiakMessage)]
    #[riak(enum, crate = runtime)]
    pub(crate) enum Color {
        #[default]
        Red,
        Green,
    }
}

macro_rules! message {
    ($name:ident, $byte:ty, $text:ty, $color:ty) => {
        #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
        #[riak(crate = $crate::macros::exported::runtime)]
        struct $name<'a> {
            #[riak(tag = 1)]
            bytes: Vec<$byte>,
            #[riak(tag = 2)]
            optional: Option<Vec<$byte>>,
            #[riak(tag = 3)]
            boxed: Box<[$byte]>,
            #[riak(tag = 4)]
            text: &'a $text,
            #[riak(tag = 5)]
            borrowed: Cow<'a, [$byte]>,
            #[riak(tag = 6)]
            many: BTreeMap<u32, Vec<$byte>>,
            #[riak(tag = 7, enum, default = "Green")]
            color: Option<$crate::macros::exported::Color>,
            #[riak(tag = 8, enum, default = "Green")]
            given: Option<$color>,
        }
    };
}
message!(OfMacro, u8, str, exported::Color);

#[test]
fn types_may_be_arguments_of_macros() {
    let message = OfMacro { bytes: vec![1], many: [(2, vec![3])].into(), ..OfMacro::default() };
    let bytes = message.encode_to_vec();
    assert_eq!(bytes, b"\x0a\x01\x01\x1a\x00\x22\x00\x2a\x00\x32\x05\x08\x02\x12\x01\x03");
    assert_eq!(OfMacro::decode(&bytes).unwrap(), message);
    assert_eq!([message.color(), message.given()], [exported::Color::Green; 2]);
}

macro_rules! map {
    ($name:ident, $byte:ty, $floor:ty) => {
        #[derive(Default, RiakMap)]
        struct $name {
            bytes: Vec<$byte>,
            #[riak(last_write_wins)]
            floor: $floor,
        }
    };
}
map!(Map, u8, Option<i32>);

#[test]
fn a_byte_field_from_a_macro_becomes_a_register() {
    let update = MapUpdate::new(MapField::new("map", MapFieldType::Map));
    let changes = Map { bytes: vec![7], floor: None }.change(None, update).unwrap().map_op.unwrap().updates;
    assert_eq!(changes[0].register_op.as_deref(), Some(&[7][..]));
}

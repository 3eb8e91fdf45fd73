//! The table "Derived messages" of `docs/from-prost.md`. Most messages here have both derives.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Debug;

use riak_runtime::{Decode, Message, Owned, RiakMessage};

/// Asserts that each codec reads the message from the bytes of the other codec.
#[track_caller]
fn assert_interchangeable<M: prost::Message + Owned + PartialEq + Debug>(message: &M) {
    let (by_prost, by_riak) = (prost::Message::encode_to_vec(message), Message::encode_to_vec(message));
    assert_eq!(&<M as Decode>::decode(&by_prost).unwrap(), message);
    assert_eq!(&<M as prost::Message>::decode(by_riak.as_slice()).unwrap(), message);
}

/// Checks a field with prost's attributes on the left, and those of `RiakMessage` on the right.
macro_rules! check_field {
    ([$($prost:tt)*] => [$($riak:tt)*], $type:ty, $values:expr) => {{
        #[derive(PartialEq, prost::Message, RiakMessage)]
        struct Both {
            #[prost($($prost)*, tag = "1")]
            #[riak(tag = 1, $($riak)*)]
            value: $type,
        }
        for value in $values {
            let message = Both { value };
            assert_interchangeable(&message);
            assert_eq!(Message::encode_to_vec(&message), prost::Message::encode_to_vec(&message));
        }
    }};
}

#[test]
fn types_that_follow_from_the_rust_type() {
    check_field!([string] => [implicit], String, ["", "a"].map(String::from));
    check_field!([bytes] => [implicit], Vec<u8>, [vec![], vec![0, 255]]);
    check_field!([bool] => [implicit], bool, [false, true]);
    check_field!([float] => [implicit], f32, [0.0, -3.5]);
    check_field!([double] => [implicit], f64, [0.0, -3.5]);
    check_field!([int32] => [implicit], i32, [0, -3, i32::MIN]);
    check_field!([int64] => [implicit], i64, [0, -3, i64::MIN]);
    check_field!([uint32] => [implicit], u32, [0, u32::MAX]);
    check_field!([uint64] => [implicit], u64, [0, u64::MAX]);
}

#[test]
fn types_that_have_to_be_named() {
    check_field!([sint32] => [sint32, implicit], i32, [0, -3, i32::MAX]);
    check_field!([sint64] => [sint64, implicit], i64, [0, -3, i64::MAX]);
    check_field!([fixed32] => [fixed32, implicit], u32, [0, u32::MAX]);
    check_field!([fixed64] => [fixed64, implicit], u64, [0, u64::MAX]);
    check_field!([sfixed32] => [sfixed32, implicit], i32, [0, -3]);
    check_field!([sfixed64] => [sfixed64, implicit], i64, [0, -3]);
}

#[test]
fn a_tag_alone_refuses_zero_and_misreads_sint32() {
    #[derive(prost::Message, RiakMessage)]
    struct Both {
        #[prost(sint32, tag = "1")]
        #[riak(tag = 1)]
        value: i32,
    }

    let read = |value| Both::decode(&prost::Message::encode_to_vec(&Both { value }));
    assert!(read(0).is_err());
    assert_eq!(read(-3).unwrap().value, 5);
}

#[test]
fn optional_required_and_repeated_fields() {
    check_field!([sint32, optional] => [sint32], Option<i32>, [None, Some(0), Some(-3)]);
    check_field!([sint32, required] => [sint32], i32, [0, -3]);
    check_field!([sint32, repeated] => [sint32, packed], Vec<i32>, [vec![], vec![0, -3]]);
    check_field!([sint32, repeated, packed = "false"] => [sint32], Vec<i32>, [vec![], vec![0, -3]]);
    check_field!([string, repeated] => [], Vec<String>, [vec![], vec![String::new()]]);
    check_field!([bytes, repeated] => [], Vec<Vec<u8>>, [vec![], vec![vec![]]]);
}

#[test]
fn messages_and_groups() {
    #[derive(PartialEq, prost::Message, RiakMessage)]
    struct Inner(
        #[prost(int32, tag = "1")]
        #[riak(tag = 1, implicit)]
        i32,
    );

    check_field!([message, optional] => [message], Option<Inner>, [None, Some(Inner(0)), Some(Inner(-3))]);
    check_field!([message, required] => [message], Inner, [Inner(0), Inner(-3)]);
    check_field!([message, repeated] => [message], Vec<Inner>, [vec![], vec![Inner(0), Inner(-3)]]);
    check_field!([group, optional] => [group], Option<Inner>, [None, Some(Inner(0)), Some(Inner(-3))]);
}

#[test]
fn an_enum_field_stays_a_number() {
    #[derive(Clone, Copy, Debug, prost::Enumeration)]
    enum Kind {
        Text = 0,
        Legacy = -3,
    }

    check_field!([enumeration = "Kind"] => [implicit], i32, [0, -3, 7]);
}

#[test]
fn defaults_other_than_zero() {
    #[derive(Clone, Copy, Debug, prost::Enumeration)]
    enum Level {
        Usual = 7,
        Off = 0,
    }

    #[derive(PartialEq, prost::Message)]
    struct OfProst {
        #[prost(int32, default = "7", tag = "1")]
        count: i32,
        #[prost(enumeration = "Level", tag = "2")]
        level: i32,
    }

    #[derive(Default, RiakMessage)]
    struct OfRiak {
        #[riak(tag = 1, default = 7)]
        count: Option<i32>,
        #[riak(tag = 2, default = 7)]
        level: Option<i32>,
    }

    for value in [0, -3, 7] {
        let of_prost = OfProst { count: value, level: value };
        let read = OfRiak::decode(&prost::Message::encode_to_vec(&of_prost)).unwrap();
        assert_eq!((read.count(), read.level()), (value, value));
        assert_eq!(read.level.is_none(), value == 7);
        let written = OfRiak { count: Some(value), level: Some(value) }.encode_to_vec();
        assert_eq!(prost::Message::decode(written.as_slice()), Ok(of_prost));
    }
}

/// The bytes differ, because prost leaves out a key or value that is zero.
#[test]
fn maps() {
    #[derive(PartialEq, prost::Message, RiakMessage)]
    struct Both {
        #[prost(map = "sint32, sint64", tag = "1")]
        #[riak(tag = 1, key = sint32, sint64)]
        hashed: HashMap<i32, i64>,
        #[prost(btree_map = "string, int32", tag = "2")]
        #[riak(tag = 2, key = string, int32)]
        sorted: BTreeMap<String, i32>,
    }

    let filled = Both { hashed: [(0, -3), (-3, 0)].into(), sorted: [(String::new(), 0), ("a".into(), -3)].into() };
    for message in [Both::default(), filled] {
        assert_interchangeable(&message);
    }
}

#[test]
fn oneofs() {
    #[derive(PartialEq, prost::Oneof, RiakMessage)]
    #[riak(oneof)]
    enum Payment {
        #[prost(sint32, tag = "4")]
        #[riak(tag = 4, sint32)]
        Cents(i32),
        #[prost(string, tag = "5")]
        #[riak(tag = 5)]
        Voucher(String),
    }

    #[derive(PartialEq, prost::Message, RiakMessage)]
    struct Both {
        #[prost(oneof = "Payment", tags = "4, 5")]
        #[riak(oneof, tags(4, 5))]
        payment: Option<Payment>,
    }

    for payment in [None, Some(Payment::Cents(0)), Some(Payment::Cents(-3)), Some(Payment::Voucher(String::new()))] {
        assert_interchangeable(&Both { payment });
    }
}

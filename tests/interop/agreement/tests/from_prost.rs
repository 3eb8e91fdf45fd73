//! The section "Coming from prost" in the documentation of `RiakMessage`. Most messages here have both derives.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Debug;

use prost::bytes::{Bytes, BytesMut};
use riak_runtime::wire::{Enumeration, UnknownFields};
use riak_runtime::{Decode, Message, Owned, RiakMessage};

/// Asserts that each codec reads the message from the bytes of the other codec.
#[track_caller]
fn assert_interchangeable<M: prost::Message + Owned + PartialEq + Debug>(message: &M) {
    assert_ported(message, message);
}

/// Asserts that each of the two messages is read from the bytes of the other message.
#[track_caller]
pub(crate) fn assert_ported<P, R>(of_prost: &P, of_riak: &R)
where
    P: prost::Message + Default + PartialEq + Debug,
    R: Owned + PartialEq + Debug,
{
    assert_eq!(&R::decode(&of_prost.encode_to_vec()).unwrap(), of_riak);
    assert_eq!(&P::decode(of_riak.encode_to_vec().as_slice()).unwrap(), of_prost);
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
    check_field!([bytes = "bytes"] => [implicit], Bytes, [Bytes::new(), Bytes::from_static(&[0, 255])]);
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

#[test]
fn fields_without_a_tag_agree_if_the_tags_of_a_oneof_ascend() {
    #[derive(PartialEq, prost::Oneof, RiakMessage)]
    #[riak(oneof)]
    enum Payment {
        #[prost(uint32, tag = "5")]
        #[riak(tag = 5)]
        Cents(u32),
        #[prost(uint32, tag = "1")]
        #[riak(tag = 1)]
        Points(u32),
    }

    #[derive(PartialEq, prost::Message, RiakMessage)]
    #[riak(auto_tags)]
    struct Ascending {
        #[prost(oneof = "Payment", tags = "5, 1")]
        #[riak(oneof, tags(1, 5))]
        payment: Option<Payment>,
        #[prost(uint32)]
        #[riak(implicit)]
        after_oneof: u32,
        #[prost(uint32, tag = "2")]
        #[riak(tag = 2, implicit)]
        tagged: u32,
        #[prost(uint32)]
        #[riak(implicit)]
        after_tag: u32,
    }

    #[derive(prost::Message, RiakMessage)]
    #[riak(auto_tags)]
    struct Descending {
        #[prost(oneof = "Payment", tags = "5, 1")]
        #[riak(oneof, tags(5, 1))]
        payment: Option<Payment>,
        #[prost(uint32)]
        #[riak(implicit)]
        after_oneof: u32,
    }

    for payment in [None, Some(Payment::Cents(1)), Some(Payment::Points(2))] {
        assert_interchangeable(&Ascending { payment, after_oneof: 7, tagged: 8, after_tag: 9 });
    }
    let descending = Descending { payment: None, after_oneof: 7 };
    assert_eq!(Message::encode_to_vec(&descending), [2 << 3, 7]);
    assert_eq!(prost::Message::encode_to_vec(&descending), [6 << 3, 7]);
}

#[test]
fn a_derived_enum_has_the_numbers_and_the_default_of_prost() {
    #[derive(Clone, Copy, Debug, prost::Enumeration)]
    enum OfProst {
        Text = 2,
        Legacy = -3,
    }

    #[derive(Clone, Copy, Debug, Default, RiakMessage)]
    #[riak(enum)]
    enum Ported {
        #[default]
        Text = 2,
        Legacy = -3,
    }

    assert_eq!(Ported::default().number(), i32::from(OfProst::default()));
    for number in -4..4 {
        assert_eq!(Ported::from_number(number).map(Ported::number), OfProst::try_from(number).ok().map(i32::from));
    }
}

#[test]
fn only_prost_leaves_out_a_zero_in_the_entry_of_a_map() {
    #[derive(Clone, PartialEq, prost::Message, RiakMessage)]
    struct Stock {
        #[prost(btree_map = "string, uint32", tag = "1")]
        #[riak(tag = 1)]
        counts: BTreeMap<String, u32>,
    }

    let stock = Stock { counts: [(String::new(), 5), ("a".into(), 0)].into() };
    assert_eq!(prost::Message::encode_to_vec(&stock), b"\x0a\x02\x10\x05\x0a\x03\x0a\x01a");
    assert_eq!(Message::encode_to_vec(&stock), b"\x0a\x04\x0a\x00\x10\x05\x0a\x05\x0a\x01a\x10\x00");
    assert_interchangeable(&stock);
}

/// The rows of "Methods" for which this project has no method.
#[test]
fn merge_clear_and_encoding_into_bytes_mut() -> Result<(), Box<dyn std::error::Error>> {
    #[derive(Clone, PartialEq, prost::Message, RiakMessage)]
    struct Order {
        #[prost(uint32, tag = "1")]
        #[riak(tag = 1, implicit)]
        id: u32,
        #[prost(uint32, repeated, tag = "2")]
        #[riak(tag = 2, packed)]
        items: Vec<u32>,
        #[prost(message, optional, boxed, tag = "3")]
        #[riak(tag = 3, message)]
        parent: Option<Box<Order>>,
    }

    let leaf = |id, item| Order { id, items: vec![item], parent: None };
    let mut order = Order { parent: Some(Box::new(leaf(2, 20))), ..leaf(1, 10) };
    let mut of_prost = order.clone();
    let bytes = Bytes::from(Message::encode_to_vec(&Order { parent: Some(Box::new(leaf(3, 21))), ..leaf(0, 11) }));
    prost::Message::merge(&mut of_prost, bytes.clone())?;
    order = Order::decode(&[&order.encode_to_vec()[..], &bytes].concat())?;
    assert_eq!((&order, order.id, &order.items[..]), (&of_prost, 1, &[10, 11][..]));

    let (mut bytes_mut, mut bytes_of_prost) = (BytesMut::from("start"), BytesMut::from("start"));
    prost::Message::encode(&of_prost, &mut bytes_of_prost)?;
    bytes_mut.extend_from_slice(&order.encode_to_vec());
    assert_eq!(bytes_mut, bytes_of_prost);

    prost::Message::clear(&mut of_prost);
    assert_eq!(of_prost, Order::default());
    Ok(())
}

#[derive(Clone, Copy, Debug, prost::Enumeration)]
enum Media {
    Text = 0,
    Image = 2,
}

#[test]
fn the_default_of_an_enum_field_is_a_number() {
    #[derive(PartialEq, prost::Message)]
    struct OfProst {
        #[prost(enumeration = "Media", default = "Image", tag = "1")]
        bare: i32,
        #[prost(enumeration = "Media", optional, default = "Image", tag = "2")]
        optional: Option<i32>,
    }

    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct OfRiak {
        #[riak(tag = 1, default = 2)]
        bare: Option<i32>,
        #[riak(tag = 2, default = 2)]
        optional: Option<i32>,
    }

    for value in [0, -3] {
        let optional = Some(value);
        assert_ported(&OfProst { bare: value, optional }, &OfRiak { bare: Some(value), optional });
    }
    let (of_prost, of_riak) = (OfProst::default(), OfRiak::default());
    assert_ported(&of_prost, &of_riak);
    assert_eq!((of_riak.bare(), of_riak.optional()), (of_prost.bare, of_prost.optional().into()));
}

#[test]
fn a_required_field_is_written_even_if_it_has_its_default() {
    check_field!([sint32, required, default = "7"] => [sint32], i32, [0, -3, 7]);
    check_field!([string, required, default = "a"] => [], String, ["", "a"].map(String::from));
    check_field!([enumeration = "Media", required, default = "Image"] => [], i32, [0, -3, 2]);
}

#[test]
fn an_enum_as_the_value_of_a_map() {
    #[derive(PartialEq, prost::Message, RiakMessage)]
    struct Both {
        #[prost(map = "int32, enumeration(Media)", tag = "1")]
        #[riak(tag = 1, key = int32, int32)]
        media: HashMap<i32, i32>,
    }

    assert_interchangeable(&Both { media: [(0, 0), (1, 2), (2, -3)].into() });
}

/// Checks the struct that replaces a well-known type of prost, in an `Option`, a `Vec`, a map and a oneof.
macro_rules! check_well_known {
    ($prost:ty => $riak:ty, $convert:expr, $values:expr) => {{
        #[derive(PartialEq, prost::Oneof)]
        enum ChoiceOfProst {
            #[prost(message, tag = "4")]
            Value($prost),
        }

        #[derive(PartialEq, prost::Message)]
        struct OfProst(
            #[prost(message, optional, tag = "1")] Option<$prost>,
            #[prost(message, repeated, tag = "2")] Vec<$prost>,
            #[prost(btree_map = "int32, message", tag = "3")] BTreeMap<i32, $prost>,
            #[prost(oneof = "ChoiceOfProst", tags = "4")] Option<ChoiceOfProst>,
        );

        #[derive(Debug, PartialEq, RiakMessage)]
        #[riak(oneof)]
        enum ChoiceOfRiak {
            #[riak(tag = 4, message)]
            Value($riak),
        }

        #[derive(Debug, Default, PartialEq, RiakMessage)]
        struct OfRiak(
            #[riak(tag = 1, message)] Option<$riak>,
            #[riak(tag = 2, message)] Vec<$riak>,
            #[riak(tag = 3, key = int32, message)] BTreeMap<i32, $riak>,
            #[riak(oneof, tags(4))] Option<ChoiceOfRiak>,
        );

        assert_ported(&OfProst::default(), &OfRiak::default());
        let convert: fn($prost) -> $riak = $convert;
        for value in $values {
            let old = || <$prost>::clone(&value);
            let new = || convert(old());
            assert_ported(
                &OfProst(Some(old()), vec![old(), old()], [(0, old())].into(), Some(ChoiceOfProst::Value(old()))),
                &OfRiak(Some(new()), vec![new(), new()], [(0, new())].into(), Some(ChoiceOfRiak::Value(new()))),
            );
        }
    }};
}

#[test]
fn wrappers() {
    macro_rules! check_wrapper {
        ($type:ty, $values:expr) => {{
            #[derive(Debug, Default, PartialEq, RiakMessage)]
            struct Wrapper(#[riak(tag = 1, implicit)] $type);

            check_well_known!($type => Wrapper, Wrapper, $values);
        }};
    }

    check_wrapper!(String, ["", "ada"].map(String::from));
    check_wrapper!(Vec<u8>, [vec![], vec![0, 255]]);
    check_wrapper!(Bytes, [Bytes::new(), Bytes::from_static(&[0, 255])]);
    check_wrapper!(bool, [false, true]);
    check_wrapper!(f32, [0.0, -3.5]);
    check_wrapper!(f64, [0.0, -3.5]);
    check_wrapper!(i32, [0, 5, i32::MIN]);
    check_wrapper!(i64, [0, 5, i64::MIN]);
    check_wrapper!(u32, [0, u32::MAX]);
    check_wrapper!(u64, [0, u64::MAX]);
}

#[test]
fn empty() {
    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct Empty;

    check_well_known!(() => Empty, |()| Empty, [()]);
}

#[test]
fn timestamps_and_durations() {
    use prost_types::{Duration, Timestamp};

    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct Time {
        #[riak(tag = 1, implicit)]
        seconds: i64,
        #[riak(tag = 2, implicit)]
        nanos: i32,
    }

    let times = [(0, 0), (1 << 33, 0), (-1, 750)].map(|(seconds, nanos)| Timestamp { seconds, nanos });
    check_well_known!(Timestamp => Time, |Timestamp { seconds, nanos }| Time { seconds, nanos }, times);
    let durations = [(0, 0), (0, 5), (-1, -750)].map(|(seconds, nanos)| Duration { seconds, nanos });
    check_well_known!(Duration => Time, |Duration { seconds, nanos }| Time { seconds, nanos }, durations);
}

#[test]
fn a_wrapper_without_message_is_misread() {
    #[derive(prost::Message, RiakMessage)]
    struct Both {
        #[prost(message, optional, tag = "1")]
        #[riak(tag = 1)]
        name: Option<String>,
        #[prost(message, optional, tag = "2")]
        #[riak(tag = 2)]
        count: Option<u32>,
    }

    let read =
        Both::decode(&prost::Message::encode_to_vec(&Both { name: Some("ada".into()), count: Some(5) })).unwrap();
    assert_eq!((read.name.as_deref(), read.count), (Some("\n\u{3}ada"), None));
}

#[test]
fn another_wire_type_is_an_error_only_in_prost() {
    #[derive(Default, RiakMessage)]
    struct Number(#[riak(tag = 1)] Option<u32>, #[riak(unknown)] UnknownFields);

    // For prost, a `String` is a message with a string in field 1.
    let text = prost::Message::encode_to_vec(&"ada".to_owned());
    let Number(number, unknown) = Number::decode(&text).unwrap();
    assert_eq!((number, unknown.as_bytes()), (None, text.as_slice()));

    let number = Number(Some(5), UnknownFields::default()).encode_to_vec();
    assert!(<String as prost::Message>::decode(number.as_slice()).is_err());
}

//! Items that a type leaves unread are an error that names the field, unless the type itself writes or ignores them.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt::{self, Debug};
use std::net::{Ipv4Addr, Ipv6Addr};

use ciborium::{Value, cbor};
use riak_client::typed::{Cbor, Format, MessagePack};
use serde::de::{DeserializeOwned, EnumAccess, IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::{assert_both_read, error, hex, lenient};

/// Writes three elements, and reads two.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Size(u8, u8, #[serde(skip_deserializing)] u8);

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Event {
    Move(i32, i32),
    #[serde(alias = "Scale")]
    Resize(i32, i32, #[serde(skip_deserializing)] i32),
    #[serde(alias = "Aborted")]
    Cancelled,
    Cached(#[serde(skip_deserializing)] u8),
    Failed(#[serde(skip_deserializing)] Option<String>),
    #[serde(other)]
    Other,
}

/// Reads a value as another type. The error is the path of the refused field.
fn read_cbor<T: Serialize + DeserializeOwned>(stored: &impl Serialize) -> Result<T, String> {
    let bytes = Cbor::encode(&Value::serialized(stored).unwrap()).unwrap();
    Cbor::decode(&bytes).map_err(|fault| fault.field.unwrap_or_default())
}

#[track_caller]
fn assert_both_refuse<T: Serialize + DeserializeOwned + Debug>(stored: &impl Serialize, reason_in_cbor: &str) {
    let stored = cbor!({"field" => stored}).unwrap();
    let text = error::<Cbor, BTreeMap<String, T>>(&Cbor::encode(&stored).unwrap());
    assert!(text.starts_with("`field") && text.contains(reason_in_cbor), "{text}");
    let text = error::<MessagePack, BTreeMap<String, T>>(&MessagePack::encode(&stored).unwrap());
    assert!(text.starts_with("`field"), "{text}");
}

#[test]
fn unread_elements_are_an_error() {
    assert_both_refuse::<Event>(&cbor!({"Move" => [1, 2, 3]}).unwrap(), "more elements");
    assert_both_refuse::<Ipv4Addr>(&Ipv6Addr::LOCALHOST.octets(), "more elements");
    assert_both_refuse::<[f32; 3]>(&[0.5_f32; 4], "more elements");
    assert_both_refuse::<[u8; 0]>(&[()], "more elements");
    assert!(error::<Cbor, (u8, u8)>(&hex("9f010203ff")).starts_with("the array or map has more elements"));
}

#[test]
fn unread_bytes_are_an_error() {
    assert_both_refuse::<[u8; 16]>(&Value::Bytes(vec![7; 32]), "only 16 of the 32 bytes");
    assert!(error::<Cbor, [u8; 2]>(&hex("5f4201024103ff")).contains("only 2 of the 3 bytes"));
    assert_both_read(&Value::Bytes(vec![7; 16]), &[7_u8; 16]);
    // The remedy that the error names.
    assert_both_read(&Value::Bytes(vec![0xff, 2, 3]), &hex("ff0203"));
    assert_both_read(&cbor!([0xff, 2, 3]).unwrap(), &hex("ff0203"));
}

#[test]
fn unread_data_of_a_known_variant_is_an_error() {
    for name in [Value::from("Cancelled"), "Aborted".into(), Value::Bytes(b"Cancelled".into())] {
        assert_both_refuse::<Event>(&cbor!({name => "fraud"}).unwrap(), "the variant has data");
        assert_both_read(&cbor!({name => null}).unwrap(), &Event::Cancelled);
    }
    let unknown = cbor!([{"Refund" => {"cents" => 5}}, {"Line" => "Cancelled"}]).unwrap();
    assert_eq!(read_cbor(&unknown), Ok([Event::Other, Event::Other]));
    assert!(error::<MessagePack, [Event; 2]>(&MessagePack::encode(&unknown).unwrap()).contains("expected unit"));
}

/// Reads only the first entry of a map, or only the name of a variant.
struct Prefix;

impl<'de> Visitor<'de> for Prefix {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a map or an enum")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        map.next_entry::<String, u8>().map(drop)
    }

    fn visit_enum<A: EnumAccess<'de>>(self, access: A) -> Result<(), A::Error> {
        access.variant::<String>().map(drop)
    }
}

#[test]
fn a_hand_written_visitor_cannot_stop_early() {
    #[derive(Debug, PartialEq, Serialize)]
    struct Reads<const IS_ENUM: bool>(());

    impl<'de, const IS_ENUM: bool> Deserialize<'de> for Reads<IS_ENUM> {
        fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
            if IS_ENUM { input.deserialize_enum("", &["a"], Prefix) } else { input.deserialize_map(Prefix) }.map(Self)
        }
    }

    assert_both_read(&cbor!({"a" => 1}).unwrap(), &Reads::<false>(()));
    assert_both_refuse::<Reads<false>>(&cbor!({"a" => 1, "b" => 2}).unwrap(), "more elements");
    assert_both_read(&cbor!({"unknown" => 1}).unwrap(), &Reads::<true>(()));
    assert_both_refuse::<Reads<true>>(&cbor!({"a" => 1}).unwrap(), "the variant has data");
}

#[test]
fn cbor_skips_items_that_the_type_itself_writes() {
    assert_eq!(Cbor::decode(&hex("829f010203ff83040506")), Ok([Size(1, 2, 0), Size(4, 5, 0)]));
    assert_eq!(read_cbor(&Event::Cached(7)), Ok(Event::Cached(0)));
    let failures = [Event::Failed(Some("timeout".into())), Event::Failed(None)];
    assert_eq!(read_cbor(&failures), Ok([Event::Failed(None), Event::Failed(None)]));
    assert_eq!(read_cbor(&cbor!({"Scale" => [1, 2, 3]}).unwrap()), Ok(Event::Resize(1, 2, 0)));
    assert_eq!(read_cbor(&[Size(1, 2, 3), Size(1, 2, 4)]), Ok(BTreeSet::from([Size(1, 2, 0)])));
    let unordered: HashMap<_, _> = (0..50).map(|n| (n, (n % 2 == 0).then_some(Size(n, n, 0)))).collect();
    assert_eq!(read_cbor(&unordered), Ok(unordered));
    assert!(error::<MessagePack, Size>(&hex("93010203")).contains("more elements than the type"));
}

#[test]
fn an_item_that_the_type_writes_does_not_make_up_for_another() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Parcel {
        #[serde(default)]
        size: Size,
        pos: (u8, u8),
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(from = "(u8, u8)")]
    struct WithSum(u8, u8, u8);

    impl From<(u8, u8)> for WithSum {
        fn from((x, y): (u8, u8)) -> Self {
            Self(x, y, x + y)
        }
    }

    for stored in [cbor!({"size" => [1, 2, 3], "pos" => [1, 2, 3]}), cbor!({"pos" => [1, 2, 3]})] {
        assert_eq!(read_cbor::<Parcel>(&stored.unwrap()), Err("pos".into()));
    }
    assert_eq!(read_cbor::<Vec<Size>>(&([1, 2], [1, 2, 3, 4])), Err("[1]".into()));
    let events = cbor!([{"Resize" => [1, 2]}, {"Move" => [1, 2, 3]}]).unwrap();
    assert_eq!(read_cbor::<Vec<Event>>(&events), Err("[1].Move".into()));
    let events = cbor!([{"Failed" => null}, {"Cancelled" => null}, {"Cancelled" => "fraud"}]).unwrap();
    assert_eq!(read_cbor::<Vec<Event>>(&events), Err("[2]".into()));
    assert_eq!(read_cbor(&([1, 2, 3], [1, 2])), Ok((WithSum(1, 2, 3), (1_u8, 2_u8))));
    assert_eq!(read_cbor::<(WithSum, (u8, u8))>(&([1, 2, 3], [1, 2, 3])), Err("[1]".into()));
}

#[test]
fn an_ignored_error_neither_causes_nor_hides_an_error_about_unread_items() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Lenient(#[serde(deserialize_with = "lenient")] Option<(Size, u8)>);

    let invalid = ([1, 2, 3, 4], "n/a");
    assert_eq!(read_cbor(&(invalid, [1, 2])), Ok((Lenient(None), [1, 2])));
    assert_eq!(read_cbor(&([1, 2, 3], 4)), Ok(Lenient(Some((Size(1, 2, 0), 4)))));
    assert_eq!(read_cbor::<(Lenient, [u8; 2])>(&(invalid, [1, 2, 3])), Err("[1]".into()));
    assert_eq!(read_cbor::<([u8; 0], Lenient)>(&([1], invalid)), Err("[0]".into()));
    assert_eq!(read_cbor::<[Lenient; 1]>(&[([1, 2, 3], 4, 5)]), Err("[0]".into()));
}

#[test]
fn the_error_has_the_whole_path() {
    type Nested = BTreeMap<String, Vec<BTreeMap<u8, (u8, u8)>>>;

    let tagged = Value::Tag(9, cbor!([1, 2, 3]).unwrap().into());
    let stored = cbor!({"a" => [], "b" => [{}, {6 => [1, 2], 7 => tagged}], "c" => []}).unwrap();
    assert_eq!(read_cbor::<Nested>(&stored), Err("b[1].7".into()));
}

/// The remedies for an error about unread items.
#[test]
fn an_extended_type_reads_the_short_and_the_long_form() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Point(u8, u8, #[serde(default)] u8);

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum OldState {
        Cancelled,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum State {
        Cancelled(String),
        #[serde(untagged)]
        Old(OldState),
    }

    assert_both_read(&cbor!([[1, 2, 3], [4, 5]]).unwrap(), &[Point(1, 2, 3), Point(4, 5, 0)]);
    let stored = cbor!([{"Cancelled" => "fraud"}, "Cancelled"]).unwrap();
    let states = [State::Cancelled("fraud".into()), State::Old(OldState::Cancelled)];
    assert_both_read(&stored, &states);
    assert_eq!(Cbor::encode(&states), Cbor::encode(&stored));
}

/// The remedy of "Unread elements" in the documentation of `Format`.
#[test]
fn a_type_can_ask_to_skip_the_last_element() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Point(u8, u8, #[serde(default, skip_serializing)] IgnoredAny);

    assert_both_read(&cbor!([[1, 2, 3], [4, 5]]).unwrap(), &[Point(1, 2, IgnoredAny), Point(4, 5, IgnoredAny)]);
    assert_eq!(Cbor::encode(&Point(1, 2, IgnoredAny)), Ok(hex("820102")));
}

//! Reading CBOR and `MessagePack`: what a type does with one item never changes how another is read.

mod changed_types;
mod exact_values;
mod libraries;
mod random_values;
mod unread_items;

use std::collections::BTreeMap;
use std::fmt::{self, Debug};

use ciborium::{Value, cbor};
use riak_client::Blob;
use riak_client::typed::{Cbor, Format, MessagePack};
use serde::de::{DeserializeOwned, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

#[expect(clippy::unnecessary_wraps, reason = "serde needs this signature")]
fn lenient<'de, T: Deserialize<'de>, D: Deserializer<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    Ok(T::deserialize(deserializer).ok())
}

fn hex(text: &str) -> Blob {
    let bytes = (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap());
    bytes.collect::<Vec<_>>().into()
}

#[track_caller]
fn assert_both_read<T: Serialize + DeserializeOwned + PartialEq + Debug>(stored: &Value, expected: &T) {
    assert_eq!(MessagePack::decode(&MessagePack::encode(stored).unwrap()).as_ref(), Ok(expected), "{stored:?}");
    assert_eq!(Cbor::decode(&Cbor::encode(stored).unwrap()).as_ref(), Ok(expected), "{stored:?}");
}

#[track_caller]
fn error<F: Format<T>, T: Debug>(bytes: &Blob) -> String {
    F::decode(bytes).unwrap_err().to_string()
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Address {
    #[serde(deserialize_with = "lenient")]
    zip: Option<u32>,
    note: Option<String>,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Rule {
    Yes,
    Not(Box<Rule>),
}

#[test]
fn an_ignored_error_does_not_change_other_fields() {
    let expected = Address { zip: None, note: Some("keep".into()) };
    for zip in [cbor!("n/a"), cbor!(["note", "wrong"]), cbor!({"note" => "wrong"}), cbor!(-1), cbor!(0.5)] {
        let zip = zip.unwrap();
        assert_both_read(&cbor!({"zip" => zip, "note" => "keep"}).unwrap(), &expected);
        assert_both_read(&cbor!({"note" => "keep", "zip" => zip}).unwrap(), &expected);
    }
}

#[test]
fn ignored_errors_do_not_count_as_levels() {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Numbers(#[serde(deserialize_with = "lenient")] Option<Vec<u8>>);

    let stored = [vec![cbor!([-1]).unwrap(); 300], vec![cbor!([1]).unwrap()]].concat();
    assert_both_read(&stored.into(), &[vec![Numbers(None); 300], vec![Numbers(Some(vec![1]))]].concat());
}

#[test]
fn arrays_of_indefinite_length_are_read_as_tuples() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Place {
        pos: [u8; 2],
        note: Option<String>,
    }

    // Written by Python's cbor2.
    let read: BTreeMap<String, Place> = Cbor::decode(&hex("bf626174bf63706f739f0102ff646e6f7465626869ffff")).unwrap();
    assert_eq!(read["at"], Place { pos: [1, 2], note: Some("hi".into()) });
    assert_eq!(Cbor::decode(&hex("9f9f0102ff9f0304ffff")), Ok(vec![(1_u8, 2_u8), (3, 4)]));
}

#[test]
fn an_integer_is_read_as_a_float() {
    let stored = cbor!([5, -5, 0, 1_700_000_000_000_u64]).unwrap();
    assert_both_read(&stored, &[5.0, -5.0, 0.0, 1.7e12_f64]);
    assert_both_read(&stored, &[5.0, -5.0, 0.0, 1.7e12_f32]);
    // With the tag of a time.
    assert_eq!(Cbor::decode(&hex("c105")), Ok(5.0));
}

#[test]
fn a_variant_does_not_take_the_next_item_as_its_data() {
    let stored = Cbor::encode(&cbor!(["Not", "Yes"]).unwrap()).unwrap();
    assert!(error::<Cbor, [Rule; 1]>(&stored).contains("expected a variant with data"));
    let stored = cbor!({"Not" => "Yes", "Yes" => null}).unwrap();
    assert!(error::<Cbor, Rule>(&Cbor::encode(&stored).unwrap()).contains("exactly one entry"));
    assert!(error::<MessagePack, Rule>(&MessagePack::encode(&stored).unwrap()).contains("exactly one entry"));
}

#[test]
fn a_unit_variant_in_cbor_can_get_lenient_data() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum State {
        Cancelled(#[serde(deserialize_with = "lenient")] Option<String>),
    }

    let stored = Cbor::encode(&cbor!(["Cancelled", "Cancelled"]).unwrap()).unwrap();
    assert_eq!(Cbor::decode(&stored), Ok([State::Cancelled(None), State::Cancelled(None)]));
}

/// The numbers among the elements of an array or the keys of a map. Ignores all errors, and the values of a map.
#[derive(Debug, PartialEq, Serialize)]
struct OnlyNumbers(Vec<u8>);

impl<'de> Deserialize<'de> for OnlyNumbers {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self(Vec::new()))
    }
}

impl<'de> Visitor<'de> for OnlyNumbers {
    type Value = Self;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an array or a map")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut array: A) -> Result<Self, A::Error> {
        Ok(Self(std::iter::from_fn(|| array.next_element::<u8>().transpose()).flatten().collect()))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self, A::Error> {
        Ok(Self(std::iter::from_fn(|| map.next_key::<u8>().transpose()).flatten().collect()))
    }
}

#[test]
fn a_visitor_can_go_on_after_an_error_but_cannot_accept_a_malformed_value() {
    assert_both_read(&cbor!([1, [7, 8], "x", 2]).unwrap(), &OnlyNumbers(vec![1, 2]));
    assert_both_read(&cbor!({1 => 7, "x" => 8, 2 => [9]}).unwrap(), &OnlyNumbers(vec![1, 2]));
    for truncated in ["9f01", "bf01", "9affffffff01", "baffffffff01", "820163"] {
        assert!(error::<Cbor, OnlyNumbers>(&hex(truncated)).contains("incomplete"), "{truncated}");
    }
    for truncated in ["ddffffffff01", "dfffffffff01", "9201a3"] {
        assert!(error::<MessagePack, OnlyNumbers>(&hex(truncated)).contains("incomplete"), "{truncated}");
    }
    assert!(error::<Cbor, OnlyNumbers>(&hex("bf01ff")).contains("not in pairs"));
    assert!(error::<Cbor, OnlyNumbers>(&hex("82ff01")).contains("not valid CBOR"));
    assert!(error::<MessagePack, OnlyNumbers>(&hex("92c101")).contains("marker Reserved"));
}

#[test]
fn the_depth_of_enums_is_limited() {
    let nested = |levels: usize, last: &[u8]| Blob::from([&b"\x81\xa3Not".repeat(levels), last].concat());
    for levels in [127, 128, 500, 1024] {
        let stored = nested(levels, b"\xa3Yes");
        let rule: Rule = MessagePack::decode(&stored).unwrap();
        assert_eq!(MessagePack::encode(&rule).unwrap(), stored);
    }
    assert!(error::<MessagePack, Rule>(&nested(500, b"\xa2No")).contains("unknown variant, expected"));
    for levels in [1025, 50_000] {
        assert!(error::<MessagePack, Rule>(&nested(levels, b"\xa3Yes")).contains("depth limit exceeded"));
    }
    assert!(error::<Cbor, Rule>(&b"\xa1\x63Not".repeat(50_000).into()).contains("depth limit exceeded"));
}

#[test]
fn the_depth_of_arrays_is_limited_even_if_they_are_skipped() {
    fn check<F: Format<Value> + Format<OnlyNumbers>>(array_of_one: &str, limit: usize) {
        let nested = |levels| hex(&format!("{}00", array_of_one.repeat(levels)));
        assert!(<F as Format<Value>>::decode(&nested(limit)).is_ok());
        for levels in [limit + 1, 50_000] {
            assert!(error::<F, Value>(&nested(levels)).contains("depth limit exceeded"));
            assert!(error::<F, OnlyNumbers>(&nested(levels)).contains("depth limit exceeded"));
        }
    }

    check::<Cbor>("81", 128);
    check::<MessagePack>("91", 127);
}

#[test]
fn errors_about_cbor_are_sentences() {
    let stored = Cbor::encode(&cbor!({"zip" => 1, "note" => 2}).unwrap()).unwrap();
    assert_eq!(error::<Cbor, Address>(&stored), "`note`: invalid type: integer, expected a string");
    assert_eq!(error::<Cbor, f64>(&hex("f5")), "invalid type: boolean, expected float");
    assert_eq!(error::<Cbor, f64>(&hex("")), "the value is incomplete: read it with objects()");
    assert_eq!(error::<Cbor, f64>(&hex("1c")), "the value is not valid CBOR: read it with objects()");
    let too_early = std::time::UNIX_EPOCH - std::time::Duration::from_secs(1);
    assert_eq!(Cbor::encode(&too_early).unwrap_err().to_string(), "SystemTime must be later than UNIX_EPOCH");
}

//! A value is read as it was written, or there is an error, which quotes no stored value.

use std::cell::Cell;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::fmt::Debug;

use riak_client::typed::{Cbor, Format, Json, MessagePack};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Value, json};

use crate::{error, hex};

/// Returns for JSON, CBOR and `MessagePack` the field because of which the value is refused.
fn refused_fields<T: Serialize + DeserializeOwned>(value: &T) -> [Option<String>; 3] {
    [Json::encode(value), Cbor::encode(value), MessagePack::encode(value)].map(|result| {
        let fault = result.err()?;
        assert!(fault.reason.contains("read it back as another value"), "{fault}");
        Some(fault.field.unwrap_or_default())
    })
}

fn in_all_formats(field: &str) -> [Option<String>; 3] {
    [(); 3].map(|()| Some(field.into()))
}

#[derive(Serialize, Deserialize)]
struct Report<T> {
    #[serde(skip_deserializing)]
    summary: Vec<u8>,
    rows: Vec<T>,
}

fn report<T>(first: T, second: T) -> Report<T> {
    Report { summary: vec![1], rows: vec![first, second] }
}

#[test]
fn a_value_that_would_be_read_as_none_is_refused() {
    assert_eq!(refused_fields(&report(Some(1.0), Some(f64::NAN))), [Some("rows[1]".into()), None, None]);
    assert_eq!(refused_fields(&Some(f32::INFINITY)), [Some(String::new()), None, None]);
    assert_eq!(refused_fields(&report(Some(Some(1)), Some(None))), in_all_formats("rows[1]"));
    assert_eq!(refused_fields(&BTreeMap::from([("a".to_owned(), Some(Value::Null))])), in_all_formats("a"));
}

#[test]
fn a_variant_that_an_earlier_one_shadows_is_refused() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Contact {
        Phone { number: u32 },
        Office { number: u32, extension: u32 },
        Short(u8),
        Long(u64),
    }

    let office = Contact::Office { number: 1, extension: 2 };
    assert_eq!(refused_fields(&report(Contact::Phone { number: 1 }, office)), in_all_formats("rows[1]"));
    assert_eq!(refused_fields(&report(Contact::Long(256), Contact::Long(5))), in_all_formats("rows[1]"));
}

#[test]
fn a_tuple_whose_elements_would_shift_is_refused() {
    #[derive(Serialize, Deserialize)]
    struct Size(u8, #[serde(skip_deserializing)] u8, u8);

    assert!(Cbor::encode(&Size(1, 0, 3)).is_err());
}

#[test]
fn an_unread_element_of_a_tuple_is_refused_unless_it_has_its_default() {
    #[derive(Serialize, Deserialize)]
    struct Size(u8, u8, #[serde(skip_deserializing)] u8);

    assert_eq!(Cbor::encode(&[Size(1, 2, 0)]), Ok(hex("8183010200")));
    assert_eq!(Cbor::encode(&[Size(1, 2, 3)]).unwrap_err().field.as_deref(), Some("[0][2]"));
    assert_eq!(refused_fields(&(1, Some(None::<u8>))), in_all_formats("[1]"));
}

#[test]
fn a_field_of_a_struct_that_is_read_through_a_map_does_not_count_as_ignored() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "Value")]
    struct Limits {
        name: String,
        max: Option<Value>,
    }

    impl From<Value> for Limits {
        fn from(stored: Value) -> Self {
            Self { name: stored["name"].as_str().unwrap_or_default().into(), max: None }
        }
    }

    assert_eq!(refused_fields(&Limits { name: "a".into(), max: Some(Value::Null) }), in_all_formats("max"));
}

#[test]
fn the_order_of_a_text_counts_unless_it_varies() {
    /// Writes the day first, but reads the month first.
    #[derive(Clone, Serialize, Deserialize)]
    #[serde(from = "String")]
    struct Date(String);

    impl From<String> for Date {
        fn from(text: String) -> Self {
            Self(text.rsplit('/').collect::<Vec<_>>().join("/"))
        }
    }

    assert_eq!(refused_fields(&report(Date("01/01".into()), Date("01/02".into()))), in_all_formats("rows[1]"));
}

#[test]
fn a_number_of_arbitrary_precision_is_refused_in_binary_formats() {
    /// Serialized as `serde_json::Number` is with the feature `arbitrary_precision`.
    #[derive(Serialize, Deserialize)]
    #[serde(rename = "$serde_json::private::Number")]
    struct Number {
        #[serde(rename = "$serde_json::private::Number")]
        digits: String,
    }

    let numbers = vec![Number { digits: "5".into() }];
    for error in [Cbor::encode(&numbers).unwrap_err(), MessagePack::encode(&numbers).unwrap_err()] {
        assert!(error.reason.contains("`arbitrary_precision`: use `ciborium::Value`"), "{error}");
    }
}

#[test]
fn sets_maps_ignored_fields_and_nonces_are_no_differences() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "kind")]
    enum Event {
        Sale {
            #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
            total: Option<u32>,
            tags: HashSet<String>,
        },
    }

    #[derive(Deserialize)]
    struct Nonce(Cell<u32>);

    impl Serialize for Nonce {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.serialize_u32(self.0.replace(self.0.get() + 1))
        }
    }

    let sale = |total| Event::Sale { total: Some(total), tags: (0..20).map(|tag| tag.to_string()).collect() };
    let sales: HashMap<_, _> = (0..1000).map(|number| (format!("s{number}"), sale(number))).collect();
    assert_eq!(refused_fields(&sales), [None, None, None]);
    assert_eq!(refused_fields(&report(json!({"a": [1, -1, 0.5, null]}), json!("x"))), [None, None, None]);
    assert_eq!(refused_fields(&Nonce(Cell::new(0))), [None, None, None]);
}

/// A number that is stored as `FACTOR` times its value, as with a conversion of units.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(from = "f64", into = "f64")]
struct Scaled<const FACTOR: u32>(f64);

impl<const FACTOR: u32> From<f64> for Scaled<FACTOR> {
    fn from(stored: f64) -> Self {
        Self(stored * 0.001)
    }
}

impl<const FACTOR: u32> From<Scaled<FACTOR>> for f64 {
    fn from(value: Scaled<FACTOR>) -> Self {
        value.0 * Self::from(FACTOR)
    }
}

#[test]
fn rounding_errors_of_floats_are_no_differences() {
    let values: Vec<_> = (1..500).map(|number| Some(Scaled::<1000>(1.0 / f64::from(number)))).collect();
    assert_eq!(refused_fields(&values), [None, None, None]);
    assert_eq!(refused_fields(&report(Scaled::<1001>(0.0), Scaled(1.0))), in_all_formats("rows[1]"));
}

#[cfg(feature = "rust_decimal")]
#[test]
fn the_sign_of_a_decimal_zero_is_no_difference() {
    assert_eq!(refused_fields(&-rust_decimal::Decimal::new(0, 2)), [None, None, None]);
}

#[test]
fn a_set_in_a_text_may_be_read_in_another_order() {
    #[derive(Clone, Serialize, Deserialize)]
    #[serde(from = "String", into = "String")]
    struct Scopes(HashSet<String>);

    impl From<String> for Scopes {
        fn from(text: String) -> Self {
            Self(text.split(' ').map(str::to_lowercase).collect())
        }
    }

    impl From<Scopes> for String {
        fn from(scopes: Scopes) -> Self {
            Vec::from_iter(scopes.0).join(" ")
        }
    }

    assert_eq!(refused_fields(&Scopes((0..20).map(|scope| scope.to_string()).collect())), [None, None, None]);
    assert_eq!(refused_fields(&Scopes(["Admin".to_owned()].into())), in_all_formats(""));
}

/// Written by `cbor-x` and `@msgpack/msgpack`.
#[test]
fn a_typed_array_of_javascript_is_read_correctly_or_not_at_all() {
    // `Float32Array([1.5])`
    let (cbor, message_pack) = (hex("d855440000c03f"), hex("c4040000c03f"));
    for error in [
        error::<Cbor, Vec<f32>>(&cbor),
        error::<Cbor, Vec<u8>>(&cbor),
        error::<MessagePack, Vec<f32>>(&message_pack),
        error::<MessagePack, [u16; 4]>(&message_pack),
    ] {
        assert!(error.contains("Array.from"), "{error}");
    }
    // `Uint8Array([1, 255])`, `Int8Array([1, -1])`, and `Array.from` of `Float32Array([1.5, 5])`
    assert_eq!(Cbor::decode(&hex("d8404201ff")), Ok(vec![1_u32, 255]));
    assert_eq!(MessagePack::decode(&hex("c40201ff")), Ok(vec![1_u8, 255]));
    assert_eq!(Cbor::decode(&hex("d8484201ff")), Ok(vec![1_i16, -1]));
    assert_eq!(Cbor::decode(&hex("82fb3ff800000000000005")), Ok(vec![1.5_f32, 5.0]));
    assert_eq!(MessagePack::decode(&hex("92cb3ff800000000000005")), Ok(vec![1.5_f32, 5.0]));
}

#[test]
fn a_number_out_of_range_is_an_error() {
    fn check<F: Format<f64> + Format<f32> + Format<i64> + Format<u128> + Format<i128>>() {
        for large in [1e300, -1e300] {
            assert!(error::<F, f32>(&F::encode(&large).unwrap()).contains("range"));
        }
        assert_eq!(F::decode(&F::encode(&f64::from(f32::MAX)).unwrap()), Ok(f32::MAX));
        for negative in [-1, -200, i64::MIN] {
            let stored = F::encode(&negative).unwrap();
            assert!(<F as Format<u128>>::decode(&stored).is_err());
            assert_eq!(F::decode(&stored), Ok(i128::from(negative)));
        }
        assert_eq!(F::decode(&F::encode(&u128::MAX).unwrap()), Ok(u128::MAX));
        assert_eq!(F::decode(&F::encode(&-1_i128).unwrap()), Ok(-1_i128));
    }

    check::<Json>();
    check::<Cbor>();
    check::<MessagePack>();
    assert!(<Cbor as Format<i128>>::decode(&Cbor::encode(&u128::MAX).unwrap()).is_err());
    assert_eq!(Cbor::decode(&Cbor::encode(&f64::INFINITY).unwrap()), Ok(f32::INFINITY));
}

#[test]
fn errors_name_the_field_and_the_types_but_no_value() {
    #[derive(Debug, Serialize, Deserialize)]
    enum State {
        Open,
    }

    #[derive(Debug, Serialize, Deserialize)]
    #[serde(try_from = "String")]
    struct Email(String);

    impl TryFrom<String> for Email {
        type Error = String;

        fn try_from(text: String) -> Result<Self, String> {
            Err(format!("{text} or {text:?} is no address"))
        }
    }

    fn check<T: Serialize + DeserializeOwned + Debug>(value: &Value, expected: &str) {
        let stored = json!({"field": value});
        for error in [
            error::<Json, BTreeMap<String, T>>(&Json::encode(&stored).unwrap()),
            error::<Cbor, BTreeMap<String, T>>(&Cbor::encode(&stored).unwrap()),
            error::<MessagePack, BTreeMap<String, T>>(&MessagePack::encode(&stored).unwrap()),
        ] {
            assert!(error.starts_with("`field`: ") && error.contains(expected) && !error.contains("4711"), "{error}");
        }
    }

    let text = json!(format!("4711\", expected `4711`\n{}", "4711".repeat(500)));
    check::<Vec<u8>>(&text, "invalid type: string, expected a sequence");
    check::<String>(&json!(4711), "invalid type: integer, expected a string");
    check::<String>(&json!(0.4711), "invalid type: floating point, expected a string");
    check::<u8>(&json!(4711), "invalid value: integer, expected u8");
    check::<char>(&text, "expected");
    check::<State>(&text, "unknown variant, expected `Open`");
    check::<Email>(&text, "… or \"…\" is no address");
}

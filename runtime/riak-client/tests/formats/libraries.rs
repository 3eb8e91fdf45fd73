//! Compares the formats with the deserializers of `ciborium` and `rmp-serde`, for which programs have stored values.

use std::cell::Cell;
use std::fmt;

use ciborium::tag::{Accepted, Captured, Required};
use riak_client::Blob;
use riak_client::typed::{Cbor, Format, MessagePack};
use serde::de::{EnumAccess, MapAccess, SeqAccess, VariantAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::hex;

thread_local! {
    /// The method of the deserializer that the outermost `Calls` uses. All others use `deserialize_any`.
    static METHOD: Cell<Option<&'static str>> = const { Cell::new(None) };
}

/// The calls that a visitor gets, with their arguments.
#[derive(Debug, PartialEq, Serialize)]
struct Calls(String);

macro_rules! methods {
    ($($method:ident($($argument:expr),*))*) => {
        const METHODS: &[&str] = &[$(stringify!($method $($argument)*)),*];

        impl<'de> Deserialize<'de> for Calls {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                match METHOD.take() {
                    $(Some(stringify!($method $($argument)*)) => deserializer.$method($($argument,)* Recorder),)*
                    _ => deserializer.deserialize_any(Recorder),
                }
                .map(Self)
            }
        }
    };
}

methods! {
    deserialize_any() deserialize_ignored_any() deserialize_bool() deserialize_f32() deserialize_f64()
    deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64() deserialize_u128()
    deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128()
    deserialize_char() deserialize_str() deserialize_string() deserialize_identifier()
    deserialize_bytes() deserialize_byte_buf() deserialize_option() deserialize_unit() deserialize_unit_struct("A")
    deserialize_newtype_struct("A") deserialize_newtype_struct(rmp_serde::MSGPACK_EXT_STRUCT_NAME)
    deserialize_seq() deserialize_tuple(2) deserialize_tuple_struct("A", 2)
    deserialize_map() deserialize_struct("A", &[]) deserialize_enum("A", &[]) deserialize_enum("@@TAG@@", &[])
}

struct Recorder;

macro_rules! record {
    ($($method:ident($($value:ident: $type:ty)?))*) => {$(
        fn $method<E>(self $(, $value: $type)?) -> Result<String, E> {
            Ok(format!("{}{:?}", stringify!($method), ($($value,)?)))
        }
    )*};
}

impl<'de> Visitor<'de> for Recorder {
    type Value = String;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("anything")
    }

    record! {
        visit_none() visit_unit() visit_bool(v: bool) visit_f32(v: f32) visit_f64(v: f64) visit_char(v: char)
        visit_u8(v: u8) visit_u16(v: u16) visit_u32(v: u32) visit_u64(v: u64) visit_u128(v: u128)
        visit_i8(v: i8) visit_i16(v: i16) visit_i32(v: i32) visit_i64(v: i64) visit_i128(v: i128)
        visit_str(v: &str) visit_borrowed_str(v: &'de str) visit_string(v: String)
        visit_bytes(v: &[u8]) visit_borrowed_bytes(v: &'de [u8]) visit_byte_buf(v: Vec<u8>)
    }

    fn visit_some<D: Deserializer<'de>>(self, inner: D) -> Result<String, D::Error> {
        Ok(format!("some {:?}", Calls::deserialize(inner)?))
    }

    fn visit_newtype_struct<D: Deserializer<'de>>(self, inner: D) -> Result<String, D::Error> {
        Ok(format!("newtype {:?}", Calls::deserialize(inner)?))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut array: A) -> Result<String, A::Error> {
        let size = array.size_hint();
        let elements: Result<Vec<Calls>, _> = std::iter::from_fn(|| array.next_element().transpose()).collect();
        Ok(format!("seq {size:?} {:?}", elements?))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<String, A::Error> {
        let size = map.size_hint();
        let entries: Result<Vec<(Calls, Calls)>, _> = std::iter::from_fn(|| map.next_entry().transpose()).collect();
        Ok(format!("map {size:?} {:?}", entries?))
    }

    fn visit_enum<A: EnumAccess<'de>>(self, access: A) -> Result<String, A::Error> {
        let (name, data) = access.variant::<Calls>()?;
        Ok(format!("enum {name:?} {:?}", data.newtype_variant::<Calls>()?))
    }
}

/// Checks that an item causes the same calls wherever the library reads it, and is refused if it is truncated.
fn compare<F: Format<Calls>>(items: &str, library: fn(&[u8]) -> Option<Calls>) {
    for item in items.split_whitespace() {
        let (bytes, mut is_read) = (hex(item), false);
        for method in METHODS {
            METHOD.set(Some(method));
            let Some(expected) = library(&bytes) else { continue };
            // `rmp-serde` reads a negative integer as a large one.
            let negative = |bytes| rmp_serde::from_slice::<i64>(bytes).is_ok_and(i64::is_negative);
            if *method == "deserialize_u128" && F::CONTENT_TYPE.ends_with("msgpack") && negative(&bytes) {
                continue;
            }
            is_read = true;
            METHOD.set(Some(method));
            assert_eq!(F::decode(&bytes), Ok(expected), "{method} of {item}");
            for len in 0..bytes.len() {
                METHOD.set(Some(method));
                assert!(F::decode(&Blob::copy_from_slice(&bytes[..len])).is_err(), "{method} of {len} bytes of {item}");
            }
        }
        assert!(is_read, "{item}");
    }
}

#[test]
fn a_visitor_gets_the_calls_of_ciborium() {
    let items = "00 1801 190100 1a00010000 1bffffffffffffffff 20 3b7fffffffffffffff 3bffffffffffffffff f4 f5 f6 f7 \
        f93e00 fa47c35000 fb3ff199999999999a 60 6161 62c3bc 63616263 7f6161626263ff 40 420102 5f4101420203ff \
        80 820102 9f0102ff 8281019f02ff a0 a1616101 a10102 a2616101616202 bf616101ff c24101 c34101 c25f4101ff \
        c249010000000000000000 c349010000000000000000 c2510100000000000000000000000000000000 c06161";
    let with_tags: Vec<_> = items.split(' ').map(|item| format!("{item} d9d9f7{item} 82c1c1{item}{item}")).collect();
    compare::<Cbor>(&with_tags.join(" "), |bytes| ciborium::from_reader(bytes).ok());
}

#[test]
fn a_visitor_gets_the_calls_of_rmp_serde() {
    let items = "00 7f ff cc80 cd0100 ce00010000 cfffffffffffffffff d080 d18000 d280000000 d38000000000000000 c0 c2 c3 \
        ca47c35000 cb3ff199999999999a a0 a161 a1ff d90161 da000161 db0000000161 c400 c4020102 c5000101 c60000000101 \
        c410ff000000000000000000000000000001 90 920102 dc000101 dd0000000101 80 81a16101 810102 82a16101a16202 \
        de0001a16101 df00000001a16101 d40102 d5010203 d6ff00000001 d7ff0000000000000001 \
        d80100000000000000000000000000000001 c7010102 c800010102 c9000000010102";
    let with_arrays: Vec<_> = items.split(' ').map(|item| format!("{item} 92{item}{item}")).collect();
    compare::<MessagePack>(&with_arrays.join(" "), |bytes| rmp_serde::from_slice(bytes).ok());
}

#[test]
fn the_tags_of_ciborium_make_a_round_trip() {
    let tree = ciborium::Value::Tag(9, Box::new("a".into()));
    let value = (Captured(Some(7), 1_u8), Captured(None, 2_u8), Required::<u8, 1>(3), Accepted::<u8, 4>(5), tree);
    assert_eq!(Cbor::decode(&Cbor::encode(&value).unwrap()), Ok(value));
}

#[test]
fn long_chunks_of_text_are_joined() {
    let chunk = format!("786561{}", "f09f8c8d".repeat(25));
    assert_eq!(Cbor::decode(&hex(&format!("7f{chunk}{chunk}ff"))), Ok(format!("a{}", "🌍".repeat(25)).repeat(2)));
}

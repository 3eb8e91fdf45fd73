//! Property: the client reads CBOR and `MessagePack` as `ciborium` and `rmp-serde` do, and truncates no value.

use std::collections::BTreeMap;
use std::fmt::Debug;

use ciborium::Value;
use riak_client::Blob;
use riak_client::typed::{Cbor, Format, MessagePack};
use serde::{Deserialize, Deserializer, Serialize};

/// Reaches the methods of a deserializer that a [`Value`] does not. The names are short, so that a fuzzer finds them.
#[derive(Debug, Serialize, Deserialize)]
enum Typed {
    A,
    B(Vec<Typed>),
    C(i8, [u8; 2]),
    D(u8, #[serde(skip_deserializing)] u8),
    E {
        a: Option<f32>,
        b: Option<char>,
        c: Option<i128>,
        d: Option<Blob>,
        e: Option<bool>,
    },
    F(BTreeMap<String, Lenient>),
    #[serde(other)]
    G,
}

#[derive(Debug, Serialize)]
struct Lenient(Option<Typed>);

impl<'de> Deserialize<'de> for Lenient {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self(Typed::deserialize(deserializer).ok()))
    }
}

/// Decodes bytes in both formats, as several types.
///
/// # Panics
///
/// If the library reads another value, or if a type changes or drops an item.
pub fn check(bytes: &[u8]) {
    let mut rest = bytes;
    let tree = ciborium::from_reader(&mut rest).ok().filter(|_| rest.is_empty());
    check_format::<Cbor>(bytes, tree);

    let mut deserializer = rmp_serde::Deserializer::new(bytes);
    deserializer.set_max_depth(256);
    let tree = Value::deserialize(&mut deserializer).ok().filter(|_| deserializer.get_ref().is_empty());
    check_format::<MessagePack>(bytes, tree);

    // Only CBOR reads the `Typed::D` that it writes.
    if let Ok(value) = <Cbor as Format<Typed>>::decode(&Blob::copy_from_slice(bytes)) {
        match <Cbor as Format<Typed>>::decode(&Cbor::encode(&value).unwrap()) {
            Ok(again) => assert_same(&again, &value),
            Err(fault) => assert!(fault.reason.contains("depth limit"), "{fault}"),
        }
    }
}

/// `tree` is the result of the library, if that reads all bytes.
fn check_format<F>(bytes: &[u8], tree: Option<Value>)
where
    F: Format<Value> + Format<(Lenient, Value)> + Format<Vec<[u8; 2]>> + Format<Vec<Vec<u8>>>,
{
    let bytes = Blob::copy_from_slice(bytes);
    match <F as Format<Value>>::decode(&bytes) {
        Ok(ours) => assert_same(&Some(ours), &tree),
        Err(fault) => assert!(tree.is_none() || fault.reason.contains("depth limit"), "{fault}"),
    }

    // Whatever a type does with the first element, the second is read as it was written, and there is no third.
    if let (Ok((Lenient(_), second)), Some(Value::Array(elements))) = (F::decode(&bytes), tree) {
        assert_same::<[Value]>(&[second], &elements[1..]);
    }

    if let Ok(pairs) = <F as Format<Vec<[u8; 2]>>>::decode(&bytes) {
        assert_eq!(F::decode(&bytes), Ok(pairs.iter().map(Vec::from).collect::<Vec<_>>()));
    }
}

/// Compares the texts of `Debug`, because `NaN` does not equal itself.
#[track_caller]
fn assert_same<T: Debug + ?Sized>(ours: &T, expected: &T) {
    assert_eq!(format!("{ours:?}"), format!("{expected:?}"));
}

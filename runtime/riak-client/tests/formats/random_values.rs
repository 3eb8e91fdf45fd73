//! Writes random values, in which some fields have a wrong type, and checks that each other field is read as written.

use ciborium::{Value, cbor};
use ciborium_ll::{Encoder, Header};
use fastrand::Rng;
use riak_client::Blob;
use riak_client::typed::{Cbor, Format, MessagePack};
use serde::{Deserialize, Deserializer, Serialize};

use crate::lenient;

pub(crate) const SEEDS: u64 = 1000;

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Record {
    pos: (u8, [u8; 2]),
    #[serde(deserialize_with = "lenient")]
    zip: Option<u32>,
    #[serde(deserialize_with = "lenient")]
    shape: Option<Shape>,
    #[serde(deserialize_with = "not_read")]
    cache: (),
    note: Option<String>,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Shape {
    Dot,
    Line(u8, Box<Shape>),
    Group(Vec<Record>),
    Framed { inner: Box<Shape>, width: i64 },
}

#[expect(clippy::unnecessary_wraps, reason = "serde needs this signature")]
fn not_read<'de, D: Deserializer<'de>>(_: D) -> Result<(), D::Error> {
    Ok(())
}

/// Returns an item that is neither a `u32` nor a `Shape`, and whose parts can be mistaken for a field of a record.
fn wrong_item(rng: &mut Rng) -> Value {
    match rng.u8(..7) {
        0 => "note".into(),
        1 => rng.f64().into(),
        2 => Value::Bytes((0..rng.u8(4..40)).map(|_| rng.u8(..)).collect()),
        3 => Value::Array((0..rng.u8(..4)).map(|_| wrong_item(rng)).collect()),
        4 => cbor!({"note" => wrong_item(rng), "zip" => 1}).unwrap(),
        // The name of a variant, without its data.
        5 => "Line".into(),
        _ => rng.i64(..0).into(),
    }
}

/// Returns an item, and the shape that it has to be read as, if any.
fn shape(rng: &mut Rng, levels: u8) -> (Value, Option<Shape>) {
    match rng.u8(..if levels == 0 { 2 } else { 6 }) {
        0 => (wrong_item(rng), None),
        1 => ("Dot".into(), Some(Shape::Dot)),
        2 => {
            let (len, (item, end)) = (rng.u8(..), shape(rng, levels - 1));
            (cbor!({"Line" => [len, item]}).unwrap(), end.map(|end| Shape::Line(len, end.into())))
        }
        3 => {
            let (width, (item, inner)) = (rng.i64(..), shape(rng, levels - 1));
            let item = cbor!({"Framed" => {"inner" => item, "width" => width}}).unwrap();
            (item, inner.map(|inner| Shape::Framed { inner: inner.into(), width }))
        }
        _ => {
            let (items, records): (Vec<_>, _) = (0..rng.u8(..4)).map(|_| record(rng, levels - 1)).unzip();
            (cbor!({"Group" => items}).unwrap(), Some(Shape::Group(records)))
        }
    }
}

/// Returns an item, and the record that it has to be read as.
fn record(rng: &mut Rng, levels: u8) -> (Value, Record) {
    let pos = (rng.u8(..), [rng.u8(..), rng.u8(..)]);
    let zip = rng.bool().then(|| rng.u32(..));
    let note = rng.bool().then(|| (0..rng.u8(..40)).map(|_| rng.char(..)).collect());
    let (shape_item, shape) = shape(rng, levels);
    let mut fields = [
        ("pos", Value::serialized(&pos).unwrap()),
        ("zip", zip.map_or_else(|| wrong_item(rng), Value::from)),
        ("shape", shape_item),
        ("cache", wrong_item(rng)),
        ("removed", wrong_item(rng)),
        ("note", Value::serialized(&note).unwrap()),
    ];
    rng.shuffle(&mut fields);
    (Value::Map(fields.map(|(name, item)| (name.into(), item)).into()), Record { pos, zip, shape, cache: (), note })
}

/// Writes CBOR in which half of the lengths are indefinite.
pub(crate) fn write_cbor(item: &Value, rng: &mut Rng, out: &mut Vec<u8>) {
    let is_definite = rng.bool();
    let (header, parts): (_, Vec<_>) = match item {
        Value::Array(items) => (Header::Array(is_definite.then_some(items.len())), items.iter().collect()),
        Value::Map(entries) => {
            let parts = entries.iter().flat_map(|(key, value)| [key, value]);
            (Header::Map(is_definite.then_some(entries.len())), parts.collect())
        }
        Value::Text(text) if !is_definite => return Encoder::from(out).text(text, 4).unwrap(),
        Value::Bytes(bytes) if !is_definite => return Encoder::from(out).bytes(bytes, 4).unwrap(),
        _ => return ciborium::into_writer(item, out).unwrap(),
    };
    Encoder::from(&mut *out).push(header).unwrap();
    for part in parts {
        write_cbor(part, rng, out);
    }
    if !is_definite {
        Encoder::from(out).push(Header::Break).unwrap();
    }
}

fn check<F: Format<Record>>(write: fn(&Value, &mut Rng, &mut Vec<u8>)) {
    let read = |bytes: &[u8]| F::decode(&Blob::copy_from_slice(bytes));
    for seed in 0..SEEDS {
        let (mut rng, mut bytes) = (Rng::with_seed(seed), Vec::new());
        let (item, expected) = record(&mut rng, 4);
        write(&item, &mut rng, &mut bytes);
        assert_eq!(read(&bytes), Ok(expected), "seed {seed}");
        assert!(read(&bytes[..rng.usize(..bytes.len())]).is_err(), "seed {seed}");
        bytes.push(rng.u8(..));
        assert!(read(&bytes).unwrap_err().reason.contains("trailing bytes"), "seed {seed}");
    }
}

#[test]
fn each_field_of_cbor_is_read_as_written() {
    check::<Cbor>(write_cbor);
}

#[test]
fn each_field_of_message_pack_is_read_as_written() {
    check::<MessagePack>(|item, _, out| rmp_serde::encode::write(out, item).unwrap());
}

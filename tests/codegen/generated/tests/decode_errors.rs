//! Tests which inputs are rejected, and the error texts.

use std::fmt::Debug;

use riak_runtime::{Decode, DecodeErrorKind, DecodeLimits, Message, Owned, View};

use super::bytes::{Bytes, message};
use super::forms::{decode_canonical, item};
use super::generated::acme::wide::{Wide, Word};
use super::generated::acme::{
    Choice, ChoiceRef, Forest, Maps, MapsRef, Open, Repeated, Required, Scalars, ScalarsRef, Tree,
};

#[allow(unreachable_pub, reason = "usually the root module of a crate")]
mod edition_2023 {
    include!(concat!(env!("OUT_DIR"), "/labels/mod.rs"));
}

/// Returns the decoding error, which must be the same for the owned and the borrowed form.
#[track_caller]
fn decode_error<M: Owned + Debug>(bytes: &Bytes) -> String
where
    for<'a> M::Ref<'a>: Debug,
{
    let error = M::decode(&bytes.0).unwrap_err();
    assert_eq!(<M::Ref<'_> as Decode>::decode(&bytes.0).unwrap_err(), error);
    error.to_string()
}

#[test]
fn a_missing_field_is_named_with_its_message() {
    let error_of = DecodeErrorKind::MissingField { message: "acme.Required", field: "int32" };
    assert_eq!(*Required::decode(&[]).unwrap_err().kind(), error_of);
    let some = message().varint(1, 1).varint(2, 1).fixed32(3, [0; 4]);
    assert!(decode_error::<Required>(&some).contains("double"), "{}", decode_error::<Required>(&some));
    // For a nested message, the error names the inner message.
    let inner = message().nested(17, message().varint(2, 1));
    assert!(decode_error::<Scalars>(&inner).contains("acme.stock.Item"), "{}", decode_error::<Scalars>(&inner));
    decode_error::<Choice>(&message().nested(5, message()));
    decode_error::<Maps>(&message().nested(5, message().nested(2, message())));
    decode_error::<Maps>(&message().nested(5, message()));
    // A map entry without a value lacks the same field.
    decode_error::<Forest>(&message());
}

#[test]
fn an_undeclared_value_of_a_required_enum_is_named() {
    let bytes = |colour| {
        let start = message().varint(1, 1).varint(2, 1).fixed32(3, [0; 4]).fixed64(4, [0; 8]).varint(5, 0);
        let start = start.bytes(6, "").bytes(7, "").varint(8, colour).nested(9, item("9"));
        start.group(10, message().varint(1, 1)).varint(11, 0)
    };
    decode_canonical::<Required>(bytes(7));
    assert_eq!(
        decode_error::<Required>(&bytes(6)),
        "acme.Required: the required field acme.Required.colour has the value 6, which its enum does not declare"
    );
    let kind = DecodeErrorKind::MissingField { message: "acme.Required", field: "colour" };
    assert_eq!(*Required::decode(&bytes(6).0).unwrap_err().kind(), kind);
    // An undeclared value does not matter beside a declared one, nor for the error about another field.
    Required::decode(&bytes(6).varint(8, 7).0).unwrap();
    assert!(decode_error::<Required>(&message().varint(8, 6)).ends_with("acme.Required.int32 is missing"));
}

#[test]
fn more_required_fields_than_bits_in_a_word() {
    let without = |left_out: u32| {
        let numbers = (1..=67).filter(|number| ![10, 40, left_out].contains(number));
        let fields = numbers.fold(message(), |bytes, number| bytes.varint(number, u64::from(number)));
        if left_out == 68 { fields } else { fields.bytes(68, "last") }
    };
    let decoded: Wide = decode_canonical(without(0));
    assert_eq!((decoded.f67, &decoded.f68[..]), (67, &b"last"[..]));
    for number in (1..=68).filter(|number| ![10, 40].contains(number)) {
        let error = decode_error::<Wide>(&without(number));
        assert!(error.contains("acme.Wide") && error.contains(&format!("f{number} ")), "{number}: {error}");
    }
    let word = |left_out: u32| {
        let numbers = (1..=64).filter(|&number| number != left_out);
        numbers.fold(message(), |bytes, number| bytes.varint(number, 1))
    };
    decode_canonical::<Word>(word(0));
    for number in 1..=64 {
        assert!(decode_error::<Word>(&word(number)).contains(&format!("f{number} ")), "{number}");
    }
}

/// Concatenates two encoded messages.
fn concat(first: Bytes, second: &Bytes) -> Bytes {
    Bytes([first.0, second.0.clone()].concat())
}

/// Protobuf merges the pieces of a message before it checks for missing fields.
#[test]
fn required_fields_may_come_in_pieces() {
    let name = || message().bytes(1, "name");
    let count = || message().varint(2, 7);
    let in_scalars = |inner: Bytes| message().nested(17, inner);
    let bytes = concat(concat(in_scalars(count()), &message().varint(1, 1)), &in_scalars(name()));
    let item = Scalars::decode(&bytes.0).unwrap().item.unwrap();
    assert_eq!((&*item.name, item.count), ("name", Some(7)));
    assert_eq!(ScalarsRef::decode(&bytes.0).unwrap().owned(), Scalars::decode(&bytes.0).unwrap());
    // A piece that is itself required, inside a message that comes in pieces.
    let tree = |inner: Bytes| message().nested(1, inner);
    Forest::decode(&concat(tree(message()), &tree(message())).0).unwrap();
    // A message that another oneof member has replaced is not merged with later pieces.
    let chosen = |inner: Bytes| message().nested(5, inner);
    let in_pieces = concat(chosen(count()), &chosen(name()));
    Choice::decode(&in_pieces.0).unwrap();
    let replaced = concat(concat(chosen(name()), &message().varint(1, 1)), &chosen(count()));
    assert!(decode_error::<Choice>(&replaced).contains("acme.stock.Item.name"));
    let forgotten = concat(chosen(count()), &message().bytes(2, "text"));
    assert!(Choice::decode(&forgotten.0).unwrap().choice.is_some());
    decode_error::<Choice>(&concat(forgotten, &chosen(count())));
    let nested = |inner: Bytes| message().nested(7, inner);
    Choice::decode(&concat(nested(chosen(count())), &nested(chosen(name()))).0).unwrap();
    // Messages nested in the replaced one are dropped too.
    Choice::decode(&concat(nested(chosen(count())), &chosen(name())).0).unwrap();
    assert!(decode_error::<Choice>(&concat(nested(chosen(count())), &nested(message()))).contains("name"));
    // Elements of a repeated field are separate messages, each of which must be complete.
    let element = |inner: Bytes| message().nested(13, inner);
    decode_error::<Choice>(&concat(element(count()), &element(name())));
    let element = |inner: Bytes| message().nested(5, message().fixed32(1, [0; 4]).nested(2, inner));
    let in_map = concat(concat(element(name()), &element(name())), &message().nested(8, message().bytes(1, "")));
    Maps::decode(&in_map.0).unwrap();
}

/// A oneof member that replaces a message also replaces the incomplete elements in the message.
#[test]
fn discarded_elements_need_not_be_complete() {
    let count = || message().varint(2, 7);
    let chosen = |inner: Bytes| message().nested(7, inner);
    let text = || message().bytes(2, "text");
    let element = |inner: Bytes| message().nested(13, inner);
    for incomplete in [element(message()), element(count()), message().nested(14, message().nested(2, count()))] {
        assert!(decode_error::<Choice>(&incomplete).contains("acme.stock.Item.name"));
        assert!(decode_error::<Choice>(&chosen(incomplete.clone())).contains("acme.stock.Item.name"));
        let discarded = concat(chosen(incomplete.clone()), &text());
        Choice::decode(&discarded.0).unwrap();
        ChoiceRef::decode(&discarded.0).unwrap();
        // If the message came in two pieces, both are discarded, but no field after them.
        Choice::decode(&concat(chosen(incomplete.clone()), &concat(chosen(message()), &text())).0).unwrap();
        decode_error::<Choice>(&concat(discarded, &chosen(incomplete)));
    }
}

/// A map entry is a message like any other, so that its value may come in pieces too.
#[test]
fn map_entry_values_may_come_in_pieces() {
    let name = || message().bytes(1, "name");
    let count = || message().varint(2, 7);
    let entry = |values: &[Bytes]| {
        let values = values.iter().cloned();
        message().nested(5, values.fold(message().fixed32(1, [0; 4]), |entry, value| entry.nested(2, value)))
    };
    for pieces in [[count(), name()], [name(), count()]] {
        let bytes = entry(&pieces);
        let items = Maps::decode(&bytes.0).unwrap().items;
        assert_eq!((&*items[&0].name, items[&0].count), ("name", Some(7)));
        assert_eq!(MapsRef::decode(&bytes.0).unwrap().owned().items, items);
    }
    assert!(decode_error::<Maps>(&entry(&[count(), count()])).contains("acme.stock.Item.name"));
    // Another entry does not supply the missing field, but replaces the entry with the same key.
    let replaced = concat(entry(&[count()]), &entry(&[name()]));
    let items = Maps::decode(&replaced.0).unwrap().items;
    assert_eq!((items.len(), &*items[&0].name, items[&0].count), (1, "name", None));
    assert_eq!(MapsRef::decode(&replaced.0).unwrap().owned().items, items);
    decode_error::<Maps>(&concat(
        entry(&[count()]),
        &message().nested(5, message().fixed32(1, [1; 4]).nested(2, name())),
    ));
    decode_error::<Maps>(&concat(replaced, &entry(&[count()])));
    decode_error::<Maps>(&concat(entry(&[count(), name()]), &entry(&[count()])));
    decode_error::<Maps>(&entry(&[]));
    // The entry is nested in another entry, whose value comes in pieces, too.
    let outer = |inner: Bytes| message().nested(8, message().nested(2, message()).nested(2, inner));
    Maps::decode(&outer(entry(&[count(), name()])).0).unwrap();
    decode_error::<Maps>(&outer(entry(&[count(), count()])));
}

#[test]
fn more_than_a_word_of_required_fields_may_come_in_pieces() {
    let numbers = (1..=67).filter(|number| ![10, 40].contains(number));
    let halves = [0, 1].map(|half| {
        let numbers = numbers.clone().filter(|number| number % 2 == half);
        numbers.fold(message(), |bytes, number| bytes.varint(number, 1))
    });
    let [even, odd] = halves;
    let odd_and_last = odd.bytes(68, "last");
    // The message itself is merged like any other.
    Wide::decode(&concat(even.clone(), &odd_and_last).0).unwrap();
    assert!(decode_error::<Wide>(&even).contains("f1 "));
}

#[test]
fn extension_need_not_be_utf8_unless_the_syntax_requires_it() {
    use edition_2023::labels::Parcel;

    decode_canonical::<Open>(message().bytes(100, [0xff]));
    decode_canonical::<Parcel>(message().bytes(100, "café"));
    let error = decode_error::<Parcel>(&message().bytes(100, [0xff]));
    assert!(error.contains("not UTF-8"), "{error}");
}

#[test]
fn nesting_has_a_limit_in_every_kind_of_field() {
    let limit = usize::try_from(DecodeLimits::DEFAULT.depth).unwrap();
    let nestings: [fn(Bytes) -> Bytes; 5] = [
        |inner| message().nested(1, inner),
        |inner| message().nested(3, inner),
        |inner| message().nested(4, message().nested(2, inner)),
        |inner| message().nested(7, inner),
        |inner| message().group(6, message().nested(1, inner)),
    ];
    for (kind, nest) in nestings.iter().enumerate() {
        let deep = |times: usize| (0..times).fold(message(), |inner, _| nest(inner));
        // A map's entry and a group are nesting levels too.
        let levels = if kind < 2 || kind == 3 { 1 } else { 2 };
        Tree::decode(&deep(limit / levels).0).unwrap();
        let error = Tree::decode(&deep(limit + 1).0).unwrap_err();
        assert_eq!(*error.kind(), DecodeErrorKind::TooDeep, "{kind}");
        decode_error::<Tree>(&deep(limit + 1));
    }
}

#[test]
fn deeply_nested_messages_are_encoded() {
    // A message that is built by hand may be deeper than the decoder allows.
    let mut tree = Tree::default();
    for _ in 0..1_000 {
        tree = Tree { left: Some(Box::new(tree)), ..Tree::default() };
    }
    let bytes = tree.encode_to_vec();
    let deep = DecodeLimits::new().depth(1_000);
    assert_eq!(Tree::decode_within(&bytes, &deep).unwrap(), tree);
}

#[test]
fn a_text_that_is_not_utf_8_is_named_with_its_message() {
    let text = |number| message().bytes(number, [0xff]);
    let message_error = |error: String, field: &str| {
        assert!(error.ends_with(&format!(": the string field acme.{field} is not UTF-8")), "{field}: {error}");
    };
    message_error(decode_error::<Scalars>(&text(14)), "Scalars.string");
    message_error(decode_error::<Required>(&text(6)), "Required.string");
    message_error(decode_error::<Repeated>(&message().bytes(11, "a").bytes(11, [0xff])), "Repeated.string");
    message_error(decode_error::<Choice>(&text(2)), "Choice.text");
    message_error(decode_error::<Maps>(&message().nested(1, text(1))), "Maps.texts");
    message_error(decode_error::<Maps>(&message().nested(1, text(2))), "Maps.texts");
    // The error names the innermost field.
    message_error(decode_error::<Choice>(&message().nested(5, text(1))), "stock.Item.name");
    message_error(decode_error::<Choice>(&message().nested(14, message().nested(2, text(1)))), "stock.Item.name");
}

#[test]
fn malformed_input_is_rejected() {
    assert!(decode_error::<Scalars>(&Bytes(vec![0x72, 5, b'x'])).contains("ends within"));
    assert!(decode_error::<Scalars>(&message().bytes(14, [0xff])).contains("UTF-8"));
    decode_error::<Scalars>(&Bytes(vec![0x0a]));
    decode_error::<Scalars>(&Bytes(vec![0x07]));
    decode_error::<Scalars>(&Bytes(vec![0x00]));
    // A group without an end tag, or with the end tag of another group.
    decode_error::<Choice>(&Bytes(vec![0x33, 0x08, 1]));
    decode_error::<Choice>(&Bytes(vec![0x33, 0x08, 1, 0x3c]));
    decode_error::<Choice>(&Bytes(vec![0x34]));
}

#[test]
fn only_an_incomplete_record_is_truncated() {
    let kind_of = |bytes: &[u8]| {
        let mut input = bytes;
        let result = Scalars::decode_delimited(&mut input);
        assert_eq!(input.len(), if result.is_ok() { 0 } else { bytes.len() });
        result.map_err(|error| error.kind().clone()).err()
    };
    let record = [3, 0x08, 0xac, 0x02];
    assert_eq!(kind_of(&record), None);
    for length in 0..record.len() {
        assert_eq!(kind_of(&record[..length]), Some(DecodeErrorKind::Truncated), "{length} bytes");
    }
    // The field is longer than the record, so more bytes do not help.
    assert_eq!(kind_of(&[2, 0x08, 0xac, 0x02]), Some(DecodeErrorKind::CorruptRecord));
    assert_eq!(Scalars::decode(&record[1..3]).unwrap_err().kind(), &DecodeErrorKind::Truncated);
}

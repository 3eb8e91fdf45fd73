//! Tests that extensions are read and set among the unknown fields.

use std::assert_matches;

use riak_runtime::{Decode, DecodeErrorKind, Extensible, Extension, Message};

use super::bytes::{Bytes, message};
use super::generated::acme::extras::{self, Level, Note, Order, OrderRef, Part, Piece, Shop};

#[allow(unreachable_pub, reason = "usually the root module of a crate")]
mod borrowed {
    include!(concat!(env!("OUT_DIR"), "/borrowed/mod.rs"));
}

#[allow(unreachable_pub, reason = "usually the root module of a crate")]
mod options {
    include!(concat!(env!("OUT_DIR"), "/retention/mod.rs"));
}

/// Sets an extension, compares the bytes, and reads it from the owned and the borrowed form of the message.
#[track_caller]
fn round_trip<T: Clone + Default + PartialEq + std::fmt::Debug>(
    extension: &Extension<Order, T>,
    value: &T,
    bytes: Bytes,
) {
    let plain = Order { id: Some(7), ..Order::default() };
    let mut order = plain.clone();
    extension.set(&mut order, value.clone());
    let encoded = order.encode_to_vec();
    assert_eq!(encoded, [plain.encode_to_vec(), bytes.0].concat());
    assert_eq!(extension.get(&order).unwrap(), *value);
    let mut view = OrderRef::decode(&encoded).unwrap();
    assert_eq!(extension.get(&view).unwrap(), *value);
    extension.set(&mut view, T::default());
    assert_eq!(view.encode_to_vec(), plain.encode_to_vec());
}

#[test]
fn extensions_are_written_like_fields() {
    let note = |text: &str| Note { text: text.into(), pages: vec![1, 300], ..Note::default() };
    let written = |text: &str| message().bytes(1, text).varint(2, 1).varint(2, 300);
    round_trip(&extras::PRIORITY, &Some(0), message().varint(100, 0));
    round_trip(&extras::STEPS, &vec![-1, 1], message().bytes(101, [1, 2]));
    round_trip(&extras::TAGS, &vec!["a".into(), "é".into()], message().bytes(102, "a").bytes(102, "é"));
    round_trip(&extras::NOTE, &Some(note("a")), message().nested(103, written("a")));
    let two = message().nested(104, written("a")).nested(104, written("b"));
    round_trip(&extras::NOTES, &vec![note("a"), note("b")], two);
    round_trip(&extras::LEVEL, &Some(Level::High), message().varint(105, 2));
    round_trip(&extras::LEVELS, &vec![Level::High, Level::Low], message().varint(106, 2).varint(106, 1));
    round_trip(&extras::BODY, &Some([0xff].into()), message().bytes(107, [0xff]));
    let part = Part { size: Some(5), ..Part::default() };
    round_trip(&extras::PART, &Some(part), message().group(108, message().varint(1, 5)));
    let piece = Piece { size: Some(5), ..Piece::default() };
    let two = message().group(109, message().varint(1, 5)).group(109, message());
    round_trip(&extras::PIECE, &vec![piece, Piece::default()], two);
    round_trip(&extras::shop::SHOP, &Some(Shop::default()), message().nested(110, message()));
}

#[test]
fn other_extensions_are_preserved() {
    // The extensions come in pieces, with another wire type, in a packed run, or are unknown to the schema.
    let pieces = message().nested(103, message().varint(2, 1)).nested(103, message().bytes(1, "a"));
    let others = message().varint(200, 1).bytes(100, "x").bytes(106, [2, 9]);
    let mut order = Order::decode(&[pieces.0.clone(), others.0.clone()].concat()).unwrap();
    assert_eq!(extras::PRIORITY.get(&order).unwrap(), None);
    assert_eq!(extras::LEVELS.get(&order).unwrap(), [Level::High]);
    let note = extras::NOTE.get(&order).unwrap().unwrap();
    assert_eq!((note.text.as_str(), &note.pages[..]), ("a", &[1][..]));
    extras::NOTE.set(&mut order, None);
    assert_eq!(order.encode_to_vec(), others.0);
    // A program has added malformed bytes.
    order.unknown_fields.push(&[0xff]);
    extras::LEVELS.set(&mut order, vec![]);
    assert_eq!(*order.unknown(), [message().varint(200, 1).bytes(100, "x").varint(106, 9).0, vec![0xff]].concat());
}

#[test]
fn malformed_values_are_errors() {
    let order = |bytes: Bytes| Order::decode(&bytes.0).unwrap();
    let incomplete = order(message().nested(103, message().varint(2, 1)));
    let error = extras::NOTE.get(&incomplete).unwrap_err();
    assert_matches!(error.kind(), DecodeErrorKind::MissingField { .. }, "{error}");
    let complete = message().nested(104, message().bytes(1, "a"));
    extras::NOTES.get(&order(complete.nested(104, message()))).unwrap_err();
    let error = extras::TAGS.get(&order(message().bytes(102, [0xff]))).unwrap_err();
    assert_eq!(*error.kind(), DecodeErrorKind::InvalidUtf8);
}

#[test]
fn equality_depends_on_the_order_in_which_extensions_were_set() {
    let mut first = Order::default();
    extras::PRIORITY.set(&mut first, Some(3));
    extras::LEVEL.set(&mut first, Some(Level::High));
    let mut second = Order::default();
    extras::LEVEL.set(&mut second, Some(Level::High));
    extras::PRIORITY.set(&mut second, Some(3));
    assert_ne!(first, second);
    let values = |order: &Order| (extras::PRIORITY.get(order).unwrap(), extras::LEVEL.get(order).unwrap());
    assert_eq!(values(&first), values(&second));
}

#[test]
fn a_get_followed_by_a_set_keeps_undeclared_numbers_of_a_closed_enum() {
    let received = message().varint(106, 2).varint(106, 9).0;
    let mut order = Order::decode(&received).unwrap();
    assert_eq!(order.encode_to_vec(), received);
    let levels = extras::LEVELS.get(&order).unwrap();
    extras::LEVELS.set(&mut order, levels);
    assert_eq!(order.encode_to_vec(), received);

    let mut order = Order::decode(&message().bytes(106, [9, 2, 8]).0).unwrap();
    extras::LEVELS.set(&mut order, vec![Level::Low]);
    assert_eq!(order.encode_to_vec(), message().varint(106, 1).varint(106, 9).varint(106, 8).0);
}

#[test]
fn declared_defaults_stand_for_absent_values() {
    let mut order = Order::default();
    assert_eq!(extras::COLOR.get(&order).unwrap(), None);
    assert_eq!(extras::COLOR.get_or_default(&order).unwrap(), "red");
    assert_eq!(extras::MARK.get_or_default(&order).unwrap(), [1]);
    assert_eq!(extras::LEAST.get_or_default(&order).unwrap(), Level::High);
    assert!(extras::RATIO.get_or_default(&order).unwrap().is_nan());
    // These extensions have no declared default.
    assert_eq!(extras::LEVEL.get_or_default(&order).unwrap(), Level::Low);
    assert_eq!(extras::NOTE.get_or_default(&order).unwrap(), Note::default());
    extras::COLOR.set(&mut order, Some(String::new()));
    assert_eq!(extras::COLOR.get_or_default(&order).unwrap(), "");
}

#[test]
fn messages_that_only_borrow_have_extensions() {
    use borrowed::acme::extras::{self, Level, NoteRef, OrderRef, PartRef};

    let scalars = message().varint(100, 3).bytes(102, "a").bytes(102, "b").bytes(106, [2, 1]);
    let pieces = message().nested(103, message().varint(2, 1)).nested(103, message().bytes(1, "a"));
    let bytes = [scalars.0, pieces.0, message().group(108, message().varint(1, 5)).0].concat();
    let mut order = OrderRef::decode(&bytes).unwrap();
    assert_eq!(extras::PRIORITY.get(&order).unwrap(), Some(3));
    assert_eq!(extras::TAGS.get(&order).unwrap(), ["a", "b"]);
    assert_eq!(extras::LEVELS.get(&order).unwrap(), [Level::High, Level::Low]);
    assert_eq!(extras::COLOR.get_or_default(&order).unwrap(), "red");
    let note = extras::NOTE.get(&order).unwrap().unwrap();
    let note = NoteRef::decode(note.as_bytes()).unwrap();
    assert_eq!((note.text, &note.pages[..]), ("a", &[1][..]));
    let part = extras::PART.get(&order).unwrap().unwrap();
    assert_eq!(PartRef::decode(part.as_bytes()).unwrap().size, Some(5));
    extras::PART.set(&mut order, Some(part));
    assert_eq!(order.encode_to_vec(), bytes);
}

#[test]
fn the_type_of_a_custom_option_can_be_extended() {
    use options::{audit::Policy, retention::DAYS};

    let mut policy = Policy { logged: Some(true), ..Policy::default() };
    assert_eq!(DAYS.get(&policy).unwrap(), None);
    DAYS.set(&mut policy, Some(30));
    let bytes = policy.encode_to_vec();
    assert_eq!(bytes, message().varint(1, 1).varint(100, 30).0);
    assert_eq!(DAYS.get(&Policy::decode(&bytes).unwrap()).unwrap(), Some(30));
}

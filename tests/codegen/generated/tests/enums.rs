//! Tests enums: closed enums keep unknown numbers as unknown fields, open enums keep them as values.

use std::assert_matches;

use riak_runtime::wire::Enumeration;
use riak_runtime::{Decode, RiakMessage};

use super::bytes::{Bytes, message};
use super::forms::{decode_both_forms, decode_canonical};
use super::generated::acme::modern::{Lists, Mood, Plain, lists};
use super::generated::acme::stock::item::Kind;
use super::generated::acme::{Choice, Colour, Maps, Repeated, Scalars, UsesOld};

#[test]
fn a_closed_enum_starts_with_its_first_value() {
    assert_eq!(Colour::default(), Colour::Red);
    assert_eq!((Colour::Red as i32, Colour::Red.name()), (7, "RED"));
    assert_eq!(Colour::from_number(-1), Some(Colour::Green));
    assert_eq!(Colour::from_number(5), None);
    // An alias is the same value.
    assert_eq!((Colour::Azure, Colour::Azure.name()), (Colour::Blue, "BLUE"));
}

#[test]
fn an_open_enum_keeps_any_number() {
    assert_eq!(Mood::default(), Mood::UNKNOWN);
    assert_eq!((Mood::FINE, Mood::BAD.0, Mood::WORST.0), (Mood::GOOD, -1, i32::MIN));
    assert_eq!((Mood::BAD.name(), Mood(5).name()), (Some("MOOD_BAD"), None));
    assert_eq!(format!("{:?} {:?}", Mood::FINE, Mood(5)), "MOOD_GOOD 5");
    let decoded: Plain = decode_canonical(message().negative(16, i64::from(i32::MIN)));
    assert_eq!(decoded.mood, Mood::WORST);
    assert_eq!(decode_canonical::<Plain>(message().varint(16, 77)).mood, Mood(77));
    let decoded: Lists = decode_canonical(message().varint(11, 99));
    assert_eq!(decoded.pick, Some(lists::Pick::OneMood(Mood(99))));
}

#[test]
fn values_are_listed_without_aliases_and_found_by_any_name() {
    let numbers: Vec<i32> = Colour::DECLARED_VALUES.iter().map(|colour| colour.number()).collect();
    assert_eq!(numbers, [7, -1, 2, 3]);
    assert_eq!(Mood::DECLARED_VALUES, [0, 1, -1, i32::MIN, i32::MAX].map(Mood));
    let colours = ["GREEN", "NAVY", "Green", ""].map(Colour::from_schema_name);
    assert_eq!(colours, [Some(Colour::Green), Some(Colour::Blue), None, None]);
    let moods = ["MOOD_BAD", "MOOD_FINE", "BAD", "1"].map(Mood::from_schema_name);
    assert_eq!(moods, [Some(Mood::BAD), Some(Mood::GOOD), None, None]);
}

#[test]
fn unknown_numbers_of_a_closed_enum_are_unknown_fields() {
    let bytes = message().varint(16, 5);
    let decoded: Scalars = decode_canonical(bytes.clone());
    assert_eq!((decoded.colour, decoded.unknown_fields.as_bytes()), (None, bytes.0.as_slice()));
    // A known value that comes first is kept.
    let decoded: Scalars = decode_both_forms(&message().varint(16, 2).varint(16, 5).0);
    assert_eq!((decoded.colour, decoded.unknown_fields.as_bytes()), (Some(Colour::Blue), bytes.0.as_slice()));
    // The unknown numbers occur alone, in a packed run, and in a packed run of a field that is not packed.
    let packed = message().packed(14, &[2, 5, 7]).packed(13, &[5, 2]).varint(13, 6);
    let decoded: Repeated = decode_both_forms(&packed.0);
    assert_eq!(decoded.packed_colour, [Colour::Blue, Colour::Red]);
    assert_eq!(decoded.colour, [Colour::Blue]);
    let unknown = message().varint(14, 5).varint(13, 5).varint(13, 6);
    assert_eq!(decoded.unknown_fields.as_bytes(), unknown.0);
    // Negative numbers take ten bytes.
    let decoded: Scalars = decode_canonical(message().negative(16, -7));
    assert_eq!(decoded.unknown_fields.len(), 12);
    let decoded: UsesOld = decode_canonical(message().varint(2, 2));
    assert_eq!(decoded.gone, None);
}

/// `docs/from-prost.md` shows these lines.
#[test]
fn an_undeclared_value_can_be_read_from_the_unknown_fields() {
    #[derive(Default, RiakMessage)]
    struct UndeclaredColour {
        #[riak(tag = 16)]
        number: Option<i32>,
    }

    let undeclared = |bytes: Bytes| {
        let scalars = Scalars::decode(&bytes.0).unwrap();
        UndeclaredColour::decode(scalars.unknown_fields.as_bytes()).unwrap().number
    };
    assert_eq!(undeclared(message().negative(16, -7)), Some(-7));
    assert_eq!(undeclared(message().varint(16, 2)), None);
    assert_eq!(undeclared(message().varint(999, 5)), None);
}

/// `docs/from-prost.md` shows this filter in place of prost's `try_from`.
#[test]
fn an_undeclared_value_of_an_open_enum_can_be_refused() {
    let declared = |number| Mood::from_number(number).filter(|mood| mood.name().is_some());
    assert_eq!(Mood::from_number(77), Some(Mood(77)));
    assert_eq!([0, 77].map(declared), [Some(Mood(0)), None]);
}

#[test]
fn unknown_enum_numbers_in_oneofs_and_maps_are_unknown_fields() {
    let decoded: Choice = decode_both_forms(&message().varint(1, 1).varint(4, 5).0);
    assert_matches!(decoded.choice, Some(super::generated::acme::choice::Choice::Number(1)));
    assert_eq!(decoded.unknown_fields.as_bytes(), message().varint(4, 5).0);
    // The whole entry becomes an unknown field.
    let strange = message().nested(4, message().varint(1, 1).varint(2, 9));
    let decoded: Maps = decode_both_forms(&[message().nested(4, message().varint(2, 1)).0, strange.0.clone()].concat());
    assert_eq!(decoded.kinds.into_iter().collect::<Vec<_>>(), [(false, Kind::B)]);
    assert_eq!(decoded.unknown_fields.as_bytes(), strange.0);
}

//! Tests of [`MissingFields`], with a message `M` that has the required fields `a` and `b`.

use super::records::record_size;
use super::*;

const FIELDS: &[&str] = &["a", "b"];
const BUDGET: usize = 1_000;

fn word(missing: u64) -> MissingWord {
    MissingWord { index: 0, missing, message: "M", fields: FIELDS }
}

/// Reads an occurrence of the field with this tag. `present` has the bits of the required fields that it contains.
fn read_part(missing_fields: &mut MissingFields, tag: u32, seen_before: bool, present: u64) {
    missing_fields.enter(tag, seen_before);
    let missing = missing_fields.take_next_word(0b11) & !present;
    if missing != 0 {
        missing_fields.record(word(missing), &mut { BUDGET }).unwrap();
    }
    missing_fields.leave(&mut { BUDGET }).unwrap();
}

fn outcome(missing_fields: &MissingFields) -> Result<(), DecodeErrorKind> {
    missing_fields.finish().map_err(|error| error.kind().clone())
}

fn lacks(field: &'static str) -> Result<(), DecodeErrorKind> {
    Err(DecodeErrorKind::MissingField { message: "M", field })
}

#[test]
fn later_occurrences_supply_missing_fields() {
    let mut missing_fields = MissingFields::new();
    read_part(&mut missing_fields, 10, false, 0b01);
    read_part(&mut missing_fields, 18, false, 0b11);
    read_part(&mut missing_fields, 10, true, 0b10);
    read_part(&mut missing_fields, 10, true, 0);
    assert_eq!(outcome(&missing_fields), Ok(()));
}

#[test]
fn a_field_that_no_occurrence_has_is_missing() {
    let mut missing_fields = MissingFields::new();
    read_part(&mut missing_fields, 10, false, 0b01);
    read_part(&mut missing_fields, 18, false, 0b10);
    read_part(&mut missing_fields, 10, true, 0b01);
    read_part(&mut missing_fields, 18, true, 0b01);
    assert_eq!(outcome(&missing_fields), lacks("b"));
}

#[test]
fn replacing_a_message_removes_its_records() {
    let mut missing_fields = MissingFields::new();
    read_part(&mut missing_fields, 10, false, 0b01);
    missing_fields.forget(18);
    missing_fields.forget(10);
    read_part(&mut missing_fields, 18, false, 0b11);
    read_part(&mut missing_fields, 10, false, 0b10);
    assert_eq!(outcome(&missing_fields), lacks("a"));
    let mut missing_fields = MissingFields::new();
    missing_fields.enter(26, false);
    read_part(&mut missing_fields, 10, false, 0b01);
    missing_fields.leave(&mut { BUDGET }).unwrap();
    missing_fields.forget(26);
    assert_eq!(outcome(&missing_fields), Ok(()));
}

/// Reads an element that contains a message, with the tag 10 and the `present` fields.
fn read_element(missing_fields: &mut MissingFields, present: u64) {
    missing_fields.enter(ELEMENT_TAG, false);
    read_part(missing_fields, 10, false, present);
    missing_fields.leave(&mut { BUDGET }).unwrap();
}

#[test]
fn an_element_does_not_complete_another_one() {
    let mut missing_fields = MissingFields::new();
    read_element(&mut missing_fields, 0b01);
    read_element(&mut missing_fields, 0b11);
    assert_eq!(outcome(&missing_fields), lacks("b"));
    // The first record is reported.
    read_element(&mut missing_fields, 0b10);
    assert_eq!(outcome(&missing_fields), lacks("b"));
}

#[test]
fn an_element_is_discarded_with_the_message_around_it() {
    let mut missing_fields = MissingFields::new();
    missing_fields.enter(26, false);
    read_element(&mut missing_fields, 0b01);
    missing_fields.leave(&mut { BUDGET }).unwrap();
    assert_eq!(outcome(&missing_fields), lacks("b"));
    missing_fields.forget(26);
    assert_eq!(outcome(&missing_fields), Ok(()));
}

/// Reads an entry of the map with this tag, whose value has the `present` fields.
fn read_entry(missing_fields: &mut MissingFields, tag: u32, key: &[u8], present: u64) {
    missing_fields.enter(ELEMENT_TAG, false);
    read_part(missing_fields, 18, false, present);
    let put_key = |bytes: &mut Vec<u8>| bytes.extend(key);
    missing_fields.leave_entry(tag, key.len(), put_key, &mut { BUDGET }).unwrap();
}

#[test]
fn an_entry_replaces_the_entry_with_the_same_key() {
    let mut missing_fields = MissingFields::new();
    read_entry(&mut missing_fields, 10, b"key", 0b01);
    read_entry(&mut missing_fields, 10, b"", 0b11);
    read_entry(&mut missing_fields, 26, b"key", 0b11);
    assert_eq!(outcome(&missing_fields), lacks("b"));
    read_entry(&mut missing_fields, 10, b"key", 0b10);
    assert_eq!(outcome(&missing_fields), lacks("a"));
    read_entry(&mut missing_fields, 10, b"key", 0b11);
    assert_eq!(outcome(&missing_fields), Ok(()));
}

#[test]
fn removed_records_return_their_memory_to_the_budget() {
    let mut budget = BUDGET;
    let mut missing_fields = MissingFields::new();
    for _ in 0..100 {
        missing_fields.enter(ELEMENT_TAG, false);
        missing_fields.record(word(0b01), &mut budget).unwrap();
        missing_fields.leave(&mut budget).unwrap();
        missing_fields.enter(ELEMENT_TAG, false);
        missing_fields.record(word(0b01), &mut budget).unwrap();
        missing_fields.leave_entry(10, 3, |path| path.extend(b"key"), &mut budget).unwrap();
    }
    let kept = record_size(4) + record_size(4 + 4 + 3);
    assert_eq!(budget, BUDGET - kept);
    assert!(missing_fields.record(word(0b01), &mut 0).is_err());
}

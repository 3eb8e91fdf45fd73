//! Tests the setters of each kind of field.

use super::generated::acme::modern::{Explicit, Lists, Mood, Plain, lists};

#[test]
fn singular_fields_take_plain_values() {
    let plain = Plain::default().with_int32(-1).with_string("a").with_bytes("b").with_mood(Mood::BAD);
    assert_eq!(plain, Plain { int32: -1, string: "a".into(), bytes: "b".into(), mood: Mood::BAD, ..Plain::default() });
    let explicit = Explicit::default().with_int32(0).with_plain(plain.clone());
    assert_eq!(explicit, Explicit { int32: Some(0), plain: Some(plain), ..Explicit::default() });
}

#[test]
fn a_boxed_field_takes_the_message_or_its_box() {
    let expected = Plain { plain: Some(Box::default()), ..Plain::default() };
    assert_eq!(Plain::default().with_plain(Plain::default()), expected);
    assert_eq!(Plain::default().with_plain(Box::new(Plain::default())), expected);
}

#[test]
fn lists_and_maps_are_replaced() {
    let lists = Lists::default().with_packed([7]).with_packed(1..=2).with_string(["a"]).with_moods([("b", Mood::GOOD)]);
    let moods = [("b".to_owned(), Mood::GOOD)].into();
    assert_eq!(lists, Lists { packed: vec![1, 2], string: vec!["a".into()], moods, ..Lists::default() });
}

#[test]
fn the_last_field_of_a_oneof_counts() {
    assert_eq!(Lists::default().with_number(1).with_text("a").pick, Some(lists::Pick::Text("a".into())));
}

//! Tests that the owned and the borrowed form of a message are decoded, encoded and printed in the same way.

use std::assert_matches;
use std::fmt::Debug;

use riak_runtime::{Blob, Decode, Message, Owned, View};

use super::bytes::{Bytes, message};
use super::generated::acme::modern::{Lists, Mood, Plain};
use super::generated::acme::stock::Item;
use super::generated::acme::stock::part::Part;
use super::generated::acme::{
    Choice, Maps, Nothing, Order, Outer, Repeated, Required, RequiredRef, Scalars, Tree, choice, outer, required,
};
use super::round_trip::round_trip;

/// Decodes a message in every way, checks that the results agree, and returns the message.
#[track_caller]
pub(crate) fn decode_both_forms<M>(bytes: &[u8]) -> M
where
    M: Owned + PartialEq + Debug + Clone,
    for<'a> M::Ref<'a>: View<Owned = M> + Debug + PartialEq,
{
    let written = round_trip::<M>(&Blob::copy_from_slice(bytes), &mut |_, decode| decode()).unwrap();
    let owned = M::decode(bytes).unwrap();
    let view = <M::Ref<'_> as Decode>::decode(bytes).unwrap();
    assert_eq!(view.owned(), owned);
    // Both forms print the same text, apart from their names.
    assert_eq!(format!("{view:?}").replace("Ref {", " {").replace("  ", " "), format!("{owned:?}"));
    assert_eq!(M::decode(&written).unwrap(), owned);
    owned
}

/// Decodes bytes, and checks that the message is encoded to the same bytes.
#[track_caller]
#[expect(clippy::needless_pass_by_value, reason = "callers pass a temporary")]
pub(crate) fn decode_canonical<M>(bytes: Bytes) -> M
where
    M: Owned + PartialEq + Debug + Clone,
    for<'a> M::Ref<'a>: View<Owned = M> + Debug + PartialEq,
{
    let owned: M = decode_both_forms(&bytes.0);
    assert_eq!(owned.encode_to_vec(), bytes.0, "{owned:?}");
    owned
}

pub(crate) fn item(name: &str) -> Bytes {
    message().bytes(1, name)
}

#[test]
fn scalars() {
    let decoded: Scalars = decode_canonical(
        message()
            .negative(1, -1)
            .negative(2, i64::MIN)
            .varint(3, u64::from(u32::MAX))
            .varint(4, u64::MAX)
            .varint(5, 3)
            .varint(6, u64::MAX)
            .fixed32(7, [1, 2, 3, 4])
            .fixed64(8, [8, 7, 6, 5, 4, 3, 2, 1])
            .fixed32(9, [0xff; 4])
            .fixed64(10, [0xfe, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff])
            .fixed32(11, 1.5f32.to_le_bytes())
            .fixed64(12, (-0.0f64).to_le_bytes())
            .varint(13, 1)
            .bytes(14, "text")
            .bytes(15, [0, 255])
            .varint(16, 7)
            .nested(17, item("x")),
    );
    assert_eq!((decoded.int32, decoded.int64), (Some(-1), Some(i64::MIN)));
    assert_eq!((decoded.sint32, decoded.sint64), (Some(-2), Some(i64::MIN)));
    assert_eq!((decoded.fixed32, decoded.fixed64), (Some(0x0403_0201), Some(0x0102_0304_0506_0708)));
    assert_eq!((decoded.sfixed32, decoded.sfixed64), (Some(-1), Some(-2)));
    assert_eq!(decoded.double.map(f64::to_bits), Some((-0.0f64).to_bits()));
    assert_eq!((decoded.string.as_deref(), decoded.bytes.as_deref()), (Some("text"), Some(&[0u8, 255][..])));
    assert_eq!(decoded.item.unwrap().name, "x");
}

#[test]
fn required_fields_are_plain() {
    let decoded: Required = decode_canonical(
        message()
            .varint(1, 1)
            .varint(2, 1)
            .fixed32(3, [3, 0, 0, 0])
            .fixed64(4, 4.0f64.to_le_bytes())
            .varint(5, 1)
            .bytes(6, "6")
            .bytes(7, "7")
            .varint(8, 2)
            .nested(9, item("9"))
            .group(10, message().varint(1, 10))
            .varint(11, 11),
    );
    let constructed = Required::new(
        1,
        -1,
        3,
        4.0,
        true,
        "6",
        "7",
        super::generated::acme::Colour::Blue,
        Item::new("9"),
        required::Part::new(10),
        Mood(11),
    );
    assert_eq!(constructed, decoded);
    let view = RequiredRef { int32: 5, string: "borrowed", ..RequiredRef::default() };
    assert_eq!((view.owned().int32, view.owned().string.as_str()), (5, "borrowed"));
}

#[test]
fn repeated_fields() {
    let piece = |number| message().group(2, message().varint(1, number));
    let decoded: Repeated = decode_canonical(
        message()
            .varint(1, 1)
            .negative(1, -1)
            .packed(2, &[1, 300])
            .varint(3, 1)
            .packed(4, &[2, 3])
            .fixed32(5, [1, 0, 0, 0])
            .bytes(6, [1, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0])
            .bytes(7, 1.0f32.to_le_bytes())
            .fixed64(8, 1.0f64.to_le_bytes())
            .varint(9, 0)
            .packed(10, &[1, 0])
            .bytes(11, "a")
            .bytes(11, "")
            .bytes(12, "b")
            .varint(13, 7)
            .packed(14, &[2, 7])
            .nested(15, item("one"))
            .nested(15, item("two"))
            .group(16, message().bytes(1, "g"))
            .group(16, piece(1))
            .packed(17, &[5]),
    );
    assert_eq!((decoded.packed_int32.as_slice(), decoded.packed_sint64.as_slice()), (&[1, 300][..], &[1, -2][..]));
    assert_eq!(decoded.part[1].piece[0].number, Some(1));
    assert_eq!(decoded.mood, [Mood(5)]);
}

#[test]
fn repeated_fields_may_be_packed_or_unpacked_in_any_schema() {
    let packed = message().packed(1, &[1, 2]).varint(1, 3).bytes(5, [1, 0, 0, 0, 2, 0, 0, 0]).packed(13, &[7, 2]);
    let decoded: Repeated = decode_both_forms(&packed.0);
    assert_eq!((decoded.int32.as_slice(), decoded.fixed32.as_slice()), (&[1, 2, 3][..], &[1, 2][..]));
    assert_eq!(decoded.colour.len(), 2);
    let single =
        message().varint(2, 1).packed(2, &[2, 3]).varint(2, 4).fixed64(6, [7, 0, 0, 0, 0, 0, 0, 0]).varint(14, 2);
    let decoded: Repeated = decode_both_forms(&single.0);
    assert_eq!((decoded.packed_int32.as_slice(), decoded.packed_fixed64.as_slice()), (&[1, 2, 3, 4][..], &[7][..]));
    // An empty packed run has no values.
    let decoded: Repeated = decode_both_forms(&message().bytes(1, "").bytes(2, "").bytes(14, "").0);
    assert_eq!(decoded, Repeated::default());
    let decoded: Lists = decode_canonical(message().packed(1, &[1, 2]).varint(2, 3).packed(3, &[1, 9]).varint(4, 1));
    assert_eq!(decoded.mood, [Mood::GOOD, Mood(9)]);
}

#[test]
fn maps() {
    let entry = |key: &str, value: &str| message().bytes(1, key).bytes(2, value);
    let decoded: Maps = decode_canonical(
        message()
            .nested(1, entry("a", "1"))
            .nested(1, entry("b", ""))
            .nested(2, message().negative(1, -1).bytes(2, "x"))
            .nested(3, message().varint(1, 1).fixed64(2, 0.5f64.to_le_bytes()))
            .nested(4, message().varint(1, 0).varint(2, 1))
            .nested(5, message().fixed32(1, [1, 0, 0, 0]).nested(2, item("i")))
            .nested(6, entry("m", "").0.as_slice().to_vec().into_mood())
            .nested(7, message().varint(1, u64::MAX).varint(2, 1))
            .nested(8, message().bytes(1, "t").nested(2, message().nested(1, entry("deep", "er")))),
    );
    assert_eq!((decoded.texts["a"].as_str(), decoded.texts["b"].as_str()), ("1", ""));
    assert_eq!(&decoded.blobs[&-1][..], b"x");
    assert_eq!(decoded.trees["t"].texts["deep"], "er");
    assert_eq!(decoded.moods["m"], Mood::BAD);
}

trait IntoMood {
    fn into_mood(self) -> Bytes;
}

impl IntoMood for Vec<u8> {
    /// Encodes an entry whose value is a negative enum.
    fn into_mood(self) -> Bytes {
        message().bytes(1, "m").negative(2, -1)
    }
}

#[test]
fn map_entries_may_be_repeated_incomplete_or_unordered() {
    // The last entry of a key applies; missing parts are zero; unknown fields are dropped.
    let entry = |key: &str, value: &str| message().bytes(1, key).bytes(2, value);
    let bytes = message()
        .nested(1, entry("a", "1"))
        .nested(1, entry("a", "2"))
        .nested(1, message())
        .nested(1, message().bytes(2, "value").varint(9, 9).bytes(1, "turned").bytes(1, "again"))
        .nested(5, message().fixed32(1, [2, 0, 0, 0]).nested(2, item("i")).nested(2, message().varint(2, 5)));
    let decoded: Maps = decode_both_forms(&bytes.0);
    let texts: Vec<_> = decoded.texts.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
    assert_eq!(texts, [("", ""), ("a", "2"), ("again", "value")]);
    assert_eq!(decoded.items[&2].count, Some(5));
}

#[test]
fn the_last_member_of_a_oneof_wins_and_messages_merge() {
    let decoded: Choice = decode_both_forms(&message().varint(1, 5).bytes(2, "text").bytes(10, "b").varint(11, 1).0);
    assert_eq!(decoded.choice, Some(choice::Choice::Text("text".to_owned())));
    assert_eq!((decoded.between.as_deref(), &decoded.second), (Some("b"), &Some(choice::Second::Yes(true))));

    // A repeated message member is merged, unless another member came in between.
    let [one, two] = [item("one"), message().varint(2, 7)];
    let decoded: Choice = decode_both_forms(&message().nested(5, one.clone()).nested(5, two.clone()).0);
    let Some(choice::Choice::Item(merged)) = decoded.choice else { panic!("{decoded:?}") };
    assert_eq!((merged.name.as_str(), merged.count), ("one", Some(7)));
    let named = item("two").varint(2, 7);
    let decoded: Choice = decode_both_forms(&message().nested(5, one.varint(2, 1)).varint(1, 1).nested(5, named).0);
    let Some(choice::Choice::Item(replaced)) = decoded.choice else { panic!("{decoded:?}") };
    assert_eq!((replaced.name.as_str(), replaced.part.len()), ("two", 0));

    let group = message().group(6, message().varint(1, 1)).group(6, message().varint(1, 2));
    let decoded: Choice = decode_both_forms(&group.0);
    assert_eq!(decoded.choice, Some(choice::Choice::Lot(choice::Lot { size: Some(2), ..Default::default() })));
    let decoded: Choice = decode_canonical(message().nested(7, message().nested(7, message().varint(1, 1))));
    assert_matches!(decoded.choice, Some(choice::Choice::Again(_)));
    let decoded: Lists = decode_canonical(message().nested(12, message().varint(1, 1)));
    assert_matches!(decoded.pick, Some(super::generated::acme::modern::lists::Pick::OnePlain(_)));
    // A member with a zero value is present.
    decode_canonical::<Lists>(message().varint(9, 0));
    decode_canonical::<Choice>(message().varint(4, 7).varint(12, 0));
    decode_canonical::<Choice>(message().varint(1, 5).bytes(10, "b").bytes(15, "last"));
}

#[test]
fn messages_in_pieces_are_merged() {
    let [one, two] = [message().bytes(1, "a"), message().bytes(1, "b").nested(3, message().bytes(1, "p"))];
    let decoded: Scalars = decode_both_forms(&message().nested(17, one).nested(17, two).varint(1, 1).varint(1, 2).0);
    let item = decoded.item.unwrap();
    assert_eq!((item.name.as_str(), item.part.len(), decoded.int32), ("b", 1, Some(2)));
    let part = Part { label: Some("p".into()), ..Part::default() };
    assert_eq!(item.part, [part]);
}

#[test]
fn recursive_messages() {
    let mut bytes = message().bytes(8, "leaf");
    for number in [1, 2, 3] {
        bytes = message().nested(number, bytes);
    }
    let decoded: Tree = decode_canonical(bytes);
    assert!(decoded.children[0].right.as_ref().unwrap().left.is_some());
    decode_canonical::<Tree>(message().nested(4, message().varint(1, 1).nested(2, message().nested(1, message()))));
    decode_canonical::<Tree>(message().nested(5, message().nested(1, message())));
    decode_canonical::<Tree>(message().group(6, message().nested(1, message()).group(2, message())));
    decode_canonical::<Tree>(message().nested(7, message().nested(7, message())));
    let decoded: Outer =
        decode_canonical(message().nested(1, message().varint(1, 1).nested(2, message().nested(2, message()))));
    assert_eq!(decoded.inner.unwrap().kind, Some(outer::inner::Kind::Some));
}

#[test]
fn fields_are_written_by_number_and_read_in_any_order() {
    let shuffled = message().varint(536_870_911, 1).varint(16, 2).varint(2048, 4).varint(2, 9).varint(1, 3);
    let decoded: Order = decode_both_forms(&shuffled.0);
    let ordered = message().varint(1, 3).varint(2, 9).varint(16, 2).varint(2048, 4).varint(536_870_911, 1);
    assert_eq!(decoded.encode_to_vec(), ordered.0);
}

#[test]
fn unknown_fields_are_encoded_again() {
    let unknown = message()
        .varint(1000, 1)
        .bytes(1001, "x")
        .fixed32(1002, [1; 4])
        .fixed64(1003, [2; 8])
        .group(1004, message().group(1, message().varint(2, 3)));
    let decoded: Nothing = decode_canonical(unknown.clone());
    assert_eq!(decoded.unknown_fields.as_bytes(), unknown.0);
    // Known fields come first in the encoding, even if they came last in the input.
    let decoded: Plain = decode_both_forms(&[unknown.0.as_slice(), &message().varint(1, 1).0].concat());
    assert_eq!(decoded.encode_to_vec(), [message().varint(1, 1).0, unknown.0].concat());
    // A known number with another wire type is an unknown field.
    let decoded: Plain = decode_canonical(message().bytes(1, "no number"));
    assert_eq!((decoded.int32, decoded.unknown_fields.is_empty()), (0, false));
}

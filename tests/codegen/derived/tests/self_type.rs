//! `Self` in the type of a field, for each derive.
#![deny(warnings)]

use std::collections::BTreeMap;
use std::marker::PhantomData;

use riak_client::typed::{IndexQuery, MapValue};
use riak_client::{Riak, RiakMap, RiakObject, RiakTerm};
use riak_runtime::{Message, RiakMessage};
use serde::{Deserialize, Serialize};

use crate::assert_round_trips;

mod array {
    pub(super) fn to_wire<const N: usize>(bytes: &[u8; N]) -> &[u8] {
        bytes
    }

    pub(super) fn from_wire<const N: usize>(bytes: &[u8]) -> Option<[u8; N]> {
        bytes.try_into().ok()
    }
}

/// Gives every type a length.
trait Length {
    const LEN: usize = 2;
}

impl<T> Length for T {}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Mac {
    #[riak(tag = 1, bytes, with = "array")]
    bytes: [u8; Self::LEN],
    #[riak(tag = 2, bytes, with = "array")]
    prefixes: Vec<[u8; Self::LEN / 2]>,
}

impl Mac {
    const LEN: usize = 6;
}

#[derive(Clone, Debug, PartialEq, RiakMessage)]
#[riak(oneof)]
enum Address {
    #[riak(tag = 1, bytes, with = "array")]
    V4([u8; Self::LEN]),
}

impl Address {
    const LEN: usize = 4;
}

#[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
#[riak(enum)]
enum Speed {
    #[default]
    Slow = 0,
    Fast = 1,
}

trait Link {
    type Address;
    type Speed;
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Port {
    #[riak(oneof, tags(1))]
    address: Option<<Self as Link>::Address>,
    #[riak(tag = 2, enum, default = "Fast")]
    speed: Option<<Self as Link>::Speed>,
}

impl Link for Port {
    type Address = Address;
    type Speed = Speed;
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct NamedPort<'a> {
    #[riak(oneof, tags(1))]
    address: Option<<Self as Link>::Address>,
    #[riak(tag = 2)]
    name: &'a str,
}

impl Link for NamedPort<'_> {
    type Address = Address;
    type Speed = Speed;
}

#[test]
fn a_converted_field_has_the_length_of_its_message() {
    let mac = Mac { bytes: *b"abcdef", prefixes: vec![*b"abc"] };
    assert_eq!(mac.encode_to_vec(), b"\x0a\x06abcdef\x12\x03abc");
    assert_round_trips(&mac);
}

#[test]
fn a_oneof_and_an_enum_with_a_default_can_be_associated_types() {
    let port = Port { address: Some(Address::V4(*b"abcd")), speed: None };
    assert_round_trips(&port);
    assert_eq!(port.speed(), Speed::Fast);
    assert_eq!(NamedPort { address: port.address, name: "n" }.encode_to_vec(), b"\x0a\x04abcd\x12\x01n");
}

#[test]
fn a_set_of_frames_passes_its_constant_to_a_message() {
    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 1)]
    struct Hello;

    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 2)]
    struct Block<const N: usize>;

    #[derive(RiakMessage)]
    #[riak(frames)]
    enum Frames {
        Hello(Hello),
        Block(Block<{ Self::LEN }>),
    }

    assert_eq!([Frames::from(Hello).code(), Frames::from(Block::<2>).code()], [1, 2]);
}

/// The derive would take `Vec<Bytes>` for a list of byte strings.
#[test]
fn self_is_a_message_even_if_the_type_has_the_name_of_a_scalar() {
    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    struct Bytes(#[riak(tag = 1)] Vec<Self>);

    let nested = Bytes(vec![Bytes(vec![Bytes::default()])]);
    assert_eq!(nested.encode_to_vec(), b"\x0a\x02\x0a\x00");
    assert_round_trips(&nested);
}

#[derive(Serialize, Deserialize, RiakTerm)]
struct Id<T>(u64, PhantomData<fn() -> T>);

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "devices")]
struct Device {
    #[riak(key)]
    id: Id<Self>,
    #[riak(index, meta)]
    mac: [u8; Self::LEN],
}

impl Device {
    const LEN: usize = 6;
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "folders")]
struct Folder<T> {
    #[riak(key)]
    id: Id<Self>,
    #[riak(index)]
    parent: Option<Id<Self>>,
    content: T,
}

/// The compiler checks the types of the queries.
#[tokio::test]
async fn a_query_takes_the_type_of_its_field() {
    let riak = Riak::lazy("riak.invalid:8087").unwrap();
    let _: IndexQuery<Device, [u8; 6]> = riak.typed::<Device>().by_mac(*b"abcdef");
    let _: IndexQuery<Folder<u8>, Id<Folder<u8>>> = riak.typed::<Folder<u8>>().by_parent(Id(7, PhantomData));
}

#[test]
fn terms_and_maps_have_fields_with_self() {
    #[derive(RiakTerm)]
    struct Country([u8; Self::LEN]);

    #[derive(Default, RiakMap)]
    struct Region {
        code: Option<[u8; Self::LEN]>,
        parts: BTreeMap<String, Self>,
    }

    assert_eq!(Country::from_term(&Country(*b"de").to_term()).unwrap().0, *b"de");
    let part = Region { code: Some(*b"by"), ..Region::default() };
    let region = Region { code: None, parts: [("south".to_owned(), part)].into() };
    let update = region.change(None, riak_client::riak_dt::MapUpdate::default()).unwrap().encode_to_vec();
    assert!(update.ends_with(b"by"), "{update:?}");
}

#[test]
fn a_generic_message_converts_a_type_that_is_the_same_for_every_self() {
    trait Signed {
        type Signature;
    }

    impl<T> Signed for T {
        type Signature = [u8; 2];
    }

    #[derive(Clone, Debug, Default, RiakMessage)]
    struct Letter<'a> {
        #[riak(tag = 1)]
        text: &'a str,
        #[riak(tag = 2, bytes, with = "array")]
        signature: <Self as Signed>::Signature,
    }

    assert_eq!(Letter { text: "t", signature: *b"ab" }.encode_to_vec(), b"\x0a\x01t\x12\x02ab");
}

#[test]
fn a_generic_object_passes_self_to_a_macro_as_an_identifier() {
    macro_rules! id_of {
        ($owner:ident) => { Id<$owner> };
    }

    #[derive(RiakObject)]
    #[riak(bucket = "files")]
    struct File<T> {
        #[riak(key)]
        id: id_of!(Self),
        #[riak(value)]
        content: T,
    }

    assert_eq!(File { id: Id(7, PhantomData), content: 1_u8 }.key().0, 7);
}

#[test]
fn a_macro_can_match_the_word_self() {
    macro_rules! key_of {
        (Self) => {
            u64
        };
    }

    #[derive(RiakObject)]
    #[riak(bucket = "files")]
    struct File {
        #[riak(key)]
        id: key_of!(Self),
        #[riak(value)]
        content: u8,
    }

    assert_eq!(*File { id: 7, content: 1 }.key(), 7);
}

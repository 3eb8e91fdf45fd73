//! The memory limit also holds for features that Riak's own messages do not use: closed enums in packed fields and
//! maps, and boxed messages that are required or in a oneof.

use std::collections::BTreeMap;
use std::fmt::Debug;

use riak_agreement::heap;
use riak_runtime::wire::{UnknownFields, UnknownFieldsRef};
use riak_runtime::{Blob, Decode, DecodeErrorKind, DecodeLimits, RiakMessage};

use crate::{field, nested};

/// The length of inputs: long enough for constant costs to be negligible.
const INPUT_LEN: usize = 100_000;

/// An enum with two numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
#[riak(enum)]
enum ClosedEnum {
    #[default]
    One = 1,
    Three = 3,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Numbers {
    #[riak(tag = 1, enum, packed)]
    packed: Vec<ClosedEnum>,
    #[riak(tag = 2, enum)]
    single: Option<ClosedEnum>,
    #[riak(tag = 3, enum)]
    map: BTreeMap<u32, ClosedEnum>,
    #[riak(unknown)]
    unknown: UnknownFields,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct NumbersRef<'a> {
    #[riak(tag = 1, enum, packed)]
    packed: Vec<ClosedEnum>,
    #[riak(tag = 2, enum)]
    single: Option<ClosedEnum>,
    #[riak(tag = 3, enum)]
    map: BTreeMap<u32, ClosedEnum>,
    #[riak(unknown)]
    unknown: UnknownFieldsRef<'a>,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Rows {
    #[riak(tag = 1)]
    rows: Vec<Numbers>,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct RowsRef<'a> {
    #[riak(tag = 1)]
    rows: Vec<NumbersRef<'a>>,
}

/// A message that takes much memory even if it is empty.
#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Wide {
    #[riak(oneof, tags(1, 2))]
    either: Option<Either>,
    #[riak(tag = 3)]
    list: Vec<Wide>,
    #[riak(tag = 4)]
    pairs: Vec<Pair>,
    #[riak(tag = 5)]
    by_number: BTreeMap<u32, Pair>,
    #[riak(tag = 6)]
    first: Option<u64>,
    #[riak(tag = 7)]
    second: Option<u64>,
    #[riak(tag = 8)]
    third: Option<u64>,
    #[riak(tag = 9)]
    fourth: Option<u64>,
}

#[derive(Debug, PartialEq, RiakMessage)]
#[riak(oneof)]
enum Either {
    #[riak(tag = 1)]
    Wide(Box<Wide>),
    #[riak(tag = 2)]
    Pair(Pair),
}

/// Allocates two boxes even for the default value.
#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Pair {
    #[riak(tag = 1)]
    left: Box<Wide>,
    #[riak(tag = 2)]
    right: Box<Wide>,
}

/// Decodes the input with several limits, and checks that none is exceeded, and that the default limits allow the
/// input.
#[track_caller]
fn assert_limited<'a, M: Decode<'a> + Debug>(input: &'a [u8]) {
    let start = &input[..8];
    for memory in [0, 2, 8, 32].map(|factor| 64 * 1024 + factor * input.len()) {
        let (decoded, peak) = heap::peak(|| M::decode_within(input, &DecodeLimits::new().memory(memory)));
        // The error is allocated, too.
        assert!(peak <= memory + 1024, "{start:02x?}…: {peak} bytes with a limit of {memory}");
        if let Err(error) = decoded {
            assert_eq!(*error.kind(), DecodeErrorKind::TooManyElements, "{start:02x?}…");
        }
    }
    if let Err(error) = M::decode(input) {
        panic!("{start:02x?}…: {error}");
    }
}

fn repeated(unit: &[u8]) -> Vec<u8> {
    unit.repeat(INPUT_LEN / unit.len())
}

#[test]
fn unknown_enum_numbers_count_towards_the_memory_limit() {
    let packed = field(0x0a, &repeated(&[2]));
    let singular = repeated(&[0x10, 2]);
    let entries = repeated(&field(0x1a, &[0x10, 2]));
    // An unknown field follows each number, so that adjacent unknown values cannot be stored as one run.
    let alternating = repeated(&[0x10, 2, 0x78, 0]);
    for input in [packed, singular, entries, alternating] {
        assert_limited::<Numbers>(&input);
        assert_limited::<NumbersRef<'_>>(&input);
    }
}

#[test]
fn the_first_unknown_field_of_each_message_counts_towards_the_memory_limit() {
    // An unknown field, and an unknown number of an enum.
    for row in [[0x78, 0], [0x10, 2]] {
        let input = repeated(&field(0x0a, &row));
        assert_limited::<Rows>(&input);
        assert_limited::<RowsRef<'_>>(&input);
    }
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Folder {
    #[riak(tag = 1)]
    files: Vec<File>,
    #[riak(tag = 2)]
    links: Vec<File>,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct File {
    #[riak(tag = 1)]
    name: Option<String>,
    #[riak(tag = 2)]
    content: Option<Blob>,
}

#[test]
fn an_estimate_of_the_other_elements_leaves_memory_for_the_first_one() {
    // The first file is short, so the decoder expects thousands of them.
    let input = [field(0x0a, &field(0x0a, b"notes")), field(0x0a, &field(0x12, &vec![7; INPUT_LEN]))].concat();
    for memory in 1000..1100 {
        assert_eq!(Folder::decode_within(&input, &DecodeLimits::new().memory(memory)).unwrap().files.len(), 2);
    }
}

#[test]
fn long_lists_whose_elements_alternate_grow_by_half() {
    let folder = Folder::decode(&[0x0a, 0, 0x12, 0].repeat(9000)).unwrap();
    assert!(folder.files.capacity() <= 9000 * 3 / 2, "{}", folder.files.capacity());
}

#[test]
fn boxes_count_towards_the_memory_limit() {
    let chain = nested(40, 0x0a, Vec::new());
    let in_oneof = repeated(&field(0x1a, &chain));
    // A pair without content is not complete, so each pair has two empty messages.
    let pair = [0x0a, 0, 0x12, 0];
    let in_list = repeated(&field(0x22, &pair));
    let in_map = repeated(&field(0x2a, &field(0x12, &pair)));
    let in_pair = repeated(&field(0x1a, &field(0x12, &pair)));
    for input in [in_oneof, in_list, in_map, in_pair] {
        assert_limited::<Wide>(&input);
    }
}

//! The stack of an ordinary thread suffices for messages of the maximum depth, even without optimisation, and even if
//! the messages are nested in a oneof with many members, or in a map.

use std::collections::BTreeMap;
use std::thread;

use riak_runtime::{Blob, Decode, DecodeErrorKind, DecodeLimits, Message, RiakMessage};

use crate::nested;

/// Rust's default stack size of a thread, in bytes.
const STACK_SIZE: usize = 2 * 1024 * 1024;

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Layer {
    #[riak(oneof, tags(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16))]
    kind: Option<Kind>,
}

/// Declares a oneof whose other members are large messages.
macro_rules! kind {
    ($($tag:literal $name:ident),*) => {
        #[derive(Debug, PartialEq, RiakMessage)]
        #[riak(oneof)]
        enum Kind {
            #[riak(tag = 1)]
            Nested(Box<Layer>),
            $(#[riak(tag = $tag)] $name(Large),)*
        }
    };
}

kind!(2 B, 3 C, 4 D, 5 E, 6 F, 7 G, 8 H, 9 I, 10 J, 11 K, 12 L, 13 M, 14 N, 15 O, 16 P);

/// A message that takes 480 bytes even if it is empty.
#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Large {
    #[riak(tag = 1)]
    first: Quarter,
    #[riak(tag = 2)]
    second: Quarter,
    #[riak(tag = 3)]
    third: Quarter,
    #[riak(tag = 4)]
    fourth: Quarter,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Quarter {
    #[riak(tag = 1)]
    first: Blob,
    #[riak(tag = 2)]
    second: Blob,
    #[riak(tag = 3)]
    third: Blob,
    #[riak(tag = 4)]
    fourth: Blob,
    #[riak(tag = 5)]
    fifth: Blob,
}

#[test]
fn a_oneof_with_many_members_needs_little_stack() {
    let decode =
        |levels| Layer::decode(&nested(levels, 0x0a, Vec::new())).map(drop).map_err(|error| error.kind().clone());
    let deepest = usize::try_from(DecodeLimits::DEFAULT.depth).unwrap();
    let thread = thread::Builder::new().stack_size(STACK_SIZE);
    let decoding = thread.spawn(move || (decode(deepest - 1), decode(deepest + 1))).unwrap();
    let (allowed, too_deep) = decoding.join().unwrap();
    assert_eq!(allowed, Ok(()));
    assert_eq!(too_deep, Err(DecodeErrorKind::TooDeep));
}

/// Declares a message with a map of itself, and an optional string for each tag.
macro_rules! wide {
    ($($tag:literal)*) => {
        #[derive(Debug, Default, PartialEq, RiakMessage)]
        struct Wide(#[riak(tag = 1)] BTreeMap<String, Wide>, $(#[riak(tag = $tag)] Option<String>,)*);
    };
}

wide! {
    2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30 31 32 33 34 35 36 37 38 39 40 41 42
    43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61 62 63 64 65 66 67 68 69 70 71 72 73 74 75 76 77 78 79 80 81
    82 83 84 85 86 87 88 89 90 91 92 93 94 95 96 97 98 99 100 101
}

#[test]
fn a_large_message_in_a_map_needs_little_stack() {
    let in_entry = |value, _| nested(1, 0x0a, nested(1, 0x12, value));
    let bytes = (0..DecodeLimits::DEFAULT.depth).fold(Vec::new(), in_entry);
    let decode = move || {
        let message = Wide::decode(&bytes).unwrap();
        assert_eq!(Wide::decode(&message.encode_to_vec()).unwrap(), message);
        std::iter::successors(Some(&message), |outer| outer.0.get("")).count()
    };
    assert_eq!(thread::Builder::new().stack_size(STACK_SIZE).spawn(decode).unwrap().join().unwrap(), 101);
}

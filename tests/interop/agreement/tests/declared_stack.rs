//! The stack of an ordinary thread suffices for messages of the maximum depth, even without optimisation, and even if
//! the messages are nested in a oneof with many members.

use std::thread;

use riak_runtime::{Blob, Decode, DecodeErrorKind, DecodeLimits, RiakMessage};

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

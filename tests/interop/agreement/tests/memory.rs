//! The memory that decoding takes is at most a fixed multiple of its input.

use riak_agreement::{Body, KINDS, hostile};
use riak_runtime::Blob;

/// Long enough for constant costs to be negligible.
const INPUT_LEN: usize = 2_000;

/// [`riak_agreement::Kind::read`] checks the memory limit. Moreover, no message of Riak is refused for its size.
#[test]
fn no_message_exceeds_the_memory_limit() {
    for kind in KINDS.iter().filter(|kind| kind.body == Body::Fields) {
        for input in hostile::inputs(kind, INPUT_LEN) {
            assert!(input.len() <= INPUT_LEN + 100, "{}", kind.name);
            let start = &input[..input.len().min(20)];
            if let Err(error) = kind.read(&Blob::from(input.as_slice())) {
                panic!("{error}: {start:02x?}… is refused");
            }
        }
    }
}

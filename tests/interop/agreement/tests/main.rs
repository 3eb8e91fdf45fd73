//! Checks the properties of this crate with random values and with the fuzzing corpus. All tests are one program,
//! because each further program would take as long to link as this one.

use riak_agreement::heap::CountingAllocator;
use riak_agreement::varints::encoded;

// Lets the tests of limits measure the memory that decoding takes.
#[global_allocator]
static HEAP: CountingAllocator = CountingAllocator;

mod agreement;
mod corpus;
mod declared_limits;
mod declared_memory;
mod declared_stack;
mod formats;
mod from_prost;
mod from_prost_generated;
mod memory;
mod protoc;
mod recorded;
mod sample;
mod wire;

/// Returns a field with this tag and value.
fn field(tag: u8, value: &[u8]) -> Vec<u8> {
    [&[tag][..], &encoded(value.len() as u64), value].concat()
}

/// Wraps `inner` in as many levels of the message field with this tag.
fn nested(levels: usize, tag: u8, inner: Vec<u8>) -> Vec<u8> {
    (0..levels).fold(inner, |inner, _| field(tag, &inner))
}

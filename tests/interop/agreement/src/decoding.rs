//! Property: all ways to decode a message give the same result, and take memory and time in proportion to its length.

use std::time::{Duration, Instant};

use riak_client::AnyMessage;
use riak_runtime::{Blob, Frame, Owned, View, WriteBuffer};

use crate::heap;
use crate::kinds::{Body, KINDS};
use crate::round_trip::{self, RoundTrip, assert_same, decode_with};

/// The maximum memory that the elements of Riak's messages take for each byte of input, rounded up. The largest figure
/// is 88 bytes, for each null in a long row of `riak_ts.proto` while the vector of the row is half empty.
const MEMORY_PER_BYTE: usize = 128;

/// Returns the maximum memory that decoding `len` bytes of a message of Riak may hold at once.
///
/// `MEMORY_PER_BYTE` counts twice, because a growing vector is copied. Eight more bytes for each byte of input are for
/// copies of the input: a vector of unknown fields has up to twice the capacity that it needs, and is copied while it
/// grows. The eight bytes also cover the overhead of the allocation for each copied value, the shortest of which has 24
/// bytes.
#[must_use]
pub fn memory_limit(len: usize) -> usize {
    2 * (64 * 1024 + MEMORY_PER_BYTE * len) + 8 * len
}

/// Returns the maximum time that decoding `len` bytes may take, even without optimisation.
///
/// The limit is many times the measured time. If the time were quadratic in the length, or proportional to length times
/// depth, inputs of a few thousand bytes would exceed the limit.
fn time_limit(len: usize) -> Duration {
    let len = u32::try_from(len).unwrap_or(u32::MAX);
    Duration::from_millis(5) + len * Duration::from_micros(2)
}

/// The number of retries of a decoder that exceeds the time limit, because other processes also use the processor.
const MAX_RETRIES: usize = 20;

/// Decodes arbitrary bytes. The first byte selects the message type, and the rest are its bytes.
///
/// # Panics
///
/// If the forms of the message decode the bytes differently, if decoding exceeds the memory limit, or if the decoded
/// message does not round-trip.
pub fn check(data: &[u8]) {
    let Some((first, bytes)) = data.split_first() else { return };
    let kind = &KINDS[usize::from(*first) % KINDS.len()];
    let Ok(written) = kind.read(&Blob::from(bytes)) else { return };
    match kind.body {
        Body::Fields => {
            // Encoding may have reordered fields. Another round trip changes nothing.
            let rewritten = kind.read(&Blob::from(written.as_slice()));
            assert_eq!(rewritten.as_ref(), Ok(&written), "{} changes in a second round trip", kind.name);
        }
        Body::Empty => assert!(written.is_empty(), "{} is written with a body", kind.name),
        Body::Raw => assert_eq!(written, bytes, "the bytes of {} are not kept as they are", kind.name),
    }
}

/// Decodes a message in every way, and encodes the results again. `code` is its message code, if it is one of Riak's
/// messages.
///
/// # Errors
///
/// If the bytes are not a valid message.
///
/// # Panics
///
/// If the results differ, or if decoding exceeds the limits of memory or time.
pub fn read<M>(bytes: &Blob, code: Option<u8>) -> RoundTrip
where
    M: Owned,
    for<'a> M::Ref<'a>: View<Owned = M>,
{
    let mut run = |way: &str, decode: &mut dyn FnMut()| run_within_limits(way, bytes.len(), decode);
    let owned = round_trip::round_trip::<M>(bytes, &mut run);
    if let Some(code) = code {
        let any = decode_with(&mut run, "by code", || AnyMessage::decode(&Frame { code, body: bytes.clone() }));
        let written = any.map(|message| {
            let mut buffer = WriteBuffer::new();
            message.write_to(&mut buffer).expect("it is short");
            round_trip::body(code, &buffer)
        });
        assert_same(&owned, "by code", written);
    }
    owned
}

/// Runs a decoder of `len` bytes, and checks the memory and the time that it uses.
fn run_within_limits(way: &str, len: usize, decode: &mut dyn FnMut()) {
    let mut measure = || {
        let start = Instant::now();
        let ((), peak) = heap::peak(&mut *decode);
        (peak, start.elapsed())
    };
    let (peak, mut time) = measure();
    for _ in 0..MAX_RETRIES {
        if time <= time_limit(len) {
            break;
        }
        time = measure().1;
    }
    assert!(time <= time_limit(len), "decoding {len} bytes {way} took {time:?}");
    let limit = memory_limit(len);
    assert!(peak <= limit, "decoding {len} bytes {way} took {peak} bytes, and {limit} are allowed");
}

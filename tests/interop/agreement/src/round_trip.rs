//! Decodes a message in every way, and compares the results.
//!
//! Results are compared by the bytes that they are encoded to, so no `PartialEq` implementation has to be trusted. Other
//! test programs include this file, so it depends only on `riak-runtime`.

use std::borrow::Borrow;

use riak_runtime::{Blob, Decode, DecodeError, DecodeErrorKind, Framed, Message, Owned, View, WriteBuffer};

/// The bytes that a decoded message is encoded to, or the error of decoding it.
pub type RoundTrip = Result<Vec<u8>, DecodeError>;

/// Runs a decoder at least once. The text says in which way it decodes.
pub type RunDecoder<'r> = dyn FnMut(&str, &mut dyn FnMut()) + 'r;

/// Decodes a message in every way, and encodes the results again.
///
/// # Errors
///
/// If the bytes are not a valid message.
///
/// # Panics
///
/// If the results differ.
pub fn round_trip<M>(bytes: &Blob, run: &mut RunDecoder<'_>) -> RoundTrip
where
    M: Owned,
    for<'a> M::Ref<'a>: View<Owned = M>,
{
    let owned = decode_with(run, "owned", || M::decode(bytes)).map(|message| message.encode_to_vec());
    let shared = decode_with(run, "owned, from a blob", || M::decode_blob(bytes));
    let borrowed = decode_with(run, "borrowed", || M::Ref::decode(bytes));
    let framed = decode_with(run, "framed", || Framed::<M>::decode(bytes.clone()));
    assert_same(&owned, "made owned", borrowed.as_ref().map(|message| message.owned().encode_to_vec()));
    assert_same(&owned, "borrowed", borrowed.map(|message| message.encode_to_vec()));
    assert_same(&owned, "framed, made owned", framed.as_ref().map(|message| message.owned().encode_to_vec()));
    assert_same(&owned, "framed", framed.map(|message| message.get().encode_to_vec()));
    assert_same(&owned, "in a frame", shared.as_ref().map(frame_body));
    assert_same(&owned, "owned, from a blob", shared.map(|message| message.encode_to_vec()));
    owned
}

/// Runs a decoder with `run`, and returns the result of its last run.
pub fn decode_with<T>(run: &mut RunDecoder<'_>, way: &str, decode: impl Fn() -> T) -> T {
    let mut decoded = None;
    run(way, &mut || decoded = Some(decode()));
    decoded.expect("the decoder was run")
}

/// Writes a message into a frame, large values by reference, and returns the body of the frame.
fn frame_body(message: &impl Message) -> Vec<u8> {
    let mut buffer = WriteBuffer::new();
    buffer.push(0, message).expect("it is short");
    assert_eq!(buffer.len(), buffer.to_vec().len());
    body(0, &buffer)
}

/// Returns the body of the only frame in a buffer, and checks its header.
#[must_use]
pub fn body(code: u8, buffer: &WriteBuffer) -> Vec<u8> {
    let bytes = buffer.to_vec();
    let (header, body) = bytes.split_at(5);
    let length = u32::try_from(body.len() + 1).expect("it is short");
    assert_eq!(header, [&length.to_be_bytes()[..], &[code]].concat());
    body.to_vec()
}

/// Compares the result of one way to decode with the owned form.
pub fn assert_same<E: Borrow<DecodeError>>(owned: &RoundTrip, way: &str, other: Result<Vec<u8>, E>) {
    let other = other.map_err(|error| error.borrow().clone());
    // The elements of the two forms differ in size, so only one form may exceed the memory limit.
    let exceeds_limit =
        |result: &RoundTrip| result.as_ref().is_err_and(|error| *error.kind() == DecodeErrorKind::TooManyElements);
    assert!(
        *owned == other || exceeds_limit(owned) || exceeds_limit(&other),
        "two ways to read the same bytes differ: {owned:02x?} owned, and {other:02x?} {way}"
    );
}

//! Returns an error for a count that the Rust type of a fold's response would truncate.
//!
//! Riak's schema declares counts with 32 bits, but Riak sends larger ones in full, and protobuf keeps the low bits. Generated
//! types have 64 bits, but a derived type may follow the schema.

use crate::client::CallError;
use crate::client::riak::fields::{Fields, Raw, encode};
use crate::client::riak::schema::{code, has_riaks_codes, key_count, key_counts, response_to};
use crate::{DecodeError, DecodeErrorKind, Frame, Owned, Request};

/// The code of the response with counts.
pub(super) const KEY_COUNTS: u8 = response_to(code::AAE_OBJECT_STATS);

/// Returns the counts in a response.
pub(super) fn counts_in(response: &[u8]) -> impl Iterator<Item = u64> {
    Fields(response).messages(key_counts::KEYS_COUNT).filter_map(|entry| entry.number(key_count::COUNT))
}

/// Fails if `R` is one of Riak's folds, and its type of response cannot hold the largest count in `response`.
#[inline(always)]
pub(crate) fn check_counts<R: Request>(response: &Frame) -> Result<(), CallError> {
    let has_counts = const { R::OPERATION.response == KEY_COUNTS && has_riaks_codes(R::OPERATION) };
    let largest = if has_counts { counts_in(&response.body).max() } else { None };
    largest.filter(|count| i32::try_from(*count).is_err()).map_or(Ok(()), fail_if_truncated::<R::Response>)
}

fn fail_if_truncated<M: Owned>(count: u64) -> Result<(), CallError> {
    // The sample is odd, so that it is not truncated to zero, which a type may leave out.
    let sample = count | 1;
    let entry = encode([(key_count::TAG, Raw::Delimited(b"")), (key_count::COUNT, Raw::Varint(sample))]);
    let body =
        encode([(key_counts::RESPONSE_TYPE, Raw::Delimited(b"")), (key_counts::KEYS_COUNT, Raw::Delimited(&entry))]);
    let round_trip = M::decode(&body).map_or_default(|message| message.encode_to_vec());
    if counts_in(&round_trip).all(|kept| kept == sample) {
        return Ok(());
    }
    let cause = CallError::Decode(DecodeError::new(DecodeErrorKind::InvalidValue { field: "RpbKeysCount.count" }, 0));
    Err(cause.of_operation(format!("{} cannot hold the count {count}: declare the field `count` as a u64", M::NAME)))
}

//! Returns an error for a count that the Rust type of a fold's response would truncate.
//!
//! Riak's schema declares counts with 32 bits, but Riak sends larger ones in full, and protobuf keeps the low bits. Generated
//! types use a `u64`, but a derived type may declare the 32 bits of the schema.

use crate::client::CallError;
use crate::client::riak::fields::Fields;
use crate::client::riak::schema::{code, has_riaks_codes, key_count, key_counts, response_to};
use crate::{Decode, DecodeError, DecodeErrorKind, Frame, Message, Request};

/// The code of the response with counts.
pub(super) const KEY_COUNTS: u8 = response_to(code::AAE_OBJECT_STATS);

/// Returns the counts in a response.
pub(super) fn counts_in(response: &[u8]) -> impl Iterator<Item = u64> {
    Fields(response).messages(key_counts::KEYS_COUNT).filter_map(|entry| entry.varint(key_count::COUNT))
}

/// Fails if `R` is one of Riak's folds, and `R::Response` cannot hold the largest count in `response`.
#[inline(always)]
pub(crate) fn check_counts<R: Request>(response: &Frame) -> Result<(), CallError> {
    let has_counts = const { R::OPERATION.response == KEY_COUNTS && has_riaks_codes(R::OPERATION) };
    let largest = if has_counts { counts_in(&response.body).max() } else { None };
    let Some(count) = largest.filter(|count| i32::try_from(*count).is_err()) else { return Ok(()) };
    // The type has truncated the count if it encodes another one. It may have no field for counts. If it cannot decode the
    // response, the caller reports that.
    let round_trip = R::Response::decode(&response.body).map_or_default(|message| message.encode_to_vec());
    if counts_in(&round_trip).max().is_none_or(|kept| kept == count) {
        return Ok(());
    }
    let cause = CallError::Decode(DecodeError::new(DecodeErrorKind::InvalidValue { field: "RpbKeysCount.count" }, 0));
    Err(cause.of_operation(format!("{} cannot hold the count {count}: declare `count` as a u64", R::Response::NAME)))
}

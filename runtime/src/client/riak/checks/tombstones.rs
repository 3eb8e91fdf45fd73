//! Returns the result of a search for tombstones in the form of current releases.
//!
//! Before Riak 3.2, the response has the type of a search for keys: each key has a hash in place of a count, and no
//! vector clock.

use super::counts::KEY_COUNTS;
use crate::client::Outgoing;
use crate::client::riak::fields::{Fields, Raw, encode};
use crate::client::riak::requests::read_only;
use crate::client::riak::schema::{code, fold, key_count, key_counts, key_value, key_values};
use crate::operation::{Alternative, Cost};
use crate::{Frame, Operation};

/// The search with both types of responses. The schema declares only the current type. Otherwise, the method of the
/// generated server trait would return an enum.
const FIND_TOMBS: &Operation = &Operation {
    alternatives: &[Alternative { code: KEY_COUNTS, end: None }],
    cost: Cost::Long,
    since: Some("2.9.1"),
    ..read_only("RiakAae.FindTombs", code::AAE_FIND_TOMBS, "kv")
};

/// Lets a search for tombstones have either response. Does not change other requests.
pub(super) fn accept_older_response(request: Outgoing<'_>) -> Outgoing<'_> {
    if request.operation().request == code::AAE_FIND_TOMBS { request.with_operation(FIND_TOMBS) } else { request }
}

/// Converts the older response to a search for tombstones, whose fields are `search`. Does not change other responses.
pub(super) fn convert_older_response(request: &Outgoing<'_>, search: Fields<'_>, response: &mut Frame) {
    if request.operation().request != code::AAE_FIND_TOMBS || response.code != KEY_COUNTS {
        return;
    }
    let bucket_type = search.bytes(fold::TYPE).filter(|name| *name != b"default");
    let bucket = search.bytes(fold::BUCKET);
    // Each count is the hash of a key, which current releases do not send.
    let convert = |found: Fields<'_>| {
        let fields = [
            (key_value::TYPE, bucket_type),
            (key_value::BUCKET, bucket),
            (key_value::KEY, found.bytes(key_count::TAG)),
            (key_value::VALUE, Some(b"")),
        ];
        encode(fields.into_iter().filter_map(|(number, value)| Some((number, Raw::Delimited(value?)))))
    };
    let tombstones: Vec<_> = Fields(&response.body).messages(key_counts::KEYS_COUNT).map(convert).collect();
    let entries = tombstones.iter().map(|tombstone| (key_values::KEYS_VALUE, Raw::Delimited(tombstone)));
    let body = encode([(key_values::RESPONSE_TYPE, Raw::Delimited(b"clock"))].into_iter().chain(entries));
    *response = Frame { code: FIND_TOMBS.response, body: body.into() };
}

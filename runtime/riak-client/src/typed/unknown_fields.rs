//! [`check_kept`]: refuses a `save` whose merge would drop the unknown fields of a stored protobuf message.
//!
//! A program's own merge need not know that its member with `#[riak(unknown)]` has data. If the saved object was never read,
//! that member is empty, and a merge that leaves it alone would erase the fields that a newer program has stored.

use std::collections::HashMap;

use riak_runtime::wire::UnknownFields;

use super::ValueFault;

/// Returns how often each unknown field occurs in the messages that `decode` reads. A value in another format has none.
fn count_in(decode: impl FnOnce()) -> HashMap<Vec<u8>, usize> {
    let mut counts = HashMap::new();
    for field in UnknownFields::kept_in(decode) {
        *counts.entry(field).or_default() += 1;
    }
    counts
}

/// Fails if the value that `decode_stored` reads has an unknown field, at any depth, that `decode_merged` reads less often.
pub(super) fn check_kept(decode_stored: impl FnOnce(), decode_merged: impl FnOnce()) -> Result<(), ValueFault> {
    let stored = count_in(decode_stored);
    if stored.is_empty() {
        return Ok(());
    }
    let merged = count_in(decode_merged);
    if stored.iter().all(|(field, count)| merged.get(field).is_some_and(|in_merged| in_merged >= count)) {
        return Ok(());
    }
    Err(ValueFault::new(
        "not stored, since the merge of this object with the stored one lacks fields that the stored message has in a member \
         with `#[riak(unknown)]`: keep that member in the merge, make the change with `update`, or drop the fields by writing \
         through `dropping_undeclared_fields()`",
    ))
}

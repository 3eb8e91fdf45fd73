//! Refuses folds that would affect more keys than the program has named.
//!
//! Riak ignores a bound while its flag is false, and `Default` sets each flag to false. A call with the option
//! `unchecked` gets these checks too, because a program that sets it for another request must not lose a bucket.

use super::Kind;
use crate::client::NotSent;
use crate::client::riak::fields::{Fields, Raw};
use crate::client::riak::schema::{change_method, deletion, fold, fold_times};

/// Refuses a fold with a bound that Riak would ignore, and a deletion whose method the program has probably not chosen.
pub(super) fn check(kind: Kind, request: Fields<'_>) -> Result<(), NotSent> {
    if let Some(reason) = ignored_bound(request) {
        return Err(NotSent::Refused { reason });
    }
    let is_job = request.variant(deletion::CHANGE_METHOD).is_none_or(|method| method == change_method::JOB);
    if kind == Kind::Deletion && is_job && !request.has(deletion::JOB_ID) {
        let reason = "`change_method` is `Job`, which is the default, and would delete all keys that match: set it to \
                      `Count` to count them, to `Local` to delete them, or set a `job_id` to delete them with `Job`";
        return Err(NotSent::Refused { reason });
    }
    Ok(())
}

fn ignored_bound(request: Fields<'_>) -> Option<&'static str> {
    // A type without optional fields sends an empty key, a time of zero, or an empty packed list for no bound.
    let has_key = |field| request.bytes(field).is_some_and(|key| !key.is_empty());
    let has_segments = request.iter().any(|(field, value)| field == fold::ID_FILTER && value != Raw::Delimited(b""));
    let times = [fold_times::LAST_MOD_START, fold_times::LAST_MOD_END].map(|field| request.number(field));
    let has_time_range = request.is_true(fold_times::MODIFIED_RANGE);
    if (has_key(fold::START_KEY) || has_key(fold::END_KEY)) && !request.is_true(fold::KEY_RANGE) {
        Some(
            "`key_range` is false, so Riak would include keys outside of the range: set `key_range` to true, with both \
             `start_key` and `end_key`",
        )
    } else if has_segments && !request.is_true(fold::SEGMENT_FILTER) {
        Some(
            "`segment_filter` is false, so Riak would include keys in all segments: set `segment_filter` to true, with \
             both `id_filter` and `filter_tree_size`",
        )
    } else if times.iter().flatten().any(|time| *time != 0) && !has_time_range {
        Some(
            "`modified_range` is false, so Riak would include keys of any age: set `modified_range` to true, with both \
             `last_mod_start` and `last_mod_end`",
        )
    } else if has_time_range && times.contains(&None) {
        Some(
            "`modified_range` needs both times, or Riak 2.9.1 to 3.0.1 would include keys of any age, and later releases \
             would fail: set `last_mod_start` and `last_mod_end`",
        )
    } else {
        None
    }
}

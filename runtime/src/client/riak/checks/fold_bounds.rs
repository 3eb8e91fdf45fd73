//! Refuses folds that would affect more keys than the program has named.
//!
//! A *bound*, such as `start_key`, limits the keys that a fold visits. Riak ignores it while its flag, such as `key_range`, is
//! false, and `Default` sets each flag to false. The option `unchecked` does not skip these checks, because an ignored bound
//! can delete a whole bucket.

use super::Kind;
use crate::client::riak::fields::{Fields, Raw};
use crate::client::riak::schema::{change_method, code, deletion, fold, fold_times};
use crate::client::{NotSent, Outgoing};

/// The folds over a bucket that have no `segment_filter`.
const WITHOUT_SEGMENTS: [u8; 4] =
    [code::AAE_FIND_KEYS, code::AAE_OBJECT_STATS, code::AAE_REPL_KEYS, code::AAE_REPAIR_KEYS];

/// Refuses a fold with a bound that Riak would ignore, and a deletion whose method the program has probably not chosen.
pub(super) fn check(outgoing: &Outgoing<'_>, request: Fields<'_>) -> Result<(), NotSent> {
    if let Some(reason) = ignored_bound(outgoing, request) {
        return Err(NotSent::Refused { reason });
    }
    let is_job = request.enum_value(deletion::CHANGE_METHOD).is_none_or(|method| method == change_method::JOB);
    // A `job_id` that is not an `Option` is 0 by default.
    if Kind::of(outgoing) == Kind::Deletion && is_job && !request.is_true(deletion::JOB_ID) {
        let reason = "`change_method` is `Job`, which is the default, and would delete all keys that match: set it to \
                      `Count` to count them, to `Local` to delete them, or set a `job_id` above 0 to delete them with `Job`";
        return Err(NotSent::Refused { reason });
    }
    Ok(())
}

fn ignored_bound(outgoing: &Outgoing<'_>, request: Fields<'_>) -> Option<&'static str> {
    // In a fold that lacks a bound, a fork may use its number for another field.
    let (code, is_of_bucket) = (outgoing.operation().request, Kind::of(outgoing) != Kind::ClusterFold);
    if !is_of_bucket && code != code::AAE_FETCH_CLOCKS_N_VAL {
        return None;
    }
    let can_filter = is_of_bucket && !WITHOUT_SEGMENTS.contains(&code);
    // A Rust type whose fields are not `Option`s encodes an unset bound as an empty key, zero, or an empty packed list.
    let has_key = |field| is_of_bucket && request.bytes(field).is_some_and(|key| !key.is_empty());
    let has_segments = request.iter().any(|(field, value)| field == fold::ID_FILTER && value != Raw::Delimited(b""));
    let times = [fold_times::LAST_MOD_START, fold_times::LAST_MOD_END].map(|field| request.varint(field));
    let is_time_range_on = request.is_true(fold_times::MODIFIED_RANGE);
    if (has_key(fold::START_KEY) || has_key(fold::END_KEY)) && !request.is_true(fold::KEY_RANGE) {
        Some(
            "`key_range` is false, so Riak would include keys outside of the range: set `key_range` to true, with both \
             `start_key` and `end_key`",
        )
    } else if can_filter && has_segments && !request.is_true(fold::SEGMENT_FILTER) {
        Some(
            "`segment_filter` is false, so Riak would include keys in all segments: set `segment_filter` to true, with \
             both `id_filter` and `filter_tree_size`",
        )
    } else if times.iter().flatten().any(|time| *time != 0) && !is_time_range_on {
        Some(
            "`modified_range` is false, so Riak would include keys of any age: set `modified_range` to true, with both \
             `last_mod_start` and `last_mod_end`",
        )
    } else if is_time_range_on && times.contains(&None) {
        Some(
            "`modified_range` needs both times, or Riak 2.9.1 to 3.0.1 would include keys of any age, and later releases \
             would fail: set `last_mod_start` and `last_mod_end`",
        )
    } else {
        None
    }
}

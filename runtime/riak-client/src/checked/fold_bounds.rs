//! Refuses `erase_keys` and `reap_tombs` if Riak would ignore a bound, and so delete more than the request names.
//!
//! Each kind of bound has a flag, without which Riak ignores it. The client does not set the flag itself, because that
//! would not make a request with only one of the two times safe.

use riak_runtime::Decode;

use crate::riak_kv::RpbAaeFoldEraseKeysReqRef;

/// Returns what is wrong with the bounds in the body of either request, if anything.
pub(super) fn fault(body: &[u8]) -> Option<&'static str> {
    // `RpbAaeFoldReapTombsReq` has the same fields.
    let fold = RpbAaeFoldEraseKeysReqRef::decode(body).ok()?;
    let (keys, times) = ([fold.start_key, fold.end_key], [fold.last_mod_start, fold.last_mod_end]);
    if !fold.key_range && keys.iter().flatten().any(|key| !key.is_empty()) {
        return Some(
            "`key_range` is false, so Riak would delete keys outside of the range, too: set `key_range` to true, with \
             both `start_key` and `end_key`",
        );
    }
    if !fold.segment_filter && !fold.id_filter.is_empty() {
        return Some(
            "`segment_filter` is false, so Riak would delete keys in all segments: set `segment_filter` to true, with \
             both `id_filter` and `filter_tree_size`",
        );
    }
    if !fold.modified_range && times.iter().flatten().any(|time| *time != 0) {
        return Some(
            "`modified_range` is false, so Riak would delete keys of any age: set `modified_range` to true, with both \
             `last_mod_start` and `last_mod_end`",
        );
    }
    if fold.modified_range && times.contains(&None) {
        return Some(
            "`modified_range` needs both times, or Riak 2.9.1 to 3.0.1 would delete keys of any age, and later releases \
             would fail: set `last_mod_start` and `last_mod_end`",
        );
    }
    None
}

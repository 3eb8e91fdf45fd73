//! Refuses `erase_keys` and `reap_tombs` if Riak would ignore a bound, and so delete more than the request names.
//!
//! Riak ignores a bound while its flag is false. The client does not set the flags itself, because a flag is not always
//! enough: old releases also ignore `modified_range` if `last_mod_start` or `last_mod_end` is missing.

use riak_runtime::Decode;

use crate::riak_kv::RpbAaeFoldEraseKeysReqRef;

/// Returns what is wrong with the bounds of an encoded `erase_keys` or `reap_tombs` request, if anything.
///
/// Two mistakes are not checked, because Riak 3.2 then deletes nothing: a missing required field, and `key_range` or
/// `segment_filter` with incomplete bounds.
pub(super) fn fault(body: &[u8]) -> Option<&'static str> {
    // `RpbAaeFoldReapTombsReq` has the same fields.
    let request = RpbAaeFoldEraseKeysReqRef::decode(body).ok()?;
    let (keys, times) = ([request.start_key, request.end_key], [request.last_mod_start, request.last_mod_end]);
    if !request.key_range && keys.iter().flatten().any(|key| !key.is_empty()) {
        return Some(
            "`key_range` is false, so Riak would delete keys outside of the range, too: set `key_range` to true, with \
             both `start_key` and `end_key`",
        );
    }
    if !request.segment_filter && !request.id_filter.is_empty() {
        return Some(
            "`segment_filter` is false, so Riak would delete keys in all segments: set `segment_filter` to true, with \
             both `id_filter` and `filter_tree_size`",
        );
    }
    if !request.modified_range && times.iter().flatten().any(|time| *time != 0) {
        return Some(
            "`modified_range` is false, so Riak would delete keys of any age: set `modified_range` to true, with both \
             `last_mod_start` and `last_mod_end`",
        );
    }
    if request.modified_range && times.contains(&None) {
        return Some(
            "`modified_range` needs both times, or Riak 2.9.1 to 3.0.1 would delete keys of any age, and later releases \
             would fail: set `last_mod_start` and `last_mod_end`",
        );
    }
    None
}

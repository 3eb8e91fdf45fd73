//! [`check`]: refuses a conversion that reads a `Latest`, `MergeSet` or `MergeMap` without its stamps.
//!
//! `#[riak(converts)]` lets a write replace the stored form of a field, whatever that loses. But without its stamps, a merge
//! cannot tell which sibling has changed the field. For a number that becomes a text:
//!
//! | the conversion | stored | written back | |
//! |--|--|--|--|
//! | is in the `T` of a `Latest<T>` | `{"$at":5,"$value":7}` | `{"$at":5,"$value":"7"}` | passes |
//! | makes a new `Latest` | `{"$at":5,"$value":7}` | `"7"` | is refused |

use super::{Comparison, ValueFault};
use crate::typed::format::item::{ByHash, Item, ROOT, field_place};
use crate::typed::merge::stored_form::has_own_stamps;

/// Fails if the reencoded form lacks stamps that the stored form has in a converted field.
pub(super) fn check(comparison: &Comparison<'_>) -> Result<(), ValueFault> {
    let Some(reencoded) = comparison.root.reencoded else { return Ok(()) };
    let reason = "convert the inner type of the `Latest`, `MergeSet` or `MergeMap`, with `#[serde(from)]` before that type. This \
                  conversion drops the stored stamps, so siblings would be merged wrongly";
    let (stored, written) = (values_by_key(comparison.root.stored), values_by_key(reencoded));
    // A converted field that is no longer written may have been renamed to any of the added ones.
    let added: Vec<_> = written.iter().filter(|(key, _)| !stored.contains_key(key)).map(|(_, &value)| value).collect();
    let fields = comparison.root.stored.entries();
    let mut converted = fields.filter(|field| comparison.replaced.contains(&field_place(ROOT, field.key)));
    let damaged = converted.find(|field| match written.get(&field.key.hash) {
        Some(&value) => lacks_stamps(value, field.value),
        None => !added.is_empty() && added.iter().all(|&value| lacks_stamps(value, field.value)),
    });
    // The whole value is a merging type if it is the member with `#[riak(value)]`.
    let is_root_damaged = has_own_stamps(comparison.root.stored) && !has_own_stamps(reencoded);
    let fault = || ValueFault { field: damaged.and_then(|field| field.key.text()), ..ValueFault::new(reason) };
    if damaged.is_some() || is_root_damaged { Err(fault()) } else { Ok(()) }
}

/// Reports whether `written` lacks stamps that `stored` has. Nested fields that it lacks as a whole do not count, because they are
/// undeclared, and a conversion may drop those.
fn lacks_stamps(written: Item<'_>, stored: Item<'_>) -> bool {
    let written_values = values_by_key(written);
    let mut pairs = stored.entries().filter_map(|field| Some((*written_values.get(&field.key.hash)?, field.value)));
    has_own_stamps(stored) && !has_own_stamps(written) || pairs.any(|(written, stored)| lacks_stamps(written, stored))
}

fn values_by_key(map: Item<'_>) -> ByHash<Item<'_>> {
    map.entries().map(|field| (field.key.hash, field.value)).collect()
}

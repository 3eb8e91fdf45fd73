//! [`refuse_fallbacks`]: refuses a write that would store `Other` for an unknown variant.
//!
//! A type with `#[serde(other)]` reads a stored `"Paid"` as its *fallback*, `Other`. An unchanged `Other` is written as
//! `"Paid"` again. But if the program copies or moves it, nothing shows that the new `Other` stands for `"Paid"`.
//!
//! If `{"a":"Paid","b":"Open"}` is stored:
//!
//! | the program | result | |
//! |--|--|--|
//! | overwrites `a` | `{"a":"Open","b":"Open"}` | accepted |
//! | copies `a` to `b` | `{"a":"Paid","b":"Other"}` | refused |
//! | swaps them | `{"a":"Open","b":"Other"}` | refused |
//!
//! A *leaf* is a stored scalar that the type writes as another one, or a set in which it does so. `tokens` yields the hash of each
//! scalar in an encoding, so that two encodings can be compared without parsing them.

use super::{Hashes, Item, Kind, Part, Patch, Problem, Scope, Slot, ValueFault, hash, hidden, tokens};

/// `root` has the whole new value, and the stored siblings. `result` has the bytes to write, which `patch` has built.
pub(super) fn refuse_fallbacks<'v>(root: &Slot<'v>, patch: &Patch<'v>, result: &[u8]) -> Result<(), ValueFault> {
    // An `Other` that the write adds may be a copy of any stored variant.
    let added = patch.added.iter().flat_map(|item| item.tokens());
    refuse_if_written(&root.sources, added, &patch.added)?;
    // A removed variant may have moved to any place, even to one in which `Other` was stored. If `["Paid","Held"]` loses its
    // first element, the new value is `["Other"]`, but the result is `["Held"]`. So the scalars are taken from the result.
    refuse_if_written(&patch.removed, tokens(root.new.notation(), result), &[root.new])
}

/// Fails if one of the stored `parts` contains an unknown variant that meets two conditions:
///
/// 1. The hash of its fallback is among the `written` ones.
/// 2. One of the new `items` has that fallback in a place that can hold the variant.
fn refuse_if_written<'v>(
    parts: &[Part<'v>],
    written: impl Iterator<Item = u64>,
    items: &[&'v Item<'v>],
) -> Result<(), ValueFault> {
    let leaves: Vec<_> = parts.iter().flat_map(|part| part.rewritten_leaves()).collect();
    // The usual case, in which `written` need not be computed.
    if leaves.is_empty() {
        return Ok(());
    }
    let written: Hashes = written.collect();
    // A list can have the same variant thousands of times, and each search of the items takes linear time.
    let mut checked = Hashes::default();
    for leaf in leaves {
        let fallbacks = possible_fallbacks(leaf);
        if !fallbacks.is_disjoint(&written)
            && let Some(variant) = unknown_variant_in(leaf)
            && checked.insert(hash((leaf.stored.hash, leaf.reencoded.map(|it| it.hash))))
            && items.iter().any(|item| may_stand_for(item, variant, &fallbacks))
        {
            return Err(Problem::VARIANT_REPLACED.at(variant));
        }
    }
    Ok(())
}

/// Returns `None` for another spelling, such as the alias `"open"` for `"Open"`, and for a field with `skip_deserializing`.
fn unknown_variant_in(leaf: Part<'_>) -> Option<Part<'_>> {
    if leaf.is_read_as_default() { None } else { hidden::find(leaf, Scope::All) }
}

/// Returns the hashes of the scalars that the type writes for `leaf`, although they are not stored there. For `"Paid"`, and for
/// the set `["Paid","Open"]`, that is `"Other"`.
fn possible_fallbacks(leaf: Part<'_>) -> Hashes {
    // The tokens include one for each container, which cannot be a fallback.
    let stored: Hashes = leaf.stored.tokens().chain([Kind::Array, Kind::Map].map(hash)).collect();
    leaf.reencoded.into_iter().flat_map(Item::tokens).filter(|token| !stored.contains(token)).collect()
}

/// Reports whether `new` is or contains one of the `fallbacks`, in a place that can hold the `variant`. The text `"Other"` in a
/// `String` does not count, nor does a counter of `0` if an enum of numbers has the fallback `0`.
fn may_stand_for<'v>(new: &'v Item<'v>, variant: Part<'v>, fallbacks: &Hashes) -> bool {
    if new.is_container() {
        return new.children().iter().any(|child| may_stand_for(child, variant, fallbacks));
    }
    // If the variant is in an opaque container, it cannot be tried in the place of a scalar.
    new.tokens().any(|token| fallbacks.contains(&token))
        && (variant.stored.is_container() || variant.prober.reads_as(variant.stored, new))
}

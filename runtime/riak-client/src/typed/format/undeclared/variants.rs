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

use super::{Changes, Hashes, Item, Kind, Part, Problem, Scope, Slot, ValueFault, hash, hidden, tokens};

/// `root` is the whole new value with its stored siblings, and `result` has the bytes to write, with these `changes`.
pub(super) fn refuse_fallbacks<'v>(root: &Slot<'v>, changes: &Changes<'v>, result: &[u8]) -> Result<(), ValueFault> {
    // A copy: any stored variant can be the origin of an `Other` that the write adds.
    refuse_if_written(&root.sources, &changes.added, changes.added.iter().flat_map(|item| item.tokens()))?;
    // A move: a removed variant can be the origin of any `Other`, even of one that was stored before.
    refuse_if_written(&changes.removed, &[root.new], tokens(root.new.notation(), result))
}

/// Fails if one of the `origins` contains an unknown variant that may have got into one of the new `targets`. `written` yields a
/// hash for each scalar that is written for the targets.
fn refuse_if_written<'v>(
    origins: &[Part<'v>],
    targets: &[&'v Item<'v>],
    written: impl Iterator<Item = u64>,
) -> Result<(), ValueFault> {
    let leaves: Vec<_> = origins.iter().flat_map(|part| part.rewritten_leaves()).collect();
    // The usual case, in which `written` need not be computed.
    if leaves.is_empty() {
        return Ok(());
    }
    let (written, mut checked): (Hashes, _) = (written.collect(), Hashes::default());
    for leaf in leaves {
        let mut fallbacks = possible_fallbacks(leaf);
        fallbacks.retain(|fallback| written.contains(fallback));
        // A field with `skip_deserializing` is read as its default, which is no variant.
        if fallbacks.is_empty() || leaf.is_read_as_default() {
            continue;
        }
        // The leaf may be only another spelling, such as the alias `"open"` for `"Open"`.
        let Some(variant) = hidden::find(leaf, Scope::All) else { continue };
        // A list can have the same variant thousands of times.
        let is_first = checked.insert(hash((leaf.stored.hash, leaf.reencoded.map(|it| it.hash))));
        if is_first && targets.iter().any(|target| may_stand_for(target, variant, &fallbacks)) {
            return Err(Problem::VARIANT_REPLACED.at(variant));
        }
    }
    Ok(())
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

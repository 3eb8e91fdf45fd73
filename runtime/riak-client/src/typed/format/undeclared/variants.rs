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

use super::{Changes, Hashes, Item, Kind, Part, Problem, Slot, ValueFault, hash, hidden, tokens};

/// `root` is the whole new value with its stored siblings, and `result` has the bytes to write, with these `changes`.
pub(super) fn refuse_fallbacks<'v>(root: &Slot<'v>, changes: &Changes<'v>, result: &[u8]) -> Result<(), ValueFault> {
    // A copy: the write adds the fallback of any stored variant.
    refuse_if_written(&root.sources, changes.added.iter().flat_map(|item| item.tokens()))?;
    // A move: the write removes a variant, and has its fallback anywhere. That fallback need not be an added one, because the
    // variant may have moved to a place in which `Other` was stored.
    refuse_if_written(&changes.removed, tokens(root.new.notation(), result))
}

/// Fails if `parts` contain an unknown variant whose fallback is `written`. `written` yields a hash for each scalar.
fn refuse_if_written(parts: &[Part<'_>], written: impl Iterator<Item = u64>) -> Result<(), ValueFault> {
    let candidates: Vec<_> = parts.iter().flat_map(|part| part.rewritten_leaves()).collect();
    // The usual case, in which `written` need not be computed.
    if candidates.is_empty() {
        return Ok(());
    }
    let written: Hashes = written.collect();
    for candidate in candidates {
        // A field with `skip_deserializing` is read as a default such as `0`, which a write may have for many reasons.
        if is_fallback_written(candidate, &written) && !candidate.is_read_as_default() {
            // This succeeds if the candidate is only another spelling, such as the alias `"open"` for `"Open"`.
            hidden::ensure_none(candidate, Problem::VARIANT_REPLACED)?;
        }
    }
    Ok(())
}

/// Reports whether the type reads `part` with a scalar that is not stored there, and that is `written`. For `"Paid"`, and for
/// the set `["Paid","Open"]`, that scalar is `"Other"`.
fn is_fallback_written(part: Part<'_>, written: &Hashes) -> bool {
    // The tokens include one for each container, which cannot be a fallback.
    let stored: Hashes = part.stored.tokens().chain([Kind::Array, Kind::Map].map(hash)).collect();
    part.reencoded
        .into_iter()
        .flat_map(Item::tokens)
        .any(|scalar| written.contains(&scalar) && !stored.contains(&scalar))
}

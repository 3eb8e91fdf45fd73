//! [`refuse_other`]: refuses a write that would store `Other` for an unknown variant.
//!
//! A type with `#[serde(other)]` reads a stored `"Paid"` as `Other`, and the program can copy that value anywhere. So this
//! check counts *tokens*, which are the hashes of the scalars, keys and containers of a value. If `["Paid","Open"]` is stored:
//!
//! | result | | because |
//! |--|--|--|
//! | `["Open","Paid"]` or `["Open"]` | accepted | it has no `Other` |
//! | `["Paid","Open","Other"]` | refused | it has `Other` more often than the stored value |
//! | `["Other"]` | refused, even if an `Other` was stored | it has `Other`, and the variant is removed |

use super::{ByHash, Kind, Part, Prober, Problem, ValueFault, hash, hidden, tokens};

/// How often a token occurs.
#[derive(Default)]
struct Counts {
    stored: usize,
    /// In what the type writes after reading the stored value.
    old: usize,
    result: usize,
}

/// Checks `result`, which is to replace `sibling`, and lacks the stored parts `removed`. A variant may be removed only if
/// `remaining` has no `Other`.
pub(super) fn refuse_other<'v>(
    prober: &Prober<'v>,
    sibling: Part<'v>,
    removed: &[Part<'v>],
    [result, remaining]: [&[u8]; 2],
) -> Result<(), ValueFault> {
    let refuse_in = |parts: &[Part<'v>], value, is_written: fn(&Counts) -> bool| {
        let added = added_tokens(sibling, value);
        // Usually no added token is written, which saves the search.
        let parts = if added.values().any(is_written) { parts } else { &[] };
        // A name is a token that the type writes for a part, but that the part does not store.
        let has_written_name = |part: &Part<'v>| {
            let is_name = |name| added.get(&name).is_some_and(is_written) && part.stored.tokens().all(|it| it != name);
            part.old.is_some_and(|old| !old.is_blank() && old.tokens().any(is_name))
        };
        let mut suspects = parts.iter().flat_map(|part| part.opaque_parts(prober)).filter(has_written_name);
        suspects.try_for_each(|part| hidden::refuse(prober, part, Problem::VARIANT_REPLACED))
    };
    refuse_in(removed, remaining, |counts| counts.result > 0)?;
    refuse_in(&[sibling], result, |counts| counts.result > counts.stored)
}

/// Returns the scalar tokens that the type writes more often than `sibling` stores them. Only these can be the name of a variant
/// such as `Other`.
fn added_tokens(sibling: Part<'_>, result: &[u8]) -> ByHash<Counts> {
    let mut counts = ByHash::<Counts>::default();
    let Some(old) = sibling.old.filter(|_| !sibling.is_written_back()) else { return counts };
    old.tokens().for_each(|token| counts.entry(token).or_default().old += 1);
    sibling.stored.tokens().for_each(|token| _ = counts.entry(token).and_modify(|it| it.stored += 1));
    let containers = [Kind::Array, Kind::Map].map(hash);
    counts.retain(|token, count| count.old > count.stored && !containers.contains(token));
    if !counts.is_empty() {
        tokens(old.notation(), result).for_each(|token| _ = counts.entry(token).and_modify(|it| it.result += 1));
    }
    counts
}

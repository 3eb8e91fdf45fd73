//! [`refuse_moved`] and [`refuse_copied`]: refuse a write that would store `Other` for an unknown variant.
//!
//! A type with `#[serde(other)]` reads a stored `"Paid"` as `Other`, and the program can copy that value anywhere. So these
//! checks count *tokens*, which are the hashes of the scalars, keys and containers of a value. If `["Paid","Open"]` is stored:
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
    /// In the stored value.
    stored: usize,
    /// In what the type writes after reading the stored value.
    old: usize,
    /// In the value that is checked.
    checked: usize,
}

/// Fails if one of the `removed` parts of `sibling` is an unknown variant, and the value that `remaining` encodes still has
/// an `Other`. The program may then have moved the variant.
pub(super) fn refuse_moved<'v>(
    prober: &Prober<'v>,
    sibling: Part<'v>,
    removed: &[Part<'v>],
    remaining: &[u8],
) -> Result<(), ValueFault> {
    if removed.is_empty() {
        return Ok(());
    }
    let mut names = possible_names(sibling, remaining);
    names.retain(|_, count| count.checked > 0);
    removed.iter().try_for_each(|&part| refuse_if_read_as(prober, part, &names))
}

/// Fails if `sibling` has an unknown variant, and `result` has `Other` more often than `sibling` stores it. The program may
/// then have copied the variant.
pub(super) fn refuse_copied<'v>(prober: &Prober<'v>, sibling: Part<'v>, result: &[u8]) -> Result<(), ValueFault> {
    let mut names = possible_names(sibling, result);
    names.retain(|_, count| count.checked > count.stored);
    refuse_if_read_as(prober, sibling, &names)
}

/// Fails if `whole` contains an unknown variant for which the type writes one of the `names`.
fn refuse_if_read_as<'v>(prober: &Prober<'v>, whole: Part<'v>, names: &ByHash<Counts>) -> Result<(), ValueFault> {
    // This is the usual case, and saves the search.
    if names.is_empty() {
        return Ok(());
    }
    for part in whole.opaque_parts(prober) {
        let is_new_name = |token| names.contains_key(&token) && part.stored.tokens().all(|stored| stored != token);
        if part.old.is_some_and(|old| !old.is_blank() && old.tokens().any(is_new_name)) {
            hidden::refuse(prober, part, Problem::VARIANT_REPLACED)?;
        }
    }
    Ok(())
}

/// Returns the scalar tokens that the type writes more often than `sibling` stores them. Only these can be the name of a variant
/// such as `Other`.
fn possible_names(sibling: Part<'_>, checked: &[u8]) -> ByHash<Counts> {
    let mut counts = ByHash::<Counts>::default();
    let Some(old) = sibling.old.filter(|_| !sibling.is_written_back()) else { return counts };
    old.tokens().for_each(|token| counts.entry(token).or_default().old += 1);
    sibling.stored.tokens().for_each(|token| _ = counts.entry(token).and_modify(|it| it.stored += 1));
    let containers = [Kind::Array, Kind::Map].map(hash);
    counts.retain(|token, count| count.old > count.stored && !containers.contains(token));
    if !counts.is_empty() {
        tokens(old.notation(), checked).for_each(|token| _ = counts.entry(token).and_modify(|it| it.checked += 1));
    }
    counts
}

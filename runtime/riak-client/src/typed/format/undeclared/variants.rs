//! [`refuse_fallbacks`]: refuses a write that would store `Other` for an unknown variant.
//!
//! A type with `#[serde(other)]` reads a stored `"Paid"` as its *fallback*, `Other`. An unchanged `Other` is written as
//! `"Paid"` again. But if the program copies or moves it, nothing shows that the new `Other` stands for `"Paid"`.
//!
//! | stored | the program | result | |
//! |--|--|--|--|
//! | `{"a":"Paid","b":"Open"}` | overwrites `a` | `{"a":"Open","b":"Open"}` | accepted |
//! | `{"a":"Paid","b":"Open"}` | copies `a` to `b` | `{"a":"Paid","b":"Other"}` | refused by [`find_copied`] |
//! | `{"a":"Paid","b":"Other"}` | moves `a` to `b` | `{"b":"Other"}` | refused by [`find_moved`] |
//! | `{"a":"Paid","b":"Held"}` | removes `a` | `{"b":"Held"}` | accepted |
//!
//! A copy leaves the variant where it is, so that search looks at all stored variants, but only at the fallbacks that are added. A
//! move can end at a place that seems unchanged, like `b` in the third row. So that search looks at all fallbacks, but only at the
//! variants that are removed.

use super::fallback::find_replaced_variant;
use super::introduced::introduced_tokens;
use super::{Item, Part, Patch, Prober, Problem, Slot, ValueFault, tokens};

/// `root` has the whole new value, and the stored values that it replaces. `result` has the bytes that `patch` has built.
pub(super) fn refuse_fallbacks<'v>(
    prober: &'v Prober<'v>,
    root: &Slot<'v>,
    patch: &Patch<'v>,
    result: &[u8],
) -> Result<(), ValueFault> {
    let variant = find_copied(prober, &root.sources, &patch.added)
        .or_else(|| find_moved(prober, &patch.removed, root.new, result));
    variant.map_or(Ok(()), |variant| Err(Problem::VARIANT_REPLACED.at(variant)))
}

/// Returns an unknown variant, anywhere in the `stored` values, whose fallback is in one of the `added` items.
fn find_copied<'v>(prober: &'v Prober<'v>, stored: &[Part<'v>], added: &[&'v Item<'v>]) -> Option<Part<'v>> {
    find_replaced_variant(prober, stored, added, &introduced_tokens(stored))
}

/// Returns an unknown variant in the `removed` parts whose fallback is anywhere in the `new` value.
fn find_moved<'v>(prober: &'v Prober<'v>, removed: &[Part<'v>], new: &'v Item<'v>, result: &[u8]) -> Option<Part<'v>> {
    // The hashes of the scalars that the type writes in place of removed ones, such as that of `"Other"`.
    let introduced = introduced_tokens(removed);
    if introduced.is_empty() {
        return None;
    }
    // In the last row of the table, `new` is `{"b":"Other"}`. That is accepted, because the result has no `"Other"`.
    let in_result = tokens(new.notation(), result).filter(|token| introduced.contains(token)).collect();
    find_replaced_variant(prober, removed, &[new], &in_result)
}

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
//! A *token* is the hash of a scalar. The *suspect* tokens are those that the type writes in place of other stored ones, as it
//! does with `"Other"`. Only they can be fallbacks.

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
    let suspects = introduced_tokens(removed);
    if suspects.is_empty() {
        return None;
    }
    // In the last row of the table, `new` is `{"b":"Other"}`, but the result is `{"b":"Held"}`. A fallback that is not stored
    // does no harm.
    let suspects_in_result = tokens(new.notation(), result).filter(|token| suspects.contains(token)).collect();
    find_replaced_variant(prober, removed, &[new], &suspects_in_result)
}

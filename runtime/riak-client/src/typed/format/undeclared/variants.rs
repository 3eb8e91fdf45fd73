//! [`refuse_fallbacks`]: refuses a write that would store `Other` for an unknown variant.
//!
//! A type with `#[serde(other)]` reads each undeclared variant, here `"Paid"` and `"Held"`, as its *fallback*, `Other`.
//! An unchanged `Other` is written as the stored variant again. But if the program copies or moves it, nothing shows
//! what the new `Other` stands for.
//!
//! | stored | the program | new value | result | |
//! |--|--|--|--|--|
//! | `{"a":"Paid"}` | overwrites `a` | `{"a":"Open"}` | `{"a":"Open"}` | accepted |
//! | `{"a":"Paid"}` | copies `a` to `b` | `{"a":"Other","b":"Other"}` | `{"a":"Paid","b":"Other"}` | refused by [`find_copied`] |
//! | `{"a":"Paid","b":"Other"}` | moves `a` to `b` | `{"b":"Other"}` | `{"b":"Other"}` | refused by [`find_moved`] |
//! | `{"a":"Paid","b":"Held"}` | removes `a` | `{"b":"Other"}` | `{"b":"Held"}` | accepted |

use super::fallback::find_replaced_variant;
use super::introduced::introduced_tokens;
use super::{Item, Part, Patch, Prober, Problem, Slot, ValueFault, tokens};

/// `root` has the whole new value, and the stored values that it replaces. `result` has the bytes that `patch` has
/// built.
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

/// Returns an unknown variant whose fallback is in one of the `added` items. A copy leaves the variant in its place, so
/// all of the `stored` values are searched.
fn find_copied<'v>(prober: &'v Prober<'v>, stored: &[Part<'v>], added: &[&'v Item<'v>]) -> Option<Part<'v>> {
    find_replaced_variant(prober, stored, added, &introduced_tokens(stored))
}

/// Returns an unknown variant in the `removed` parts whose fallback is in the `result`. If the program moves it to a
/// field that stores `"Other"` already, that field seems unchanged. So all of the `new` value is searched, and not only
/// the added items.
fn find_moved<'v>(prober: &'v Prober<'v>, removed: &[Part<'v>], new: &'v Item<'v>, result: &[u8]) -> Option<Part<'v>> {
    // The hashes of the scalars that the type writes in place of removed ones, such as that of `"Other"`.
    let introduced = introduced_tokens(removed);
    if introduced.is_empty() {
        return None;
    }
    // An `"Other"` in `new` is harmless if the result has the stored `"Held"` in its place.
    let in_result = tokens(new.notation(), result).filter(|token| introduced.contains(token)).collect();
    find_replaced_variant(prober, removed, &[new], &in_result)
}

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
//! Both searches match an [`UnknownVariant`] in the stored value with a [`Fallback`] in the new one. Finding either is slow. So each
//! search begins on the side that is usually small, and limits the other side to the *tokens* that it has found. A token is the
//! hash of a scalar, such as `"Other"`.

use super::fallback::{Fallback, UnknownVariant};
use super::introduced::introduced_tokens;
use super::{Hashes, Item, Part, Patch, Prober, Problem, Slot, ValueFault, tokens};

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
    let fallbacks = Fallback::find_all(prober, added, &introduced_tokens(stored));
    let added_tokens = fallbacks.iter().map(|fallback| fallback.token).collect();
    first_replaced(&UnknownVariant::find_all(stored, &added_tokens), &fallbacks)
}

/// Returns an unknown variant in the `removed` parts whose fallback is anywhere in the `new` value.
fn find_moved<'v>(prober: &'v Prober<'v>, removed: &[Part<'v>], new: &'v Item<'v>, result: &[u8]) -> Option<Part<'v>> {
    let introduced = introduced_tokens(removed);
    if introduced.is_empty() {
        return None;
    }
    // In the last row of the table, `new` is `{"b":"Other"}`. That fallback is harmless, because the result lacks it.
    let result_tokens: Hashes = tokens(new.notation(), result).filter(|token| introduced.contains(token)).collect();
    let variants = UnknownVariant::find_all(removed, &result_tokens);
    let fallback_tokens = variants.iter().flat_map(|variant| &variant.fallback_tokens).copied().collect();
    first_replaced(&variants, &Fallback::find_all(prober, &[new], &fallback_tokens))
}

/// Returns the first of the `variants` for which one of the `fallbacks` may stand.
fn first_replaced<'v>(variants: &[UnknownVariant<'v>], fallbacks: &[Fallback<'v>]) -> Option<Part<'v>> {
    let replaced = variants.iter().find(|variant| fallbacks.iter().any(|fallback| fallback.may_stand_for(variant)));
    replaced.map(|variant| variant.part)
}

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

use std::cell::LazyCell;

use super::{Hashes, Item, Kind, Part, Patch, Problem, Scope, Slot, ValueFault, hash, hidden, tokens};

/// `root` has the whole new value, and the stored values that it replaces. `result` has the bytes that `patch` has built.
pub(super) fn refuse_fallbacks<'v>(root: &Slot<'v>, patch: &Patch<'v>, result: &[u8]) -> Result<(), ValueFault> {
    let variant = find_copied(&root.sources, &patch.added).or_else(|| find_moved(&patch.removed, root.new, result));
    variant.map_or(Ok(()), |variant| Err(Problem::VARIANT_REPLACED.at(variant.part)))
}

/// Returns a `stored` variant of which one of the `added` items may be a copy.
fn find_copied<'v>(stored: &[Part<'v>], added: &[&'v Item<'v>]) -> Option<UnknownVariant<'v>> {
    let added_scalars = added.iter().flat_map(|item| item.tokens());
    variants_with_fallback_among(added_scalars, stored).find(|it| added.iter().any(|item| it.may_be_in(item)))
}

/// Returns a `removed` variant that may be at any other place of the `new` value.
fn find_moved<'v>(removed: &[Part<'v>], new: &'v Item<'v>, result: &[u8]) -> Option<UnknownVariant<'v>> {
    // A fallback in `new` is harmless if the result lacks it. If `{"a":"Paid","b":"Held"}` loses `a`, the new value is
    // `{"b":"Other"}`, but the result is `{"b":"Held"}`.
    let written_scalars = tokens(new.notation(), result);
    variants_with_fallback_among(written_scalars, removed).find(|it| it.may_be_in(new))
}

/// Yields the unknown variants in the stored `parts` whose fallback has one of the hashes in `scalars`.
fn variants_with_fallback_among<'v>(
    scalars: impl Iterator<Item = u64>,
    parts: &[Part<'v>],
) -> impl Iterator<Item = UnknownVariant<'v>> {
    // Lazy, because the type usually rewrites nothing.
    let scalars = LazyCell::new(|| scalars.collect::<Hashes>());
    let mut yielded = Hashes::default();
    parts.iter().flat_map(|part| part.rewritten_leaves()).filter_map(move |rewritten| {
        let fallbacks = introduced_scalars(rewritten);
        // A field with `skip_deserializing` is rewritten too, but the program never sees its value, and so cannot copy it.
        if fallbacks.is_disjoint(&scalars) || rewritten.is_read_as_default() {
            return None;
        }
        // Another spelling, such as the alias `"open"` for `"Open"`, is no hidden data.
        let part = hidden::find(rewritten, Scope::All)?;
        // A list can have the same variant thousands of times, and the caller searches a whole value for each.
        let is_first = yielded.insert(hash((rewritten.stored.hash, rewritten.reencoded.map(|it| it.hash))));
        is_first.then_some(UnknownVariant { part, fallbacks })
    })
}

/// Returns the hashes of the scalars that the type writes for `part`, although they are not stored there. For `"Paid"`, and for
/// the set `["Paid","Open"]`, that is `"Other"`.
fn introduced_scalars(part: Part<'_>) -> Hashes {
    // `tokens` yields a hash for each scalar and for each container, but a container cannot be a fallback.
    let excluded: Hashes = part.stored.tokens().chain([Kind::Array, Kind::Map].map(hash)).collect();
    part.reencoded.into_iter().flat_map(Item::tokens).filter(|token| !excluded.contains(token)).collect()
}

struct UnknownVariant<'v> {
    /// The stored `"Paid"`.
    part: Part<'v>,
    /// The hash of `"Other"`. For a variant in a set, also the hashes of what the type writes for other rewritten elements.
    fallbacks: Hashes,
}

impl<'v> UnknownVariant<'v> {
    /// Reports whether `new` is or contains the fallback, in a place that can hold this variant. The text `"Other"` in a `String`
    /// does not count, nor does a counter of `0` if an enum of numbers has the fallback `0`.
    fn may_be_in(&self, new: &'v Item<'v>) -> bool {
        if new.is_container() {
            return new.children().iter().any(|child| self.may_be_in(child));
        }
        let Part { prober, stored, .. } = self.part;
        let is_fallback = new.tokens().any(|token| self.fallbacks.contains(&token));
        // A variant in a container cannot be tried in the place of a scalar, so it is assumed to fit there.
        is_fallback && (stored.is_container() || prober.reads_as(stored, new))
    }
}

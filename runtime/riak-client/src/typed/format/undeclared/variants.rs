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
//! Scalars are compared by their *tokens*: the hashes that [`tokens`] yields for an encoding, without parsing it into items.

use std::cell::LazyCell;

use super::{Hashes, Item, Kind, Part, Patch, Problem, Scope, Slot, ValueFault, hash, hidden, tokens};

/// `root` has the whole new value, and the stored values that it replaces. `result` has the bytes that `patch` has built.
pub(super) fn refuse_fallbacks<'v>(root: &Slot<'v>, patch: &Patch<'v>, result: &[u8]) -> Result<(), ValueFault> {
    let variant = find_copied(&root.sources, &patch.added).or_else(|| find_moved(&patch.removed, root.new, result));
    variant.map_or(Ok(()), |variant| Err(Problem::VARIANT_REPLACED.at(variant.part)))
}

/// Returns a `stored` variant of which one of the `added` items may be a copy. The fallbacks in other new items stand for
/// the variants that are stored in their places.
fn find_copied<'v>(stored: &[Part<'v>], added: &[&'v Item<'v>]) -> Option<UnknownVariant<'v>> {
    let added_tokens = added.iter().flat_map(|item| item.tokens());
    variants_with_fallback_among(added_tokens, stored).find(|it| added.iter().any(|item| it.may_be_in(item)))
}

/// Returns a `removed` variant that may have moved. It may be at any place of the `new` value, even at one in which `"Other"`
/// was stored before, and which therefore does not count as added.
fn find_moved<'v>(removed: &[Part<'v>], new: &'v Item<'v>, result: &[u8]) -> Option<UnknownVariant<'v>> {
    // A fallback in `new` is harmless if the result lacks it. If `{"a":"Paid","b":"Held"}` loses `a`, the new value is
    // `{"b":"Other"}`, but the result is `{"b":"Held"}`.
    let written_tokens = tokens(new.notation(), result);
    variants_with_fallback_among(written_tokens, removed).find(|it| it.may_be_in(new))
}

/// Yields the unknown variants in the stored `parts` whose fallback is among the `tokens`. Equal variants are yielded once,
/// because a list can have thousands of them, and the caller searches a whole value for each.
fn variants_with_fallback_among<'v>(
    tokens: impl Iterator<Item = u64>,
    parts: &[Part<'v>],
) -> impl Iterator<Item = UnknownVariant<'v>> {
    // Lazy, because there usually is no candidate.
    let tokens = LazyCell::new(|| tokens.collect::<Hashes>());
    let mut yielded = Hashes::default();
    // A variant is among the parts that the type writes as something else than is stored.
    let candidates = parts.iter().flat_map(|part| part.rewritten_leaves());
    candidates.filter_map(move |candidate| {
        let variant = UnknownVariant::find(candidate, &tokens)?;
        yielded.insert(hash((candidate.stored.hash, candidate.reencoded.map(|it| it.hash)))).then_some(variant)
    })
}

/// Returns the tokens of the scalars that the type writes for `part`, although they are not stored there. For `"Paid"`, and for
/// the set `["Paid","Open"]`, that is `"Other"`.
fn introduced_scalars(part: Part<'_>) -> Hashes {
    // `tokens` yields a hash for each scalar and for each container, but a container cannot be a fallback.
    let excluded: Hashes = part.stored.tokens().chain([Kind::Array, Kind::Map].map(hash)).collect();
    part.reencoded.into_iter().flat_map(Item::tokens).filter(|token| !excluded.contains(token)).collect()
}

struct UnknownVariant<'v> {
    /// The stored `"Paid"`.
    part: Part<'v>,
    /// The token of `"Other"`. For a variant in a set, also the tokens of the elements that the type spells differently.
    fallbacks: Hashes,
}

impl<'v> UnknownVariant<'v> {
    /// Returns the variant that the stored `candidate` is or contains, if its fallback is among the `tokens`.
    fn find(candidate: Part<'v>, tokens: &Hashes) -> Option<Self> {
        let fallbacks = introduced_scalars(candidate);
        // The program never sees the stored value of a field with `skip_deserializing`, and so cannot copy it.
        if fallbacks.is_disjoint(tokens) || candidate.is_read_as_default() {
            return None;
        }
        // This finds nothing for another spelling, such as the alias `"open"` for `"Open"`.
        Some(Self { part: hidden::find(candidate, Scope::All)?, fallbacks })
    }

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

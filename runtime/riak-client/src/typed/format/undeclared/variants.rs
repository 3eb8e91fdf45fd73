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

use super::introduced::introduced_tokens;
use super::{
    Entry, Hashes, Item, Kind, Part, Patch, Prober, Problem, Scope, Slot, ValueFault, hash, hidden, probe, tokens,
};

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

/// Returns an unknown variant in the `stored` values whose fallback is in one of the `added` items. The fallbacks in other new
/// items stand for the variants that are stored in their places.
fn find_copied<'v>(prober: &'v Prober<'v>, stored: &[Part<'v>], added: &[&'v Item<'v>]) -> Option<Part<'v>> {
    // The added items are usually few and the stored values large, so the search begins with the former.
    let fallbacks = fallbacks_in(prober, added, &introduced_tokens(stored));
    let variants = unknown_variants(stored, &fallbacks.iter().map(|it| token_of(it.stored)).collect());
    find_replaced(&variants, &fallbacks)
}

/// Returns an unknown variant in the `removed` parts whose fallback is anywhere in the `new` value. That includes a place in
/// which `"Other"` was stored before, and which therefore does not count as added.
fn find_moved<'v>(prober: &'v Prober<'v>, removed: &[Part<'v>], new: &'v Item<'v>, result: &[u8]) -> Option<Part<'v>> {
    let introduced = introduced_tokens(removed);
    if introduced.is_empty() {
        return None;
    }
    // A fallback in `new` is harmless if the result lacks it. If `{"a":"Paid","b":"Held"}` loses `a`, the new value is
    // `{"b":"Other"}`, but the result is `{"b":"Held"}`.
    let in_result = tokens(new.notation(), result).filter(|token| introduced.contains(token)).collect();
    let variants = unknown_variants(removed, &in_result);
    let candidates = variants.iter().flat_map(|variant| &variant.written_as).copied().collect();
    find_replaced(&variants, &fallbacks_in(prober, &[new], &candidates))
}

struct UnknownVariant<'v> {
    /// The stored `"Paid"`.
    part: Part<'v>,
    /// The token of `"Other"`. For a variant in a set, also the tokens of the elements that the type spells differently.
    written_as: Hashes,
}

/// Returns the unknown variants in the stored `parts` for which the type writes one of the `wanted` tokens. Equal variants are
/// returned once, because a list can have thousands of them.
fn unknown_variants<'v>(parts: &[Part<'v>], wanted: &Hashes) -> Vec<UnknownVariant<'v>> {
    let (mut variants, mut found) = (Vec::new(), Hashes::default());
    for leaf in parts.iter().filter(|_| !wanted.is_empty()).flat_map(|part| part.rewritten_leaves()) {
        let written_as: Hashes = introduced_tokens(&[leaf]).intersection(wanted).copied().collect();
        // The program never sees the stored value of a field with `skip_deserializing`, and so cannot copy it.
        if written_as.is_empty() || leaf.is_read_as_default() {
            continue;
        }
        // Another spelling, such as the alias `"open"` for `"Open"`, is no hidden data.
        if let Some(part) = hidden::find(leaf, Scope::All)
            && found.insert(hash((leaf.stored.hash, leaf.reencoded.map(|it| it.hash))))
        {
            variants.push(UnknownVariant { part, written_as });
        }
    }
    variants
}

/// Returns the scalars in the `new` items that have one of the `candidate` tokens, and that the type writes for any unknown value.
/// The text `"Other"` in a `String` is no such scalar, nor is a counter of `0`.
fn fallbacks_in<'v>(prober: &'v Prober<'v>, new: &[&'v Item<'v>], candidates: &Hashes) -> Vec<Part<'v>> {
    let has_candidate = |item: &Item<'_>| !candidates.is_empty() && item.tokens().any(|it| candidates.contains(&it));
    let (mut fallbacks, mut pending) = (Vec::new(), new.to_vec());
    while let Some(item) = pending.pop() {
        let part = Part::written(prober, item);
        match item.kind {
            _ if !has_candidate(item) => {}
            Kind::Array => pending.extend(item.children()),
            Kind::Map => {
                pending.extend(item.entries().map(|entry| entry.value));
                // Another key in place of that of a default has no effect either, but that key is no fallback.
                let is_default = |entry: &Entry<'v>| probe::is_default(Part::written(prober, entry.value));
                pending.extend(item.entries().filter(|it| has_candidate(it.key) && !is_default(it)).map(|it| it.key));
            }
            Kind::Null | Kind::Scalar => fallbacks.extend(probe::is_ignored(part).then_some(part)),
        }
    }
    fallbacks
}

/// Returns the first of the `variants` for which one of the new `fallbacks` may stand.
fn find_replaced<'v>(variants: &[UnknownVariant<'v>], fallbacks: &[Part<'v>]) -> Option<Part<'v>> {
    let stands_for = |fallback: Part<'v>, UnknownVariant { part, written_as }: &UnknownVariant<'v>| {
        // A variant in a container cannot be tried in the place of a scalar, so it is assumed to fit there.
        written_as.contains(&token_of(fallback.stored))
            && (part.stored.is_container() || probe::is_read_like(fallback, part.stored))
    };
    let replaced = variants.iter().find(|variant| fallbacks.iter().any(|&fallback| stands_for(fallback, variant)));
    replaced.map(|variant| variant.part)
}

fn token_of(scalar: &Item<'_>) -> u64 {
    scalar.tokens().next().unwrap_or(scalar.hash)
}

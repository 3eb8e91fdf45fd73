//! [`UnknownVariant`] and [`Fallback`]: a stored variant that the program's type does not declare, and what it writes for one.
//!
//! A type with `#[serde(other)]` reads the unknown variant `"Paid"`, and writes the fallback `"Other"`. Both are recognized by a
//! *probe*: the type reads another text in their place, and still writes `"Other"`.
//!
//! A probe is slow, so each search gets the *tokens* of the fallbacks that matter. A token is the hash of a scalar.

use super::introduced::introduced_tokens;
use super::{Hashes, Item, Part, Prober, Scope, hash, hidden, probe};

/// A probe of a candidate can decode the whole new value. With more candidates than this, a search of the stored value is faster.
const MAX_EARLY_PROBES: usize = 8;

pub(super) struct UnknownVariant<'v> {
    /// The stored `"Paid"`, or the set that has it.
    stored: &'v Item<'v>,
    /// What a refusal names: the variant, or the first hidden data of the set.
    pub(super) part: Part<'v>,
    /// The token of `"Other"`. For a variant in a set, also the tokens of the elements that the type spells differently.
    pub(super) fallback_tokens: Hashes,
}

/// An `"Other"` in the new value.
pub(super) struct Fallback<'v> {
    part: Part<'v>,
    pub(super) token: u64,
}

impl<'v> UnknownVariant<'v> {
    /// Returns the unknown variants in the `stored` parts whose fallback has one of the `tokens`. Equal variants are returned
    /// once, because a list can have thousands of them.
    pub(super) fn find_all(stored: &[Part<'v>], tokens: &Hashes) -> Vec<Self> {
        if tokens.is_empty() {
            return Vec::new();
        }
        let (mut variants, mut seen) = (Vec::new(), Hashes::default());
        for leaf in stored.iter().flat_map(|part| part.rewritten_leaves()) {
            let stored_and_written = hash((leaf.stored.hash, leaf.reencoded.map(|it| it.hash)));
            variants.extend(Self::in_leaf(leaf, tokens).filter(|_| seen.insert(stored_and_written)));
        }
        variants
    }

    /// `leaf` is a stored scalar or set that the type writes as something else.
    fn in_leaf(leaf: Part<'v>, tokens: &Hashes) -> Option<Self> {
        let fallback_tokens: Hashes = introduced_tokens(&[leaf]).intersection(tokens).copied().collect();
        // The program never sees the stored value of a field with `skip_deserializing`, and so cannot copy it.
        if fallback_tokens.is_empty() || leaf.is_read_as_default() {
            return None;
        }
        // This finds nothing for another spelling, such as the alias `"open"` for `"Open"`.
        let part = hidden::find(leaf, Scope::All)?;
        Some(Self { stored: leaf.stored, part, fallback_tokens })
    }
}

impl<'v> Fallback<'v> {
    /// Returns the scalars and keys, at any depth of the `new` items, that have one of the `tokens` and may be fallbacks.
    pub(super) fn find_all(prober: &'v Prober<'v>, new: &[&'v Item<'v>], tokens: &Hashes) -> Vec<Self> {
        if tokens.is_empty() {
            return Vec::new();
        }
        let (mut fallbacks, mut pending) = (Vec::new(), new.to_vec());
        while let Some(item) = pending.pop() {
            // `Item::tokens` yields the token of a scalar, or those of all scalars in a container.
            match item.tokens().find(|token| tokens.contains(token)) {
                None => {}
                Some(_) if item.is_container() => pending.extend(item.children()),
                Some(token) => fallbacks.push(Self { part: Part::written(prober, item), token }),
            }
        }
        // A few probes can save the caller a search of the stored value. The text `"Other"` in a `String` is no fallback.
        if fallbacks.len() <= MAX_EARLY_PROBES {
            fallbacks.retain(|fallback| probe::is_ignored(fallback.part));
        }
        fallbacks
    }

    /// Reports whether the type would read the stored `variant` in this place, and write this fallback for it.
    pub(super) fn may_stand_for(&self, variant: &UnknownVariant<'v>) -> bool {
        // A variant in a container cannot be tried in the place of a scalar, so any other value is tried.
        let fits = || match variant.stored {
            stored if stored.is_container() => probe::is_ignored(self.part),
            stored => probe::is_read_like(self.part, stored),
        };
        variant.fallback_tokens.contains(&self.token) && fits()
    }
}

//! [`UnknownVariant`] and [`Fallback`]: a stored variant that the program's type does not declare, and what it writes for one.
//!
//! A type with `#[serde(other)]` reads the unknown variant `"Paid"`, and writes the fallback `"Other"`. Both are recognized by a
//! *probe*: the type reads another text in their place, and still writes `"Other"`.
//!
//! A probe is slow, so each search gets the *tokens* of the fallbacks that matter. A token is the hash of a scalar.

use super::introduced::introduced_tokens;
use super::{Entry, Hashes, Item, Kind, Part, Prober, Scope, hash, hidden, probe};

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
    /// Returns the fallbacks, at any depth of the `new` items, that have one of the `tokens`. The text `"Other"` in a `String`
    /// is no fallback.
    pub(super) fn find_all(prober: &'v Prober<'v>, new: &[&'v Item<'v>], tokens: &Hashes) -> Vec<Self> {
        if tokens.is_empty() {
            return Vec::new();
        }
        let first_token = |item: &Item<'_>| item.tokens().find(|token| tokens.contains(token));
        // A fallback can be a key, as in `{"Other":1}`. The key of a struct's default, as in `{"count":0}`, would pass the probe too:
        // with another key in its place, the type fills in `"count":0` again.
        let may_be_fallback_key = |entry: &Entry<'v>| {
            first_token(entry.key).is_some() && !probe::is_default(Part::written(prober, entry.value))
        };
        let (mut fallbacks, mut pending) = (Vec::new(), new.to_vec());
        while let Some(item) = pending.pop() {
            let Some(token) = first_token(item) else { continue };
            let part = Part::written(prober, item);
            match item.kind {
                Kind::Array => pending.extend(item.children()),
                Kind::Map => {
                    pending.extend(item.entries().map(|entry| entry.value));
                    pending.extend(item.entries().filter(may_be_fallback_key).map(|entry| entry.key));
                }
                Kind::Null | Kind::Scalar if probe::is_ignored(part) => fallbacks.push(Self { part, token }),
                Kind::Null | Kind::Scalar => {}
            }
        }
        fallbacks
    }

    /// Reports whether the type would read the stored `variant` in this place, and write this fallback for it.
    pub(super) fn may_stand_for(&self, variant: &UnknownVariant<'v>) -> bool {
        let stored = variant.stored;
        // A variant in a container cannot be tried in the place of a scalar, so it is assumed to fit there.
        variant.fallback_tokens.contains(&self.token)
            && (stored.is_container() || probe::is_read_like(self.part, stored))
    }
}

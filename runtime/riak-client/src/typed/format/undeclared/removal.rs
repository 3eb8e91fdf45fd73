//! [`check`]: refuses a write that seems to remove hidden data, but may have edited or moved the part that holds it.
//!
//! Encodings do not tell a removal and an addition from a move. So a removal is certain only if the new form has no
//! *destination*: a nested struct or a list element that no sibling has in that place.

use std::collections::BTreeSet;

use super::change::{fingerprint, is_edited, is_unchanged};
use super::hidden::{self, Scope};
use super::part::Part;
use super::probe::Prober;
use super::refusal::{Problem, Refusal};
use crate::typed::format::item::{ByHash, Hashes, Item, Kind, tokens};

/// Checks a `result` that was built from `siblings` and `new`, and lacks the stored parts `removed`.
pub(super) fn check<'v>(
    prober: &Prober<'v>,
    siblings: &[Part<'v>],
    new: &'v Item<'v>,
    removed: &[Part<'v>],
    result: &[u8],
) -> Result<(), Refusal> {
    let find = |&part: &Part<'v>| hidden::find(prober, part, Scope::WithoutVariants);
    if let Some(hidden) = removed.iter().find_map(find) {
        let olds = removed.iter().filter_map(|part| part.old);
        let (addresses, tokens) = (olds.clone().map(Item::address).collect(), olds.flat_map(Item::tokens).collect());
        let is_scalar = removed.iter().any(|it| it.old.is_some_and(|old| !old.is_container()) && find(it).is_some());
        let search = Search { prober, new, addresses, tokens, is_scalar };
        if search.has_destination(new, &siblings.iter().filter_map(|sibling| sibling.old).collect::<Vec<_>>()) {
            return Err(Refusal::new(prober, hidden, Problem::MaybeMoved));
        }
    }
    let variant = siblings.iter().find_map(|&sibling| written_variant(prober, sibling, removed, result));
    variant.map_or(Ok(()), |variant| Err(Refusal::new(prober, variant, Problem::VariantReplaced)))
}

/// How often each form has a token.
#[derive(Default)]
struct Counts {
    stored: usize,
    old: usize,
    result: usize,
}

/// Returns an unknown variant of `sibling` whose name, such as `Other`, the result would store: either the variant is
/// removed and the result has that name, or the result has the name more often than the stored form has.
fn written_variant<'v>(
    prober: &Prober<'v>,
    sibling: Part<'v>,
    removed: &[Part<'v>],
    result: &[u8],
) -> Option<&'v Item<'v>> {
    let (old, mut counts) = (sibling.old.filter(|_| !sibling.is_written_back())?, ByHash::<Counts>::default());
    old.tokens().for_each(|token| counts.entry(token).or_default().old += 1);
    sibling.stored.tokens().for_each(|token| _ = counts.entry(token).and_modify(|it| it.stored += 1));
    // Only a token that the type has added can be such a name. Usually there is none, which saves the search.
    counts.retain(|_, count| count.old > count.stored);
    if counts.is_empty() {
        return None;
    }
    tokens(old.notation(), result).for_each(|token| _ = counts.entry(token).and_modify(|it| it.result += 1));
    let find = |parts: &[Part<'v>], is_written: fn(&Counts) -> bool| {
        let is_variant = |stored, name: &'v Item<'v>| {
            counts.get(&name.hash).is_some_and(is_written)
                && !name.is_blank()
                && prober.is_unknown_variant(stored, Some(name))
        };
        counts.values().any(is_written).then(|| hidden::find_scalar(prober, parts, &is_variant))?
    };
    find(removed, |count| count.result > 0).or_else(|| find(&[sibling], |count| count.result > count.stored))
}

/// The search for a destination of the removed parts.
struct Search<'s, 'v> {
    prober: &'s Prober<'v>,
    new: &'v Item<'v>,
    /// The addresses of the old forms of the removed parts.
    addresses: BTreeSet<usize>,
    /// The keys and scalars in these old forms.
    tokens: Hashes,
    /// Whether the type reads a removed part with hidden data as a scalar. Otherwise, no scalar is a destination.
    is_scalar: bool,
}

impl<'v> Search<'_, 'v> {
    /// `olds` are the items that the old forms of the siblings have in the place of `new`.
    fn has_destination(&self, new: &'v Item<'v>, olds: &[&'v Item<'v>]) -> bool {
        let prober = self.prober;
        if !new.is_container() || olds.iter().any(|old| is_unchanged(prober, old, new)) {
            return false;
        }
        if new.kind == Kind::Array {
            let count = |array: &'v Item<'v>| {
                let mut counts = ByHash::<usize>::default();
                let elements = array.children().iter().filter(|element| self.is_scalar || element.is_container());
                elements.for_each(|element| *counts.entry(fingerprint(prober, element)).or_default() += 1);
                counts
            };
            let olds: Vec<_> = olds.iter().copied().filter(|old| old.kind == Kind::Array).map(count).collect();
            return count(new).iter().any(|(element, count)| olds.iter().all(|old| old.get(element) < Some(count)));
        }
        let is_nested_struct = new.address() != self.new.address() && !prober.is_collection(new);
        if is_nested_struct && self.is_destination(new, olds) {
            return true;
        }
        let olds: Vec<_> = olds.iter().map(|old| old.entries_by_key()).collect();
        new.entries().any(|entry| {
            let olds: Vec<_> = olds.iter().filter_map(|old| Some(old.get(&entry.key.hash)?.value)).collect();
            self.has_destination(entry.value, &olds)
        })
    }

    /// A struct in which only collections have changed is no destination if it contained a removed part, or if it has no
    /// field name in common with one.
    fn is_destination(&self, new: &'v Item<'v>, olds: &[&'v Item<'v>]) -> bool {
        let has_removal = olds.iter().any(|old| self.addresses.range(old.addresses()).next().is_some());
        olds.iter().all(|&old| is_edited(self.prober, Some(old), Some(new)))
            || (!has_removal && new.entries().any(|entry| self.tokens.contains(&entry.key.hash)))
    }
}

//! Decides whether a part of the old form is unchanged in the new form.
//!
//! Bytes do not tell, because two equal `HashSet`s can have different orders. `[1,2]` and `[2,1]` are equal if a probe
//! shows that the type reads the array as a set, and differ if it is a list or a tuple.

use std::collections::VecDeque;

use super::stored::Stored;
use crate::typed::format::item::{ByHash, Item, Kind, Pairs, hash};
use crate::typed::format::probe::{Question, Recode, TooManyProbes};

/// The maximum number of candidates that an element is compared with, among those that differ from it only in the order of
/// their arrays. The limit keeps the time linear.
pub(super) const MAX_CANDIDATES: usize = 32;

/// Reports whether two values that the type has written are equal, apart from the order of maps and sets. False if probes
/// cannot tell.
pub(super) fn are_equal(one: &Item<'_>, other: &Item<'_>, recode: Recode<'_>) -> bool {
    let mut value = Stored::new(one, one, recode);
    value.is_equal(one, other).unwrap_or(false) && value.are_shared_answers_right()
}

impl<'v> Stored<'v> {
    /// Pairs each element of `new`, as the target, with an [equal](Self::is_equal) element of `old`, wherever it has moved.
    pub(super) fn equal_elements(&mut self, old: &'v [Item<'v>], new: &'v [Item<'v>]) -> Result<Pairs, TooManyProbes> {
        let mut pairs = Pairs::new(old.len(), new.len());
        // The unchanged start and end come first, so that an inserted copy of an element is not taken for the original.
        self.pair_while_equal(&mut pairs, old.iter().enumerate().zip(new.iter().enumerate()))?;
        self.pair_while_equal(&mut pairs, old.iter().enumerate().rev().zip(new.iter().enumerate().rev()))?;
        // Equal elements have to keep their order. If they contain a `HashSet`, their hashes would pair them at random.
        let mut candidates = ByHash::<VecDeque<usize>>::default();
        for index in pairs.unpaired_sources().filter(|&index| old[index].contains(Kind::Array)) {
            candidates.entry(old[index].unordered_hash).or_default().push_back(index);
        }
        for target in pairs.unpaired_targets().collect::<Vec<_>>() {
            let Some(group) = candidates.get_mut(&new[target].unordered_hash) else { continue };
            for position in 0..group.len().min(MAX_CANDIDATES) {
                if self.is_equal(&old[group[position]], &new[target])? {
                    pairs.pair(group.remove(position).map(|source| (source, target)));
                    break;
                }
            }
        }
        pairs.pair_equal(|index| old[index].hash, |index| new[index].hash);
        Ok(pairs)
    }

    /// Pairs the enumerated old and new `elements`, and stops at the first two that differ.
    fn pair_while_equal(
        &mut self,
        pairs: &mut Pairs,
        elements: impl Iterator<Item = ((usize, &'v Item<'v>), (usize, &'v Item<'v>))>,
    ) -> Result<(), TooManyProbes> {
        for ((source, old), (target, new)) in elements {
            if !self.is_equal(old, new)? {
                break;
            }
            pairs.pair([(source, target)]);
        }
        Ok(())
    }

    /// Reports whether a part of the old form equals another item, apart from the order of maps and sets.
    pub(super) fn is_equal(&mut self, old: &'v Item<'v>, other: &'v Item<'v>) -> Result<bool, TooManyProbes> {
        if old.hash == other.hash || old.unordered_hash != other.unordered_hash {
            return Ok(old.hash == other.hash);
        }
        let key = hash((old.address(), other.address()));
        if let Some(&is_equal) = self.comparisons.get(&key) {
            return Ok(is_equal);
        }
        let is_equal = self.have_equal_children(old, other)?;
        self.comparisons.insert(key, is_equal);
        Ok(is_equal)
    }

    /// Compares two containers that have the same [`Item::unordered_hash`].
    fn have_equal_children(&mut self, old: &'v Item<'v>, other: &'v Item<'v>) -> Result<bool, TooManyProbes> {
        if old.kind == Kind::Map {
            let others = other.entries_by_key();
            for (old, other) in old.entries().filter_map(|old| Some((old.value, others.get(&old.key.hash)?.value))) {
                if !self.is_equal(old, other)? {
                    return Ok(false);
                }
            }
            return Ok(true);
        }
        let pairs = self.equal_elements(&old.children, &other.children)?;
        let has_moves = (0..other.children.len()).any(|index| pairs.source_of(index) != Some(index));
        Ok(pairs.unpaired_targets().next().is_none() && (!has_moves || self.old_prober.ask(old, Question::IsSet)?))
    }
}

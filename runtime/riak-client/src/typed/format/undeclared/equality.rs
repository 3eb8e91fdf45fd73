//! Decides whether a part of the old form is unchanged in the new form.
//!
//! Bytes do not tell, because two equal `HashSet`s can have different orders. `[1,2]` and `[2,1]` are equal if a probe
//! shows that the type reads the array as a set, and differ if it is a list or a tuple.

use std::collections::VecDeque;

use super::elements::identical_elements;
use super::stored::Stored;
use crate::typed::format::item::{ByHash, Item, Kind, Pairs};
use crate::typed::format::probe::{Question, TooManyProbes};

/// With how many elements that differ only in their order an element is compared. The limit keeps the time linear.
const MAX_CANDIDATES: usize = 32;

impl<'v> Stored<'v> {
    /// Pairs each element of `new`, as the target, with an [equal](Self::is_equal) element of `old`, wherever it has moved.
    /// Otherwise, it is paired with an element that differs only in the order of its arrays, if there is one.
    pub(super) fn equal_elements(&mut self, old: &'v [Item<'v>], new: &'v [Item<'v>]) -> Result<Pairs, TooManyProbes> {
        let mut pairs = identical_elements(old, new);
        let mut candidates = ByHash::<VecDeque<usize>>::default();
        // Only the order inside an array or a map can differ.
        for index in pairs.unpaired_sources().filter(|&index| !old[index].children.is_empty()) {
            candidates.entry(old[index].unordered_hash).or_default().push_back(index);
        }
        for target in pairs.unpaired_targets().collect::<Vec<_>>() {
            let Some(group) = candidates.get_mut(&new[target].unordered_hash).filter(|group| group.len() > 1) else {
                continue;
            };
            for position in 0..group.len().min(MAX_CANDIDATES) {
                if self.is_equal(&old[group[position]], &new[target])? {
                    pairs.pair(group.remove(position).map(|source| (source, target)));
                    break;
                }
            }
        }
        pairs.pair_equal(|index| old[index].unordered_hash, |index| new[index].unordered_hash);
        Ok(pairs)
    }

    /// Reports whether a part of the old form equals another item, apart from the order of maps and sets.
    pub(super) fn is_equal(&mut self, old: &'v Item<'v>, other: &'v Item<'v>) -> Result<bool, TooManyProbes> {
        if old.hash == other.hash || old.unordered_hash != other.unordered_hash {
            return Ok(old.hash == other.hash);
        }
        let mut children = Vec::new();
        if old.kind == Kind::Map {
            let others = other.entries_by_key();
            let paired = old.entries().filter_map(|old| Some((old, others.get(&old.key.hash)?.value)));
            children.extend(paired.map(|(old, other)| (old.value, other)));
        } else {
            let pairs = self.equal_elements(&old.children, &other.children)?;
            let has_moves = (0..other.children.len()).any(|index| pairs.source_of(index) != Some(index));
            if has_moves && !self.old_prober.ask(old, Question::IsSet)? {
                return Ok(false);
            }
            let paired =
                other.children.iter().enumerate().filter_map(|(at, other)| Some((pairs.source_of(at)?, other)));
            children.extend(paired.map(|(index, other)| (&old.children[index], other)));
        }
        for (old, other) in children {
            if !self.is_equal(old, other)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

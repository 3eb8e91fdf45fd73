//! Decides whether a part of the old form is unchanged in the new form.
//!
//! Bytes do not tell, because two equal `HashSet`s can have different orders. `[1,2]` and `[2,1]` are equal if a probe
//! shows that the type reads the array as a set, and differ if it is a list or a tuple.

use std::collections::VecDeque;

use super::stored::Stored;
use crate::typed::format::item::{ByHash, Item, Kind, Pairs};
use crate::typed::format::probe::{Question, Recode, TooManyProbes};

/// With how many elements that differ only in their order an element is compared. The limit keeps the time linear.
const MAX_CANDIDATES: usize = 32;

/// Reports whether two values that the type has written are equal, apart from the order of maps and sets. False if probes
/// cannot tell.
pub(super) fn are_equal(one: &Item<'_>, other: &Item<'_>, recode: Recode<'_>) -> bool {
    let mut value = Stored::new(one, one, recode);
    value.is_equal(one, other).unwrap_or(false) && value.are_shared_answers_right()
}

impl<'v> Stored<'v> {
    /// Pairs each element of `new`, as the target, with an [equal](Self::is_equal) element of `old`, wherever it has moved.
    /// Otherwise, it is paired with an element that differs only in the order of its arrays, if there is one.
    pub(super) fn equal_elements(&mut self, old: &'v [Item<'v>], new: &'v [Item<'v>]) -> Result<Pairs, TooManyProbes> {
        let mut pairs = Pairs::new(old.len(), new.len());
        // The unchanged start and end come first, so that an inserted copy of an element is not taken for the original.
        let has_same_hash = |&(source, target): &(usize, usize)| old[source].hash == new[target].hash;
        pairs.pair((0..old.len()).zip(0..new.len()).take_while(has_same_hash));
        pairs.pair((0..old.len()).rev().zip((0..new.len()).rev()).take_while(has_same_hash));
        // Equal elements have to keep their order. If they contain a `HashSet`, their hashes would pair them at random.
        let mut candidates = ByHash::<VecDeque<usize>>::default();
        for index in pairs.unpaired_sources().filter(|&index| old[index].contains_array()) {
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
        pairs.pair_equal(|index| old[index].hash, |index| new[index].hash);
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

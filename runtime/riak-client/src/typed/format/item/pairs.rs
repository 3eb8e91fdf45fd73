//! [`Pairs`]: which element of one list corresponds to which element of another list.

use super::ByHash;

/// Pairs of a *source* and a *target*, which are positions in two lists. Each method pairs only elements that have no
/// partner yet, so callers apply the most certain rule first. Each method takes linear time.
pub(in crate::typed::format) struct Pairs {
    source_of_target: Vec<Option<usize>>,
    is_source_paired: Vec<bool>,
}

impl Pairs {
    pub(in crate::typed::format) fn new(sources: usize, targets: usize) -> Self {
        Self { source_of_target: vec![None; targets], is_source_paired: vec![false; sources] }
    }

    pub(in crate::typed::format) fn source_of(&self, target: usize) -> Option<usize> {
        self.source_of_target[target]
    }

    pub(in crate::typed::format) fn unpaired_sources(&self) -> impl DoubleEndedIterator<Item = usize> {
        (0..self.is_source_paired.len()).filter(|&source| !self.is_source_paired[source])
    }

    pub(in crate::typed::format) fn unpaired_targets(&self) -> impl Iterator<Item = usize> {
        (0..self.source_of_target.len()).filter(|&target| self.source_of_target[target].is_none())
    }

    /// Pairs each `(source, target)`.
    pub(in crate::typed::format) fn pair(&mut self, candidates: impl IntoIterator<Item = (usize, usize)>) {
        for (source, target) in candidates {
            if !self.is_source_paired[source] && self.source_of_target[target].is_none() {
                (self.is_source_paired[source], self.source_of_target[target]) = (true, Some(source));
            }
        }
    }

    /// Pairs the elements at each position that `is_pair` accepts.
    pub(in crate::typed::format) fn pair_in_place(&mut self, is_pair: impl Fn(usize) -> bool) {
        let positions = 0..self.is_source_paired.len().min(self.source_of_target.len());
        self.pair(positions.filter(|&position| is_pair(position)).map(|position| (position, position)));
    }

    /// Pairs elements with equal hashes, wherever they are. Elements with the same hash keep their order.
    pub(in crate::typed::format) fn pair_equal(
        &mut self,
        source_hash: impl Fn(usize) -> u64,
        target_hash: impl Fn(usize) -> u64,
    ) {
        let targets: Vec<_> = self.unpaired_targets().collect();
        if targets.is_empty() {
            return;
        }
        // A linked list of the sources for each hash, which needs no allocation for each hash.
        let (mut first, mut next) = (ByHash::default(), vec![None; self.is_source_paired.len()]);
        for source in self.unpaired_sources().rev() {
            next[source] = first.insert(source_hash(source), Some(source)).flatten();
        }
        self.pair(targets.into_iter().filter_map(|target| {
            let first = first.get_mut(&target_hash(target))?;
            let source = (*first)?;
            *first = next[source];
            Some((source, target))
        }));
    }

    /// Pairs the remaining elements in their order.
    pub(in crate::typed::format) fn pair_rest(&mut self) {
        self.pair_equal(|_| 0, |_| 0);
    }
}

//! [`Pairs`]: which element of one list corresponds to which element of another list.

use super::ByHash;

/// Pairs of a *source* and a *target*, which are positions in two lists. Each method pairs only elements that have no
/// partner yet, so callers apply the most certain rule first.
pub(in crate::typed) struct Pairs {
    source_of_target: Vec<Option<usize>>,
    unpaired_sources: Vec<usize>,
}

impl Pairs {
    pub(in crate::typed) fn new(sources: usize, targets: usize) -> Self {
        Self { source_of_target: vec![None; targets], unpaired_sources: (0..sources).collect() }
    }

    /// Pairs elements with equal hashes, wherever they are. Elements with the same hash keep their order.
    pub(in crate::typed) fn pair_equal(&mut self, source: impl Fn(usize) -> u64, target: impl Fn(usize) -> u64) {
        let mut sources = ByHash::<Vec<usize>>::default();
        self.unpaired_sources.drain(..).rev().for_each(|index| sources.entry(source(index)).or_default().push(index));
        for (index, partner) in self.source_of_target.iter_mut().enumerate().filter(|(_, it)| it.is_none()) {
            *partner = sources.get_mut(&target(index)).and_then(Vec::pop);
        }
        self.unpaired_sources.extend(sources.into_values().flatten());
        self.unpaired_sources.sort_unstable();
    }

    pub(in crate::typed) fn unpaired_targets(&self) -> impl Iterator<Item = usize> {
        (0..self.source_of_target.len()).filter(|&target| self.source_of_target[target].is_none())
    }

    /// Pairs the remaining elements in their order, and returns the source of each target.
    pub(in crate::typed) fn finish(mut self) -> Vec<Option<usize>> {
        self.pair_equal(|_| 0, |_| 0);
        self.source_of_target
    }
}

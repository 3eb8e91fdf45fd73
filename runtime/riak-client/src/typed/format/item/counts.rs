//! [`Counts`]: a multiset of hashes.

use super::ByHash;

/// How often each hash occurs.
pub(in crate::typed::format) struct Counts(ByHash<usize>);

impl Counts {
    pub(in crate::typed::format) fn of(hashes: impl IntoIterator<Item = u64>) -> Self {
        let mut counts = ByHash::default();
        for hash in hashes {
            *counts.entry(hash).or_default() += 1;
        }
        Self(counts)
    }

    pub(in crate::typed::format) fn count(&self, hash: u64) -> usize {
        self.0.get(&hash).copied().unwrap_or(0)
    }

    /// Returns each hash that occurs, once and in any order.
    pub(in crate::typed::format) fn hashes(&self) -> impl Iterator<Item = u64> {
        self.0.keys().copied()
    }
}

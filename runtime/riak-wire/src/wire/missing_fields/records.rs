//! [`Records`]: stores which required fields are missing, by the [`Path`] of their message.
//!
//! A *record* is one [`MissingWord`] at a path. The *subtree* of a path is the path itself and all paths that start
//! with it, that is, a message and the messages in it.
//!
//! Each record is charged to the decoder's memory budget when it is added, because a short input can produce many long
//! paths. Removing a record does not change the budget, unless the caller uses [`Removed::refund`]. Without a refund,
//! the limit is only reached earlier than necessary.

use std::collections::BTreeMap;

use super::path::Path;
use crate::error::{DecodeError, DecodeErrorKind};

/// A *word* of up to 64 required fields of a message, and which of them are missing.
#[derive(Debug)]
pub(in crate::wire) struct MissingWord {
    /// 0 for the first 64 required fields of the message, 1 for the next 64, and so on.
    pub(in crate::wire) index: usize,
    /// The bit `1 << n` is set if `fields[n]` is missing.
    pub(in crate::wire) missing: u64,
    /// The full name of the message.
    pub(in crate::wire) message: &'static str,
    /// The names of the fields in this word.
    pub(in crate::wire) fields: &'static [&'static str],
}

#[derive(Debug, Default)]
pub(super) struct Records {
    /// No vector in this map is empty.
    by_path: BTreeMap<Path, Vec<MissingWord>>,
    total_added: usize,
}

/// A summary of removed records.
#[derive(Default)]
pub(super) struct Removed {
    /// The first of the records, in the order of their paths.
    pub(super) first: Option<MissingWord>,
    /// How many bytes were charged for all of the records.
    charged: usize,
}

impl Records {
    /// Adds a record.
    ///
    /// # Errors
    ///
    /// If the record takes more than `budget` bytes.
    pub(super) fn add(&mut self, path: Path, word: MissingWord, budget: &mut usize) -> Result<(), DecodeError> {
        *budget = budget.checked_sub(record_size(path.byte_len())).ok_or_else(budget_exceeded)?;
        // Most paths have one record, and `record_size` includes no spare capacity.
        self.by_path.entry(path).or_insert_with(|| Vec::with_capacity(1)).push(word);
        self.total_added += 1;
        Ok(())
    }

    /// Returns how many records have been added, including those that were removed again.
    pub(super) fn total_added(&self) -> usize {
        self.total_added
    }

    /// Returns the first record, in the order of the paths.
    pub(super) fn first(&self) -> Option<&MissingWord> {
        self.by_path.values().flatten().next()
    }

    pub(super) fn contains(&self, path: &Path) -> bool {
        self.by_path.contains_key(path)
    }

    /// Returns the first path in the subtree of `root` that has a record.
    pub(super) fn first_path_in(&self, root: &Path) -> Option<&Path> {
        let (path, _) = self.by_path.range(root..).next()?;
        path.starts_with(root).then_some(path)
    }

    /// Removes and returns the record at `path` for the word with this index.
    pub(super) fn take_word(&mut self, path: &Path, index: usize) -> Option<MissingWord> {
        let words = self.by_path.get_mut(path)?;
        let position = words.iter().position(|word| word.index == index)?;
        let word = words.swap_remove(position);
        if words.is_empty() {
            self.by_path.remove(path);
        }
        Some(word)
    }

    /// Removes the records at exactly this path.
    pub(super) fn remove(&mut self, path: &Path) -> Removed {
        let words = self.by_path.remove(path).unwrap_or_default();
        Removed { charged: words.len() * record_size(path.byte_len()), first: words.into_iter().next() }
    }

    /// Removes the records in the subtree of `root`.
    pub(super) fn remove_subtree(&mut self, root: &Path) -> Removed {
        let mut all = Removed::default();
        while let Some(path) = self.first_path_in(root).cloned() {
            let removed = self.remove(&path);
            all.first = all.first.or(removed.first);
            all.charged += removed.charged;
        }
        all
    }
}

impl Removed {
    /// Returns the memory of the records to the budget.
    pub(super) fn refund(&self, budget: &mut usize) {
        *budget = budget.saturating_add(self.charged);
    }
}

/// Estimates the memory that a record takes: a slot in a B-tree node that is half full, the path, and the word.
pub(super) fn record_size(path_len: usize) -> usize {
    2 * (size_of::<Path>() + size_of::<Vec<MissingWord>>()) + path_len + size_of::<MissingWord>()
}

pub(super) fn budget_exceeded() -> DecodeError {
    DecodeError::new(DecodeErrorKind::TooManyElements, 0)
}

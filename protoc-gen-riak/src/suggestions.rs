//! Limits how often a run searches for the name that was probably meant.
//!
//! A search compares a name with all declared names, so a search for each error would take quadratic time. A single
//! forgotten import can cause thousands of errors.

use std::cell::Cell;

/// The number of errors of one kind that get a suggestion. Later errors get theirs when these have been corrected.
const MAX_SEARCHES: usize = 25;

/// Counts the searches for one kind of name.
#[derive(Debug, Default)]
pub(crate) struct SuggestionBudget {
    searches: Cell<usize>,
}

impl SuggestionBudget {
    /// Runs a search, unless there have been too many.
    pub(crate) fn search<T>(&self, search: impl FnOnce() -> Option<T>) -> Option<T> {
        let earlier = self.searches.replace(self.searches.get().saturating_add(1));
        if earlier < MAX_SEARCHES { search() } else { None }
    }
}

//! [`SlotSet`]: which fields of a message have been read or written so far.
//!
//! A *slot* is a small index that identifies a field within its message: see
//! [`Table::by_number`](super::Table::by_number). The members of a oneof share a slot, so a second member counts as a
//! repetition of the first.

/// The number of slots that need no heap allocation.
const INLINE_SLOTS: usize = u64::BITS as usize;

/// A set of slots.
#[derive(Debug, Default)]
pub(crate) struct SlotSet {
    /// One bit for each slot below [`INLINE_SLOTS`].
    inline: u64,
    /// One element for each further slot, up to the highest slot in the set.
    overflow: Vec<bool>,
}

impl SlotSet {
    #[inline]
    pub(crate) fn contains(&self, slot: usize) -> bool {
        if slot >= INLINE_SLOTS {
            return self.overflow.get(slot - INLINE_SLOTS) == Some(&true);
        }
        self.inline & (1 << slot) != 0
    }

    /// Adds a slot, and reports whether it is new.
    #[inline]
    pub(crate) fn insert(&mut self, slot: usize) -> bool {
        if slot >= INLINE_SLOTS {
            return insert_overflow(&mut self.overflow, slot - INLINE_SLOTS);
        }
        let old = self.inline;
        self.inline |= 1 << slot;
        self.inline != old
    }
}

#[cold]
fn insert_overflow(overflow: &mut Vec<bool>, index: usize) -> bool {
    overflow.resize(overflow.len().max(index + 1), false);
    !std::mem::replace(&mut overflow[index], true)
}

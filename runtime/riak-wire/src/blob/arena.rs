//! [`Arena`]: stores several medium-sized values of a message in one block. Medium-sized values are too long to be
//! inline, and too short to be slices of the frame.
//!
//! If each value had an allocation of its own, the allocations would take most of the time of decoding a list of keys,
//! and half of the time of decoding a list of index terms. The disadvantage is that a value keeps its whole block
//! alive, at most [`MAX_BLOCK_SIZE`] bytes. The first value of a message has a block of its own.
//!
//! Invariant: bytes before `filled` are never written again. The reference count of a shared block is the number of its
//! live values, plus one for the arena, plus `spare_refs`.

use super::block::Block;
use super::{Blob, INLINE};

/// The size of the first block that several blobs share. Each later block is twice as large as the previous block.
const MIN_BLOCK_SIZE: u32 = 224;

/// The maximum block size. Together with the header, a block of this size has one of the sizes that allocators serve
/// fastest.
const MAX_BLOCK_SIZE: u32 = 992;

/// A bump allocator for the values of one message.
#[derive(Default)]
pub(crate) struct Arena {
    /// The block that has space for further values, if any.
    shared: Option<SharedBlock>,
    /// The size of the next block; 0 before the first value.
    next_block_size: u32,
}

/// A block for several values.
struct SharedBlock {
    block: Block,
    /// How many bytes of the block are in use.
    filled: u32,
    /// How many reference counts were added in advance, for further values.
    spare_refs: u32,
}

/// A new block for a value.
enum NewBlock<'a> {
    /// Has space for further values.
    Shared(&'a mut SharedBlock),
    /// Contains only this value.
    Own(Block),
}

impl Arena {
    /// Copies `bytes` into a blob. At most `remaining` bytes of the message follow them.
    #[inline]
    pub(crate) fn alloc(&mut self, bytes: &[u8], remaining: usize) -> Blob {
        // The first value of a message is often the only one.
        if self.next_block_size == 0 {
            self.next_block_size = MIN_BLOCK_SIZE;
            return Blob::copy_to_heap(bytes);
        }
        let shared = match &mut self.shared {
            Some(shared) if shared.has_space(bytes.len()) => shared,
            _ => match self.start_block(bytes, remaining) {
                NewBlock::Shared(shared) => shared,
                NewBlock::Own(block) => return Blob::from_block(block, bytes.len()),
            },
        };
        shared.push(bytes)
    }

    /// Starts a shared block with space for `bytes` and for values after them. If too few bytes follow, copies `bytes`
    /// into a block of their own instead.
    #[cold]
    #[inline(never)]
    fn start_block(&mut self, bytes: &[u8], remaining: usize) -> NewBlock<'_> {
        let len = bytes.len();
        let capacity = (self.next_block_size as usize).min(len.saturating_add(remaining)).max(len);
        self.next_block_size = (2 * self.next_block_size).min(MAX_BLOCK_SIZE);
        if capacity - len <= INLINE || capacity > MAX_BLOCK_SIZE as usize {
            return NewBlock::Own(Block::copy_of(bytes));
        }
        self.release();
        #[expect(clippy::cast_possible_truncation, reason = "no more than `MAX_BLOCK_SIZE`")]
        let spare_refs = (capacity / (INLINE + 1)) as u32;
        let block = Block::with_refs(capacity, 1 + spare_refs as usize);
        NewBlock::Shared(self.shared.insert(SharedBlock { block, filled: 0, spare_refs }))
    }

    /// Finishes the shared block and releases the references that were not used.
    #[inline]
    pub(crate) fn release(&mut self) {
        if let Some(SharedBlock { block, spare_refs, .. }) = self.shared.take() {
            block.release_refs(spare_refs as usize);
        }
    }
}

impl SharedBlock {
    /// Reports whether the block has space and a spare reference count for a value of `len` bytes.
    #[inline]
    fn has_space(&self, len: usize) -> bool {
        len <= self.block.capacity() - self.filled as usize && self.spare_refs > 0
    }

    /// Copies `bytes` into the block, which has space for them.
    #[inline]
    fn push(&mut self, bytes: &[u8]) -> Blob {
        assert!(self.has_space(bytes.len()), "the arena has room for it");
        let filled = self.filled as usize;
        self.spare_refs -= 1;
        #[expect(clippy::cast_possible_truncation, reason = "no more than `MAX_BLOCK_SIZE`, as the block")]
        let len = bytes.len() as u32;
        self.filled += len;
        // SAFETY: the assertion shows that the range lies within the block. No blob or slice covers it yet, since all
        // of them end at `filled` or before. The blob takes over one of the block's spare reference counts.
        unsafe {
            let start = self.block.data().add(filled);
            start.copy_from_nonoverlapping(std::ptr::NonNull::from(bytes).cast(), bytes.len());
            Blob::heap(self.block.as_raw(), start.as_ptr(), bytes.len())
        }
    }
}

impl Drop for Arena {
    fn drop(&mut self) {
        self.release();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_rng::{Rng, repetitions};

    #[test]
    fn values_do_not_change_when_others_are_dropped() {
        let mut rng = Rng::with_seed(17);
        for _ in 0..repetitions(2_000) {
            let mut arena = Arena::default();
            let mut kept: Vec<(Blob, Vec<u8>)> = Vec::new();
            let mut remaining = rng.usize(..6_000);
            while remaining > INLINE {
                let spread = if rng.usize(..9) == 0 { 500 } else { 40 };
                let len = (INLINE + 1 + rng.usize(..spread)).min(remaining);
                remaining -= len;
                let bytes: Vec<u8> = (0..len).map(|_| rng.u8(..)).collect();
                let blob = arena.alloc(&bytes, remaining);
                match rng.usize(..4) {
                    0 => drop(blob),
                    1 => kept.push((blob.clone(), bytes)),
                    _ => kept.push((blob, bytes)),
                }
                if rng.usize(..5) == 0 && !kept.is_empty() {
                    kept.swap_remove(rng.usize(..kept.len()));
                }
            }
            if rng.bool() {
                drop(arena);
            } else {
                kept.truncate(kept.len() / 2);
            }
            for (blob, bytes) in &kept {
                assert_eq!(blob, &bytes[..]);
            }
        }
    }

    #[test]
    fn all_values_but_the_first_share_a_block() {
        let mut arena = Arena::default();
        let [first, second, third] = [1, 2, 3].map(|byte| arena.alloc(&[byte; 30], 1_000));
        assert_eq!(third.as_ptr(), second.as_ptr().wrapping_add(30));
        drop((arena, second));
        assert_eq!((first.as_slice(), third.as_slice()), (&[1; 30][..], &[3; 30][..]));
    }

    #[test]
    fn a_block_is_no_larger_than_the_rest_of_the_message() {
        let mut arena = Arena::default();
        let _alone = arena.alloc(&[0; 24], 60);
        let _value = arena.alloc(&[0; 30], 30);
        assert_eq!(arena.shared.as_ref().map(|shared| shared.block.capacity()), Some(60));
        // The rest of the message is too short to need a block.
        let _last = arena.alloc(&[0; 31], 10);
        assert_eq!(arena.shared.as_ref().map(|shared| shared.block.capacity()), Some(60));
    }

    #[test]
    fn a_block_is_released_with_its_last_value() {
        let mut arena = Arena::default();
        let values = [1, 2, 3].map(|byte| arena.alloc(&[byte; 30], 1_000));
        let block = arena.shared.as_ref().unwrap().block.clone();
        drop(arena);
        assert!(!block.is_unique());
        drop(values);
        assert!(block.is_unique());
    }
}

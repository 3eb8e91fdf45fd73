//! The memory that is allocated while a function runs.
//!
//! The count is the memory that this thread has allocated and not freed. It is wrong if another thread frees the
//! memory, which does not happen in these tests.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

thread_local! {
    static LIVE_BYTES: Cell<usize> = const { Cell::new(0) };
    static PEAK_BYTES: Cell<usize> = const { Cell::new(0) };
}

/// The system's allocator with a count. It has to be the program's `#[global_allocator]`, or the count stays zero.
#[derive(Debug)]
pub struct CountingAllocator;

fn count_allocated(size: usize) {
    let live = LIVE_BYTES.get().wrapping_add(size);
    LIVE_BYTES.set(live);
    PEAK_BYTES.set(PEAK_BYTES.get().max(live));
}

fn count_freed(size: usize) {
    // Saturates, because memory of another thread may be freed here.
    LIVE_BYTES.set(LIVE_BYTES.get().saturating_sub(size));
}

// SAFETY: every method forwards its arguments unchanged to `System`, which upholds the
// contract of `GlobalAlloc`. The counters are thread-local `Cell`s without destructors, so
// counting neither allocates nor unwinds.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count_allocated(layout.size());
        // SAFETY: the caller upholds the contract of `alloc`, which is the same for `System`.
        unsafe { System.alloc(layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count_allocated(layout.size());
        // SAFETY: the caller upholds the contract of `alloc_zeroed`, which is the same for
        // `System`.
        unsafe { System.alloc_zeroed(layout) }
    }

    unsafe fn dealloc(&self, start: *mut u8, layout: Layout) {
        count_freed(layout.size());
        // SAFETY: `start` was allocated by this allocator, hence by `System`, with the same layout.
        unsafe { System.dealloc(start, layout) };
    }

    unsafe fn realloc(&self, start: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // The old and the new allocation may exist at the same time.
        count_allocated(size);
        count_freed(layout.size());
        // SAFETY: `start` was allocated by this allocator, hence by `System`, with
        // `layout`; the caller guarantees a valid size.
        unsafe { System.realloc(start, layout, size) }
    }
}

/// Returns the result of `run`, and the peak of additional memory while it ran.
pub fn peak<T>(run: impl FnOnce() -> T) -> (T, usize) {
    let initial = LIVE_BYTES.get();
    PEAK_BYTES.set(initial);
    let value = run();
    (value, PEAK_BYTES.get().saturating_sub(initial))
}

//! [`Blob`]: the owned type of a `bytes` field.
//!
//! Most of Riak's keys, index terms and metadata are short, and allocating memory for each of them would take most of
//! the time of decoding. A blob therefore stores up to [`INLINE`] bytes inline. Longer blobs are reference-counted, so
//! that a value can be a slice of the frame that contains it, or share a block of memory with other values of its
//! message.
//!
//! Invariant: if the highest bit of the last word is not set, the word's highest byte is the number of inline bytes
//! plus one, and that many bytes at the start of the blob are initialised. If the bit is set, the blob is a `Heap`
//! whose pointer and length are valid for reads as long as the blob holds its count of the owner; a null owner stands
//! for `'static` bytes.

mod arena;
mod block;
mod convert;
#[cfg(test)]
mod model;
mod read_buffer;
mod share;

use std::mem::{ManuallyDrop, MaybeUninit};
use std::num::NonZeroU64;
use std::ops::Deref;
use std::ptr;

pub(crate) use arena::Arena;
use block::{Block, Header};
pub use read_buffer::ReadBuffer;
pub(crate) use share::MIN_SHARED_LEN;

/// The maximum number of bytes that a [`Blob`] stores inline.
pub const INLINE: usize = 23;

/// Immutable bytes, cheap to clone: the owned type of a `bytes` field.
///
/// A blob is 24 bytes large, and so is `Option<Blob>`. Up to 23 bytes are stored in the blob itself; longer ones are
/// shared by reference count. A blob dereferences to `[u8]`, is created with `into()` from strings, slices, arrays and
/// vectors, and compares with all of them. `Debug` prints text if the bytes are UTF-8 without control characters, and
/// escaped bytes otherwise.
///
/// A decoded blob may keep more memory alive than its own bytes. A blob of 512 bytes or more is a slice of its frame if
/// it fills at least a quarter of the frame's allocation, and so keeps up to four times its size alive. A shorter blob
/// may share a block with other values of its message, and keeps up to 1 KiB alive. The body of a
/// [`Frame`](crate::Frame) keeps the whole block alive that it was read into.
/// [`Blob::compact`] makes an independent copy where that is needed.
///
/// ```
/// # extern crate riak_wire as riak_runtime;
/// use riak_runtime::Blob;
///
/// let key = Blob::from("alice");
/// assert_eq!(key, "alice");
/// assert_eq!(key.len(), 5);
/// assert_eq!(format!("{key:?}"), r#""alice""#);
/// assert_eq!(format!("{:?}", Blob::from(&[0xff, 0x00][..])), r#"b"\xff\x00""#);
///
/// // Clones and long slices share their bytes.
/// let value = Blob::from(vec![b'x'; 65_536]);
/// assert_eq!(value.clone().as_ptr(), value.as_ptr());
/// assert_eq!(value.slice(32_768..).as_ptr(), value[32_768..].as_ptr());
///
/// // Not everything in Riak is text.
/// assert_eq!(key.to_str(), Ok("alice"));
/// assert_eq!(Blob::from([b'a', 0xff]).to_string_lossy(), "a\u{fffd}");
/// ```
// The fields are words, so that a move copies whole words. With a separate byte for the tag, a move would copy the
// bytes before the tag in overlapping parts, and loading these stalls until each store has completed.
#[repr(C, align(8))]
pub struct Blob {
    words: [MaybeUninit<u64>; 2],
    /// Little-endian on every platform, so that its highest byte comes last. Never zero, because an `Option<Blob>`
    /// represents `None` by zero.
    last_word: NonZeroU64,
}

/// The bit of the last word that marks a heap blob.
const HEAP_BIT: u64 = 1 << 63;

/// Where the tag of an inline blob begins in the last word.
const TAG_SHIFT: u32 = 56;

/// Returns the tag of an inline blob of `len` bytes, shifted to its position in the last word.
#[inline]
const fn inline_tag(len: usize) -> u64 {
    (len as u64 + 1) << TAG_SHIFT
}

/// The representation of a blob whose last word has the bit [`HEAP_BIT`]. The other bits of that word are the length.
#[repr(C)]
#[derive(Clone, Copy)]
struct Heap {
    owner: Word<*mut Header>,
    start: Word<*const u8>,
    len: u64,
}

/// A field that takes eight bytes on every platform, like each word of a blob.
#[repr(C, align(8))]
#[derive(Clone, Copy)]
struct Word<T>(T);

const _: () = assert!(size_of::<Heap>() == size_of::<Blob>() && size_of::<Blob>() == 24);
const _: () = assert!(align_of::<Heap>() == align_of::<Blob>());
const _: () = assert!(size_of::<Option<Blob>>() == size_of::<Blob>());

/// Packs up to [`INLINE`] bytes into three little-endian words, padded with zeros.
///
/// Combines overlapping loads in registers, because a copy through memory would stall the next move of the blob until
/// the stores have completed.
#[inline]
fn to_words(bytes: &[u8]) -> [u64; 3] {
    let first = |at: usize| bytes[at..].first_chunk().copied().map_or(0, u64::from_le_bytes);
    let last = || bytes.last_chunk().copied().map_or(0, u64::from_le_bytes);
    match bytes.len() {
        16 => [first(0), first(8), 0],
        len @ 17.. => [first(0), first(8), last() >> (8 * (24 - len))],
        8 => [first(0), 0, 0],
        len @ 9.. => [first(0), last() >> (8 * (16 - len)), 0],
        len @ 4.. => {
            let halves = bytes.first_chunk().zip(bytes.last_chunk());
            let (low, high) =
                halves.map_or((0, 0), |(low, high)| (u32::from_le_bytes(*low), u32::from_le_bytes(*high)));
            [u64::from(low) | u64::from(high) << (8 * (len - 4)), 0, 0]
        }
        _ => [bytes.iter().rev().fold(0, |word, &byte| word << 8 | u64::from(byte)), 0, 0],
    }
}

// SAFETY: a blob only reads the bytes that it refers to, nothing writes them while a blob refers to them, and the
// owner's reference count is atomic.
unsafe impl Send for Blob {}
// SAFETY: as above; a shared reference only allows reads.
unsafe impl Sync for Blob {}

impl Blob {
    /// Creates an empty blob.
    #[inline]
    #[must_use]
    pub const fn new() -> Self {
        const LAST: NonZeroU64 = NonZeroU64::new(inline_tag(0).to_le()).expect("the tag is not zero");
        Self { words: [MaybeUninit::uninit(); 2], last_word: LAST }
    }

    /// Creates a blob with its own copy of `bytes`.
    #[inline]
    #[must_use]
    pub fn copy_from_slice(bytes: &[u8]) -> Self {
        if bytes.len() > INLINE {
            return Self::copy_to_heap(bytes);
        }
        // SAFETY: the length was just checked.
        unsafe { Self::from_words(to_words(bytes), bytes.len()) }
    }

    /// Creates an inline blob of the first `len` bytes of three little-endian words. The other bytes are ignored.
    ///
    /// # Safety
    ///
    /// `len` is at most [`INLINE`].
    #[inline]
    unsafe fn from_words(words: [u64; 3], len: usize) -> Self {
        debug_assert!(len <= INLINE);
        let [first, second, third] = words;
        // The tag replaces the highest byte. A rotation needs no mask, which would be a constant of eight bytes.
        let last_word = (third << 8 | inline_tag(len) >> TAG_SHIFT).rotate_right(8);
        // SAFETY: `len` is at most `INLINE`, so that the tag is not zero and its highest bit is clear.
        let last_word = unsafe { NonZeroU64::new_unchecked(last_word.to_le()) };
        Self { words: [first, second].map(|word| MaybeUninit::new(word.to_le())), last_word }
    }

    /// Creates a blob from bytes that live as long as the program. More than 23 bytes are not copied.
    #[must_use]
    pub fn from_static(bytes: &'static [u8]) -> Self {
        if bytes.len() <= INLINE {
            return Self::copy_from_slice(bytes);
        }
        Self::heap(ptr::null_mut(), bytes.as_ptr(), bytes.len())
    }

    #[inline]
    fn copy_to_heap(bytes: &[u8]) -> Self {
        Self::from_block(Block::copy_of(bytes), bytes.len())
    }

    /// Creates a heap blob of the first `len` bytes of a block, which are initialised.
    #[inline]
    fn from_block(block: Block, len: usize) -> Self {
        let start = block.data().as_ptr();
        Self::heap(block.into_raw(), start, len)
    }

    /// Creates a heap blob that takes over one reference count of `owner`.
    #[inline]
    fn heap(owner: *mut Header, start: *const u8, len: usize) -> Self {
        // No slice is longer than `isize::MAX`, so the highest bit of its length is free.
        let len = (len as u64 | HEAP_BIT).to_le();
        // SAFETY: both types consist of three words, and the last one is not zero.
        unsafe { std::mem::transmute(Heap { owner: Word(owner), start: Word(start), len }) }
    }

    #[inline]
    fn is_heap(&self) -> bool {
        u64::from_le(self.last_word.get()) & HEAP_BIT != 0
    }

    /// Reports whether the bytes are stored in the blob itself. Such a blob owns no memory.
    #[inline]
    pub(crate) fn is_inline(&self) -> bool {
        !self.is_heap()
    }

    /// Returns the length of an inline blob.
    #[inline]
    fn inline_len(&self) -> usize {
        debug_assert!(!self.is_heap());
        (u64::from_le(self.last_word.get()) >> TAG_SHIFT) as usize - 1
    }

    /// Returns the heap representation if this is a heap blob.
    #[inline]
    fn as_heap(&self) -> Option<Heap> {
        // SAFETY: the bit says that this blob is a `Heap`, which has the same size and alignment.
        self.is_heap().then(|| unsafe { ptr::from_ref(self).cast::<Heap>().read() })
    }

    /// Returns the bytes as a slice.
    #[inline]
    #[must_use]
    pub fn as_slice(&self) -> &[u8] {
        let (start, len) = match self.as_heap() {
            None => (ptr::from_ref(self).cast(), self.inline_len()),
            Some(heap) => (heap.start.0, heap.len()),
        };
        // SAFETY: inline, the tag counts the initialised bytes at the start of `self`. On the heap, the pointer and the
        // length are valid while `self` holds its count, and nothing writes these bytes. In both cases, the bytes
        // outlive the borrow of `self`.
        unsafe { std::slice::from_raw_parts(start, len) }
    }

    /// Returns the bytes as text.
    ///
    /// # Errors
    ///
    /// If the bytes are not UTF-8. Riak does not guarantee UTF-8 for any `bytes` field.
    pub fn to_str(&self) -> Result<&str, std::str::Utf8Error> {
        std::str::from_utf8(self)
    }

    /// Returns the bytes as text, with U+FFFD in place of invalid UTF-8.
    #[must_use]
    pub fn to_string_lossy(&self) -> std::borrow::Cow<'_, str> {
        String::from_utf8_lossy(self)
    }

    /// Returns the same bytes at an address that does not change when the blob moves.
    #[must_use]
    pub(crate) fn into_heap(self) -> Self {
        if self.is_heap() { self } else { Self::copy_to_heap(&self) }
    }

    /// Creates an inline blob from the first `len` of 24 bytes. Reading a fixed 24 bytes takes a short sequence without
    /// branches, whereas copying `len` bytes needs many.
    ///
    /// # Safety
    ///
    /// `len` is at most [`INLINE`], and the 24 bytes at `start` are initialised and readable.
    #[inline]
    pub(crate) unsafe fn inline_from(start: *const u8, len: usize) -> Self {
        // SAFETY: the caller guarantees that 24 bytes are readable; `read_unaligned` needs no alignment.
        let [first, second, third] = unsafe { start.cast::<[u64; 3]>().read_unaligned() };
        // The tag is inserted while the bytes are in registers. A separate store of the tag would stall the next copy
        // of the blob (measured: reading a list of keys took four times as long). SAFETY: the caller guarantees `len`.
        unsafe { Self::from_words([first, second, third].map(u64::from_le), len) }
    }

    /// Returns a pointer to the inline bytes and their number, or `None` for a heap blob. 24 bytes can be read at the
    /// pointer.
    #[inline]
    pub(crate) fn as_inline(&self) -> Option<(*const MaybeUninit<u8>, usize)> {
        (!self.is_heap()).then(|| (ptr::from_ref(self).cast(), self.inline_len()))
    }
}

impl Heap {
    #[inline]
    fn len(self) -> usize {
        #[allow(clippy::cast_possible_truncation, reason = "it was a usize")]
        let len = (u64::from_le(self.len) & !HEAP_BIT) as usize;
        len
    }

    /// Returns the owner's block without taking a count. The owner must not be null.
    fn borrow_block(self) -> ManuallyDrop<Block> {
        // SAFETY: the pointer came from a `Block`. The blob holds one of its counts while `self` is in use, and
        // `ManuallyDrop` never releases that count.
        ManuallyDrop::new(unsafe { Block::from_raw(self.owner.0) })
    }
}

impl Drop for Blob {
    #[inline]
    fn drop(&mut self) {
        if let Some(heap) = self.as_heap() {
            release(heap.owner.0);
        }
    }
}

/// Releases a heap blob's reference count, if its bytes have an owner.
///
/// Not inlined, so that dropping an inline blob takes no more than a test (measured: a third of the instructions of
/// dropping an `RpbPutReq`).
#[inline(never)]
fn release(owner: *mut Header) {
    if !owner.is_null() {
        // SAFETY: the owner came from a `Block`, and the dropped blob releases its reference count, which nothing else
        // releases.
        drop(unsafe { Block::from_raw(owner) });
    }
}

impl Clone for Blob {
    #[inline]
    fn clone(&self) -> Self {
        match self.as_heap() {
            Some(heap) => {
                let owner =
                    if heap.owner.0.is_null() { heap.owner.0 } else { Block::clone(&heap.borrow_block()).into_raw() };
                Self::heap(owner, heap.start.0, heap.len())
            }
            // SAFETY: inline bytes are plain data that belong to no other value, so a bitwise copy is an independent
            // blob.
            None => unsafe { ptr::read(self) },
        }
    }
}

impl Default for Blob {
    #[inline]
    fn default() -> Self {
        Self::new()
    }
}

impl Deref for Blob {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        self.as_slice()
    }
}

#[cfg(test)]
mod tests;

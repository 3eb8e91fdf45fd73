//! [`DecodeLimits`]: how deep messages may nest, and how much memory decoding may allocate.
//!
//! Invariant: decoding allocates no more than [`DecodeLimits::memory`], even while a vector is reallocated. The bytes of
//! `Blob`s are not counted: they take about as much memory as the input, since short blobs are stored inline and longer
//! blobs share blocks.

use super::process_memory;

/// Limits on how deep a message may nest and how much memory decoding may allocate, whatever the input contains.
///
/// An input that exceeds a limit fails with [`DecodeErrorKind::TooDeep`](crate::DecodeErrorKind::TooDeep) or
/// [`DecodeErrorKind::TooManyElements`](crate::DecodeErrorKind::TooManyElements).
///
#[cfg_attr(feature = "derive", doc = "```")]
#[cfg_attr(not(feature = "derive"), doc = "```ignore")]
/// # extern crate riak_wire as riak_runtime;
/// use riak_runtime::{Decode, DecodeErrorKind, DecodeLimits, RiakMessage};
///
/// #[derive(Debug, Default, RiakMessage)]
/// # #[riak(crate = riak_wire)]
/// struct Tree {
///     #[riak(tag = 1)]
///     children: Vec<Tree>,
/// }
///
/// // A tree with a child, which has a child.
/// let bytes = [0x0a, 2, 0x0a, 0];
/// assert!(Tree::decode(&bytes).is_ok());
/// let limits = DecodeLimits::new().depth(1);
/// let error = Tree::decode_within(&bytes, &limits).unwrap_err();
/// assert_eq!(*error.kind(), DecodeErrorKind::TooDeep);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DecodeLimits {
    /// How many levels of messages and groups may be nested in the outermost message.
    /// Default 100, the usual limit of protobuf implementations.
    ///
    /// Each level takes stack, not only in decoding: encoding, comparing, cloning, printing and dropping a message are
    /// recursive as well. A hundred levels fit into the 2 MiB that Rust gives a thread, unless the recursive
    /// message is large: from about 75 fields, or 1.8 KiB for its struct, they may not fit in a build without
    /// optimisation. For example, 100 optional strings still fit, but 100 maps do not. For such messages or a higher
    /// limit, give the threads that handle them a larger stack in proportion.
    pub depth: u32,
    /// How many bytes of memory decoding a message may allocate, whatever the length of its input. The bytes of
    /// [`Blob`](crate::Blob)s are not counted; they take no more memory than the input. `None`, the default, is half of
    /// the memory that the process may use, and at most 4 GiB. On Linux, the process may use the memory of the machine,
    /// of its control group or of `ulimit -v`, whichever is least.
    ///
    /// An empty message takes two bytes on the wire and hundreds in memory, so without this limit a small frame could
    /// exhaust the memory. In a server, all requests that are being processed at the same time share this memory.
    pub memory: Option<usize>,
}

impl DecodeLimits {
    /// The default limits: a depth of 100, and half of the memory that the process may use, up to 4 GiB.
    pub const DEFAULT: Self = Self { depth: 100, memory: None };

    /// Creates the default limits.
    #[must_use]
    pub const fn new() -> Self {
        Self::DEFAULT
    }

    /// Sets [`depth`](Self#structfield.depth).
    #[must_use]
    pub const fn depth(mut self, depth: u32) -> Self {
        self.depth = depth;
        self
    }

    /// Sets [`memory`](Self#structfield.memory), in bytes.
    #[must_use]
    pub const fn memory(mut self, memory: usize) -> Self {
        self.memory = Some(memory);
        self
    }

    /// Returns [`memory`](Self#structfield.memory), or its default, in bytes.
    #[doc(hidden)]
    #[inline]
    #[must_use]
    pub fn memory_limit(&self) -> usize {
        self.memory.unwrap_or_else(process_memory::allowance)
    }
}

impl Default for DecodeLimits {
    fn default() -> Self {
        Self::DEFAULT
    }
}

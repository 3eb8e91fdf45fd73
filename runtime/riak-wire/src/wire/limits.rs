//! [`DecodeLimits`]: how deep messages may nest, and how much memory decoding may allocate.
//!
//! Invariant: decoding allocates no more than its [`Budget`], even while a vector is reallocated. The bytes of `Blob`s
//! are not counted: they take about as much memory as the input, since short blobs are stored inline and longer blobs
//! share blocks. With [`DecodeLimits::expansion`], only elements are counted: the capacity of vectors, nodes of maps,
//! boxes and lists of unknown fields. Then, decoding may allocate twice the budget while a vector is reallocated, and
//! copies of the input's bytes as well.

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
    /// How many bytes of memory the elements of repeated fields, maps and nested messages may take for each byte of
    /// input. 64 KiB are always allowed, and copies of the input's own bytes do not count. The value 128, the default,
    /// means that there is no limit.
    #[deprecated(note = "set `memory`: 128 means no limit here, whereas 127 and 129 are limits")]
    pub expansion: usize,
}

/// The value of [`DecodeLimits::expansion`] that sets no limit.
const UNLIMITED_EXPANSION: usize = 128;

/// The number of bytes that elements may take whatever [`DecodeLimits::expansion`] is: enough for short messages.
const MIN_ELEMENT_MEMORY: usize = 64 * 1024;

/// The overhead of an allocation: the allocator's record of it, its alignment and its minimum size.
const ALLOCATION_OVERHEAD: usize = 24;

/// The memory that decoding one message may allocate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Budget {
    pub(crate) bytes: usize,
    /// The overhead in bytes that is charged for each allocation. Zero if only elements are counted, and not copies of
    /// the input.
    pub(crate) allocation_overhead: usize,
}

#[allow(deprecated, reason = "`expansion` keeps working")]
impl DecodeLimits {
    /// The default limits: a depth of 100, and half of the memory that the process may use, up to 4 GiB.
    pub const DEFAULT: Self = Self { depth: 100, memory: None, expansion: UNLIMITED_EXPANSION };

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

    /// Sets [`expansion`](Self#structfield.expansion).
    #[deprecated(note = "set `memory`: an expansion of 128 means no limit, whereas 127 and 129 are limits")]
    #[must_use]
    pub const fn expansion(mut self, expansion: usize) -> Self {
        self.expansion = expansion;
        self
    }

    /// Returns the budget for a message of `input_len` bytes.
    #[inline]
    pub(crate) fn budget(&self, input_len: usize) -> Budget {
        if self.memory.is_none() && self.expansion == UNLIMITED_EXPANSION {
            return Budget { bytes: process_memory::allowance(), allocation_overhead: ALLOCATION_OVERHEAD };
        }
        self.configured_budget(input_len)
    }

    /// Returns the memory limit in bytes, without [`expansion`](Self#structfield.expansion).
    #[doc(hidden)]
    #[must_use]
    pub fn memory_limit(&self) -> usize {
        self.memory.unwrap_or_else(process_memory::allowance)
    }

    /// Reports whether these limits allow a message of `input_len` bytes more memory than `other` does.
    #[doc(hidden)]
    #[must_use]
    pub fn allows_more_than(&self, other: &Self, input_len: usize) -> bool {
        self.budget(input_len).bytes > other.budget(input_len).bytes
    }

    #[cold]
    fn configured_budget(&self, input_len: usize) -> Budget {
        let memory = self.memory.unwrap_or(usize::MAX);
        let elements = match self.expansion {
            UNLIMITED_EXPANSION => usize::MAX,
            expansion => expansion.saturating_mul(input_len).saturating_add(MIN_ELEMENT_MEMORY),
        };
        if elements < memory {
            Budget { bytes: elements, allocation_overhead: 0 }
        } else {
            Budget { bytes: memory, allocation_overhead: ALLOCATION_OVERHEAD }
        }
    }
}

impl Default for DecodeLimits {
    fn default() -> Self {
        Self::DEFAULT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[allow(deprecated, reason = "`expansion` keeps working")]
    fn the_lower_limit_applies() {
        let bytes = |limits: DecodeLimits| limits.budget(1_000).bytes;
        assert_eq!(bytes(DecodeLimits::new()), process_memory::allowance());
        assert_eq!(bytes(DecodeLimits::new().memory(5)), 5);
        assert_eq!(bytes(DecodeLimits::new().expansion(0)), 65_536);
        assert_eq!(bytes(DecodeLimits::new().expansion(200)), 265_536);
        assert_eq!(bytes(DecodeLimits::new().expansion(200).memory(1 << 20)), 265_536);
        assert_eq!(bytes(DecodeLimits::new().memory(100_000).expansion(200)), 100_000);
        assert_eq!(bytes(DecodeLimits::new().expansion(usize::MAX)), usize::MAX);
    }
}

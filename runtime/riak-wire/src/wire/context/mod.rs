//! [`Context`]: the state that is shared while one input is decoded.
//!
//! Each nested message has a [`Reader`] of its own, which is only a position and an end, so that it fits into two
//! registers. All other state is in the one context, which is passed along with each reader.
//!
//! This file creates the context, and turns positions into errors. Each module has the methods for one part of the
//! state:
//!
//! | module | job |
//! |--|--|
//! | [`nesting`] | enters and leaves nested messages, and limits their depth |
//! | [`required`] | checks required fields, which may take a second pass over the input |
//! | [`budget`] | limits the memory that decoding allocates |
//! | [`predictions`] | predicts the lengths of repeated fields |
//! | [`groups`] | finds the end of a group, which is a nested message without a length |
//! | [`blobs`] | converts the values of `bytes` fields to [`Blob`]s |
//! | [`field_bytes`] | finds the bytes of a whole field, so that an unknown field can be kept |

mod blobs;
mod budget;
mod field_bytes;
mod groups;
mod nesting;
mod predictions;
mod required;

use std::marker::PhantomData;

pub(super) use field_bytes::MAX_TAG_LEN;
use groups::Group;
use predictions::Predictions;
pub(crate) use required::PassOutcome;

use super::Reader;
use super::missing_fields::MissingFields;
use crate::blob::{Arena, INLINE};
use crate::error::{DecodeError, DecodeErrorKind};
use crate::{Blob, DecodeLimits};

/// State shared by all readers of one input: the nesting depth, the memory that may still be allocated, and the blob
/// that the input is a slice of.
pub struct Context<'a> {
    /// The bytes of the outermost message.
    input: &'a [u8],
    /// A short blob is loaded as 24 bytes, whatever its length. At offsets below this one, all 24 lie within `input`.
    inline_end: usize,
    /// The blob that contains `input`, if there is one. Long blobs can share its memory instead of being copied.
    source: Option<&'a Blob>,
    /// Allocates the blobs that are neither short nor long.
    arena: Arena,

    /// How many levels deeper the input may nest.
    levels_left: u32,
    /// The innermost group that is being read.
    group: Option<Group>,

    /// The number of bytes that may still be allocated.
    budget: usize,
    pub(super) predictions: Predictions,

    /// Whether the message that was just entered is known to have none of its required fields yet.
    lacks_all_required: bool,
    /// The required fields that are missing so far. `None` in the first pass, which fails at the first such field.
    missing_fields: Option<Box<MissingFields>>,

    /// Keeps this public type from being `Send` and `Sync`, so that it remains free to hold raw pointers.
    not_send: PhantomData<*const u8>,
}

impl<'a> Context<'a> {
    /// Creates a context for `input`, and a reader of all of it. Long values are shared with `source` if the input lies
    /// within it.
    #[inline]
    pub(crate) fn new(input: &'a [u8], source: Option<&'a Blob>, limits: &DecodeLimits) -> (Self, Reader<'a>) {
        let context = Self {
            input,
            inline_end: input.len().saturating_sub(INLINE),
            source,
            levels_left: limits.depth,
            group: None,
            budget: limits.memory_limit(),
            predictions: Predictions::default(),
            lacks_all_required: true,
            missing_fields: None,
            arena: Arena::default(),
            not_send: PhantomData,
        };
        (context, Reader::new(input))
    }

    /// Returns the error that the value just read is not valid for `field`. For modules that convert values to foreign
    /// types.
    #[inline]
    #[must_use]
    pub fn refuse(&self, input: &Reader<'a>, field: &'static str) -> DecodeError {
        self.fail(input, DecodeErrorKind::InvalidValue { field })
    }

    /// Returns an error at the reader's position.
    #[inline]
    pub(crate) fn fail(&self, input: &Reader<'a>, kind: DecodeErrorKind) -> DecodeError {
        self.fail_at(input.address(), kind)
    }

    /// Takes an address and not a reader, because a reference would force the caller to keep its reader in memory.
    #[cold]
    #[inline(never)]
    fn fail_at(&self, address: usize, kind: DecodeErrorKind) -> DecodeError {
        DecodeError::new(kind, self.offset_of(address))
    }

    /// Returns the offset of an address in the input. Hand-written code can pass bytes from elsewhere, such as a
    /// constant. Their offset is not less than the length of the input, because the subtraction wraps.
    #[inline]
    fn offset_of(&self, address: usize) -> usize {
        address.wrapping_sub(self.input.as_ptr() as usize)
    }
}

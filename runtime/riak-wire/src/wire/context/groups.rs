//! Finds the end of a group, which is a nested message between a start tag and an end tag.
//!
//! A group has no length. So its decoder gets a reader of all bytes after the start tag, including those after the
//! group, and the context stops that reader at the end tag:
//!
//! 1. The enclosing message reads the start tag, and calls [`Context::open_group`].
//! 2. The group's decoder reads fields. It treats the end tag as an unknown field, and the code for unknown fields
//!    calls [`Context::stop_at_end_tag`]. That stores the position and empties the reader, so the decoder returns.
//! 3. The enclosing message calls [`Context::close_group`], and continues at the stored position.

use super::Context;
use crate::error::{DecodeError, DecodeErrorKind};
use crate::wire::{END_GROUP, GROUP, Reader};

/// A group that is being read as a message.
#[derive(Clone, Copy)]
pub(in crate::wire) struct Group {
    end_tag: u32,
    /// The levels left in the enclosing message. An end tag is only accepted one level deeper, so that a message nested in
    /// the group cannot end the group.
    outer_levels_left: u32,
    /// How many bytes the reader had left after the end tag. `None` until the end tag has been read.
    remaining: Option<usize>,
}

impl<'a> Context<'a> {
    /// Starts a group. Returns the group that was open until now, which has to be passed to [`Context::close_group`].
    pub(in crate::wire) fn open_group(&mut self, start_tag: u32) -> Option<Group> {
        // The same field number, with the other wire type.
        let end_tag = start_tag ^ GROUP ^ END_GROUP;
        self.group.replace(Group { end_tag, outer_levels_left: self.levels_left, remaining: None })
    }

    /// Handles an end tag that was just read from `input`. Returns the reader with no bytes left.
    ///
    /// # Errors
    ///
    /// If the tag does not end the open group.
    pub(in crate::wire) fn stop_at_end_tag(
        &mut self,
        tag: u32,
        mut input: Reader<'a>,
    ) -> Result<Reader<'a>, DecodeError> {
        match &mut self.group {
            Some(group) if group.end_tag == tag && group.outer_levels_left == self.levels_left + 1 => {
                // `rest` consumes the bytes.
                group.remaining = Some(input.rest().len());
                Ok(input)
            }
            _ => Err(self.fail(&input, DecodeErrorKind::UnexpectedEndGroup)),
        }
    }

    /// Ends the open group, and reopens `outer`. Returns how many bytes follow the end tag, or `None` if the group had
    /// no end tag.
    pub(in crate::wire) fn close_group(&mut self, outer: Option<Group>) -> Option<usize> {
        std::mem::replace(&mut self.group, outer)?.remaining
    }
}

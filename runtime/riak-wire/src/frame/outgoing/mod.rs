//! [`WriteBuffer`]: collects frames for vectored writes.
//!
//! Invariant: the bytes to be sent are those of the buffer from `sent` on, with each large value inserted at its
//! offset. Offsets are in ascending order, and none is less than `sent`.

use std::collections::VecDeque;
use std::io::IoSlice;

use super::HEADER;
use crate::Blob;
use crate::error::FrameError;
use crate::message::Message;
use crate::wire::{EncodeBuffer, LargeValue, MIN_BORROWED_LEN, Writer};

/// Frames to be written to a socket. Small frames are stored one after the other in one buffer. Values of 16 KiB or
/// more in [`Blob`] fields are not copied into it, but written to the socket from their own memory.
///
/// ```
/// # extern crate riak_wire as riak_runtime;
/// # use riak_runtime::wire::Writer;
/// # struct Ping;
/// # impl riak_runtime::Message for Ping {
/// #     const NAME: &'static str = "Ping";
/// #     fn encode<'w>(&self, out: Writer<'w>) -> Writer<'w> { out }
/// # }
/// use riak_runtime::WriteBuffer;
///
/// let mut buffer = WriteBuffer::new();
/// buffer.push(1, &Ping)?;
/// buffer.push(1, &Ping)?;
/// assert_eq!(buffer.to_vec(), [0, 0, 0, 1, 1, 0, 0, 0, 1, 1]);
///
/// // Writing: fill slices, write them, and report how much was written.
/// let mut slices = [std::io::IoSlice::new(&[]); 8];
/// let used = buffer.slices(&mut slices);
/// let written = std::io::Write::write_vectored(&mut std::io::sink(), &slices[..used]).unwrap();
/// buffer.consume(written);
/// assert!(buffer.is_empty());
/// # Ok::<(), riak_runtime::FrameError>(())
/// ```
#[derive(Debug)]
pub struct WriteBuffer {
    /// The bytes to be sent, except for large values.
    output: EncodeBuffer,
    /// How many bytes of the buffer were sent.
    sent: usize,
    large_values: VecDeque<LargeValue>,
    /// How many bytes of the first large value were sent.
    large_sent: usize,
}

/// The maximum body length: protobuf's limit, minus the byte of the code.
const MAX_BODY_LEN: usize = crate::message::MAX_LEN - 1;

/// Returns the length field of a frame with a body of this length, which is at most
/// [`MAX_BODY_LEN`]. It also counts the code.
#[expect(clippy::cast_possible_truncation, reason = "less than 2 GiB")]
fn length(body_len: usize) -> [u8; 4] {
    (body_len as u32 + 1).to_be_bytes()
}

/// Returns the error for a frame whose body has this length.
#[cold]
fn too_long(body_len: u64) -> FrameError {
    let length = usize::try_from(body_len.saturating_add(1)).unwrap_or(usize::MAX);
    FrameError::TooLong { length, max: crate::message::MAX_LEN }
}

/// Encodes the body of a frame. Unlike [`Message::encode_to_vec`], it returns an error if the body is longer than a
/// frame may be.
#[doc(hidden)]
pub fn encode_body(message: &(impl Message + ?Sized)) -> Result<Vec<u8>, FrameError> {
    let mut body = Vec::new();
    Writer::extend(&mut body, MAX_BODY_LEN, |out| message.encode(out)).map_err(too_long)?;
    Ok(body)
}

/// Encodes the *outline* of a message, in which each singular or repeated field of bytes or text is empty if it is longer than
/// 256 bytes. It shows which fields a message has, without the time to copy large values.
#[doc(hidden)]
#[inline]
pub fn encode_outline(message: &(impl Message + ?Sized)) -> Result<Vec<u8>, FrameError> {
    let mut output = EncodeBuffer::for_outline();
    Writer::append(&mut output, |_| [], [], MAX_BODY_LEN, |out| message.encode(out)).map_err(too_long)?;
    Ok(output.buffer)
}

/// The maximum capacity to keep when the buffer has been sent.
const MAX_IDLE_CAPACITY: usize = 64 * 1024;

impl Default for WriteBuffer {
    fn default() -> Self {
        Self::new()
    }
}

impl WriteBuffer {
    /// Creates an empty buffer.
    #[must_use]
    pub const fn new() -> Self {
        Self { output: EncodeBuffer::for_frames(), sent: 0, large_values: VecDeque::new(), large_sent: 0 }
    }

    /// Reports whether there is nothing to send.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sent == self.output.buffer.len() && self.large_values.is_empty()
    }

    /// Returns how many bytes there are to send.
    #[must_use]
    #[inline]
    pub fn len(&self) -> usize {
        let copied = self.output.buffer.len() - self.sent;
        if self.large_values.is_empty() { copied } else { copied + self.large_len() }
    }

    /// Returns how many bytes of large values there are to send. Not inlined, like the other functions for large
    /// values, so that small frames need few registers.
    #[inline(never)]
    fn large_len(&self) -> usize {
        self.large_values.iter().map(|large| large.blob.len()).sum::<usize>() - self.large_sent
    }

    /// Encodes a message and appends it as a frame.
    ///
    /// # Errors
    ///
    /// If code and message are longer than 2 GiB minus one byte, which is protobuf's limit. In this case nothing is
    /// appended.
    pub fn push(&mut self, code: u8, message: &impl Message) -> Result<(), FrameError> {
        self.write(code, |out| message.encode(out))
    }

    /// Appends a frame whose body is a message followed by the encoded `fields`. These fields override the message's
    /// own fields, since the last occurrence of a singular field wins.
    ///
    /// # Errors
    ///
    /// The errors of [`WriteBuffer::push`].
    pub fn push_with(&mut self, code: u8, message: &impl Message, fields: &[u8]) -> Result<(), FrameError> {
        self.write(code, |out| message.encode(out).raw(fields))
    }

    /// Appends a frame with the body that `body` writes.
    #[inline]
    #[doc(hidden)]
    pub fn write(&mut self, code: u8, body: impl for<'w> FnOnce(Writer<'w>) -> Writer<'w>) -> Result<(), FrameError> {
        if Writer::append(&mut self.output, length, [code], MAX_BODY_LEN, body).map_err(too_long)? {
            self.take_large();
        }
        Ok(())
    }

    #[inline(never)]
    fn take_large(&mut self) {
        self.large_values.extend(self.output.take_large());
    }

    /// Appends a frame whose body is already encoded. The body is copied.
    ///
    /// # Errors
    ///
    /// The errors of [`WriteBuffer::push`].
    pub fn push_body(&mut self, code: u8, body: &[u8]) -> Result<(), FrameError> {
        self.push_header(code, body.len())?;
        self.output.buffer.extend_from_slice(body);
        Ok(())
    }

    /// Appends a frame whose body is already encoded, followed by the encoded `fields`. A body of 16 KiB or more is not
    /// copied.
    ///
    /// # Errors
    ///
    /// The errors of [`WriteBuffer::push`].
    pub fn push_blob(&mut self, code: u8, body: &Blob, fields: &[u8]) -> Result<(), FrameError> {
        self.push_header(code, body.len().saturating_add(fields.len()))?;
        if body.len() < MIN_BORROWED_LEN {
            self.output.buffer.extend_from_slice(body);
        } else {
            self.large_values.push_back(LargeValue { offset: self.output.buffer.len(), blob: body.clone() });
        }
        self.output.buffer.extend_from_slice(fields);
        Ok(())
    }

    /// Appends all frames of `other`.
    ///
    /// # Panics
    ///
    /// If part of a frame of `other` was already sent.
    pub fn append(&mut self, other: WriteBuffer) {
        assert!(other.sent == 0 && other.large_sent == 0, "a frame was sent in part elsewhere");
        self.extend(&other.output.buffer, other.large_values);
    }

    /// Appends the bytes and large values of another buffer, of which nothing has been sent.
    fn extend(&mut self, bytes: &[u8], large_values: impl IntoIterator<Item = LargeValue>) {
        let start = self.output.buffer.len();
        self.output.buffer.extend_from_slice(bytes);
        let large_values = large_values.into_iter();
        self.large_values.extend(large_values.map(|large| LargeValue { offset: start + large.offset, ..large }));
    }

    /// Appends the only frame of `other`, with `fields` at the end of the frame. No part of `other` may have been sent.
    /// Leaves out `fields` if the frame would become too long.
    #[doc(hidden)]
    pub fn push_frame(&mut self, other: &Self, fields: &[u8]) {
        let start = self.output.buffer.len();
        self.extend(&other.output.buffer, other.large_values.iter().cloned());
        let body_len = other.len() - HEADER + fields.len();
        if body_len <= MAX_BODY_LEN {
            self.output.buffer[start..start + 4].copy_from_slice(&length(body_len));
            self.output.buffer.extend_from_slice(fields);
        }
    }

    fn push_header(&mut self, code: u8, body_len: usize) -> Result<(), FrameError> {
        if body_len > MAX_BODY_LEN {
            return Err(too_long(body_len as u64));
        }
        let [first, second, third, fourth] = length(body_len);
        self.output.buffer.extend_from_slice(&[first, second, third, fourth, code]);
        Ok(())
    }

    /// Fills `slices` with the bytes to be sent, in order, and returns how many slices were used. If all were used,
    /// there may be more bytes to send.
    pub fn slices<'b>(&'b self, slices: &mut [IoSlice<'b>]) -> usize {
        let max = slices.len();
        let mut used = 0;
        let mut start = self.sent;
        let mut large_start = self.large_sent;
        let mut add = |bytes: &'b [u8]| {
            if !bytes.is_empty() && used < max {
                slices[used] = IoSlice::new(bytes);
                used += 1;
            }
        };
        // Each large value takes at least one slice.
        for large in self.large_values.iter().take(max) {
            add(&self.output.buffer[start..large.offset]);
            add(&large.blob[large_start..]);
            start = large.offset;
            large_start = 0;
        }
        add(&self.output.buffer[start..]);
        used
    }

    /// Reports that the first `count` bytes were sent, and discards them.
    ///
    /// # Panics
    ///
    /// If there are fewer bytes to send.
    #[inline]
    pub fn consume(&mut self, count: usize) {
        if self.large_values.is_empty() && count == self.output.buffer.len() - self.sent {
            self.clear();
        } else {
            self.consume_part(count);
        }
    }

    #[inline]
    fn clear(&mut self) {
        self.sent = 0;
        self.output.buffer.clear();
        if self.output.buffer.capacity() > MAX_IDLE_CAPACITY {
            self.shrink();
        }
    }

    #[cold]
    fn shrink(&mut self) {
        self.output.buffer.shrink_to(MAX_IDLE_CAPACITY);
    }

    #[inline(never)]
    fn consume_part(&mut self, mut count: usize) {
        while let Some(large) = self.large_values.front() {
            let preceding_len = large.offset - self.sent;
            if count < preceding_len {
                break;
            }
            count -= preceding_len;
            self.sent = large.offset;
            let unsent_len = large.blob.len() - self.large_sent;
            if count < unsent_len {
                self.large_sent += count;
                count = 0;
                break;
            }
            count -= unsent_len;
            self.large_sent = 0;
            self.large_values.pop_front();
        }
        assert!(count <= self.output.buffer.len() - self.sent, "more bytes were sent than there were");
        self.sent += count;
        if self.is_empty() {
            self.clear();
        } else if self.sent >= MAX_IDLE_CAPACITY && self.sent >= self.output.buffer.len() / 2 {
            // A buffer that is never sent completely would otherwise grow without bound.
            self.output.buffer.drain(..self.sent);
            self.large_values.iter_mut().for_each(|large| large.offset -= self.sent);
            self.sent = 0;
        }
    }

    /// Returns a copy of all bytes to be sent, for tests and small buffers.
    #[must_use]
    pub fn to_vec(&self) -> Vec<u8> {
        let mut slices = vec![IoSlice::new(&[]); 2 * self.large_values.len() + 1];
        let used = self.slices(&mut slices);
        slices[..used].iter().map(|slice| &**slice).collect::<Vec<_>>().concat()
    }
}

#[cfg(test)]
#[allow(clippy::cast_possible_truncation, reason = "small numbers as test data")]
mod tests;

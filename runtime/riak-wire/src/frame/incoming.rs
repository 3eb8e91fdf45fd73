//! [`FrameReader`]: splits a byte stream into frames.
//!
//! Invariants: Bytes leave the buffer only as whole frames. Therefore, if a connection ends while there are bytes in
//! the buffer, the last frame is incomplete. Memory is reserved in proportion to the bytes that have arrived, not to
//! the length that a frame announces.

use super::{Frame, HEADER, MAX_FRAME};
use crate::blob::ReadBuffer;
use crate::error::FrameError;

/// The number of bytes to read from a socket at once.
const READ_SIZE: usize = 16 * 1024;

/// The number of bytes of a frame for which memory is reserved as soon as the frame's length has arrived. For a longer
/// frame, the buffer grows in steps to [`GROWTH_FACTOR`] times the bytes that have arrived, so that most of a frame is
/// moved at most once.
const INITIAL_RESERVATION: usize = 1024 * 1024;
const GROWTH_FACTOR: usize = 4;

/// Splits incoming bytes into frames. Fill [`FrameReader::spare`], report how much with
/// [`FrameReader::advance`], then take frames until there are none.
///
/// ```
/// # extern crate riak_wire as riak_runtime;
/// use riak_runtime::FrameReader;
///
/// let mut reader = FrameReader::default();
/// let arrived = [0, 0, 0, 1, 2, 0, 0, 0];
/// reader.spare()[..8].copy_from_slice(&arrived);
/// reader.advance(8);
/// let frame = reader.next_frame()?.expect("a whole frame has arrived");
/// assert_eq!((frame.code, frame.body.len()), (2, 0));
/// assert!(reader.next_frame()?.is_none());
/// assert!(reader.is_within_frame());
/// # Ok::<(), riak_runtime::FrameError>(())
/// ```
pub struct FrameReader {
    buffer: ReadBuffer,
    max_frame: usize,
    /// Bytes of a refused frame that are still to be discarded.
    to_discard: usize,
}

impl Default for FrameReader {
    fn default() -> Self {
        Self::new(MAX_FRAME)
    }
}

impl FrameReader {
    /// Creates a reader that refuses frames whose code and body are longer than `max_frame` bytes. The default is
    /// [`MAX_FRAME`].
    #[must_use]
    pub fn new(max_frame: usize) -> Self {
        Self { buffer: ReadBuffer::new(READ_SIZE), max_frame, to_discard: 0 }
    }

    /// Returns the buffer for the next bytes. It is never empty. Once the length of a frame has arrived, the buffer has
    /// space for the rest of the frame, but at first for no more than 1 MiB of it. For a longer frame, the buffer grows
    /// with the bytes that arrive.
    pub fn spare(&mut self) -> &mut [u8] {
        // Reserves no more than the missing bytes: the block of the current frame has space for these, and asking for
        // more would move the frame at every read.
        match self.missing() {
            0 => self.buffer.spare(READ_SIZE / 2),
            missing => self.buffer.spare(missing),
        }
    }

    /// Reports that the first `count` bytes of [`FrameReader::spare`] were filled.
    ///
    /// # Panics
    ///
    /// If `count` exceeds the spare space.
    pub fn advance(&mut self, count: usize) {
        self.buffer.advance(count);
    }

    /// Reports whether there are bytes that were not taken as frames. After all complete frames were taken, this means
    /// that the last frame is incomplete.
    #[must_use]
    pub fn is_within_frame(&self) -> bool {
        self.to_discard > 0 || !self.buffer.filled().is_empty()
    }

    /// Discards the frame that was refused as too long, including the bytes that are still to arrive, so that the next
    /// frame can be read.
    #[doc(hidden)]
    pub fn skip_frame(&mut self) {
        self.to_discard = length(self.buffer.filled()).map_or(0, |length| length.saturating_add(4));
    }

    /// Returns how much memory the current frame takes once [`FrameReader::spare`] is called.
    #[doc(hidden)]
    #[must_use]
    pub fn needed(&self) -> usize {
        self.buffer.filled().len() + self.missing()
    }

    /// Returns how many bytes are still missing from the current frame, or from the part of a long frame for which
    /// memory is reserved now. Returns 0 for a length over the maximum, which will be refused.
    #[doc(hidden)]
    #[must_use]
    pub fn missing(&self) -> usize {
        let filled = self.buffer.filled();
        let Some(length) = length(filled).filter(|&length| length <= self.max_frame) else { return 0 };
        let mut part = INITIAL_RESERVATION;
        while part <= filled.len() {
            part = part.saturating_mul(GROWTH_FACTOR);
        }
        length.saturating_add(4).min(part).saturating_sub(filled.len())
    }

    /// Returns the next complete frame, or `None` until one has arrived.
    ///
    /// # Errors
    ///
    /// If a frame's length is zero or over the maximum. The stream cannot be read any further, and each later call
    /// fails as well.
    pub fn next_frame(&mut self) -> Result<Option<Frame>, FrameError> {
        if self.to_discard > 0 {
            let arrived = self.to_discard.min(self.buffer.filled().len());
            self.buffer.skip(arrived);
            self.to_discard -= arrived;
            if self.to_discard > 0 {
                return Ok(None);
            }
        }
        let filled = self.buffer.filled();
        let Some(length) = length(filled) else { return Ok(None) };
        if length == 0 {
            return Err(FrameError::Empty);
        }
        if length > self.max_frame {
            return Err(FrameError::TooLong { length, max: self.max_frame });
        }
        if filled.len() - 4 < length {
            return Ok(None);
        }
        let code = filled[4];
        self.buffer.skip(HEADER);
        Ok(Some(Frame { code, body: self.buffer.take(length - 1) }))
    }
}

/// Returns the length at the start of a frame, once it has arrived.
fn length(bytes: &[u8]) -> Option<usize> {
    let (length, _) = bytes.split_first_chunk::<4>()?;
    Some(u32::from_be_bytes(*length) as usize)
}

#[cfg(test)]
#[allow(clippy::cast_possible_truncation, reason = "small numbers as test data")]
mod tests {
    use super::*;

    /// Feeds bytes as a socket does: no more than there is space for.
    fn feed(reader: &mut FrameReader, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let spare = reader.spare();
            let count = spare.len().min(bytes.len());
            spare[..count].copy_from_slice(&bytes[..count]);
            reader.advance(count);
            bytes = &bytes[count..];
        }
    }

    #[test]
    #[cfg_attr(miri, ignore = "takes minutes under Miri")]
    fn frames_are_split_correctly_whatever_the_size_of_reads() {
        let mut stream = Vec::new();
        let bodies: Vec<Vec<u8>> = [0usize, 1, 22, 23, 24, 100, 40_000, 0, 5]
            .iter()
            .map(|&len| (0..len).map(|index| (index % 251) as u8).collect())
            .collect();
        for (index, body) in bodies.iter().enumerate() {
            stream.extend((body.len() as u32 + 1).to_be_bytes());
            stream.push(index as u8);
            stream.extend(body);
        }
        for piece in [1, 2, 3, 7, 1000, 8192] {
            let mut reader = FrameReader::default();
            let mut frames = Vec::new();
            for bytes in stream.chunks(piece) {
                feed(&mut reader, bytes);
                while let Some(frame) = reader.next_frame().unwrap() {
                    frames.push(frame);
                }
            }
            assert!(!reader.is_within_frame());
            assert_eq!(frames.len(), bodies.len());
            for (index, (frame, body)) in frames.iter().zip(&bodies).enumerate() {
                assert_eq!((usize::from(frame.code), frame.body.as_slice()), (index, body.as_slice()));
            }
        }
    }

    #[test]
    #[cfg_attr(miri, ignore = "takes minutes under Miri")]
    fn a_large_frame_is_not_moved_when_it_arrives_in_small_pieces() {
        let mut reader = FrameReader::default();
        let length = 100_000u32;
        feed(&mut reader, &length.to_be_bytes());
        feed(&mut reader, &[7]);
        let mut starts = std::collections::BTreeSet::new();
        for _ in 1..length {
            assert!(reader.next_frame().unwrap().is_none());
            feed(&mut reader, &[1]);
            starts.insert(reader.buffer.filled().as_ptr());
        }
        let frame = reader.next_frame().unwrap().unwrap();
        assert_eq!((frame.code, frame.body.len(), starts.len()), (7, 99_999, 1));
    }

    #[test]
    fn a_frame_that_is_too_long_can_be_skipped() {
        let mut stream = 50_000u32.to_be_bytes().to_vec();
        stream.extend(vec![9; 50_000]);
        stream.extend([0, 0, 0, 2, 7, 8]);
        for piece in [if cfg!(miri) { 301 } else { 3 }, 5000, 1 << 20] {
            let mut reader = FrameReader::new(100);
            let mut frames = Vec::new();
            for bytes in stream.chunks(piece) {
                feed(&mut reader, bytes);
                loop {
                    match reader.next_frame() {
                        Ok(Some(frame)) => frames.push(frame),
                        Ok(None) => break,
                        Err(error) => {
                            assert_eq!(error, FrameError::TooLong { length: 50_000, max: 100 });
                            reader.skip_frame();
                        }
                    }
                }
                assert!(reader.buffer.filled().len() <= READ_SIZE, "the refused frame is buffered");
            }
            assert!(frames.len() == 1 && frames[0].code == 7 && !reader.is_within_frame());
        }
    }

    #[test]
    #[cfg_attr(miri, ignore = "takes minutes under Miri")]
    fn memory_is_reserved_in_proportion_to_arrived_bytes() {
        let length = MAX_FRAME as u32;
        let mut reader = FrameReader::default();
        feed(&mut reader, &length.to_be_bytes());
        let (mut arrived, mut starts) = (4, std::collections::BTreeSet::new());
        while reader.next_frame().unwrap().is_none() {
            let spare = reader.spare().len();
            assert!(
                spare <= INITIAL_RESERVATION.max(GROWTH_FACTOR * arrived),
                "{spare} bytes are spare after {arrived}"
            );
            let count = spare.min(100_000).min(MAX_FRAME + 4 - arrived);
            reader.advance(count);
            arrived += count;
            starts.insert(reader.buffer.filled().as_ptr());
        }
        assert_eq!(arrived, MAX_FRAME + 4);
        // A frame of 64 MiB grows at 1, 4 and 16 MiB, and for its last bytes.
        assert!(starts.len() <= 5, "{}", starts.len());
    }

    #[test]
    fn lengths_out_of_bounds_are_refused_before_they_are_buffered() {
        let mut reader = FrameReader::new(100);
        feed(&mut reader, &[0, 0, 0, 101]);
        assert_eq!(reader.next_frame(), Err(FrameError::TooLong { length: 101, max: 100 }));
        assert!(reader.spare().len() <= READ_SIZE);
        let mut reader = FrameReader::new(100);
        feed(&mut reader, &[0, 0, 0, 0, 9]);
        assert_eq!(reader.next_frame(), Err(FrameError::Empty));
    }
}

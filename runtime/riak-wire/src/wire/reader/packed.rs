//! Packed repeated fields: a run of numbers after one length prefix.
//!
//! Invariant: the values are counted before the first value is read, so that their vector grows once, and is charged to
//! the budget in advance.

use super::Reader;
use crate::error::{DecodeError, DecodeErrorKind};
use crate::varint::{self, CONTINUATION_BITS, compact, decode_two_to_five};
use crate::wire::{Context, growth};

/// The number of varints that are read at once if they are equally long.
const BLOCK_LEN: usize = 8;

impl<'a> Reader<'a> {
    /// Reads a packed run of varints, and converts each of them with `convert`.
    ///
    /// # Errors
    ///
    /// If the input ends within the run, a varint is malformed, or the values take too much memory.
    #[expect(clippy::inline_always, reason = "the reader stays in registers")]
    #[inline(always)]
    pub(in crate::wire) fn packed_varints<V: Copy + Default>(
        &mut self,
        values: &mut Vec<V>,
        convert: impl Fn(u64) -> V,
        ctx: &mut Context<'a>,
    ) -> Result<(), DecodeError> {
        self.nested(ctx)?.varints(values, convert, ctx)
    }

    /// Reads all remaining bytes as varints.
    fn varints<V: Copy + Default>(
        mut self,
        values: &mut Vec<V>,
        convert: impl Fn(u64) -> V,
        ctx: &mut Context<'a>,
    ) -> Result<(), DecodeError> {
        let count = varint::count(self.peek_rest());
        growth::reserve_all(values, count, &self, ctx)?;
        let old_len = values.len();
        values.resize(old_len + count, V::default());
        let mut unread = &mut values[old_len..];
        while !unread.is_empty() {
            let (count, len) = read_equal_width(self.peek_rest(), unread, &convert);
            // SAFETY: `len` counts bytes of `peek_rest`, so they are left.
            self.cursor = unsafe { self.cursor.add(len) };
            let (_, others) = unread.split_at_mut(count);
            // If the first varints differed in length, read all others one by one. Otherwise, read one block one by
            // one, and then try again.
            let single = if count == 0 { others.len() } else { others.len().min(BLOCK_LEN) };
            let (single, rest) = others.split_at_mut(single);
            for value in single {
                *value = convert(self.run_varint(ctx)?);
            }
            unread = rest;
        }
        if self.is_empty() { Ok(()) } else { Err(self.varint_error(ctx)) }
    }

    /// Reads a varint that is most likely one byte long, or as long as the previous varint.
    #[expect(clippy::inline_always, reason = "otherwise the result passes through memory, which takes twice the time")]
    #[inline(always)]
    fn run_varint(&mut self, ctx: &Context<'a>) -> Result<u64, DecodeError> {
        if self.remaining() < 8 {
            return self.varint(ctx);
        }
        // SAFETY: eight bytes are left.
        let word = u64::from_le_bytes(unsafe { self.cursor.cast::<[u8; 8]>().read() });
        let (value, len) = if word & 0x80 == 0 {
            (word & 0x7f, 1)
        } else if let Some(decoded) = decode_two_to_five(word) {
            decoded
        } else if word & 1 << 47 == 0 {
            // Most likely a time in milliseconds. In `decode_two_to_five`, a branch for this length would cost as much
            // as it gains.
            (compact(word & 0x7f7f_7f7f_7f7f), 6)
        } else {
            return self.varint(ctx);
        };
        // SAFETY: `len` is at most 6, and eight bytes are left.
        self.cursor = unsafe { self.cursor.add(len) };
        Ok(value)
    }

    /// Reads a packed run of fixed-size values, and converts each of them with `convert`.
    ///
    /// # Errors
    ///
    /// If the input ends within the run, or the values take too much memory.
    #[expect(clippy::inline_always, reason = "the reader stays in registers")]
    #[inline(always)]
    pub(in crate::wire) fn packed_arrays<V: Copy + Default, const N: usize>(
        &mut self,
        values: &mut Vec<V>,
        convert: impl Fn([u8; N]) -> V,
        ctx: &mut Context<'a>,
    ) -> Result<(), DecodeError> {
        self.nested(ctx)?.arrays(values, convert, ctx)
    }

    /// Reads all remaining bytes as fixed-size values.
    fn arrays<V: Copy + Default, const N: usize>(
        mut self,
        values: &mut Vec<V>,
        convert: impl Fn([u8; N]) -> V,
        ctx: &mut Context<'a>,
    ) -> Result<(), DecodeError> {
        let (arrays, rest) = self.peek_rest().as_chunks();
        growth::reserve_all(values, arrays.len(), &self, ctx)?;
        values.extend(arrays.iter().map(|bytes| convert(*bytes)));
        if rest.is_empty() {
            return Ok(());
        }
        self.cursor = self.end;
        Err(ctx.fail(&self, DecodeErrorKind::Truncated))
    }
}

/// Reads varints, a block at a time, as long as they have the same length as the first varint. Returns how many values
/// and how many bytes were read.
///
/// Long runs of timestamps and counters have equal lengths, and then need no branch for each value.
fn read_equal_width<V>(bytes: &[u8], values: &mut [V], convert: &impl Fn(u64) -> V) -> (usize, usize) {
    let Some(first) = bytes.first_chunk() else { return (0, 0) };
    let ends = !u64::from_le_bytes(*first) & CONTINUATION_BITS;
    if ends == 0 {
        return (0, 0);
    }
    // All bits up to the end of the first byte that ends a varint.
    let mask = ends ^ (ends - 1);
    let continuation = CONTINUATION_BITS & mask >> 8;
    let len = mask.count_ones() as usize / 8;
    let mut read = 0;
    for block in values.as_chunks_mut::<BLOCK_LEN>().0 {
        // The last varint of the block also needs eight readable bytes.
        let Some(bytes) = bytes.get(read * len..).and_then(|rest| rest.get(..(BLOCK_LEN - 1) * len + 8)) else {
            break;
        };
        let mut differences = 0;
        for (index, value) in block.iter_mut().enumerate() {
            // SAFETY: `index < BLOCK_LEN`, and `bytes` holds `(BLOCK_LEN - 1) * len + 8` bytes, so eight bytes are
            // readable at `index * len`.
            let word = unsafe { bytes.as_ptr().add(index * len).cast::<[u8; 8]>().read() };
            let word = u64::from_le_bytes(word) & mask;
            differences |= word & CONTINUATION_BITS ^ continuation;
            *value = convert(compact(word & !CONTINUATION_BITS));
        }
        if differences != 0 {
            break;
        }
        read += BLOCK_LEN;
    }
    (read, read * len)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::DecodeLimits;
    use crate::test_rng::{Rng, repetitions};
    use crate::wire::{Fixed32, Int64, Reads, Uint64, Writer, Writes};

    /// Decodes the run one varint at a time.
    fn one_by_one(bytes: &[u8]) -> Result<Vec<u64>, DecodeErrorKind> {
        let (ctx, mut input) = Context::new(bytes, None, &DecodeLimits::DEFAULT);
        let mut run = input.nested(&ctx).map_err(|error| error.kind().clone())?;
        let mut values = Vec::new();
        while run.remaining() > 0 {
            values.push(run.varint(&ctx).map_err(|error| error.kind().clone())?);
        }
        Ok(values)
    }

    #[test]
    fn a_run_equals_its_values_read_one_by_one() {
        let mut rng = Rng::with_seed(5);
        for _ in 0..repetitions(20_000) {
            let bits = rng.usize(..64);
            let values: Vec<u64> = (0..rng.usize(..40))
                .map(|_| rng.u64(..) >> if rng.usize(..4) == 0 { rng.usize(..64) } else { bits })
                .collect();
            let mut bytes = Writer::collect("", 0, |out| Uint64::put_packed(0x0a, &values, out));
            if bytes.is_empty() {
                continue;
            }
            let (mut ctx, mut input) = Context::new(&bytes[1..], None, &DecodeLimits::DEFAULT);
            let mut read = Vec::new();
            Uint64::read_packed(&mut read, &mut input, &mut ctx).unwrap();
            assert_eq!((read, input.remaining()), (values, 0));
            // A malformed run gives the same error as reading it one by one.
            let index = 1 + rng.usize(..bytes.len() - 1);
            bytes[index] ^= 0x80;
            let (mut ctx, mut input) = Context::new(&bytes[1..], None, &DecodeLimits::DEFAULT);
            let mut read = Vec::new();
            let ours = Uint64::read_packed(&mut read, &mut input, &mut ctx);
            assert_eq!(ours.map(|()| read).map_err(|error| error.kind().clone()), one_by_one(&bytes[1..]));
        }
    }

    #[test]
    fn a_run_that_ends_within_a_value_is_refused() {
        let (mut ctx, mut input) = Context::new(&[5, 1, 2, 3, 4, 5], None, &DecodeLimits::DEFAULT);
        let error = Fixed32::read_packed(&mut Vec::new(), &mut input, &mut ctx).unwrap_err();
        assert_eq!((error.kind(), error.offset()), (&DecodeErrorKind::Truncated, 6));
    }

    #[test]
    fn a_run_stays_within_the_memory_limit() {
        let limits = DecodeLimits::new().memory(64 * 1024);
        let values = vec![0; 10_000];
        let bytes = Writer::collect("", 0, |out| Int64::put_packed(0x0a, &values, out));
        let (mut ctx, mut input) = Context::new(&bytes[1..], None, &limits);
        let error = Int64::read_packed(&mut Vec::new(), &mut input, &mut ctx).unwrap_err();
        assert_eq!(*error.kind(), DecodeErrorKind::TooManyElements);
    }
}

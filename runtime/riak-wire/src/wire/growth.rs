//! Growth of the vectors that values are decoded into.
//!
//! Invariant: all capacity that a vector gains is charged to the budget of the [`Context`], so that no input allocates
//! more than [`DecodeLimits`](crate::DecodeLimits) allows for its size.

use super::{Context, Reader};
use crate::error::{DecodeError, DecodeErrorKind};

/// Vectors of values up to this size start with a capacity of four; larger values often occur only once.
const MAX_SMALL_VALUE_SIZE: usize = 64;

/// The maximum number of values for which capacity is reserved on an estimate. For more values, doubling the capacity
/// costs little, whereas a wrong estimate would cost much.
const MAX_ESTIMATE: usize = 4096;

/// Ensures capacity for one more value.
#[inline]
pub(super) fn reserve_one<'a, V>(
    values: &mut Vec<V>,
    input: &Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    if values.len() < values.capacity() { Ok(()) } else { grow(values, input.clone(), ctx) }
}

/// Doubles the capacity, or makes the first allocation.
#[expect(clippy::needless_pass_by_value, reason = "a caller would have to keep the reader in memory")]
#[cold]
#[inline(never)]
fn grow<'a, V>(values: &mut Vec<V>, input: Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
    let min_capacity = if size_of::<V>() <= MAX_SMALL_VALUE_SIZE { 4 } else { 1 };
    grow_by(values, 1, values.len().max(min_capacity), &input, ctx)
}

/// Ensures capacity for one more message of a run, as [`reserve_one`] does. `input` is positioned after the message,
/// and `tag` is that of the run.
#[inline]
pub(super) fn reserve_message<'a, M>(
    tag: u32,
    messages: &mut Vec<M>,
    input: &Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    if messages.len() < messages.capacity() { Ok(()) } else { grow_run(tag, messages, input.clone(), ctx) }
}

/// Reserves capacity for the rest of a run. The messages of a long run are counted first: they take much memory, and
/// doubling the vector could waste gigabytes, or exceed the budget although the messages would fit.
#[cold]
#[inline(never)]
fn grow_run<'a, M>(
    tag: u32,
    messages: &mut Vec<M>,
    input: Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    if messages.len() < MAX_ESTIMATE {
        return grow(messages, input, ctx);
    }
    let mut next = input.clone();
    let run = if next.take_tag(tag) { 1 + next.count_delimited(tag, ctx) } else { 1 };
    // Grows by at least half, so that many short runs do not move the vector each time.
    grow_by(messages, run, run.max(messages.len() / 2), &input, ctx)
}

/// Adds capacity for `wanted` values to a full vector, or for as many as the budget allows. Fails if the budget allows
/// fewer than `min`.
fn grow_by<'a, V>(
    values: &mut Vec<V>,
    min: usize,
    wanted: usize,
    input: &Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    let more = ctx.charge_growth::<V>(values.len(), wanted);
    if more >= min {
        reserve(values, more);
    }
    if values.len() < values.capacity() { Ok(()) } else { Err(ctx.fail(input, DecodeErrorKind::TooManyElements)) }
}

/// If an allocation of at least this size fails, decoding returns an error. If a smaller allocation fails, the process
/// is aborted, as usual in Rust.
const MIN_FALLIBLE_SIZE: usize = 1 << 20;

/// Reserves capacity for `more` values beyond those that the vector holds, or none if there is no memory for them.
#[inline]
fn reserve<V>(values: &mut Vec<V>, more: usize) {
    if more >= const { MIN_FALLIBLE_SIZE / if size_of::<V>() == 0 { 1 } else { size_of::<V>() } } {
        reserve_large(values, more);
    } else if values.capacity() == 0 {
        // Avoids the code path of `Vec` that also moves existing elements.
        std::mem::forget(std::mem::replace(values, Vec::with_capacity(more)));
    } else {
        values.reserve_exact(more);
    }
}

#[cold]
#[inline(never)]
fn reserve_large<V>(values: &mut Vec<V>, more: usize) {
    // The callers check the capacity.
    let _ = values.try_reserve_exact(more);
}

/// Reserves capacity for the rest of a run, as far as the limits allow: for as many values as the `remaining` bytes of
/// the input hold if each takes `value_len` bytes, plus an eighth.
#[inline]
pub(super) fn reserve_run<V>(values: &mut Vec<V>, value_len: usize, remaining: usize, ctx: &mut Context<'_>) {
    let estimate = remaining / value_len.max(1);
    let more = ctx.predictions.take_allowance((estimate + estimate / 8 + 1).min(MAX_ESTIMATE), size_of::<V>());
    reserve_affordable(values, more, ctx);
}

/// Reserves capacity for `count` more values, or fails if the limits do not allow it.
#[inline]
pub(super) fn reserve_all<'a, V>(
    values: &mut Vec<V>,
    count: usize,
    input: &Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    reserve_affordable(values, count, ctx);
    if values.capacity() - values.len() < count {
        return Err(ctx.fail(input, DecodeErrorKind::TooManyElements));
    }
    Ok(())
}

/// Reserves capacity for `more` values, as far as the budget allows.
#[inline]
pub(super) fn reserve_affordable<V>(values: &mut Vec<V>, more: usize, ctx: &mut Context<'_>) {
    // The most frequent case, which needs none of the checks below.
    if values.capacity() == 0 {
        let more = ctx.charge_growth::<V>(0, more);
        return reserve(values, more);
    }
    let spare = values.capacity() - values.len();
    if spare >= more || size_of::<V>() == 0 {
        return;
    }
    // At least doubles the capacity; otherwise many short runs of one field would move the vector once for each run.
    let wanted = if values.len() > 1 { more.max(values.len()) } else { more };
    let more = ctx.charge_growth::<V>(values.capacity(), wanted - spare);
    reserve(values, spare + more);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::DecodeLimits;

    #[test]
    fn capacity_is_charged_and_bounded() {
        let input = [0; 1000];
        let limits = DecodeLimits::new().memory(64 * 1024);
        let (mut ctx, reader) = Context::new(&input, None, &limits);
        let mut values: Vec<[u8; 100]> = Vec::new();
        let refused = (0..10_000).find(|_| {
            let refused = reserve_one(&mut values, &reader, &mut ctx).is_err();
            if !refused {
                values.push([0; 100]);
            }
            refused
        });
        assert!(refused.is_some());
        assert!(values.capacity() * 100 <= 64 * 1024);
    }

    #[test]
    fn predictions_are_limited_by_the_budget() {
        let input = [0; 10];
        let limits = DecodeLimits::new().memory(64 * 1024);
        let (mut ctx, _) = Context::new(&input, None, &limits);
        let mut all: Vec<Vec<[u8; 100]>> = Vec::new();
        for _ in 0..100 {
            let mut values = vec![[0; 100]];
            reserve_run(&mut values, 2, 1_000_000, &mut ctx);
            all.push(values);
        }
        let capacity: usize = all.iter().map(|values| values.capacity() - 1).sum();
        assert!(capacity * 100 <= 64 * 1024, "{capacity}");
    }

    #[test]
    #[cfg_attr(miri, ignore = "takes minutes under Miri")]
    fn short_runs_do_not_move_the_vector_each_time() {
        let input = vec![0; 1_000_000];
        let (mut ctx, _) = Context::new(&input, None, &DecodeLimits::DEFAULT);
        let mut values: Vec<u64> = Vec::new();
        let mut moves = 0;
        for _ in 0..10_000 {
            let before = values.capacity();
            reserve_affordable(&mut values, 2, &mut ctx);
            moves += usize::from(values.capacity() != before);
            values.extend([1, 2]);
        }
        assert!(moves < 20, "{moves}");
    }

    #[test]
    fn the_budget_can_be_used_up_to_the_last_byte() {
        // Memory for 327 vectors of two values and one of a single value, each with the overhead of its allocation.
        let limits = DecodeLimits::new().memory(327 * (200 + 24) + 100 + 24);
        let (mut ctx, _) = Context::new(&[], None, &limits);
        let mut capacity_of_two = || {
            let mut values: Vec<[u8; 100]> = Vec::new();
            reserve_affordable(&mut values, 2, &mut ctx);
            values.capacity()
        };
        assert!((0..327).all(|_| capacity_of_two() == 2));
        assert_eq!([capacity_of_two(), capacity_of_two()], [1, 0]);
    }
}

//! Grows the vectors of repeated fields while they are decoded.
//!
//! The *budget* of the [`Context`] is the memory that decoding may still allocate. A *run* is a sequence of consecutive
//! fields with the same tag, which is how a repeated field usually arrives.
//!
//! | function | called | adds capacity for | if memory is short |
//! |--|--|--|--|
//! | [`reserve_one`] | before each value | as many values again, if the vector is full | fails if not even one fits |
//! | [`reserve_one_message`] | before each message | the same, or the rest of a long run | the same, or fails if that rest does not fit |
//! | [`reserve_all`] | before a packed field | the counted values | fails |
//! | [`reserve_affordable`] | before a run of messages | the expected messages | adds less |
//! | [`reserve_estimated`] | after the first value of other runs | an estimate of the rest | adds less |
//!
//! The last two only save reallocations. One of the first two is still called for each value.
//!
//! Invariant: all capacity that a vector gains is charged to the budget, so that no input allocates more than
//! [`DecodeLimits`](crate::DecodeLimits) allows.

#[cfg(test)]
mod tests;

use super::{Context, Reader};
use crate::error::{DecodeError, DecodeErrorKind};

/// Vectors of values up to this size start with a capacity of four; larger values often occur only once.
const MAX_SMALL_VALUE_SIZE: usize = 64;

/// The maximum number of values for which capacity is reserved on an estimate. For more values, doubling the capacity
/// costs little, whereas a wrong estimate would cost much.
const MAX_ESTIMATE: usize = 4096;

/// From this length on, a full vector of messages is not doubled. The rest of the run is counted instead.
const MIN_COUNTED_LEN: usize = MAX_ESTIMATE;

/// If an allocation of at least this many bytes fails, decoding returns an error. If a smaller allocation fails, the
/// process is aborted, as usual in Rust.
const MIN_FALLIBLE_SIZE: usize = 1 << 20;

/// Ensures capacity for one more value. An error has the position of `input`.
#[inline]
pub(super) fn reserve_one<'a, V>(
    values: &mut Vec<V>,
    input: &Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    if values.len() < values.capacity() { Ok(()) } else { grow_by_doubling(values, input.clone(), ctx) }
}

/// Ensures capacity for one more message of a run with this tag. `input` is positioned after that message.
#[inline]
pub(super) fn reserve_one_message<'a, M>(
    tag: u32,
    messages: &mut Vec<M>,
    input: &Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    if messages.len() < messages.capacity() { Ok(()) } else { grow_for_run(tag, messages, input.clone(), ctx) }
}

/// Ensures capacity for `count` more values. An error has the position of `input`.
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

/// Reserves capacity for `count` more values, or for as many as the budget allows.
#[inline]
pub(super) fn reserve_affordable<V>(values: &mut Vec<V>, count: usize, ctx: &mut Context<'_>) {
    // The most frequent case, which needs none of the checks below.
    if values.capacity() == 0 {
        let granted = ctx.charge_growth::<V>(0, count);
        return allocate(values, granted);
    }
    let spare = values.capacity() - values.len();
    if spare >= count || size_of::<V>() == 0 {
        return;
    }
    // Makes room for at least as many values as the vector has. Otherwise, many short runs of one field would move the
    // vector once for each run.
    let wanted_spare = if values.len() > 1 { count.max(values.len()) } else { count };
    let granted = ctx.charge_growth::<V>(values.capacity(), wanted_spare - spare);
    allocate(values, spare + granted);
}

/// Reserves capacity for the rest of a run, assuming that the run fills the `remaining_bytes` of its message. For
/// example, if 800 bytes remain and the first value took 10, the estimate is 80 values. An eighth and one more are
/// added, in case later values are shorter, which makes 91.
#[inline]
pub(super) fn reserve_estimated<V>(
    values: &mut Vec<V>,
    bytes_per_value: usize,
    remaining_bytes: usize,
    ctx: &mut Context<'_>,
) {
    let estimate = remaining_bytes / bytes_per_value.max(1);
    let wanted = (estimate + estimate / 8 + 1).min(MAX_ESTIMATE);
    // Estimates may be wrong, so all estimates of one input share a limit of their own, besides the budget.
    let count = ctx.take_allowance(wanted, size_of::<V>());
    reserve_affordable(values, count, ctx);
}

/// Doubles the capacity of a full vector, or makes its first allocation.
#[expect(clippy::needless_pass_by_value, reason = "with a reference, a caller would have to keep its reader in memory")]
#[cold]
#[inline(never)]
fn grow_by_doubling<'a, V>(values: &mut Vec<V>, input: Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
    grow(values, Growth { needed: 1, wanted: values.len().max(min_capacity::<V>()) }, &input, ctx)
}

/// Returns the capacity with which a vector starts if its length is not known.
pub(super) const fn min_capacity<V>() -> usize {
    if size_of::<V>() <= MAX_SMALL_VALUE_SIZE { 4 } else { 1 }
}

/// Grows a full vector of messages. The rest of a long run is counted first: messages take much memory, and doubling
/// the vector could waste gigabytes, or exceed the budget although the messages would fit.
#[cold]
#[inline(never)]
fn grow_for_run<'a, M>(
    tag: u32,
    messages: &mut Vec<M>,
    input: Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    if messages.len() < MIN_COUNTED_LEN {
        return grow_by_doubling(messages, input, ctx);
    }
    let mut lookahead = input.clone();
    // The message before `input`, and those that follow it.
    let needed = if lookahead.take_tag(tag) { 1 + lookahead.count_delimited(tag, ctx) } else { 1 };
    // Grows by at least half, so that many short runs do not move the vector each time.
    grow(messages, Growth { needed, wanted: needed.max(messages.len() / 2) }, &input, ctx)
}

/// By how many values a full vector is to grow.
#[derive(Clone, Copy)]
struct Growth {
    /// Decoding fails if the budget allows fewer values.
    needed: usize,
    /// The number of values if the budget is large enough.
    wanted: usize,
}

/// Grows a full vector.
fn grow<'a, V>(
    values: &mut Vec<V>,
    growth: Growth,
    input: &Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    let granted = ctx.charge_growth::<V>(values.capacity(), growth.wanted);
    if granted >= growth.needed {
        allocate(values, granted);
    }
    // The vector is still full if the budget was too small, or if the allocation has failed.
    if values.len() < values.capacity() { Ok(()) } else { Err(ctx.fail(input, DecodeErrorKind::TooManyElements)) }
}

/// Gives the vector a spare capacity of `spare` values, which the caller has charged to the budget. If a large
/// allocation fails, the vector stays as it is, so a caller that needs the capacity has to check it.
#[inline]
fn allocate<V>(values: &mut Vec<V>, spare: usize) {
    let min_fallible_count = const { MIN_FALLIBLE_SIZE / if size_of::<V>() == 0 { 1 } else { size_of::<V>() } };
    if spare >= min_fallible_count {
        try_allocate(values, spare);
    } else if values.capacity() == 0 {
        // Faster than `reserve_exact`, whose code path also moves existing values. The old vector owns no memory, so
        // the code that would drop it is left out.
        std::mem::forget(std::mem::replace(values, Vec::with_capacity(spare)));
    } else {
        values.reserve_exact(spare);
    }
}

#[cold]
#[inline(never)]
fn try_allocate<V>(values: &mut Vec<V>, spare: usize) {
    let _ = values.try_reserve_exact(spare);
}

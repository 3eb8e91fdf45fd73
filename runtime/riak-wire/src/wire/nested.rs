//! Encodes and decodes nested messages, which are length-delimited or groups.
//!
//! Invariant: unless decoding fails, every message that is entered is also left, which restores the context's depth.

use std::hint::cold_path;

use super::missing_fields::ELEMENT_TAG;
use super::reader::append_with;
use super::{Context, END_GROUP, GROUP, Reader, Writer, growth};
use crate::error::DecodeError;
use crate::message::{Decode, Message};

/// The marker type of nested messages, used for the values of a map.
#[doc(hidden)]
#[derive(Debug)]
pub enum Nested {}

/// Writes a message field.
#[doc(hidden)]
#[inline]
pub fn put_message<'w, M: Message>(tag: u32, message: &M, out: Writer<'w>) -> Writer<'w> {
    out.length_prefixed(tag, message, M::at_least, M::encode)
}

/// Writes a message field that may be absent.
#[doc(hidden)]
#[inline]
pub fn put_optional_message<'w, M: Message>(tag: u32, message: &Option<M>, out: Writer<'w>) -> Writer<'w> {
    match message {
        // `put_message` would always be inlined here, and take registers even if the field is absent (measured: 2.5 %
        // of the instructions of a message with few fields).
        Some(message) => put_messages(tag, std::slice::from_ref(message), out),
        None => out,
    }
}

/// Writes a repeated message field.
#[doc(hidden)]
#[expect(clippy::inline_always, reason = "most such fields are empty, and an empty one then needs no call")]
#[inline(always)]
pub fn put_repeated_message<'w, M: Message>(tag: u32, messages: &[M], out: Writer<'w>) -> Writer<'w> {
    if messages.is_empty() { out } else { put_messages(tag, messages, out) }
}

#[inline]
fn put_messages<'w, M: Message>(tag: u32, messages: &[M], mut out: Writer<'w>) -> Writer<'w> {
    for message in messages {
        out = put_message(tag, message, out);
    }
    out
}

/// Merges `body` into a message one level deeper. `tag` is the tag of its field, or [`ELEMENT_TAG`]. `seen_before` says
/// that the field has been read before.
#[inline]
pub(super) fn merge<'a, M: Decode<'a>>(
    tag: u32,
    message: &mut M,
    seen_before: bool,
    body: Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    ctx.descend(&body)?;
    ctx.begin_message(tag, seen_before);
    message.merge(body, ctx)?;
    ctx.end_message()?;
    ctx.ascend();
    Ok(())
}

/// Charges the memory that a new message allocates even if it is empty.
#[inline]
pub(super) fn charge_heap<'a, M: Message>(body: &Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
    if M::BEHIND > 0 { ctx.charge(M::BEHIND, body) } else { Ok(()) }
}

/// Returns [`Message::BEHIND`] of the member that `_member` returns, so that generated code need not name the member's
/// type `N`. A message `M` that always contains an `N` adds this number to its own `BEHIND`.
#[doc(hidden)]
#[must_use]
pub const fn behind<M, N: Message>(_member: fn(&M) -> &N) -> usize {
    N::BEHIND
}

/// Fails to compile if the type of a derived field is no message.
///
/// Each derived function that uses the field begins with this call. The compiler then omits the other errors at the same
/// position, which this error implies, and prints the equal errors of all functions once.
#[doc(hidden)]
#[inline]
pub const fn check_nested<'a, M: Decode<'a>>() {}

/// Lets a derive give a type the position of its other errors, without changing how the type's own names are resolved.
#[doc(hidden)]
pub type FieldType<T> = T;

/// Merges `body` into a message that may have been absent so far.
#[inline]
fn merge_optional<'a, M: Decode<'a>>(
    tag: u32,
    message: &mut Option<M>,
    body: Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    let seen_before = message.is_some();
    if !seen_before {
        charge_heap::<M>(&body, ctx)?;
    }
    merge(tag, message.get_or_insert_with(M::without_wire_fields), seen_before, body, ctx)
}

/// Merges `body` into a new message, which replaces the current member of a oneof.
///
/// A separate function, because without optimisation each call site that creates a message takes stack for it: the
/// `merge` of a oneof with two hundred messages would take a megabyte for each level of nesting.
#[inline]
fn replace_member<'a, M: Decode<'a>, O>(
    tag: u32,
    oneof: &mut Option<O>,
    member: impl FnOnce(M) -> O,
    body: Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    charge_heap::<M>(&body, ctx)?;
    let mut message = M::without_wire_fields();
    merge(tag, &mut message, false, body, ctx)?;
    *oneof = Some(member(message));
    Ok(())
}

/// Reads a message field and merges it into `message`. `seen_before` says that the field has been read before.
///
/// # Errors
///
/// If the field is malformed, lacks a required field or nests too deep.
#[doc(hidden)]
#[expect(clippy::inline_always, reason = "the reader stays in registers")]
#[inline(always)]
pub fn read_message<'a, M: Decode<'a>>(
    tag: u32,
    message: &mut M,
    seen_before: bool,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    let body = input.nested(ctx)?;
    merge(tag, message, seen_before, body, ctx)
}

/// Reads a message field that may have been absent so far.
///
/// # Errors
///
/// The errors of [`read_message`].
#[doc(hidden)]
#[expect(clippy::inline_always, reason = "the reader stays in registers")]
#[inline(always)]
pub fn read_optional_message<'a, M: Decode<'a>>(
    tag: u32,
    message: &mut Option<M>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    let body = input.nested(ctx)?;
    merge_optional(tag, message, body, ctx)
}

/// Reads a message field that is not the current member of its oneof, and replaces that member. `member` is the variant
/// of the oneof's enum for this message.
///
/// # Errors
///
/// The errors of [`read_message`]. Also fails if the message takes too much memory for the size of the input.
#[doc(hidden)]
#[expect(clippy::inline_always, reason = "the reader stays in registers")]
#[inline(always)]
pub fn read_member_message<'a, M: Decode<'a>, O>(
    tag: u32,
    oneof: &mut Option<O>,
    member: impl FnOnce(M) -> O,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    let body = input.nested(ctx)?;
    replace_member(tag, oneof, member, body, ctx)
}

/// In input shorter than this number of bytes, elements are counted before they are read.
const MAX_COUNTED_INPUT: usize = 256;

/// Reads a message, and all messages that follow it with the same tag.
///
/// # Errors
///
/// The errors of [`read_message`]. Also fails if the elements take too much memory for the size of the input.
#[doc(hidden)]
#[inline]
pub fn read_repeated_message<'a, M: Decode<'a>>(
    tag: u32,
    messages: &mut Vec<M>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    input.by_value(|input| read_run(tag, messages, input, ctx))
}

/// Reads a run of messages, and returns the reader positioned after it.
///
/// This calls `merge` in only one place, so that the compiler can inline it into the loop.
fn read_run<'a, M: Decode<'a>>(
    tag: u32,
    messages: &mut Vec<M>,
    mut input: Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<Reader<'a>, DecodeError> {
    let (old_len, input_len) = (messages.len(), input.remaining());
    let mut body = input.nested(ctx)?;
    let is_short = input_len < MAX_COUNTED_INPUT;
    if is_short {
        let count = short_run_len(tag, input_len, input.clone(), ctx);
        growth::reserve_affordable(messages, count, ctx);
    } else if messages.capacity() == 0 {
        // `reserve_one_message` would allocate the same, but in a cold function.
        growth::reserve_affordable(messages, growth::min_capacity::<M>(), ctx);
    }

    // Descends once for all elements. If each element changed the depth, it would wait for the store of the previous
    // element.
    ctx.descend(&body)?;
    loop {
        growth::reserve_one_message(tag, messages, &input, ctx)?;
        charge_heap::<M>(&body, ctx)?;
        ctx.begin_message(ELEMENT_TAG, false);
        append_with(messages, M::without_wire_fields).merge(body, ctx)?;
        ctx.end_message()?;
        if !input.take_tag(tag) {
            break;
        }
        // An estimate may use up the budget, so it comes after the first message.
        if !is_short && messages.len() == old_len + 1 {
            cold_path();
            let first_len = (input_len - input.remaining()).max(size_of::<M>() / 8);
            growth::reserve_estimated(messages, first_len, input.remaining(), ctx);
        }
        body = input.nested(ctx)?;
    }
    ctx.ascend();
    if is_short {
        ctx.predictions.record_run_len(tag, messages.len() - old_len);
    }
    Ok(input)
}

/// Returns how many messages a short run probably has. `input_len` bytes were left before its first message, and `rest` is
/// positioned after that message.
#[inline]
fn short_run_len<'a>(tag: u32, input_len: usize, mut rest: Reader<'a>, ctx: &mut Context<'a>) -> usize {
    if !rest.take_tag(tag) {
        return 1;
    }
    // Counting a short run is cheap, and avoids excess capacity. The run is assumed to be as long as the previous run,
    // unless that had only one message, or the input is too short for it: each message takes at least two bytes.
    match ctx.predictions.take_run_len(tag) {
        Some(count) if (2..=input_len / 2).contains(&count) => count,
        _ => 1 + rest.count_delimited(tag, ctx),
    }
}

/// Writes a group.
#[doc(hidden)]
#[inline]
pub fn put_group<'w, M: Message>(tag: u32, message: &M, out: Writer<'w>) -> Writer<'w> {
    message.encode(out.tag(tag)).tag(tag ^ GROUP ^ END_GROUP)
}

/// Writes a group that may be absent.
#[doc(hidden)]
#[inline]
pub fn put_optional_group<'w, M: Message>(tag: u32, message: &Option<M>, out: Writer<'w>) -> Writer<'w> {
    match message {
        Some(message) => put_group(tag, message, out),
        None => out,
    }
}

/// Writes a repeated group.
#[doc(hidden)]
#[inline]
pub fn put_repeated_group<'w, M: Message>(tag: u32, messages: &[M], mut out: Writer<'w>) -> Writer<'w> {
    for message in messages {
        out = put_group(tag, message, out);
    }
    out
}

/// Reads a group and merges it into `message`. `seen_before` says that the field has been read before.
///
/// # Errors
///
/// The errors of [`read_message`].
#[doc(hidden)]
#[inline]
pub fn read_group<'a, M: Decode<'a>>(
    tag: u32,
    message: &mut M,
    seen_before: bool,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    input.group(tag, ctx, |body, ctx| merge(tag, message, seen_before, body, ctx))
}

/// Reads a group that is not the current member of its oneof, and replaces that member.
///
/// # Errors
///
/// The errors of [`read_member_message`].
#[doc(hidden)]
#[inline]
pub fn read_member_group<'a, M: Decode<'a>, O>(
    tag: u32,
    oneof: &mut Option<O>,
    member: impl FnOnce(M) -> O,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    input.group(tag, ctx, |body, ctx| replace_member(tag, oneof, member, body, ctx))
}

/// Reads a group that may have been absent so far.
///
/// # Errors
///
/// The errors of [`read_message`].
#[doc(hidden)]
#[inline]
pub fn read_optional_group<'a, M: Decode<'a>>(
    tag: u32,
    message: &mut Option<M>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    input.group(tag, ctx, |body, ctx| merge_optional(tag, message, body, ctx))
}

/// Reads one group of a repeated field.
///
/// # Errors
///
/// The errors of [`read_repeated_message`].
#[doc(hidden)]
#[inline]
pub fn read_repeated_group<'a, M: Decode<'a>>(
    tag: u32,
    messages: &mut Vec<M>,
    input: &mut Reader<'a>,
    ctx: &mut Context<'a>,
) -> Result<(), DecodeError> {
    growth::reserve_one(messages, input, ctx)?;
    charge_heap::<M>(input, ctx)?;
    input.group(tag, ctx, |body, ctx| {
        merge(ELEMENT_TAG, append_with(messages, M::without_wire_fields), false, body, ctx)
    })
}

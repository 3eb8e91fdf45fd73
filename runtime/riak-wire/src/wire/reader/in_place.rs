//! Decodes a message directly into the value that is returned, so that it is not moved.
//!
//! A message that is merged in a local variable is moved when it is returned, and the move stalls on the stores just
//! made (measured: a third of the time of a message whose fields are mostly absent). The compiler does not elide this
//! move for a variable that was borrowed. But if another function writes all of the result, the compiler passes the
//! address of the result on to that function, which is [`decode_into`] here.
//!
//! Invariant: [`decode_into`] initialises `target`, unless it panics.

use std::mem::MaybeUninit;

use super::super::{Context, PassOutcome};
use crate::error::DecodeError;
use crate::message::Decode;
use crate::{Blob, DecodeLimits};

/// Decodes `bytes`, which lie within `source` if there is one.
///
/// # Errors
///
/// If the bytes are not a valid message of this type, or exceed the limits.
#[inline]
pub(crate) fn decode<'a, M: Decode<'a>>(
    bytes: &'a [u8],
    source: Option<&'a Blob>,
    limits: &DecodeLimits,
) -> Result<M, DecodeError> {
    decode_part(bytes, |bytes| *bytes, source, limits, |message| message, |message| message, |_, _| ())
}

/// Decodes a message that is part of a larger value. `wrap` creates the value from an empty message, and `message_in`
/// returns the message in the value.
///
/// `bytes_of` returns the bytes of `body`. If decoding succeeds, `add_body` gets the value and the body. After an error or
/// a panic, the body is dropped last, when nothing borrows its bytes any more. For that reason, the bytes are not an
/// argument: an argument has to stay valid until its function returns.
///
/// # Errors
///
/// The errors of [`decode`].
// Not inlined, because an inlined function would move the result.
#[inline(never)]
pub(crate) fn decode_part<'a, B, W, M: Decode<'a>>(
    body: B,
    bytes_of: impl FnOnce(&B) -> &'a [u8],
    source: Option<&'a Blob>,
    limits: &DecodeLimits,
    wrap: impl FnOnce(M) -> W,
    message_in: impl Fn(&mut W) -> &mut M,
    add_body: impl FnOnce(&mut W, B),
) -> Result<W, DecodeError> {
    let mut target = MaybeUninit::uninit();
    decode_into(&mut target, body, bytes_of, source, limits, wrap, message_in, add_body);
    // SAFETY: `decode_into` has initialised `target`, by this module's invariant.
    unsafe { target.assume_init() }
}

/// Initialises `target` with the result of decoding `body`. If this panics, `target` is uninitialised.
#[inline(never)]
#[expect(clippy::too_many_arguments, reason = "takes the arguments of `decode_part`, and the target")]
fn decode_into<'a, B, W, M: Decode<'a>>(
    target: &mut MaybeUninit<Result<W, DecodeError>>,
    body: B,
    bytes_of: impl FnOnce(&B) -> &'a [u8],
    source: Option<&'a Blob>,
    limits: &DecodeLimits,
    wrap: impl FnOnce(M) -> W,
    message_in: impl Fn(&mut W) -> &mut M,
    add_body: impl FnOnce(&mut W, B),
) {
    let decoded = DropOnPanic(target.write(Ok(wrap(M::without_wire_fields()))));
    let (mut ctx, input) = Context::new(bytes_of(&body), source, limits);
    while let Ok(value) = &mut *decoded.0 {
        let message = message_in(value);
        let merged = message.merge(input.clone(), &mut ctx);
        if merged.is_ok() && ctx.is_first_pass() {
            ctx.drop_after_first_pass();
            add_body(value, body);
            break;
        }
        match ctx.end_pass(merged, limits) {
            Ok(PassOutcome::Complete) => {
                add_body(value, body);
                break;
            }
            Ok(PassOutcome::NeedsSecondPass) => *message = M::without_wire_fields(),
            Err(error) => *decoded.0 = Err(error.in_message(M::NAME)),
        }
    }
    std::mem::forget(decoded);
}

/// Drops the result if merging panics. If merging returns, this guard is forgotten.
struct DropOnPanic<'p, W>(&'p mut Result<W, DecodeError>);

impl<W> Drop for DropOnPanic<'_, W> {
    fn drop(&mut self) {
        // SAFETY: the result was initialised. This runs only while a panic unwinds through `decode_into` and
        // `decode_part`, neither of which uses the result again.
        unsafe { std::ptr::drop_in_place(self.0) }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use riak_derive::RiakMessage;

    use super::*;
    use crate::message::Message;
    use crate::test_rng::{Rng, RngExt, repetitions};
    use crate::wire::{Reader, Writer};

    thread_local! {
        /// The number of messages on this thread that have not been dropped.
        static LIVE_MESSAGES: Cell<isize> = const { Cell::new(0) };
    }

    fn change_live_messages(change: isize) {
        LIVE_MESSAGES.set(LIVE_MESSAGES.get() + change);
    }

    /// A recursive message with a required field and some values on the heap.
    #[derive(Debug, PartialEq, RiakMessage)]
    #[riak(crate = "crate")]
    struct Node {
        #[riak(tag = 1)]
        id: u32,
        #[riak(tag = 2)]
        values: Vec<Blob>,
        #[riak(tag = 3)]
        next: Option<Box<Node>>,
        /// Makes the message too large to be moved in registers.
        #[riak(skip)]
        padding: [u64; 20],
    }

    impl Default for Node {
        fn default() -> Self {
            change_live_messages(1);
            Self { id: 0, values: Vec::new(), next: None, padding: [7; 20] }
        }
    }

    impl Drop for Node {
        fn drop(&mut self) {
            assert_eq!(self.padding, [7; 20], "only a message that was created is dropped");
            change_live_messages(-1);
        }
    }

    /// The reference: decodes into a local variable, and returns it.
    fn decode_reference<'a, M: Decode<'a>>(bytes: &'a [u8], source: Option<&'a Blob>) -> Result<M, DecodeError> {
        let (mut ctx, input) = Context::new(bytes, source, &DecodeLimits::DEFAULT);
        loop {
            let mut message = M::without_wire_fields();
            let merged = message.merge(input.clone(), &mut ctx);
            if merged.is_ok() && ctx.is_first_pass() {
                return Ok(message);
            }
            match ctx.end_pass(merged, &DecodeLimits::DEFAULT) {
                Ok(PassOutcome::Complete) => return Ok(message),
                Ok(PassOutcome::NeedsSecondPass) => {}
                Err(error) => return Err(error.in_message(M::NAME)),
            }
        }
    }

    /// Returns random fields of a [`Node`], some of which are malformed or lack a required field.
    fn fields(rng: &mut Rng, depth: usize) -> Vec<u8> {
        let mut bytes = Vec::new();
        for _ in 0..rng.usize(..5) {
            match rng.usize(..12) {
                0..4 => bytes.extend([0x08, rng.one_of(&[0, 1, 0x7f])]),
                4..7 => {
                    let value = rng.bytes_of(&[0, 3, 23, 24, 100]);
                    bytes.extend([0x12, value.len().to_le_bytes()[0]]);
                    bytes.extend(value);
                }
                7..11 if depth < 3 => {
                    let next = fields(rng, depth + 1);
                    if let Ok(len @ ..0x80) = u8::try_from(next.len()) {
                        bytes.extend([0x1a, len]);
                        bytes.extend(next);
                    }
                }
                _ => bytes.push(rng.one_of(&[0x00, 0x0a, 0x22, 0x80])),
            }
        }
        bytes
    }

    #[test]
    fn decoding_agrees_with_the_reference_and_drops_each_message_once() {
        let mut rng = Rng::with_seed(5);
        let (mut complete, mut incomplete, mut malformed) = (0, 0, 0);
        for _ in 0..repetitions(20_000) {
            let blob = Blob::from(fields(&mut rng, 0));
            let source = rng.bool().then_some(&blob);
            let decoded = decode::<Node>(&blob, source, &DecodeLimits::DEFAULT);
            let expected = decode_reference::<Node>(&blob, source);
            match (&decoded, &expected) {
                (Ok(decoded), Ok(expected)) => {
                    assert_eq!(decoded, expected);
                    complete += 1;
                }
                (Err(decoded), Err(expected)) => {
                    assert_eq!(decoded.to_string(), expected.to_string());
                    let lacks_field = matches!(decoded.kind(), crate::error::DecodeErrorKind::MissingField { .. });
                    *(if lacks_field { &mut incomplete } else { &mut malformed }) += 1;
                }
                _ => panic!("{decoded:?} is not {expected:?}"),
            }
            drop((decoded, expected));
            assert_eq!(LIVE_MESSAGES.get(), 0);
        }
        // An incomplete message is only reported after a second pass.
        assert!(complete > 0 && incomplete > 0 && malformed > 0, "{complete} {incomplete} {malformed}");
    }

    /// A message that panics when it is merged.
    #[derive(Debug, Default)]
    struct PanicsInMerge(Node);

    impl Message for PanicsInMerge {
        const NAME: &'static str = "PanicsInMerge";

        fn encode<'w>(&self, out: Writer<'w>) -> Writer<'w> {
            out
        }
    }

    impl<'a> Decode<'a> for PanicsInMerge {
        fn merge(&mut self, _: Reader<'a>, _: &mut Context<'a>) -> Result<(), DecodeError> {
            self.0.values.push(Blob::new());
            panic!("not ready");
        }
    }

    #[test]
    fn a_panic_drops_the_message_once() {
        let decoded = std::panic::catch_unwind(|| decode::<PanicsInMerge>(&[], None, &DecodeLimits::DEFAULT).is_ok());
        assert!(decoded.is_err());
        assert_eq!(LIVE_MESSAGES.get(), 0);
    }

    /// Nodes in a repeated field.
    #[derive(Debug, Default, RiakMessage)]
    #[riak(crate = "crate")]
    struct Nodes(#[riak(tag = 1)] Vec<Node>);

    fn decoded(bytes: &[u8]) -> Result<Vec<Node>, DecodeError> {
        decode::<Nodes>(bytes, None, &DecodeLimits::DEFAULT).map(|nodes| nodes.0)
    }

    /// A node whose `next` occurs twice, at first without its `id`: decoding it takes a second pass, which records
    /// missing fields.
    const NODE_WITH_SPLIT_FIELD: [u8; 10] = [0x0a, 8, 0x08, 1, 0x1a, 0, 0x1a, 2, 0x08, 1];

    #[test]
    fn each_element_of_a_run_needs_its_own_required_fields() {
        // Ends with a message that occurs for the second time.
        let twice = [0x0a, 8, 0x08, 1, 0x1a, 2, 0x08, 1, 0x1a, 0];
        assert_eq!(decoded(&twice).unwrap().len(), 1);
        assert_eq!(decoded(&NODE_WITH_SPLIT_FIELD).unwrap().len(), 1);
        for nodes in [twice, NODE_WITH_SPLIT_FIELD] {
            assert!(decoded(&[&nodes[..], &[0x0a, 0]].concat()).is_err());
            assert!(decoded(&[&nodes[..], &[0x0a, 0, 0x0a, 2, 0x08, 1]].concat()).is_err());
        }
    }

    /// The capacity of a short run is exact, and the capacity of a long run is at most an eighth too large, also while
    /// missing fields are recorded.
    #[test]
    #[cfg_attr(miri, ignore = "takes minutes under Miri")]
    fn the_second_pass_reserves_as_much_as_the_first() {
        let short = [&[0x0a, 2, 0x08, 1].repeat(20)[..], &NODE_WITH_SPLIT_FIELD].concat();
        // Each node is longer on the wire than an eighth of its size in memory, as [`growth`](crate::wire::growth)
        // assumes.
        let node = [&[0x0a, 44, 0x08, 1, 0x12, 40][..], &[7; 40]].concat();
        let long = [&node.repeat(3_000)[..], &NODE_WITH_SPLIT_FIELD].concat();
        for (bytes, max_capacity) in [(short, 21), (long, 3_400)] {
            let nodes = decoded(&bytes).unwrap();
            assert!(nodes.capacity() <= max_capacity, "{} for {}", nodes.capacity(), nodes.len());
        }
    }
}

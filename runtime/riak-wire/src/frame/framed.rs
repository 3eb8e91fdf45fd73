//! [`Framed`]: a borrowed message together with the bytes that it borrows from.
//!
//! Invariant: `view` borrows only from the heap bytes of `body`. These bytes do not move when the `Framed` moves, live
//! as long as it does, and are never written.

use std::fmt;
use std::mem::MaybeUninit;

use crate::error::DecodeError;
use crate::message::{Message, Owned, View};
use crate::wire::decode_part;
use crate::{Blob, DecodeLimits};

/// A message in its borrowed form, together with the frame's body that it borrows from.
///
/// Decoding copies nothing, and yet the message can be stored and sent to another task. The cost is one reference
/// count, and the whole body stays allocated.
///
#[cfg_attr(feature = "derive", doc = "```")]
#[cfg_attr(not(feature = "derive"), doc = "```ignore")]
/// # extern crate riak_wire as riak_runtime;
/// use riak_runtime::{Blob, Frame, Framed, RiakMessage};
///
/// #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
/// # #[riak(crate = riak_wire)]
/// #[riak(borrowed = EntryRef)]
/// struct Entry {
///     #[riak(tag = 1)]
///     key: Blob,
/// }
///
/// #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
/// # #[riak(crate = riak_wire)]
/// #[riak(owned = Entry)]
/// struct EntryRef<'a> {
///     #[riak(tag = 1)]
///     key: &'a [u8],
/// }
///
/// let frame = Frame { code: 232, body: Blob::from(b"\x0a\x05alice") };
/// let framed: Framed<Entry> = frame.into_framed()?;
/// let task = std::thread::spawn(move || framed.get().key.len());
/// assert_eq!(task.join().unwrap(), 5);
/// # Ok::<(), riak_runtime::DecodeError>(())
/// ```
pub struct Framed<M: Owned> {
    /// Initialised until the `Framed` is dropped, and dropped before `body`, from which
    /// it borrows. Inside `MaybeUninit`, the compiler assumes nothing about the
    /// references in the view (validity, aliasing) when the `Framed` is moved.
    view: MaybeUninit<M::Ref<'static>>,
    body: Blob,
}

impl<M: Owned> Drop for Framed<M> {
    fn drop(&mut self) {
        // SAFETY: `decode` initialised the view, and nothing uses it after this drop.
        unsafe { self.view.assume_init_drop() };
    }
}

impl<M: Owned> Framed<M> {
    /// Decodes a frame's body without copying its values. (A body of up to 23 bytes is itself copied once.)
    ///
    /// # Errors
    ///
    /// If the body is not a valid message of this type, or exceeds [`DecodeLimits::DEFAULT`].
    pub fn decode(body: Blob) -> Result<Self, DecodeError> {
        Self::decode_within(body, &DecodeLimits::DEFAULT)
    }

    /// Decodes a frame's body as [`Framed::decode`] does, within `limits`.
    ///
    /// # Errors
    ///
    /// If the body is not a valid message of this type, or exceeds the limits.
    pub fn decode_within(body: Blob, limits: &DecodeLimits) -> Result<Self, DecodeError> {
        decode_part(
            body.into_heap(),
            // SAFETY: the bytes of a heap blob stay at their address, unchanged, until the blob is dropped. After a
            // failure, `decode_part` drops the body last. Otherwise the body is stored beside the view, which is dropped
            // first, and `get` returns a reference that lives no longer than `self`. So no reference outlives the bytes.
            |body| unsafe { std::slice::from_raw_parts(body.as_ptr(), body.len()) },
            None,
            limits,
            |view| Self { view: MaybeUninit::new(view), body: Blob::new() },
            // SAFETY: the closure above has initialised the view. `decode_part` only decodes into the view, and keeps
            // none of its references, which claim to be `'static` but must not outlive the body.
            |framed| unsafe { framed.view.assume_init_mut() },
            // The empty blob owns no memory, so its `Drop` would only cost time.
            |framed, body| std::mem::forget(std::mem::replace(&mut framed.body, body)),
        )
    }

    /// Returns the message in its borrowed form.
    #[must_use]
    pub fn get(&self) -> &M::Ref<'_> {
        // SAFETY: the view is initialised until `self` is dropped.
        M::shorten(unsafe { self.view.assume_init_ref() })
    }

    /// Returns the body that the message borrows from.
    #[must_use]
    pub fn body(&self) -> &Blob {
        &self.body
    }

    /// Returns the message in its owned form, copying the borrowed values.
    #[must_use]
    pub fn owned(&self) -> M
    where
        for<'a> M::Ref<'a>: View<Owned = M>,
    {
        self.get().owned()
    }

    /// Returns the message's protobuf name.
    #[must_use]
    pub fn name(&self) -> &'static str {
        <M as Message>::NAME
    }
}

impl<M: Owned> fmt::Debug for Framed<M>
where
    for<'a> M::Ref<'a>: fmt::Debug,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.get().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use riak_derive::RiakMessage;

    use super::*;
    use crate::message::Decode;
    use crate::test_rng::{Rng, RngExt, repetitions};
    use crate::wire::{Context, Reader, Writer};

    #[derive(Debug, Default, PartialEq, RiakMessage)]
    #[riak(crate = "crate", borrowed = ValuesRef)]
    struct Values(#[riak(tag = 1)] Vec<Blob>);

    /// The borrowed form, whose `Drop` checks the bytes that it borrows.
    #[derive(Debug, Default, PartialEq, RiakMessage)]
    #[riak(crate = "crate", owned = Values)]
    struct ValuesRef<'a>(#[riak(tag = 1)] Vec<&'a [u8]>);

    impl Drop for ValuesRef<'_> {
        fn drop(&mut self) {
            // The borrowed bytes are still intact.
            assert!(self.0.iter().all(|value| value.iter().all(|byte| usize::from(*byte) == value.len() % 251)));
        }
    }

    /// Returns values in which every byte is the value's length (modulo 251).
    fn values(rng: &mut Rng) -> Values {
        let count = rng.usize(..4);
        let lengths = (0..count).map(|_| rng.one_of(&[0, 1, 3, 22, 40, 600, 5000]));
        Values(lengths.map(|len| Blob::from(vec![u8::try_from(len % 251).unwrap(); len])).collect())
    }

    #[test]
    fn moved_framed_messages_equal_the_owned_messages() {
        let mut rng = Rng::with_seed(1);
        let mut kept: Vec<(Framed<Values>, Values)> = Vec::new();
        for _ in 0..repetitions(5_000) {
            let expected = values(&mut rng);
            let bytes = expected.encode_to_vec();
            // Bodies of all kinds: inline, in a heap block of their own, and slices of a shared block.
            let body = match rng.usize(..3) {
                0 => Blob::from(bytes.as_slice()),
                1 => Blob::from(bytes.clone()),
                _ => Blob::from([&[9; 4][..], &bytes, &[9; 4]].concat()).slice(4..4 + bytes.len()),
            };
            let framed = Framed::<Values>::decode(body.clone()).unwrap();
            drop(body);
            assert_eq!(framed.body(), &bytes);
            // The vector moves its elements when it grows.
            kept.push((framed, expected));
            let (framed, expected) = &kept[rng.usize(..kept.len())];
            assert_eq!(framed.get().owned(), *expected);
            assert_eq!((framed.owned(), framed.name()), (Values::decode(framed.body()).unwrap(), "Values"));
            if kept.len() > 40 {
                kept.swap_remove(rng.usize(..40));
            }
        }
        let check = || kept.into_iter().for_each(|(framed, expected)| assert_eq!(framed.owned(), expected));
        std::thread::scope(|scope| drop(scope.spawn(check)));
    }

    /// A message whose merging fails or panics halfway.
    #[derive(Debug, Default, PartialEq)]
    struct PanicsInMerge<V>(V);

    impl<V: Message> Message for PanicsInMerge<V> {
        const NAME: &'static str = "PanicsInMerge";

        fn encode<'w>(&self, out: Writer<'w>) -> Writer<'w> {
            out
        }
    }

    impl<'a, V: Decode<'a>> Decode<'a> for PanicsInMerge<V> {
        fn merge(&mut self, input: Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
            self.0.merge(input, ctx)?;
            panic!("not ready");
        }
    }

    impl Owned for PanicsInMerge<Values> {
        type Ref<'a> = PanicsInMerge<ValuesRef<'a>>;

        fn shorten<'short, 'long: 'short>(view: &'short Self::Ref<'long>) -> &'short Self::Ref<'short> {
            view
        }
    }

    #[test]
    fn a_malformed_body_is_released() {
        let body = Blob::from(vec![0x0a; 100]);
        assert!(Framed::<Values>::decode(body.clone()).is_err());
        assert_eq!(body, [0x0a; 100]);
    }

    #[test]
    fn a_body_is_released_if_decoding_fails_or_panics_halfway() {
        let whole = Values(vec![Blob::from([2; 2]), Blob::from([40; 40])]).encode_to_vec();
        let cut_off = whole[..whole.len() - 1].to_vec();
        for (bytes, panics) in [(whole, true), (cut_off, false)] {
            let body = Blob::from(bytes.clone());
            let (start, shared) = (body.as_ptr(), body.clone());
            let decoded = std::panic::catch_unwind(|| Framed::<PanicsInMerge<Values>>::decode(shared).is_ok());
            assert_eq!(decoded.ok(), (!panics).then_some(false));
            let unshared = Vec::from(body);
            assert_eq!(unshared, bytes);
            assert_eq!(unshared.as_ptr(), start, "something else still refers to the body");
        }
    }

    /// Only Miri reports a body that is freed while a function still has its bytes as an argument. `AddressSanitizer`
    /// reports one that is freed before the view, whose `Drop` reads it, or that is never freed.
    #[test]
    fn a_body_without_another_owner_outlives_a_decoding_that_fails_or_panics() {
        let whole = Values(vec![Blob::from([2; 2]), Blob::from([40; 40])]).encode_to_vec();
        let cut_off = whole[..whole.len() - 1].to_vec();
        for (bytes, panics) in [(vec![0; 24], false), (vec![0; 3], false), (cut_off, false), (whole, true)] {
            let decoded = std::panic::catch_unwind(|| Framed::<PanicsInMerge<Values>>::decode(bytes.into()).is_ok());
            assert_eq!(decoded.ok(), (!panics).then_some(false));
        }
    }
}

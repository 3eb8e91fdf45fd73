//! [`Context`]: the causal context of a read of a data type; [`Blind`] and [`Seen`]: whether an update is based on a
//! read.
//!
//! Invariant: a context never becomes a [`VClock`](crate::VClock), a [`VClock`](crate::VClock) never becomes a context,
//! and a context is never empty.

use riak_runtime::Blob;

/// The causal context of a read of a set or map: which changes the read has seen, in bytes that only Riak understands.
///
/// A removal needs the context. Without it, Riak would refuse to remove an element that the node does not know yet, or
/// would remove elements that the caller has never seen. A context is not a [`VClock`](crate::VClock), and cannot be
/// used in its place.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Context(Blob);

impl Context {
    /// Creates a context from its bytes; `None` if there are no bytes, because a context is never empty.
    pub fn from_bytes(bytes: impl Into<Blob>) -> Option<Self> {
        let bytes = bytes.into();
        (!bytes.is_empty()).then_some(Self(bytes))
    }

    /// Returns the context of a read that has found no set or map, and so has seen no changes.
    ///
    /// With it, the first update of a map can create a disabled flag, without undoing a concurrent enabling.
    #[must_use]
    pub fn initial() -> Self {
        // A context is a vector clock in Erlang's external term format. These bytes are the empty list.
        Self(Blob::from_static(&[131, 106]))
    }

    /// Returns the bytes, to be stored or put into a request.
    #[must_use]
    pub fn as_bytes(&self) -> &Blob {
        &self.0
    }
}

/// Marks an update that is not based on a read: it can only add.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Blind;

/// Marks an update that is based on a read: it can also remove.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seen(pub(super) Option<Context>);

/// Whether an update is based on a read: [`Blind`] or [`Seen`].
pub trait Causality: sealed::Sealed {}

impl Causality for Blind {}
impl Causality for Seen {}

/// Marks an update that can remove. Only [`Seen`] implements this trait, because a removal has to be based on a read.
#[diagnostic::on_unimplemented(
    message = "an update can remove only what a read has returned",
    label = "this update is not based on a read",
    note = "fetch the set or map, and begin with its `update()` in place of `new()`"
)]
pub trait Removes: Causality {}

impl Removes for Seen {}

pub(super) mod sealed {
    use super::{Blind, Context, Seen};

    pub trait Sealed {
        fn context(self) -> Option<Context>;
    }

    impl Sealed for Blind {
        fn context(self) -> Option<Context> {
            None
        }
    }

    impl Sealed for Seen {
        fn context(self) -> Option<Context> {
            self.0
        }
    }
}

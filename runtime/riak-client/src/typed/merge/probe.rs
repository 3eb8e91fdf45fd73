//! [`MergeProbe`]: whether a type has a merge. `#[derive(RiakObject)]` needs it to warn about a merge that is never called.
//!
//! Invariant: `MergeProbe::of(pointer)[()]` compiles for every type, and is an enum only if the type has a merge. The
//! compiler uses the probe's own `Index` if its bound holds, and otherwise dereferences the probe to [`NoMerge`].
//!
//! The probe uses operators, because the name of a method or constant would be ambiguous if a user's trait had it, too.

use std::marker::PhantomData;
use std::ops::{Deref, Index};

use super::MergeMember;

/// The probe for the type `T`.
#[derive(Debug)]
pub struct MergeProbe<T>(PhantomData<T>);

impl<T> MergeProbe<T> {
    /// Returns the probe for the type of a value. Takes a pointer, because a member of a packed struct cannot be borrowed.
    #[must_use]
    pub fn of(_: *const T) -> Self {
        Self(PhantomData)
    }
}

impl<T: MergeMember> Index<()> for MergeProbe<T> {
    type Output = Option<()>;

    fn index(&self, (): ()) -> &Option<()> {
        &None
    }
}

impl<T> Deref for MergeProbe<T> {
    type Target = NoMerge;

    fn deref(&self) -> &NoMerge {
        &NoMerge
    }
}

/// The fallback for types without a merge.
#[derive(Debug)]
pub struct NoMerge;

impl Index<()> for NoMerge {
    type Output = Self;

    fn index(&self, (): ()) -> &Self {
        self
    }
}

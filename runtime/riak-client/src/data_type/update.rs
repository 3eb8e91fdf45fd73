//! [`Update`]: a change of a data type; [`SetUpdate`]: a change of a set.
//!
//! Invariant: an update holds one operation, and a context only if the operation is on a set or a map.

use riak_runtime::Blob;

use super::context::{Blind, Causality, Context, Removes};
use crate::riak_dt::{CounterOp, DtOp, GSetOp, HllOp, SetOp};

/// A change of a data type.
///
/// For a set or map, build a [`SetUpdate`] or a [`MapUpdate`](super::MapUpdate), and convert it by `into()`. For the
/// other data types, call the functions of this type.
#[derive(Clone, Debug, PartialEq)]
pub struct Update {
    pub(super) op: DtOp,
    pub(super) context: Option<Context>,
}

impl Update {
    /// Adds `by` to a counter; a negative number subtracts.
    #[must_use]
    pub fn increment(by: i64) -> Self {
        Self { op: DtOp::default().with_counter_op(CounterOp::default().with_increment(by)), context: None }
    }

    /// Adds elements to a grow-only set.
    pub fn grow<E: Into<Blob>>(elements: impl IntoIterator<Item = E>) -> Self {
        Self { op: DtOp::default().with_gset_op(GSetOp::default().with_adds(elements)), context: None }
    }

    /// Adds elements to a `HyperLogLog`.
    pub fn observe<E: Into<Blob>>(elements: impl IntoIterator<Item = E>) -> Self {
        Self { op: DtOp::default().with_hll_op(HllOp::default().with_adds(elements)), context: None }
    }
}

/// A change of a set.
///
/// [`SetUpdate::new`] creates a change without a read, which cannot remove anything.
/// [`Set::update`](crate::data_type::Set::update) creates a change that is based on a read, and can also remove elements:
///
/// ```compile_fail
/// riak_client::SetUpdate::new().remove("an element");
/// ```
///
/// ```
/// # fn example(set: riak_client::data_type::Set) {
/// set.update().remove("an element").insert("another");
/// # }
/// ```
#[derive(Clone, Debug, Default, PartialEq)]
#[must_use = "an update does nothing until it is sent"]
pub struct SetUpdate<K = Blind> {
    op: SetOp,
    causality: K,
}

impl SetUpdate {
    /// Creates a change without a read, which can only add.
    pub fn new() -> Self {
        Self::default()
    }
}

impl<K> SetUpdate<K> {
    pub(super) fn with_causality(causality: K) -> Self {
        Self { op: SetOp::default(), causality }
    }

    /// Adds an element.
    pub fn insert(mut self, element: impl Into<Blob>) -> Self {
        self.op.adds.push(element.into());
        self
    }

    /// Removes an element.
    ///
    /// A removal cancels only the additions that the read saw. So the element stays if the same update, or another client
    /// since the read, adds it.
    pub fn remove(mut self, element: impl Into<Blob>) -> Self
    where
        K: Removes,
    {
        self.op.removes.push(element.into());
        self
    }
}

impl<K: Causality> From<SetUpdate<K>> for Update {
    fn from(update: SetUpdate<K>) -> Self {
        Self { op: DtOp::default().with_set_op(update.op), context: update.causality.context() }
    }
}

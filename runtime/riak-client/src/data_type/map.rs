//! [`MapUpdate`]: a change of a map.
//!
//! Invariant: a nested change is based on a read only if the outer change is, so that a change without a read removes
//! nothing at any depth.

use riak_runtime::Blob;

use super::Update;
use super::context::{Blind, Causality, Removes};
use crate::riak_dt::map_field::MapFieldType;
use crate::riak_dt::map_update::FlagOp;
use crate::riak_dt::{CounterOp, DtOp, MapField, MapOp, MapUpdate as FieldUpdate, SetOp};

/// A change of a map.
///
/// A field is identified by its name and its type: fields with the same name and different types are different fields.
///
/// [`MapUpdate::new`] creates a change without a read, which cannot remove anything at any depth.
/// [`Map::update`](crate::data_type::Map::update) creates a change that is based on a read, and can also remove fields and
/// elements:
///
/// ```
/// # fn example(map: riak_client::data_type::Map) {
/// map.update()
///     .increment("visits", 1)
///     .assign("name", "Alice")
///     .map("address", |address| address.remove_from_set("lines", "old").insert("lines", "new"));
/// # }
/// ```
#[derive(Clone, Debug, Default, PartialEq)]
#[must_use = "an update does nothing until it is sent"]
pub struct MapUpdate<K = Blind> {
    op: MapOp,
    causality: K,
}

impl MapUpdate {
    /// Creates a change without a read, which can only add.
    pub fn new() -> Self {
        Self::default()
    }
}

impl<K> MapUpdate<K> {
    pub(super) fn with_causality(causality: K) -> Self {
        Self { op: MapOp::default(), causality }
    }

    fn change(mut self, update: FieldUpdate) -> Self {
        self.op.updates.push(update);
        self
    }

    /// Adds `by` to a counter field; a negative number subtracts.
    pub fn increment(self, name: impl Into<Blob>, by: i64) -> Self {
        self.change(field(name, MapFieldType::Counter).with_counter_op(CounterOp::default().with_increment(by)))
    }

    /// Adds an element to a set field.
    pub fn insert(self, name: impl Into<Blob>, element: impl Into<Blob>) -> Self {
        self.change(field(name, MapFieldType::Set).with_set_op(SetOp::default().with_adds([element])))
    }

    /// Sets the value of a register field. The last write wins, by the clocks of the nodes, which have to be synchronised.
    pub fn assign(self, name: impl Into<Blob>, value: impl Into<Blob>) -> Self {
        self.change(field(name, MapFieldType::Register).with_register_op(value))
    }

    /// Enables a flag field.
    pub fn enable(self, name: impl Into<Blob>) -> Self {
        self.change(field(name, MapFieldType::Flag).with_flag_op(FlagOp::Enable))
    }
}

impl<K: Clone> MapUpdate<K> {
    /// Changes a map field.
    pub fn map(self, name: impl Into<Blob>, change: impl FnOnce(Self) -> Self) -> Self {
        let nested = change(Self::with_causality(self.causality.clone())).op;
        self.change(field(name, MapFieldType::Map).with_map_op(nested))
    }

    /// Removes an element from a set field.
    ///
    /// A removal cancels only the additions that the read saw. So the element stays if the same update, or another client
    /// since the read, adds it.
    pub fn remove_from_set(self, name: impl Into<Blob>, element: impl Into<Blob>) -> Self
    where
        K: Removes,
    {
        self.change(field(name, MapFieldType::Set).with_set_op(SetOp::default().with_removes([element])))
    }

    /// Disables a flag field.
    ///
    /// Like a removal, this cancels only the changes that the read saw. So the flag stays enabled if the same update, or
    /// another client since the read, enables it.
    pub fn disable(self, name: impl Into<Blob>) -> Self
    where
        K: Removes,
    {
        self.change(field(name, MapFieldType::Flag).with_flag_op(FlagOp::Disable))
    }

    /// Removes a field. Riak removes before it updates: if the same change also updates the field, the field is created
    /// again.
    pub fn remove(mut self, name: impl Into<Blob>, ty: MapFieldType) -> Self
    where
        K: Removes,
    {
        self.op.removes.push(MapField::new(name, ty));
        self
    }
}

/// Returns the update of a field, still without an operation.
fn field(name: impl Into<Blob>, ty: MapFieldType) -> FieldUpdate {
    FieldUpdate::new(MapField::new(name, ty))
}

impl<K: Causality> From<MapUpdate<K>> for Update {
    fn from(update: MapUpdate<K>) -> Self {
        Self { op: DtOp::default().with_map_op(update.op), context: update.causality.context() }
    }
}

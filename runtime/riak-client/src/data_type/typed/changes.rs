//! [`MapChanges`]: the difference between a stored map and a struct.
//!
//! Invariant: a struct field that has not changed since the read is not in the update, even if the map lacks it.

use riak_runtime::Blob;

use super::MapValue;
use crate::data_type::MapFieldType;
use crate::data_type::MapFields;
use crate::riak_dt::map_update::FlagOp;
use crate::riak_dt::{MapEntry, MapField, MapOp, MapUpdate};
use crate::typed::ValueFault;

/// The update that writes the changes of a struct to a stored map. The code of `#[derive(RiakMap)]` adds one field at a
/// time.
#[derive(Debug)]
pub struct MapChanges<'a> {
    stored: Option<&'a MapEntry>,
    op: MapOp,
}

impl<'a> MapChanges<'a> {
    /// Starts from the stored map; `None` if the map does not exist yet.
    #[must_use]
    pub fn of(stored: Option<&'a MapEntry>) -> Self {
        Self { stored, op: MapOp::default() }
    }

    fn stored<T: MapValue>(&self, name: &Blob) -> Option<&'a MapEntry> {
        // A field of another type was reported when the map was read.
        self.stored.and_then(|stored| MapFields::within(stored).field_of_type::<T>(name).ok().flatten())
    }

    /// Adds the operation that sets a field to `value`.
    pub fn value<T: MapValue + Default>(&mut self, name: impl Into<Blob>, value: &T) {
        let name = name.into();
        self.op.updates.extend(difference(value, &name, self.stored::<T>(&name)));
    }

    /// Adds the operation that sets a field to `value`, or that removes the field if there is no value.
    pub fn optional<T: MapValue>(&mut self, name: impl Into<Blob>, value: Option<&T>) {
        let name = name.into();
        self.field(&name, self.stored::<T>(&name), value);
    }

    /// Adds the operation that changes a field from `stored` to `value`. `None` stands for a missing field.
    pub(super) fn field<T: MapValue>(&mut self, name: &Blob, stored: Option<&MapEntry>, value: Option<&T>) {
        match value {
            Some(value) => self.op.updates.extend(value.change(stored, no_op::<T>(name))),
            None => self.op.removes.extend(stored.map(|stored| stored.field.clone())),
        }
    }

    /// Adds the changes to `update`, the update of the map. Returns `None` if there are no changes and the map exists.
    #[must_use]
    pub fn end(self, update: MapUpdate) -> Option<MapUpdate> {
        let is_needed = self.stored.is_none() || self.op != MapOp::default();
        is_needed.then(|| MapUpdate { map_op: Some(self.op), ..update })
    }
}

/// Returns an update of a field without an operation.
fn no_op<T: MapValue>(name: &Blob) -> MapUpdate {
    MapUpdate::new(MapField::new(name.clone(), T::TYPE))
}

/// Returns the update that sets a stored field to `value`; `None` if there is nothing to change. A missing field counts
/// as the default value, as in reads.
pub(super) fn difference<T: MapValue + Default>(
    value: &T,
    name: &Blob,
    stored: Option<&MapEntry>,
) -> Option<MapUpdate> {
    let change = value.change(stored, no_op::<T>(name));
    change.filter(|change| stored.is_some() || T::default().change(None, no_op::<T>(name)).as_ref() != Some(change))
}

/// Returns the value of a map or field that does not exist, which is the `Default`.
///
/// # Errors
///
/// Fails for a map whose `Default` has contents. Each of several concurrent first edits would write these contents, so
/// two edits that take 1 from a counter of 100 would store 198.
pub(super) fn empty<T: MapValue + Default>() -> Result<T, ValueFault> {
    let default = T::default();
    if T::TYPE != MapFieldType::Map {
        return Ok(default);
    }
    // Calls this function for each nested struct. The update below leaves those out if they equal their own `Default`.
    T::read(&MapEntry::default())?;
    let contents = default.change(None, no_op::<T>(&Blob::new())).and_then(|update| update.map_op);
    match contents.unwrap_or_default().updates.first() {
        Some(update) => Err(ValueFault::new(format!(
            "the `Default` of `{}` sets `{}`, which concurrent first edits would each write: derive `Default`, and use \
             an `Option` for another initial value",
            std::any::type_name::<T>(),
            update.field.name
        ))),
        None => Ok(default),
    }
}

/// Reports whether an update disables a flag, at any depth.
pub(super) fn disables_flag(update: &MapUpdate) -> bool {
    update.flag_op == Some(FlagOp::Disable) || update.map_op.iter().flat_map(|op| &op.updates).any(disables_flag)
}

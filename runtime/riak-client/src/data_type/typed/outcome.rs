//! [`apply`]: applies an update locally, to predict the stored map.
//!
//! Invariant: without concurrent changes, the next read returns the same map.

use std::collections::{HashMap, HashSet};

use riak_runtime::Blob;

use super::{RiakMap, changes};
use crate::riak_dt::map_field::MapFieldType;
use crate::riak_dt::map_update::FlagOp;
use crate::riak_dt::{MapEntry, MapField, MapUpdate};
use crate::typed::ValueFault;

/// Returns a new map as it would be read back after it is stored.
pub(crate) fn read_back<T: RiakMap>(map: &T) -> Result<T, ValueFault> {
    let mut stored = MapEntry::default();
    if let Some(update) = changes::difference(map, &Blob::default(), None) {
        apply(&update, &mut stored);
    }
    T::read(&stored)
}

/// Returns what identifies a field within its map.
pub(super) fn field_id(field: &MapField) -> (Blob, MapFieldType) {
    (field.name.clone(), field.r#type)
}

/// Applies an update to a field as Riak does. The top-level map is represented like a nested map.
pub(super) fn apply(update: &MapUpdate, field: &mut MapEntry) {
    if let Some(op) = &update.counter_op {
        let value = field.counter_value.unwrap_or(0).wrapping_add(op.increment.unwrap_or(1));
        field.counter_value = Some(value);
    }
    if let Some(op) = &update.set_op {
        let removed: HashSet<_> = op.removes.iter().collect();
        field.set_value.retain(|element| !removed.contains(element));
        field.set_value.extend_from_slice(&op.adds);
    }
    if let Some(value) = &update.register_op {
        field.register_value = Some(value.clone());
    }
    if let Some(op) = update.flag_op {
        field.flag_value = Some(op == FlagOp::Enable);
    }
    if let Some(op) = &update.map_op {
        let removed: HashSet<_> = op.removes.iter().map(field_id).collect();
        let fields = &mut field.map_value;
        fields.retain(|field| !removed.contains(&field_id(&field.field)));
        let mut places: HashMap<_, _> =
            fields.iter().enumerate().map(|(place, field)| (field_id(&field.field), place)).collect();
        for update in &op.updates {
            let place = *places.entry(field_id(&update.field)).or_insert(fields.len());
            if place == fields.len() {
                fields.push(MapEntry::new(update.field.clone()));
            }
            apply(update, &mut fields[place]);
        }
    }
}

//! [`check`]: notices that Riak has acknowledged an update of a map, but has dropped what the update adds.
//!
//! If a map is deleted between a client's read and its removal of something, the removal names a version that the new map
//! has not reached. Riak keeps such a removal, and applies it to later additions. The map in the response to an update
//! shows that.
//!
//! Only additions are checked, because a concurrent update can undo a removal, and change a counter or a register. It can
//! remove an addition only if it reads and writes before all replicas have answered. The response does not tell that rare
//! case from a deleted map, so the error names both.

use std::collections::{HashMap, HashSet};

use riak_runtime::client::{CallError, Excerpt, ServerError};

use super::outcome::field_id;
use crate::Location;
use crate::riak_dt::map_update::FlagOp;
use crate::riak_dt::{MapEntry, MapUpdate};

/// Fails unless `fields`, which are those of the map after `update`, have all that the update adds.
pub(super) fn check(location: &Location, update: &MapUpdate, fields: &[MapEntry]) -> Result<(), CallError> {
    let Some(path) = lost_field(update, fields) else { return Ok(()) };
    // An unknown error of the server counts as "may have been applied", which is true of the other changes.
    Err(CallError::Server(ServerError::new("the update was dropped", 0)).of_operation(format!(
        "{} has not kept the change of `{}`, although this edit may have been applied. Either another client has removed it \
         at once, or the map was deleted while a client removed something from it, so that Riak applies that removal to \
         later edits. If the map was deleted, store it under a new key, and empty maps instead of deleting them",
        Excerpt(location),
        Excerpt(path)
    )))
}

/// Returns the path of a field of a map that lacks what the update adds, such as `address.street`.
fn lost_field(update: &MapUpdate, fields: &[MapEntry]) -> Option<String> {
    let fields: HashMap<_, _> = fields.iter().map(|entry| (field_id(&entry.field), entry)).collect();
    update.map_op.iter().flat_map(|op| &op.updates).find_map(|update| {
        let (name, field) = (&update.field.name, fields.get(&field_id(&update.field)).copied());
        if update.map_op.is_some() {
            let inner = lost_field(update, field.map_or(&[], |field| &field.map_value))?;
            return Some(format!("{name}.{inner}"));
        }
        (!has_additions(update, field)).then(|| name.to_string())
    })
}

/// Reports whether a field that is not a map has all that the update adds.
fn has_additions(update: &MapUpdate, field: Option<&MapEntry>) -> bool {
    if let Some(op) = &update.set_op {
        let mut missing: HashSet<_> = op.adds.iter().collect();
        for element in field.iter().flat_map(|field| &field.set_value) {
            missing.remove(element);
        }
        return missing.is_empty();
    }
    match update.flag_op {
        Some(FlagOp::Enable) => field.is_some_and(|field| field.flag_value == Some(true)),
        Some(_) => true,
        None => field.is_some(),
    }
}

//! Refuses updates of data types that Riak would crash on, or would apply only in part.

use super::check_key;
use crate::client::NotSent;
use crate::client::riak::fields::Fields;
use crate::client::riak::schema::{field_type, flag_op, map_field, map_op, map_update, op, set_op, update};

pub(super) fn check_update(update: Fields<'_>) -> Result<(), NotSent> {
    let op = update.message(update::OP).unwrap_or_default();
    let operations = [op::COUNTER_OP, op::SET_OP, op::MAP_OP, op::HLL_OP, op::GSET_OP];
    if operations.into_iter().filter(|operation| op.has(*operation)).count() != 1 {
        return Err(refusal!(
            "an update has one operation, and Riak would apply only the first of several: make a call for each"
        ));
    }
    if op.has(op::GSET_OP) && update.is_true(update::RETURN_BODY) {
        return Err(refusal!(
            "releases before OpenRiak 3.4.2 apply this update and crash on its response, so it is refused for all \
             releases: leave return_body out, and fetch the set"
        ));
    }
    check_key(update)?;
    let (set, map) = (op.message(op::SET_OP), op.message(op::MAP_OP));
    let maps = with_nested_maps(map);
    if !maps.iter().flat_map(|map| map.messages(map_op::UPDATES)).all(has_operation_of_its_type) {
        return Err(refusal!(
            "Riak crashes on a change of a map's field without the operation of the field's type: set `set_op` for a \
             set, and so on"
        ));
    }
    match update.bytes(update::CONTEXT) {
        Some(b"") => Err(refusal!("Riak crashes on an empty context: leave it out")),
        Some(_) if set.is_none() && map.is_none() => Err(refusal!(
            "Riak crashes on a context where there is nothing to remove: leave it out, unless it is a set or a map"
        )),
        None if set.is_some_and(removes_from_set) || maps.into_iter().any(removes_from_map) => Err(refusal!(
            "removing, or disabling a flag, needs the context of a read: fetch the set or map, and pass its context"
        )),
        _ => Ok(()),
    }
}

/// Returns a map operation and all nested map operations. Not recursive, because an encoded request can have any depth.
fn with_nested_maps(outermost: Option<Fields<'_>>) -> Vec<Fields<'_>> {
    let (mut maps, mut next) = (Vec::from_iter(outermost), 0);
    while let Some(map) = maps.get(next).copied() {
        maps.extend(map.messages(map_op::UPDATES).filter_map(|change| change.message(map_update::MAP_OP)));
        next += 1;
    }
    maps
}

fn has_operation_of_its_type(change: Fields<'_>) -> bool {
    let operation = match change.message(map_update::FIELD).and_then(|field| field.enum_value(map_field::TYPE)) {
        Some(field_type::COUNTER) => map_update::COUNTER_OP,
        Some(field_type::SET) => map_update::SET_OP,
        Some(field_type::REGISTER) => map_update::REGISTER_OP,
        Some(field_type::FLAG) => map_update::FLAG_OP,
        Some(field_type::MAP) => map_update::MAP_OP,
        // Riak reports a type that it does not know.
        _ => return true,
    };
    change.has(operation)
}

fn removes_from_set(set: Fields<'_>) -> bool {
    set.has(set_op::REMOVES)
}

/// Reports whether an operation removes something from a map or from its sets. Disabling a flag counts as a removal.
fn removes_from_map(map: Fields<'_>) -> bool {
    let removes = |change: Fields<'_>| {
        change.enum_value(map_update::FLAG_OP) == Some(flag_op::DISABLE)
            || change.message(map_update::SET_OP).is_some_and(removes_from_set)
    };
    map.has(map_op::REMOVES) || map.messages(map_op::UPDATES).any(removes)
}

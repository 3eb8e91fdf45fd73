//! [`combine`]: turns two successive updates of a map into one.
//!
//! Both updates cannot simply be sent together. A removal cancels only what the read has seen, so it would miss what the
//! first update adds.
//!
//! Invariant: the result has the effect of both updates, if Riak removes the fields of a map before it updates any.

use std::collections::{HashMap, HashSet};

use riak_runtime::Blob;

use super::outcome::field_id;
use crate::riak_dt::{CounterOp, MapEntry, MapOp, MapUpdate, SetOp};

/// Combines two updates of a field. `stored` is the field before `first`; `None` if it did not exist.
pub(super) fn combine(first: MapUpdate, second: MapUpdate, stored: Option<&MapEntry>) -> MapUpdate {
    let fields = stored.map_or(&[][..], |stored| &stored.map_value);
    let elements = stored.map_or(&[][..], |stored| &stored.set_value);
    MapUpdate {
        counter_op: either_or_both(first.counter_op, second.counter_op, |first, second| {
            let sum = first.increment.unwrap_or(1).wrapping_add(second.increment.unwrap_or(1));
            CounterOp::default().with_increment(sum)
        }),
        set_op: either_or_both(first.set_op, second.set_op, |first, second| combine_sets(first, second, elements)),
        map_op: either_or_both(first.map_op, second.map_op, |first, second| combine_maps(first, second, fields)),
        register_op: second.register_op.or(first.register_op),
        flag_op: second.flag_op.or(first.flag_op),
        ..first
    }
}

fn either_or_both<T>(first: Option<T>, second: Option<T>, both: impl FnOnce(T, T) -> T) -> Option<T> {
    match (first, second) {
        (Some(first), Some(second)) => Some(both(first, second)),
        (first, second) => first.or(second),
    }
}

fn combine_sets(mut first: SetOp, second: SetOp, stored: &[Blob]) -> SetOp {
    let (added, removed): (HashSet<_>, HashSet<_>) = (second.adds.iter().collect(), second.removes.iter().collect());
    first.adds.retain(|element| !removed.contains(element));
    first.removes.retain(|element| !added.contains(element));
    first.removes.extend(stored.iter().filter(|element| removed.contains(element)).cloned());
    first.adds.extend(second.adds);
    first
}

fn combine_maps(mut first: MapOp, second: MapOp, stored: &[MapEntry]) -> MapOp {
    let mut stored: HashMap<_, _> = stored.iter().map(|entry| (field_id(&entry.field), entry)).collect();
    // If a removed field is updated, that creates a new field.
    for field in &first.removes {
        stored.remove(&field_id(field));
    }
    let removed: HashSet<_> = second.removes.iter().map(field_id).collect();
    first.updates.retain(|update| !removed.contains(&field_id(&update.field)));
    first.removes.extend(second.removes.into_iter().filter(|field| stored.remove(&field_id(field)).is_some()));

    let places: HashMap<_, _> = first.updates.iter().map(|update| field_id(&update.field)).zip(0_usize..).collect();
    for update in second.updates {
        let id = field_id(&update.field);
        match places.get(&id) {
            Some(&place) => {
                let earlier = std::mem::take(&mut first.updates[place]);
                first.updates[place] = combine(earlier, update, stored.get(&id).copied());
            }
            None => first.updates.push(update),
        }
    }
    first
}

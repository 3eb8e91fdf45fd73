//! [`EditedMap`]: a map as it was read, and the unsent changes that one or more edits have made to it.

use std::sync::{Arc, Mutex};

use riak_runtime::client::CallError;

use super::{StoredMap, changes, combine, lost_changes};
use crate::Location;
use crate::data_type::{Context, Update, update_request};
use crate::object::turn::lock;
use crate::riak_dt::{DtOp, DtUpdateReq, DtUpdateResp, MapEntry, MapUpdate};

pub(super) struct EditedMap {
    pub(super) location: Location,
    /// `None` if the read has found no map.
    stored: Option<StoredMap>,
    /// `None` until an edit changes the map.
    changes: Mutex<Option<Changes>>,
}

/// The changes of all edits so far.
struct Changes {
    update: MapUpdate,
    /// The map after `update`.
    result: Arc<MapEntry>,
}

impl EditedMap {
    pub(super) fn new(location: Location, stored: Option<StoredMap>) -> Self {
        Self { location, stored, changes: Mutex::default() }
    }

    pub(super) fn has_changes(&self) -> bool {
        lock(&self.changes).is_some()
    }

    /// Returns the map with the changes so far; `None` if there is no map.
    pub(super) fn current(&self) -> Option<Arc<MapEntry>> {
        let stored = self.stored.as_ref().map(|stored| &stored.map);
        lock(&self.changes).as_ref().map(|changes| &changes.result).or(stored).cloned()
    }

    /// Adds the update of an edit, which turns the current map into `result`.
    pub(super) fn add(&self, update: MapUpdate, result: MapEntry) {
        let mut changes = lock(&self.changes);
        let update = match changes.take() {
            Some(earlier) => combine::combine(earlier.update, update, self.stored.as_ref().map(|stored| &*stored.map)),
            None => update,
        };
        *changes = Some(Changes { update, result: Arc::new(result) });
    }

    /// Returns the request that writes the changes; `None` if there are none.
    pub(super) fn request(&self) -> Option<DtUpdateReq> {
        let update = lock(&self.changes).as_ref()?.update.clone();
        let context = self.stored.as_ref().and_then(|stored| stored.context.clone());
        // Disabling a flag needs a context, even in a new map.
        let context = context.or_else(|| changes::disables_flag(&update).then(Context::initial));
        let update = Update { op: DtOp { map_op: update.map_op, ..DtOp::default() }, context };
        Some(DtUpdateReq { return_body: Some(true), ..update_request(&self.location, update) })
    }

    /// Fails if Riak has acknowledged the request, but the map in its response lacks the changes.
    pub(super) fn check_response(&self, response: &DtUpdateResp) -> Result<(), CallError> {
        match &*lock(&self.changes) {
            Some(changes) => lost_changes::check(&self.location, &changes.update, &response.map_value),
            None => Ok(()),
        }
    }
}

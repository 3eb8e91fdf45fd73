//! [`EditGroup`]: one read and one write for the edits of a map that have waited for the same key.
//!
//! Each edit runs its function in a turn of its own, on the result of the edit before it. For example, A, B and C are called
//! at once:
//!
//! | turn | |
//! |--|--|
//! | A | reads the map, and runs its function |
//! | B | runs its function on the map with the changes of A |
//! | C | runs its function on the map with the changes of A and B |
//! | the edit with the latest deadline | sends all changes in one update, and all three edits return |
//!
//! If the sender is cancelled or no longer polled, the next edit learns the outcome from the [`WriteRecord`]. It sends the
//! update again only if the update was certainly not applied.
//!
//! Invariants:
//! - the update is applied at most once, and before any later turn reads the map;
//! - an edit that has seen unsent changes returns its own result only if these changes were applied.

use std::sync::{Arc, Mutex};

use riak_runtime::client::{Call, CallError, ConnectionError, Excerpt, NotSent};
use riak_runtime::{Frame, Owned};

use super::{StoredMap, changes, combine, lost_changes};
use crate::Location;
use crate::data_type::{Context, Update, update_request};
use crate::object::turn::{MemberWait, Step, Turn, WriteOutcome, WriteRecord, lock};
use crate::riak_dt::{DtOp, DtUpdateReq, DtUpdateResp, MapEntry, MapUpdate};

pub(super) struct EditGroup {
    pub(super) location: Location,
    /// `None` if there was no map.
    read: Option<StoredMap>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// `None` until an edit changes the map.
    changes: Option<Changes>,
    /// The last write of the changes.
    write: Option<Arc<WriteRecord>>,
    /// The result of the write, if its sender has seen it within its turn.
    result: Option<Result<(), CallError>>,
}

/// The changes of all edits so far.
struct Changes {
    update: MapUpdate,
    /// The map after `update`.
    map: Arc<MapEntry>,
}

/// What an edit has done in its turn.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Contribution {
    Changes,
    /// The function has changed nothing or has failed, but may have decided so because of the changes of other edits.
    Nothing,
}

impl EditGroup {
    pub(super) fn new(location: Location, read: Option<StoredMap>) -> Self {
        Self { location, read, state: Mutex::default() }
    }

    fn stored_map(&self) -> Option<&Arc<MapEntry>> {
        self.read.as_ref().map(|read| &read.map)
    }

    /// Returns the map with the changes so far; `None` if there is no map.
    pub(super) fn map(&self) -> Option<Arc<MapEntry>> {
        lock(&self.state).changes.as_ref().map(|changes| &changes.map).or(self.stored_map()).cloned()
    }

    /// Adds the update of an edit. `map` is its result.
    pub(super) fn add(&self, update: MapUpdate, map: MapEntry) {
        let changes = &mut lock(&self.state).changes;
        let update = match changes.take() {
            Some(earlier) => combine::combine(earlier.update, update, self.stored_map().map(|map| &**map)),
            None => update,
        };
        *changes = Some(Changes { update, map: Arc::new(map) });
    }

    /// Waits until the changes that an edit has made or seen are written, and sends them if the turn comes to this edit.
    pub(super) async fn finish<C: Call>(
        &self,
        mut turn: Turn<'_, C>,
        contribution: Contribution,
    ) -> Result<(), CallError> {
        if lock(&self.state).changes.is_none() {
            return Ok(());
        }
        turn.join_group();
        let result = loop {
            match turn.wait_as_member().await {
                MemberWait::Turn => {
                    if let Step::Done(result) = self.send(&mut turn).await {
                        break result;
                    }
                }
                MemberWait::GroupEnded => break self.known_result().unwrap_or_else(|| Err(self.overtaken())),
                // Another edit may have sent the changes, or may still do so.
                MemberWait::TimedOut => break Err(turn.timeout()),
            }
        };
        match result {
            Err(error) if contribution == Contribution::Nothing && error.may_have_been_applied() => {
                Err(self.based_on_unconfirmed_changes(&error))
            }
            result => result,
        }
    }

    /// Sends the changes unless they may have been sent already, and ends the group.
    pub(super) async fn send<C: Call>(&self, turn: &mut Turn<'_, C>) -> Step<Result<(), CallError>> {
        turn.close_group();
        let result = match (self.known_result(), self.request()) {
            (Some(result), _) => result,
            (None, None) => Ok(()),
            (None, Some(request)) => {
                let (record, request) = (Some(Arc::clone(lock(&self.state).write.insert(Arc::default()))), &request);
                match turn.write_and_record(record, |riak| async move { riak.data_types().update(request).await }).await
                {
                    Step::Done(result) if turn.has_turn() => result.and_then(|response| self.check(&response)),
                    // The operation that has the turn now decides for the group.
                    Step::Done(_) | Step::Overtaken => return Step::Overtaken,
                }
            }
        };
        lock(&self.state).result = Some(result.clone());
        turn.end_group();
        Step::Done(result)
    }

    /// Returns the request that writes the changes; `None` if there are none.
    fn request(&self) -> Option<DtUpdateReq> {
        let update = lock(&self.state).changes.as_ref()?.update.clone();
        let context = self.read.as_ref().and_then(|read| read.context.clone());
        let context = context.or_else(|| changes::disables_flag(&update).then(Context::initial));
        let update = Update { op: DtOp { map_op: update.map_op, ..DtOp::default() }, context };
        Some(DtUpdateReq { return_body: Some(true), ..update_request(&self.location, update) })
    }

    /// Returns the result of the write; `None` if no sender has reported one, and the write was not applied.
    fn known_result(&self) -> Option<Result<(), CallError>> {
        let state = lock(&self.state);
        let (reported, write) = (state.result.clone(), state.write.clone());
        drop(state);
        reported.or_else(|| match write?.outcome() {
            WriteOutcome::Acknowledged(response) => Some(self.check_frame(&response)),
            WriteOutcome::Unknown(error) => Some(Err(error.unwrap_or_else(|| self.sender_cancelled()))),
            WriteOutcome::NotApplied => None,
        })
    }

    fn check_frame(&self, response: &Frame) -> Result<(), CallError> {
        self.check(&DtUpdateResp::decode_blob(&response.body).map_err(CallError::Decode)?)
    }

    /// Fails if Riak has acknowledged the changes, but has not kept them.
    fn check(&self, response: &DtUpdateResp) -> Result<(), CallError> {
        let state = lock(&self.state);
        let Some(changes) = &state.changes else { return Ok(()) };
        lost_changes::check(&self.location, &changes.update, &response.map_value)
    }

    fn overtaken(&self) -> CallError {
        CallError::from(NotSent::Outdated).of_operation(format!(
            "{} was not changed, because the future of this edit was not polled after its function had run, so another \
             write of the same key went first: try again",
            Excerpt(&self.location)
        ))
    }

    fn sender_cancelled(&self) -> CallError {
        CallError::Lost(ConnectionError::Stopped).of_operation(format!(
            "{} may have been changed: Riak has not confirmed the write that this edit has shared with an edit that was \
             cancelled",
            Excerpt(&self.location)
        ))
    }

    fn based_on_unconfirmed_changes(&self, error: &CallError) -> CallError {
        let cause = if error.is_timeout() { NotSent::Deadline } else { NotSent::Outdated };
        CallError::from(cause).of_operation(format!(
            "{} was not changed by this edit, whose function has seen changes of earlier edits that Riak has not \
             confirmed: try again. The error of those edits is: {error}",
            Excerpt(&self.location)
        ))
    }
}

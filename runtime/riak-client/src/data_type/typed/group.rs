//! [`EditGroup`]: one write for the edits of a map that have waited for the same key, and its result for each of them.
//!
//! The operations on a key take *turns*. Each edit runs its function in a turn of its own, on the result of the edit before it.
//! For example, A, B and C are called at once:
//!
//! | turn of | |
//! |--|--|
//! | A | reads the map, runs its function, and waits in [`EditGroup::finish`] |
//! | B | runs its function on the map with the changes of A, and waits |
//! | C | runs its function on the map with the changes of A and B, and waits |
//! | the *sender*, which is the edit with the latest deadline | writes all changes in [`EditGroup::send`]; all three edits return |
//!
//! If the sender is cancelled, or is *overtaken* because its future is no longer polled, the next edit becomes the sender. It
//! writes again only if the earlier write was certainly not applied.
//!
//! Invariants:
//! - the changes are applied at most once, and before any later turn reads the map;
//! - an edit that has seen unsent changes returns its own result only if these changes were applied.

use std::sync::{Arc, Mutex};

use riak_runtime::Owned;
use riak_runtime::client::{Call, CallError, ConnectionError, Excerpt, NotSent};

use super::edited_map::EditedMap;
use crate::object::turn::{MemberWait, Step, Turn, WriteOutcome, WriteRecord, lock};
use crate::riak_dt::DtUpdateResp;

pub(super) struct EditGroup {
    pub(super) map: EditedMap,
    write: Mutex<WriteState>,
}

#[derive(Clone)]
enum WriteState {
    NotBegun,
    /// A sender has begun to write, and has not reported a result. If it never does, the record shows what has happened.
    Begun(Arc<WriteRecord>),
    /// A sender has reported this result within its turn.
    Ended(Result<(), CallError>),
}

/// What the function of an edit has added to the group's write.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Contribution {
    Changes,
    /// The function has changed nothing or has failed, but may have decided so because of the changes of other edits.
    Nothing,
}

impl EditGroup {
    pub(super) fn new(map: EditedMap) -> Self {
        Self { map, write: Mutex::new(WriteState::NotBegun) }
    }

    /// Ends an edit whose function has run: waits until the changes that it has made or seen are written.
    pub(super) async fn finish<C: Call>(
        &self,
        mut turn: Turn<'_, C>,
        contribution: Contribution,
    ) -> Result<(), CallError> {
        if !self.map.has_changes() {
            return Ok(());
        }
        turn.join_group();
        let result = loop {
            match turn.wait_as_member().await {
                MemberWait::Turn => match self.send(&mut turn).await {
                    Step::Done(result) => break result,
                    Step::Overtaken => {}
                },
                // Without a result, an operation that cannot send the changes has overtaken all edits of the group.
                MemberWait::GroupEnded => break self.known_result().unwrap_or_else(|| Err(self.overtaken_error())),
                MemberWait::GaveUp(error) => break Err(error),
            }
        };
        match result {
            // "May have been applied" would be untrue for an edit without changes.
            Err(error) if contribution == Contribution::Nothing && error.may_have_been_applied() => {
                Err(self.unconfirmed_changes_error(&error))
            }
            result => result,
        }
    }

    /// Acts as the sender: writes the changes unless an earlier sender may have done so, and ends the group.
    ///
    /// After [`Step::Overtaken`], the group goes on, and its [`WriteState`] shows whether the changes were written.
    pub(super) async fn send<C: Call>(&self, turn: &mut Turn<'_, C>) -> Step<Result<(), CallError>> {
        turn.close_group();
        let result = match self.known_result() {
            Some(result) => result,
            None => match self.write_changes(turn).await {
                Step::Done(result) if turn.has_turn() => result,
                // Even with a result, only the operation that has the turn may end the group.
                Step::Done(_) | Step::Overtaken => return Step::Overtaken,
            },
        };
        *lock(&self.write) = WriteState::Ended(result.clone());
        turn.end_group();
        Step::Done(result)
    }

    async fn write_changes<C: Call>(&self, turn: &mut Turn<'_, C>) -> Step<Result<(), CallError>> {
        let Some(request) = &self.map.request() else { return Step::Done(Ok(())) };
        let record = Arc::<WriteRecord>::default();
        *lock(&self.write) = WriteState::Begun(Arc::clone(&record));
        match turn.write_and_record(Some(record), |riak| async move { riak.data_types().update(request).await }).await {
            Step::Done(result) => Step::Done(result.and_then(|response| self.map.check_response(&response))),
            Step::Overtaken => Step::Overtaken,
        }
    }

    /// Returns the result of the group's write; `None` if the changes have yet to be written.
    fn known_result(&self) -> Option<Result<(), CallError>> {
        let state = lock(&self.write).clone();
        match state {
            WriteState::NotBegun => None,
            WriteState::Begun(record) => match record.outcome() {
                WriteOutcome::NotApplied => None,
                WriteOutcome::Acknowledged(frame) => {
                    let response = DtUpdateResp::decode_blob(&frame.body).map_err(CallError::Decode);
                    Some(response.and_then(|response| self.map.check_response(&response)))
                }
                WriteOutcome::Unknown(error) => Some(Err(error.unwrap_or_else(|| self.cancelled_sender_error()))),
            },
            WriteState::Ended(result) => Some(result),
        }
    }

    fn overtaken_error(&self) -> CallError {
        CallError::from(NotSent::Outdated).of_operation(format!(
            "{} was not changed, because the future of this edit was not polled after its function had run, so another \
             write of the same key went first: try again",
            Excerpt(&self.map.location)
        ))
    }

    fn cancelled_sender_error(&self) -> CallError {
        CallError::Lost(ConnectionError::Stopped).of_operation(format!(
            "{} may have been changed: Riak has not confirmed the write that this edit has shared with an edit that was \
             cancelled",
            Excerpt(&self.map.location)
        ))
    }

    fn unconfirmed_changes_error(&self, error: &CallError) -> CallError {
        let cause = if error.is_timeout() { NotSent::Deadline } else { NotSent::Outdated };
        CallError::from(cause).of_operation(format!(
            "{} was not changed by this edit, whose function has seen changes of earlier edits that Riak has not \
             confirmed: try again. The error of those edits is: {error}",
            Excerpt(&self.map.location)
        ))
    }
}

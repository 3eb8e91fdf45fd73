//! The methods of a [`Turn`] with which the edits of a map form a *group*, which shares a read and a write.
//!
//! Only edits with the same quorums and the same rule for retries form a group.

use std::any::Any;
use std::pin::pin;
use std::sync::Arc;

use riak_runtime::client::{Call, CallError, With};

use super::queue::{QueueState, Role};
use super::wait::{MAX_WAIT, WaitEnd};
use super::{Step, Turn};
use crate::{Location, Riak};

/// The group of earlier edits, as an edit finds it in its turn.
pub(crate) enum OpenGroup<G> {
    None,
    Joinable(Arc<G>),
    /// The edit was called too late to join. The members are not polled, so the edit has to send their changes before it
    /// reads.
    Unattended(Arc<G>),
}

/// How a member's wait has ended.
pub(crate) enum MemberWait {
    /// The member has the turn, and has to end the group.
    Turn,
    GroupEnded,
    TimedOut,
}

impl<C: Call> Riak<C> {
    /// Begins an edit of a map, as [`Riak::turn`] begins other operations.
    pub(crate) fn turn_of_edit<'c>(&'c self, location: &'c Location) -> Turn<'c, C> {
        let mut turn = self.turn(location);
        turn.operation.role = Role::Edit(self.carrier().request_settings());
        turn
    }
}

// Apart from `wait_as_member`, these methods need the turn.
impl<'c, C: Call> Turn<'c, C> {
    pub(crate) fn open_group<G: Any + Send + Sync>(&self) -> OpenGroup<G> {
        let Some(group) = self.queue.update(|queue| queue.group(&self.operation)) else { return OpenGroup::None };
        match group.data.downcast() {
            Ok(data) if group.admits_holder => OpenGroup::Joinable(data),
            Ok(data) => OpenGroup::Unattended(data),
            Err(_) => OpenGroup::None,
        }
    }

    /// Begins a group with the data that `read` returns. The edits that were called before the read may join it.
    pub(crate) async fn begin_group<G: Any + Send + Sync, E: From<CallError>, F>(
        &mut self,
        read: impl FnOnce(Riak<With<&'c C>>) -> F,
    ) -> Result<Step<Arc<G>>, E>
    where
        F: Future<Output = Result<G, E>>,
    {
        // The table and this operation have one reference each. Further references are often those of the last group's
        // members, whose tasks are about to make their next edits. If they call first, one read serves all of them.
        if Arc::strong_count(&self.queue) > 2 {
            self.hold_during(pin!(tokio::task::yield_now())).await;
        }
        if !self.has_turn() {
            return Ok(Step::Overtaken);
        }
        let last_ticket = self.queue.update(|queue| queue.last_ticket(&self.operation));
        let reading = pin!(read(self.reader()));
        let data = self.hold_during(reading).await;
        if !self.has_turn() {
            return Ok(Step::Overtaken);
        }
        let (data, settings) = (Arc::new(data?), self.riak.carrier().request_settings());
        self.queue.update(|queue| queue.begin_group(Arc::<G>::clone(&data), settings, last_ticket));
        Ok(Step::Done(data))
    }

    /// Makes the edit a member of the open group, and lets the edits that may still join go first.
    pub(crate) fn join_group(&mut self) {
        self.queue.update(|queue| queue.join_group(&mut self.operation, self.limit.deadline()));
        self.current = None;
    }

    pub(crate) async fn wait_as_member(&mut self) -> MemberWait {
        if self.try_run() {
            return MemberWait::Turn;
        }
        // Boxed, to keep the future of the common case small.
        match Box::pin(self.wait_at_most(self.limit.time_left().unwrap_or(MAX_WAIT))).await {
            WaitEnd::Turn => MemberWait::Turn,
            WaitEnd::GroupEnded => MemberWait::GroupEnded,
            WaitEnd::WithinHolder | WaitEnd::Stalled(_) | WaitEnd::TimedOut { .. } => MemberWait::TimedOut,
        }
    }

    /// Lets no further edit join the open group.
    pub(crate) fn close_group(&self) {
        self.queue.update(QueueState::close_group);
    }

    /// Ends the open group, and wakes its members.
    pub(crate) fn end_group(&self) {
        self.queue.update(QueueState::end_group);
    }
}

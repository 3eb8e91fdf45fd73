//! The methods of a [`Turn`] with which the edits of a map form a *group*, which shares a read and a write.
//!
//! An edit is a *member* of the group once its function has run. Only edits with the same [`GroupKey`]
//! form a group. For example, A and B are called at once:
//!
//! | turn of | calls |
//! |--|--|
//! | A | `open_group`, which finds none; `begin_group`, which reads; its function; `join_group`; `wait_as_member` |
//! | B | `open_group`, which finds that of A; its function; `join_group`; `wait_as_member` |
//! | A again | `close_group`; the write; `end_group`, which ends the wait of B |
//!
//! The type `G` holds the map and the unsent changes. It is a parameter only because this module does not know maps: all
//! callers use the same type.

use std::any::Any;
use std::pin::pin;
use std::sync::Arc;

use riak_runtime::client::{Call, CallError, Excerpt, With};
use tokio::time::Instant;

use super::queue::{GroupKey, QueueState, Role};
use super::wait::{MAX_WAIT, OWN_KEY, RARELY_POLLED, WaitEnd};
use super::{Step, Turn};
use crate::{Location, Riak};

/// The group of earlier edits, as an edit finds it in its turn.
pub(crate) enum OpenGroup<G> {
    None,
    Joinable(Arc<G>),
    /// The edit may not join, and none of the members is polled any more. So the edit has to send their changes before it reads.
    Unattended(Arc<G>),
}

/// How a member's wait has ended.
pub(crate) enum MemberWait {
    /// The member has the turn, and has to send the write and end the group.
    Turn,
    /// Another operation has ended the group.
    GroupEnded,
    /// The member cannot wait longer. Another member may have sent its changes, or may still do so.
    GaveUp(CallError),
}

impl<C: Call> Riak<C> {
    /// Begins an edit of a map, as [`Riak::turn`] begins other operations.
    pub(crate) fn turn_of_edit<'c>(&'c self, location: &'c Location) -> Turn<'c, C> {
        let mut turn = self.turn(location);
        turn.operation.role = Role::Edit(turn.group_key());
        turn
    }
}

// These methods need the turn.
impl<'c, C: Call> Turn<'c, C> {
    /// Returns the group that earlier edits have begun and not ended.
    pub(crate) fn open_group<G: Any + Send + Sync>(&self) -> OpenGroup<G> {
        let Some(group) = self.queue.update(|queue| queue.group(&self.operation)) else { return OpenGroup::None };
        let data = group.data.downcast().expect("all groups have the same type");
        if group.admits_holder { OpenGroup::Joinable(data) } else { OpenGroup::Unattended(data) }
    }

    /// Begins a group with the data that `read` returns.
    pub(crate) async fn begin_group<G: Any + Send + Sync, E: From<CallError>, F>(
        &mut self,
        read: impl FnOnce(Riak<With<&'c C>>) -> F,
    ) -> Result<Step<Arc<G>>, E>
    where
        F: Future<Output = Result<G, E>>,
    {
        // The members of the last group have just been woken, and their tasks often make further edits at once. If these are
        // called before the read, they can share it.
        if self.has_other_operations() {
            self.hold_during(pin!(tokio::task::yield_now())).await;
        }
        if !self.has_turn() {
            return Ok(Step::Overtaken);
        }
        // Only the edits that are called before the read may join, because a later edit has to see all writes before its call.
        let last_ticket = self.queue.update(|queue| queue.last_ticket(&self.operation));
        let reading = pin!(read(self.limit.apply_to(self.riak)));
        let result = self.hold_during(reading).await;
        if !self.has_turn() {
            return Ok(Step::Overtaken);
        }
        let (data, key) = (Arc::new(result?), self.group_key());
        self.queue.update(|queue| queue.begin_group(Arc::<G>::clone(&data), key, last_ticket));
        Ok(Step::Done(data))
    }

    /// Makes the edit a member of the open group, and gives up its turn, so that further edits can join.
    pub(crate) fn join_group(&mut self) {
        self.queue.update(|queue| queue.join_group(&mut self.operation, self.limit.deadline(), Instant::now()));
        self.number = None;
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

impl<C: Call> Turn<'_, C> {
    /// Waits until this member has to send the write of its group, or the group has ended.
    pub(crate) async fn wait_as_member(&mut self) -> MemberWait {
        if self.try_run() {
            return MemberWait::Turn;
        }
        // Boxed, to keep the future of the common case small.
        let cause = match Box::pin(self.wait_at_most(self.limit.time_left().unwrap_or(MAX_WAIT))).await {
            WaitEnd::Turn => return MemberWait::Turn,
            WaitEnd::GroupEnded => return MemberWait::GroupEnded,
            WaitEnd::Stalled(_) | WaitEnd::TimedOut { .. } => {
                "whose time ran out while it waited for the functions of other edits of that key, or for the response to their \
                 shared write: allow more time"
                    .to_owned()
            }
            WaitEnd::OvertakenTooOften => format!("but {RARELY_POLLED}"),
            WaitEnd::WithinHolder => format!("but {OWN_KEY}"),
        };
        // Each cause is reported as a timeout, because the outcome is unknown.
        let text = format!("{} may still be changed by this edit, {cause}", Excerpt(self.location));
        MemberWait::GaveUp(self.timeout_error().of_operation(text))
    }

    fn group_key(&self) -> GroupKey {
        let call = self.riak.carrier();
        if call.allows_shared_requests() {
            GroupKey::Settings(call.request_settings())
        } else {
            GroupKey::Alone(self.operation.ticket)
        }
    }

    /// Reports whether other operations on the key exist, including those that no longer wait but have yet to return.
    fn has_other_operations(&self) -> bool {
        // The client's table of queues has one reference, and each operation has one.
        Arc::strong_count(&self.queue) > 2
    }
}

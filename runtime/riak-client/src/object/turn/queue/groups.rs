//! [`Group`]: the edits of a map that share a read and a write, as their queue sees them.
//!
//! Suppose that the edits A, B and C of one map are called at the same time, followed by the delete D:
//!
//! | turn of | what happens | method |
//! |--|--|--|
//! | A | reads the map, and begins a group | `begin_group` |
//! | A | runs its function, becomes a *member*, and passes the turn on | `join_group` |
//! | B, then C | runs its function on the map with A's changes, and becomes a member | `join_group` |
//! | the first member | lets no further edit join, and sends all changes in one write | `close_group` |
//! | the same | wakes the other members, which return the result of that write | `end_group` |
//! | D | deletes the map | |
//!
//! Invariant: if an operation such as D gets the turn while the members are no longer polled, the group ends first. So its
//! unsent changes are never written after D.

use std::any::Any;
use std::sync::Arc;
use std::task::Waker;

use tokio::time::Instant;

use super::{GroupKey, LeaseLength, Operation, QueueState, Role, Ticket, TurnNumber, Waiter};

/// The maximum number of edits in a group. It limits the size of their write, and how many of them fail together.
const MAX_GROUP_LEN: usize = 256;

/// Edits of a map that share a read and a write.
pub(super) struct Group {
    /// The turn that has read the map.
    id: TurnNumber,
    /// The map and the unsent changes. The queue only hands them on.
    data: Arc<dyn Any + Send + Sync>,
    key: GroupKey,
    /// The last operation that was called before the read began. A later edit must not join, because the map may lack what
    /// another client has written between the read and the call of that edit.
    last_ticket: Ticket,
    /// How many further edits may join.
    room: usize,
    /// No edit joins after this time, so that the functions of later edits leave each member half of its time for the write.
    closes_at: Option<Instant>,
    /// How many members have neither returned nor been dropped.
    members: usize,
}

impl Group {
    pub(super) fn admits(&self, operation: &Operation) -> bool {
        matches!(operation.role, Role::Edit(key) if key == self.key)
            && operation.ticket <= self.last_ticket
            && self.room > 0
    }

    fn add_member(&mut self, deadline: Option<Instant>, now: Instant) {
        let half_time = deadline.map(|deadline| now + deadline.saturating_duration_since(now) / 2);
        self.closes_at = self.closes_at.into_iter().chain(half_time).min();
        self.room = if self.closes_at.is_some_and(|time| time <= now) { 0 } else { self.room - 1 };
        self.members += 1;
    }

    fn has_member(&self, operation: &Operation) -> bool {
        matches!(operation.role, Role::Member { group, .. } if group == self.id)
    }

    /// Stops counting an operation that has returned or was dropped. Its changes stay in the group.
    pub(super) fn remove_if_member(&mut self, operation: &Operation) {
        if self.has_member(operation) {
            self.members -= 1;
        }
    }

    /// Reports whether the group goes on when `next` gets the turn.
    fn survives(&self, next: &Operation) -> bool {
        match next.role {
            // An update or a delete cannot send the changes of the group.
            Role::Exclusive => false,
            Role::Edit(_) if self.admits(next) => true,
            // This edit cannot join, and gets the turn only because the members are no longer polled. It sends their changes
            // before it reads, so that they need not fail.
            Role::Edit(key) => key == self.key && self.members > 0,
            Role::Member { .. } => true,
        }
    }
}

/// A group, as the operation that has the turn sees it.
pub(crate) struct GroupView {
    pub(crate) data: Arc<dyn Any + Send + Sync>,
    pub(crate) admits_holder: bool,
}

// For the holder, which is the operation that has the turn, while it runs.
impl QueueState {
    /// Returns the ticket of the last operation that has been called, as far as the queue knows.
    pub(crate) fn last_ticket(&self, holder: &Operation) -> Ticket {
        self.waiters.last().map_or(holder.ticket, |last| last.ticket.max(holder.ticket))
    }

    pub(crate) fn group(&self, holder: &Operation) -> Option<GroupView> {
        let group = self.group.as_ref()?;
        Some(GroupView { data: Arc::clone(&group.data), admits_holder: group.admits(holder) })
    }

    pub(crate) fn begin_group(&mut self, data: Arc<dyn Any + Send + Sync>, key: GroupKey, last_ticket: Ticket) {
        let group = Group { id: self.turn, data, key, last_ticket, room: MAX_GROUP_LEN, closes_at: None, members: 0 };
        self.group = Some(Box::new(group));
    }

    /// Makes the holder a member, and passes the turn on if another operation waits. The group has to admit the holder, so it has
    /// room for it.
    pub(crate) fn join_group(&mut self, holder: &mut Operation, deadline: Option<Instant>, now: Instant) {
        let Some(group) = &mut self.group else { return };
        group.add_member(deadline, now);
        holder.role = Role::Member { group: group.id, deadline };
        if !self.waiters.is_empty() {
            self.holder = None;
            // The member polls at once, and replaces this waker.
            let (waker, lease) = (Waker::noop().clone(), self.clock.lease(LeaseLength::NORMAL));
            self.waiters.insert(Waiter { operation: *holder, waker, lease });
            self.advance();
        }
    }

    /// Lets no further edit join.
    pub(crate) fn close_group(&mut self) {
        if let Some(group) = &mut self.group {
            group.room = 0;
        }
    }

    /// Removes the group, and wakes its members.
    pub(crate) fn end_group(&mut self) {
        self.group = None;
        while let Some(member) = self.waiters.pop_member() {
            self.to_wake.push(member.waker);
        }
    }
}

// For the rest of the queue.
impl QueueState {
    /// Reports whether the operation is a member of a group that has ended.
    pub(super) fn has_group_ended(&self, operation: &Operation) -> bool {
        operation.is_member() && self.group.as_ref().is_none_or(|group| !group.has_member(operation))
    }

    /// Is called before `next` gets the turn.
    pub(super) fn end_group_unless_it_survives(&mut self, next: &Operation) {
        if self.group.as_ref().is_some_and(|group| !group.survives(next)) {
            self.end_group();
        }
    }

    /// Ends a group that has no members left, unless a holder may still join it.
    pub(super) fn end_group_if_abandoned(&mut self) {
        if self.holder.is_none() && self.group.as_ref().is_some_and(|group| group.members == 0) {
            self.end_group();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn later_edits_leave_a_member_half_of_its_time() {
        let (mut queue, key, start) = (QueueState::default(), GroupKey::Settings(<_>::default()), Instant::now());
        let after = |millis| start + Duration::from_millis(millis);
        queue.begin_group(Arc::new(()), key, Ticket::MAX);
        let (group, next) = (queue.group.as_mut().unwrap(), Operation { ticket: 9, role: Role::Edit(key) });
        group.add_member(Some(after(500)), start);
        group.add_member(None, after(249));
        assert!(group.admits(&next));
        group.add_member(None, after(250));
        assert!(!group.admits(&next));
    }
}

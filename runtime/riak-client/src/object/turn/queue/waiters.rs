//! [`Waiters`]: the operations that wait for the turn on a key, and their order.
//!
//! The *members* of a group, which are edits that wait for their shared write, come first. All other operations follow in the
//! order of their calls. The order depends only on the operation, so a waiter that was removed returns to its old place.

use std::cmp::Reverse;
use std::collections::btree_map::{BTreeMap, OccupiedEntry};
use std::task::Waker;

use tokio::time::Instant;

use super::clock::Lease;
use super::operation::{Operation, Role, Ticket};

pub(super) struct Waiter {
    pub(super) operation: Operation,
    pub(super) waker: Waker,
    pub(super) lease: Lease,
}

#[derive(Default)]
pub(super) struct Waiters(BTreeMap<Place, Waiter>);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    /// The first member sends the write. That is the member without a deadline or with the latest one, so that no deadline ends
    /// the write of a member that has more time.
    Member {
        deadline: Option<Reverse<Instant>>,
        ticket: Ticket,
    },
    NonMember(Ticket),
}

impl Place {
    fn of(&Operation { ticket, role }: &Operation) -> Self {
        match role {
            Role::Member { deadline, .. } => Self::Member { deadline: deadline.map(Reverse), ticket },
            Role::Exclusive | Role::Edit(_) => Self::NonMember(ticket),
        }
    }
}

impl Waiters {
    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn get(&self, operation: &Operation) -> Option<&Waiter> {
        self.0.get(&Place::of(operation))
    }

    pub(super) fn first(&self) -> Option<&Operation> {
        self.0.values().next().map(|waiter| &waiter.operation)
    }

    pub(super) fn first_non_member(&self) -> Option<&Operation> {
        self.0.range(Place::NonMember(0)..).next().map(|(_, waiter)| &waiter.operation)
    }

    pub(super) fn last(&self) -> Option<&Operation> {
        self.0.values().next_back().map(|waiter| &waiter.operation)
    }

    /// Adds a waiter, or replaces its waker and its lease.
    pub(super) fn insert(&mut self, waiter: Waiter) {
        self.0.insert(Place::of(&waiter.operation), waiter);
    }

    pub(super) fn remove(&mut self, operation: &Operation) -> Option<Waiter> {
        self.0.remove(&Place::of(operation))
    }

    pub(super) fn pop_member(&mut self) -> Option<Waiter> {
        self.0.first_entry().filter(|first| first.get().operation.is_member()).map(OccupiedEntry::remove)
    }
}

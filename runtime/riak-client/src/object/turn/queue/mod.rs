//! [`QueueState`]: decides which operation on a key has the turn. It makes no calls, and does not read the time.
//!
//! The *holder* has the turn, and *waiters* wait for it. An operation is *parked* if its future is no longer polled. The turn
//! passes on when the holder has left or is parked, and no write is in flight. For example:
//!
//! | event | method | holder | waiters |
//! |--|--|--|--|
//! | A is called | `try_run` | A | |
//! | A waits for its read | `suspend` | A | |
//! | B and C are called | `poll_waiter` | A | B, C |
//! | B finds that A is parked | `poll_waiter` | B | C |
//! | A is polled again, and learns that it has lost the turn | `resume`, `poll_waiter` | B | A, C |
//! | B returns | `leave` | A | C |
//!
//! Invariants:
//! - no turn begins while a write is in flight;
//! - only the current turn can send a write.

#![cfg_attr(not(feature = "derive"), expect(dead_code, reason = "only typed maps form groups"))]

// Each of these adds methods to `QueueState`.
mod groups; // Edits of a map that share a write.
mod polls; // The poll of a waiter.
mod writes; // The write in flight.

mod clock;
mod holder;
mod operation;
mod stall;
mod waiters;

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};
use std::task::Waker;

use super::lock;
use clock::{LeaseClock, LeaseLength};
use groups::Group;
use holder::Holder;
use waiters::{Waiter, Waiters};
use writes::WriteInFlight;

pub(super) use holder::Suspension;
pub(super) use operation::{GroupKey, Operation, Role, Ticket, TurnNumber};
pub(super) use polls::{WaitStatus, Waiting};
pub(super) use stall::{Obstacle, Stall};

/// An operation that has lost this many turns fails, because its future is polled too rarely even for the longest lease.
const MAX_LOST_TURNS: u32 = 8;

/// The queue of a key.
#[derive(Default)]
pub(super) struct KeyQueue(Mutex<QueueState>);

impl KeyQueue {
    /// Changes the state, and then wakes the operations that have to be polled.
    #[inline]
    pub(super) fn update<T>(&self, change: impl FnOnce(&mut QueueState) -> T) -> T {
        let mut state = lock(&self.0);
        let result = change(&mut state);
        if !state.to_wake.is_empty() {
            unlock_and_wake(state);
        }
        result
    }
}

/// Unlocks first, because wakers run code of the executor.
#[cold]
fn unlock_and_wake(mut state: MutexGuard<'_, QueueState>) {
    let wakers = std::mem::take(&mut state.to_wake);
    drop(state);
    wakers.into_iter().for_each(Waker::wake);
}

#[derive(Default)]
pub(super) struct QueueState {
    holder: Option<Holder>,
    /// The number of the current or last turn.
    turn: TurnNumber,
    waiters: Waiters,
    /// The edits of a map that share the next write, if there are any.
    group: Option<Box<Group>>,
    /// Can outlast the holder that has sent it.
    write_in_flight: Option<WriteInFlight>,
    /// How many turns each operation has lost because it was parked. Has no entry for the other operations.
    lost_turns: BTreeMap<Ticket, u32>,
    /// Decides which operations are parked.
    clock: LeaseClock,
    /// The write or function that waiters have found blocking the key. Reset when it ends.
    stall: Option<Stall>,
    to_wake: Vec<Waker>,
}

// What an operation reports about itself.
impl QueueState {
    /// Records that an operation is polled, and gives it the turn if the key is free. Returns its turn, if it has one.
    #[inline]
    pub(super) fn try_run(&mut self, operation: &Operation) -> Option<TurnNumber> {
        // A member that finds the key free has outlived its group, and so has nothing left to do in a turn.
        if self.is_free() && !operation.is_member() && !self.is_overtaken_too_often(operation) {
            self.begin_turn(Holder::running(operation.ticket, self.lease_length(operation)));
            return Some(self.turn);
        }
        self.resume(operation.ticket)
    }

    /// Records that an operation is polled. Returns its turn, if it is the holder.
    #[inline]
    pub(super) fn resume(&mut self, ticket: Ticket) -> Option<TurnNumber> {
        let holder = self.holder.as_mut().filter(|holder| holder.ticket == ticket)?;
        holder.resume();
        Some(self.turn)
    }

    /// Records that the future of the holder has returned `Pending`.
    #[inline]
    pub(super) fn suspend(&mut self, suspension: Suspension, waker: &Waker) {
        let Some(holder) = &mut self.holder else { return };
        holder.suspend(suspension, waker, &self.clock);
        self.stall.take_if(|stall| stall.obstacle == Obstacle::Function);
    }

    /// Removes an operation, whether it is the holder, a waiter, or neither.
    #[inline]
    pub(super) fn leave(&mut self, operation: &Operation) {
        if self.holder.as_ref().is_some_and(|holder| holder.ticket == operation.ticket) {
            self.holder = None;
        } else {
            self.waiters.remove(operation);
        }
        if !self.lost_turns.is_empty() {
            self.lost_turns.remove(&operation.ticket);
        }
        if let Some(group) = &mut self.group {
            group.remove_if_member(operation);
        }
        self.advance();
    }
}

// Passing the turn on.
impl QueueState {
    #[inline]
    fn is_free(&self) -> bool {
        self.holder.is_none() && self.write_in_flight.is_none() && self.waiters.is_empty() && self.group.is_none()
    }

    #[inline]
    fn lease_length(&self, operation: &Operation) -> LeaseLength {
        LeaseLength::after(self.lost_turns.get(&operation.ticket).copied().unwrap_or(0))
    }

    #[inline]
    fn is_overtaken_too_often(&self, operation: &Operation) -> bool {
        self.lost_turns.get(&operation.ticket).is_some_and(|&count| count >= MAX_LOST_TURNS)
    }

    fn may_pass_turn(&self) -> bool {
        self.write_in_flight.is_none() && self.holder.as_ref().is_none_or(|holder| holder.is_parked(&self.clock))
    }

    /// Passes the turn on if that is allowed. Has to follow each change that can allow it.
    #[inline]
    fn advance(&mut self) {
        // Tested first for speed, because most keys have a single operation.
        let is_uncontended = self.waiters.is_empty() && self.group.is_none();
        if !is_uncontended && self.may_pass_turn() {
            self.pass_turn();
        }
    }

    /// Gives the turn to the next waiter that is not parked. If there is none, a parked holder keeps its turn.
    fn pass_turn(&mut self) {
        // At most one operation counts as having lost this turn: the parked holder, or else the first waiter. If all skipped
        // waiters did, each future of a parked stream would get a long lease, and block the key for that long.
        if self.holder.is_none()
            && let Some(first) = self.next_waiter().and_then(|next| self.waiters.get(&next))
            && self.clock.has_expired(first.lease)
        {
            *self.lost_turns.entry(first.operation.ticket).or_default() += 1;
        }
        while let Some(Waiter { operation, waker, lease }) = self.next_waiter().and_then(|it| self.waiters.remove(&it))
        {
            // A parked waiter is woken too, so that it returns to the queue when its future is polled again.
            self.to_wake.push(waker.clone());
            if !self.clock.has_expired(lease) {
                self.end_group_unless_it_survives(&operation);
                self.begin_turn(Holder::pending(operation.ticket, self.lease_length(&operation), waker, &self.clock));
                return;
            }
        }
        self.end_group_if_abandoned();
    }

    /// Returns the first waiter. But an edit that may join the group goes before its members, so that it shares their write.
    fn next_waiter(&self) -> Option<Operation> {
        let may_join = |operation: &&Operation| self.group.as_ref().is_some_and(|group| group.admits(operation));
        self.waiters.first_non_member().filter(may_join).or(self.waiters.first()).copied()
    }

    #[inline]
    fn begin_turn(&mut self, holder: Holder) {
        if let Some(overtaken) = self.holder.replace(holder) {
            *self.lost_turns.entry(overtaken.ticket).or_default() += 1;
            self.to_wake.extend(overtaken.waker);
        }
        self.turn += 1;
        self.stall = None;
    }
}

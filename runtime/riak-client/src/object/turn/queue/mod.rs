//! [`QueueState`]: decides which operation on a key has the turn. It makes no calls, and reads no clock.
//!
//! The *holder* has the turn, and *waiters* wait for it. An operation is *parked* if its future is no longer polled. While
//! any waiter is polled, the waiters make a *check* every few milliseconds. Each check wakes the holder, and each
//! waiter is woken by its own timer. An operation that is not polled during [`LEASE_CHECKS`] checks counts as parked:
//!
//! | check | A, which reads | B, which waits |
//! |--|--|--|
//! | 0 | is polled for the last time | |
//! | 1 | is woken | has arrived |
//! | 2 | is woken | |
//! | 3 | is parked, and loses the turn | gets the turn |
//!
//! Leases count checks and not time, so that a pause of the whole process uses up only one check.
//!
//! | the holder's [`Activity`] | begins when | can be overtaken |
//! |--|--|--|
//! | `Running` | its future is polled | never |
//! | `Pending` | it is given the turn, or its future returns `Pending` | when its lease ends, unless a write is in flight |
//! | `SendingCopy` | its future returns `Pending` in a `Call` of the program that has read the write, and may send a copy | after its deadline, when it becomes `Pending` |
//!
//! [`writes`] tracks the write in flight, and [`groups`] lets the edits of a map share a write.
//!
//! Invariants:
//! - no turn begins while a write is in flight;
//! - only the current turn can send a write.

#![cfg_attr(not(feature = "derive"), expect(dead_code, reason = "only typed maps form groups"))]

mod groups;
mod writes;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::task::Waker;
use std::thread::{self, ThreadId};
use std::time::Duration;

use riak_runtime::client::{DriverProbe, RequestSettings};
use tokio::time::Instant;

use self::groups::Group;
use self::writes::Driver;
use super::lock;

/// How many checks an operation may miss. Three checks span two whole intervals.
pub(super) const LEASE_CHECKS: u64 = 3;

/// The interval between checks grows with the number of waiters, because each check wakes all of them.
const INTERVAL_PER_WAITER: Duration = Duration::from_micros(100);
const MIN_INTERVAL: Duration = Duration::from_millis(25);

/// The number of an operation, in the order of the calls.
pub(super) type Ticket = u64;

/// The number of a turn. An operation that was overtaken gets another turn with another number.
pub(super) type TurnNumber = u64;

/// An operation, as its queue sees it.
#[derive(Clone, Copy)]
pub(super) struct Operation {
    pub(super) ticket: Ticket,
    pub(super) role: Role,
}

#[derive(Clone, Copy)]
pub(super) enum Role {
    /// Shares nothing.
    Exclusive,
    /// An edit whose function has not run yet.
    Edit(RequestSettings),
    /// An edit whose function has run. `group` is the turn in which its group has read the map.
    Member { group: TurnNumber, deadline: Option<Instant> },
}

/// The order of waiters.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    /// The member with the most time sends the write, so that no deadline ends the write of a member with a later one.
    Member {
        deadline: Option<Reverse<Instant>>,
        ticket: Ticket,
    },
    Other(Ticket),
}

impl Operation {
    fn place(&self) -> Place {
        match self.role {
            Role::Member { deadline, .. } => Place::Member { deadline: deadline.map(Reverse), ticket: self.ticket },
            Role::Exclusive | Role::Edit(_) => Place::Other(self.ticket),
        }
    }
}

struct Waiter {
    operation: Operation,
    waker: Waker,
    /// The check from which the waiter counts as parked.
    lease_end: u64,
}

struct Holder {
    ticket: Ticket,
    activity: Activity,
    /// `None` until the holder has waited for something.
    waker: Option<Waker>,
}

#[derive(Clone, Copy)]
enum Activity {
    /// The holder is being polled, which includes the program's function. That may take any time.
    Running(ThreadId),
    /// The holder's future is pending. It counts as parked from the check `lease_end`.
    Pending { lease_end: u64 },
    /// The holder's future is pending in a [`Call`](riak_runtime::client::Call) of the program, which may have sent a copy
    /// of the write that the queue cannot follow. The copy counts as in flight until `deadline`.
    SendingCopy { deadline: Instant },
}

/// What keeps the turn from passing on, although the holder may be parked or dropped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Obstacle {
    Write,
    Function,
}

/// An obstacle, and for how long the checks have found it.
#[derive(Clone, Copy)]
pub(super) struct Stall {
    pub(super) obstacle: Obstacle,
    pub(super) duration: Duration,
}

/// The result of a waiter's poll.
pub(super) enum WaitStatus {
    Turn(TurnNumber),
    /// The operation is a member whose group has ended.
    GroupEnded,
    /// The operation is polled from within the holder, which therefore cannot end first.
    WithinHolder,
    Waiting(Waiting),
}

/// What a waiter has to know until its next poll.
pub(super) struct Waiting {
    pub(super) next_check_at: Instant,
    pub(super) stall: Option<Stall>,
    /// Set if the poll has made a check, and has found the same write in flight as the check before.
    pub(super) driver_to_probe: Option<DriverProbe>,
}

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
            let wakers = std::mem::take(&mut state.to_wake);
            drop(state);
            wakers.into_iter().for_each(Waker::wake);
        }
        result
    }
}

#[derive(Default)]
pub(super) struct QueueState {
    holder: Option<Holder>,
    /// The number of the current or last turn.
    turn: TurnNumber,
    /// A parked waiter is removed when it is next, and returns to its place when it is polled.
    waiters: BTreeMap<Place, Waiter>,
    group: Option<Box<Group>>,

    /// How many attempts at a write are in flight.
    attempts: usize,
    /// The driver of the connection that has the last of these attempts.
    driver: Option<Driver>,

    checks: u64,
    next_check_at: Option<Instant>,
    stall: Option<Stall>,
    /// Wakers run code of the executor, so they are called after the state is unlocked.
    to_wake: Vec<Waker>,
}

thread_local! {
    static THREAD: ThreadId = thread::current().id();
}

fn running() -> Activity {
    Activity::Running(THREAD.with(|thread| *thread))
}

// The holder.
impl QueueState {
    /// Lets an operation run if it has the turn, or if the key is free.
    #[inline]
    pub(super) fn try_run(&mut self, operation: &Operation) -> Option<TurnNumber> {
        let is_free = self.holder.is_none() && self.attempts == 0 && self.waiters.is_empty() && self.group.is_none();
        if is_free && !matches!(operation.role, Role::Member { .. }) {
            self.begin_turn(Holder { ticket: operation.ticket, activity: running(), waker: None });
            return Some(self.turn);
        }
        self.resume(operation.ticket).then_some(self.turn)
    }

    /// Lets an operation run if it has the turn, and reports whether it has.
    #[inline]
    pub(super) fn resume(&mut self, ticket: Ticket) -> bool {
        self.holder
            .as_mut()
            .filter(|holder| holder.ticket == ticket)
            .map(|holder| holder.activity = running())
            .is_some()
    }

    /// Records that the future of the running holder is pending. `copy_deadline` is set for [`Activity::SendingCopy`].
    #[inline]
    pub(super) fn suspend(&mut self, waker: &Waker, lease_checks: u64, copy_deadline: Option<Instant>) {
        let Some(holder) = &mut self.holder else { return };
        holder.activity = match copy_deadline {
            Some(deadline) => Activity::SendingCopy { deadline },
            None => Activity::Pending { lease_end: self.checks + lease_checks },
        };
        match &mut holder.waker {
            Some(stored) => stored.clone_from(waker),
            None => holder.waker = Some(waker.clone()),
        }
        self.stall.take_if(|stall| stall.obstacle == Obstacle::Function);
    }

    /// Removes an operation, whether it holds the turn, waits, or was overtaken.
    #[inline]
    pub(super) fn leave(&mut self, operation: &Operation) {
        if self.holder.take_if(|holder| holder.ticket == operation.ticket).is_none() {
            self.waiters.remove(&operation.place());
        }
        if let (Role::Member { group: id, .. }, Some(group)) = (operation.role, &mut self.group)
            && group.id == id
        {
            group.members -= 1;
        }
        self.advance();
    }

    fn begin_turn(&mut self, holder: Holder) {
        self.to_wake.extend(self.holder.replace(holder).and_then(|overtaken| overtaken.waker));
        self.turn += 1;
        self.stall = None;
    }

    /// Passes the turn to the next waiter that is not parked, unless the holder or a write still needs it.
    #[inline]
    fn advance(&mut self) {
        if (self.waiters.is_empty() && self.group.is_none()) || self.attempts > 0 || self.has_active_holder() {
            return;
        }
        self.pass_turn();
    }

    fn has_active_holder(&self) -> bool {
        self.holder.as_ref().is_some_and(|holder| match holder.activity {
            Activity::Running(_) | Activity::SendingCopy { .. } => true,
            Activity::Pending { lease_end } => self.checks < lease_end,
        })
    }

    fn pass_turn(&mut self) {
        while let Some(Waiter { operation, waker, lease_end }) = self.take_next_waiter() {
            self.to_wake.push(waker.clone());
            if self.checks < lease_end {
                if self.group.as_ref().is_some_and(|group| !group.survives(&operation)) {
                    self.end_group();
                }
                let activity = Activity::Pending { lease_end: self.checks + LEASE_CHECKS };
                self.begin_turn(Holder { ticket: operation.ticket, activity, waker: Some(waker) });
                return;
            }
        }
        if self.holder.is_none() && self.group.as_ref().is_some_and(|group| group.members == 0) {
            self.end_group();
        }
    }

    /// Takes the first waiter in the order of the calls if it may join the group, and otherwise the first in any place.
    fn take_next_waiter(&mut self) -> Option<Waiter> {
        let first_other = self.waiters.range(Place::Other(0)..).next();
        match (first_other, &self.group) {
            (Some((&place, waiter)), Some(group)) if group.admits(&waiter.operation) => self.waiters.remove(&place),
            _ => self.waiters.pop_first().map(|(_, waiter)| waiter),
        }
    }
}

// Waiters.
impl QueueState {
    /// Records that a waiting operation is polled, and makes a check if one is due.
    pub(super) fn poll_waiter(&mut self, operation: &Operation, waker: &Waker, now: Instant) -> WaitStatus {
        if matches!(operation.role, Role::Member { group, .. } if self.group.as_ref().is_none_or(|it| it.id != group)) {
            return WaitStatus::GroupEnded;
        }
        if let Some(turn) = self.try_run(operation) {
            return WaitStatus::Turn(turn);
        }
        if let Some(Holder { activity: Activity::Running(thread), .. }) = self.holder
            && THREAD.with(|current| *current == thread)
        {
            return WaitStatus::WithinHolder;
        }
        let (next_check_at, driver_to_probe) = match self.next_check_at {
            Some(next_check_at) if now < next_check_at => (next_check_at, None),
            _ if !self.was_polled_since_last_check(operation) => (now + self.check_interval(), None),
            _ => (self.check(now), self.driver_of_stalled_write()),
        };
        self.add_waiter(operation, waker);
        if self.resume(operation.ticket) {
            return WaitStatus::Turn(self.turn);
        }
        WaitStatus::Waiting(Waiting { next_check_at, stall: self.stall, driver_to_probe })
    }

    fn add_waiter(&mut self, operation: &Operation, waker: &Waker) {
        let waiter = Waiter { operation: *operation, waker: waker.clone(), lease_end: self.checks + LEASE_CHECKS };
        self.waiters.insert(operation.place(), waiter);
        self.advance();
    }

    /// Only such a waiter makes the next check. So between two checks, the executor has gone through its tasks once, however
    /// busy it is, and a holder that it polls has not missed its lease.
    fn was_polled_since_last_check(&self, operation: &Operation) -> bool {
        self.waiters.get(&operation.place()).is_some_and(|waiter| waiter.lease_end == self.checks + LEASE_CHECKS)
    }

    fn check_interval(&self) -> Duration {
        let waiters = u32::try_from(self.waiters.len()).unwrap_or(u32::MAX);
        (INTERVAL_PER_WAITER * waiters).max(MIN_INTERVAL)
    }

    /// Makes a check, and returns the time of the next one.
    fn check(&mut self, now: Instant) -> Instant {
        let interval = self.check_interval();
        self.checks += 1;
        if let Some(holder) = &mut self.holder {
            if matches!(holder.activity, Activity::SendingCopy { deadline } if deadline <= now) {
                holder.activity = Activity::Pending { lease_end: self.checks + LEASE_CHECKS };
            }
            self.to_wake.extend(holder.waker.clone());
        }
        self.stall = self.obstacle().map(|obstacle| match self.stall {
            Some(stall) if stall.obstacle == obstacle => Stall { obstacle, duration: stall.duration + interval },
            _ => Stall { obstacle, duration: Duration::ZERO },
        });
        *self.next_check_at.insert(now + interval)
    }

    fn obstacle(&self) -> Option<Obstacle> {
        match self.holder.as_ref().map(|holder| holder.activity) {
            _ if self.attempts > 0 => Some(Obstacle::Write),
            Some(Activity::SendingCopy { .. }) => Some(Obstacle::Write),
            Some(Activity::Running(_)) => Some(Obstacle::Function),
            Some(Activity::Pending { .. }) | None => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One pass of the executor through its tasks takes twelve intervals, in each of which it polls one waiter.
    #[test]
    fn a_holder_on_a_busy_executor_is_overtaken_only_when_it_is_no_longer_polled() {
        let (mut queue, mut now) = (QueueState::default(), Instant::now());
        let operation = |ticket| Operation { ticket, role: Role::Exclusive };
        let mut poll_waiters = |queue: &mut QueueState| {
            (1..=12).any(|ticket| {
                now += MIN_INTERVAL;
                matches!(queue.poll_waiter(&operation(ticket), Waker::noop(), now), WaitStatus::Turn(_))
            })
        };
        for _ in 0..20 {
            assert_eq!(queue.try_run(&operation(0)), Some(1));
            queue.suspend(Waker::noop(), LEASE_CHECKS, None);
            assert!(!poll_waiters(&mut queue));
        }
        assert!((0..=LEASE_CHECKS).any(|_| poll_waiters(&mut queue)));
    }
}

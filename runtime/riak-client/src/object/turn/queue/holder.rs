//! [`Holder`]: the operation that has the turn on a key, and whether it may lose that turn.
//!
//! | its [`Activity`] | begins when | the holder keeps the turn |
//! |--|--|--|
//! | `Running` | its future is polled | for any time |
//! | `Pending` | it is given the turn, or its future returns `Pending` | until its lease expires |
//! | `SendingCopy` | its future returns `Pending`, and may have sent a copy of its write | until its deadline, and then as `Pending` |

use std::task::Waker;
use std::thread::{self, ThreadId};

use tokio::time::Instant;

use super::clock::{Lease, LeaseClock, LeaseLength};
use super::operation::Ticket;
use super::stall::Obstacle;

pub(super) struct Holder {
    pub(super) ticket: Ticket,
    activity: Activity,
    lease_length: LeaseLength,
    /// `None` until the holder has waited for something.
    pub(super) waker: Option<Waker>,
}

#[derive(Clone, Copy)]
enum Activity {
    /// The holder is being polled on this thread, which includes the program's function.
    Running(ThreadId),
    Pending(Lease),
    SendingCopy {
        deadline: Instant,
    },
}

/// Why the future of the holder has returned `Pending`.
#[derive(Clone, Copy)]
pub(crate) enum Suspension {
    /// It waits for anything but a copy.
    Waiting,
    /// A wrapper of the program around the client may have sent a copy of the write. The queue would not learn when that
    /// copy is answered, so it counts as in flight until `deadline`.
    SendingCopy { deadline: Instant },
}

#[inline]
fn current_thread() -> ThreadId {
    thread_local! {
        // Cached, because `thread::current` clones an `Arc`.
        static ID: ThreadId = thread::current().id();
    }
    ID.with(|id| *id)
}

impl Holder {
    /// Creates a holder that is being polled.
    #[inline]
    pub(super) fn running(ticket: Ticket, lease_length: LeaseLength) -> Self {
        Self { ticket, activity: Activity::Running(current_thread()), lease_length, waker: None }
    }

    /// Creates a holder that has waited for its turn, and has yet to be polled.
    pub(super) fn pending(ticket: Ticket, lease_length: LeaseLength, waker: Waker, clock: &LeaseClock) -> Self {
        Self { ticket, activity: Activity::Pending(clock.lease(lease_length)), lease_length, waker: Some(waker) }
    }

    #[inline]
    pub(super) fn resume(&mut self) {
        self.activity = Activity::Running(current_thread());
    }

    #[inline]
    pub(super) fn suspend(&mut self, suspension: Suspension, waker: &Waker, clock: &LeaseClock) {
        self.activity = match suspension {
            Suspension::Waiting => Activity::Pending(clock.lease(self.lease_length)),
            Suspension::SendingCopy { deadline } => Activity::SendingCopy { deadline },
        };
        match &mut self.waker {
            Some(stored) => stored.clone_from(waker),
            None => self.waker = Some(waker.clone()),
        }
    }

    /// Changes the activity `SendingCopy` to `Pending`.
    #[inline]
    pub(super) fn rule_out_copy(&mut self, clock: &LeaseClock) {
        if let Activity::SendingCopy { .. } = self.activity {
            self.activity = Activity::Pending(clock.lease(self.lease_length));
        }
    }

    pub(super) fn has_overdue_copy(&self, now: Instant) -> bool {
        matches!(self.activity, Activity::SendingCopy { deadline } if deadline <= now)
    }

    pub(super) fn is_running_on_this_thread(&self) -> bool {
        matches!(self.activity, Activity::Running(thread) if thread == current_thread())
    }

    /// Reports whether the holder's future is no longer polled, so that it may lose the turn.
    pub(super) fn is_parked(&self, clock: &LeaseClock) -> bool {
        matches!(self.activity, Activity::Pending(lease) if clock.has_expired(lease))
    }

    /// Returns why the holder keeps the turn without a lease, if it does.
    pub(super) fn obstacle(&self) -> Option<Obstacle> {
        match self.activity {
            Activity::Running(_) => Some(Obstacle::Function),
            Activity::SendingCopy { .. } => Some(Obstacle::Write),
            Activity::Pending(_) => None,
        }
    }
}

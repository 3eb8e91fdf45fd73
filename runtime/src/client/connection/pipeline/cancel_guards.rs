//! Keeps the [`CancelGuard`] of a cancelled call for as long as the call would have lasted.
//!
//! That is until its request leaves the pipeline, by a response or by the end of the connection, or until its deadline.

use std::time::Instant;

use super::Pipeline;
use crate::client::connection::slots::Ticket;
use crate::client::outgoing::CancelGuard;

/// The guard of a cancelled call whose request is in flight.
#[derive(Debug)]
pub(super) struct KeptGuard {
    guard: CancelGuard,
    /// The number of the request.
    number: u64,
    deadline: Option<Instant>,
}

impl Pipeline {
    /// Keeps the guard, if there is one, of a call that is cancelled while its request `number` is in flight.
    pub(super) fn keep_guard(&mut self, ticket: Ticket, number: u64) {
        let slot = self.slots.get_mut(ticket);
        if let Some(guard) = slot.cancel_guard.take() {
            self.kept_guards.push(KeptGuard { guard, number, deadline: slot.deadline });
        }
    }

    /// Releases the guards of requests that are no longer in flight.
    #[inline]
    pub(super) fn release_completed_guards(&mut self) {
        if !self.kept_guards.is_empty() {
            let completed = self.in_flight.completed;
            self.release_guards(|kept| kept.number < completed);
        }
    }

    /// Releases the guards whose deadlines have passed, and sets the timer for the others.
    pub(super) fn release_overdue_guards(&mut self, now: Instant) {
        self.release_guards(|kept| kept.deadline.is_some_and(|deadline| deadline <= now));
        self.schedule_timer(self.kept_guards.iter().filter_map(|kept| kept.deadline).min());
    }

    #[cold]
    fn release_guards(&mut self, is_released: impl Fn(&KeptGuard) -> bool) {
        let released = self.kept_guards.extract_if(.., |kept| is_released(kept));
        self.wakers.discarded.extend(released.map(|kept| kept.guard.into_waker()));
    }
}

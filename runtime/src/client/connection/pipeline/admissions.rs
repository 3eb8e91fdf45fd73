//! Keeps the [`Admission`] of a write while the write is in flight, whatever becomes of its caller.
//!
//! An admission is released when its call ends, even if the caller is not polled. That of a cancelled call is kept for
//! as long as the call would have lasted: until its request leaves the pipeline, or until its deadline.

use std::task::Waker;
use std::time::Instant;

use super::Pipeline;
use crate::Frame;
use crate::client::connection::slots::Ticket;
use crate::client::outgoing::Admission;
use crate::client::{CallError, NotSent, Outgoing};

/// A cancelled write whose request is in flight.
#[derive(Debug)]
pub(super) struct CancelledWrite {
    admission: Admission,
    /// The number of the request.
    number: u64,
    deadline: Option<Instant>,
}

impl Pipeline {
    /// Starts a call as [`Pipeline::call`] does, unless its gate has refused it.
    pub(crate) fn call_if_admitted(
        &mut self,
        admission: Result<Admission, NotSent>,
        request: &Outgoing<'_>,
        now: Instant,
        waker: &Waker,
    ) -> Result<Ticket, NotSent> {
        let admission = admission.inspect_err(|_| self.progress.unsent += 1)?;
        let started = self.call(request, now, waker);
        match &started {
            Ok(ticket) => self.slots.get_mut(*ticket).admission = Some(admission),
            Err(reason) => {
                admission.record_result(Err(&reason.clone().into()));
                self.wakers.release(admission);
            }
        }
        started
    }

    /// Releases the admission, if there is one, of a call that ends with this result.
    #[inline]
    pub(super) fn release_admission(&mut self, ticket: Ticket, result: Result<&Frame, &CallError>) {
        if let Some(admission) = self.slots.get_mut(ticket).admission.take() {
            admission.record_result(result);
            self.wakers.release(admission);
        }
    }

    /// Keeps the admission, if there is one, of a call that is cancelled while its request `number` is in flight.
    pub(super) fn keep_admission(&mut self, ticket: Ticket, number: u64) {
        let slot = self.slots.get_mut(ticket);
        if let Some(admission) = slot.admission.take() {
            self.cancelled_writes.push(CancelledWrite { admission, number, deadline: slot.deadline });
        }
    }

    /// Passes the response to the oldest request in flight to its gate, if that request is a cancelled write.
    #[cold]
    pub(super) fn record_response_to_cancelled_write(&self, response: &Frame) {
        if let Some(write) = self.cancelled_writes.iter().find(|write| write.number == self.in_flight.completed) {
            write.admission.record_result(Ok(response));
        }
    }

    /// Releases the cancelled writes whose requests are no longer in flight.
    #[inline]
    pub(super) fn release_completed_writes(&mut self) {
        if !self.cancelled_writes.is_empty() {
            let completed = self.in_flight.completed;
            self.release_cancelled_writes(|write| write.number < completed);
        }
    }

    /// Releases the cancelled writes whose deadlines have passed, and sets the timer for the others.
    pub(super) fn release_overdue_writes(&mut self, now: Instant) {
        self.release_cancelled_writes(|write| write.deadline.is_some_and(|deadline| deadline <= now));
        self.schedule_timer(self.cancelled_writes.iter().filter_map(|write| write.deadline).min());
    }

    #[cold]
    fn release_cancelled_writes(&mut self, is_released: impl Fn(&CancelledWrite) -> bool) {
        for write in self.cancelled_writes.extract_if(.., |write| is_released(write)) {
            self.wakers.release(write.admission);
        }
    }
}

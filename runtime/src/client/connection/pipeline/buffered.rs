//! Keeps received responses until their callers take them.
//!
//! Each call has a *slot* with a buffer for its responses, and its caller has the slot's index, the *ticket*. A *unary*
//! call has one response. A *stream* has any number, so its buffer needs back-pressure: while the stream is *paused*,
//! the driver, which is the task that owns the socket, does not read. With the default `stream_buffer` of 256 KiB:
//!
//! | buffered | what happens |
//! |--|--|
//! | rises to 256 KiB | [`Pipeline::buffer_response`] pauses the stream |
//! | falls to 128 KiB | [`Pipeline::poll_frame`] wakes the driver, which calls [`Pipeline::resume_stream`] |
//!
//! If a stream resumed as soon as there was room, the driver would be woken for every frame.
//!
//! Invariant: a caller gets all responses that have arrived before it gets the error that has ended its call.

use std::task::{Poll, Waker};
use std::time::{Duration, Instant};

use super::wakers::replace_waker;
use super::{Pipeline, SlotState, Ticket};
use crate::Frame;
use crate::client::{CallError, ConnectionError};
use crate::operation::Operation;

impl Pipeline {
    // For the driver.

    /// Adds a response to the buffer of its call, and wakes the caller.
    #[inline(always)]
    pub(super) fn buffer_response(&mut self, ticket: Ticket, frame: Frame, is_last: bool, now: Instant) {
        let slot = self.slots.get_mut(ticket);
        slot.push(frame);
        if is_last {
            slot.finish(Ok(()), &mut self.wakers.callers);
            return;
        }
        slot.paused = slot.buffered >= self.config.stream_buffer;
        if slot.paused {
            // The next response is not read now, so its timeout does not run. The deadline of the whole call still
            // holds.
            slot.deadline = slot.request.deadline();
        } else {
            slot.restart_timeout(now);
        }
        self.wakers.callers.extend(slot.waker.take());
    }

    /// Resumes the paused stream, if there is one and its caller has taken enough responses.
    #[inline]
    pub(crate) fn resume_stream(&mut self, now: Instant) {
        if let Some(ticket) = self.in_flight.front().and_then(|front| front.ticket)
            && self.can_resume(ticket)
        {
            let slot = self.slots.get_mut(ticket);
            slot.paused = false;
            let deadline = slot.restart_timeout(now);
            self.schedule_timer(deadline);
        }
    }

    fn can_resume(&self, ticket: Ticket) -> bool {
        let slot = self.slots.get(ticket);
        slot.paused && slot.buffered <= self.config.stream_buffer / 2
    }

    /// Returns the operation of the paused stream, if there is one. A stream is always the only request in flight.
    #[inline]
    pub(crate) fn paused_stream(&self) -> Option<&'static Operation> {
        let front = self.in_flight.front().filter(|front| front.is_exclusive)?;
        self.is_paused(front.ticket?).then_some(front.operation)
    }

    // For callers.

    /// Polls for the response to a unary call. `Ready` frees the slot, so that the ticket is invalid.
    pub(crate) fn poll_response(&mut self, ticket: Ticket, waker: &Waker) -> Poll<Result<Frame, CallError>> {
        match self.poll_frame(ticket, waker) {
            Poll::Ready(Some(Ok(response))) => {
                self.free_slot(ticket);
                Poll::Ready(Ok(response))
            }
            Poll::Ready(Some(Err(error))) => Poll::Ready(Err(error)),
            // Unreachable: a unary call ends with a response or an error.
            Poll::Ready(None) => Poll::Ready(Err(CallError::Lost(ConnectionError::Stopped))),
            Poll::Pending => Poll::Pending,
        }
    }

    /// Polls for the next response of a stream. An error or `None` frees the slot, so that the ticket is invalid.
    pub(crate) fn poll_frame(&mut self, ticket: Ticket, waker: &Waker) -> Poll<Option<Result<Frame, CallError>>> {
        let slot = self.slots.get_mut(ticket);
        slot.unread_since = None;
        if let Some(frame) = slot.pop() {
            if self.can_resume(ticket) {
                self.wakers.is_driver_needed = true;
            }
            return Poll::Ready(Some(Ok(frame)));
        }
        if let SlotState::Done(result) = &mut slot.state {
            let result = std::mem::replace(result, Ok(()));
            self.free_slot(ticket);
            return Poll::Ready(result.err().map(Err));
        }
        self.wakers.discard(replace_waker(&mut slot.waker, waker));
        Poll::Pending
    }

    /// Frees the slot of a stream that has succeeded, if its caller has taken all responses. Returns whether it has.
    pub(crate) fn free_if_complete(&mut self, ticket: Ticket) -> bool {
        let slot = self.slots.get(ticket);
        let is_complete = slot.frames.is_empty() && matches!(slot.state, SlotState::Done(Ok(())));
        if is_complete {
            self.free_slot(ticket);
        }
        is_complete
    }

    /// Reports whether a stream is paused, or was paused when it ended.
    pub(crate) fn is_paused(&self, ticket: Ticket) -> bool {
        self.slots.get(ticket).paused
    }

    // For the pool, which has to know whether callers still use a connection.

    /// Returns the number of calls that wait for a response.
    pub(crate) fn unanswered_calls(&mut self) -> usize {
        self.slots.iter_mut().filter(|(_, slot)| !matches!(slot.state, SlotState::Done(_))).count()
    }

    /// Returns how long no caller has polled for a response.
    ///
    /// Callers do not read the clock when they poll. So this method starts the measurement itself, when it first finds
    /// a caller that is not waiting, and the caller's next poll resets it.
    pub(crate) fn unread_for(&mut self, now: Instant) -> Duration {
        let unread_times = self.slots.iter_mut().map(|(_, slot)| match slot.waker {
            // The caller is waiting.
            Some(_) => Duration::ZERO,
            None => now.saturating_duration_since(*slot.unread_since.get_or_insert(now)),
        });
        unread_times.min().unwrap_or_default()
    }
}

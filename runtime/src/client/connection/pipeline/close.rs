//! Ends a connection, and decides which of its calls may have reached the server.
//!
//! A connection ends in two steps, which often happen at once:
//!
//! | state | reached by | meaning |
//! |--|--|--|
//! | *closed* | [`Pipeline::close`] | New and queued calls fail. Requests in flight still get their responses. |
//! | *finished* | [`Pipeline::fail_all`], or the last response | Nothing is in flight either, so the socket is shut down. |
//!
//! A call whose request is in flight fails in one of two ways. It is *lost* if the server may have processed the
//! request, and *not sent* if it cannot have, so that a retry is safe. For example, three requests of 10 bytes each are
//! in flight, and the socket fails after 25 bytes were written. The first two calls are lost, and the third is not
//! sent.

use std::time::{Duration, Instant};

use super::Pipeline;
use crate::WriteBuffer;
use crate::client::error::{CallError, ConnectionError, NotSent};
use crate::operation::Operation;

/// How soon after the report of a crash the server has to close the connection, to show that it has processed nothing
/// since.
const MAX_CLOSE_DELAY: Duration = Duration::from_secs(1);

/// An error response which says that the server's handler has crashed on a request.
///
/// Riak handles one request at a time, and closes the connection right after such a response. So it has not processed
/// the later requests. The response alone does not prove that, because a proxy may forward it and go on with the next
/// request. So a crash counts only if the close follows soon, and no byte arrives in between.
#[derive(Clone, Copy, Debug)]
pub(super) struct Crash {
    operation: &'static Operation,
    reported_at: Instant,
}

impl Pipeline {
    /// Returns why the connection has ended, if it is finished.
    pub(crate) fn finished(&self) -> Option<&ConnectionError> {
        self.closed.as_ref().filter(|_| self.in_flight.len() == 0)
    }

    /// Refuses new calls, and fails the queued calls. The connection keeps the first `error` as its reason.
    fn close(&mut self, error: &ConnectionError) {
        if self.closed.is_none() {
            self.closed = Some(error.clone());
            self.progress.is_closed = true;
            if !self.has_responded && !error.is_caused_by_client() {
                self.progress.closed_before_first_response = Some(error.clone());
            }
        }
        while let Some((ticket, _)) = self.slots.first_queued() {
            self.fail_call(ticket, NotSent::Connection(error.clone()).into());
        }
    }

    /// Finishes the connection, and fails all calls with `error`.
    pub(crate) fn fail_all(&mut self, error: &ConnectionError) {
        match self.crash {
            Some(crash) if error.is_closed_by_server() => {
                self.fail_all_as_not_sent(&ConnectionError::Crashed { operation: crash.operation.name });
            }
            _ => self.finish(error, self.bytes_written),
        }
    }

    /// Like [`Pipeline::fail_all`], if the server is known to have processed none of the requests in flight.
    pub(super) fn fail_all_as_not_sent(&mut self, error: &ConnectionError) {
        self.finish(error, 0);
    }

    /// Like [`Pipeline::fail_all`], when the program closes the connection.
    pub(crate) fn stop(&mut self) {
        self.stop_with(&ConnectionError::Stopped);
    }

    /// Like [`Pipeline::fail_all`], from outside of the driver.
    pub(crate) fn stop_with(&mut self, error: &ConnectionError) {
        self.count_taken_bytes_as_written();
        self.finish(error, self.bytes_written);
    }

    /// Fails all calls, given that the server has processed at most the first `bytes_seen` bytes of the connection.
    fn finish(&mut self, error: &ConnectionError, bytes_seen: u64) {
        self.close(error);
        while let Some(request) = self.remove_front() {
            // Without a ticket, the call has ended already.
            let Some(ticket) = request.ticket else { continue };
            let call_error = if request.frame_end <= bytes_seen {
                CallError::Lost(error.clone())
            } else {
                NotSent::Connection(error.clone()).into()
            };
            self.fail_call(ticket, call_error);
        }
        self.output = WriteBuffer::new();
        self.wakers.is_driver_needed = true;
    }

    /// Closes the connection if too many requests are *abandoned*: they are in flight, but their calls were cancelled
    /// or have timed out. To be called whenever their number has grown.
    pub(super) fn check_abandoned(&mut self) {
        let count = self.in_flight.abandoned;
        if count > self.config.max_owed {
            self.close(&ConnectionError::Owed { count });
        }
        self.finish_if_no_caller_waits();
    }

    /// Finishes a closed connection if all requests in flight are abandoned, since nobody needs their responses.
    pub(super) fn finish_if_no_caller_waits(&mut self) {
        if let Some(error) = &self.closed
            && self.in_flight.abandoned == self.in_flight.len()
        {
            self.fail_all(&error.clone());
        }
    }

    /// Closes the connection because a response has reported a [`Crash`].
    pub(super) fn record_crash(&mut self, operation: &'static Operation, now: Instant) {
        self.crash = Some(Crash { operation, reported_at: now });
        self.close(&ConnectionError::Crashed { operation: operation.name });
    }

    /// Forgets a [`Crash`] because a byte has followed its report, which shows that the server still responds.
    pub(crate) fn forget_crash(&mut self) {
        self.crash = None;
    }

    /// Forgets a [`Crash`] after which the server has kept the connection open for too long.
    pub(super) fn forget_old_crash(&mut self, now: Instant) {
        self.crash.take_if(|crash| now.saturating_duration_since(crash.reported_at) > MAX_CLOSE_DELAY);
    }
}

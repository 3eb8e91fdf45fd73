//! Waits for the next request of a connection, and decides when to close the connection instead.
//!
//! A wait begins when all complete requests have been handled. Meanwhile, their responses are *flushed*, which means
//! written to the socket. The wait ends in one of these ways:
//!
//! | event | result |
//! |--|--|
//! | bytes arrive | [`Next::Continue`] |
//! | the client closes its sending side | [`Next::Close`] |
//! | all responses are flushed, and the client sends nothing for `idle_timeout` | [`Next::Close`] |
//! | during a drain, the client is silent for a moment, or the drain's time is over | [`Next::Close`] |
//!
//! The *drain* is the time after the server was told to shut down, in which it still serves requests in transit.
//! [`Drain`](super::Drain) has its time limits.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite};

use super::drain::Wait;
use super::socket::Input;
use super::{Next, ServedConnection, Service};
use crate::server::request_memory::{grow_share, overload_error};

impl<IO: AsyncRead + AsyncWrite + Unpin, S: Service> ServedConnection<'_, IO, S> {
    /// Waits for further bytes of the next request. `stop` is ready when the server is told to shut down.
    pub(super) async fn receive_more(&mut self, mut stop: Pin<&mut impl Future<Output = ()>>) -> io::Result<Next> {
        // All connections share one limit for the memory of large frames. A frame that does not fit is skipped.
        let has_memory = grow_share(&mut self.frame_memory, self.socket.reader.needed(), &self.config.decode_limits);
        if !has_memory {
            self.socket.reader.skip_frame();
            return Ok(self.refuse(None, &overload_error()));
        }
        self.socket.idle_timeout.reset();
        let mut wait = self.drain.begin_wait(self.socket.reader.is_within_frame());
        let next = poll_fn(|cx| self.poll_wait(&mut wait, stop.as_mut(), cx)).await?;
        self.drain.end_wait(&wait);
        if next == Next::Close {
            self.refuse_request_in_transit();
        }
        Ok(next)
    }

    /// Is ready when the wait is over: see the table above.
    fn poll_wait(
        &mut self,
        wait: &mut Wait,
        stop: Pin<&mut impl Future<Output = ()>>,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<Next>> {
        // Checked before the read, so that a client that never stops sending cannot prolong the drain.
        if self.drain.is_out_of_time(wait) {
            return Poll::Ready(Ok(Next::Close));
        }
        // A drain may hold responses back, so that a busy client stops sending further requests.
        let is_flushed = !self.drain.holds_back_responses(cx) && self.socket.poll_flush(cx)?.is_ready();
        self.drain.begin_if_stopped(stop, cx);
        // The timers are polled only if the read finds nothing, so that a request that has arrived is served.
        let close = |()| Ok(Next::Close);
        match self.socket.poll_read(cx)? {
            Poll::Ready(Input::Bytes) => Poll::Ready(Ok(Next::Continue)),
            Poll::Ready(Input::End) => Poll::Ready(Ok(Next::Close)),
            Poll::Pending if self.drain.has_begun() => self.drain.poll_silence(wait, cx).map(close),
            Poll::Pending if is_flushed => self.socket.idle_timeout.poll_expired(cx).map(close),
            // A client that still has responses to read is not idle.
            Poll::Pending => Poll::Pending,
        }
    }

    /// Sends an error just before the server closes the connection. If a request is in transit, its client takes the
    /// error for the response, and so learns that the request took no effect.
    fn refuse_request_in_transit(&mut self) {
        // Only a flag tells this error from an overload, and not every service has flags in its errors.
        if !self.socket.is_half_closed && self.service.error_flags(self.last_code).is_some() {
            let mut error = overload_error();
            error.flags.shutting_down = true;
            self.send_error(self.last_code, &error);
        }
    }
}

//! [`Drain`]: decides how long a connection goes on serving after it is told to shut down.
//!
//! If the server closed at once, a request in transit would get no response, and its client could not tell whether it
//! took effect. So the connection *drains*: it serves requests until the client is silent for 50 ms.
//!
//! A busy client is never silent, because each response makes a caller send its next request. So the connection *holds
//! responses back*: it still handles requests, but does not write their responses yet. For example:
//!
//! | time | event | [`Phase`] afterwards |
//! |--|--|--|
//! | 0 ms | the connection has just written a response, and is told to shut down | `Draining` |
//! | 10 ms | a request arrives and is handled; its caller waits for the response | `HoldingBack` |
//! | 60 ms | the client was silent for 50 ms: the response is written, and the connection is closed | |
//!
//! A client that sends even without responses is cut off by [`MAX_HELD_BACK_WAIT`] or [`MAX_DRAIN_TIME`], but not
//! in the middle of a long request.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::time::{Instant, Sleep, sleep_until};

/// The silence after which no request is assumed to be in transit.
const NEXT_REQUEST_TIMEOUT: Duration = Duration::from_millis(50);

/// How long after its start a connection waits for its first request. Longer than [`NEXT_REQUEST_TIMEOUT`], because a
/// client connects to send a request, but may be busy with other connections first.
const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_millis(500);

/// How late the timer for a silence may fire. A longer delay shows that the program got no processor time, so it may
/// not have seen a request that has arrived.
const MAX_TIMER_DELAY: Duration = Duration::from_millis(20);

/// The time into the drain from which the responses to any client are held back.
const HOLD_BACK_AFTER: Duration = Duration::from_millis(200);

/// How long the connection waits for further requests, in total, while it holds responses back. Short, because the
/// callers who wait for these responses may have short timeouts.
const MAX_HELD_BACK_WAIT: Duration = Duration::from_millis(200);

/// The time into the drain from which the connection waits for no further request, and holds nothing back.
const MAX_DRAIN_TIME: Duration = Duration::from_secs(1);

pub(super) struct Drain {
    phase: Phase,
    /// The end of [`FIRST_REQUEST_TIMEOUT`]; `None` after the first request.
    first_request_until: Option<Instant>,
    /// The number of requests since the connection last waited for bytes.
    requests_since_wait: usize,
}

enum Phase {
    /// The connection has not been told to shut down.
    Serving,
    /// The drain has begun, and responses are written as usual.
    Draining { stopped_at: Instant },
    HoldingBack {
        stopped_at: Instant,
        /// Fires at [`MAX_DRAIN_TIME`], so that a slow handler cannot delay the responses to earlier requests further.
        release_timer: Pin<Box<Sleep>>,
        /// The time that counts towards [`MAX_HELD_BACK_WAIT`].
        waited: Duration,
    },
}

/// One wait for bytes from the client.
pub(super) struct Wait {
    started_at: Instant,
    /// Whether the wait is for the rest of a request that already needed the previous wait. Only a silence ends such a
    /// wait, so that a long request is not cut off.
    continues_request: bool,
    /// Fires when the client has been silent for long enough. Started only during a drain.
    silence_timer: Option<Pin<Box<Sleep>>>,
}

impl Drain {
    pub(super) fn new() -> Self {
        let first_request_until = Some(Instant::now() + FIRST_REQUEST_TIMEOUT);
        Self { phase: Phase::Serving, first_request_until, requests_since_wait: 0 }
    }

    /// Begins the drain if `stop` is ready. `stop` is not polled again after that.
    pub(super) fn begin_if_stopped(&mut self, stop: Pin<&mut impl Future<Output = ()>>, cx: &mut Context<'_>) {
        if !self.has_begun() && stop.poll(cx).is_ready() {
            self.phase = Phase::Draining { stopped_at: Instant::now() };
        }
    }

    pub(super) fn has_begun(&self) -> bool {
        !matches!(self.phase, Phase::Serving)
    }

    /// Records that a complete request has arrived.
    pub(super) fn record_request(&mut self) {
        self.first_request_until = None;
        self.requests_since_wait += 1;
    }

    /// Records that the connection has handled all complete requests, and waits for bytes. `has_partial_request` says
    /// whether it has the first bytes of another request.
    #[inline]
    pub(super) fn begin_wait(&mut self, has_partial_request: bool) -> Wait {
        let started_at = Instant::now();
        let requests = std::mem::take(&mut self.requests_since_wait);
        // Several requests at once show that the client pipelines them. It may have further requests in transit, so its
        // responses are not held back at once.
        if let Phase::Draining { stopped_at } = self.phase
            && (requests == 1 || stopped_at.elapsed() >= HOLD_BACK_AFTER)
        {
            let release_timer = Box::pin(sleep_until(stopped_at + MAX_DRAIN_TIME));
            self.phase = Phase::HoldingBack { stopped_at, release_timer, waited: Duration::ZERO };
        }
        Wait { started_at, continues_request: requests == 0 && has_partial_request, silence_timer: None }
    }

    #[inline]
    pub(super) fn end_wait(&mut self, wait: &Wait) {
        if let Phase::HoldingBack { waited, .. } = &mut self.phase
            && !wait.continues_request
        {
            *waited += wait.started_at.elapsed();
        }
    }

    /// Reports whether responses are held back now. If so, the task is woken when they are released.
    #[inline]
    pub(super) fn holds_back_responses(&mut self, cx: &mut Context<'_>) -> bool {
        let Phase::HoldingBack { release_timer, .. } = &mut self.phase else { return false };
        release_timer.as_mut().poll(cx).is_pending()
    }

    /// Reports whether the connection has to be closed, even if the client is not silent.
    #[inline]
    pub(super) fn is_out_of_time(&self, wait: &Wait) -> bool {
        let (stopped_at, waited) = match self.phase {
            Phase::Serving => return false,
            Phase::Draining { stopped_at } => (stopped_at, Duration::ZERO),
            Phase::HoldingBack { stopped_at, waited, .. } => (stopped_at, waited),
        };
        !wait.continues_request && (waited >= MAX_HELD_BACK_WAIT || stopped_at.elapsed() >= MAX_DRAIN_TIME)
    }

    /// Is ready once `wait` has lasted so long that no request is assumed to be in transit.
    pub(super) fn poll_silence(&self, wait: &mut Wait, cx: &mut Context<'_>) -> Poll<()> {
        let next_request_until = wait.started_at + NEXT_REQUEST_TIMEOUT;
        let until = self.first_request_until.map_or(next_request_until, |first| first.max(next_request_until));
        // The wait may have begun long before the drain, so that `until` has passed. The timer is then set to now:
        // other tasks run, and the socket is polled once more, before it fires.
        let timer = wait.silence_timer.get_or_insert_with(|| Box::pin(sleep_until(until.max(Instant::now()))));
        ready!(timer.as_mut().poll(cx));
        if timer.deadline().elapsed() < MAX_TIMER_DELAY {
            return Poll::Ready(());
        }
        // The timer was too late to prove a silence, so the connection waits again.
        timer.as_mut().reset(Instant::now() + NEXT_REQUEST_TIMEOUT);
        timer.as_mut().poll(cx)
    }
}

//! [`Turn::write`]: sends a write only within its turn, and keeps the next turn from beginning while it is in flight.
//!
//! The request carries a [`WriteGate`], which each attempt passes when a connection accepts it. So the queue knows about a
//! write whose future is dropped or no longer polled. A [`Call`] of the program can bypass the gate only if it reads the
//! message, and sends a copy:
//!
//! | the write | its operation may be overtaken | polled again after that, the operation |
//! |--|--|--|
//! | has not reached a connection | yes | drops the write, which is not applied |
//! | was read by a `Call`, and has not reached a connection | only after its deadline | reports a timeout |
//! | is in flight | no | |
//! | was answered | yes | takes the response; a retry is refused |

use std::future::poll_fn;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};

use riak_runtime::Frame;
use riak_runtime::client::{Answered, Call, CallError, DriverProbe, FrameStream, NotSent, Outgoing, WriteGate};
use tokio::time::Instant;

use super::queue::{KeyQueue, QueueState, TurnNumber};
use super::wait::MAX_WAIT;
use super::{Step, Turn, lock};
use crate::Riak;

/// A client whose requests are writes of one turn.
pub(crate) type Writer<'c, C> = Riak<Gated<'c, C>>;

impl<'c, C: Call> Turn<'c, C> {
    /// Makes a write with the time that is left. Returns [`Step::Overtaken`] only if the write was not applied.
    pub(crate) fn write<T, F>(
        &mut self,
        write: impl FnOnce(Writer<'c, C>) -> F,
    ) -> impl Future<Output = Step<Result<T, CallError>>>
    where
        F: Future<Output = Result<T, CallError>>,
    {
        self.write_and_record(None, write)
    }

    /// Makes a write that does not depend on a read of this operation, and so may be sent in any turn.
    pub(crate) async fn write_in_any_turn<T, F>(&mut self, write: impl Fn(Writer<'c, C>) -> F) -> Result<T, CallError>
    where
        F: Future<Output = Result<T, CallError>>,
    {
        loop {
            self.wait().await?;
            if let Step::Done(result) = self.write(&write).await {
                return result;
            }
        }
    }

    /// Does the same as [`Turn::write`], and keeps `record` up to date even if this future is dropped or not polled.
    pub(crate) async fn write_and_record<T, F>(
        &mut self,
        record: Option<Arc<WriteRecord>>,
        write: impl FnOnce(Writer<'c, C>) -> F,
    ) -> Step<Result<T, CallError>>
    where
        F: Future<Output = Result<T, CallError>>,
    {
        let Some(turn) = self.current else { return Step::Overtaken };
        let (was_admitted, was_read) = Default::default();
        let gate = Arc::new(Gate { queue: Arc::clone(&self.queue), turn, was_admitted, was_read, record });
        let gated =
            Gated { call: self.riak.carrier(), gate: Arc::<Gate>::clone(&gate), deadline: self.limit.deadline() };
        let mut writing = pin!(write(self.riak.through(gated)));
        let mut is_suspended = false;
        poll_fn(|cx| {
            if is_suspended {
                self.resume();
            }
            // Polling would let a `Call` of the program send a copy.
            if self.current.is_none() && !gate.was_admitted.load(Ordering::Relaxed) {
                return Poll::Ready(if gate.may_have_copy() {
                    Step::Done(Err(self.timeout()))
                } else {
                    Step::Overtaken
                });
            }
            match writing.as_mut().poll(cx) {
                Poll::Ready(Err(error)) if self.current.is_none() && !error.may_have_been_applied() => {
                    Poll::Ready(Step::Overtaken)
                }
                Poll::Ready(result) => Poll::Ready(Step::Done(result)),
                Poll::Pending => {
                    is_suspended = true;
                    self.suspend_write(&gate, cx.waker());
                    Poll::Pending
                }
            }
        })
        .await
    }

    fn suspend_write(&self, gate: &Gate, waker: &Waker) {
        if self.current.is_some() {
            let deadline = || self.limit.deadline().unwrap_or_else(|| Instant::now() + MAX_WAIT);
            // The gate is read under the lock, because a pool may pass it at the same time.
            self.queue.update(|queue| queue.suspend(waker, self.lease_checks, gate.may_have_copy().then(deadline)));
        }
    }

    /// Returns the error of an operation whose time has run out, and whose write may be applied.
    pub(crate) fn timeout(&self) -> CallError {
        CallError::Timeout { after: self.riak.carrier().timeout().unwrap_or(MAX_WAIT), sent: true }
    }
}

/// Carries calls with a gate, and with the deadline of their operation.
pub(crate) struct Gated<'c, C> {
    call: &'c C,
    gate: Arc<dyn WriteGate>,
    deadline: Option<Instant>,
}

impl<C: Call> Call for Gated<'_, C> {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        let request = request.with_gate(Some(&self.gate));
        self.call.unary(&self.deadline.map_or(request, |deadline| request.with_deadline(deadline.into_std()))).await
    }

    // Needs no gate, because all writes are unary calls.
    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        self.call.stream(request).await
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        Some(self.call)
    }
}

/// The gate of one write.
struct Gate {
    queue: Arc<KeyQueue>,
    turn: TurnNumber,
    /// Whether any attempt has passed. It is set under the lock of the queue.
    was_admitted: AtomicBool,
    /// Whether a `Call` of the program has read the message.
    was_read: AtomicBool,
    record: Option<Arc<WriteRecord>>,
}

impl Gate {
    fn may_have_copy(&self) -> bool {
        self.was_read.load(Ordering::Relaxed) && !self.was_admitted.load(Ordering::Relaxed)
    }

    fn record(&self, change: impl FnOnce(&mut Attempts)) {
        if let Some(record) = &self.record {
            change(&mut lock(&record.0));
        }
    }
}

impl WriteGate for Gate {
    fn admit(&self, driver: DriverProbe) -> Result<(), NotSent> {
        self.queue.update(|queue| {
            if !queue.admit_attempt(self.turn, driver) {
                // Not `Outdated`, which a cluster would retry.
                return Err(NotSent::Refused {
                    reason: "its future was not polled, so a later write of the key went first",
                });
            }
            self.was_admitted.store(true, Ordering::Relaxed);
            self.record(|attempts| attempts.admitted += 1);
            Ok(())
        })
    }

    fn record_result(&self, result: Result<&Frame, &CallError>) {
        self.record(|attempts| match result {
            Ok(response) => attempts.response = Some(response.clone()),
            Err(error) if error.may_have_been_applied() => attempts.error = Some(error.clone()),
            Err(_) => attempts.not_applied += 1,
        });
    }

    fn release(&self) {
        self.queue.update(QueueState::release_attempt);
    }

    fn record_copy(&self) {
        self.was_read.store(true, Ordering::Relaxed);
        self.record(|attempts| attempts.was_read = true);
    }
}

/// What has become of a write, for other operations than its sender.
#[derive(Default)]
pub(crate) struct WriteRecord(Mutex<Attempts>);

#[derive(Default)]
struct Attempts {
    was_read: bool,
    admitted: usize,
    /// How many of the admitted attempts were certainly not applied.
    not_applied: usize,
    /// The last error after which the write may have been applied.
    error: Option<CallError>,
    response: Option<Frame>,
}

#[cfg(feature = "derive")]
pub(crate) enum WriteOutcome {
    Acknowledged(Frame),
    /// The write may have been applied. There is no error if its sender was cancelled first.
    Unknown(Option<CallError>),
    NotApplied,
}

#[cfg(feature = "derive")]
impl WriteRecord {
    /// Returns the outcome, which is final once the turn of the write has passed on.
    pub(crate) fn outcome(&self) -> WriteOutcome {
        let attempts = lock(&self.0);
        let may_have_copy = attempts.was_read && attempts.admitted == 0;
        match &attempts.response {
            Some(response) => WriteOutcome::Acknowledged(response.clone()),
            None if may_have_copy || attempts.admitted > attempts.not_applied => {
                WriteOutcome::Unknown(attempts.error.clone())
            }
            None => WriteOutcome::NotApplied,
        }
    }
}

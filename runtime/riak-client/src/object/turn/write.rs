//! [`Turn::write`]: makes a write within a turn, and decides its result if the turn is lost meanwhile.
//!
//! An operation whose future is no longer polled is *overtaken*: it loses its turn to the next operation on the key. Its write
//! is then based on an outdated read, and must not be sent any more. So each write has a [`Gate`], which refuses attempts after
//! the end of the turn, and knows how far the write has come.
//!
//! The program can wrap the client in a [`Call`] of its own, which may read the request and send a *copy* that has no gate. The
//! queue then learns neither that the copy is in flight, nor when it is answered. So the result depends on the [`Stage`]:
//!
//! | stage of the write | if it is no longer polled, the operation is overtaken | its result then is |
//! |--|--|--|
//! | `NotApplied` | when its lease ends | `Overtaken` |
//! | `PossiblyCopied` | after its deadline, because a copy may be in flight until then | a timeout |
//! | `Unconfirmed` | when its lease has ended, and the write is no longer in flight | the error of the write |
//! | `Acknowledged` | when its lease ends | the response |
//!
//! Invariant: the result is [`Step::Overtaken`] only if the write was certainly not applied.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use riak_runtime::client::{Call, CallError};
use tokio::time::Instant;

use super::gate::{Gate, Gated, Stage};
use super::queue::Suspension;
use super::record::WriteRecord;
use super::wait::MAX_WAIT;
use super::{Step, Turn};
use crate::Riak;

/// A client whose requests are writes of one turn.
pub(crate) type Writer<'c, C> = Riak<Gated<'c, C>>;

impl<'c, C: Call> Turn<'c, C> {
    /// Makes a write with the time that is left.
    pub(crate) fn write<T, F>(
        &mut self,
        write: impl FnOnce(Writer<'c, C>) -> F,
    ) -> impl Future<Output = Step<Result<T, CallError>>>
    where
        F: Future<Output = Result<T, CallError>>,
    {
        self.write_and_record(None, write)
    }

    /// Waits for the turn, and makes a write that does not depend on a read. If it is overtaken, it uses the next turn.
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
        let Some(turn) = self.number else { return Step::Overtaken };
        let gate = Arc::new(Gate::new(Arc::clone(&self.queue), turn, record));
        let mut writing = pin!(write(self.writer(Arc::clone(&gate))));
        let mut was_pending = false;
        poll_fn(|cx| {
            if was_pending {
                self.resume();
            }
            if !self.has_turn() {
                return self.poll_overtaken(&gate, writing.as_mut(), cx);
            }
            let poll = writing.as_mut().poll(cx);
            was_pending = poll.is_pending();
            if was_pending {
                self.suspend_write(&gate, cx.waker());
            }
            poll.map(Step::Done)
        })
        .await
    }

    fn writer(&self, gate: Arc<Gate>) -> Writer<'c, C> {
        self.riak.through(Gated { call: self.riak.carrier(), gate, deadline: self.limit.deadline() })
    }

    /// Tells the queue that the write is pending, and how long the operation keeps its turn if it is not polled again.
    #[inline]
    fn suspend_write(&self, gate: &Gate, waker: &Waker) {
        self.queue.update(|queue| {
            // Read under the lock of the queue, because a pool may admit the write on another thread.
            let suspension = match gate.stage() {
                Stage::NotApplied | Stage::Unconfirmed | Stage::Acknowledged => Suspension::Waiting,
                Stage::PossiblyCopied => Suspension::SendingCopy {
                    deadline: self.limit.deadline().unwrap_or_else(|| Instant::now() + MAX_WAIT),
                },
            };
            queue.suspend(suspension, waker);
        });
    }

    /// Ends a write whose operation was overtaken. Unless it has succeeded, `writing` is not polled again, because a
    /// wrapper could then repeat it as a copy.
    #[cold]
    fn poll_overtaken<T>(
        &self,
        gate: &Gate,
        writing: Pin<&mut impl Future<Output = Result<T, CallError>>>,
        cx: &mut Context<'_>,
    ) -> Poll<Step<Result<T, CallError>>> {
        match gate.stage() {
            Stage::NotApplied => Poll::Ready(Step::Overtaken),
            Stage::PossiblyCopied | Stage::Unconfirmed => {
                Poll::Ready(Step::Done(Err(gate.error().unwrap_or_else(|| self.timeout_error()))))
            }
            Stage::Acknowledged => writing.poll(cx).map(Step::Done),
        }
    }

    /// Returns the error of an operation whose time has run out, and whose write may be applied.
    pub(super) fn timeout_error(&self) -> CallError {
        CallError::Timeout { after: self.riak.carrier().timeout().unwrap_or(MAX_WAIT), sent: true }
    }
}

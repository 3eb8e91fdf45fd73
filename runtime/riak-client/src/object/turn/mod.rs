//! [`Turn`]: makes the operations of one client on one key run one after the other, in the order of their calls.
//!
//! Riak checks the condition of a put and writes in two steps, so two concurrent updates can both pass the check. Within
//! one client, the turns prevent that.
//!
//! A turn is a *lease*, which each poll of the operation renews. An operation whose future is no longer polled is *overtaken*:
//! the next operation gets the turn. So an operation is a loop:
//!
//! ```text
//! let mut turn = riak.turn(location);
//! loop {
//!     let found = turn.read(get).await?;        // Waits for the turn first.
//!     match turn.write(put(change(found))).await {
//!         Step::Done(result) => return result,  // Dropping `turn` passes the turn on.
//!         Step::Overtaken => continue,          // Nothing was written, and `found` may be outdated.
//!     }
//! }
//! ```
//!
//! Invariant: an operation that has its turn awaits only methods of its [`Turn`], because only these tell the queue that it is
//! pending. With `sleep(pause).await` in place of `turn.hold_during(sleep(pause)).await`, the queue would assume that the
//! program's function is running, and could not overtake the operation.

mod gate; // Lets connections send a write only within its turn.
#[cfg(feature = "derive")]
mod group; // Adds the methods with which the edits of a map share a read and a write.
mod queue; // Decides which operation on a key has the turn.
mod record; // The outcome of a shared write.
mod table; // Finds the queue of a key.
mod wait; // Adds `Turn::wait`.
mod write; // Adds `Turn::write`.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use riak_runtime::client::{Call, CallError, With};

use super::Location;
use super::time_limit::TimeLimit;
use crate::Riak;
use queue::{KeyQueue, Operation, Role, Suspension, TurnNumber};

pub(crate) use table::KeyQueues;
#[cfg(feature = "derive")]
pub(crate) use {
    gate::OVERTAKEN,
    group::{MemberWait, OpenGroup},
    record::{WriteOutcome, WriteRecord},
    wait::OWN_KEY,
};

/// Locks a mutex, and ignores poisoning, because no code of the program runs under these locks.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// An operation on a key, which waits for its turn or has it. Dropping it passes the turn on.
pub(crate) struct Turn<'c, C> {
    riak: &'c Riak<C>,
    pub(super) location: &'c Location,
    /// The time limit of the operation, which includes the waits.
    pub(crate) limit: TimeLimit,
    queue: Arc<KeyQueue>,
    operation: Operation,
    /// The turn that the operation had when it last asked the queue; `None` if it had none. That is up to date while the
    /// operation runs, because only a pending operation is overtaken.
    number: Option<TurnNumber>,
}

/// How a write, or another step that needs the turn, has ended.
#[must_use]
pub(crate) enum Step<T> {
    Done(T),
    /// The turn was lost, and the step has changed nothing. What the operation has read may be outdated.
    Overtaken,
}

impl<C: Call> Riak<C> {
    /// Begins an operation on a key. It gets its turn after the earlier operations of this client on that key.
    pub(crate) fn turn<'c>(&'c self, location: &'c Location) -> Turn<'c, C> {
        let (queue, ticket) = self.state.key_queues.enter(location);
        let (limit, operation) = (TimeLimit::of(self.carrier()), Operation { ticket, role: Role::Exclusive });
        Turn { riak: self, location, limit, queue, operation, number: None }
    }
}

impl<'c, C: Call> Turn<'c, C> {
    /// Waits for the turn, and reads with the time that is left. Reads again whenever the operation is overtaken meanwhile.
    pub(crate) async fn read<T, F>(&mut self, read: impl Fn(Riak<With<&'c C>>) -> F) -> Result<T, CallError>
    where
        F: Future<Output = Result<T, CallError>>,
    {
        loop {
            // Tested first for speed.
            if !self.try_run() {
                self.wait().await?;
            }
            let reading = pin!(read(self.limit.apply_to(self.riak)));
            let result = self.hold_during(reading).await;
            if self.has_turn() {
                return result;
            }
        }
    }

    /// Reports whether the operation has the turn. If it has not, what it has read may be outdated.
    pub(crate) fn has_turn(&self) -> bool {
        self.number.is_some()
    }

    /// Awaits a future that writes nothing, and renews the lease whenever it is polled. The turn may be lost meanwhile.
    pub(crate) fn hold_during<F: Future>(&mut self, mut future: Pin<&mut F>) -> impl Future<Output = F::Output> {
        let mut was_pending = false;
        poll_fn(move |cx| {
            if was_pending {
                self.resume();
            }
            let poll = future.as_mut().poll(cx);
            was_pending = poll.is_pending();
            if was_pending && self.has_turn() {
                self.queue.update(|queue| queue.suspend(Suspension::Waiting, cx.waker()));
            }
            poll
        })
    }

    /// Tells the queue that the operation is polled again, and learns whether it was overtaken while it was pending.
    #[inline]
    fn resume(&mut self) {
        if self.has_turn() {
            self.number = self.queue.update(|queue| queue.resume(self.operation.ticket));
        }
    }
}

impl<C> Drop for Turn<'_, C> {
    fn drop(&mut self) {
        self.queue.update(|queue| queue.leave(&self.operation));
    }
}

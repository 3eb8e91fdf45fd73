//! [`Turn`]: makes the operations of one client on one key run one after the other, in the order of their calls.
//!
//! Riak checks the condition of a put and writes in two steps, so two concurrent updates can both pass the check. Within
//! one client, the turns prevent that.
//!
//! A turn is a lease. An operation whose future is no longer polled is *overtaken*: the next operation gets the turn. The
//! overtaken operation then waits for another turn, and reads again.
//!
//! | file | |
//! |--|--|
//! | `table` | finds the queue of a key |
//! | `queue` | decides which operation has the turn |
//! | `wait` | waits for the turn, or gives up |
//! | `write` | keeps an overtaken operation from writing, and the turn from passing while a write is in flight |
//! | `group` | lets the edits of a map share a read and a write |
//!
//! Invariant: an operation that has its turn awaits only the methods of its [`Turn`]. Between them, the queue takes it for
//! running, and would neither overtake it, nor let another operation wait on the same thread.

#[cfg(feature = "derive")]
mod group;
mod queue;
mod table;
mod wait;
mod write;

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use riak_runtime::client::{Call, CallError, With};

use super::Location;
use super::time_limit::TimeLimit;
use crate::Riak;
use queue::{KeyQueue, LEASE_CHECKS, Operation, Role, TurnNumber};

pub(crate) use table::KeyQueues;
#[cfg(feature = "derive")]
pub(crate) use {
    group::{MemberWait, OpenGroup},
    write::{WriteOutcome, WriteRecord},
};

/// The longest lease. Leases are measured in the checks that waiters make every 25 ms, or less often if there are many.
const MAX_LEASE_CHECKS: u64 = 3 * LEASE_CHECKS;

/// Locks a mutex, and ignores poisoning, because no code of the program runs under these locks.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// An operation on a key, which waits for its turn or has it. Dropping it passes the turn on.
pub(crate) struct Turn<'c, C> {
    riak: &'c Riak<C>,
    location: &'c Location,
    /// The time limit of the operation, which includes the waits.
    pub(crate) limit: TimeLimit,
    queue: Arc<KeyQueue>,
    operation: Operation,
    /// The turn that the operation has while it runs; `None` before its first turn, and after it was overtaken.
    current: Option<TurnNumber>,
    /// Grows whenever the operation is overtaken, so that a task on a busy runtime does not read again for ever.
    lease_checks: u64,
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
        Turn { riak: self, location, limit, queue, operation, current: None, lease_checks: LEASE_CHECKS }
    }
}

impl<'c, C: Call> Turn<'c, C> {
    /// Waits for the turn, and reads with the time that is left. Reads again whenever the operation is overtaken meanwhile.
    pub(crate) async fn read<T, F>(&mut self, read: impl Fn(Riak<With<&'c C>>) -> F) -> Result<T, CallError>
    where
        F: Future<Output = Result<T, CallError>>,
    {
        loop {
            if !self.try_run() {
                self.wait().await?;
            }
            let reading = pin!(read(self.reader()));
            let result = self.hold_during(reading).await;
            if self.has_turn() {
                return result;
            }
        }
    }

    /// Returns a client with the time that is left, for [`Turn::hold_during`].
    pub(crate) fn reader(&self) -> Riak<With<&'c C>> {
        self.limit.apply_to(self.riak)
    }

    /// Reports whether the operation has the turn. If it has not, what it has read may be outdated.
    pub(crate) fn has_turn(&self) -> bool {
        self.current.is_some()
    }

    /// Awaits a future that writes nothing, and renews the lease whenever it is polled. The turn may be lost meanwhile.
    pub(crate) fn hold_during<F: Future>(&mut self, mut future: Pin<&mut F>) -> impl Future<Output = F::Output> {
        let mut is_suspended = false;
        poll_fn(move |cx| {
            if is_suspended {
                self.resume();
            }
            let poll = future.as_mut().poll(cx);
            if poll.is_pending() && self.has_turn() {
                is_suspended = true;
                self.queue.update(|queue| queue.suspend(cx.waker(), self.lease_checks, None));
            }
            poll
        })
    }

    /// Records that the operation is polled again, and finds out whether it was overtaken meanwhile.
    fn resume(&mut self) {
        if self.current.is_some() && !self.queue.update(|queue| queue.resume(self.operation.ticket)) {
            self.current = None;
            self.lease_checks = MAX_LEASE_CHECKS.min(self.lease_checks + LEASE_CHECKS);
        }
    }
}

impl<C> Drop for Turn<'_, C> {
    fn drop(&mut self) {
        self.queue.update(|queue| queue.leave(&self.operation));
    }
}

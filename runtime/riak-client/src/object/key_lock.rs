//! [`KeyLock`]: makes the operations of one client on one key run one after the other, in the order of their arrival.
//!
//! Riak checks the condition of a put and writes in two steps, so two concurrent updates can both pass the check. Within
//! one client, this lock prevents that.
//!
//! Invariant: a key stays locked while its write is in flight, even if the operation was cancelled.

use std::collections::HashMap;
use std::hash::BuildHasher;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rapidhash::fast::RandomState;
use riak_runtime::client::{Answered, Call, CallError, CancelGuard, Excerpt, FrameStream, NotSent, Outgoing, With};
use tokio::sync::{Mutex as AsyncMutex, OwnedMutexGuard};

use super::Location;
use super::time_limit::TimeLimit;
use crate::Riak;

/// How long an operation without a timeout waits for its key. The limit turns a deadlock into an error: a program may
/// wait for a key while it no longer polls the future that has locked it.
const MAX_WAIT_WITHOUT_TIMEOUT: Duration = Duration::from_secs(300);

/// The locks of a client's keys.
#[derive(Default)]
pub(crate) struct KeyLocks(Mutex<LockTable>);

#[derive(Default)]
struct LockTable {
    /// The locks, by a random hash of their location. Two keys with the same hash would only wait for each other.
    locks: HashMap<u64, Arc<AsyncMutex<()>>, RandomState>,
    /// Unused locks are removed when the table reaches this length. It is then set to twice the remaining length, so
    /// that the cleanup takes amortized constant time.
    cleanup_len: usize,
}

impl KeyLocks {
    /// Returns the lock of a key. It stays in the table while an operation holds it or waits for it.
    fn of(&self, location: &Location) -> Arc<AsyncMutex<()>> {
        let LockTable { locks, cleanup_len } = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let hash = locks.hasher().hash_one((location.type_name(), location.bucket(), location.key()));
        if locks.len() >= *cleanup_len {
            locks.retain(|_, lock| Arc::strong_count(lock) > 1);
            *cleanup_len = 2 * locks.len() + 16;
            locks.shrink_to(2 * *cleanup_len);
        }
        Arc::clone(locks.entry(hash).or_default())
    }
}

/// An operation that has locked its key.
pub(crate) struct KeyLock<'c, C> {
    riak: &'c Riak<C>,
    /// The time limit of the operation, which began before it waited for the key.
    pub(crate) limit: TimeLimit,
    /// Holds the lock. If a write is cancelled, its connection keeps a clone until the response arrives or the call fails.
    guard: CancelGuard,
}

impl<C: Call> Riak<C> {
    /// Begins an operation on a key, after the earlier operations of this client on that key have ended.
    pub(crate) async fn lock_key(&self, location: &Location) -> Result<KeyLock<'_, C>, CallError> {
        let limit = TimeLimit::of(self.carrier());
        let guard = match self.state.key_locks.of(location).try_lock_owned() {
            Ok(guard) => guard,
            // Boxed, to keep the future of the common case small.
            Err(_) => Box::pin(wait_for(self.state.key_locks.of(location), location, limit)).await?,
        };
        Ok(KeyLock { riak: self, limit, guard: CancelGuard::new(guard) })
    }
}

async fn wait_for(
    lock: Arc<AsyncMutex<()>>,
    location: &Location,
    limit: TimeLimit,
) -> Result<OwnedMutexGuard<()>, CallError> {
    // Under overload, a longer wait would give each operation the lock just before its deadline. Its put would then time
    // out, and arrive during the next operation.
    let max_wait = limit.time_left().map_or(MAX_WAIT_WITHOUT_TIMEOUT, |left| left / 2);
    let deadline = tokio::time::Instant::now() + max_wait;
    match tokio::time::timeout_at(deadline, lock.lock_owned()).await {
        // A task that runs late can get the lock after the deadline.
        Ok(guard) if tokio::time::Instant::now() <= deadline => Ok(guard),
        _ => Err(CallError::from(NotSent::Deadline).of_operation(format!(
            "{} was not changed, because the time ran out after {max_wait:.0?} of waiting for this client's earlier \
             changes of the same key: make fewer at once, or allow more time",
            Excerpt(location)
        ))),
    }
}

impl<C: Call> KeyLock<'_, C> {
    /// Returns a client for the next read, with the time that is left.
    pub(crate) fn reader(&self) -> Riak<With<&C>> {
        self.limit.apply_to(self.riak)
    }

    /// Returns a client for the next write, with the time that is left.
    pub(crate) fn writer(&self) -> Riak<With<Guarded<'_, C>>> {
        self.riak.through(With::new(Guarded { call: self.riak.carrier(), guard: &self.guard }, self.limit.options()))
    }
}

/// Carries calls that keep a key locked if they are cancelled.
pub(crate) struct Guarded<'l, C> {
    call: &'l C,
    guard: &'l CancelGuard,
}

impl<C: Call> Call for Guarded<'_, C> {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        self.call.unary(&request.with_cancel_guard(self.guard)).await
    }

    // Needs no guard, because all writes are unary calls.
    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        self.call.stream(request).await
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        Some(self.call)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_names_of_the_default_bucket_type_have_one_lock() {
        let (locks, ada) = (KeyLocks::default(), Location::new("users", "ada"));
        let lock = locks.of(&ada);
        assert!(Arc::ptr_eq(&lock, &locks.of(&ada.clone().of_type("default"))));
        for other in [ada.of_type("other"), Location::new("user", "sada"), Location::new("users", "bob")] {
            assert!(!Arc::ptr_eq(&lock, &locks.of(&other)), "{other}");
        }
    }

    #[test]
    fn only_locks_in_use_are_kept() {
        let (locks, key) = (KeyLocks::default(), |number: u32| Location::new("b", number.to_string()));
        let (first, burst) = (locks.of(&key(0)), (1..1000).map(|number| locks.of(&key(number))).collect::<Vec<_>>());
        drop(burst);
        (1000..10_000).for_each(|number| drop(locks.of(&key(number))));
        assert!(locks.0.lock().unwrap().locks.capacity() < 100);
        assert!(Arc::ptr_eq(&first, &locks.of(&key(0))));
    }
}

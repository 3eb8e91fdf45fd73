//! [`Failures`]: the errors, the delay and the freeze that a test injects into a node.
//!
//! Invariant: each counted error is the response to exactly one request, in the order in which they were injected. A
//! frozen node responds to nothing; once it is thawed, it responds to the requests that arrived in the meantime. All
//! other requests are handled normally.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use riak_runtime::operation::ErrorFrame;
use riak_runtime::server::{ErrorReply, Failure, Outbox, Service};
use riak_runtime::{Blob, Frame};
use tokio::sync::Notify;

/// The failures that are active. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Failures {
    errors: Arc<Mutex<VecDeque<InjectedError>>>,
    random_errors: Arc<Mutex<Vec<RandomError>>>,
    /// How long each request waits before it is handled.
    delay: Arc<Mutex<Duration>>,
    is_frozen: Arc<AtomicBool>,
    /// Not a `watch` channel, because that wakes its receivers in a random order.
    thawed: Arc<Notify>,
}

/// Errors for the next requests with one message code.
#[derive(Debug)]
struct InjectedError {
    code: u8,
    text: Blob,
    /// The number of requests that still get the error; never zero.
    remaining: usize,
}

/// An error for some of the requests with one message code.
#[derive(Debug)]
struct RandomError {
    code: u8,
    text: Blob,
    /// The number of affected requests in a million.
    chance: u32,
}

impl Failures {
    fn random_errors(&self) -> MutexGuard<'_, Vec<RandomError>> {
        self.random_errors.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn inject_at_random(&self, code: u8, text: Blob, chance: u32) {
        self.random_errors().push(RandomError { code, text, chance });
    }

    /// Decides whether a request with this code gets a random error.
    fn draw_error(&self, code: u8) -> Option<Blob> {
        let is_drawn = |error: &&RandomError| error.code == code && fastrand::u32(..1_000_000) < error.chance;
        self.random_errors().iter().find(is_drawn).map(|error| error.text.clone())
    }

    fn errors(&self) -> MutexGuard<'_, VecDeque<InjectedError>> {
        self.errors.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Injects an error into the next `count` requests with this code, after the errors that were injected earlier.
    pub(crate) fn inject(&self, code: u8, text: Blob, count: usize) {
        if count > 0 {
            self.errors().push_back(InjectedError { code, text, remaining: count });
        }
    }

    /// Removes all errors, and returns the number of counted errors that no request has received yet.
    pub(crate) fn clear(&self) -> usize {
        self.random_errors().clear();
        // The sum can overflow: to make all requests fail, tests use `usize::MAX`, perhaps for several codes.
        self.errors().drain(..).fold(0, |all, injected| all.saturating_add(injected.remaining))
    }

    /// Freezes or thaws the node.
    pub(crate) fn set_frozen(&self, is_frozen: bool) {
        self.is_frozen.store(is_frozen, Ordering::SeqCst);
        if !is_frozen {
            self.thawed.notify_waiters();
        }
    }

    fn is_frozen(&self) -> bool {
        self.is_frozen.load(Ordering::SeqCst)
    }

    pub(crate) fn set_delay(&self, delay: Duration) {
        *self.delay.lock().unwrap_or_else(PoisonError::into_inner) = delay;
    }

    async fn wait_for_delay(&self) {
        let delay = *self.delay.lock().unwrap_or_else(PoisonError::into_inner);
        if !delay.is_zero() {
            tokio::time::sleep(delay).await;
        }
    }

    /// Waits while the node is frozen.
    async fn wait_until_thawed(&self) {
        while self.is_frozen() {
            let thawed = self.thawed.notified();
            // Checked again, because only a thaw after the line above is notified.
            if self.is_frozen() {
                thawed.await;
            }
        }
    }

    fn has_error(&self, code: u8) -> bool {
        self.errors().iter().any(|injected| injected.code == code)
    }

    /// Takes the error for a request with this code.
    fn take_error(&self, code: u8) -> Option<Blob> {
        let mut all = self.errors();
        let index = all.iter().position(|injected| injected.code == code)?;
        let injected = &mut all[index];
        injected.remaining -= 1;
        let text = injected.text.clone();
        if injected.remaining == 0 {
            all.remove(index);
        }
        Some(text)
    }
}

/// A service with injected failures.
#[derive(Debug)]
pub(crate) struct FailingService<S> {
    pub(crate) service: S,
    pub(crate) failures: Failures,
}

impl<S: Service> Service for FailingService<S> {
    fn serves(&self, code: u8) -> bool {
        self.service.serves(code) || self.failures.has_error(code) || self.failures.is_frozen()
    }

    fn error_frame(&self, code: Option<u8>) -> Option<ErrorFrame> {
        self.service.error_frame(code)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        self.failures.wait_for_delay().await;
        self.failures.wait_until_thawed().await;
        if let Some(text) = self.failures.take_error(request.code).or_else(|| self.failures.draw_error(request.code)) {
            // Riak closes the connection after a crash.
            let is_crash = text.starts_with(b"Error processing ");
            let error = ErrorReply::new(text);
            return Err(if is_crash { error.and_close() } else { error }.into());
        }
        // Since `serves` was called, another connection may have received the error, or the node may have been frozen.
        if !self.service.serves(request.code) {
            return Err(Failure::unknown_code(request.code));
        }
        self.service.call(request, outbox).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_come_in_order_and_only_for_their_code() {
        let failures = Failures::default();
        failures.inject(9, "one".into(), 2);
        failures.inject(9, "other".into(), 1);
        failures.inject(11, "never".into(), 0);
        assert!(failures.has_error(9) && !failures.has_error(11));
        assert_eq!(failures.take_error(11), None);
        let taken = [9; 4].map(|code| failures.take_error(code));
        assert_eq!(taken, [Some("one".into()), Some("one".into()), Some("other".into()), None]);
        assert!(!failures.has_error(9));
        failures.inject(9, "one".into(), 3);
        failures.inject(11, "other".into(), 1);
        failures.take_error(9);
        assert_eq!((failures.clear(), failures.clear()), (3, 0));
        assert!(!failures.has_error(9) && !failures.has_error(11));
        failures.inject(9, "one".into(), usize::MAX);
        failures.inject(11, "other".into(), usize::MAX);
        assert_eq!(failures.clear(), usize::MAX);
    }
}

//! [`CancelGuard`]: a value that outlives a cancelled call until the server has finished its request.

use std::sync::Arc;
use std::task::{Wake, Waker};

/// A shared value, such as the guard of a lock, that is kept while the server may still work on a cancelled request:
/// see [`Outgoing::with_cancel_guard`](super::Outgoing::with_cancel_guard). The value is dropped with the last clone.
// A `Waker` that is never woken, so that a connection drops it with its other wakers, outside of its lock.
#[derive(Clone, Debug)]
pub struct CancelGuard(Waker);

struct Guarded<T>(T);

impl<T> Wake for Guarded<T> {
    fn wake(self: Arc<Self>) {}
}

impl CancelGuard {
    /// Takes ownership of `value`.
    pub fn new(value: impl Send + Sync + 'static) -> Self {
        Self(Arc::new(Guarded(value)).into())
    }

    pub(in crate::client) fn into_waker(self) -> Waker {
        self.0
    }
}

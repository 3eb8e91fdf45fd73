//! [`WriteGate`]: lets the owner of a lock stop or follow a write whose future is dropped or no longer polled.
//!
//! Pools and connections send a request without polling its future. So only the connection knows when a write begins to
//! be in flight, and when it ends.

use std::fmt;
use std::sync::Arc;

use crate::Frame;
use crate::client::connection::DriverProbe;
use crate::client::error::{CallError, NotSent};

/// Decides whether a connection may send an attempt at a unary call, and learns how the attempt ends.
///
/// All methods but [`release`](Self::release) may be called under a connection's lock, so they must not wake tasks or use
/// a connection.
pub trait WriteGate: Send + Sync {
    /// Counts an attempt as in flight on the connection of `driver`, until [`release`](Self::release).
    ///
    /// # Errors
    ///
    /// Fails if the attempt must not be sent.
    fn admit(&self, driver: DriverProbe) -> Result<(), NotSent>;

    /// Receives the result of an attempt before its release. Without this call, the result is unknown.
    fn record_result(&self, result: Result<&Frame, &CallError>);

    /// Ends an attempt, because it was answered, its connection has ended, or it has timed out or would have.
    fn release(&self);

    /// Records that a [`Call`](crate::client::Call) has read the request's message, and so may send a copy without this
    /// gate.
    fn record_possible_copy(&self);
}

impl fmt::Debug for dyn WriteGate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WriteGate").finish_non_exhaustive()
    }
}

/// An attempt that has passed its gate. Dropping it releases the attempt.
#[derive(Debug)]
pub(crate) struct Admission(Arc<dyn WriteGate>);

impl Admission {
    pub(crate) fn new(gate: &Arc<dyn WriteGate>, driver: DriverProbe) -> Result<Self, NotSent> {
        gate.admit(driver).map(|()| Self(Arc::clone(gate)))
    }

    pub(crate) fn record_result(&self, result: Result<&Frame, &CallError>) {
        self.0.record_result(result);
    }
}

impl Drop for Admission {
    fn drop(&mut self) {
        self.0.release();
    }
}

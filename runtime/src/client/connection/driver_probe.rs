//! [`DriverProbe`]: finds out whether the task that owns a connection's socket is still polled.
//!
//! The task makes no progress while its runtime idles, as between two calls of `Runtime::block_on`. Its requests then
//! neither get their responses nor time out.

use std::fmt;

use super::{Arc, Pipeline, Shared};

/// A handle to the driver of a connection. It does not keep the connection open.
#[derive(Clone)]
pub struct DriverProbe(pub(super) Arc<Shared>);

impl DriverProbe {
    /// Wakes the driver, and returns how many rounds it has run so far.
    #[must_use]
    pub fn wake(&self) -> u64 {
        self.0.with_pipeline(|pipeline| pipeline.wakers.probe_driver())
    }

    /// Fails all calls of the connection. Requests that the driver has not written yet are never sent.
    pub fn close_connection(&self) {
        self.0.with_pipeline(Pipeline::stop);
    }
}

impl fmt::Debug for DriverProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DriverProbe").finish_non_exhaustive()
    }
}

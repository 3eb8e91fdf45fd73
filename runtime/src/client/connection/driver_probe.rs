//! [`DriverProbe`]: closes a connection whose *driver*, the task that owns its socket, is no longer polled.
//!
//! The driver makes no progress while its runtime idles, as between two calls of `Runtime::block_on`. Its requests then
//! neither get their responses nor time out, which blocks callers on other runtimes that wait for the end of these requests.
//! Such callers *probe* the driver: they wake it, and measure for how long it does not run.

use std::fmt;
use std::time::{Duration, Instant};

use super::{Arc, Shared};
use crate::client::ConnectionError;
use crate::client::clock::now;

/// At most this much of the time between two probes counts as idle, because the whole process may have been paused.
const MAX_PROBE_GAP: Duration = Duration::from_secs(1);

/// A handle to the driver of a connection. It does not keep the connection open.
#[derive(Clone)]
pub struct DriverProbe(pub(super) Arc<Shared>);

/// The probes since the driver last ran.
#[derive(Clone, Copy, Debug)]
pub(super) struct IgnoredProbes {
    last_at: Instant,
    idle_time: Duration,
}

impl IgnoredProbes {
    /// Returns the `earlier` probes, together with one at `now`.
    fn with_probe(earlier: Option<Self>, now: Instant) -> Self {
        let idle_time = earlier.map_or(Duration::ZERO, |earlier| {
            earlier.idle_time + now.saturating_duration_since(earlier.last_at).min(MAX_PROBE_GAP)
        });
        Self { last_at: now, idle_time }
    }
}

impl DriverProbe {
    /// Probes the driver, and closes its connection if it has ignored the probes for `limit`.
    ///
    /// All calls of the connection then fail. Requests that the driver has not written yet are never sent.
    pub fn close_if_idle_for(&self, limit: Duration) {
        // Only a pool replaces a closed connection. Without a pool, the callers would lose their only connection for good.
        let is_pooled = self.0.observer.get().is_some();
        if !is_pooled {
            return;
        }
        self.0.with_pipeline(|pipeline| {
            let probes = IgnoredProbes::with_probe(pipeline.wakers.ignored_probes, now());
            pipeline.wakers.probe_driver(probes);
            if probes.idle_time >= limit {
                pipeline.stop_with(&ConnectionError::IdleRuntime { after: limit });
            }
        });
    }
}

impl fmt::Debug for DriverProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DriverProbe").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_of_the_process_counts_as_one_second() {
        let start = Instant::now();
        let probe = |earlier, millis| Some(IgnoredProbes::with_probe(earlier, start + Duration::from_millis(millis)));
        let probes = [0, 25, 60_025, 60_050].into_iter().fold(None, probe);
        assert_eq!(probes.unwrap().idle_time, Duration::from_millis(1050));
    }
}

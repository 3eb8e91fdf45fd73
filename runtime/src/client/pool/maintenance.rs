//! The background task that keeps a pool's connections ready for calls.
//!
//! The task runs a *check* at least once a second. Every check opens the connections that queued calls need. Once a
//! second, a check begins with a *sweep*, which looks after the connections even if the program makes no calls:
//!
//! - It closes the connections that are too old, have been idle for too long, or are blocked by cancelled calls.
//! - It pings the idle connections that are to stay open.
//! - It lets the check open connections in advance, up to the setting `min_connections`.
//!
//! For example, a call is queued because the only connection is busy, and connecting takes 5 ms. The call wakes the
//! task. The pool's state wants another connection only if calls stay queued for those 5 ms, so the task sleeps until
//! then, and checks again.

use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use tokio::time::timeout;

use super::state::PoolState;
use super::{PING_TIMEOUT, PoolInner};
use crate::Blob;
use crate::client::clock::now;
use crate::client::{Call, Outgoing};

/// The time between two sweeps, and the longest pause between two checks.
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);

/// The shortest pause between two checks, unless the task is woken.
const MIN_PAUSE: Duration = Duration::from_millis(1);

impl PoolInner {
    /// Starts the task unless it is running.
    pub(super) fn start_maintenance(self: &Arc<Self>) {
        // A pool that several runtimes use moves its tasks to a shared runtime. `start` then replaces the task.
        let is_on_shared_runtime = self.runtime_guard.shared().is_some();
        self.maintenance_task.start(is_on_shared_runtime, || self.spawn(run(Arc::downgrade(self))));
    }

    /// Runs one check, with a sweep if that is due. Returns the pause before the next check.
    fn check(self: &Arc<Self>, last_sweep: &mut Instant) -> Duration {
        let now = now();
        let is_sweep_due = now.saturating_duration_since(*last_sweep) >= SWEEP_INTERVAL;
        if is_sweep_due {
            *last_sweep = now;
            self.state.update(now, |state, time| state.sweep(time, |connection| connection.unanswered_calls() > 0));
            self.ping_idle_connections(now);
        }
        let min_connections = if is_sweep_due { self.config.min_connections } else { 0 };
        self.open_missing(min_connections, now);

        let until_connection_is_needed = self.state.read().next_check(self.state.time(now));
        until_connection_is_needed.map_or(SWEEP_INTERVAL, |pause| pause.clamp(MIN_PAUSE, SWEEP_INTERVAL))
    }

    /// Pings the connections that stay open although they are idle, so that firewalls do not drop them.
    fn ping_idle_connections(&self, now: Instant) {
        let Some(&ping) = self.ping.get() else { return };
        for lease in self.state.update(now, PoolState::lease_idle_for_pings) {
            self.spawn(async move {
                // The result is not needed. A ping that times out is a cancelled call that blocks its connection, and
                // the sweeps close such connections.
                let _ = timeout(PING_TIMEOUT, lease.connection.unary(&Outgoing::raw_unary(ping, &Blob::new()))).await;
            });
        }
    }
}

/// Runs checks until the pool is dropped. The reference is weak, so that the task does not keep the pool alive.
async fn run(pool: Weak<PoolInner>) {
    let Some(wakeup) = pool.upgrade().map(|pool| Arc::clone(&pool.maintenance_wakeup)) else { return };
    let mut last_sweep = now();
    while let Some(pause) = pool.upgrade().map(|pool| pool.check(&mut last_sweep)) {
        // The task is woken early when a call is queued, an attempt to connect ends, or a connection closes.
        let _ = timeout(pause, wakeup.notified()).await;
    }
}

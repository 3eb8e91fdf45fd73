//! [`Upkeep`]: starts the background tasks of a cluster, and starts them again if they have stopped with their runtime.
//!
//! A cluster may be created without a runtime, and may outlive several. So its calls look after the tasks.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use super::Cluster;
use crate::client::clock::now;
use crate::client::pool::RuntimeGuard;

#[derive(Debug)]
pub(super) struct Upkeep {
    created_at: Instant,
    /// The first second since `created_at` in which a call looks after the tasks again.
    due_second: AtomicU64,
    /// Decides where the tasks run that belong to no pool.
    pub(super) runtime_guard: RuntimeGuard,
}

impl Upkeep {
    pub(super) fn new() -> Self {
        Self { created_at: now(), due_second: AtomicU64::new(0), runtime_guard: RuntimeGuard::default() }
    }

    /// Makes the next call look after the tasks.
    pub(super) fn make_due(&self) {
        self.due_second.store(0, Ordering::Relaxed);
    }
}

impl Cluster {
    /// Starts the tasks that are not running, at most once a second.
    #[inline(always)]
    pub(super) fn start_tasks_if_due(&self, now: Instant) {
        let upkeep = &self.inner.upkeep;
        let second = now.saturating_duration_since(upkeep.created_at).as_secs();
        if second >= upkeep.due_second.load(Ordering::Relaxed) {
            upkeep.due_second.store(second + 1, Ordering::Relaxed);
            self.start_tasks();
        }
    }

    /// Starts the tasks that are not running.
    #[cold]
    pub(super) fn start_tasks(&self) {
        for member in self.inner.members().iter().filter(|member| !member.pool.is_closed()) {
            self.inner.keep_watching(member);
            self.inner.expire_old_answer(member);
            self.inner.keep_asking(member);
        }
        self.resume_discovery();
    }
}

//! [`Upkeep`]: starts the background tasks of a cluster, and starts them again if they have stopped with their runtime.
//!
//! A cluster may be created without a runtime, and may outlive several. So its calls look after the tasks.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use crate::client::clock::now;
use crate::client::cluster::ClusterInner;
use crate::client::cluster::health::keep_watching;
use crate::client::cluster::nodes::membership::{expire_old_answer, keep_asking};
use crate::client::cluster::nodes::resume_discovery;
use crate::client::pool::RuntimeGuard;

#[derive(Debug)]
pub(crate) struct Upkeep {
    created_at: Instant,
    /// The first second since `created_at` in which a call looks after the tasks again.
    due_second: AtomicU64,
    /// Decides where the tasks run that belong to no pool.
    pub(crate) runtime_guard: RuntimeGuard,
}

impl Upkeep {
    pub(crate) fn new() -> Self {
        Self { created_at: now(), due_second: AtomicU64::new(0), runtime_guard: RuntimeGuard::default() }
    }

    /// Makes the next call look after the tasks.
    pub(crate) fn make_due(&self) {
        self.due_second.store(0, Ordering::Relaxed);
    }
}

/// Starts the tasks that are not running, at most once a second.
#[inline(always)]
pub(crate) fn start_tasks_if_due(cluster: &Arc<ClusterInner>, now: Instant) {
    let upkeep = &cluster.upkeep;
    let second = now.saturating_duration_since(upkeep.created_at).as_secs();
    if second >= upkeep.due_second.load(Ordering::Relaxed) {
        upkeep.due_second.store(second + 1, Ordering::Relaxed);
        start_tasks(cluster);
    }
}

/// Starts the tasks that are not running.
#[cold]
pub(crate) fn start_tasks(cluster: &Arc<ClusterInner>) {
    for member in cluster.members().iter().filter(|member| !member.pool.is_closed()) {
        if cluster.protocol.is_for_riak() {
            member.pool.record_riak();
        }
        keep_watching(cluster, member);
        expire_old_answer(cluster, member);
        keep_asking(cluster, member);
    }
    resume_discovery(cluster);
}

//! [`CallAtGate`]: counts the calls that wait until some node is known to belong to the cluster.
//!
//! While such calls wait, the client asks the nodes for their cluster more often, and `Cluster::close` waits for the calls.

use std::sync::atomic::{AtomicUsize, Ordering};

use super::super::Membership;
use crate::client::cluster::ClusterInner;

/// Counts a call as waiting until this value is dropped.
pub(super) struct CallAtGate<'c> {
    calls_at_gate: &'c AtomicUsize,
}

impl<'c> CallAtGate<'c> {
    pub(super) fn register(cluster: &'c ClusterInner) -> Self {
        let calls_at_gate = &cluster.membership.calls_at_gate;
        // Only the first waiting call starts new inquiries, so that a thousand calls cause no more of them than one.
        let is_first = calls_at_gate.fetch_add(1, Ordering::Relaxed) == 0;
        if is_first {
            cluster.members().iter().for_each(|member| member.ask_again());
        }
        Self { calls_at_gate }
    }
}

impl Drop for CallAtGate<'_> {
    fn drop(&mut self) {
        self.calls_at_gate.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Membership {
    pub(crate) fn has_calls_at_gate(&self) -> bool {
        self.calls_at_gate.load(Ordering::Relaxed) > 0
    }
}

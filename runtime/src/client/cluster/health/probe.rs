//! [`Probe`]: the request that shows whether a node that was down serves requests again.
//!
//! Probes run in the background, so that no call waits for a node that is down while another node is up. Without a probe, a
//! ping takes its place. Without either, a call of the program has to test the node: a trial call.

use std::sync::Arc;
use std::time::{Duration, Instant};

use super::breaker::Health;
use super::verdict::{RequestOutcome, Verdict};
use crate::Blob;
use crate::client::cluster::attempt::CallAttempts;
use crate::client::cluster::nodes::Member;
use crate::client::error::CallError;
use crate::client::random;
use crate::operation::Operation;

/// The maximum time between two trial calls to a node that does not respond.
const MAX_TRIAL_INTERVAL: Duration = Duration::from_secs(60);

/// The request that shows whether a node that was down serves requests again: see
/// [`ClusterConfig::probe`](crate::client::ClusterConfig#structfield.probe).
///
/// ```
/// use riak_runtime::Blob;
/// use riak_runtime::client::{ClusterConfig, Probe};
/// use riak_runtime::operation::Operation;
///
/// /// Returns the encoded request for a key that does not exist. Each number has a key of its own.
/// fn random_key(number: u32) -> Blob {
///     [b"\x0a\x04".as_slice(), &number.to_le_bytes()].concat().into()
/// }
///
/// fn config(get: &'static Operation) -> ClusterConfig {
///     ClusterConfig::new().probe(Probe::new(get, random_key))
/// }
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Probe {
    pub(crate) operation: &'static Operation,
    body: fn(u32) -> Blob,
}

impl Probe {
    /// Creates a probe from an operation that changes nothing. `body` returns the encoded request, given a random
    /// number.
    pub const fn new(operation: &'static Operation, body: fn(u32) -> Blob) -> Self {
        Self { operation, body }
    }
}

impl CallAttempts<'_, '_> {
    /// Makes this call the trial call of a node for which one is due, and returns that node.
    #[inline(always)]
    pub(crate) fn begin_trial_call(&self, now: Instant) -> Option<&Arc<Member>> {
        let needs_trial =
            |member: &&Arc<Member>| member.is_suspect() && member.probe().is_none() && self.failed.list.is_empty();
        let can_move = || self.request.may_be_sent_again() && !self.is_last_attempt() && !self.request.is_exclusive();
        self.members.iter().filter(needs_trial).find(|member| member.admit_trial_call(can_move(), now))
    }
}

impl Member {
    fn probe(&self) -> Option<Probe> {
        self.protocol.probe().or_else(|| Some(Probe::new(self.protocol.ping()?, |_| Blob::new())))
    }

    /// Returns how long a probe may take: `probe_timeout`, unless the node usually needs more.
    pub(crate) fn probe_limit(&self) -> Duration {
        let state = self.pool.state();
        self.config.breaker.probe_timeout.max(3 * state.usual_latency() + state.connect_time())
    }

    #[inline(always)]
    pub(crate) fn start_probe_if_due(self: &Arc<Self>, now: Instant) {
        if self.is_suspect()
            && let Some(probe) = self.probe()
            && self.breaker().try_begin_test(Duration::ZERO, now, &self.config.breaker)
        {
            let (member, pool, limit) = (Arc::downgrade(self), self.pool.clone(), self.probe_limit());
            self.pool.keep_running(&self.probe_task, || async move {
                let error = pool.test_call(probe.operation, &(probe.body)(random::number()), limit).await.err();
                if let Some(member) = member.upgrade() {
                    member.record(verdict_on_probe(error.as_ref()), error.as_ref());
                }
            });
        }
    }

    /// Admits a trial call if one is due. A call that cannot move to another node risks more, so it is admitted later, and
    /// the more rarely, the longer the node has been silent.
    fn admit_trial_call(&self, can_move: bool, now: Instant) -> bool {
        let cautious_delay =
            self.config.breaker.open_max.max(MAX_TRIAL_INTERVAL.min(self.pool.state().silence(now) / 2));
        let delay = if can_move { Duration::ZERO } else { cautious_delay };
        self.breaker().try_begin_test(delay, now, &self.config.breaker)
    }
}

/// Any failure of a probe counts, even one that blames the cluster: a node that starts, or reaches no peer, reports a lack
/// of replicas or a timeout.
fn verdict_on_probe(error: Option<&CallError>) -> Verdict {
    let verdict = error.map_or(Verdict::RESPONDED, Verdict::of);
    Verdict { health: if verdict.outcome == RequestOutcome::Processed { Health::Good } else { Health::Bad }, ..verdict }
}

/// Compares only the operations, because the addresses of functions are not unique.
impl PartialEq for Probe {
    fn eq(&self, other: &Self) -> bool {
        self.operation == other.operation
    }
}

impl Eq for Probe {}

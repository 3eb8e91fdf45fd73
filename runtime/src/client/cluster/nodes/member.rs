//! [`Member`]: a node of the cluster, the attempts at it, and what they show about it.
//!
//! | a member | if | this decides |
//! |--|--|--|
//! | [is suspect](Member::is_suspect) | its circuit breaker is open, or has counted a failure | whether a probe may be due |
//! | [is up](Member::is_up) | its circuit breaker is closed | whether it is preferred for calls |
//! | [is usable](Member::is_usable) | it is up, and known to belong to the cluster | what an error lists |
//! | [is healthy](Member::is_healthy) | it is up, not known to be outside, and fails at less than half of its calls | whether discovered nodes may replace the configured ones |

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use tokio::sync::Notify;
use tokio::time::timeout;

use super::membership::{NodeMembership, Standing};
use crate::Blob;
use crate::client::call::Call;
use crate::client::clock::now;
use crate::client::cluster::attempt::AttemptCounts;
use crate::client::cluster::health::{
    Availability, FailedPing, Health, LongCalls, RequestOutcome, ServedRequests, Verdict,
};
use crate::client::cluster::setup::{ClusterConfig, Protocol};
use crate::client::connection::Mutex;
use crate::client::decaying_average::DecayingAverage;
use crate::client::error::{CallError, ServerErrorKind};
use crate::client::node::Node;
use crate::client::outgoing::Outgoing;
use crate::client::pool::{Pool, SoleTask};
use crate::client::responses::StreamObserver;
use crate::operation::Operation;

/// The failure rate of a node at which every call fails.
const FULL_RATE: u64 = 1 << 20;

#[derive(Debug)]
pub(crate) struct Member {
    pub(crate) pool: Pool,
    pub(crate) config: ClusterConfig,
    pub(crate) protocol: Arc<Protocol>,
    pub(crate) availability: Availability,
    pub(super) membership: NodeMembership,
    /// The average share of failed calls, as a fraction of [`FULL_RATE`].
    failure_rate: DecayingAverage,
    pub(crate) attempts: AttemptCounts,
    pub(crate) served: ServedRequests,
    /// The streams and long calls of the whole cluster.
    pub(crate) long_calls: Arc<LongCalls>,
    pub(crate) last_failed_ping: Mutex<Option<FailedPing>>,
    /// Tells the task of `liveness` that a second read begins, so that the node is pinged in time even if it was idle.
    pub(crate) watch_wakeup: Arc<Notify>,
    // The tasks of `liveness`, `long_calls` and `probe`, which end when the member is dropped.
    pub(crate) watch_task: SoleTask,
    pub(crate) ping_task: SoleTask,
    pub(crate) probe_task: SoleTask,
}

impl Member {
    pub(crate) fn new(pool: Pool, config: ClusterConfig, protocol: Arc<Protocol>, long_calls: Arc<LongCalls>) -> Self {
        Self {
            pool,
            config,
            protocol,
            availability: Availability::default(),
            failure_rate: DecayingAverage::default(),
            attempts: AttemptCounts::default(),
            served: ServedRequests::default(),
            long_calls,
            membership: NodeMembership::default(),
            last_failed_ping: Mutex::default(),
            watch_wakeup: Arc::default(),
            watch_task: SoleTask::default(),
            probe_task: SoleTask::default(),
            ping_task: SoleTask::default(),
        }
    }

    pub(crate) fn node(&self) -> &Node {
        self.pool.node()
    }

    /// Connects to the node and pings it, so that the balance knows its latency. Without a response, it counts as down.
    pub(crate) async fn connect(&self, ping: Option<&'static Operation>) -> Result<(), CallError> {
        self.pool.connect().await?;
        if let Some(ping) = ping
            && timeout(self.probe_limit(), self.pool.unary(&Outgoing::raw_unary(ping, &Blob::new()))).await.is_err()
        {
            self.record(Verdict::DOWN, None);
        }
        Ok(())
    }

    pub(crate) fn is_usable(&self) -> bool {
        self.is_up() && self.standing() == Standing::Inside
    }

    pub(super) fn is_healthy(&self, now: Instant) -> bool {
        self.is_up() && self.standing() != Standing::Outside && self.failed_percent(now) < 50
    }

    pub(crate) fn in_flight(&self) -> usize {
        // In this order, a call that starts and ends between the two loads counts as in flight, and the difference is
        // never negative.
        let ended = self.attempts.ended.load(Ordering::Acquire);
        usize::try_from(self.attempts.started.load(Ordering::Relaxed).saturating_sub(ended)).unwrap_or(usize::MAX)
    }

    /// Returns the average latency, or the time since the first overdue response if that is longer: the average of a
    /// node that does not respond would decay to zero.
    pub(crate) fn expected_latency(&self, now: Instant) -> Duration {
        self.pool.state().latency(now).max(self.pool.state().silence(now))
    }

    /// Returns the percentage of recent calls at which the node failed, a decaying average.
    pub(crate) fn failed_percent(&self, now: Instant) -> u32 {
        if self.failure_rate.is_zero() {
            return 0;
        }
        let rate = self.failure_rate.value_at(self.pool.state().time(now).nanos());
        u32::try_from(rate.saturating_mul(100) / FULL_RATE).unwrap_or(100)
    }

    /// Records the response to a unary call.
    #[inline(always)]
    pub(crate) fn record_response(&self, operation: &Operation) {
        self.served.insert(operation);
        // Without recent failures, a success changes nothing else.
        if self.is_suspect() || !self.failure_rate.is_zero() {
            self.record(Verdict::of_response(operation), None);
        }
    }

    /// Records what the end of an attempt or stream shows.
    pub(crate) fn record(&self, verdict: Verdict, error: Option<&CallError>) {
        if verdict.health.is_failure() {
            self.attempts.failed.fetch_add(1, Ordering::Relaxed);
        }
        let has_recovered = self.record_health(verdict.health, error);
        self.record_outcome(verdict.outcome, has_recovered);
        // A node that restarts may come back without its data.
        let may_restart =
            verdict.health == Health::Down || error.is_some_and(|error| error.means(ServerErrorKind::NotServed));
        if has_recovered || may_restart && self.standing() == Standing::Inside {
            self.ask_again();
        }
    }

    /// Updates the failure rate. Failures from before a recovery no longer count.
    fn record_outcome(&self, outcome: RequestOutcome, has_recovered: bool) {
        if has_recovered {
            self.failure_rate.set(0, 0);
        }
        let rate = match outcome {
            RequestOutcome::Failed => FULL_RATE,
            RequestOutcome::Processed if !self.failure_rate.is_zero() => 0,
            RequestOutcome::Processed | RequestOutcome::Unknown => return,
        };
        self.failure_rate.record(rate, self.pool.state().time(now()).nanos());
    }
}

impl StreamObserver for Member {
    fn stream_ended(&self, result: Result<(), &CallError>) {
        let verdict = result.map_or_else(Verdict::of, |()| Verdict::RESPONDED);
        self.record(verdict, result.err());
    }

    fn stream_dropped(&self) {
        // The last response may be older than the node's failure, so it must not close the breaker.
        if self.is_up() {
            self.stream_ended(Ok(()));
        }
    }
}

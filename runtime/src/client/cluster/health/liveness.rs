//! Detects nodes that have frozen or are cut off. Each node has a task that [watches](watch) it.
//!
//! A node whose responses are [overdue](Member::are_calls_overdue) may only be waiting for other nodes. So it is checked: it gets a
//! [ping](crate::client::ClusterConfig::ping), and any response ends the check.
//!
//! | the node is still silent after | then |
//! |--|--|
//! | a [normal silence](Member::normal_silence) | its calls move to other nodes, if they may be retried |
//! | the [limit of a probe](Member::probe_limit) | its breaker opens, if any node has ever responded |
//!
//! A second read is expected to wait for other nodes, so only a ping can show that its node has frozen. The node is
//! [pinged early](Member::needs_early_ping), so that a slow node has time to respond. The check begins only when the read is
//! [overdue](Member::is_second_read_overdue).
//!
//! Streams and long calls stay where they are: [`long_calls`](super::long_calls) decides when they are cancelled.

use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use super::verdict::Verdict;
use crate::client::clock::now;
use crate::client::cluster::ClusterInner;
use crate::client::cluster::nodes::Member;

/// How often a node is looked at while it has calls in flight, and while it has none.
const BUSY_INTERVAL: Duration = Duration::from_millis(100);
const IDLE_INTERVAL: Duration = Duration::from_secs(1);

/// A silence is normal if it is shorter than this, or than [`LATENCY_FACTOR`] times the node's usual latency.
const MIN_NORMAL_SILENCE: Duration = Duration::from_millis(100);
const LATENCY_FACTOR: u32 = 5;

/// The silence after which one or two calls are overdue.
const OVERDUE_AFTER: Duration = Duration::from_secs(1);

/// The silence after which the node of a second read is pinged. The ping has the rest of [`OVERDUE_AFTER`] for its response.
const EARLY_PING_AFTER: Duration = Duration::from_millis(250);

/// How far the check of a node has come.
#[derive(Clone, Copy)]
enum Check {
    NotBegun,
    Pinged {
        at: Instant,
    },
    /// The time is counted down in steps, so that a pause of the program does not use it up.
    CallsMoved {
        pinged_at: Instant,
        time_left: Duration,
    },
}

/// Starts the task that watches a node, unless it is running.
pub(crate) fn keep_watching(cluster: &Arc<ClusterInner>, member: &Arc<Member>) {
    let task = || watch(Arc::downgrade(cluster), Arc::downgrade(member), Arc::clone(&member.watch_wakeup));
    member.pool.keep_running(&member.watch_task, task);
}

/// Takes the next step of the table above. Returns how far the check has come, and the pause before the next step.
fn advance(cluster: &ClusterInner, member: &Arc<Member>, check: Check, now: Instant) -> (Check, Duration) {
    match check {
        Check::Pinged { at } if member.is_silent_since(at) => {
            member.pool.move_calls(now);
            let time_left = member.probe_limit().saturating_sub(member.normal_silence());
            (Check::CallsMoved { pinged_at: at, time_left }, Duration::ZERO)
        }
        Check::CallsMoved { pinged_at, time_left } if member.is_silent_since(pinged_at) && !time_left.is_zero() => {
            let step = time_left.min(BUSY_INTERVAL);
            (Check::CallsMoved { pinged_at, time_left: time_left.saturating_sub(step) }, step)
        }
        Check::CallsMoved { pinged_at, .. } if member.is_silent_since(pinged_at) => {
            // Before the first response of any node, it is unknown how slow a healthy node is.
            if cluster.members().iter().any(|member| member.has_ever_responded()) {
                member.record(Verdict::DOWN, None);
            }
            // Again, for the calls that have begun since the last step.
            member.pool.move_calls(now);
            (Check::NotBegun, BUSY_INTERVAL)
        }
        // No check has begun, or a response has ended it.
        _ if member.needs_check(now) && can_check(cluster, member, now) => {
            member.start_ping();
            (Check::Pinged { at: now }, member.normal_silence())
        }
        _ if member.needs_early_ping(now) => {
            member.start_ping();
            (Check::NotBegun, BUSY_INTERVAL)
        }
        _ if member.in_flight() > 0 => (Check::NotBegun, BUSY_INTERVAL),
        _ => (Check::NotBegun, IDLE_INTERVAL),
    }
}

/// Reports whether a silent node can be told from slow calls: by a ping, or else because other nodes have responded.
fn can_check(cluster: &ClusterInner, member: &Member, now: Instant) -> bool {
    let silence = member.pool.state().silence(now);
    let has_responded = |other: &Arc<Member>| other.pool.state().has_responded_within(silence, now);
    cluster.protocol.ping().is_some() || cluster.members().iter().any(has_responded)
}

/// Watches a node until it is dropped. The references are weak, so that this task does not prevent that.
async fn watch(cluster: Weak<ClusterInner>, member: Weak<Member>, wakeup: Arc<Notify>) {
    let (mut check, mut pause) = (Check::NotBegun, BUSY_INTERVAL);
    loop {
        // Only the pause of an idle node may end early, because the pauses of a check are the node's time to respond.
        if !matches!((check, pause), (Check::NotBegun, IDLE_INTERVAL)) {
            sleep(pause).await;
        } else if timeout(pause, wakeup.notified()).await.is_ok() {
            sleep(BUSY_INTERVAL).await;
        }
        let (Some(cluster), Some(member)) = (cluster.upgrade(), member.upgrade()) else { return };
        member.cancel_lost_calls(now());
        (check, pause) = advance(&cluster, &member, check, now());
    }
}

impl Member {
    pub(crate) fn has_ever_responded(&self) -> bool {
        self.pool.state().last_response_at().is_some()
    }

    /// Reports whether the node has responded to nothing since this time.
    pub(super) fn is_silent_since(&self, time: Instant) -> bool {
        self.pool.state().last_response_at().is_none_or(|responded_at| responded_at < time)
    }

    /// Returns for how long the node may be silent without any fault, even if a request needs a new connection.
    fn normal_silence(&self) -> Duration {
        let state = self.pool.state();
        MIN_NORMAL_SILENCE.max(LATENCY_FACTOR * state.usual_latency()) + state.connect_time()
    }

    fn needs_check(&self, now: Instant) -> bool {
        self.are_calls_overdue(now) || self.is_second_read_overdue(now) || self.may_delay_long_calls(now)
    }

    /// Reports whether the node has left its calls without any response for too long.
    fn are_calls_overdue(&self, now: Instant) -> bool {
        // One slow call says little, and many say more: one or two are overdue after a second, twenty after a tenth of it.
        let pairs_of_calls = (self.pool.state().silent_calls() / 2).max(1);
        self.is_up() && self.pool.state().silence(now) >= self.normal_silence().max(OVERDUE_AFTER / pairs_of_calls)
    }

    /// Reports whether a ping is due for a second read that is not overdue yet. Returns `false` while connecting fails: each ping
    /// would repeat a failed login, or take the only connection from the next call.
    fn needs_early_ping(&self, now: Instant) -> bool {
        self.has_silent_second_read(EARLY_PING_AFTER, now) && !self.pool.state().is_connecting_failing()
    }

    /// Reports whether a second read has been without any response for too long, even if the node waits for a replica.
    fn is_second_read_overdue(&self, now: Instant) -> bool {
        self.has_silent_second_read(OVERDUE_AFTER, now) && self.pool.state().is_response_due(now)
    }

    /// Reports whether the node has been silent for `limit`, and for longer than normal, with a second read in flight.
    fn has_silent_second_read(&self, limit: Duration, now: Instant) -> bool {
        self.is_up() && self.pool.state().second_read_silence(now) >= self.normal_silence().max(limit)
    }

    /// Reports whether the node has not responded lately, although long calls at other nodes may be waiting for it.
    fn may_delay_long_calls(&self, now: Instant) -> bool {
        let limit = self.normal_silence().max(OVERDUE_AFTER);
        self.long_calls.are_running() && !self.pool.state().has_responded_within(limit, now)
    }
}

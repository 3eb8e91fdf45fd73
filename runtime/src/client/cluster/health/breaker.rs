//! [`Breaker`]: a circuit breaker that decides whether a node gets calls.
//!
//! [`BreakerConfig`] describes the breaker. While it is open, the node is tested from time to time, by a
//! [probe](super::probe) or a trial call.
//!
//! This module uses no clock and no lock. Invariant: a breaker that is not closed has a time for its next test, so a test
//! that never ends only delays the next one.

use std::time::{Duration, Instant};

use crate::client::clock::saturating_add;
use crate::settings::settings;

settings! {
    /// When a node counts as down, and for how long it then gets no calls.
    ///
    /// Each node has a circuit breaker. It opens after several failures in a row, and calls go to other nodes. After
    /// its open time, one request is sent to the node as a probe: if that succeeds, the breaker closes; otherwise it
    /// opens for longer. The setting [`probe`](crate::client::ClusterConfig#structfield.probe) has the request.
    pub struct BreakerConfig {
        /// The number of failures in a row that open the breaker. Default 5: with fewer, one slow moment of a node
        /// would move all calls to other nodes.
        ///
        /// A connection that fails counts once, however many calls it carried; a connection that cannot be opened opens
        /// the breaker at once. A call that times out sooner than the node responds on average, or sooner than the last
        /// connection to it took to open, does not count. After timeouts and overload errors, whose cause may be another
        /// node, the breaker opens only if the [`probe`](crate::client::ClusterConfig#structfield.probe) fails as well.
        pub failures: u32 = 5,
        /// How long the breaker opens at first. Default 200 ms, doubled with each failed probe.
        pub open_min: Duration = Duration::from_millis(200),
        /// How long the breaker opens at most. Default 1 second: a node that has recovered waits at most that long for
        /// calls.
        pub open_max: Duration = Duration::from_secs(1),
        /// How long a probe may take. Default 1 second, or three times the node's usual latency if that is more. If it
        /// takes longer, the node still counts as down. If the probe is a call, the call then fails over to another node.
        pub probe_timeout: Duration = Duration::from_secs(1),
    }
}

/// The state of a node's circuit breaker, as reported by [`Cluster::stats`](crate::client::Cluster::stats).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BreakerState {
    /// The node gets calls.
    Closed,
    /// The node counts as down, or is outside of the cluster: calls go to other nodes.
    Open,
    /// One call, the probe, tests the node.
    HalfOpen,
}

#[derive(Debug, Default)]
pub(crate) struct Breaker {
    /// The number of failures since the last success.
    failures: u32,
    /// When the last loss of a connection was counted.
    last_loss_at: Option<Instant>,
    /// For how long the breaker has last opened; zero after a success.
    open_time: Duration,
    /// When the breaker opened; `None` while it is closed.
    pub(super) opened_at: Option<Instant>,
    /// When the next test is due; usually `None` while the breaker is closed.
    next_test_at: Option<Instant>,
    /// Whether a test has begun since the breaker last opened.
    is_half_open: bool,
    /// Whether a call has failed `open_min` or longer after the breaker opened. Without this delay, an overloaded node,
    /// whose breaker opens and closes many times a second, would be reported as an outage each time.
    pub(crate) is_outage: bool,
}

/// The health of a node, as far as the outcome of a call shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    /// The node responded.
    Good,
    /// The node failed, but may respond to the next call.
    Bad,
    /// The call failed, but the cause may be another node, to which this node has forwarded the request. Such failures
    /// do not open the breaker themselves, but make a probe due.
    Unclear,
    /// The connection was lost, with all its calls. Of the calls that were in flight together, only one counts.
    Lost { call_started_at: Instant },
    /// The node will not respond to the next call either.
    Down,
    /// The call says nothing about the node.
    Unknown,
}

impl Health {
    pub(crate) fn is_failure(self) -> bool {
        matches!(self, Self::Bad | Self::Unclear | Self::Lost { .. } | Self::Down)
    }
}

impl Breaker {
    pub(crate) fn state(&self) -> BreakerState {
        match (self.opened_at, self.is_half_open) {
            (None, _) => BreakerState::Closed,
            (Some(_), false) => BreakerState::Open,
            (Some(_), true) => BreakerState::HalfOpen,
        }
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.opened_at.is_none()
    }

    /// Reports whether the breaker is open or has counted failures.
    pub(crate) fn is_suspect(&self) -> bool {
        self.failures > 0 || !self.is_closed()
    }

    /// Returns how long the breaker has been open; zero if it is closed.
    pub(crate) fn outage_duration(&self, now: Instant) -> Duration {
        self.opened_at.map_or(Duration::ZERO, |opened| now.saturating_duration_since(opened))
    }

    fn next_open_time(&self, config: &BreakerConfig) -> Duration {
        self.open_time.saturating_mul(2).max(config.open_min).min(config.open_max)
    }

    /// Begins a test of the node if one has been due for `delay`, and returns whether it has.
    pub(crate) fn try_begin_test(&mut self, delay: Duration, now: Instant, config: &BreakerConfig) -> bool {
        let is_due = self.next_test_at.is_some_and(|due| saturating_add(due, delay) <= now);
        if is_due {
            self.is_half_open = !self.is_closed();
            let pause = config.probe_timeout.saturating_add(self.next_open_time(config));
            self.next_test_at = self.is_half_open.then(|| saturating_add(now, pause));
        }
        is_due
    }

    /// Records how a call ended.
    pub(crate) fn record(&mut self, mut health: Health, now: Instant, config: &BreakerConfig) {
        if let Health::Lost { call_started_at } = health {
            if self.last_loss_at >= Some(call_started_at) {
                health = Health::Unknown;
            } else {
                self.last_loss_at = Some(now);
            }
        }
        match health {
            // A call that was sent before the breaker opened also shows that the node is alive.
            Health::Good => *self = Self { last_loss_at: self.last_loss_at, ..Self::default() },
            Health::Unknown => {}
            Health::Unclear if self.is_closed() => {
                self.failures = self.failures.saturating_add(1);
                if self.failures.is_multiple_of(config.failures.max(1)) {
                    self.next_test_at = Some(now);
                }
            }
            Health::Bad | Health::Unclear | Health::Lost { .. } | Health::Down => {
                self.failures = self.failures.saturating_add(1);
                let opens = match self.state() {
                    BreakerState::Closed => health == Health::Down || self.failures >= config.failures.max(1),
                    BreakerState::HalfOpen => true,
                    // Calls that were sent before the breaker opened do not extend the outage.
                    BreakerState::Open => false,
                };
                if opens {
                    self.open_time = self.next_open_time(config);
                    self.next_test_at = Some(saturating_add(now, self.open_time));
                    self.opened_at.get_or_insert(now);
                    self.is_half_open = false;
                }
                let is_outage = |opened| now.saturating_duration_since(opened) >= config.open_min;
                self.is_outage |= self.opened_at.is_some_and(is_outage);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a breaker that has just opened, its settings, and the time.
    fn open_breaker(config: BreakerConfig) -> (Breaker, BreakerConfig, Instant) {
        let (mut breaker, now) = (Breaker::default(), Instant::now());
        breaker.record(Health::Down, now, &config);
        (breaker, config, now)
    }

    #[test]
    fn failures_open_and_a_probe_closes_the_breaker() {
        let (config, start) = (BreakerConfig::new().failures(2), Instant::now());
        let mut breaker = Breaker::default();
        for health in [Health::Bad, Health::Good, Health::Bad] {
            breaker.record(health, start, &config);
            assert!(breaker.is_closed());
        }
        breaker.record(Health::Bad, start, &config);
        assert_eq!(breaker.state(), BreakerState::Open);
        assert!(!breaker.try_begin_test(Duration::ZERO, start + config.open_min / 2, &config));
        let later = start + config.open_min;
        assert!(breaker.try_begin_test(Duration::ZERO, later, &config));
        assert!(!breaker.try_begin_test(Duration::ZERO, later, &config), "one probe at a time");
        breaker.record(Health::Good, later, &config);
        assert!(breaker.is_closed());
    }

    #[test]
    fn open_time_doubles_up_to_the_maximum() {
        let (mut breaker, config, mut now) = open_breaker(BreakerConfig::new());
        for expected in [200, 400, 800, 1000, 1000] {
            assert!(
                !breaker.try_begin_test(Duration::ZERO, now + Duration::from_millis(expected - 1), &config),
                "{expected}"
            );
            now += Duration::from_millis(expected);
            assert!(breaker.try_begin_test(Duration::ZERO, now, &config), "{expected}");
            breaker.record(Health::Bad, now, &config);
        }
    }

    #[test]
    fn the_calls_of_a_lost_connection_count_as_one_failure() {
        let (config, start) = (BreakerConfig::new().failures(2), Instant::now());
        let mut breaker = Breaker::default();
        for connection in 0..2 {
            assert!(breaker.is_closed(), "after {connection} connections");
            let lost = Health::Lost { call_started_at: start + connection * config.open_min };
            for _ in 0..8 {
                breaker.record(lost, start + connection * config.open_min + Duration::from_millis(1), &config);
            }
        }
        assert!(!breaker.is_closed());
    }

    #[test]
    fn failures_that_another_node_may_have_caused_make_a_probe_due() {
        for (probe, expected) in [(Health::Good, BreakerState::Closed), (Health::Bad, BreakerState::Open)] {
            let (config, now) = (BreakerConfig::new().failures(2), Instant::now());
            let mut breaker = Breaker::default();
            for is_due in [false, true, false] {
                breaker.record(Health::Unclear, now, &config);
                assert_eq!(
                    (breaker.try_begin_test(Duration::ZERO, now, &config), breaker.state()),
                    (is_due, BreakerState::Closed)
                );
            }
            breaker.record(probe, now, &config);
            assert_eq!(breaker.state(), expected);
        }
    }

    #[test]
    fn a_test_that_never_ends_only_delays_the_next_one() {
        let (mut breaker, config, start) = open_breaker(BreakerConfig::new());
        let mut now = start + config.open_min;
        for _ in 0..3 {
            assert!(breaker.try_begin_test(Duration::ZERO, now, &config));
            assert!(!breaker.try_begin_test(Duration::ZERO, now + config.probe_timeout, &config));
            // The caller may have dropped a trial call, so the open time does not double.
            now += config.probe_timeout + 2 * config.open_min;
        }
    }

    #[test]
    fn a_test_with_a_delay_leaves_room_for_one_without() {
        let (mut breaker, config, start) = open_breaker(BreakerConfig::new());
        let (due, delay) = (start + config.open_min, config.open_max);
        assert!(!breaker.try_begin_test(delay, due + delay / 2, &config));
        assert!(breaker.try_begin_test(delay, due + delay, &config));
        let (mut endless, config, now) =
            open_breaker(BreakerConfig::new().open_min(Duration::MAX).open_max(Duration::MAX));
        assert!(!endless.try_begin_test(Duration::MAX, now, &config));
    }
}

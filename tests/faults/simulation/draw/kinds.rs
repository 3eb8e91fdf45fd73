//! [`Kind`]: typical situations of a program, such as an outage or a slow cluster, and how a random scenario is
//! generated for each of them.
//!
//! These kinds exist because a completely random scenario rarely has the load or the duration that such a situation
//! needs.

use std::time::Duration;

use super::{BULKS, Draft, KEY_STATES, Pick};
use crate::data::MAX_CALLERS;
use crate::method::{Effect, Keys, Method};
use crate::scenario::{Action, Change, Fault, Job, KeyState, LARGE, Lifetime, Listing, Route, Start, Timeout};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Kind {
    /// Any methods meet any faults.
    Mixed,
    /// Nothing fails, and each method has to do all that it promises.
    Healthy,
    /// All nodes are healthy, but slow or far away.
    SlowCluster,
    /// Bulks and queries run while no node is up.
    Outage,
    /// A node fails in the middle of bulks and queries.
    InterruptedBulk,
    /// Keys that are not found are read again beside a frozen or isolated member, or during an overload.
    MissingKeys,
    /// Calls need the replica at a frozen or isolated member, because of their quorums or `n_val`.
    SilentReplica,
    /// Callers drop their futures again and again.
    Cancellations,
    /// The list has a node of another cluster, or nodes start or are added.
    Membership,
    /// A single value takes much of the timeout to pass its link, or more.
    LargeValues,
    /// Bulks and queries share slow links.
    SlowLinks,
    /// One node fails again and again under a steady load.
    SteadyLoad,
    /// Several callers update the same objects.
    Contention,
    /// Requests crash the connections that other calls share.
    Crashes,
    /// Nodes join, leave, come back empty, or come back as a build without ids.
    Life,
    /// Each new connection takes much of the timeout, or more.
    SlowLogins,
    /// The client starts while most or all listed members fail, perhaps beside a node that is no member.
    FewSurvivors,
}

impl Kind {
    /// Returns the kinds in turn, so that each 480 seeds have all of them.
    pub(super) fn of_seed(seed: u64) -> Self {
        use Kind::{
            Cancellations, Contention, Crashes, Healthy, InterruptedBulk, LargeValues, Membership, MissingKeys, Mixed,
            Outage, SilentReplica, SlowCluster, SlowLinks, SteadyLoad,
        };
        #[rustfmt::skip]
        const OF_CALLS: [Kind; 20] = [
            Mixed, Healthy, SlowCluster, Outage, InterruptedBulk, Mixed, MissingKeys, SilentReplica, Membership, Contention,
            Mixed, Cancellations, LargeValues, SlowLinks, SteadyLoad, Mixed, Crashes, Membership, SteadyLoad, Contention,
        ];
        const OF_OPERATORS: [Kind; 5] = [Kind::Life, Kind::Life, Kind::Life, Kind::SlowLogins, Kind::FewSurvivors];
        match usize::try_from(seed % 480).expect("it is small") {
            number @ ..400 => OF_CALLS[number % OF_CALLS.len()],
            number => OF_OPERATORS[number % OF_OPERATORS.len()],
        }
    }
}

/// Returns the methods that are called for each key, and do not crash.
fn single_key_methods() -> Vec<Method> {
    let is_suitable = |method: &Method| method.keys() == Keys::One && method.effect() != Effect::Crash;
    Method::ALL.iter().copied().filter(is_suitable).collect()
}

impl Draft {
    pub(super) fn draw(&mut self, kind: Kind) {
        match kind {
            Kind::Mixed => self.draw_mixed(),
            Kind::Healthy => self.draw_healthy(),
            Kind::SlowCluster => self.draw_slow_cluster(),
            Kind::Outage => self.draw_outage(),
            Kind::InterruptedBulk => self.draw_interrupted_bulk(),
            Kind::MissingKeys => self.draw_missing_keys(),
            Kind::SilentReplica => self.draw_silent_replica(),
            Kind::Cancellations => self.draw_cancellations(),
            Kind::Membership => self.draw_membership(),
            Kind::LargeValues => self.draw_large_values(),
            Kind::SlowLinks => self.draw_slow_links(),
            Kind::SteadyLoad => self.draw_steady_load(),
            Kind::Contention => self.draw_contention(),
            Kind::Crashes => self.draw_crashes(),
            Kind::Life => self.draw_life(),
            Kind::SlowLogins => self.draw_slow_logins(),
            Kind::FewSurvivors => self.draw_few_survivors(),
        }
    }

    fn draw_healthy(&mut self) {
        for _ in 0..20 {
            let job = self.varied_job(Method::ALL, &KEY_STATES);
            self.start(Job { size: 0, ..job });
            self.wait_up_to(&[5, 200]);
        }
    }

    fn draw_slow_cluster(&mut self) {
        let timeout = self.set_timeout(&[200, 1_000, 2_000, 3_000, 5_000]);
        let response_time = timeout * self.rng.pick(&[10, 15, 20, 27, 33, 37, 45]) / 100;
        if self.rng.bool() {
            self.cluster.latency = response_time / 2;
        } else {
            self.cluster.request_time = response_time;
        }
        self.client.pool_max = self.rng.pick(&[16, 16, 64]);
        self.client.lifetime = self.rng.pick(&[Lifetime::WholeRun, Lifetime::OneJob]);
        for _ in 0..self.rng.usize(2..6) {
            let job = self.job(&single_key_methods(), &KEY_STATES);
            self.start(job);
            self.pause += timeout * self.rng.u32(1..4);
        }
        if self.rng.bool() {
            let job = self.job(&BULKS, &[KeyState::Existing, KeyState::Missing]);
            let keys = self.rng.pick(&[40, 40, 100, 200]);
            self.start(Job { keys, ..job });
        }
    }

    fn draw_outage(&mut self) {
        if self.rng.one_in(4) {
            self.client.timeout = Timeout::None;
        } else {
            self.set_timeout(&[300, 1_000, 2_000]);
        }
        self.warm_up();
        let fault = self.rng.pick(&[Fault::Stopped, Fault::Stopped, Fault::Stopped, Fault::Frozen]);
        (0..self.cluster.members).for_each(|node| self.fail(node, fault));
        self.wait_up_to(&[0, 2_000]);
        let job = self.job(&BULKS, &[KeyState::Missing]);
        let (keys, size) = self.rng.pick(&[(40, 0), (200, 0), (20, LARGE)]);
        self.start(Job { keys, size, ..job });
        if self.rng.one_in(3) {
            self.wait_up_to(&[1_000, 5_000]);
            (0..self.cluster.members).for_each(|node| self.recover(node));
        }
        self.is_surveyed = self.rng.one_in(3);
    }

    fn draw_interrupted_bulk(&mut self) {
        self.cluster.latency = self.rng.millis(&[2, 10]);
        if !self.rng.one_in(5) {
            self.set_timeout(&[300, 1_000, 2_000]);
        }
        self.warm_up();
        let reads = [Method::BulkGet, Method::BulkGet, Method::TypedGetMany, Method::QueryStream];
        for methods in
            [&[Method::BulkPut][..], &reads, &[Method::IndexEntries, Method::IndexEntries, Method::QueryPages]]
        {
            let job = self.job(methods, &[KeyState::Existing, KeyState::Existing, KeyState::Missing]);
            self.start(Job { keys: 24, ..job });
        }
        self.pause += self.cluster.latency * self.rng.u32(2..7);
        let faults =
            [Fault::Stopped, Fault::Frozen, Fault::Frozen, Fault::Unreliable, Fault::Slow(Duration::from_secs(3))];
        let (fault, count) = (self.rng.pick(&faults), self.rng.pick(&[1, 1, 2, 5]));
        let nodes = self.rng.choose_multiple(self.client.nodes.clone(), count);
        for node in &nodes {
            self.fail(*node, fault);
        }
        self.wait_up_to(&[500, 3_000, 3_000, 20_000]);
        for node in nodes {
            self.recover(node);
        }
    }

    /// Lets the other members wait for one of them.
    fn silence_member(&mut self) {
        if self.rng.bool() {
            self.warm_up();
        }
        let node = self.rng.usize(..self.cluster.members);
        let fault = self.rng.pick(&[Fault::Frozen, Fault::Frozen, Fault::Frozen, Fault::Isolated]);
        self.fail(node, fault);
    }

    fn draw_missing_keys(&mut self) {
        if !self.rng.one_in(4) {
            self.set_timeout(&[300, 1_000, 2_000, 5_000]);
        }
        if self.rng.one_in(4) {
            (0..self.cluster.members).for_each(|node| self.fail(node, Fault::Overloaded(60)));
            let job =
                self.job(&[Method::TypedGet, Method::CounterFetch, Method::TypedUpdate], &[KeyState::OnOneReplica]);
            return self.start(Job { keys: 20, ..job });
        }
        self.silence_member();
        if self.rng.one_in(3) {
            let job = self.job(&[Method::TypedGetMany], &[KeyState::Missing]);
            let keys = self.rng.pick(&[100, 300]);
            return self.start(Job { keys, ..job });
        }
        for _ in 0..4 {
            let job = self.job(&single_key_methods(), &[KeyState::Missing, KeyState::Missing, KeyState::OnOneReplica]);
            self.start(Job { keys: 2, ..job });
            self.pause += Duration::from_secs(8);
        }
    }

    fn draw_silent_replica(&mut self) {
        if self.rng.one_in(3) {
            self.set_unusual_quorums();
        }
        self.silence_member();
        for _ in 0..self.rng.usize(1..4) {
            let job = self.job(&single_key_methods(), &KEY_STATES);
            let (loops, n_val) = (self.rng.pick(&[1, 4, 8]), self.rng.pick(&[1, 2, 2, 3, 5]));
            self.start(Job { keys: 3 * loops, loops, n_val, ..job });
            self.wait_up_to(&[0, 3_000]);
        }
    }

    fn draw_cancellations(&mut self) {
        self.client.nodes.truncate(self.rng.pick(&[1, 2, 5]));
        self.client.pool_max = self.rng.pick(&[1, 2, 4]);
        self.warm_up();
        // The callers wait either for a frozen replica, or for less than a usual response.
        let (states, cancel_after) = if self.rng.one_in(3) {
            (KeyState::Existing, self.cluster.latency)
        } else {
            let unlisted = (0..self.cluster.members).find(|node| !self.client.nodes.contains(node));
            self.fail(unlisted.unwrap_or(0), Fault::Frozen);
            (KeyState::Missing, self.rng.millis(&[30, 100]))
        };
        let job = self.job(&[Method::TypedGet, Method::TypedUpdateOrCreate, Method::MapGet], &[states]);
        let (keys, loops) = self.rng.pick(&[(60, 4), (200, 12)]);
        self.start(Job { keys, loops, cancel_after: Some(cancel_after), ..job });
        let job = self.job(&[Method::TypedGet], &[KeyState::Existing]);
        self.start(Job { keys: 12, loops: 2, pause: cancel_after, ..job });
    }

    /// Puts the node that is no member at a random place of the client's list.
    pub(super) fn list_outsider(&mut self) {
        self.client.nodes.insert(self.rng.usize(..=self.client.nodes.len()), self.cluster.outsider_node());
    }

    fn draw_membership(&mut self) {
        self.client.lifetime = self.rng.pick(&[Lifetime::WholeRun, Lifetime::OneJob]);
        self.client.listing = self.rng.pick(&[Listing::Addresses, Listing::Addresses, Listing::HostName]);
        self.cluster.has_cluster_ids = !self.rng.one_in(5);
        let mut unlisted: Vec<usize> =
            (0..self.cluster.members).filter(|node| !self.client.nodes.contains(node)).collect();
        if self.cluster.has_cluster_ids {
            if self.rng.one_in(3) {
                unlisted.push(self.cluster.outsider_node());
            } else {
                self.list_outsider();
            }
        }
        let failing = if self.rng.one_in(5) { self.rng.usize(..self.cluster.members) } else { self.listed_node() };
        let restart = [Fault::Stopped, Fault::Starting, Fault::AlmostStarted];
        let faults = self.rng.pick(&[&[][..], &[Fault::Frozen], &[Fault::Stopped], &restart, &restart[1..]]);
        for stage in 0..5 {
            match faults.get(stage) {
                Some(fault) => self.fail(failing, *fault),
                None if stage == 3 && !faults.is_empty() => self.recover(failing),
                None => {}
            }
            if stage > 0
                && let Some(node) = unlisted.pop()
            {
                self.push(Action::AddNode(node));
            }
            let job =
                self.job(&[Method::TypedSaveBlindly, Method::CounterUpdate, Method::TypedGet], &[KeyState::Existing]);
            let pause = self.rng.millis(&[0, 20, 300]);
            self.start(Job { keys: 6, loops: 2, pause, ..job });
            if self.rng.one_in(15) {
                self.wait_up_to(&[3]);
                self.push(Action::Close);
            }
            self.wait_up_to(if faults.get(stage) == Some(&Fault::AlmostStarted) {
                &[300]
            } else {
                &[100, 3_000, 8_000]
            });
        }
        self.is_surveyed = self.rng.one_in(3);
    }

    /// Limits the links, so that a value of this size takes one of these percentages of the timeout.
    fn limit_links(&mut self, size: usize, percentages: &[u32]) {
        let timeout = self.client.timeout.duration().unwrap_or(Duration::from_secs(30));
        let transfer_time = timeout * self.rng.pick(percentages) / 100;
        let limit = size as u128 * 1_000_000 / transfer_time.as_micros();
        self.warm_up();
        self.push(Action::Change(Change::LimitLinks(limit.try_into().expect("it is some megabytes at most"))));
        self.pause += Duration::from_millis(1);
    }

    fn draw_large_values(&mut self) {
        self.set_timeout(&[300, 300, 1_000, 5_000]);
        self.limit_links(4 * LARGE, &[40, 60, 60, 200, 250, 300]);
        for method in [Method::TypedGet, Method::TypedSaveBlindly] {
            let job = self.job(&[method], &[KeyState::Existing]);
            self.start(Job { size: 4 * LARGE, ..job });
            self.pause += Duration::from_secs(20);
        }
    }

    fn draw_slow_links(&mut self) {
        self.client.nodes.truncate(self.rng.pick(&[1, 1, 2, 5]));
        let (size, keys) = self.rng.pick(&[(1_000, 60), (LARGE, 10), (LARGE, 30), (LARGE, 40)]);
        self.limit_links(LARGE, &[1, 3, 10, 30, 40]);
        let job = self.job(&BULKS, &[KeyState::Existing]);
        self.start(Job { keys, size, ..job });
        if self.rng.bool() {
            let job = self.job(&[Method::TypedSaveBlindly], &[KeyState::Missing]);
            self.start(Job { keys: 8, size, ..job });
        }
    }

    fn draw_steady_load(&mut self) {
        self.client.retry_reserve = self.rng.pick(&[2, 5, 100]);
        self.client.nodes.truncate(self.rng.pick(&[2, 5]));
        self.client.timeout = self.rng.pick(&[Timeout::None, self.client.timeout, self.client.timeout]);
        for methods in [&[Method::TypedGet, Method::CounterFetch][..], &single_key_methods()] {
            let job = self.job(methods, &[KeyState::Existing, KeyState::Existing, KeyState::OnOneReplica]);
            let loops = self.rng.pick(&[1, 2, 4]);
            self.start(Job {
                keys: 32,
                loops,
                pause: Duration::from_millis(400) * u32::try_from(loops).unwrap(),
                ..job
            });
        }
        let overloaded = [Fault::Overloaded(60), Fault::Overloaded(100)];
        let others = [Fault::Stopped, Fault::Stopped, Fault::Frozen, Fault::Starting, Fault::CutOff, Fault::Isolated];
        let (node, faults) = (self.listed_node(), [&overloaded[..], &overloaded, &others].concat());
        for is_last in [false, false, true] {
            self.wait_up_to(&[3_000]);
            let fault = self.rng.pick(&faults);
            self.fail(node, fault);
            if !is_last {
                self.wait_up_to(&[3_000]);
                self.recover(node);
            }
        }
        self.is_surveyed = self.rng.bool();
    }

    fn draw_contention(&mut self) {
        let timeout = self.set_timeout(&[300, 1_000, 5_000]);
        if !self.rng.one_in(3) {
            self.cluster.latency = timeout / self.rng.u32(10..30);
        }
        self.warm_up();
        let methods = [Method::TypedUpdate, Method::TypedUpdateOrCreate, Method::ObjectsUpdate, Method::MapEdit];
        for _ in 0..2 {
            let job = self.job(&methods, &[KeyState::Existing, KeyState::Existing, KeyState::Deleted]);
            let callers = self.rng.pick(&[2, MAX_CALLERS, MAX_CALLERS]);
            self.start(Job { callers, ..job });
            self.pause += 2 * timeout;
        }
    }

    fn draw_slow_logins(&mut self) {
        let timeout = self.set_timeout(&[300, 1_000]);
        self.cluster.login_time = timeout * self.rng.pick(&[30, 120, 120, 200]) / 100;
        if self.client.timeout == Timeout::Option(timeout) {
            // `connect` waits beyond its timeout only for the logins of the built-in connectors.
            self.client.start = Start::Lazy;
        }
        let (node, fault) = (self.listed_node(), self.rng.pick(&[None, Some(Fault::Stopped), Some(Fault::Frozen)]));
        for stage in 0..6 {
            match (stage, fault) {
                (2, Some(fault)) => self.fail(node, fault),
                (4, Some(_)) => self.recover(node),
                _ => {}
            }
            self.start_some_calls();
            self.wait_up_to(&[3_000, 8_000]);
        }
        self.is_surveyed = true;
    }

    fn draw_few_survivors(&mut self) {
        let members = self.client.nodes.clone();
        let fault = self.rng.pick(&[Fault::Stopped, Fault::Stopped, Fault::Starting, Fault::Frozen]);
        let survivors = self.rng.usize(..=1);
        for node in self.rng.choose_multiple(members.iter().copied(), members.len() - survivors) {
            self.fail(node, fault);
        }
        if self.rng.bool() {
            self.list_outsider();
        }
        for _ in 0..4 {
            self.wait_up_to(&[100, 8_000]);
            self.start_some_calls();
        }
        self.is_surveyed = true;
    }

    fn draw_crashes(&mut self) {
        self.client.route =
            self.rng.pick(&[Route::Direct, Route::Forwarder, Route::OpenForwarder, Route::OpenForwarder]);
        // Calls are pipelined only if they have no connections of their own, and if the node responds at once.
        self.client.pool_max = self.rng.pick(&[1, 1, 2]);
        self.cluster.latency = self.rng.millis(&[0, 0, 1]);
        self.warm_up();
        let job = self.job(&[Method::CounterUpdate, Method::TypedSaveBlindly], &[KeyState::Existing]);
        self.start(Job { keys: 56, loops: 8, ..job });
        self.wait_up_to(&[0, 5]);
        let job = self.job(&[Method::StoreWithInvalidClock], &[KeyState::Missing]);
        let pause = self.rng.millis(&[0, 3]);
        self.start(Job { keys: 4, pause, ..job });
    }
}

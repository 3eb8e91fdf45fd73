//! Generates the random [`Scenario`] that belongs to a seed. These files call that *drawing* a scenario.
//!
//! Each scenario begins with an ordinary cluster and client, and without steps. The code for its [`Kind`] then changes
//! this setup, and adds jobs and faults. This file has the helpers that all kinds use.

mod kinds;
mod life;
mod mixed;

use std::time::Duration;

use fastrand::Rng;
use riak_client::{Quorum, Quorums};

pub(crate) use self::kinds::Kind;
use crate::data::MAX_CALLERS;
use crate::method::{Keys, Method, Stores};
use crate::scenario::{
    Action, Change, ClientSetup, ClusterSetup, Fault, Job, KeyState, LARGE, Lifetime, Listing, Outsider, Route,
    Scenario, Start, Step, Timeout,
};

/// The states of keys, each as often as it is likely.
const KEY_STATES: [KeyState; 9] = {
    use KeyState::{Deleted, Existing, Missing, OnOneReplica, WithSibling};
    [Existing, Existing, Existing, WithSibling, OnOneReplica, OnOneReplica, Missing, Missing, Deleted]
};

/// The methods that make the most calls at once.
const BULKS: [Method; 5] =
    [Method::BulkPut, Method::BulkPut, Method::BulkGet, Method::TypedGetMany, Method::QueryStream];

pub(crate) fn scenario(seed: u64) -> Scenario {
    let mut rng = Rng::with_seed(seed);
    let kind = Kind::of_seed(seed);
    let cluster = ordinary_cluster(&mut rng);
    let client = ordinary_client(&mut rng, cluster.members);
    let mut draft = Draft { rng, cluster, client, steps: Vec::new(), pause: Duration::ZERO, is_surveyed: false };
    draft.draw(kind);
    let Draft { cluster, client, steps, is_surveyed, .. } = draft;
    Scenario { seed, kind, cluster, client, steps, is_surveyed }
}

/// Random choices.
trait Pick {
    /// Returns one of the values. A value that is listed twice is twice as likely.
    fn pick<T: Copy>(&mut self, values: &[T]) -> T;

    fn millis(&mut self, values: &[u64]) -> Duration {
        Duration::from_millis(self.pick(values))
    }

    fn one_in(&mut self, cases: u32) -> bool;
}

impl Pick for Rng {
    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.usize(..values.len())]
    }

    fn one_in(&mut self, cases: u32) -> bool {
        self.u32(..cases) == 0
    }
}

fn ordinary_cluster(rng: &mut Rng) -> ClusterSetup {
    let latency = rng.millis(&[0, 1, 1, 2, 10]);
    ClusterSetup {
        members: rng.pick(&[3, 4, 5, 5]),
        latency,
        request_time: Duration::ZERO,
        login_time: Duration::ZERO,
        handoff_delay: rng.millis(&[0, 5_000]),
        condition_gap: rng.pick(&[Duration::ZERO, latency]),
        has_cluster_ids: !rng.one_in(8),
        permits_preflists: !rng.one_in(4),
        reports_members: true,
        outsider: rng.pick(&[Outsider::Empty, Outsider::Empty, Outsider::Foreign]),
    }
}

fn ordinary_client(rng: &mut Rng, members: usize) -> ClientSetup {
    let mut nodes: Vec<usize> = (0..members).collect();
    rng.shuffle(&mut nodes);
    nodes.truncate(rng.pick(&[2, 3, 5, 5, 5]));
    let timeout = rng.millis(&[100, 300, 1_000, 2_000, 5_000, 30_000]);
    ClientSetup {
        start: rng.pick(&[Start::Connect, Start::Connect, Start::Lazy, Start::Lazy, Start::Build]),
        lifetime: Lifetime::WholeRun,
        route: Route::Direct,
        nodes,
        listing: Listing::Addresses,
        timeout: rng.pick(&[Timeout::None, Timeout::Option(timeout), Timeout::AllCalls(timeout)]),
        pool_max: rng.pick(&[1, 2, 16, 16, 16]),
        attempts: rng.pick(&[2, 3, 3, 3]),
        retry_reserve: 100,
        quorums: Quorums::new(),
    }
}

/// A scenario while it is drawn.
struct Draft {
    rng: Rng,
    cluster: ClusterSetup,
    client: ClientSetup,
    steps: Vec<Step>,
    /// The time before the next step.
    pause: Duration,
    is_surveyed: bool,
}

impl Draft {
    fn push(&mut self, action: Action) {
        self.steps.push(Step { after: std::mem::take(&mut self.pause), action });
    }

    fn start(&mut self, job: Job) {
        self.push(Action::Start(job.made_valid()));
    }

    fn fail(&mut self, node: usize, fault: Fault) {
        self.push(Action::Change(Change::Fail(node, fault)));
    }

    fn recover(&mut self, node: usize) {
        self.push(Action::Change(Change::Recover(node)));
    }

    /// Delays the next step by a random time of up to one of these numbers of milliseconds.
    fn wait_up_to(&mut self, limits: &[u64]) {
        let limit = self.rng.pick(limits);
        self.pause += Duration::from_millis(self.rng.u64(..=limit));
    }

    /// Gives the client one of these timeouts, in milliseconds, and returns it.
    fn set_timeout(&mut self, values: &[u64]) -> Duration {
        let timeout = self.rng.millis(values);
        self.client.timeout = self.rng.pick(&[Timeout::Option(timeout), Timeout::AllCalls(timeout)]);
        timeout
    }

    fn set_unusual_quorums(&mut self) {
        let (majority, all, unset) = (Quorum::QUORUM, Quorum::ALL, Quorums::new());
        let quorums = [unset.pr(majority).pw(majority), unset.r(Quorum::ONE), unset.w(all), unset.r(all).w(all)];
        self.client.quorums = self.rng.pick(&quorums);
    }

    fn listed_node(&mut self) -> usize {
        self.rng.pick(&self.client.nodes)
    }

    /// Lets the client start and learn about its nodes before the next step.
    fn warm_up(&mut self) {
        let job = self.job(&[Method::TypedGet], &[KeyState::Existing]);
        self.start(Job { keys: 4, ..job });
        self.pause += Duration::from_secs(2);
    }

    /// Starts a few writes or reads of existing objects, or a query.
    fn start_some_calls(&mut self) {
        use Method::{CounterUpdate, QueryKeys, TypedGet, TypedListKeys, TypedSaveBlindly};
        let methods = [TypedSaveBlindly, TypedSaveBlindly, CounterUpdate, TypedGet, TypedListKeys, QueryKeys];
        let (job, pause) = (self.job(&methods, &[KeyState::Existing]), self.rng.millis(&[0, 20, 300]));
        self.start(Job { keys: 6, pause, ..job });
    }

    /// Returns a job with one of these methods and states: a single call, with small values and Riak's default `n_val`.
    fn job(&mut self, methods: &[Method], states: &[KeyState]) -> Job {
        let method = self.rng.pick(methods);
        Job {
            id: self.steps.len(),
            method,
            callers: 1,
            keys: if method.keys() == Keys::Many { self.rng.pick(&[2, 3, 10, 10, 30]) } else { 1 },
            loops: 1,
            pause: Duration::ZERO,
            before: self.rng.pick(states),
            size: 0,
            n_val: 3,
            has_siblings: !self.rng.one_in(3),
            cancel_after: None,
        }
    }

    /// Returns such a job in which anything may vary.
    fn varied_job(&mut self, methods: &[Method], states: &[KeyState]) -> Job {
        let job = self.job(methods, states);
        let callers = self.rng.pick(&[1, 1, 1, 2, MAX_CALLERS]);
        Job {
            callers,
            size: if callers == 1 && self.rng.one_in(4) { LARGE } else { 0 },
            n_val: self.rng.pick(&[1, 2, 3, 3, 3, 3, 3, 5]),
            cancel_after: self.rng.one_in(12).then(|| self.rng.millis(&[0, 1, 3, 30, 1_000])),
            ..job
        }
    }
}

impl Job {
    /// Replaces what makes no sense for the job's method, or what the rules could not judge.
    fn made_valid(mut self) -> Self {
        let (method, effect) = (self.method, self.method.effect());
        if method.stores() != Stores::Objects {
            (self.size, self.n_val, self.has_siblings) = (0, 3, true);
        }
        if method.keys() == Keys::Many || effect.deletes() || method == Method::StoreWithInvalidClock {
            self.callers = 1;
        }
        let returns_siblings = matches!(method, Method::TypedFetch | Method::ObjectsFetch | Method::BulkGet);
        self.has_siblings |= method.needs_siblings();
        let merges = method.stores() == Stores::Objects && self.has_siblings && !returns_siblings;
        self.before = match (method, self.before) {
            (_, KeyState::WithSibling) if !merges => KeyState::Existing,
            // These take the clock of a read.
            (Method::ObjectsStore | Method::ObjectsDelete, KeyState::Missing | KeyState::Deleted) => KeyState::Existing,
            // A listing has the keys of tombstones, too.
            (Method::TypedListKeys, KeyState::Deleted) | (Method::StoreWithInvalidClock, _) => KeyState::Missing,
            (_, state) => state,
        };
        self
    }
}

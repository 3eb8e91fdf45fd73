//! Draws the [`Scenario`] of a seed.
//!
//! Each scenario uses only some of the methods, states of keys and faults, so that these meet each other often (swarm testing).

use std::time::Duration;

use fastrand::Rng;
use riak_client::{Quorum, Quorums};

use crate::data::MAX_CALLERS;
use crate::method::{Keys, Method, Stores};
use crate::scenario::{
    Action, Change, ClientSetup, ClusterSetup, Fault, Job, KeyState, Lifetime, Route, Scenario, Size, Start, Step,
    Timeout,
};

pub(crate) fn scenario(seed: u64) -> Scenario {
    let rng = &mut Rng::with_seed(seed);
    let cluster = ClusterSetup {
        members: pick(rng, &[1, 3, 4, 5, 5]),
        latency: millis(rng, &[0, 1, 1, 2, 10]),
        handoff_delay: millis(rng, &[0, 5_000]),
    };
    let client = client(rng, &cluster);
    let steps = steps(rng, &cluster, &client);
    Scenario { seed, cluster, client, steps }
}

/// Returns one of the values. A value that is listed twice is twice as likely.
fn pick<T: Copy>(rng: &mut Rng, values: &[T]) -> T {
    values[rng.usize(..values.len())]
}

fn millis(rng: &mut Rng, values: &[u64]) -> Duration {
    Duration::from_millis(pick(rng, values))
}

fn one_in(rng: &mut Rng, cases: u32) -> bool {
    rng.u32(..cases) == 0
}

fn client(rng: &mut Rng, cluster: &ClusterSetup) -> ClientSetup {
    let mut nodes: Vec<usize> = (0..cluster.members).collect();
    rng.shuffle(&mut nodes);
    nodes.truncate(pick(rng, &[1, 2, 5, 5, 5]));
    if nodes.len() >= 3 && one_in(rng, 4) {
        nodes.insert(rng.usize(..=nodes.len()), cluster.empty_node());
    }
    let timeout = millis(rng, &[100, 300, 1_000, 2_000, 5_000, 30_000]);
    let (majority, all, unset) = (Quorum::QUORUM, Quorum::ALL, Quorums::new());
    let quorums = [unset.pr(majority).pw(majority), unset.r(Quorum::ONE), unset.w(all), unset.r(all).w(all)];
    ClientSetup {
        start: pick(rng, &[Start::Connect, Start::Lazy]),
        lifetime: if one_in(rng, 4) { Lifetime::OneJob } else { Lifetime::WholeRun },
        route: if one_in(rng, 5) { Route::Forwarder } else { Route::Direct },
        nodes,
        timeout: pick(rng, &[Timeout::None, Timeout::Option(timeout), Timeout::AllCalls(timeout)]),
        pool_max: pick(rng, &[1, 2, 16, 16]),
        quorums: if one_in(rng, 4) { pick(rng, &quorums) } else { unset },
    }
}

/// The kinds of trouble that a scenario can have.
#[derive(Clone, Copy)]
enum Trouble {
    Stopped,
    Frozen,
    Slow,
    Overloaded,
    CutOff,
    Unreliable,
    SlowLinks,
    Crashes,
}

fn steps(rng: &mut Rng, cluster: &ClusterSetup, client: &ClientSetup) -> Vec<Step> {
    use Trouble::{Crashes, CutOff, Frozen, Overloaded, Slow, SlowLinks, Stopped, Unreliable};
    let all = [Stopped, Stopped, Frozen, Frozen, Slow, Overloaded, CutOff, Unreliable, SlowLinks, Crashes];
    let troubles: Vec<_> = (0..rng.usize(1..=3)).map(|_| pick(rng, &all)).collect();
    let mut methods: Vec<_> = (0..rng.usize(1..=5)).map(|_| pick(rng, Method::ALL)).collect();
    if one_in(rng, 5) {
        // These make the most calls at once.
        methods.push(pick(rng, &[Method::BulkPut, Method::BulkGet, Method::TypedGetMany, Method::QueryStream]));
    }
    let all = [
        KeyState::Existing,
        KeyState::Existing,
        KeyState::OnOneReplica,
        KeyState::Missing,
        KeyState::OnOneReplica,
        KeyState::Missing,
        KeyState::Deleted,
    ];
    let states: Vec<_> = (0..rng.usize(1..=3)).map(|_| pick(rng, &all)).collect();
    let nodes = cluster.members + usize::from(client.nodes.contains(&cluster.empty_node()));
    let longest_pause = pick(rng, &[5, 50, 500, 5_000, 20_000]);
    let (mut steps, mut recoveries, length) = (Vec::new(), Vec::new(), rng.usize(3..30));
    while steps.len() < length {
        let id = steps.len();
        let actions = if id > 0 && !one_in(rng, 4) {
            let (method, state) = (pick(rng, &methods), pick(rng, &states));
            vec![Action::Start(job(rng, id, method, state))]
        } else if rng.usize(..4) < recoveries.len() {
            vec![Action::Change(recoveries.swap_remove(rng.usize(..recoveries.len())))]
        } else {
            let trouble = pick(rng, &troubles);
            trouble_actions(rng, id, trouble, nodes)
        };
        // Most steps follow each other closely, so that faults begin and end in the middle of calls.
        let pause = pick(rng, &[0, 5, longest_pause]);
        let mut after = Duration::from_millis(rng.u64(..=pause));
        for action in actions {
            match action {
                Action::Change(Change::Fail(node, _)) => recoveries.push(Change::Recover(node)),
                Action::Change(Change::LimitLinks(_)) => recoveries.push(Change::RestoreLinks),
                _ => {}
            }
            steps.push(Step { after: std::mem::take(&mut after), action });
        }
    }
    if one_in(rng, 200) {
        // Long enough for connections to expire.
        let step = rng.usize(..steps.len());
        steps[step].after = Duration::from_secs(rng.u64(300..4_500));
    }
    steps
}

fn trouble_actions(rng: &mut Rng, id: usize, trouble: Trouble, nodes: usize) -> Vec<Action> {
    let fault = match trouble {
        Trouble::Stopped => Fault::Stopped,
        Trouble::Frozen => Fault::Frozen,
        Trouble::Slow => Fault::Slow(millis(rng, &[20, 300, 3_000])),
        Trouble::Overloaded => Fault::Overloaded(pick(rng, &[20, 60, 60, 100])),
        Trouble::CutOff => Fault::CutOff,
        Trouble::Unreliable => Fault::Unreliable,
        Trouble::SlowLinks => {
            let large = Size::LARGE as u64;
            return vec![Action::Change(Change::LimitLinks(pick(rng, &[large / 2, 5 * large, 50 * large])))];
        }
        Trouble::Crashes => return vec![Action::Start(job(rng, id, Method::StoreWithInvalidClock, KeyState::Missing))],
    };
    let count = match fault {
        // Overload often hits a whole cluster.
        Fault::Overloaded(_) => pick(rng, &[1, 2, nodes, nodes]),
        _ => pick(rng, &[1, 1, 2]),
    };
    rng.choose_multiple(0..nodes, count).into_iter().map(|node| Action::Change(Change::Fail(node, fault))).collect()
}

fn job(rng: &mut Rng, id: usize, method: Method, state: KeyState) -> Job {
    let before = match (method, state) {
        // These take the clock of a read.
        (Method::ObjectsStore | Method::ObjectsDelete, KeyState::Missing | KeyState::Deleted) => KeyState::Existing,
        // A listing has the keys of tombstones, too.
        (Method::TypedListKeys, KeyState::Deleted) => KeyState::Missing,
        _ => state,
    };
    let (callers, keys) = match method.keys() {
        Keys::One if method.effect().deletes() || method == Method::StoreWithInvalidClock => (1, 1),
        Keys::One => (pick(rng, &[1, 1, 1, 2, MAX_CALLERS]), 1),
        Keys::Many => (1, pick(rng, &[2, 3, 3, 10, 10, 70])),
    };
    let is_object = method.stores() == Stores::Objects;
    Job {
        id,
        method,
        callers,
        keys,
        before,
        size: if is_object && callers == 1 && one_in(rng, 3) { Size::Large } else { Size::Small },
        has_siblings: !is_object || !one_in(rng, 3),
        cancel_after: one_in(rng, 12).then(|| millis(rng, &[0, 1, 3, 30, 1_000])),
    }
}

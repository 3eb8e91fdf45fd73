//! Shortens a failing [`Scenario`], so that the cause is easier to find. It tries one simplification after the other,
//! and keeps each one with which the scenario still fails.

use std::time::Duration;

use riak_client::Quorums;

use crate::scenario::{Action, Job, Lifetime, Listing, Route, Scenario, Start};

/// Returns a scenario that `fails`, and in which no single simplification keeps it failing.
pub(crate) fn shortest(mut scenario: Scenario, fails: impl Fn(&Scenario) -> bool) -> Scenario {
    // The position stays after a success, because the simplifications before it have just been tried.
    let (mut position, mut has_shrunk) = (0, false);
    loop {
        match simplifications(&scenario).into_iter().nth(position) {
            Some(simpler) if fails(&simpler) => (scenario, has_shrunk) = (simpler, true),
            Some(_) => position += 1,
            None if has_shrunk => (position, has_shrunk) = (0, false),
            None => return scenario,
        }
    }
}

/// Returns the scenarios that are simpler in one respect, those with fewer steps first.
fn simplifications(scenario: &Scenario) -> Vec<Scenario> {
    let mut all = Vec::new();
    let mut add = |simplify: &dyn Fn(&mut Scenario)| {
        let mut simpler = scenario.clone();
        simplify(&mut simpler);
        if simpler != *scenario {
            all.push(simpler);
        }
    };
    let steps = scenario.steps.len();
    add(&|scenario| scenario.steps.truncate(steps / 2));
    for index in (0..steps).rev() {
        add(&|scenario| remove_step(scenario, index));
    }
    for index in 0..steps {
        add(&|scenario| scenario.steps[index].after = Duration::ZERO);
        for simplify in JOB_SIMPLIFICATIONS {
            add(&|scenario| {
                if let Action::Start(job) = &mut scenario.steps[index].action {
                    simplify(job);
                }
            });
        }
    }
    add(&|scenario| scenario.is_surveyed = false);
    add(&|scenario| scenario.client.listing = Listing::Addresses);
    add(&|scenario| (scenario.client.attempts, scenario.client.retry_reserve) = (3, 100));
    add(&|scenario| (scenario.cluster.has_cluster_ids, scenario.cluster.permits_preflists) = (true, true));
    add(&|scenario| (scenario.cluster.reports_members, scenario.cluster.login_time) = (true, Duration::ZERO));
    add(&|scenario| scenario.client.route = Route::Direct);
    add(&|scenario| scenario.client.lifetime = Lifetime::WholeRun);
    add(&|scenario| scenario.client.start = Start::Connect);
    add(&|scenario| scenario.client.quorums = Quorums::new());
    add(&|scenario| scenario.client.pool_max = 16);
    add(&|scenario| scenario.client.nodes.retain(|node| *node != scenario.cluster.outsider_node()));
    add(&|scenario| scenario.cluster.handoff_delay = Duration::ZERO);
    all
}

const JOB_SIMPLIFICATIONS: [fn(&mut Job); 8] = [
    |job| job.cancel_after = None,
    |job| job.callers = job.callers.div_ceil(2),
    |job| job.keys = job.keys.div_ceil(2),
    |job| job.loops = job.loops.div_ceil(2),
    |job| job.pause = Duration::ZERO,
    |job| job.size = 0,
    |job| job.n_val = 3,
    |job| job.has_siblings = true,
];

/// Removes a step. The later steps keep their times.
fn remove_step(scenario: &mut Scenario, index: usize) {
    let removed = scenario.steps.remove(index);
    if let Some(next) = scenario.steps.get_mut(index) {
        next.after += removed.after;
    }
}

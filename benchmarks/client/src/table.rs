//! The table: calls per second, latencies and CPU time of every client in every cell.
//!
//! The clients of a cell take turns in each round, so that a noisy machine slows all of them alike. Each round has
//! another order, and each figure is the median of all rounds.
//!
//! The best round would depend on chance: sometimes the system schedules the processes of a client and the server so
//! that a call needs no wake-up (measured with one call in flight: the best of eight rounds was up to a seventh above
//! the median). Such calls are more likely after the turn of a client that mostly waits, so the order changes.

use std::cmp::Ordering;

use crate::contender::Contender;
use crate::options::Options;
use crate::order::{Load, LoadResult, Order, Report};
use crate::process::Process;

const SERVERS: [&str; 2] = ["instant", "node"];
const CALLS_IN_FLIGHT: [usize; 3] = [1, 16, 256];
const CONNECTION_COUNTS: [usize; 2] = [1, 8];

/// A set of results that are compared with one another.
pub(crate) struct Cell {
    pub(crate) server: &'static str,
    pub(crate) in_flight: usize,
    pub(crate) connections: usize,
    pub(crate) results: Vec<Outcome>,
}

/// The result of a client in a cell: medians over the rounds.
pub(crate) struct Outcome {
    pub(crate) name: &'static str,
    pub(crate) per_second: f64,
    pub(crate) p50: u64,
    pub(crate) p99: u64,
    /// The nanoseconds of CPU time per call.
    pub(crate) cpu: f64,
}

impl Cell {
    pub(crate) fn outcome(&self, name: &str) -> Option<&Outcome> {
        self.results.iter().find(|outcome| outcome.name == name)
    }
}

impl Outcome {
    /// Summarises the rounds of a client, if there are any.
    fn of(name: &'static str, rounds: &[LoadResult]) -> Option<Self> {
        // A round in which no call completed has no latencies.
        let rounds_with_latency: Vec<LoadResult> = rounds.iter().copied().filter(|ran| ran.p50 > 0).collect();
        Some(Self {
            name,
            per_second: median(rounds, LoadResult::per_second, f64::total_cmp)?,
            p50: median(&rounds_with_latency, |ran| ran.p50, u64::cmp).unwrap_or(0),
            p99: median(&rounds_with_latency, |ran| ran.p99, u64::cmp).unwrap_or(0),
            cpu: median(rounds, LoadResult::cpu_per_call, f64::total_cmp)?,
        })
    }
}

/// Returns the median of a figure. For an even number of values, this is the lower of the two middle values.
pub(crate) fn median<F: Copy>(
    rounds: &[LoadResult],
    figure: fn(&LoadResult) -> F,
    order: fn(&F, &F) -> Ordering,
) -> Option<F> {
    let mut values: Vec<F> = rounds.iter().map(figure).collect();
    values.sort_unstable_by(order);
    values.get(values.len().checked_sub(1)? / 2).copied()
}

/// Returns the median of the values. For an even number of values, this is the lower of the two middle values.
pub(crate) fn median_of(mut values: Vec<f64>) -> f64 {
    values.sort_unstable_by(f64::total_cmp);
    values.get(values.len().saturating_sub(1) / 2).copied().unwrap_or(f64::NAN)
}

/// Measures every wanted cell, and passes each to `done`.
pub(crate) fn measure(options: &Options, mut done: impl FnMut(&Cell)) -> Result<Vec<Cell>, String> {
    let mut contenders = Contender::start_all(options);
    let mut cells = Vec::new();
    for server in SERVERS.into_iter().filter(|name| options.wants_server(name)) {
        let (_server, address) = Process::start_server(server, None)?;
        for in_flight in CALLS_IN_FLIGHT.into_iter().filter(|calls| options.wants_in_flight(*calls)) {
            // Clients that make one call at a time on each connection are at their best with one connection per call.
            // Only peers run in that cell.
            let each = (!CONNECTION_COUNTS.contains(&in_flight)).then_some(in_flight);
            for connections in CONNECTION_COUNTS.into_iter().chain(each) {
                let load = Load { server: address, in_flight, connections, time: options.turn };
                let results = run(server, load, options, &mut contenders, Some(connections) == each);
                let cell = Cell { server, in_flight, connections, results };
                done(&cell);
                cells.push(cell);
            }
        }
    }
    Ok(cells)
}

/// Measures a cell: all clients, or only peers.
fn run(server: &str, load: Load, options: &Options, contenders: &mut [Contender], only_peers: bool) -> Vec<Outcome> {
    let mut rounds: Vec<(&'static str, Vec<LoadResult>)> =
        contenders.iter().map(|contender| (contender.name, Vec::new())).collect();
    let participants: Vec<usize> =
        (0..contenders.len()).filter(|&index| !only_peers || contenders[index].is_peer()).collect();
    for round in 0..options.rounds as usize {
        for index in turn_order(round, participants.len()).map(|place| participants[place]) {
            let (contender, (name, ran)) = (&mut contenders[index], &mut rounds[index]);
            match contender.send_order(Order::Run(load)) {
                Ok(Report::LoadResult(this)) => ran.push(this),
                Ok(Report::Gaps(_)) => {}
                Err(reason) => {
                    let again = contender
                        .restart()
                        .map_or_else(|error| format!("; nor does it start again: {error}"), |()| String::new());
                    let Load { in_flight, connections, .. } = load;
                    eprintln!(
                        "note: {name} fails in round {round} against {server}, {in_flight} in flight over {connections}: {reason}{again}"
                    );
                }
            }
        }
    }
    rounds.into_iter().filter_map(|(name, ran)| Outcome::of(name, &ran)).collect()
}

/// Returns the order of a round's clients. Over all rounds, each client follows every other client equally often: E. J.
/// Williams, *Experimental designs balanced for the estimation of residual effects of treatments* (1949). For an odd
/// number of clients, this takes two rounds for each client.
pub(crate) fn turn_order(round: usize, clients: usize) -> impl Iterator<Item = usize> {
    let is_reversed = clients % 2 == 1 && (round / clients) % 2 == 1;
    (0..clients).map(move |at| {
        let at = if is_reversed { clients - 1 - at } else { at };
        // 0, 1, n - 1, 2, n - 2, ...
        let place = if at % 2 == 1 { at.div_ceil(2) } else { clients - at / 2 };
        (place + round) % clients
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_figure_is_the_median_of_its_own_values() {
        let ran = |calls, cpu, p50| LoadResult { calls, elapsed: 1_000_000_000, cpu, p50, p99: 10 * p50, p999: None };
        let rounds = [ran(30, 300, 5), ran(10, 100, 7), ran(900, 900, 1), ran(20, 800, 6)];
        let outcome = Outcome::of("floor", &rounds).unwrap();
        assert!((outcome.per_second - 20.0).abs() < 1e-9, "{}", outcome.per_second);
        // 10, 10, 1 and 40 nanoseconds a call.
        assert!((outcome.cpu - 10.0).abs() < 1e-9, "{}", outcome.cpu);
        assert_eq!((outcome.p50, outcome.p99), (5, 50));
        assert!(Outcome::of("floor", &[]).is_none());
        let stalled = Outcome::of("floor", &[ran(1, 1, 0), ran(1, 1, 0), ran(1, 1, 7)]).unwrap();
        assert_eq!(stalled.p50, 7, "a round without responses has no latency");
    }

    #[test]
    fn each_client_follows_every_other_client_equally_often() {
        for clients in 1..=14 {
            let rounds = if clients % 2 == 0 { clients } else { 2 * clients };
            let mut followed = vec![0; clients * clients];
            for round in 0..rounds {
                let order: Vec<usize> = turn_order(round, clients).collect();
                let mut sorted = order.clone();
                sorted.sort_unstable();
                assert_eq!(sorted, (0..clients).collect::<Vec<_>>());
                order.windows(2).for_each(|pair| followed[pair[0] * clients + pair[1]] += 1);
            }
            let often = rounds / clients;
            let balanced = |(at, &times): (usize, &usize)| times == if at % (clients + 1) == 0 { 0 } else { often };
            assert!(followed.iter().enumerate().all(balanced), "{clients}: {followed:?}");
        }
    }
}

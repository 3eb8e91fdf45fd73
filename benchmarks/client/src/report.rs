//! Prints the results as tab-separated lines or as tables, and whether they meet the targets.

use crate::contender::{is_ours, is_peer};
use crate::table::{Cell, Outcome};

pub(crate) const TSV_HEADER: &str =
    "section\tserver\tin_flight\tconnections\tcontender\tcalls_per_s\tp50_us\tp99_us\tcpu_us_per_call\tratio_to_floor";

/// The target with 256 calls in flight to the server `instant`: calls per second, relative to the fastest peer.
const MIN_CALLS_RATIO: f64 = 5.0;
/// The target for CPU time per call: that of the most efficient peer, relative to that of this project's client.
const MIN_CPU_RATIO: f64 = 5.0;
/// The target for calls per second, relative to the client `floor`.
const MIN_FLOOR_RATIO: f64 = 0.25;

pub(crate) fn print_tsv(cell: &Cell) {
    for outcome in &cell.results {
        println!(
            "table\t{}\t{}\t{}\t{}\t{:.0}\t{:.1}\t{:.1}\t{:.3}\t{}",
            cell.server,
            cell.in_flight,
            cell.connections,
            outcome.name,
            outcome.per_second,
            micros(outcome.p50),
            micros(outcome.p99),
            outcome.cpu / 1e3,
            ratio(cell, "floor", outcome).map_or_else(String::new, |ratio| format!("{ratio:.3}"))
        );
    }
}

pub(crate) fn print_table(cell: &Cell) {
    let Cell { server, in_flight, connections, .. } = cell;
    println!("\n{server}: {in_flight} in flight over {connections} connections");
    println!("  {:<24}{:>12}{:>12}{:>12}{:>13}{:>10}", "", "calls/s", "p50 us", "p99 us", "CPU us/call", "of floor");
    for outcome in &cell.results {
        println!(
            "  {:<24}{:>12.0}{:>12}{:>12}{:>13.3}{:>10}",
            outcome.name,
            outcome.per_second,
            time(outcome.p50),
            time(outcome.p99),
            outcome.cpu / 1e3,
            ratio(cell, "floor", outcome).map_or_else(String::new, |ratio| format!("{ratio:.3}"))
        );
    }
}

/// Compares our clients with the best peer with the same number of calls in flight, over
/// the number of connections that is best for that peer.
pub(crate) fn peer_comparison(cells: &[Cell]) -> Vec<String> {
    let mut lines = Vec::new();
    for cell in cells {
        let same_load =
            || cells.iter().filter(|other| (other.server, other.in_flight) == (cell.server, cell.in_flight));
        let peers = || same_load().flat_map(|other| &other.results).filter(|outcome| is_peer(outcome.name));
        let fastest = peers().max_by(|a, b| a.per_second.total_cmp(&b.per_second));
        let cheapest = peers().min_by(|a, b| a.cpu.total_cmp(&b.cpu));
        let (Some(fastest), Some(cheapest)) = (fastest, cheapest) else { continue };
        for ours in cell.results.iter().filter(|outcome| is_ours(outcome.name)) {
            let lead = ours.per_second / fastest.per_second;
            let cpu = cheapest.cpu / ours.cpu;
            let floor = ratio(cell, "floor", ours).unwrap_or(0.0);
            let framed = ratio(cell, "floor-cut", ours).unwrap_or(0.0);
            let verdict = match (cell.server, cell.in_flight) {
                ("instant", 256) if lead >= MIN_CALLS_RATIO && cpu >= MIN_CPU_RATIO && floor >= MIN_FLOOR_RATIO => {
                    "met"
                }
                ("instant", 1) if lead >= 1.0 => "met",
                ("instant", 256 | 1) => "NOT MET",
                _ => "",
            };
            lines.push(format!(
                "{:<8}{:>4} in flight, {} conn. {:<22}{lead:>7.2} x the calls of {:<18}{cpu:>7.2} x less CPU than {:<18}{floor:>6.3} of the floor, {framed:.3} of the floor that splits frames  {verdict}",
                cell.server, cell.in_flight, cell.connections, ours.name, fastest.name, cheapest.name
            ));
        }
    }
    lines
}

/// Returns the calls per second of a client, relative to those of the client `other`.
fn ratio(cell: &Cell, other: &str, outcome: &Outcome) -> Option<f64> {
    cell.outcome(other).map(|other| outcome.per_second / other.per_second)
}

/// Formats a time. A time of 0 means that none of the client's calls completed.
fn time(nanos: u64) -> String {
    if nanos == 0 { "-".to_owned() } else { format!("{:.1}", micros(nanos)) }
}

pub(crate) fn micros(nanos: u64) -> f64 {
    std::time::Duration::from_nanos(nanos).as_secs_f64() * 1e6
}

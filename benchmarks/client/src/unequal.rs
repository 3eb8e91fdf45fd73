//! Calls that take different times: one in a hundred keeps the server busy for long. Measures how long the other calls
//! take.
//!
//! All clients have a connection for each caller, so that no call waits for another. The peer also has `TCP_NODELAY`,
//! without which each of its calls takes 40 ms. The clients take turns in each round, and each round has another order.
//! Each figure is the median of all rounds, and a ratio is the median of the ratios within the rounds.

use crate::contender::Contender;
use crate::options::Options;
use crate::order::{Load, LoadResult, Order, Report};
use crate::process::Process;
use crate::report::micros;
use crate::table::{median, median_of, turn_order};

const CONTENDERS: [&str; 3] = ["riak-cluster", "riak-cluster-threads", "crate:riak-async+"];
const CALLER_COUNTS: [usize; 3] = [16, 64, 256];

/// The peer that this project's clients are compared with.
const PEER: &str = "crate:riak-async+";

pub(crate) fn measure_and_print(options: &Options) -> Result<(), String> {
    let (_server, server) = Process::start_server("unequal", None)?;
    let mut contenders = Vec::new();
    for name in CONTENDERS.into_iter().filter(|name| options.wants_contender(name)) {
        contenders.push(Contender::start(name)?);
    }
    if options.tsv {
        println!("section\tcontender\tcallers\tratio_to_peer\tcalls_per_s\tp50_us\tp99_us\tp999_us");
    } else {
        println!("\nUnequal calls: 1 ms each, one in a hundred 200 ms; latencies of the short ones");
        println!(
            "  {:<24}{:>9}{:>8}{:>10}{:>10}{:>10}{:>11}",
            "", "callers", "x peer", "calls/s", "p50 us", "p99 us", "p99.9 us"
        );
    }
    for callers in CALLER_COUNTS {
        let mut rounds = vec![Vec::new(); contenders.len()];
        for round in 0..options.rounds as usize {
            for index in turn_order(round, contenders.len()) {
                // A turn has to contain many of the long calls.
                let load = Load { server, in_flight: callers, connections: callers, time: options.turn * 20 };
                if let Report::LoadResult(ran) = contenders[index].send_order(Order::Unequal(load))? {
                    rounds[index].push(ran);
                }
            }
        }
        let peer = contenders.iter().position(|contender| contender.name == PEER);
        let peer: &[LoadResult] = peer.map_or(&[], |index| &rounds[index]);
        for (contender, rounds) in contenders.iter().zip(&rounds) {
            let name = contender.name;
            let ratios = rounds.iter().zip(peer).map(|(ran, peer)| ran.per_second() / peer.per_second());
            let ratio = median_of(ratios.collect());
            let calls = median(rounds, LoadResult::per_second, f64::total_cmp).ok_or("nothing was measured")?;
            let time = |figure: fn(&LoadResult) -> u64| median(rounds, figure, u64::cmp).map_or(0.0, micros);
            let (p50, p99) = (time(|ran| ran.p50), time(|ran| ran.p99));
            let p999 = time(|ran| ran.p999.unwrap_or(0));
            if options.tsv {
                println!("unequal\t{name}\t{callers}\t{ratio:.2}\t{calls:.0}\t{p50:.0}\t{p99:.0}\t{p999:.0}");
            } else {
                println!("  {name:<24}{callers:>9}{ratio:>8.2}{calls:>10.0}{p50:>10.0}{p99:>10.0}{p999:>11.0}");
            }
        }
    }
    Ok(())
}

//! Compares protocol buffers with HTTP on a real node, with the same objects, quorums and number of connections.
//!
//! The clients take turns in each round, and each round has another order. A ratio is the median of the ratios within
//! the rounds, so that neither a noisy machine nor a node that becomes slower favours a client.

use std::net::SocketAddr;
use std::time::Instant;

use riak_client::Riak;
use riak_client::riak_kv::{RpbContent, RpbPutReq};

use crate::contender::Contender;
use crate::exchange::{self, BUCKET, KEYS, LARGE_VALUE_LEN};
use crate::listener::Listener;
use crate::options::{Options, RealNode};
use crate::order::{Load, LoadResult, Order, Report};
use crate::report::micros;
use crate::table::{median, median_of, turn_order};

const HTTP: &str = "http";
const CONTENDERS: [&str; 3] = ["riak-cluster", "crate:riak-async+", HTTP];
const CALLS_IN_FLIGHT: [usize; 2] = [1, 256];

type MakeOrder = fn(Load) -> Order;
const KINDS: [(&str, MakeOrder); 2] = [("get", Order::Read), ("put", Order::Write)];

/// The result of a client's turn.
#[derive(Clone, Copy)]
struct Turn {
    result: LoadResult,
    /// The CPU time of the node in nanoseconds for each call. It is NaN if the node runs on another machine.
    node_cpu: f64,
}

pub(crate) fn measure_and_print(options: &Options, node: &RealNode) -> Result<(), String> {
    store_objects(node.protobuf)?;
    let listener = Listener::of(node.protobuf);
    let mut contenders = CONTENDERS.into_iter().map(Contender::start).collect::<Result<Vec<_>, _>>()?;
    if options.tsv {
        println!(
            "section\trequest\tin_flight\tcontender\tratio_to_http\tcalls_per_s\tp50_us\tp99_us\tcpu_us_per_call\tnode_cpu_us_per_call"
        );
    } else {
        println!("\nProtocol buffers beside HTTP, at {}: objects of {LARGE_VALUE_LEN} bytes", node.protobuf);
    }
    for (kind, order) in KINDS {
        for in_flight in CALLS_IN_FLIGHT {
            let mut rounds = vec![Vec::new(); contenders.len()];
            for round in 0..options.rounds as usize {
                for index in turn_order(round, contenders.len()) {
                    let contender = &mut contenders[index];
                    let server = if contender.name == HTTP { node.http } else { node.protobuf };
                    // Turns are long, because a node collects garbage and writes files from time to time.
                    let load = Load { server, in_flight, connections: in_flight, time: options.turn * 20 };
                    let turn = run_turn(contender, order(load), listener.as_ref());
                    rounds[index].push(turn.map_err(|error| format!("{}: {error}", contender.name))?);
                }
            }
            print_results(options, (kind, in_flight), &rounds);
        }
    }
    Ok(())
}

/// Stores the objects for the measured gets.
fn store_objects(server: SocketAddr) -> Result<(), String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| error.to_string())?.block_on(async {
        let riak = Riak::connect(server).await.map_err(|error| error.to_string())?;
        let put = |key: &String| RpbPutReq {
            key: Some(key.as_str().into()),
            ..RpbPutReq::new(BUCKET, RpbContent::new(exchange::value()))
        };
        let stored = riak.bulk().put_many(KEYS.iter().map(put)).all().await;
        stored.into_iter().try_for_each(|result| result.map(drop)).map_err(|error| error.to_string())
    })
}

fn run_turn(contender: &mut Contender, order: Order, node: Option<&Listener>) -> Result<Turn, String> {
    let cpu_time = || node.and_then(Listener::cpu_time);
    let (start, before) = (Instant::now(), cpu_time());
    let Report::LoadResult(result) = contender.send_order(order)? else {
        return Err("it reports something else".to_owned());
    };
    let (lasted, after) = (start.elapsed(), cpu_time());
    let used = before.zip(after).map_or(f64::NAN, |(before, after)| after.saturating_sub(before).as_secs_f64());
    // Divides by the rate of the calls, not by their number, because the client does not count calls while it warms up.
    let node_cpu = 1e9 * used / lasted.as_secs_f64() / result.per_second();
    Ok(Turn { result, node_cpu })
}

fn print_results(options: &Options, (kind, in_flight): (&str, usize), rounds: &[Vec<Turn>]) {
    if !options.tsv {
        println!("\n{kind}, {in_flight} in flight over {in_flight} connections");
        println!(
            "  {:<22}{:>8}{:>10}{:>9}{:>9}{:>15}{:>15}",
            "", "x HTTP", "calls/s", "p50 us", "p99 us", "client CPU us", "node CPU us"
        );
    }
    let http = CONTENDERS.iter().position(|name| *name == HTTP).map_or(&[][..], |index| &rounds[index]);
    for (name, turns) in CONTENDERS.iter().zip(rounds) {
        let ratios = turns.iter().zip(http).map(|(turn, http)| turn.result.per_second() / http.result.per_second());
        let ratio = median_of(ratios.collect());
        let node_cpu = median_of(turns.iter().map(|turn| turn.node_cpu).collect()) / 1e3;
        let results: Vec<LoadResult> = turns.iter().map(|turn| turn.result).collect();
        let figure = |figure: fn(&LoadResult) -> f64| median(&results, figure, f64::total_cmp).unwrap_or(f64::NAN);
        let time = |figure: fn(&LoadResult) -> u64| median(&results, figure, u64::cmp).map_or(f64::NAN, micros);
        let (calls, cpu) = (figure(LoadResult::per_second), figure(LoadResult::cpu_per_call) / 1e3);
        let (p50, p99) = (time(|result| result.p50), time(|result| result.p99));
        if options.tsv {
            println!(
                "protocols\t{kind}\t{in_flight}\t{name}\t{ratio:.2}\t{calls:.0}\t{p50:.0}\t{p99:.0}\t{cpu:.1}\t{node_cpu:.1}"
            );
        } else {
            println!("  {name:<22}{ratio:>8.2}{calls:>10.0}{p50:>9.0}{p99:>9.0}{cpu:>15.1}{node_cpu:>15.1}");
        }
    }
}

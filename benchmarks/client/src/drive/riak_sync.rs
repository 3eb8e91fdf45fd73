//! The crate `riak`: blocking, with one call at a time on each connection, so it is called from threads.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use riak::Client;
use riak::object::FetchObjectReq;

use super::tally::{Tally, nanos};
use super::{WARM_UP, check_small_value, nodelay};
use crate::exchange::{BUCKET, KEY};
use crate::order::{Gaps, Load, LoadResult, Order, Report, Spread};

pub(super) fn execute(forces_nodelay: bool, order: Order) -> Result<Report, String> {
    match order {
        Order::Unequal(_) | Order::Read(_) | Order::Write(_) => {
            Err("only asynchronous clients make other calls than equal ones".to_owned())
        }
        Order::Run(load) => run_load(load, forces_nodelay).map(Report::LoadResult),
        Order::Gaps { server, times, pause } => measure_gaps(server, forces_nodelay, times, pause).map(Report::Gaps),
    }
}

fn connect(server: SocketAddr, connections: usize, forces_nodelay: bool) -> Result<Vec<Client>, String> {
    let clients = (0..connections).map(|_| Client::new(server).map_err(|error| format!("{error:?}")));
    let clients = clients.collect::<Result<_, _>>()?;
    if forces_nodelay {
        nodelay::force_on_all_sockets()?;
    }
    Ok(clients)
}

fn get(client: &mut Client) -> Result<(), String> {
    let response = client.fetch_object(FetchObjectReq::new(BUCKET, KEY)).map_err(|error| format!("{error:?}"))?;
    check_small_value(response.content.first().map_or(0, |content| content.get_value().len()))
}

fn run_load(load: Load, forces_nodelay: bool) -> Result<LoadResult, String> {
    let clients = connect(load.server, load.connections, forces_nodelay)?;
    let clients: Vec<_> = clients.into_iter().map(|client| Arc::new(Mutex::new(client))).collect();
    let tally = Tally::new(load.in_flight);
    let threads: Vec<_> = (0..load.in_flight)
        .map(|index| {
            let (client, mut stats) = (Arc::clone(&clients[index % clients.len()]), tally.new_caller_stats(index));
            thread::spawn(move || {
                while stats.should_continue() {
                    let start = stats.begin_call();
                    let mut client = client.lock().unwrap_or_else(PoisonError::into_inner);
                    // The measurement may have ended while this thread waited for the client.
                    if !stats.should_continue() {
                        break;
                    }
                    match get(&mut client) {
                        Ok(()) => stats.end_calls(1, start),
                        Err(reason) => stats.fail(reason),
                    }
                }
            })
        })
        .collect();
    thread::sleep(WARM_UP);
    let start = tally.begin_measurement();
    thread::sleep(load.time);
    let end = tally.end_measurement();
    for thread in threads {
        thread.join().map_err(|_| "a thread panicked".to_owned())?;
    }
    tally.result(&start, &end)
}

fn measure_gaps(server: SocketAddr, forces_nodelay: bool, times: u32, pause: Duration) -> Result<Gaps, String> {
    let (mut first, mut paused) = (Vec::new(), Vec::new());
    for _ in 0..times {
        let mut client = connect(server, 1, forces_nodelay)?.remove(0);
        let start = Instant::now();
        get(&mut client)?;
        first.push(nanos(start.elapsed()));
        for _ in 0..20 {
            get(&mut client)?;
        }
        thread::sleep(pause);
        let start = Instant::now();
        get(&mut client)?;
        paused.push(nanos(start.elapsed()));
    }
    Ok(Gaps { first: Spread::of(first), paused: Spread::of(paused) })
}

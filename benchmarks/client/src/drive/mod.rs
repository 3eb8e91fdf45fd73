//! The Rust clients, each driven in a process of its own.
//!
//! Every contender makes the same calls, from as many tasks or threads as there are calls in flight, and checks the
//! responses.

mod floor;
mod http;
mod nodelay;
mod riak;
mod riak_async;
mod riak_sync;
mod tally;

use std::future::Future;
use std::io::{self, BufRead, Write};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use tokio::runtime::Runtime;

use crate::exchange::{KEY, KEYS, LARGE_VALUE_LEN, SLOW_KEY, VALUE_LEN};
use crate::order::{Gaps, Load, LoadResult, Order, Report, Spread};
use tally::{Tally, nanos};

/// The time before calls are counted, in which connections open and the interpreters of other languages warm up.
const WARM_UP: Duration = Duration::from_millis(50);

/// An asynchronous client.
trait Caller: Clone + Send + Sync + 'static {
    /// Returns one or more clients with the requested number of connections.
    fn connect(server: SocketAddr, connections: usize) -> impl Future<Output = Result<Vec<Self>, String>> + Send;

    /// Gets an object. Returns the length of its value.
    fn get(&self, key: &'static str) -> impl Future<Output = Result<usize, String>> + Send;

    /// Puts the [value](crate::exchange::value) of an object at a real node, with Riak's default quorums.
    fn put(&self, key: &'static str) -> impl Future<Output = Result<(), String>> + Send;
}

/// Executes the orders from standard input until it ends.
pub(crate) fn run(name: &str, forces_nodelay: bool) -> Result<(), String> {
    let mut out = io::stdout();
    let mut print =
        |line: String| writeln!(out, "{line}").and_then(|()| out.flush()).map_err(|error| error.to_string());
    print("ready".to_owned())?;
    for line in io::stdin().lock().lines() {
        let order = line.map_err(|error| error.to_string())?.parse()?;
        let report = execute(name, forces_nodelay, order);
        print(report.map_or_else(|reason| format!("no {}", reason.replace('\n', " ")), |report| report.to_string()))?;
    }
    Ok(())
}

fn execute(name: &str, forces_nodelay: bool, order: Order) -> Result<Report, String> {
    let built = |runtime: io::Result<Runtime>| runtime.map_err(|error| format!("no runtime: {error}"));
    let single_thread = || built(tokio::runtime::Builder::new_current_thread().enable_all().build());
    let two_threads = || built(tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build());
    match name {
        "floor" => floor::execute(&single_thread()?, false, order),
        "floor-cut" => floor::execute(&single_thread()?, true, order),
        "riak-connection" => execute_with::<riak::SingleConnection>(&single_thread()?, forces_nodelay, order),
        "riak-cluster" => execute_with::<riak::Clustered>(&single_thread()?, forces_nodelay, order),
        "riak-cluster-threads" => execute_with::<riak::Clustered>(&two_threads()?, forces_nodelay, order),
        "crate:riak-async" => execute_with::<riak_async::SharedClient>(&single_thread()?, forces_nodelay, order),
        "crate:riak" => riak_sync::execute(forces_nodelay, order),
        "http" => execute_with::<http::Http>(&single_thread()?, forces_nodelay, order),
        _ => Err(format!("there is no client `{name}`")),
    }
}

fn execute_with<C: Caller>(runtime: &Runtime, forces_nodelay: bool, order: Order) -> Result<Report, String> {
    // The calls run in a task, as in an application, because a runtime with threads runs only tasks on them.
    let task = match order {
        Order::Run(load) | Order::Unequal(load) | Order::Read(load) | Order::Write(load) => {
            runtime.spawn(async move { run_load::<C>(load, order, forces_nodelay).await.map(Report::LoadResult) })
        }
        Order::Gaps { server, times, pause } => runtime
            .spawn(async move { measure_gaps::<C>(server, forces_nodelay, times, pause).await.map(Report::Gaps) }),
    };
    runtime.block_on(task).map_err(|error| error.to_string())?
}

/// Keeps the requested number of calls in flight. The order determines the kind of call. For [`Order::Unequal`], one in
/// a hundred calls of each caller gets the slow key, and all others are timed.
async fn run_load<C: Caller>(load: Load, order: Order, forces_nodelay: bool) -> Result<LoadResult, String> {
    let callers = C::connect(load.server, load.connections).await?;
    if forces_nodelay {
        nodelay::force_on_all_sockets()?;
    }
    // With a slow server, the cost of timing all calls does not matter.
    let tally = if let Order::Run(_) = order {
        Tally::new(load.in_flight)
    } else {
        Tally::with_sample_interval(load.in_flight, 1)
    };
    let tasks: Vec<_> = (0..load.in_flight)
        .map(|index| {
            let (caller, mut stats) = (callers[index % callers.len()].clone(), tally.new_caller_stats(index));
            // The callers make their slow calls at different times.
            let mut count = index * 100 / load.in_flight;
            tokio::spawn(async move {
                while stats.should_continue() {
                    count += 1;
                    let is_slow = matches!(order, Order::Unequal(_)) && count.is_multiple_of(100);
                    let start = if is_slow { None } else { stats.begin_call() };
                    // Neighbouring callers use different objects.
                    let key = || KEYS[(count + 7 * index) % KEYS.len()].as_str();
                    let result = match order {
                        Order::Read(_) => caller.get(key()).await.and_then(|len| check_value_len(len, LARGE_VALUE_LEN)),
                        Order::Write(_) => caller.put(key()).await,
                        _ => caller.get(if is_slow { SLOW_KEY } else { KEY }).await.and_then(check_small_value),
                    };
                    match result {
                        Ok(()) => stats.end_calls(1, start),
                        Err(reason) => stats.fail(reason),
                    }
                }
            })
        })
        .collect();
    // A slow server has to respond to each caller once before calls are counted.
    let warm_up = if let Order::Run(_) = order { WARM_UP } else { WARM_UP.max(load.time / 4) };
    tokio::time::sleep(warm_up).await;
    let start = tally.begin_measurement();
    tokio::time::sleep(load.time).await;
    let end = tally.end_measurement();
    for task in tasks {
        // A real node continues requests whose callers were aborted, which would slow down the next client. With other
        // servers, waiting for a stalled call would only delay the results.
        if !matches!(order, Order::Read(_) | Order::Write(_)) {
            task.abort();
        }
        match task.await {
            Err(error) if !error.is_cancelled() => return Err(error.to_string()),
            _ => {}
        }
    }
    tally.result(&start, &end)
}

/// Times the first call of a connection, and a call after a pause.
async fn measure_gaps<C: Caller>(
    server: SocketAddr,
    forces_nodelay: bool,
    times: u32,
    pause: Duration,
) -> Result<Gaps, String> {
    let (mut first, mut paused) = (Vec::new(), Vec::new());
    for _ in 0..times {
        let callers = C::connect(server, 1).await?;
        if forces_nodelay {
            nodelay::force_on_all_sockets()?;
        }
        let start = Instant::now();
        callers[0].get(KEY).await.and_then(check_small_value)?;
        first.push(nanos(start.elapsed()));
        // More calls use up the quick acknowledgements that the kernel grants to a new connection.
        for _ in 0..20 {
            callers[0].get(KEY).await.and_then(check_small_value)?;
        }
        tokio::time::sleep(pause).await;
        let start = Instant::now();
        callers[0].get(KEY).await.and_then(check_small_value)?;
        paused.push(nanos(start.elapsed()));
    }
    Ok(Gaps { first: Spread::of(first), paused: Spread::of(paused) })
}

fn check_small_value(value_len: usize) -> Result<(), String> {
    check_value_len(value_len, VALUE_LEN)
}

fn check_value_len(value_len: usize, expected: usize) -> Result<(), String> {
    if value_len == expected {
        return Ok(());
    }
    Err(format!("it got a value of {value_len} bytes instead of {expected}"))
}

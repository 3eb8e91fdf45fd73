//! A stream of very many keys: memory stays constant, and dropping a stream half-way leaves the pool intact.
//!
//! The client is a process of its own, which observes its own memory; the server generates the keys. Every key is
//! counted, and then dropped.

use std::fs;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use riak_client::riak_kv::{RpbGetReq, RpbListKeysReq};
use riak_client::{ClientConfig, Riak};

use crate::exchange::{BUCKET, KEY};
use crate::options::Options;
use crate::process::Process;
use crate::serve::KEYS_PER_RESPONSE;

/// The target: the maximum growth of memory in KiB, from a tenth of the keys to all keys. A client that kept one key in
/// a hundred would exceed this limit.
const MAX_GROWTH_KIB: u64 = 4 * 1024;

pub(crate) fn measure_and_print(options: &Options) -> Result<(), String> {
    let (_server, server) = Process::start_server("keys", None)?;
    let (address, keys) = (server.to_string(), options.keys.to_string());
    let client = Process::start_self(&["stream", &address, &keys])?;
    if options.tsv {
        println!("section\twhat\tkeys\tseconds\tresident_kib");
    } else {
        println!("\nA stream of {keys} keys, {KEYS_PER_RESPONSE} in each response");
        println!("  {:<26}{:>12}{:>10}{:>15}", "", "keys", "seconds", "resident KiB");
    }
    let mut resident = Vec::new();
    loop {
        let line = client.line()?;
        let words: Vec<&str> = line.split('\t').collect();
        match words[..] {
            [what, keys, seconds, kib] => {
                if what == "streamed" {
                    resident.push(kib.parse::<u64>().map_err(|_| format!("`{kib}` is no number"))?);
                }
                if options.tsv {
                    println!("stream\t{line}");
                } else {
                    println!("  {what:<26}{keys:>12}{seconds:>10}{kib:>15}");
                }
            }
            ["done"] => break,
            _ => return Err(line),
        }
    }
    let (first, last) = (resident.first().copied().unwrap_or(0), resident.last().copied().unwrap_or(0));
    if last > first + MAX_GROWTH_KIB {
        return Err(format!("memory grew from {first} to {last} KiB"));
    }
    if !options.tsv {
        println!("  memory is constant, and the pool is intact after a stream that was dropped half-way: met");
    }
    Ok(())
}

/// Runs the client's process.
pub(crate) fn run_client(server: &str, keys: &str) -> Result<(), String> {
    let server = server.parse().map_err(|_| format!("`{server}` is no address"))?;
    let keys = keys.parse().map_err(|_| format!("`{keys}` is no number"))?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| error.to_string())?.block_on(run(server, keys))?;
    println!("done");
    Ok(())
}

async fn run(server: SocketAddr, keys: usize) -> Result<(), String> {
    let riak = Riak::connect(ClientConfig::new([server.into()])).await.map_err(|error| error.to_string())?;
    let start = Instant::now();
    let count = count(&riak, keys, usize::MAX, |so_far| print_progress("streamed", so_far, start)).await?;
    if count != keys {
        return Err(format!("{count} keys came of {keys}"));
    }
    let start = Instant::now();
    let half = self::count(&riak, keys, keys / 2, |_| ()).await?;
    print_progress("dropped half-way", half, start);
    // Dropping the stream closed its connection, so the pool no longer counts the stream.
    let pool = riak.stats().nodes[0].pool;
    if (pool.streams, pool.waiting, pool.in_flight) != (0, 0, 0) {
        return Err(format!("the dropped stream still occupies the pool: {pool:?}"));
    }
    riak.kv().get(&RpbGetReq::new(BUCKET, KEY)).await.map_err(|error| error.to_string())?;
    // This opens the maximum number of streams, which would fail if the dropped stream still had its slot.
    let start = Instant::now();
    let tasks: Vec<_> = (0..8)
        .map(|_| {
            let riak = riak.clone();
            tokio::spawn(async move { self::count(&riak, 100_000, usize::MAX, |_| ()).await })
        })
        .collect();
    let mut all = 0;
    for task in tasks {
        all += task.await.map_err(|error| error.to_string())??;
    }
    print_progress("eight streams after that", all, start);
    let deadline = Instant::now() + Duration::from_secs(5);
    while riak.stats().nodes[0].pool.streams > 0 && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    match riak.stats().nodes[0].pool.streams {
        0 if all == 800_000 => Ok(()),
        open => Err(format!("{all} keys came of 800000, and {open} streams are open")),
    }
}

/// Counts keys as they arrive, drops the stream after `until` keys, and reports at every tenth of all keys.
async fn count(riak: &Riak, keys: usize, until: usize, mut report: impl FnMut(usize)) -> Result<usize, String> {
    let mut responses =
        riak.kv().list_keys(&RpbListKeysReq::new(keys.to_string())).await.map_err(|error| error.to_string())?;
    let (mut count, mut next) = (0, keys / 10);
    while let Some(response) = responses.next().await {
        count += response.map_err(|error| error.to_string())?.keys.len();
        if count >= next {
            report(count);
            next += keys / 10;
        }
        if count >= until {
            break;
        }
    }
    Ok(count)
}

fn print_progress(what: &str, keys: usize, start: Instant) {
    println!("{what}\t{keys}\t{:.2}\t{}", start.elapsed().as_secs_f64(), resident_kib());
}

/// Returns the resident memory of this process in KiB.
fn resident_kib() -> u64 {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    line.and_then(|line| line.split_whitespace().next()?.parse().ok()).unwrap_or(0)
}

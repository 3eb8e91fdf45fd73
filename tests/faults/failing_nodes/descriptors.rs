//! A client whose limit of open files is lower than its number of callers: calls and streams wait for the connections
//! that could be opened.
//!
//! The limit applies to a whole process, so the client is this program again, in a process of its own.

use std::env;
use std::fs::File;
use std::process::Command;

use riak_client::Riak;
use riak_runtime::client::BreakerState;
use tokio::net::TcpListener;
use tokio::task::spawn_blocking;

use super::server::Server;
use super::{calls, get, list};

/// The other files that a program opens, such as the connections of a web server.
const OTHER_FILES: usize = 300;

const URL_VARIABLE: &str = "NODES_OF_THE_CLIENT";

/// The client prints this at its end, because its process also succeeds if no test has the given name.
const FINISHED: &str = "the client has finished";

#[tokio::test]
#[ignore = "is the client of the test beside it"]
async fn client_process() {
    let url = env::var(URL_VARIABLE).unwrap();
    let riak = Riak::connect(format!("{url}?pool_max=100")).await.unwrap();
    for _ in 0..5 {
        let gets = calls(&riak, 200, |riak| async move { riak.kv().get(get()).await.map(drop) });
        let listings = calls(&riak, 4, |riak| async move { list(&riak).await });
        gets.join_all().await.into_iter().for_each(Result::unwrap);
        listings.join_all().await.into_iter().for_each(Result::unwrap);
    }
    let nodes = riak.stats().nodes;
    assert!(nodes.iter().all(|node| node.breaker == BreakerState::Closed), "{nodes:?}");
    assert!(nodes.iter().any(|node| node.pool.connect_failures > 0), "the limit was never reached: {nodes:?}");
    println!("{FINISHED}");
}

#[tokio::test]
#[ignore = "is the client of the test beside it"]
async fn client_process_with_other_files() {
    let riak = Riak::connect(env::var(URL_VARIABLE).unwrap()).await.unwrap();
    let open_files = || (0..OTHER_FILES).map(|_| File::open("/dev/null").unwrap()).collect::<Vec<_>>();
    let mut gets = calls(&riak, 4_000, |riak| async move { riak.kv().get(get()).await.map(drop) });
    while let Some(result) = gets.join_next().await {
        result.unwrap().unwrap();
        if gets.len() % 1_000 == 0 {
            drop(open_files());
        }
    }
    println!("{FINISHED}");
}

/// Starts servers that respond within five milliseconds, and returns their addresses.
async fn start_servers<const N: usize>() -> Vec<String> {
    let servers: [_; N] = Server::start();
    let mut addresses = Vec::new();
    for server in &servers {
        server.set_latency(5);
        addresses.push(server.listen(TcpListener::bind("127.0.0.1:0").await.unwrap()).to_string());
    }
    addresses
}

/// Runs a test of this file as a client of these nodes that may open `max_files` files.
async fn run_client(name: &str, nodes: &[String], max_files: usize) {
    let mut client = Command::new("sh");
    client.arg("-c").arg(format!("ulimit -n {max_files} && exec \"$0\" \"$@\"")).arg(env::current_exe().unwrap());
    client.args(["--ignored", "--exact", "--nocapture", name]);
    client.env(URL_VARIABLE, format!("riak://{}", nodes.join(",")));
    let output = spawn_blocking(move || client.output()).await.unwrap().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && text.contains(FINISHED), "{} nodes: {text}{errors}", nodes.len());
}

#[tokio::test]
async fn calls_wait_if_the_limit_of_open_files_is_reached() {
    let addresses = start_servers::<3>().await;
    for nodes in [&addresses[..1], &addresses] {
        run_client("descriptors::client_process", nodes, 40).await;
    }
}

/// 1,024 is the default limit of most systems.
#[tokio::test]
async fn a_burst_of_calls_leaves_files_for_the_rest_of_the_program() {
    run_client("descriptors::client_process_with_other_files", &start_servers::<4>().await, 1_024).await;
}

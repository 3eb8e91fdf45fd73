//! Many workers that wait for jobs in the streams or long calls of a service that is not Riak.

use std::sync::Arc;
use std::time::Duration;

use riak_client::ClientConfig;
use riak_client::riak_kv::RpbListKeysReq;
use riak_runtime::client::{CallError, CallExt, Cluster, ClusterConfig, ConnectionConfig, PoolConfig, Probe};
use riak_runtime::{Blob, Request, RiakMessage};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::server::{DirectConnector, LIST_KEYS, Server, State, frame};
use super::{ms, wait_until};

const WORKERS: usize = 90;
const NEXT_JOB: u8 = 101;
/// Longer than any test.
const DAY: Duration = Duration::from_secs(86_400);

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 1, response = Pong, retry = "read_only")]
struct Ping;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 2)]
struct Pong;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 101, response = Job, stream, retry = "read_only")]
struct WatchJobs;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 101, response = Job, cost = "long", retry = "safe")]
struct TakeJob;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 102)]
struct Job;

/// The call in which a worker waits.
#[derive(Clone, Copy, Debug)]
enum Wait {
    Stream,
    LongCall,
    StreamOfRiak,
}

impl Wait {
    const OF_OWN_SERVICE: [Self; 2] = [Self::Stream, Self::LongCall];

    async fn call(self, cluster: &Cluster) -> Result<(), CallError> {
        match self {
            Self::Stream => cluster.call_stream(WatchJobs).await.map(drop),
            Self::LongCall => cluster.call(TakeJob).await.map(drop),
            Self::StreamOfRiak => cluster.call_stream(RpbListKeysReq::new("b")).await.map(drop),
        }
    }
}

fn servers_without_jobs<const N: usize>() -> [Arc<Server>; N] {
    let servers = Server::start();
    for server in &servers {
        server.set_latencies(|request| if matches!(request.code, NEXT_JOB | LIST_KEYS) { DAY } else { ms(1) });
    }
    servers
}

/// Returns the settings of `Cluster::lazy`.
fn lazy_config() -> ClusterConfig {
    ClusterConfig::new().timeout(ms(10_000)).pool(PoolConfig::new().max_streams(256))
}

fn connector() -> Arc<DirectConnector> {
    Arc::new(DirectConnector(ConnectionConfig::new().stream_idle_timeout(None)))
}

fn own_client(servers: &[Arc<Server>], config: ClusterConfig) -> Cluster {
    Cluster::new(servers.iter().map(|server| server.node.clone()), connector(), config)
}

fn riak_client(servers: &[Arc<Server>], config: ClusterConfig) -> Cluster {
    let client = ClientConfig::new(servers.iter().map(|server| server.node.clone()));
    client.cluster(config.membership_check(false)).custom_connector(connector()).build().unwrap()
}

/// Returns settings for [`riak_client`] that leave it its ping, its probe, or both.
fn riak_configs() -> [ClusterConfig; 3] {
    let probe = Probe::new(Ping::OPERATION, |_| Blob::new());
    [lazy_config().probe(probe), lazy_config().ping(Ping::OPERATION), lazy_config()]
}

/// Starts workers that call again a second after an error, and at once after they have given up.
fn start_workers(cluster: &Cluster, wait: Wait, give_up_after: Duration) -> JoinSet<()> {
    let work = |cluster: Cluster| async move {
        loop {
            if let Ok(Err(_)) = timeout(give_up_after, wait.call(&cluster)).await {
                sleep(ms(1_000)).await;
            }
        }
    };
    (0..WORKERS).map(|_| work(cluster.clone())).collect()
}

fn connected_workers(cluster: &Cluster) -> usize {
    cluster.stats().nodes[0].pool.streams
}

async fn time_until_all_are_connected(cluster: &Cluster) -> Duration {
    let start = Instant::now();
    wait_until(|| connected_workers(cluster) >= WORKERS).await;
    start.elapsed()
}

/// Makes a unary call after a second, and returns how long it takes.
async fn time_of_unary_call(cluster: &Cluster) -> Duration {
    sleep(ms(1_000)).await;
    let start = Instant::now();
    cluster.call(Ping).await.unwrap();
    start.elapsed()
}

async fn stop_for_two_seconds(server: &Server) {
    server.set_state(State::Down);
    server.close_connections();
    sleep(ms(2_000)).await;
    server.set_state(State::Up);
}

#[tokio::test(start_paused = true)]
async fn workers_are_back_soon_after_the_server_has_started() {
    for wait in Wait::OF_OWN_SERVICE {
        let servers = servers_without_jobs::<1>();
        let cluster = own_client(&servers, lazy_config());
        let _workers = start_workers(&cluster, wait, DAY);
        // The server starts after the client, and then restarts.
        for _ in 0..2 {
            stop_for_two_seconds(&servers[0]).await;
            let time = time_until_all_are_connected(&cluster).await;
            assert!(time <= ms(2_400), "{wait:?}: {time:?}");
        }
        stop_for_two_seconds(&servers[0]).await;
        let time = time_of_unary_call(&cluster).await;
        assert!(time <= ms(1_200), "{wait:?}: {time:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn workers_that_give_up_and_call_again_are_back_after_a_restart() {
    for wait in Wait::OF_OWN_SERVICE {
        for (give_up_after, min_connected) in [(1_000, 65), (5_000, 85), (30_000, 89)] {
            let servers = servers_without_jobs::<1>();
            let cluster = own_client(&servers, lazy_config());
            let _workers = start_workers(&cluster, wait, ms(give_up_after));
            time_until_all_are_connected(&cluster).await;
            stop_for_two_seconds(&servers[0]).await;
            sleep(ms(60_000)).await;
            // An average, because a single count may be taken just after many workers have given up.
            let mut sum = 0;
            for _ in 0..1_000 {
                sleep(ms(31)).await;
                sum += connected_workers(&cluster);
            }
            assert!(sum / 1_000 >= min_connected, "{wait:?}, {give_up_after} ms: {}", sum / 1_000);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_number_of_slow_connects_doubles() {
    for wait in Wait::OF_OWN_SERVICE {
        let servers = servers_without_jobs::<1>();
        servers[0].set_connect_time(150);
        let cluster = own_client(&servers, lazy_config());
        let _workers = start_workers(&cluster, wait, DAY);
        let count_connects = async {
            sleep(ms(75)).await;
            // The last connection is for the unary call.
            for connects in [1, 2, 4, 8, 16, 32, 64, WORKERS + 1] {
                assert_eq!(servers[0].connects(), connects, "{wait:?}");
                sleep(ms(150)).await;
            }
        };
        let (time, ()) = tokio::join!(time_of_unary_call(&cluster), count_connects);
        assert!(time <= ms(800), "{wait:?}: {time:?}");
        assert_eq!(connected_workers(&cluster), WORKERS);
    }
}

#[tokio::test(start_paused = true)]
async fn a_load_balancer_without_servers_gets_four_connections_a_second() {
    for connect_time in [0, 20, 100, 150] {
        for close_time in [0, 10, 200, 490, 700, 990] {
            let servers @ [server] = &servers_without_jobs();
            server.set_state(State::Closing);
            server.set_connect_time(connect_time);
            server.set_close_time(close_time);
            let _workers = start_workers(&own_client(servers, lazy_config()), Wait::Stream, DAY);
            sleep(ms(5_000)).await;
            let before = server.connects();
            sleep(ms(10_000)).await;
            let connects = server.connects() - before;
            assert!(connects <= 41, "{connect_time} ms to connect, {close_time} ms to close: {connects}");
        }
    }
}

/// A Riak node may be checking passwords meanwhile.
#[tokio::test(start_paused = true)]
async fn slow_connections_to_riak_are_opened_one_at_a_time() {
    let servers @ [server] = &servers_without_jobs();
    server.set_connect_time(150);
    let own_requests = riak_configs().map(|config| (riak_client(servers, config), Wait::Stream));
    for (cluster, wait) in own_requests.into_iter().chain([(own_client(servers, lazy_config()), Wait::StreamOfRiak)]) {
        let _workers = start_workers(&cluster, wait, DAY);
        sleep(ms(1_575)).await;
        assert_eq!(cluster.stats().nodes[0].pool.connects, 10, "{wait:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn workers_beyond_the_limit_of_streams_do_not_speed_up_connects_for_unary_calls() {
    let servers @ [server] = &servers_without_jobs();
    server.set_connect_time(150);
    let cluster = own_client(servers, ClusterConfig::new().pool(PoolConfig::new().min_connections(0)));
    let _workers = start_workers(&cluster, Wait::Stream, DAY);
    sleep(ms(2_000)).await;
    let before = server.connects();
    let ping = |cluster: Cluster| async move { cluster.call(Ping).await };
    let _calls: JoinSet<_> = (0..8).map(|_| ping(cluster.clone())).collect();
    sleep(ms(75)).await;
    assert_eq!(server.connects() - before, 1);
}

/// Lets the first of three servers fail. Returns how many calls the other two have got beyond one for each worker.
async fn repeated_calls(client: impl FnOnce(&[Arc<Server>]) -> Cluster, wait: Wait, state: State) -> usize {
    let servers @ [failing, others @ ..] = &servers_without_jobs::<3>();
    let _workers = start_workers(&client(servers), wait, DAY);
    sleep(ms(3_000)).await;
    assert!(servers.iter().all(|server| server.requests() > 0));
    failing.set_state(state);
    if state == State::Down {
        failing.close_connections();
    }
    sleep(ms(60_000)).await;
    let calls: usize = others.iter().map(|server| server.requests()).sum();
    calls.checked_sub(WORKERS).expect("all workers have left the failed server")
}

#[tokio::test(start_paused = true)]
async fn the_failure_of_a_server_cancels_no_calls_at_the_others() {
    for wait in Wait::OF_OWN_SERVICE {
        for state in [State::Down, State::Frozen] {
            let config = lazy_config().ping(Ping::OPERATION);
            let repeated = repeated_calls(|servers| own_client(servers, config), wait, state).await;
            assert_eq!(repeated, 0, "{wait:?}, {state:?}");
        }
    }
}

/// Riak may have forwarded the calls to the failed node.
#[tokio::test(start_paused = true)]
async fn the_failure_of_a_riak_node_cancels_calls_at_the_others() {
    for config in riak_configs() {
        assert!(repeated_calls(|servers| riak_client(servers, config), Wait::Stream, State::Down).await > 0);
    }
    let config = lazy_config().ping(Ping::OPERATION);
    assert!(repeated_calls(|servers| own_client(servers, config), Wait::StreamOfRiak, State::Down).await > 0);
}

/// Logs have the same text as the statistics.
#[tokio::test(start_paused = true)]
async fn a_server_that_shuts_down_is_not_reported_as_overloaded() {
    let servers @ [server] = &servers_without_jobs();
    // Field 3 has all flags, including `shutting_down`.
    server.set_responses(|_| Some(frame(0, b"\x0a\x08overload\x18\x07")));
    let cluster = own_client(servers, lazy_config());
    let error = cluster.call(Ping).await.unwrap_err().to_string();
    for text in [error, cluster.stats().nodes[0].outage_error.clone().unwrap()] {
        assert!(text.contains("is closing the connection") && !text.to_lowercase().contains("overload"), "{text}");
    }
}

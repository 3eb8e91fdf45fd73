//! Many workers that wait for jobs in the streams or long calls of a service that is not Riak.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use riak_client::ClientConfig;
use riak_client::riak_kv::RpbListKeysReq;
use riak_runtime::client::{
    CallError, CallExt, Cluster, ClusterConfig, ConnectionConfig, PoolConfig, Probe, RetryConfig,
};
use riak_runtime::{Blob, Coded, Request, RiakMessage};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::server::{DirectConnector, LIST_KEYS, Server, State, frame};
use super::{ms, wait_until};

const WORKERS: usize = 90;
const NEXT_JOB: u8 = 101;
/// Longer than any test.
const DAY: Duration = Duration::from_hours(24);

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
    start_some_workers(WORKERS, cluster, wait, give_up_after)
}

fn start_some_workers(count: usize, cluster: &Cluster, wait: Wait, give_up_after: Duration) -> JoinSet<()> {
    let work = |cluster: Cluster| async move {
        loop {
            if let Ok(Err(_)) = timeout(give_up_after, wait.call(&cluster)).await {
                sleep(ms(1_000)).await;
            }
        }
    };
    (0..count).map(|_| work(cluster.clone())).collect()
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

/// Divides the workers among clients, and restarts their server. Returns the time until all workers are back. Meanwhile,
/// each client makes a unary call every second, which competes for the connections.
async fn time_to_recover(servers: &[Arc<Server>; 1], clients: usize, give_up_after: Duration) -> Duration {
    let clusters: Vec<_> = (0..clients).map(|_| own_client(servers, lazy_config())).collect();
    let mut workers = Vec::new();
    for cluster in &clusters {
        workers.push(start_some_workers(WORKERS / clients, cluster, Wait::Stream, give_up_after));
        wait_until(|| connected_workers(cluster) == WORKERS / clients).await;
    }
    stop_for_two_seconds(&servers[0]).await;
    let (start, mut unary_calls) = (Instant::now(), JoinSet::new());
    for tenths in 0.. {
        if clusters.iter().map(connected_workers).sum::<usize>() == WORKERS {
            break;
        }
        assert!(tenths < 3_000, "the workers are not back after five minutes");
        if tenths % 10 == 0 {
            unary_calls.extend(clusters.iter().cloned().map(|cluster| async move { cluster.call(Ping).await }));
        }
        sleep(ms(100)).await;
    }
    start.elapsed()
}

fn server_with_logins(login_millis: u64, threads: usize) -> [Arc<Server>; 1] {
    let servers = servers_without_jobs::<1>();
    servers[0].enable_blocking_logins(login_millis, threads);
    servers
}

#[tokio::test(start_paused = true)]
async fn workers_that_give_up_do_not_overload_a_server_with_slow_logins() {
    let time = time_to_recover(&server_with_logins(200, 1), 10, ms(30_000)).await;
    assert!(time <= ms(24_000), "{time:?}");
}

#[tokio::test(start_paused = true)]
async fn many_clients_reconnect_at_the_pace_of_slow_logins() {
    let time = time_to_recover(&server_with_logins(300, 2), 10, DAY).await;
    assert!(time <= ms(17_000), "{time:?}");
}

#[tokio::test(start_paused = true)]
async fn connects_still_double_if_the_server_has_many_threads_or_is_distant() {
    let time = time_to_recover(&server_with_logins(400, 16), 1, DAY).await;
    assert!(time <= ms(4_800), "{time:?}");
    let distant = servers_without_jobs::<1>();
    distant[0].set_connect_time(600);
    let time = time_to_recover(&distant, 1, DAY).await;
    assert!(time <= ms(6_300), "{time:?}");
}

#[tokio::test(start_paused = true)]
async fn the_slowdown_since_before_a_restart_limits_concurrent_connects() {
    for (connect_time, limit) in [(600, 4), (1_100, 2), (3_100, 1)] {
        let servers @ [server] = &servers_without_jobs();
        server.set_connect_time(100);
        let cluster = own_client(servers, lazy_config());
        let _workers = start_workers(&cluster, Wait::Stream, DAY);
        time_until_all_are_connected(&cluster).await;
        stop_for_two_seconds(server).await;
        server.set_connect_time(connect_time);
        sleep(ms(6 * connect_time)).await;
        let before = server.connects();
        sleep(ms(10 * connect_time)).await;
        // Rounded, because a round of connects may begin at either end of this time.
        assert_eq!((server.connects() - before + 5) / 10, limit, "{connect_time} ms");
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

/// How long the calls of the following tests have run when their server fails.
const CALL_AGE: Duration = Duration::from_secs(300);

/// Returns settings with a ping, and without retries, so that a cancelled call ends at once.
fn single_attempt_config() -> ClusterConfig {
    lazy_config().ping(Ping::OPERATION).retry(RetryConfig::new().max_attempts(1))
}

/// Lets the server fail during a call, and returns after how many more seconds the call is cancelled.
async fn seconds_until_cancelled(
    server: &Server,
    state: State,
    call: impl Future<Output = Result<(), CallError>>,
) -> u64 {
    let mut call = pin!(call);
    timeout(CALL_AGE, &mut call).await.unwrap_err();
    server.set_state(state);
    if state == State::Down {
        // A wrong response closes the ping's connection. The call's connection stays open, as in a shutdown.
        server.set_responses(|_| Some(frame(Job::CODE, &[])));
    }
    let failed_at = Instant::now();
    let error = timeout(2 * CALL_AGE, call).await.expect("the call is cancelled").unwrap_err();
    assert!(error.is_timeout(), "{error}");
    failed_at.elapsed().as_secs()
}

#[tokio::test(start_paused = true)]
async fn an_old_stream_leaves_a_server_that_hangs_after_two_minutes() {
    for state in [State::Frozen, State::Lost] {
        for interval in [ms(500), DAY] {
            let servers @ [server] = &Server::start();
            server.set_latencies(move |request| if request.code == NEXT_JOB { interval } else { ms(1) });
            server.set_responses(|request| (request.code == NEXT_JOB).then(|| frame(Job::CODE, &[]).repeat(1_000)));
            let cluster = own_client(servers, single_attempt_config());
            let read_jobs = async {
                let mut jobs = cluster.call_stream(WatchJobs).await?;
                while jobs.next().await.transpose()?.is_some() {}
                Ok(())
            };
            let seconds = seconds_until_cancelled(server, state, read_jobs).await;
            assert!((118..=122).contains(&seconds), "{state:?}, {interval:?}: {seconds}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_old_stream_survives_a_shorter_pause_of_its_server() {
    let servers @ [server] = &servers_without_jobs();
    let cluster = own_client(servers, single_attempt_config());
    let mut call = pin!(Wait::Stream.call(&cluster));
    for (state, time) in [(State::Up, CALL_AGE), (State::Frozen, ms(100_000)), (State::Up, ms(200_000))] {
        server.set_state(state);
        timeout(time, &mut call).await.unwrap_err();
    }
}

#[tokio::test(start_paused = true)]
async fn long_calls_and_streams_at_riak_or_at_a_stopping_server_wait_as_long_as_they_have_run() {
    let own_client: fn(&[Arc<Server>], ClusterConfig) -> Cluster = own_client;
    for (client, wait, state) in [
        (own_client, Wait::LongCall, State::Frozen),
        (own_client, Wait::StreamOfRiak, State::Frozen),
        (riak_client, Wait::Stream, State::Frozen),
        (own_client, Wait::Stream, State::Down),
    ] {
        let servers @ [server] = &servers_without_jobs();
        let cluster = client(servers, single_attempt_config());
        let seconds = seconds_until_cancelled(server, state, wait.call(&cluster)).await;
        assert!(seconds.abs_diff(CALL_AGE.as_secs()) <= 5, "{wait:?}, {state:?}: {seconds}");
    }
}

/// Logs have the same text as the statistics.
#[tokio::test(start_paused = true)]
async fn a_server_that_shuts_down_is_not_reported_as_overloaded() {
    // With other pauses, the last attempt may begin in the last millisecond, and time out.
    fastrand::seed(1);
    let servers @ [server] = &servers_without_jobs();
    // Field 3 has all flags, including `shutting_down`.
    server.set_responses(|_| Some(frame(0, b"\x0a\x08overload\x18\x07")));
    let cluster = own_client(servers, lazy_config());
    let error = cluster.call(Ping).await.unwrap_err().to_string();
    for text in [error, cluster.stats().nodes[0].outage_error.clone().unwrap()] {
        assert!(text.contains("is closing the connection") && !text.to_lowercase().contains("overload"), "{text}");
    }
}

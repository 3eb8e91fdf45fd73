//! Clients of a service of one's own: one that waits during a restart, and one in the same process.
#![cfg(all(feature = "client", feature = "server"))]

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use crate::echo::{self, *};
use riak_derive::RiakMessage;
use riak_runtime::client::{CallExt, Cluster, Node};
use riak_runtime::server::{
    ErrorReply, Failure, Replies, Server, ServerConfig, ServerHandle, StreamHandler, in_process, streaming, unary,
};
use tokio::net::TcpListener;
use tokio::sync::mpsc::Sender;
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep};

use crate::reserved_addr::ReservedAddr;

/// Listens at an address, once an earlier server has released it.
async fn bind(address: SocketAddr) -> TcpListener {
    loop {
        match TcpListener::bind(address).await {
            Ok(listener) => break listener,
            Err(_) => sleep(Duration::from_millis(5)).await,
        }
    }
}

/// A request as programs derive it: its errors have flags, with which a server says that it shuts down. Without them, as
/// for [`EchoService`], a request that is delayed until the server has closed its connection has an unknown outcome.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 101, response = CountResp)]
struct CountReq {
    #[riak(tag = 1)]
    number: u32,
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 103, response = CountResp, stream)]
struct CountStreamReq {
    #[riak(tag = 1)]
    number: u32,
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 102)]
struct CountResp {
    #[riak(tag = 1)]
    number: u32,
}

/// Responds to each request with its number. No request may be retried after it may have been applied.
fn serve_numbers(listener: TcpListener) -> (ServerHandle, JoinHandle<()>) {
    let service = (
        unary(async |CountReq { number }| Ok::<_, Failure>(CountResp { number })),
        streaming(|CountStreamReq { number }, responses: Sender<CountResp>| async move {
            Ok(responses.send(CountResp { number }).await?)
        }),
    );
    let server = Server::default();
    (server.handle(), tokio::spawn(server.serve(listener, service)))
}

/// Starts a server late, and restarts it with this outage, while each caller makes one call after another. The first
/// caller reads streams. `client` returns the client of a caller.
async fn restart_while_calling(caller_count: u32, outage: Duration, mut client: impl FnMut(SocketAddr) -> Cluster) {
    let reserved = ReservedAddr::new().unwrap();
    let address = reserved.addr();
    // The callers that have got a response since the last start.
    let successful_callers = watch::Sender::new(BTreeSet::new());
    let mut callers = JoinSet::new();
    for number in 0..caller_count {
        let (cluster, successful_callers) = (client(address), successful_callers.clone());
        callers.spawn(async move {
            loop {
                let response = match number {
                    0 => cluster.call_stream(CountStreamReq { number }).await.unwrap().next().await.unwrap(),
                    _ => cluster.call(CountReq { number }).await,
                };
                assert_eq!(response.unwrap().number, number);
                successful_callers.send_if_modified(|numbers| numbers.insert(number));
            }
        });
    }
    // Otherwise, a caller could miss one server after another, and its outages would add up to its timeout.
    let mut wait_for_all_callers = async || {
        successful_callers.send_modify(BTreeSet::clear);
        let mut successful_callers = successful_callers.subscribe();
        tokio::select! {
            _ = successful_callers.wait_for(|numbers| numbers.len() == caller_count as usize) => {}
            ended = callers.join_next() => panic!("a caller has failed: {ended:?}"),
        }
    };
    sleep(outage).await;
    let mut server = serve_numbers(bind(address).await);
    for _ in 0..4 {
        wait_for_all_callers().await;
        server.0.shut_down();
        server.1.await.unwrap();
        sleep(outage).await;
        server = serve_numbers(bind(address).await);
    }
    wait_for_all_callers().await;
}

#[tokio::test]
async fn calls_wait_during_a_restart() {
    let mut shared = None;
    let client = |address| shared.get_or_insert_with(|| Cluster::lazy(address).unwrap()).clone();
    restart_while_calling(20, Duration::from_millis(200), client).await;
}

/// Each caller makes its next call as soon as it has a response, so some requests are in transit at each shutdown.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restarts_fail_no_call_of_many_callers() {
    restart_while_calling(100, Duration::ZERO, |address| Cluster::lazy(address).unwrap()).await;
}

#[tokio::test]
async fn the_client_of_a_service_takes_texts_and_addresses() {
    let address: SocketAddr = "[::1]:7000".parse().unwrap();
    assert_eq!(Cluster::lazy(address).unwrap().nodes(), [Node::new("::1", 7000)]);
    assert_eq!(Cluster::lazy("home-1:7000").unwrap().nodes(), [Node::new("home-1", 7000)]);
    assert_eq!(Cluster::lazy(Node::new("home-1", 7000)).unwrap().nodes(), [Node::new("home-1", 7000)]);
    let error = Cluster::lazy("http://home-1:7000").unwrap_err();
    assert!(error.to_string().contains("`http://home-1:7000` does not name a node"), "{error}");
}

/// In a pool with the default settings, the ninth stream would wait for the end of another one.
#[tokio::test]
async fn many_streams_may_be_idle_for_any_time() {
    let (address, ..) = serve(ServerConfig::default(), EchoService(Mirror)).await;
    let cluster = Cluster::lazy(address).unwrap();
    let mut streams = Vec::new();
    for _ in 0..20 {
        let mut stream = cluster.call_stream(list("hang", 1)).await.unwrap();
        assert_eq!(stream.next().await.unwrap().unwrap().nonce, "hang");
        streams.push(stream);
    }
    tokio::time::pause();
    // Longer than any default timeout.
    let idle = tokio::time::timeout(Duration::from_hours(2), streams[0].next());
    assert!(idle.await.is_err(), "the stream has ended");
}

/// Sends the numbers from 0, one each minute. Counts the running handlers.
struct Clock(Arc<AtomicUsize>);

impl StreamHandler<ListReq> for Clock {
    async fn handle(&self, request: ListReq, replies: &mut Replies<'_, ListResp>) -> Result<(), Failure> {
        let _guard = HandlerGuard::enter(&self.0);
        for count in 0..request.count.unwrap_or(u32::MAX) {
            replies.send(&ListResp { count: Some(count), ..ListResp::default() }).await?;
            sleep(Duration::from_secs(60)).await;
        }
        Err(ErrorReply::new("the clock has stopped").into())
    }
}

#[tokio::test(start_paused = true)]
async fn streaming_handlers_are_tested_in_the_same_process() {
    let running = Arc::default();
    let pool = in_process((streaming::<ListReq, _>(Clock(Arc::clone(&running))), EchoService(Mirror)));
    let start = Instant::now();
    let mut minutes = pool.call_stream(ListReq::default()).await.unwrap();
    for expected in 0..10 {
        assert_eq!(minutes.next().await.unwrap().unwrap().count, Some(expected));
    }
    assert!(start.elapsed() >= Duration::from_mins(9));
    // Other calls go on beside the stream.
    assert_eq!(pool.call(echo::echo("beside")).await.unwrap().nonce, "beside");
    let error = pool.call(echo::echo("error")).await.unwrap_err();
    assert_eq!(error.server_error().unwrap().number, 7);

    let mut short = pool.call_stream(list("", 1)).await.unwrap();
    assert_eq!(short.next().await.unwrap().unwrap().count, Some(0));
    let error = short.next().await.unwrap().unwrap_err();
    assert_eq!(error.server_error().unwrap().text, "the clock has stopped");
    assert!(short.next().await.is_none());

    // Dropping a stream drops the future of its handler.
    assert_eq!(running.load(Ordering::Relaxed), 1);
    drop(minutes);
    while running.load(Ordering::Relaxed) > 0 {
        sleep(Duration::from_millis(1)).await;
    }
}

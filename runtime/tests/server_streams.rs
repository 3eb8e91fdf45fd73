//! Interrupted streams: handlers that panic or disconnect, clients that stop reading or disconnect, and a server that
//! shuts down. The client always notices that the stream is incomplete, and no handler keeps running.
#![cfg(feature = "server")]

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use crate::HANG_TIMEOUT;
use crate::echo::{self, *};
use crate::raw::RawClient;
use riak_runtime::server::{
    Failure, Replies, ServerConfig, ServerHandle, Service, StreamHandler, serve_connection, streaming, unary,
};
use riak_runtime::{Blob, Frame};
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::sync::Notify;

/// A time limit that no connection in these tests reaches.
const HOUR: Duration = Duration::from_hours(1);

/// Serves a connection until both sides have finished, and checks that it ends without an error.
async fn serve_while(
    client: impl Future<Output = ()>,
    server_side: DuplexStream,
    service: &impl Service,
    config: &ServerConfig,
) {
    let both = async { tokio::join!(serve_connection(server_side, service, config), client) };
    let (served, ()) = tokio::time::timeout(HOUR, both).await.expect("the connection stays");
    served.unwrap();
}

/// Waits until a server has no connections.
async fn wait_until_closed(handle: &ServerHandle) {
    while handle.connections() > 0 {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}

/// Counts its streams and their responses. After `count` responses, the request's nonce decides how a stream continues:
/// for example, it waits for a permit, or sends a response for each permit.
#[derive(Clone, Debug, Default)]
struct CountingServer {
    running: Arc<AtomicUsize>,
    sent: Arc<AtomicUsize>,
    gate: Arc<Notify>,
}

impl CountingServer {
    fn running(&self) -> usize {
        self.running.load(Ordering::Relaxed)
    }

    /// Waits until no stream runs.
    async fn ended(&self) {
        let ended = async {
            while self.running() > 0 {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        tokio::time::timeout(HANG_TIMEOUT, ended).await.expect("the stream goes on");
    }
}

impl EchoServer for CountingServer {
    async fn list(&self, request: ListReq, replies: &mut Replies<'_, ListResp>) -> Result<(), Failure> {
        let _running = HandlerGuard::enter(&self.running);
        let ending = request.nonce.clone();
        for index in 0..request.count.unwrap_or(0) {
            let nonce = if ending == "large" { vec![7; 1000].into() } else { ending.clone() };
            replies.send(&ListResp { nonce, count: Some(index), flag: None }).await?;
            self.sent.fetch_add(1, Ordering::Relaxed);
        }
        match &ending[..] {
            b"panic" => panic!("in the middle of a stream"),
            b"panic later" => {
                tokio::time::sleep(Duration::from_millis(20)).await;
                panic!("in the middle of a stream")
            }
            b"hang up" => Err(Failure::Hangup),
            b"hang" => std::future::pending().await,
            b"gate" => {
                self.gate.notified().await;
                Ok(())
            }
            b"gates" => loop {
                self.gate.notified().await;
                replies.send(&ListResp::default()).await?;
            },
            _ => Ok(()),
        }
    }

    async fn echo(&self, request: EchoReq) -> Result<EchoResp, Failure> {
        Mirror.echo(request).await
    }
}

#[tokio::test]
async fn a_stream_whose_handler_panics_or_disconnects_ends_after_its_responses() {
    let counted = CountingServer::default();
    let (address, handle, _) = serve(ServerConfig::default(), EchoService(counted.clone())).await;
    for ending in ["panic", "panic later", "hang up"] {
        let mut raw = RawClient::connect(address).await;
        raw.send(framed(&list(ending, 3))).await;
        for index in 0..3 {
            let response: ListResp = raw.next().await.expect("the response was lost").decode().unwrap();
            assert_eq!((response.count, response.flag), (Some(index), None), "{ending}");
        }
        // After a panic, the stream ends with an error frame. After a disconnect, it ends without one.
        let end = raw.next().await.map(|frame| frame.code);
        assert_eq!(end, (ending != "hang up").then_some(ERROR.code), "{ending}: there is no last response");
        drop(raw);
        counted.ended().await;
    }
    wait_until_closed(&handle).await;
}

#[cfg(feature = "client")]
#[tokio::test]
async fn a_client_reports_a_stream_that_was_cut_off() {
    let (address, ..) = serve(ServerConfig::default(), EchoService(CountingServer::default())).await;
    for ending in ["panic", "hang up"] {
        let connection = riak_runtime::client::Connection::connect(address).await.unwrap();
        let responses = riak_runtime::client::stream::<_, _, ListResp>(&connection, list(ending, 3)).await;
        let mut responses = responses.unwrap();
        for _ in 0..3 {
            responses.next().await.unwrap().unwrap();
        }
        assert!(responses.next().await.expect("an error, not the end").is_err(), "{ending}");
        assert!(connection.closed().is_some(), "{ending}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_client_that_stops_reading_suspends_the_handler() {
    let counted = CountingServer::default();
    let (mut near, far) = tokio::io::duplex(4000);
    let config = ServerConfig::new().write_buffer(10_000);
    let service = EchoService(counted.clone());
    near.write_all(&framed(&list("large", 1_000_000))).await.unwrap();
    let serving = tokio::time::timeout(HOUR, serve_connection(far, &service, &config));
    assert!(serving.await.is_err(), "the connection has ended");
    // The sent responses fill the pipe, the buffer that is being written, and the buffer that is being filled.
    let sent = counted.sent.load(Ordering::Relaxed);
    assert!((4..=26).contains(&sent), "{sent} responses of 1000 bytes");
    assert_eq!(counted.running(), 0, "the handler outlives its connection");
}

/// A server that checks for requests during a stream is the exception: it treats the end of input as a disconnect, as
/// Riak does.
#[tokio::test]
async fn a_client_that_closes_its_sending_side_gets_all_its_responses() {
    for refuse in [true, false] {
        let counted = CountingServer::default();
        let config = ServerConfig::new().refuse_behind_stream(refuse);
        let (address, handle, _) = serve(config, EchoService(counted.clone())).await;
        // The stream ends before the server waits for anything, or while it waits.
        for waits in [false, true] {
            let mut raw = RawClient::connect(address).await;
            let nonce = if waits { "gate" } else { "no gate" };
            raw.send([framed(&echo::echo("first")), framed(&list(nonce, 3))].concat()).await;
            raw.socket.shutdown().await.unwrap();
            assert_eq!(raw.next().await.expect("the response to `echo`").code, 10);
            for index in 0..3 {
                let response: ListResp = raw.next().await.expect("a response").decode().unwrap();
                assert_eq!((response.count, response.flag), (Some(index), None));
            }
            if waits && refuse {
                assert!(raw.next().await.is_none());
                continue;
            }
            if waits {
                counted.gate.notify_one();
            }
            let last: ListResp = raw.next().await.expect("the last response").decode().unwrap();
            assert_eq!(last.flag, Some(true));
            assert!(raw.next().await.is_none());
        }
        wait_until_closed(&handle).await;
    }
}

#[tokio::test]
async fn a_stream_is_dropped_when_its_client_resets_the_connection() {
    for refuse in [true, false] {
        let counted = CountingServer::default();
        let config = ServerConfig::new().refuse_behind_stream(refuse);
        let (address, handle, _) = serve(config, EchoService(counted.clone())).await;
        // The first handler waits for buffer space, so it notices the reset in any case. The second handler hangs, and
        // is dropped only if the server checks for requests.
        let requests = [list("large", 1_000_000), list("hang", 1)];
        for request in requests.iter().take(if refuse { 2 } else { 1 }) {
            let mut raw = RawClient::connect(address).await;
            raw.send(framed(request)).await;
            assert!(raw.next().await.is_some());
            assert_eq!(counted.running(), 1);
            raw.socket.set_zero_linger().unwrap();
            drop(raw);
            counted.ended().await;
        }
        wait_until_closed(&handle).await;
    }
}

/// How `docs/your-own-protocol.md` lets workers wait for a job.
#[cfg(feature = "client")]
#[tokio::test]
async fn a_stream_that_is_abandoned_before_its_first_response_frees_its_connection() {
    use riak_runtime::client::{CallExt, Cluster};

    let counted = CountingServer::default();
    let (address, _, _) = serve(ServerConfig::new().max_connections(2), EchoService(counted.clone())).await;
    let cluster = Cluster::lazy(address).unwrap();
    for _ in 0..10 {
        let started = async {
            while counted.running() == 0 {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        tokio::select! {
            result = cluster.call_stream(list("hang", 0)) => panic!("the call has ended: {:?}", result.err()),
            result = tokio::time::timeout(HANG_TIMEOUT, started) => result.expect("the server is full"),
        }
        counted.ended().await;
    }
}

#[tokio::test]
async fn an_idle_stream_ends_when_its_client_closes_the_socket() {
    for refuse in [true, false] {
        let counted = CountingServer::default();
        let config = ServerConfig::new().refuse_behind_stream(refuse);
        let (address, handle, _) = serve(config, EchoService(counted.clone())).await;
        let mut raw = RawClient::connect(address).await;
        raw.send(framed(&list("gates", 1))).await;
        assert!(raw.next().await.is_some());
        // The client has read everything, so the server cannot distinguish its close from a half-close.
        drop(raw);
        if refuse {
            counted.ended().await;
        }
        // If the server does not check for requests, it notices the close only by the reset that its next response
        // causes.
        while counted.running() > 0 {
            counted.gate.notify_one();
            tokio::task::yield_now().await;
        }
        wait_until_closed(&handle).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_client_that_reads_nothing_within_the_write_timeout_is_disconnected() {
    let counted = CountingServer::default();
    let config = ServerConfig::new().write_timeout(Duration::from_secs(30));
    let service = Arc::new(EchoService(counted.clone()));
    // The client stops reading during a stream, during a unary response, or after a panic.
    let requests =
        [framed(&list("large", 1_000_000)), framed(&echo::echo(&"x".repeat(5000))), framed(&list("panic", 1000))];
    for request in &requests {
        let (mut near, far) = tokio::io::duplex(4000);
        let (service, config) = (Arc::clone(&service), config.clone());
        let serving = tokio::spawn(async move { serve_connection(far, &service, &config).await });
        let start = tokio::time::Instant::now();
        near.write_all(request).await.unwrap();
        // The timeout applies again after each read.
        tokio::time::sleep(Duration::from_secs(20)).await;
        near.read_exact(&mut [0; 100]).await.unwrap();
        let ended = tokio::time::timeout(HOUR, serving).await.expect("the connection stays");
        assert_eq!(start.elapsed().as_secs(), 50, "30 after its last read");
        assert_eq!(ended.unwrap().unwrap_err().kind(), std::io::ErrorKind::TimedOut);
        assert_eq!(counted.running(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_client_that_reads_slowly_gets_its_stream_whole() {
    let config = ServerConfig::new().write_timeout(Duration::from_secs(30)).idle_timeout(Duration::from_secs(30));
    let service = EchoService(CountingServer::default());
    let (mut near, far) = tokio::io::duplex(4000);
    let client = async move {
        near.write_all(&framed(&list("large", 100))).await.unwrap();
        let (mut total, mut bytes) = (0, [0; 1000]);
        while total < 100 * 1000 {
            tokio::time::sleep(Duration::from_secs(29)).await;
            total += near.read(&mut bytes).await.unwrap();
        }
    };
    serve_while(client, far, &service, &config).await;
}

/// The kernel reports a socket as writable only after much of its buffer has been read, which takes longer than the
/// write timeout here.
#[cfg(target_os = "linux")]
#[tokio::test(start_paused = true)]
async fn a_client_that_reads_slowly_from_a_socket_gets_its_response() {
    // While a blocking task runs, tokio does not advance the clock by itself, as it would while it waits for the socket.
    let (_running, ended) = std::sync::mpsc::channel::<()>();
    tokio::task::spawn_blocking(move || ended.recv());
    let config = ServerConfig::new().write_timeout(Some(Duration::from_secs(2)));
    let (address, handle, _) = serve(config, EchoService(Mirror)).await;
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.set_recv_buffer_size(1 << 16).unwrap();
    let mut client = socket.connect(address).await.unwrap();
    client.write_all(&framed(&echo::echo(&"x".repeat(8 << 20)))).await.unwrap();
    let mut part = vec![0; 20_000];
    for _ in 0..32 {
        client.read_exact(&mut part).await.unwrap();
        tokio::time::advance(Duration::from_millis(100)).await;
    }
    assert_eq!(handle.connections(), 1, "the connection was closed");
}

#[tokio::test(start_paused = true)]
async fn a_client_that_sends_nothing_within_the_idle_timeout_is_disconnected() {
    let config = ServerConfig::new().idle_timeout(Duration::from_secs(30));
    let service = EchoService(Mirror);
    let (mut near, far) = tokio::io::duplex(4000);
    let client = async move {
        let request = framed(&echo::echo("slow"));
        // A request in several parts and a request after a pause arrive in time.
        for part in [&request[..3], &request[3..], &request[..]] {
            tokio::time::sleep(Duration::from_secs(29)).await;
            near.write_all(part).await.unwrap();
        }
        let start = tokio::time::Instant::now();
        let mut responses = Vec::new();
        near.read_to_end(&mut responses).await.unwrap();
        assert_eq!(
            responses,
            [request.clone(), request]
                .concat()
                .iter()
                .map(|byte| if *byte == 9 { 10 } else { *byte })
                .collect::<Vec<_>>()
        );
        assert_eq!(start.elapsed().as_secs(), 30);
    };
    serve_while(client, far, &service, &config).await;
}

#[tokio::test(start_paused = true)]
async fn the_idle_timeout_does_not_run_while_a_request_is_handled() {
    let config = ServerConfig::new().idle_timeout(Duration::from_secs(30));
    let service = riak_runtime::server::unary(|request: EchoReq| async move {
        tokio::time::sleep(Duration::from_secs(100)).await;
        Ok(EchoResp { nonce: request.nonce, count: None, flag: None })
    });
    let (mut near, far) = tokio::io::duplex(4000);
    let client = async move {
        near.write_all(&framed(&echo::echo("slow"))).await.unwrap();
        let mut response = Vec::new();
        near.read_to_end(&mut response).await.unwrap();
        assert!(response.ends_with(b"slow"));
    };
    serve_while(client, far, &service, &config).await;
}

#[tokio::test]
async fn streams_that_do_not_end_are_disconnected_after_the_grace_period() {
    let counted = CountingServer::default();
    let config = ServerConfig::new().grace(Duration::from_millis(50));
    let (address, handle, serving) = serve(config, EchoService(counted.clone())).await;
    // The client of the first stream has stopped reading. The handler of the second stream hangs.
    let mut stalled = RawClient::connect(address).await;
    stalled.send(framed(&list("large", 1_000_000))).await;
    let mut hangs = RawClient::connect(address).await;
    hangs.send(framed(&list("hang", 1))).await;
    for raw in [&mut stalled, &mut hangs] {
        assert!(raw.next().await.is_some());
    }
    assert_eq!(counted.running(), 2);
    handle.shut_down();
    serving.await.unwrap();
    assert_eq!((handle.connections(), counted.running()), (0, 0));
    assert!(hangs.next().await.is_none());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn no_handler_runs_after_a_shutdown() {
    for _ in 0..20 {
        let counted = CountingServer::default();
        let config = ServerConfig::new().grace(Duration::ZERO);
        let (address, handle, serving) = serve(config, EchoService(counted.clone())).await;
        let mut clients = Vec::new();
        for _ in 0..20 {
            let mut raw = RawClient::connect(address).await;
            raw.send(framed(&list("hang", 1))).await;
            assert!(raw.next().await.is_some());
            clients.push(raw);
        }
        handle.shut_down();
        serving.await.unwrap();
        assert_eq!((handle.connections(), counted.running()), (0, 0));
    }
}

/// Sends as many responses as the request says.
struct ManyResponses;

impl StreamHandler<IndexReq> for ManyResponses {
    async fn handle(&self, request: IndexReq, replies: &mut Replies<'_, IndexResp>) -> Result<(), Failure> {
        for index in 0..request.count.unwrap_or(0) {
            let (nonce, count) = (request.nonce.clone(), Some(index));
            let sent = replies.send(&IndexResp { nonce, count, flag: None }).await;
            if request.nonce != "ignores the error" {
                sent?;
            }
        }
        Ok(())
    }
}

/// The request decides whether the client gets a stream, even if the handler always sends a stream.
#[tokio::test]
async fn a_conditional_request_decides_whether_it_gets_a_stream() {
    let index =
        |nonce: &str, count, flag| framed(&IndexReq { nonce: Blob::from(nonce), count: Some(count), flag: Some(flag) });
    let end = |frame: Frame| frame.decode::<IndexResp>().unwrap().flag;

    let once =
        unary(|IndexReq { nonce, count, .. }: IndexReq| async move { Ok(IndexResp { nonce, count, flag: None }) });
    let (address, ..) = serve(ServerConfig::default(), (once, EchoService(Mirror))).await;
    let mut raw = RawClient::connect(address).await;
    raw.send([index("a", 1, false), index("b", 1, false), index("c", 1, true)].concat()).await;
    for flag in [None, None, None, Some(true)] {
        assert_eq!(end(raw.next().await.unwrap()), flag);
    }
    assert!(raw.is_open().await);

    let (address, ..) = serve(ServerConfig::default(), (streaming(ManyResponses), EchoService(Mirror))).await;
    let mut raw = RawClient::connect(address).await;
    // Requests that get a single response may be pipelined.
    raw.send([index("a", 1, false), index("b", 0, false), index("c", 1, false)].concat()).await;
    for flag in [None, Some(true), None] {
        assert_eq!(end(raw.next().await.unwrap()), flag);
    }
    for nonce in ["several", "ignores the error"] {
        raw.send(index(nonce, 2, false)).await;
        assert!(raw.error().await.contains("asks for a single one"));
    }
    raw.send(index("d", 2, true)).await;
    for flag in [None, None, Some(true)] {
        assert_eq!(end(raw.next().await.unwrap()), flag);
    }
    assert!(raw.is_open().await);
}

/// Sends as many responses as the request says, although its client takes a single response.
struct TooManyResponses;

impl StreamHandler<EchoReq> for TooManyResponses {
    async fn handle(&self, request: EchoReq, replies: &mut Replies<'_, EchoResp>) -> Result<(), Failure> {
        for _ in 0..request.count.unwrap_or(0) {
            replies.send(&EchoResp { nonce: request.nonce.clone(), count: None, flag: None }).await?;
            tokio::task::yield_now().await;
        }
        Ok(())
    }
}

/// The client would match a second response with its next request.
#[tokio::test]
async fn a_request_of_an_operation_without_streams_gets_a_single_response() {
    let (address, ..) = serve(ServerConfig::default(), streaming(TooManyResponses)).await;
    let mut raw = RawClient::connect(address).await;
    let echo = |nonce, count| framed(&EchoReq { nonce: Blob::from(nonce), count: Some(count), flag: None });
    raw.send([echo("a", 1), echo("several", 2), echo("none", 0), echo("b", 1)].concat()).await;
    let nonce = |frame: Frame| frame.decode::<EchoResp>().unwrap().nonce;
    assert_eq!(nonce(raw.next().await.unwrap()), "a");
    assert!(raw.error().await.contains("several responses"));
    assert!(raw.error().await.contains("has not responded"));
    assert_eq!(nonce(raw.next().await.unwrap()), "b");
}

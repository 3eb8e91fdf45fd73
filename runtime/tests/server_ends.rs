//! The ends of streams, calls and servers: which frames may follow a last response, which error frame an error uses,
//! and which requests a server still responds to while it shuts down.
#![cfg(feature = "server")]

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use crate::HANG_TIMEOUT;
use crate::echo::{self, *};
use crate::raw::RawClient;
use riak_runtime::operation::ErrorFrame;
use riak_runtime::server::{
    ErrorReply, Failure, Outbox, Replies, Server, ServerConfig, ServerHandle, Service, StreamHandler,
    serve_connection_until, streaming, unary, unserved,
};
use riak_runtime::{Blob, DecodeLimits, Frame};
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, oneshot};
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// Sends the last response of a stream itself. The nonce decides whether it then returns an error, sends another
/// response, or waits for a permit first.
struct ResponsesAfterTheEnd(Arc<Semaphore>);

/// Runs the server, which shares the test's thread, until it is idle.
async fn settle() {
    for _ in 0..1000 {
        tokio::task::yield_now().await;
    }
}

impl EchoServer for ResponsesAfterTheEnd {
    async fn echo(&self, request: EchoReq) -> Result<EchoResp, Failure> {
        Mirror.echo(request).await
    }

    async fn list(&self, request: ListReq, replies: &mut Replies<'_, ListResp>) -> Result<(), Failure> {
        let last = ListResp { nonce: request.nonce.clone(), count: None, flag: Some(true) };
        replies.send(&last).await?;
        match &request.nonce[..] {
            b"fails" => Err(ErrorReply::new("too late").into()),
            b"fails later" => {
                self.0.acquire().await.unwrap().forget();
                Err(ErrorReply::new("too late").into())
            }
            b"sends" => replies.send(&last).await,
            _ => {
                self.0.acquire().await.unwrap().forget();
                Ok(())
            }
        }
    }
}

#[tokio::test]
async fn the_next_request_may_follow_the_last_response() {
    let gate = Arc::new(Semaphore::new(0));
    let (address, ..) = serve(ServerConfig::default(), EchoService(ResponsesAfterTheEnd(Arc::clone(&gate)))).await;
    let mut raw = RawClient::connect(address).await;
    raw.send(framed(&list("slow", 0))).await;
    assert_eq!(raw.next().await.unwrap().code, 18);
    // The handler has not returned yet.
    raw.send(framed(&echo::echo("next"))).await;
    settle().await;
    gate.add_permits(1);
    assert_eq!(raw.next().await.unwrap().code, 10);
}

#[tokio::test]
async fn an_error_after_the_last_response_is_dropped() {
    for refuse in [true, false] {
        let config = ServerConfig::new().refuse_behind_stream(refuse);
        let gate = Arc::new(Semaphore::new(0));
        let (address, ..) = serve(config, EchoService(ResponsesAfterTheEnd(Arc::clone(&gate)))).await;
        for nonce in ["fails", "fails later"] {
            let mut raw = RawClient::connect(address).await;
            raw.send(framed(&list(nonce, 0))).await;
            assert_eq!(raw.next().await.unwrap().code, 18);
            if nonce == "fails later" {
                gate.add_permits(1);
            }
            for nonce in ["a", "b"] {
                raw.send(framed(&echo::echo(nonce))).await;
                let response: EchoResp = raw.next().await.unwrap().decode().unwrap();
                assert_eq!(response.nonce, nonce);
            }
        }
    }
}

#[tokio::test]
async fn a_response_after_the_last_response_is_not_sent_and_closes_the_connection() {
    #[cfg(feature = "tracing")]
    let (recorded, _guard) = crate::subscriber::record();
    let service = EchoService(ResponsesAfterTheEnd(Arc::new(Semaphore::new(0))));
    let (address, ..) = serve(ServerConfig::default(), service).await;
    let mut raw = RawClient::connect(address).await;
    raw.send(framed(&list("sends", 0))).await;
    assert_eq!(raw.next().await.unwrap().code, 18);
    assert!(raw.next().await.is_none());
    // Only the server's log reports the error.
    #[cfg(feature = "tracing")]
    recorded.assert_errors(&[(tracing::Level::WARN, "Echo.List: a response was sent after the last one")]);
}

/// Sends the responses that the body of a request with code 77 names, and then returns an error.
struct ResponsesThenFails;

impl Service for ResponsesThenFails {
    fn serves(&self, code: u8) -> bool {
        code == 77
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame { code: 99, text: 3, number: None })
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        match &request.body[..] {
            b"message" => outbox.answer(&EchoResp::default())?,
            b"frame" => outbox.frame(10, &Blob::new())?,
            b"two frames" => {
                outbox.frame(10, &Blob::new())?;
                // A service might ignore the error.
                let _ = outbox.frame(10, &Blob::new());
            }
            b"frames of a stream" => {
                outbox.begin_stream();
                outbox.frame(10, &Blob::new())?;
                outbox.frame(10, &Blob::new())?;
            }
            _ => {}
        }
        Err(ErrorReply::new("mine").into())
    }
}

#[tokio::test]
async fn an_error_uses_the_error_frame_of_the_called_service() {
    let (first, ..) = serve(ServerConfig::default(), (EchoService(Mirror), ResponsesThenFails)).await;
    let (second, ..) = serve(ServerConfig::default(), (ResponsesThenFails, EchoService(Mirror))).await;
    for address in [first, second] {
        let mut raw = RawClient::connect(address).await;
        raw.send(frame(77, b"fail")).await;
        assert_eq!(raw.next().await.unwrap().code, 99);
        raw.send(framed(&echo::echo("error"))).await;
        assert_eq!(raw.error().await, "overload");
    }
}

#[tokio::test]
async fn an_error_after_a_unary_response_closes_the_connection() {
    let (address, ..) = serve(ServerConfig::default(), (ResponsesThenFails, EchoService(Mirror))).await;
    for response in ["message", "frame", "two frames"] {
        let mut raw = RawClient::connect(address).await;
        raw.send([frame(77, response.as_bytes()), framed(&echo::echo("behind"))].concat()).await;
        assert_eq!(raw.next().await.expect("the response").code, 10);
        // The client would match a second frame with its next request.
        assert!(raw.next().await.is_none(), "{response}");
    }
    let mut raw = RawClient::connect(address).await;
    raw.send(frame(77, b"frames of a stream")).await;
    for code in [10, 10, 99] {
        assert_eq!(raw.next().await.unwrap().code, code);
    }
    assert!(raw.is_open().await);
}

/// Does not respond to frames with code 78, and responds to code 17 with two streams.
struct WrongResponseCount(Mirror);

impl Service for WrongResponseCount {
    fn serves(&self, code: u8) -> bool {
        matches!(code, 17 | 78)
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ERROR)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        if request.code == 78 {
            return Ok(());
        }
        let service = EchoService(self.0.clone());
        service.call(request.clone(), outbox).await?;
        service.call(request, outbox).await
    }
}

#[tokio::test]
async fn a_call_without_a_response_gets_an_error() {
    let (address, ..) = serve(ServerConfig::default(), (EchoService(Mirror), WrongResponseCount(Mirror))).await;
    let mut raw = RawClient::connect(address).await;
    raw.send(frame(78, b"")).await;
    raw.send(framed(&echo("x"))).await;
    let error = raw.next().await.unwrap();
    assert_eq!(error.code, ERROR.code);
    assert!(error.body.to_string_lossy().contains("has not responded to the message code 78"), "{error:?}");
    assert_eq!(raw.next().await.unwrap().decode::<EchoResp>().unwrap().nonce, "x");
}

/// Counts the calls that begin and end. Each takes a second. The response to a request with a body fills the outbox.
#[derive(Default)]
struct SlowCalls {
    begun: AtomicUsize,
    ended: AtomicUsize,
}

impl Service for SlowCalls {
    fn serves(&self, _: u8) -> bool {
        true
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ERROR)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        self.begun.fetch_add(1, Ordering::Relaxed);
        tokio::time::sleep(Duration::from_secs(1)).await;
        outbox.frame(10, &vec![0; if request.body.is_empty() { 1 } else { 1 << 20 }].into())?;
        outbox.room().await;
        self.ended.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn a_unary_handler_that_has_begun_ends_after_a_disconnect() {
    let (mut client, server) = tokio::io::duplex(1000);
    client.write_all(&[frame(9, b""), frame(9, b"large"), frame(9, b"")].concat()).await.unwrap();
    drop(client);
    let (calls, config) = (SlowCalls::default(), ServerConfig::new());
    serve_connection_until(server, &calls, &config, std::future::pending()).await.unwrap_err();
    // The write of the first response fails during the second call.
    assert_eq!((calls.begun.into_inner(), calls.ended.into_inner()), (2, 2));
}

#[tokio::test]
async fn a_second_stream_for_the_same_request_is_not_sent() {
    let (address, ..) = serve(ServerConfig::default(), (WrongResponseCount(Mirror), EchoService(Mirror))).await;
    let mut raw = RawClient::connect(address).await;
    raw.send(framed(&list("x", 1))).await;
    for flag in [None, Some(true)] {
        assert_eq!(raw.next().await.unwrap().decode::<ListResp>().unwrap().flag, flag);
    }
    assert!(raw.next().await.is_none());
}

#[tokio::test]
async fn a_request_pipelined_after_a_streaming_request_is_refused() {
    let mut raw = RawClient::connect(mirror().await).await;
    raw.send([framed(&list("x", 3)), framed(&echo::echo("behind"))].concat()).await;
    let mut codes = Vec::new();
    while let Some(frame) = raw.next().await {
        codes.push(frame.code);
    }
    assert_eq!(codes.pop(), Some(0), "an error, and then the end");
    assert!(!codes.contains(&10), "{codes:?}");
}

#[tokio::test]
async fn shutdown_delivers_the_response_to_a_request_in_progress() {
    let (entered, gate) = (Arc::new(Semaphore::new(0)), Arc::new(Semaphore::new(0)));
    let gates = (Arc::clone(&entered), Arc::clone(&gate));
    let service = unary(move |request: EchoReq| {
        let (entered, gate) = gates.clone();
        async move {
            entered.add_permits(1);
            gate.acquire().await.unwrap().forget();
            Ok(EchoResp { nonce: vec![7; 300_000].into(), count: request.count, flag: None })
        }
    });
    let (address, handle, serving) = serve(ServerConfig::default(), service).await;
    let mut raw = RawClient::connect(address).await;
    raw.send(framed(&echo::echo("served"))).await;
    entered.acquire().await.unwrap().forget();
    // This request has arrived, but the server has not read it yet.
    raw.send(framed(&echo::echo("served as well"))).await;
    handle.shut_down();
    gate.add_permits(2);
    for _ in 0..2 {
        assert_eq!(raw.next().await.unwrap().body.len(), 300_004);
    }
    assert!(raw.next().await.is_none());
    drop(raw);
    serving.await.unwrap();
}

/// Serves a connection without a [`Server`](riak_runtime::server::Server), until the returned sender is used.
fn connect_until_stopped() -> (DuplexStream, oneshot::Sender<()>, JoinHandle<std::io::Result<()>>) {
    let (client, near) = tokio::io::duplex(1 << 16);
    let (stop, stopped) = oneshot::channel::<()>();
    let serving = tokio::spawn(async move {
        let (service, config) = (EchoService(Mirror), ServerConfig::new());
        serve_connection_until(near, &service, &config, async { drop(stopped.await) }).await
    });
    (client, stop, serving)
}

#[tokio::test(start_paused = true)]
async fn a_partly_received_request_is_completed_during_a_shutdown() {
    let (mut client, stop, serving) = connect_until_stopped();
    stop.send(()).unwrap();
    let requests = framed(&echo::echo("x")).repeat(2);
    let (first, rest) = requests.split_at(requests.len() - 3);
    client.write_all(first).await.unwrap();
    tokio::time::sleep(Duration::from_millis(30)).await;
    client.write_all(rest).await.unwrap();
    let mut responses = Vec::new();
    client.read_to_end(&mut responses).await.unwrap();
    assert_eq!(responses.len(), requests.len());
    drop(client);
    serving.await.unwrap().unwrap();
}

/// Sends a request, in two parts with a pause between them, and reads the response.
async fn call_slowly(client: &mut DuplexStream, nonce: &str) {
    let request = framed(&echo::echo(nonce));
    let (first, second) = request.split_at(6);
    for part in [first, second] {
        tokio::time::sleep(Duration::from_millis(30)).await;
        client.write_all(part).await.unwrap();
    }
    let mut response = vec![0; request.len()];
    client.read_exact(&mut response).await.expect("the request is lost");
    assert!(response.ends_with(nonce.as_bytes()));
}

#[tokio::test(start_paused = true)]
async fn a_request_in_transit_at_a_shutdown_gets_its_response() {
    let (mut client, stop, serving) = connect_until_stopped();
    call_slowly(&mut client, "before").await;
    // Half a millisecond, because timers are rounded up to the next millisecond.
    tokio::time::advance(Duration::from_micros(500)).await;
    stop.send(()).unwrap();
    call_slowly(&mut client, "on its way").await;
    // The close follows at once, so that the client does not send another request.
    let responded_at = Instant::now();
    assert_eq!(client.read(&mut [0]).await.unwrap(), 0);
    assert_eq!(responded_at.elapsed(), Duration::ZERO);
    drop(client);
    serving.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_shutdown_loses_no_pipelined_request() {
    let (mut client, stop, serving) = connect_until_stopped();
    stop.send(()).unwrap();
    let requests = framed(&echo::echo("together")).repeat(3);
    client.write_all(&requests).await.unwrap();
    client.read_exact(&mut vec![0; requests.len()]).await.expect("requests are lost");
    // Another caller has sent this request before the connection was closed.
    call_slowly(&mut client, "on its way").await;
    assert_eq!(client.read(&mut [0]).await.unwrap(), 0);
    drop(client);
    serving.await.unwrap().unwrap();
}

#[tokio::test]
async fn a_shutdown_loses_no_request_on_connections_that_are_not_accepted_yet() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let mut clients = Vec::new();
    for _ in 0..20 {
        let mut raw = RawClient::connect(address).await;
        raw.send(framed(&echo::echo("x"))).await;
        clients.push(raw);
    }
    let server = Server::default();
    server.handle().shut_down();
    let serving = tokio::spawn(server.serve(listener, EchoService(Mirror)));
    for raw in &mut clients {
        assert_eq!(raw.next().await.expect("there was no response").code, 10);
        assert!(raw.next().await.is_none());
    }
    drop(clients);
    serving.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_shutdown_loses_no_request_that_arrives_slowly() {
    let (mut client, stop, serving) = connect_until_stopped();
    let request = framed(&echo::echo(&"x".repeat(200)));
    stop.send(()).unwrap();
    for byte in &request {
        client.write_all(&[*byte]).await.unwrap();
        tokio::time::sleep(Duration::from_millis(30)).await;
    }
    let mut response = Vec::new();
    client.read_to_end(&mut response).await.unwrap();
    assert_eq!(response.len(), request.len());
    drop(client);
    serving.await.unwrap().unwrap();
}

/// Each caller sends its next request after a response, unless the connection has been closed by then.
#[tokio::test(start_paused = true)]
async fn a_shutdown_loses_no_request_of_callers_that_share_a_connection() {
    let (mut client, stop, serving) = connect_until_stopped();
    stop.send(()).unwrap();
    let request = framed(&echo::echo("x"));
    let (mut responses, mut idle, mut waiting) = (vec![0; 2 * request.len()], 2, 0);
    loop {
        client.write_all(&request.repeat(idle)).await.unwrap();
        waiting += idle;
        let count = client.read(&mut responses).await.unwrap();
        idle = count / request.len();
        waiting -= idle;
        let next_call = Duration::from_millis(1);
        if count == 0 || tokio::time::timeout(next_call, client.read(&mut responses)).await.is_ok() {
            break;
        }
    }
    assert_eq!(waiting, 0);
    drop(client);
    serving.await.unwrap().unwrap();
}

/// Callers that go on sending must still get their responses before short timeouts pass.
#[tokio::test(start_paused = true)]
async fn a_shutdown_does_not_delay_responses_for_long() {
    let (client, stop, serving) = connect_until_stopped();
    let (mut reading, mut writing) = tokio::io::split(client);
    let request = framed(&echo::echo("x"));
    let mut response = vec![0; request.len()];
    let sending = tokio::spawn(async move {
        let mut sent = Vec::new();
        while writing.write_all(&request).await.is_ok() {
            sent.push(Instant::now());
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        sent
    });
    stop.send(()).unwrap();
    let mut response_times = Vec::new();
    while reading.read_exact(&mut response).await.is_ok() {
        response_times.push(Instant::now());
    }
    serving.await.unwrap().unwrap();
    let sent = sending.await.unwrap();
    let longest = response_times.iter().zip(&sent).map(|(received, sent)| *received - *sent).max().unwrap();
    assert!(longest < Duration::from_millis(250), "{longest:?}");
}

#[tokio::test(start_paused = true)]
async fn an_idle_client_does_not_delay_a_shutdown() {
    let (mut client, stop, serving) = connect_until_stopped();
    call_slowly(&mut client, "before").await;
    // An incomplete request does not delay the shutdown, either.
    client.write_all(&[0, 0]).await.unwrap();
    tokio::time::sleep(Duration::from_secs(1)).await;
    let start = Instant::now();
    stop.send(()).unwrap();
    assert_eq!(client.read(&mut [0]).await.unwrap(), 0);
    assert!(start.elapsed() < Duration::from_millis(2), "{:?}", start.elapsed());
    drop(client);
    serving.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_client_that_sends_without_pause_does_not_prevent_a_shutdown() {
    let (client, stop, serving) = connect_until_stopped();
    let (mut reading, mut writing) = tokio::io::split(client);
    let sending = tokio::spawn(async move {
        let requests = framed(&echo::echo("again")).repeat(100);
        while writing.write_all(&requests).await.is_ok() {
            tokio::time::sleep(Duration::from_micros(100)).await;
        }
    });
    let responses = tokio::spawn(async move { reading.read_to_end(&mut Vec::new()).await });
    tokio::time::sleep(Duration::from_millis(100)).await;
    let start = Instant::now();
    stop.send(()).unwrap();
    responses.await.unwrap().unwrap();
    assert!(start.elapsed() < Duration::from_secs(2), "{:?}", start.elapsed());
    serving.await.unwrap().unwrap();
    sending.await.unwrap();
}

/// Responds with a stream until the server is shut down.
struct StreamUntilStopped(ServerHandle);

impl StreamHandler<ListReq> for StreamUntilStopped {
    async fn handle(&self, _: ListReq, replies: &mut Replies<'_, ListResp>) -> Result<(), Failure> {
        replies.send(&ListResp::default()).await?;
        self.0.stopped().await;
        Ok(())
    }
}

#[tokio::test]
async fn a_handler_is_notified_of_a_shutdown() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let server = Server::default();
    let handle = server.handle();
    let serving = tokio::spawn(server.serve(listener, streaming(StreamUntilStopped(handle.clone()))));
    let mut raw = RawClient::connect(address).await;
    raw.send(framed(&list("x", 0))).await;
    assert_eq!(raw.next().await.unwrap().body, []);
    handle.shut_down();
    assert_eq!(raw.next().await.expect("the last response").body, [0x18, 1]);
    assert!(raw.next().await.is_none());
    drop(raw);
    serving.await.unwrap();
}

#[tokio::test]
async fn shutdown_waits_no_longer_than_the_grace_period() {
    let grace = Duration::from_secs(100);
    let (address, handle, serving) = serve(ServerConfig::new().grace(grace), EchoService(Mirror)).await;
    let mut raw = RawClient::connect(address).await;
    raw.send(framed(&echo::echo("hang"))).await;
    while handle.connections() == 0 {
        tokio::task::yield_now().await;
    }
    settle().await;
    tokio::time::pause();
    let start = tokio::time::Instant::now();
    handle.shut_down();
    serving.await.unwrap();
    // Timers have a precision of a millisecond.
    let waited = start.elapsed();
    assert!((grace..grace + Duration::from_millis(2)).contains(&waited), "{waited:?}");
    tokio::time::resume();
    assert_eq!(handle.connections(), 0);
    assert!(raw.next().await.is_none());
}

#[tokio::test]
async fn requests_are_decoded_within_the_servers_limits() {
    let none = DecodeLimits::new().depth(0);
    let (address, ..) = serve(ServerConfig::new().decode_limits(none), EchoService(Mirror)).await;
    let mut raw = RawClient::connect(address).await;
    // An unknown group, which the decoder must not descend into.
    raw.send(frame(9, &[0x0a, 0, 0x7b, 0x7c])).await;
    assert!(raw.error().await.contains("nest"), "the error does not name the limit");
    assert!(raw.next().await.is_none());
}

/// Without a shared limit, many clients with incomplete requests could exhaust the memory.
#[tokio::test]
async fn all_connections_share_one_limit_for_large_frames() {
    const MIB: usize = 1 << 20;
    let limits = DecodeLimits::new().memory(48 * MIB);
    let (address, ..) = serve(ServerConfig::new().decode_limits(limits), EchoService(Mirror)).await;
    let large = framed(&echo::echo(&"x".repeat(30 * MIB)));
    let mut first = RawClient::connect(address).await;
    first.send(&large[..28 * MIB]).await;
    let mut second = RawClient::connect(address).await;
    // The refusal does not affect other requests on the same connection.
    second.send(framed(&echo::echo("before"))).await;
    second.send(&large).await;
    second.send(framed(&echo::echo("behind"))).await;
    assert_eq!(second.next().await.unwrap().code, 10);
    assert_eq!(second.error().await, "overload");
    assert_eq!(second.next().await.unwrap().decode::<EchoResp>().unwrap().nonce, "behind");

    first.send(&large[28 * MIB..]).await;
    assert_eq!(first.next().await.unwrap().body.len(), large.len() - 5);
    second.send(&large).await;
    assert_eq!(second.next().await.unwrap().body.len(), large.len() - 5);
}

#[tokio::test]
async fn earlier_requests_get_their_responses_before_a_handler_disconnects() {
    let (address, ..) = serve(ServerConfig::default(), EchoService(Mirror)).await;
    let mut raw = RawClient::connect(address).await;
    let requests = ["first", "second", "hang up", "never"].map(|nonce| framed(&echo::echo(nonce)));
    raw.send(requests.concat()).await;
    for nonce in ["first", "second"] {
        let response = raw.next().await.unwrap().decode::<EchoResp>().unwrap();
        assert_eq!(response.nonce, *nonce.as_bytes());
    }
    assert!(raw.next().await.is_none());
}

/// Panics at the nonce `panic`.
struct PanickingHandler;

impl EchoServer for PanickingHandler {
    async fn echo(&self, request: EchoReq) -> Result<EchoResp, Failure> {
        assert_ne!(request.nonce, "panic");
        Mirror.echo(request).await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_panic_fails_its_own_request_alone() {
    let (address, handle, serving) = serve(ServerConfig::default(), EchoService(PanickingHandler)).await;
    let mut other = RawClient::connect(address).await;
    for _ in 0..20 {
        let mut raw = RawClient::connect(address).await;
        raw.send(["a", "b", "panic", "c"].iter().flat_map(|nonce| framed(&echo::echo(nonce))).collect::<Vec<_>>())
            .await;
        for nonce in ["a", "b", "panic", "c"] {
            let response = raw.next().await.expect("the response was lost");
            if nonce == "panic" {
                let (text, _) = ERROR.read(&response.body).unwrap();
                assert_eq!(
                    (response.code, text),
                    (ERROR.code, &b"the server's handler of this request has panicked"[..])
                );
            } else {
                assert_eq!(response.decode::<EchoResp>().unwrap().nonce, nonce);
            }
        }
        assert!(raw.is_open().await);
    }
    assert!(other.is_open().await);
    drop(other);
    handle.shut_down();
    tokio::time::timeout(HANG_TIMEOUT, serving).await.unwrap().unwrap();
    assert_eq!(handle.connections(), 0);
}

/// Panics before it returns a future.
struct PanickingService;

impl Service for PanickingService {
    fn serves(&self, code: u8) -> bool {
        code == 77
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ERROR)
    }

    fn call(&self, request: Frame, _: &mut Outbox) -> impl Future<Output = Result<(), Failure>> + Send {
        assert!(request.body.is_empty(), "as asked");
        unserved(request.code)
    }
}

#[tokio::test]
async fn a_service_may_panic_before_it_returns_a_future() {
    let (address, ..) = serve(ServerConfig::default(), PanickingService).await;
    let mut raw = RawClient::connect(address).await;
    raw.send([frame(77, b"panic"), frame(77, b"")].concat()).await;
    assert!(raw.error().await.contains("panicked"));
    assert_eq!(raw.error().await, "Unknown message code: 77");
}

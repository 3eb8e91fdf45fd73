//! Misbehaving servers: every call to such a server ends within its timeout, with an error that names the cause.
#![cfg(all(feature = "client", feature = "server"))]

use std::assert_matches;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use crate::echo::{self, *};
use riak_runtime::client::{self, CallError, CallExt, Connection, ConnectionConfig, ConnectionError, NotSent};
use riak_runtime::server::{ServerConfig, serve_connection, unary};
use riak_runtime::{Blob, FrameError};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::net::TcpListener;

/// Starts a server that reads `read` bytes of requests, sends `response`, and closes the connection or keeps it open.
async fn server(read: usize, response: Vec<u8>, close: bool) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let (mut socket, _) = listener.accept().await.unwrap();
        socket.read_exact(&mut vec![0; read]).await.unwrap();
        socket.write_all(&response).await.unwrap();
        if !close {
            std::future::pending::<()>().await;
        }
    });
    address
}

fn config() -> ConnectionConfig {
    ConnectionConfig::new()
        .call_timeout(Some(Duration::from_secs(2)))
        .long_call_timeout(Some(Duration::from_secs(2)))
        .stream_idle_timeout(Some(Duration::from_secs(2)))
        .max_frame(1000)
}

fn request_len() -> usize {
    framed(&echo::echo("a")).len()
}

/// Makes three calls to a server that responds to the first call correctly and then sends `rest`. Returns the errors of
/// the second and third call.
async fn errors_after_one_response(rest: &[u8], close: bool) -> [CallError; 2] {
    let first = EchoResp { nonce: Blob::from("a"), ..EchoResp::default() };
    let response = [framed(&first), rest.to_vec()].concat();
    let address = server(3 * request_len(), response, close).await;
    let connection = Connection::connect_with(address, config()).await.unwrap();
    let call = |nonce| client::unary::<_, _, EchoResp>(&connection, echo::echo(nonce));
    let all = async { tokio::join!(call("a"), call("b"), call("c")) };
    let (a, b, c) = tokio::time::timeout(Duration::from_secs(5), all).await.expect("within the timeout");
    assert_eq!(a.unwrap().nonce, "a");
    if connection.closed().is_some() {
        let late = call("d").await.unwrap_err();
        assert_matches!(late, CallError::NotSent(NotSent::Connection(_)));
    }
    let errors = [b.unwrap_err(), c.unwrap_err()];
    assert!(errors.iter().all(CallError::may_have_been_applied), "both were sent: {errors:?}");
    errors
}

#[tokio::test]
async fn a_connection_closed_before_any_byte_of_a_response_fails_its_calls() {
    let second = framed(&EchoResp { nonce: Blob::from("b"), ..EchoResp::default() });
    for cut in 0..second.len() {
        for error in errors_after_one_response(&second[..cut], true).await {
            let Some(ConnectionError::Closed { within_frame }) = error.connection_error() else {
                panic!("cut at {cut}: {error:?}");
            };
            assert_eq!(*within_frame, cut > 0);
            assert!(matches!(error, CallError::Lost(_)) && error.is_transient() && !error.is_retryable());
        }
    }
}

#[tokio::test]
async fn invalid_frame_lengths_fail_the_connection() {
    for (length, expected) in
        [(0, FrameError::Empty), (u32::MAX, FrameError::TooLong { length: u32::MAX as usize, max: 1000 })]
    {
        let [culprit, other] = errors_after_one_response(&length.to_be_bytes(), false).await;
        let Some(ConnectionError::Frame(_)) = culprit.connection_error() else { panic!("{culprit:?}") };
        let Some(ConnectionError::Frame(found)) = other.connection_error() else { panic!("{other:?}") };
        assert_eq!(*found, expected);
        assert!(other.is_transient());
    }
    // A response that is too long may be valid: only its own call fails.
    let [culprit, other] = errors_after_one_response(&1001_u32.to_be_bytes(), false).await;
    assert_matches!(culprit, CallError::TooLong { length: 1001, max: 1000 });
    assert!(!culprit.is_transient() && matches!(other, CallError::Timeout { .. }), "{other:?}");
}

#[tokio::test]
async fn a_port_of_another_protocol_is_named() {
    for (sent, speaks) in [
        (&b"SSH-2.0-OpenSSH_9.6\r\n"[..], "speaks SSH"),
        (b"-ERR unknown command\r\n", "speaks Redis"),
        (b"-DENIED Redis is running in protected mode.\r\n", "speaks Redis"),
        (b"220 mail.example.com ESMTP\r\n", "another protocol, which is text"),
        // A TLS alert. In alerts, TLS 1.2 and 1.3 have the same version number.
        (b"\x15\x03\x03\0\x02\x02\x46", "speaks TLS from the first byte"),
    ] {
        // The server sends a greeting, or responds to the request.
        for read in [0, request_len()] {
            let address = server(read, sent.to_vec(), true).await;
            let connection = Connection::connect_with(address, config()).await.unwrap();
            let result = client::unary::<_, _, EchoResp>(&connection, echo::echo("a")).await;
            let text = result.unwrap_err().to_string();
            assert!(text.contains(speaks) && text.contains("port of protocol buffers"), "{text}");
        }
    }
}

#[tokio::test]
async fn unexpected_message_codes_fail_the_connection() {
    // 199 is in no schema, and 18 is the code of another operation.
    for code in [199, 18] {
        let [culprit, other] = errors_after_one_response(&frame(code, &[]), false).await;
        assert_matches!(culprit, CallError::UnexpectedCode { code: found, expected: 10 } if found == code,
            "{culprit:?}");
        let Some(ConnectionError::UnexpectedCode { operation: "Echo.Echo", .. }) = other.connection_error() else {
            panic!("{other:?}");
        };
    }
}

#[tokio::test]
async fn a_malformed_body_fails_only_its_own_call() {
    let response = [frame(10, &[0x0a, 9]), framed(&EchoResp::default())].concat();
    let address = server(2 * request_len(), response, false).await;
    let connection = Connection::connect_with(address, config()).await.unwrap();
    let call = |nonce| client::unary::<_, _, EchoResp>(&connection, echo::echo(nonce));
    let (bad, good) = tokio::join!(call("a"), call("b"));
    let error = bad.unwrap_err();
    assert_matches!(error, CallError::Decode(_));
    assert!(error.to_string().starts_with("the response is malformed: EchoResp: at byte 2"), "{error}");
    good.unwrap();
    assert!(connection.closed().is_none());
}

#[tokio::test]
async fn a_frame_without_a_request_closes_the_connection() {
    let address = server(0, framed(&EchoResp::default()), false).await;
    let connection = Connection::connect_with(address, config()).await.unwrap();
    while connection.closed().is_none() {
        tokio::task::yield_now().await;
    }
    assert_matches!(connection.closed(), Some(ConnectionError::Unasked { code: 10 }));
    let error = connection.closed().unwrap().to_string();
    assert!(error.ends_with("check that it speaks this protocol"), "{error}");
}

/// Unlike those of `echo`, this request has the default error message, which a server sends before it closes.
#[derive(Clone, Debug, Default, riak_derive::RiakMessage)]
#[riak(code = 1, response = PingResp)]
struct Request;

#[tokio::test(start_paused = true)]
async fn the_error_after_an_idle_timeout_says_that_the_server_has_closed_the_connection() {
    let (near, far) = tokio::io::duplex(4000);
    let (connection, driver) = Connection::new(near, config());
    let service = unary(|_: Request| async { Ok(PingResp::default()) });
    let server_config = ServerConfig::new().idle_timeout(Duration::from_secs(1));
    let _ = tokio::join!(driver, serve_connection(far, &service, &server_config));

    assert_matches!(connection.closed(), Some(ConnectionError::Unasked { code: 0 }));
    let error = connection.call(Request).await.unwrap_err().to_string();
    for text in ["has probably closed the connection", "connect again, or use a Cluster"] {
        assert!(error.contains(text), "{error}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_error_of_a_request_in_transit_says_that_the_server_is_closing_the_connection() {
    // The request stays in the first pipe, so the server is idle.
    let ((client_writer, _in_transit), (client_reader, far)) = (tokio::io::duplex(4000), tokio::io::duplex(4000));
    let (connection, driver) = Connection::new(tokio::io::join(client_reader, client_writer), ConnectionConfig::new());
    let service = unary(|_: Request| async { Ok(PingResp::default()) });
    let server_config = ServerConfig::new().idle_timeout(Duration::from_secs(1));
    let (result, ..) = tokio::join!(connection.call(Request), driver, serve_connection(far, &service, &server_config));

    let error = result.unwrap_err();
    assert_eq!(error.to_string(), "the server is closing the connection (idle timeout or shutdown)");
    assert!(error.is(client::ServerErrorKind::Overload) && error.is_retryable() && !error.may_have_been_applied());
    assert_eq!(error.server_error().unwrap().text, "overload");
}

#[tokio::test]
async fn truncated_and_malformed_streams_end_with_an_error() {
    let request = framed(&list("a", 1)).len();
    let chunk = framed(&ListResp { nonce: Blob::from("a"), ..ListResp::default() });
    let cases = [
        (chunk[..3].to_vec(), true),
        (vec![], true),
        (vec![0; 4], false),
        (frame(10, &[]), false),
        // If the body is malformed, the client cannot tell whether it is the last response.
        (frame(18, &[0x18]), false),
        (vec![], false),
    ];
    for (index, (rest, close)) in cases.into_iter().enumerate() {
        let address = server(request, [chunk.clone(), rest].concat(), close).await;
        let connection = Connection::connect_with(address, config()).await.unwrap();
        let mut stream = client::stream::<_, _, ListResp>(&connection, list("a", 1)).await.unwrap();
        stream.next().await.unwrap().unwrap();
        let queued = client::unary::<_, _, EchoResp>(&connection, echo::echo("b"));
        let (error, queued) = tokio::join!(stream.next(), queued);
        let error = error.unwrap().unwrap_err();
        let is_expected = match index {
            0 => matches!(error.connection_error(), Some(ConnectionError::Closed { within_frame: true })),
            1 => matches!(error.connection_error(), Some(ConnectionError::Closed { within_frame: false })),
            2 => matches!(error.connection_error(), Some(ConnectionError::Frame(FrameError::Empty))),
            3 => matches!(error, CallError::UnexpectedCode { code: 10, expected: 18 }),
            4 => matches!(error, CallError::Decode(_)),
            _ => matches!(error, CallError::Timeout { .. }),
        };
        assert!(is_expected, "case {index}: {error:?}");
        assert!(stream.next().await.is_none());
        let queued = queued.unwrap_err();
        assert!(!queued.may_have_been_applied(), "case {index}: {queued:?}");
        assert!(connection.closed().is_some());
    }
}

#[tokio::test]
async fn a_response_received_before_the_close_is_delivered() {
    // The server closes while the client is still sending to it.
    let (near, mut far) = tokio::io::duplex(64);
    let (connection, driver) = Connection::new(near, config());
    tokio::spawn(driver);
    let large = EchoReq { nonce: Blob::from(vec![1; 900]), ..EchoReq::default() };
    let call = tokio::spawn(async move { client::unary::<_, _, EchoResp>(&connection, large).await });
    let mut some = [0; 60];
    far.read_exact(&mut some).await.unwrap();
    drop(far);
    let error = call.await.unwrap().unwrap_err();
    assert!(!error.may_have_been_applied(), "not all of it was sent: {error:?}");

    let (near, mut far) = tokio::io::duplex(1000);
    let (connection, driver) = Connection::new(near, config());
    let call = |nonce| client::unary::<_, _, EchoResp>(&connection, echo::echo(nonce));
    let server = async {
        far.read_exact(&mut vec![0; request_len()]).await.unwrap();
        far.write_all(&frame(0, b"\x0a\x05crash\x10\x00")).await.unwrap();
        drop(far);
    };
    let (first, (), _) = tokio::join!(call("a"), server, driver);
    assert_eq!(first.unwrap_err().server_error().unwrap().text, "crash");
}

/// A server that has sent some bytes and closed, so that writes to it fail.
struct ClosedServer(&'static [u8]);

impl AsyncRead for ClosedServer {
    fn poll_read(mut self: Pin<&mut Self>, _: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let (sent, rest) = self.0.split_at(self.0.len().min(buffer.remaining()));
        buffer.put_slice(sent);
        self.0 = rest;
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for ClosedServer {
    fn poll_write(self: Pin<&mut Self>, _: &mut Context<'_>, _: &[u8]) -> Poll<io::Result<usize>> {
        Poll::Ready(Err(io::ErrorKind::BrokenPipe.into()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

/// A refusal is reported. Any other response is ignored, because the request was not sent.
#[tokio::test]
async fn a_refusal_received_before_the_close_is_reported_by_the_handshake() {
    let refused = client::handshake(&mut ClosedServer(b"\0\0\0\x07\0\x0a\x04full"), &echo::echo("a")).await;
    assert_matches!(refused, Err(ConnectionError::Refused(error)) if error.text == "full");
    for sent in [&b""[..], b"\0\0", b"\0\0\0\x01\x0a"] {
        let error = client::handshake(&mut ClosedServer(sent), &echo::echo("a")).await.unwrap_err();
        assert_matches!(&error, ConnectionError::Io(io) if io.kind() == io::ErrorKind::BrokenPipe);
    }
}

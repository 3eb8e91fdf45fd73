//! Connections that begin with a handshake, such as a login.
#![cfg(feature = "server")]

use std::io::ErrorKind;
use std::time::Duration;

use crate::echo::{self, *};
use crate::raw::RawClient;
use riak_runtime::server::{ErrorReply, Failure, Server, ServerConfig, ServerHandle, handshake};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio::time::Instant;

async fn log_in(request: ListReq) -> Result<ListResp, Failure> {
    if request.nonce == "password" {
        return Ok(ListResp::default());
    }
    Err(ErrorReply::new("wrong password").into())
}

/// Serves [`Mirror`] to clients that have logged in. The first connection panics.
async fn serve_logged_in(config: ServerConfig) -> (std::net::SocketAddr, ServerHandle, JoinHandle<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let server = Server::new(config);
    let handle = server.handle();
    let mut count = 0;
    let open = move |mut socket, _| {
        count += 1;
        assert_ne!(count, 1, "as asked");
        async {
            let login = handshake(&mut socket, "log in first", log_in).await?;
            assert_eq!(login.nonce, "password");
            Ok((socket, EchoService(Mirror)))
        }
    };
    let serving = tokio::spawn(server.serve_opened::<tokio::net::TcpStream, _, _>(listener, open));
    let mut raw = RawClient::connect(address).await;
    assert!(raw.next().await.is_none());
    (address, handle, serving)
}

#[tokio::test]
async fn a_client_that_has_logged_in_is_served() {
    let (address, ..) = serve_logged_in(ServerConfig::new()).await;
    let mut raw = RawClient::connect(address).await;
    for _ in 0..4 {
        raw.send(framed(&echo::echo("too early"))).await;
        assert_eq!(raw.error().await, "log in first");
    }
    raw.send(framed(&list("1815", 0))).await;
    assert_eq!(raw.error().await, "wrong password");
    // The next request goes to the service.
    raw.send([framed(&list("password", 0)), framed(&echo::echo("behind"))].concat()).await;
    assert_eq!(raw.next().await.unwrap().code, 18);
    assert_eq!(raw.next().await.unwrap().code, 10);
    assert!(raw.is_open().await);
}

#[tokio::test]
async fn a_client_that_cannot_log_in_is_disconnected() {
    let (address, ..) = serve_logged_in(ServerConfig::new()).await;
    let mut raw = RawClient::connect(address).await;
    for _ in 0..3 {
        raw.send(framed(&list("1815", 0))).await;
        assert_eq!(raw.error().await, "wrong password");
    }
    assert!(raw.next().await.is_none());
    let mut raw = RawClient::connect(address).await;
    raw.send(1_000_000_u32.to_be_bytes()).await;
    assert!(raw.next().await.is_none());
}

/// For example, a client may begin with TLS. The error shows the number that results if the client's first bytes are
/// read as a frame length.
#[tokio::test]
async fn bytes_of_another_protocol_are_reported() {
    for (sent, why) in [([0x16, 3, 1, 2], "369295618 bytes"), ([0; 4], "length 0")] {
        let (mut client, mut server) = tokio::io::duplex(64);
        client.write_all(&sent).await.unwrap();
        let error = handshake(&mut server, "log in first", log_in).await.unwrap_err();
        assert!(error.kind() == ErrorKind::InvalidData && error.to_string().contains(why), "{error}");
    }
}

#[tokio::test]
async fn a_client_that_sends_nothing_is_disconnected() {
    let config = ServerConfig::new().idle_timeout(Duration::from_millis(50));
    let (address, ..) = serve_logged_in(config).await;
    assert!(RawClient::connect(address).await.next().await.is_none());

    let (address, handle, serving) = serve_logged_in(ServerConfig::new()).await;
    let mut silent = RawClient::connect(address).await;
    while handle.connections() == 0 {
        tokio::task::yield_now().await;
    }
    tokio::time::pause();
    let start = Instant::now();
    handle.shut_down();
    serving.await.unwrap();
    assert!(start.elapsed() < Duration::from_secs(1), "{:?}", start.elapsed());
    tokio::time::resume();
    assert!(silent.next().await.is_none());
}

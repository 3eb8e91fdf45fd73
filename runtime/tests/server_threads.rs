//! A server on four threads that is shut down while clients drop streams, read slowly or call handlers that panic:
//! every complete response is correct, and no task or connection remains.
#![cfg(feature = "server")]

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use crate::HANG_TIMEOUT;
use crate::echo::{self, *};
use riak_runtime::FrameReader;
use riak_runtime::server::{Failure, Replies, ServerConfig};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// Counts the running handlers. The count is also correct if a handler panics or is dropped.
#[derive(Clone, Default)]
struct HandlerCounter(Arc<AtomicUsize>);

impl EchoServer for HandlerCounter {
    async fn echo(&self, request: EchoReq) -> Result<EchoResp, Failure> {
        let _running = HandlerGuard::enter(&self.0);
        tokio::task::yield_now().await;
        assert_ne!(request.nonce, "panic");
        Mirror.echo(request).await
    }

    async fn list(&self, request: ListReq, replies: &mut Replies<'_, ListResp>) -> Result<(), Failure> {
        let _running = HandlerGuard::enter(&self.0);
        for _ in 0..2000 {
            replies.send(&ListResp { nonce: request.nonce.clone(), count: None, flag: None }).await?;
        }
        replies.send(&ListResp { nonce: request.nonce, count: None, flag: Some(true) }).await
    }
}

/// Runs one client and returns how many unary responses it got, or `None` if it could not connect. Kind 0 ends with a
/// call whose handler panics; the error counts as a response. Kind 1 drops a stream, kind 2 reads after a delay, and
/// kind 3 reads at once.
async fn client(address: SocketAddr, kind: usize, index: usize) -> Option<usize> {
    let mut received = 0;
    let mut socket = TcpStream::connect(address).await.ok()?;
    let (mut reader, mut buffer) = (FrameReader::default(), Vec::new());
    let nonces: Vec<String> = (0..20).map(|at| format!("{index}/{at}")).collect();
    if kind == 1 {
        buffer.extend(framed(&echo::list(&nonces[0], 2000)));
    } else {
        nonces[..19].iter().for_each(|nonce| buffer.extend(framed(&echo::echo(nonce))));
        buffer.extend(framed(&echo::echo(if kind == 0 { "panic" } else { &nonces[19] })));
    }
    if socket.write_all(&buffer).await.is_err() {
        return Some(0);
    }
    if kind == 2 {
        tokio::time::sleep(Duration::from_millis(30)).await;
    }
    loop {
        while let Ok(Some(frame)) = reader.next_frame() {
            if kind == 1 {
                assert_eq!(frame.decode::<ListResp>().unwrap().nonce, nonces[0]);
                received += 1;
                if received > index % 100 {
                    return Some(0);
                }
            } else {
                if kind == 0 && received == 19 {
                    assert_eq!(frame.code, echo::ERROR.code);
                } else {
                    assert_eq!(frame.decode::<EchoResp>().unwrap().nonce, nonces[received]);
                }
                received += 1;
            }
            if received == 20 && kind != 1 {
                return Some(received);
            }
        }
        let read = socket.read(reader.spare());
        match tokio::time::timeout(HANG_TIMEOUT, read).await.expect("the server does not respond") {
            Ok(count) if count > 0 => reader.advance(count),
            _ => return Some(received),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_server_on_many_threads_loses_no_response_and_leaks_nothing() {
    for round in 0..6 {
        let counted = HandlerCounter::default();
        let config = ServerConfig::new().grace(Duration::from_secs(3));
        let (address, handle, serving) = serve(config, EchoService(counted.clone())).await;

        // Without a shutdown, every response arrives.
        let mut clients = JoinSet::new();
        for index in 0..60 {
            clients.spawn(async move { (index % 4, client(address, index % 4, index).await) });
        }
        while let Some(ended) = clients.join_next().await {
            let (kind, received) = ended.unwrap();
            let expected = [20, 0, 20, 20][kind];
            assert_eq!(received, Some(expected), "kind {kind}");
        }

        // With a shutdown, each client ends, and all responses that it got are correct.
        for index in 0..60 {
            clients.spawn(async move { (index % 4, client(address, index % 4, index).await) });
        }
        tokio::time::sleep(Duration::from_millis(round * 3)).await;
        handle.shut_down();
        while let Some(ended) = clients.join_next().await {
            ended.unwrap();
        }
        tokio::time::timeout(HANG_TIMEOUT, serving).await.expect("the shutdown does not end").unwrap();
        assert_eq!((handle.connections(), counted.0.load(Ordering::Relaxed)), (0, 0));
        assert!(TcpStream::connect(address).await.is_err());
    }
}

//! A server of the echo schema, on a thread and runtime of its own, with configurable faults.
#![allow(dead_code, missing_docs, unreachable_pub, reason = "each test uses its part of it")]

use std::collections::HashSet;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use riak_runtime::Blob;
use riak_runtime::server::{Failure, Replies, Server, ServerHandle};
use tokio::net::{TcpListener, TcpStream};

use crate::HANG_TIMEOUT;
use crate::echo::{EchoReq, EchoResp, EchoServer, EchoService, FoldReq, FoldResp, ListReq, ListResp, Mirror};
use crate::load::Outcomes;

/// How many of a thousand requests or connections have each fault.
#[derive(Debug, Default)]
pub struct Faults {
    /// A connection is closed as soon as it is accepted.
    pub refusals: AtomicU32,
    /// A connection is closed in place of a response.
    pub disconnects: AtomicU32,
    /// A connection is closed after a second without a response.
    pub stalls: AtomicU32,
    /// A response takes five milliseconds.
    pub delays: AtomicU32,
}

#[derive(Debug)]
pub struct FaultyServer {
    pub faults: Arc<Faults>,
    handled: Nonces,
    handle: ServerHandle,
}

/// The nonces of the requests that have reached a handler.
type Nonces = Arc<Mutex<HashSet<Blob>>>;

/// Starts a server, which runs until the process ends.
pub fn start() -> (SocketAddr, FaultyServer) {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let address = listener.local_addr().unwrap();
    let server = Server::default();
    let started = FaultyServer { faults: Arc::default(), handled: Arc::default(), handle: server.handle() };
    let mirror = FaultyMirror { faults: Arc::clone(&started.faults), handled: Arc::clone(&started.handled) };
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let open = move |socket: TcpStream, _| {
            let is_refused = occurs(&mirror.faults.refusals);
            let service = EchoService(mirror.clone());
            std::future::ready(if is_refused { Err(ErrorKind::Other.into()) } else { Ok((socket, service)) })
        };
        runtime.block_on(async { server.serve_opened(TcpListener::from_std(listener).unwrap(), open).await });
    });
    (address, started)
}

fn occurs(chance: &AtomicU32) -> bool {
    fastrand::u32(..1000) < chance.load(Ordering::Relaxed)
}

impl Faults {
    /// Injects the faults of a request.
    async fn inject(&self) -> Result<(), Failure> {
        if occurs(&self.delays) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let is_stalled = occurs(&self.stalls);
        if is_stalled {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        if is_stalled || occurs(&self.disconnects) { Err(Failure::Hangup) } else { Ok(()) }
    }
}

/// [`Mirror`] with faults.
#[derive(Clone)]
struct FaultyMirror {
    faults: Arc<Faults>,
    handled: Nonces,
}

impl FaultyMirror {
    async fn begin(&self, nonce: &[u8]) -> Result<(), Failure> {
        // Copied, so that the set does not keep the connection's read buffers alive.
        self.handled.lock().unwrap().insert(nonce.to_vec().into());
        self.faults.inject().await
    }
}

impl EchoServer for FaultyMirror {
    async fn echo(&self, request: EchoReq) -> Result<EchoResp, Failure> {
        self.begin(&request.nonce).await?;
        Mirror.echo(request).await
    }

    async fn fold(&self, request: FoldReq) -> Result<FoldResp, Failure> {
        self.begin(&request.nonce).await?;
        Mirror.fold(request).await
    }

    /// Marks the last response itself, so that each response has a number.
    async fn list(&self, request: ListReq, replies: &mut Replies<'_, ListResp>) -> Result<(), Failure> {
        self.begin(&request.nonce).await?;
        let count = request.count.unwrap_or(1);
        for index in 0..count {
            let (nonce, flag) = (request.nonce.clone(), (index + 1 == count).then_some(true));
            replies.send(&ListResp { nonce, count: Some(index), flag }).await?;
        }
        Ok(())
    }
}

impl FaultyServer {
    /// Waits until all connections are closed.
    pub async fn wait_until_closed(&self) {
        let start = Instant::now();
        while self.handle.connections() > 0 {
            assert!(start.elapsed() < HANG_TIMEOUT, "{} connections are left", self.handle.connections());
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    }

    /// Checks that no call has run whose error says that it was not applied. All connections have to be closed.
    pub fn check_not_applied(&self, outcomes: &Outcomes) {
        let handled = self.handled.lock().unwrap();
        let wrongly_reported =
            outcomes.not_applied.lock().unwrap().iter().filter(|nonce| handled.contains(*nonce)).count();
        assert_eq!(wrongly_reported, 0, "calls have run although they were reported as not applied");
    }
}

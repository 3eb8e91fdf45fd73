//! Servers that stall or disappear during the security handshake, and after it.
//!
//! At every stage, a call ends in time, and its error says that it may have been applied only if it was sent.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use riak_client::client::ConnectionError;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};
use riak_client::{CallError, CallOptions, ClientConfig, Riak};
use riak_runtime::client::Node as NodeAddress;
use riak_runtime::tls::TlsConfig;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::version::{TLS12, TLS13};
use tokio_rustls::rustls::{ServerConfig, SupportedProtocolVersion};
use tokio_rustls::server::TlsStream;

use super::authority::{Authority, for_localhost};
use super::{default_provider, start_secured, start_secured_member};
use crate::put;

/// The stage at which a server fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Accepted,
    HalfOfStart,
    Start,
    HalfOfHello,
    Handshake,
    HalfOfAuthentication,
    Request,
    HalfOfResponse,
}

const STAGES: [Stage; 8] = [
    Stage::Accepted,
    Stage::HalfOfStart,
    Stage::Start,
    Stage::HalfOfHello,
    Stage::Handshake,
    Stage::HalfOfAuthentication,
    Stage::Request,
    Stage::HalfOfResponse,
];

/// The behaviour of the server at that stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    /// Stops responding.
    Stalls,
    /// Closes the socket without a TLS close.
    Closes,
    /// Sends a TLS close, and keeps the socket open.
    SendsTlsClose,
}

#[derive(Clone)]
struct FaultyServer {
    acceptor: TlsAcceptor,
    stage: Stage,
    fault: Fault,
    /// Notified when a connection has failed.
    failed: Arc<Notify>,
}

impl FaultyServer {
    fn new(authority: &Authority, version: &'static SupportedProtocolVersion, stage: Stage, fault: Fault) -> Self {
        Self { acceptor: acceptor(authority, version), stage, fault, failed: Arc::default() }
    }

    /// Serves for the duration of the test. Returns the port.
    async fn start(self) -> u16 {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((socket, _)) = listener.accept().await {
                let server = self.clone();
                connections.spawn(async move {
                    // Errors are expected: some tests are about clients that disconnect.
                    let _ = server.serve(socket).await;
                    server.failed.notify_one();
                });
            }
        });
        port
    }

    async fn serve(&self, mut socket: TcpStream) -> io::Result<()> {
        socket.set_nodelay(true)?;
        if self.stage > Stage::Accepted {
            discard_frame(&mut socket).await?;
            let response: &[u8] = if self.stage == Stage::HalfOfStart { &[0, 0] } else { &[0, 0, 0, 1, 255] };
            socket.write_all(response).await?;
        }
        if self.stage == Stage::HalfOfHello {
            // The header of a record, and the first byte of its content.
            socket.write_all(&[22, 3, 3, 0, 100, 2]).await?;
        }
        if self.stage <= Stage::HalfOfHello {
            if self.fault == Fault::Stalls {
                self.stall().await?;
            }
            return Ok(());
        }
        let mut secured = self.acceptor.accept(socket).await?;
        self.respond(&mut secured).await?;
        match self.fault {
            Fault::Stalls => self.stall().await,
            Fault::Closes => Ok(()),
            Fault::SendsTlsClose => {
                secured.shutdown().await?;
                self.stall().await
            }
        }
    }

    /// Keeps the connection open for good.
    async fn stall(&self) -> io::Result<()> {
        self.failed.notify_one();
        std::future::pending().await
    }

    async fn respond(&self, secured: &mut TlsStream<TcpStream>) -> io::Result<()> {
        discard_frame(secured).await?;
        if self.stage == Stage::HalfOfAuthentication {
            secured.write_all(&[0, 0, 0]).await?;
        }
        if self.stage > Stage::HalfOfAuthentication {
            secured.write_all(&[0, 0, 0, 1, 254]).await?;
            secured.flush().await?;
            discard_frame(secured).await?;
        }
        if self.stage == Stage::HalfOfResponse {
            secured.write_all(&[0, 0, 0, 100, 10, 1, 2, 3]).await?;
        }
        secured.flush().await
    }
}

/// Accepts handshakes of this version of TLS.
pub(super) fn acceptor(authority: &Authority, version: &'static SupportedProtocolVersion) -> TlsAcceptor {
    let (certificate, key) = authority.sign(for_localhost);
    let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap();
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap();
    let config = ServerConfig::builder_with_provider(Arc::new(default_provider()))
        .with_protocol_versions(&[version])
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certificate], key)
        .unwrap();
    TlsAcceptor::from(Arc::new(config))
}

/// Reads a frame and discards it.
pub(super) async fn discard_frame(io: &mut (impl AsyncRead + Unpin)) -> io::Result<()> {
    let length = io.read_u32().await?;
    io.read_exact(&mut vec![0; usize::try_from(length).unwrap()]).await.map(drop)
}

fn client(authority: &Authority, ports: &[u16]) -> Riak {
    let config = ClientConfig::new(ports.iter().map(|&port| NodeAddress::new("localhost", port)))
        .credentials("alice", "secret")
        .tls(TlsConfig::new().ca_pem(authority.pem()));
    Riak::lazy(config).unwrap()
}

async fn get(riak: &Riak, within: Duration) -> Result<(), CallError> {
    let limited = riak.with(CallOptions::new().timeout(within));
    limited.kv().get(RpbGetReq::new("b", "k")).await.map(drop)
}

/// Runs a future while the paused clock advances at most 50 times as fast as real time.
///
/// Otherwise, the clock would jump to the next timeout while a packet is in transit. Only Linux usually delivers a packet
/// on loopback before the call that sends it returns.
async fn with_throttled_clock<T>(future: impl Future<Output = T>) -> T {
    let mut future = std::pin::pin!(future);
    loop {
        match tokio::time::timeout(Duration::from_millis(50), &mut future).await {
            Ok(output) => return output,
            Err(_) => std::thread::sleep(Duration::from_millis(1)),
        }
    }
}

/// Returns the error of a put to a server that fails, and how long the call took. After the failure, tokio's clock is
/// paused, so that timeouts expire at once.
async fn failed_put(server: FaultyServer, authority: &Authority, options: CallOptions) -> (CallError, Duration) {
    let failed = Arc::clone(&server.failed);
    let closes_after_request = server.fault != Fault::Stalls && server.stage >= Stage::Request;
    let riak = client(authority, &[server.start().await]).with(options);
    let started = tokio::time::Instant::now();
    let put = RpbPutReq::new("b", RpbContent::new("v"));
    let call = tokio::spawn(async move { riak.kv().put(put).await });
    failed.notified().await;
    tokio::time::pause();
    let result = if closes_after_request { with_throttled_clock(call).await } else { call.await };
    let error = result.unwrap().unwrap_err();
    let duration = started.elapsed();
    tokio::time::resume();
    (error, duration)
}

fn cases() -> impl Iterator<Item = (Stage, Fault)> {
    [Fault::Stalls, Fault::Closes, Fault::SendsTlsClose]
        .into_iter()
        .flat_map(|fault| STAGES.map(|stage| (stage, fault)))
        .filter(|&(stage, fault)| fault != Fault::SendsTlsClose || stage >= Stage::Handshake)
}

#[tokio::test]
async fn a_call_ends_in_time_at_whatever_stage_the_server_fails() {
    const CALL_TIMEOUT: Duration = Duration::from_secs(30);
    let authority = Authority::new();
    for (stage, fault) in cases() {
        for version in [&TLS12, &TLS13] {
            let server = FaultyServer::new(&authority, version, stage, fault);
            let (error, duration) = failed_put(server, &authority, CallOptions::new().timeout(CALL_TIMEOUT)).await;
            let case = format!("{stage:?} {fault:?} {version:?}: {error:?}");
            assert!(duration < CALL_TIMEOUT * 2, "{case}");
            assert!(!case.contains("secret") && !error.to_string().contains("secret"), "{case}");
            assert_eq!(error.may_have_been_applied(), stage >= Stage::Request, "{case}");
            assert!(error.is_transient(), "{case}");
            if fault != Fault::Stalls && stage >= Stage::Request {
                // The server closed the connection, with or without a TLS close.
                let half = stage == Stage::HalfOfResponse;
                let Some(ConnectionError::Closed { within_frame }) = error.connection_error() else {
                    panic!("{case}");
                };
                assert_eq!(*within_frame, half, "{case}");
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_fails_during_the_handshake_leaves_time_for_another() {
    let authority = Authority::new();
    let (_cluster, good) = start_secured_member(authority.sign(for_localhost)).await;
    let mut running = JoinSet::new();
    for (stage, fault) in cases() {
        let port = FaultyServer::new(&authority, &TLS13, stage, fault).start().await;
        let riak = client(&authority, &[port, good.addr().port()]);
        running.spawn(async move {
            for _ in 0..4 {
                let result = get(&riak, Duration::from_secs(60)).await;
                assert!(result.is_ok(), "{stage:?} {fault:?}: {result:?}");
            }
        });
    }
    with_throttled_clock(running.join_all()).await;
}

/// If a call is dropped while its frame is being written, the rest of the frame is written as well, or the connection
/// closes. Otherwise, the next frames would be misread.
#[tokio::test]
async fn large_values_are_intact_among_dropped_calls() {
    let authority = Authority::new();
    let (_node, good) = start_secured(authority.sign(for_localhost)).await;
    let riak = client(&authority, &[good.addr().port()]);
    let mut running = JoinSet::new();
    for number in 0..4_u8 {
        let riak = riak.clone();
        running.spawn(async move {
            let value = vec![number; 1 << (18 + number)];
            riak.kv().put(put(vec![number], value.clone())).await.unwrap();
            let found = riak.kv().get(RpbGetReq::new("b", vec![number])).await.unwrap();
            assert!(found.content[0].value == value, "{number}");
        });
    }
    for number in 0..20 {
        let riak = riak.clone();
        running.spawn(async move {
            let put = put("given up", vec![b'x'; 1 << 20]);
            let _ = tokio::time::timeout(Duration::from_millis(number), riak.kv().put(&put)).await;
            let found = riak.kv().get(RpbGetReq::new("b", "nothing")).await.unwrap();
            assert_eq!(found.content, []);
        });
    }
    while let Some(result) = running.join_next().await {
        result.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn deadlines_expire_with_a_paused_clock() {
    let authority = Authority::new();
    let (_node, good) = start_secured(authority.sign(for_localhost)).await;
    let riak = client(&authority, &[good.addr().port()]);
    for _ in 0..3 {
        with_throttled_clock(riak.server().ping()).await.unwrap();
        // This exceeds all idle timeouts and lifetimes of connections.
        tokio::time::sleep(Duration::from_hours(2)).await;
    }
    let stalls = FaultyServer::new(&authority, &TLS13, Stage::Handshake, Fault::Stalls).start().await;
    let (started, within) = (tokio::time::Instant::now(), Duration::from_secs(3));
    let error = with_throttled_clock(get(&client(&authority, &[stalls]), within)).await.unwrap_err();
    assert!(!error.may_have_been_applied() && error.is_retryable(), "{error:?}");
    assert!((within..within * 2).contains(&started.elapsed()), "{:?}", started.elapsed());
}

/// An error that says that the node is down would be misleading.
#[tokio::test]
async fn the_error_names_the_step_without_a_response() {
    let authority = Authority::new();
    for (stage, step) in [(Stage::Accepted, "TLS"), (Stage::Start, "TLS"), (Stage::Handshake, "authenticat")] {
        let server = FaultyServer::new(&authority, &TLS13, stage, Fault::Stalls);
        let (error, _) = failed_put(server, &authority, CallOptions::new()).await;
        let error = error.to_string();
        assert!(error.contains(step), "{stage:?}: {error}");
    }
}

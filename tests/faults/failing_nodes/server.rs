//! [`Server`]: the fake node of these tests. It handles one request of a connection at a time, as Riak does. Tests make
//! it slow (`set_latency`), change its responses (`set_responses`, `fail_with`) or its state (`set_state`).
//!
//! Each frame of a response takes the time that is set for the request.
//!
//! Clients reach it by [`DirectConnector`] connections without a socket, so that a test can pause the clock. Times are
//! then exact, however busy the machine is. Through a socket (`listen`), the clock must run.

use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use riak_client::Frame;
use riak_client::riak_kv::{RpbGetReq, RpbIndexResp, RpbListKeysResp, RpbMapRedResp, RpbPutReq};
use riak_runtime::client::{
    Cluster, ClusterConfig, Connecting, Connection, ConnectionConfig, ConnectionError, Connector, Node, Pool,
    PoolConfig, TcpConnector,
};
use riak_runtime::{FrameReader, WriteBuffer};
use riak_testkit::Store;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::{Instant, sleep};

use super::ms;

/// The size of the write buffer.
const WRITE_BUFFER_SIZE: usize = 1024;

pub(crate) const PING: u8 = 1;
pub(crate) const LIST_KEYS: u8 = 17;
pub(crate) const INDEX: u8 = 25;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Up,
    /// The node's process is suspended: the kernel still accepts connections, but the node does not respond.
    Frozen,
    /// Nothing listens on the node's port.
    Down,
    /// Connections are accepted and then closed, as by a load balancer without backends.
    Closing,
    /// Packets are lost: connects never end, and a connection is dead once it has carried a request.
    Lost,
}

/// Returns the response to a request; `None` for the default response.
type CustomResponse = dyn Fn(&Frame) -> Option<Vec<u8>> + Send + Sync;

/// How long the node takes, and how it responds.
struct Behaviour {
    /// The time for each frame of the response to a request.
    request_time: Arc<dyn Fn(&Frame) -> Duration + Send + Sync>,
    custom_response: Arc<CustomResponse>,
    /// The time for a connect.
    connect_time: Duration,
    /// How long a connection stays open in the state [`State::Closing`].
    close_time: Duration,
    /// The processor time that a new connection costs, for example to check a password.
    login_time: Duration,
    /// The time for which a new connection occupies one of the `login_threads`, even if the client has given up.
    blocking_login_time: Duration,
    /// The idle time after which a firewall drops a connection: later bytes are lost.
    firewall_timeout: Duration,
}

pub(crate) struct Server {
    pub(crate) node: Node,
    state: watch::Sender<State>,
    behaviour: Mutex<Behaviour>,
    /// The node's processor, which logins share with the beginning of each request.
    processor: Semaphore,
    /// The threads for blocking logins.
    login_threads: Semaphore,
    store: Store,
    /// Closes all connections.
    close_all: Notify,
    connects: AtomicUsize,
    open_connections: AtomicUsize,
    pings: AtomicUsize,
    /// The number of requests on each connection, without pings, in the order in which the connections were opened.
    connections: Mutex<Vec<usize>>,
}

/// All servers, by the ports of their nodes.
static SERVERS: Mutex<Vec<Arc<Server>>> = Mutex::new(Vec::new());

impl Server {
    /// Starts servers that take a millisecond for each request.
    pub(crate) fn start<const N: usize>() -> [Arc<Self>; N] {
        [(); N].map(|()| {
            let mut servers = SERVERS.lock().unwrap();
            let behaviour = Behaviour {
                request_time: Arc::new(|_| ms(1)),
                custom_response: Arc::new(|_| None),
                connect_time: Duration::ZERO,
                close_time: Duration::ZERO,
                login_time: Duration::ZERO,
                blocking_login_time: Duration::ZERO,
                firewall_timeout: Duration::MAX,
            };
            let port = u16::try_from(servers.len()).unwrap();
            servers.push(Arc::new(Self {
                node: Node::new("server", port),
                state: watch::Sender::new(State::Up),
                behaviour: Mutex::new(behaviour),
                processor: Semaphore::new(1),
                login_threads: Semaphore::new(0),
                store: Store::new(),
                close_all: Notify::new(),
                connects: AtomicUsize::new(0),
                open_connections: AtomicUsize::new(0),
                pings: AtomicUsize::new(0),
                connections: Mutex::default(),
            }));
            Arc::clone(&servers[servers.len() - 1])
        })
    }

    fn behaviour(&self) -> MutexGuard<'_, Behaviour> {
        self.behaviour.lock().unwrap()
    }

    /// Sets the time for each frame of the response to a request.
    pub(crate) fn set_latencies(&self, request_time: impl Fn(&Frame) -> Duration + Send + Sync + 'static) {
        self.behaviour().request_time = Arc::new(request_time);
    }

    /// Sets the time for all requests except pings, in milliseconds.
    pub(crate) fn set_latency(&self, millis: u64) {
        self.set_latencies(move |request| ms(if request.code == PING { 1 } else { millis }));
    }

    /// Makes gets of the key `slow` take this many milliseconds, and all other requests one.
    pub(crate) fn set_slow_key(&self, millis: u64) {
        // A deadline may follow the key in the request.
        let is_slow = |get: &Frame| get.body.windows(4).any(|part| part == b"slow");
        self.set_latencies(move |get| ms(if is_slow(get) { millis } else { 1 }));
    }

    /// Sets the responses to requests. `None` is the default response.
    pub(crate) fn set_responses(&self, responses: impl Fn(&Frame) -> Option<Vec<u8>> + Send + Sync + 'static) {
        self.behaviour().custom_response = Arc::new(responses);
    }

    /// Responds to all requests except pings with this error.
    pub(crate) fn fail_with(&self, text: &'static str) {
        self.set_responses(move |request| (request.code != PING).then(|| error(text)));
    }

    pub(crate) fn stop_failing(&self) {
        self.set_responses(|_| None);
    }

    pub(crate) fn set_connect_time(&self, millis: u64) {
        self.behaviour().connect_time = ms(millis);
    }

    pub(crate) fn set_close_time(&self, millis: u64) {
        self.behaviour().close_time = ms(millis);
    }

    pub(crate) fn set_login_time(&self, millis: u64) {
        self.behaviour().login_time = ms(millis);
    }

    pub(crate) fn enable_blocking_logins(&self, millis: u64, threads: usize) {
        self.behaviour().blocking_login_time = ms(millis);
        self.login_threads.add_permits(threads);
    }

    pub(crate) fn set_firewall_timeout(&self, millis: u64) {
        self.behaviour().firewall_timeout = ms(millis);
    }

    pub(crate) fn set_state(&self, state: State) {
        self.state.send_replace(state);
    }

    /// Closes all connections.
    pub(crate) fn close_connections(&self) {
        self.close_all.notify_waiters();
    }

    /// Returns how often a client has begun to connect.
    pub(crate) fn connects(&self) -> usize {
        self.connects.load(Ordering::SeqCst)
    }

    /// Returns how many connections are open.
    pub(crate) fn open_connections(&self) -> usize {
        self.open_connections.load(Ordering::SeqCst)
    }

    /// Returns how many requests each connection has carried so far, including closed connections.
    pub(crate) fn connections(&self) -> Vec<usize> {
        self.connections.lock().unwrap().clone()
    }

    /// Returns the number of pings so far.
    pub(crate) fn pings(&self) -> usize {
        self.pings.load(Ordering::SeqCst)
    }

    /// Returns the number of requests so far, without pings.
    pub(crate) fn requests(&self) -> usize {
        self.connections.lock().unwrap().iter().sum()
    }

    /// Serves the connections of a socket in tasks of this runtime.
    pub(crate) fn listen(self: &Arc<Self>, listener: TcpListener) -> SocketAddr {
        let (server, address) = (Arc::clone(self), listener.local_addr().unwrap());
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                socket.set_nodelay(true).unwrap();
                tokio::spawn(Arc::clone(&server).serve(socket));
            }
        });
        address
    }

    /// Takes a new connection, and returns the client's end of it.
    async fn accept(self: Arc<Self>, config: ConnectionConfig) -> Result<Connection, ConnectionError> {
        self.connects.fetch_add(1, Ordering::SeqCst);
        let Behaviour { connect_time, close_time, login_time, blocking_login_time, .. } = *self.behaviour();
        sleep(connect_time).await;
        let (near, far) = tokio::io::duplex(256 * 1024);
        let state = *self.state.borrow();
        match state {
            State::Down => return Err(io::Error::from(io::ErrorKind::ConnectionRefused).into()),
            State::Lost => std::future::pending().await,
            State::Closing => {
                tokio::spawn(async move {
                    sleep(close_time).await;
                    drop(far);
                });
            }
            State::Up | State::Frozen => drop(tokio::spawn(Arc::clone(&self).serve(far))),
        }
        for _ in 0..login_time.as_millis() {
            self.wait_until_responsive().await;
            let _turn = self.processor.acquire().await;
            sleep(ms(1)).await;
        }
        if !blocking_login_time.is_zero() {
            let login = tokio::spawn(async move {
                let _thread = self.login_threads.acquire().await;
                sleep(blocking_login_time).await;
            });
            login.await.map_err(io::Error::other)?;
        }
        let (connection, driver) = Connection::new(near, config);
        tokio::spawn(driver);
        Ok(connection)
    }

    /// Waits while the process is suspended, and for ever if packets are lost.
    async fn wait_until_responsive(&self) {
        let mut states = self.state.subscribe();
        let state = states.wait_for(|state| *state != State::Frozen).await.map(|state| *state);
        if state.expect("`self` owns the sender") == State::Lost {
            std::future::pending::<()>().await;
        }
    }

    async fn serve(self: Arc<Self>, mut io: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
        let _open = OpenConnection::new(&self);
        tokio::select! {
            result = self.serve_requests(&mut io) => result,
            // Dropping a socket does not close it while another test starts a process, which has a copy of it until `exec`.
            () = self.close_all.notified() => io.shutdown().await,
        }
    }

    async fn serve_requests(&self, mut io: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
        let index = self.connections.lock().unwrap().len();
        self.connections.lock().unwrap().push(0);
        let (mut reader, mut responses) = (FrameReader::default(), Vec::new());
        loop {
            let silent_since = Instant::now();
            let count = io.read(reader.spare()).await?;
            if count == 0 {
                return Ok(());
            }
            let firewall_timeout = self.behaviour().firewall_timeout;
            if silent_since.elapsed() > firewall_timeout {
                std::future::pending::<()>().await;
            }
            reader.advance(count);
            while let Some(request) = reader.next_frame().map_err(io::Error::other)? {
                self.connections.lock().unwrap()[index] += usize::from(request.code != PING);
                self.pings.fetch_add(usize::from(request.code == PING), Ordering::SeqCst);
                self.wait_until_responsive().await;
                drop(self.processor.acquire().await);
                let request_time = Arc::clone(&self.behaviour().request_time)(&request);
                sleep(request_time).await;
                let custom_response = Arc::clone(&self.behaviour().custom_response);
                let response = custom_response(&request).unwrap_or_else(|| self.default_response(&request));
                let mut frames = frames(&response).into_iter().peekable();
                while let Some(frame) = frames.next() {
                    responses.extend(frame);
                    if frames.peek().is_some() || responses.len() >= WRITE_BUFFER_SIZE {
                        self.wait_until_responsive().await;
                        io.write_all(&std::mem::take(&mut responses)).await?;
                    }
                    if frames.peek().is_some() {
                        sleep(request_time).await;
                    }
                }
            }
            self.wait_until_responsive().await;
            io.write_all(&std::mem::take(&mut responses)).await?;
        }
    }

    /// Returns the default response. Gets and puts are handled by a store; listings, queries and jobs get an empty last
    /// part; other requests get a response without a body.
    fn default_response(&self, request: &Frame) -> Vec<u8> {
        let mut response = WriteBuffer::new();
        let done = Some(true);
        match request.code {
            9 => response.push(10, &self.store.get(&request.decode::<RpbGetReq>().unwrap()).unwrap()),
            11 => response.push(12, &self.store.put(&request.decode::<RpbPutReq>().unwrap()).unwrap()),
            17 => response.push(18, &RpbListKeysResp { done, ..RpbListKeysResp::default() }),
            23 => response.push(24, &RpbMapRedResp { done, ..RpbMapRedResp::default() }),
            25 => response.push(26, &RpbIndexResp { done, ..RpbIndexResp::default() }),
            code => return frame(code + 1, &[]),
        }
        .unwrap();
        response.to_vec()
    }
}

/// Counts a connection as open until it is dropped, which also happens if its runtime ends.
struct OpenConnection<'a>(&'a Server);

impl<'a> OpenConnection<'a> {
    fn new(server: &'a Server) -> Self {
        server.open_connections.fetch_add(1, Ordering::SeqCst);
        Self(server)
    }
}

impl Drop for OpenConnection<'_> {
    fn drop(&mut self) {
        self.0.open_connections.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Splits a response into its frames, the last of which may be incomplete.
fn frames(mut response: &[u8]) -> Vec<&[u8]> {
    let mut frames = Vec::new();
    while let Some(length) = response.first_chunk() {
        let (frame, rest) = response.split_at(response.len().min(u32::from_be_bytes(*length) as usize + 4));
        frames.push(frame);
        response = rest;
    }
    frames
}

pub(crate) fn frame(code: u8, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len() + 1).unwrap();
    [&length.to_be_bytes()[..], &[code], body].concat()
}

/// Returns the frame of an error response.
pub(crate) fn error(text: &str) -> Vec<u8> {
    let length = u8::try_from(text.len()).unwrap();
    frame(0, &[&[0x0a, length], text.as_bytes(), &[0x10, 0]].concat())
}

/// Connects to the servers.
#[derive(Debug, Default)]
pub(crate) struct DirectConnector(pub(crate) ConnectionConfig);

impl Connector for DirectConnector {
    fn connect<'a>(&'a self, node: &'a Node) -> Connecting<'a> {
        let server = Arc::clone(&SERVERS.lock().unwrap()[usize::from(node.port())]);
        Box::pin(server.accept(self.0.clone()))
    }

    fn connect_timeout(&self) -> Duration {
        self.0.connect_timeout
    }

    fn queue_limits(&self) -> (usize, usize) {
        TcpConnector::new(self.0.clone()).queue_limits()
    }
}

/// Creates a client for these servers, which pings and probes them like a client of `Riak::connect`. It does
/// not ask them for their cluster, because tests count their requests.
pub(crate) fn cluster(servers: &[&Arc<Server>], config: ClusterConfig) -> Cluster {
    cluster_with(Arc::new(DirectConnector::default()), servers, config)
}

/// Creates a client like [`cluster`], but with this connector.
pub(crate) fn cluster_with(
    connector: Arc<DirectConnector>,
    servers: &[&Arc<Server>],
    config: ClusterConfig,
) -> Cluster {
    let nodes = servers.iter().map(|server| server.node.clone());
    Cluster::for_riak(nodes, connector, config.membership_check(false))
}

pub(crate) fn pool(server: &Server, config: PoolConfig) -> Pool {
    Pool::new(server.node.clone(), Arc::new(DirectConnector::default()), config)
}

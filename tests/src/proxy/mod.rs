//! [`Proxy`]: an unreliable network between a client and a node.
//!
//! The proxy forwards frames after a delay, and injects the faults of networks and broken servers into some of them.
//! Which frames are affected depends on a seed. Invariant: a frame without a fault is forwarded whole, in order, and
//! not before it is due.

mod faults;
mod link;

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader, BufWriter};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

use crate::network::Network;
use crate::socket::{Halves, Listener, ReadHalf, Transport, WriteHalf};
use link::Link;

pub use faults::Faults;

/// The capacity, in packets, of the queue for each direction of a connection.
const QUEUE_CAPACITY: usize = 4096;

/// A proxy with configurable faults. It runs until it is dropped.
///
/// ```
/// use std::time::Duration;
///
/// use riak_client::{CallOptions, Riak};
/// use riak_testkit::{Faults, Node, Proxy};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let node = Node::start().await?;
/// let proxy = Proxy::start(node.addr(), 7).await?;
/// let riak = Riak::connect(proxy.addr()).await?;
///
/// proxy.set_faults(Faults::new().latency(Duration::from_millis(5)));
/// riak.server().ping().await?;
///
/// proxy.set_faults(Faults::new().stall(1_000_000)); // all responses are lost
/// let quick = riak.with(CallOptions::new().timeout(Duration::from_millis(50)));
/// assert!(quick.server().ping().await.is_err());
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Proxy {
    addr: SocketAddr,
    shared: Arc<Shared>,
    /// The tasks, which end when the proxy is dropped.
    _tasks: JoinSet<()>,
}

#[derive(Debug)]
struct Shared {
    transport: Transport,
    target: SocketAddr,
    faults: Mutex<Faults>,
    request_link: Link,
    response_link: Link,
    /// One for each open connection.
    last_frames: Mutex<Vec<Weak<LastFrame>>>,
    random: AtomicU64,
    open_connections: AtomicUsize,
    injected_faults: AtomicUsize,
}

/// The action that is applied to a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FrameAction {
    Pass,
    Cut,
    Truncate,
    Stall,
    Delay,
    WrongCode,
    WrongLength,
}

impl Proxy {
    /// Starts a proxy in front of `target`, without faults. If faults are set ([`Proxy::set_faults`]), `seed` decides
    /// which frames they affect: with the same seed and the same traffic, the same frames are affected.
    ///
    /// # Errors
    ///
    /// If no socket can be bound.
    ///
    /// # Panics
    ///
    /// Outside of a tokio runtime with I/O and timers.
    pub async fn start(target: SocketAddr, seed: u64) -> io::Result<Self> {
        Self::on(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?, target, seed)
    }

    /// Starts a proxy like [`Proxy::start`], on a socket that already listens.
    ///
    /// # Errors
    ///
    /// If the socket has no address.
    ///
    /// # Panics
    ///
    /// Outside of a tokio runtime with I/O and timers.
    pub fn on(listener: TcpListener, target: SocketAddr, seed: u64) -> io::Result<Self> {
        Self::launch(Transport::Tcp, Listener::Tcp(listener), target, seed)
    }

    /// Starts a proxy like [`Proxy::start`], in a [`Network`] in memory.
    ///
    /// # Errors
    ///
    /// If the network has no free port.
    ///
    /// # Panics
    ///
    /// Outside of a tokio runtime with timers.
    pub fn in_network(network: &Network, target: SocketAddr, seed: u64) -> io::Result<Self> {
        let listener = network.bind((Ipv4Addr::LOCALHOST, 0).into())?;
        Self::launch(Transport::Memory(network.clone()), Listener::Memory(listener), target, seed)
    }

    /// Starts a proxy like [`Proxy::on`], for clients over TCP and a `target` in a [`Network`] in memory.
    ///
    /// A connection then takes one open file of the process, instead of three if the target listens on a socket.
    ///
    /// # Errors
    ///
    /// If the socket has no address.
    ///
    /// # Panics
    ///
    /// Outside of a tokio runtime with I/O and timers.
    pub fn bridge(listener: TcpListener, network: &Network, target: SocketAddr, seed: u64) -> io::Result<Self> {
        Self::launch(Transport::Memory(network.clone()), Listener::Tcp(listener), target, seed)
    }

    fn launch(transport: Transport, listener: Listener, target: SocketAddr, seed: u64) -> io::Result<Self> {
        let addr = listener.local_addr()?;
        let shared = Arc::new(Shared::new(transport, target, seed));
        let mut tasks = JoinSet::new();
        tasks.spawn(accept(listener, Arc::clone(&shared)));
        Ok(Self { addr, shared, _tasks: tasks })
    }

    /// Returns the address that the proxy listens on.
    #[must_use]
    pub fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// Sets the faults for later frames and connections.
    pub fn set_faults(&self, faults: Faults) {
        // No frame may have shown yet that a connection is forgotten.
        for last_frame in self.shared.last_frames().iter().filter_map(Weak::upgrade) {
            drop(last_frame.forget_if_idle(&self.shared));
        }
        *self.shared.faults() = faults;
    }

    /// Returns the number of open connections.
    #[must_use]
    pub fn connections(&self) -> usize {
        self.shared.open_connections.load(Ordering::Relaxed)
    }

    /// Returns the number of faults injected so far.
    #[must_use]
    pub fn faults(&self) -> usize {
        self.shared.injected_faults.load(Ordering::Relaxed)
    }
}

impl Shared {
    fn new(transport: Transport, target: SocketAddr, seed: u64) -> Self {
        Self {
            transport,
            target,
            faults: Mutex::default(),
            request_link: Link::default(),
            response_link: Link::default(),
            last_frames: Mutex::default(),
            random: AtomicU64::new(seed),
            open_connections: AtomicUsize::new(0),
            injected_faults: AtomicUsize::new(0),
        }
    }

    fn faults(&self) -> MutexGuard<'_, Faults> {
        self.faults.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn last_frames(&self) -> MutexGuard<'_, Vec<Weak<LastFrame>>> {
        self.last_frames.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns a random number below a million (splitmix64).
    fn random(&self) -> u32 {
        const STEP: u64 = 0x9e37_79b9_7f4a_7c15;
        let mut mixed = self.random.fetch_add(STEP, Ordering::Relaxed).wrapping_add(STEP);
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        u32::try_from((mixed ^ (mixed >> 31)) % 1_000_000).unwrap_or(0)
    }

    fn action(&self, is_response: bool) -> FrameAction {
        let faults = self.faults();
        let for_response = |chance| if is_response { chance } else { 0 };
        let chances = [
            (FrameAction::Cut, faults.cut),
            (FrameAction::Truncate, faults.truncate),
            (FrameAction::Stall, for_response(faults.stall)),
            (FrameAction::Delay, for_response(faults.delay)),
            (FrameAction::WrongCode, for_response(faults.wrong_code)),
            (FrameAction::WrongLength, for_response(faults.wrong_length)),
        ];
        drop(faults);
        let mut drawn = self.random();
        for (action, chance) in chances {
            if drawn < chance {
                self.injected_faults.fetch_add(1, Ordering::Relaxed);
                return action;
            }
            drawn -= chance;
        }
        FrameAction::Pass
    }
}

/// The time of a connection's last frame, in either direction; `None` once the connection is forgotten.
#[derive(Debug)]
struct LastFrame(Mutex<Option<Instant>>);

impl LastFrame {
    /// Forgets the connection if it has been idle for too long.
    fn forget_if_idle(&self, shared: &Shared) -> MutexGuard<'_, Option<Instant>> {
        let forget_after = shared.faults().forget_after;
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if last.is_some_and(|at| forget_after.is_some_and(|idle_time| at.elapsed() >= idle_time)) {
            shared.injected_faults.fetch_add(1, Ordering::Relaxed);
            *last = None;
        }
        last
    }

    /// Records a frame. Returns `false` if the frame is lost, because the connection is forgotten.
    fn record(&self, shared: &Shared) -> bool {
        let mut last = self.forget_if_idle(shared);
        *last = last.map(|_| Instant::now());
        last.is_some()
    }
}

async fn accept(mut listener: Listener, shared: Arc<Shared>) {
    let mut connections = JoinSet::new();
    loop {
        let Ok(client) = listener.accept().await else { continue };
        while connections.try_join_next().is_some() {}
        if shared.random() < shared.faults().refuse {
            shared.injected_faults.fetch_add(1, Ordering::Relaxed);
            continue;
        }
        let shared = Arc::clone(&shared);
        connections.spawn(async move {
            shared.open_connections.fetch_add(1, Ordering::Relaxed);
            // Errors are expected here: the proxy causes them on purpose.
            let _ = relay(client, &shared).await;
            shared.open_connections.fetch_sub(1, Ordering::Relaxed);
        });
    }
}

/// Forwards frames in both directions until the node has closed its side, or a fault or an error ends the connection. A
/// client that closes its side may still get responses.
async fn relay(client: Halves, shared: &Arc<Shared>) -> io::Result<()> {
    let node = shared.transport.connect(shared.target).await?;
    let last_frame = Arc::new(LastFrame(Mutex::new(Some(Instant::now()))));
    {
        let mut last_frames = shared.last_frames();
        last_frames.retain(|last_frame| last_frame.strong_count() > 0);
        last_frames.push(Arc::downgrade(&last_frame));
    }
    let mut directions = JoinSet::new();
    for (from, to, is_response) in [(client.read, node.write, false), (node.read, client.write, true)] {
        let (shared, last_frame) = (Arc::clone(shared), Arc::clone(&last_frame));
        directions.spawn(async move { (is_response, forward(from, to, shared, last_frame, is_response).await) });
    }
    while let Some(Ok((is_response, ended))) = directions.join_next().await {
        if is_response || ended.is_err() {
            return ended;
        }
    }
    Ok(())
}

/// Forwards frames in one direction, and closes that direction after the end of the input.
async fn forward(
    from: ReadHalf,
    to: WriteHalf,
    shared: Arc<Shared>,
    last_frame: Arc<LastFrame>,
    is_response: bool,
) -> io::Result<()> {
    let (sender, receiver) = mpsc::channel(QUEUE_CAPACITY);
    let mut ends = JoinSet::new();
    // At the end of the input, the sender is dropped, and the writer ends after the last frame.
    ends.spawn(read_frames(from, sender, shared, last_frame, is_response));
    ends.spawn(write_frames(to, receiver));
    while let Some(ended) = ends.join_next().await {
        ended.map_err(io::Error::other)??;
    }
    Ok(())
}

/// Bytes, and the time at which they are due.
type ScheduledBytes = (Instant, Vec<u8>);

/// Reads a frame, but no more than `max_bytes` of it. If the input ends within the frame, returns its first part. At the
/// end of the input, returns no bytes.
async fn read_frame_start(from: &mut (impl AsyncRead + Unpin), max_bytes: u64) -> io::Result<FrameStart> {
    let mut bytes = Vec::with_capacity(64);
    from.take(4).read_to_end(&mut bytes).await?;
    let length = bytes.first_chunk().map_or(0, |length| u64::from(u32::from_be_bytes(*length)));
    let count = from.take(length.min(max_bytes - 4)).read_to_end(&mut bytes).await?;
    Ok(FrameStart { bytes, unread: length - count as u64 })
}

/// The first packet of a frame.
struct FrameStart {
    bytes: Vec<u8>,
    /// The number of bytes of the frame that follow.
    unread: u64,
}

async fn read_frames(
    from: ReadHalf,
    sender: mpsc::Sender<ScheduledBytes>,
    shared: Arc<Shared>,
    last_frame: Arc<LastFrame>,
    is_response: bool,
) -> io::Result<()> {
    let closed = || io::Error::from(io::ErrorKind::ConnectionAborted);
    let link = if is_response { &shared.response_link } else { &shared.request_link };
    let packet_size = || Link::packet_size(shared.faults().bytes_per_second);
    let send = async |packet: Vec<u8>, delay: Duration| {
        let Faults { bytes_per_second, latency, .. } = *shared.faults();
        link.transmit(packet.len(), bytes_per_second).await;
        sender.send((Instant::now() + latency + delay, packet)).await.map_err(|_| closed())
    };
    let mut from = BufReader::new(from);
    // Waits for the frame before it looks at the limit, which may change meanwhile.
    while !from.fill_buf().await?.is_empty() {
        let FrameStart { bytes: mut packet, mut unread } = read_frame_start(&mut from, packet_size()).await?;
        let mut delay = Duration::ZERO;
        let action = if last_frame.record(&shared) { shared.action(is_response) } else { FrameAction::Stall };
        match action {
            FrameAction::Pass => {}
            FrameAction::Cut => return Err(closed()),
            FrameAction::Truncate => {
                packet.truncate(packet.len() / 2 + 1);
                send(packet, delay).await?;
                // Waits, so that the client receives the half frame before the connection closes.
                let latency = shared.faults().latency;
                tokio::time::sleep(latency + Duration::from_millis(1)).await;
                return Err(closed());
            }
            FrameAction::Stall => {
                tokio::io::copy(&mut from, &mut tokio::io::sink()).await?;
                return Ok(());
            }
            FrameAction::Delay => delay = Duration::from_millis(100),
            // No message has the code 199. A frame of length zero has no code to replace.
            FrameAction::WrongCode => packet.iter_mut().skip(4).take(1).for_each(|code| *code = 199),
            FrameAction::WrongLength => {
                packet.iter_mut().zip(u32::MAX.to_be_bytes()).for_each(|(byte, wrong)| *byte = wrong);
            }
        }
        while !packet.is_empty() {
            send(std::mem::take(&mut packet), delay).await?;
            unread -= (&mut from).take(unread.min(packet_size())).read_to_end(&mut packet).await? as u64;
        }
    }
    Ok(())
}

async fn write_frames(to: WriteHalf, mut receiver: mpsc::Receiver<ScheduledBytes>) -> io::Result<()> {
    // Buffered, so that frames that are due at the same time are written in one call.
    let mut to = BufWriter::with_capacity(64 * 1024, to);
    while let Some((due, frame)) = receiver.recv().await {
        if due > Instant::now() {
            to.flush().await?;
            sleep_until(due).await;
        }
        to.write_all(&frame).await?;
        if receiver.is_empty() {
            to.flush().await?;
        }
    }
    to.shutdown().await
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpStream;

    use super::*;

    /// Starts a node that sends `responses` on every connection and closes it, and a proxy in front of it. Returns the
    /// proxy and the bytes that a client receives.
    async fn receive(responses: Vec<u8>, faults: Faults) -> (Proxy, Vec<u8>) {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let proxy = Proxy::start(listener.local_addr().unwrap(), 1).await.unwrap();
        proxy.set_faults(faults);
        let node = async {
            let (mut socket, _) = listener.accept().await.unwrap();
            socket.write_all(&responses).await.unwrap();
        };
        let client = async {
            let mut socket = TcpStream::connect(proxy.addr()).await.unwrap();
            let mut received = Vec::new();
            socket.read_to_end(&mut received).await.unwrap();
            received
        };
        let ((), received) = tokio::join!(node, client);
        (proxy, received)
    }

    #[tokio::test]
    async fn responses_arrive_before_the_end_of_the_connection() {
        let faults = Faults::new().latency(Duration::from_millis(10));
        // The node itself cuts off the last response.
        let responses = [&[0, 0, 0, 2, 10, 1][..], &[0; 4], &[0, 0, 0, 2, 10, 2], &[0, 0, 0, 9, 10]].concat();
        let (proxy, received) = receive(responses.clone(), faults).await;
        assert_eq!(received, responses);
        while proxy.connections() > 0 {
            tokio::task::yield_now().await;
        }
    }

    #[tokio::test]
    async fn the_code_of_an_empty_frame_is_not_replaced() {
        let faults = Faults::new().wrong_code(1_000_000);
        let responses = [&[0; 4][..], &[0, 0, 0, 1, 10]].concat();
        assert_eq!(receive(responses, faults).await.1, [0, 0, 0, 0, 0, 0, 0, 1, 199]);
    }

    #[tokio::test]
    async fn a_stalled_connection_ends_with_its_client() {
        let node = crate::Node::start().await.unwrap();
        let proxy = Proxy::start(node.addr(), 1).await.unwrap();
        proxy.set_faults(Faults::new().stall(1_000_000));
        let mut client = TcpStream::connect(proxy.addr()).await.unwrap();
        client.write_all(&[0, 0, 0, 1, 1]).await.unwrap();
        while proxy.faults() == 0 {
            tokio::task::yield_now().await;
        }
        drop(client);
        while proxy.connections() > 0 {
            tokio::task::yield_now().await;
        }
    }

    #[tokio::test]
    async fn an_idle_connection_is_forgotten_in_both_directions() {
        const FRAME: [u8; 5] = [0, 0, 0, 1, 1];
        let idle_time = Duration::from_millis(50);
        let node = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
        let proxy = Proxy::start(node.local_addr().unwrap(), 1).await.unwrap();
        proxy.set_faults(Faults::new().forget_after(idle_time));
        for is_idle in [true, false] {
            let mut client = TcpStream::connect(proxy.addr()).await.unwrap();
            let (mut server, _) = node.accept().await.unwrap();
            if is_idle {
                sleep_until(Instant::now() + idle_time).await;
            }
            // The connection stays forgotten, and later ones work.
            proxy.set_faults(Faults::new());
            let expected = if is_idle { &[][..] } else { &FRAME };
            let (mut requests, mut responses) = (Vec::new(), Vec::new());
            client.write_all(&FRAME).await.unwrap();
            client.shutdown().await.unwrap();
            server.read_to_end(&mut requests).await.unwrap();
            server.write_all(&FRAME).await.unwrap();
            drop(server);
            client.read_to_end(&mut responses).await.unwrap();
            assert_eq!((&requests[..], &responses[..]), (expected, expected));
        }
        assert_eq!(proxy.faults(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn connections_share_the_bytes_per_second_and_long_frames_arrive_in_pieces() {
        let network = Network::new();
        let mut node = network.bind((Ipv4Addr::LOCALHOST, 0).into()).unwrap();
        let proxy = Proxy::in_network(&network, node.addr, 1).unwrap();
        proxy.set_faults(Faults::new().bytes_per_second(10_000));
        let frame = [&9_996_u32.to_be_bytes()[..], &[7; 9_996]].concat();
        let (start, mut transfers) = (Instant::now(), JoinSet::new());
        for _ in 0..4 {
            let mut client = network.connect(proxy.addr()).unwrap();
            node.accept().await.write_all(&frame).await.unwrap();
            transfers.spawn(async move {
                let mut received = vec![client.read_u8().await.unwrap()];
                let first_byte_after = start.elapsed();
                client.read_to_end(&mut received).await.unwrap();
                (received, first_byte_after.as_millis(), start.elapsed().as_millis())
            });
        }
        for (received, first_byte_ms, last_byte_ms) in transfers.join_all().await {
            assert_eq!(received, frame);
            assert!(first_byte_ms <= 100 && (3_900..=4_010).contains(&last_byte_ms), "{first_byte_ms}, {last_byte_ms}");
        }
    }

    #[test]
    fn faults_have_the_configured_frequency_and_repeat_with_the_seed() {
        let shared = || Shared {
            faults: Mutex::new(Faults::new().cut(100_000).stall(200_000)),
            ..Shared::new(Transport::Tcp, SocketAddr::from((Ipv4Addr::LOCALHOST, 1)), 3)
        };
        let actions = |shared: Shared| (0..10_000).map(|_| shared.action(true)).collect::<Vec<_>>();
        let drawn = actions(shared());
        let count = |action| drawn.iter().filter(|&&drawn| drawn == action).count();
        assert!((900..1100).contains(&count(FrameAction::Cut)), "{}", count(FrameAction::Cut));
        assert!((1800..2200).contains(&count(FrameAction::Stall)), "{}", count(FrameAction::Stall));
        assert_eq!(count(FrameAction::Truncate), 0);
        assert_eq!(drawn, actions(shared()));
    }
}

//! How nodes and proxies listen and connect: over TCP, or in a [`Network`] in memory.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, DuplexStream};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

use crate::network::{MemoryListener, Network};
use crate::reserved_addr::ReservedAddr;

/// How often, and at which intervals, a node tries to get its port.
const BIND_ATTEMPTS: u32 = 20;
const BIND_INTERVAL: Duration = Duration::from_millis(5);

/// Delay after a failed `accept`, which in most cases means that the process has too many open files.
const ACCEPT_INTERVAL: Duration = Duration::from_millis(10);

/// What carries the bytes of connections.
#[derive(Clone, Debug)]
pub(crate) enum Transport {
    Tcp,
    Memory(Network),
}

impl Transport {
    /// Listens on the address of a new node. If the system chooses a loopback port, also reserves that port, so that no other
    /// test gets it while the node is stopped. A [`Network`] never chooses a port twice.
    pub(crate) async fn listen_and_reserve(&self, addr: SocketAddr) -> io::Result<(Listener, Option<ReservedAddr>)> {
        let needs_reservation = matches!(self, Self::Tcp) && addr.port() == 0 && addr.ip().is_loopback();
        let reserved = needs_reservation.then(|| ReservedAddr::with_ip(addr.ip())).transpose()?;
        let listener = self.listen(reserved.as_ref().map_or(addr, ReservedAddr::addr)).await?;
        Ok((listener, reserved))
    }

    /// Listens on an address. Retries for a moment, because a node that was just dropped may not have closed its socket
    /// yet.
    pub(crate) async fn listen(&self, addr: SocketAddr) -> io::Result<Listener> {
        for _ in 1..BIND_ATTEMPTS {
            match self.bind(addr).await {
                Err(error) if error.kind() == io::ErrorKind::AddrInUse => sleep(BIND_INTERVAL).await,
                result => return result,
            }
        }
        self.bind(addr).await
    }

    async fn bind(&self, addr: SocketAddr) -> io::Result<Listener> {
        match self {
            Self::Tcp => TcpListener::bind(addr).await.map(Listener::Tcp),
            Self::Memory(network) => network.bind(addr).map(Listener::Memory),
        }
    }

    pub(crate) async fn connect(&self, addr: SocketAddr) -> io::Result<Halves> {
        match self {
            Self::Tcp => Halves::of_socket(TcpStream::connect(addr).await?),
            Self::Memory(network) => network.connect(addr).map(Halves::of_stream),
        }
    }
}

/// Accepts the connections to an address.
#[derive(Debug)]
pub(crate) enum Listener {
    Tcp(TcpListener),
    Memory(MemoryListener),
}

impl Listener {
    pub(crate) fn local_addr(&self) -> io::Result<SocketAddr> {
        match self {
            Self::Tcp(listener) => listener.local_addr(),
            Self::Memory(listener) => Ok(listener.addr),
        }
    }

    /// Accepts the next connection. An error concerns only this connection.
    pub(crate) async fn accept(&mut self) -> io::Result<Halves> {
        match self {
            Self::Tcp(listener) => Halves::of_socket(accept(listener).await),
            Self::Memory(listener) => Ok(Halves::of_stream(listener.accept().await)),
        }
    }
}

pub(crate) type ReadHalf = Box<dyn AsyncRead + Send + Unpin>;
pub(crate) type WriteHalf = Box<dyn AsyncWrite + Send + Unpin>;

/// The two directions of a connection.
pub(crate) struct Halves {
    pub(crate) read: ReadHalf,
    pub(crate) write: WriteHalf,
}

impl Halves {
    fn of_socket(socket: TcpStream) -> io::Result<Self> {
        socket.set_nodelay(true)?;
        let (read, write) = socket.into_split();
        Ok(Self { read: Box::new(read), write: Box::new(write) })
    }

    fn of_stream(stream: DuplexStream) -> Self {
        let (read, write) = tokio::io::split(stream);
        Self { read: Box::new(read), write: Box::new(write) }
    }
}

/// Accepts the next connection, and retries after errors.
pub(crate) async fn accept(listener: &TcpListener) -> TcpStream {
    loop {
        match listener.accept().await {
            Ok((socket, _)) => return socket,
            Err(_) => sleep(ACCEPT_INTERVAL).await,
        }
    }
}

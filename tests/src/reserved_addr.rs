//! [`ReservedAddr`]: an address that refuses connections, and that the system gives to no other socket.
//!
//! The port is held by a connection that a listener accepted before it was closed, as after the restart of a server. A
//! socket that is only bound would not do, because macOS ignores connections to it instead of refusing them.
//!
//! The tests of `riak-runtime` include this file, so it uses only the standard library.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, TcpStream};

/// An address for a node that is down, or that starts later.
///
/// The port of a listener that was dropped is free, so another test can get it, and would then receive the requests for
/// the missing node. While this value exists, the system does not choose its port for other sockets. A server that names
/// the address can still listen on it.
///
/// ```
/// use riak_client::Riak;
/// use riak_testkit::{Node, ReservedAddr};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let reserved = ReservedAddr::new()?;
/// assert!(Riak::connect(reserved.addr()).await.is_err());
/// let node = Node::builder().bind(reserved.addr()).start().await?;
/// assert!(Riak::connect(reserved.addr()).await.is_ok());
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct ReservedAddr {
    addr: SocketAddr,
    /// Both ends of the connection that holds the port.
    _connection: [TcpStream; 2],
}

impl ReservedAddr {
    /// Reserves a free port of 127.0.0.1.
    ///
    /// # Errors
    ///
    /// If the process cannot open three more sockets.
    pub fn new() -> io::Result<Self> {
        Self::with_ip(Ipv4Addr::LOCALHOST.into())
    }

    /// Reserves a free port of a loopback address. Connecting to such an address takes no time, so async code may call this.
    pub(crate) fn with_ip(ip: IpAddr) -> io::Result<Self> {
        let listener = TcpListener::bind((ip, 0))?;
        let addr = listener.local_addr()?;
        let connection = [TcpStream::connect(addr)?, listener.accept()?.0];
        // A process that another thread is starting has a copy of the listener for a moment. Unlike closing, a shutdown also
        // ends that copy. Other systems than Linux return an error.
        #[cfg(unix)]
        let _ = TcpStream::from(std::os::fd::OwnedFd::from(listener)).shutdown(std::net::Shutdown::Both);
        Ok(Self { addr, _connection: connection })
    }

    /// Returns the address.
    #[must_use]
    pub fn addr(&self) -> SocketAddr {
        self.addr
    }
}

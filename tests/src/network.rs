//! [`Network`]: connections in memory, for tests on a paused clock.
//!
//! Invariant: nothing here involves the operating system, so the same calls in the same order have the same results.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::io::DuplexStream;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

/// The maximum number of bytes in transit in each direction of a connection.
const BUFFER_SIZE: usize = 16 * 1024;

/// The lowest port that is chosen for an address with the port 0.
const FIRST_FREE_PORT: u16 = 49_152;

/// A network in memory, which nodes and proxies can listen on instead of TCP. Clones refer to the same network.
///
/// A paused clock of tokio jumps to the next deadline while the operating system moves bytes. In this network, moving
/// bytes takes no time, so that a test on a paused clock sees only the delays that it has asked for.
///
/// ```
/// use std::sync::Arc;
///
/// use riak_client::client::{Connecting, Connector};
/// use riak_client::client::{Connection, ConnectionConfig, ConnectionError};
/// use riak_client::{ClientConfig, Riak};
/// use riak_testkit::{Network, Node};
///
/// #[derive(Debug)]
/// struct InMemory(Network);
///
/// impl Connector for InMemory {
///     fn connect<'a>(&'a self, node: &'a riak_client::client::Node) -> Connecting<'a> {
///         Box::pin(async move {
///             let address = node.to_string().parse().expect("an IP address");
///             let stream = self.0.connect(address).map_err(|error| ConnectionError::Io(Arc::new(error)))?;
///             let (connection, driver) = Connection::new(stream, ConnectionConfig::new());
///             tokio::spawn(driver);
///             Ok(connection)
///         })
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let network = Network::new();
/// let cluster = Node::builder().network(&network).nodes(3).start().await?;
/// let config: ClientConfig = cluster.url().parse()?;
/// let riak = Riak::connect(config.custom_connector(Arc::new(InMemory(network)))).await?;
/// riak.server().ping().await?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug, Default)]
pub struct Network {
    /// For each address that was ever listened on, the queue of connections that are not accepted yet.
    backlogs: Arc<Mutex<BTreeMap<SocketAddr, UnboundedSender<DuplexStream>>>>,
}

impl Network {
    /// Creates a network in which nothing listens.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    fn backlogs(&self) -> MutexGuard<'_, BTreeMap<SocketAddr, UnboundedSender<DuplexStream>>> {
        self.backlogs.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Opens a connection to the node or proxy with this address.
    ///
    /// # Errors
    ///
    /// [`io::ErrorKind::ConnectionRefused`] if nothing listens on the address.
    pub fn connect(&self, addr: SocketAddr) -> io::Result<DuplexStream> {
        let (client, server) = tokio::io::duplex(BUFFER_SIZE);
        match self.backlogs().get(&addr).map(|backlog| backlog.send(server)) {
            Some(Ok(())) => Ok(client),
            Some(Err(_)) | None => Err(io::ErrorKind::ConnectionRefused.into()),
        }
    }

    /// Listens on an address. The port 0 stands for one that has never been used.
    pub(crate) fn bind(&self, mut addr: SocketAddr) -> io::Result<MemoryListener> {
        let mut backlogs = self.backlogs();
        if addr.port() == 0 {
            let mut candidates = (FIRST_FREE_PORT..=u16::MAX).map(|port| SocketAddr::new(addr.ip(), port));
            addr = candidates.find(|addr| !backlogs.contains_key(addr)).ok_or(io::ErrorKind::AddrNotAvailable)?;
        }
        if backlogs.get(&addr).is_some_and(|backlog| !backlog.is_closed()) {
            return Err(io::ErrorKind::AddrInUse.into());
        }
        let (sender, backlog) = unbounded_channel();
        backlogs.insert(addr, sender);
        Ok(MemoryListener { addr, backlog })
    }
}

/// Accepts the connections to an address of a [`Network`], until it is dropped.
#[derive(Debug)]
pub(crate) struct MemoryListener {
    pub(crate) addr: SocketAddr,
    backlog: UnboundedReceiver<DuplexStream>,
}

impl MemoryListener {
    pub(crate) async fn accept(&mut self) -> DuplexStream {
        match self.backlog.recv().await {
            Some(stream) => stream,
            // The network has been dropped, so nothing can connect any more.
            None => std::future::pending().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_accepts_connections_while_its_listener_exists() {
        let (network, any_port) = (Network::new(), SocketAddr::from(([127, 0, 0, 1], 0)));
        let listener = network.bind(any_port).unwrap();
        let addr = listener.addr;
        assert!(network.connect(addr).is_ok());
        assert_eq!(network.bind(addr).unwrap_err().kind(), io::ErrorKind::AddrInUse);
        drop(listener);
        assert_eq!(network.connect(addr).unwrap_err().kind(), io::ErrorKind::ConnectionRefused);
        assert_ne!(network.bind(any_port).unwrap().addr, addr, "a stopped node can get its address back");
        assert!(network.bind(addr).is_ok());
    }
}

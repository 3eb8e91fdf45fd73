//! [`Connector`]: establishes connections to nodes.
//!
//! Invariant: a connection that a connector returns is ready for calls: any handshake is complete.

use std::fmt;
use std::pin::Pin;
use std::time::Duration;

use super::Connection;
use super::connection_config::ConnectionConfig;
use crate::DecodeLimits;
use crate::client::error::ConnectionError;
use crate::client::node::Node;

/// The future that [`Connector::connect`] returns.
pub type Connecting<'a> = Pin<Box<dyn Future<Output = Result<Connection, ConnectionError>> + Send + 'a>>;

/// Establishes the connections of a [`Pool`](crate::client::Pool) or [`Cluster`](crate::client::Cluster).
///
/// They can be plain TCP ([`TcpConnector`]), use TLS, or lead to a server in the same process.
///
/// ```
/// use riak_runtime::client::{Connecting, Connection, ConnectionConfig, Connector, Node};
///
/// /// Connects to a function that serves the other end of a pipe.
/// #[derive(Debug)]
/// struct InProcess(fn(tokio::io::DuplexStream));
///
/// impl Connector for InProcess {
///     fn connect<'a>(&'a self, _: &'a Node) -> Connecting<'a> {
///         let (ours, theirs) = tokio::io::duplex(64 * 1024);
///         (self.0)(theirs);
///         let (connection, driver) = Connection::new(ours, ConnectionConfig::new());
///         tokio::spawn(driver);
///         Box::pin(std::future::ready(Ok(connection)))
///     }
/// }
/// ```
pub trait Connector: fmt::Debug + Send + Sync + 'static {
    /// Connects to a node.
    ///
    /// The returned connection must be new and ready for calls: its driver is spawned, and handshakes are complete. If
    /// connecting fails, the calls that wait for the connection get the error.
    fn connect<'a>(&'a self, node: &'a Node) -> Connecting<'a>;

    /// Returns how long connecting may take. A pool abandons a connect that takes longer, so that it does not block
    /// other attempts. The default implementation returns 30 seconds.
    fn connect_timeout(&self) -> Duration {
        Duration::from_secs(30)
    }

    /// Returns the limits for decoding responses that arrive over these connections, as set in their
    /// [`ConnectionConfig`]. The default implementation returns [`DecodeLimits::DEFAULT`].
    fn decode_limits(&self) -> DecodeLimits {
        DecodeLimits::DEFAULT
    }

    /// Returns how many calls may wait for the first of these connections, and how large their requests may be
    /// together: [`max_queued`](ConnectionConfig::max_queued) and
    /// [`max_queued_bytes`](ConnectionConfig::max_queued_bytes). The default implementation returns their defaults.
    fn queue_limits(&self) -> (usize, usize) {
        ConnectionConfig::new().queue_limits()
    }
}

/// A connector for TCP without TLS or authentication.
#[derive(Clone, Debug, Default)]
pub struct TcpConnector {
    config: ConnectionConfig,
}

impl TcpConnector {
    /// Creates a connector whose connections have these settings.
    #[must_use]
    pub fn new(config: ConnectionConfig) -> Self {
        Self { config }
    }
}

impl Connector for TcpConnector {
    fn connect<'a>(&'a self, node: &'a Node) -> Connecting<'a> {
        Box::pin(Connection::connect_with((node.host(), node.port()), self.config.clone()))
    }

    fn connect_timeout(&self) -> Duration {
        self.config.connect_timeout
    }

    fn decode_limits(&self) -> DecodeLimits {
        self.config.decode_limits
    }

    fn queue_limits(&self) -> (usize, usize) {
        self.config.queue_limits()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limits_of_a_queue_are_known_before_there_is_a_connection() {
        let config = ConnectionConfig::new().max_queued(3).max_queued_bytes(100);
        assert_eq!(TcpConnector::new(config).queue_limits(), (3, 100));
    }
}

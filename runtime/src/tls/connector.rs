//! [`TlsConnector`]: makes connections that use TLS from the first byte.
//!
//! Invariant: a connection never falls back to clear text.

use tokio::time::timeout;

use super::Tls;
use crate::DecodeLimits;
use crate::client::{Connecting, Connection, ConnectionConfig, ConnectionError, Connector, Node, SetupStep, dial};

/// Makes TCP connections that use TLS from the first byte, as HTTPS does. For servers that have a certificate
/// (`Server::tls`).
///
/// Riak's connections begin in clear text: see [`SecuredConnector`](super::SecuredConnector).
///
/// The server's certificate has to be valid for the host of the [`Node`]. The TLS handshake may take as long as the TCP
/// connect before it: [`connect_timeout`](ConnectionConfig::connect_timeout). Files with certificates and keys are read
/// again for the next connection once they have changed.
///
/// ```no_run
/// use std::sync::Arc;
/// use riak_runtime::client::{Cluster, ClusterConfig, ConnectionConfig, Node};
/// use riak_runtime::tls::{TlsConfig, TlsConnector};
///
/// let tls = TlsConfig::new().ca_file("ca.pem").build()?;
/// let connector = TlsConnector::new(tls, ConnectionConfig::new());
/// let nodes = [Node::new("home-1.example.com", 7000), Node::new("home-2.example.com", 7000)];
/// let cluster = Cluster::new(nodes, Arc::new(connector), ClusterConfig::new());
/// # Ok::<(), riak_runtime::tls::TlsError>(())
/// ```
#[derive(Clone, Debug)]
pub struct TlsConnector {
    tls: Tls,
    config: ConnectionConfig,
}

impl TlsConnector {
    /// Creates a connector whose connections have these settings.
    #[must_use]
    pub fn new(tls: Tls, config: ConnectionConfig) -> Self {
        Self { tls, config }
    }
}

impl Connector for TlsConnector {
    fn connect<'a>(&'a self, node: &'a Node) -> Connecting<'a> {
        Box::pin(async move {
            let after = self.config.connect_timeout;
            let socket = dial((node.host(), node.port()), after).await?;
            SetupStep::begin("the TLS handshake");
            self.tls.connector.reload_if_changed().await;
            let Ok(secured) = timeout(after, self.tls.handshake(socket, node.host())).await else {
                return Err(ConnectionError::ConnectTimeout { after });
            };
            let (connection, driver) = Connection::new(secured?, self.config.clone());
            tokio::spawn(driver.assume_sent());
            Ok(connection)
        })
    }

    fn connect_timeout(&self) -> std::time::Duration {
        // One timeout for the TCP connect, and one for the TLS handshake.
        self.config.connect_timeout.saturating_mul(2)
    }

    fn decode_limits(&self) -> DecodeLimits {
        self.config.decode_limits
    }

    fn queue_limits(&self) -> (usize, usize) {
        self.config.queue_limits()
    }
}

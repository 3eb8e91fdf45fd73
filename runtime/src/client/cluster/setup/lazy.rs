//! [`Cluster::lazy`]: a client for a service that is not Riak's, on a single server.
//!
//! The other constructors have defaults for Riak, whose calls may take a minute, and whose streams end. Here, calls are
//! short, and a stream may be open for ever.

use std::sync::Arc;
use std::time::Duration;

use super::cluster_config::ClusterConfig;
use crate::client::cluster::Cluster;
use crate::client::connection::{ConnectionConfig, Connector, TcpConnector};
use crate::client::node::{InvalidNode, Node};
use crate::client::pool::PoolConfig;
#[cfg(feature = "tls-no-provider")]
use crate::tls::{Tls, TlsConnector};

/// How long a unary call may take.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of concurrent streams, each of which needs a connection.
const MAX_STREAMS: usize = 256;

impl Cluster {
    /// Creates a client of one server, such as `"home-1.example.com:7000"` or a [`SocketAddr`](std::net::SocketAddr).
    /// Connects when a call needs it. While the server cannot be connected to, for example during a restart, calls
    /// wait.
    ///
    #[cfg_attr(all(feature = "derive", feature = "server"), doc = "```")]
    #[cfg_attr(not(all(feature = "derive", feature = "server")), doc = "```ignore")]
    /// use riak_runtime::RiakMessage;
    /// use riak_runtime::client::{CallExt, Cluster};
    /// use riak_runtime::server::{Server, unary};
    ///
    /// #[derive(Clone, Debug, Default, RiakMessage)]
    /// #[riak(code = 1, response = GreetResp)]
    /// struct GreetReq(#[riak(tag = 1)] String);
    ///
    /// #[derive(Clone, Debug, Default, RiakMessage)]
    /// #[riak(code = 2)]
    /// struct GreetResp(#[riak(tag = 1)] String);
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    /// let cluster = Cluster::lazy(listener.local_addr()?)?;
    /// let greet = unary(|GreetReq(name): GreetReq| async move { Ok(GreetResp(format!("Hello, {name}!"))) });
    /// tokio::spawn(Server::default().serve(listener, greet));
    ///
    /// assert_eq!(cluster.call(GreetReq("Ada".into())).await?.0, "Hello, Ada!");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// [`CallOptions::timeout`](crate::client::CallOptions) changes the time limit of single calls. For other limits, or
    /// several servers, use [`Cluster::new`]. This creates the same client:
    ///
    /// ```
    /// use std::sync::Arc;
    /// use std::time::Duration;
    /// use riak_runtime::client::{Cluster, ClusterConfig, ConnectionConfig, Node, PoolConfig, TcpConnector};
    ///
    /// let config = ClusterConfig::new()
    ///     .timeout(Duration::from_secs(10)) // except for streams and long calls
    ///     .pool(PoolConfig::new().max_streams(256)); // at the same time
    /// // Streams may be idle for any time.
    /// let connector = TcpConnector::new(ConnectionConfig::new().stream_idle_timeout(None));
    /// let cluster = Cluster::new([Node::new("home-1.example.com", 7000)], Arc::new(connector), config);
    /// ```
    ///
    /// # Errors
    ///
    /// If a text does not name a server.
    pub fn lazy<N>(server: N) -> Result<Self, InvalidNode>
    where
        N: TryInto<Node>,
        InvalidNode: From<N::Error>,
    {
        Ok(Self::with_service_limits(server.try_into()?, TcpConnector::new(connection_config())))
    }

    /// Creates a client like [`Cluster::lazy`] whose connections use TLS from the first byte. The server's certificate
    /// has to be valid for the host in `server`.
    ///
    /// ```no_run
    /// use riak_runtime::client::Cluster;
    /// use riak_runtime::tls::TlsConfig;
    ///
    /// let tls = TlsConfig::new().ca_file("ca.pem").build()?;
    /// let cluster = Cluster::lazy_tls("home-1.example.com:7000", tls)?;
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// If a text does not name a server.
    #[cfg(feature = "tls-no-provider")]
    pub fn lazy_tls<N>(server: N, tls: Tls) -> Result<Self, InvalidNode>
    where
        N: TryInto<Node>,
        InvalidNode: From<N::Error>,
    {
        Ok(Self::with_service_limits(server.try_into()?, TlsConnector::new(tls, connection_config())))
    }

    fn with_service_limits(server: Node, connector: impl Connector) -> Self {
        let config = ClusterConfig::new().timeout(CALL_TIMEOUT).pool(PoolConfig::new().max_streams(MAX_STREAMS));
        Self::new([server], Arc::new(connector), config)
    }
}

fn connection_config() -> ConnectionConfig {
    ConnectionConfig::new().stream_idle_timeout(None)
}

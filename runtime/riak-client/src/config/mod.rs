//! [`ClientConfig`]: all settings of a client, in one place.
//!
//! A configuration is built by methods, or parsed from a URL, whose options [`PARAMETERS`] lists. Invariant: credentials
//! without TLS are refused here, so that no password is sent in clear text.
#![doc = include_str!("advanced-options.md")]

#[cfg(feature = "tls-no-provider")]
mod credentials;
mod custom_connector;
mod discovery;
mod error;
mod options;
mod secret;
#[cfg(feature = "serde")]
mod serde;
mod url;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use riak_runtime::client::{Cluster, ClusterConfig, ConnectionConfig, Connector, Node, TcpConnector};
#[cfg(feature = "tls-no-provider")]
use riak_runtime::tls::{SecuredConnector, TlsConfig};

pub use crate::membership::Membership;
pub use discovery::{Discovery, DiscoverySource};
pub use error::InvalidConfig;
pub use options::{PARAMETERS, Parameter};
pub use secret::Secret;

use self::custom_connector::CustomConnector;

/// The settings of a client: the nodes, authentication, timeouts, pools, retries.
///
/// A configuration is parsed from a URL (by [`str::parse`]), read from a file (feature `serde`: a URL, or a map with
/// `nodes` and the options), or built in code. [`PARAMETERS`] lists all options, with their units and defaults.
/// Fields are public; the methods set them.
///
/// ```
/// use std::time::Duration;
/// use riak_client::ClientConfig;
///
/// let built = ClientConfig::new(["riak-1.example.com".parse()?, "riak-2.example.com".parse()?])
///     .timeout(Some(Duration::from_secs(2)));
/// let parsed: ClientConfig = "riak://riak-1.example.com,riak-2.example.com?timeout=2s".parse()?;
/// assert_eq!(built, parsed);
///
/// // An option by its name; values are written as in a URL.
/// let mut config = built;
/// config.set("pool_max", "32")?;
/// assert_eq!(config.cluster.pool.max_connections, 32);
/// let error = config.set("pool_mx", "32").unwrap_err();
/// assert_eq!(error.to_string(), "there is no option `pool_mx`: did you mean `pool_max`?");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// Pools, retries and circuit breakers have separate types for their settings:
///
/// ```
/// use riak_client::ClientConfig;
/// use riak_client::client::{BreakerConfig, ClusterConfig, ConnectionConfig, PoolConfig, RetryConfig};
///
/// let cluster = ClusterConfig::new()
///     .pool(PoolConfig::new().max_connections(32))
///     .retry(RetryConfig::new().max_attempts(2))
///     .breaker(BreakerConfig::new().failures(10));
/// let built = ClientConfig::new(["riak-1.example.com".parse()?])
///     .cluster(cluster)
///     .connection(ConnectionConfig::new().max_queued(4096));
/// let url = "riak://riak-1.example.com?pool_max=32&attempts=2&breaker_failures=10&max_queued=4096";
/// assert_eq!(built, url.parse()?);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClientConfig {
    /// The nodes to call. With [discovery](Discovery), some of the cluster's nodes are enough.
    pub nodes: Vec<Node>,
    /// The user to authenticate as, on a cluster with security enabled. Needs TLS.
    pub user: Option<String>,
    /// The user's password; empty for users whom Riak authenticates by `certificate` or `trust`.
    pub password: Secret,
    /// The certificates to trust. `None`, the default, means no TLS.
    #[cfg(feature = "tls-no-provider")]
    pub tls: Option<TlsConfig>,
    /// The settings of each connection.
    pub connection: ConnectionConfig,
    /// The settings of pools, circuit breakers and retries.
    pub cluster: ClusterConfig,
    /// The source of the list of nodes once the client has connected. Off by default.
    pub discovery: Discovery,
    custom_connector: Option<CustomConnector>,
}

impl ClientConfig {
    /// Creates the default settings for these nodes.
    pub fn new(nodes: impl IntoIterator<Item = Node>) -> Self {
        Self { nodes: nodes.into_iter().collect(), ..Self::default() }
    }

    /// Sets the user and the password to authenticate with. Needs TLS.
    #[must_use]
    pub fn credentials(mut self, user: impl Into<String>, password: impl Into<Secret>) -> Self {
        self.user = Some(user.into());
        self.password = password.into();
        self
    }

    /// Secures connections with TLS. Needs a user: Riak requires both.
    #[cfg(feature = "tls-no-provider")]
    #[must_use]
    pub fn tls(mut self, tls: TlsConfig) -> Self {
        self.tls = Some(tls);
        self
    }

    /// Sets [`ClusterConfig::timeout`]: how long a unary call may take, all attempts together. A caller can set a
    /// shorter time with [`CallOptions::timeout`](crate::CallOptions).
    #[must_use]
    pub fn timeout(mut self, timeout: impl Into<Option<Duration>>) -> Self {
        self.cluster.timeout = timeout.into();
        self
    }

    /// Sets [`ClusterConfig::query_timeout`](ClusterConfig#structfield.query_timeout): how long each page of an index
    /// query, or a query without pages, may take, all attempts together. The first attempt at a page normally gets half
    /// of this time, so choose a value well above the usual time of a page.
    ///
    /// The first queries in a bucket type can take a second longer, until the client has checked that the type exists.
    ///
    /// ```
    /// use std::time::Duration;
    /// use riak_client::ClientConfig;
    ///
    /// let config = ClientConfig::new(["riak-1.example.com".parse()?]).query_timeout(Duration::from_secs(5));
    /// assert_eq!(config, "riak://riak-1.example.com?query_timeout=5s".parse()?);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn query_timeout(mut self, timeout: impl Into<Option<Duration>>) -> Self {
        self.cluster.query_timeout = timeout.into();
        self
    }

    /// Sets the settings of each connection.
    #[must_use]
    pub fn connection(mut self, connection: ConnectionConfig) -> Self {
        self.connection = connection;
        self
    }

    /// Replaces the settings of pools, circuit breakers and retries, and also [`timeout`](Self::timeout) and
    /// [`query_timeout`](Self::query_timeout), even if a URL has set them. So call this method first, and then set the timeouts.
    ///
    /// ```
    /// use std::time::Duration;
    /// use riak_client::ClientConfig;
    /// use riak_client::client::{ClusterConfig, PoolConfig};
    ///
    /// let cluster = ClusterConfig::new().pool(PoolConfig::new().max_connections(32));
    /// let config = ClientConfig::new(["riak-1.example.com".parse()?]).cluster(cluster).timeout(Duration::from_secs(2));
    /// assert_eq!(config, "riak://riak-1.example.com?pool_max=32&timeout=2s".parse()?);
    /// # let config = config.query_timeout(Duration::from_secs(5)).cluster(ClusterConfig::new());
    /// # assert_eq!((config.cluster.timeout, config.cluster.query_timeout), (None, None));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn cluster(mut self, cluster: ClusterConfig) -> Self {
        self.cluster = cluster;
        self
    }

    /// Sets the source of the list of nodes once the client has connected.
    #[must_use]
    pub fn discovery(mut self, discovery: Discovery) -> Self {
        self.discovery = discovery;
        self
    }

    /// Makes all connections with this connector, for example through a tunnel or with another TLS library. Pools,
    /// retries, pings, probes and discovery work as with any other connection.
    ///
    /// The connector replaces the settings `user`, `password`, `tls` and `connection`. They have to keep their
    /// defaults, so that none of them is ignored: move them into the connector.
    ///
    /// ```
    /// use std::sync::Arc;
    /// use riak_client::client::TcpConnector;
    /// use riak_client::{ClientConfig, Riak};
    ///
    /// let mut config: ClientConfig = "riak://riak-1.example.com?timeout=2s&connect_timeout=1s".parse()?;
    /// let connector = TcpConnector::new(std::mem::take(&mut config.connection));
    /// let riak = Riak::lazy(config.custom_connector(Arc::new(connector)))?;
    /// # Ok::<(), riak_client::InvalidConfig>(())
    /// ```
    #[must_use]
    pub fn custom_connector(mut self, connector: Arc<dyn Connector>) -> Self {
        self.custom_connector = Some(CustomConnector(connector));
        self
    }

    pub(crate) fn has_custom_connector(&self) -> bool {
        self.custom_connector.is_some()
    }

    /// Returns the first field that is set although only the built-in connectors use it.
    fn setting_of_built_in_connector(&self) -> Option<&'static str> {
        let fields = [
            ("user", self.user.is_some()),
            ("password", self.password != Secret::default()),
            #[cfg(feature = "tls-no-provider")]
            ("tls", self.tls.is_some()),
            ("connection", self.connection != ConnectionConfig::default()),
        ];
        fields.into_iter().find_map(|(name, is_set)| is_set.then_some(name))
    }

    /// Returns the connector for these settings: plain TCP, TLS with authentication, or the
    /// [custom connector](Self::custom_connector).
    ///
    /// Reads the files with certificates.
    ///
    /// # Errors
    ///
    /// Fails if there are credentials but no TLS, or TLS but no user, if the user or the password ends with a line
    /// break, if a file cannot be used, or if a custom connector would ignore a setting.
    pub fn connector(&self) -> Result<Arc<dyn Connector>, InvalidConfig> {
        if let Some(CustomConnector(connector)) = &self.custom_connector {
            return match self.setting_of_built_in_connector() {
                Some(field) => Err(InvalidConfig::IgnoredByConnector(field)),
                None => Ok(Arc::clone(connector)),
            };
        }
        let credentials = [("user", self.user.as_deref()), ("password", Some(self.password.expose()))];
        for (name, text) in credentials {
            // Riak would take 5 seconds to refuse such credentials, without giving the reason.
            if text.is_some_and(|text| text.ends_with('\n')) {
                let reason = "ends with a line break, as a file or a block of YAML does: leave that out".to_owned();
                return Err(InvalidConfig::Value { name, reason });
            }
        }
        #[cfg(feature = "tls-no-provider")]
        if let Some(tls) = &self.tls {
            let user = self.user.as_deref().ok_or(InvalidConfig::NoUser)?;
            let authenticate = crate::riak::RpbAuthReq::new(user, self.password.expose());
            let start = crate::riak_services::RpbStartTls::default();
            let connector = SecuredConnector::new(tls.build()?, start, authenticate, self.connection.clone());
            let connector = connector.credentials_hint(credentials::refusal_hint(user, &self.password));
            return Ok(Arc::new(connector));
        }
        if self.user.is_some() || self.password != Secret::default() {
            return Err(InvalidConfig::NoTls);
        }
        Ok(Arc::new(TcpConnector::new(self.connection.clone())))
    }

    /// Creates a cluster with these settings.
    ///
    /// Like the client of [`Riak::connect`](crate::Riak::connect), it leaves out nodes that name another cluster, unless
    /// [`membership_check`](ClusterConfig#structfield.membership_check) is off. Nothing is connected yet, and discovery is
    /// not started.
    ///
    /// # Errors
    ///
    /// Fails as [`ClientConfig::connector`] does, and if there are no nodes.
    pub fn build(&self) -> Result<Cluster, InvalidConfig> {
        if self.nodes.is_empty() {
            return Err(InvalidConfig::NoNodes);
        }
        Ok(Cluster::for_riak(self.nodes.iter().cloned(), self.connector()?, self.cluster.clone()))
    }
}

/// A value that [`Riak::connect`](crate::Riak::connect) accepts: a [`ClientConfig`], a URL or `host:port` as a string,
/// a [`SocketAddr`], a [`Node`], or a vector of nodes.
#[diagnostic::on_unimplemented(
    message = "a `{Self}` does not say where Riak is",
    label = "write a text with all nodes, such as `riak://host1,host2:8087`"
)]
pub trait IntoConfig {
    /// Converts the value to a configuration.
    ///
    /// # Errors
    ///
    /// Fails if the value is a text that is not a valid configuration.
    fn into_config(self) -> Result<ClientConfig, InvalidConfig>;
}

macro_rules! into_config {
    ($($type:ty: $convert:expr;)*) => {$(
        #[diagnostic::do_not_recommend]
        impl IntoConfig for $type {
            fn into_config(self) -> Result<ClientConfig, InvalidConfig> {
                $convert(self)
            }
        }
    )*};
}

into_config! {
    ClientConfig: Ok;
    &ClientConfig: |config: &ClientConfig| Ok(config.clone());
    &str: str::parse;
    String: |url: String| url.parse();
    &String: |url: &String| url.parse();
    SocketAddr: |address: SocketAddr| Ok(ClientConfig::new([address.into()]));
    Node: |node| Ok(ClientConfig::new([node]));
    Vec<Node>: |nodes| Ok(ClientConfig::new(nodes));
}

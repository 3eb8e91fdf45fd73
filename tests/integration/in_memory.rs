//! Clients of a node in a [`Network`], for tests with a paused clock.

use std::sync::Arc;
use std::time::Duration;

use riak_client::client::{Connecting, Connection, ConnectionConfig, Connector, Node as NodeAddress, TcpConnector};
use riak_client::{ClientConfig, Riak};
use riak_runtime::server::Service;
use riak_testkit::{Network, Node, NodeBuilder};

/// Starts a node in a new network, and a client of it with these options of a URL.
pub(crate) async fn start_in_memory<S: Service>(node: NodeBuilder<S>, options: &str) -> (Node, Riak) {
    let network = Network::new();
    let node = node.network(&network).start().await.unwrap();
    let riak = Riak::connect(config(network, &format!("{}?{options}", node.url()))).await.unwrap();
    (node, riak)
}

/// Returns the configuration of a URL whose nodes are in this network.
pub(crate) fn config(network: Network, url: &str) -> ClientConfig {
    config_with_login(network, url, Duration::ZERO)
}

/// Returns such a configuration in which each new connection takes this long, as if it had to log in.
pub(crate) fn config_with_login(network: Network, url: &str, login_time: Duration) -> ClientConfig {
    let mut config: ClientConfig = url.parse().unwrap();
    let connector = NetworkConnector { network, login_time, config: std::mem::take(&mut config.connection) };
    config.custom_connector(Arc::new(connector))
}

#[derive(Debug)]
struct NetworkConnector {
    network: Network,
    login_time: Duration,
    config: ConnectionConfig,
}

impl Connector for NetworkConnector {
    fn connect<'a>(&'a self, node: &'a NodeAddress) -> Connecting<'a> {
        Box::pin(async move {
            let stream = self.network.connect(node.to_string().parse().unwrap())?;
            if !self.login_time.is_zero() {
                tokio::time::sleep(self.login_time).await;
            }
            let (connection, driver) = Connection::new(stream, self.config.clone());
            tokio::spawn(driver);
            Ok(connection)
        })
    }

    fn queue_limits(&self) -> (usize, usize) {
        TcpConnector::new(self.config.clone()).queue_limits()
    }
}

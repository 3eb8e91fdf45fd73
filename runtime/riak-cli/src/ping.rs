//! `riak-cli ping`: checks each node of the URL.

use std::time::{Duration, Instant};

use riak_client::client::Node;
use riak_client::config::Discovery;
use riak_client::{ClientConfig, ConnectError, Riak};
use tokio::sync::OnceCell;
use tokio::task::JoinSet;

use crate::cluster::{ClusterArgs, PING_TIMEOUT};
use crate::failure::{Failure, print_message, with_subject};
use crate::membership::{Membership, wait_while_any};
use crate::output::print;
use crate::text::printable;

/// How long a node may stay unconfirmed. The client asks for its cluster again every five seconds.
const CONFIRMATION_WAIT: Duration = Duration::from_secs(7);

pub(crate) async fn run(cluster: &ClusterArgs) -> Result<(), Failure> {
    let config = cluster.config()?;
    let mut pings = JoinSet::new();
    for node in config.nodes.clone() {
        let node_config = config_for(&config, vec![node.clone()]);
        pings.spawn(async move { (ping(node_config).await, node) });
    }
    // Only a client of all nodes compares their clusters. If it cannot connect, the pings say why.
    let all_nodes = OnceCell::new();
    let connect_to_all = async || {
        let riak = Riak::connect(config_for(&config, config.nodes.clone())).await.ok()?;
        Membership::read(&riak).await;
        Some(riak)
    };
    let (mut silent, mut outside) = (0, 0);
    // Prints each line when its node responds, so that a silent node does not delay the lines of the other nodes.
    while let Some(result) = pings.join_next().await {
        match result.expect("a ping does not panic") {
            (Ok(text), node) => {
                let riak = all_nodes.get_or_init(connect_to_all).await;
                let is_outside = if let Some(riak) = riak { is_outside(riak, &node).await } else { false };
                outside += usize::from(is_outside);
                let mark = if is_outside { "  outside of the cluster" } else { "" };
                print(format!("{node}  {text}{mark}\n").as_bytes())?;
            }
            (Err(ConnectError::Config(error)), _) => return Err(error.into()),
            (Err(error), node) => {
                silent += 1;
                print_message(&with_subject(&node, error.to_string()));
            }
        }
    }
    summary(config.nodes.len(), silent, outside)
}

/// Returns the configuration for pings of exactly these nodes.
fn config_for(config: &ClientConfig, nodes: Vec<Node>) -> ClientConfig {
    let mut config = config.clone();
    config.nodes = nodes;
    config.discovery = Discovery::default();
    config.cluster.timeout = config.cluster.timeout.or(Some(PING_TIMEOUT));
    config
}

/// Reports whether a node that has responded to a ping is outside of the cluster.
async fn is_outside(riak: &Riak, node: &Node) -> bool {
    wait_while_any(riak, CONFIRMATION_WAIT, |stats| stats.node == *node && stats.is_unconfirmed).await;
    riak.stats().nodes.iter().any(|stats| stats.node == *node && stats.is_outside)
}

/// Returns the result for this number of nodes, of which some do not respond, and some are outside of the cluster.
fn summary(nodes: usize, silent: usize, outside: usize) -> Result<(), Failure> {
    if silent == nodes {
        return Err(Failure::Failed("no node responds".to_owned()));
    }
    let faults = [(silent, "do not respond"), (outside, "are outside of the cluster")].into_iter();
    let faults =
        faults.filter(|(count, _)| *count > 0).map(|(count, fault)| format!("{count} of {nodes} nodes {fault}"));
    let text = faults.collect::<Vec<_>>().join("; ");
    if text.is_empty() { Ok(()) } else { Err(Failure::Partial(text)) }
}

/// Returns the name, the version and the response time of a node.
async fn ping(config: ClientConfig) -> Result<String, ConnectError> {
    let riak = Riak::connect(config).await?;
    let info = riak.server().get_server_info().await?;
    // Measures the second call, because the first call includes the time to connect.
    let started = Instant::now();
    riak.server().ping().await?;
    let response_time = started.elapsed().as_secs_f64() * 1e3;
    let [name, version] = [info.node, info.server_version].map(Option::unwrap_or_default);
    Ok(format!("{}  {}  {response_time:.1} ms", printable(&name), printable(&version)))
}

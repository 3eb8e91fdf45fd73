//! `riak-cli ping`: checks each node of the URL.

use std::time::Instant;

use riak_client::{ClientConfig, ConnectError, Discovery, Riak};
use tokio::task::JoinSet;

use crate::cluster::{ClusterArgs, PING_TIMEOUT};
use crate::failure::{Failure, print_message, with_subject};
use crate::output::print;
use crate::text::printable;

pub(crate) async fn run(cluster: &ClusterArgs) -> Result<(), Failure> {
    let config = cluster.config()?;
    let mut pings = JoinSet::new();
    for node in config.nodes.clone() {
        let mut node_config = config.clone();
        node_config.nodes = vec![node.clone()];
        node_config.discovery = Discovery::default();
        node_config.cluster.timeout = node_config.cluster.timeout.or(Some(PING_TIMEOUT));
        pings.spawn(async move { (ping(node_config).await, node) });
    }
    let mut failed = 0;
    // Prints each line when its node responds, so that a silent node does not delay the lines of the other nodes.
    while let Some(result) = pings.join_next().await {
        match result.expect("a ping does not panic") {
            (Ok(text), node) => print(format!("{node}  {text}\n").as_bytes())?,
            (Err(ConnectError::Config(error)), _) => return Err(error.into()),
            (Err(error), node) => {
                failed += 1;
                print_message(&with_subject(&node, error.to_string()));
            }
        }
    }
    match failed {
        0 => Ok(()),
        failed if failed == config.nodes.len() => Err(Failure::Failed("no node responds".to_owned())),
        failed => Err(Failure::Partial(format!("{failed} of {} nodes do not respond", config.nodes.len()))),
    }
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

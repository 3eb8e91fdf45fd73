//! [`Nodes`]: in-memory nodes, each behind a network whose latency and faults a step can change.

use std::time::Duration;

use riak_client::riak_kv::{RpbListKeysReq, RpbListKeysResp};
use riak_client::server::streaming;
use riak_testkit::{Cluster, Faults, Proxy};
use tokio::sync::mpsc::Sender;

/// The latency in each direction. Calls take so long that their number depends on the client, and hardly on the
/// processor.
const LATENCY: Duration = Duration::from_millis(5);

pub(crate) struct Nodes {
    pub(crate) cluster: Cluster,
    proxies: Vec<Proxy>,
}

impl Nodes {
    pub(crate) async fn start(count: usize) -> Self {
        let endless_keys = streaming(|_: RpbListKeysReq, responses: Sender<RpbListKeysResp>| async move {
            loop {
                responses.send(RpbListKeysResp { keys: vec!["k".into()], ..RpbListKeysResp::default() }).await?;
            }
        });
        let node = riak_testkit::Node::builder().with_service(endless_keys);
        let cluster = node.nodes(count).start().await.unwrap();
        let mut proxies = Vec::new();
        for node in cluster.iter() {
            proxies.push(Proxy::start(node.addr(), 1).await.unwrap());
        }
        let nodes = Self { cluster, proxies };
        nodes.set_faults(&Faults::new());
        nodes
    }

    /// Returns the nodes as a URL.
    pub(crate) fn url(&self) -> String {
        let addresses: Vec<_> = self.proxies.iter().map(|proxy| proxy.addr().to_string()).collect();
        format!("riak://{}?timeout=2s", addresses.join(","))
    }

    /// Sets the faults of the network. Without a latency, it is the usual one.
    pub(crate) fn set_faults(&self, faults: &Faults) {
        for proxy in &self.proxies {
            proxy.set_faults(faults.clone().latency(LATENCY.max(faults.latency)));
        }
    }
}

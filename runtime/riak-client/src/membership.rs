//! [`Membership`]: the cluster's own list of its nodes.
//!
//! Since Riak 3.0.10, a node reports the addresses of its peers, but only of peers that listen on exactly one address.
//! Invariant: empty and unspecified addresses and the loopback addresses of other machines are ignored, and a working
//! node is not removed if the cluster does not report it.

use std::net::IpAddr;
use std::time::Duration;

use riak_runtime::client::{
    BreakerState, Call, CallError, Cluster, Discover, DiscoverError, Discovering, Node, Outgoing,
};
use riak_runtime::{Answer, Operation, Request};
use tokio::time::timeout;

use crate::ServerErrorKind;
use crate::riak_kv::{RpbMembershipReq, RpbMembershipResp};

/// The shortest time limit of a query. Longer than the default `attempt_timeout`, so that a second node is asked if only the
/// first one waits for a member.
const MIN_TIME_LIMIT: Duration = Duration::from_secs(12);

/// A source that asks a node of the cluster which nodes are up, and at which addresses.
///
/// Riak 3.0.10 and later support this. With an older release, the list of nodes stays as it is, and
/// [`ClusterStats::discovery_error`](crate::client::ClusterStats) says why.
///
/// No node responds to the query while a member is frozen, until Riak counts that member as down after about a minute. A query
/// without a response fails after at most twelve seconds, or twice the cluster's `timeout` if that is longer. Like a page of an
/// index, it has one of the `max_streams` connections to itself, so that gets and puts do not wait behind it. After
/// `attempt_timeout`, the query is retried on another node, unless its time limit has passed.
///
/// A response that names only one node leaves the list as it is. A node that has lost its data, or has not joined yet, reports
/// only itself, and without the members in its list, the client could not return to them. So while a single node is
/// reported, the list keeps stale addresses, and gets no new address.
///
/// Riak does not name a node that listens on several addresses. If the cluster names some of the known nodes, the other
/// known nodes therefore stay in the list for as long as they work.
///
/// Nodes report the addresses on which they listen. These are useful to clients in the same network, but not through
/// network address translation. Addresses that cannot be connected to, such as `0.0.0.0`, are left out. So are loopback
/// addresses such as `127.0.0.1`, Riak's default, unless the client already calls a node at a loopback address: on
/// another machine, they would lead to another server.
///
/// ```
/// use std::sync::Arc;
/// use std::time::Duration;
/// use riak_client::Riak;
/// use riak_client::config::Membership;
///
/// # riak_rustdoc::run(async |_| { use riak_rustdoc::Riak;
/// let riak = Riak::connect("riak-1.example.com").await?;
/// riak.carrier().keep_discovering(Arc::new(Membership), Duration::from_secs(60));
/// # Ok(()) });
/// ```
#[derive(Clone, Copy, Debug, Default)]
pub struct Membership;

impl Discover for Membership {
    fn nodes<'a>(&'a self, cluster: &'a Cluster) -> Discovering<'a> {
        Box::pin(async move {
            match read_members(cluster).await {
                Ok(response) => {
                    let is_local = cluster.nodes().iter().any(|node| is_loopback(node.host()));
                    let mut nodes = usable_nodes(&response, is_local);
                    // If the node's address is unusable, such as `0.0.0.0`, `nodes` is empty, which causes `NoNodes`.
                    if response.up_nodes.len() == 1 && !nodes.is_empty() {
                        return Ok(cluster.nodes());
                    }
                    let unreported = unreported_nodes(cluster, &nodes).await;
                    nodes.extend(unreported);
                    Ok(nodes)
                }
                Err(error) if error.is(ServerErrorKind::NotServed) => {
                    let Operation { name, since, .. } = RpbMembershipReq::OPERATION;
                    Err(DiscoverError::NotServed { operation: name, since: *since })
                }
                Err(error) => Err(error.into()),
            }
        })
    }
}

/// Asks a node for the members that are up. Uses a connection of its own, because Riak waits for frozen members, and
/// would not handle later requests of the connection meanwhile.
async fn read_members(cluster: &Cluster) -> Result<RpbMembershipResp, CallError> {
    // While nodes are down or may be starting, a call is tried until its deadline, or else until the cluster's `timeout`. So
    // that "connection refused" and `NotServed` are neither delayed nor hidden, the request has no deadline, and the limit is
    // longer than the `timeout`.
    let limit = cluster.timeout().unwrap_or_default().saturating_mul(2).max(MIN_TIME_LIMIT);
    let response = timeout(limit, async {
        let mut responses = cluster.stream(&Outgoing::stream(&RpbMembershipReq::default()).brief()).await?;
        responses.next().await.expect("`Call::stream` returns after the first response")
    });
    let response = response.await.unwrap_or(Err(CallError::Timeout { after: limit, sent: true }))?;
    RpbMembershipResp::from_frame_within(&response, &cluster.decode_limits()).map_err(CallError::Decode)
}

/// Reports whether a host is this machine, as far as its name shows.
fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost") || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

/// Returns the nodes with addresses that a client can use. `is_local` says whether the cluster runs on this machine.
fn usable_nodes(response: &RpbMembershipResp, is_local: bool) -> Vec<Node> {
    let usable = response.up_nodes.iter().filter_map(|member| {
        let host = std::str::from_utf8(&member.ip).ok()?;
        let port = u16::try_from(member.port).ok().filter(|&port| port != 0)?;
        let is_unspecified = matches!(host, "" | "0.0.0.0" | "::");
        (!is_unspecified && (is_local || !is_loopback(host))).then(|| Node::new(host, port))
    });
    usable.collect()
}

/// Returns the client's nodes that work, but are not among the nodes that the cluster has `reported`. Returns none if
/// the cluster has reported none of the client's nodes, because it may then know all of them by other addresses.
async fn unreported_nodes(cluster: &Cluster, reported: &[Node]) -> Vec<Node> {
    let mut unreported = Vec::new();
    let mut is_any_reported = false;
    for stats in cluster.stats().nodes {
        let is_reported = reported.contains(&stats.node) || {
            let addresses = tokio::net::lookup_host((stats.node.host(), stats.node.port())).await;
            addresses.into_iter().flatten().any(|address| reported.contains(&address.into()))
        };
        if is_reported {
            is_any_reported = true;
        } else if stats.breaker == BreakerState::Closed {
            unreported.push(stats.node);
        }
    }
    unreported.retain(|_| is_any_reported);
    unreported
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::riak_kv::RpbClusterMemberEntry;

    #[test]
    fn unusable_addresses_are_left_out() {
        let member = |ip: &'static str, port| RpbClusterMemberEntry::new(ip, port);
        let response = RpbMembershipResp {
            up_nodes: vec![
                member("10.0.0.1", 8087_u32),
                member("0.0.0.0", 8087_u32),
                member("10.0.0.2", 70_000_u32),
                member("", 8087_u32),
                member("fe80::1", 10_017_u32),
            ],
            ..RpbMembershipResp::default()
        };
        let expected = [Node::new("10.0.0.1", 8087), Node::new("fe80::1", 10_017)];
        assert_eq!(usable_nodes(&response, false), expected);
    }

    /// By default, every Riak node listens on its loopback address.
    #[test]
    fn a_loopback_address_is_used_only_on_the_nodes_machine() {
        let hosts = ["127.0.0.1", "::1", "localhost", "10.0.0.1"];
        let up_nodes = hosts.map(|host| RpbClusterMemberEntry::new(host, 8087_u32)).to_vec();
        let response = RpbMembershipResp { up_nodes, ..RpbMembershipResp::default() };
        assert_eq!(usable_nodes(&response, false), [Node::new("10.0.0.1", 8087)]);
        assert_eq!(usable_nodes(&response, true), hosts.map(|host| Node::new(host, 8087)));
    }
}

//! Replication: the nodes that this node considers up, the id of their cluster, and its queues, of which there are
//! none.

use riak_client::riak_kv::{
    RpbClusterMemberEntry, RpbFetchReq, RpbFetchResp, RpbMembershipReq, RpbMembershipResp, RpbPushReq, RpbPushResp,
};
use riak_client::riak_repl::{RpbReplGetClusterIdReq, RpbReplGetClusterIdResp};
use riak_client::riak_services::RiakReplServer;
use riak_runtime::server::{ErrorReply, Failure};

use super::{ConnectionService, Peer};
use crate::erlang::text;
use crate::refusal::Refusal;

impl RiakReplServer for ConnectionService {
    async fn membership(&self, _: RpbMembershipReq) -> Result<RpbMembershipResp, Failure> {
        // Riak asks each node that is up for its address, without a timeout.
        self.store.wait_for_frozen_nodes().await;
        let up = self.store.up_nodes();
        let entry =
            |(_, node): (usize, &Peer)| RpbClusterMemberEntry::new(node.addr.ip().to_string(), node.addr.port().into());
        let up_nodes = self.node_info.nodes.iter().enumerate().filter(|(number, _)| up.contains(number)).map(entry);
        Ok(RpbMembershipResp { up_nodes: up_nodes.collect(), ..RpbMembershipResp::default() })
    }

    async fn fetch(&self, _: RpbFetchReq) -> Result<RpbFetchResp, Failure> {
        Err(ErrorReply::new("queue_not_defined").into())
    }

    async fn push(&self, request: RpbPushReq) -> Result<RpbPushResp, Failure> {
        // In Riak, the name has to be an existing atom, that is, the name of a queue that exists or has existed.
        let call = format!("{{erlang,binary_to_existing_atom,[{},utf8]}}", text::binary(&request.queuename));
        Err(Refusal::Crash(format!("error:badarg:[{call}]")).into())
    }

    async fn get_cluster_id(&self, _: RpbReplGetClusterIdReq) -> Result<RpbReplGetClusterIdResp, Failure> {
        Ok(RpbReplGetClusterIdResp::new(self.store.cluster_id()))
    }
}

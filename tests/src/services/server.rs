//! Ping, the node's name and release, and client ids.
//!
//! Invariant: a client id belongs to its connection and has no other effect.

use std::sync::PoisonError;

use riak_client::riak::RpbGetServerInfoResp;
use riak_client::riak_kv::{RpbGetClientIdResp, RpbSetClientIdReq};
use riak_client::riak_services::{
    RiakServerHandler, RpbGetClientIdReq, RpbGetServerInfoReq, RpbPingReq, RpbPingResp, RpbSetClientIdResp,
};
use riak_runtime::server::Failure;

use super::{ConnectionService, NodeInfo};

impl RiakServerHandler for ConnectionService {
    async fn ping(&self, _: RpbPingReq) -> Result<RpbPingResp, Failure> {
        Ok(RpbPingResp::default())
    }

    async fn get_server_info(&self, _: RpbGetServerInfoReq) -> Result<RpbGetServerInfoResp, Failure> {
        let NodeInfo { version, nodes, number, .. } = &self.node_info;
        Ok(RpbGetServerInfoResp {
            node: Some(nodes[*number].name.clone()),
            server_version: Some(version.clone()),
            ..RpbGetServerInfoResp::default()
        })
    }

    async fn get_client_id(&self, _: RpbGetClientIdReq) -> Result<RpbGetClientIdResp, Failure> {
        Ok(RpbGetClientIdResp::new(&*self.state.client_id.lock().unwrap_or_else(PoisonError::into_inner)))
    }

    async fn set_client_id(&self, request: RpbSetClientIdReq) -> Result<RpbSetClientIdResp, Failure> {
        *self.state.client_id.lock().unwrap_or_else(PoisonError::into_inner) = request.client_id;
        Ok(RpbSetClientIdResp::default())
    }
}

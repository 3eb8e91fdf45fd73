//! The node's implementation of the generated server traits, one file per trait.
//!
//! Invariant: this module makes no decisions. It passes each request to the store and turns the result into a response.

mod bucket;
mod data_types;
mod kv;
mod map_reduce;
mod replication;
mod request_filter;
mod security;
mod server;

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use riak_client::riak_services::{
    RiakBucketService, RiakDtService, RiakKvService, RiakMapReduceService, RiakReplService, RiakSecurityService,
    RiakServerService,
};
use riak_runtime::Blob;
use riak_runtime::server::{ErrorReply, Failure, Service};

use crate::block_list::Api;
use crate::refusal::Refusal;
use crate::store::Store;

#[cfg(all(test, any(feature = "tls", feature = "tls-ring")))]
pub(crate) use request_filter::is_served;
#[cfg(any(feature = "tls", feature = "tls-ring"))]
pub(crate) use request_filter::with_value;

/// Information about the node that the services of all connections share.
#[derive(Clone, Debug)]
pub(crate) struct NodeInfo {
    /// The release that the node reports.
    pub(crate) version: Blob,
    pub(crate) block_list: Arc<[Api]>,
    /// The nodes of its cluster, by their numbers.
    pub(crate) nodes: Arc<[Peer]>,
    /// The node's own number.
    pub(crate) number: usize,
}

/// A node as the nodes of its cluster know it.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    pub(crate) name: Blob,
    /// The address that the nodes report to clients.
    pub(crate) addr: SocketAddr,
}

/// The services of one connection. Each file implements another trait for this type.
#[derive(Clone, Debug)]
struct ConnectionService {
    store: Store,
    node_info: NodeInfo,
    state: Arc<ConnectionState>,
}

/// The state that the node keeps for a connection.
#[derive(Debug)]
struct ConnectionState {
    client_id: Mutex<Blob>,
    index_pages: kv::PageCount,
    scan_pages: kv::PageCount,
}

/// Returns the services of one connection.
pub(crate) fn connection(store: &Store, node_info: &NodeInfo) -> impl Service + use<> {
    let state = Arc::new(ConnectionState {
        // A real node begins with four zero bytes, too.
        client_id: Mutex::new(Blob::from_static(&[0; 4])),
        index_pages: kv::PageCount::default(),
        scan_pages: kv::PageCount::default(),
    });
    let service = ConnectionService { store: store.clone(), node_info: node_info.clone(), state };
    let services = (
        RiakServerService(service.clone()),
        RiakSecurityService(service.clone()),
        RiakBucketService(service.clone()),
        RiakKvService(service.clone()),
        RiakMapReduceService(service.clone()),
        RiakDtService(service.clone()),
        RiakReplService(service),
    );
    request_filter::RequestFilter {
        services,
        block_list: Arc::clone(&node_info.block_list),
        is_riak_2: node_info.version.starts_with(b"2."),
    }
}

impl From<Refusal> for ErrorReply {
    fn from(refusal: Refusal) -> Self {
        let error = Self::new(refusal.to_string());
        if refusal.closes() { error.and_close() } else { error }
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        ErrorReply::from(refusal).into()
    }
}

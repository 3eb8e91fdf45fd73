//! [`Client`]: makes a call through one of the four [interfaces](Interface), over a connection or a cluster.
//!
//! Tests write their requests with the types of `riak-client`. A client converts a request to the type of its interface,
//! and the response back, by encoding and decoding it.

use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;

use riak_client::Riak;
use riak_runtime::client::{
    Answered, Call, CallError, CallExt, CallOptions, Cluster, ClusterConfig, Connecting, Connection, ConnectionConfig,
    Connector, FrameStream, Node, NotSent, Outgoing, With,
};
use riak_runtime::{Coded, Decode, Message, Owned, Request};
use riak_testkit::Network;

use crate::{built_in, derived, release};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Interface {
    RiakClient,
    /// Code that is generated from the built-in schemas.
    BuiltIn,
    /// Code that is generated from the files of a release.
    Release,
    Derived,
}

pub(crate) const INTERFACES: [Interface; 4] =
    [Interface::RiakClient, Interface::BuiltIn, Interface::Release, Interface::Derived];

#[derive(Clone, Debug)]
pub(crate) struct Client {
    pub(crate) interface: Interface,
    pub(crate) carrier: Carrier,
    pub(crate) options: CallOptions,
}

/// Returns a client of a node for each interface and each carrier.
pub(crate) fn all(network: &Network, node: SocketAddr) -> Vec<Client> {
    let carriers = || {
        let cluster = Cluster::new([node.into()], connector(network), ClusterConfig::new());
        [Carrier::Connection(connect(network, node).unwrap()), Carrier::Cluster(cluster)]
    };
    INTERFACES.into_iter().flat_map(|interface| carriers().map(|carrier| Client::new(interface, carrier))).collect()
}

impl Client {
    pub(crate) fn new(interface: Interface, carrier: Carrier) -> Self {
        Self { interface, carrier, options: CallOptions::new() }
    }

    pub(crate) fn unchecked(&self) -> Self {
        Self { options: self.options.unchecked(true), ..self.clone() }
    }

    /// Makes a call, and returns its only or first response.
    pub(crate) async fn call<R: Request>(&self, request: &R) -> Result<R::Response, CallError> {
        let response = self.send(R::CODE, &request.encode_to_vec()).await?;
        Ok(R::Response::decode(&response).unwrap())
    }

    /// Returns the reason for which the client refuses a request.
    pub(crate) async fn refusal<R: Request + fmt::Debug>(&self, request: &R) -> &'static str {
        match self.call(request).await {
            Err(CallError::NotSent(NotSent::Refused { reason })) => reason,
            other => panic!("{self:?} has not refused {request:?}: {:?}", other.err()),
        }
    }
}

fn convert<R: Owned>(body: &[u8]) -> R {
    R::decode(body).unwrap()
}

/// Declares `Client::send`. Each row has the request, its service, the method of `Riak` that returns this service, and the
/// method of the request.
macro_rules! requests {
    ($($module:ident::$Request:ident: $Service:ident, $service:ident.$method:ident;)*) => {
        impl Client {
            async fn send(&self, code: u8, body: &[u8]) -> Result<Vec<u8>, CallError> {
                let call = With::new(self.carrier.clone(), self.options);
                match code {
                    $(riak_client::$module::$Request::CODE => Box::pin(async {
                        Ok(match self.interface {
                            Interface::RiakClient => {
                                let request = convert::<riak_client::$module::$Request>(body);
                                Riak::over(call).$service().$method(request).await?.encode_to_vec()
                            }
                            Interface::BuiltIn => {
                                let request = convert::<built_in::$module::$Request>(body);
                                built_in::riak_services::$Service::new(call).$method(request).await?.encode_to_vec()
                            }
                            Interface::Release => {
                                let request = convert::<release::$module::$Request>(body);
                                release::riak_services::$Service::new(call).$method(request).await?.encode_to_vec()
                            }
                            Interface::Derived => call.call(convert::<derived::$Request>(body)).await?.encode_to_vec(),
                        })
                    }).await,)*
                    _ => Box::pin(self.send_scan(call, code, body)).await,
                }
            }
        }
    };
}

requests! {
    riak::RpbSetBucketReq: RiakBucket, buckets.set_props;
    riak::RpbSetBucketTypeReq: RiakBucket, buckets.set_type_props;
    riak_kv::RpbGetReq: RiakKv, kv.get;
    riak_kv::RpbPutReq: RiakKv, kv.put;
    riak_kv::RpbDelReq: RiakKv, kv.delete;
    riak_kv::RpbIndexReq: RiakKv, kv.index;
    riak_kv::RpbCounterUpdateReq: RiakKv, kv.update_counter;
    riak_dt::DtUpdateReq: RiakDt, data_types.update;
    riak_repl::RpbReplGetReq: RiakRepl, replication.get;
    riak_kv::RpbAaeFoldMergeRootNValReq: RiakAae, anti_entropy.merge_root_n_val;
    riak_kv::RpbAaeFoldMergeBranchNValReq: RiakAae, anti_entropy.merge_branch_n_val;
    riak_kv::RpbAaeFoldFetchClocksNValReq: RiakAae, anti_entropy.fetch_clocks_n_val;
    riak_kv::RpbAaeFoldListBucketsReq: RiakAae, anti_entropy.list_buckets;
    riak_kv::RpbAaeFoldMergeTreesRangeReq: RiakAae, anti_entropy.merge_trees_range;
    riak_kv::RpbAaeFoldFetchClocksRangeReq: RiakAae, anti_entropy.fetch_clocks_range;
    riak_kv::RpbAaeFoldFindKeysReq: RiakAae, anti_entropy.find_keys;
    riak_kv::RpbAaeFoldObjectStatsReq: RiakAae, anti_entropy.object_stats;
    riak_kv::RpbAaeFoldReplKeysReq: RiakAae, anti_entropy.repl_keys;
    riak_kv::RpbAaeFoldFindTombsReq: RiakAae, anti_entropy.find_tombs;
    riak_kv::RpbAaeFoldRepairKeysReq: RiakAae, anti_entropy.repair_keys;
    riak_kv::RpbAaeFoldReapTombsReq: RiakAae, anti_entropy.reap_tombs;
    riak_kv::RpbAaeFoldEraseKeysReq: RiakAae, anti_entropy.erase_keys;
}

impl Client {
    /// Sends a scan, which is the only request of these tests whose response is always a stream.
    async fn send_scan(&self, call: With<Carrier>, code: u8, body: &[u8]) -> Result<Vec<u8>, CallError> {
        async fn first<R: Request + Owned>(call: With<Carrier>, body: &[u8]) -> Result<Vec<u8>, CallError> {
            Ok(call.call_stream(convert::<R>(body)).await?.all().await?[0].encode_to_vec())
        }
        assert_eq!(code, derived::RpbCSBucketReq::CODE);
        match self.interface {
            Interface::RiakClient => first::<riak_client::riak_kv::RpbCSBucketReq>(call, body).await,
            Interface::BuiltIn => first::<built_in::riak_kv::RpbCSBucketReq>(call, body).await,
            Interface::Release => first::<release::riak_kv::RpbCSBucketReq>(call, body).await,
            Interface::Derived => first::<derived::RpbCSBucketReq>(call, body).await,
        }
    }
}

/// One type for both carriers, so that each call is compiled once.
#[derive(Clone, Debug)]
pub(crate) enum Carrier {
    Connection(Connection),
    Cluster(Cluster),
}

impl Call for Carrier {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        match self {
            Self::Connection(connection) => connection.unary(request).await,
            Self::Cluster(cluster) => cluster.unary(request).await,
        }
    }

    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        match self {
            Self::Connection(connection) => connection.stream(request).await,
            Self::Cluster(cluster) => cluster.stream(request).await,
        }
    }

    fn max_owed(&self) -> Option<usize> {
        if let Self::Connection(connection) = self { connection.max_owed() } else { None }
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        None::<&Self>
    }
}

pub(crate) fn connect(network: &Network, node: SocketAddr) -> std::io::Result<Connection> {
    let (connection, driver) = Connection::new(network.connect(node)?, ConnectionConfig::new());
    tokio::spawn(driver);
    Ok(connection)
}

pub(crate) fn connector(network: &Network) -> Arc<dyn Connector> {
    Arc::new(NetworkConnector(network.clone()))
}

#[derive(Debug)]
struct NetworkConnector(Network);

impl Connector for NetworkConnector {
    fn connect<'a>(&'a self, node: &'a Node) -> Connecting<'a> {
        Box::pin(async move { Ok(connect(&self.0, node.to_string().parse().unwrap())?) })
    }
}

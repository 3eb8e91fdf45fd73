//! The names that the documentation shows only in their modules can still be imported from the root of the crate.
//!
//! `cargo-semver-checks` does not notice if a hidden path is removed. This test passes if it compiles.
#![expect(unused_imports, reason = "the imports are the test")]

use riak_client::{Answer, FrameReader, Framed, Operation, Request, WriteBuffer};
#[cfg(feature = "client")]
use riak_client::{
    Attempt, Balance, Blind, BreakerConfig, BreakerState, Bulk, Call, CallExt, Candidate, Causality, Cluster,
    ClusterConfig, ClusterStats, ConcurrentWrites, Connection, ConnectionConfig, ConnectionError, Context, DataTypes,
    Discovery, DiscoverySource, IndexEntries, IndexEntry, IndexPages, IntoConfig, InvalidNode, LeastLoaded, Map,
    MapFieldType, MapFields, Membership, Node, NodeStats, Object, Objects, Parameter, PoolConfig, PoolStats,
    QueueLimit, Removes, Responses, Results, RetryConfig, RoundRobin, Secret, Seen, Set, Siblings, Tried, With,
};
#[cfg(feature = "derive")]
use riak_client::{MapChanges, MapReduce, MapReduceResults, MapValue, PhaseResults, TypedMap};
#[cfg(feature = "tls-no-provider")]
use riak_client::{TlsError, Verify};

#[cfg(feature = "derive")]
#[expect(dead_code, deprecated, reason = "naming the method is the test")]
fn hidden_method<T: riak_client::RiakMap>(riak: &riak_client::Riak) -> TypedMap<'_, Cluster, T> {
    riak.map("bucket", "key")
}

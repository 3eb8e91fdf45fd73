//! An in-memory Riak node for tests of programs that talk to Riak.
//!
//! ```
//! use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};
//! use riak_client::Riak;
//! use riak_testkit::Node;
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let node = Node::start().await?;
//!
//! // The code under test talks to `node.addr()` as to any Riak node.
//! let riak = Riak::connect(node.addr()).await?;
//! let mut put = RpbPutReq::new("users", RpbContent::new("hello"));
//! put.key = Some("alice".into());
//! riak.kv().put(put).await?;
//! let found = riak.kv().get(RpbGetReq::new("users", "alice")).await?;
//! assert_eq!(found.content[0].value, "hello");
//!
//! // The test can read and write the node's data directly.
//! assert_eq!(node.store().keys("default", "users"), ["alice"]);
//! # Ok(())
//! # }
//! ```
//!
//! # What it does
//!
//! The node responds like an `OpenRiak` 3.2 node that is alone in its ring. It serves ping, server info and
//! client ids; get, put and delete with vclocks, siblings, tombstones and conditions; data types with contexts, and the
//! counters of Riak 1.4; properties of buckets and bucket types; listings; secondary indexes with pages and streams;
//! scans over whole objects; map-reduce with the Erlang functions that a node ships, with links and key filters;
//! preference lists and membership. Tests send the same requests to real nodes and to the in-memory node, and get the
//! same message codes, connection closes, error texts and contents.
//!
//! Any other request, such as a search, a query of Riak TS, or a fold over the trees of anti-entropy, gets the response
//! of a real node that does not serve it: "Unknown message code".
//!
//! Several nodes make a [`Cluster`], with replicas of their own and quorums that can fail. A test can stop its nodes,
//! freeze them, and cut them off from each other. A request that needs a frozen node waits until the node is thawed, or
//! until the request's timeout.
//!
//! # How it differs from a real node
//!
//! - It has secondary indexes, as Riak has with the storage backends `leveled`, `leveldb` and `memory`. With `bitcask`,
//!   Riak's default, all index queries fail. To test that, pass the error
//!   `{indexes_not_supported,riak_kv_bitcask_backend}` to [`Node::fail_next`].
//! - Scans and preference lists for a bucket type that does not exist are refused with `no_type`. Riak closes the
//!   connection.
//! - It stores and reports a bucket's `node_confirms` and `sync_on_write`. Riak 3.2 ignores both over protocol buffers.
//! - `riak-node --bucket-type` replaces all properties that a data file has for this type. An update of a type in Riak
//!   keeps the properties that it does not name.
//! - A put with `asis` keeps the vtag and the times of the request. Riak sets new ones.
//! - A request that is sent before a stream of responses has ended is refused, and the connection closed. Riak
//!   responds to some of these requests, in the middle of the stream.
//! - Requests that crash a partition's process in Riak, such as an update of a counter with a context or an update
//!   with an invalid context, get the response "timeout" at once, not after a minute.
//! - A removal with the context of a deleted map has no effect on later updates. In Riak, it removes what they write.
//! - A plain read of a data type returns bytes that begin like Riak's, and continue in a format of this crate.
//! - Estimates of a `HyperLogLog` equal Riak's in the range of linear counting, up to 11,500 elements at the default
//!   precision. Above this range, up to 80,000 elements, the estimates are as accurate as Riak's, but not identical.
//! - Vclocks have a format of their own, which makes no difference to clients, since vclocks are opaque. A vclock
//!   from another node is refused as a real node refuses malformed bytes.
//! - A node that is alone holds all replicas: every quorum that `n_val` allows is met, each replica counts as a
//!   separate node for `node_confirms`, and a write whose `n_val` differs from the bucket's is visible to all reads and
//!   listings.
//! - After a bucket's `n_val` is raised, a node that is alone still lists all objects. In Riak, even with one node,
//!   listings and index queries then miss objects without an error, because they ask new replicas, which do not have the
//!   objects yet. To test that, use a [`Cluster`] of `n_val` nodes.
//! - In a cluster, the replicas of a key are at different nodes if there are enough nodes. In Riak, this is not true
//!   for a few keys. The other nodes consider a frozen node up until it is thawed; in Riak, for about a minute. Each
//!   listing and query needs all nodes that are up. Bucket types and properties are the same at all nodes, even at nodes
//!   that are cut off.
//! - Where a real node responds with a stack trace, this node sends only the first line, and error texts that print a
//!   term have no line breaks. The errors of malformed jobs end with the malformed part, as JSON; Riak adds examples.
//! - A map function that needs an object without siblings closes the connection if the object has siblings. In Riak,
//!   this depends on the name of the object's partition, and happens for most partitions.
//! - `term_regex` takes the syntax of the crate `regex-lite`, without back-references and look-around.
//! - The phases of a map-reduce job run one after the other, so that results arrive in order. Anonymous Erlang
//!   functions (`qfun`) are refused.
//! - A counter beyond the range of 64 bits is returned as the nearest number in that range.
//! - Integers of index terms and map-reduce have at most 100,000 digits.
//! - Handling a request takes no time, unless a test sets a delay ([`Node::set_delay`]). [`NodeBuilder::part_time`] sets
//!   a simulated duration of scans, which counts towards their timeouts.
//! - Security is off, unless a `SecuredNode` (feature `tls` or `tls-ring`) stands in front of the node. The users of a
//!   `SecuredNode` may do everything until they are granted something (`Security::grant`). Commit hooks are stored as
//!   properties, but never run.
//! - It blocks no requests unless a test sets [`NodeBuilder::api_block_list`], while `OpenRiak` 3.4.2 blocks map-reduce by
//!   default. The list also applies behind a `SecuredNode`; Riak ignores it while security is enabled.
//! - The time between the check and the write of a conditional put is fixed: see
//!   [`NodeBuilder::conditional_put_mode`]. Strongly consistent objects refuse `if_not_modified`, as on `OpenRiak` 3.4.
//!
//! # Reproducible tests
//!
//! [`NodeBuilder::seed`] fixes keys, vtags and vclocks, and [`Clock::manual`] fixes the time. The same requests then
//! get the same bytes, and tombstones are reaped when the test advances the clock.
//!
//! The node may run in the caller's runtime with tokio's clock paused (`start_paused = true`), so that deadlines pass
//! without waiting. A paused clock jumps to the next deadline whenever the runtime is idle, which includes the time in
//! which the operating system transfers, for example, a value of a megabyte. A [`Network`] in memory avoids that, and
//! with [`Clock::tokio`], handoff and reaping follow the paused clock.
//!
//! ```
//! use std::time::Duration;
//!
//! use riak_client::riak_kv::{RpbContent, RpbDelReq, RpbGetReq, RpbPutReq};
//! use riak_testkit::{Clock, Node};
//!
//! # fn main() -> Result<(), riak_testkit::Refusal> {
//! let clock = Clock::manual(Duration::from_secs(1_700_000_000));
//! // A store alone is enough where no socket is needed.
//! let store = Node::builder().seed(7).clock(clock.clone()).build_store();
//! let put = RpbPutReq { key: Some("k".into()), ..RpbPutReq::new("b", RpbContent::new("v")) };
//! store.put(&put)?;
//! store.delete(&RpbDelReq::new("b", "k"))?;
//! assert!(store.object("default", "b", "k").is_some(), "the tombstone is there");
//! clock.advance(Duration::from_secs(3));
//! assert!(store.object("default", "b", "k").is_none(), "it is reaped");
//! # Ok(())
//! # }
//! ```
//!
//! # Messages of your own
//!
//! [`NodeBuilder::with_service`] adds a service with messages of its own to the node's socket: the generated dispatcher
//! of a `service` in your schema, or any other type that implements [`Service`](riak_runtime::server::Service). It
//! takes precedence over the node's own services, so a test can also use it to replace the node's responses.

// docs.rs marks which feature an item needs.
#![cfg_attr(docsrs, feature(doc_cfg))]
#![forbid(unsafe_code)]

mod block_list;
mod bucket;
mod bucket_props;
mod bucket_types;
mod clock;
mod cluster;
mod conditional;
mod crdt;
#[cfg(feature = "command")]
mod data_file;
mod encoding;
mod erlang;
mod failures;
mod identity;
mod index;
mod limits;
mod map_reduce;
mod network;
mod node;
mod object;
mod parts;
mod proxy;
mod quorum;
mod refusal;
mod reserved_addr;
mod ring;
mod running_server;
#[cfg(any(feature = "tls", feature = "tls-ring"))]
mod secured;
mod services;
mod siblings;
mod socket;
mod store;
mod tombstone;
mod vclock;

pub use block_list::Api;
#[doc(hidden)]
pub use bucket_types::BUILT_IN_TYPES;
pub use clock::Clock;
pub use cluster::{Cluster, ClusterBuilder};
pub use conditional::ConditionalPutMode;
#[cfg(feature = "command")]
pub use data_file::DataFileError;
pub use network::Network;
pub use node::{NoService, Node, NodeBuilder};
pub use proxy::{Faults, Proxy};
pub use refusal::{IndexFault, Refusal};
pub use reserved_addr::ReservedAddr;
#[cfg(any(feature = "tls", feature = "tls-ring"))]
pub use secured::{SecuredNode, Security};
pub use store::{Store, StoredObject};
pub use tombstone::DeleteMode;

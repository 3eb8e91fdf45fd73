//! How clients behave while nodes of a real cluster are down or frozen, and what is stored after the nodes have returned.
//!
//! The tests need the environment variables `RIAK_ADDR`, `RIAK_NODE` and `RIAK_NODE_DIRS`, which `.ci/real-riak`
//! describes and sets. After an outage, the nodes transfer data for up to two minutes, so `one_node` and `two_nodes`
//! share one.
//!
//! | file | |
//! |--|--|
//! | `one_node` | one node of four is down |
//! | `two_nodes` | two of the three primary nodes of an object are down |
//! | `frozen_node` | one node does not respond |
//! | `concurrent_updates` | tasks and clients update one object, also while the cluster is partitioned |
//! | `erased_keys` | objects are erased while a node is down, and their keys are reused before the handoff |
//! | `numbers` | one client gives out numbers, while nodes are frozen, killed or partitioned |

mod concurrent_updates;
mod erased_keys;
mod frozen_node;
#[path = "../../integration/turns/ledger.rs"]
mod ledger;
mod numbers;
mod one_node;
mod real_cluster;
#[path = "../../integration/typed/tallies.rs"]
mod tallies;
mod two_nodes;

use std::collections::BTreeSet;

use riak_client::client::Cluster;
use riak_client::typed::TypedMap;
use riak_client::{Counter, Location, Riak, RiakMap, RiakObject};
use serde::{Deserialize, Serialize};

use real_cluster::{RealCluster, new_bucket};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_lost_doubled_or_back_after_nodes_were_down() {
    let cluster = RealCluster::connect().await;
    let [one, two] = [(); 2].map(|()| Data { riak: &cluster.riak, bucket: new_bucket() });
    one_node::prepare(&cluster, &one).await;
    two_nodes::prepare(&two).await;
    cluster.kill(3..4).await;
    one_node::change(&one).await;
    cluster.kill(2..3).await;
    let affected = two_nodes::affected(&cluster, &two).await;
    two_nodes::change(&two, &affected).await;
    cluster.restore().await;
    one_node::check(&one).await;
    two_nodes::check(&two, &affected).await;
}

/// The objects of a test, in a bucket of their own.
struct Data<'c> {
    riak: &'c Riak,
    bucket: String,
}

impl<'c> Data<'c> {
    fn logs(&self) -> LogObjects {
        self.riak.typed::<Log>().in_bucket(self.bucket.clone())
    }

    fn location(&self, bucket_type: &'static str, number: u32) -> Location {
        Location::new(self.bucket.clone(), number.to_string()).of_type(bucket_type)
    }

    fn profile(&self, number: u32) -> TypedMap<'c, Cluster, Profile> {
        self.riak.typed_map(self.bucket.clone(), number.to_string())
    }
}

/// An object that keeps all concurrent changes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "logs", bucket_type = "siblings")]
struct Log {
    #[riak(key)]
    name: String,
    #[riak(index, merge = max)]
    owner: u32,
    #[riak(merge = grow_only)]
    entries: BTreeSet<String>,
}

impl Log {
    #[expect(clippy::needless_pass_by_value, reason = "callers pass numbers and formatted names")]
    fn new(name: impl ToString, entries: &[&str]) -> Self {
        Self { name: name.to_string(), owner: 1, entries: entries.iter().map(ToString::to_string).collect() }
    }

    fn add(&mut self, entry: impl Into<String>) {
        self.entries.insert(entry.into());
    }
}

#[derive(Clone, Debug, Default, PartialEq, RiakMap)]
struct Profile {
    name: String,
    visits: Counter,
}

//! Fills the client's cache of existing bucket types before the first run, so that no run depends on what earlier runs have
//! cached.
//!
//! All clients of a process share this cache, and a full cache takes no further types. So each query in a run has to
//! look up its bucket type, as the first call of a program does. Jobs in the default bucket type test the calls that
//! need no lookup.

use std::sync::Once;

use riak_client::Riak;
use riak_client::riak::RpbBucketProps;
use riak_testkit::{Network, Node};

use crate::data::Record;
use crate::world::{connection_over, simulate};

/// The number of types that the cache holds.
const CAPACITY: usize = 1_000;

pub(crate) fn fill() {
    static FILLED: Once = Once::new();
    FILLED.call_once(|| simulate(0, use_many_types()));
}

async fn use_many_types() {
    let network = Network::new();
    let node = Node::builder().network(&network).start().await.unwrap();
    let riak = Riak::over(connection_over(network.connect(node.addr()).unwrap()));
    for name in (0..CAPACITY).map(|number| format!("type{number}")) {
        node.store().create_bucket_type(name.as_str(), &RpbBucketProps::default());
        riak.typed::<Record>().of_type(name).all().keys().all().await.unwrap();
    }
}

//! Fills the client's caches of bucket types, so that runs do not depend on each other.
//!
//! All clients of a process share these caches. Once they are full, they learn no more types, and each call looks its
//! type up as the first call of a program does. Jobs in the default type cover calls without a lookup.

use std::sync::Once;

use riak_client::riak::RpbBucketProps;
use riak_client::{Location, Newest, Riak};
use riak_testkit::{Network, Node};

use crate::data::Record;
use crate::world::{connection_over, simulate};

/// The number of types that each cache holds.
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
        riak.objects().update(&Location::new("b", "k").of_type(name.as_str()), &Newest, |_| None).await.unwrap();
        riak.typed::<Record>().of_type(name).all().keys().all().await.unwrap();
    }
}

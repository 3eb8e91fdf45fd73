//! Clients with `pr` and `pw`, in a cluster whose primary replicas are empty, stale or down.

use std::time::Duration;

use riak_client::riak::RpbBucketProps;
use riak_client::{DataType, Location, Quorum, Quorums, Riak, RiakObject, Update, WithQuorums, client};
use riak_testkit::{Cluster, DeleteMode, Network, Node};
use serde::{Deserialize, Serialize};

use crate::in_network;

/// The key decides in which order the replicas respond, so each test uses several keys.
const KEYS: std::ops::Range<u32> = 0..20;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "carts", bucket_type = "plain", merge = newest)]
struct Cart {
    #[riak(key)]
    id: u32,
    articles: Vec<String>,
}

fn cart(id: u32, articles: &[&str]) -> Cart {
    Cart { id, articles: articles.iter().map(ToString::to_string).collect() }
}

fn counter(id: u32) -> Location {
    Location::new("visits", id.to_string()).of_type("counters")
}

/// Three nodes without hinted handoff, so that only read repair brings a replica the writes that it has missed.
struct Setup {
    cluster: Cluster,
    /// A client of each node, which requires a majority of the primary replicas.
    clients: Vec<Riak<WithQuorums<client::Cluster>>>,
}

impl Setup {
    /// Writes a cart and a counter for each key at node 2, while the nodes in `empty_nodes` are down.
    async fn start(empty_nodes: &[usize]) -> Self {
        let network = Network::new();
        let plain = RpbBucketProps { allow_mult: Some(false), ..RpbBucketProps::default() };
        let builder = Node::builder().network(&network).data_types().bucket_type("plain", &plain);
        let builder = builder.delete_mode(DeleteMode::Keep).nodes(3).handoff_delay(Duration::MAX);
        let cluster = builder.start().await.unwrap();
        let connect = async |node: &Node| Riak::connect(in_network(&network, [node.addr()], "")).await.unwrap();

        let writer = connect(&cluster[2]).await;
        for &node in empty_nodes {
            cluster[node].stop();
        }
        for id in KEYS {
            writer.typed::<Cart>().create(&cart(id, &["nuts"])).await.unwrap();
            writer.convergent().update(&counter(id), Update::increment(3)).await.unwrap();
        }
        for &node in empty_nodes {
            cluster[node].restart().await.unwrap();
            assert!(cluster[node].store().is_empty());
        }

        let mut clients = Vec::new();
        for node in cluster.iter() {
            clients.push(connect(node).await.with_quorums(Quorums::new().pr(Quorum::QUORUM).pw(Quorum::QUORUM)));
        }
        Self { cluster, clients }
    }

    /// Only node 2 has the objects, as if the other nodes had lost their disks.
    async fn with_single_replica() -> Self {
        Self::start(&[0, 1]).await
    }
}

#[tokio::test(start_paused = true)]
async fn get_finds_an_object_on_a_single_replica() {
    let setup = Setup::with_single_replica().await;
    for id in KEYS {
        assert_eq!(setup.clients[0].typed::<Cart>().get(id).await.unwrap(), Some(cart(id, &["nuts"])));
    }
}

#[tokio::test(start_paused = true)]
async fn update_or_create_keeps_an_object_on_a_single_replica() {
    let setup = Setup::with_single_replica().await;
    let carts = setup.clients[0].typed::<Cart>();
    for id in KEYS {
        let add_figs = |cart: &mut Cart| {
            // The in-memory node repairs replicas at once, and then refuses a write of a new object. Riak may accept it.
            assert_eq!(cart.articles, ["nuts"], "the read has missed cart {id}");
            cart.articles.push("figs".into());
        };
        carts.update_or_create(&cart(id, &[]), add_figs).await.unwrap();
        assert_eq!(carts.get(id).await.unwrap(), Some(cart(id, &["nuts", "figs"])));
    }
}

#[tokio::test(start_paused = true)]
async fn delete_removes_an_object_on_a_single_replica() {
    let setup = Setup::with_single_replica().await;
    for id in KEYS {
        setup.clients[0].typed::<Cart>().delete(id).await.unwrap();
    }
    for node in setup.cluster.iter() {
        assert_eq!(node.store().keys("plain", "carts").len(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn fetch_finds_a_data_type_on_a_single_replica() {
    let setup = Setup::with_single_replica().await;
    for id in KEYS {
        assert_eq!(setup.clients[0].convergent().fetch(&counter(id)).await.unwrap(), Some(DataType::Counter(3)));
    }
}

/// A second read would succeed, because it needs no primary replica.
#[tokio::test(start_paused = true)]
async fn an_unmet_pr_is_an_error() {
    let setup = Setup::start(&[]).await;
    setup.cluster[..2].iter().for_each(Node::stop);
    let riak = &setup.clients[2];
    let carts = riak.typed::<Cart>();
    let (existing, missing) = (KEYS.start, KEYS.end);
    for id in [existing, missing] {
        let errors = [
            carts.get(id).await.unwrap_err().to_string(),
            carts.update_or_create(&cart(id, &[]), |_| ()).await.unwrap_err().to_string(),
            carts.delete(id).await.unwrap_err().to_string(),
            riak.convergent().fetch(&counter(id)).await.unwrap_err().to_string(),
        ];
        assert!(errors.iter().all(|error| error.contains("pr_val_unsatisfied")), "{errors:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn deleted_objects_stay_deleted_beside_a_replica_that_missed_the_delete() {
    let Setup { cluster, clients } = Setup::start(&[]).await;
    cluster.cut_off(&[2]);
    for id in KEYS {
        clients[0].typed::<Cart>().delete(id).await.unwrap();
        clients[0].objects().delete_blindly(&counter(id)).await.unwrap();
    }
    cluster.heal();
    assert_eq!(cluster[2].store().len(), 2 * KEYS.len());

    // At node 2, the stale replica responds first.
    let riak = &clients[2];
    let calls = || riak.stats().nodes[0].calls;
    riak.server().ping().await.unwrap();
    for id in KEYS {
        let before = calls();
        assert_eq!(riak.typed::<Cart>().get(id).await.unwrap(), None);
        assert_eq!(calls(), before + 1, "no read follows a tombstone");
        assert_eq!(riak.convergent().fetch(&counter(id)).await.unwrap(), None);
    }
}

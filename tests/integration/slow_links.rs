//! Many calls at once over a slow link, at a slow node, or with a small queue: slow, but complete.

use std::time::Duration;

use futures_util::future::join_all;
use riak_client::Riak;
use riak_client::client::BreakerState;
use riak_client::riak_kv::RpbGetReq;
use riak_testkit::{Faults, Network, Node, Proxy};
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::{in_network, put};

const OBJECTS: usize = 80;

/// The size of a large value, which takes two seconds over the slow link.
const LARGE: usize = 100_000;

/// Returns a node, a slow link to it, and a client with these options.
async fn start(options: &str) -> (Node, Proxy, Riak) {
    let network = Network::new();
    let node = Node::builder().network(&network).start().await.unwrap();
    let proxy = Proxy::in_network(&network, node.addr(), 7).unwrap();
    proxy.set_faults(Faults::new().bytes_per_second(LARGE as u64 / 2));
    let riak = Riak::connect(in_network(&network, [proxy.addr()], options)).await.unwrap();
    (node, proxy, riak)
}

fn get(number: usize) -> RpbGetReq {
    RpbGetReq::new("b", number.to_string())
}

/// The first values may be small, so that the size of the others comes as a surprise.
#[tokio::test(start_paused = true)]
async fn large_objects_are_written_and_read_in_bulk() {
    for (options, small_objects) in [("", 0), ("timeout=3s", 0), ("timeout=10s", 0), ("", 3), ("timeout=10s", 3)] {
        let (_node, _proxy, riak) = start(options).await;
        let len = move |number| if number < small_objects { 1 } else { LARGE };
        let puts = (0..OBJECTS).map(|number| put(number.to_string(), vec![0; len(number)]));
        riak.bulk().put_many(puts).all().await.into_iter().for_each(|result| drop(result.unwrap()));
        for (number, result) in riak.bulk().get_many((0..OBJECTS).map(get)).all().await.into_iter().enumerate() {
            assert_eq!(result.unwrap().content[0].value.len(), len(number), "{options}");
        }
        assert_eq!(riak.stats().nodes[0].breaker, BreakerState::Closed);
    }
}

#[tokio::test(start_paused = true)]
async fn large_objects_are_read_in_bulk_after_the_first_read_has_failed() {
    let (node, _proxy, riak) = start("timeout=10s").await;
    (0..OBJECTS).for_each(|number| drop(node.store().put(&put(number.to_string(), vec![0; LARGE])).unwrap()));
    node.fail_next(riak_client::MessageCode::RpbGetReq, "overload", 3);
    let results = riak.bulk().get_many((0..OBJECTS).map(get)).all().await;
    assert_eq!(results.iter().filter(|result| result.is_err()).count(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_node_whose_bytes_keep_arriving_is_not_silent() {
    let (node, _proxy, riak) = start("").await;
    node.store().put(&put("0", vec![0; LARGE])).unwrap();
    riak.kv().get(get(1)).await.unwrap();
    let read = |riak: Riak| async move { riak.kv().get(get(0)).await.map(drop) };
    let mut reads: JoinSet<_> = (0..16).map(|_| read(riak.clone())).collect();
    while let Some(result) = reads.join_next().await {
        result.unwrap().unwrap();
        let node = &riak.stats().nodes[0];
        assert_eq!((node.breaker, node.failures), (BreakerState::Closed, 0));
    }
}

#[tokio::test(start_paused = true)]
async fn a_bulk_waits_for_a_small_pool_and_a_small_queue() {
    for options in ["pool_max=1&timeout=100ms", "pool_max=1&max_queued_bytes=5000", "pool_max=2&max_queued=3"] {
        let (node, proxy, riak) = start(options).await;
        proxy.set_faults(Faults::new());
        node.set_delay(Duration::from_millis(15));
        let puts = (0..OBJECTS).map(|number| put(number.to_string(), vec![0; 4000]));
        riak.bulk().put_many(puts).all().await.into_iter().for_each(|result| drop(result.expect(options)));
        assert_eq!(node.store().len(), OBJECTS);
    }
}

/// A call that finds the queue of the only node that is up full goes on to the other nodes, and fails with their error.
#[tokio::test(start_paused = true)]
async fn a_bulk_waits_for_a_small_queue_while_other_nodes_are_down() {
    let network = Network::new();
    let cluster = Node::builder().network(&network).nodes(3).start().await.unwrap();
    let riak = Riak::connect(in_network(&network, cluster.addrs(), "pool_max=1&max_queued=3")).await.unwrap();
    cluster[0].set_delay(Duration::from_millis(15));
    cluster[1..].iter().for_each(Node::stop);
    let puts = (0..OBJECTS).map(|number| put(number.to_string(), "v"));
    tokio::time::sleep(Duration::from_millis(1)).await;
    riak.bulk().put_many(puts).all().await.into_iter().for_each(|result| drop(result.unwrap()));
}

#[tokio::test(start_paused = true)]
async fn a_bulk_takes_no_more_large_requests_than_it_may_hold() {
    let (node, proxy, riak) = start("").await;
    proxy.set_faults(Faults::new());
    let (value, store) = (riak_client::Blob::from(vec![0; 4_000_000]), node.store());
    let puts = (0..12).map(|number| {
        assert!(number <= store.len() + 5, "{number} requests were taken, and {} stored", store.len());
        put(number.to_string(), value.clone())
    });
    riak.bulk().put_many(puts).all().await.into_iter().for_each(|result| drop(result.unwrap()));
}

#[tokio::test(start_paused = true)]
async fn the_calls_of_a_bulk_at_a_frozen_node_time_out_together() {
    let (node, _proxy, riak) = start("timeout=1s").await;
    node.freeze();
    let started = Instant::now();
    assert!(riak.bulk().get_many((0..60).map(get)).all().await.iter().all(Result::is_err));
    assert!(started.elapsed() < Duration::from_millis(2100), "{:?}", started.elapsed());
}

#[tokio::test(start_paused = true)]
async fn a_bulk_leaves_room_in_the_queue_for_other_calls() {
    let (node, proxy, riak) = start("pool_max=1&max_queued_bytes=40000").await;
    proxy.set_faults(Faults::new());
    node.set_delay(Duration::from_millis(15));
    let bulk = riak.bulk().put_many((0..OBJECTS).map(|number| put(number.to_string(), vec![0; 4000]))).all();
    let others = async {
        for _ in 0..10 {
            riak.kv().put(put("other", vec![0; 20_000])).await.unwrap();
        }
    };
    assert!(tokio::join!(bulk, others).0.iter().all(Result::is_ok));
}

#[tokio::test(start_paused = true)]
async fn a_bulk_that_finds_the_queue_filled_by_others_names_the_option() {
    let (node, proxy, riak) = start("pool_max=1&max_queued_bytes=10000&timeout=10s").await;
    proxy.set_faults(Faults::new());
    node.set_delay(Duration::from_millis(100));
    let puts = |bulk| (0..3).map(move |number| put(format!("{bulk}/{number}"), vec![0; 4000]));
    let results = join_all((0..8).map(|bulk| riak.bulk().put_many(puts(bulk)).all())).await;
    let errors: Vec<_> = results.into_iter().flatten().filter_map(Result::err).collect();
    assert!(errors.iter().all(|error| error.to_string().contains("raise max_queued_bytes")), "{errors:?}");
    assert_eq!(node.store().len(), 24 - errors.len());
}

//! Requests that `api_block_list` blocks since `OpenRiak` 3.4.2.

use riak_client::client::BreakerState;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbAaeFoldListBucketsReq, RpbIndexReq, RpbListBucketsReq, RpbListKeysReq};
use riak_client::{CallError, Inputs, Location, MapReduceError, MessageCode, Riak, ServerErrorKind};
use riak_testkit::{Api, Network, Node};

use crate::{in_network, put};

const ALL: [Api; 4] = [Api::MapReduce, Api::List, Api::Index, Api::AaeFold];

/// Makes the calls of a group, and returns their errors.
async fn errors_of(riak: &Riak, api: Api) -> Vec<CallError> {
    let kv = riak.kv();
    let errors = match api {
        Api::MapReduce => {
            let job = riak.map_reduce_over(Inputs::keys([Location::new("b", "k")])).reduce_count_inputs();
            match job.all::<u64>().await {
                Err(MapReduceError::Call(error)) => vec![Some(error)],
                counts => vec![counts.map(|_| None).unwrap()],
            }
        }
        Api::List => vec![
            kv.list_keys(RpbListKeysReq::new("b")).await.err(),
            kv.list_buckets(RpbListBucketsReq::default()).await.err(),
        ],
        Api::Index => {
            let query = RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq).with_key("b");
            vec![kv.index(&query).await.err(), kv.index_stream(&query).await.err()]
        }
        _ => vec![riak.anti_entropy().list_buckets(RpbAaeFoldListBucketsReq::default()).await.err()],
    };
    errors.into_iter().flatten().collect()
}

#[tokio::test]
async fn a_blocked_request_is_refused_with_the_way_out() {
    for (api, calls) in ALL.into_iter().zip([1, 2, 2, 1]) {
        let cluster = Node::builder().api_block_list([api]).nodes(3).start().await.unwrap();
        let riak = Riak::connect(cluster.url()).await.unwrap();
        let errors = errors_of(&riak, api).await;
        assert_eq!(errors.len(), calls, "{api}");
        for error in errors {
            assert!(error.is(ServerErrorKind::Disabled), "{error}");
            assert!(!error.may_have_been_applied() && !error.is_retryable(), "{error}");
            let text = error.to_string();
            assert!(text.contains(&format!("take `{api}` out of `api_block_list` in riak.conf")), "{text}");
            assert!(text.contains("advanced.config, as `{riak_kv, [{api_block_list, []}]}`"), "{text}");
        }
        for other in ALL.into_iter().filter(|other| *other != api) {
            let errors = errors_of(&riak, other).await;
            assert!(!errors.iter().any(|error| error.is(ServerErrorKind::Disabled)), "{api} blocks {other}");
        }
    }
}

#[tokio::test]
async fn a_blocked_request_is_sent_once_to_each_node_which_stays_up() {
    let cluster = Node::builder().api_block_list(ALL).nodes(2).start().await.unwrap();
    let riak = Riak::connect(cluster.url()).await.unwrap();
    let mut calls = 0;
    for api in ALL.into_iter().cycle().take(40) {
        let errors = errors_of(&riak, api).await;
        assert!(!errors.is_empty());
        calls += errors.len() as u64;
    }
    let stats = riak.stats();
    assert_eq!(stats.repeats, calls);
    assert!(stats.nodes.iter().all(|node| node.failures == 0 && node.breaker == BreakerState::Closed), "{stats:?}");
    riak.kv().put(put("k", "v")).await.unwrap();
}

/// As during an upgrade to 3.4.2.
#[tokio::test(start_paused = true)]
async fn a_job_goes_to_the_node_that_does_not_block_it() {
    for (nodes, blocking) in [(3, 1), (6, 5)] {
        let network = Network::new();
        let cluster = Node::builder().network(&network).nodes(nodes).start().await.unwrap();
        let blocked = "Security not enabled; service riak_kv_pb_mapred blocked.";
        (0..blocking).for_each(|node| cluster[node].fail_next(MessageCode::RpbMapRedReq, blocked, usize::MAX));
        let riak = Riak::connect(in_network(&network, cluster.addrs(), "")).await.unwrap();
        for _ in 0..300 {
            let errors = errors_of(&riak, Api::MapReduce).await;
            assert!(errors.is_empty(), "{errors:?}");
        }
        // The call ends, although a node that has not blocked it is left.
        cluster[nodes - 1].stop();
        (0..nodes - 1).for_each(|node| cluster[node].fail_next(MessageCode::RpbMapRedReq, blocked, usize::MAX));
        assert_eq!(errors_of(&riak, Api::MapReduce).await.len(), 1);
    }
}

//! Secondary indexes and listings, through the generated client.
//!
//! `command::replay` compares the node with recorded exchanges. These tests cover cases that no recording has.

use std::collections::BTreeSet;
use std::time::Duration;

use riak_client::riak::{RpbBucketProps, RpbPair};
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{
    RpbCSBucketReq, RpbContent, RpbDelReq, RpbGetReq, RpbIndexReq, RpbListBucketsReq, RpbListKeysReq, RpbPutReq,
};
use riak_client::{CallError, CallOptions, Riak, ServerErrorKind};
use riak_runtime::Blob;
use riak_testkit::{DeleteMode, Node, NodeBuilder, Store};

/// Integer terms in ascending order, some of which exceed 64 bits.
const NUMBERS: [&str; 9] = [
    "-100000000000000000000",
    "-12",
    "-3",
    "0",
    "7",
    "10",
    "4294967296",
    "18446744073709551616",
    "100000000000000000000",
];

fn put(store: &Store, key: &str, indexes: &[(&str, &str)]) {
    let pair = |(name, term): &(&str, &str)| RpbPair { value: Some((*term).into()), ..RpbPair::new(*name) };
    let content = RpbContent { indexes: indexes.iter().map(pair).collect(), ..RpbContent::new("v") };
    store.put(&RpbPutReq { key: Some(key.into()), ..RpbPutReq::new("b", content) }).unwrap();
}

async fn start_with_objects(builder: NodeBuilder) -> (Node, Riak) {
    let node = builder.start().await.unwrap();
    for (index, number) in NUMBERS.iter().enumerate() {
        put(
            node.store(),
            &format!("k{index}"),
            &[("n_int", number), ("s_bin", &format!("t{}", index % 3)), ("m_bin", "a"), ("m_bin", "b")],
        );
    }
    let riak = Riak::connect(node.addr()).await.unwrap();
    (node, riak)
}

fn eq(index: &str, term: &str) -> RpbIndexReq {
    RpbIndexReq { key: Some(term.into()), ..RpbIndexReq::new("b", index, IndexQueryType::Eq) }
}

fn range_query(index: &str, min: &str, max: &str) -> RpbIndexReq {
    let ends = RpbIndexReq { range_min: Some(min.into()), range_max: Some(max.into()), ..RpbIndexReq::default() };
    RpbIndexReq { bucket: "b".into(), index: index.into(), qtype: IndexQueryType::Range, ..ends }
}

async fn keys(riak: &Riak, request: &RpbIndexReq) -> Vec<String> {
    let mut keys: Vec<_> =
        riak.kv().index(request).await.unwrap().keys.iter().map(|key| key.to_string_lossy().into_owned()).collect();
    keys.sort();
    keys
}

#[tokio::test]
async fn integers_are_compared_as_numbers_of_any_size() {
    let (_node, riak) = start_with_objects(Node::builder()).await;
    let all = RpbIndexReq {
        return_terms: Some(true),
        pagination_sort: Some(true),
        ..range_query("n_int", "-999999999999999999999", "999999999999999999999")
    };
    let found = riak.kv().index(&all).await.unwrap();
    let terms: Vec<_> = found.results.iter().map(|pair| pair.key.to_string_lossy().into_owned()).collect();
    assert_eq!(terms, NUMBERS);
    assert_eq!(keys(&riak, &range_query("n_int", "-3", "7")).await, ["k2", "k3", "k4"]);
    assert_eq!(keys(&riak, &eq("n_int", "+018446744073709551616")).await, ["k7"]);
    assert_eq!(keys(&riak, &eq("N_INT", "10")).await, ["k5"]);
}

#[tokio::test]
async fn pages_continue_until_everything_is_read() {
    let (_node, riak) = start_with_objects(Node::builder()).await;
    for (request, size, pages) in [
        (range_query("n_int", NUMBERS[0], NUMBERS[8]), 2, 5),
        // A last page that is exactly full is followed by an empty one.
        (range_query("n_int", NUMBERS[0], NUMBERS[8]), 3, 4),
        (range_query("s_bin", "t0", "t2"), 4, 3),
        // Each key has two terms, and a page may end between them.
        (range_query("m_bin", "a", "b"), 5, 4),
        (eq("s_bin", "t1"), 2, 2),
        (eq("$bucket", "b"), 4, 3),
        (range_query("$key", "k1", "k8"), 3, 3),
    ] {
        let unpaged = RpbIndexReq { pagination_sort: Some(true), ..request.clone() };
        let expected = riak.kv().index(&unpaged).await.unwrap().keys;
        let (mut found, mut count, mut continuation) = (Vec::new(), 0, None);
        loop {
            let page = RpbIndexReq { max_results: Some(size), continuation, ..request.clone() };
            let streamed: Vec<_> = riak.kv().index_stream(&page).await.unwrap().all().await.unwrap();
            let response = riak.kv().index(&page).await.unwrap();
            let parts: Vec<Blob> = streamed.iter().flat_map(|part| part.keys.clone()).collect();
            assert_eq!(parts, response.keys);
            assert_eq!(streamed.last().unwrap().continuation, response.continuation);
            found.extend(response.keys);
            count += 1;
            continuation = response.continuation;
            if continuation.is_none() {
                break;
            }
        }
        assert_eq!((found, count), (expected, pages), "{request:?}");
    }
}

#[tokio::test]
async fn results_after_a_continuation_are_sorted() {
    let (_node, riak) = start_with_objects(Node::builder()).await;
    let page = RpbIndexReq { max_results: Some(4), ..range_query("$key", "k0", "k8") };
    let continuation = riak.kv().index(&page).await.unwrap().continuation;
    let rest = RpbIndexReq { continuation, ..range_query("$key", "k0", "k8") };
    let response = riak.kv().index(&rest).await.unwrap();
    assert_eq!(response.keys, ["k4", "k5", "k6", "k7", "k8"]);
    assert_eq!(response.continuation, None);
}

/// So does Riak. The end of the range still applies. `Riak::kv` would leave such a continuation out.
#[tokio::test]
async fn a_continuation_from_before_the_range_leaves_the_range() {
    let (_node, riak) = start_with_objects(Node::builder()).await;
    let continuation = async |query| {
        let page = RpbIndexReq { max_results: Some(1), ..query };
        riak.kv().index(&page).await.unwrap().continuation
    };
    let by_term = continuation(range_query("s_bin", "t0", "t9")).await;
    let by_number = continuation(range_query("n_int", "-12", "0")).await;
    let by_key = continuation(range_query("$key", "k2", "k9")).await;
    for (query, continuation, expected) in [
        (range_query("n_int", "0", "7"), &by_number, &["k2", "k3", "k4"][..]),
        (range_query("s_bin", "t1", "t1"), &by_term, &["k3", "k6", "k1", "k4", "k7"]),
        (eq("s_bin", "t1"), &by_term, &["k1", "k3", "k4", "k6", "k7"]),
        (range_query("$key", "k5", "k6"), &by_key, &["k3", "k4", "k5", "k6"]),
        (range_query("$key", "k5", "k6"), &by_term, &["k1", "k2", "k3", "k4", "k5", "k6"]),
        // A key alone begins within the first term of the range.
        (range_query("s_bin", "t1", "t2"), &by_key, &["k4", "k7", "k2", "k5", "k8"]),
        // All texts are after all integers.
        (range_query("s_bin", "t0", "t0"), &by_number, &["k0", "k3", "k6"]),
        (range_query("n_int", "0", "7"), &by_term, &[]),
    ] {
        let query = RpbIndexReq { continuation: continuation.clone(), ..query };
        let unchecked = riak.with(CallOptions::new().unchecked(true));
        assert_eq!(unchecked.kv().index(&query).await.unwrap().keys, expected, "{query:?}");
    }
}

#[tokio::test]
async fn write_once_and_strongly_consistent_objects_are_only_found_by_key() {
    let props = RpbBucketProps::default();
    let node = Node::builder()
        .bucket_type("once", &RpbBucketProps { write_once: Some(true), ..props.clone() })
        .bucket_type("strong", &RpbBucketProps { consistent: Some(true), ..props })
        .start()
        .await
        .unwrap();
    let riak = Riak::connect(node.addr()).await.unwrap();
    for bucket_type in ["once", "strong"] {
        let term = RpbPair { value: Some("7".into()), ..RpbPair::new("n_int") };
        let content = RpbContent { indexes: vec![term], ..RpbContent::new("v") };
        let put = RpbPutReq { key: Some("k".into()), r#type: Some(bucket_type.into()), ..RpbPutReq::new("b", content) };
        node.store().put(&put).unwrap();
        for (query, expected) in [
            (eq("n_int", "7"), &[][..]),
            (range_query("n_int", "1", "9"), &[]),
            (range_query("$key", "a", "z"), &["k"]),
            (eq("$bucket", "b"), &["k"]),
        ] {
            let query = RpbIndexReq { r#type: Some(bucket_type.into()), ..query };
            assert_eq!(keys(&riak, &query).await, expected, "{query:?}");
        }
    }
}

#[tokio::test]
async fn regular_expressions_select_terms_or_keys() {
    let (_node, riak) = start_with_objects(Node::builder()).await;
    let with = |pattern: &str, request| RpbIndexReq { term_regex: Some(pattern.into()), ..request };
    assert_eq!(
        keys(&riak, &with("[02]$", range_query("s_bin", "t0", "t9"))).await,
        ["k0", "k2", "k3", "k5", "k6", "k8"]
    );
    assert_eq!(keys(&riak, &with("^k[13]", range_query("$key", "k0", "k9"))).await, ["k1", "k3"]);
    assert_eq!(keys(&riak, &with("^k[13]", eq("$bucket", "b"))).await, ["k1", "k3"]);
    assert_eq!(keys(&riak, &with("x", eq("s_bin", "t0"))).await, Vec::<String>::new());
}

#[tokio::test]
async fn only_live_objects_are_indexed() {
    let (node, riak) = start_with_objects(Node::builder()).await;
    riak.kv().delete(&RpbDelReq::new("b", "k4")).await.unwrap();
    put(node.store(), "k5", &[]);
    assert_eq!(keys(&riak, &range_query("n_int", "1", "9999999999")).await, ["k6"]);
    // The scan over objects returns tombstones, and continues after a page.
    let walk = RpbCSBucketReq { max_results: Some(4), end_key: Some("k7".into()), ..RpbCSBucketReq::new("b", "k2") };
    let page = riak.kv().cs_bucket(&walk).await.unwrap().all().await.unwrap();
    let found = |page: &[riak_client::riak_kv::RpbCSBucketResp]| {
        page.iter().flat_map(|part| part.objects.iter().map(|object| object.key.clone())).collect::<Vec<_>>()
    };
    assert_eq!(found(&page), ["k2", "k3", "k4", "k5"]);
    assert_eq!(page[0].objects[2].object.content[0].deleted, Some(true));
    let continuation = page.last().unwrap().continuation.clone();
    assert!(continuation.is_some());
    let walk = RpbCSBucketReq { continuation, end_incl: Some(true), ..walk };
    let page = riak.kv().cs_bucket(&walk).await.unwrap().all().await.unwrap();
    assert_eq!((found(&page), &page.last().unwrap().continuation), (vec!["k6".into(), Blob::from("k7")], &None));
}

/// After any sequence of writes, the index entries are those of the stored objects.
#[tokio::test]
async fn queries_find_the_index_entries_of_all_objects() {
    let several = RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() };
    let builder = Node::builder().bucket_type("default", &several).delete_mode(DeleteMode::Immediate);
    let cluster = builder.nodes(5).start().await.unwrap();
    let riak = Riak::connect(cluster.url()).await.unwrap();
    let mut rng = fastrand::Rng::with_seed(1);
    let mut draw = |below: u32| rng.u32(..below);
    for round in 0..400 {
        let (key, store) = (format!("k{}", draw(20)), cluster[draw(5) as usize].store());
        let vclock = store.get(&RpbGetReq::new("b", &*key)).unwrap().vclock.filter(|_| draw(4) > 0);
        if draw(4) == 0 {
            store.delete(&RpbDelReq { vclock, ..RpbDelReq::new("b", key) }).unwrap();
        } else {
            let pair = |term: u32| RpbPair { value: Some(term.to_string().into()), ..RpbPair::new("n_int") };
            let indexes = (0..draw(3)).map(|_| pair(draw(9))).collect();
            let content = RpbContent { indexes, ..RpbContent::new("v") };
            store.put(&RpbPutReq { vclock, key: Some(key.into()), ..RpbPutReq::new("b", content) }).unwrap();
        }
        if round % 10 > 0 {
            continue;
        }
        let mut expected = BTreeSet::new();
        for key in (0..20).map(|key| format!("k{key}")) {
            for content in store.get(&RpbGetReq::new("b", &*key)).unwrap().content {
                let terms = content.indexes.into_iter().filter_map(|pair| pair.value);
                expected.extend(terms.map(|term| (term, Blob::from(&*key))));
            }
        }
        let mut found = Vec::new();
        let mut page = RpbIndexReq {
            return_terms: Some(true),
            max_results: Some(7),
            continuation: None,
            ..range_query("n_int", "0", "9")
        };
        loop {
            let response = riak.kv().index(&page).await.unwrap();
            found.extend(response.results.into_iter().map(|pair| (pair.key, pair.value.unwrap())));
            page.continuation = response.continuation;
            if page.continuation.is_none() {
                break;
            }
        }
        assert_eq!(found, expected.into_iter().collect::<Vec<_>>(), "{round}");
    }
    cluster[0].store().clear();
    assert_eq!(keys(&riak, &range_query("n_int", "0", "9")).await, [""; 0]);
}

#[tokio::test]
async fn listings_return_every_key_once() {
    let (node, riak) = start_with_objects(Node::builder().part_size(10).ring_size(64)).await;
    for index in 0..500 {
        put(node.store(), &format!("more{index}"), &[]);
    }
    let parts = riak.kv().list_keys(&RpbListKeysReq::new("b")).await.unwrap().all().await.unwrap();
    assert!(parts.len() >= 50 && parts.iter().all(|part| part.keys.len() <= 10));
    let listed: Vec<_> = parts.iter().flat_map(|part| part.keys.clone()).collect();
    assert_eq!(listed.len(), 509);
    assert_eq!(
        listed.into_iter().collect::<BTreeSet<_>>().into_iter().collect::<Vec<_>>(),
        node.store().keys("default", "b")
    );
    let buckets = riak.kv().list_buckets(&RpbListBucketsReq::default()).await.unwrap();
    assert_eq!(buckets.buckets, ["b"]);
}

#[tokio::test]
async fn scans_time_out_after_the_configured_part_time() {
    let (_node, riak) = start_with_objects(Node::builder().part_size(2).part_time(Duration::from_millis(1))).await;
    let assert_timeout = |error: CallError| {
        // The error may come after a second attempt.
        let text = error.server_error().map(ToString::to_string);
        assert!(text.is_some_and(|text| text.contains("timeout")), "{error}");
    };
    let request = RpbIndexReq { timeout: Some(2), ..range_query("$key", "k0", "k9") };
    assert_timeout(riak.kv().index(&request).await.unwrap_err());
    let mut stream = riak.kv().index_stream(&request).await.unwrap();
    assert_eq!(stream.next().await.unwrap().unwrap().keys.len(), 2);
    assert!(stream.next().await.unwrap().is_ok());
    // As in Riak, these streams end with the error tuple of the scan, which also means a timeout.
    let assert_scan_timeout = |error: CallError| {
        assert!(error.is(ServerErrorKind::Timeout), "{error}");
        assert_eq!(error.server_error().unwrap().text, "{error,timeout}");
    };
    assert_scan_timeout(stream.next().await.unwrap().unwrap_err());
    drop(stream);
    let walk = RpbCSBucketReq { timeout: Some(1), ..RpbCSBucketReq::new("b", "") };
    let mut objects = riak.kv().cs_bucket(&walk).await.unwrap();
    assert_eq!(objects.next().await.unwrap().unwrap().objects.len(), 2);
    assert_scan_timeout(objects.next().await.unwrap().unwrap_err());
    drop(objects);
    assert_timeout(
        riak.kv()
            .list_keys(&RpbListKeysReq { timeout: Some(1), ..RpbListKeysReq::new("b") })
            .await
            .unwrap()
            .all()
            .await
            .unwrap_err(),
    );
    // The connection is still usable.
    assert_eq!(keys(&riak, &RpbIndexReq { timeout: Some(0), ..range_query("$key", "k0", "k9") }).await.len(), 9);
}

/// Riak ends a listing after a minute, unless the request gives it longer.
#[tokio::test]
async fn a_listing_continues_for_as_long_as_its_caller_waits() {
    let (_node, riak) = start_with_objects(Node::builder().part_size(2).part_time(Duration::from_secs(20))).await;
    let listing = RpbListKeysReq::new("b");
    let parts = riak.kv().list_keys(&listing).await.unwrap().all().await.unwrap();
    assert_eq!(parts.iter().map(|part| part.keys.len()).sum::<usize>(), NUMBERS.len());
    // A minute is Riak's default.
    let listing = RpbListKeysReq { timeout: Some(60_000), ..listing };
    let cut_off = riak.kv().list_keys(&listing).await.unwrap().all().await.unwrap_err();
    assert!(cut_off.is(ServerErrorKind::Timeout), "{cut_off}");
}

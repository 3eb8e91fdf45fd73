//! Index queries with the continuations of other queries.

use riak_client::riak::RpbPair;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbCSBucketReq, RpbContent, RpbIndexReq, RpbPutReq};
use riak_client::{Blob, Riak, RiakObject, starting_with};
use serde::{Deserialize, Serialize};

use crate::connect;

const BUCKET: &str = "index_ranges";

/// Terms in text and integer indexes. The keys of the objects are in the same order.
const TERMS: [(&str, &str); 7] = [
    ("", "-100000000000000000000000"),
    ("ada \"1\"\n\u{1}", "-300"),
    ("ada/2", "0"),
    ("carl/1", "7"),
    ("carl/2", "7"),
    ("carl/3", "300"),
    ("zoe/1", "100000000000000000000000"),
];

async fn put_objects(riak: &Riak) {
    for (number, (text, integer)) in TERMS.into_iter().enumerate() {
        let pair = |name, term: &'static str| RpbPair { value: Some(term.into()), ..RpbPair::new(name) };
        let indexes = vec![pair("text_bin", text), pair("number_int", integer)];
        let content = RpbContent { indexes, ..RpbContent::new("v") };
        let put = RpbPutReq { key: Some(format!("k{number}").into()), ..RpbPutReq::new(BUCKET, content) };
        riak.kv().put(put).await.unwrap();
    }
}

fn range(index: &'static str, first: &'static str, last: &'static str) -> RpbIndexReq {
    RpbIndexReq {
        range_min: Some(first.into()),
        range_max: Some(last.into()),
        ..RpbIndexReq::new(BUCKET, index, IndexQueryType::Range)
    }
}

fn eq(index: &'static str, term: &'static str) -> RpbIndexReq {
    RpbIndexReq { key: Some(term.into()), ..RpbIndexReq::new(BUCKET, index, IndexQueryType::Eq) }
}

/// Returns the keys that a query finds, in Riak's order, and the continuations after each of them.
async fn keys_and_continuations(riak: &Riak, query: &RpbIndexReq) -> (Vec<Blob>, Vec<Blob>) {
    let (mut keys, mut continuations) = (Vec::new(), Vec::new());
    let mut pages = riak.index_pages(RpbIndexReq { max_results: Some(1), ..query.clone() });
    while let Some(page) = pages.next().await {
        keys.extend(page.unwrap().into_iter().map(|entry| entry.key));
        continuations.extend(pages.continuation().cloned());
    }
    (keys, continuations)
}

#[tokio::test]
async fn a_query_returns_only_entries_in_its_range_after_any_continuation() {
    let riak = connect().await;
    put_objects(&riak).await;
    let queries = [
        range("text_bin", "", "zz"),
        range("text_bin", "carl/", "carl/\u{7f}"),
        RpbIndexReq { return_terms: Some(true), ..range("text_bin", "carl/2", "zz") },
        RpbIndexReq { term_regex: Some("/[23]".into()), ..range("text_bin", "carl/", "zz") },
        eq("text_bin", "carl/2"),
        range("number_int", "-1000000000000000000000000", "1000000000000000000000000"),
        range("number_int", "-10", "7"),
        range("NUMBER_INT", "100", "1000000000000000000000000"),
        eq("number_int", "7"),
        range("$key", "k2", "k4"),
        eq("$key", "k3"),
        eq("$bucket", BUCKET),
    ];
    let mut found = Vec::new();
    for query in &queries {
        found.push(keys_and_continuations(&riak, query).await);
    }
    assert_eq!(found.iter().map(|(keys, _)| keys.len()).collect::<Vec<_>>(), [7, 3, 3, 2, 1, 7, 3, 2, 2, 3, 1, 7]);
    for (number, (query, (expected, own))) in queries.iter().zip(&found).enumerate() {
        for (other, continuation) in
            found.iter().enumerate().flat_map(|(n, (_, all))| all.iter().map(move |it| (n, it)))
        {
            let rest = RpbIndexReq { continuation: Some(continuation.clone()), ..query.clone() };
            let response = riak.kv().index(&rest).await.unwrap();
            let keys: Vec<Blob> =
                response.keys.into_iter().chain(response.results.into_iter().filter_map(|pair| pair.value)).collect();
            // The results are in order, and end at the end of the range.
            assert!(expected.ends_with(&keys), "{query:?} after {continuation}: {keys:?}");
            if let Some(position) = own.iter().position(|it| it == continuation).filter(|_| number == other) {
                assert_eq!(keys, expected[position + 1..], "{query:?}");
            }
            let mut streamed = Vec::new();
            let mut parts = riak.kv().index_stream(&rest).await.unwrap();
            while let Some(part) = parts.next().await {
                let part = part.unwrap();
                streamed.extend(part.keys.into_iter().chain(part.results.into_iter().filter_map(|pair| pair.value)));
            }
            assert_eq!(streamed, keys, "{query:?}");
            assert_eq!(keys_and_continuations(&riak, &rest).await.0, keys, "{query:?}");
        }
    }
}

#[tokio::test]
async fn a_scan_of_objects_returns_only_keys_in_its_range_after_any_continuation() {
    let riak = connect().await;
    put_objects(&riak).await;
    let (_, continuations) = keys_and_continuations(&riak, &eq("$bucket", BUCKET)).await;
    for (last, continuation) in continuations.into_iter().enumerate() {
        let scan = RpbCSBucketReq {
            end_key: Some("k5".into()),
            continuation: Some(continuation),
            ..RpbCSBucketReq::new(BUCKET, "k2")
        };
        let parts = riak.kv().cs_bucket(&scan).await.unwrap().all().await.unwrap();
        let keys: Vec<_> = parts.iter().flat_map(|part| &part.objects).map(|object| object.key.to_string()).collect();
        let expected: Vec<_> = (2..5).filter(|key| *key > last || last < 2).map(|key| format!("k{key}")).collect();
        assert_eq!(keys, expected);
    }
}

#[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "index_ranges_orders")]
struct Order {
    #[riak(key)]
    id: u32,
    #[riak(index)]
    newest: String,
    #[riak(index)]
    customer: String,
}

/// `next` comes back from a browser, whose user may replace it.
#[tokio::test]
async fn the_next_page_of_another_customer_is_the_first_page() {
    let riak = connect().await;
    let orders = riak.typed::<Order>();
    for id in 0..9 {
        let customer = ["ada", "carl", "zoe"][id as usize % 3].to_owned();
        orders
            .replace(&Order { id, newest: format!("{customer}/{:020}", u64::MAX - u64::from(id)), customer })
            .await
            .unwrap();
    }
    let newest = |customer: &str| orders.by_newest(starting_with(format!("{customer}/")));
    let ids = |page: Vec<Order>| page.into_iter().map(|order| order.id).collect::<Vec<_>>();
    let of_ada = newest("ada").page(1).await.unwrap();
    let of_carl = newest("carl").page(2).await.unwrap();
    // An integer in place of the term, which Riak sorts before all text: {1, <<"0">>}
    for next in [of_ada.next.unwrap(), "g2gCYQFtAAAAATA=".into()] {
        let page = newest("carl").after(Some(next.clone())).page(2).await.unwrap();
        assert_eq!((&page.objects, &page.next), (&of_carl.objects, &of_carl.next));
        let same_customer = orders.by_customer("carl").after(Some(next)).page(9).await.unwrap();
        assert_eq!(ids(same_customer.objects), [1, 4, 7]);
    }
    assert_eq!(ids(of_carl.objects), [7, 4]);
    let rest = newest("carl").after(of_carl.next.clone()).page(2).await.unwrap();
    assert_eq!(ids(rest.objects), [1]);
    assert_eq!(newest("ada").after(of_carl.next).page(9).await.unwrap().objects, []);
}

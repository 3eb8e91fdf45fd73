//! Queries of a secondary index, page by page.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use riak_client::riak::RpbPair;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbContent, RpbIndexReq, RpbIndexResp, RpbPutReq};
use riak_runtime::Blob;
use riak_runtime::server::{Service, unary};
use riak_testkit::{Node, ReservedAddr};

use crate::in_memory::start_in_memory;
use crate::{connect, start_and_connect};

/// Returns a put whose key and index term contain the number, such as `k00007` and `7`.
pub(crate) fn put(number: usize) -> RpbPutReq {
    let term = RpbPair { value: Some(format!("{number}").into()), ..RpbPair::new("n_int") };
    let content = RpbContent { indexes: vec![term], ..RpbContent::new(format!("v{number}")) };
    RpbPutReq { key: Some(format!("k{number:05}").into()), ..RpbPutReq::new("b", content) }
}

/// The continuations after the keys `1` and `2`.
const CONTINUATIONS: [&str; 2] = ["g20AAAABMQ==", "g20AAAABMg=="];

/// Responds to every query with the same key, and takes the continuation from the end of the list.
fn service_with_pages(continuations: &[&'static str], delay: Duration) -> impl Service {
    let remaining = Arc::new(Mutex::new(continuations.to_vec()));
    unary(move |_: RpbIndexReq| {
        let remaining = Arc::clone(&remaining);
        async move {
            tokio::time::sleep(delay).await;
            let continuation = remaining.lock().unwrap().pop().map(Into::into);
            Ok(RpbIndexResp { keys: vec!["k".into()], continuation, ..RpbIndexResp::default() })
        }
    })
}

#[tokio::test(start_paused = true)]
async fn a_page_whose_future_was_dropped_is_not_lost() {
    let [one, two] = CONTINUATIONS;
    let pages = service_with_pages(&[two, one], Duration::from_millis(60));
    let (node, riak) = start_in_memory(Node::builder().with_service(pages), "").await;
    let query = RpbIndexReq { key: Some("x".into()), ..RpbIndexReq::new("b", "x_bin", IndexQueryType::Eq) };
    let mut pages = riak.index_pages(query);
    let (mut found, mut ticks) = (0, 0);
    let mut ticker = tokio::time::interval(Duration::from_millis(10));
    while ticks < 500 {
        let before = pages.continuation().cloned();
        tokio::select! {
            biased;
            page = pages.next() => match page {
                Some(page) => found += page.unwrap().len(),
                None => break,
            },
            _ = ticker.tick() => {
                ticks += 1;
                assert_eq!(pages.continuation(), before.as_ref(), "the page was not returned");
                continue;
            }
        }
        assert_eq!(pages.continuation(), CONTINUATIONS.get(found - 1).map(|next| Blob::from(*next)).as_ref());
    }
    assert!(found == 3 && ticks > 3, "{found} pages in {ticks} ticks");
    assert!(node.connections() <= 2, "{} connections", node.connections());
}

#[tokio::test]
async fn endless_pages_are_detected() {
    let query = || RpbIndexReq { key: Some("x".into()), ..RpbIndexReq::new("b", "x_bin", IndexQueryType::Eq) };
    let [one, two] = CONTINUATIONS;
    // The continuations in reverse order, the number of pages, and whether an error follows them.
    for (continuations, expected, fails) in [
        (&[][..], 1, false),
        (&[""], 1, false),
        (&["", one], 2, false),
        (&[one, two, one], 4, false),
        (&[two, one, one], 2, true),
    ] {
        let pages = service_with_pages(continuations, Duration::ZERO);
        let (_node, riak) = start_and_connect(Node::builder().with_service(pages)).await;
        let mut pages = riak.index_pages(query());
        for _ in 0..expected {
            assert_eq!(pages.next().await.unwrap().unwrap().len(), 1, "{continuations:?}");
        }
        match pages.next().await {
            None => assert!(!fails, "{continuations:?}"),
            Some(page) => {
                let error = page.unwrap_err();
                assert!(fails && error.to_string().contains("the same page again"), "{error}");
                assert!(pages.next().await.is_none() && !error.is_retryable());
            }
        }
    }
    let riak = connect().await;
    let mut empty_pages = riak.index_pages(RpbIndexReq { max_results: Some(0), ..query() });
    let error = empty_pages.next().await.unwrap().unwrap_err();
    assert!(error.to_string().contains("max_results"), "{error}");
    // An empty continuation counts as none.
    let mut started = riak.index_pages(RpbIndexReq { continuation: Some("".into()), ..query() });
    assert_eq!(started.continuation(), None);
    assert_eq!(started.next().await.unwrap().unwrap(), []);
}

#[tokio::test]
async fn entries_with_and_without_terms_are_both_read() {
    let mixed = unary(|_: RpbIndexReq| async {
        let pair = RpbPair { value: Some("k1".into()), ..RpbPair::new("t") };
        Ok(RpbIndexResp { results: vec![pair], keys: vec!["k2".into()], ..RpbIndexResp::default() })
    });
    let (_node, riak) = start_and_connect(Node::builder().with_service(mixed)).await;
    for return_terms in [None, Some(false), Some(true)] {
        let query = RpbIndexReq {
            range_min: Some("a".into()),
            range_max: Some("z".into()),
            return_terms,
            ..RpbIndexReq::new("b", "x_bin", IndexQueryType::Range)
        };
        let page = riak.index_pages(query).next().await.unwrap().unwrap();
        let entries: Vec<_> = page.into_iter().map(|entry| (entry.term, entry.key)).collect();
        assert_eq!(entries, [(Some("t".into()), "k1".into()), (None, "k2".into())], "{return_terms:?}");
    }
}

#[tokio::test]
async fn pages_follow_one_another_to_the_end() {
    let riak = connect().await;
    riak.bulk().put_many((0..250).map(put)).all().await;
    let range = |terms| RpbIndexReq {
        range_min: Some("10".into()),
        range_max: Some("209".into()),
        return_terms: Some(terms),
        ..RpbIndexReq::new("b", "n_int", IndexQueryType::Range)
    };
    for (terms, size) in [(true, 7), (false, 50), (true, 200), (false, 1000)] {
        let mut pages = riak.index_pages(RpbIndexReq { max_results: Some(size), ..range(terms) });
        let mut numbers = Vec::new();
        while let Some(page) = pages.next().await {
            let page = page.unwrap();
            assert!(page.len() <= size as usize);
            for entry in page {
                let number: usize = entry.key.to_string_lossy()[1..].parse().unwrap();
                assert_eq!(entry.term.map(|term| term == number.to_string().as_str()), terms.then_some(true));
                numbers.push(number);
            }
        }
        assert_eq!(numbers, (10..210).collect::<Vec<_>>(), "{size}");
        assert!(pages.next().await.is_none() && pages.continuation().is_none());
    }
    // A new request can continue where another has stopped.
    let mut pages = riak.index_pages(RpbIndexReq { max_results: Some(30), ..range(false) });
    pages.next().await.unwrap().unwrap();
    let rest = RpbIndexReq { continuation: pages.continuation().cloned(), ..range(false) };
    let mut entries = riak.index_pages(rest).entries();
    let mut count = 0;
    while let Some(entry) = entries.next().await {
        assert_eq!(entry.unwrap().key, format!("k{:05}", count + 40).as_str());
        count += 1;
    }
    assert_eq!(count, 170);
}

#[tokio::test]
async fn an_error_between_pages_loses_no_page() {
    let reserved = ReservedAddr::new().unwrap();
    let (node, riak) = start_and_connect(Node::builder().bind(reserved.addr())).await;
    let (address, store) = (node.addr(), node.store().clone());
    riak.bulk().put_many((0..30).map(put)).all().await;
    let all = RpbIndexReq {
        max_results: Some(10),
        key: Some("b".into()),
        ..RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq)
    };
    let mut pages = riak.index_pages(all.clone());
    assert_eq!(pages.next().await.unwrap().unwrap().len(), 10);
    node.shutdown().await;
    pages.next().await.unwrap().unwrap_err();
    assert!(pages.next().await.is_none(), "a loop that only logs errors comes to an end");
    let _node = Node::builder().store(store).bind(address).start().await.unwrap();
    let rest = RpbIndexReq { continuation: pages.continuation().cloned(), ..all };
    let mut pages = riak.index_pages(rest);
    assert_eq!(pages.next().await.unwrap().unwrap()[0].key, "k00010");
    assert_eq!(pages.next().await.unwrap().unwrap()[0].key, "k00020");
    assert!(pages.next().await.is_none_or(|page| page.unwrap().is_empty()));
}

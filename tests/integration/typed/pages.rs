//! Pages are full, have each object once, and take a bounded amount of work.

use std::assert_matches;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use riak_client::riak::RpbPair;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbGetResp, RpbIndexReq};
use riak_client::riak_services::{RiakKvIndexAnswer, RiakKvServer, RiakKvService};
use riak_client::typed::IndexQuery;
use riak_client::{Riak, RiakObject, RiakTerm};
use riak_runtime::server::Failure;
use riak_testkit::{DeleteMode, Node};
use serde::{Deserialize, Serialize};

use crate::{connect, start_and_connect};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "posts")]
struct Post {
    #[riak(key)]
    id: u32,
    #[riak(index)]
    tags: BTreeSet<String>,
    #[riak(index)]
    signed: BTreeSet<i128>,
    #[riak(index)]
    unsigned: BTreeSet<u128>,
}

/// Returns the ids on each page.
async fn pages<I: RiakTerm>(query: impl Fn() -> IndexQuery<Post, I>, size: u32) -> Vec<Vec<u32>> {
    let (mut pages, mut next) = (Vec::new(), None);
    loop {
        let page = query().after(next).page(size).await.unwrap();
        pages.push(page.objects.iter().map(|post| post.id).collect());
        next = page.next;
        if next.is_none() {
            return pages;
        }
    }
}

#[tokio::test]
async fn pages_of_objects_with_several_terms_are_full() {
    let (riak, mut random) = (connect().await, fastrand::Rng::with_seed(1));
    let posts = riak.typed::<Post>();
    for id in 0..200 {
        let tags = (0..random.u8(1..=5)).map(|_| random.lowercase().to_string()).collect();
        posts.save_blindly(&Post { id, tags, ..Post::default() }).await.unwrap();
    }
    let mut found = pages(|| posts.by_tags(..), 20).await;
    // Whether entries follow the last object is known only on the next page.
    found.pop_if(|last| last.is_empty());
    let all: Vec<u32> = posts.by_tags(..).await.unwrap().iter().map(|post| post.id).collect();
    assert_eq!(all.len(), 200);
    assert_eq!(found, all.chunks(20).collect::<Vec<_>>());
}

/// A page that ends in the middle of Riak's response has a continuation that the client has made from the term.
#[tokio::test]
async fn a_page_can_end_at_any_integer() {
    let riak = connect().await;
    let posts = riak.typed::<Post>();
    let signed = [i128::MIN, i128::MIN + 9, -(1 << 40), -256, -2, 0, 255, 65_535, 1 << 40, i128::MAX - 1];
    for (id, signed) in (0..).zip(signed) {
        // The keys descend where the terms ascend.
        let (id, unsigned) = (9 - id, u128::MAX - 100 + u128::from(id) * 2);
        let (signed, unsigned) = ([signed, signed + 1].into(), [unsigned, unsigned + 1].into());
        posts.save_blindly(&Post { id, signed, unsigned, ..Post::default() }).await.unwrap();
    }
    let expected: Vec<u32> = (0..10).rev().collect();
    for size in 1..4 {
        assert_eq!(pages(|| posts.by_signed(..), size).await.concat(), expected);
        assert_eq!(pages(|| posts.by_unsigned(..), size).await.concat(), expected);
    }
}

#[tokio::test]
async fn deleted_objects_leave_no_gaps_on_a_page() {
    let riak = connect().await;
    let posts = riak.typed::<Post>();
    for id in 10..40 {
        posts.save_blindly(&Post { id, ..Post::default() }).await.unwrap();
    }
    for id in (10..40).filter(|id| id % 3 == 0) {
        posts.delete(id).await.unwrap();
    }
    let expected: Vec<u32> = (10..40).filter(|id| id % 3 != 0).collect();
    assert_eq!(pages(|| posts.all(), 3).await, expected.chunks(3).collect::<Vec<_>>());
    assert_eq!(pages(|| posts.by_key(..35), 3).await, expected[..17].chunks(3).collect::<Vec<_>>());
}

#[tokio::test]
async fn an_object_that_cannot_be_decoded_is_an_error_on_one_page() {
    let riak = connect().await;
    let posts = riak.typed::<Post>();
    let indexes = ["a", "b"].map(|tag| RpbPair { value: Some(tag.into()), ..RpbPair::new("tags_bin") }).into();
    riak.objects().store_blindly(&posts.location(1), RpbContent { indexes, ..RpbContent::new("?") }).await.unwrap();
    let first = posts.by_tags(..).page_of_results(1).await.unwrap();
    assert_matches!(first.objects[..], [Err(_)]);
    assert_eq!(posts.by_tags(..).after(first.next).page(1).await.unwrap().objects, []);
}

/// Forwards index queries and gets to another node, and counts them.
struct Counting {
    riak: Riak,
    counts: Arc<[AtomicUsize; 2]>,
}

impl RiakKvServer for Counting {
    async fn index(&self, request: RpbIndexReq) -> Result<RiakKvIndexAnswer, Failure> {
        self.counts[0].fetch_add(1, Ordering::Relaxed);
        Ok(RiakKvIndexAnswer::RpbIndexResp(self.riak.kv().index(request).await?))
    }

    async fn get(&self, request: RpbGetReq) -> Result<RpbGetResp, Failure> {
        self.counts[1].fetch_add(1, Ordering::Relaxed);
        Ok(self.riak.kv().get(request).await?)
    }
}

#[tokio::test]
async fn a_page_makes_only_the_requests_that_it_needs_up_to_a_limit() {
    let (_node, direct) = start_and_connect(Node::builder().delete_mode(DeleteMode::Keep)).await;
    let counts = Arc::<[AtomicUsize; 2]>::default();
    let counting = RiakKvService(Counting { riak: direct.clone(), counts: Arc::clone(&counts) });
    let (_proxy, riak) = start_and_connect(Node::builder().with_service(counting)).await;
    let queries_and_gets = || counts.each_ref().map(|count| count.swap(0, Ordering::Relaxed));
    let (posts, written) = (riak.typed::<Post>(), direct.typed::<Post>());
    for id in 100..400 {
        let (tags, signed) = (["a".into(), "b".into()].into(), [id.into()].into());
        written.save_blindly(&Post { id, tags, signed, ..Post::default() }).await.unwrap();
    }
    let next = posts.by_signed(..).page(5).await.unwrap().next;
    assert_eq!(queries_and_gets(), [1, 5]);
    posts.by_signed(..).after(next).page(5).await.unwrap();
    assert_eq!(queries_and_gets(), [1, 5]);
    // The client selects this range itself.
    posts.by_key(200..).page(5).await.unwrap();
    assert_eq!(queries_and_gets(), [1, 5]);
    // A stream reads an object with several terms once.
    assert_eq!(posts.by_tags(..).await.unwrap().len(), 300);
    assert_eq!(queries_and_gets(), [1, 300]);

    for id in 100..399 {
        written.delete(id).await.unwrap();
    }
    let page = posts.all().page(5).await.unwrap();
    assert!(page.objects.is_empty() && page.next.is_some());
    assert_eq!(queries_and_gets(), [5, 100]);
    assert_eq!(pages(|| posts.all(), 5).await.concat(), [399]);
}

/// Does not compile if a query holds a reference to its results while it waits.
#[tokio::test]
async fn queries_of_a_type_that_is_not_sync_can_be_spawned() {
    async fn count_in_a_task<T: RiakObject, I: RiakTerm>(
        query: impl Fn() -> IndexQuery<T, I> + Send + 'static,
    ) -> [usize; 5] {
        let task = tokio::spawn(async move {
            let page = query().page(5).await.unwrap().objects.len();
            let results = query().page_of_results(5).await.unwrap().objects.len();
            let objects = query().await.unwrap().len();
            let terms = query().with_terms().all().await.unwrap().len();
            let keys = query().keys().all().await.unwrap().len();
            [page, results, objects, terms, keys]
        });
        task.await.unwrap()
    }

    let (_node, riak) = start_and_connect(Node::builder()).await;
    let posts = riak.typed::<Post>();
    posts.save_blindly(&Post { tags: ["a".into()].into(), ..Post::default() }).await.unwrap();
    assert_eq!(count_in_a_task(move || posts.by_tags(..)).await, [1; 5]);
}

//! In pages, an object with siblings behaves like the plain object that it merges to.

use std::assert_matches;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use fastrand::Rng;
use riak_client::riak::{RpbBucketProps, RpbPair};
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbGetResp, RpbIndexReq};
use riak_client::riak_services::{RiakKvIndexAnswer, RiakKvServer, RiakKvService};
use riak_client::typed::IndexQuery;
use riak_client::{Riak, RiakObject, RiakTerm};
use riak_runtime::server::Failure;
use riak_testkit::Node;
use serde::{Deserialize, Serialize};

use crate::{connect, start_and_connect};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "members", bucket_type = "siblings", merge = newest)]
struct Member {
    #[riak(key)]
    name: String,
    #[riak(index)]
    age: u32,
    #[riak(index)]
    tags: Vec<String>,
    credits: u32,
}

fn member(name: &str, age: u32) -> Member {
    Member { name: name.into(), age, ..Member::default() }
}

/// Saves each age as a sibling. Of those with the same name, the last one wins the merge.
async fn save_ages(riak: &Riak, ages: &[(&str, u32)]) {
    for (name, age) in ages {
        riak.typed::<Member>().save_blindly(&member(name, *age)).await.unwrap();
    }
}

/// Saves 50 members, each with two siblings that have random ages and tags.
async fn save_random_siblings(riak: &Riak) {
    let mut random = Rng::with_seed(1);
    for number in (0..50).chain(0..50) {
        let tags = (0..2).map(|_| random.lowercase().to_string()).collect();
        let sibling = Member { tags, ..member(&format!("m{number}"), random.u32(18..80)) };
        riak.typed::<Member>().save_blindly(&sibling).await.unwrap();
    }
}

/// Returns the names on each page.
async fn pages<I: RiakTerm>(query: impl Fn() -> IndexQuery<Member, I>, size: u32) -> Vec<Vec<String>> {
    let (mut pages, mut next) = (Vec::new(), None);
    loop {
        let page = query().after(next).page(size).await.unwrap();
        pages.push(page.objects.into_iter().map(|member| member.name).collect());
        next = page.next;
        if next.is_none() {
            // Whether entries follow the last object may be known only on the next page.
            pages.pop_if(|last: &mut Vec<_>| last.is_empty());
            return pages;
        }
    }
}

/// Gives credits to each result of a query. The update also removes the sibling that has lost the merge.
async fn check_job<I: RiakTerm>(query: impl Fn(&Riak) -> IndexQuery<Member, I>) {
    let riak = connect().await;
    save_random_siblings(&riak).await;
    let (members, mut next) = (riak.typed::<Member>(), None);
    loop {
        let page = query(&riak).after(next).page(10).await.unwrap();
        assert!(page.objects.len() == 10 || page.next.is_none(), "a page is short");
        for member in page.objects {
            members.update(member.name, |member| member.credits += 10).await.unwrap();
        }
        next = page.next;
        if next.is_none() {
            break;
        }
    }
    let credits: Vec<_> = members.all().await.unwrap().iter().map(|member| member.credits).collect();
    assert_eq!(credits, [10; 50]);
}

#[tokio::test]
async fn a_job_updates_each_object_with_siblings_of_different_ages_once() {
    check_job(|riak| riak.typed::<Member>().by_age(18..)).await;
}

#[tokio::test]
async fn a_job_updates_each_object_with_siblings_of_different_tags_once() {
    check_job(|riak| riak.typed::<Member>().by_tags(..)).await;
}

/// The entries of the siblings that have lost are more than a page normally lists, and they all come first.
#[tokio::test]
async fn a_job_that_always_takes_the_first_page_reaches_each_object() {
    let riak = connect().await;
    let members = riak.typed::<Member>();
    let names: Vec<_> = (0..25).map(|number| format!("m{number:02}")).collect();
    for (age, name) in (1..).zip(&names) {
        save_ages(&riak, &[(name, age), (name, 100 + age), (name, 1000 + age)]).await;
    }
    assert_eq!(pages(|| members.by_age(1..), 2).await.concat(), names);
    for name in names {
        let page = members.by_age(1..).page(1).await.unwrap();
        assert_matches!(&page.objects[..], [first] if first.name == name, "{name}: {page:?}");
        members.update(name, |member| member.age = 0).await.unwrap();
    }
}

#[tokio::test]
async fn a_stream_after_a_page_returns_the_objects_of_the_following_pages() {
    let riak = connect().await;
    save_ages(&riak, &[("ada", 20), ("ada", 36), ("bob", 30), ("eve", 40), ("eve", 25)]).await;
    let query = || riak.typed::<Member>().by_age(..);
    let page = query().page(2).await.unwrap();
    assert_eq!(page.objects, [member("eve", 25), member("bob", 30)]);
    let rest = || query().after(page.next.clone());
    assert_eq!(rest().await.unwrap(), [member("ada", 36)]);
    assert_eq!(rest().with_terms().all().await.unwrap(), [(36, member("ada", 36))]);
    // Without a read, the entry of a sibling that has lost the merge looks like any other.
    assert_eq!(rest().keys().all().await.unwrap(), ["ada", "eve"]);
}

#[tokio::test]
async fn an_object_without_an_entry_for_its_merged_value_is_on_the_page_of_its_first_entry() {
    let riak = connect().await;
    let members = riak.typed::<Member>();
    save_ages(&riak, &[("ada", 20), ("ada", 40), ("bob", 30)]).await;
    let without_terms = RpbContent::new(serde_json::to_vec(&member("ada", 36)).unwrap());
    riak.objects().store_blindly(&members.location("ada"), without_terms).await.unwrap();
    assert_eq!(pages(|| members.by_age(..), 1).await, [["ada"], ["bob"]]);
}

#[tokio::test]
async fn an_object_is_on_one_page_of_an_index_that_neither_its_type_nor_its_newest_sibling_has() {
    let riak = connect().await;
    let members = riak.typed::<Member>();
    for (name, floor) in [("ada", Some("1")), ("bob", Some("2")), ("ada", Some("3")), ("ada", None)] {
        let indexes = floor.map(|floor| RpbPair { value: Some(floor.into()), ..RpbPair::new("floor_int") });
        let value = serde_json::to_vec(&member(name, 36)).unwrap();
        let content = RpbContent { indexes: Vec::from_iter(indexes), ..RpbContent::new(value) };
        riak.objects().store_blindly(&members.location(name), content).await.unwrap();
    }
    assert_eq!(pages(|| members.index::<u8>("floor", ..), 1).await, [["ada"], ["bob"]]);
}

#[tokio::test]
async fn siblings_that_cannot_be_decoded_are_an_error_on_one_page() {
    let riak = connect().await;
    let members = riak.typed::<Member>();
    for age in ["20", "36"] {
        let indexes = vec![RpbPair { value: Some(age.into()), ..RpbPair::new("age_int") }];
        let content = RpbContent { indexes, ..RpbContent::new("?") };
        riak.objects().store_blindly(&members.location("ada"), content).await.unwrap();
    }
    let first = members.by_age(..).page_of_results(1).await.unwrap();
    assert!(matches!(first.objects[..], [Err(_)]) && first.next.is_some());
    assert_eq!(members.by_age(..).after(first.next).page(1).await.unwrap().objects, []);
}

/// Forwards index queries and gets to another node.
#[derive(Clone)]
struct Proxy {
    riak: Riak,
    gets: Arc<AtomicUsize>,
    /// A sibling that is saved after the next listing, which therefore lacks its entry.
    late_sibling: Arc<Mutex<Option<Member>>>,
}

impl Proxy {
    /// Returns the proxy, a client of it, and the nodes, which run until they are dropped.
    async fn start() -> (Self, Riak, [Node; 2]) {
        let node = Node::builder().bucket_type("siblings", &RpbBucketProps::default());
        let (node, riak) = start_and_connect(node).await;
        let proxy = Self { riak, gets: Arc::default(), late_sibling: Arc::default() };
        let (proxy_node, client) = start_and_connect(Node::builder().with_service(RiakKvService(proxy.clone()))).await;
        (proxy, client, [node, proxy_node])
    }
}

impl RiakKvServer for Proxy {
    async fn index(&self, request: RpbIndexReq) -> Result<RiakKvIndexAnswer, Failure> {
        let listing = self.riak.kv().index(request).await?;
        let late_sibling = self.late_sibling.lock().unwrap().take();
        if let Some(sibling) = late_sibling {
            self.riak.typed::<Member>().save_blindly(&sibling).await.unwrap();
        }
        Ok(RiakKvIndexAnswer::RpbIndexResp(listing))
    }

    async fn get(&self, request: RpbGetReq) -> Result<RpbGetResp, Failure> {
        // The first query of the process also looks up the bucket type, with a get in another bucket.
        if request.bucket == "members" {
            self.gets.fetch_add(1, Ordering::Relaxed);
        }
        Ok(self.riak.kv().get(request).await?)
    }
}

#[tokio::test]
async fn a_page_reads_an_object_with_siblings_once() {
    let (proxy, riak, _nodes) = Proxy::start().await;
    save_ages(&proxy.riak, &[("ada", 20), ("ada", 36), ("bob", 30), ("eve", 40)]).await;
    let page = riak.typed::<Member>().by_age(..).page(2).await.unwrap();
    assert_eq!(page.objects, [member("bob", 30), member("ada", 36)]);
    // The second round has listed two entries, so Eve was read too.
    assert_eq!(proxy.gets.load(Ordering::Relaxed), 3);
}

/// Ada's new age is before the next entry, before a later one, or after the last one.
#[tokio::test]
async fn an_object_that_gets_a_sibling_between_the_listing_and_its_read_is_on_one_page() {
    for (new_age, expected) in [(25, ["ada", "bob", "eve"]), (35, ["bob", "ada", "eve"]), (45, ["bob", "eve", "ada"])] {
        for size in 1..=4 {
            let (proxy, riak, _nodes) = Proxy::start().await;
            save_ages(&proxy.riak, &[("ada", 20), ("bob", 30), ("eve", 40)]).await;
            *proxy.late_sibling.lock().unwrap() = Some(member("ada", new_age));
            let found = pages(|| riak.typed::<Member>().by_age(..), size).await;
            assert_eq!(found, expected.chunks(size as usize).collect::<Vec<_>>());
        }
    }
}

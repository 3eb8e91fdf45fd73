//! Typed index queries.

use riak_client::riak::{RpbBucketProps, RpbGetBucketReq, RpbPair};
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbGetResp, RpbIndexReq, RpbIndexResp};
use riak_client::riak_services::{RiakKvIndexAnswer, RiakKvServer, RiakKvService};
use riak_client::typed::Matches;
use riak_client::{Blob, Coded, Inputs, Location, Riak, RiakObject};
use riak_runtime::server::Failure;
use riak_testkit::Node;
use serde::{Deserialize, Serialize};

use super::{User, user};
use crate::{connect, start_and_connect};

async fn save_users(riak: &Riak, ages: impl Iterator<Item = u32>) {
    let users = riak.typed::<User>();
    for age in ages {
        let emails = vec![format!("{age}@example.com"), format!("u{age}@example.com")];
        users.save_blindly(&User { emails, ..user(&format!("u{age:03}"), age) }).await.unwrap();
    }
}

#[tokio::test]
async fn an_index_is_queried_by_terms_and_ranges() {
    let riak = connect().await;
    save_users(&riak, (5..=120).step_by(5)).await;
    let users = riak.typed::<User>();
    let ages = |found: Vec<User>| found.into_iter().map(|user| user.age).collect::<Vec<_>>();
    assert_eq!(ages(users.by_age(35).await.unwrap()), [35]);
    // Riak orders the terms as numbers.
    assert_eq!(ages(users.by_age(90..=105).stream().all().await.unwrap()), [90, 95, 100, 105]);
    assert_eq!(ages(users.by_age(..15).stream().all().await.unwrap()), [5, 10]);
    assert_eq!(ages(users.by_age(110..).stream().all().await.unwrap()), [110, 115, 120]);
    assert_eq!(users.by_age(..).stream().all().await.unwrap().len(), 24);
    assert_eq!(users.by_age(50..50).stream().all().await.unwrap(), []);
    assert_eq!(users.by_age(50..50).page(10).await.unwrap().next, None);
    assert_eq!(users.by_email("5@example.com").keys().all().await.unwrap(), ["u005"]);
    // An object that has several terms in a range is found once.
    assert_eq!(users.by_email(..).stream().all().await.unwrap().len(), 24);
    assert_eq!(users.by_email("u"..).keys().all().await.unwrap().len(), 24);
}

#[tokio::test]
async fn awaiting_a_query_returns_all_objects() {
    let riak = connect().await;
    save_users(&riak, [7, 8, 9].into_iter()).await;
    let users = riak.typed::<User>();
    let everybody: Vec<User> = users.all().await.unwrap();
    assert_eq!(everybody.iter().map(|user| user.age).collect::<Vec<_>>(), [7, 8, 9]);
    assert_eq!(users.by_age(8..).await.unwrap(), everybody[1..]);
    assert_eq!(users.by_age(10..).await.unwrap(), []);
}

#[tokio::test]
async fn an_index_of_another_client_has_a_method_in_snake_case() {
    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "orders")]
    struct Order {
        #[riak(key)]
        id: String,
        #[riak(index = "SalespersonId")]
        by: u32,
    }
    let riak = connect().await;
    let orders = riak.typed::<Order>();
    orders.save_blindly(&Order { id: "o".into(), by: 9000 }).await.unwrap();
    assert_eq!(orders.by_salesperson_id(9000).keys().all().await.unwrap(), ["o"]);
}

#[tokio::test]
async fn a_query_can_return_terms_with_their_objects() {
    let riak = connect().await;
    save_users(&riak, [7, 8].into_iter()).await;
    let users = riak.typed::<User>();
    let found = users.by_email("8"..="u7@example.com").with_terms().all().await.unwrap();
    let found: Vec<_> = found.iter().map(|(email, user)| (email.as_str(), user.age)).collect();
    assert_eq!(found, [("8@example.com", 8), ("u7@example.com", 7)]);
    assert_eq!(users.by_age(8).with_terms().all().await.unwrap()[0].0, 8);
    assert_eq!(users.by_key("u008").with_terms().all().await.unwrap()[0].0, "u008");
    assert_eq!(users.all().with_terms().all().await.unwrap()[1].0, "u008");
}

/// In a URL such as `/users?after=…`, `next` may be without percent-encoding, encoded twice, or cut off at an `=`.
#[tokio::test]
async fn pages_follow_one_another_through_urls() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    for number in 0..9 {
        users.save_blindly(&user(&format!("u>{number}~~~"), 36)).await.unwrap();
    }
    let encoded = |next: &str| next.replace('+', "%2B").replace('=', "%3D");
    let cut = |next: &str| next.trim_end_matches('=').to_owned();
    let (mut has_changed, spaced) = (0, |next: &str| next.replace('+', " "));
    for change in [&spaced as &dyn Fn(&str) -> String, &encoded, &cut] {
        let (mut next, mut names) = (None, Vec::new());
        loop {
            let page = users.by_age(36).after(next).page(1).await.unwrap();
            names.extend(page.objects.into_iter().map(|user| user.name));
            let Some(returned) = page.next else { break };
            let returned = returned.to_string_lossy();
            let arrived = change(&returned);
            has_changed += usize::from(arrived != returned);
            next = Some(Blob::from(arrived));
        }
        assert_eq!(names.len(), 9, "{names:?}");
    }
    assert!(has_changed > 9, "{has_changed}");
    let error = users.by_age(36).after(Some("abcd".into())).page(1).await.unwrap_err();
    assert!(error.to_string().contains("begin without one"), "{error}");
}

#[tokio::test]
async fn key_queries_find_only_keys_of_the_bucket() {
    let riak = connect().await;
    save_users(&riak, 1..=3).await;
    let users = riak.typed::<User>();
    assert_eq!(users.all().keys().all().await.unwrap(), ["u001", "u002", "u003"]);
    assert_eq!(users.by_key("u002"..).keys().all().await.unwrap(), ["u002", "u003"]);
    assert_eq!(users.by_key("u002\0"..).keys().all().await.unwrap(), ["u003"]);
    assert_eq!(users.by_key("u002"..="u9").stream().all().await.unwrap().len(), 2);
    let mut listed = users.list_keys_by_scanning_the_cluster().all().await.unwrap();
    listed.sort();
    assert_eq!(listed, ["u001", "u002", "u003"]);
}

#[tokio::test]
async fn riaks_own_indexes_are_queried_by_their_names() {
    let riak = connect().await;
    save_users(&riak, 1..=3).await;
    let users = riak.typed::<User>();
    assert_eq!(users.index::<String>("$key", "u002"..).keys().all().await.unwrap(), ["u002", "u003"]);
    assert_eq!(users.index::<String>("$bucket", "users").await.unwrap().len(), 3);
}

#[tokio::test]
async fn the_name_of_an_index_may_have_its_suffix() {
    let riak = connect().await;
    save_users(&riak, 1..=3).await;
    let users = riak.typed::<User>();
    for name in ["age", "age_int", "Age_INT"] {
        assert_eq!(users.index::<u32>(name, 2..).await.unwrap().len(), 2, "{name}");
    }
    let as_text = || users.index::<String>("age_int", "2");
    for error in [
        as_text().await.unwrap_err(),
        as_text().keys().all().await.unwrap_err(),
        as_text().page(5).await.unwrap_err(),
        users.index::<u32>("email_bin", 2).await.unwrap_err(),
    ] {
        assert!(error.to_string().contains("does not fit the type of its terms"), "{error}");
    }
}

#[tokio::test]
async fn the_key_of_an_object_with_siblings_is_listed_once() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    for (name, age) in [("ada", 20), ("bob", 30), ("ada", 36)] {
        users.save_blindly(&user(name, age)).await.unwrap();
    }
    assert_eq!(users.by_age(..).keys().all().await.unwrap(), ["ada", "bob"]);
}

#[tokio::test]
async fn a_page_has_an_object_with_siblings_and_many_terms_once() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    let ada = |domain| User { emails: (0..10_000).map(|n| format!("{n}@{domain}")).collect(), ..user("ada", 36) };
    for domain in ["a.example", "b.example"] {
        users.save_blindly(&ada(domain)).await.unwrap();
    }
    let page = users.by_email(..).page(10).await.unwrap();
    assert_eq!(page.objects, [ada("b.example")]);
}

#[tokio::test]
async fn an_object_with_siblings_and_without_a_merge_is_one_error() {
    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "seats", bucket_type = "siblings")]
    struct Seat {
        #[riak(key)]
        id: u32,
        #[riak(index)]
        price: u32,
    }
    async fn outcomes<T>(mut results: Matches<'_, T>) -> Vec<bool> {
        let mut are_ok = Vec::new();
        while let Some(result) = results.next().await {
            are_ok.push(result.is_ok());
        }
        are_ok
    }

    let seats = connect().await.typed::<Seat>();
    for (id, price) in [(1, 10), (2, 20), (1, 30), (3, 40)] {
        seats.save_blindly(&Seat { id, price }).await.unwrap();
    }
    let all = || seats.by_price(..);
    assert_eq!(outcomes(all().stream()).await, [false, true, true]);
    assert_eq!(outcomes(all().with_terms()).await, [false, true, true]);
    let first = all().page_of_results(2).await.unwrap();
    assert_eq!(first.objects.iter().map(Result::is_ok).collect::<Vec<_>>(), [false, true]);
    let rest = || all().after(first.next.clone());
    assert_eq!(rest().page(2).await.unwrap().objects.len(), 1);
    assert_eq!(outcomes(rest().stream()).await, [true]);
    assert_eq!(outcomes(rest().with_terms()).await, [true]);
}

#[tokio::test]
async fn a_query_fails_in_a_bucket_type_that_riak_does_not_index() {
    let node = Node::builder()
        .bucket_type("once", &RpbBucketProps::default().with_write_once(true))
        .bucket_type("strong", &RpbBucketProps::default().with_consistent(true));
    let (_node, riak) = start_and_connect(node).await;
    for (bucket_type, cause) in [("once", "with `write_once`"), ("strong", "strongly consistent")] {
        let users = riak.typed::<User>().of_type(bucket_type);
        users.save_blindly(&user("ada", 36)).await.unwrap();
        let count = |query| riak.map_reduce_over(Inputs::query(query)).reduce_count_inputs().all::<u32>();
        for text in [
            users.by_age(36).await.unwrap_err().to_string(),
            users.by_age(..).keys().all().await.unwrap_err().to_string(),
            users.by_age(..).page(5).await.unwrap_err().to_string(),
            count(users.by_age(36)).await.unwrap_err().to_string(),
            count(users.by_age(18..)).await.unwrap_err().to_string(),
        ] {
            assert!(text.contains(&format!("`age_int` in {bucket_type}/users")) && text.contains(cause), "{text}");
        }
        assert_eq!(users.all().await.unwrap(), [user("ada", 36)]);
        assert_eq!(users.by_key("bob").await.unwrap(), []);
    }
}

#[tokio::test]
async fn without_the_properties_of_its_bucket_type_only_a_query_without_results_fails() {
    let (node, riak) = start_and_connect(Node::builder().bucket_type("siblings", &RpbBucketProps::default())).await;
    let users = riak.typed::<User>();
    users.save_blindly(&user("ada", 36)).await.unwrap();
    node.fail_next(RpbGetBucketReq::CODE, "Permission denied: User 'app' does not have 'riak_core.get_bucket'", 1);
    assert_eq!(users.by_age(36).await.unwrap(), [user("ada", 36)]);
    let error = users.by_age(37).await.unwrap_err().to_string();
    assert!(error.contains("could not check") && error.contains("riak_core.get_bucket"), "{error}");
}

#[tokio::test]
async fn get_many_takes_its_keys_as_it_needs_them() {
    let riak = connect().await;
    save_users(&riak, 1..=3).await;
    let mut found = riak.typed::<User>().get_many((1_u64..).map(|number| format!("u{number:03}")));
    assert_eq!(found.next().await.unwrap().unwrap().age, 1);
}

/// The query reads at most 64 objects ahead.
#[tokio::test]
async fn an_object_that_leaves_the_range_during_a_query_is_left_out() {
    let riak = connect().await;
    save_users(&riak, 1..=100).await;
    let users = riak.typed::<User>();
    let mut found = users.by_age(..=100).stream();
    found.next().await.unwrap().unwrap();
    users.update("u099", |user| user.age = 200).await.unwrap();
    users.update("u100", |user| user.age = 50).await.unwrap();
    let ages: Vec<_> = found.all().await.unwrap().iter().map(|user| user.age).collect();
    assert_eq!(ages, (2..=98).chain([50]).collect::<Vec<_>>());
}

/// The update removes the entry of the older sibling, which the query has already got from Riak.
#[tokio::test]
async fn an_object_whose_siblings_the_caller_resolves_during_a_query_is_returned_once() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    users.save_blindly(&user("u001", 200)).await.unwrap();
    save_users(&riak, 1..=100).await;
    let mut found = users.by_age(..).stream();
    let first = found.next().await.unwrap().unwrap();
    users.update(&first.name, |_| ()).await.unwrap();
    assert_eq!((&*first.name, found.all().await.unwrap().len()), ("u001", 99));
}

#[tokio::test]
async fn an_object_that_gets_another_term_during_a_query_is_returned() {
    let riak = connect().await;
    save_users(&riak, 1..=100).await;
    let users = riak.typed::<User>();
    let mut found = users.by_email(..).stream();
    found.next().await.unwrap().unwrap();
    users.update("u099", |user| user.emails.push("0@example.com".into())).await.unwrap();
    assert_eq!(found.all().await.unwrap().len(), 99);
}

/// Riak has listed all entries before the first object is returned, so the entries of the new siblings are not listed.
#[tokio::test]
async fn an_object_that_gets_a_sibling_in_the_range_during_a_query_is_returned() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    for new_age in [0, 1000] {
        let users = users.in_bucket(format!("users-{new_age}"));
        for age in 1..=300 {
            users.save_blindly(&user(&format!("u{age}"), age)).await.unwrap();
        }
        let (mut objects, mut with_terms) = (users.by_age(..).stream(), users.by_age(..).with_terms());
        objects.next().await.unwrap().unwrap();
        with_terms.next().await.unwrap().unwrap();
        for age in 201..=300 {
            users.save_blindly(&user(&format!("u{age}"), new_age)).await.unwrap();
        }
        assert_eq!(objects.all().await.unwrap().len(), 299);
        let with_terms = with_terms.all().await.unwrap();
        assert_eq!(with_terms.len(), 299);
        assert!(with_terms.iter().all(|(term, user)| *term == user.age));
    }
}

/// An older version of the program writes the newest sibling, without terms.
#[tokio::test]
async fn the_type_decides_if_the_newest_sibling_has_no_terms() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    let floor = RpbPair { value: Some("3".into()), ..RpbPair::new("floor_int") };
    for (name, newest_age) in [("ada", 36), ("bob", 37)] {
        let content = |age| RpbContent::new(serde_json::to_vec(&user(name, age)).unwrap());
        let with_floor = RpbContent { indexes: vec![floor.clone()], ..content(36) };
        riak.objects().store_blindly(&users.location(name), with_floor).await.unwrap();
        users.save_blindly(&User { emails: vec!["old@example.com".into()], ..user(name, 36) }).await.unwrap();
        riak.objects().store_blindly(&users.location(name), content(newest_age)).await.unwrap();
    }
    assert_eq!(users.by_age(36).await.unwrap(), [user("ada", 36)]);
    assert_eq!(users.by_age(30..40).page(5).await.unwrap().objects, [user("ada", 36), user("bob", 37)]);
    // The newest sibling has no addresses.
    assert_eq!(users.by_email("old@example.com").await.unwrap(), []);
    // The type does not declare this index.
    assert_eq!(users.index::<u8>("floor", 3).await.unwrap().len(), 2);
}

#[tokio::test]
async fn a_query_computes_terms_without_encoding_the_value() {
    #[derive(Deserialize, RiakObject)]
    #[riak(bucket = "users", bucket_type = "siblings", merge = newest)]
    struct ReadOnly {
        #[riak(key)]
        name: String,
        #[riak(index)]
        age: u32,
    }

    impl Serialize for ReadOnly {
        fn serialize<S: serde::Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
            Err(serde::ser::Error::custom("this program only reads"))
        }
    }

    let riak = connect().await;
    let users = riak.typed::<User>();
    users.save(&user("ada", 36)).await.unwrap();
    let without_terms = RpbContent::new(serde_json::to_vec(&user("ada", 36)).unwrap());
    riak.objects().store_blindly(&users.location("ada"), without_terms).await.unwrap();
    assert_eq!(riak.typed::<ReadOnly>().by_age(36).await.unwrap().len(), 1);
}

/// Riak converts the name to lower case as if it were Latin-1.
#[tokio::test]
async fn an_index_may_have_a_name_that_is_not_ascii() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    let store = async |size: &'static str| {
        let indexes = vec![RpbPair { value: Some(size.into()), ..RpbPair::new("größe_int") }];
        let content = RpbContent { indexes, ..RpbContent::new(serde_json::to_vec(&user("ada", 36)).unwrap()) };
        riak.objects().store_blindly(&users.location("ada"), content).await.unwrap();
    };
    store("42").await;
    let stored = riak.kv().get(users.location("ada").get()).await.unwrap().content;
    assert_eq!(stored[0].indexes[0].key.as_slice(), b"gr\xE3\xB6\xE3\x9Fe_int");
    assert_eq!(users.index::<u32>("größe", 42).await.unwrap(), [user("ada", 36)]);
    store("43").await;
    assert_eq!(users.index::<u32>("größe", 42).await.unwrap(), []);
}

/// Another program may store an index that the type does not declare, with any number of terms.
#[tokio::test]
async fn the_stored_terms_of_the_newest_sibling_decide_in_an_index_of_another_program() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    for floors in [&["1"][..], &["2", "3"]] {
        let indexes = floors.iter().map(|floor| RpbPair { value: Some((*floor).into()), ..RpbPair::new("floor_int") });
        let value = serde_json::to_vec(&user("ada", 36)).unwrap();
        let content = RpbContent { indexes: indexes.collect(), ..RpbContent::new(value) };
        riak.objects().store_blindly(&users.location("ada"), content).await.unwrap();
    }
    assert_eq!(users.index::<u8>("Floor", 1).await.unwrap(), []);
    assert_eq!(users.index::<u8>("Floor", ..).await.unwrap(), [user("ada", 36)]);
}

/// Responds to each query with one key, and with the continuation of the same page.
struct RepeatedPageService;

impl RiakKvServer for RepeatedPageService {
    async fn index(&self, _: RpbIndexReq) -> Result<RiakKvIndexAnswer, Failure> {
        let continuation = Some("g20AAAABMQ==".into()); // after the key `1`
        let page = RpbIndexResp { keys: vec!["ada".into()], continuation, ..RpbIndexResp::default() };
        Ok(RiakKvIndexAnswer::RpbIndexResp(page))
    }

    async fn get(&self, _: RpbGetReq) -> Result<RpbGetResp, Failure> {
        Ok(RpbGetResp::default())
    }
}

/// Responds to each query with all keys, as nodes did before they had pages.
struct ServiceWithoutPages;

impl RiakKvServer for ServiceWithoutPages {
    async fn index(&self, _: RpbIndexReq) -> Result<RiakKvIndexAnswer, Failure> {
        let all = RpbIndexResp { keys: vec!["ada".into(), "bob".into()], ..RpbIndexResp::default() };
        Ok(RiakKvIndexAnswer::RpbIndexResp(all))
    }

    async fn get(&self, request: RpbGetReq) -> Result<RpbGetResp, Failure> {
        let value = serde_json::to_vec(&user(request.key.to_str().unwrap(), 36)).unwrap();
        let content = RpbContent { content_type: Some("application/json".into()), ..RpbContent::new(value) };
        Ok(RpbGetResp { content: vec![content], ..RpbGetResp::default() })
    }
}

#[tokio::test]
async fn a_page_that_leads_to_itself_is_an_error() {
    let (_node, riak) = start_and_connect(Node::builder().with_service(RiakKvService(RepeatedPageService))).await;
    let all = || riak.typed::<User>().all();
    let next = all().page(1).await.unwrap().next;
    let error = all().after(next).page(1).await.unwrap_err();
    assert!(error.to_string().contains("the same page again") && !error.is_bad_input(), "{error}");
}

#[tokio::test]
async fn a_node_without_pages_returns_everything_at_once() {
    let (_node, riak) = start_and_connect(Node::builder().with_service(RiakKvService(ServiceWithoutPages))).await;
    for size in 1..=3 {
        let page = riak.typed::<User>().all().page(size).await.unwrap();
        assert_eq!((page.objects.len(), page.next), (2, None), "{size}");
    }
}

/// One object that cannot be read does not hide the others.
#[tokio::test]
async fn a_foreign_value_is_one_error_among_the_objects() {
    let riak = connect().await;
    save_users(&riak, 1..=3).await;
    let foreign = RpbContent { content_type: Some("text/plain".into()), ..RpbContent::new("?") };
    let users = riak.typed::<User>();
    riak.objects().store_blindly(&users.location("u0015"), foreign).await.unwrap();
    let (mut found, mut errors, mut all) = (0, 0, users.all().stream());
    while let Some(next) = all.next().await {
        match next {
            Ok(_) => found += 1,
            Err(error) => {
                assert!(error.to_string().contains("siblings/users/u0015 (text/plain)"), "{error}");
                errors += 1;
            }
        }
    }
    assert_eq!((found, errors), (3, 1));
    assert!(users.all().page(10).await.is_err());
    // The pages after the unreadable object can still be read.
    let first = users.all().page_of_results(3).await.unwrap();
    assert_eq!(first.objects.iter().filter(|object| object.is_ok()).count(), 2, "{first:?}");
    let second = users.all().after(first.next).page(3).await.unwrap();
    assert_eq!(second.objects.iter().map(|user| user.age).collect::<Vec<_>>(), [3]);
}

#[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "events")]
struct Event {
    #[riak(key)]
    id: u64,
}

/// Saving such an object would write to another key.
#[tokio::test]
async fn a_key_that_the_type_writes_differently_is_an_error() {
    let riak = connect().await;
    let value = RpbContent::new(r#"{"id": 7}"#);
    riak.objects().store_blindly(&Location::new("events", "007"), value).await.unwrap();
    let events = riak.typed::<Event>();
    let expected = "default/events/007: ";
    for error in [events.all().stream().all().await.unwrap_err(), events.all().keys().all().await.unwrap_err()] {
        let error = error.to_string();
        assert!(error.starts_with(expected) && error.contains(r#"writes "007" as "7""#), "{error}");
    }
}

//! A program's own types as objects.

mod baselines;
mod computed_indexes;
mod documents;
mod encodings;
mod erased_objects;
mod flattened_fields;
mod index_and_meta;
mod indexes;
mod line_breaks;
mod lost_updates;
mod model;
mod nested_types;
mod outdated_terms;
mod pages;
mod pages_with_siblings;
mod pairs_of_writes;
mod ranges;
mod removed_fields;
mod rename_rules;
mod rolling_deploy;
mod rolling_upgrades;
mod siblings;
mod tallies;
mod types;
mod undeclared_fields;
mod unreadable;
mod updates;
mod values;

use std::assert_matches;

use riak_client::riak::RpbBucketProps;
use riak_client::riak_kv::RpbContent;
use riak_client::{Fetched, Location, ObjectError, Riak, RiakObject, Typed};
use riak_testkit::{DeleteMode, Node};
use serde::{Deserialize, Serialize};

use crate::{connect, start_and_connect};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users", bucket_type = "siblings", merge = newest)]
struct User {
    #[riak(key)]
    name: String,
    #[riak(index)]
    age: u32,
    #[riak(index = "email")]
    emails: Vec<String>,
}

fn user(name: &str, age: u32) -> User {
    User { name: name.into(), age, emails: Vec::new() }
}

/// Returns the indexes and the metadata as sorted `name=term`.
fn sorted_terms(content: &RpbContent) -> Vec<String> {
    let pairs = content.indexes.iter().chain(&content.usermeta);
    let mut terms: Vec<_> = pairs.map(|pair| format!("{}={}", pair.key, pair.value.as_ref().unwrap())).collect();
    terms.sort();
    terms
}

#[tokio::test]
async fn fetch_returns_vclocks_siblings_and_tombstones() {
    // By default, a node removes tombstones after three seconds.
    let node = Node::builder().bucket_type("siblings", &RpbBucketProps::default()).delete_mode(DeleteMode::Keep);
    let (_node, riak) = start_and_connect(node).await;
    let users = riak.typed::<User>();
    assert_eq!(users.fetch("ada").await.unwrap(), Fetched::NotFound);
    users.save(&user("ada", 36)).await.unwrap();
    let Fetched::Found(found) = users.fetch("ada").await.unwrap() else { panic!("there is one value") };
    assert_eq!(found.content, user("ada", 36));
    assert!(found.vclock.is_some());
    users.save_blindly(&user("ada", 40)).await.unwrap();
    let Fetched::Siblings(siblings) = users.fetch("ada").await.unwrap() else { panic!("there are two") };
    assert_eq!(siblings.contents.len(), 2);
    users.delete("ada").await.unwrap();
    assert_matches!(users.fetch("ada").await.unwrap(), Fetched::Tombstone(_));
}

#[tokio::test]
async fn many_objects_are_read_by_their_keys() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    for number in 0..100 {
        users.save_blindly(&user(&format!("u{number}"), number)).await.unwrap();
    }
    users.delete("u7").await.unwrap();
    let keys = (0..200).rev().map(|number| format!("u{number}"));
    let ages: Vec<u32> = users.get_many(keys).all().await.unwrap().iter().map(|user| user.age).collect();
    assert_eq!(ages, (0..100).rev().filter(|age| *age != 7).collect::<Vec<_>>());

    // The keys can be borrowed, so that the caller can use the list again.
    assert_eq!(users.get_many(&["u1", "u2"]).all().await.unwrap().len(), 2);

    // An object that cannot be decoded is an error in its place.
    let other = users.location("other");
    riak.objects().store_blindly(&other, RpbContent::new("text")).await.unwrap();
    let mut found = users.get_many(["u1", "other", "u2"]);
    assert_eq!(found.next().await.unwrap().unwrap().age, 1);
    assert!(found.next().await.unwrap().unwrap_err().to_string().contains("siblings/users/other"));
    assert_eq!(found.next().await.unwrap().unwrap().age, 2);
    assert!(found.next().await.is_none());
}

#[tokio::test]
async fn a_task_saves_objects_of_any_type() {
    async fn save<T: RiakObject + Sync>(riak: Riak, object: T) {
        let saved = tokio::spawn(async move { Typed::new(&riak).replace(&object).await });
        saved.await.unwrap().unwrap();
    }
    let riak = connect().await;
    save(riak.clone(), user("ada", 36)).await;
    assert_eq!(riak.typed::<User>().get("ada").await.unwrap(), Some(user("ada", 36)));
}

#[tokio::test]
async fn an_object_is_created_once_and_a_missing_one_is_not_updated() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    let missing = users.update("ada", |user| user.age += 1).await.unwrap_err();
    assert_eq!(missing.to_string(), "there is no object siblings/users/ada");
    // `main` and `unwrap` print this text.
    assert_eq!(format!("{missing:?}"), missing.to_string());
    assert!(format!("{missing:#?}").starts_with("NotFound("), "{missing:#?}");
    users.create(&user("ada", 36)).await.unwrap();
    let error = users.create(&user("ada", 1)).await.unwrap_err();
    assert_matches!(&error, ObjectError::Exists(at) if *at == users.location("ada"));
    for (name, age) in [("ada", 37), ("bob", 1)] {
        let updated = users.update_or_create(&user(name, 0), |user| user.age += 1).await.unwrap();
        assert_eq!(updated, user(name, age));
    }
}

/// The program decides which errors a change returns. Changing the key is an error, because the change would be lost.
#[tokio::test]
async fn a_change_that_fails_or_changes_the_key_writes_nothing() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    users.save(&user("ada", 36)).await.unwrap();
    let failing = |user: &mut User| {
        user.age = 0;
        Err::<(), Box<dyn std::error::Error>>("it is her birthday".into())
    };
    assert_eq!(users.try_update("ada", failing).await.unwrap_err().to_string(), "it is her birthday");
    let error = users.update("ada", |user| user.name = "bob".into()).await.unwrap_err();
    assert!(error.to_string().contains("cannot change the key"), "{error}");
    assert_eq!(users.get("ada").await.unwrap(), Some(user("ada", 36)));
}

#[tokio::test]
async fn the_advice_for_a_changed_key_keeps_an_object_that_has_the_new_key() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    users.save(&user("ada", 36)).await.unwrap();
    users.save(&user("bob", 7)).await.unwrap();
    let error = users.update("ada", |user| user.name = "bob".into()).await.unwrap_err().to_string();
    assert!(error.contains("`create` it with the new key, and if that succeeds, delete"), "{error}");
    assert_matches!(users.create(&user("bob", 36)).await, Err(ObjectError::Exists(_)));
    assert_eq!(users.get("bob").await.unwrap(), Some(user("bob", 7)));
}

#[tokio::test]
async fn the_bucket_is_named_at_run_time() {
    let riak = connect().await;
    let archive = riak.typed::<User>().in_bucket("users-2026").of_type("default");
    // The client can be kept, and moved to another task.
    let saved = tokio::spawn(async move { archive.save(&user("ada", 36)).await.map(|()| archive) });
    let archive = saved.await.unwrap().unwrap();
    assert_eq!(archive.by_age(36).stream().all().await.unwrap(), [user("ada", 36)]);
    let stored = riak.objects().fetch(&Location::new("users-2026", "ada")).await.unwrap();
    assert_matches!(stored, Fetched::Found(_));
    assert_eq!(archive.location("ada").to_string(), "default/users-2026/ada");
}

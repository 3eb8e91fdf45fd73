//! The indexes and the metadata of fields that a type has lost: updates keep them, and programs remove them by name.

use std::collections::BTreeSet;

use riak_client::riak::RpbPair;
use riak_client::riak_kv::{RpbContent, RpbGetReq};
use riak_client::{Location, Newest, RiakObject};
use serde::{Deserialize, Serialize};

use crate::connect;

#[derive(Clone, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "people", merge = newest)]
struct OldPerson {
    #[riak(key)]
    name: String,
    #[riak(index)]
    email: String,
    #[riak(index)]
    level: u32,
    #[riak(meta)]
    phone: String,
}

#[derive(Clone, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "people", merge = newest)]
struct Person {
    #[riak(key)]
    name: String,
    #[riak(index)]
    level: String,
}

#[derive(Clone, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "people", merge = newest)]
struct PersonWithOldTerms {
    #[riak(key)]
    name: String,
    #[serde(skip)]
    #[riak(index)]
    email: BTreeSet<String>,
    #[serde(skip)]
    #[riak(index = "level")]
    old_level: BTreeSet<u32>,
    #[serde(skip)]
    #[riak(meta)]
    phone: Option<String>,
}

/// The same steps as in `docs/stored-values.md`.
#[tokio::test]
async fn removed_indexes_and_metadata_stay_until_they_are_removed_by_name() {
    let riak = connect().await;
    let (old, people) = (riak.typed::<OldPerson>(), riak.typed::<Person>());
    let ada = OldPerson { name: "ada".into(), email: "ada@example.com".into(), level: 7, phone: "555".into() };
    old.save(&ada).await.unwrap();
    let place = Location::new("people", "ada");
    let add_terms = |content: Option<RpbContent>| {
        let mut content = content?;
        content.indexes.push(RpbPair { value: Some("import".into()), ..RpbPair::new("source_bin") });
        for name in ["X-Riak-Meta-Phone", "Phone"] {
            content.usermeta.push(RpbPair { value: Some("555".into()), ..RpbPair::new(name) });
        }
        Some(content)
    };
    riak.objects().update(&place, &Newest, add_terms).await.unwrap();
    people.save(&Person { name: "ada".into(), level: "high".into() }).await.unwrap();
    people.update("ada", |_| ()).await.unwrap();
    assert_eq!(old.by_email("ada@example.com").keys().all().await.unwrap(), ["ada"]);

    let clear = |person: &mut PersonWithOldTerms| {
        person.email.clear();
        person.old_level.clear();
        person.phone = None;
    };
    riak.typed::<PersonWithOldTerms>().update("ada", clear).await.unwrap();
    let content = riak.kv().get(RpbGetReq::new("people", "ada")).await.unwrap().content.remove(0);
    let mut names: Vec<_> = content.indexes.iter().map(|index| index.key.to_str().unwrap()).collect();
    names.sort_unstable();
    assert_eq!((names, content.usermeta.len()), (vec!["level_bin", "source_bin"], 0));
    assert_eq!(old.by_email("ada@example.com").keys().all().await.unwrap(), [""; 0]);
    assert_eq!(people.get("ada").await.unwrap().unwrap().level, "high");
}

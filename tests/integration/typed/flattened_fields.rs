//! A flattened map beside other flattened fields: a change is stored, or the update fails.

use std::collections::BTreeMap;

use riak_client::riak_kv::RpbContent;
use riak_client::{Location, Newest, ObjectError, Riak, RiakObject};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::connect;

#[derive(Debug, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users", merge = newest)]
struct User<T> {
    #[riak(key)]
    #[serde(skip)]
    id: String,
    visits: u32,
    #[serde(flatten)]
    flattened: T,
    #[serde(flatten)]
    others: BTreeMap<String, Value>,
}

fn ada() -> Location {
    Location::new("users", "ada")
}

/// Returns a client of a node that stores this value for `ada`.
async fn connect_with(value: &Value) -> Riak {
    let riak = connect().await;
    let content = RpbContent::new(value.to_string()).with_content_type("application/json");
    riak.objects().store_blindly(&ada(), content).await.unwrap();
    riak
}

async fn stored(riak: &Riak) -> Value {
    let content = riak.objects().fetch(&ada()).await.unwrap().resolve(&Newest).0.unwrap();
    serde_json::from_slice(&content.value).unwrap()
}

/// The map also gets the fields of the other flattened member, and would write their old values again.
#[track_caller]
fn assert_refused<T>(update: Result<T, ObjectError>) {
    let error = update.map(drop).unwrap_err().to_string();
    assert!(error.contains("would read it back as another value") && error.contains("`#[serde(flatten)]`"), "{error}");
}

#[tokio::test]
async fn an_update_keeps_a_flattened_option_that_cannot_be_read() {
    #[derive(Debug, Serialize, Deserialize)]
    struct Address {
        street: String,
        city: String,
    }

    let riak = connect_with(&json!({"visits": 1, "street": "Elm"})).await;
    riak.typed::<User<Option<Address>>>().update("ada", |user| user.visits += 1).await.unwrap();
    assert_eq!(stored(&riak).await, json!({"visits": 2, "street": "Elm"}));
}

#[tokio::test]
async fn a_flattened_struct_of_options_keeps_its_fields_or_fails_the_update() {
    #[derive(Debug, Serialize, Deserialize)]
    struct Address {
        street: Option<String>,
        city: Option<String>,
    }

    let riak = connect_with(&json!({"visits": 1, "street": "Elm", "phone": "555"})).await;
    riak.typed::<User<Address>>().update("ada", |user| user.visits += 1).await.unwrap();
    assert_eq!(stored(&riak).await, json!({"visits": 2, "street": "Elm", "city": null, "phone": "555"}));

    let unreadable = json!({"visits": 1, "street": "Elm", "city": 7});
    let riak = connect_with(&unreadable).await;
    let error = riak.typed::<User<Address>>().update("ada", |user| user.visits += 1).await.unwrap_err();
    assert!(error.to_string().contains("expected a string"), "{error}");
    assert_eq!(stored(&riak).await, unreadable);
}

#[tokio::test]
async fn the_change_of_an_untagged_enum_beside_others_is_refused() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(untagged)]
    enum Untagged {
        A { a: u32 },
        B { b: u32 },
    }

    let users = connect_with(&json!({"visits": 1, "a": 1})).await.typed::<User<Untagged>>();
    assert_refused(users.update("ada", |user| user.flattened = Untagged::B { b: 2 }).await);
    assert_eq!(users.get("ada").await.unwrap().unwrap().flattened, Untagged::A { a: 1 });
}

#[tokio::test]
async fn the_change_of_an_enum_with_one_untagged_variant_beside_others_is_refused() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(tag = "kind", content = "data")]
    enum PartlyTagged {
        A(u32),
        B(u32),
        #[serde(untagged)]
        Unknown(Value),
    }

    let users = connect_with(&json!({"visits": 1, "kind": "A", "data": 1})).await.typed::<User<PartlyTagged>>();
    assert_refused(users.update("ada", |user| user.flattened = PartlyTagged::B(2)).await);
    assert_eq!(users.get("ada").await.unwrap().unwrap().flattened, PartlyTagged::A(1));
}

#[tokio::test]
async fn the_change_of_a_second_map_beside_others_is_refused() {
    let users = connect_with(&json!({"visits": 1, "a": 1})).await.typed::<User<BTreeMap<String, u32>>>();
    for changed in [BTreeMap::from([("a".into(), 2)]), BTreeMap::new()] {
        assert_refused(users.update("ada", |user| user.flattened.clone_from(&changed)).await);
        assert_eq!(users.get("ada").await.unwrap().unwrap().flattened, BTreeMap::from([("a".into(), 1)]));
    }
}

#[tokio::test]
async fn others_make_an_update_fail_beside_a_tagged_enum_or_a_nested_flatten() {
    #[derive(Debug, Serialize, Deserialize)]
    #[serde(tag = "kind")]
    enum Tagged {
        A { a: u32 },
    }

    #[derive(Debug, Serialize, Deserialize)]
    struct Outer {
        #[serde(flatten)]
        inner: Inner,
    }

    #[derive(Debug, Serialize, Deserialize)]
    struct Inner {
        a: u32,
    }

    let value = json!({"visits": 1, "kind": "A", "a": 1});
    let riak = connect_with(&value).await;
    let errors = [
        riak.typed::<User<Tagged>>().update("ada", |user| user.flattened = Tagged::A { a: 2 }).await.unwrap_err(),
        riak.typed::<User<Outer>>().update("ada", |user| user.flattened.inner.a = 2).await.unwrap_err(),
    ];
    for error in errors {
        assert!(error.to_string().contains("duplicate field"), "{error}");
    }
    assert_eq!(stored(&riak).await, value);
}

#[tokio::test]
async fn others_work_beside_an_enum_with_tag_and_content() {
    #[derive(Debug, Serialize, Deserialize)]
    #[serde(tag = "kind", content = "data")]
    enum Tagged {
        A(u32),
        B(u32),
    }

    let riak = connect_with(&json!({"visits": 1, "kind": "A", "data": 1, "phone": "555"})).await;
    riak.typed::<User<Tagged>>().update("ada", |user| user.flattened = Tagged::B(2)).await.unwrap();
    assert_eq!(stored(&riak).await, json!({"visits": 1, "kind": "B", "data": 2, "phone": "555"}));
}

#[tokio::test]
async fn the_change_of_a_flattened_field_is_refused_only_if_others_come_first() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    enum Plain {
        A(u32),
        B(u32),
    }

    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "users", merge = newest)]
    struct OthersFirst {
        #[riak(key)]
        #[serde(skip)]
        id: String,
        #[serde(flatten)]
        others: BTreeMap<String, Value>,
        #[serde(flatten)]
        flattened: Plain,
    }

    let value = json!({"visits": 1, "A": 1});
    let users = connect_with(&value).await.typed::<OthersFirst>();
    assert_refused(users.update("ada", |user| user.flattened = Plain::B(2)).await);
    assert_eq!(users.get("ada").await.unwrap().unwrap().flattened, Plain::A(1));

    let users = connect_with(&value).await.typed::<User<Plain>>();
    users.update("ada", |user| user.flattened = Plain::B(2)).await.unwrap();
    assert_eq!(users.get("ada").await.unwrap().unwrap().flattened, Plain::B(2));
}

#[tokio::test]
async fn clearing_a_field_that_others_in_a_flattened_variant_also_have_is_refused() {
    #[derive(Debug, Serialize, Deserialize)]
    #[serde(tag = "by")]
    enum Delivery {
        Post {
            #[serde(flatten)]
            others: BTreeMap<String, Value>,
        },
    }

    #[derive(Debug, Serialize, Deserialize)]
    struct Contact {
        #[serde(skip_serializing_if = "Option::is_none")]
        phone: Option<String>,
    }

    #[derive(Debug, RiakObject, Serialize, Deserialize)]
    #[riak(bucket = "users", merge = newest)]
    struct Customer {
        #[riak(key)]
        #[serde(skip)]
        id: String,
        #[serde(flatten)]
        delivery: Delivery,
        #[serde(flatten)]
        contact: Contact,
    }

    let value = json!({"by": "Post", "phone": "555"});
    let riak = connect_with(&value).await;
    assert_refused(riak.typed::<Customer>().update("ada", |customer| customer.contact.phone = None).await);
    assert_eq!(stored(&riak).await, value);
}

/// The fields of these variants are nested in the stored value.
#[tokio::test]
async fn others_work_in_a_variant_of_a_flattened_enum_without_attributes_or_with_content() {
    #[derive(Debug, Serialize, Deserialize)]
    enum Payment {
        Card {
            #[serde(flatten)]
            others: BTreeMap<String, Value>,
        },
    }

    #[derive(Debug, Serialize, Deserialize)]
    #[serde(tag = "by", content = "data")]
    enum Delivery {
        Post {
            #[serde(flatten)]
            others: BTreeMap<String, Value>,
        },
    }

    let riak =
        connect_with(&json!({"visits": 1, "Card": {"new": 1}, "by": "Post", "data": {"new": 2}, "phone": "555"})).await;
    riak.typed::<User<Payment>>().update("ada", |user| user.others.retain(|name, _| name != "phone")).await.unwrap();
    riak.typed::<User<Delivery>>().update("ada", |user| user.visits += 1).await.unwrap();
    assert_eq!(stored(&riak).await, json!({"visits": 2, "Card": {"new": 1}, "by": "Post", "data": {"new": 2}}));
}

#[tokio::test]
async fn an_unchanged_struct_with_a_tag_and_others_keeps_its_bytes() {
    #[derive(Debug, RiakObject, Serialize, Deserialize)]
    #[riak(bucket = "users", merge = newest)]
    #[serde(tag = "kind")]
    struct Tagged {
        #[riak(key)]
        #[serde(skip)]
        id: String,
        #[serde(flatten)]
        others: BTreeMap<String, Value>,
    }

    #[derive(Debug, Serialize, Deserialize)]
    #[serde(tag = "kind")]
    struct Flattened {
        a: u32,
    }

    let riak = connect_with(&json!({"kind": "Tagged"})).await;
    riak.typed::<Tagged>().update("ada", |_| ()).await.unwrap();
    let content = riak.objects().fetch(&ada()).await.unwrap().resolve(&Newest).0.unwrap();
    assert_eq!(content.value, r#"{"kind":"Tagged"}"#);

    let riak = connect_with(&json!({"visits": 1, "kind": "Flattened", "a": 1})).await;
    riak.typed::<User<Flattened>>().update("ada", |_| ()).await.unwrap();
    let content = riak.objects().fetch(&ada()).await.unwrap().resolve(&Newest).0.unwrap();
    assert_eq!(content.value, json!({"visits": 1, "kind": "Flattened", "a": 1}).to_string());
}

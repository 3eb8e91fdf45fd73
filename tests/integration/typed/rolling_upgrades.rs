//! Each row of "Changing a type" in `docs/stored-values.md`, while two versions of a program update, read and query in turn.

use std::collections::BTreeMap;
use std::fmt::Debug;

use riak_client::{Newest, Riak, RiakObject, RiakTerm, Typed};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};

use crate::connect;

/// A version of the type, with a counter that updates increment.
trait Version: RiakObject<Key = String> + Debug {
    fn visits(&mut self) -> &mut u32;
}

/// Declares a version of the type with these additional fields.
macro_rules! version {
    ($name:ident { $($fields:tt)* }) => {
        #[derive(Debug, Serialize, Deserialize, RiakObject)]
        #[riak(bucket = "users")]
        struct $name {
            #[riak(key)]
            #[serde(skip)]
            id: String,
            visits: u32,
            $($fields)*
        }

        impl Version for $name {
            fn visits(&mut self) -> &mut u32 {
                &mut self.visits
            }
        }
    };
}

/// Lets a version update a field that all versions have, and returns what it reads afterwards.
async fn visit<T: Version>(objects: &Typed<T>) -> T {
    objects.update("ada", |user| *user.visits() += 1).await.unwrap();
    objects.get("ada").await.unwrap().unwrap()
}

/// Returns the stored value without its counter, and the sorted indexes and metadata as `name=term`.
async fn stored(riak: &Riak) -> (Value, Vec<String>) {
    let found = riak.objects().fetch(&riak.typed::<Minimal>().location("ada")).await.unwrap();
    let content = found.resolve(&Newest).0.unwrap();
    let mut value: Value = serde_json::from_slice(&content.value).unwrap();
    value.as_object_mut().unwrap().remove("visits");
    let pairs = content.indexes.iter().chain(&content.usermeta);
    let mut terms: Vec<_> = pairs.map(|pair| format!("{}={}", pair.key, pair.value.as_ref().unwrap())).collect();
    terms.sort();
    (value, terms)
}

version!(Minimal {});

#[tokio::test]
async fn a_field_is_added_in_two_steps() {
    version!(WithCity { #[serde(default)] city: String, phone: Option<String> });
    let riak = connect().await;
    let (old, new) = (riak.typed::<Minimal>(), riak.typed::<WithCity>());
    old.save(&Minimal { id: "ada".into(), visits: 0 }).await.unwrap();
    // The first step sets no new field, so the old version has nothing to drop.
    for _ in 0..2 {
        let user = visit(&new).await;
        assert_eq!((&*user.city, user.phone), ("", None));
        visit(&old).await;
    }
    // The second step has the same type, and sets the fields.
    new.update("ada", |user| (user.city, user.phone) = ("Ulm".into(), Some("555".into()))).await.unwrap();
    let user = visit(&new).await;
    assert_eq!((&*user.city, user.phone.as_deref(), user.visits), ("Ulm", Some("555"), 5));
}

#[tokio::test]
async fn a_field_is_added_in_one_step_if_the_old_version_keeps_unknown_fields() {
    version!(Old { #[serde(flatten)] others: BTreeMap<String, Value> });
    version!(New {
        #[serde(default)]
        city: String
    });
    let riak = connect().await;
    let (old, new) = (riak.typed::<Old>(), riak.typed::<New>());
    old.save(&Old { id: "ada".into(), visits: 0, others: BTreeMap::new() }).await.unwrap();
    new.update("ada", |user| user.city = "Ulm".into()).await.unwrap();
    visit(&old).await;
    assert_eq!(visit(&new).await.city, "Ulm");
}

/// Declares a test of renamed fields, whose types have these additional fields.
macro_rules! renamed_fields_test {
    ($test:ident { $($fields:tt)* }) => {
        #[tokio::test]
        async fn $test() {
            version!(Old {
                #[riak(index, meta)] mail: String,
                tel: Option<String>,
                #[serde(skip)] #[riak(meta)] origin: Option<String>,
                $($fields)*
            });
            version!(New {
                #[serde(rename = "mail")] #[riak(index, meta, rename = "mail")] email: String,
                #[serde(rename = "tel")] phone: Option<String>,
                #[serde(skip)] #[riak(meta, rename = "origin")] source: Option<String>,
                $($fields)*
            });
            let riak = connect().await;
            let (old, new) = (riak.typed::<Old>(), riak.typed::<New>());
            let ada: Old = serde_json::from_value(json!({"visits": 0, "mail": "a@x", "tel": "555"})).unwrap();
            old.save(&Old { id: "ada".into(), origin: Some("web".into()), ..ada }).await.unwrap();
            assert_eq!(new.by_email("a@x").await.unwrap().len(), 1);

            new.update("ada", |user| user.email = "b@x".into()).await.unwrap();
            assert_eq!(old.by_mail("b@x").await.unwrap().len(), 1);
            assert_eq!(visit(&old).await.tel.as_deref(), Some("555"));

            old.update("ada", |user| user.mail = "c@x".into()).await.unwrap();
            assert_eq!(new.by_email("c@x").await.unwrap().len(), 1);
            let user = visit(&new).await;
            assert_eq!((user.phone.as_deref(), user.source.as_deref()), (Some("555"), Some("web")));

            let (value, terms) = stored(&riak).await;
            assert_eq!(value, json!({"mail": "c@x", "tel": "555"}));
            assert_eq!(terms, ["mail=c@x", "mail_bin=c@x", "origin=web"]);
        }
    };
}

renamed_fields_test!(fields_are_renamed {});
renamed_fields_test!(fields_are_renamed_beside_unknown_fields { #[serde(flatten)] others: BTreeMap<String, Value> });

#[tokio::test]
async fn a_variant_is_renamed_and_another_is_added_in_two_steps() {
    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakTerm)]
    enum OldState {
        Open,
        Payed,
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakTerm)]
    enum NewState {
        Open,
        #[serde(rename = "Payed")]
        #[riak(rename = "Payed")]
        Paid,
        Refunded,
    }
    version!(Old {
        #[riak(index)]
        state: OldState
    });
    version!(New {
        #[riak(index)]
        state: NewState
    });
    let riak = connect().await;
    let (old, new) = (riak.typed::<Old>(), riak.typed::<New>());
    old.save(&Old { id: "ada".into(), visits: 0, state: OldState::Payed }).await.unwrap();
    for _ in 0..2 {
        assert_eq!(new.by_state(NewState::Paid).await.unwrap().len(), 1);
        assert_eq!(visit(&new).await.state, NewState::Paid);
        assert_eq!(old.by_state(OldState::Payed).await.unwrap().len(), 1);
        assert_eq!(visit(&old).await.state, OldState::Payed);
    }
    // The second step. If the old version still ran, it would fail without a change of the object.
    new.update("ada", |user| user.state = NewState::Refunded).await.unwrap();
    assert!(old.update("ada", |_| ()).await.unwrap_err().to_string().contains("unknown variant `Refunded`"));
    assert_eq!(new.by_state(NewState::Refunded).await.unwrap().len(), 1);
}

fn as_text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Ok(match Value::deserialize(deserializer)? {
        Value::String(text) => text,
        number => number.to_string(),
    })
}

fn as_number<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    as_text(deserializer)?.parse().map_err(serde::de::Error::custom)
}

#[tokio::test]
async fn the_type_of_a_field_and_of_its_index_is_changed_in_two_steps() {
    version!(Old {
        #[riak(index)]
        zip: u32
    });
    version!(ReadsText {
        #[serde(deserialize_with = "as_number")]
        #[riak(index)]
        zip: u32
    });
    version!(New {
        #[serde(deserialize_with = "as_text")]
        #[riak(index)]
        zip: String
    });
    let riak = connect().await;
    let (old, reads_text, new) = (riak.typed::<Old>(), riak.typed::<ReadsText>(), riak.typed::<New>());
    old.save(&Old { id: "ada".into(), visits: 0, zip: 89073 }).await.unwrap();
    assert_eq!((visit(&reads_text).await.zip, visit(&old).await.zip), (89073, 89073));
    for _ in 0..2 {
        assert_eq!((&*visit(&new).await.zip, visit(&reads_text).await.zip), ("89073", 89073));
        assert_eq!(reads_text.by_zip(89073).await.unwrap().len(), 1);
        assert_eq!(new.by_zip("89073").await.unwrap().len(), 1);
    }
    // Each version writes only its own index, so the object is saved again after the upgrade.
    reads_text.update("ada", |user| user.zip = 10115).await.unwrap();
    assert!(new.by_zip("10115").await.unwrap().is_empty());
    new.update("ada", |_| ()).await.unwrap();
    assert_eq!(new.by_zip("10115").await.unwrap().len(), 1);
    assert_eq!(stored(&riak).await, (json!({"zip": "10115"}), vec!["zip_bin=10115".into(), "zip_int=10115".into()]));
}

#[tokio::test]
async fn a_field_is_removed_in_two_steps() {
    version!(Old {
        #[riak(index)]
        fax: String
    });
    version!(WithDefault {
        #[serde(default)]
        #[riak(index)]
        fax: String
    });
    let riak = connect().await;
    let (old, with_default, new) = (riak.typed::<Old>(), riak.typed::<WithDefault>(), riak.typed::<Minimal>());
    old.save(&Old { id: "ada".into(), visits: 0, fax: "555".into() }).await.unwrap();
    assert_eq!((&*visit(&with_default).await.fax, &*visit(&old).await.fax), ("555", "555"));
    visit(&new).await;
    assert_eq!(stored(&riak).await, (json!({}), vec!["fax_bin=555".into()]));
    // This is why the first step is needed.
    assert!(old.get("ada").await.unwrap_err().to_string().contains("missing field `fax`"));
    assert_eq!(with_default.by_fax("555").await.unwrap().len(), 1);
    assert_eq!((&*visit(&with_default).await.fax, visit(&new).await.visits), ("", 5));
}

#[tokio::test]
async fn an_index_is_added_and_all_objects_are_saved_again() {
    version!(Old { city: String });
    version!(New {
        #[riak(index)]
        city: String
    });
    let riak = connect().await;
    let (old, new) = (riak.typed::<Old>(), riak.typed::<New>());
    let count_in = async |city: &str| new.by_city(city).await.unwrap().len();
    old.save(&Old { id: "ada".into(), visits: 0, city: "Ulm".into() }).await.unwrap();
    assert_eq!(count_in("Ulm").await, 0);
    visit(&new).await;
    visit(&old).await;
    assert_eq!(count_in("Ulm").await, 1);
    // The old version keeps the term, because it could belong to another program.
    old.update("ada", |user| user.city = "Bonn".into()).await.unwrap();
    assert_eq!((count_in("Ulm").await, count_in("Bonn").await), (1, 0));
    new.update("ada", |_| ()).await.unwrap();
    assert_eq!((count_in("Ulm").await, count_in("Bonn").await), (0, 1));
}

//! The sections "Sharing data with other programs" and "What a write keeps" of `docs/stored-values.md`.
//!
//! Each test shows what the manual warns of, and then follows its advice. Plain requests stand for the other program.

use chrono::{DateTime, Utc};
use riak_client::riak::RpbPair;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbLink, RpbPutReq};
use riak_client::typed::{Format, Json, ValueFault};
use riak_client::{Blob, Counter, DataType, Riak, RiakMap, RiakObject, RiakTerm, VClock};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::connect;

/// Declares a type for the objects in the bucket `users`, with a key and these fields.
macro_rules! user_type {
    ($(#[$attribute:meta])* $name:ident { $($fields:tt)* }) => {
        #[derive(Debug, Serialize, Deserialize, RiakObject)]
        #[riak(bucket = "users", merge = newest)]
        $(#[$attribute])*
        struct $name {
            #[serde(skip)]
            #[riak(key)]
            name: String,
            $($fields)*
        }
    };
}

fn pairs(pairs: &[(&'static str, &'static str)]) -> Vec<RpbPair> {
    pairs.iter().map(|&(name, value)| RpbPair { value: Some(value.into()), ..RpbPair::new(name) }).collect()
}

fn json(value: &'static str, indexes: &[(&'static str, &'static str)]) -> RpbContent {
    RpbContent { content_type: Some("application/json".into()), indexes: pairs(indexes), ..RpbContent::new(value) }
}

/// Replaces the object `users/ada`, as the other program does.
async fn store(riak: &Riak, content: RpbContent) {
    let vclock = riak.kv().get(RpbGetReq::new("users", "ada")).await.unwrap().vclock;
    riak.kv().put(RpbPutReq { vclock, ..RpbPutReq::new("users", content).with_key("ada") }).await.unwrap();
}

/// Returns the object `users/ada` as the other program reads it, with sorted indexes and metadata, and without the
/// fields that Riak sets.
async fn stored(riak: &Riak) -> RpbContent {
    let mut content = riak.kv().get(RpbGetReq::new("users", "ada")).await.unwrap().content.remove(0);
    for pairs in [&mut content.indexes, &mut content.usermeta] {
        pairs.sort_by_key(|pair| (pair.key.clone(), pair.value.clone()));
    }
    RpbContent { vtag: None, last_mod: None, last_mod_usecs: None, ..content }
}

#[tokio::test]
async fn an_update_keeps_an_unchanged_value_and_writes_the_declared_metadata_from_the_type() {
    user_type!(User { #[riak(meta)] source: String, phone: Option<String> });
    let riak = connect().await;
    let original = RpbContent {
        content_type: Some("text/json".into()),
        charset: Some("utf-8".into()),
        usermeta: pairs(&[("source", "WEB")]),
        ..RpbContent::new(r#"{"age": 36, "source": "web"}"#)
    };
    store(&riak, original).await;
    riak.typed::<User>().update("ada", |_| ()).await.unwrap();
    let expected = json(r#"{"age":36,"source":"web"}"#, &[]);
    assert_eq!(stored(&riak).await, RpbContent { usermeta: pairs(&[("source", "web")]), ..expected });
}

#[tokio::test]
async fn a_term_that_differs_from_its_field() {
    user_type!(Owner {
        #[riak(index)]
        email: String
    });
    user_type!(Reader { email: String });
    user_type!(Writer {
        email: String,
        #[serde(skip)]
        #[riak(index = "email")]
        email_term: String
    });
    let riak = connect().await;
    let original = json(r#"{"email":"Ada@X"}"#, &[("email_bin", "ada@x")]);
    store(&riak, original.clone()).await;
    riak.typed::<Owner>().update("ada", |_| ()).await.unwrap();
    assert_eq!(stored(&riak).await.indexes, pairs(&[("email_bin", "Ada@X")]));

    store(&riak, original.clone()).await;
    let users = riak.typed::<Reader>();
    users.update("ada", |_| ()).await.unwrap();
    assert_eq!(stored(&riak).await, original);
    assert_eq!(users.index::<String>("email", "ada@x").await.unwrap()[0].email, "Ada@X");

    let users = riak.typed::<Writer>();
    users.update("ada", |_| ()).await.unwrap();
    assert_eq!(stored(&riak).await, original);
    users.update("ada", |user| (user.email, user.email_term) = ("Ada@Y".into(), "ada@y".into())).await.unwrap();
    assert_eq!(stored(&riak).await, json(r#"{"email":"Ada@Y"}"#, &[("email_bin", "ada@y")]));
}

#[tokio::test]
async fn several_terms_in_one_index() {
    user_type!(OneTag { #[serde(skip)] #[riak(index)] tag: Option<String> });
    user_type!(AllTags { #[serde(skip)] #[riak(index)] tag: std::collections::BTreeSet<String> });
    let riak = connect().await;
    let original = json("{}", &[("tag_bin", "a"), ("tag_bin", "b")]);
    store(&riak, original.clone()).await;
    let users = riak.typed::<OneTag>();
    for error in [users.get("ada").await.err().unwrap(), users.update("ada", |_| ()).await.err().unwrap()] {
        assert!(error.to_string().contains("`tag`: the object has 2 values for it"), "{error}");
    }
    assert_eq!(stored(&riak).await, original);

    let users = riak.typed::<AllTags>();
    assert_eq!(users.by_tag("a").await.unwrap()[0].tag, ["a".to_owned(), "b".to_owned()].into());
    users.update("ada", |_| ()).await.unwrap();
    assert_eq!(stored(&riak).await, original);
}

#[tokio::test]
async fn times_and_numbers_in_another_form() {
    const TIME: &str = "2013-10-01T14:42:26.000Z";

    #[derive(Debug, Serialize, Deserialize, RiakTerm)]
    #[riak(text)]
    struct Zip(u32);

    user_type!(Parsed { #[riak(index)] joined: DateTime<Utc>, #[riak(index)] zip: u32 });
    user_type!(AsText {
        #[riak(index)]
        joined: String,
        #[riak(index)]
        zip: Zip
    });
    let riak = connect().await;
    let value = r#"{"joined":"2013-10-01T14:42:26.000Z","zip":89073}"#;
    let original = json(value, &[("joined_bin", TIME), ("zip_bin", "89073")]);
    store(&riak, original.clone()).await;
    let users = riak.typed::<Parsed>();
    let ada = users.get("ada").await.unwrap().unwrap();
    assert!(users.by_joined(ada.joined).await.unwrap().is_empty());
    assert!(users.by_zip(ada.zip).await.unwrap().is_empty());
    users.update("ada", |_| ()).await.unwrap();
    let rewritten = [("joined_bin", "2013-10-01T14:42:26.000000000Z"), ("zip_bin", "89073"), ("zip_int", "89073")];
    assert_eq!(stored(&riak).await.indexes, pairs(&rewritten));

    store(&riak, original.clone()).await;
    let users = riak.typed::<AsText>();
    assert_eq!(users.by_joined(TIME).await.unwrap().len(), 1);
    assert_eq!(users.by_zip(Zip(89073)).await.unwrap().len(), 1);
    users.update("ada", |_| ()).await.unwrap();
    assert_eq!(stored(&riak).await, original);
}

#[tokio::test]
async fn a_number_with_leading_zeros() {
    #[derive(Debug, RiakTerm)]
    #[riak(text)]
    struct Zip(u32);

    user_type!(Parsed { #[serde(skip)] #[riak(index)] zip: Option<Zip> });
    user_type!(AsText { #[serde(skip)] #[riak(index)] zip: Option<String> });
    let riak = connect().await;
    let original = json("{}", &[("zip_bin", "01067")]);
    store(&riak, original.clone()).await;
    riak.typed::<Parsed>().update("ada", |_| ()).await.unwrap();
    assert_eq!(stored(&riak).await.indexes, pairs(&[("zip_bin", "1067")]));

    store(&riak, original.clone()).await;
    riak.typed::<AsText>().update("ada", |_| ()).await.unwrap();
    assert_eq!(stored(&riak).await, original);
}

#[tokio::test]
async fn metadata_that_is_not_in_the_value() {
    user_type!(InJson { #[riak(meta = "source")] origin: Option<String> });
    user_type!(Skipped { #[serde(skip)] #[riak(meta = "source")] origin: Option<String> });
    let riak = connect().await;
    let original = RpbContent { usermeta: pairs(&[("source", "web")]), ..json("{}", &[]) };
    store(&riak, original.clone()).await;
    let error = riak.typed::<InJson>().update("ada", |_| ()).await.map(drop).unwrap_err().to_string();
    assert!(error.contains("would erase the metadata `source`"), "{error}");
    riak.typed::<Skipped>().update("ada", |_| ()).await.unwrap();
    assert_eq!(stored(&riak).await, original);
}

#[tokio::test]
async fn indexes_metadata_and_links_that_the_type_does_not_declare() {
    user_type!(WithClock { #[serde(skip)] #[riak(vclock)] clock: Option<VClock> });
    user_type!(WithoutClock {});
    let riak = connect().await;
    let link = RpbLink::default().with_bucket("teams").with_key("core").with_tag("member");
    let original =
        RpbContent { usermeta: pairs(&[("source", "web")]), links: vec![link], ..json("{}", &[("age_int", "36")]) };
    let (with_clock, without_clock) = (riak.typed::<WithClock>(), riak.typed::<WithoutClock>());
    store(&riak, original.clone()).await;
    with_clock.save(&with_clock.get("ada").await.unwrap().unwrap()).await.unwrap();
    assert_eq!(stored(&riak).await, original);
    without_clock.save_blindly(&WithoutClock { name: "ada".into() }).await.unwrap();
    assert_eq!(stored(&riak).await, json("{}", &[]));

    store(&riak, original.clone()).await;
    with_clock.update("ada", |_| ()).await.unwrap();
    without_clock.save(&without_clock.get("ada").await.unwrap().unwrap()).await.unwrap();
    assert_eq!(stored(&riak).await, original);
}

#[tokio::test]
async fn a_map_whose_reader_expects_each_field() {
    #[derive(Default, RiakMap)]
    struct Bare {
        name: String,
        city: String,
        #[riak(last_write_wins)]
        age: u32,
        visits: Counter,
        active: bool,
    }

    #[derive(Default, RiakMap)]
    struct Optional {
        city: Option<String>,
        #[riak(last_write_wins)]
        age: Option<u32>,
        visits: Option<Counter>,
    }

    let riak = connect().await;
    let (bare, optional) = (riak.typed_map::<Bare>("users", "ada"), riak.typed_map::<Optional>("users", "ada"));
    let fetch = async || match riak.convergent().fetch(bare.location()).await.unwrap() {
        Some(DataType::Map(map)) => map,
        other => panic!("{other:?} is not a map"),
    };
    bare.edit(|user| *user = Bare { name: "Ada".into(), ..Bare::default() }).await.unwrap();
    assert_eq!(fetch().await.entries.len(), 1);

    let zeros = Optional { city: Some(String::new()), age: Some(0), visits: Some(Counter::default()) };
    optional.edit(|user| *user = zeros).await.unwrap();
    riak.convergent().update(bare.location(), fetch().await.update().disable("active")).await.unwrap();
    let map = fetch().await;
    assert_eq!(map.fields().optional("city"), Ok(Some(String::new())));
    assert_eq!(map.fields().optional("age"), Ok(Some(0_u32)));
    assert_eq!(map.fields().optional("visits"), Ok(Some(Counter::default())));
    assert_eq!(map.fields().optional("active"), Ok(Some(false)));
}

#[tokio::test]
async fn json_with_another_content_type() {
    struct JsonOrText;

    impl<T: Serialize + DeserializeOwned> Format<T> for JsonOrText {
        const CONTENT_TYPE: &'static str = "text/plain";

        fn reads(media_type: &str) -> bool {
            media_type == "text/plain" || <Json as Format<T>>::reads(media_type)
        }

        fn encode(value: &T) -> Result<Blob, ValueFault> {
            Json::encode(value)
        }

        fn decode(bytes: &Blob) -> Result<T, ValueFault> {
            Json::decode(bytes)
        }
    }

    user_type!(Strict { age: u32 });
    user_type!(
        #[riak(format = JsonOrText)]
        Lenient { age: u32 }
    );
    let riak = connect().await;
    let labelled = |content_type: &'static str| RpbContent::new(r#"{"age":36}"#).with_content_type(content_type);
    // The second type only resembles those of Riak's data types.
    for content_type in ["text/plain", "application/riak_backup"] {
        store(&riak, labelled(content_type)).await;
        let error = riak.typed::<Strict>().get("ada").await.unwrap_err().to_string();
        assert!(error.contains("`Format::reads`"), "{error}");
    }

    for content_type in ["text/plain", "application/json"] {
        store(&riak, labelled(content_type)).await;
        riak.typed::<Lenient>().update("ada", |_| ()).await.unwrap();
        assert_eq!(stored(&riak).await, labelled("text/plain"));
    }
}

#[tokio::test]
async fn json_in_utf_16() {
    fn utf_16(text: &str) -> Blob {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>().into()
    }

    struct Utf16Json;

    impl<T: Serialize + DeserializeOwned> Format<T> for Utf16Json {
        const CONTENT_TYPE: &'static str = "application/json; charset=utf-16le";

        fn reads(media_type: &str) -> bool {
            <Json as Format<T>>::reads(media_type)
        }

        fn encode(value: &T) -> Result<Blob, ValueFault> {
            Ok(utf_16(Json::encode(value)?.to_str()?))
        }

        fn decode(bytes: &Blob) -> Result<T, ValueFault> {
            let units: Vec<u16> =
                bytes.chunks(2).map(|unit| unit.try_into().map(u16::from_le_bytes)).collect::<Result<_, _>>()?;
            Json::decode(&String::from_utf16(&units)?.into())
        }
    }

    user_type!(InUtf8 { age: u32 });
    user_type!(
        #[riak(format = Utf16Json)]
        InUtf16 { age: u32 }
    );
    let riak = connect().await;
    let original = RpbContent::new(utf_16(r#"{"age":36}"#)).with_content_type("application/json");
    store(&riak, original.with_charset("utf-16le")).await;
    let error = riak.typed::<InUtf8>().get("ada").await.unwrap_err().to_string();
    assert!(error.contains("the charset utf-16le"), "{error}");

    riak.typed::<InUtf16>().update("ada", |user| user.age += 1).await.unwrap();
    let expected = RpbContent::new(utf_16(r#"{"age":37}"#)).with_content_type("application/json; charset=utf-16le");
    assert_eq!(stored(&riak).await, expected);
}

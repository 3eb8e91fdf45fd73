//! The stored form of typed values, forms that other programs may write, and where each field is stored.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use riak_client::riak::RpbPair;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbLink, RpbPutReq};
use riak_client::typed::{Cbor, Format, MessagePack, ProtoJson};
use riak_client::{Blob, Riak, RiakObject, RiakTerm, VClock};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::{User, user};
use crate::connect;

/// Puts an object as another program does.
async fn put(riak: &Riak, content: RpbContent) {
    let key = Some("ada".into());
    let request = RpbPutReq { r#type: Some("siblings".into()), key, ..RpbPutReq::new("users", content) };
    riak.kv().put(&request).await.unwrap();
}

fn content_of_type(content_type: &'static str, value: impl Into<Blob>) -> RpbContent {
    RpbContent { content_type: Some(content_type.into()), ..RpbContent::new(value) }
}

async fn stored_content(riak: &Riak, bucket_type: &'static str, bucket: &'static str, key: &'static str) -> RpbContent {
    let get = RpbGetReq { r#type: Some(bucket_type.into()), ..RpbGetReq::new(bucket, key) };
    let mut found = riak.kv().get(&get).await.unwrap();
    assert_eq!(found.content.len(), 1, "{found:?}");
    found.content.remove(0)
}

fn pairs(pairs: &[RpbPair]) -> Vec<(String, String)> {
    pairs.iter().map(|pair| (pair.key.to_string(), pair.value.as_ref().unwrap().to_string())).collect()
}

#[tokio::test]
async fn other_clients_read_typed_objects() {
    let riak = connect().await;
    let emails = vec!["ada@example.com".into(), "a@example.com".into()];
    riak.typed::<User>().save(&User { emails, ..user("ada", 36) }).await.unwrap();
    let content = stored_content(&riak, "siblings", "users", "ada").await;
    assert_eq!(content.value, r#"{"name":"ada","age":36,"emails":["ada@example.com","a@example.com"]}"#);
    assert_eq!(content.content_type.unwrap(), "application/json");
    let mut indexes = pairs(&content.indexes);
    indexes.sort();
    let expected = [("age_int", "36"), ("email_bin", "a@example.com"), ("email_bin", "ada@example.com")];
    assert_eq!(indexes, expected.map(|(name, term)| (name.to_owned(), term.to_owned())));
}

#[tokio::test]
async fn json_is_read_with_other_content_types() {
    const ADA: &str = r#"{"name": "someone", "age": 36, "emails": [], "more": 1}"#;
    let riak = connect().await;
    let users = riak.typed::<User>();
    let begins_with_a_mark = format!("\u{feff}{ADA}");
    for content in [
        RpbContent::new(ADA),
        content_of_type("application/json; charset=utf-8", ADA),
        content_of_type("Application/JSON", ADA),
        content_of_type("application/vnd.api+json", ADA),
        content_of_type("text/json", begins_with_a_mark),
    ] {
        users.delete("ada").await.unwrap();
        users.save(&user("ada", 0)).await.unwrap();
        let vclock = riak.kv().get(users.location("ada").get()).await.unwrap().vclock;
        let request = RpbPutReq {
            r#type: Some("siblings".into()),
            key: Some("ada".into()),
            vclock,
            ..RpbPutReq::new("users", content.clone())
        };
        riak.kv().put(&request).await.unwrap();
        // The field `name` has the object's key, whatever name is in the value.
        assert_eq!(users.get("ada").await.unwrap(), Some(user("ada", 36)), "{content:?}");
    }
}

#[tokio::test]
async fn an_error_names_the_object_the_field_and_the_content_type() {
    for (content, expected) in [
        (
            content_of_type("application/json", r#"{"name": "ada", "age": 36, "emails": ["a", 5]}"#),
            "siblings/users/ada (application/json): `emails[1]`: invalid type: integer, expected a string at line \
             1 column 44",
        ),
        (
            content_of_type("application/json", r#"{"name": "ada"}"#),
            "siblings/users/ada (application/json): missing field `age` at line 1 column 15 (write \
             `#[serde(skip)]` before it if other programs keep it beside the value, as Java's client does with keys, \
             indexes and metadata; `#[serde(rename = \"…\")]` if it had another name; `#[serde(default)]` if it is new)",
        ),
        (
            content_of_type("application/json", *b"{\"name\": \"J\xf8rgen\"}"),
            "siblings/users/ada (application/json): the value is not in UTF-8, as JSON has to be",
        ),
        (
            content_of_type("text/plain", "ada"),
            "siblings/users/ada (text/plain): another program has written this, and not as application/json: read it \
             with objects(), or with a format that accepts its content type in `Format::reads`",
        ),
        (
            RpbContent { content_encoding: Some("gzip".into()), ..content_of_type("application/json", "?") },
            "siblings/users/ada (application/json): the value is encoded as gzip: read it with objects(), or with a \
             `Format` that implements `remove_content_encoding`",
        ),
        (RpbContent::new("?"), "siblings/users/ada: expected value at line 1 column 1"),
        (RpbContent::new(""), "siblings/users/ada: the value is empty, and no JSON: read it with objects()"),
    ] {
        let riak = connect().await;
        let users = riak.typed::<User>();
        put(&riak, content).await;
        assert_eq!(users.get("ada").await.unwrap_err().to_string(), expected);
        // A value that cannot be decoded is not overwritten.
        assert_eq!(users.update("ada", |user| user.age += 1).await.unwrap_err().to_string(), expected);
    }
}

/// The value has the stored form of Riak's data types.
#[tokio::test]
async fn the_error_for_a_data_type_names_the_right_method() {
    let riak = connect().await;
    put(&riak, content_of_type("application/riak_map", [69, 2])).await;
    assert_eq!(
        riak.typed::<User>().get("ada").await.unwrap_err().to_string(),
        "siblings/users/ada (application/riak_map): this is one of Riak's data types: read it with convergent()"
    );
}

#[tokio::test]
async fn an_update_keeps_indexes_and_metadata_of_other_programs() {
    let riak = connect().await;
    let pair = |key: &'static str, value: &'static str| RpbPair { value: Some(value.into()), ..RpbPair::new(key) };
    put(
        &riak,
        RpbContent {
            indexes: vec![pair("age_int", "36"), pair("city_bin", "London")],
            usermeta: vec![pair("source", "import")],
            links: vec![RpbLink { key: Some("bob".into()), ..RpbLink::default() }],
            ..content_of_type("application/json", r#"{"name": "ada", "age": 36, "emails": []}"#)
        },
    )
    .await;
    riak.typed::<User>().update("ada", |user| user.age += 1).await.unwrap();
    let content = stored_content(&riak, "siblings", "users", "ada").await;
    let mut indexes = pairs(&content.indexes);
    indexes.sort();
    assert_eq!(indexes, [("age_int".into(), "37".into()), ("city_bin".into(), "London".into())]);
    assert_eq!(pairs(&content.usermeta), [("source".into(), "import".into())]);
    assert_eq!(content.links[0].key.as_ref().unwrap(), "bob");
}

#[derive(Clone, Copy, Debug, PartialEq, RiakTerm)]
enum Source {
    Web,
    #[riak(rename = "phone-call")]
    Phone,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakTerm)]
struct OrderId(u64);

/// Has fields outside of the value, and fields that Riak sets.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "orders", bucket_type = "siblings")]
struct Order {
    #[serde(skip, default = "no_id")]
    #[riak(key)]
    id: OrderId,
    #[serde(rename = "CENTS")]
    cents: u64,
    #[serde(skip)]
    #[riak(index = "customer", meta)]
    customer: Option<String>,
    #[serde(skip, default = "Vec::new")]
    #[riak(meta = "X-Source")]
    sources: Vec<Source>,
    #[serde(skip)]
    #[riak(vclock)]
    clock: Option<VClock>,
    #[serde(skip)]
    #[riak(last_modified)]
    modified: Option<SystemTime>,
    #[serde(skip)]
    #[riak(vtag)]
    tag: Option<String>,
}

fn no_id() -> OrderId {
    OrderId(0)
}

#[tokio::test]
async fn fields_outside_of_the_value_round_trip() {
    let riak = connect().await;
    let orders = riak.typed::<Order>();
    let order = Order {
        id: OrderId(7),
        cents: 499,
        customer: Some("ada".into()),
        sources: vec![Source::Phone, Source::Web],
        clock: None,
        modified: None,
        tag: None,
    };
    orders.save(&order).await.unwrap();
    let content = stored_content(&riak, "siblings", "orders", "7").await;
    assert_eq!(content.value, r#"{"CENTS":499}"#);
    assert_eq!(pairs(&content.indexes), [("customer_bin".into(), "ada".into())]);
    let mut meta = pairs(&content.usermeta);
    meta.sort();
    assert_eq!(meta.len(), 3);
    assert_eq!(meta[..2], [("X-Source", "Web"), ("X-Source", "phone-call")].map(|(a, b)| (a.into(), b.into())));

    let found = orders.get(OrderId(7)).await.unwrap().unwrap();
    assert!(found.clock.is_some() && found.tag.is_some());
    assert!(found.modified.unwrap().elapsed().unwrap_or_default() < Duration::from_secs(600));
    let mut sources = found.sources.clone();
    sources.sort_by_key(|source| *source as u8);
    assert_eq!(sources, [Source::Web, Source::Phone]);
    assert_eq!((found.id.clone(), found.cents, found.customer.clone()), (order.id, 499, order.customer));

    // A write with the vclock of the read replaces the value.
    orders.save(&Order { cents: 500, customer: None, ..found }).await.unwrap();
    let content = stored_content(&riak, "siblings", "orders", "7").await;
    assert_eq!((content.value, content.indexes), (r#"{"CENTS":500}"#.into(), vec![]));
}

/// Riak stores metadata that was written through HTTP with the name of its header.
#[tokio::test]
async fn metadata_of_http_clients_is_read_and_keeps_its_name() {
    let riak = connect().await;
    let orders = riak.typed::<Order>();
    let pair = |key: &'static str, value: &'static str| RpbPair { value: Some(value.into()), ..RpbPair::new(key) };
    let usermeta = vec![pair("X-Riak-Meta-Customer", "ada"), pair("X-Riak-Meta-X-Source", "Web")];
    let content = RpbContent { usermeta, ..content_of_type("application/json", r#"{"CENTS":499}"#) };
    riak.objects().store_blindly(&orders.location(OrderId(7)), content).await.unwrap();
    assert_eq!(orders.get(OrderId(7)).await.unwrap().unwrap().sources, [Source::Web]);
    let change = |order: &mut Order| {
        order.customer = Some("bob".into());
        order.sources = vec![Source::Phone];
    };
    orders.update(OrderId(7), change).await.unwrap();
    let mut meta = pairs(&stored_content(&riak, "siblings", "orders", "7").await.usermeta);
    meta.sort();
    let expected = [("X-Riak-Meta-Customer", "bob"), ("X-Riak-Meta-X-Source", "phone-call")];
    assert_eq!(meta, expected.map(|(name, value)| (name.to_owned(), value.to_owned())));
}

/// A protobuf message, stored under a key that the message does not contain.
#[derive(Clone, Debug, PartialEq, RiakObject)]
#[riak(bucket = "links", format = protobuf)]
struct LinkOf(#[riak(key)] Blob, #[riak(value)] RpbLink, #[riak(index = "tag")] Option<Blob>);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "packed", format = msgpack)]
struct Packed<T> {
    #[riak(key)]
    id: u64,
    content: T,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "binary", format = cbor)]
struct Binary {
    #[riak(key)]
    id: [u8; 2],
    content: Blob,
}

async fn round_trip<T>(riak: &Riak, object: &T, key: &'static str) -> String
where
    T: RiakObject + PartialEq + std::fmt::Debug,
{
    let objects = riak.typed::<T>();
    objects.replace(object).await.unwrap();
    assert_eq!(objects.get(object.key()).await.unwrap().as_ref(), Some(object));
    stored_content(riak, "default", T::BUCKET, key).await.content_type.unwrap().to_string()
}

#[tokio::test]
async fn values_round_trip_in_each_format() {
    fn packed<T: Serialize + DeserializeOwned>(content: T) -> Packed<T> {
        Packed { id: u64::MAX, content }
    }
    let riak = connect().await;
    let link = RpbLink { bucket: Some("users".into()), ..RpbLink::default() };
    let link = LinkOf([0xff, 0].into(), link, Some("friend".into()));
    riak.typed::<LinkOf>().replace(&link).await.unwrap();
    assert_eq!(riak.typed::<LinkOf>().by_tag("friend").stream().all().await.unwrap(), [link]);
    let map = BTreeMap::from([("a".to_owned(), 1.5), ("b".to_owned(), -0.0)]);
    assert_eq!(round_trip(&riak, &packed(map), "18446744073709551615").await, "application/vnd.msgpack");
    let binary = Binary { id: *b"ab", content: [0xff, 0].into() };
    assert_eq!(round_trip(&riak, &binary, "ab").await, "application/cbor");

    // The field is named in these formats, too.
    riak.typed::<Packed<String>>().replace(&packed("text".to_owned())).await.unwrap();
    let error = riak.typed::<Packed<u32>>().get(u64::MAX).await.unwrap_err().to_string();
    assert!(error.contains("(application/vnd.msgpack): `content`: "), "{error}");
    let other = riak.typed::<Packed<u32>>().in_bucket("binary");
    let error = other.get(u64::MAX).await.unwrap();
    assert_eq!(error, None);
}

#[tokio::test]
async fn a_message_is_stored_as_protobufs_json() {
    #[derive(Debug, PartialEq, RiakObject)]
    #[riak(bucket = "json-links", format = proto_json)]
    struct JsonLink(#[riak(key)] String, #[riak(value)] RpbLink);

    let riak = connect().await;
    let link = JsonLink("ada".into(), RpbLink::default().with_bucket("users"));
    assert_eq!(round_trip(&riak, &link, "ada").await, "application/json");
    assert_eq!(stored_content(&riak, "default", "json-links", "ada").await.value, r#"{"bucket":"dXNlcnM="}"#);
}

#[test]
fn the_error_about_a_new_field_in_protobufs_json_says_what_to_do() {
    let error = <ProtoJson as Format<RpbLink>>::decode(&r#"{"weight":1}"#.into()).unwrap_err().to_string();
    assert!(error.contains(r#"no field "weight""#) && error.contains("add it to this program's message"), "{error}");
}

#[tokio::test]
async fn a_value_with_trailing_bytes_is_neither_read_nor_updated() {
    #[derive(Debug, RiakObject)]
    #[riak(bucket = "users", bucket_type = "siblings", format = cbor)]
    struct InCbor(#[riak(key)] String, #[riak(value)] u32);

    #[derive(Debug, RiakObject)]
    #[riak(bucket = "users", bucket_type = "siblings", format = msgpack)]
    struct InMessagePack(#[riak(key)] String, #[riak(value)] u32);

    async fn check<T: RiakObject<Key = String> + std::fmt::Debug>(content_type: &'static str) {
        let riak = connect().await;
        put(&riak, content_of_type(content_type, [1, 2, 3])).await;
        let objects = riak.typed::<T>();
        for error in [objects.get("ada").await.unwrap_err(), objects.update("ada", |_| ()).await.unwrap_err()] {
            assert!(error.to_string().contains("trailing bytes: the type reads only 1 of 3 bytes"), "{error}");
        }
        assert_eq!(stored_content(&riak, "siblings", "users", "ada").await.value.as_slice(), [1, 2, 3]);
    }

    check::<InCbor>("application/cbor").await;
    check::<InMessagePack>("application/vnd.msgpack").await;
}

#[test]
fn any_byte_after_a_value_is_an_error() {
    fn check<F: Format<(u8, u8)>>(pair: &[u8]) {
        assert_eq!(F::decode(&Blob::copy_from_slice(pair)).unwrap(), (1, 2));
        for byte in 0..=u8::MAX {
            let error = F::decode(&[pair, &[byte]].concat().into()).unwrap_err().to_string();
            assert!(error.contains("trailing bytes"), "{byte}: {error}");
        }
    }

    check::<MessagePack>(&[0x92, 1, 2]);
    check::<Cbor>(&[0x82, 1, 2]);
    // An array of indefinite length.
    check::<Cbor>(&[0x9f, 1, 2, 0xff]);
}

#[tokio::test]
async fn an_update_that_would_truncate_a_field_changes_nothing() {
    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "users", bucket_type = "siblings", format = cbor)]
    struct Login<T> {
        #[riak(key)]
        name: String,
        at: T,
    }

    let riak = connect().await;
    let at = time::OffsetDateTime::UNIX_EPOCH.to_offset(time::UtcOffset::from_hms(2, 0, 0).unwrap());
    riak.typed::<Login<time::OffsetDateTime>>().replace(&Login { name: "ada".into(), at }).await.unwrap();
    let before = stored_content(&riak, "siblings", "users", "ada").await;
    let error = riak.typed::<Login<time::PrimitiveDateTime>>().update("ada", |_| ()).await.unwrap_err().to_string();
    assert!(error.contains("`at`: the array or map has more elements than the type"), "{error}");
    assert_eq!(stored_content(&riak, "siblings", "users", "ada").await, before);
}

#[tokio::test]
async fn an_update_keeps_the_fields_after_an_ignored_error() {
    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "users", bucket_type = "siblings", format = msgpack)]
    struct Address {
        #[riak(key)]
        #[serde(skip)]
        name: String,
        #[serde(deserialize_with = "lenient")]
        zip: Option<u32>,
        note: Option<String>,
    }

    #[expect(clippy::unnecessary_wraps, reason = "serde needs this signature")]
    fn lenient<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<u32>, D::Error> {
        Ok(u32::deserialize(deserializer).ok())
    }

    let riak = connect().await;
    put(&riak, content_of_type("application/vnd.msgpack", *b"\x82\xa3zip\xa3n/a\xa4note\xa4keep")).await;
    riak.typed::<Address>().update("ada", |it| it.note = it.note.take().map(|note| note + "!")).await.unwrap();
    let stored = stored_content(&riak, "siblings", "users", "ada").await.value;
    assert_eq!(stored.as_slice(), b"\x82\xa3zip\xa3n/a\xa4note\xa5keep!");
}

/// Follows the errors for a struct that derives both `RiakMessage` and `RiakObject`.
#[tokio::test]
async fn a_derived_message_is_stored_in_a_member_of_an_object() {
    #[derive(Clone, Default, riak_runtime::RiakMessage)]
    struct BirdMessage {
        #[riak(tag = 1)]
        ring: String,
    }

    #[derive(Clone, Default, RiakObject)]
    #[riak(bucket = "birds", format = protobuf, merge = newest)]
    struct Bird {
        #[riak(key)]
        ring: String,
        #[riak(value)]
        message: BirdMessage,
    }

    let riak = connect().await;
    let birds = riak.typed::<Bird>();
    birds.create(&Bird { ring: "A7".into(), message: BirdMessage { ring: "A7".into() } }).await.unwrap();
    let bird = birds.get("A7").await.unwrap().unwrap();
    assert_eq!([bird.ring, bird.message.ring], ["A7", "A7"]);
    assert_eq!(riak.kv().get(birds.location("A7").get()).await.unwrap().content[0].value, "\x0a\x02A7");
}

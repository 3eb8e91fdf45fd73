//! Tests code that is generated with the setting `only`, and calls whose requests or responses borrow.
//!
//! With `RIAK_ADDR=host:port`, the calls go to a real node.

use std::time::{SystemTime, UNIX_EPOCH};

use messages::google::protobuf::{any::Any, timestamp::Timestamp};
use messages::json::{CARD, Login};
use messages::nesting::Tree;
use riak::MessageCode;
use riak::riak::RpbPair;
use riak::riak_kv::rpb_index_req::IndexQueryType;
use riak::riak_kv::{RpbContent, RpbGetReq, RpbGetResp, RpbIndexReq, RpbListKeysReq, RpbListKeysResp, RpbPutReq};
use riak::riak_services::RiakKv;
use riak_runtime::client::{CallExt, Connection, stream};
use riak_runtime::text::ProtoText;
use riak_runtime::well_known::AnyExt;
use riak_runtime::{Answer, DecodeErrorKind, Frame, Framed, RiakMessage};
use riak_testkit::Node;

#[allow(unreachable_pub, clippy::pedantic, reason = "usually the root module of a crate")]
mod riak {
    include!(concat!(env!("OUT_DIR"), "/selected/mod.rs"));
}

#[allow(unreachable_pub, clippy::pedantic, reason = "usually the root module of a crate")]
mod messages {
    include!(concat!(env!("OUT_DIR"), "/selected_messages/mod.rs"));
}

/// Connects to a node, and stores the key `ada` in a new bucket, whose name this returns.
async fn store_ada(test: &str) -> (Node, Connection, String) {
    let node = Node::start().await.unwrap();
    let address = std::env::var("RIAK_ADDR").unwrap_or_else(|_| node.addr().to_string());
    let connection = Connection::connect(address).await.unwrap();
    let bucket = format!("{test}-{}", SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_nanos());
    let content = RpbContent::new("Ada Lovelace, who wrote the first program");
    let content = content.with_indexes([RpbPair::new("age_int").with_value("36")]);
    RiakKv::new(&connection).put(RpbPutReq::new(bucket.as_str(), content).with_key("ada")).await.unwrap();
    (node, connection, bucket)
}

#[tokio::test]
async fn a_selected_client_puts_gets_and_queries() {
    let (_node, connection, bucket) = store_ada("selected").await;
    let kv = RiakKv::new(connection);
    assert!(kv.get(RpbGetReq::new(bucket.as_str(), "ada")).await.unwrap().content[0].value.starts_with(b"Ada"));
    let query = RpbIndexReq::new(bucket.as_str(), "age_int", IndexQueryType::Eq).with_key("36");
    assert_eq!(kv.index(query).await.unwrap().keys, ["ada"]);
    assert_eq!(MessageCode::ALL.map(u8::from), [0, 9, 10, 11, 12, 17, 18, 25, 26, 42]);
}

#[test]
fn selected_messages_have_their_extensions_and_the_named_types_in_an_any() {
    let mut login =
        Login { details: Some(Any::pack(&Timestamp { seconds: 7, ..Timestamp::default() })), ..Login::default() };
    CARD.set(&mut login, Some(1));
    let text = ProtoText(Tree { any: Some(Any::pack(&login)), ..Tree::default() }).to_string();
    assert!(text.contains("seconds: 7") && text.contains("[json.card]: 1"), "{text}");
}

#[tokio::test]
async fn responses_can_borrow_from_their_frames() {
    let (_node, connection, bucket) = store_ada("borrowed").await;
    let request = RpbGetReq::new(bucket.as_str(), "ada");
    let framed = connection.call_borrowed(&request).await.unwrap();
    let value = framed.get().content[0].value;
    assert!(value.starts_with(b"Ada") && framed.body().as_ptr_range().contains(&value.as_ptr()));
    assert_eq!(framed.owned(), connection.call(&request).await.unwrap());

    let responses =
        stream::<_, _, Framed<RpbListKeysResp>>(&connection, RpbListKeysReq::new(bucket.as_str())).await.unwrap();
    let responses = responses.all().await.unwrap();
    assert_eq!(responses.iter().flat_map(|it| &it.get().keys).collect::<Vec<_>>(), [b"ada"]);

    let other_code = Framed::<RpbGetResp>::from_frame(&Frame { code: 12, body: framed.body().clone() });
    assert_eq!(*other_code.unwrap_err().kind(), DecodeErrorKind::UnexpectedCode { code: 12 });
}

#[derive(Default, RiakMessage)]
#[riak(code = 9, response = RpbGetResp, served_by = "kv", retry = "read_only")]
struct BorrowedGet<'a> {
    #[riak(tag = 1)]
    bucket: &'a str,
    #[riak(tag = 2)]
    key: &'a str,
}

#[tokio::test]
async fn a_derived_request_can_borrow_without_an_owned_form() {
    let (_node, connection, bucket) = store_ada("derived").await;
    let response = connection.call(BorrowedGet { bucket: &bucket, key: "ada" }).await.unwrap();
    assert!(response.content[0].value.starts_with(b"Ada"));
}

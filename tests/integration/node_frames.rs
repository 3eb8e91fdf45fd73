//! Frames that no well-behaved client sends.
//!
//! `command::replay` compares the node with recorded exchanges. These tests cover cases that no recording has.

use riak_client::riak::{RpbErrorResp, RpbGetBucketResp, RpbPair};
use riak_client::riak_kv::{RpbContent, RpbIndexResp, RpbPutReq};
use riak_runtime::{Frame, Message};
use riak_testkit::Node;

use crate::replay::peer::Peer;

/// Sends a frame, and returns the text of the error that the node responds with.
async fn error_text(peer: &mut Peer, code: u8, body: &[u8]) -> String {
    let response = peer.request(&Frame { code, body: body.into() }).await.expect("a response");
    assert_eq!(response.code, 0, "code {code}");
    let error: RpbErrorResp = response.decode().unwrap();
    assert_eq!(error.errcode, 0);
    error.errmsg.to_string_lossy().into_owned()
}

#[tokio::test]
async fn requests_that_crash_a_node_get_an_error_and_close_the_connection() {
    let node = Node::start().await.unwrap();
    for (code, body, what) in [
        (1, &b"\x08\x01"[..], "a body on a request that has none"),
        (206, b"\x0a\x01q", "a body on a request that must have none"),
        (9, b"", "no body on a request with fields"),
        (13, b"", "no body on a request with fields"),
        (17, b"", "no body on a request with fields"),
        (11, b"\x0a\x01b", "a put without content"),
        (9, b"\x0a\x05b", "a field that ends behind the body"),
        (10, b"", "a response"),
        (222, b"", "a response"),
        (25, b"\x0a\x01b\x12\x05x_int\x18\x00\x22\x01y", "a term that is no number"),
        (25, b"\x0a\x01b\x12\x05x_foo\x18\x00\x22\x01y", "an index without a kind"),
        (40, b"\x0a\x01b\x12\x01a\x32\x01!", "a continuation that is none"),
    ] {
        let mut peer = Peer::connect(node.addr()).await;
        let text = error_text(&mut peer, code, body).await;
        assert!(text.starts_with("Error processing incoming message: "), "{what}: {text}");
        peer.expect_closed(what).await;
    }
}

#[tokio::test]
async fn an_index_query_without_a_type_is_a_range_query() {
    let node = Node::start().await.unwrap();
    let index = RpbPair { value: Some("7".into()), ..RpbPair::new("x_int") };
    let content = RpbContent { indexes: vec![index], ..RpbContent::new("v") };
    node.store().put(&RpbPutReq { key: Some("k".into()), ..RpbPutReq::new("b", content) }).unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    let query = Frame { code: 25, body: b"\x0a\x01b\x12\x05x_int\x2a\x015\x32\x019"[..].into() };
    let response: RpbIndexResp = peer.request(&query).await.expect("a response").decode().unwrap();
    assert_eq!(response.keys, ["k"]);
}

#[tokio::test]
async fn an_object_that_is_too_large_leaves_the_connection_open() {
    let node = Node::start().await.unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    let put = RpbPutReq::new("b", RpbContent::new(vec![b'v'; 70_000_000]));
    let text = error_text(&mut peer, 11, &put.encode_to_vec()).await;
    assert!(text.starts_with("{too_large,70000"), "{text}");
    peer.expect_idle("after it").await;
}

#[tokio::test]
async fn unknown_codes_leave_the_connection_open() {
    let node = Node::start().await.unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    for code in [27, 54, 70, 90, 104, 128, 199, 200, 210, 253] {
        assert_eq!(error_text(&mut peer, code, b"").await.split(':').next(), Some("Unknown message code"), "{code}");
    }
    assert_eq!(error_text(&mut peer, 255, b"").await, "Security not enabled; STARTTLS not allowed.");
    peer.expect_idle("after all").await;
}

#[tokio::test]
async fn requests_without_names_find_nothing() {
    let node = Node::start().await.unwrap();
    let put = RpbPutReq { key: Some("k".into()), ..RpbPutReq::new("b", RpbContent::new("v")) };
    node.store().put(&put).unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    for (code, body, response) in [(9, &b"\x0a\x01b"[..], 10), (9, b"\x12\x01k", 10), (13, b"\x0a\x01b", 14)] {
        assert_eq!(
            peer.request(&Frame { code, body: body.into() }).await,
            Some(Frame { code: response, body: "".into() })
        );
    }
    assert_eq!(node.store().len(), 1);
}

/// Some encoders omit empty fields, so that the value is missing.
#[tokio::test]
async fn a_put_without_a_value_stores_an_empty_value() {
    let node = Node::start().await.unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    for (content, kind) in [(&b"\x22\x00"[..], None), (b"\x22\x03\x12\x01t", Some("t".into()))] {
        let body = [b"\x0a\x01b\x12\x01k", content].concat().into();
        assert_eq!(peer.request(&Frame { code: 11, body }).await, Some(Frame { code: 12, body: "".into() }));
        let stored = node.store().object("default", "b", "k").unwrap().siblings.remove(0);
        assert_eq!((&*stored.value, stored.content_type), (&b""[..], kind));
    }
}

#[tokio::test]
async fn bucket_types_are_checked_in_every_request() {
    let node = Node::start().await.unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    for (code, body, text) in [
        (9, &b"\x0a\x01b\x12\x01k\x6a\x00"[..], "Type cannot be zero-length"),
        (11, b"\x0a\x01b\x12\x01k\x22\x03\x0a\x01v\x82\x01\x01x", "no_type"),
        // For deletes and queries, an empty type is one that does not exist.
        (13, b"\x0a\x01b\x12\x01k\x6a\x00", "no_type"),
        (15, b"\x1a\x01x", "No bucket-type named 'x'"),
        (15, b"\x10\x01\x1a\x01x", "No bucket-type named 'x'"),
        (17, b"\x0a\x01b\x1a\x01x", "No bucket-type named 'x'"),
        (17, b"\x0a\x01b\x1a\x00", "No bucket-type named ''"),
        (19, b"\x0a\x01b\x12\x01x", "No bucket-type named 'x'"),
        (19, b"\x0a\x01b\x12\x00", "No bucket-type named ''"),
        (21, b"\x0a\x01b\x12\x00\x1a\x01x", "No bucket-type named 'x'"),
        (31, b"\x0a\x01x", "Invalid bucket type: <<\"x\">>"),
        (31, b"\x0a\x00", "Invalid bucket type: <<>>"),
        (32, b"\x0a\x01x\x12\x00", "Invalid bucket properties: not_active"),
        (32, b"\x0a\x07default\x12\x00", "Invalid bucket properties: no_default_update"),
        (33, b"\x0a\x00\x12\x01k", "Bucket cannot be zero-length"),
        (33, b"\x0a\x01b\x12\x00", "Key cannot be zero-length"),
        (33, b"\x0a\x01b\x12\x01k\x1a\x00", "Type cannot be zero-length"),
        (25, b"\x0a\x01b\x12\x04$key\x18\x01\x2a\x01a", "Invalid range query: <<\"a\">> -> undefined"),
    ] {
        assert_eq!(error_text(&mut peer, code, body).await, text, "{code}");
    }
    peer.expect_idle("after all").await;
}

/// Requests for properties do not check names: an empty name is a valid bucket name, and resetting a bucket of an
/// unknown type has no effect.
#[tokio::test]
async fn properties_can_be_set_for_any_name() {
    let node = Node::start().await.unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    for (code, body, response, n_val) in
        [(21, &b"\x0a\x00\x12\x02\x08\x05"[..], 22, 5), (29, b"\x0a\x01b\x12\x01x", 30, 5), (29, b"\x0a\x00", 30, 3)]
    {
        assert_eq!(
            peer.request(&Frame { code, body: body.into() }).await,
            Some(Frame { code: response, body: "".into() })
        );
        let nameless = Frame { code: 19, body: b"\x0a\x00"[..].into() };
        let response: RpbGetBucketResp = peer.request(&nameless).await.unwrap().decode().unwrap();
        assert_eq!(response.props.n_val, Some(n_val));
    }
}

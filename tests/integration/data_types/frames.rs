//! Requests for data types with missing fields, sent as raw frames. The connection closes only if a request crashes its
//! process in Riak.

use riak_client::riak::RpbErrorResp;
use riak_client::riak_dt::DtFetchResp;
use riak_runtime::Frame;

use super::requests::*;
use crate::replay::peer::Peer;

async fn send(peer: &mut Peer, code: u8, body: &[u8]) -> Frame {
    peer.request(&Frame { code, body: body.into() }).await.unwrap()
}

fn error_message(response: &Frame) -> String {
    assert_eq!(response.code, 0, "{response:?}");
    response.decode::<RpbErrorResp>().unwrap().errmsg.to_string_lossy().into_owned()
}

/// Encodes the fields for bucket `b`, key `k`, and the type.
fn object_name(kind: &str) -> Vec<u8> {
    let length = u8::try_from(kind.len()).unwrap();
    [&b"\x0a\x01b\x12\x01k\x1a"[..], &[length], kind.as_bytes()].concat()
}

#[tokio::test]
async fn requests_with_missing_fields_find_nothing_or_crash() {
    let node = builder().start().await.unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    // The response to a read without a bucket or a key is `not found`.
    for body in [&b"\x1a\x04sets"[..], b"\x0a\x01b\x1a\x04sets", b"\x12\x01k\x1a\x04sets"] {
        let found: DtFetchResp = send(&mut peer, 80, body).await.decode().unwrap();
        assert_eq!((found.value, found.context), (None, None));
    }
    assert_eq!(send(&mut peer, 52, b"\x0a\x01b").await, Frame { code: 53, body: "".into() });
    // An error about the bucket type takes precedence over one about the operation.
    let unknown = [object_name("nope"), b"\x2a\x00".to_vec()].concat();
    for body in [object_name("nope"), unknown] {
        assert_eq!(error_message(&send(&mut peer, 82, &body).await), "Error no bucket type `<<\"nope\">>`");
    }
    peer.expect_idle("after all").await;
    let nameless = [object_name("maps"), b"\x2a\x06\x1a\x04\x0a\x02\x10\x01".to_vec()].concat();
    let (without_operation, empty) = (object_name("sets"), [object_name("sets"), b"\x2a\x00".to_vec()].concat());
    for (code, body) in [
        (80, &b"\x0a\x01b\x12\x01k"[..]),
        (82, b"\x0a\x01b\x12\x01k\x2a\x04\x0a\x02\x08\x01"),
        (82, b"\x12\x01k\x1a\x08counters\x2a\x04\x0a\x02\x08\x01"),
        (82, &without_operation),
        (82, &empty),
        (82, &nameless),
        (81, b""),
        (83, b""),
        (51, b""),
        (50, b""),
        (52, b""),
        (80, b""),
        (82, b""),
        (82, b"\x0a\x05b"),
    ] {
        let mut peer = Peer::connect(node.addr()).await;
        let text = error_message(&send(&mut peer, code, body).await);
        assert!(text.starts_with("Error processing incoming message: "), "{code} {body:?}: {text}");
        peer.expect_closed("after a crash").await;
    }
    assert!(node.store().is_empty());
}

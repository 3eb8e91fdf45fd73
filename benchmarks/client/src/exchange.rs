//! The measured exchanges: a get of a small object, or gets and puts of many larger objects at a real node.
//!
//! All values of a measurement have the same length, so that each contender can check its responses.

use std::sync::LazyLock;

use riak_client::riak::RpbGetServerInfoResp;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbGetResp};
use riak_runtime::{Message, WriteBuffer};

pub(crate) const BUCKET: &str = "users";
pub(crate) const KEY: &str = "alice-000042";

/// The key for which the server `unequal` takes long.
pub(crate) const SLOW_KEY: &str = "alice-slow";

/// The length of the object's value in bytes.
pub(crate) const VALUE_LEN: usize = 64;

/// The length of the value of each of the [`KEYS`], in bytes.
pub(crate) const LARGE_VALUE_LEN: usize = 1000;

/// The keys of the objects at a real node. There are many keys, so that all partitions of the node have work.
pub(crate) static KEYS: LazyLock<Vec<String>> =
    LazyLock::new(|| (0..1000).map(|number| format!("customer-{number:06}")).collect());

/// Returns the value of each object at a real node.
pub(crate) fn value() -> &'static [u8] {
    &[b'v'; LARGE_VALUE_LEN]
}

/// The codes of a get and of its response.
pub(crate) const GET_CODES: (u8, u8) = (9, 10);

/// The codes of a ping and of its response, which have no bodies.
pub(crate) const PING_CODES: (u8, u8) = (1, 2);

/// The codes of a request for the server's version and of its response.
pub(crate) const INFO_CODES: (u8, u8) = (7, 8);

/// Returns the frame of the request.
pub(crate) fn request() -> Vec<u8> {
    frame(GET_CODES.0, &RpbGetReq::new(BUCKET, KEY))
}

/// Returns the object as it is stored.
pub(crate) fn content() -> RpbContent {
    RpbContent::new(vec![b'v'; VALUE_LEN])
}

/// Returns the frame of the response, with the metadata that a node adds.
pub(crate) fn response() -> Vec<u8> {
    let mut content = content();
    content.vtag = Some("4zUAVHsPbsFoTeLDk7yUTF".into());
    content.last_mod = Some(1_700_000_000);
    content.last_mod_usecs = Some(123_456);
    let response = RpbGetResp { content: vec![content], vclock: Some(vec![0x6b; 36].into()), ..RpbGetResp::default() };
    frame(GET_CODES.1, &response)
}

/// Returns the frame of a server's version.
pub(crate) fn info() -> Vec<u8> {
    let info = RpbGetServerInfoResp {
        node: Some("riak@127.0.0.1".into()),
        server_version: Some("3.2.3".into()),
        ..RpbGetServerInfoResp::default()
    };
    frame(INFO_CODES.1, &info)
}

/// Returns the frame of a message.
pub(crate) fn frame(code: u8, message: &impl Message) -> Vec<u8> {
    let mut buffer = WriteBuffer::new();
    buffer.push(code, message).expect("a small message");
    buffer.to_vec()
}

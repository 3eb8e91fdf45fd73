//! Calls the in-memory node with code that is generated from the declarations of `OpenRiak` 3.4.1.

use generated::riak::{RpbBucketProps, RpbGetBucketReq, RpbSetBucketReq, rpb_bucket_props};
use generated::riak_kv::{RpbContent, RpbGetReq, RpbPutReq, rpb_put_req};
use generated::riak_services::{RiakBucket, RiakKv};
use riak_runtime::Message;
use riak_runtime::client::Connection;
use riak_testkit::Node;

#[deny(warnings)]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/openriak/mod.rs"));
}

#[tokio::test]
async fn a_put_with_sync_on_write_is_stored() {
    let node = Node::start().await.unwrap();
    let kv = RiakKv::new(Connection::connect(node.addr()).await.unwrap());
    let put = RpbPutReq::new("b", RpbContent::new("v")).with_key("k").with_sync_on_write(rpb_put_req::SyncOnWrite::All);
    assert!(put.encode_to_vec().ends_with(&[0x90, 0x01, 2]));
    kv.put(put).await.unwrap();
    assert_eq!(kv.get(RpbGetReq::new("b", "k")).await.unwrap().content[0].value, "v");
}

#[tokio::test]
async fn the_field_backend_and_the_value_backend_are_both_set() {
    let node = Node::start().await.unwrap();
    let buckets = RiakBucket::new(Connection::connect(node.addr()).await.unwrap());
    for sync in [rpb_bucket_props::SyncOnWrite::All, rpb_bucket_props::SyncOnWrite::Backend] {
        let props = RpbBucketProps::default().with_backend("archive").with_sync_on_write(sync);
        buckets.set_props(RpbSetBucketReq::new("b", props)).await.unwrap();
        let found = buckets.get_props(RpbGetBucketReq::new("b")).await.unwrap().props;
        assert_eq!((found.backend, found.sync_on_write), (Some("archive".into()), Some(sync)));
    }
}

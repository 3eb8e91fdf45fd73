//! Tests of objects that a program has erased with `erase` of `riak-client`.

use riak_client::riak_kv::RpbContent;
use riak_client::{Location, Riak};

use crate::copies::objects_by_key;
use crate::{node, riak, riak_with_input};

#[tokio::test(flavor = "multi_thread")]
async fn an_erased_object_is_not_printed_and_stays_erased_in_a_copy() {
    let (node, copy) = (node().await, crate::node().await);
    let client = Riak::connect(node.addr()).await.unwrap();
    let marker = RpbContent::new("").with_content_type("application/x-riak-erased");
    for (key, content) in [("ada", marker.clone()), ("bob", marker), ("bob", RpbContent::new("late"))] {
        client.objects().store_blindly(&Location::new("users", key).of_type("accounts"), content).await.unwrap();
    }
    let export = ["export", "-t", "accounts", "users"];
    let exported = riak(&node, &export);
    riak_with_input(&copy, &["import"], &exported.stdout).text();
    assert_eq!(objects_by_key(riak(&copy, &export).text()), objects_by_key(exported.text()));
    let not_found = riak(&copy, &["get", "-t", "accounts", "users", "carol"]).code;
    for key in ["ada", "bob"] {
        riak(&copy, &["get", "-t", "accounts", "users", key]).assert_fails(not_found, "the object is erased");
    }
}

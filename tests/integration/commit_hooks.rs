//! Commit hooks in the properties of a bucket or bucket type, which Riak ignores without their flag.

use riak_client::riak::{
    RpbBucketProps, RpbCommitHook, RpbGetBucketReq, RpbGetBucketTypeReq, RpbModFun, RpbSetBucketReq,
    RpbSetBucketTypeReq,
};
use riak_testkit::Node;

use crate::{connect, start_and_connect};

fn hook(function: &'static str) -> RpbCommitHook {
    RpbCommitHook::default().with_modfun(RpbModFun::new("checks", function))
}

#[tokio::test]
async fn a_hook_is_stored_without_its_flag_and_leaves_the_other_list() {
    let riak = connect().await;
    let before = RpbBucketProps::default().with_precommit([hook("validate")]);
    let after = RpbBucketProps::default().with_postcommit([hook("notify")]);
    for props in [before, after] {
        riak.buckets().set_props(RpbSetBucketReq::new("hooked", props)).await.unwrap();
    }
    let props = riak.buckets().get_props(RpbGetBucketReq::new("hooked")).await.unwrap().props;
    assert_eq!((props.precommit, props.postcommit), (vec![hook("validate")], vec![hook("notify")]));
}

#[tokio::test]
async fn the_hook_of_a_bucket_type_is_stored_without_its_flag() {
    let (_node, riak) = start_and_connect(Node::builder().bucket_type("hooked", &RpbBucketProps::default())).await;
    let props = RpbBucketProps::default().with_precommit([hook("validate")]);
    riak.buckets().set_type_props(RpbSetBucketTypeReq::new("hooked", props)).await.unwrap();
    let props = riak.buckets().get_type_props(RpbGetBucketTypeReq::new("hooked")).await.unwrap().props;
    assert_eq!(props.precommit, [hook("validate")]);
}

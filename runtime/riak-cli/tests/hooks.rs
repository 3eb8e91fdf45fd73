//! No command removes or leaves out the hooks of a bucket without saying so.

use riak_client::MessageCode;
use riak_testkit::Node;
use serde_json::json;

use crate::{node, riak, riak_with_input};

/// Sets `precommit` or `postcommit` of the bucket `users` to the function of that name in each module.
fn set_hooks(node: &Node, bucket_type: &str, list: &str, modules: &[&str]) {
    let hooks: Vec<_> = modules.iter().map(|module| json!({"modfun": {"module": module, "function": list}})).collect();
    let request = json!({"type": bucket_type, "bucket": "users", "props": {format!("has_{list}"): true, list: hooks}});
    riak(node, &["call", "RpbSetBucketReq", &request.to_string()]).text();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flag_is_refused_only_if_it_would_remove_hooks() {
    let node = node().await;
    for (bucket_type, list, other) in [("default", "precommit", "postcommit"), ("accounts", "postcommit", "precommit")]
    {
        let props = |args: &[&str]| riak(&node, &[&["props", "-t", bucket_type, "users"], args].concat());
        set_hooks(&node, bucket_type, list, &["checks"]);
        let before = props(&[]);
        let flag = format!("has_{list}=true");
        let refused = props(&["r=one", &flag]);
        refused.assert_fails(2, &format!("{flag} would remove the bucket's {list} hooks"));
        props(&[&format!("has_{other}=true")]).text();
        assert_eq!(props(&[]).text(), before.text());

        let (_, rest) = refused.stderr.split_once("call RpbSetBucketReq '").unwrap();
        riak(&node, &["call", "RpbSetBucketReq", rest.split_once('\'').unwrap().0]).text();
        assert!(!props(&[]).text().contains("checks"));
        props(&[&flag]).text();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flag_is_refused_if_the_hooks_cannot_be_read() {
    let node = node().await;
    set_hooks(&node, "default", "precommit", &["checks"]);
    let refusal = "Permission denied: User 'ada' does not have 'riak_core.get_bucket' on default/users";
    node.fail_next(MessageCode::RpbGetBucketReq, refusal, 1);
    let refused = riak(&node, &["props", "users", "has_precommit=true"]);
    refused.assert_fails(1, "has_precommit=true may remove");
    refused.assert_fails(1, "riak_core.get_bucket");
    assert!(riak(&node, &["props", "users"]).text().contains("checks"));
}

/// A real node with real-time replication reports these hooks before and after the command.
#[tokio::test(flavor = "multi_thread")]
async fn the_hooks_that_replication_adds_do_not_count() {
    let node = node().await;
    for (bucket_type, modules, code) in [
        ("default", ["riak_repl_leader", "riak_repl2_rt"], 0),
        ("default", ["checks", "riak_repl2_rt"], 2),
        ("accounts", ["riak_repl_leader", "riak_repl2_rt"], 2),
    ] {
        set_hooks(&node, bucket_type, "postcommit", &modules);
        assert_eq!(riak(&node, &["props", "-t", bucket_type, "users", "has_postcommit=true"]).code, code);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_refusal_of_a_hook_or_function_names_call() {
    let node = node().await;
    for name in ["precommit", "postcommit", "chash_keyfun", "linkfun"] {
        riak(&node, &["props", "users", &format!("{name}=[]")]).assert_fails(2, "`riak-cli call RpbSetBucketReq`");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_command_for_a_missing_bucket_type_says_what_it_lacks() {
    let line = br#"{"type":"new","bucket":"b","key":"k","values":[{"value":"v"}]}"#;
    let refused = riak_with_input(&node().await, &["import"], line);
    for text in [
        "lacks the type's hooks and chash_keyfun",
        "node_confirms, sync_on_write and small_vclock",
        "before the import",
        "bucket-type status",
    ] {
        refused.assert_fails(1, text);
    }
    refused.assert_fails(1, "a later change of chash_keyfun or backend hides objects");
    refused.assert_fails(1, r#"{backend, <<"NAME">>}"#);
}

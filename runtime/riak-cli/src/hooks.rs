//! Keeps `riak-cli props` from removing the hooks of a bucket.
//!
//! `props` prints `has_precommit=true` and `has_postcommit=true` for every bucket. In a request, such a flag replaces the
//! bucket's hooks with the request's list, which is always empty in `props`.

use riak_client::Riak;
use riak_client::riak::{RpbBucketProps, RpbCommitHook, RpbGetBucketReq, RpbModFun};
use riak_dynamic::quote::excerpt;
use serde_json::json;

use crate::cluster::ClusterArgs;
use crate::failure::Failure;
use crate::text::{Text, shell_word};

/// Checks that setting `new` removes no hooks of the bucket that `get` names.
pub(crate) async fn check_hooks_are_kept(
    cluster: &ClusterArgs,
    riak: &Riak,
    get: &RpbGetBucketReq,
    new: &RpbBucketProps,
) -> Result<(), Failure> {
    for (list, flag) in [("precommit", new.has_precommit), ("postcommit", new.has_postcommit)] {
        if flag != Some(true) {
            continue;
        }
        let advice = || {
            format!(
                "leave it out, or remove the hooks with `{} call RpbSetBucketReq {}`",
                cluster.command_prefix(),
                excerpt(&shell_word(&removal_request(get, list)))
            )
        };
        let old = riak.buckets().get_props(get).await.map_err(|error| {
            Failure::Failed(format!(
                "has_{list}=true may remove the bucket's {list} hooks, which cannot be read ({error}): {}",
                advice()
            ))
        })?;
        let hooks = if list == "precommit" { old.props.precommit } else { old.props.postcommit };
        if hooks.iter().any(|hook| !is_added_by_replication(get, hook)) {
            return Err(Failure::Usage(format!(
                "has_{list}=true would remove the bucket's {list} hooks: {}",
                advice()
            )));
        }
    }
    Ok(())
}

/// Real-time replication adds its hooks to the buckets of the default type, whatever list a request has set.
fn is_added_by_replication(get: &RpbGetBucketReq, hook: &RpbCommitHook) -> bool {
    let is_of_module = |module| hook.modfun == Some(RpbModFun::new(module, "postcommit"));
    get.r#type.as_ref().is_none_or(|name| **name == *b"default")
        && (is_of_module("riak_repl_leader") || is_of_module("riak_repl2_rt"))
}

/// Returns the JSON with which `call` empties a list of hooks.
fn removal_request(get: &RpbGetBucketReq, list: &str) -> String {
    let mut request = json!({ "bucket": Text(get.bucket.clone()), "props": { format!("has_{list}"): true, list: [] } });
    if let Some(name) = &get.r#type {
        request["type"] = json!(Text(name.clone()));
    }
    request.to_string()
}

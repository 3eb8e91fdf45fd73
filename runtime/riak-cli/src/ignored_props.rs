//! The error of `riak-cli props` for properties that Riak has ignored, with the commands that set them.

use std::fmt::Write;

use percent_encoding::{NON_ALPHANUMERIC, percent_encode};
use riak_client::Blob;
use riak_client::riak::RpbGetBucketReq;
use serde_json::{Map, Value as Json, json};

use crate::bucket_type::assignment;
use crate::cluster::ClusterArgs;
use crate::text::{Text, shell_word, to_line};

/// Properties that older releases refuse for bucket types as well, each with its first release.
const NEWER_PROPS: [(&str, &str); 3] =
    [("hll_precision", "Riak 2.2.0"), ("node_confirms", "Riak 2.2.5"), ("sync_on_write", "Riak 3.0.8")];

/// Explains the stack trace with which Riak refuses an unknown property.
const BADARG_HINT: &str = "If that fails with `badarg`, your release lacks the property.";

/// Returns the text of the error for the bucket that `get` names.
pub(crate) fn message(cluster: &ClusterArgs, get: &RpbGetBucketReq, mut ignored: Map<String, Json>) -> String {
    let assignments: Vec<String> = ignored.iter().map(|(name, value)| assignment(name, value)).collect();
    let mut summary = format!("Riak has ignored {}", assignments.join(", "));
    for (name, release) in NEWER_PROPS {
        if ignored.contains_key(name) {
            write!(summary, "; {name} exists since {release}").expect("a string takes any text");
        }
    }
    // These flags exist only in protocol buffers, so no other command sets them.
    ignored.retain(|name, _| !matches!(name.as_str(), "has_precommit" | "has_postcommit"));
    if ignored.is_empty() {
        return format!("{summary}: leave it out");
    }
    // In JSON, Riak refuses the upper-case names of the schema's enum.
    if let Some(Json::String(value)) = ignored.get_mut("sync_on_write") {
        value.make_ascii_lowercase();
    }
    let props = json!({ "props": ignored }).to_string();
    let advice = match get.r#type.as_ref().filter(|name| **name != "default") {
        Some(bucket_type) => advice_for_type(cluster, bucket_type, &get.bucket, &props),
        None => advice_for_default_type(&get.bucket, &props),
    };
    format!("{summary}.\n{advice}")
}

/// The update of the type is not enough, because even an ignored change copies the type's properties to the bucket.
fn advice_for_type(cluster: &ClusterArgs, bucket_type: &Blob, bucket: &Blob, props: &str) -> String {
    let reset = json!({ "type": Text(bucket_type.clone()), "bucket": Text(bucket.clone()) });
    format!(
        "An operator can change the whole bucket type instead (in Riak 2, the command is riak-admin):\n  \
         riak admin bucket-type update {} {}\n\
         {BADARG_HINT}\n\
         If it succeeds, reset this bucket, because its copy of the type's old properties overrides the type.\n\
         The reset removes the bucket's other own properties too, so note them first, and set them again afterwards.\n\
         Read them over HTTP, at /types/{}/buckets/{}/props, because `riak-cli props` does not print all of them.\n\
         If n_val, backend or chash_keyfun differ from the type's, stop the applications meanwhile, because reads can miss objects.\n  \
         {} call RpbResetBucketReq {}",
        shell_word(&to_line(bucket_type)),
        shell_word(props),
        percent_encode(bucket_type, NON_ALPHANUMERIC),
        percent_encode(bucket, NON_ALPHANUMERIC),
        cluster.command_prefix(),
        shell_word(&reset.to_string())
    )
}

/// Riak refuses to update the default type, with `no_default_update`.
fn advice_for_default_type(bucket: &Blob, props: &str) -> String {
    format!(
        "Use HTTP instead, with the address of `listener.http.internal` in riak.conf in place of HOST:8098:\n  \
         curl -X PUT http://HOST:8098/buckets/{}/props -H 'Content-Type: application/json' -d {}\n\
         {BADARG_HINT}\n\
         To check the result, read the same URL, because `riak-cli props` does not print all properties.",
        percent_encode(bucket, NON_ALPHANUMERIC),
        shell_word(props)
    )
}

//! The error of `riak-cli props` for properties that Riak has ignored, with the commands that set them.

use std::fmt::Write;

use percent_encoding::{NON_ALPHANUMERIC, percent_encode};
use riak_client::Blob;
use riak_client::riak::RpbGetBucketReq;
use serde_json::{Map, Value as Json, json};

use crate::bucket_type::assignment;
use crate::cluster::ClusterArgs;
use crate::text::{Text, shell_word, to_line};

/// Properties that older releases lack, each with the first release that supports it.
const MIN_RELEASE_BY_PROP: [(&str, &str); 3] =
    [("hll_precision", "Riak 2.2.0"), ("node_confirms", "Riak 2.2.5"), ("sync_on_write", "Riak 3.0.8")];

/// Explains the stack trace with which Riak refuses an unknown property.
const BADARG_HINT: &str = "If that fails with `badarg`, your release lacks the property.";

/// Returns the text of the error for the bucket that `get` names.
pub(crate) fn message(cluster: &ClusterArgs, get: &RpbGetBucketReq, mut ignored: Map<String, Json>) -> String {
    let assignments: Vec<String> = ignored.iter().map(|(name, value)| assignment(name, value)).collect();
    let mut summary = format!("Riak has ignored {}", assignments.join(", "));
    for (name, release) in MIN_RELEASE_BY_PROP {
        if ignored.contains_key(name) {
            write!(summary, "; {name} exists since {release}").expect("a string takes any text");
        }
    }
    // These flags exist only in protocol buffers, so no other command sets them.
    ignored.retain(|name, _| !matches!(name.as_str(), "has_precommit" | "has_postcommit"));
    if ignored.is_empty() {
        return format!("{summary}: leave it out");
    }
    // The protobuf enum has upper-case names, but Riak's JSON needs lower case.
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

/// Returns the steps that update the bucket type and then reset the bucket. The reset is needed because even an ignored
/// change copies the type's properties to the bucket.
fn advice_for_type(cluster: &ClusterArgs, bucket_type: &Blob, bucket: &Blob, props: &str) -> String {
    let reset = json!({ "type": Text(bucket_type.clone()), "bucket": Text(bucket.clone()) });
    format!(
        "An operator can change the whole bucket type instead:\n\
         1. Note in which properties the bucket differs from its type. `riak-cli props` does not print all properties, so \
         read /types/{type_in_url}/buckets/{bucket_in_url}/props and /types/{type_in_url}/props over HTTP.\n\
         2. Update the type (in Riak 2, the command is riak-admin):\n  \
         riak admin bucket-type update {type_name} {props}\n\
         {BADARG_HINT} Go on only if the update succeeds.\n\
         3. If n_val, backend or chash_keyfun differs, stop the applications, because reads can miss objects until step 5 \
         is done.\n\
         4. Reset the bucket, because its copy of the type's old properties overrides the type. The reset removes the \
         bucket's other own properties too:\n  \
         {riak_cli} call RpbResetBucketReq {reset}\n\
         5. Set the other noted properties again, with a PUT to the bucket's HTTP path, and check the result there.\n\
         Each other bucket of the type whose properties were ever changed needs these steps, too.",
        type_in_url = percent_encode(bucket_type, NON_ALPHANUMERIC),
        bucket_in_url = percent_encode(bucket, NON_ALPHANUMERIC),
        type_name = shell_word(&to_line(bucket_type)),
        props = shell_word(props),
        riak_cli = cluster.command_prefix(),
        reset = shell_word(&reset.to_string())
    )
}

/// Returns a command that changes the bucket over HTTP, because Riak refuses to update the default type
/// (`no_default_update`).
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

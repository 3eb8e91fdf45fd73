//! The error of `riak-cli props` for properties that Riak has ignored, with the command that sets them.

use percent_encoding::{NON_ALPHANUMERIC, percent_encode};
use riak_client::riak::RpbGetBucketReq;
use serde_json::{Map, Value as Json, json};

use crate::bucket_type::assignment;
use crate::text::shell_word;

/// Properties that older releases lack, each with the first release that supports it.
const MIN_RELEASE_BY_PROP: [(&str, &str); 4] = [
    ("aae_tree_exclude", "Riak 3.4.0"),
    ("hll_precision", "Riak 2.2.0"),
    ("node_confirms", "Riak 2.2.5"),
    ("sync_on_write", "Riak 3.0.8"),
];

/// Properties that Riak 3.2 has, but neither accepts nor reports over protocol buffers.
const HTTP_ONLY_PROPS: [&str; 2] = ["node_confirms", "sync_on_write"];

/// Returns the text of the error for the bucket that `get` names. `reported` has the bucket's properties as Riak returns them.
pub(crate) fn message(get: &RpbGetBucketReq, reported: &Map<String, Json>, mut ignored: Map<String, Json>) -> String {
    let assignments: Vec<String> = ignored.iter().map(|(name, value)| assignment(name, value)).collect();
    let mut facts = vec![format!("Riak has ignored {}", assignments.join(", "))];
    let is_hll = reported.get("datatype").is_some_and(|datatype| datatype == "hll");
    if !is_hll && ignored.remove("hll_precision").is_some() {
        facts.push("hll_precision applies only in bucket types with datatype=hll".to_owned());
    }
    for (name, release) in MIN_RELEASE_BY_PROP {
        if ignored.contains_key(name) {
            facts.push(format!("{name} exists since {release}"));
        }
    }
    let summary = facts.join("; ");
    // These flags exist only in protocol buffers, so no other command sets them.
    ignored.retain(|name, _| !matches!(name.as_str(), "has_precommit" | "has_postcommit"));
    if ignored.is_empty() {
        return format!("{summary}: leave it out");
    }
    format!(
        "{summary}.\n\
         Use HTTP instead, with the address of `listener.http.internal` in riak.conf in place of HOST:8098:\n  \
         {command}\n\
         With security enabled, Riak needs HTTPS: write https:// and the address of `listener.https.internal`, and add \
         `-u USER --cacert CA_FILE`.\n\
         If curl fails with `badarg`, your release lacks one of the properties, and none was set.\n\
         {check}",
        check = how_to_check(&ignored),
        command = curl_command(get, ignored),
    )
}

/// Returns a command that sets these properties of the bucket, and keeps its others.
///
/// An update of the bucket type is not advised, because it reaches the bucket only after a reset, which can lose siblings.
fn curl_command(get: &RpbGetBucketReq, mut props: Map<String, Json>) -> String {
    // The protobuf enum has upper-case names, but Riak's JSON needs lower case.
    if let Some(Json::String(value)) = props.get_mut("sync_on_write") {
        value.make_ascii_lowercase();
    }
    // Without `--fail-with-body`, curl exits with 0 if Riak refuses the request. `--fail` would hide Riak's reason.
    format!(
        "curl -X PUT http://HOST:8098/types/{}/buckets/{}/props --fail-with-body -H 'Content-Type: application/json' -d {}",
        percent_encode(get.r#type.as_deref().unwrap_or(b"default"), NON_ALPHANUMERIC),
        percent_encode(&get.bucket, NON_ALPHANUMERIC),
        shell_word(&json!({ "props": props }).to_string())
    )
}

/// Returns advice on how to see whether the command has set these properties.
fn how_to_check(props: &Map<String, Json>) -> String {
    let advice = "To check the result, read the same URL.";
    let unreported: Vec<&str> = HTTP_ONLY_PROPS.into_iter().filter(|name| props.contains_key(*name)).collect();
    if unreported.is_empty() {
        return advice.to_owned();
    }
    format!(
        "{advice} Riak 3.2 does not report {} to `riak-cli props`, so only HTTP shows the value, and you get this error \
         even after curl has succeeded.",
        unreported.join(" or ")
    )
}

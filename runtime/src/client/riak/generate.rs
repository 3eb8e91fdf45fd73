//! Writes `generated/mod.rs` from the files in `proto/`, and fails if the checked-in file differs.
//!
//! After a change to the schemas or to the table below, run `UPDATE_GENERATED=1 cargo test -p riak-runtime --lib fresh`.

use std::collections::BTreeSet;
use std::fmt::Write;

/// Each module, its messages or enums, and the fields or values that the runtime uses. Messages that share a
/// module have to use the same number for fields of the same name.
const MODULES: &[(&str, &str, &str)] = &[
    ("server_info", "RpbGetServerInfoResp", "node server_version"),
    (
        "object",
        "RpbGetReq RpbPutReq RpbDelReq \
         RpbListKeysReq RpbCounterGetReq RpbCounterUpdateReq RpbGetBucketKeyPreflistReq \
         DtFetchReq DtUpdateReq",
        "bucket key",
    ),
    ("get", "RpbGetReq", "r pr basic_quorum notfound_ok head timeout type node_confirms"),
    ("put", "RpbPutReq", "content if_not_modified if_none_match type"),
    ("content", "RpbContent", "usermeta deleted"),
    ("pair", "RpbPair", "value"),
    ("delete", "RpbDelReq", "type"),
    ("list_keys", "RpbListKeysReq", "type"),
    ("preflist", "RpbGetBucketKeyPreflistResp", "preflist"),
    ("preflist_item", "RpbBucketKeyPreflistItem", "node"),
    ("membership", "RpbMembershipResp", "up_nodes"),
    ("cluster_id", "RpbReplGetClusterIdResp", "cluster_id"),
    ("get_type", "RpbGetBucketTypeReq", "type"),
    ("props_response", "RpbGetBucketResp", "props"),
    ("set_props", "RpbSetBucketReq RpbSetBucketTypeReq", "props"),
    ("props", "RpbBucketProps", "n_val precommit has_precommit postcommit has_postcommit"),
    (
        "index",
        "RpbIndexReq",
        "bucket index qtype key range_min range_max max_results continuation type term_regex pagination_sort",
    ),
    ("query_type", "IndexQueryType", "range"),
    ("scan", "RpbCSBucketReq", "start_key continuation type"),
    ("data_type", "DtFetchReq DtUpdateReq", "type"),
    ("update", "DtUpdateReq", "context op return_body"),
    ("op", "DtOp", "counter_op set_op map_op hll_op gset_op"),
    ("set_op", "SetOp", "removes"),
    ("map_op", "MapOp", "removes updates"),
    ("map_update", "MapUpdate", "field counter_op set_op register_op flag_op map_op"),
    ("map_field", "MapField", "type"),
    ("field_type", "MapFieldType", "counter set register flag map"),
    ("flag_op", "FlagOp", "disable"),
    (
        "fold",
        "RpbAaeFoldMergeTreesRangeReq RpbAaeFoldFetchClocksRangeReq RpbAaeFoldFindKeysReq \
         RpbAaeFoldObjectStatsReq RpbAaeFoldReplKeysReq RpbAaeFoldFindTombsReq RpbAaeFoldRepairKeysReq \
         RpbAaeFoldReapTombsReq RpbAaeFoldEraseKeysReq",
        "type bucket key_range start_key end_key segment_filter id_filter",
    ),
    (
        "fold_times",
        "RpbAaeFoldFetchClocksNValReq RpbAaeFoldMergeTreesRangeReq RpbAaeFoldFetchClocksRangeReq \
         RpbAaeFoldFindKeysReq RpbAaeFoldObjectStatsReq RpbAaeFoldReplKeysReq RpbAaeFoldFindTombsReq \
         RpbAaeFoldRepairKeysReq RpbAaeFoldReapTombsReq RpbAaeFoldEraseKeysReq",
        "modified_range last_mod_start last_mod_end",
    ),
    ("deletion", "RpbAaeFoldReapTombsReq RpbAaeFoldEraseKeysReq", "change_method job_id"),
    ("change_method", "ChangeMethod", "job"),
    ("merge_root", "RpbAaeFoldMergeRootNValReq", "n_val"),
    ("tree", "RpbAaeFoldTreeResp", "size level_one"),
    ("tree_size", "RpbTreeSize", "large"),
    ("key_values", "RpbAaeFoldKeyValueResp", "response_type keys_value"),
    ("key_value", "RpbKeysValue", "type bucket key value"),
    ("key_counts", "RpbAaeFoldKeyCountResp", "keys_count"),
    ("key_count", "RpbKeysCount", "tag count"),
    ("buckets", "RpbAaeFoldListBucketsResp", "bucket_list"),
];

/// Returns the words and numbers of all schemas, and their braces and `=`, without comments.
fn tokens() -> Vec<&'static str> {
    let lines = riak_proto::FILES.iter().flat_map(|(_, text)| text.lines());
    let code = lines.map(|line| line.split_once("//").map_or(line, |(code, _)| code));
    code.flat_map(|code| code.split([' ', ';', ':', '(', ')'])).filter(|token| !token.is_empty()).collect()
}

/// Returns the names and numbers in each message or enum of this name, without those of nested enums.
fn declarations(tokens: &[&str], name: &str) -> Vec<Vec<(String, u32)>> {
    let starts = (0..tokens.len()).filter(|&at| matches!(tokens[at], "message" | "enum") && tokens[at + 1] == name);
    let numbers_from = |start: usize| {
        let (mut depth, mut numbers) = (0, Vec::new());
        for at in start + 2.. {
            match tokens[at] {
                "{" => depth += 1,
                "}" if depth == 1 => break,
                "}" => depth -= 1,
                "=" if depth == 1 && tokens[at - 1] != "[default" => {
                    numbers.push((tokens[at - 1].to_lowercase(), tokens[at + 1].parse().unwrap()));
                }
                _ => {}
            }
        }
        numbers
    };
    starts.map(numbers_from).collect()
}

/// Returns a name such as `RiakKvGetCounter` in the form `KV_GET_COUNTER`.
fn constant_name(name: &str) -> String {
    let words = name.chars().flat_map(|letter| letter.is_uppercase().then_some('_').into_iter().chain([letter]));
    words.collect::<String>().to_uppercase().replace("_RIAK_", "")
}

fn write_codes(tokens: &[&str], text: &mut String) -> std::fmt::Result {
    let (mut service, mut method, mut constants, mut arms) = ("", "", String::new(), String::new());
    for at in 0..tokens.len() {
        match tokens[at..] {
            ["service", name, ..] => service = name,
            ["rpc", name, ..] => method = name,
            ["request", request, "response", response, ..] => {
                let name = constant_name(&format!("{service}{method}"));
                writeln!(constants, "    pub(crate) const {name}: u8 = {request};")?;
                writeln!(arms, "        code::{name} => Some({response}),")?;
            }
            _ => {}
        }
    }
    writeln!(
        text,
        "\n/// The code of each request, by its service and method.\npub(crate) mod code {{\n{constants}}}\n"
    )?;
    writeln!(text, "/// Returns the code of the regular response to a request; `None` if Riak has no such request.")?;
    writeln!(text, "#[expect(clippy::match_same_arms, reason = \"in the order of the overlay\")]")?;
    writeln!(text, "pub(crate) const fn response_code(request: u8) -> Option<u8> {{")?;
    writeln!(text, "    match request {{\n{arms}        _ => None,\n    }}\n}}")
}

fn write_numbers(tokens: &[&str], text: &mut String) -> std::fmt::Result {
    for (module, messages, fields) in MODULES {
        let mut declared = Vec::new();
        text.push('\n');
        for message in messages.split(' ') {
            let found = declarations(tokens, message);
            assert!(!found.is_empty(), "{message} is not declared");
            declared.extend(found.into_iter().flatten());
            writeln!(text, "/// - `{message}`")?;
        }
        writeln!(text, "pub(crate) mod {module} {{")?;
        for field in fields.split(' ') {
            let numbers: BTreeSet<_> =
                declared.iter().filter(|(name, _)| name == field).map(|(_, number)| number).collect();
            let [number] = Vec::from_iter(numbers)[..] else { panic!("{field} has no single number in {messages}") };
            writeln!(text, "    pub(crate) const {}: u32 = {number};", field.to_uppercase())?;
        }
        writeln!(text, "}}")?;
    }
    Ok(())
}

#[test]
fn riaks_numbers_are_fresh() {
    let mut text = "// @generated by `generate.rs` from Riak's schemas. Do not edit.\n".to_owned();
    let tokens = tokens();
    write_codes(&tokens, &mut text).unwrap();
    write_numbers(&tokens, &mut text).unwrap();
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/src/client/riak/generated/mod.rs");
    if std::env::var_os("UPDATE_GENERATED").is_some() {
        std::fs::write(path, &text).unwrap();
    } else {
        assert!(include_str!("generated/mod.rs") == text, "{path} is stale: run this test with UPDATE_GENERATED=1");
    }
}

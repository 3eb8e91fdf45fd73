//! Tests with the schemas that another client has published. The schemas are used unmodified: once with only their code
//! table, and once with only the overlay.
//!
//! The schemas are not part of this repository. `RIAK_PUBLISHED_SCHEMAS` is the directory of the npm package
//! `basho-riak-client` 2.4.0 that contains them.

use std::collections::BTreeMap;
use std::path::PathBuf;

use crate::generating::scratch::{Scratch, Setup};
use crate::generating::{Schemas, assert_same, by_command, by_protoc, riak_schemas};
use protoc_gen_riak::resolve::{CodeTable, Options, resolve};
use protoc_gen_riak::source::{Sources, load};
use riak_codegen::model::{Field, Message, Mode, Operation, Presence, Schema, Type};

/// The code table that accompanies the schemas.
const CODE_TABLE: &str = "riak_pb_messages.csv";

fn published_schemas() -> Schemas {
    Schemas::in_dir(PathBuf::from(std::env::var_os("RIAK_PUBLISHED_SCHEMAS").expect("RIAK_PUBLISHED_SCHEMAS is set")))
}

/// Resolves schemas to the model, with their code table or with the overlay.
fn model(schemas: &Schemas, codes: bool) -> Schema {
    let overlays = if codes { Vec::new() } else { vec!["riak_services.proto".into()] };
    let sources = Sources {
        include: vec![schemas.dir.clone()],
        files: schemas.files.clone(),
        overlays,
        builtin: protoc_gen_riak::builtin::FILES,
        ..Sources::default()
    };
    let loaded = load(&sources).unwrap_or_else(|errors| panic!("{errors}"));
    let table = codes.then(|| {
        let text = std::fs::read_to_string(schemas.dir.join(CODE_TABLE)).unwrap();
        CodeTable::parse(CODE_TABLE, &text).unwrap_or_else(|errors| panic!("{errors}"))
    });
    let options = Options { codes: table, ..Options::default() };
    let (schema, warnings) =
        resolve(&loaded.set, &loaded.to_generate, &options).unwrap_or_else(|errors| panic!("{errors}"));
    // Users cannot change Riak's own schemas, table and overlay, so the only warning lists the methods of later
    // releases.
    assert!(loaded.notices.len() <= usize::from(!codes) && warnings.is_empty(), "{:?} {warnings:?}", loaded.notices);
    schema
}

fn our_model() -> Schema {
    let riak = riak_schemas();
    let sources = Sources { include: vec![riak.dir.clone()], files: riak.files, ..Sources::default() };
    let loaded = load(&sources).unwrap();
    resolve(&loaded.set, &loaded.to_generate, &Options::default()).unwrap().0
}

#[test]
#[ignore = "needs the schemas that .ci/published-schemas fetches"]
fn published_schemas_compile_with_their_code_table_and_with_the_overlay() {
    let theirs = published_schemas();
    let codes = theirs.dir.join(CODE_TABLE);
    let scratch = Scratch::new(&Setup { name: "published", ..Setup::PLAIN });
    let by_codes = by_command(&theirs, &[("codes", codes.to_str().unwrap())]);
    let by_overlay = by_command(&theirs, &[("overlay", "riak_services.proto")]);
    assert!(by_overlay.contains_key("riak_services.rs") && !by_codes.contains_key("riak_services.rs"));
    let as_input = Schemas { dir: theirs.dir.clone(), files: vec!["riak_services.proto".into()] };
    assert_same(&by_command(&as_input, &[]), &by_overlay, "the overlay as an input gives other code");
    assert_same(&by_protoc(&theirs, &[("overlay", "riak_services.proto")]), &by_overlay, "the plugin gives other code");
    assert!(by_codes["riak_kv.rs"].contains("pub fn list_keys"));
    scratch.write_generated("src/by_codes", &by_codes);
    scratch.write_generated("src/by_overlay", &by_overlay);
    scratch.write("src/lib.rs", "#![deny(warnings)]\npub mod by_codes;\npub mod by_overlay;\n");
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

/// Formats a field's number, type and label.
fn describe_field(schema: &Schema, field: &Field) -> String {
    let ty = match field.ty {
        Type::Message(id) => schema.message(id).full_name.clone(),
        Type::Enum(id) => schema.enumeration(id).full_name.clone(),
        ty => format!("{ty:?}"),
    };
    let label = match field.presence {
        Presence::Repeated { .. } => "Repeated".to_owned(),
        presence => format!("{presence:?}"),
    };
    format!("{label} {ty} = {} {:?}", field.number, field.default)
}

fn by_name<'s>(messages: impl IntoIterator<Item = &'s Message>) -> BTreeMap<&'s str, &'s Message> {
    messages.into_iter().map(|message| (message.full_name.as_str(), message)).collect()
}

/// The fields whose label differs in our schemas, because later releases made them optional.
const FIELDS_MADE_OPTIONAL: [&str; 1] = ["TsColumnDescription.type"];

/// The enum values that later releases removed. Our schemas reserve their numbers.
const REMOVED_VALUES: [&str; 1] = ["TsColumnType.BLOB"];

/// The fields that later releases added.
const ADDED_FIELDS: &[&str] = &[
    "DtFetchReq.node_confirms",
    "DtUpdateReq.node_confirms",
    "RpbBucketProps.node_confirms",
    "RpbBucketProps.sync_on_write",
    "RpbBucketProps.aae_tree_exclude",
    "RpbCounterGetReq.node_confirms",
    "RpbCounterUpdateReq.node_confirms",
    "RpbGetReq.node_confirms",
    "RpbPutReq.node_confirms",
    "RpbPutReq.sync_on_write",
];

/// The messages that later releases added.
const ADDED_MESSAGES: &[&str] = &[
    "RpbAaeFoldBucket",
    "RpbAaeFoldEraseKeysReq",
    "RpbAaeFoldFetchClocksNValReq",
    "RpbAaeFoldFetchClocksRangeReq",
    "RpbAaeFoldFindKeysReq",
    "RpbAaeFoldFindTombsReq",
    "RpbAaeFoldKeyCountResp",
    "RpbAaeFoldKeyValueResp",
    "RpbAaeFoldListBucketsReq",
    "RpbAaeFoldListBucketsResp",
    "RpbAaeFoldMergeBranchNValReq",
    "RpbAaeFoldMergeRootNValReq",
    "RpbAaeFoldMergeTreesRangeReq",
    "RpbAaeFoldObjectStatsReq",
    "RpbAaeFoldReapTombsReq",
    "RpbAaeFoldRepairKeysReq",
    "RpbAaeFoldReplKeysReq",
    "RpbAaeFoldTreeResp",
    "RpbCloneReq",
    "RpbCloneResp",
    "RpbClusterMemberEntry",
    "RpbFetchReq",
    "RpbFetchResp",
    "RpbKeysCount",
    "RpbKeysValue",
    "RpbMembershipReq",
    "RpbMembershipResp",
    "RpbPushReq",
    "RpbPushResp",
    "RpbRTEReq",
    "RpbReplGetClusterIdReq",
    "RpbReplGetClusterIdResp",
    "RpbReplGetReq",
];

#[test]
#[ignore = "needs the schemas that .ci/published-schemas fetches"]
fn messages_equal_our_messages() {
    let theirs = published_schemas();
    let (theirs, ours) = (model(&theirs, false), our_model());
    let (their_messages, our_messages) = (by_name(&theirs.messages), by_name(&ours.messages));
    let mut added = Vec::new();
    let mut compared = 0;
    for (name, message) in &their_messages {
        if name.starts_with("riak.") || name.starts_with("google.") {
            continue;
        }
        let Some(counterpart) = our_messages.get(name) else { panic!("{name} is missing in ours") };
        for field in &message.fields {
            let path = format!("{name}.{}", field.name);
            let Some(our_field) = counterpart.fields.iter().find(|our_field| our_field.name == field.name) else {
                panic!("{path} is missing in ours");
            };
            let (one, other) = (describe_field(&theirs, field), describe_field(&ours, our_field));
            if FIELDS_MADE_OPTIONAL.contains(&path.as_str()) {
                assert_ne!(one, other, "{path}");
                assert_eq!(one.replace("Required", "Explicit"), other, "{path}");
                continue;
            }
            assert_eq!(one, other, "{path}");
            compared += 1;
        }
        let more = counterpart
            .fields
            .iter()
            .filter(|our_field| message.fields.iter().all(|field| field.name != our_field.name));
        added.extend(more.map(|field| format!("{name}.{}", field.name)));
    }
    assert!(compared > 300, "only {compared} fields were compared");
    assert_eq!(added, ADDED_FIELDS, "fields that only ours have");
    let frames = |name: &str| name.starts_with("riak.") || name.contains('.');
    let only_ours = our_messages.keys().filter(|name| !frames(name) && !their_messages.contains_key(*name));
    let only_ours: Vec<&str> = only_ours.copied().collect();
    assert_eq!(only_ours, ADDED_MESSAGES, "messages that only ours have");
    // Enums have the same values.
    for declared in &theirs.enums {
        let Some(our_enum) = ours.enums.iter().find(|our_enum| our_enum.full_name == declared.full_name) else {
            panic!("{} is missing in ours", declared.full_name);
        };
        let values = |declared: &riak_codegen::model::Enum| {
            let named = |name: &str| format!("{}.{name}", declared.full_name);
            let values = declared.values.iter().map(|value| (named(&value.name), value.number));
            values.filter(|(name, _)| !REMOVED_VALUES.contains(&name.as_str())).collect::<Vec<_>>()
        };
        assert_eq!(values(declared), values(our_enum), "{}", declared.full_name);
    }
}

fn operations(schema: &Schema) -> BTreeMap<u8, &Operation> {
    let operations = schema.services().flat_map(|service| &service.operations);
    operations.map(|operation| (operation.request_code, operation)).collect()
}

/// Describes whether a request gets a single response or a stream, and the field that marks the last response.
fn describe_responses(schema: &Schema, operation: &Operation) -> String {
    let field = |message, index: usize| &schema.message(message).fields[index].name;
    match operation.mode {
        Mode::Unary => "one".to_owned(),
        Mode::Stream { done } => format!("many to {}", field(operation.response, done.unwrap())),
        Mode::Conditional { done, stream_if } => {
            format!(
                "one, or with {} many to {}",
                field(operation.request, stream_if),
                field(operation.response, done.unwrap())
            )
        }
    }
}

#[test]
#[ignore = "needs the schemas that .ci/published-schemas fetches"]
fn no_stream_becomes_unary() {
    let theirs = published_schemas();
    let (by_codes, by_overlay, ours) = (model(&theirs, true), model(&theirs, false), our_model());
    let (inferred, declared, all) = (operations(&by_codes), operations(&by_overlay), operations(&ours));
    let mut streams = 0;
    for (code, operation) in &declared {
        // With the overlay, their schemas have the same operations as ours.
        assert_eq!(
            describe_responses(&by_overlay, operation),
            describe_responses(&ours, all[code]),
            "{}",
            operation.name
        );
        // Operations that are inferred from names are the same, too.
        let Some(guess) = inferred.get(code) else { continue };
        assert_eq!(
            describe_responses(&by_codes, guess),
            describe_responses(&by_overlay, operation),
            "{}",
            operation.name
        );
        assert_eq!(guess.response_code, operation.response_code, "{}", operation.name);
        streams += usize::from(operation.mode != Mode::Unary);
    }
    assert_eq!(streams, 7, "streams inferred from names alone");
    let methods = |found: &BTreeMap<u8, &Operation>| found.len();
    assert_eq!((methods(&inferred), methods(&declared)), (32, 38));
}

/// Google's largest schemas, except for one that takes a minute to compile, and schemas with unusual content: recursive
/// oneofs, groups, message sets, options that are messages, an edition.
const GOOGLE_SCHEMAS: [&str; 9] = [
    "google/api/expr/v1alpha1/eval.proto",
    "google/api/expr/v1alpha1/explain.proto",
    "google/api/servicecontrol/v1/service_controller.proto",
    "google/firestore/v1/firestore.proto",
    "google/protobuf/bridge/message_set.proto",
    "google/protobuf/compiler/plugin.proto",
    "google/protobuf/test_protos/proto_with_many_options.proto",
    "google/protobuf/util/json_format.proto",
    "google/type/datetime.proto",
];

#[test]
#[ignore = "needs the schemas that .ci/published-schemas fetches"]
fn schemas_of_google_compile() {
    let dir = std::env::var_os("GOOGLE_PUBLISHED_SCHEMAS").expect("GOOGLE_PUBLISHED_SCHEMAS is set");
    let scratch = Scratch::new(&Setup { name: "google", ..Setup::PLAIN });
    scratch.write_generated("src/google", &by_command(&Schemas::in_dir(PathBuf::from(dir)).only(&GOOGLE_SCHEMAS), &[]));
    scratch.write("src/lib.rs", "#![deny(warnings)]\npub mod google;\n");
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

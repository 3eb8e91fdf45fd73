//! Tests that checked-in files are up to date: riak-client's code, the generator's descriptors, and an example of generated code.

use crate::generating::{Schemas, assert_fresh, by_library, foreign_schemas, riak_schemas, root};
use protoc_gen_riak::Config;

#[test]
fn riak_client_is_fresh() {
    let config = Config::new()
        .client_feature("client")
        .server_feature("server")
        .setters(true)
        .json(true)
        .json_feature("json")
        .type_attribute(".", r#"#[cfg_attr(feature = "serde-messages", derive(serde::Deserialize, serde::Serialize))]"#)
        .and_then(|config| config.message_attribute(".", r#"#[cfg_attr(feature = "serde-messages", serde(default))]"#))
        .unwrap_or_else(|error| panic!("{error}"));
    let texts = by_library(&riak_schemas(), &config).unwrap_or_else(|error| panic!("{error}"));
    assert_fresh(&texts, &root().join("../runtime/riak-client/src/generated"));
}

/// The generator's own types for descriptors. CONTRIBUTING.md says what to do if they no longer compile.
#[test]
fn descriptors_are_fresh() {
    let names = ["google/protobuf/descriptor.proto", "google/protobuf/compiler/plugin.proto"];
    let schemas = Schemas::in_dir(root().join("standard")).only(&names);
    let config =
        Config::new().borrowed(false).boxed(".").runtime("::riak_wire").unwrap_or_else(|error| panic!("{error}"));
    let texts = by_library(&schemas, &config).unwrap_or_else(|error| panic!("{error}"));
    let texts =
        texts.into_iter().filter_map(|(name, text)| Some((name.strip_prefix("google/protobuf/")?.to_owned(), text)));
    assert_fresh(&texts.collect(), &root().join("src/descriptor/generated"));
}

/// An example of generated code, so that a change of the generator shows as a diff. `tests/codegen/generated` compiles and runs
/// the same code.
#[test]
fn the_example_is_fresh() {
    let schemas = foreign_schemas().only(&["acme/stock.proto"]);
    let mut texts = by_library(&schemas, &Config::new()).unwrap_or_else(|error| panic!("{error}"));
    texts.retain(|name, _| name == "acme/stock.rs");
    assert_fresh(&texts, &root().join("tests/expected"));
}

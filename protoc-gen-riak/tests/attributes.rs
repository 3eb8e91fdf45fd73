//! Tests the settings that add attributes to generated declarations. `tests/codegen/generated` has messages with
//! attributes of `serde`.

use crate::generating::{Schemas, by_command, by_library, by_protoc, root};
use protoc_gen_riak::Config;

fn schemas() -> Schemas {
    Schemas::in_dir(root().join("tests/fixtures/attributes"))
}

/// The settings: name, path and attribute.
const ATTRIBUTE_SETTINGS: &[(&str, &str, &str)] = &[
    ("type_attribute", ".", "#[derive(serde::Serialize, serde::Deserialize)]"),
    ("type_attribute", ".shop", "#[derive(Eq, Hash)]"),
    ("message_attribute", ".shop", "#[serde(default)]"),
    ("field_attribute", ".shop.Order.payment", "#[serde(flatten)]"),
    ("field_attribute", ".shop.Order.cash", "#[serde(rename = \"cash\")]"),
];

fn config() -> Config {
    ATTRIBUTE_SETTINGS.iter().fold(Config::new(), |config, &(name, path, attribute)| match name {
        "type_attribute" => config.type_attribute(path, attribute).unwrap(),
        "message_attribute" => config.message_attribute(path, attribute).unwrap(),
        _ => config.field_attribute(path, attribute).unwrap(),
    })
}

#[test]
fn attributes_are_added_to_matching_declarations() {
    let schemas = schemas();
    let texts = by_library(&schemas, &config()).unwrap_or_else(|error| panic!("{error}"));
    let settings: Vec<(&str, String)> =
        ATTRIBUTE_SETTINGS.iter().map(|(name, path, attribute)| (*name, format!("{path}={attribute}"))).collect();
    let settings: Vec<(&str, &str)> = settings.iter().map(|(name, value)| (*name, value.as_str())).collect();
    assert_eq!(by_command(&schemas, &settings), texts);
    assert_eq!(by_protoc(&schemas, &settings), texts);

    let shop = &texts["shop.rs"];
    for part in [
        // Enums always derive `Eq` and `Hash`, so the setting adds nothing.
        "PartialOrd, Ord)]\n#[derive(serde::Serialize, serde::Deserialize)]\n#[repr(i32)]\npub enum Level {",
        "#[derive(serde::Serialize, serde::Deserialize)]\n#[derive(Eq, Hash)]\n#[serde(default)]\npub struct Order {",
        "#[derive(Clone, Default, PartialEq)]\npub struct OrderRef<'a> {",
    ] {
        assert!(shop.contains(part), "{part} is not in\n{shop}");
    }
}

#[test]
fn attributes_that_match_nothing_are_errors() {
    let schemas = schemas();
    let error = |config: Config| by_library(&schemas, &config).unwrap_err().to_string();
    let types = |path| error(Config::new().type_attribute(path, "#[a]").unwrap());
    assert_eq!(
        types(".shop.Ordr"),
        "type_attribute=.shop.Ordr: no type with this name, or with a name below it, is generated; did you mean \
         \"shop.Order\"?"
    );
    assert_eq!(types("Order"), types(".Order"));
    let fields = |path| error(Config::new().field_attribute(path, "#[a]").unwrap());
    assert!(fields(".shop.Level.LO").ends_with("did you mean \"shop.Level.LOW\"?"), "{}", fields(".shop.Level.LO"));
    let error = Config::new().type_attribute(".", "derive(Eq)").unwrap_err().to_string();
    assert_eq!(error, "type_attribute: derive(Eq) is not an attribute: write one such as #[derive(Eq, Hash)]");
}

//! Tests the settings that add attributes to generated declarations. `tests/codegen/generated` has messages with
//! attributes of `serde`.

use crate::generating::{Schemas, by_command, by_library, by_protoc, root};
use crate::source::Files;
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
fn a_trait_is_derived_once_however_its_path_is_written() {
    let generate = |traits: &str| {
        let config = config().type_attribute(".shop", &format!("#[derive({traits})]")).unwrap();
        by_library(&schemas(), &config).unwrap().remove("shop.rs").unwrap()
    };
    let repeated = "std::hash::Hash, ::core::cmp::Eq, core::fmt::Debug, ::std::clone::Clone, ::serde::Serialize";
    assert_eq!(generate(repeated), generate("Hash"));
    assert!(generate("stdx::Hash").contains("#[derive(stdx::Hash)]\n#[repr(i32)]"));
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

/// Returns the members that `field_attribute` reaches with this path, as `Struct.member`.
fn reached_members(schemas: &[&str], config: Config, path: &str) -> Result<Vec<String>, String> {
    let file = |(index, text)| (format!("s{index}.proto"), format!("syntax = \"proto3\"; {text}"));
    let files = Files::new(&schemas.iter().enumerate().map(file).collect::<Vec<_>>());
    let config = config.field_attribute(path, "#[reached]").unwrap();
    let texts = by_library(&files.schemas(), &config).map_err(|error| error.to_string())?;
    let name_after = |text: &str| text.split([' ', ':', '<']).next().unwrap().to_owned();
    let members = texts.values().flat_map(|text| {
        text.match_indices("#[reached]").map(move |(index, _)| {
            let (_, parent) = text[..index].rsplit_once("pub struct ").unwrap();
            let (_, member) = text[index..].split_once("pub ").unwrap();
            format!("{}.{}", name_after(parent), name_after(member))
        })
    });
    Ok(members.collect())
}

#[test]
fn a_path_that_ends_in_unknown_fields_reaches_that_member_of_owned_messages() {
    let schemas =
        ["package shop; message Order { bool paid = 1; message Item {} } message Cash {}", "message shopping {}"];
    let reached = |path| reached_members(&schemas, Config::new(), path).unwrap().join(" ");
    let in_shop = "Order.unknown_fields Cash.unknown_fields Item.unknown_fields";
    assert_eq!(reached(".unknown_fields"), format!("{in_shop} Shopping.unknown_fields"));
    assert_eq!(reached(".shop.unknown_fields"), in_shop);
    assert_eq!(reached("shop.unknown_fields"), in_shop);
    assert_eq!(reached(".shop.Order.unknown_fields"), "Order.unknown_fields Item.unknown_fields");
    for path in [".", ".shop", ".shop.Order"] {
        assert_eq!(reached(path), "Order.paid");
    }
}

#[test]
fn a_declaration_called_unknown_fields_takes_precedence() {
    let field = "package shop; message Order { bool unknown_fields = 1; message Item {} }";
    let oneof = "package shop; message Order { oneof unknown_fields { bool a = 1; } }";
    let message = "package shop; message unknown_fields { bool a = 1; }";
    let package = "package unknown_fields; message A { bool a = 1; }";
    for (schema, path, expected) in [
        (field, ".shop.Order.unknown_fields", "Order.unknown_fields_"),
        (field, ".shop.Order", "Order.unknown_fields_"),
        (field, ".shop.unknown_fields", "Order.unknown_fields Item.unknown_fields"),
        (oneof, ".shop.Order.unknown_fields", "Order.unknown_fields_"),
        (message, ".shop.unknown_fields", "UnknownFields.a"),
        (package, ".unknown_fields", "A.a"),
        (package, "unknown_fields", "A.a"),
        (package, ".unknown_fields.unknown_fields", "A.unknown_fields"),
    ] {
        assert_eq!(reached_members(&[schema], Config::new(), path).unwrap().join(" "), expected, "{path} in {schema}");
    }
}

#[test]
fn a_path_to_unknown_fields_that_no_message_keeps_is_an_error() {
    let schema = "package shop; import \"riak_options.proto\"; message Order { bool paid = 1; } message Cash {}
        message Raw {}
        service S { rpc Send(Raw) returns (Raw) { option (riak.operation) = { request: 1 response: 1 raw: true }; } }";
    let reached = |path| reached_members(&[schema], Config::new().unknown_fields(".shop.Cash", false), path);
    assert_eq!(reached(".unknown_fields").unwrap(), ["Order.unknown_fields"]);
    for path in [
        ".shop.Cash.unknown_fields",
        ".shop.Raw.unknown_fields",
        ".shop.Order.paid.unknown_fields",
        ".sho.unknown_fields",
        ".shop_unknown_fields",
    ] {
        let error = reached(path).unwrap_err();
        assert!(error.starts_with(&format!("field_attribute={path}: no field with this name")), "{error}");
    }
}

/// The manual's recipe for `serde` has this path.
#[test]
fn the_path_to_all_unknown_fields_may_match_nothing() {
    for (schema, config) in
        [("message A {}", Config::new().unknown_fields(".", false)), ("enum E { A = 0; }", Config::new())]
    {
        assert_eq!(reached_members(&[schema], config, ".unknown_fields").unwrap(), [""; 0]);
    }
}

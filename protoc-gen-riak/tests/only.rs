//! Tests the setting `only`. `tests/codegen/generated` compiles and runs selected code.

use std::collections::BTreeSet;

use protoc_gen_riak::Config;

use crate::generating::{Schemas, Settings, Texts, assert_same, by_library, command, protoc, riak_schemas, run};
use crate::source::Files;

const SHOP: &str = r#"syntax = "proto2"; package acme.shop;
    import "riak_options.proto"; import "common.proto"; import "extras.proto"; import "google/protobuf/any.proto";
    message BuyReq { option (riak.code) = 1; map<string, Catalog.Item> items = 1; optional Note note = 2; }
    message BuyResp { option (riak.code) = 2; optional google.protobuf.Any receipt = 1; }
    message SoldOut { option (riak.code) = 3; }
    message Problem { option (riak.code) = 4; optional string text = 1; }
    message Catalog { message Item { optional Color color = 1; } message Page {} }
    message Receipt { message Line {} }
    message SellReq { option (riak.code) = 5; }
    message SellResp { option (riak.code) = 6; required SellResp again = 1; }
    service Shop {
      option (riak.error) = { type: "Problem" text: "text" };
      rpc Buy(BuyReq) returns (BuyResp) { option (riak.operation) = { alternative { type: "SoldOut" } }; }
      rpc Sell(SellReq) returns (SellResp);
    }
    service Grpc { rpc Show(Receipt) returns (Receipt); }"#;

fn shop() -> Files {
    Files::new(&[
        ("shop.proto", SHOP),
        // The copy that `protoc` brings has other comments.
        ("google/protobuf/any.proto", include_str!("../standard/google/protobuf/any.proto")),
        (
            "common.proto",
            "syntax = \"proto2\"; enum Color { RED = 0; } enum Size { S = 0; } message Note { extensions 1 to 9; }",
        ),
        (
            "extras.proto",
            "syntax = \"proto2\"; import \"common.proto\"; message Gift {} extend Note { optional Gift gift = 1; }
            message Other { extensions 1; } extend Other { optional Size size = 1; }",
        ),
    ])
}

/// Returns the names of the structs and enums, without borrowed forms.
fn types(code: &Texts) -> BTreeSet<&str> {
    let lines = code.values().flat_map(|text| text.lines()).map(str::trim_start);
    let declarations = lines.filter_map(|line| line.strip_prefix("pub struct ").or(line.strip_prefix("pub enum ")));
    let names = declarations.filter_map(|rest| rest.split(['<', ' ', '(']).next());
    names.filter(|name| !name.ends_with("Ref")).collect()
}

/// Returns the code and the warnings for these names, which have to be the same in all three interfaces.
fn select(schemas: &Schemas, names: &[&str], more: Settings<'_>) -> (Texts, Vec<String>) {
    let settings: Vec<_> = names.iter().map(|name| ("only", *name)).chain(more.iter().copied()).collect();
    let (code, warnings) = run(command, schemas, &settings);
    let (by_protoc, mut warnings_of_protoc) = run(protoc, schemas, &settings);
    warnings_of_protoc.retain(|line| !line.ends_with(" is unused."));
    assert_same(&by_protoc, &code, "the plugin differs from the command");
    assert_eq!(warnings_of_protoc.len(), warnings.len(), "{warnings_of_protoc:?} {warnings:?}");
    if more.is_empty() {
        let config = names.iter().fold(Config::new(), |config, name| config.only(name));
        assert_same(&by_library(schemas, &config).unwrap(), &code, "the library differs from the command");
    }
    (code, warnings)
}

fn error(schemas: &Schemas, config: &Config) -> String {
    by_library(schemas, config).unwrap_err().to_string()
}

#[test]
fn a_method_gets_what_it_reaches() {
    let files = shop();
    let (code, warnings) = select(&files.schemas(), &["Shop.Buy"], &[]);
    let expected = "Any AnyMessage BuyReq BuyResp Catalog Color Gift Item MessageCode Note Problem Shop ShopBuyAnswer \
                    ShopService SoldOut";
    assert_eq!(types(&code), expected.split_whitespace().collect());
    assert!(code["extras.rs"].contains("pub const GIFT") && !code["extras.rs"].contains("SIZE"));
    assert!(code["message_code.rs"].contains("pub const ALL: [Self; 4]") && !code["shop.rs"].contains("fn sell"));
    assert_eq!(warnings, [""; 0]);
    for name in [".Shop.Buy", "acme.shop.Shop.Buy", ".acme.shop.Shop.Buy"] {
        assert_same(&by_library(&files.schemas(), &Config::new().only(name)).unwrap(), &code, name);
    }
}

#[test]
fn a_message_gets_the_types_in_it_but_no_method() {
    let files = shop();
    let (code, _) = select(&files.schemas(), &["Receipt", "SellReq"], &[("json", "true")]);
    assert_eq!(types(&code), ["AnyMessage", "Line", "MessageCode", "Receipt", "SellReq"].into());
    assert_eq!(code.keys().collect::<Vec<_>>(), ["any_message.rs", "message_code.rs", "mod.rs", "shop.rs"]);
    assert_eq!(code["mod.rs"].matches("table::<").count(), 3, "{}", code["mod.rs"]);
}

#[test]
fn selecting_everything_changes_nothing() {
    let files = shop();
    for schemas in [files.schemas(), riak_schemas()] {
        assert_eq!(run(command, &schemas, &[("only", ".")]), run(command, &schemas, &[]));
    }
}

#[test]
fn the_warnings_about_selected_parts_and_all_errors_remain() {
    let files = shop();
    let warnings = |name| select(&files.schemas(), &[name], &[]).1;
    let [of_service, of_package] = ["Shop", ".acme"].map(warnings);
    assert!(of_service.len() == 1 && of_service[0].contains("SellResp.again is required"), "{of_service:?}");
    assert!(of_package.len() == 2 && of_package[1].contains("Grpc is left out"), "{of_package:?}");

    std::fs::write(files.dir().join("shop.proto"), SHOP.replace("= 6;", "= 5;")).unwrap();
    let error = error(&files.schemas(), &Config::new().only("Shop.Buy"));
    assert!(error.contains("code 5 of acme.shop.SellResp is already") && error.lines().count() == 1, "{error}");
}

#[test]
fn a_name_has_to_match_something_that_is_generated() {
    let files = shop();
    let error = |config: Config| error(&files.schemas(), &config);
    let misspelt = error(Config::new().only("Shop.Buy").only("Shop.Sel"));
    assert!(misspelt.starts_with("only=Shop.Sel: the schemas have no such"), "{misspelt}");
    assert!(misspelt.ends_with("did you mean \"Shop.Sell\"?"), "{misspelt}");
    for name in ["Grpc", "BuyReq.note", "Sho", "shop.proto"] {
        assert!(error(Config::new().only(name)).contains("the schemas have no such"), "{name}");
    }
    let foreign = error(Config::new().extern_path("common.proto", "::common").unwrap().only("Note"));
    assert!(foreign.starts_with("only=Note: Note is not generated here"), "{foreign}");
}

#[test]
fn only_selected_methods_that_a_release_lacks_are_reported() {
    let files = Files::new(&[
        (
            "riak.proto",
            "syntax = \"proto2\"; message RpbErrorResp { required bytes errmsg = 1; required uint32 errcode = 2; }",
        ),
        ("riak_kv.proto", "syntax = \"proto2\"; message RpbGetReq { required bytes key = 2; } message RpbGetResp {}"),
    ]);
    let overlay = [("overlay", "riak_services.proto")];
    let (code, warnings) = select(&files.schemas(), &["RiakKv.Get"], &overlay);
    let expected = ["AnyMessage", "MessageCode", "RiakKv", "RiakKvService", "RpbErrorResp", "RpbGetReq", "RpbGetResp"];
    assert_eq!((types(&code), warnings), (expected.into(), vec![]));

    let (_, warnings) = select(&files.schemas(), &["RiakKv"], &overlay);
    assert!(
        warnings.len() == 1 && warnings[0].contains("RiakKv.Put") && !warnings[0].contains("RiakDt"),
        "{warnings:?}"
    );
    for name in ["RiakKv.Put", "RiakDt"] {
        let error = error(&files.schemas(), &Config::new().overlay("riak_services.proto").only(name));
        assert!(error.starts_with(&format!("only={name}: ")) && error.contains("older release"), "{error}");
    }
    // Without the setting, too, a service that has lost all methods gets no code.
    assert!(!run(command, &files.schemas(), &overlay).0["riak_services.rs"].contains("RiakSearch"));
}

#[test]
fn an_overlay_or_a_table_causes_no_warnings_about_other_methods() {
    let files = Files::new(&[
        (
            "stock.proto",
            "syntax = \"proto3\"; message GetReq {} message GetResp {} message PutReq {} message PutResp {}",
        ),
        (
            "mine.proto",
            "syntax = \"proto3\"; import \"riak_options.proto\"; import \"stock.proto\"; import \"newer.proto\";
            service Mine {
              rpc Get(GetReq) returns (GetResp) { option (riak.operation) = { request: 1 response: 2 }; }
              rpc Scan(ScanReq) returns (ScanResp) { option (riak.operation) = { request: 5 response: 6 }; }
            }",
        ),
        ("codes.csv", "1,GetReq,stock\n2,GetResp,stock\n3,PutReq,stock\n4,PutResp,stock"),
    ]);
    let table = files.dir().join("codes.csv");
    let warnings = |setting, name| run(command, &files.schemas().only(&["stock.proto"]), &[setting, ("only", name)]).1;
    assert_eq!(warnings(("overlay", "mine.proto"), "Mine.Get"), [""; 0]);
    let found = warnings(("overlay", "mine.proto"), "Mine");
    assert!(found.len() == 1 && found[0].contains("the method `Scan` is left out"), "{found:?}");
    let found = warnings(("codes", table.to_str().unwrap()), "Stock.Get");
    assert!(found.len() == 1 && found[0].ends_with("the method is `get`"), "{found:?}");
}

#[test]
fn a_removed_response_still_keeps_errors_from_using_its_code() {
    let schema =
        "syntax = \"proto3\"; import \"riak_options.proto\"; message A {} message B {} message C {} message D {}
        service S {
          rpc One(A) returns (B) { option (riak.operation) = { request: 1 response: 2 }; }
          rpc Two(C) returns (D) { option (riak.operation) = { request: 3 response: 0 }; }
        }";
    let (code, _) = select(&Files::new(&[("a.proto", schema)]).schemas(), &["S.One"], &[]);
    assert!(!code["a.rs"].contains("ErrorFrame::RIAK") && !types(&code).contains("D"));
}

#[test]
fn one_of_riaks_methods_takes_less_than_a_tenth_of_the_code() {
    let lines = |code: &Texts| code.values().map(|text| text.lines().count()).sum::<usize>();
    let (code, warnings) = select(&riak_schemas(), &["RiakKv.Get"], &[]);
    assert!(warnings.is_empty() && 10 * lines(&code) < lines(&by_library(&riak_schemas(), &Config::new()).unwrap()));
}

//! Tests that nothing is left out of the generated code without a notice, and that the notices help.

use std::assert_matches;
use std::fs;

use crate::generating::{self, by_library};
use crate::source::Files;
use protoc_gen_riak::{BytesType, Config};

/// Generates code with the command, and returns its notices.
fn notices(files: &Files, settings: &[(&str, &str)]) -> Vec<String> {
    let out = tempfile::tempdir().unwrap();
    let output = generating::command(&files.schemas(), settings, out.path());
    let text = files.without_dir(&String::from_utf8(output.stderr).unwrap());
    assert!(output.status.success(), "{text}");
    text.lines().map(str::to_owned).collect()
}

/// Writes a table of message codes that no schema can replace, and returns its path.
fn table(rows: &str) -> (tempfile::TempDir, String) {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("codes.csv");
    fs::write(&path, rows).unwrap();
    (dir, path.to_str().unwrap().to_owned())
}

#[test]
fn a_message_of_a_table_that_is_also_a_field_can_be_decoded() {
    let text = "syntax = \"proto2\"; message Version { optional string os = 1; }
        message Ping { optional Version version = 1; } message State { optional Version version = 1; }";
    let (_dir, codes) = table("0,Version\n3,Ping\n9,State\n");
    let texts = by_library(&Files::new(&[("mumble.proto", text)]).schemas(), &Config::new().codes(codes)).unwrap();
    for part in ["    Version(Version),", "0 => frame.decode_within(limits).map(Self::Version),"] {
        assert!(texts["any_message.rs"].contains(part), "{part} is not in {}", texts["any_message.rs"]);
    }
    assert!(texts["message_code.rs"].contains("Self::Version => Direction::Nested,"));
}

#[test]
fn an_addition_to_a_copy_of_riaks_schemas_causes_a_notice_if_riak_client_hides_it() {
    let copy = |name: &str, old: &str, new: &str| {
        let text = fs::read_to_string(generating::root().join("../proto").join(name)).unwrap();
        assert!(text.contains(old), "{name} has no {old}");
        (name.to_owned(), text.replacen(old, new, 1))
    };
    let pair = "message RpbPair {";
    let added_notices = |copy: (String, String), riak_client: &str| {
        let shop = "import \"riak.proto\"; import \"riak_services.proto\"; message Item { optional RpbPair pair = 1; }";
        let files = Files::new(&[("shop.proto".to_owned(), shop.to_owned()), copy]);
        let schemas = files.schemas().only(&["shop.proto"]);
        let out = tempfile::tempdir().unwrap();
        let output = generating::command(&schemas, &[("riak_client", riak_client)], out.path());
        let notices = files.without_dir(&String::from_utf8(output.stderr).unwrap());
        // Beside the copy, Riak's other files are missing.
        notices.split_inclusive('\n').filter(|line| !line.contains("older release")).collect::<String>()
    };
    for (copy, expected) in [
        (
            copy("riak.proto", pair, "message AcmeReq {} message RpbPair {"),
            "riak.proto: the types of this file are those of ::riak_client, which has no message AcmeReq: declare it in a \
             file of your own, and import riak.proto there\n",
        ),
        (
            copy("riak.proto", pair, "message RpbPair { optional bytes acme = 99;"),
            "riak.proto: the types of this file are those of ::riak_client, whose RpbPair has no field acme: leave out the \
             setting riak_client, so that the types are generated from this file\n",
        ),
        (
            copy(
                "riak_services.proto",
                "service RiakKv {",
                "message A { option (riak.code) = 232; } service RiakKv { rpc Count(A) returns (A);",
            ),
            "riak_services.proto: the types of this file are those of ::riak_client, which has no message riak.A: declare it in \
             a file of your own, and import riak_services.proto there\n",
        ),
        (copy("riak.proto", pair, "// our copy\nmessage RpbPair {"), ""),
    ] {
        assert_eq!(added_notices(copy, "::riak_client"), expected);
    }
    // This crate may have been generated from the copy.
    assert_eq!(added_notices(copy("riak.proto", pair, "message AcmeReq {} message RpbPair {"), "crate::riak"), "");
}

#[test]
fn a_table_has_the_codes_of_a_service() {
    let text = "syntax = \"proto3\"; package shop; import \"riak_options.proto\"; message OrderReq {}
        message Receipt {} message WatchReq {} message Change { bool last = 1; }
        message CountReq {} message CountResp {}
        service Shop { rpc Order(OrderReq) returns (Receipt); rpc Watch(WatchReq) returns (stream Change); }
        service Closed { rpc Order(stream OrderReq) returns (Receipt); }";
    let files = Files::new(&[("shop.proto", text)]);
    let (dir, codes) = table("3,OrderReq\n4,Receipt\n5,WatchReq\n6,Change\n7,CountReq\n8,CountResp\n");
    let config = Config::new().codes(&codes);
    let texts = by_library(&files.schemas(), &config).unwrap();
    // The method that is only in the table belongs to the same client.
    for part in ["pub struct Shop<C>", "pub fn order", "pub fn watch", "pub fn count"] {
        assert!(texts["shop.rs"].contains(part), "{part} is not in {}", texts["shop.rs"]);
    }
    assert!(!texts["shop.rs"].contains("Shop_"));
    let notices_with = |settings: &[(&str, &str)]| notices(&files, settings);
    let found = notices_with(&[("codes", &codes)]);
    let expected = [
        "service shop.Closed is left out: the request of Order is a stream",
        "CountReq (7) gets the response shop.CountResp (8) in one frame",
    ];
    assert_eq!(found.len(), expected.len(), "{found:?}");
    for text in expected {
        assert!(found.iter().any(|notice| notice.contains(text)), "{text} is not in {found:?}");
    }

    // An overlay replaces the service.
    let overlay = "syntax = \"proto3\"; import \"riak_options.proto\"; import \"shop.proto\"; service Shop {
        rpc Order(shop.OrderReq) returns (shop.Receipt) { option (riak.operation) = { request: 3 response: 4 }; }
        rpc Watch(shop.WatchReq) returns (stream shop.Change) { option (riak.operation) = { done: \"last\" }; } }";
    let path = dir.path().join("mine.proto");
    fs::write(&path, overlay).unwrap();
    let found = notices_with(&[("codes", &codes), ("overlay", path.to_str().unwrap())]);
    assert!(!found.iter().any(|notice| notice.contains("shop.Shop")), "{found:?}");
}

#[test]
fn each_service_with_some_codes_has_a_notice_of_its_own() {
    let text = "syntax = \"proto3\"; import \"riak_options.proto\";
        message GetReq { option (riak.code) = 1; } message GetResp { option (riak.code) = 2; }
        message PutReq { option (riak.code) = 3; } message PutResp {} message Plain {}
        service A { rpc Do(Plain) returns (Plain); } service B { rpc Do(Plain) returns (Plain); }
        service Store { rpc Get(GetReq) returns (GetResp); rpc Put(PutReq) returns (PutResp); }
        service Feed { rpc Get(stream GetReq) returns (GetResp); }";
    let notices = notices(&Files::new(&[("a.proto", text)]), &[]);
    let expected = [
        "service A is left out, like 1 more: neither an option nor a table has the codes of its messages",
        "service Store is left out: neither an option nor a table has the message code of PutResp",
        "service Feed is left out: the request of Get is a stream",
    ];
    assert_eq!(notices.len(), expected.len(), "{notices:?}");
    for (notice, text) in notices.iter().zip(expected) {
        assert!(notice.contains(text), "{notice}");
    }
}

#[test]
fn a_declaration_that_takes_over_a_name_causes_a_notice() {
    let message = |name| format!("syntax = \"proto3\"; package p{name}; message M{name} {{}}");
    let shop = "syntax = \"proto3\"; message Order { enum Kind { A = 0; } Kind kind = 1; } message OrderRef {}
        message foo_bar {} message FooBar {}";
    let fields = "syntax = \"proto2\"; message Size { optional int32 maxLen = 1; optional int32 max_len = 2; }";
    let files = Files::new(&[
        ("price_v1.proto", message("1")),
        ("price-v1.proto", message("2")),
        ("shop.proto", shop.to_owned()),
        ("shop/order.proto", message("3")),
        ("size.proto", fields.to_owned()),
        // These messages have no module, so the names do not conflict.
        ("plain.proto", "syntax = \"proto3\"; message Item {}".to_owned()),
        ("plain/item.proto", message("4")),
    ]);
    let end = ": if one of them is new, check the programs that use this name";
    let expected = [
        "price_v1.proto: the module of price_v1.proto is `price_v1_` in Rust, because the module of price-v1.proto is `price_v1`",
        "shop.proto:1:28: the borrowed form of Order is `shop::OrderRef_` in Rust, because the message OrderRef is `shop::OrderRef`",
        "shop.proto:1:28: the module of the types inside Order is `shop::order_` in Rust, because the module of shop/order.proto is `shop::order`",
        "shop.proto:2:17: the message foo_bar is `shop::FooBar_` in Rust, because the message FooBar is `shop::FooBar`",
        "size.proto:1:50: the field Size.maxLen is `max_len_` in Rust, because the field Size.max_len is `max_len`",
    ];
    assert_eq!(notices(&files, &[]), expected.map(|notice| format!("{notice}{end}")));
}

#[test]
fn a_method_that_takes_over_a_name_causes_a_notice() {
    let text = "syntax = \"proto3\"; import \"riak_options.proto\"; message Done { option (riak.code) = 1; }
        message A { option (riak.code) = 2; } message B { option (riak.code) = 3; }
        service Shop { rpc Get(A) returns (Done); rpc get(B) returns (Done); }";
    let expected = "shop.proto: the method Shop.Get is `get_` in Rust, because the method Shop.get is `get`: if one of \
                    them is new, check the programs that use this name";
    assert_eq!(notices(&Files::new(&[("shop.proto", text)]), &[]), [expected]);
}

#[test]
fn a_field_that_takes_over_a_method_or_a_variant_causes_a_notice() {
    let text = "syntax = \"proto2\";
        message A { optional int32 _id = 1; optional int32 id = 2; }
        message B { optional int32 x = 1; optional int32 with_x = 2 [default = 1]; }
        message C { oneof o { int32 _id = 1; int32 Id = 2; } }
        message D { optional int32 maxLen = 1; optional int32 max_len = 2; }";
    let files = Files::new(&[("a.proto", text)]);
    let notices = |setters| {
        let notices = notices(&files, &[("setters", setters)]).into_iter();
        notices.map(|notice| notice.split(": ").nth(1).unwrap().to_owned()).collect::<Vec<_>>()
    };
    let variant = "the variant of C._id is `Id_` in Rust, because the variant of C.Id is `Id`";
    let field = "the field D.maxLen is `max_len_` in Rust, because the field D.max_len is `max_len`";
    assert_eq!(notices("false"), [variant, field]);
    assert_eq!(
        notices("true"),
        [
            "the setter of A._id is `with_id_` in Rust, because the setter of A.id is `with_id`",
            "the setter of B.x is `with_x_` in Rust, because the getter of B.with_x is `with_x`",
            variant,
            "the setter of C.Id is `with_id_` in Rust, because the setter of C._id is `with_id`",
            field,
        ]
    );
}

#[test]
fn a_missing_include_directory_causes_a_notice() {
    let files = Files::new(&[("a.proto", "syntax = \"proto3\";")]);
    let missing = files.dir().join("missing");
    let out = tempfile::tempdir().unwrap();
    let report =
        Config::new().out_dir(out.path()).compile(&files.paths(), &[files.dir(), &missing, &files.paths()[0]]).unwrap();
    let notices: Vec<_> = report.notices.iter().map(|notice| files.without_dir(&notice.to_string())).collect();
    assert_eq!(notices.len(), 2, "{notices:?}");
    assert!(notices[0].starts_with("missing: there is no such include directory"), "{notices:?}");
    assert!(notices[1].starts_with("a.proto: this is a file, not an include directory"), "{notices:?}");
}

#[test]
fn a_bytes_rule_for_a_string_field_changes_only_this_field() {
    let text = "syntax = \"proto2\"; package p; message M {
        optional string name = 1 [default = \"a\\\\n\"]; repeated string names = 2; map<string, string> map = 3;
        oneof o { string one = 4; } required string other = 5; extensions 10; }
        extend M { optional string extra = 10; }";
    let files = Files::new(&[("m.proto", text)]);
    let config = Config::new()
        .bytes(".p.M", BytesType::Vec)
        .bytes(".p.M.name", BytesType::Blob)
        .bytes("p.M.names", BytesType::Vec)
        .bytes(".p.M.map", BytesType::Blob)
        .bytes(".p.M.one", BytesType::Blob)
        .bytes(".p.extra", BytesType::Blob)
        .json(true);
    let texts = by_library(&files.schemas(), &config).unwrap();
    for part in [
        "pub name: Option<Blob>",
        "pub names: Vec<Vec<u8>>",
        "pub map: BTreeMap<String, Blob>",
        "One(Blob)",
        "pub other: String",
        "Extension<M, Option<Blob>",
        "Field::new(1, \"name\", table::Type::String)",
    ] {
        assert!(texts["m.rs"].contains(part), "{part} is not in {}", texts["m.rs"]);
    }
    let settings = [("bytes", ".p.M.name=blob"), ("bytes", ".p.M.other=blob")];
    assert_eq!(notices(&files, &settings), [""; 0]);
}

#[test]
fn an_extension_of_a_message_set_causes_a_notice() {
    let text = "syntax = \"proto2\"; message Set { option message_set_wire_format = true; extensions 4 to max; }
        message Item { extend Set { optional Item item = 4; } }";
    let found = notices(&Files::new(&[("a.proto", text)]), &[]);
    let expected = "a.proto:2:51: `message_set_wire_format` is not supported";
    assert_matches!(&found[..], [it] if it.starts_with(expected));
}

#[test]
fn strings_without_utf8_validation_cause_one_notice_unless_they_are_stored_as_bytes() {
    let text = "edition = \"2023\"; option features.utf8_validation = NONE;
        message A { string a = 1; map<int32, string> b = 2; string c = 3 [features.utf8_validation = VERIFY]; }";
    let files =
        Files::new(&[("a.proto", text), ("b.proto", "syntax = \"proto2\"; message B { optional string b = 1; }")]);
    let found = notices(&files, &[]);
    assert_matches!(&found[..], [it] if it.starts_with("a.proto:2:28: Rust strings have to be UTF-8"));
    assert_eq!(notices(&files, &[("bytes", ".A.a=vec"), ("bytes", ".A.b=vec")]), [""; 0]);
}

#[test]
fn a_json_name_that_another_enum_value_has_causes_a_notice() {
    let text = r#"edition = "2026"; import option "google/protobuf/json_options.proto"; enum E {
        A = 0 [(pb.enumvalue.json).string = "C"];
        B = 1 [(pb.enumvalue.json).string = "b"];
        C = 2 [(pb.enumvalue.json).string = "b"]; }"#;
    let files = Files::new(&[("a.proto", text)]);
    let expected = [(2, "C"), (4, "b")].map(|(line, name)| {
        format!(
            "a.proto:{line}:9: the JSON name {name:?} is ignored, because another value has it: choose another name"
        )
    });
    assert_eq!(notices(&files, &[("json", "true")]), expected);
    assert!(by_library(&files.schemas(), &Config::new().json(true)).unwrap()["a.rs"].contains(r#".json(&[("b", 1)])"#));
}

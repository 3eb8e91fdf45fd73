//! Tests message codes that do not come from options, but from a code table.

use std::assert_matches;

use crate::resolving::{codes_path, descriptors, operation, proto_dir, resolved, resolved_one};
use crate::source::Files;
use protoc_gen_riak::resolve::{CodeTable, Options, resolve};
use riak_codegen::model::{Direction, Mode, Schema};

const RIAK_FILES: [&str; 6] =
    ["riak.proto", "riak_dt.proto", "riak_kv.proto", "riak_search.proto", "riak_ts.proto", "riak_yokozuna.proto"];

fn with_codes(table: &str) -> Options {
    let table = CodeTable::parse("codes.csv", table).unwrap();
    Options { codes: Some(table), ..Options::default() }
}

/// Resolves a file with a code table.
fn resolve_with_table(text: &str, table: &str) -> (Schema, Vec<String>) {
    resolved_one("own.proto", text, &with_codes(table))
}

fn table() -> String {
    std::fs::read_to_string(codes_path()).unwrap()
}

fn methods(schema: &Schema) -> Vec<String> {
    let services = schema.services();
    services
        .flat_map(|service| {
            let name = &service.name;
            service.operations.iter().map(move |operation| format!("{name}.{}", operation.name))
        })
        .collect()
}

#[test]
fn a_table_alone_pairs_requests_and_responses_by_name() {
    let (schema, warnings) = resolved(&proto_dir(), &RIAK_FILES, &with_codes(&table()));
    let services: Vec<&str> = schema.services().map(|service| service.name.as_str()).collect();
    assert_eq!(services, ["Riak", "RiakDt", "RiakKv", "RiakSearch", "RiakTs", "RiakYokozuna"]);
    let methods = methods(&schema);
    for method in ["Riak.Ping", "RiakKv.Get", "RiakKv.ListKeys", "RiakDt.Fetch", "RiakTs.Query", "RiakTs.Ttb"] {
        assert!(methods.iter().any(|found| found == method), "{method} in {methods:?}");
    }
    // All streams are recognised as streams.
    for code in [17, 23, 40, 98] {
        assert_matches!(operation(&schema, code).mode, Mode::Stream { .. }, "{code}");
    }
    for code in [15, 25, 90] {
        assert_matches!(operation(&schema, code).mode, Mode::Conditional { .. }, "{code}");
    }
    for service in schema.services() {
        assert_eq!(service.error.unwrap().code, 0);
    }
    assert!(operation(&schema, 104).raw);
    // A response with an unrelated name cannot be inferred. For example, the response to code 31 has code 20.
    let without_method = |code| {
        let mut operations = schema.services().flat_map(|service| &service.operations);
        operations.all(|operation| operation.request_code != code)
    };
    for code in [31, 32, 56, 57, 60, 210, 218, 255] {
        assert!(without_method(code), "{code}");
    }
    // Users have not written these rows, so warnings would only hide those about their own.
    assert_eq!(warnings, [""; 0]);
}

#[test]
fn rows_that_riaks_table_lacks_cause_warnings() {
    let own_rows = "240,AcmeSizesReq,acme\n241,AcmeSizesResp,acme\n242,AcmePingReq,acme\n243,AcmeWipeReq,acme\n\
                    244,AcmeReadReq,other\n";
    let text = "import \"riak.proto\"; message AcmeSizesReq { optional RpbPair pair = 1; }
        message AcmeSizesResp { optional bool done = 1; } message AcmeWipeReq {}";
    let (_, warnings) = resolved_one("acme.proto", text, &with_codes(&(table() + own_rows)));
    let expected = [
        "AcmeSizesReq (240) gets the response AcmeSizesResp (241) in several frames, the last with \"done\"",
        "the schema has no message AcmePingReq (242): it is treated as a frame without a body",
        "no code belongs to a message AcmePingResp of the request's package: AcmePingReq (242) gets a type",
        "no code belongs to a message AcmeWipeResp of the request's package: AcmeWipeReq (243) gets a type",
        "other.proto is not among the schemas: 1 of its codes have a name, but no message (AcmeReadReq)",
    ];
    assert_eq!(warnings.len(), expected.len(), "{warnings:?}");
    for text in expected {
        assert!(warnings.iter().any(|warning| warning.contains(text)), "{text} is not in {warnings:?}");
    }
}

#[test]
fn a_misspelt_name_in_a_table_has_a_hint() {
    let (_, warnings) = resolve_with_table("message GetReq {}\nmessage GetResp {}\n", "9,GETREQ,own\n10,GetRsp,own\n");
    for (wrong, right) in [("GETREQ (9)", "GetReq"), ("GetRsp (10)", "GetResp")] {
        let has_hint =
            |warning: &String| warning.contains(wrong) && warning.ends_with(&format!("did you mean \"{right}\"?"));
        assert!(warnings.iter().any(has_hint), "{wrong}: {warnings:?}");
    }
}

#[test]
fn a_table_alone_gives_every_code_its_message() {
    let (schema, _) = resolved(&proto_dir(), &RIAK_FILES, &with_codes(&table()));
    assert_eq!(schema.frames.len(), table().lines().count());
    for frame in &schema.frames {
        let foreign = (128..=130).contains(&frame.code);
        assert_eq!(frame.message.is_none(), foreign, "{}", frame.name);
        let nested = [102, 103].contains(&frame.code);
        assert_eq!(frame.direction == Direction::Nested, nested, "{}", frame.name);
        if let Some(id) = frame.message {
            assert_eq!(schema.message(id).code, Some(frame.code));
        }
    }
    let ping = schema.messages.iter().find(|message| message.full_name == "RpbPingReq").unwrap();
    assert_eq!((ping.path.module.as_slice(), ping.ref_name.as_str()), (&["riak".to_owned()][..], "RpbPingReqRef"));
    assert!(schema.files[ping.file.0].messages.iter().any(|id| schema.message(*id) == ping));
}

#[test]
fn options_take_precedence_over_the_table() {
    let overlay = ["riak_services.proto"];
    let (plain, _) = resolved(&proto_dir(), &overlay, &Options::default());
    let (schema, warnings) = resolved(&proto_dir(), &overlay, &with_codes(&table()));
    assert_eq!(methods(&schema), methods(&plain));
    assert_eq!(warnings, [""; 0]);
    let added: Vec<u8> = schema
        .frames
        .iter()
        .filter(|frame| plain.frames.iter().all(|known| known.code != frame.code))
        .map(|frame| frame.code)
        .collect();
    assert_eq!(added, [102, 103]);
    // A private extension gets a code and a method in addition to the declared codes and methods.
    let extended = format!("{}37,RpbTouchReq,riak_kv\n38,RpbTouchResp,riak_kv\n", table());
    let (schema, warnings) = resolved(&proto_dir(), &overlay, &with_codes(&extended));
    let touch = operation(&schema, 37);
    assert_eq!((touch.rust_name.as_str(), touch.response_code), ("touch", 38));
    assert_eq!(schema.services().filter(|service| service.name == "RiakKv").count(), 1);
    assert_eq!(warnings.len(), 3, "{warnings:?}");
}

#[test]
fn the_request_that_clones_an_object_does_not_hide_the_clone_of_its_client() {
    for (files, method) in [(&RIAK_FILES[..], "clone_"), (&["riak_services.proto"], "clone_object")] {
        let (schema, _) = resolved(&proto_dir(), files, &with_codes(&table()));
        let clone = operation(&schema, 35);
        assert_eq!((clone.rust_name.as_str(), clone.response_code), (method, 36));
    }
}

#[test]
fn a_table_that_contradicts_the_schema_is_an_error() {
    let set = descriptors(&proto_dir(), &["riak_services.proto"]);
    let options = with_codes("9,RpbPutReq,riak_kv\n250,RpbGetReq,riak_kv\n");
    let errors = resolve(&set, &["riak_services.proto".to_owned()], &options).unwrap_err().to_string();
    let lines: Vec<&str> = errors.lines().collect();
    assert_eq!(lines.len(), 2, "{errors}");
    assert!(lines[0].starts_with("codes.csv:1:3: code 9 belongs to RpbGetReq in the schema"), "{errors}");
    assert!(lines[1].starts_with("codes.csv:2:5: RpbGetReq already has the code 9"), "{errors}");
}

#[test]
fn table_without_files_puts_messages_beside_their_counterparts() {
    let options = with_codes("1,GetReq\n2,GetResp\n3,Note\n4,PingReq\n5,PingResp\n6,frames\n");
    let (schema, _) =
        resolved_one("my/own.proto", "message GetReq { optional Note note = 1; }\nmessage Note {}", &options);
    let module = |name: &str| {
        let found = schema.messages.iter().find(|message| message.full_name == name).unwrap();
        found.path.module.join("::")
    };
    assert_eq!(module("GetResp"), "my::own");
    assert_eq!(module("PingReq"), "frames");
    let services: Vec<_> = schema.services().map(|service| (&*service.name, service.operations.len())).collect();
    // The service of the added file would be called `Frames`, but the message `frames` already has this name.
    assert_eq!(services, [("Own", 1), ("Frames_", 1)]);
    let file = schema.files.last().unwrap();
    assert_eq!((file.name.as_str(), file.emit, file.messages.len()), ("frames.proto", true, 3));
    let note = schema.frames.iter().find(|frame| frame.name == "Note").unwrap();
    assert_eq!(note.direction, Direction::Nested);
}

#[test]
fn the_operations_of_a_file_are_one_service_whatever_its_name() {
    let messages = |more: &str| {
        let names = ["GetReq", "GetResp", "PutReq", "PutResp"];
        names.map(|name| format!("message {name} {{}}\n")).concat() + more
    };
    let files = Files::new(&[
        // The service would have the same name as a message.
        ("order.proto", &format!("package order;\n{}", messages("message Order {}"))),
        ("old/order.proto", &format!("package old;\n{}", messages(""))),
    ]);
    let table = "1,order.GetReq,order\n2,order.GetResp,order\n3,order.PutReq,order\n4,order.PutResp,order\n\
                 5,old.GetReq,old/order\n6,old.GetResp,old/order\n7,old.PutReq,old/order\n8,old.PutResp,old/order\n";
    let names = ["order.proto", "old/order.proto"];
    for table in [table, &table.replace(",order\n", "\n").replace(",old/order\n", "\n")] {
        let (schema, _) = resolved(files.dir(), &names, &with_codes(table));
        let services = schema.files.iter().flat_map(|file| file.services.iter().map(|service| (&*file.name, service)));
        let services: Vec<_> = services
            .map(|(file, service)| {
                let codes =
                    service.operations.iter().map(|operation| (operation.request_code, operation.response_code));
                (file, service.name.as_str(), codes.collect::<Vec<_>>())
            })
            .collect();
        assert_eq!(
            services,
            [("old/order.proto", "Order", vec![(5, 6), (7, 8)]), ("order.proto", "Order_", vec![(1, 2), (3, 4)])]
        );
    }
}

#[test]
fn nested_requests_are_paired_and_named_after_their_parents() {
    let text = "message Get { message Req {} message Resp {} }\n\
                message Put { message Req {} message Resp {} }\nmessage Ping { message Req {} }";
    let table = "1,Get.Req\n2,Get.Resp\n3,Put.Req\n4,Put.Resp\n5,Ping.Req\n";
    let (schema, warnings) = resolve_with_table(text, table);
    assert_eq!(methods(&schema), ["Own.Get", "Own.Put"]);
    assert_eq!((operation(&schema, 1).response_code, operation(&schema, 3).response_code), (2, 4));
    assert_eq!(
        warnings,
        [
            "codes.csv:1:3: Get.Req (1) gets the response Get.Resp (2) in one frame, according to their names; \
             the method is `get`",
            "codes.csv:3:3: Put.Req (3) gets the response Put.Resp (4) in one frame, according to their names; \
             the method is `put`",
            "codes.csv:5:3: no code belongs to a message Ping.Resp of the request's package: Ping.Req (5) gets a \
             type and a code, but no method; declare an rpc to give it one",
        ]
    );
}

#[test]
fn a_declared_service_gives_the_operations_of_a_table_its_error_frame() {
    let text = "syntax = \"proto3\"; import \"riak_options.proto\";\nmessage GetReq {}\nmessage GetResp {}\n\
                message Fault { string text = 1; }\n\
                service Own { option (riak.error) = { code: 9 type: \"Fault\" text: \"text\" }; }";
    let (schema, warnings) = resolve_with_table(text, "1,GetReq\n2,GetResp\n9,Fault\n");
    assert_eq!(methods(&schema), ["Own.Get"]);
    assert_eq!(schema.services().next().unwrap().error.unwrap().code, 9);
    assert_eq!(
        warnings,
        ["codes.csv:1:3: GetReq (1) gets the response GetResp (2) in one frame, according to their names; \
          the method is `get`"]
    );
}

/// Resolves a schema with a request and a response for each name. Returns the methods that the warnings name.
fn methods_in_warnings(names: &[&str], declarations: &str) -> Vec<String> {
    let messages = names.iter().flat_map(|name| [format!("{name}Req"), format!("{name}Resp")]);
    let (messages, rows): (String, String) = messages
        .zip(232..)
        .map(|(message, code)| (format!("message {message} {{}}\n"), format!("{code},{message},own\n")))
        .unzip();
    let (_, warnings) = resolve_with_table(&(messages + declarations), &rows);
    warnings.iter().filter_map(|warning| Some(warning.split_once("; the method is ")?.1.to_owned())).collect()
}

#[test]
fn the_warning_about_a_pair_shows_that_a_new_row_renames_its_method() {
    assert_eq!(methods_in_warnings(&["CountKeys"], ""), ["`keys`"]);
    assert_eq!(methods_in_warnings(&["CountKeys", "DropKeys"], ""), ["`count_keys`", "`drop_keys`"]);
}

#[test]
fn the_warning_about_a_pair_has_the_final_name_if_the_usual_one_is_taken() {
    assert_eq!(methods_in_warnings(&["CartNew", "CartType"], ""), ["`new_`", "`r#type`"]);
    let service = "service Own { rpc Keys(CountAllReq) returns (CountAllResp); }";
    assert_eq!(methods_in_warnings(&["CountKeys", "CountAll"], service), ["`keys_`"]);
}

#[test]
fn a_table_without_requests_causes_a_warning() {
    let (schema, warnings) =
        resolve_with_table("message GetRequest {}\nmessage GetResponse {}", "1,GetRequest\n2,GetResponse\n");
    assert_eq!((schema.frames.len(), schema.services().count()), (2, 0));
    assert_eq!(
        warnings,
        ["codes.csv:1:3: this table has no request, such as GetReq with the response GetResp: its messages get \
          codes, but no methods; declare an rpc for each request to give it one"]
    );
}

#[test]
fn a_request_of_another_crate_gets_no_method() {
    let mapped = vec![(".own.GetReq".to_owned(), "::other::GetReq".to_owned())];
    let options = Options { extern_paths: mapped, ..with_codes("1,GetReq\n2,GetResp\n") };
    let (schema, _) = resolved_one("own.proto", "package own;\nmessage GetReq {}\nmessage GetResp {}", &options);
    assert_eq!((schema.frames.len(), schema.services().count()), (2, 0));
}

#[test]
fn a_table_names_messages_by_the_end_of_their_names() {
    let names = ["own.v1.Get.Req", "v1.Get.Req", "Get.Req", "Req"];
    for name in names {
        let (schema, _) = resolve_with_table(
            "package own.v1;\nmessage Get { message Req {} message Resp {} }",
            &format!("1,{name}\n"),
        );
        let codes: Vec<_> = schema.messages.iter().filter(|message| message.code == Some(1)).collect();
        assert_eq!(codes.len(), 1);
        assert_eq!(codes[0].full_name, "own.v1.Get.Req", "{name}");
    }
}

#[test]
fn a_complete_name_in_a_table_matches_only_that_message() {
    let files = Files::new(&[
        ("shop.proto", "package shop;\nmessage GetReq {}"),
        ("old.proto", "package old.shop;\nmessage GetReq {}"),
    ]);
    let (schema, _) = resolved(files.dir(), &["shop.proto", "old.proto"], &with_codes("1,shop.GetReq\n"));
    let coded = schema.messages.iter().find(|message| message.code == Some(1)).unwrap();
    assert_eq!(coded.full_name, "shop.GetReq");
}

#[test]
fn messages_nested_in_requests_can_have_codes() {
    let files = Files::new(&[(
        "own.proto",
        "import \"riak_options.proto\";\nmessage Item { option (riak.code) = 1; }\nmessage Items { repeated Item items = 1; }\n\
         message Tree { repeated Tree children = 1; }",
    )]);
    // `Item` is a frame because of its option. `Tree` is a frame because a message cannot occur only inside itself.
    let (schema, _) = resolved(files.dir(), &["own.proto"], &with_codes("2,Tree\n"));
    let directions: Vec<_> = schema.frames.iter().map(|frame| (&*frame.name, frame.direction)).collect();
    assert_eq!(directions, [("Item", Direction::Both), ("Tree", Direction::Both)]);
}

#[test]
fn numbers_in_comments_are_no_codes() {
    let text = "// 1 - GetReq\n// 2 - GetResp\nmessage GetReq {} message GetResp {}";
    let (schema, warnings) = resolved_one("a.proto", text, &Options::default());
    assert!(schema.frames.is_empty() && warnings.is_empty());
}

/// Resolves schemas, which are named `f0.proto` and so on, with rows that spaces separate. Returns the codes of each
/// request and its response, and the warnings; or the errors.
fn pairs(schemas: &[&str], rows: &str) -> Result<(Vec<(u8, u8)>, String), String> {
    let names: Vec<String> = (0..schemas.len()).map(|index| format!("f{index}.proto")).collect();
    let files = Files::new(&names.iter().zip(schemas).collect::<Vec<_>>());
    let set = descriptors(files.dir(), &names.iter().map(String::as_str).collect::<Vec<_>>());
    let (schema, warnings) =
        resolve(&set, &names, &with_codes(&rows.replace(' ', "\n"))).map_err(|errors| errors.to_string())?;
    let operations = schema.services().flat_map(|service| &service.operations);
    let pairs = operations.map(|operation| (operation.request_code, operation.response_code)).collect();
    Ok((pairs, warnings.iter().map(ToString::to_string).collect()))
}

#[test]
fn a_nested_request_does_not_get_the_response_in_another_message() {
    for other in ["message Other { message Resp {} }", ""] {
        let (pairs, warnings) = pairs(&["message Get { message Req {} }", other], "1,Get.Req 2,Other.Resp").unwrap();
        assert_eq!(pairs, []);
        assert!(
            warnings
                .contains("no code belongs to a message Get.Resp of the request's package: Get.Req (1) gets a type"),
            "{warnings}"
        );
    }
}

#[test]
fn responses_without_a_message_are_paired_by_their_names_in_the_table() {
    let nested = "package p; message Put { message Req {} } message Del { message Req {} }";
    for rows in ["1,Put.Req 2,Put.Resp 3,Del.Req 4,Del.Resp", "1,p.Put.Req 2,Put.Resp 3,Del.Req 4,p.Del.Resp"] {
        assert_eq!(pairs(&[nested], rows).unwrap().0, [(1, 2), (3, 4)], "{rows}");
    }
    let versions = ["package p.v1; message PutReq {}", "package p.v2; message PutReq {}"];
    assert_eq!(pairs(&versions, "1,v1.PutReq 2,v1.PutResp 3,v2.PutReq 4,v2.PutResp").unwrap().0, [(1, 2), (3, 4)]);
    assert_eq!(pairs(&versions, "1,v1.PutReq 3,v2.PutReq 4,v2.PutResp").unwrap().0, [(3, 4)]);
}

#[test]
fn none_of_several_possible_responses_is_chosen() {
    let schema = "message GetReq {} message A { message GetResp {} } message B { message GetResp {} }";
    let (pairs, warnings) = pairs(&[schema], "1,GetReq 2,A.GetResp 3,B.GetResp").unwrap();
    assert_eq!(pairs, []);
    assert!(warnings.contains("could be A.GetResp (2) or B.GetResp (3)"), "{warnings}");
}

#[test]
fn messages_of_two_packages_are_never_paired() {
    let (request, response) = ("package users; message GetReq {}", "package orders; message GetResp {}");
    for (schemas, rows) in [
        ([request, response], "1,users.GetReq 2,orders.GetResp"),
        ([request, response], "1,GetReq 2,GetResp"),
        ([request, response], "1,GetReq,f0 2,GetResp,f1"),
        ([request, "message GetResp {}"], "1,GetReq 2,GetResp"),
        ([request, "package users.v2; message GetResp {}"], "1,GetReq 2,GetResp"),
        // In these cases, one of the messages or both are not declared.
        ([request, ""], "1,users.GetReq 2,orders.GetResp"),
        ([request, "package orders;"], "1,GetReq,f0 2,GetResp,f1"),
        (["", response], "1,users.GetReq 2,orders.GetResp"),
        (["package users;", response], "1,GetReq,f0 2,GetResp,f1"),
        (["", ""], "1,users.GetReq 2,orders.GetResp"),
    ] {
        let (pairs, warnings) = pairs(&schemas, rows).unwrap();
        assert_eq!(pairs, [], "{schemas:?} {rows}");
        assert!(warnings.contains("but no method; declare an rpc"), "{warnings}");
    }
}

#[test]
fn the_only_possible_response_is_chosen_and_named_in_full() {
    for (request, response, rows, full_name) in [
        ("package a; message GetReq {}", "package a; message GetResp {}", "1,a.GetReq 2,GetResp", "a.GetResp"),
        ("", "package a; message GetResp {}", "1,GetReq 2,a.GetResp", "a.GetResp"),
        ("message In { message GetReq {} }", "message Out { message GetResp {} }", "1,GetReq 2,GetResp", "Out.GetResp"),
        ("message In { message Req {} }", "message Out { message Resp {} }", "1,Req 2,Resp", "Out.Resp"),
        ("message Get { message Req {} }", "", "1,Req 2,Resp", "Resp"),
        ("package a; message GetReq {}", "", "1,GetReq 2,GetResp 3,b.GetResp", "GetResp"),
    ] {
        let (pairs, warnings) = pairs(&[request, response], rows).unwrap();
        assert_eq!(pairs, [(1, 2)], "{rows}");
        assert!(warnings.contains(&format!("gets the response {full_name} (2)")), "{warnings}");
    }
}

#[test]
fn a_row_contradicts_the_code_of_another_message_with_the_same_last_name() {
    let nested = "import \"riak_options.proto\";
        message Get { message Req { option (riak.code) = 3; } } message Put { message Req { option (riak.code) = 1; } }";
    for rows in ["1,Get.Req 2,Get.Resp 3,Put.Req 4,Put.Resp", "1,Del.Req"] {
        let errors = pairs(&[nested], rows).unwrap_err();
        assert!(errors.contains("code 1 belongs to Put.Req in the schema"), "{errors}");
    }
    let packages = [
        "package a; import \"riak_options.proto\"; message GetReq { option (riak.code) = 1; } message GetResp {}",
        "package b; message GetReq {}",
    ];
    for rows in ["1,b.GetReq", "1,GetReq,f1"] {
        assert!(pairs(&packages, rows).unwrap_err().contains("code 1 belongs to a.GetReq in the schema"), "{rows}");
    }
    for rows in ["1,GetReq 2,GetResp", "1,GetReq,f0 2,GetResp,f0", "1,earlier_package.GetReq 2,GetResp"] {
        assert_eq!(pairs(&packages, rows).unwrap().0, [(1, 2)], "{rows}");
    }
}

#[test]
fn a_row_that_names_several_nested_messages_is_an_error() {
    let schemas = ["package a; message Get { message Req {} }", "package b; message Get { message Req {} }"];
    let errors = pairs(&schemas, "1,Get.Req").unwrap_err();
    assert!(errors.contains("several messages are called Get.Req (a.Get.Req, b.Get.Req)"), "{errors}");
}

#[test]
fn the_file_of_a_row_may_be_any_of_several_with_that_name() {
    let with_code = "import \"riak_options.proto\"; message GetReq { option (riak.code) = 200; }";
    for (v1, v2) in [("message GetReq {}", with_code), ("", "message GetReq {}")] {
        let files = Files::new(&[
            ("other.proto", "package other; message GetReq {}".to_owned()),
            ("v1/shop.proto", format!("package v1; {v1}")),
            ("v2/shop.proto", format!("package v2; {v2}")),
        ]);
        let names = ["other.proto", "v1/shop.proto", "v2/shop.proto"];
        let (schema, _) = resolved(files.dir(), &names, &with_codes("200,GetReq,shop\n"));
        assert_eq!(schema.message(schema.frames[0].message.unwrap()).full_name, "v2.GetReq");
    }
}

//! Tests that a setting that is given twice never loses one of its values.

use std::assert_matches;

use protoc_gen_riak::{BytesType, Config, Error};

use crate::generating::{by_library, command, protoc, run};
use crate::source::Files;

fn files() -> Files {
    Files::new(&[
        ("a.proto", "syntax = 'proto3'; message GetReq { bytes key = 1; } message GetResp { bytes value = 1; }"),
        ("requests.csv", "232,GetReq\n"),
        ("responses.csv", "name;code\nGetResp;233\n"),
        ("conflict.csv", "232,GetResp\n"),
    ])
}

#[test]
fn all_tables_of_codes_are_read() {
    let files = files();
    let schemas = files.schemas().only(&["a.proto"]);
    let [requests, responses, conflict] =
        ["requests", "responses", "conflict"].map(|name| format!("{}/{name}.csv", files.dir().display()));
    let code = by_library(&schemas, &Config::new().codes(&requests).codes(&responses)).unwrap();
    assert!(code["message_code.rs"].contains("GetReq = 232") && code["message_code.rs"].contains("GetResp = 233"));
    for program in [command, protoc] {
        assert_eq!(
            run(program, &schemas, &[("codes", &requests), ("codes", &responses), ("codes", &requests)]).0,
            code
        );
    }
    let error = by_library(&schemas, &Config::new().codes(&requests).codes(&conflict)).unwrap_err().to_string();
    assert!(
        error.contains("conflict.csv:1:5: code 232 is taken by GetReq") && error.contains("requests.csv:1"),
        "{error}"
    );
}

#[test]
fn two_values_of_which_one_would_apply_are_an_error() {
    let (files, out) = (files(), tempfile::tempdir().unwrap());
    let schemas = files.schemas().only(&["a.proto"]);
    for (name, first, second) in [
        ("server", "true", "false"),
        ("runtime", "::a", "::b"),
        ("riak_client", "::a", "::b"),
        ("client_feature", "a", "b"),
        ("bytes", "vec", ".=blob"),
        ("unknown_fields", ".GetReq=true", "GetReq=false"),
        ("extern_path", ".GetReq=::a", ".GetReq=::b"),
    ] {
        for program in [command, protoc] {
            let output = program(&schemas, &[(name, first), (name, second)], out.path());
            let error = String::from_utf8(output.stderr).unwrap();
            assert!(!output.status.success() && error.contains(&format!("{name}: is given twice")), "{error}");
            run(program, &schemas, &[(name, first), (name, first)]);
        }
    }
    let other = out.path().join("other");
    assert_eq!(command(&schemas, &[("out", other.to_str().unwrap())], out.path()).status.code(), Some(2));
    run(command, &schemas, &[("bytes", ".GetReq=vec"), ("bytes", ".GetResp=blob")]);
}

#[test]
fn only_the_switches_of_a_config_can_be_set_again() {
    let files = files();
    let schemas = files.schemas().only(&["a.proto"]);
    for config in [
        Config::new().server_feature("a").server_feature("b"),
        Config::new().bytes(".", BytesType::Vec).bytes(".", BytesType::Blob),
        Config::new().runtime("::a").unwrap().runtime("::b").unwrap(),
    ] {
        assert_matches!(by_library(&schemas, &config), Err(Error::Parameter { .. }), "{config:?}");
    }
    let set_again = by_library(&schemas, &Config::new().borrowed(false).borrowed(true)).unwrap();
    assert_eq!(set_again, by_library(&schemas, &Config::new()).unwrap());
}

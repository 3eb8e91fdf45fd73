//! Tests which values settings accept, and the errors for all other values.

use super::*;

#[test]
fn every_setting_in_the_list_can_be_set() {
    let mut settings = Settings::default();
    for setting in SETTINGS {
        let value = match setting.value {
            "BOOL" | "[PATH=]BOOL" => "false",
            "[PATH=]TYPE" => ".RpbContent.value=vec",
            "PROTO=RUST" => "riak.proto=::mine",
            "[PATH=]ATTRIBUTE" => "#[serde(rename = \"x\")]",
            "RUST" => "::mine",
            _ => "x",
        };
        settings.set(setting.name, value).unwrap();
        assert!(settings.set(setting.name, "").is_err());
    }
    assert!(!settings.emit.borrowed && !settings.emit.client && !settings.emit.server);
    assert_eq!(settings.resolve.bytes, [(".RpbContent.value".to_owned(), BytesType::Vec)]);
    assert_eq!(settings.resolve.unknown_fields, [(".".to_owned(), false)]);
}

#[test]
fn riak_client_maps_the_riak_schemas_in_the_set() {
    let mut settings = Settings::default();
    settings.set("riak_client", "::riak_client").unwrap();
    settings.set("extern_path", "riak_kv.proto=::mine").unwrap();
    let mut set = FileDescriptorSet::default();
    for name in ["riak.proto", "riak_options.proto", "shop.proto"] {
        set.file.push(FileDescriptorProto { name: Some(name.to_owned()), ..Default::default() });
    }
    let paths = settings.resolve_options(&set).unwrap().extern_paths;
    let expected = [("riak.proto", "::riak_client"), ("riak_kv.proto", "::mine")];
    assert_eq!(paths, expected.map(|(proto, rust)| (proto.to_owned(), rust.to_owned())));
}

#[test]
fn a_binary_file_is_rejected_as_a_code_table() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("codes.csv");
    fs::write(&path, b"\x00\xffab\n\xfe").unwrap();
    let settings = Settings { codes: vec![path], ..Settings::default() };
    let error = settings.resolve_options(&FileDescriptorSet::default()).unwrap_err().to_string();
    assert!(error.contains("codes.csv: the file is not UTF-8 text"), "{error}");
}

#[test]
fn a_code_table_is_read_in_the_encodings_of_spreadsheets() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("codes.csv");
    let clean = CodeTable::parse(&path.display().to_string(), "1,A\n").unwrap();
    for bytes in [&b"\xff\xfe1\0,\0A\0"[..], b"\xfe\xff\x001\0,\0A", b"1,A,,Gr\xf6\xdfe"] {
        fs::write(&path, bytes).unwrap();
        let settings = Settings { codes: vec![path.clone()], ..Settings::default() };
        assert_eq!(settings.resolve_options(&FileDescriptorSet::default()).unwrap().codes, Some(clean.clone()));
    }
}

#[test]
fn errors_say_what_to_write() {
    let error = |name, value| Settings::default().set(name, value).unwrap_err().to_string();
    assert_eq!(error("borowed", "true"), "borowed: there is no such setting; did you mean borrowed?");
    assert_eq!(error("bytes", "string"), "bytes: there is no type string: write blob, vec or bytes");
    assert_eq!(error("client", "yes"), "client: write true or false, and not yes");
    assert!(error("extern_path", "x").contains("PROTO=RUST"));
    assert_eq!(error("runtime", "a-b"), "runtime: a-b is not a Rust path: write one such as ::riak_runtime");
    for path in ["a::", "::crate::a", "a::self", "Self", "_", "crate::fn", "a b"] {
        assert!(check_rust_path(path, "::x").is_err(), "{path}");
    }
    assert!(error("zzz", "1").contains("codes, overlay"));
}

#[test]
fn feature_names_must_be_valid_in_cargo() {
    let set = |setting, name| {
        let mut settings = Settings::default();
        settings.set(setting, name).unwrap();
        settings.resolve_options(&FileDescriptorSet::default()).map(drop).map_err(|error| error.to_string())
    };
    for setting in ["client_feature", "server_feature"] {
        for name in ["client", "_x", "2024", "serde-1.0+x", "größe"] {
            assert_eq!(set(setting, name), Ok(()));
        }
        for name in ["a b", "dep:tokio", "tokio/net", "-a", "+a", ".a", "a\"", "client?"] {
            let expected = format!(
                "{setting}: \"{name}\" cannot be the name of a feature of your crate: write letters, digits, _, -, + and ., \
                 and begin with a letter, a digit or _"
            );
            assert_eq!(set(setting, name), Err(expected));
        }
    }
}

//! Tests that the name of a built-in schema is an input, like the path of a file.

use std::path::Path;

use protoc_gen_riak::{Config, Error};

use crate::generating::{Schemas, Texts, assert_same, by_command, by_library, riak_schemas, texts};
use crate::source::Files;

fn generate(name: &str, include: &Path) -> Result<Texts, Error> {
    by_library(&Schemas { dir: include.to_owned(), files: vec![name.into()] }, &Config::new())
}

#[test]
fn the_name_of_riaks_overlay_gives_all_of_riaks_code() {
    let expected = by_library(&riak_schemas(), &Config::new()).unwrap();
    let dir = tempfile::tempdir().unwrap();
    let schemas = Schemas { dir: dir.path().to_owned(), files: vec!["riak_services.proto".into()] };
    assert_same(&by_command(&schemas, &[]), &expected, "the command differs from a run with the files");

    let report = Config::new().out_dir(dir.path()).compile(&["riak_services.proto"], &[dir.path()]).unwrap();
    assert_eq!((report.read, report.notices), (vec![], vec![]));
    assert_same(&texts(dir.path()), &expected, "the library differs from a run with the files");
}

#[test]
fn the_name_of_a_standard_file_is_an_input() {
    let dir = tempfile::tempdir().unwrap();
    let texts = generate("google/protobuf/timestamp.proto", dir.path()).unwrap();
    assert!(texts["google/protobuf/timestamp.rs"].contains("pub struct Timestamp {"));
}

#[test]
fn a_file_hides_the_built_in_schema_of_its_name() {
    let files = Files::new(&[("riak_kv.proto", "message Mine {}")]);
    let texts = generate("riak_kv.proto", files.dir()).unwrap();
    assert!(texts["riak_kv.rs"].contains("pub struct Mine {") && !texts["riak_kv.rs"].contains("RpbGetReq"));
}

#[test]
fn a_missing_path_that_ends_with_a_built_in_name_is_an_error() {
    let dir = tempfile::tempdir().unwrap();
    for path in ["proto/riak_kv.proto", "./riak_kv.proto"] {
        let error = generate(path, dir.path()).unwrap_err().to_string();
        assert!(error.starts_with(&format!("{path}: the file does not exist")), "{error}");
    }
}

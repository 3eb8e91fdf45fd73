//! Directories with files that conflict with the built-in schemas, for the tests of `riak-node` and `riak-cli`.

use std::fmt::Debug;
use std::fs;
use std::path::Path;

use tempfile::TempDir;

const UNRELATED: &str = "syntax = \"proto3\"; message Settings { string host = 1; }";
const RIAK: &str = include_str!("../../../proto/riak.proto");

/// As in `riak_pb` 1.4.4.0, there is no `datatype`.
const RIAK_1_4: &str = "message RpbErrorResp { required bytes errmsg = 1; required uint32 errcode = 2; }
    message RpbBucketProps { optional uint32 n_val = 1; optional bool allow_mult = 2; }";

/// A user's schema that imports none of Riak's messages.
pub(crate) const CHESS: &str = "syntax = \"proto3\"; message Move { string to = 1; }";

/// Creates a directory with files of these names and texts.
pub(crate) fn dir_with(files: &[(&str, &str)]) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in files {
        let path = dir.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    dir
}

/// Calls `check` with the path of each kind of schema for which `--proto` leaves out Riak's schema.
pub(crate) fn for_each_conflicting_schema(check: impl Fn(&str)) {
    let options = include_str!("../../../proto/riak_options.proto");
    let own_option = "import 'google/protobuf/descriptor.proto';
        extend google.protobuf.FieldOptions { optional bool own = 50104; }";
    for files in [
        &[("riak.proto", UNRELATED)][..],
        &[("riak_services.proto", UNRELATED)],
        &[("app.proto", "import 'v/riak.proto';"), ("v/riak.proto", RIAK)],
        &[("app.proto", "import 'riak_options.proto'; message Move { option (riak.code) = 9; }")],
        &[("app.proto", own_option)],
        &[("app.proto", "import 'third_party/riak_options.proto';"), ("third_party/riak_options.proto", options)],
    ] {
        check(dir_with(files).path().join(files[0].0).to_str().unwrap());
    }
}

/// Checks that `run` returns the same for an empty directory as for directories whose files have the names of built-in
/// schemas, and returns that result.
#[track_caller]
pub(crate) fn same_in_all_dirs<T: Debug + PartialEq>(mut run: impl FnMut(&Path) -> T) -> T {
    // As in `riak_pb` 2.0.0.15.
    let renumbered = include_str!("../../../proto/riak_dt.proto").replace("updates = 2", "updates = 3");
    assert!(renumbered.contains("updates = 3"));
    let cases = [
        ("an unrelated schema", &[("riak.proto", UNRELATED)][..]),
        ("one of Riak's schemas", &[("riak.proto", RIAK)]),
        ("other field numbers", &[("riak.proto", RIAK), ("riak_dt.proto", &renumbered)]),
        ("fewer fields", &[("riak.proto", RIAK_1_4)]),
        ("an invalid schema", &[("riak.proto", "message {")]),
        ("unrelated services", &[("riak_services.proto", UNRELATED)]),
        ("unrelated options", &[("riak_options.proto", UNRELATED)]),
    ];
    let expected = run(dir_with(&[]).path());
    let results = cases.into_iter().map(|(case, files)| (case, run(dir_with(files).path())));
    let different: Vec<_> = results.filter(|(_, result)| *result != expected).collect();
    assert!(different.is_empty(), "expected {expected:?}, found {different:#?}");
    expected
}

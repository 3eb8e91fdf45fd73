//! Helpers that read the schemas of a test, with and without `protoc`, and resolve them.

use std::path::{Path, PathBuf};

use protoc_gen_riak::descriptor::FileDescriptorSet;
use protoc_gen_riak::resolve::{Options, resolve};
use protoc_gen_riak::source::{Sources, load};
use riak_codegen::model::{Operation, Schema};

use crate::source::{Files, protoc_descriptors};

/// Returns the directory of Riak's schemas.
pub(crate) fn proto_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../proto")
}

/// Returns `protoc`'s descriptors of files in a directory and of their imports.
pub(crate) fn descriptors(dir: &Path, files: &[&str]) -> FileDescriptorSet {
    let include = [dir, &proto_dir(), &protoc_bin_vendored::include_path().unwrap()];
    protoc_descriptors(&include, &["--experimental_editions"], files)
}

/// Resolves files in a directory, and returns the model and the warnings. Checks that the result is the same without
/// `protoc`.
pub(crate) fn resolved(dir: &Path, files: &[&str], options: &Options) -> (Schema, Vec<String>) {
    let found = resolved_set(&descriptors(dir, files), files, options);
    let (schema, warnings) = resolved_set(&loaded(dir, files), files, options);
    assert_eq!(warnings, found.1);
    assert_eq!(schema, found.0);
    found
}

/// Resolves a single file with this name and text.
pub(crate) fn resolved_one(name: &str, text: &str, options: &Options) -> (Schema, Vec<String>) {
    resolved(Files::new(&[(name, text)]).dir(), &[name], options)
}

/// Returns the descriptors of files, read without `protoc`.
pub(crate) fn loaded(dir: &Path, files: &[&str]) -> FileDescriptorSet {
    let include = vec![dir.to_owned(), proto_dir(), protoc_bin_vendored::include_path().unwrap()];
    let files = files.iter().map(PathBuf::from).collect();
    let sources = Sources { include, files, ..Sources::default() };
    load(&sources).unwrap_or_else(|errors| panic!("{errors}")).set
}

/// Returns the path of Riak's code table.
pub(crate) fn codes_path() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/fixtures/riak_pb_messages.csv")
}

/// Returns the operation with a request code.
pub(crate) fn operation(schema: &Schema, code: u8) -> &Operation {
    let mut operations = schema.services().flat_map(|service| &service.operations);
    operations.find(|operation| operation.request_code == code).unwrap()
}

/// Resolves a set of descriptors, and returns the model and the warnings.
pub(crate) fn resolved_set(set: &FileDescriptorSet, files: &[&str], options: &Options) -> (Schema, Vec<String>) {
    let names: Vec<String> = files.iter().map(|&name| name.to_owned()).collect();
    let (schema, warnings) = resolve(set, &names, options).unwrap_or_else(|errors| panic!("{errors}"));
    (schema, warnings.iter().map(ToString::to_string).collect())
}

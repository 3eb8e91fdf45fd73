//! Reads schemas with `protoc`, which defines the valid schemas, and with the generator's own parser.
//!
//! A schema is returned only if both parsers have read it without errors or warnings.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use protoc_gen_riak::descriptor::FileDescriptorSet;
use protoc_gen_riak::descriptor::field_descriptor_proto::{Label, Type};
use protoc_gen_riak::resolve::{Options, resolve};
use protoc_gen_riak::{Config, Diagnostic};
use riak_agreement::peer::DescriptorPool;
use riak_codegen::model::{self, Presence, Schema};
use riak_runtime::{Decode as _, Message as _};

/// Returns the directory of Riak's schemas.
pub(crate) fn proto() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../proto")
}

/// Reads a schema with `protoc` and with the generator's own parser, and returns the generator's model.
pub(crate) fn through_protoc(name: &str, text: &str) -> Schema {
    read(name, text).1
}

/// Reads a schema as [`through_protoc`] does, and returns descriptors from which random messages can be generated.
///
/// `prost-reflect` does not support editions. Files that use an edition are therefore converted to proto2, with the
/// labels and types that the generator's model has.
pub(crate) fn descriptors(name: &str, text: &str) -> DescriptorPool {
    let (mut set, schema) = read(name, text);
    for file in set.file.iter_mut().filter(|file| file.syntax() == "editions") {
        file.syntax = Some("proto2".to_owned());
        for message in &mut file.message_type {
            let full_name = format!("{}.{}", file.package.as_deref().unwrap_or_default(), message.name());
            let resolved = schema.messages.iter().find(|message| message.full_name == full_name).unwrap();
            for (field, resolved) in message.field.iter_mut().zip(&resolved.fields) {
                if resolved.presence == Presence::Required {
                    field.label = Some(Label::Required);
                }
                if matches!(resolved.ty, model::Type::Group(_)) {
                    field.r#type = Some(Type::Group);
                }
            }
        }
    }
    DescriptorPool::decode(&set.encode_to_vec()[..]).unwrap()
}

/// Returns the descriptors that `protoc` makes of a schema, and the generator's model.
fn read(name: &str, text: &str) -> (FileDescriptorSet, Schema) {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join(name);
    fs::write(&file, text).unwrap();
    let files = Config::new().generate(&[file], &[dir.path(), &proto()]).unwrap();
    assert!(!files.is_empty(), "nothing is generated of\n{text}");
    let set = dir.path().join("set.pb");
    let output = Command::new(protoc_bin_vendored::protoc_bin_path().unwrap())
        .args(["--include_imports", "--include_source_info", "--descriptor_set_out"])
        .arg(&set)
        .arg("-I")
        .arg(dir.path())
        .arg("-I")
        .arg(proto())
        .arg(name)
        .output()
        .unwrap();
    assert!(output.status.success(), "{}\n{text}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{text}");
    let set = FileDescriptorSet::decode(&fs::read(set).unwrap()).unwrap();
    let (schema, warnings) = resolve(&set, &[name.to_owned()], &Options::default()).unwrap();
    // This warning is expected, because most fields of derived types are required.
    let is_other = |warning: &&Diagnostic| !warning.message.contains("is required, and the last frame of");
    assert_eq!(warnings.iter().find(is_other), None);
    (set, schema)
}

//! The built-in schemas: Riak's schemas, `riak_options.proto`, and the standard files that every protobuf compiler
//! provides.
//!
//! Riak's schemas are in the crate `riak-proto`, and the standard files in `standard/`. Each file can be imported, or
//! passed to the generator, by its name. A file of that name in an include directory takes precedence. Once
//! such a file changes Riak's messages, the other files with Riak's messages have to be in an include directory too.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// The name and text of each of Riak's schemas, and of `riak_options.proto`.
pub const FILES: &[(&str, &str)] = riak_proto::FILES;

/// The file that declares the `riak.` options.
pub(crate) const OPTIONS_FILE: &str = "riak_options.proto";

/// The overlay that adds message codes and methods to Riak's schemas.
pub(crate) const SERVICES_FILE: &str = "riak_services.proto";

/// Reports whether a file is one of Riak's own schemas.
pub(crate) fn is_riak_schema(name: &str) -> bool {
    name != OPTIONS_FILE && FILES.iter().any(|(known, _)| *known == name)
}

/// Reports whether a file is one of those that a release of Riak has: they declare its messages.
pub(crate) fn is_message_file(name: &str) -> bool {
    is_riak_schema(name) && name != SERVICES_FILE
}

/// Reports whether `text` is that of the built-in file `name`, except for line ends, which Git may have changed.
pub(crate) fn is_built_in_text(name: &str, text: &str) -> bool {
    FILES.iter().any(|(known, built_in)| *known == name && built_in.lines().eq(text.lines()))
}

/// The file that declares protobuf's built-in options.
pub(crate) const DESCRIPTOR_FILE: &str = "google/protobuf/descriptor.proto";

/// Reports whether `full_name` is one of protobuf's options messages, such as `google.protobuf.FieldOptions`.
pub(crate) fn is_options_message(full_name: &str) -> bool {
    let name = full_name.strip_prefix("google.protobuf.");
    name.is_some_and(|name| name.ends_with("Options") && !name.contains('.'))
}

/// Reports whether extensions of the message `full_name` are custom options or features.
pub(crate) fn is_options_or_feature_set(full_name: &str) -> bool {
    is_options_message(full_name) || full_name == "google.protobuf.FeatureSet"
}

macro_rules! standard_files {
    ($($name:literal),* $(,)?) => {
        &[$(($name, include_str!(concat!("../standard/", $name)))),*]
    };
}

/// The name and text of each standard file: the declarations of protobuf 36.2.
pub(crate) const STANDARD_FILES: &[(&str, &str)] = standard_files![
    "google/protobuf/any.proto",
    "google/protobuf/api.proto",
    "google/protobuf/c_sharp_features.proto",
    "google/protobuf/compiler/plugin.proto",
    "google/protobuf/cpp_features.proto",
    "google/protobuf/cpp_file_options.proto",
    "google/protobuf/cpp_options.proto",
    "google/protobuf/descriptor.proto",
    "google/protobuf/duration.proto",
    "google/protobuf/empty.proto",
    "google/protobuf/field_mask.proto",
    "google/protobuf/go_features.proto",
    "google/protobuf/java_features.proto",
    "google/protobuf/json_enumvalue_options.proto",
    "google/protobuf/json_options.proto",
    "google/protobuf/source_context.proto",
    "google/protobuf/struct.proto",
    "google/protobuf/timestamp.proto",
    "google/protobuf/type.proto",
    "google/protobuf/wrappers.proto",
];

/// Writes the built-in schemas into a directory of the user's cache, for `protoc -I`, and returns the path of the
/// directory. Files that already have the right text are not written again.
///
/// # Errors
///
/// Returns an error if the directory cannot be written.
pub fn include_dir() -> io::Result<PathBuf> {
    let dir = cache_dir().join(INCLUDE_DIR_SUFFIX);
    write_into(&dir, FILES)?;
    Ok(dir)
}

/// The end of the path that [`include_dir`] returns.
pub(crate) const INCLUDE_DIR_SUFFIX: &str = concat!("protoc-gen-riak/", env!("CARGO_PKG_VERSION"));

/// Writes built-in schemas into a directory.
pub(crate) fn write_into(dir: &Path, files: &[(&str, &str)]) -> io::Result<()> {
    fs::create_dir_all(dir)?;
    for (name, text) in files {
        let path = dir.join(name);
        if fs::read_to_string(&path).is_ok_and(|present| present == *text) {
            continue;
        }
        // Not truncated first, because a concurrent run may just have written the same text, which its `protoc` reads.
        let mut file = fs::File::options().write(true).create(true).truncate(false).open(path)?;
        file.write_all(text.as_bytes())?;
        file.set_len(text.len() as u64)?;
    }
    Ok(())
}

/// Returns the platform's directory for cached files.
fn cache_dir() -> PathBuf {
    let variable = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    variable("XDG_CACHE_HOME")
        .or_else(|| variable("LOCALAPPDATA"))
        .or_else(|| variable("HOME").map(|home| home.join(".cache")))
        .unwrap_or_else(env::temp_dir)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn schemas_are_written_once_and_damaged_files_are_replaced() {
        let dir = tempfile::tempdir().unwrap();
        write_into(dir.path(), FILES).unwrap();
        let kv = dir.path().join("riak_kv.proto");
        let written = fs::metadata(&kv).unwrap().modified().unwrap();
        fs::write(dir.path().join("riak.proto"), "damaged").unwrap();
        write_into(dir.path(), FILES).unwrap();
        assert_eq!(fs::metadata(&kv).unwrap().modified().unwrap(), written);
        assert_eq!(fs::read_to_string(dir.path().join("riak.proto")).unwrap(), FILES[0].1);
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), FILES.len());
    }
}

//! The settings of a run. The plugin's parameters, the command-line flags and the methods of [`Config`](crate::Config)
//! share this list.
//!
//! Invariant: a setting has the same name, values and effect in all three places.

mod single_values;

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use riak_codegen::emit;
use riak_codegen::model::{Attribute, BytesType};
use riak_codegen::suggest::nearest;

use self::single_values::SingleValues;
use crate::builtin::is_riak_schema;
use crate::descriptor::{FileDescriptorProto, FileDescriptorSet};
use crate::resolve::{self, CodeTable, is_rust_path, parse_attributes};
use crate::{Diagnostic, Error, encoding};

/// All settings, with their defaults.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settings {
    pub(crate) resolve: resolve::Options,
    pub(crate) emit: emit::Options,
    pub(crate) overlays: Vec<PathBuf>,
    /// The paths of the fields with messages in a `Box`.
    pub(crate) boxed: Vec<String>,
    /// The paths of the message-code tables. The files are read in [`Settings::resolve_options`].
    pub(crate) codes: Vec<PathBuf>,
    /// The `protoc` that reads the schemas, instead of the built-in parser.
    pub(crate) protoc: Option<PathBuf>,
    /// The crate whose types are used for all of Riak's own schemas.
    pub(crate) riak_client: Option<String>,
    pub(crate) single_values: SingleValues,
}

/// A setting, as shown in the help text.
pub(crate) struct Setting {
    pub(crate) name: &'static str,
    pub(crate) value: &'static str,
    pub(crate) help: &'static str,
}

/// Every setting that can be given as text: its name, the syntax of its value, and its help text.
pub(crate) const SETTINGS: &[Setting] = &[
    setting(
        "only",
        "PATH",
        "emit only this service, method or message, and the types that it needs; the package may be left out, as in RiakKv.Get",
    ),
    setting("riak_client", "RUST", "the crate whose types are used for Riak's own messages, usually ::riak_client"),
    setting(
        "extern_path",
        "PROTO=RUST",
        "use the types of another crate: PROTO is a file, `.package` or `.package.Type`; RUST is the module with the crate's generated code, or the path of a single type",
    ),
    setting("type_attribute", "[PATH=]ATTRIBUTE", "add `#[…]` to messages, enums and oneofs"),
    setting(
        "message_attribute",
        "[PATH=]ATTRIBUTE",
        "add `#[…]` to messages only; for `Hash` on messages with a oneof, use type_attribute",
    ),
    setting(
        "field_attribute",
        "[PATH=]ATTRIBUTE",
        "add `#[…]` to fields, including those that hold a oneof, and to enum values",
    ),
    setting(
        "bytes",
        "[PATH=]TYPE",
        "type of bytes fields: blob (default), vec or bytes; if PATH names a string field or a map, its text gets this type too, and need not be UTF-8",
    ),
    setting(
        "boxed",
        "PATH",
        "put message fields that are not repeated into a `Box`, to keep the struct that contains them small",
    ),
    setting("unknown_fields", "[PATH=]BOOL", "keep fields that the schema does not know (default true)"),
    setting("client", "BOOL", "emit clients (default true)"),
    setting("server", "BOOL", "emit server traits (default true)"),
    setting(
        "code_tables",
        "BOOL",
        "emit the enums `MessageCode`, with all message codes, and `AnyMessage`, with all messages that have a code (default true)",
    ),
    setting(
        "owned",
        "BOOL",
        "emit for each message `Foo` a struct `Foo` that owns its data (default true); clients, servers and code tables need these structs",
    ),
    setting("borrowed", "BOOL", "emit for each message `Foo` a struct `FooRef` that borrows its data (default true)"),
    setting(
        "setters",
        "BOOL",
        "emit a method `with_x` for each field `x` that `Foo::new` does not take (default false)",
    ),
    setting("json", "BOOL", "emit field tables, which protobuf's JSON and text format need (default false)"),
    setting("client_feature", "NAME", "put clients behind this feature of your crate"),
    setting("server_feature", "NAME", "put server traits behind this feature of your crate"),
    setting("json_feature", "NAME", "put the field tables of `json` behind this feature of your crate"),
    setting(
        "lints",
        "BOOL",
        "let the compiler's lints and `clippy::all` check the generated code (default false, which adds an `#[allow(…)]`); set this to true if your crate has, for example, `#![forbid(dead_code)]`, because the compiler then rejects `#[allow(dead_code)]`",
    ),
    setting(
        "codes",
        "FILE.csv",
        "read message codes from this table, which has a line `code,name,file` for each message",
    ),
    setting(
        "overlay",
        "FILE.proto",
        "add the services and options in this file to schemas that you do not want to change; the built-in riak_services.proto gives Riak's own files their codes and clients",
    ),
    setting(
        "protoc",
        "PROGRAM",
        "read schemas with this protoc instead of the built-in parser; needs the feature `protoc` of protoc-gen-riak",
    ),
    setting("runtime", "RUST", "path of the runtime crate (default ::riak_runtime)"),
];

const fn setting(name: &'static str, value: &'static str, help: &'static str) -> Setting {
    Setting { name, value, help }
}

impl Settings {
    /// Sets the setting `name` to `value`. A value that is a path may be invalid UTF-8.
    ///
    /// # Errors
    ///
    /// Returns an error if the setting does not exist, or does not accept the value.
    pub(crate) fn set(&mut self, name: &str, value: impl AsRef<OsStr>) -> Result<(), Error> {
        let path = value.as_ref();
        let value = &*path.to_string_lossy();
        let fail = |message: String| Error::parameter(name, message);
        let is_known = |name: &str| SETTINGS.iter().any(|setting| setting.name == name);
        if is_known(name) && value.is_empty() {
            return Err(fail("has no value".to_owned()));
        }
        match name {
            "codes" => self.codes.push(path.into()),
            "overlay" => self.overlays.push(path.into()),
            "protoc" => self.protoc = Some(path.into()),
            "extern_path" => {
                let (proto, rust) = value.rsplit_once('=').ok_or_else(|| {
                    fail(format!("write PROTO=RUST, such as riak_kv.proto=::riak_client, and not {value}"))
                })?;
                let rust = check_rust_path(rust, "::riak_client").map_err(fail)?;
                self.resolve.extern_paths.push((proto.to_owned(), rust));
            }
            "riak_client" => self.riak_client = Some(check_rust_path(value, "::riak_client").map_err(fail)?),
            "bytes" => {
                let (path, ty) = split_rule(value);
                let ty = match ty {
                    "blob" => BytesType::Blob,
                    "vec" => BytesType::Vec,
                    "bytes" => BytesType::Bytes,
                    other => return Err(fail(format!("there is no type {other}: write blob, vec or bytes"))),
                };
                self.resolve.bytes.push((path.to_owned(), ty));
            }
            "only" => self.resolve.only.push(value.to_owned()),
            "boxed" => self.boxed.push(value.to_owned()),
            "unknown_fields" => {
                let (path, keep) = split_rule(value);
                let keep = parse_bool(keep).map_err(fail)?;
                self.resolve.unknown_fields.push((path.to_owned(), keep));
            }
            "type_attribute" => self.resolve.type_attributes.push(attribute_rule(value).map_err(fail)?),
            "message_attribute" => self.resolve.message_attributes.push(attribute_rule(value).map_err(fail)?),
            "field_attribute" => self.resolve.field_attributes.push(attribute_rule(value).map_err(fail)?),
            "owned" => self.emit.owned = parse_bool(value).map_err(fail)?,
            "borrowed" => self.emit.borrowed = parse_bool(value).map_err(fail)?,
            "setters" => self.emit.setters = parse_bool(value).map_err(fail)?,
            "json" => self.emit.json = parse_bool(value).map_err(fail)?,
            "client" => self.emit.client = parse_bool(value).map_err(fail)?,
            "server" => self.emit.server = parse_bool(value).map_err(fail)?,
            "code_tables" => self.emit.codes = parse_bool(value).map_err(fail)?,
            "lints" => self.emit.lints = parse_bool(value).map_err(fail)?,
            "client_feature" => self.emit.client_feature = Some(value.to_owned()),
            "server_feature" => self.emit.server_feature = Some(value.to_owned()),
            "json_feature" => self.emit.json_feature = Some(value.to_owned()),
            "runtime" => self.emit.runtime = check_rust_path(value, "::riak_runtime").map_err(fail)?,
            _ => return Err(fail(format!("there is no such setting{}", suggestion(name)))),
        }
        self.single_values.record(name, value);
        Ok(())
    }

    /// Rejects settings that enable code, but disable the message forms that the code needs.
    fn check_forms(&self) -> Result<(), Error> {
        let emit = &self.emit;
        let fail = |message: &str| Err(Error::parameter("owned", message));
        match (emit.owned, emit.borrowed) {
            (false, false) => fail("no message is generated without owned and borrowed forms: enable one of the two"),
            (false, true) if emit.client || emit.server || emit.codes => fail(
                "clients, servers and code tables need owned forms: enable these, or set client, server and \
                 code_tables to false as well",
            ),
            _ => Ok(()),
        }
    }

    /// Rejects names that cargo would not accept for a feature.
    fn check_features(&self) -> Result<(), Error> {
        let features = [
            ("client_feature", &self.emit.client_feature),
            ("server_feature", &self.emit.server_feature),
            ("json_feature", &self.emit.json_feature),
        ];
        for (name, value) in features {
            if let Some(value) = value {
                check_feature_name(value).map_err(|message| Error::parameter(name, message))?;
            }
        }
        Ok(())
    }

    /// Returns the options with which to resolve `set`, after reading the message-code tables.
    ///
    /// # Errors
    ///
    /// Returns an error if the table cannot be read or is malformed, or if a setting has an invalid value.
    pub(crate) fn resolve_options(&self, set: &FileDescriptorSet) -> Result<resolve::Options, Error> {
        self.single_values.check()?;
        self.check_forms()?;
        self.check_features()?;
        let mut options = self.resolve.clone();
        if let Some(rust) = &self.riak_client {
            // Only Riak's schemas in `set` are mapped. The rules come before the explicit extern paths, which override
            // them.
            let used = set.file.iter().map(FileDescriptorProto::name).filter(|name| is_riak_schema(name));
            let mapped = used.map(|name| (name.to_owned(), rust.clone()));
            options.extern_paths = mapped.chain(options.extern_paths).collect();
        }
        for (index, path) in self.codes.iter().enumerate() {
            if !self.codes[..index].contains(path) {
                options.codes = Some(add_table(options.codes.take().unwrap_or_default(), path)?);
            }
        }
        Ok(options)
    }
}

/// Returns `table` with the rows of the file at `path`.
fn add_table(table: CodeTable, path: &Path) -> Result<CodeTable, Error> {
    let bytes = fs::read(path).map_err(|error| Error::Read { path: path.to_owned(), error })?;
    let file = path.display().to_string();
    match encoding::decode_file(&bytes) {
        Ok(decoded) => Ok(table.extended(&file, &decoded.text)?),
        Err(reason) => Err(Error::Schema(Diagnostic::new(file, 0, 0, format!("the file {reason}")).into())),
    }
}

/// Splits a rule into path and value. The path defaults to `.`, which matches all declarations. A part with `#` is not
/// a path, because attributes may contain equals signs.
fn split_rule(text: &str) -> (&str, &str) {
    text.split_once('=').filter(|(path, _)| !path.contains('#')).unwrap_or((".", text))
}

fn attribute_rule(text: &str) -> Result<(String, Vec<Attribute>), String> {
    let (path, attributes) = split_rule(text);
    Ok((path.to_owned(), parse_attributes(attributes)?))
}

fn parse_bool(text: &str) -> Result<bool, String> {
    text.parse().map_err(|_| format!("write true or false, and not {text}"))
}

/// Checks a Rust path. `example` is a valid path for the error message.
fn check_rust_path(text: &str, example: &str) -> Result<String, String> {
    let error = || format!("{text} is not a Rust path: write one such as {example}");
    is_rust_path(text).then(|| text.to_owned()).ok_or_else(error)
}

/// Checks the name of a feature by cargo's rules.
fn check_feature_name(name: &str) -> Result<(), String> {
    let may_be_first = |char: char| char.is_alphanumeric() || char == '_';
    if name.starts_with(may_be_first) && name.chars().all(|char| may_be_first(char) || "-+.".contains(char)) {
        return Ok(());
    }
    Err(format!(
        "\"{name}\" cannot be the name of a feature of your crate: write letters, digits, _, -, + and ., and begin \
         with a letter, a digit or _"
    ))
}

/// Returns a suffix for an error message: a setting with a similar name, or otherwise the list of all settings.
fn suggestion(name: &str) -> String {
    let names = || SETTINGS.iter().map(|setting| setting.name);
    if let Some(similar) = nearest(name, names()) {
        return format!("; did you mean {similar}?");
    }
    format!(": there are {}", names().collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests;

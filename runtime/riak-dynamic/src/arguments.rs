//! Arguments of several commands: the user's own schema, and shell completion.

use std::path::{Path, PathBuf};

use clap_complete::Shell;
use protoc_gen_riak::Diagnostics;

use crate::protocol::{self, Protocol};
use crate::quote;

/// The options that name the user's own schema.
#[derive(clap::Args)]
pub struct SchemaArgs {
    /// A schema with messages that Riak's schema lacks, such as those of a service of your own
    #[arg(long = "proto", value_name = "FILE.proto")]
    files: Vec<PathBuf>,
    /// A directory in which the schema's imports are looked up; default: that of the schema
    #[arg(short = 'I', long, value_name = "DIR")]
    include: Vec<PathBuf>,
}

impl SchemaArgs {
    /// Reads the user's schema together with Riak's schema. If they conflict, for example in a message code, Riak's
    /// schema is left out.
    ///
    /// # Errors
    ///
    /// If the files have errors. The text lists all of them.
    pub fn protocol(&self) -> Result<&'static Protocol, String> {
        self.read(|_| {})
    }

    /// Like [`SchemaArgs::protocol`], for output that may be kept or passed on: fields with `debug_redact` are secrets
    /// there. With a schema of the user's, so are the bytes that the schema does not explain.
    ///
    /// # Errors
    ///
    /// As [`SchemaArgs::protocol`].
    pub fn protocol_for_logs(&self) -> Result<&'static Protocol, String> {
        self.read(Protocol::hide_possible_secrets)
    }

    /// Reads the schema, and calls `change` with it.
    fn read(&self, change: impl FnOnce(&mut Protocol)) -> Result<&'static Protocol, String> {
        if self.files.is_empty() {
            return Ok(protocol::riak());
        }
        let mut include = self.include.clone();
        if include.is_empty() {
            let directory = |file: &PathBuf| match file.parent() {
                Some(parent) if parent != Path::new("") => parent.to_owned(),
                _ => PathBuf::from("."),
            };
            include.extend(self.files.iter().map(directory));
        }
        let load = |with_riak| Protocol::load(&self.files, &include, with_riak);
        let mut protocol = load(true).or_else(|_| load(false)).map_err(|errors| self.describe(&errors))?;
        change(&mut protocol);
        // Leaked, because the schema is read once, and used until the program ends.
        Ok(Box::leak(Box::new(protocol)))
    }

    /// Returns the text of the schema's errors, in which the paths are quoted like other arguments.
    fn describe(&self, errors: &Diagnostics) -> String {
        let paths = self.files.iter().chain(&self.include).map(|path| path.to_string_lossy());
        paths.fold(errors.to_string(), |text, path| text.replace(&*path, &quote::argument(&path)))
    }
}

/// Returns a script with which a shell completes the arguments of a command.
#[must_use]
pub fn completions(shell: Shell, mut command: clap::Command) -> String {
    let name = command.get_name().to_owned();
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command, &name, &mut script);
    // `clap_complete` writes the name of this program in two ways into the script for bash.
    let [wrong, right] = ["__subcmd__", "__"].map(|between| name.replace('-', between));
    String::from_utf8_lossy(&script).replace(&wrong, &right)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::Value;

    #[test]
    fn operations_are_named_as_their_methods() {
        assert_eq!(protocol::riak().operation_name(17).as_deref(), Some("list-keys"));
        let file = std::env::temp_dir().join(format!("riak-dynamic-{}.proto", std::process::id()));
        let schema = r#"
            syntax = "proto2";
            import "riak_options.proto";
            message MoveReq {}
            message MoveResp {}
            service Chess {
              rpc Move(MoveReq) returns (MoveResp) {
                option (riak.operation) = { request: 232 response: 233 absent: DEFAULTS };
              }
            }"#;
        std::fs::write(&file, schema).unwrap();
        let protocol = SchemaArgs { files: vec![file.clone()], include: Vec::new() }.protocol();
        std::fs::remove_file(&file).unwrap();
        // The name of the method in Rust is `r#move`.
        assert_eq!(protocol.unwrap().operation_name(232).as_deref(), Some("move"));
    }

    /// `riak-cli` prints responses for the program that has asked for them, not for a log.
    #[test]
    fn redacted_fields_are_hidden_only_in_logs() {
        let file = std::env::temp_dir().join(format!("riak-dynamic-redacted-{}.proto", std::process::id()));
        let schema = "syntax = \"proto3\"; message Ticket { string token = 1 [debug_redact = true]; }";
        std::fs::write(&file, schema).unwrap();
        let args = SchemaArgs { files: vec![file.clone()], include: Vec::new() };
        let protocols = [args.protocol(), args.protocol_for_logs()];
        std::fs::remove_file(&file).unwrap();
        let values = protocols.map(|protocol| {
            let protocol = protocol.unwrap();
            protocol.read(protocol.message("Ticket").unwrap(), b"\x0a\x01x").fields.remove(0).value
        });
        assert_eq!(values, [Value::Bytes(b"x"), Value::Secret]);
    }
}

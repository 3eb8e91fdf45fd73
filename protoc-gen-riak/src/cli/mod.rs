//! The command line of the program.
//!
//! Results go to standard output, and all other messages to standard error. The exit code is 0 for success, 1 for an
//! error in the schema or the output, and 2 for an error in the command line.

mod codes;
mod completions;
mod flags;
mod generate;
mod report;

use std::ffi::OsString;
use std::fmt::Write as _;
use std::io::{self, IsTerminal, Write};
use std::process::ExitCode;

use self::report::ErrorFormat;
use crate::settings::SETTINGS;
use crate::{Error, builtin, plugin};

/// The names of the commands.
const COMMANDS: [&str; 4] = ["generate", "codes", "include-dir", "completions"];

/// The reason why a command failed.
pub(crate) enum Failure {
    /// The command line is invalid, with an error message.
    Usage(String),
    /// The command ran and failed.
    Run(Error),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error {
            Error::Parameter { .. } => Self::Usage(error.to_string()),
            error => Self::Run(error),
        }
    }
}

/// Runs the program with these arguments, without the program's name. The exit code is 0 for success, 1 for an error in
/// the schema or the output, and 2 for an error in the arguments.
pub fn run(args: impl IntoIterator<Item = OsString>) -> ExitCode {
    let args: Vec<OsString> = args.into_iter().collect();
    match dispatch(&args) {
        Ok(()) => ExitCode::SUCCESS,
        Err(Failure::Usage(message)) => {
            ErrorFormat::from_args(&args).print_usage_error(&message);
            ExitCode::from(2)
        }
        Err(Failure::Run(error)) => {
            ErrorFormat::from_args(&args).print_error(&error);
            ExitCode::FAILURE
        }
    }
}

fn dispatch(args: &[OsString]) -> Result<(), Failure> {
    let Some((command, rest)) = args.split_first() else {
        if io::stdin().is_terminal() {
            return Err(Failure::Usage(
                "this is a plugin that protoc starts: protoc --riak_out=OUT -I proto proto/*.proto".to_owned(),
            ));
        }
        let print_warning = |warning: &crate::Diagnostic| report::print_stderr(warning);
        return Ok(plugin::run(io::stdin().lock(), io::stdout().lock(), print_warning)?);
    };
    if rest.iter().any(|arg| arg == "--help" || arg == "-h") {
        return print_result(&help());
    }
    match command.to_str() {
        Some("generate") => generate::run(rest),
        Some("codes") => codes::run(rest),
        Some("completions") => completions::run(rest),
        Some("include-dir") if !rest.is_empty() => Err(Failure::Usage("include-dir takes no arguments".to_owned())),
        Some("include-dir") => {
            let dir =
                builtin::include_dir().map_err(|error| Error::Write { path: "the cache directory".into(), error })?;
            print_result(&format!("{}\n", dir.display()))
        }
        Some("--help" | "-h" | "help") => print_result(&help()),
        Some("--version" | "-V") => print_result(&format!("protoc-gen-riak {}\n", env!("CARGO_PKG_VERSION"))),
        _ => Err(Failure::Usage(format!(
            "there is no command {}: there are {}",
            command.to_string_lossy(),
            COMMANDS.join(", ")
        ))),
    }
}

/// Prints a result. A closed pipe is not an error.
pub(crate) fn print_result(text: &str) -> Result<(), Failure> {
    match io::stdout().write_all(text.as_bytes()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Error::Write { path: "standard output".into(), error }.into())
        }
        _ => Ok(()),
    }
}

fn help() -> String {
    let mut text = "\
protoc-gen-riak: typed Rust from Riak's protobuf schemas, or anyone's

  protoc --riak_out=OUT --riak_opt=KEY=VALUE,… -I proto proto/*.proto
      as a plugin of protoc or buf
  protoc-gen-riak generate [-I DIR …] -o OUT [--check] [--KEY VALUE …] FILE.proto …
      without protoc; imports are relative to DIR, or to the current directory;
      FILE.proto may name a built-in schema: riak_services.proto is all of Riak's,
      generated from your copies of Riak's files if DIR has them;
      --check writes nothing, and fails if a file in OUT is missing, outdated or left over
  protoc-gen-riak codes [-I DIR …] [--format text|json] [--KEY VALUE …] FILE.proto …
      print the message-code table
  protoc-gen-riak include-dir
      print the directory with riak_options.proto and Riak's schemas, for protoc -I
  protoc-gen-riak completions bash|zsh|fish
      print a script with which the shell completes these commands

generate and codes take --error-format text|short|json: errors with their lines
of the schema (at a terminal), in one line each (elsewhere), or as JSON objects.

A PATH is a protobuf name with a leading dot, or . for everything. If several
paths match, the longest applies, but attributes of all matching paths are added.

Settings, as --KEY VALUE here, as KEY=VALUE in --riak_opt, and as methods of
protoc_gen_riak::Config in a build script:

"
    .to_owned();
    for setting in SETTINGS {
        let _ = writeln!(text, "  {:<17} {:<16} {}", setting.name, setting.value, setting.help);
    }
    text
}

//! Prints errors and warnings, as text or as JSON.
//!
//! All output goes to standard error, warnings before errors.

use std::ffi::OsString;
use std::fmt::{Display, Write as _};
use std::io::{self, IsTerminal, Write as _};

use riak_codegen::text::is_unprintable;

use super::Failure;
use crate::printable::{printable, shortened};
use crate::{Diagnostic, Error, snippet};

/// Prints a line to standard error. Write errors are ignored, because standard error may be closed.
pub(super) fn print_stderr(line: impl Display) {
    let _ = writeln!(io::stderr(), "{line}");
}

/// The values of `--error-format`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ErrorFormat {
    /// Each error with its line of the schema. The default in a terminal.
    Text,
    /// One line for each error. The default if standard error is not a terminal.
    Short,
    /// One JSON object in each line.
    Json,
}

impl Default for ErrorFormat {
    fn default() -> Self {
        if io::stderr().is_terminal() { Self::Text } else { Self::Short }
    }
}

impl ErrorFormat {
    pub(super) const NAMES: [&str; 3] = ["text", "short", "json"];

    pub(super) fn parse(name: &str) -> Result<Self, Failure> {
        match name {
            "text" => Ok(Self::Text),
            "short" => Ok(Self::Short),
            "json" => Ok(Self::Json),
            other => {
                let names = Self::NAMES.join(", ");
                Err(Failure::Usage(format!("there is no error format {other}: there are {names}")))
            }
        }
    }

    /// Finds the error format before the arguments are checked, so that errors in the arguments are printed in this
    /// format, too.
    pub(super) fn from_args(args: &[OsString]) -> Self {
        let mut args = args.iter().filter_map(|arg| arg.to_str());
        while let Some(arg) = args.next() {
            let Some(rest) = arg.replace('_', "-").strip_prefix("--error-format").map(str::to_owned) else {
                continue;
            };
            let name = rest.strip_prefix('=').or_else(|| args.next().filter(|_| rest.is_empty()));
            return name.and_then(|name| Self::parse(name).ok()).unwrap_or_default();
        }
        Self::default()
    }

    pub(super) fn print_warnings(self, warnings: &[Diagnostic]) {
        for warning in warnings {
            match self {
                Self::Json => print_stderr(to_json("notice", warning)),
                Self::Text | Self::Short => print_stderr(warning),
            }
        }
    }

    pub(super) fn print_error(self, error: &Error) {
        match (self, error) {
            (Self::Text, Error::Schema(errors)) => print_stderr(snippet::with_snippets(errors)),
            (Self::Json, Error::Schema(errors)) => {
                errors.iter().for_each(|error| print_stderr(to_json("error", error)));
            }
            (Self::Json, error) => self.print_usage_error(&error.to_string()),
            (Self::Text | Self::Short, error) => print_stderr(error),
        }
    }

    /// Prints an error about the command line.
    pub(super) fn print_usage_error(self, message: &str) {
        match self {
            Self::Json => print_stderr(to_json("error", &Diagnostic::new("", 0, 0, message))),
            Self::Text | Self::Short => {
                let message = printable(&shortened(message));
                print_stderr(format_args!("protoc-gen-riak: {message}\nrun `protoc-gen-riak --help` for all commands"));
            }
        }
    }
}

/// Returns an error or warning as a JSON object. Unknown parts of the position are left out.
fn to_json(level: &str, diagnostic: &Diagnostic) -> String {
    let mut object = format!("{{\"level\": {}", json_string(level));
    if !diagnostic.file.is_empty() {
        let _ = write!(object, ", \"file\": {}", json_string(&diagnostic.file));
    }
    for (name, number) in [("line", diagnostic.line), ("column", diagnostic.column)] {
        if number != 0 {
            let _ = write!(object, ", \"{name}\": {number}");
        }
    }
    let _ = write!(object, ", \"message\": {}}}", json_string(&diagnostic.message));
    object
}

/// Returns a text as a JSON string, with quotes and escapes.
pub(super) fn json_string(text: &str) -> String {
    let mut out = String::from("\"");
    for char in text.chars() {
        match char {
            '"' | '\\' => out.extend(['\\', char]),
            char if is_unprintable(char) => {
                let _ = write!(out, "\\u{:04x}", u32::from(char));
            }
            char => out.push(char),
        }
    }
    out.push('"');
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_format_is_found_among_invalid_arguments() {
        let format_in = |args: &[&str]| ErrorFormat::from_args(&args.iter().map(OsString::from).collect::<Vec<_>>());
        assert_eq!(format_in(&["generate", "--nonsense", "--error-format", "json"]), ErrorFormat::Json);
        assert_eq!(format_in(&["generate", "--error_format=short"]), ErrorFormat::Short);
        assert_eq!(format_in(&["generate", "--error-format"]), ErrorFormat::default());
        assert_eq!(format_in(&["generate", "a.proto"]), ErrorFormat::default());
    }

    #[test]
    fn json_omits_unknown_positions() {
        assert_eq!(
            to_json("error", &Diagnostic::new("a\\b.proto", 3, 7, "there is no \"x\"\n")),
            r#"{"level": "error", "file": "a\\b.proto", "line": 3, "column": 7, "message": "there is no \"x\"\u000a"}"#
        );
        assert_eq!(to_json("notice", &Diagnostic::new("", 0, 0, "no")), r#"{"level": "notice", "message": "no"}"#);
    }
}

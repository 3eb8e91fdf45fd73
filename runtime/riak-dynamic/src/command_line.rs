//! Parses the arguments of a command, so that no password in the wrong place is stored or printed.
//!
//! | argument | result |
//! |--|--|
//! | `--url riak://ada:secret@db` | accepted |
//! | `riak://ada:secret@db` anywhere else | refused before parsing, and not quoted |
//! | `ada:secret@db`, `user:ada@example.com` | parsed, but not quoted if it is invalid |

use std::env;

use clap::Parser;
use clap::error::{ContextKind, ErrorKind};

use crate::quote::{excerpt, has_url_with_password, may_have_password};

/// Why the arguments of a command are refused.
#[derive(Debug)]
pub enum UsageError {
    /// An argument other than the value of `--url` contains a `riak://` URL with a password.
    UrlWithPassword,
    /// The parser has refused the arguments, for the reason in the text.
    Invalid(String),
}

impl UsageError {
    /// Returns the message for the user.
    #[must_use]
    pub fn text(&self) -> &str {
        match self {
            Self::UrlWithPassword => {
                "error: an argument has a riak:// URL with a password, in a place where it would be printed or stored"
            }
            Self::Invalid(text) => text,
        }
    }
}

/// Parses the arguments of this process. For `--help` and `--version`, prints the text, and ends the process.
///
/// # Errors
///
/// If the arguments are invalid, or have a password in the wrong place.
pub fn parse<P: Parser>() -> Result<P, UsageError> {
    let arguments = arguments_without_url();
    if arguments.iter().any(|argument| has_url_with_password(argument)) {
        return Err(UsageError::UrlWithPassword);
    }
    match P::try_parse() {
        Ok(parsed) => Ok(parsed),
        Err(error) if error.use_stderr() => Err(UsageError::Invalid(describe(&error, &arguments))),
        Err(help) => help.exit(),
    }
}

/// Returns the arguments of this process, without the program's name, and without the option `--url` and its value.
#[must_use]
pub fn arguments_without_url() -> Vec<String> {
    let mut arguments = env::args_os().skip(1).map(|argument| argument.to_string_lossy().into_owned());
    let mut others = Vec::new();
    while let Some(argument) = arguments.next() {
        match &*argument {
            // No options follow.
            "--" => others.extend(&mut arguments),
            "--url" => drop(arguments.next()),
            option if option.starts_with("--url=") => {}
            _ => others.push(argument),
        }
    }
    others
}

/// Returns the text of the parser's error. If the refused argument may have a password, the reason is left out as well,
/// because it can quote pieces of the argument.
fn describe(error: &clap::Error, arguments: &[String]) -> String {
    let context = |kind| error.get(kind).map(ToString::to_string);
    let value = context(ContextKind::InvalidValue);
    let name = context(ContextKind::InvalidArg).or_else(|| context(ContextKind::InvalidSubcommand));
    let may_be_password = |refused: &String| {
        !refused.is_empty() && arguments.iter().any(|whole| may_have_password(whole) && whole.contains(refused))
    };
    if value.as_ref().or(name.as_ref()).is_some_and(may_be_password) {
        let option = name.filter(|name| !may_be_password(name)).map(|name| format!(" ('{name}')"));
        return format!(
            "error: {}{}; the argument is not shown, because it has `:` and `@`, and may contain a password\n\n\
             For more information, try '--help'.",
            error.kind(),
            option.unwrap_or_default()
        );
    }
    let text = error.to_string();
    match error.kind() {
        ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => text.trim_end().to_owned(),
        _ => excerpt(text.trim_end()).into_owned(),
    }
}

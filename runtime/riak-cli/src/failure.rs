//! [`Failure`]: why a command has failed, entirely or for some objects, and its exit code.

use std::fmt::Display;
use std::io::{self, Write};
use std::process::ExitCode;

use riak_client::{CallError, ConnectError, InvalidConfig, Location, NotSent, ServerError, ServerErrorKind};
use riak_dynamic::command_line::arguments_without_url;
use riak_dynamic::quote::{excerpt, has_url_with_password};

use crate::escape;
use crate::location::object_name;

#[derive(Debug)]
pub(crate) enum Failure {
    /// Riak cannot be reached, or refuses the request.
    Failed(String),
    /// The arguments or the input are invalid or missing.
    Usage(String),
    /// There is no such object, or the bucket has no objects.
    NotFound(String),
    /// Some objects failed, and their errors have been printed; or the input may be incomplete.
    Partial(String),
    /// The object has changed since the read whose clock the user has passed.
    Changed(String),
    /// The user has pressed Ctrl-C.
    Interrupted(String),
    /// The output was closed, as in `riak-cli ls users | head`.
    OutputClosed,
}

impl Failure {
    pub(crate) fn no_object(location: &Location) -> Self {
        Self::NotFound(format!("{}: there is no such object", object_name(location)))
    }

    pub(crate) fn changed(location: &Location) -> Self {
        Self::Changed(format!(
            "{} was changed or deleted after its clock was read, so it stays as it is: read it again with `get --json`",
            object_name(location)
        ))
    }

    /// Prints the reason, and returns the exit code.
    pub(crate) fn report(self) -> ExitCode {
        let (code, text) = match self {
            Self::Failed(text) => (1, text),
            Self::Usage(text) => return report_usage_error(&format!("riak-cli: {text}")),
            Self::NotFound(text) => (3, text),
            Self::Partial(text) => (4, text),
            Self::Changed(text) => (5, text),
            // The exit code that shells report for a program that was ended by SIGINT.
            Self::Interrupted(text) => (128 + 2, text),
            // The exit code that shells report for a program that was ended by SIGPIPE.
            Self::OutputClosed => return ExitCode::from(128 + 13),
        };
        print_message(&format!("riak-cli: {text}"));
        ExitCode::from(code)
    }
}

/// Prints why the arguments or the input are refused, and returns the exit code.
pub(crate) fn report_usage_error(text: &str) -> ExitCode {
    print_message(text);
    let arguments = arguments_without_url();
    if arguments.iter().any(|argument| argument.to_ascii_lowercase().contains("riak://")) {
        print_message("riak-cli: if the URL names the cluster to call, write `--url` before it");
    }
    if arguments.iter().any(|argument| has_url_with_password(argument)) {
        print_message("riak-cli: otherwise, pass a value on standard input, and a key as {\"base64\":\"…\"}");
    }
    ExitCode::from(2)
}

/// Prints a message to standard error, with its control characters escaped. Write errors are ignored.
pub(crate) fn print_message(text: &str) {
    let _ = writeln!(io::stderr(), "{}", escape::control_characters(text));
}

impl From<CallError> for Failure {
    fn from(error: CallError) -> Self {
        Self::Failed(error_text(&error))
    }
}

/// Returns the text of an error. If the client's text suggests a function, this text suggests a command.
pub(crate) fn error_text(error: &CallError) -> String {
    match error.server_error().map(ServerError::kind) {
        Some(ServerErrorKind::TooManySiblings) => {
            format!(
                "{error}; `riak-cli get --json` shows them, and `riak-cli put --vclock` stores one value in their place"
            )
        }
        _ if matches!(error.cause(), CallError::NotSent(NotSent::Erased)) => {
            error.to_string().replace("`reuse_erased_key`", "`riak-cli import --reuse-erased-keys`")
        }
        _ => error.to_string(),
    }
}

/// Returns the advice to pass the input file through `filter`.
///
/// The advice contains no whole command: without the user's options, a command would write to another cluster or bucket,
/// and with them, it could show a password.
pub(crate) fn how_to_pipe(filter: &str) -> String {
    format!("pipe `{filter} FILE` into the same command, without `< FILE`")
}

/// Puts the subject of an error, such as an object, in front of the error's text, unless the text already names the
/// subject.
pub(crate) fn with_subject(subject: &impl Display, text: String) -> String {
    let subject = subject.to_string();
    // Of a long subject, both texts have only an excerpt, which begins alike.
    let start = subject.split_once('…').map_or(&*subject, |(start, _)| start);
    if text.contains(start) { text } else { format!("{subject}: {text}") }
}

impl From<InvalidConfig> for Failure {
    fn from(error: InvalidConfig) -> Self {
        Self::Usage(match error {
            InvalidConfig::UnknownParameter { name, suggestion: None } => {
                let name = excerpt(&name);
                format!("the URL has no option `{name}`: `riak-cli --help` shows some, and options.md more")
            }
            error => excerpt(&error.to_string()).into_owned(),
        })
    }
}

impl From<ConnectError> for Failure {
    fn from(error: ConnectError) -> Self {
        match error {
            ConnectError::Config(error) => error.into(),
            ConnectError::Call(error) => error.into(),
            error => Self::Failed(error.to_string()),
        }
    }
}

/// Converts an error of writing to standard output.
impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::BrokenPipe => Self::OutputClosed,
            _ => Self::Failed(format!("cannot write the output: {error}")),
        }
    }
}

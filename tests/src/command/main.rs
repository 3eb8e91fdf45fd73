//! `riak-node`: a Riak node to try applications with, and tools that show what applications and nodes send.
//!
//! Invariant: results go to standard output, everything else to standard error; the exit code is 0 for success, 1 for a
//! failure or a difference, and 2 for an invalid command line.

#![forbid(unsafe_code)]

mod address;
mod bucket_type;
#[cfg(any(feature = "tls", feature = "tls-ring"))]
mod certificates;
mod console;
mod decode;
mod display;
mod faults;
mod inspect;
mod packet;
mod pasted;
mod replay;
mod security;
mod serve;
mod summary;
mod text;
mod transcript;
mod units;

use std::env;
use std::io::{self, Write};
use std::process::ExitCode;

use clap::error::ContextKind;
use clap::{ArgAction, CommandFactory, Parser, Subcommand};
use riak_dynamic::arguments::completions;
use riak_dynamic::refused_urls::hide_passwords;

/// A Riak node for trying and testing applications: nothing to install, nothing to configure
#[derive(Parser)]
#[command(
    name = "riak-node",
    version,
    args_conflicts_with_subcommands = true,
    disable_help_flag = true,
    term_width = 100,
    after_help = EXAMPLES
)]
struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    /// Print this help
    #[arg(short, long, global = true, action = ArgAction::HelpShort)]
    help: Option<bool>,
    #[command(flatten)]
    serve: serve::ServeArgs,
}

const EXAMPLES: &str = "\
Examples:
  riak-node                                        a node at 127.0.0.1:8087
  riak-node --bucket-type users:allow_mult=true    with a bucket type that keeps siblings
  riak-node --latency 5ms --fail put:3=timeout     slow, and the first three puts fail
  riak-node --nodes 3 --console                    a cluster whose nodes are stopped with `stop 2`
  riak-node inspect riak.example.com               watch an application's requests";

#[derive(Subcommand)]
enum Command {
    Inspect(inspect::InspectArgs),
    Replay(replay::ReplayArgs),
    Decode(decode::DecodeArgs),
    /// Print a script with which a shell completes these commands
    Completions {
        /// The shell that is to run the script
        shell: clap_complete::Shell,
    },
}

fn main() -> ExitCode {
    let arguments = match Arguments::try_parse() {
        Ok(arguments) => arguments,
        Err(error) if error.use_stderr() => return report_usage_error(&error),
        Err(help) => help.exit(),
    };
    // Each connection takes an open file, and most systems allow 1,024 of them unless a program asks for more.
    #[cfg(unix)]
    let _ = rlimit::increase_nofile_limit(u64::MAX);
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return fail(&error.to_string()),
    };
    let ended = match arguments.command {
        None => runtime.block_on(serve::run(arguments.serve)),
        Some(Command::Inspect(args)) => runtime.block_on(inspect::run(args)),
        Some(Command::Replay(args)) => runtime.block_on(replay::run(args)),
        Some(Command::Decode(args)) => decode::run(&args),
        Some(Command::Completions { shell }) => {
            print(&completions(shell, Arguments::command())).map(|()| ExitCode::SUCCESS)
        }
    };
    // Does not wait for threads that read standard input or look up a name.
    runtime.shutdown_background();
    ended.unwrap_or_else(|error| fail(&error))
}

/// Prints why the arguments are refused, without the passwords of URLs, and returns the exit code.
fn report_usage_error(error: &clap::Error) -> ExitCode {
    let arguments: Vec<String> = env::args_os().map(|argument| argument.to_string_lossy().into_owned()).collect();
    let hide = |text: &String| hide_passwords(text, &arguments);
    let refused_value = |error: &clap::Error| error.get(ContextKind::InvalidValue).map(ToString::to_string);
    let hidden_value = refused_value(error).as_ref().map(hide);
    // Options such as `--bucket-type` split their value, and quote pieces in which no password can be recognised. So the
    // arguments are parsed again with their passwords hidden. That can make another argument invalid, so the second error is
    // used only if it refuses the same value.
    let text = match Arguments::try_parse_from(arguments.iter().map(hide)) {
        Err(second) if hidden_value.is_some() && refused_value(&second) == hidden_value => second.to_string(),
        _ => hide(&error.to_string()),
    };
    print_message(text.trim_end());
    ExitCode::from(2)
}

fn fail(error: &str) -> ExitCode {
    print_message(&format!("riak-node: {error}"));
    ExitCode::FAILURE
}

/// Prints a message to standard error. Write errors are ignored.
fn print_message(text: &str) {
    let _ = writeln!(io::stderr(), "{text}");
}

/// Prints a result without buffering. A closed pipe is no error.
fn print(text: &str) -> Result<(), String> {
    let mut out = io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(format!("cannot print: {error}")),
        _ => Ok(()),
    }
}

/// Waits until the user or the system asks the program to stop: Ctrl-C, or SIGTERM. From this call on, the signals do
/// not end the program by themselves, so call it before reporting that the program is ready.
fn stopped() -> impl Future<Output = ()> {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        let mut signals = [SignalKind::interrupt(), SignalKind::terminate()].map(signal);
        std::future::poll_fn(move |cx| {
            let is_signaled = signals.iter_mut().flatten().any(|signal| signal.poll_recv(cx).is_ready());
            if is_signaled { std::task::Poll::Ready(()) } else { std::task::Poll::Pending }
        })
    }
    #[cfg(not(unix))]
    async {
        let _ = tokio::signal::ctrl_c().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_do_not_conflict() {
        Arguments::command().debug_assert();
    }
}

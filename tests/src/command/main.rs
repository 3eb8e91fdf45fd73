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

use std::io::{self, Write};
use std::process::ExitCode;

use clap::{ArgAction, CommandFactory, Parser, Subcommand};
use riak_dynamic::arguments::completions;
use riak_dynamic::command_line;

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
  riak-node --bucket-type users:n_val=5            with a bucket type of your own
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
    let arguments: Arguments = match command_line::parse() {
        Ok(arguments) => arguments,
        Err(error) => {
            print_message(error.text());
            return ExitCode::from(2);
        }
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

//! `riak-cli`: a command line for Riak, for people and scripts.
//!
//! Invariant: results go to standard output, everything else to standard error. The exit code is 0 only if the command
//! has succeeded entirely; [`Failure`] has the other exit codes.

#![forbid(unsafe_code)]

mod bucket_type;
mod call;
mod clock;
mod cluster;
mod confirm;
mod ctrl_c;
mod data_type;
mod delete;
mod erase;
mod escape;
mod export;
mod failure;
mod get;
mod hooks;
mod ignored_props;
mod import;
mod index;
mod input;
mod keys;
mod location;
mod ls;
mod membership;
mod object;
mod outage;
mod output;
mod ping;
mod progress;
mod props;
mod put;
mod siblings;
mod store;
mod target;
mod text;
mod write_queue;

use std::process::ExitCode;

use clap::{CommandFactory, Parser, Subcommand};
use riak_client::PARAMETERS;
use riak_dynamic::arguments::completions;
use riak_dynamic::command_line;

use cluster::ClusterArgs;
use failure::{Failure, report_usage_error};

/// A command line for Riak: objects, keys, properties, exports and any other request
#[derive(Parser)]
#[command(name = "riak-cli", version, term_width = 100, after_help = HELP, after_long_help = long_help())]
struct Arguments {
    #[command(flatten)]
    cluster: ClusterArgs,
    #[command(subcommand)]
    command: Command,
}

const HELP: &str = "\
Examples:
  export RIAK_URL=riak://riak-1.example.com,riak-2.example.com
  riak-cli put users ada '{\"age\":37}' --index age_int=37
  riak-cli get users ada
  riak-cli ls users --index age_int=18..30
  riak-cli export users > users.jsonl
  riak-cli export users | riak-cli --url riak://127.0.0.1 import

If the URL has a user but no password, the environment variable RIAK_PASSWORD has the password.
Buckets, keys and terms that are not UTF-8 are written as {\"base64\":\"…\"}, also in arguments.

Exit codes:
    0  all is done
    1  failed: no node responds, or Riak refuses the request
    2  wrong arguments
    3  there is no such object, it is erased, or the exported bucket is empty
    4  some objects or nodes failed, or the input is not complete
    5  the object has changed since the read that --vclock names
  130  interrupted by Ctrl-C
  141  the output was closed, as by `head`";

/// Returns the text after the arguments in `--help`: examples, exit codes, and the most important options of the URL.
fn long_help() -> String {
    let options = PARAMETERS.iter().take_while(|option| option.name != "pool_max");
    let options = options.map(|option| format!("  {} ({})\n      {}", option.name, option.unit, option.help));
    let options: Vec<String> = options.collect();
    let example = "riak://ada@riak-1.example.com?tls=full&timeout=5s";
    format!("{HELP}\n\nOptions of the URL, as in {example}; options.md has further ones:\n{}", options.join("\n"))
}

#[derive(Subcommand)]
enum Command {
    /// Check each node of the URL: its name, version, response time, and whether it is outside of the cluster
    Ping,
    Get(get::GetArgs),
    Put(put::PutArgs),
    Delete(delete::DeleteArgs),
    Erase(erase::EraseArgs),
    Ls(ls::LsArgs),
    Props(props::PropsArgs),
    Export(export::ExportArgs),
    Import(import::ImportArgs),
    Call(call::CallArgs),
    /// Print a script with which a shell completes these commands
    Completions {
        /// The shell that is to run the script
        shell: clap_complete::Shell,
    },
}

fn main() -> ExitCode {
    let arguments = match command_line::parse() {
        Ok(arguments) => arguments,
        Err(error) => return report_usage_error(error.text()),
    };
    let result = match tokio::runtime::Runtime::new() {
        Ok(runtime) => {
            // This thread may be blocked by standard input or output. The tasks that make calls run in other threads.
            let result = runtime.block_on(run(arguments));
            runtime.shutdown_background();
            result
        }
        Err(error) => Err(Failure::Failed(error.to_string())),
    };
    let exit_code = result.map_or_else(Failure::report, |()| ExitCode::SUCCESS);
    #[cfg(unix)]
    ctrl_c::reraise_on_terminal();
    exit_code
}

async fn run(Arguments { cluster, command }: Arguments) -> Result<(), Failure> {
    match command {
        Command::Ping => ping::run(&cluster).await,
        Command::Get(args) => get::run(&cluster, args).await,
        Command::Put(args) => put::run(&cluster, args).await,
        Command::Delete(args) => delete::run(&cluster, args).await,
        Command::Erase(args) => erase::run(&cluster, args).await,
        Command::Ls(args) => ls::run(&cluster, args).await,
        Command::Props(args) => props::run(&cluster, args).await,
        Command::Export(args) => export::run(&cluster, args).await,
        Command::Import(args) => import::run(&cluster, args).await,
        Command::Call(args) => call::run(&cluster, args).await,
        Command::Completions { shell } => output::print(completions(shell, Arguments::command()).as_bytes()),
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

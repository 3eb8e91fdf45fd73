//! [`Contender`]: a client under measurement, in a process of its own.
//!
//! If a client cannot be measured, the reason is printed once to standard error.

use std::path::Path;
use std::process::Command;

use crate::foreign;
use crate::options::Options;
use crate::order::{Order, Report};
use crate::process::Process;

/// The names of all contenders. The names of this project's clients begin with `riak-c`, and the names of peers begin
/// with their registry. A `+` at the end means that `TCP_NODELAY` is forced on a client that does not set it.
const CONTENDERS: [&str; 14] = [
    "floor",
    "floor-cut",
    "riak-connection",
    "riak-cluster",
    "riak-cluster-threads",
    "crate:riak-async",
    "crate:riak-async+",
    "crate:riak",
    "crate:riak+",
    "npm:basho-riak-client",
    "npm:no-riak",
    "npm:no-riak+",
    "pypi:riak",
    "pypi:riak+",
];

pub(crate) struct Contender {
    pub(crate) name: &'static str,
    process: Process,
}

impl Contender {
    /// Starts all wanted contenders that are available.
    pub(crate) fn start_all(options: &Options) -> Vec<Self> {
        let wanted = CONTENDERS.into_iter().filter(|name| options.wants_contender(name));
        wanted.filter_map(|name| Self::start(name).map_err(|reason| print_reason(name, &reason)).ok()).collect()
    }

    /// Starts the contenders that can make single calls: our own clients, and peers in Rust.
    pub(crate) fn start_all_with_single_calls(options: &Options) -> Vec<Self> {
        let wanted = CONTENDERS
            .into_iter()
            .filter(|name| (is_ours(name) || name.starts_with("crate:")) && options.wants_contender(name));
        wanted.filter_map(|name| Self::start(name).map_err(|reason| print_reason(name, &reason)).ok()).collect()
    }

    pub(crate) fn start(name: &'static str) -> Result<Self, String> {
        let (client, forces_nodelay) = match name.strip_suffix('+') {
            Some(client) => (client, true),
            None => (name, false),
        };
        let process = match client.split_once(':') {
            Some(("npm", package)) => Process::start(foreign::npm_client(package)?.command(forces_nodelay))?,
            Some(("pypi", _)) => Process::start(foreign::pypi_client()?.command(forces_nodelay))?,
            _ if forces_nodelay => Process::start_self(&["drive", client, "--nodelay"])?,
            _ => Process::start_self(&["drive", client])?,
        };
        Self::wait_until_ready(name, process)
    }

    /// Starts one of our clients from another build of this program.
    pub(crate) fn from_build(program: &Path, name: &'static str) -> Result<Self, String> {
        let mut command = Command::new(program);
        command.args(["drive", name]);
        Self::wait_until_ready(name, Process::start(command)?)
    }

    fn wait_until_ready(name: &'static str, process: Process) -> Result<Self, String> {
        match process.line()?.as_str() {
            "ready" => Ok(Self { name, process }),
            line => Err(format!("it printed `{line}`")),
        }
    }

    /// Starts a new process, since the old one may have ended, or may be in the middle of a call.
    pub(crate) fn restart(&mut self) -> Result<(), String> {
        *self = Self::start(self.name)?;
        Ok(())
    }

    pub(crate) fn send_order(&mut self, order: Order) -> Result<Report, String> {
        self.process.send_order(order)
    }

    pub(crate) fn is_peer(&self) -> bool {
        is_peer(self.name)
    }
}

pub(crate) fn is_ours(name: &str) -> bool {
    name.starts_with("riak-c")
}

pub(crate) fn is_peer(name: &str) -> bool {
    name.contains(':')
}

fn print_reason(name: &str, reason: &str) {
    eprintln!("note: {name} is left out: {reason}");
}

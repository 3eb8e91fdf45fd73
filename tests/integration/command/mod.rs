//! The command `riak-node`, run as its users run it.

mod decode;
// These tests stop the command with a signal, to get all of its output.
#[cfg(unix)]
mod inspect;
#[cfg(unix)]
mod open_files;
mod replay;
mod schema_dirs;
#[cfg(any(feature = "tls", feature = "tls-ring"))]
mod security;
mod serve;
mod unexplained_bytes;
#[cfg(unix)]
mod unix;
mod working_dir;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::SocketAddr;
use std::process::{Child, Command, Output, Stdio};

const PROGRAM: &str = env!("CARGO_BIN_EXE_riak-node");

/// Runs the command to its end.
fn run(args: &[&str]) -> Output {
    Command::new(PROGRAM).args(args).stdin(Stdio::null()).output().unwrap()
}

/// Returns the exit code of the command and all that it prints.
fn outcome(args: &[&str]) -> (i32, String) {
    let output = run(args);
    let text = [output.stdout, output.stderr].concat();
    (output.status.code().unwrap(), String::from_utf8(text).unwrap())
}

/// A command that listens on a port. It is killed when it is dropped.
struct ServerProcess {
    child: Child,
    addr: SocketAddr,
}

impl ServerProcess {
    /// Starts a node on a free port.
    fn start_node(args: &[&str]) -> Self {
        Self::start_node_with(Command::new(PROGRAM), args)
    }

    /// Starts a node with a command that wraps the program, such as a shell.
    fn start_node_with(command: Command, args: &[&str]) -> Self {
        let mut child = start(command, args);
        let addr = read_addr(child.stdout.as_mut().unwrap());
        Self { child, addr }
    }

    /// Starts a proxy on a free port.
    #[cfg(unix)]
    fn start_inspect(node: SocketAddr, args: &[&str]) -> Self {
        Self::start_inspect_with(Command::new(PROGRAM), node, args)
    }

    #[cfg(unix)]
    fn start_inspect_with(command: Command, node: SocketAddr, args: &[&str]) -> Self {
        let mut child = start(command, &[&["inspect", &node.to_string()], args].concat());
        let addr = read_addr(child.stderr.as_mut().unwrap());
        Self { child, addr }
    }

    /// Writes a line to standard input.
    fn write_line(&mut self, line: &str) {
        writeln!(self.child.stdin.as_ref().unwrap(), "{line}").unwrap();
    }

    /// Reads lines of standard output until they contain all of these texts, and returns them.
    #[cfg(unix)]
    fn read_until(&mut self, texts: &[&str]) -> String {
        let (mut output, mut read) = (BufReader::with_capacity(1, self.child.stdout.as_mut().unwrap()), String::new());
        while !texts.iter().all(|text| read.contains(text)) {
            assert!(output.read_line(&mut read).unwrap() > 0, "{texts:?} are not all in\n{read}");
        }
        read
    }

    /// Sends the command a signal, as a shell or a service manager does. Returns the rest of its output.
    #[cfg(unix)]
    fn stop(&mut self, signal: &str) -> (std::process::ExitStatus, String) {
        let pid = self.child.id().to_string();
        assert!(Command::new("kill").args(["-s", signal, &pid]).status().unwrap().success());
        let mut rest = String::new();
        self.child.stdout.take().unwrap().read_to_string(&mut rest).unwrap();
        (self.child.wait().unwrap(), rest)
    }
}

impl Drop for ServerProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn start(mut command: Command, args: &[&str]) -> Child {
    command.args(args).args(["--port", "0"]);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

/// Returns the address in the first line of an output.
fn read_addr(output: &mut impl Read) -> SocketAddr {
    // Unbuffered, so that the rest of the output stays readable for the test.
    let mut line = String::new();
    BufReader::with_capacity(1, output).read_line(&mut line).unwrap();
    let addr = line.split_whitespace().find_map(|word| word.trim_end_matches([':', ',']).parse().ok());
    addr.unwrap_or_else(|| panic!("no address in {line:?}"))
}

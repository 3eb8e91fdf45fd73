//! Runs the measurement of the client. This measurement is a separate crate, so that building the codec's measurement
//! does not build the client's peers.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};

/// Builds the client's measurement and runs it with these arguments.
pub(crate) fn run(arguments: impl Iterator<Item = OsString>) -> Result<ExitCode, String> {
    let status = command().args(arguments).status().map_err(|error| format!("cannot run cargo: {error}"))?;
    Ok(if status.success() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the tab-separated lines of the client's measurement, for calls with 256 in flight to a server that responds
/// at once.
pub(crate) fn calls() -> Result<String, String> {
    let arguments = ["--tsv", "--section", "table", "--server", "instant", "--in-flight", "256"];
    let output = command().args(arguments).stderr(Stdio::inherit()).output();
    let output = output.map_err(|error| format!("cannot run cargo: {error}"))?;
    if !output.status.success() {
        return Err("the client's measurement has failed".to_owned());
    }
    String::from_utf8(output.stdout).map_err(|error| error.to_string())
}

/// Returns the command that builds the client's measurement, and runs it with the arguments that the caller adds.
fn command() -> Command {
    let program = std::env::var_os("CARGO").map_or_else(|| PathBuf::from("cargo"), PathBuf::from);
    let mut cargo = Command::new(program);
    cargo.args(["run", "--quiet", "--release", "--manifest-path"]);
    cargo.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("client/Cargo.toml"));
    // The build script of a peer needs protoc.
    if std::env::var_os("PROTOC").is_none() {
        cargo.env("PROTOC", env!("VENDORED_PROTOC"));
    }
    cargo.arg("--");
    cargo
}

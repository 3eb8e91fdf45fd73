//! Clients in other languages, which are fetched from their registries to the target directory, and run by our drivers.
//!
//! Each client is fetched only once. A client that is not available is left out, and the reason is printed.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::exchange::{BUCKET, KEY, VALUE_LEN};

/// The latest versions of the clients, which are years old.
const PACKAGE_JSON: &str = r#"{
  "private": true,
  "dependencies": { "basho-riak-client": "2.4.0", "no-riak": "1.6.11" }
}
"#;
const PYTHON_PACKAGE: &str = "riak==2.7.0";

/// The command of a client in another language.
#[derive(Clone, Debug)]
pub(crate) struct ForeignClient {
    program: PathBuf,
    driver: PathBuf,
    node_path: PathBuf,
}

impl ForeignClient {
    pub(crate) fn command(&self, forces_nodelay: bool) -> Command {
        let mut command = Command::new(&self.program);
        command.arg(&self.driver).env("NODE_PATH", &self.node_path).env("NODE_NO_WARNINGS", "1");
        command.env("BUCKET", BUCKET).env("KEY", KEY).env("VALUE_LEN", VALUE_LEN.to_string());
        if forces_nodelay {
            command.arg("--nodelay");
        }
        command
    }
}

/// Returns the command of a client from npm.
pub(crate) fn npm_client(package: &str) -> Result<ForeignClient, String> {
    let directory = packages_dir()?.join("npm");
    let modules = directory.join("node_modules");
    if !modules.join(package).is_dir() {
        fs::create_dir_all(&directory).map_err(|error| error.to_string())?;
        fs::write(directory.join("package.json"), PACKAGE_JSON).map_err(|error| error.to_string())?;
        let mut npm = Command::new("npm");
        npm.args(["install", "--no-audit", "--no-fund", "--loglevel=error"]).current_dir(&directory);
        run(npm, "npm install")?;
    }
    Ok(ForeignClient { program: "node".into(), driver: driver_path(&format!("{package}.js")), node_path: modules })
}

/// Returns the command of the client from `PyPI`.
pub(crate) fn pypi_client() -> Result<ForeignClient, String> {
    let directory = packages_dir()?.join("python");
    let python = directory.join("bin/python");
    if !directory.join("installed").is_file() {
        let mut venv = Command::new("python3");
        venv.args(["-m", "venv"]).arg(&directory);
        run(venv, "python3 -m venv")?;
        let mut pip = Command::new(&python);
        pip.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", PYTHON_PACKAGE]);
        run(pip, "pip install")?;
        fs::write(directory.join("installed"), PYTHON_PACKAGE).map_err(|error| error.to_string())?;
    }
    Ok(ForeignClient { program: python, driver: driver_path("riak_pypi.py"), node_path: PathBuf::new() })
}

fn driver_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("drivers").join(name)
}

/// Returns the directory for foreign packages, which is next to this program.
fn packages_dir() -> Result<PathBuf, String> {
    let program = std::env::current_exe().map_err(|error| error.to_string())?;
    Ok(program.parent().ok_or("the path of this program has no directory")?.join("foreign-clients"))
}

fn run(mut command: Command, name: &str) -> Result<(), String> {
    let output = command.output().map_err(|error| format!("cannot run {name}: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    let errors = String::from_utf8_lossy(&output.stderr);
    let reason = errors.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("it printed no reason");
    Err(format!("{name} failed: {reason}"))
}

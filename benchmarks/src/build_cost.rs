//! The cost of a schema to its user: the time from an edited `.proto` to a finished build.
//!
//! Dependencies are built before anything is timed. Generators that generate the same kind of code are timed in
//! turns, on copies of the schemas, and the smallest time counts.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;
use std::{env, fs};

/// A package below `cost/`, and the kind of code that it generates.
struct Package {
    name: &'static str,
    generated_code: &'static str,
    feature: Option<&'static str>,
}

const PACKAGES: [Package; 11] = [
    Package { name: "cost-riak", generated_code: "owned", feature: None },
    Package { name: "cost-prost", generated_code: "owned", feature: None },
    Package { name: "cost-rust-protobuf", generated_code: "owned", feature: None },
    Package { name: "cost-buffa", generated_code: "owned", feature: None },
    Package { name: "cost-riak", generated_code: "json", feature: Some("json") },
    Package { name: "cost-prost", generated_code: "json", feature: Some("json") },
    Package { name: "cost-buffa", generated_code: "json", feature: Some("json") },
    Package { name: "cost-riak", generated_code: "borrowed", feature: Some("borrowed") },
    Package { name: "cost-quick-protobuf", generated_code: "borrowed", feature: None },
    Package { name: "cost-riak", generated_code: "all", feature: Some("all") },
    Package { name: "cost-buffa", generated_code: "all", feature: Some("all") },
];

const BUILD_COMMANDS: [(&str, &[&str]); 3] =
    [("check", &["check"]), ("build", &["build"]), ("release", &["build", "--release"])];

/// The results for a package: the seconds of each build, the number of emitted lines, and the time of the generator.
struct Cost {
    seconds: [f64; BUILD_COMMANDS.len()],
    lines: u64,
    generator_ms: f64,
}

/// Times the builds and prints them.
pub(crate) fn measure_and_print(turns: usize, tsv: bool) -> Result<(), String> {
    let crate_dir = Path::new(env!("CARGO_MANIFEST_DIR"));
    let scratch = crate_dir.join("target/build-cost");
    let schemas = scratch.join("schemas");
    copy_schemas(&crate_dir.join("../proto"), &schemas).map_err(|error| format!("cannot copy the schemas: {error}"))?;
    let report = scratch.join("report");
    let mut costs: Vec<Cost> = Vec::new();
    for package in &PACKAGES {
        eprintln!("note: building the dependencies of {} ({})", package.name, package.generated_code);
        for (_, command) in BUILD_COMMANDS {
            run_cargo(crate_dir, package, command, &schemas, &report)?;
        }
        costs.push(Cost { seconds: [f64::MAX; BUILD_COMMANDS.len()], lines: 0, generator_ms: f64::MAX });
    }
    let mut edits = 1..;
    for _ in 0..turns {
        for (package, cost) in PACKAGES.iter().zip(&mut costs) {
            for (best, (_, command)) in cost.seconds.iter_mut().zip(BUILD_COMMANDS) {
                edit(&schemas.join("riak_kv.proto"), edits.next().unwrap_or(1))
                    .map_err(|error| format!("cannot edit a schema: {error}"))?;
                let start = Instant::now();
                run_cargo(crate_dir, package, command, &schemas, &report)?;
                *best = best.min(start.elapsed().as_secs_f64());
                let (lines, generator_ms) = read(&report)?;
                cost.lines = lines;
                cost.generator_ms = cost.generator_ms.min(generator_ms);
            }
        }
    }
    if tsv {
        println!("crate\tscope\tcheck_s\tbuild_s\trelease_s\tlines\tgenerator_ms");
    } else {
        println!(
            "A field of a .proto changed, seconds until the build is done (dependencies built, minimum of {turns})"
        );
        println!(
            "  {:<22}{:<10}{:>8}{:>8}{:>9}{:>9}{:>14}",
            "", "scope", "check", "build", "release", "lines", "generator ms"
        );
    }
    for (package, cost) in PACKAGES.iter().zip(&costs) {
        let name = package.name.trim_start_matches("cost-");
        let [check, build, release] = cost.seconds;
        let Cost { lines, generator_ms, .. } = cost;
        if tsv {
            println!(
                "{name}\t{}\t{check:.2}\t{build:.2}\t{release:.2}\t{lines}\t{generator_ms:.1}",
                package.generated_code
            );
        } else {
            println!(
                "  {name:<22}{:<10}{check:>8.2}{build:>8.2}{release:>9.2}{lines:>9}{generator_ms:>14.1}",
                package.generated_code
            );
        }
    }
    let Some(many) = env::var_os("GOOGLE_PUBLISHED_SCHEMAS") else {
        eprintln!(
            "note: `. .ci/published-schemas` fetches thousands of schemas, for which generators are compared then"
        );
        return Ok(());
    };
    let mut run = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    run.args(["run", "--quiet", "--release", "--package", "cost-generators", "--"]).arg(many).current_dir(crate_dir);
    run.env("CARGO_TARGET_DIR", crate_dir.join("target/build-cost/target"));
    let status = run.status().map_err(|error| format!("cannot run cargo: {error}"))?;
    if status.success() { Ok(()) } else { Err("the generators cannot be compared".to_owned()) }
}

fn copy_schemas(from: &Path, to: &Path) -> std::io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let path = entry?.path();
        if let (Some("proto"), Some(name)) = (path.extension().and_then(OsStr::to_str), path.file_name()) {
            fs::write(to.join(name), fs::read(&path)?)?;
        }
    }
    Ok(())
}

/// Edits a schema as its users do: changes the field of a message.
fn edit(schema: &Path, number: u32) -> std::io::Result<()> {
    const MESSAGE: &str = "\nmessage RpbEdited {";
    let mut text = fs::read_to_string(schema)?;
    if let Some(end) = text.find(MESSAGE) {
        text.truncate(end);
    }
    fs::write(schema, format!("{text}{MESSAGE} optional uint32 edit_{number} = {number}; }}\n"))
}

/// Runs a build in the workspace of this crate.
fn run_cargo(
    crate_dir: &Path,
    package: &Package,
    command: &[&str],
    schemas: &Path,
    report: &Path,
) -> Result<(), String> {
    let program = env::var_os("CARGO").map_or_else(|| PathBuf::from("cargo"), PathBuf::from);
    let mut cargo = Command::new(program);
    cargo.args(command).args(["--quiet", "--package", package.name]).current_dir(crate_dir);
    // A separate target directory, because cargo has locked the directory that this program runs from.
    cargo.env("CARGO_TARGET_DIR", crate_dir.join("target/build-cost/target"));
    cargo.env("COST_SCHEMAS", schemas).env("COST_REPORT", report);
    if let Some(feature) = package.feature {
        cargo.args(["--features", feature]);
    }
    // pb-rs prints to standard output, which is discarded.
    let output = cargo.output().map_err(|error| format!("cannot run cargo: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    let reason = String::from_utf8_lossy(&output.stderr).into_owned();
    Err(format!("{} does not build:\n{reason}", package.name))
}

/// Reads a build script's report: lines and milliseconds.
fn read(report: &Path) -> Result<(u64, f64), String> {
    let text = fs::read_to_string(report).map_err(|error| format!("no report of a build script: {error}"))?;
    let mut words = text.split_whitespace();
    let lines = words.next().and_then(|word| word.parse().ok());
    let generator_ms = words.next().and_then(|word| word.parse().ok());
    lines.zip(generator_ms).ok_or_else(|| format!("a build script reported `{text}`"))
}

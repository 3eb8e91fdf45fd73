// The build scripts in this directory include this file. The program that times the builds sets the paths of the
// schemas and of the report.

/// Files without messages, which other generators do not need.
const WITHOUT_MESSAGES: [&str; 2] = ["riak_options.proto", "riak_services.proto"];

type Outcome = Result<(), Box<dyn std::error::Error>>;

/// Runs `generate` with the schemas' directory, their paths, and an empty output directory,
/// and reports its time and the number of lines that it emitted.
fn run_timed(generate: impl FnOnce(&std::path::Path, &[std::path::PathBuf], &std::path::Path) -> Outcome) -> Outcome {
    use std::path::{Path, PathBuf};
    println!("cargo::rerun-if-env-changed=COST_SCHEMAS");
    let schemas = std::env::var_os("COST_SCHEMAS").map_or_else(|| Path::new("../../../proto").into(), PathBuf::from);
    let mut files = Vec::new();
    for entry in std::fs::read_dir(&schemas)? {
        let path = entry?.path();
        if path.extension().is_some_and(|end| end == "proto")
            && !WITHOUT_MESSAGES.iter().any(|name| path.ends_with(name))
        {
            files.push(path);
        }
    }
    files.sort();
    for file in &files {
        println!("cargo::rerun-if-changed={}", file.display());
    }
    let out = PathBuf::from(std::env::var_os("OUT_DIR").ok_or("no OUT_DIR")?).join("code");
    if out.exists() {
        std::fs::remove_dir_all(&out)?;
    }
    std::fs::create_dir(&out)?;
    let start = std::time::Instant::now();
    generate(&schemas, &files, &out)?;
    let took = start.elapsed();
    let mut lines = 0;
    for entry in std::fs::read_dir(&out)? {
        lines += std::fs::read_to_string(entry?.path())?.lines().count();
    }
    if let Some(report) = std::env::var_os("COST_REPORT") {
        std::fs::write(report, format!("{lines} {}", took.as_secs_f64() * 1e3))?;
    }
    Ok(())
}

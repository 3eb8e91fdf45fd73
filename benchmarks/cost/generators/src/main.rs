//! Measures the processor time and the memory that generators take for all schemas of a directory.
//!
//! Each generator runs in a process of its own. The time and memory of `protoc`, which prost-build runs, count as well.

use std::env;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;

type Outcome = Result<(), Box<dyn Error>>;

/// A generator's name and its function, which takes the schema files, their directory, and the output directory.
type Generator = (&'static str, fn(&[PathBuf], &Path, &Path) -> Outcome);

const GENERATORS: [Generator; 3] = [("prost-build", prost), ("riak, owned", riak_owned), ("riak, all", riak_all)];

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let done = match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [schemas] => compare(Path::new(schemas)),
        [schemas, name] => generate(Path::new(schemas), name),
        _ => Err("name a directory of schemas".into()),
    };
    done.map_or_else(
        |error| {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        },
        |()| ExitCode::SUCCESS,
    )
}

/// Runs all generators, and prints the time and memory of each.
fn compare(schemas: &Path) -> Outcome {
    println!("All schemas of {}", schemas.display());
    println!("  {:<14}{:>8}{:>14}{:>10}", "", "files", "processor s", "MiB");
    for (name, _) in GENERATORS {
        let output = Command::new(env::current_exe()?).arg(schemas).arg(name).output()?;
        if !output.status.success() {
            return Err(format!("{name}: {}", String::from_utf8_lossy(&output.stderr).trim()).into());
        }
        print!("  {name:<14}{}", String::from_utf8_lossy(&output.stdout));
    }
    Ok(())
}

/// Runs one generator, and prints the time and memory that this process has used.
fn generate(schemas: &Path, name: &str) -> Outcome {
    let (_, run) = GENERATORS.into_iter().find(|(known, _)| *known == name).ok_or("there is no such generator")?;
    let mut files = schemas_below(schemas)?;
    files.sort();
    let out = tempfile::tempdir()?;
    run(&files, schemas, out.path())?;
    let (mut millis, mut kibibytes) = (0, 0);
    for who in [UsageWho::RUSAGE_SELF, UsageWho::RUSAGE_CHILDREN] {
        let usage = getrusage(who)?;
        millis += usage.user_time().num_milliseconds() + usage.system_time().num_milliseconds();
        kibibytes = kibibytes.max(usage.max_rss());
    }
    println!("{:>8}{:>12}.{}{:>10}", files.len(), millis / 1000, millis % 1000 / 100, kibibytes / 1024);
    Ok(())
}

fn schemas_below(schemas: &Path) -> std::io::Result<Vec<PathBuf>> {
    let (mut files, mut waiting) = (Vec::new(), vec![schemas.to_owned()]);
    while let Some(dir) = waiting.pop() {
        for entry in std::fs::read_dir(dir)? {
            let path = entry?.path();
            if path.is_dir() {
                // Skips protobuf's own tests, because prost-build refuses their editions.
                waiting.extend((!path.ends_with("google/protobuf")).then_some(path));
            } else if path.extension().is_some_and(|end| end == "proto") {
                files.push(path);
            }
        }
    }
    Ok(files)
}

fn prost(files: &[PathBuf], schemas: &Path, out: &Path) -> Outcome {
    let protoc = protoc_bin_vendored::protoc_bin_path()?;
    Ok(prost_build::Config::new().protoc_executable(protoc).out_dir(out).compile_protos(files, &[schemas])?)
}

fn riak_owned(files: &[PathBuf], schemas: &Path, out: &Path) -> Outcome {
    let config = protoc_gen_riak::Config::new();
    config.borrowed(false).client(false).server(false).code_tables(false).out_dir(out).compile(files, &[schemas])?;
    Ok(())
}

fn riak_all(files: &[PathBuf], schemas: &Path, out: &Path) -> Outcome {
    protoc_gen_riak::Config::new().out_dir(out).compile(files, &[schemas])?;
    Ok(())
}

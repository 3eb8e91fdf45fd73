//! Compares this project's clients with the clients of an earlier commit, in the same run.
//!
//! The program of the earlier commit has its own clients, and understands the same orders. Both programs take turns,
//! and each begins every other round. Each figure is the median of the ratios of the rounds, because the speed of a shared
//! machine changes less within a round than between rounds.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::contender::Contender;
use crate::options::Options;
use crate::order::{Load, LoadResult, Order, Report};
use crate::process::Process;
use crate::serve::ONE_WAY_DELAY;
use crate::table::median_of;

const OUR_CLIENTS: [&str; 3] = ["riak-connection", "riak-cluster", "riak-cluster-threads"];

/// For each load: whether the network has latency, the number of calls in flight, and the number of connections.
const LOADS: [(bool, usize, usize); 5] =
    [(false, 1, 1), (false, 256, 1), (false, 256, 8), (true, 1, 1), (true, 256, 1)];

pub(crate) fn measure_and_print(options: &Options, commit: &str) -> Result<(), String> {
    let program = build(commit)?;
    let (_instant, instant) = Process::start_server("instant", None)?;
    let (_delay, delayed) = Process::start_server("delay", Some(instant))?;
    if options.tsv {
        println!("section\tcontender\tadded_us_each_way\tin_flight\tconnections\tcalls_ratio\tcpu_ratio");
    } else {
        println!("\nBeside the clients of {commit} (instant server)");
        println!(
            "  {:<24}{:>14}{:>11}{:>13}{:>11}{:>11}",
            "", "added each way", "in flight", "connections", "x calls/s", "x CPU/call"
        );
    }
    for name in OUR_CLIENTS.into_iter().filter(|name| options.wants_contender(name)) {
        for (is_delayed, in_flight, connections) in LOADS {
            let server = if is_delayed { delayed } else { instant };
            // A turn has to contain many of the long round trips.
            let time = if is_delayed { options.turn * 5 } else { options.turn };
            let order = Order::Run(Load { server, in_flight, connections, time });
            let mut rounds = Vec::new();
            for round in 0..options.rounds as usize {
                // New processes, because one that the system has placed well stays faster for many rounds.
                let mut contenders = [Contender::start(name)?, Contender::from_build(&program, name)?];
                let mut results = [None, None];
                for which in [round % 2, 1 - round % 2] {
                    if let Report::LoadResult(ran) = contenders[which].send_order(order)? {
                        results[which] = Some(ran);
                    }
                }
                if let [Some(now), Some(then)] = results {
                    rounds.push((now, then));
                }
            }
            let ratio = |figure: fn(&LoadResult) -> f64| {
                median_of(rounds.iter().map(|(now, then)| figure(now) / figure(then)).collect())
            };
            let (calls, cpu) = (ratio(LoadResult::per_second), ratio(LoadResult::cpu_per_call));
            let added = if is_delayed { ONE_WAY_DELAY.as_micros() } else { 0 };
            if options.tsv {
                println!("since\t{name}\t{added}\t{in_flight}\t{connections}\t{calls:.3}\t{cpu:.3}");
            } else {
                println!("  {name:<24}{added:>11} us{in_flight:>11}{connections:>13}{calls:>11.2}{cpu:>11.2}");
            }
        }
    }
    Ok(())
}

/// Checks out a commit next to this program, and builds the program of that commit.
fn build(commit: &str) -> Result<PathBuf, String> {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let program = std::env::current_exe().map_err(|error| error.to_string())?;
    let copy = program.parent().ok_or("the path of this program has no directory")?.join("since");
    let git = |directory: &Path, arguments: &[&str]| {
        let mut git = Command::new("git");
        git.arg("-C").arg(directory).args(arguments);
        run(git)
    };
    let commit = git(&repository, &["rev-parse", "--verify", &format!("{commit}^{{commit}}")])?;
    if !copy.exists() {
        // The clone shares the objects of this repository, so it contains every commit.
        let destination = copy.to_str().ok_or("the path of this program is not UTF-8")?;
        git(&repository, &["clone", "--quiet", "--shared", "--no-checkout", ".", destination])?;
    }
    git(&copy, &["checkout", "--quiet", "--detach", commit.trim()])?;
    let target = copy.join("target");
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["build", "--quiet", "--release", "--manifest-path"]);
    // Earlier commits have the benchmarks in another folder.
    let folder = if copy.join("benchmarks/Cargo.toml").exists() { "benchmarks" } else { "tests/peers" };
    let manifest = copy.join(folder).join("client/Cargo.toml");
    cargo.arg(&manifest).arg("--target-dir").arg(&target);
    run(cargo)?;
    // The program has had another name, too.
    let manifest = std::fs::read_to_string(manifest).map_err(|error| error.to_string())?;
    let name = if manifest.contains("riak-peers-client") { "riak-peers-client" } else { env!("CARGO_PKG_NAME") };
    Ok(target.join("release").join(name))
}

/// Runs a command, and returns its output.
fn run(mut command: Command) -> Result<String, String> {
    let program = command.get_program().to_string_lossy().into_owned();
    let output = command.output().map_err(|error| format!("cannot run {program}: {error}"))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(format!("{program} failed: {}", String::from_utf8_lossy(&output.stderr).trim()))
}

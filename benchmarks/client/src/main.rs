//! Measures this project's client side by side with other clients of Riak.
//!
//! `cargo run --release --manifest-path benchmarks/Cargo.toml -- --client --help` prints the options. The same program
//! also runs as the servers and the clients, each in a process of its own.

mod contender;
mod drive;
mod earlier_commit;
mod exchange;
mod foreign;
mod frames;
mod gaps;
mod latency;
mod listener;
mod options;
mod order;
mod process;
mod protocols;
mod report;
mod serve;
mod stream;
mod table;
mod unequal;

use std::process::ExitCode;

use options::Options;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let done = match words[..] {
        ["serve", name] => serve::run(name, None),
        ["serve", name, argument] => serve::run(name, Some(argument)),
        ["drive", name] => drive::run(name, false),
        ["drive", name, "--nodelay"] => drive::run(name, true),
        ["stream", server, keys] => stream::run_client(server, keys),
        _ => match Options::read(arguments.into_iter()) {
            Ok(Some(options)) => measure(&options),
            Ok(None) => {
                print!("{}", options::HELP);
                Ok(())
            }
            Err(error) => Err(format!("{error}\n\n{}", options::HELP)),
        },
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn measure(options: &Options) -> Result<(), String> {
    if let Some(commit) = &options.since {
        return earlier_commit::measure_and_print(options, commit);
    }
    if let Some(node) = &options.node {
        return protocols::measure_and_print(options, node);
    }
    if options.wants_section("table") {
        if options.tsv {
            println!("{}", report::TSV_HEADER);
        }
        let cells =
            table::measure(
                options,
                |cell| if options.tsv { report::print_tsv(cell) } else { report::print_table(cell) },
            )?;
        if !options.tsv {
            println!("\nBeside the best peer with as many calls in flight, whatever connections it has:");
            for line in report::peer_comparison(&cells) {
                println!("  {line}");
            }
        }
    }
    if options.wants_section("gaps") {
        gaps::measure_and_print(options)?;
    }
    if options.wants_section("latency") {
        latency::measure_and_print(options)?;
    }
    if options.wants_section("unequal") {
        unequal::measure_and_print(options)?;
    }
    if options.wants_section("stream") {
        stream::measure_and_print(options)?;
    }
    Ok(())
}

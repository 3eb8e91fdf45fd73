//! A program that runs the first scenarios of the simulation, and prints a line of JSON for each. Its argument is the
//! number of scenarios. `.ci/compare-client` runs it with two versions of the client.

#![allow(dead_code, reason = "the other parts of these modules judge and print runs for the tests")]

mod calls;
mod client;
mod conditions;
mod data;
mod draw;
mod exceptions;
mod forwarder;
mod history;
mod measures;
mod method;
mod node_list;
mod plain;
mod rules;
mod run;
mod scenario;
mod survey;
mod trace;
mod type_caches;
mod world;

fn main() {
    let seeds = std::env::args().nth(1).and_then(|seeds| seeds.parse().ok()).expect("pass the number of scenarios");
    type_caches::fill();
    for seed in 0..seeds {
        println!("{}", measures::to_json(&run::run(&draw::scenario(seed))));
    }
}

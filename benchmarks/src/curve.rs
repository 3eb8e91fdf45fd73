//! Measures how the nanoseconds per element grow with the number of keys or rows, and with the nesting depth.
//!
//! The values of a size are freed before the next size is measured, so that they are never in memory together.

use riak_runtime::Message;

use crate::contenders::contend;
use crate::measure::{Case, Group};
use crate::options::Options;
use crate::values::{datatype, listing, rows};

const ELEMENT_COUNTS: [i32; 6] = [10, 100, 1000, 10_000, 100_000, 1_000_000];
const NESTING_DEPTHS: [i32; 6] = [1, 10, 30, 50, 70, 90];

/// Measures the curves and prints them.
pub(crate) fn measure_and_print(options: &Options) {
    if options.tsv {
        println!("curve\tgroup\tcontender\telements\tns_per_element");
    }
    if options.wants_case("keys") {
        measure_curve("keys", &ELEMENT_COUNTS, options, |count| {
            let mut case = Case::new("keys", 18, listing::keys(count.unsigned_abs() as usize).encode_to_vec());
            contend!(&mut case, riak_kv, RpbListKeysResp);
            case
        });
    }
    if options.wants_case("rows") {
        measure_curve("rows", &ELEMENT_COUNTS, options, |count| {
            let mut case = Case::new("rows", 91, rows::rows(count).encode_to_vec());
            contend!(&mut case, riak_ts, TsQueryResp);
            case
        });
    }
    if options.wants_case("depth") {
        measure_curve("depth", &NESTING_DEPTHS, options, |depth| {
            let mut case = Case::new("depth", 81, datatype::nesting(depth.unsigned_abs() as usize).encode_to_vec());
            contend!(&mut case, riak_dt, DtFetchResp);
            case
        });
    }
}

/// A row of the table: a group, a contender, and nanoseconds per element at each size.
type Row = (Group, &'static str, Vec<f64>);

fn measure_curve(name: &str, sizes: &[i32], options: &Options, build: impl Fn(i32) -> Case) {
    let mut lines: Vec<Row> = Vec::new();
    let mut notes = Vec::new();
    for size in sizes {
        let mut case = build(*size);
        options.keep_wanted(&mut case);
        // A round with a million elements takes seconds.
        let max_rounds = (50_000_000 / case.body.len()).max(5);
        case.run(options.rounds.get().min(max_rounds));
        notes.append(&mut case.notes);
        for measurement in case.measurements.iter().filter(|measurement| measurement.group != Group::Floor) {
            let per_element = measurement.best / f64::from(*size);
            if options.tsv {
                println!("{name}\t{}\t{}\t{size}\t{per_element:.2}", measurement.group.name(), measurement.contender);
            }
            match lines.iter_mut().find(|line| (line.0, line.1) == (measurement.group, measurement.contender)) {
                Some(line) => line.2.push(per_element),
                None => lines.push((measurement.group, measurement.contender, vec![per_element])),
            }
        }
    }
    if !options.tsv {
        print_table(name, sizes, lines);
    }
    for note in notes.iter().filter(|note| note.contains("refuses")) {
        eprintln!("note: {note}");
    }
}

fn print_table(name: &str, sizes: &[i32], mut lines: Vec<Row>) {
    lines.sort_by_key(|line| line.0);
    print!("\n{:<32}", format!("{name}: ns an element"));
    for size in sizes {
        print!("{size:>10}");
    }
    println!();
    for (group, contender, cells) in lines {
        print!("  {:<15} {contender:<14}", group.name());
        for cell in cells {
            print!("{cell:>10.1}");
        }
        println!();
    }
}

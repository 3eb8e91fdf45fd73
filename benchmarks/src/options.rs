//! The command line.

use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::Parser;

use crate::measure::{Case, Group};

/// Measures encoding and decoding side by side with other implementations.
///
/// With --client as the first argument, the client is measured side by side with other clients of Riak. That
/// measurement has options of its own: --client --help
#[derive(Debug, Parser)]
#[expect(clippy::struct_excessive_bools, reason = "switches that do not depend on one another")]
pub(crate) struct Options {
    /// Print a tab-separated line for each measurement instead of tables
    #[arg(long)]
    pub(crate) tsv: bool,
    /// Measure the client as well, and draw both as charts: messages.svg, calls.svg
    #[arg(long, value_name = "DIR")]
    pub(crate) chart: Option<PathBuf>,
    /// Measure how cost grows with keys, rows and nesting depth instead
    #[arg(long)]
    pub(crate) curve: bool,
    /// Measure what an edited schema costs instead: builds and generators
    #[arg(long)]
    pub(crate) build: bool,
    /// Measure what derived messages cost to build instead, beside prost's
    #[arg(long)]
    pub(crate) derive_build: bool,
    /// Keep glibc's default of returning free memory at the top of the heap to the system; allocating there again then
    /// costs page faults
    #[arg(long)]
    pub(crate) trimming_heap: bool,
    /// The number of rounds; the shortest time counts
    #[arg(long, value_name = "N", default_value = "100")]
    pub(crate) rounds: NonZeroUsize,
    /// Measure only cases whose name contains this; may be repeated
    #[arg(long = "case", value_name = "PART")]
    cases: Vec<String>,
    /// Measure only groups whose name contains this; may be repeated: encode_new, encode_frame, decode_owned,
    /// decode_borrowed, write_json, read_json
    #[arg(long = "group", value_name = "PART")]
    groups: Vec<String>,
    /// Measure only contenders whose name contains this; may be repeated
    #[arg(long = "contender", value_name = "PART")]
    contenders: Vec<String>,
}

impl Options {
    pub(crate) fn wants_case(&self, name: &str) -> bool {
        self.cases.is_empty() || self.cases.iter().any(|part| name.contains(part.as_str()))
    }

    pub(crate) fn wants_group(&self, group: Group) -> bool {
        self.groups.is_empty() || self.groups.iter().any(|part| group.name().contains(part.as_str()))
    }

    /// Removes unwanted measurements from a case. The floor always stays.
    pub(crate) fn keep_wanted(&self, case: &mut Case) {
        let named =
            |name: &str| self.contenders.is_empty() || self.contenders.iter().any(|part| name.contains(part.as_str()));
        case.measurements.retain(|measurement| {
            measurement.group == Group::Floor || self.wants_group(measurement.group) && named(measurement.contender)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_are_parts_of_names() {
        let options = Options::parse_from("peers --case ts --case keys --group decode".split(' '));
        assert!(options.wants_case("list_keys_1000") && options.wants_case("ts_query_1000x5"));
        assert!(!options.wants_case("get_req"));
        assert!(options.wants_group(Group::DecodeOwned) && !options.wants_group(Group::EncodeNew));
    }
}

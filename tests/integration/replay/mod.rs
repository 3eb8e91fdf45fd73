//! The recorded exchanges, and a client that sends and receives frames.
//!
//! Invariant: nothing here uses the code that is compared with the fixtures.

pub(crate) mod peer;

use riak_runtime::Frame;
use serde_json::Value;

/// One line of a transcript.
#[cfg_attr(
    not(any(feature = "tls", feature = "tls-ring")),
    expect(dead_code, reason = "only `secured` reads all fields")
)]
pub(crate) struct Exchange {
    pub(crate) name: String,
    pub(crate) send: Vec<Frame>,
    pub(crate) recv: Vec<Frame>,
    pub(crate) closed: bool,
}

pub(crate) fn fixture(name: &str) -> String {
    let path = format!("{}/fixtures/{name}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Returns the exchanges of a transcript in order.
pub(crate) fn transcript(file: &str) -> Vec<Exchange> {
    let exchange = |line: &str| {
        let line: Value = serde_json::from_str(line).unwrap();
        let frames = |member: &str| line[member].as_array().unwrap().iter().map(frame).collect();
        Exchange {
            name: line["name"].as_str().unwrap().to_owned(),
            send: frames("send"),
            recv: frames("recv"),
            closed: line["closed"].as_bool().unwrap(),
        }
    };
    fixture(&format!("transcripts/{file}.jsonl")).lines().map(exchange).collect()
}

fn frame(recorded: &Value) -> Frame {
    let hex = recorded["hex"].as_str().unwrap();
    let body = (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap());
    Frame { code: recorded["code"].as_u64().unwrap().try_into().unwrap(), body: body.collect::<Vec<_>>().into() }
}

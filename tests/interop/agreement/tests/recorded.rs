//! Frames that were recorded from a real node or written by protobuf's own runtime are decoded as the owned and the
//! borrowed form of the message, and encoded to the same bytes.

use riak_agreement::KINDS;
use riak_runtime::Blob;
use serde_json::Value;

use crate::corpus::{decode_hex, files, tests_dir};

fn check(code: u8, name: Option<&str>, body: &[u8], place: &str) {
    let kind = KINDS.iter().find(|kind| kind.code == Some(code)).unwrap_or_else(|| panic!("{place}: {code}"));
    assert!(name.is_none_or(|name| kind.name.trim_start_matches("riak.") == name), "{place}: {name:?}");
    assert_eq!(kind.read(&Blob::from(body)).as_deref(), Ok(body), "{place}");
}

#[test]
fn recorded_frames_round_trip() {
    let mut frames = 0;
    for file in files(&tests_dir().join("fixtures/transcripts")) {
        let text = std::fs::read_to_string(&file).unwrap();
        for line in text.lines().filter(|line| line.starts_with('{')) {
            let line: Value = serde_json::from_str(line).unwrap();
            for frame in ["send", "recv"].iter().flat_map(|side| line[side].as_array().unwrap()) {
                // Frames without a code are raw bytes, many of which are malformed on purpose.
                if let Some(code) = frame["code"].as_u64() {
                    let (name, body) = (frame["name"].as_str(), decode_hex(frame["hex"].as_str().unwrap()));
                    check(code.try_into().unwrap(), name, &body, &format!("{}: {}", file.display(), line["name"]));
                    frames += 1;
                }
            }
        }
    }
    assert!(frames > 300, "{frames}");
}

#[test]
fn golden_frames_round_trip() {
    let table = std::fs::read_to_string(tests_dir().join("fixtures/golden_frames.tsv")).unwrap();
    assert!(table.lines().count() > 37);
    for row in table.lines().skip(1).map(|line| line.split('\t').collect::<Vec<_>>()) {
        let [case, code, name, frame] = row[..] else { panic!("{row:?}") };
        check(code.parse().unwrap(), Some(name), &decode_hex(frame)[5..], case);
    }
}

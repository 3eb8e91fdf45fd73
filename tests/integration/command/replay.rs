//! `riak-node replay`, with recordings of a real node, and with a recording that `riak-node inspect` has made.

use std::time::Duration;

use riak_client::Riak;
use riak_client::riak::{RpbBucketProps, RpbPair, RpbSetBucketReq};
use riak_client::riak_kv::{RpbContent, RpbCounterUpdateReq, RpbMapRedReq, RpbMapRedResp, RpbPutReq};
use riak_runtime::Message;
use riak_testkit::{Clock, Node};

use super::outcome;

fn transcript(name: &str) -> String {
    format!("{}/fixtures/transcripts/{name}.jsonl", env!("CARGO_MANIFEST_DIR"))
}

/// Adds the data that the recorded node had before the transcripts.
async fn add_recorded_data(node: &Node) {
    let put = |bucket: &str, key: String, content: RpbContent| {
        node.store().put(&RpbPutReq { key: Some(key.into()), ..RpbPutReq::new(bucket, content) }).unwrap();
    };
    for bucket in ["recorded", "pp", "lk", "big", "tb", "ix", "bench", "cc"] {
        put(bucket, "k".to_owned(), RpbContent::new("v"));
    }
    for number in 0..250 {
        let index = |name: &str, term: String| RpbPair { value: Some(term.into()), ..RpbPair::new(name) };
        let indexes = vec![index("n_int", number.to_string()), index("s_bin", format!("s{:03}", number % 10))];
        put("many", format!("key-{number:04}"), RpbContent { indexes, ..RpbContent::new(format!("v{number}")) });
    }
    // A counter of Riak 1.4: the transcript adds 2 and reads 4.
    let riak = Riak::connect(node.addr()).await.unwrap();
    let props = RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() };
    riak.buckets().set_props(RpbSetBucketReq::new("legacy", props)).await.unwrap();
    riak.kv().update_counter(RpbCounterUpdateReq::new("legacy", "lc", 2)).await.unwrap();
}

/// Replays the exchanges of each transcript in the recorded order, except for those whose names begin with one of the
/// prefixes in `excluded`.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_node_responds_like_a_real_node() {
    let node = Node::builder()
        .data_types()
        .bucket_type("siblings", &RpbBucketProps::default())
        .advertise(([127, 0, 0, 1], 8087))
        .node_name("another@127.0.0.1")
        // No tombstone is reaped while the transcripts run.
        .clock(Clock::manual(Duration::from_secs(1_700_000_000)))
        .start()
        .await
        .unwrap();
    let file = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    for (name, excluded) in [
        ("server", &[][..]),
        ("kv", &[]),
        // The response to a request that is sent before the end of a stream depends on timing.
        ("faults", &["pipelined-after-stream", "two-streams-back-to-back"]),
        ("siblings", &[]),
        ("buckets", &[]),
        ("datatypes", &[]),
        // The keys that arrive before the timeout differ from run to run.
        ("listing", &["list-keys-timeout-1ms"]),
        ("index", &[]),
        ("mapreduce", &[]),
        ("aae-and-repl", &["fold-"]),
        ("absent-services", &[]),
    ] {
        if name == "datatypes" {
            add_recorded_data(&node).await;
        }
        let recorded = std::fs::read_to_string(transcript(name)).unwrap();
        let is_replayed = |line: &&str| !excluded.iter().any(|name| line.contains(&format!("\"name\": \"{name}")));
        let replayed: Vec<&str> = recorded.lines().filter(is_replayed).collect();
        std::fs::write(&file, replayed.join("\n")).unwrap();
        let (code, text) = outcome(&["replay", file.to_str().unwrap(), &node.addr().to_string()]);
        assert_eq!((code, text), (0, format!("{} requests, 0 with other answers\n", replayed.len())), "{name}");
    }
}

#[test]
fn differences_are_named() {
    // Without an address, the command starts an empty node, which has the bucket type of the recording.
    let (code, text) = outcome(&["replay", &transcript("siblings")]);
    assert_eq!(code, 0, "{text}");
    let node = super::ServerProcess::start_node(&["--fail", "put=overload"]);
    let (code, text) = outcome(&["replay", &transcript("siblings"), &node.addr.to_string()]);
    assert_eq!(code, 1);
    assert!(text.contains("put-a: recorded RpbPutResp"), "{text}");
    let (code, text) = outcome(&["replay", &transcript("README")]);
    assert!(code == 1 && text.contains("README.jsonl: "), "{text}");
}

#[test]
fn recordings_are_read_as_editors_save_them() {
    let file = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let text = format!("\u{feff}{}", std::fs::read_to_string(transcript("absent-services")).unwrap());
    let utf_16 = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for saved in [text.clone().into_bytes(), utf_16, text.replace('\n', "\r\n").into_bytes()] {
        std::fs::write(&file, saved).unwrap();
        let (code, text) = outcome(&["replay", file.to_str().unwrap()]);
        assert_eq!((code, &*text), (0, "4 requests, 0 with other answers\n"));
    }
    std::fs::write(&file, b"riak\xff").unwrap();
    let (code, text) = outcome(&["replay", file.to_str().unwrap()]);
    assert!(code == 1 && text.contains("inspect --record"), "{text}");
}

/// If an empty recording were valid, a project's test would pass although its application had never been connected.
#[test]
fn a_recording_without_requests_is_an_error() {
    let file = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    std::fs::write(&file, "\n").unwrap();
    let (code, text) = outcome(&["replay", file.to_str().unwrap()]);
    assert!(code == 1 && text.contains(": there are no requests"), "{text}");
}

/// Nodes split the results of a phase into frames in different ways.
#[test]
fn the_split_of_map_reduce_results_into_frames_is_ignored() {
    let file = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let job = r#"{"inputs":[["b","x"],["b","y"]],"query":[]}"#;
    let request = RpbMapRedReq::new(job, "application/json");
    let result =
        |results: &str| RpbMapRedResp { phase: Some(0), response: Some(results.into()), ..RpbMapRedResp::default() };
    let done = RpbMapRedResp { done: Some(true), ..RpbMapRedResp::default() };
    let frame = |code: u8, body: Vec<u8>| {
        let hex = body.iter().fold(String::new(), |hex, byte| hex + &format!("{byte:02x}"));
        serde_json::json!({ "code": code, "hex": hex })
    };
    for (results, different) in
        [(&[r#"[["b","y"],["b","x"]]"#][..], 0), (&[r#"[["b","y"]]"#, r#"[["b","x"]]"#], 0), (&[r#"[["b","y"]]"#], 1)]
    {
        let responses = results.iter().map(|results| result(results)).chain([done.clone()]);
        let recorded = serde_json::json!({
            "name": "job",
            "send": [frame(23, request.encode_to_vec())],
            "recv": responses.map(|response| frame(24, response.encode_to_vec())).collect::<Vec<_>>(),
        });
        std::fs::write(&file, recorded.to_string()).unwrap();
        let (_, text) = outcome(&["replay", file.to_str().unwrap()]);
        assert!(text.ends_with(&format!("1 requests, {different} with other answers\n")), "{text}");
    }
}

//! `riak-node` with features that only Unix has: signals, limits of a process, and bash.

use std::io::{BufRead, BufReader};
use std::process::Command;

use riak_client::riak_kv::{RpbGetReq, RpbPutReq};
use riak_client::{DataType, Location, Riak, Update};

use super::{PROGRAM, ServerProcess, outcome};
use crate::put;

#[tokio::test]
async fn a_node_serves_configured_bucket_types() {
    let mut node = ServerProcess::start_node(&[
        "--bucket-type",
        "users:allow_mult=true",
        "--bucket-type",
        "visits:datatype=counter",
    ]);
    let riak = Riak::connect(node.addr).await.unwrap();
    for value in ["one", "other"] {
        riak.kv().put(RpbPutReq { r#type: Some("users".into()), ..put("k", value) }).await.unwrap();
    }
    let get = RpbGetReq { r#type: Some("users".into()), ..RpbGetReq::new("b", "k") };
    assert_eq!(riak.kv().get(get).await.unwrap().content.len(), 2, "the type keeps siblings");
    let visits = Location::new("pages", "home").of_type("visits");
    riak.convergent().update(&visits, Update::increment(2)).await.unwrap();
    assert_eq!(riak.convergent().fetch(&visits).await.unwrap(), Some(DataType::Counter(2)));

    let (status, text) = node.stop("TERM");
    assert_eq!(status.code(), Some(0));
    assert!(text.contains("users (allow_mult=true), visits (datatype=counter)"), "{text}");
    assert!(riak.server().ping().await.is_err());
}

#[tokio::test]
async fn ctrl_c_ends_a_node_with_an_idle_client() {
    let mut node = ServerProcess::start_node(&["--bucket-type", "default:allow_mult=true"]);
    let riak = Riak::connect(node.addr).await.unwrap();
    riak.server().ping().await.unwrap();
    let (status, text) = node.stop("INT");
    assert_eq!(status.code(), Some(0));
    assert!(text.contains("types: siblings, counters, sets, maps, gsets, hlls, default (allow_mult=true)\n"), "{text}");
}

/// A limit for the size of files simulates a full disk.
#[tokio::test]
async fn a_full_disk_is_reported_and_loses_no_acknowledged_write() {
    let file = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let args = ["--data", file.to_str().unwrap()];
    let mut limited = Command::new("sh");
    limited.args(["-c", "trap '' XFSZ && ulimit -f 200 && exec \"$0\" \"$@\"", PROGRAM]);
    let mut node = ServerProcess::start_node_with(limited, &args);
    let riak = Riak::connect(node.addr).await.unwrap();
    let mut stored = 0;
    let error = loop {
        match riak.kv().put(put(stored.to_string(), "v".repeat(10_000))).await {
            Ok(_) => stored += 1,
            Err(error) => break error.to_string(),
        }
    };
    assert!(stored > 5 && error.contains("the data was not kept"), "{error}");
    // Refused writes are not stored, and earlier ones are still there.
    let get = |key: i32| RpbGetReq::new("b", key.to_string());
    assert_eq!(riak.kv().get(get(stored)).await.unwrap().content, []);
    riak.kv().put(put("0", "w".repeat(20_000))).await.unwrap_err();
    assert!(riak.kv().get(get(0)).await.unwrap().content[0].value.starts_with(b"v"));
    // Warnings are printed every second at the latest.
    let mut warning = String::new();
    BufReader::new(node.child.stderr.as_mut().unwrap()).read_line(&mut warning).unwrap();
    assert!(warning.contains("writes are refused until the data can be kept again"), "{warning}");
    assert_eq!(node.stop("TERM").0.code(), Some(0));
    let restarted = ServerProcess::start_node(&args);
    let riak = Riak::connect(restarted.addr).await.unwrap();
    for key in 0..stored {
        assert_eq!(riak.kv().get(get(key)).await.unwrap().content[0].value.len(), 10_000);
    }
    assert_eq!(riak.kv().get(get(stored)).await.unwrap().content, []);
    drop(restarted);
}

#[test]
fn bash_completes_the_options_of_a_command() {
    let (code, script) = outcome(&["completions", "bash"]);
    assert_eq!(code, 0);
    let completion = "COMP_WORDS=(riak-node inspect --rec); COMP_CWORD=2; _riak__node riak-node --rec inspect; \
                 echo \"${COMPREPLY[@]}\"";
    let completed = Command::new("bash").args(["-c", &format!("{script}\n{completion}")]).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&completed.stdout), "--record\n");
}

//! Runs the commands of `docs/cli.md` that back up a bucket and restore it, and its script that changes a value.

use std::fs;
use std::path::Path;
use std::process::Command;

use riak_client::MessageCode;
use riak_testkit::Node;

use crate::{Outcome, PROGRAM, node, riak, run};

/// Returns the first block of shell commands in the manual that contains `text`.
fn commands_with(text: &str) -> String {
    let page = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/cli.md")).unwrap();
    let mut blocks = page.split("```sh").skip(1).map(|rest| rest.split_once("```").unwrap().0);
    blocks.find(|block| block.contains(text)).unwrap().to_owned()
}

fn run_script(node: &Node, dir: &Path, script: &str) -> Outcome {
    let mut bash = Command::new("bash");
    bash.args(["-c", &format!("riak-cli() {{ \"$0\" \"$@\"; }}\n{script}"), PROGRAM]);
    bash.current_dir(dir).env("RIAK_URL", node.url()).env_remove("RIAK_PASSWORD");
    run(bash, b"")
}

/// Returns a script that makes a backup at this time. `curl` is a stub, because the in-memory node has no HTTP.
fn backup_script(time: &str, curl_exit_code: u8) -> String {
    let commands = commands_with("users.props.json");
    format!("date() {{ echo {time}; }}\ncurl() {{ echo '{{}}'; return {curl_exit_code}; }}\n{commands}")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_backup_leaves_the_previous_backup_whole() {
    let (source, temp_dir) = (node().await, tempfile::tempdir().unwrap());
    let dir = temp_dir.path();
    riak(&source, &["put", "users", "ada", "good"]).text();
    run_script(&source, dir, &backup_script("1", 0)).text();
    let read = |name| fs::read_to_string(dir.join("users-1").join(name)).unwrap();
    let first_backup = || ["users.jsonl", "users.props", "users.props.json"].map(read);
    let before = first_backup();

    riak(&source, &["put", "users", "ada", "damaged"]).text();
    let assert_fails = |script: &str| run_script(&source, dir, script).assert_fails(1, "the backup has failed");
    // The first backup already has this time in its name.
    assert_fails(&backup_script("1", 0));
    assert_fails(&backup_script("2", 22));
    assert_fails(&format!("set -e\n{}\necho continued", backup_script("3", 22)));
    source.fail_next(MessageCode::RpbIndexReq, "Permission denied", 1);
    assert_fails(&backup_script("4", 0));
    assert_eq!(first_backup(), before);
    for name in ["users-2", "users-3", "users-4"] {
        assert!(!dir.join(name).exists(), "{name}");
    }

    run_script(&source, dir, &format!("dir=users-1\n{}", commands_with("import --replace <"))).text();
    assert_eq!(riak(&source, &["get", "users", "ada"]).text(), "good");
    let target = node().await;
    let import = commands_with("import <").replace("riak://new-1.example.com", &format!("'{}'", target.url()));
    run_script(&source, dir, &format!("dir=users-1\n{import}")).text();
    assert_eq!(riak(&target, &["get", "users", "ada"]).text(), "good");
}

/// `jq` is a stub, because a machine may lack it. The stub relies on the compact output of `get --json`.
#[tokio::test(flavor = "multi_thread")]
async fn the_script_that_changes_a_value_also_changes_its_index() {
    const JQ: &str = r#"jq() {
        case "$*" in
            *'.age += 1'*) echo '{"age":38}' ;;
            .age) tr -dc 0-9 ;;
            '-c .vclock') sed 's/.*"vclock":\(.*\)}$/\1/' ;;
        esac
    }"#;
    let node = Node::builder().bucket_type("siblings", &<_>::default()).start().await.unwrap();
    riak(&node, &["put", "-t", "siblings", "users", "ada", r#"{"age":37}"#, "--index", "age_int=37"]).text();
    run_script(&node, &std::env::temp_dir(), &format!("{JQ}\n{}", commands_with("--vclock"))).text();
    for (index, keys) in [("age_int=37", ""), ("age_int=38", "ada\n")] {
        assert_eq!(riak(&node, &["ls", "-t", "siblings", "users", "--index", index]).text(), keys);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_into_an_empty_cluster_skips_the_keys_that_were_erased_first() {
    let (source, empty, dir) = (node().await, node().await, tempfile::tempdir().unwrap());
    for id in ["1", "2", "3"] {
        riak(&source, &["put", "-t", "siblings", "users", id, "personal"]).text();
    }
    fs::write(dir.path().join("users.jsonl"), riak(&source, &["export", "-t", "siblings", "users"]).text()).unwrap();
    fs::write(dir.path().join("erased-ids.txt"), "1\n3\n").unwrap();
    // `xargs` cannot call the function that stands for the program.
    let erase = commands_with("erased-ids.txt").replace("riak-cli", "\"$0\"");
    let script = format!("set -e; dir=.\n{erase}{}", commands_with("new-1.example.com import < "));
    let restored = run_script(&source, dir.path(), &script.replace("riak://new-1.example.com", &empty.url()));
    assert!(restored.code == 0 && restored.stderr.contains("written: 1, skipped as erased: 2"), "{restored:?}");
    let codes = ["1", "2", "3"].map(|id| riak(&empty, &["get", "-t", "siblings", "users", id]).code);
    assert_eq!(codes, [3, 0, 3]);
}

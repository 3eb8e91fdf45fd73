//! Tests of `export` and `import` that are interrupted, or whose nodes stop.

use std::io::Write;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use std::{future, thread};

use riak_client::riak::RpbBucketProps;
use riak_client::riak_dt::{DtFetchReq, DtFetchResp, DtUpdateReq, DtUpdateResp};
use riak_client::riak_kv::RpbContent;
use riak_client::riak_services::{RiakDtServer, RiakDtService};
use riak_client::server::Failure;
use riak_client::{Location, MapUpdate, MessageCode, Riak, Update};
use riak_testkit::{Node, NodeBuilder};
use serde_json::{Value, json};

use crate::copies::objects_by_key;
use crate::gate::GatedNode;
use crate::{Outcome, command, command_for, riak, riak_with_input, run, until};

const COUNTER_LINE: &str = r#"{"type":"counters","bucket":"b","key":"k","data":{"counter":4}}"#;

/// Returns the input of an import: 400 lines, each with an object in the bucket `b`.
fn many_lines() -> String {
    let line =
        |number| format!("{{\"bucket\":\"b\",\"key\":\"{number:04}\",\"values\":[{{\"value\":\"{number}\"}}]}}\n");
    (0..400).map(line).collect()
}

/// Starts a command with this standard input.
fn spawn(mut command: Command, input: &str) -> Child {
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let (mut stdin, input) = (child.stdin.take().unwrap(), input.to_owned());
    // The write fails if the command ends first.
    thread::spawn(move || drop(stdin.write_all(input.as_bytes())));
    child
}

fn has_ended(child: &mut Child) -> bool {
    child.try_wait().unwrap().is_some()
}

/// Starts an import of [`many_lines`]. Returns when it has stored some objects, and the node holds its next write.
async fn start_held_import(node: &GatedNode) -> Child {
    node.hold_after(100);
    let mut child = spawn(command(node, &["import"]), &many_lines());
    until(async || node.is_holding() || has_ended(&mut child)).await;
    assert!(node.is_holding());
    child
}

/// Runs a command on another thread.
fn run_in_background(command: Command, input: &str) -> JoinHandle<Outcome> {
    let input = input.to_owned();
    thread::spawn(move || run(command, input.as_bytes()))
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_survives_the_restart_of_a_node() {
    let node = GatedNode::start(MessageCode::RpbPutReq).await;
    // Every second line is a set.
    let lines = many_lines().lines().enumerate().fold(String::new(), |lines, (number, line)| match number % 2 {
        0 => lines + line + "\n",
        _ => {
            lines
                + &format!("{{\"type\":\"sets\",\"bucket\":\"b\",\"key\":\"{number}\",\"data\":{{\"set\":[\"a\"]}}}}\n")
        }
    });
    node.hold_after(50);
    let import = run_in_background(command(&node, &["import"]), &lines);
    until(async || node.is_holding() || import.is_finished()).await;
    node.crash_and_restart(|| import.is_finished()).await;
    import.join().unwrap().text();
    for args in [&["ls", "b"][..], &["ls", "-t", "sets", "b"]] {
        assert_eq!(riak(&node, args).text().lines().count(), 200);
    }
}

/// Counts the updates of data types, and does not respond to the first update.
#[derive(Clone, Default)]
struct CountedUpdates(Arc<AtomicUsize>);

impl RiakDtServer for CountedUpdates {
    async fn fetch(&self, _: DtFetchReq) -> Result<DtFetchResp, Failure> {
        Ok(DtFetchResp::default())
    }

    async fn update(&self, _: DtUpdateReq) -> Result<DtUpdateResp, Failure> {
        if self.0.fetch_add(1, Ordering::Relaxed) == 0 {
            future::pending::<()>().await;
        }
        Ok(DtUpdateResp::default())
    }
}

/// An update whose response was lost may have been applied, so that a repetition would count twice.
#[tokio::test(flavor = "multi_thread")]
async fn an_import_does_not_repeat_the_update_of_a_counter() {
    let updates = CountedUpdates::default();
    let node = Node::builder().with_service(RiakDtService(updates.clone())).start().await.unwrap();
    let import = run_in_background(command(&node, &["import"]), COUNTER_LINE);
    until(async || updates.0.load(Ordering::Relaxed) > 0 || import.is_finished()).await;
    node.stop();
    node.restart().await.unwrap();
    import.join().unwrap().assert_fails(4, "counters/b/k: the increment may have been applied");
    assert_eq!(updates.0.load(Ordering::Relaxed), 1);
}

/// Runs a command with a short `timeout`, and stops the node after 100 of its requests. Returns the command's error.
async fn error_after_node_stops(node: &GatedNode, args: &[&str], input: &str) -> String {
    let mut seconds = 1;
    loop {
        node.hold_after(100);
        let command = run_in_background(command_for(&format!("{}?timeout={seconds}s", node.url()), args), input);
        until(async || node.is_holding() || command.is_finished()).await;
        if node.is_holding() {
            node.stop();
            let outcome = command.join().unwrap();
            node.open();
            node.restart().await.unwrap();
            let errors: Vec<&str> = outcome.stderr.lines().filter(|line| !line.contains("trying again")).collect();
            // On a busy machine, single objects can time out while the node is still up.
            let has_timed_out_earlier = errors.len() > 1 && errors[0].contains(" in time");
            if !has_timed_out_earlier || seconds >= 8 {
                assert_eq!((outcome.code, errors.len()), (1, 1), "{}", outcome.stderr);
                return errors[0].to_owned();
            }
        } else {
            // The whole command can also time out before it has made these requests.
            assert!(seconds < 600, "{:?}", command.join());
        }
        seconds *= 2;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_stops_with_one_error_if_the_node_is_down() {
    let node = GatedNode::start(MessageCode::RpbGetReq).await;
    let lines = many_lines();
    let error = error_after_node_stops(&node, &["import"], &lines).await;
    let written = error.strip_prefix("riak-cli: objects written: ").unwrap().split([';', ',']).next().unwrap();
    let written: usize = written.parse().unwrap();
    assert!(error.contains("; then no node responded, and the same command continues: "), "{error}");
    // The responses to some writes were lost, so more objects may be stored than the import has reported.
    let stored = riak(&node, &["ls", "b"]).text().lines().count();
    assert!(written <= stored && stored < 400, "{written} {stored}");
    assert_eq!(riak_with_input(&node, &["import"], lines.as_bytes()).code, 0);

    let error = error_after_node_stops(&node, &["export", "b"], "").await;
    assert!(error.contains("; then no node responded, so export again: "), "{error}");
}

#[cfg(unix)]
fn press_ctrl_c(child: &Child) {
    assert!(Command::new("kill").args(["-INT", &child.id().to_string()]).status().unwrap().success());
}

/// Interrupts an import that has writes in flight. Calls `meanwhile` when the import waits for them, and returns its
/// remaining messages.
#[cfg(unix)]
fn interrupt(mut child: Child, meanwhile: impl FnOnce(&Child)) -> String {
    use std::io::{BufRead, BufReader, Read};

    press_ctrl_c(&child);
    let (mut stderr, mut messages) = (BufReader::new(child.stderr.take().unwrap()), String::new());
    let is_waiting = |line: String| line.contains("waiting for the writes in flight");
    assert!(stderr.by_ref().lines().map(Result::unwrap).any(is_waiting));
    meanwhile(&child);
    stderr.read_to_string(&mut messages).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130), "{messages}");
    messages
}

#[cfg(unix)]
#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_import_waits_for_the_writes_in_flight() {
    let node = GatedNode::start(MessageCode::RpbPutReq).await;
    let child = start_held_import(&node).await;
    let interrupted_at = Instant::now();
    let messages = interrupt(child, |_| node.open());
    // The import waits only so long, which a busy machine may exceed.
    let may_have_given_up = interrupted_at.elapsed() >= Duration::from_secs(5);
    let stored_count = riak(&node, &["ls", "b"]).text().lines().count();
    let expected = format!("riak-cli: interrupted after {stored_count} objects; the same command continues\n");
    assert!(messages == expected || may_have_given_up, "{stored_count}: {messages}");
}

#[cfg(unix)]
#[tokio::test(flavor = "multi_thread")]
async fn after_a_second_interrupt_an_import_names_its_unconfirmed_increments() {
    let node = GatedNode::start(MessageCode::DtUpdateReq).await;
    node.hold_after(0);
    let mut child = spawn(command(&node, &["import", "--replace"]), COUNTER_LINE);
    until(async || node.is_holding() || has_ended(&mut child)).await;
    let messages = interrupt(child, press_ctrl_c);
    assert!(messages.contains("counters/b/k: the increment may have been applied"), "{messages}");
}

/// The last writes of a killed import are applied after the next import has started.
#[tokio::test(flavor = "multi_thread")]
async fn the_last_writes_of_a_killed_import_are_not_repeated() {
    let check = async |bucket_type: &'static str, member: &str, value: &str| {
        let node = GatedNode::start(MessageCode::RpbGetReq).await;
        // The first read checks the bucket type. The second read decides what is written.
        node.hold_after(1);
        let line = format!(r#"{{"type":"{bucket_type}","bucket":"b","key":"k",{member}}}"#);
        let started_at = Instant::now();
        let import = run_in_background(command(&node, &["import"]), &line);
        until(async || node.is_holding() || import.is_finished()).await;
        assert!(started_at.elapsed() >= Duration::from_secs(3), "the import waits for earlier writes");
        let (client, location) =
            (Riak::connect(node.addr()).await.unwrap(), Location::new("b", "k").of_type(bucket_type));
        match bucket_type {
            "counters" => client.convergent().update(&location, Update::increment(4)).await.map(drop),
            "maps" => client.convergent().update(&location, MapUpdate::new().increment("visits", 4)).await.map(drop),
            _ => client.objects().store_blindly(&location, RpbContent::new("v")).await.map(drop),
        }
        .unwrap();
        node.open();
        let imported = import.join().unwrap();
        assert!(imported.stderr.contains("objects written: 0, left as they are: 1"), "{}", imported.stderr);
        assert_eq!(riak(&node, &["get", "-t", bucket_type, "b", "k"]).text(), value);
    };
    tokio::join!(
        check("counters", r#""data":{"counter":4}"#, "4\n"),
        check("maps", r#""data":{"map":{"visits_counter":4}}"#, "{\"visits_counter\":4}\n"),
        check("accounts", r#""values":[{"value":"v"}]"#, "v"),
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_import_can_be_run_again() {
    let node = GatedNode::start(MessageCode::RpbPutReq).await;
    let mut child = start_held_import(&node).await;
    let stored_count = || riak(&node, &["ls", "b"]).text().lines().count();
    until(async || stored_count() == 100).await;
    child.kill().unwrap();
    child.wait().unwrap();
    let imported = riak_with_input(node.backend(), &["import"], many_lines().as_bytes());
    assert_eq!(imported.code, 0, "{}", imported.stderr);
    assert!(imported.stderr.contains("objects written: 300, left as they are: 100"), "{}", imported.stderr);
    assert!(riak(&node, &["ls", "b"]).text().lines().eq((0..400).map(|number| format!("{number:04}"))));
}

/// Returns the input of an import: for each number an object, a set, a counter and a map.
fn mixed_lines(bucket: &str, count: usize) -> String {
    let line = |bucket_type: &str, number: usize, member: &str, value: Value| {
        let mut line = json!({"type": bucket_type, "bucket": bucket, "key": format!("{number:04}")});
        line[member] = value;
        format!("{line}\n")
    };
    let lines = |number| {
        [
            line("siblings", number, "values", json!([{"value": "a"}, {"value": format!("b{number}")}])),
            line("sets", number, "data", json!({"set": [number.to_string(), "a"]})),
            line("counters", number, "data", json!({"counter": number + 1})),
            line("maps", number, "data", json!({"map": {"visits_counter": number + 1}})),
        ]
    };
    (0..count).flat_map(lines).collect()
}

/// Checks that the nodes have the objects of an import, and no others. `may_differ` are the objects that need not be
/// equal.
#[track_caller]
fn assert_copied(url: &str, bucket: &str, lines: &str, may_differ: &str) {
    for bucket_type in ["siblings", "sets", "counters", "maps"] {
        let exported = run(command_for(url, &["export", "-t", bucket_type, bucket]), b"");
        let of_type = |line: &&str| line.contains(&format!("\"type\":\"{bucket_type}\""));
        let expected = objects_by_key(&lines.lines().filter(of_type).collect::<Vec<_>>().join("\n"));
        let mut found = objects_by_key(exported.text());
        for (key, object) in &expected {
            let name = format!("{bucket_type}/{bucket}/{}", key.trim_matches('"'));
            if may_differ.contains(&name) {
                found.insert(key.clone(), object.clone());
            }
            assert_eq!(found.get(key), Some(object), "{name}");
        }
        assert_eq!(found.len(), expected.len());
    }
}

/// Reports whether an import of [`mixed_lines`] has stored the set with this number.
async fn has_set(client: &Riak, bucket: &str, number: usize) -> bool {
    let location = Location::new(bucket.to_owned(), format!("{number:04}")).of_type("sets");
    client.kv().get(location.get()).await.is_ok_and(|found| !found.content.is_empty())
}

/// Imports objects again and again, interrupts each import, and checks the result of the last one.
#[cfg(unix)]
async fn copy_with_interruptions(url: &str, bucket: &str) {
    let (client, lines) = (Riak::connect(url).await.unwrap(), mixed_lines(bucket, 120));
    // The import that waits for a set which exists already is interrupted as it starts.
    for (awaited_set, is_killed) in [(30, true), (30, false), (70, false), (70, true)] {
        let mut child = spawn(command_for(url, &["import"]), &lines);
        until(async || has_set(&client, bucket, awaited_set).await || has_ended(&mut child)).await;
        if is_killed {
            child.kill().unwrap();
        } else if !has_ended(&mut child) {
            press_ctrl_c(&child);
        }
        child.wait_with_output().unwrap();
    }
    // An object whose siblings were only partly written is reported, and completed as the error says.
    let last = run(command_for(url, &["import"]), lines.as_bytes());
    let is_reported = |line: &&str| {
        let key = line.parse::<Value>().unwrap()["key"].as_str().unwrap().to_owned();
        let error = format!("siblings/{bucket}/{key}: the object has only the oldest");
        line.contains(r#""type":"siblings""#) && last.stderr.contains(&error)
    };
    let reported: Vec<&str> = lines.lines().filter(is_reported).collect();
    if reported.is_empty() {
        last.text();
    } else {
        last.assert_fails(4, &format!("failed: {}\n", reported.len()));
        run(command_for(url, &["import", "--replace"]), reported.join("\n").as_bytes()).text();
    }
    assert_copied(url, bucket, &lines, "");
}

/// Returns the configuration of a node with the bucket types of [`mixed_lines`].
fn with_mixed_types() -> NodeBuilder {
    Node::builder().bucket_type("siblings", &RpbBucketProps::default())
}

#[cfg(unix)]
#[tokio::test(flavor = "multi_thread")]
async fn a_copy_is_exact_after_interruptions() {
    let node = with_mixed_types().start().await.unwrap();
    copy_with_interruptions(&node.url(), "copy").await;
}

#[cfg(unix)]
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs a real node: .ci/real-riak runs it"]
async fn a_copy_to_a_real_node_is_exact_after_interruptions() {
    let address = std::env::var("RIAK_ADDR").expect("RIAK_ADDR is the address of a real node");
    copy_with_interruptions(&format!("riak://{address}"), &format!("copy-{}", std::process::id())).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_increments_with_an_unknown_outcome_are_left_out_while_nodes_restart() {
    let cluster = with_mixed_types().nodes(4).start().await.unwrap();
    let (url, lines) = (cluster.url(), mixed_lines("b", 200));
    let (client, import) =
        (Riak::connect(&*url).await.unwrap(), run_in_background(command_for(&url, &["import"]), &lines));
    let reach_set = async |number| until(async || has_set(&client, "b", number).await || import.is_finished()).await;
    for (node, number) in cluster.iter().cycle().zip((30..190).step_by(20)) {
        reach_set(number).await;
        node.stop();
        reach_set(number + 10).await;
        node.restart().await.unwrap();
    }
    let imported = import.join().unwrap();
    // The summary is an error only if an increment has failed, which depends on when the nodes stop.
    let failed = imported.stderr.lines().filter(|line| !line.contains("objects written: "));
    for line in failed {
        assert!(line.contains("the increment may have been applied"), "{line}");
    }
    assert_copied(&url, "b", &lines, &imported.stderr);
    // The same command writes what was lost.
    run(command_for(&url, &["import"]), lines.as_bytes()).text();
    assert_copied(&url, "b", &lines, "");
}

/// Stops two of four nodes, so that both replicas that a read asks for can be on nodes that stand in for them.
#[tokio::test(flavor = "multi_thread")]
async fn existing_objects_are_found_while_nodes_are_down() {
    let cluster = with_mixed_types().nodes(4).handoff_delay(Duration::from_hours(24)).start().await.unwrap();
    let lines = mixed_lines("b", 12);
    run(command_for(&cluster.url(), &["import"]), lines.as_bytes()).text();
    for key in 0..12 {
        riak(&cluster[0], &["put", "users", &key.to_string(), "new", "--index", "age_int=37"]).text();
    }
    let users = riak(&cluster[0], &["export", "users"]).text().to_owned();
    cluster[2].stop();
    cluster[3].stop();

    let exported = riak(&cluster[0], &["export", "users"]);
    assert_eq!(objects_by_key(exported.text()), objects_by_key(&users));
    let imported = riak_with_input(&cluster[0], &["import"], users.replace("new", "old").as_bytes());
    assert!(imported.stderr.contains("objects written: 0, left as they are: 12"), "{}", imported.stderr);
    // The counters are not incremented again.
    let imported = riak_with_input(&cluster[0], &["import"], lines.as_bytes());
    assert!(imported.stderr.contains("objects written: 0, left as they are: 48"), "{}", imported.stderr);
    for key in 0..12 {
        let key = key.to_string();
        riak(&cluster[0], &["put", "users", &key, "newer", "--keep-indexes"]).text();
        let shown = riak(&cluster[0], &["get", "users", &key, "--json"]);
        assert!(shown.text().contains(r#""indexes":[["age_int","37"]]"#), "{}", shown.text());
    }
}

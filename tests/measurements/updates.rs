//! Counts lost updates: 8 tasks change one object at the same time, and some updates that succeeded are not in the
//! object at the end. The example also counts how many of the lost updates were still visible to a read right after the
//! update.
//!
//! `cargo run -p riak-measurements --bin updates` compares the settings of in-memory nodes. `RIAK_ADDR=HOST:PORT` names
//! a real node, with its own settings. The example only sets the property `allow_mult` of two buckets, `updates-single`
//! and `updates-siblings`.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use riak_client::riak::{RpbBucketProps, RpbSetBucketReq};
use riak_client::riak_kv::RpbContent;
use riak_client::{CallError, ConnectError, Location, Riak};
use riak_testkit::{ConditionalPutMode, Node};

const TASK_COUNT: usize = 8;
const UPDATES_PER_TASK: usize = 100;

/// About the time that a real node takes between the two steps of a conditional put.
const CONDITIONAL_PUT_GAP: Duration = Duration::from_millis(1);

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("{TASK_COUNT} tasks, {UPDATES_PER_TASK} updates each, of one object");
    println!("bucket       conditional_put_mode   succeeded   lost   of these unnoticed");
    let print = |siblings: bool, mode: &str, [succeeded, lost, unnoticed]: [usize; 3]| {
        let bucket = if siblings { "siblings" } else { "no siblings" };
        println!("{bucket:<12} {mode:<22} {succeeded:>9} {lost:>6} {unnoticed:>20}");
    };
    if let Ok(address) = std::env::var("RIAK_ADDR") {
        for siblings in [false, true] {
            print(siblings, "as the node has it", measure(&address, siblings).await?);
        }
        return Ok(());
    }
    let default = ConditionalPutMode::ApiOnly { gap: CONDITIONAL_PUT_GAP };
    for (siblings, mode, name) in [
        (false, default, "api_only (default)"),
        (false, ConditionalPutMode::PreferToken, "prefer_token"),
        (true, default, "api_only (default)"),
    ] {
        let node = Node::builder().conditional_put_mode(mode).start().await?;
        print(siblings, name, measure(&node.addr().to_string(), siblings).await?);
    }
    Ok(())
}

/// Returns the number of updates that succeeded, the number of lost updates, and the number of lost updates that were
/// visible right after the update.
async fn measure(address: &str, siblings: bool) -> Result<[usize; 3], Box<dyn std::error::Error>> {
    let riak = Riak::connect(address).await?;
    let bucket = if siblings { "updates-siblings" } else { "updates-single" };
    let props = RpbBucketProps { allow_mult: Some(siblings), ..RpbBucketProps::default() };
    riak.buckets().set_props(RpbSetBucketReq::new(bucket, props)).await?;
    let object = Location::new(bucket, SystemTime::now().duration_since(UNIX_EPOCH)?.as_nanos().to_string());

    let tasks: Vec<_> =
        (0..TASK_COUNT).map(|task| tokio::spawn(update_often(address.to_owned(), object.clone(), task))).collect();
    let mut succeeded = Vec::new();
    for task in tasks {
        succeeded.extend(task.await??);
    }
    let (content, _) = riak.objects().fetch(&object).await?.resolve(&merge);
    let stored_lines = lines(content.as_ref());
    let lost: Vec<_> = succeeded.iter().filter(|(line, _)| !stored_lines.contains(line)).collect();
    Ok([succeeded.len(), lost.len(), lost.iter().filter(|(_, was_there)| *was_there).count()])
}

/// Adds lines to an object. Returns the lines whose updates succeeded, each with whether a read right after the update
/// found the line.
async fn update_often(address: String, object: Location, task: usize) -> Result<Vec<(String, bool)>, ConnectError> {
    // Riak works on one request of a connection at a time, so each task has a connection of its own.
    let riak = Riak::connect(address).await?;
    let mut succeeded = Vec::new();
    for number in 0..UPDATES_PER_TASK {
        let line = format!("{task}.{number}");
        let result: Result<_, CallError> = riak
            .objects()
            .update(&object, &merge, |content| {
                let mut lines = lines(content.as_ref());
                lines.insert(line.clone());
                Some(text(&lines))
            })
            .await;
        if result.is_ok() {
            let (content, _) = riak.objects().fetch(&object).await?.resolve(&merge);
            let is_there = lines(content.as_ref()).contains(&line);
            succeeded.push((line, is_there));
        }
    }
    Ok(succeeded)
}

/// Merges siblings without losing a change: the result has the lines of all siblings.
fn merge(siblings: Vec<RpbContent>) -> RpbContent {
    text(&siblings.into_iter().flat_map(|sibling| lines(Some(&sibling))).collect())
}

fn lines(content: Option<&RpbContent>) -> BTreeSet<String> {
    content.map_or_else(BTreeSet::new, |content| content.value.to_string_lossy().lines().map(str::to_owned).collect())
}

fn text(lines: &BTreeSet<String>) -> RpbContent {
    RpbContent::new(lines.iter().flat_map(|line| [line, "\n"]).collect::<String>())
}

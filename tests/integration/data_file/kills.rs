//! A node that is killed at random moments loses no acknowledged write.
//!
//! The node is this test binary in a process of its own. Each key has a single writer, which knows the last
//! acknowledged value, and the value of a later write without a response.

use std::collections::HashMap;
use std::env;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use riak_client::riak_dt::{CounterOp, DtFetchReq, DtFetchResp, DtOp, DtUpdateReq};
use riak_client::riak_kv::{RpbContent, RpbDelReq, RpbGetReq, RpbGetResp, RpbPutReq};
use riak_runtime::{Coded, Frame, Message};
use riak_testkit::Node;

use crate::replay::peer::Peer;

/// How often the node is killed. The environment variable `DATA_FILE_KILLS` overrides the number.
const KILL_COUNT: u32 = 4;
const WRITER_COUNT: u64 = 8;
/// The number of keys of each writer.
const KEYS_PER_WRITER: u64 = 20;

const FILE_VARIABLE: &str = "DATA_FILE";
const ADDRESS_PREFIX: &str = "listens on ";

#[tokio::test]
#[ignore = "runs in the process that another test kills"]
async fn node_to_kill() {
    let node = Node::builder().data_file(env::var_os(FILE_VARIABLE).unwrap()).start().await.unwrap();
    println!("\n{ADDRESS_PREFIX}{}", node.addr());
    // Runs until the test closes standard input, at the latest when the test ends.
    tokio::task::spawn_blocking(|| std::io::stdin().lines().count()).await.unwrap();
}

/// Starts the node on this file, and returns its process and address.
fn start_node(path: &Path) -> (Child, std::net::SocketAddr) {
    let mut process = Command::new(env::current_exe().unwrap())
        .args(["--ignored", "--exact", "--nocapture", "data_file::kills::node_to_kill"])
        .env(FILE_VARIABLE, path)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let lines = BufReader::new(process.stdout.take().unwrap()).lines();
    let address = lines.map_while(Result::ok).find_map(|line| line.strip_prefix(ADDRESS_PREFIX)?.parse().ok());
    (process, address.expect("the node starts"))
}

#[derive(Debug, Default)]
struct Writer {
    id: u64,
    /// The possible values of a key: the number of the last acknowledged write, and that of a later write without a
    /// response. `None` is a delete.
    keys: HashMap<u64, Vec<Option<u64>>>,
    writes: u64,
    /// The increments of a counter: acknowledged ones, and those without a response.
    acknowledged: i64,
    uncertain: i64,
}

async fn send_request<M: Coded + Message>(peer: &mut Peer, request: &M) -> Option<Frame> {
    let body = request.encode_to_vec();
    let response = peer.request(&Frame { code: M::CODE, body: body.into() }).await?;
    assert_ne!(response.code, 0, "{}", response.body.to_string_lossy());
    Some(response)
}

impl Writer {
    /// Writes until the node is killed.
    async fn write(mut self, mut peer: Peer) -> Self {
        loop {
            self.writes += 1;
            let key = self.writes % KEYS_PER_WRITER;
            let value = (!self.writes.is_multiple_of(7)).then_some(self.writes);
            let name = format!("{}-{key}", self.id);
            self.keys.entry(key).or_insert_with(|| vec![None]).push(value);
            let response = if let Some(value) = value {
                let content = RpbContent::new(value.to_string());
                send_request(&mut peer, &RpbPutReq { key: Some(name.into()), ..RpbPutReq::new("b", content) }).await
            } else {
                send_request(&mut peer, &RpbDelReq::new("b", name)).await
            };
            if response.is_none() {
                return self;
            }
            self.keys.insert(key, vec![value]);

            let op = CounterOp { increment: Some(1), ..CounterOp::default() };
            let op = DtOp { counter_op: Some(op), ..DtOp::default() };
            let key = Some(self.id.to_string().into());
            self.uncertain += 1;
            if send_request(&mut peer, &DtUpdateReq { key, ..DtUpdateReq::new("b", "counters", op) }).await.is_none() {
                return self;
            }
            self.uncertain -= 1;
            self.acknowledged += 1;
        }
    }

    /// Checks that the node has all acknowledged writes, and takes its data as the new state.
    async fn check(&mut self, peer: &mut Peer) {
        let id = self.id;
        for (key, possible) in &mut self.keys {
            let name = format!("{id}-{key}");
            let found: RpbGetResp = send_request(peer, &RpbGetReq::new("b", &name)).await.unwrap().decode().unwrap();
            let value = found.content.first().map(|content| content.value.to_string_lossy().parse().unwrap());
            assert!(possible.contains(&value), "{name}: {value:?}, {possible:?}");
            *possible = vec![value];
        }
        let request = DtFetchReq::new("b", self.id.to_string(), "counters");
        let found: DtFetchResp = send_request(peer, &request).await.unwrap().decode().unwrap();
        let value = found.value.map_or(0, |value| value.counter_value.unwrap());
        let possible = self.acknowledged..=self.acknowledged + self.uncertain;
        assert!(possible.contains(&value), "counter {}: {value}, {possible:?}", self.id);
        (self.acknowledged, self.uncertain) = (value, 0);
    }
}

#[tokio::test]
async fn acknowledged_writes_survive_kills_at_random_moments() {
    let kills = env::var("DATA_FILE_KILLS").map_or(KILL_COUNT, |kills| kills.parse().unwrap());
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("riak.data");
    let mut writers: Vec<_> = (0..WRITER_COUNT).map(|id| Writer { id, ..Writer::default() }).collect();
    for _ in 0..kills {
        let (mut process, address) = start_node(&path);
        let mut peer = Peer::connect(address).await;
        for writer in &mut writers {
            writer.check(&mut peer).await;
        }
        let mut tasks = Vec::new();
        for writer in writers.drain(..) {
            tasks.push(tokio::spawn(writer.write(Peer::connect(address).await)));
        }
        tokio::time::sleep(Duration::from_micros(fastrand::u64(..60_000))).await;
        process.kill().unwrap();
        process.wait().unwrap();
        for task in tasks {
            writers.push(task.await.unwrap());
        }
    }
    let written: u64 = writers.iter().map(|writer| writer.writes).sum();
    assert!(written > u64::from(kills), "the node was killed before it could write anything");
    println!("{kills} kills, {written} puts and deletes, and as many updates of counters");
    let (mut process, address) = start_node(&path);
    let mut peer = Peer::connect(address).await;
    for writer in &mut writers {
        writer.check(&mut peer).await;
    }
    process.kill().unwrap();
    process.wait().unwrap();
}

//! [`Load`]: clients that read and write objects during all steps, and the checks of what they see.
//!
//! Each object is written once, because Riak itself can lose updates. During a step, and for [`GRACE`] after it, calls
//! may fail and writes may be lost. After that:
//!
//! 1. no call fails twice if the same call succeeds in between through a single node of the cluster: [`Load::judge`]
//! 2. no acknowledged write is only on a node outside of the cluster: [`Load::check_writes`]

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use riak_client::riak_kv::RpbContent;
use riak_client::{CallError, Fetched, Location, Riak};
use tokio::sync::RwLock;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::steps::{NODES, Nodes};

/// How long after a step a client may take to adapt to it.
pub(crate) const GRACE: Duration = Duration::from_secs(10);

/// The pause of each client between a write and the next.
const PAUSE: Duration = Duration::from_millis(250);

/// The number of objects that are read at the same time.
const READERS: usize = 8;

/// The nodes that each client knows. The last node is outside of the cluster at the start.
const CLIENTS: [&[usize]; 6] = [&[4, 0, 1, 2, 3], &[0, 1], &[1, 2], &[2, 3], &[3, 4], &[4, 0]];

/// The state of the cluster since the last step.
#[derive(Clone, Copy)]
struct Period {
    /// The number of steps so far.
    steps: usize,
    nodes: Nodes,
    /// When the last step ended; `None` during a step.
    since: Option<Instant>,
}

impl Period {
    /// Reports whether clients have had the time to adapt to the last step.
    fn is_stable(&self) -> bool {
        self.since.is_some_and(|since| since.elapsed() >= GRACE)
    }
}

/// An acknowledged write.
#[derive(Clone)]
struct Write {
    key: String,
    client: usize,
    /// The number of steps before the write.
    steps: usize,
    /// Whether the clients had had the time to adapt to the last step.
    is_stable: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Action {
    Read,
    Write,
}

/// The place of a write that is missing in the cluster.
#[derive(Clone, Copy)]
enum Missing {
    Outside(usize),
    Nowhere,
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Outside(node) => write!(f, "is only on node {node}, outside of the cluster"),
            Self::Nowhere => f.write_str("is on no node that runs"),
        }
    }
}

pub(crate) struct Load {
    /// The clients of [`CLIENTS`].
    clients: Vec<Riak>,
    /// A client of each single node.
    single_nodes: Vec<Riak>,
    bucket: String,
    /// Read-locked while a failed call is judged, so that no step begins in the meantime.
    period: RwLock<Period>,
    writes: Mutex<Vec<Write>>,
    /// The number of writes that [`check_writes`](Self::check_writes) has read.
    checked: AtomicUsize,
    /// What fails the test: the number of times, by description.
    faults: Mutex<BTreeMap<String, usize>>,
}

impl Load {
    /// Connects the clients, and starts their calls, which end when the set of tasks is dropped.
    pub(crate) async fn start(addresses: &[String]) -> (Arc<Self>, JoinSet<()>) {
        let connect = async |nodes: &[usize]| {
            let hosts: Vec<_> = nodes.iter().map(|&node| addresses[node].as_str()).collect();
            Riak::connect(format!("riak://{}?timeout=5s", hosts.join(","))).await.unwrap()
        };
        let (mut clients, mut single_nodes) = (Vec::new(), Vec::new());
        for nodes in CLIENTS {
            clients.push(connect(nodes).await);
        }
        for node in 0..NODES {
            single_nodes.push(connect(&[node]).await);
        }
        let time = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_nanos();
        let load = Arc::new(Self {
            clients,
            single_nodes,
            bucket: format!("life-{time}"),
            period: RwLock::new(Period { steps: 0, nodes: Nodes::new(), since: Some(Instant::now()) }),
            writes: Mutex::default(),
            checked: AtomicUsize::new(0),
            faults: Mutex::default(),
        });
        let mut tasks = JoinSet::new();
        for client in 0..CLIENTS.len() {
            tasks.spawn(Arc::clone(&load).use_client(client));
        }
        (load, tasks)
    }

    pub(crate) async fn step_begins(&self) {
        let mut period = self.period.write().await;
        period.steps += 1;
        period.since = None;
    }

    pub(crate) async fn step_ends(&self, nodes: Nodes) {
        let mut period = self.period.write().await;
        period.nodes = nodes;
        period.since = Some(Instant::now());
    }

    async fn period(&self) -> Period {
        *self.period.read().await
    }

    /// Writes one object after the other, and reads an earlier one after each write.
    async fn use_client(self: Arc<Self>, client: usize) {
        let mut written: Vec<String> = Vec::new();
        for number in 0..usize::MAX {
            let key = format!("{client}-{number}");
            let period = self.period().await;
            let is_stable = period.is_stable();
            if self.call(client, Action::Write, &key).await {
                let is_stable = is_stable && self.period().await.steps == period.steps;
                let write = Write { key: key.clone(), client, steps: period.steps, is_stable };
                self.writes.lock().unwrap().push(write);
                written.push(key);
            }
            if let Some(key) = written.get(number / 2) {
                self.call(client, Action::Read, key).await;
            }
            sleep(PAUSE).await;
        }
    }

    /// Makes a call, and returns whether it succeeded.
    async fn call(&self, client: usize, action: Action, key: &str) -> bool {
        let period = self.period().await;
        let is_stable = period.is_stable();
        let result = self.attempt(&self.clients[client], action, key).await;
        if let Err(error) = &result
            && is_stable
        {
            self.judge(client, action, key, period.steps, error).await;
        }
        result.is_ok()
    }

    /// Check 1: repeats a call that has failed, through a single node and then through the same client.
    async fn judge(&self, client: usize, action: Action, key: &str, steps: usize, error: &str) {
        let period = self.period.read().await;
        if period.steps != steps {
            return;
        }
        let nodes = CLIENTS[client];
        for &node in nodes.iter().filter(|&&node| period.nodes.is_in_cluster(node)) {
            if self.attempt(&self.single_nodes[node], action, key).await.is_ok() {
                if self.attempt(&self.clients[client], action, key).await.is_err() {
                    let calls = format!("{action:?}s with the nodes {nodes:?} fail");
                    self.fault(format!("after step {steps}: {calls}, and succeed with node {node}"), error);
                }
                return;
            }
        }
    }

    async fn attempt(&self, riak: &Riak, action: Action, key: &str) -> Result<(), String> {
        match action {
            Action::Write => {
                let content = RpbContent::new(key.to_owned());
                riak.objects().store_blindly(&self.location(key), content).await.map_err(|error| error.to_string())
            }
            Action::Read => match self.exists(riak, key).await {
                Ok(true) => Ok(()),
                Ok(false) => Err("an existing object is not found".to_owned()),
                Err(error) => Err(error.to_string()),
            },
        }
    }

    async fn exists(&self, riak: &Riak, key: &str) -> Result<bool, CallError> {
        Ok(riak.objects().fetch(&self.location(key)).await? != Fetched::NotFound)
    }

    fn location(&self, key: &str) -> Location {
        Location::new(self.bucket.clone(), key.to_owned())
    }

    /// Check 2: reads the writes since the last check.
    pub(crate) async fn check_writes(self: &Arc<Self>) {
        let first = self.checked.swap(self.writes.lock().unwrap().len(), Ordering::Relaxed);
        for (write, missing) in self.missing_writes(first).await {
            if write.is_stable && matches!(missing, Missing::Outside(_)) {
                let nodes = CLIENTS[write.client];
                let description = format!("after step {}: a write with the nodes {nodes:?} {missing}", write.steps);
                self.fault(description, &write.key);
            }
        }
    }

    /// Reads all objects, which also repairs their replicas.
    pub(crate) async fn read_all(self: &Arc<Self>) {
        self.missing_writes(0).await;
    }

    /// Prints the writes that are missing at the end, and fails if there were faults.
    pub(crate) async fn finish(self: &Arc<Self>) {
        let missing = self.missing_writes(0).await;
        println!("{} of {} acknowledged writes are missing", missing.len(), self.writes.lock().unwrap().len());
        for (Write { key, client, steps, is_stable }, missing) in missing {
            let time = if is_stable { "more than" } else { "during the step or less than" };
            let nodes = CLIENTS[client];
            println!("  {key}, written {time} {GRACE:?} after step {steps} with the nodes {nodes:?}, {missing}");
        }
        let faults = self.faults.lock().unwrap();
        for (fault, count) in &*faults {
            println!("{count} times: {fault}");
        }
        assert!(faults.is_empty(), "{} faults: see above", faults.len());
    }

    /// Reads the writes from the one with the number `first` on, and returns those that are missing in the cluster.
    async fn missing_writes(self: &Arc<Self>, first: usize) -> Vec<(Write, Missing)> {
        let writes = self.writes.lock().unwrap()[first..].to_vec();
        let mut readers = JoinSet::new();
        for part in writes.chunks(writes.len().div_ceil(READERS).max(1)) {
            let (load, part) = (Arc::clone(self), part.to_vec());
            readers.spawn(async move {
                let mut missing = Vec::new();
                for write in part {
                    if let Some(place) = load.find_missing(&write.key).await {
                        missing.push((write, place));
                    }
                }
                missing
            });
        }
        readers.join_all().await.concat()
    }

    /// Returns where an object is; `None` if it is in the cluster.
    async fn find_missing(&self, key: &str) -> Option<Missing> {
        let nodes = self.period().await.nodes;
        for node in (0..NODES).filter(|&node| nodes.is_in_cluster(node)) {
            if self.exists(&self.single_nodes[node], key).await.is_ok_and(|exists| exists) {
                return None;
            }
        }
        for node in nodes.outside() {
            if self.exists(&self.single_nodes[node], key).await.is_ok_and(|exists| exists) {
                return Some(Missing::Outside(node));
            }
        }
        Some(Missing::Nowhere)
    }

    /// Counts a fault, and prints the first of its kind.
    fn fault(&self, description: String, details: &str) {
        let mut faults = self.faults.lock().unwrap();
        if !faults.contains_key(&description) {
            println!("fault {description}: {details}");
        }
        *faults.entry(description).or_default() += 1;
    }
}

//! [`RealCluster`]: the nodes that the environment variables name, to be stopped and started by a test.
//!
//! Invariant: one test at a time uses the nodes, and leaves a cluster whose nodes all run and have all data.

use std::collections::BTreeSet;
use std::ops::Range;
use std::process::{Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use riak_client::client::{Node, NodeStats};
use riak_client::riak_kv::RpbGetBucketKeyPreflistReq;
use riak_client::{Blob, Location, Riak, ServerErrorKind};
use tokio::net::TcpStream;
use tokio::sync::{Mutex, MutexGuard};
use tokio::time::{Instant, sleep};

static NODES: Mutex<()> = Mutex::const_new(());

pub(crate) struct RealCluster {
    /// A client of all nodes.
    pub(crate) riak: Riak,
    /// The command that starts and stops nodes.
    command: String,
    /// The folders of the nodes.
    pub(crate) dirs: Vec<String>,
    /// The folders of nodes that are down or frozen.
    away: std::sync::Mutex<Vec<String>>,
    _nodes: MutexGuard<'static, ()>,
}

impl RealCluster {
    /// Connects to the cluster that the environment variables name.
    pub(crate) async fn connect() -> Self {
        let [address, command, dirs] = ["RIAK_ADDR", "RIAK_NODE", "RIAK_NODE_DIRS"]
            .map(|name| std::env::var(name).unwrap_or_else(|_| panic!("{name} is not set: see .ci/real-riak")));
        let nodes = NODES.lock().await;
        let dirs: Vec<_> = dirs.split_whitespace().map(str::to_owned).collect();
        // Where nodes are busy with transfers, calls take longer than usual.
        let riak = Riak::connect(format!("riak://{address}?discover=membership&timeout=20s")).await.unwrap();
        // Riak reports the members of its cluster since 3.0.10.
        if riak.replication().membership().await.is_err_and(|error| error.is(ServerErrorKind::NotServed)) {
            let first: Node = address.parse().unwrap();
            let ports = (first.port()..).step_by(100).take(dirs.len());
            riak.carrier().set_nodes(ports.map(|port| Node::new(first.host(), port)));
        }
        let cluster = Self { riak, command, dirs, away: std::sync::Mutex::default(), _nodes: nodes };
        cluster
            .wait_until("the client knows all nodes", async || cluster.riak.stats().nodes.len() == cluster.dirs.len())
            .await;
        cluster
    }

    /// Runs the command that manages nodes.
    async fn manage(&self, action: &str, dir: &str) {
        let mut command = Command::new(&self.command);
        // A node would keep a pipe of this process open.
        command.args([action, dir]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let status = tokio::task::spawn_blocking(move || command.status()).await.unwrap();
        assert!(status.as_ref().is_ok_and(ExitStatus::success), "{} {action} {dir}: {status:?}", self.command);
    }

    /// Evaluates an Erlang expression in a node, and returns what the command prints.
    async fn eval(&self, dir: &str, expression: &str) -> String {
        let mut command = Command::new(&self.command);
        command.args(["eval", dir, expression]);
        let output = tokio::task::spawn_blocking(move || command.output()).await.unwrap().unwrap();
        assert!(output.status.success(), "{} eval {dir}: {output:?}", self.command);
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Freezes these nodes.
    pub(crate) async fn freeze(&self, nodes: Range<usize>) {
        self.take_away("pause", nodes).await;
    }

    /// Kills these nodes, and waits until the client has noticed. Until then, it could send a write to a node that is
    /// about to end, and could not know whether the write was applied.
    pub(crate) async fn kill(&self, nodes: Range<usize>) {
        self.take_away("kill", nodes).await;
        let count = self.away.lock().unwrap().len();
        let is_lost = async |node: &NodeStats| {
            node.pool.connections + node.pool.streams == 0 && TcpStream::connect(node.node.to_string()).await.is_err()
        };
        self.wait_until("the connections to the killed nodes are closed", async || {
            let mut lost = 0;
            for node in self.riak.stats().nodes {
                lost += usize::from(is_lost(&node).await);
            }
            lost == count
        })
        .await;
    }

    async fn take_away(&self, action: &str, nodes: Range<usize>) {
        for dir in &self.dirs[nodes] {
            self.away.lock().unwrap().push(dir.clone());
            self.manage(action, dir).await;
        }
    }

    /// Starts the nodes that were stopped, and waits until they have got what they have missed.
    pub(crate) async fn restore(&self) {
        self.start().await;
        self.manage("settle", &self.dirs[0]).await;
    }

    /// Starts the nodes that were stopped, without waiting for the handoff.
    pub(crate) async fn start(&self) {
        let away = std::mem::take(&mut *self.away.lock().unwrap());
        for dir in away {
            self.manage("start", &dir).await;
        }
    }

    /// Lets a frozen node continue.
    pub(crate) async fn thaw(&self) {
        let away = std::mem::take(&mut *self.away.lock().unwrap());
        for dir in away {
            self.manage("continue", &dir).await;
        }
    }

    /// Cuts the first `count` nodes off from the others. Erlang nodes with different cookies cannot connect.
    pub(crate) async fn partition(&self, count: usize) {
        let names = self.erlang_names().await;
        let others = names[count..].join(",");
        let cut = format!("[{{erlang:set_cookie(Node, cut_off), disconnect_node(Node)}} || Node <- [{others}]].");
        for dir in &self.dirs[..count] {
            self.eval(dir, &cut).await;
        }
        self.connect_only(&self.dirs[..count], &names[..count]).await;
        self.connect_only(&self.dirs[count..], &names[count..]).await;
    }

    /// Ends a partition, and waits until the nodes have got what they have missed.
    pub(crate) async fn heal(&self) {
        let names = self.erlang_names().await;
        let reset = format!("[erlang:set_cookie(Node, erlang:get_cookie()) || Node <- [{}]].", names.join(","));
        for dir in &self.dirs {
            self.eval(dir, &reset).await;
        }
        self.connect_only(&self.dirs, &names).await;
        self.manage("settle", &self.dirs[0]).await;
    }

    /// Connects these nodes to each other, until each counts exactly them as up. One attempt is not enough: since OTP 25, a node
    /// that loses a connection makes the others close theirs, to prevent overlapping partitions.
    async fn connect_only(&self, dirs: &[String], names: &[String]) {
        // Without `broadcast`, a node tells the others only once a minute that it is up.
        let check_and_connect = format!(
            "begin Side = lists:sort([{}]), \
             Up = lists:sort(riak_core_node_watcher:nodes(riak_kv)), Missing = Side -- [node() | nodes()], \
             [net_adm:ping(Node) || Node <- Missing], riak_core_node_watcher ! broadcast, \
             {{{{Up, Missing}} =:= {{Side, []}}, Up, Missing}} end.",
            names.join(",")
        );
        self.wait_until("the nodes of one side see each other, and no other node", async || {
            let mut are_connected = true;
            for dir in dirs {
                let state = self.eval(dir, &check_and_connect).await;
                if !state.contains("{true,") {
                    println!("{dir} is not connected yet: {state}");
                    are_connected = false;
                }
            }
            are_connected
        })
        .await;
    }

    /// Returns the names of the nodes that are up as Erlang atoms, in the order of their folders.
    async fn erlang_names(&self) -> Vec<String> {
        self.running_nodes().await.iter().map(|name| format!("'{name}'")).collect()
    }

    /// Returns the names of the nodes that are up.
    pub(crate) async fn running_nodes(&self) -> BTreeSet<Blob> {
        let names = Mutex::new(BTreeSet::new());
        let count = self.dirs.len() - self.away.lock().unwrap().len();
        let respond = async || {
            let info = self.riak.server().get_server_info().await.unwrap();
            let mut names = names.lock().await;
            names.extend(info.node);
            names.len() == count
        };
        self.wait_until("all running nodes respond", respond).await;
        names.into_inner()
    }

    /// Returns how many of an object's primary nodes are among these nodes.
    pub(crate) async fn primary_nodes(&self, location: &Location, among: &BTreeSet<Blob>) -> usize {
        let request = RpbGetBucketKeyPreflistReq {
            r#type: location.bucket_type().cloned(),
            ..RpbGetBucketKeyPreflistReq::new(location.bucket().clone(), location.key().clone())
        };
        let preflist = self.riak.kv().preflist(&request).await.unwrap().preflist;
        preflist.iter().filter(|replica| replica.primary && among.contains(&replica.node)).count()
    }

    /// Waits until a condition holds, for up to two minutes.
    pub(crate) async fn wait_until(&self, condition: &str, holds: impl AsyncFn() -> bool) {
        let started = Instant::now();
        while !holds().await {
            assert!(started.elapsed() < Duration::from_secs(120), "not within two minutes: {condition}");
            sleep(Duration::from_millis(200)).await;
        }
    }
}

impl Drop for RealCluster {
    /// Brings the nodes back after a failed test, so that the next test finds a whole cluster.
    fn drop(&mut self) {
        for dir in std::mem::take(&mut *self.away.lock().unwrap()) {
            for action in ["continue", "start"] {
                let mut command = Command::new(&self.command);
                let _ = command
                    .args([action, &dir])
                    .stdin(Stdio::null())
                    .stdout(Stdio::null())
                    .stderr(Stdio::null())
                    .status();
            }
        }
    }
}

/// Returns a bucket that no earlier run has used.
pub(crate) fn new_bucket() -> String {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let time = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_nanos();
    format!("stopped-{time}-{}", COUNT.fetch_add(1, Ordering::Relaxed))
}

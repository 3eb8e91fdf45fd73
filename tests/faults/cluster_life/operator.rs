//! [`Operator`]: applies steps to real nodes, with the commands that `.ci/real-riak` describes.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use riak_client::Riak;
use tokio::time::{Instant, sleep};

use crate::steps::{NODES, Nodes, Step};

pub(crate) struct Operator {
    /// The command that manages nodes.
    command: String,
    /// The folder of each node.
    dirs: Vec<PathBuf>,
    /// The address of each node.
    pub(crate) addresses: Vec<String>,
    /// The Erlang name of each node.
    names: Vec<String>,
}

impl Operator {
    /// Takes over the cluster that the environment variables name, and starts another node beside it.
    pub(crate) async fn start() -> Self {
        let [first_address, command, dirs] = ["RIAK_ADDR", "RIAK_NODE", "RIAK_NODE_DIRS"]
            .map(|name| std::env::var(name).unwrap_or_else(|_| panic!("{name} is not set: see .ci/real-riak")));
        let mut dirs: Vec<PathBuf> = dirs.split_whitespace().map(PathBuf::from).collect();
        assert_eq!(dirs.len(), NODES - 1, "the test needs a cluster of this size");
        dirs.push(dirs[0].with_file_name("outside"));
        let (host, port) = first_address.rsplit_once(':').unwrap();
        let port: usize = port.parse().unwrap();
        let ports = (port..).step_by(100).take(NODES);
        let addresses = ports.clone().map(|port| format!("{host}:{port}")).collect();
        let mut operator = Self { command, dirs, addresses, names: Vec::new() };
        let last_port = ports.last().unwrap().to_string();
        operator.manage("start", &operator.dirs[NODES - 1], &[&last_port]).await;
        for address in &operator.addresses {
            let riak = Riak::connect(format!("riak://{address}")).await.unwrap();
            let name = riak.server().get_server_info().await.unwrap().node.unwrap();
            operator.names.push(String::from_utf8(name.to_vec()).unwrap());
        }
        operator
    }

    /// Applies a step to the nodes, whose states are those before the step.
    pub(crate) async fn apply(&self, step: Step, nodes: Nodes) {
        match step {
            Step::StageJoin(node) => self.admin(node, &["cluster", "join", self.name(nodes.member(None))]).await,
            Step::CommitJoin(_) => self.commit(nodes.member(None)).await,
            Step::Leave(node) => self.remove(node, nodes, "leave").await,
            // The claimant coordinates the changes of the cluster, and can be removed only while it is down.
            Step::ForceRemove(node) if self.is_claimant(node, nodes).await => {
                self.manage("stop", &self.dirs[node], &[]).await;
                self.remove_stopped(node, nodes).await;
                if nodes.outside().any(|outside| outside == node) {
                    self.manage("start", &self.dirs[node], &[]).await;
                }
            }
            Step::ForceRemove(node) => self.remove(node, nodes, "force-remove").await,
            Step::KillAndRemove(node) => {
                self.manage("kill", &self.dirs[node], &[]).await;
                self.remove_stopped(node, nodes).await;
            }
            Step::Replace { old, new } => {
                let member = nodes.member(Some(old));
                self.admin(new, &["cluster", "join", self.name(member)]).await;
                self.admin(member, &["cluster", "replace", self.name(old), self.name(new)]).await;
                self.commit(member).await;
            }
            Step::EmptyDisk(node) => {
                self.manage("stop", &self.dirs[node], &[]).await;
                self.start_empty(node).await;
            }
            Step::Kill(node) => self.manage("kill", &self.dirs[node], &[]).await,
            Step::Freeze(node) => self.manage("pause", &self.dirs[node], &[]).await,
            Step::Thaw(node) => self.manage("continue", &self.dirs[node], &[]).await,
            Step::Start(node) => self.manage("start", &self.dirs[node], &[]).await,
            Step::StartOutside(node) => {
                let has_stopped = async || !self.run("status", &self.dirs[node], &[]).await.0;
                wait_until("the node has stopped", has_stopped).await;
                self.start_empty(node).await;
            }
        }
    }

    /// Waits until all transfers have ended.
    pub(crate) async fn settle(&self, nodes: Nodes) {
        self.manage("settle", &self.dirs[nodes.member(None)], &[]).await;
    }

    /// Starts a node without its data and its ring.
    async fn start_empty(&self, node: usize) {
        std::fs::remove_dir_all(self.dirs[node].join("data")).unwrap();
        self.manage("start", &self.dirs[node], &[]).await;
    }

    fn name(&self, node: usize) -> &str {
        &self.names[node]
    }

    async fn remove(&self, node: usize, nodes: Nodes, command: &str) {
        let member = nodes.member(Some(node));
        self.admin(member, &["cluster", command, self.name(node)]).await;
        self.commit(member).await;
    }

    async fn remove_stopped(&self, node: usize, nodes: Nodes) {
        self.admin(nodes.member(Some(node)), &["down", self.name(node)]).await;
        self.remove(node, nodes, "force-remove").await;
    }

    async fn is_claimant(&self, node: usize, nodes: Nodes) -> bool {
        let (_, status) = self.run("admin", &self.dirs[nodes.member(Some(node))], &["ring-status"]).await;
        status.lines().any(|line| line.starts_with("Claimant:") && line.contains(self.name(node)))
    }

    /// Repeats a command of `riak admin` until it succeeds. Riak refuses changes while an earlier one is in progress.
    async fn admin(&self, node: usize, arguments: &[&str]) {
        wait_until(&format!("Riak accepts {arguments:?}"), async || {
            self.run("admin", &self.dirs[node], arguments).await.1.contains("Success")
        })
        .await;
    }

    async fn commit(&self, node: usize) {
        let dir = &self.dirs[node];
        wait_until("Riak commits the changes", async || {
            self.run("admin", dir, &["cluster", "plan"]).await;
            self.run("admin", dir, &["cluster", "commit"]).await.1.contains("committed")
        })
        .await;
    }

    /// Runs a command that has to succeed.
    async fn manage(&self, action: &str, dir: &Path, arguments: &[&str]) {
        let (succeeded, output) = self.run(action, dir, arguments).await;
        assert!(succeeded, "{} {action} {} {arguments:?}: {output}", self.command, dir.display());
    }

    /// Runs a command that manages a node, and returns whether it succeeded, and its output.
    async fn run(&self, action: &str, dir: &Path, arguments: &[&str]) -> (bool, String) {
        let mut command = Command::new(&self.command);
        command.arg(action).arg(dir).args(arguments).stdin(Stdio::null());
        if action == "start" {
            // The node would keep a pipe of this process open.
            command.stdout(Stdio::null()).stderr(Stdio::null());
        }
        let output = tokio::task::spawn_blocking(move || command.output()).await.unwrap().unwrap();
        (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
    }
}

/// Waits until a condition holds, for up to ten minutes.
async fn wait_until(condition: &str, holds: impl AsyncFn() -> bool) {
    let started = Instant::now();
    while !holds().await {
        assert!(started.elapsed() < Duration::from_secs(600), "not within ten minutes: {condition}");
        sleep(Duration::from_secs(1)).await;
    }
}

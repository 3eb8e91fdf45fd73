//! [`Scenario`]: the description of a run, with its cluster, its client, and a list of steps such as starting a job or
//! stopping a node. It is plain data, so that a failing scenario can be printed and shortened.
//!
//! Invariant: each job has keys of its own, and no step waits for another. So a scenario stays valid if any step is
//! removed.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use riak_client::Quorums;

use crate::draw::Kind;
use crate::method::{Effect, Keys, Method};

/// The default of `Bulk::concurrency`.
const BULK_CONCURRENCY: usize = 64;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Scenario {
    /// Seeds the random choices of the nodes, the network and the client.
    pub(crate) seed: u64,
    /// What the scenario was drawn to show. It has no effect on the run.
    pub(crate) kind: Kind,
    pub(crate) cluster: ClusterSetup,
    pub(crate) client: ClientSetup,
    pub(crate) steps: Vec<Step>,
    /// Whether the run ends with two [surveys](crate::survey): under the last conditions, and after all faults have ended.
    pub(crate) is_surveyed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct ClusterSetup {
    /// The number of members, which have the numbers from 0.
    pub(crate) members: usize,
    /// The latency of the network between the client and a member, in each direction.
    pub(crate) latency: Duration,
    /// The time that a healthy member takes for each request.
    pub(crate) request_time: Duration,
    /// The time that each new connection takes beyond its round trip.
    pub(crate) login_time: Duration,
    pub(crate) handoff_delay: Duration,
    /// The time between the check of a write's condition and the write, in which another write can pass its check.
    pub(crate) condition_gap: Duration,
    /// Whether the nodes name their cluster. Builds without `riak_repl` never do.
    pub(crate) has_cluster_ids: bool,
    /// Whether the client's user has the permission `riak_kv.get_preflist`.
    pub(crate) permits_preflists: bool,
    /// Whether the nodes report the members that are up, as they do since Riak 3.0.10.
    pub(crate) reports_members: bool,
    pub(crate) outsider: Outsider,
}

impl ClusterSetup {
    /// Returns the number of the node that is no member.
    pub(crate) fn outsider_node(&self) -> usize {
        self.members
    }

    /// Returns how long a healthy member takes to respond, as the client sees it.
    pub(crate) fn response_time(&self) -> Duration {
        2 * self.latency + self.request_time
    }
}

/// The node that is no member of the cluster.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Outsider {
    /// It has started with an empty disk, and so is a cluster of its own.
    Empty,
    /// It is a member of another cluster, and responds without latency.
    Foreign,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ClientSetup {
    pub(crate) start: Start,
    pub(crate) lifetime: Lifetime,
    pub(crate) route: Route,
    /// The numbers of the nodes in the client's list.
    pub(crate) nodes: Vec<usize>,
    pub(crate) listing: Listing,
    pub(crate) timeout: Timeout,
    pub(crate) pool_max: usize,
    pub(crate) attempts: u32,
    pub(crate) retry_reserve: u32,
    pub(crate) quorums: Quorums,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Start {
    Connect,
    Lazy,
    /// `Riak::over(config.build()?)`
    Build,
}

/// How the client learns of its nodes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Listing {
    Addresses,
    /// As with `discover=dns`: the client has one host name, and discovers the addresses that it stands for.
    HostName,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Lifetime {
    WholeRun,
    /// Each job has a new client, as in a program that ends after its first call.
    OneJob,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Route {
    Direct,
    /// Through the proxy in the documentation of `riak_client::server`, which has the list of nodes.
    Forwarder,
    /// Through such a proxy that keeps its connection open after it has forwarded the text of a crash.
    OpenForwarder,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Timeout {
    None,
    /// The option `timeout`, which does not apply to queries.
    Option(Duration),
    /// `CallOptions::timeout`, which applies to all calls.
    AllCalls(Duration),
}

impl Timeout {
    pub(crate) fn duration(self) -> Option<Duration> {
        match self {
            Self::None => None,
            Self::Option(timeout) | Self::AllCalls(timeout) => Some(timeout),
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Step {
    /// The time since the previous step.
    pub(crate) after: Duration,
    pub(crate) action: Action,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Action {
    Start(Job),
    Change(Change),
    /// Adds the node with this number to the list of the running client.
    AddNode(usize),
    /// Closes the running client. Later jobs start another one.
    Close,
}

/// A change of the conditions under which the client works.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Change {
    /// Gives the node with this number a fault, in place of its present fault.
    Fail(usize, Fault),
    Recover(usize),
    /// Gives the node with this number a build without ids for the rest of the run.
    Upgrade(usize),
    /// Limits the link to each node to this many bytes per second.
    LimitLinks(u64),
    RestoreLinks,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Fault {
    Stopped,
    Frozen,
    /// The node responds to pings, but knows no request of its storage yet. The other nodes consider it down.
    Starting,
    /// The end of a start: the node serves all requests, except the one for the id of its cluster.
    AlmostStarted,
    /// The member is gone, and a node without data, which is a cluster of its own, has its address. So it is after a node has
    /// left or has lost its disk, and before it joins.
    Empty,
    /// Such a node at the end of its start, when it does not name its cluster yet.
    EmptyAlmostStarted,
    /// Each request takes this long.
    Slow(Duration),
    /// This percentage of the requests gets the error `overload`.
    Overloaded(u32),
    /// The node reaches no other node, but clients reach it.
    CutOff,
    /// The same, but no node has noticed yet, so requests wait for the replicas on the other side.
    Isolated,
    /// Its connections are refused and closed at random, and frames are lost or damaged.
    Unreliable,
}

/// Calls of one method. A method for many keys is called once. Any other is called for each key.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Job {
    /// Names the job's bucket.
    pub(crate) id: usize,
    pub(crate) method: Method,
    /// The number of callers that call the method for the same key at once.
    pub(crate) callers: usize,
    pub(crate) keys: usize,
    /// The number of loops that share the keys of a method for one key.
    pub(crate) loops: usize,
    /// The pause of a loop between two keys.
    pub(crate) pause: Duration,
    pub(crate) before: KeyState,
    /// The bytes that each value is padded with.
    pub(crate) size: usize,
    pub(crate) n_val: u32,
    /// Whether the bucket of the objects keeps siblings.
    pub(crate) has_siblings: bool,
    /// When the callers drop their futures, if they do.
    pub(crate) cancel_after: Option<Duration>,
}

/// What is stored under a job's keys at the start of the run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum KeyState {
    Existing,
    /// Another writer has added a sibling, which is not covered by the clock that the job knows.
    WithSibling,
    /// Only one replica has the object, as after an outage.
    OnOneReplica,
    Missing,
    /// All replicas have a tombstone.
    Deleted,
}

impl KeyState {
    pub(crate) fn exists(self) -> bool {
        matches!(self, Self::Existing | Self::WithSibling | Self::OnOneReplica)
    }
}

/// The size of a large value. It stands for one of megabytes: the limits of queues and links are smaller by the same factor,
/// so that runs are cheap.
pub(crate) const LARGE: usize = 16 * 1024;

impl Job {
    /// Returns how many calls the job may have in flight.
    pub(crate) fn calls_at_once(&self) -> usize {
        match self.method.keys() {
            Keys::One => self.callers * self.loops.min(self.keys),
            Keys::Many if self.method.effect() == Effect::List => 1,
            Keys::Many => self.keys.min(BULK_CONCURRENCY),
        }
    }
}

impl Scenario {
    pub(crate) fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.steps.iter().filter_map(|step| match &step.action {
            Action::Start(job) => Some(job),
            _ => None,
        })
    }

    /// Returns the nodes that are in the client's list at any time.
    pub(crate) fn listed_nodes(&self) -> impl Iterator<Item = usize> {
        let added = self.steps.iter().filter_map(|step| match step.action {
            Action::AddNode(node) => Some(node),
            _ => None,
        });
        self.client.nodes.iter().copied().chain(added)
    }

    /// Describes the cluster, the client and the faults in one line.
    #[allow(dead_code, reason = "only the program `print_measures` uses it")]
    pub(crate) fn summary(&self) -> String {
        let ClientSetup { start, route, nodes, listing, timeout, pool_max, .. } = &self.client;
        let changes = self.steps.iter().filter_map(|step| match step.action {
            Action::Change(Change::Fail(node, fault)) => Some(format!("{node} {fault:?}")),
            Action::Change(Change::Upgrade(node)) => Some(format!("{node} upgraded")),
            Action::Change(Change::LimitLinks(limit)) => Some(format!("{limit} B/s")),
            _ => None,
        });
        format!(
            "{} members respond in {:?}; {start:?}, {route:?}, {listing:?} {nodes:?}, {timeout:?}, pool_max {pool_max}; \
             faults: [{}]",
            self.cluster.members,
            self.cluster.response_time(),
            Vec::from_iter(changes.collect::<BTreeSet<_>>()).join(", "),
        )
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "  {:?}\n  {:?}\n  {:?}", self.kind, self.cluster, self.client)?;
        let mut time = Duration::ZERO;
        for step in &self.steps {
            time += step.after;
            match &step.action {
                Action::Start(job) => writeln!(f, "  {time:>9?}  {job:?}")?,
                Action::Change(change) => writeln!(f, "  {time:>9?}  {change:?}")?,
                action => writeln!(f, "  {time:>9?}  {action:?}")?,
            }
        }
        Ok(())
    }
}

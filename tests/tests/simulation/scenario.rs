//! [`Scenario`]: everything that decides a run, as plain data that can be printed and shortened.
//!
//! Invariant: each job has keys of its own, and no step waits for another. So any step can be left out.

use std::fmt;
use std::time::Duration;

use riak_client::Quorums;

use crate::method::Method;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Scenario {
    /// Seeds the random choices of the nodes, the network and the client.
    pub(crate) seed: u64,
    pub(crate) cluster: ClusterSetup,
    pub(crate) client: ClientSetup,
    pub(crate) steps: Vec<Step>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct ClusterSetup {
    /// The number of members, which have the numbers from 0.
    pub(crate) members: usize,
    /// The latency of the network in each direction.
    pub(crate) latency: Duration,
    pub(crate) handoff_delay: Duration,
}

impl ClusterSetup {
    /// Returns the number of the node that has started with an empty disk, and so is a cluster of its own.
    pub(crate) fn empty_node(&self) -> usize {
        self.members
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ClientSetup {
    pub(crate) start: Start,
    pub(crate) lifetime: Lifetime,
    pub(crate) route: Route,
    /// The numbers of the nodes in the client's list.
    pub(crate) nodes: Vec<usize>,
    pub(crate) timeout: Timeout,
    pub(crate) pool_max: usize,
    pub(crate) quorums: Quorums,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Start {
    Connect,
    Lazy,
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
    /// Through the proxy of `docs/server.md`, which has the list of nodes.
    Forwarder,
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
}

/// A change of the conditions under which the client works.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Change {
    /// Gives the node with this number a fault, in place of its present fault.
    Fail(usize, Fault),
    Recover(usize),
    /// Limits the link to each node to this many bytes per second.
    LimitLinks(u64),
    RestoreLinks,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Fault {
    Stopped,
    Frozen,
    /// Each request takes this long.
    Slow(Duration),
    /// This percentage of the requests gets the error `overload`.
    Overloaded(u32),
    /// The node reaches no other node, but clients reach it.
    CutOff,
    /// Its connections are refused and closed at random, and frames are lost or damaged.
    Unreliable,
}

/// Calls of one method: for one key by several callers at once, or for several keys by one caller.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Job {
    /// Names the job's bucket.
    pub(crate) id: usize,
    pub(crate) method: Method,
    pub(crate) callers: usize,
    pub(crate) keys: usize,
    pub(crate) before: KeyState,
    pub(crate) size: Size,
    /// Whether the bucket of the objects keeps siblings.
    pub(crate) has_siblings: bool,
    /// When the callers drop their futures, if they do.
    pub(crate) cancel_after: Option<Duration>,
}

/// What is stored under a job's keys at the start of the run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum KeyState {
    Existing,
    /// Only one replica has the object, as after an outage.
    OnOneReplica,
    Missing,
    /// All replicas have a tombstone.
    Deleted,
}

impl KeyState {
    pub(crate) fn exists(self) -> bool {
        matches!(self, Self::Existing | Self::OnOneReplica)
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Size {
    Small,
    Large,
}

impl Size {
    /// The bytes of a large value. It stands for one of megabytes: the limits of queues and links are smaller by the same
    /// factor, so that runs are cheap.
    pub(crate) const LARGE: usize = 16 * 1024;

    pub(crate) fn bytes(self) -> usize {
        match self {
            Self::Small => 0,
            Self::Large => Self::LARGE,
        }
    }
}

impl Scenario {
    pub(crate) fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.steps.iter().filter_map(|step| match &step.action {
            Action::Start(job) => Some(job),
            Action::Change(_) => None,
        })
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "  {:?}\n  {:?}", self.cluster, self.client)?;
        let mut time = Duration::ZERO;
        for step in &self.steps {
            time += step.after;
            match &step.action {
                Action::Start(job) => writeln!(f, "  {time:>9?}  {job:?}")?,
                Action::Change(change) => writeln!(f, "  {time:>9?}  {change:?}")?,
            }
        }
        Ok(())
    }
}

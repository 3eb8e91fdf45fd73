//! [`Step`]: what an operator does to a cluster; [`Nodes`]: the state of each node after the steps so far, and the
//! steps that are possible next.
//!
//! At most one node is outside of the cluster, and at most one is down, so that a client always has a node to call.

/// The number of nodes. At the start, the last one is a cluster of its own, and the others are one cluster.
pub(crate) const NODES: usize = 5;

/// Nodes are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// `cluster join`, without `cluster commit`.
    StageJoin(usize),
    /// `cluster commit` after a staged join.
    CommitJoin(usize),
    /// `cluster leave`. The node transfers its data to the others, which takes minutes, and stops.
    Leave(usize),
    /// `cluster replace`: `new` joins, and `old` leaves.
    Replace {
        old: usize,
        new: usize,
    },
    /// `cluster force-remove` of a node that runs. Its replicas are lost.
    ForceRemove(usize),
    /// `cluster force-remove` of a node that has just been killed.
    KillAndRemove(usize),
    /// Stops a node, deletes its data and its ring, and starts it.
    EmptyDisk(usize),
    Kill(usize),
    Freeze(usize),
    /// Lets a frozen node continue.
    Thaw(usize),
    /// Starts a node that was killed.
    Start(usize),
    /// Waits until a node has stopped because it is no longer in the cluster, and starts it with an empty disk.
    StartOutside(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Member,
    /// The join is staged, and not committed.
    Joining,
    /// The node is no longer needed, and stops by itself.
    Leaving,
    /// The node runs as a cluster of its own.
    Outside,
    /// The node lost its disk, so it runs as a cluster of its own, while the others still count on it.
    Emptied,
    Killed,
    Frozen,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Nodes([State; NODES]);

impl Nodes {
    pub(crate) fn new() -> Self {
        let mut nodes = Self([State::Member; NODES]);
        nodes.0[NODES - 1] = State::Outside;
        nodes
    }

    pub(crate) fn apply(&mut self, step: Step) {
        let (node, state) = match step {
            Step::StageJoin(node) => (node, State::Joining),
            Step::CommitJoin(node) | Step::Thaw(node) | Step::Start(node) => (node, State::Member),
            Step::Replace { old, new } => {
                self.0[new] = State::Member;
                (old, State::Leaving)
            }
            // The node does not know that it was a member.
            Step::ForceRemove(node) if self.0[node] == State::Emptied => (node, State::Outside),
            Step::Leave(node) | Step::ForceRemove(node) | Step::KillAndRemove(node) => (node, State::Leaving),
            Step::EmptyDisk(node) => (node, State::Emptied),
            Step::Kill(node) => (node, State::Killed),
            Step::Freeze(node) => (node, State::Frozen),
            Step::StartOutside(node) => (node, State::Outside),
        };
        self.0[node] = state;
    }

    /// Returns the steps that are possible next.
    pub(crate) fn next_steps(self) -> Vec<Step> {
        // A cluster changes its ring only while all nodes are up, so a node that is down returns first.
        if let Some(node) = self.position(State::Frozen) {
            return vec![Step::Thaw(node)];
        }
        if let Some(node) = self.position(State::Killed) {
            return vec![Step::Start(node)];
        }
        if let Some(node) = self.position(State::Emptied) {
            return vec![Step::ForceRemove(node)];
        }
        let members = || (0..NODES).filter(|&node| self.0[node] == State::Member);
        let mut steps: Vec<_> = members().flat_map(|node| [Step::Kill(node), Step::Freeze(node)]).collect();
        if let Some(node) = self.position(State::Leaving) {
            steps.extend([Step::StartOutside(node); NODES]);
        } else if let Some(node) = self.position(State::Joining) {
            steps.extend([Step::CommitJoin(node); NODES]);
        } else if let Some(new) = self.position(State::Outside) {
            steps.extend([Step::StageJoin(new); NODES]);
            steps.extend(members().map(|old| Step::Replace { old, new }));
        } else {
            let changes = [Step::Leave, Step::ForceRemove, Step::KillAndRemove, Step::EmptyDisk];
            steps.extend(members().flat_map(|node| changes.map(|change| change(node))));
        }
        steps
    }

    /// Reports whether a step deletes replicas.
    pub(crate) fn destroys_data(self, step: Step) -> bool {
        match step {
            Step::ForceRemove(node) => self.0[node] == State::Member,
            Step::KillAndRemove(_) | Step::EmptyDisk(_) => true,
            _ => false,
        }
    }

    /// Reports whether a node forwards requests to the cluster.
    pub(crate) fn is_in_cluster(self, node: usize) -> bool {
        matches!(self.0[node], State::Member | State::Joining)
    }

    /// Returns the nodes that run as clusters of their own.
    pub(crate) fn outside(self) -> impl Iterator<Item = usize> {
        (0..NODES).filter(move |&node| matches!(self.0[node], State::Outside | State::Emptied))
    }

    /// Returns a member that is up, to run commands on, other than `except`.
    pub(crate) fn member(self, except: Option<usize>) -> usize {
        (0..NODES).find(|&node| self.0[node] == State::Member && Some(node) != except).unwrap()
    }

    fn position(self, state: State) -> Option<usize> {
        self.0.iter().position(|other| *other == state)
    }
}

/// A random sequence of steps, which depends only on the seed.
pub(crate) struct RandomSteps {
    nodes: Nodes,
    rng: fastrand::Rng,
}

impl RandomSteps {
    pub(crate) fn new(seed: u64) -> Self {
        Self { nodes: Nodes::new(), rng: fastrand::Rng::with_seed(seed) }
    }
}

impl Iterator for RandomSteps {
    type Item = Step;

    fn next(&mut self) -> Option<Step> {
        let step = self.rng.choice(self.nodes.next_steps()).expect("some step is always possible");
        self.nodes.apply(step);
        Some(step)
    }
}

#[test]
fn a_member_is_always_up_to_run_commands_on() {
    for seed in 0..100 {
        let mut nodes = Nodes::new();
        for step in RandomSteps::new(seed).take(1000) {
            nodes.apply(step);
            for except in 0..NODES {
                nodes.member(Some(except));
            }
        }
    }
}

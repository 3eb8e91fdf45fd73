//! Generates random scenarios of [`Kind::Life`](super::Kind::Life). In each of them, some or all nodes go through the
//! same event: they restart, join, leave, lose their data, or are upgraded.

use super::{Draft, Pick};
use crate::scenario::{Action, Change, Fault, Lifetime, Listing};

/// What happens to a node.
#[derive(Clone, Copy, PartialEq)]
enum Event {
    Restart,
    /// It is a cluster of its own when the client starts, and then joins.
    Join,
    /// It leaves, which stops it, and is started again by mistake.
    Leave,
    /// It comes back empty, and later joins again.
    LoseData,
    /// It comes back as a build without ids.
    Upgrade,
}

impl Event {
    /// Returns the changes of a node in each of the stages of the event.
    fn stages(self, node: usize) -> [Vec<Change>; 5] {
        let [stop, start, almost_start, almost_start_empty, start_empty] =
            [Fault::Stopped, Fault::Starting, Fault::AlmostStarted, Fault::EmptyAlmostStarted, Fault::Empty]
                .map(|fault| vec![Change::Fail(node, fault)]);
        let (recover, upgrade) = (vec![Change::Recover(node)], [stop.clone(), vec![Change::Upgrade(node)]].concat());
        // An empty node has no data to load, so it is up before the others.
        match self {
            Self::Restart => [stop, start, vec![], almost_start, recover],
            Self::Join => [vec![], vec![], vec![], vec![], recover],
            Self::Leave => [stop, vec![], almost_start_empty, start_empty, vec![]],
            Self::LoseData => [stop, start, almost_start_empty, start_empty, recover],
            Self::Upgrade => [upgrade, start, vec![], vec![], recover],
        }
    }
}

impl Draft {
    pub(super) fn draw_life(&mut self) {
        use Event::{Join, Leave, LoseData, Restart, Upgrade};
        self.cluster.has_cluster_ids = true;
        self.cluster.reports_members = !self.rng.one_in(3);
        self.client.lifetime = self.rng.pick(&[Lifetime::WholeRun, Lifetime::WholeRun, Lifetime::OneJob]);
        self.client.listing = self.rng.pick(&[Listing::Addresses, Listing::Addresses, Listing::HostName]);
        let event = self.rng.pick(&[Restart, Join, Leave, LoseData, LoseData, Upgrade, Upgrade]);
        let count = self.rng.pick(&[1, 1, 2, 5, 5]);
        let nodes = self.rng.choose_multiple(self.client.nodes.clone(), count);
        if event == Join {
            for node in &nodes {
                self.fail(*node, Fault::Empty);
            }
        }
        self.warm_up();
        if self.rng.one_in(3) {
            // At once, while the other members restart, as after a power failure.
            let event_of = |node| if nodes.contains(&node) { event } else { Restart };
            let stages: Vec<_> = (0..self.cluster.members).map(|node| event_of(node).stages(node)).collect();
            self.go_through(&stages);
        } else {
            for node in nodes {
                self.go_through(&[event.stages(node)]);
            }
        }
        self.is_surveyed = true;
    }

    /// Takes nodes through their stages together, with calls in each stage.
    fn go_through(&mut self, nodes: &[[Vec<Change>; 5]]) {
        for stage in 0..5 {
            let changes: Vec<_> = nodes.iter().flat_map(|stages| stages[stage].clone()).collect();
            for change in &changes {
                self.push(Action::Change(*change));
                self.wait_up_to(&[0, 0, 200]);
            }
            if !changes.is_empty() {
                self.start_some_calls();
                self.wait_up_to(&[300, 3_000, 12_000, 12_000]);
            }
        }
        self.start_some_calls();
    }
}

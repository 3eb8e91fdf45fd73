//! Generates random scenarios of [`Kind::Mixed`](super::Kind::Mixed), which can combine any methods and faults.
//!
//! Each scenario uses only a random subset of the methods, the initial states of keys, and the faults. The members of a
//! small subset coincide more often than they would if everything were used (swarm testing).

use std::collections::BTreeSet;
use std::time::Duration;

use super::{BULKS, Draft, KEY_STATES, Pick};
use crate::method::Method;
use crate::scenario::{Action, Change, Fault, KeyState, LARGE, Lifetime, Route};

#[derive(Clone, Copy)]
enum Trouble {
    Node(Fault),
    SlowLinks,
    Crashes,
    Closing,
}

impl Draft {
    pub(super) fn draw_mixed(&mut self) {
        self.vary_setup();
        let troubles: Vec<_> = (0..self.rng.usize(1..=3)).map(|_| self.trouble()).collect();
        let mut methods: Vec<_> = (0..self.rng.usize(1..=5)).map(|_| self.rng.pick(Method::ALL)).collect();
        if self.rng.one_in(5) {
            methods.push(self.rng.pick(&BULKS));
        }
        let states: Vec<_> = (0..self.rng.usize(1..=3)).map(|_| self.rng.pick(&KEY_STATES)).collect();
        let longest_pause = self.rng.pick(&[5, 50, 500, 5_000, 20_000]);
        let (mut failing, length) = (BTreeSet::new(), self.rng.usize(3..25));
        while self.steps.len() < length {
            // Most steps follow each other closely, so that faults begin and end in the middle of calls.
            self.wait_up_to(&[0, 5, longest_pause]);
            if !self.steps.is_empty() && !self.rng.one_in(4) {
                let job = self.varied_job(&methods, &states);
                self.start(job);
            } else if self.rng.usize(..3) < failing.len() {
                let node = self.rng.choice(failing.clone()).expect("a node fails");
                failing.remove(&node);
                self.recover(node);
            } else {
                let trouble = self.rng.pick(&troubles);
                self.cause(trouble, &mut failing);
            }
        }
        if self.rng.one_in(200) {
            // Long enough for connections to expire.
            let step = self.rng.usize(..self.steps.len());
            self.steps[step].after = Duration::from_secs(self.rng.u64(300..4_500));
        }
    }

    fn vary_setup(&mut self) {
        if self.rng.one_in(8) {
            self.cluster.members = self.rng.pick(&[1, self.cluster.members]);
            self.client.nodes = vec![0];
        }
        if self.client.nodes.len() >= 3 && self.cluster.has_cluster_ids && self.rng.one_in(5) {
            self.list_outsider();
        }
        if self.rng.one_in(4) {
            self.client.lifetime = Lifetime::OneJob;
        }
        if self.rng.one_in(8) {
            self.client.route = Route::Forwarder;
        }
        if self.rng.one_in(4) {
            self.set_unusual_quorums();
        }
        self.is_surveyed = self.rng.one_in(8);
    }

    fn trouble(&mut self) -> Trouble {
        use Fault::{CutOff, Frozen, Isolated, Overloaded, Slow, Starting, Stopped, Unreliable};
        let (slow, overloaded) = (Slow(self.rng.millis(&[20, 300, 3_000])), Overloaded(self.rng.pick(&[20, 60, 100])));
        let faults = [Stopped, Stopped, Frozen, Frozen, Starting, slow, overloaded, CutOff, Isolated, Unreliable];
        let others = [Trouble::SlowLinks, Trouble::Crashes, Trouble::Closing];
        self.rng.pick(&[&faults.map(Trouble::Node)[..], &others].concat())
    }

    /// Adds the steps of a trouble. `failing` has the nodes that have a fault.
    fn cause(&mut self, trouble: Trouble, failing: &mut BTreeSet<usize>) {
        match trouble {
            Trouble::Node(fault) => {
                let nodes = self.client.nodes.iter().map(|node| node + 1).fold(self.cluster.members, usize::max);
                // Overload often hits a whole cluster.
                let is_everywhere = matches!(fault, Fault::Overloaded(_)) && self.rng.one_in(3);
                let count = if is_everywhere { nodes } else { self.rng.pick(&[1, 1, 1, 2]) };
                for node in self.rng.choose_multiple(0..nodes, count) {
                    // Without a healthy node, any client fails.
                    let is_hopeless = self.client.nodes.iter().all(|other| *other == node || failing.contains(other));
                    if !is_hopeless || is_everywhere || self.rng.one_in(4) {
                        failing.insert(node);
                        self.fail(node, fault);
                    }
                }
            }
            Trouble::SlowLinks => {
                let large = LARGE as u64;
                let limits = [large / 2, 5 * large, 50 * large].map(Change::LimitLinks);
                let change = self.rng.pick(&[&limits[..], &[Change::RestoreLinks]].concat());
                self.push(Action::Change(change));
            }
            Trouble::Crashes => {
                let job = self.job(&[Method::StoreWithInvalidClock], &[KeyState::Missing]);
                self.start(job);
            }
            Trouble::Closing => self.push(Action::Close),
        }
    }
}

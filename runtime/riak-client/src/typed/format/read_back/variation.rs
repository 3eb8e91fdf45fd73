//! [`Variation`]: finds the members that a type writes differently each time, such as a nonce, or a `HashSet` in a text.
//!
//! Such members cannot be compared, so they are erased from the traces, and all other members are still compared. A member
//! is identified by its *place*: a hash of its path, in which all elements of a sequence have the same step.

use super::tracer::Node;
use crate::typed::format::item::{ByHash, Hashes, hash};

pub(super) struct Variation {
    /// The [`contents`] of the first trace.
    first: ByHash<u64>,
    varying_places: Hashes,
}

impl Variation {
    pub(super) fn new(first: &Node) -> Self {
        Self { first: contents(first), varying_places: Hashes::default() }
    }

    /// Compares the first trace with another one of the same value. Returns `true` if more places turn out to vary.
    pub(super) fn add_sample(&mut self, sample: &Node) -> bool {
        let known = self.varying_places.len();
        let differing = contents(sample).into_iter().filter(|(place, content)| self.first.get(place) != Some(content));
        self.varying_places.extend(differing.map(|(place, _)| place));
        self.varying_places.len() > known
    }

    /// Makes all nodes at varying places equal.
    pub(super) fn erase(&self, root: &mut Node) {
        self.erase_at(root, 0);
    }

    fn erase_at(&self, node: &mut Node, place: u64) {
        if self.varying_places.contains(&place) {
            *node = Node { role: node.role, ..Node::default() };
        } else if !node.children.is_empty() {
            node.hash = node.label;
            for child in &mut node.children {
                self.erase_at(child, hash((place, child.role)));
                node.hash = node.hash.wrapping_add(hash((child.role, child.hash)));
            }
        }
    }
}

/// Returns a hash for each place, of the nodes there without their children.
fn contents(root: &Node) -> ByHash<u64> {
    let (mut contents, mut pending) = (ByHash::<u64>::default(), vec![(root, 0)]);
    while let Some((node, place)) = pending.pop() {
        let own = if node.children.is_empty() { node.hash } else { hash((node.label, node.children.len())) };
        let content = contents.entry(place).or_default();
        *content = content.wrapping_add(own);
        pending.extend(node.children.iter().map(|child| (child, hash((place, child.role)))));
    }
    contents
}

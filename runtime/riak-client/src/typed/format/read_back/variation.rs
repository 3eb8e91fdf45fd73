//! Leaves the members that vary by themselves, such as a nonce, out of the comparison of two traced values.
//!
//! | | written | read back |
//! |--|--|--|
//! | as traced | `{id: 7, nonce: "9f03"}` | `{id: 7, nonce: "c47b"}` |
//! | after a [`Sampler`] has found that `nonce` varies, and [`erase`] | `{id: 7, nonce: _}` | `{id: 7, nonce: _}` |

use super::tracer::Node;
use crate::typed::format::item::{Place, ROOT, hash};
use crate::typed::format::sampler::{Sample, Sampler, add_to_sample};

/// Returns the sample of a traced value. It has a hash of each node without the node's children. The place of a child is
/// derived from its role, which all elements of a sequence share.
pub(super) fn sample_of(root: &Node) -> Sample {
    let mut sample = Sample::default();
    let mut pending = vec![(root, ROOT)];
    while let Some((node, place)) = pending.pop() {
        let own_hash = if node.children.is_empty() { node.hash } else { hash((node.label, node.children.len())) };
        add_to_sample(&mut sample, place, own_hash);
        pending.extend(node.children.iter().map(|child| (child, hash((place, child.role)))));
    }
    sample
}

/// Empties the nodes at the places that vary, and updates the hashes of their ancestors. `node` is at `place`.
pub(super) fn erase(node: &mut Node, place: Place, sampler: &Sampler) {
    if sampler.varying_places.contains(&place) {
        *node = Node { role: node.role, ..Node::default() };
    } else if !node.children.is_empty() {
        node.hash = node.label;
        for child in &mut node.children {
            erase(child, hash((place, child.role)), sampler);
            node.hash = node.hash.wrapping_add(hash((child.role, child.hash)));
        }
    }
}

//! [`ServedRequests`]: the kinds of requests that a node has served. [`NotServed`]: what this history says about a
//! node that refuses a request as unknown.
//!
//! Such a node is either starting, or runs a release without that request. Only a starting node should get fewer calls,
//! and only a starting node is worth waiting for.
//!
//! Invariant: requests are only added.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use crate::operation::Operation;

#[derive(Debug, Default)]
pub(crate) struct ServedRequests {
    /// One bit for each message code.
    codes: [AtomicU64; 4],
    /// Whether the node has served a request that needs more than its API, which shows that its storage has started.
    has_started: AtomicBool,
}

impl ServedRequests {
    pub(crate) fn contains(&self, operation: &Operation) -> bool {
        let (word, bit) = position(operation.request);
        self.codes[word].load(Ordering::Relaxed) & bit != 0
    }

    pub(crate) fn has_started(&self) -> bool {
        self.has_started.load(Ordering::Relaxed)
    }

    /// Adds a kind of request.
    pub(crate) fn insert(&self, operation: &Operation) {
        // Read first: all cores share the cache line, and each bit is written only once.
        if self.contains(operation) {
            return;
        }
        let (word, bit) = position(operation.request);
        self.codes[word].fetch_or(bit, Ordering::Relaxed);
        if needs_storage(operation) {
            self.has_started.store(true, Ordering::Relaxed);
        }
    }
}

/// Why a node refuses a request as unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NotServed {
    /// The node is starting, and will serve the request.
    Starting,
    /// The node runs another release than the nodes that serve the request.
    OtherRelease,
    /// No node has served the request, although nodes have served others: no release in the cluster has it.
    ByAnyNode,
    /// No node has served any request: all of them may be starting.
    Unclear,
}

impl NotServed {
    /// Explains the refusal by a node with this history. `all` has the histories of all nodes.
    pub(crate) fn explain(node: &ServedRequests, all: &[&ServedRequests], operation: &Operation) -> Self {
        let is_served = all.iter().any(|served| served.contains(operation));
        let has_any_started = all.iter().any(|served| served.has_started());
        if is_served && (node.contains(operation) || !node.has_started()) {
            Self::Starting
        } else if is_served {
            Self::OtherRelease
        } else if has_any_started {
            Self::ByAnyNode
        } else {
            Self::Unclear
        }
    }
}

/// Reports whether a node serves this operation only once its storage has started. The others, such as pings, are served
/// by `riak_api`, which starts first.
pub(super) fn needs_storage(operation: &Operation) -> bool {
    operation.served_by != Some("api")
}

/// Returns the index of the word and the bit mask of a message code.
fn position(code: u8) -> (usize, u64) {
    (usize::from(code >> 6), 1 << (code & 63))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::outgoing::tests::CONDITIONAL;

    fn operation(request: u8, served_by: Option<&'static str>) -> Operation {
        Operation { request, served_by, ..CONDITIONAL.clone() }
    }

    #[test]
    fn each_kind_of_request_is_known_by_its_code() {
        let served = ServedRequests::default();
        for code in [0, 9, 63, 64, 255] {
            let get = operation(code, Some("kv"));
            assert!(!served.contains(&get));
            served.insert(&get);
            assert!(served.contains(&get));
        }
        assert!(!served.contains(&operation(10, Some("kv"))));
    }

    #[test]
    fn a_response_from_the_api_alone_does_not_prove_that_the_node_has_started() {
        let served = ServedRequests::default();
        served.insert(&operation(1, Some("api")));
        assert!(!served.has_started());
        served.insert(&operation(9, None));
        assert!(served.has_started());
    }

    #[test]
    fn the_histories_of_all_nodes_explain_why_a_request_is_unknown() {
        let [get, put, ping] = [(9, "kv"), (11, "kv"), (1, "api")].map(|(code, by)| operation(code, Some(by)));
        for (node, other, expected) in [
            (&[][..], &[][..], NotServed::Unclear),
            (&[&ping], &[&ping], NotServed::Unclear),
            (&[&get], &[], NotServed::Starting),
            (&[], &[&get], NotServed::Starting),
            (&[&put], &[&get], NotServed::OtherRelease),
            (&[], &[&put], NotServed::ByAnyNode),
        ] {
            let [node, other] = [node, other].map(|requests| {
                let served = ServedRequests::default();
                for operation in requests {
                    served.insert(operation);
                }
                served
            });
            assert_eq!(NotServed::explain(&node, &[&node, &other], &get), expected);
        }
    }
}

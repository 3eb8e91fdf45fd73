//! [`decide`]: whether another attempt follows a failed one. It changes nothing, and reads no clock.
//!
//! | the attempt failed because | the next attempt is made | limited by the time of the call, and by |
//! |--|--|--|
//! | the node cannot be connected to, is starting, or lacks a request that other nodes serve | at any node | nothing else |
//! | the node blocks the request | at another node | the number of nodes |
//! | the request was not sent for another reason, or no node serves it | at another node | `max_attempts` |
//! | the server responded with an error that may be temporary | at any node | `max_attempts`, the retry budget |
//! | no response came, or the connection was lost | at any node | `max_attempts`, the retry budget |
//! | the request itself is at fault | not at all | |
//!
//! Invariant: a request that a node may have applied is sent again only if its retry class allows it
//! ([`Retry::is_safe`](crate::operation::Retry::is_safe)).

use crate::client::cluster::health::NotServed;
use crate::client::error::{CallError, ConnectionError, NotSent, ServerError, ServerErrorKind};

/// What follows a failed attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    /// The call fails.
    GiveUp,
    /// Another attempt is made. The failed one has put no load on its node.
    Retry,
    /// Another attempt is made if a retry can be withdrawn from the budget, because retries add to an overload.
    RetryWithinBudget,
}

/// All that decides about a retry, besides the error of the failed attempt.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "facts that do not depend on one another")]
pub(super) struct CallFacts {
    /// Whether the program has closed the client.
    pub(crate) is_closed: bool,
    /// How many more attempts `max_attempts` allows.
    pub(super) attempts_left: u32,
    /// Whether a retry would begin early enough: see [`RetryTiming`](super::timing::RetryTiming).
    pub(super) has_time: bool,
    /// Whether the node is [unavailable](is_node_unavailable), and the call may wait until a node is up.
    pub(super) waits_for_node: bool,
    /// Whether the request may be applied twice.
    pub(super) is_safe: bool,
    /// Whether the request itself sets a timeout for the server.
    pub(super) sets_timeout: bool,
    /// Whether there is another node, except for those that do not know the request, or block it.
    pub(super) has_other_node: bool,
    /// Whether this node alone refuses connections, for example because of the password.
    pub(super) is_refused_only_here: bool,
}

/// Decides what follows an attempt that has failed with `error`. The first rule that applies wins.
pub(super) fn decide(error: &CallError, call: CallFacts) -> Decision {
    match error {
        // The call has reached one of its limits.
        _ if call.is_closed || call.attempts_left == 0 || !call.has_time => Decision::GiveUp,
        // The node has not processed the request, and the call goes on until a node is up.
        _ if call.waits_for_node => Decision::Retry,
        // Every node would fail in the same way.
        _ if !error.is_transient() && !call.is_refused_only_here && !is_unknown_or_blocked(error) => Decision::GiveUp,
        // Only another node could help, and there is none.
        _ if needs_another_node(error) && !call.has_other_node => Decision::GiveUp,
        // The caller has chosen how long the server works on the request.
        _ if error.means(ServerErrorKind::Timeout) && call.sets_timeout => Decision::GiveUp,
        // A retry could apply the request twice.
        _ if error.is_outcome_unknown() && !call.is_safe => Decision::GiveUp,
        // The node has done no work, so the retry adds no load.
        CallError::NotSent(_) | CallError::Timeout { sent: false, .. } => Decision::Retry,
        _ if is_unknown_or_blocked(error) => Decision::Retry,
        _ => Decision::RetryWithinBudget,
    }
}

/// Reports whether an attempt failed because its node is down, is starting, or lacks a request that other nodes serve.
/// `not_served` is why the node has refused the request as unknown, if it has.
pub(super) fn is_node_unavailable(error: &CallError, not_served: Option<NotServed>) -> bool {
    // Unless no node serves the request, one will do so soon.
    let will_be_served = not_served.is_some_and(|reason| reason != NotServed::ByAnyNode);
    is_unreachable(error) || error.server_error().is_some_and(ServerError::is_restarting) || will_be_served
}

/// Reports whether the next attempt has to be made at another node: this one would fail again, or has had all the time
/// that there was.
fn needs_another_node(error: &CallError) -> bool {
    match error {
        CallError::Lost(error) => error.is_other_protocol(),
        CallError::NotSent(reason) => {
            matches!(reason, NotSent::Connecting { .. } | NotSent::PoolTimeout { .. } | NotSent::Deadline)
        }
        error => is_unknown_or_blocked(error),
    }
}

/// Reports whether the node serves no request of this kind. A node with another release or configuration may.
pub(super) fn is_unknown_or_blocked(error: &CallError) -> bool {
    error.means(ServerErrorKind::NotServed) || error.means(ServerErrorKind::Disabled)
}

/// Reports whether an attempt failed because the node cannot be connected to or is unconfirmed, for example during a restart. `Closed` is
/// included because a load balancer in front of such a node accepts the connection and then closes it.
fn is_unreachable(error: &CallError) -> bool {
    use ConnectionError::{Closed, ConnectTimeout, Io, Unreachable, Unresolved};
    let error = match error {
        CallError::NotSent(NotSent::Connecting { .. } | NotSent::Unconfirmed { .. } | NotSent::MayBeEmpty) => {
            return true;
        }
        CallError::NotSent(NotSent::Connection(error)) => error,
        _ => return false,
    };
    match error {
        Closed { .. } | ConnectTimeout { .. } | Io(_) | Unreachable(_) | Unresolved(_) => true,
        // A server that shuts down closes connections that are still in their TLS handshake.
        #[cfg(feature = "tls-no-provider")]
        ConnectionError::Tls(error) => matches!(**error, crate::tls::TlsError::Io(..)),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::Decision::{GiveUp, Retry, RetryWithinBudget};
    use super::*;

    const READ: CallFacts = CallFacts {
        is_closed: false,
        attempts_left: 1,
        has_time: true,
        waits_for_node: false,
        is_safe: true,
        sets_timeout: false,
        has_other_node: true,
        is_refused_only_here: false,
    };
    const WRITE: CallFacts = CallFacts { is_safe: false, ..READ };

    fn server(text: &'static str) -> CallError {
        CallError::Server(ServerError::new(text, 0))
    }

    fn timeout(sent: bool) -> CallError {
        CallError::Timeout { after: Duration::ZERO, sent }
    }

    #[test]
    fn a_write_that_may_have_been_applied_is_not_sent_again() {
        for (error, read, write) in [
            (timeout(true), RetryWithinBudget, GiveUp),
            (server("overload"), RetryWithinBudget, GiveUp),
            (server("{insufficient_vnodes,0,need,2}"), RetryWithinBudget, RetryWithinBudget),
            (timeout(false), Retry, Retry),
            (server("Permission denied: x"), GiveUp, GiveUp),
        ] {
            assert_eq!((decide(&error, READ), decide(&error, WRITE)), (read, write), "{error}");
        }
        assert_eq!(decide(&server("timeout"), CallFacts { sets_timeout: true, ..READ }), GiveUp);
    }

    #[test]
    fn permanent_errors_of_a_node_are_retried_only_at_another() {
        let late = NotSent::Connecting { after: Duration::ZERO };
        let blocked = server("Security not enabled; service riak_kv_pb_mapred blocked.");
        for error in [server("Unknown message code: 11"), blocked, NotSent::Deadline.into(), late.into()] {
            assert_eq!(decide(&error, WRITE), Retry, "{error}");
            assert_eq!(decide(&error, CallFacts { has_other_node: false, ..READ }), GiveUp, "{error}");
        }
    }

    #[test]
    fn a_call_waits_until_a_node_is_up_or_it_reaches_a_limit() {
        let unreachable = CallError::from(NotSent::Connecting { after: Duration::ZERO });
        let unknown = server("Unknown message code: 9");
        let waiting = CallFacts { waits_for_node: true, has_other_node: false, ..WRITE };
        for (error, not_served) in
            [(&unreachable, None), (&unknown, Some(NotServed::Starting)), (&server("all_nodes_down"), None)]
        {
            assert!(is_node_unavailable(error, not_served), "{error}");
            assert_eq!(decide(error, waiting), Retry, "{error}");
            assert_eq!(decide(error, CallFacts { has_time: false, ..waiting }), GiveUp, "{error}");
            assert_eq!(decide(error, CallFacts { is_closed: true, ..waiting }), GiveUp, "{error}");
            assert_eq!(decide(error, CallFacts { attempts_left: 0, ..waiting }), GiveUp, "{error}");
        }
        assert!(!is_node_unavailable(&unknown, Some(NotServed::ByAnyNode)));
    }
}

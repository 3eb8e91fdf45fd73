//! [`NotSent`]: why a request was not sent.
//!
//! Invariant: whatever the reason, the server has not applied the request.

use std::fmt;
use std::time::Duration;

use super::{ConnectionError, ServerError};
use crate::FrameError;

/// Why a request was not sent, or not completely. The server has not applied it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum NotSent {
    /// The connection could not be made, was closed before the whole request was sent, or was closed by the server
    /// before it processed the request.
    Connection(ConnectionError),
    /// The pool or cluster was closed on this side, and takes no calls any more.
    Closed,
    /// The server responded with an error before all of the request was sent, for example because the request is too
    /// long.
    Interrupted(Box<ServerError>),
    /// Too many calls are already waiting for a connection, or on this connection.
    QueueFull {
        /// The limit that was reached.
        max: QueueLimit,
    },
    /// The request is longer than a frame may be.
    Frame(FrameError),
    /// The call's deadline passed before the request could be sent.
    Deadline,
    /// No connection to the node could be made in time.
    Connecting {
        /// The time limit.
        after: Duration,
    },
    /// All connections for streams and long calls were in use (`PoolConfig::max_streams`), and none became free in time.
    PoolTimeout {
        /// The time limit.
        after: Duration,
    },
    /// The call has timed out while it was queued behind a stream whose responses are not being read.
    UnreadStream {
        /// The name of the stream's operation.
        operation: &'static str,
        /// The time limit.
        after: Duration,
    },
    /// It is not known yet whether the node belongs to the cluster, so it gets no calls. The option `membership_check`
    /// turns this off, which is safe only if every listed node is a member.
    Unconfirmed {
        /// How long the call has waited to learn it.
        after: Duration,
    },
    /// The node gets no calls, because it belongs to another cluster than most of the listed nodes did when they last
    /// responded. The option `membership_check` turns this off, which is safe only if every listed node is a member.
    OutsideOfCluster,
    /// The node gets no calls, because it shows no other node in its cluster, and is no majority of the list. It may have
    /// started without its data, and would then acknowledge writes that the cluster never gets.
    MayBeEmpty,
    /// The cluster has no nodes.
    NoNodes,
    /// The client refuses the request because the server is known to fail on it or to give a wrong result.
    Refused {
        /// Why the request is refused, and how to correct it.
        reason: &'static str,
    },
    /// The write was computed from a value that is no longer the current one. Repeating the operation reads it again.
    Outdated,
    /// The object is erased, so `riak-client` has refused the write, or has removed the value that it had sent.
    Erased,
    /// A unary call was made for an operation whose response is always a stream.
    Streams {
        /// The operation's name.
        operation: &'static str,
    },
}

/// The limit that a queue of waiting calls has reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum QueueLimit {
    /// The number of calls.
    Calls(usize),
    /// The total size of the encoded requests, in bytes. The refused request would have exceeded the limit.
    Bytes(usize),
}

/// The end of the errors of the membership check. They also occur while the check rightly keeps calls from an empty
/// node.
const ADVICE_ABOUT_CHECK: &str =
    "membership_check=off is safe only if every listed node is a member, because writes to any other node are lost";

impl fmt::Display for NotSent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Connection(error) => error.fmt(f),
            Self::Closed => f.write_str("the client was closed: create another one, or close it later"),
            Self::Interrupted(error) => write!(f, "the server did not want the rest of it: {error}"),
            Self::QueueFull { max: QueueLimit::Calls(max) } => write!(
                f,
                "{max} calls are waiting already: make fewer at once, or raise max_queued for \
                 unary calls, max_waiting for streams and long calls"
            ),
            Self::QueueFull { max: QueueLimit::Bytes(max) } => write!(
                f,
                "the requests that wait to be sent would take more than {max} bytes: make fewer calls at once, \
                 or raise max_queued_bytes"
            ),
            Self::Frame(error) => error.fmt(f),
            Self::Deadline => {
                f.write_str("its deadline passed before it could be sent: allow more time, or make fewer calls at once")
            }
            Self::Connecting { after } => {
                write!(f, "no connection could be made within {after:?}: check that the node is up and can be reached")
            }
            Self::PoolTimeout { after } => write!(
                f,
                "no connection was free for a stream or long call within {after:?}, because earlier ones have not \
                 ended: set a deadline for them if a node of the cluster does not respond; otherwise make fewer at \
                 once, or raise max_streams"
            ),
            Self::UnreadStream { operation, after } => write!(
                f,
                "it has waited for {after:?} behind the unread stream of {operation}, which has the connection to \
                 itself: finish the stream first, or use a pool"
            ),
            Self::Unconfirmed { after } => write!(
                f,
                "the call has waited to learn which nodes belong to the cluster, and too few have named their cluster \
                 within {after:?}: allow more time, or remove nodes that do not respond from the list; \
                 {ADVICE_ABOUT_CHECK}"
            ),
            Self::OutsideOfCluster => write!(
                f,
                "the node is left out, because it belongs to another cluster than the other nodes: if it is the right \
                 one, remove the others from the list; {ADVICE_ABOUT_CHECK}"
            ),
            Self::MayBeEmpty => write!(
                f,
                "the node may be empty, because it shows no other node in its cluster, and is no majority of the list: \
                 start the other nodes, or for a cluster of one node, list one address and leave out `discover`; a member \
                 can show its peers if the user has the permission riak_kv.get_preflist on the bucket riak-client; \
                 {ADVICE_ABOUT_CHECK}"
            ),
            Self::Refused { reason } => f.write_str(reason),
            Self::Outdated => f.write_str("it was computed from a value that is outdated: try again"),
            Self::Erased => f.write_str("the object is erased"),
            Self::NoNodes => f.write_str("the cluster has no nodes: name at least one"),
            Self::Streams { operation } => {
                write!(f, "{operation} responds with a stream: make a streaming call")
            }
        }
    }
}

impl std::error::Error for NotSent {}

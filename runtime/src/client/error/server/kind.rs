//! [`ServerErrorKind`]: the kinds of errors that a server responds with, and what holds for all errors of a kind.
//!
//! To add a kind, append it to the enum, decide about it in the three methods below, and list its texts in
//! `known_texts.rs`.

/// The kind of a [`ServerError`](super::ServerError).
///
/// Riak KV sends a text and no number, so the kind is determined by comparison with the texts in the server's
/// sources, from Riak 1.4 to `OpenRiak` 3.4; any other text is [`ServerErrorKind::Other`]. Operations of Riak
/// TS fail with a number.
///
/// ```
/// use riak_runtime::client::{CallError, ServerError, ServerErrorKind};
///
/// fn status(error: &CallError) -> u16 {
///     match error.server_error().map(ServerError::kind) {
///         Some(ServerErrorKind::ConditionFailed) => 412,
///         Some(ServerErrorKind::TooLarge) => 413,
///         // Whoever gets a 503 makes the request again.
///         _ if error.is_retryable() => 503,
///         _ => 500,
///     }
/// }
///
/// assert_eq!(status(&CallError::Server(ServerError::new("all_nodes_down", 0))), 503);
/// assert_eq!(status(&CallError::Server(ServerError::new("overload", 0))), 500);
/// assert_eq!(status(&CallError::Server(ServerError::new("modified", 0))), 412);
/// assert_eq!(status(&CallError::Server(ServerError::new("{n_val_violation,3}", 0))), 500);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ServerErrorKind {
    /// Something does not exist: the key of a conditional put, a search index or schema, or a row.
    NotFound,
    /// A put's condition did not hold: the object exists, or has changed since it was read. Read it again.
    ConditionFailed,
    /// A strongly consistent write conflicted with another write. Read the object again to see its current value.
    Conflict,
    /// The server gave up after its own timeout. A write may have been applied, or may be applied later.
    Timeout,
    /// The node or one of the replicas is overloaded. A write may be stored on other replicas.
    Overload,
    /// Too few replicas are up for the quorum, according to this node. A node that has just started may not know yet
    /// that the other nodes are up.
    ///
    /// The client assumes that nothing was written. That can be wrong for a write or delete with `sloppy_quorum = false`:
    /// if the coordinator does not acknowledge a forwarded request within 3 seconds, the node starts again with the other
    /// replicas, while that coordinator may still write.
    /// With [`Retry::Once`](crate::operation::Retry::Once), such a call is not retried, and its error says that it may
    /// have been applied.
    Unavailable,
    /// Too few replicas responded, or the replica that coordinates the write did not. The write may be stored on some
    /// replicas.
    QuorumUnmet,
    /// The request asks for a quorum that is larger than the bucket's `n_val`.
    QuorumInvalid,
    /// A pre-commit hook refused the write.
    HookRejected,
    /// The request removes an element that this replica does not know. Send the context of the read that
    /// found the element.
    ContextNeeded,
    /// The bucket type does not exist, or is not active.
    NoSuchBucketType,
    /// The table does not exist, or is not active.
    NoSuchTable,
    /// A bucket property has a value that the server does not accept.
    InvalidProperties,
    /// The operation does not fit the data type of the bucket type, or the bucket holds no data types.
    WrongDataType,
    /// The name of a bucket, key or bucket type is empty.
    EmptyName,
    /// The server does not accept the request's content: an invalid fold, the name of a replication queue that does not
    /// exist, a `MapReduce` query of an unknown content type, or an invalid query or row of Riak TS.
    InvalidRequest,
    /// The object, or the whole request, is larger than the server accepts.
    TooLarge,
    /// The node's configuration forbids this kind of request, as `api_block_list` does for map-reduce by default since
    /// `OpenRiak` 3.4.2.
    Disabled,
    /// The node does not serve this kind of request: it runs another release, or it is starting or stopping.
    NotServed,
    /// The cluster requires TLS and authentication, which the connection lacks.
    SecurityRequired,
    /// The connection asked for TLS, but security is disabled in the cluster.
    SecurityOff,
    /// The user or the password is wrong.
    AuthenticationFailed,
    /// The user lacks a permission.
    PermissionDenied,
    /// The server crashed on this request, or could not decode it, and closes the connection. Whether the server
    /// changed anything before the crash is unknown.
    Crashed,
    /// Any other text.
    Other,
    // New kinds are added at the end, because a program may have stored the number of a kind.
    /// The object has more siblings than the server accepts, so the server refuses another one. Read the object, and
    /// store a single value in place of the siblings.
    TooManySiblings,
    /// The bucket's storage backend, such as Bitcask, has no secondary indexes.
    NoIndexes,
}

impl ServerErrorKind {
    /// Reports whether the same request could succeed later or at another node: [`Timeout`](Self::Timeout),
    /// [`Overload`](Self::Overload), [`Unavailable`](Self::Unavailable), [`QuorumUnmet`](Self::QuorumUnmet)
    /// and [`NotServed`](Self::NotServed). The kind does not show whether a retry is *safe*: see
    /// [`CallError::is_retryable`](crate::client::CallError::is_retryable).
    #[must_use]
    pub fn is_retryable(self) -> bool {
        matches!(self, Self::Timeout | Self::Overload | Self::Unavailable | Self::QuorumUnmet | Self::NotServed)
    }

    /// Reports whether the server refused the request before it changed anything.
    ///
    /// True for all kinds except [`Conflict`](Self::Conflict), [`Timeout`](Self::Timeout),
    /// [`Overload`](Self::Overload), [`QuorumUnmet`](Self::QuorumUnmet), [`Crashed`](Self::Crashed) and
    /// [`Other`](Self::Other), after which data may have changed. With `sloppy_quorum = false`, data may also have changed
    /// after [`Unavailable`](Self::Unavailable).
    #[must_use]
    pub fn is_refusal(self) -> bool {
        // Lists every kind, so that a new kind does not compile until somebody has decided whether it can change data.
        match self {
            Self::Conflict | Self::Timeout | Self::Overload | Self::QuorumUnmet | Self::Crashed | Self::Other => false,
            Self::NotFound
            | Self::ConditionFailed
            | Self::Unavailable
            | Self::QuorumInvalid
            | Self::HookRejected
            | Self::ContextNeeded
            | Self::NoSuchBucketType
            | Self::NoSuchTable
            | Self::InvalidProperties
            | Self::WrongDataType
            | Self::EmptyName
            | Self::InvalidRequest
            | Self::TooLarge
            | Self::Disabled
            | Self::NotServed
            | Self::SecurityRequired
            | Self::SecurityOff
            | Self::AuthenticationFailed
            | Self::PermissionDenied
            | Self::TooManySiblings
            | Self::NoIndexes => true,
        }
    }

    /// Returns advice for errors of this kind, if the advice is the same for every request. The `Display`
    /// of a [`ServerError`](super::ServerError) ends with it, unless there is more specific advice for the error's
    /// text.
    #[must_use]
    pub fn advice(self) -> Option<&'static str> {
        Some(match self {
            Self::ConditionFailed => "read the object again",
            Self::Conflict => "read the object again to see what holds",
            Self::QuorumInvalid => "ask for no more replicas than the bucket's n_val",
            Self::ContextNeeded => "send the context of the read that found the element",
            Self::TooLarge => "send less at once, such as several smaller objects",
            Self::TooManySiblings => {
                "read the object, and store one value with the vector clock of that read, as `objects().update` does"
            }
            Self::NoIndexes => {
                "keep the bucket in a storage backend with indexes, such as leveled, or before Riak 2.9 leveldb; Riak \
                 does not move existing objects to another backend, so export all buckets before you change \
                 storage_backend, and import them afterwards"
            }
            Self::NotServed => "wait until the server has started, or check that its release serves this request",
            Self::NoSuchBucketType => {
                "create the bucket type with `riak eval 'riak_core_bucket_type:create(<<\"NAME\">>, [{allow_mult, true}]).'` \
                 and `riak admin bucket-type activate NAME`; for a data type, first add a pair such as `{datatype, map}` \
                 to the list, because it cannot be added later; use `riak-admin bucket-type` in Riak 2"
            }
            Self::SecurityRequired => "connect with TLS and a user",
            Self::SecurityOff => {
                "enable security on the node with `riak admin security enable`, or `riak-admin` in Riak 2, or leave out \
                 TLS and the user"
            }
            Self::AuthenticationFailed => {
                "check the user, the password, and the sources that the node has for the user, with `riak admin \
                 security print-sources`, or `riak-admin` in Riak 2; a source `certificate` requires a client \
                 certificate with the user's name as its common name"
            }
            Self::PermissionDenied => {
                "let an operator grant it with `riak admin security grant`, or `riak-admin` in Riak 2"
            }
            _ => return None,
        })
    }
}

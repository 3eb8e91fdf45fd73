//! [`ServerError`]: an error that the server responded with, and its kind.
//!
//! Riak KV sends a text and no error number; Riak TS sends a number. Invariant: an unknown text is
//! [`ServerErrorKind::Other`], and the raw text is always kept.

mod known_texts;
mod request_digest;

use std::fmt;

use self::known_texts::{Detail, KnownText, kind_of_number};
pub(crate) use self::request_digest::RequestDigest;
use super::Excerpt;
use crate::client::node::Node;
use crate::operation::{Answer, ErrorFlags, ErrorFrame, Operation, Retry};
use crate::{Blob, DecodeError, DecodeErrorKind, Frame};

/// An error that the server responded with.
///
/// ```
/// use riak_runtime::client::{ServerError, ServerErrorKind};
///
/// let error = ServerError::new("{too_large,{52428801,52428800}}", 0);
/// assert_eq!(error.kind(), ServerErrorKind::TooLarge);
/// assert_eq!(
///     error.to_string(),
///     "the server responded with an error: {too_large,{52428801,52428800}} \
///      (send less at once, such as several smaller objects)",
/// );
/// ```
#[derive(Clone, Debug, Eq)]
#[non_exhaustive]
pub struct ServerError {
    /// The server's text, unchanged. It need not be UTF-8.
    pub text: Blob,
    /// The server's error number. Riak TS sends error numbers; Riak KV always sends zero.
    pub number: u32,
    /// The node that responded, if a `Cluster` made the call.
    pub node: Option<Node>,
    /// What the text of the error begins with, if the client has set it: the name of the data that the request is
    /// about, such as `accounts/users/ada`, or a possible reason for a refused login.
    pub subject: Option<Box<Blob>>,
    details: Option<Box<Details>>,
    /// The service that the texts and numbers belong to.
    service: Service,
    /// The retry class of the operation.
    retry: Retry,
    /// Whether the options of the call have [`Retry::Once`].
    is_called_once: bool,
    /// The [`ErrorFlags`] as a number, which takes a single byte.
    flags: u8,
}

/// The parts of a [`ServerError`] that few errors have. Boxed, to keep the results of calls small.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Details {
    /// The whole error response, if it is not Riak's.
    response: Option<Frame>,
    /// The request, if the caller has passed it as an encoded body, as a proxy does.
    request: Option<RequestDigest>,
}

/// The beginning of an error of a put with a condition whose read has failed, on `OpenRiak` 3.4 with
/// `conditional_put_mode = prefer_token`. The put may have been applied nevertheless: a node that has forwarded it, and
/// has no acknowledgement after 3 seconds, checks the condition again while the first coordinator may still write.
const FAILED_CHECK: &[u8] = b"{format,";

/// The service that responded, as far as the operation tells.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Service {
    /// Riak KV, or unknown.
    Riak,
    /// Riak TS, whose errors have numbers.
    RiakTs,
    /// A service that is not Riak's, and gives texts and numbers a meaning of its own.
    Other,
}

/// The kind of a [`ServerError`].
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
///         Some(kind) if kind.is_retryable() && !error.may_have_been_applied() => 503,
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
    /// The server gave up after its own timeout. A write may have been applied.
    Timeout,
    /// The node or one of the replicas is overloaded. A write may be stored on other replicas.
    Overload,
    /// Too few replicas are up for the quorum, according to this node. Nothing was written. A node that has just
    /// started may not know yet that the other nodes are up.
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
    /// The operator has disabled this kind of request.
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

use ServerErrorKind as Kind;

impl ServerErrorKind {
    /// Reports whether the same request could succeed later or at another node: [`Timeout`](Self::Timeout),
    /// [`Overload`](Self::Overload), [`Unavailable`](Self::Unavailable), [`QuorumUnmet`](Self::QuorumUnmet)
    /// and [`NotServed`](Self::NotServed). Whether a retry is *safe* is another question: see
    /// [`CallError::may_have_been_applied`](crate::client::CallError::may_have_been_applied).
    #[must_use]
    pub fn is_retryable(self) -> bool {
        matches!(self, Self::Timeout | Self::Overload | Self::Unavailable | Self::QuorumUnmet | Self::NotServed)
    }

    /// Reports whether the server refused the request before it changed anything.
    ///
    /// True for all kinds except [`Conflict`](Self::Conflict), [`Timeout`](Self::Timeout),
    /// [`Overload`](Self::Overload), [`QuorumUnmet`](Self::QuorumUnmet), [`Crashed`](Self::Crashed) and
    /// [`Other`](Self::Other), after which data may have changed.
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
    /// of a [`ServerError`] ends with it, unless there is more specific advice for the error's text.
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
                "keep the bucket in a storage backend with indexes, such as leveldb, or since Riak 2.9 leveled"
            }
            Self::NotServed => "wait until the server has started, or check that its release serves this request",
            Self::NoSuchBucketType => {
                "create and activate the bucket type with `riak admin bucket-type`, or `riak-admin bucket-type` in Riak 2"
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

impl ServerError {
    /// Creates an error with this text and number and no node. For tests and for implementations of
    /// [`Call`](crate::client::Call).
    pub fn new(text: impl Into<Blob>, number: u32) -> Self {
        Self {
            text: text.into(),
            number,
            node: None,
            subject: None,
            details: None,
            service: Service::Riak,
            retry: Retry::Never,
            is_called_once: false,
            flags: 0,
        }
    }

    /// Reads an error response. `flags` is the number of the field with its [`ErrorFlags`].
    pub(crate) fn read(
        operation: &Operation,
        format: ErrorFrame,
        flags: Option<u32>,
        response: &Frame,
    ) -> Result<Self, DecodeError> {
        let (text, number) = format.read(&response.body)?;
        let mut error = Self::new(text, number).of(operation);
        if let Some(field) = flags {
            error.flags = ErrorFlags::read(&response.body, field)?.to_number().to_le_bytes()[0];
        }
        // Riak's error message has no other fields.
        if error.service == Service::Other {
            error.details.get_or_insert_default().response = Some(response.clone());
        }
        Ok(error)
    }

    /// Sets the operation that failed. The operation determines whether the text and the number have the meaning that
    /// Riak gives them, and whether data may have changed.
    ///
    /// An operation without [`served_by`](Operation::served_by) is not Riak's. Its errors have no advice, and are
    /// retryable only if their text is one that a server of this crate sends, such as "overload", or if the server
    /// [says so](crate::operation::ErrorFlags::retryable).
    #[must_use]
    pub fn of(mut self, operation: &Operation) -> Self {
        self.service = match operation.served_by {
            Some("ts") => Service::RiakTs,
            Some(_) => Service::Riak,
            None => Service::Other,
        };
        self.retry = operation.retry;
        self
    }

    /// Records the retry class of the call, which its options may have set. That can only make fewer errors count as
    /// refusals: what the operation's own class says about the server stays true.
    pub(crate) fn set_retry_of_call(&mut self, retry: Retry) {
        self.is_called_once = retry == Retry::Once;
    }

    /// Returns the whole error response as a message, which may have more fields than the text and the number. Its type
    /// is the one that `riak.error` names in the schema.
    ///
    /// # Errors
    ///
    /// If the response is a message of another type or malformed, if Riak sent it, or if the error was created with
    /// [`ServerError::new`].
    pub fn message<M: Answer>(&self) -> Result<M, DecodeError> {
        match self.response() {
            Some(response) => M::from_frame(response),
            None => Err(DecodeError::new(DecodeErrorKind::UnexpectedCode { code: 0 }, 0)),
        }
    }

    fn response(&self) -> Option<&Frame> {
        self.details.as_ref()?.response.as_ref()
    }

    /// Returns the request, if the caller has passed it as an encoded body.
    #[cfg(feature = "server")]
    pub(crate) fn request(&self) -> Option<RequestDigest> {
        self.details.as_ref()?.request
    }

    /// Reports whether the client of any operation concludes from this text and number that nothing was applied.
    #[cfg(feature = "server")]
    pub(crate) fn reads_as_refusal(text: &Blob, number: u32) -> bool {
        // The clients of other services know only some of Riak's texts.
        [Service::Riak, Service::RiakTs].into_iter().any(|service| {
            let error = Self { service, ..Self::new(text.clone(), number) };
            error.is_refusal() || error.kind().is_refusal()
        })
    }

    /// Reports whether the request only reads; `false` if the operation is not known.
    pub(crate) fn is_read(&self) -> bool {
        self.retry == Retry::ReadOnly
    }

    /// Sets the node that responded.
    #[must_use]
    pub fn at(mut self, node: Node) -> Self {
        self.node = Some(node);
        self
    }

    /// Returns the reason in the text, without quotation marks and without the tuple `{error, …}` or `{format, …}`.
    fn reason(&self) -> &[u8] {
        // Bytes are compared without decoding, since all known texts are ASCII.
        let text = self.text.trim_ascii();
        let text = text.strip_prefix(b"\"").and_then(|text| text.strip_suffix(b"\"")).unwrap_or(text);
        // Streams of index results and objects send the whole `{error, Reason}` tuple; other requests send
        // the reason alone.
        let reason = text.strip_prefix(b"{error,").or_else(|| text.strip_prefix(FAILED_CHECK));
        reason.and_then(|text| text.strip_suffix(b"}")).map_or(text, <[u8]>::trim_ascii)
    }

    /// Reports whether the server applies the request before it knows whether it can respond.
    fn is_applied_before_response(&self) -> bool {
        self.retry == Retry::Once || self.is_called_once
    }

    pub(crate) fn flags(&self) -> ErrorFlags {
        ErrorFlags::from_number(self.flags.into())
    }

    /// Reports whether the server has certainly changed nothing, even if the request is a write.
    pub(crate) fn is_refusal(&self) -> bool {
        if self.flags().nothing_applied || self.service == Service::Other {
            return self.flags().nothing_applied || self.meaning().is_refusal();
        }
        if self.text.trim_ascii().starts_with(FAILED_CHECK) {
            return false;
        }
        // Some writes begin with a read: a put with a condition, or a delete without a vector clock.
        let failed_before_write = self.kind() == Kind::Unavailable || self.detail() == Some(Detail::ReadFailed);
        if failed_before_write { !self.is_applied_before_response() } else { self.kind().is_refusal() }
    }

    /// Reports whether the same request may succeed later or at another node.
    pub(crate) fn is_retryable(&self) -> bool {
        self.flags().retryable || self.meaning().is_retryable()
    }

    /// Reports whether the server refuses this request, and all further requests of the connection, because it shuts
    /// down.
    pub(crate) fn is_shutting_down(&self) -> bool {
        self.flags().shutting_down && self.flags().nothing_applied
    }

    /// Reports whether the server has changed nothing because it is starting or shutting down.
    pub(crate) fn is_restarting(&self) -> bool {
        let is_riak = self.service != Service::Other;
        self.is_shutting_down() || is_riak && self.is_refusal() && self.detail() == Some(Detail::NoReplica)
    }

    /// Reports whether the server has crashed on the request. It then closes the connection, and the text of the error
    /// may quote the request.
    pub(crate) fn is_crash(&self) -> bool {
        matches!(self.detail(), Some(Detail::CrashedOnRefusal | Detail::CrashedOnStart))
            || self.meaning() == Kind::Crashed
    }

    fn detail(&self) -> Option<Detail> {
        KnownText::find(self.reason())?.detail
    }

    /// Returns the kind of the error. For an operation of Riak TS, the error number determines the kind if the number
    /// is known. Otherwise the text determines the kind.
    ///
    /// The kind describes errors of Riak. Another service may use the same texts for other errors.
    #[must_use]
    pub fn kind(&self) -> ServerErrorKind {
        let has_number = self.service == Service::RiakTs && self.detail() != Some(Detail::OfAnotherCall);
        let kind = if has_number { kind_of_number(self.number) } else { Kind::Other };
        if kind == Kind::Other { KnownText::find(self.reason()).map_or(kind, |text| text.kind) } else { kind }
    }

    /// Returns the kind by which the client decides what to do. Errors of a service that is not Riak's have a kind only
    /// if their text does not depend on the service.
    pub(crate) fn meaning(&self) -> Kind {
        let is_other = self.service == Service::Other
            && !matches!(self.detail(), Some(Detail::SentByAnyService | Detail::CrashedOnStart));
        if is_other { Kind::Other } else { self.kind() }
    }

    /// Returns the text, or a summary if the rest would hide the reason.
    fn printed_text(&self) -> Blob {
        match self.detail() {
            // The report may also contain data of earlier requests.
            Some(Detail::CrashedOnStart) => "Error processing incoming message".into(),
            Some(Detail::CrashedOnLargeCounter) => "a counter has more than 64 bits".into(),
            Some(Detail::InJobError) => {
                // The fourth string of the JSON. The reason has no quotation marks.
                self.reason().split(|byte| *byte == b'"').nth(7).map_or_else(|| self.text.clone(), Blob::from)
            }
            _ => self.text.clone(),
        }
    }

    /// Explains the text to people who do not know Riak's terms, or says what to do; `None` if there is nothing to add.
    fn advice(&self) -> Option<String> {
        let known_text = KnownText::find(self.reason()).filter(|_| self.service != Service::Other);
        let for_text = known_text.map(|text| text.advice_for(self.reason())).filter(|advice| !advice.is_empty());
        for_text.or_else(|| self.meaning().advice().map(str::to_owned))
    }
}

/// Ignores how the caller has passed the request.
impl PartialEq for ServerError {
    fn eq(&self, other: &Self) -> bool {
        let Self { text, number, node, subject, details: _, service, retry, is_called_once: _, flags } = self;
        (text, number, self.response()) == (&other.text, &other.number, other.response())
            && (node, subject) == (&other.node, &other.subject)
            && (service, retry, flags) == (&other.service, &other.retry, &other.flags)
            && self.is_applied_before_response() == other.is_applied_before_response()
    }
}

impl fmt::Display for ServerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(subject) = &self.subject {
            write!(f, "{}: ", Excerpt(subject))?;
        }
        match &self.node {
            Some(node) => write!(f, "{node} responded with an error")?,
            None => f.write_str("the server responded with an error")?,
        }
        if self.number != 0 {
            write!(f, " (number {})", self.number)?;
        }
        if self.text.is_empty() {
            return f.write_str(", and does not say which");
        }
        write!(f, ": {}", Excerpt(self.printed_text()))?;
        self.advice().map_or(Ok(()), |advice| write!(f, " ({advice})"))
    }
}

impl std::error::Error for ServerError {}

#[cfg(test)]
mod tests;

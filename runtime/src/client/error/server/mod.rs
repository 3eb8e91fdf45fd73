//! [`ServerError`]: an error that the server responded with.
//!
//! Riak KV sends a text, such as "overload", and Riak TS also sends a number. The same text can mean different things
//! for different requests, so the error also keeps a few facts about the *operation*, which is the type of the request
//! that failed. This file only stores all that. The submodules interpret it:
//!
//! | file             | job                                                                              |
//! |------------------|----------------------------------------------------------------------------------|
//! | `kind`           | defines the kinds of errors, such as `Overload`                                  |
//! | `known_texts`    | lists Riak's texts and numbers with their kinds                                  |
//! | `classify`       | finds the kind of an error, and whether data may have changed or a retry helps   |
//! | `display`        | prints an error with advice                                                      |
//! | `request_digest` | lets a proxy recognize the request that an error responds to                     |
//!
//! Invariant: the server's text is always kept unchanged, whether or not it is known.

mod classify;
mod display;
mod kind;
mod known_texts;
mod request_digest;

pub use self::kind::ServerErrorKind;
pub(crate) use self::request_digest::RequestDigest;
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
    /// The service that the operation belongs to.
    service: Service,
    /// The retry class that the operation declares.
    retry: Retry,
    /// The retry class of the call, which also depends on its options and its causal context; `None` if it is not known.
    retry_of_call: Option<Retry>,
    /// The [`ErrorFlags`] that the server has sent, as a number, which takes a single byte. Riak sends none.
    flags: u8,
}

/// The parts of a [`ServerError`] that few errors have. Boxed, to keep the results of calls small.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Details {
    /// The whole error response, if the service is not Riak's.
    response: Option<Frame>,
    /// A hash of the request, if the caller has passed the request already encoded, as a proxy does.
    request: Option<RequestDigest>,
}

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
            retry_of_call: None,
            flags: 0,
        }
    }

    /// Reads the error response to a request of this operation.
    ///
    /// `format` says which fields of the response have the text and the number. `flags_field` is the number of the
    /// field with the [`ErrorFlags`], if the service has one.
    pub(crate) fn read(
        operation: &Operation,
        format: ErrorFrame,
        flags_field: Option<u32>,
        response: &Frame,
    ) -> Result<Self, DecodeError> {
        let (text, number) = format.read(&response.body)?;
        let mut error = Self::new(text, number).of(operation);
        if let Some(field) = flags_field {
            // All flags are in the lowest byte.
            error.flags = ErrorFlags::read(&response.body, field)?.to_number().to_le_bytes()[0];
        }
        // Only another service's response is kept for `message`, because Riak's has no further fields.
        if error.service == Service::Other {
            error.details.get_or_insert_default().response = Some(response.clone());
        }
        Ok(error)
    }

    /// Sets the operation that failed. The operation determines whether the text and the number have the meaning that
    /// Riak gives them, and whether data may have changed.
    ///
    /// An operation without [`served_by`](Operation::served_by) is not Riak's. Its errors have no advice, and are
    /// transient only if their text is one that a server of this crate sends, such as "overload", or if the server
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

    /// Sets the node that responded.
    #[must_use]
    pub fn at(mut self, node: Node) -> Self {
        self.node = Some(node);
        self
    }

    /// Records the retry class of the call, which the caller's options may have set.
    pub(crate) fn set_retry_of_call(&mut self, retry: Retry) {
        self.retry_of_call = Some(retry);
    }

    /// Returns the retry class of the call, or else that of its operation.
    pub(super) fn retry_of_call(&self) -> Retry {
        self.retry_of_call.unwrap_or(self.retry)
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

    /// Returns the hash of the request, if the caller has passed the request already encoded.
    #[cfg(feature = "server")]
    pub(crate) fn request(&self) -> Option<RequestDigest> {
        self.details.as_ref()?.request
    }

    pub(crate) fn flags(&self) -> ErrorFlags {
        ErrorFlags::from_number(self.flags.into())
    }

    /// Reports whether the request only reads; `false` if the operation is not known.
    pub(crate) fn is_read(&self) -> bool {
        self.retry == Retry::ReadOnly
    }

    /// Reports whether the server applies the request before it knows whether it can respond, which is what
    /// [`Retry::Once`] declares. For example, a fetch from a replication queue removes an object, and then reads it.
    fn is_applied_before_response(&self) -> bool {
        // The options of a call can only add caution here, because they do not change what the server does.
        self.retry == Retry::Once || self.retry_of_call == Some(Retry::Once)
    }
}

/// Ignores how the caller has passed the request.
impl PartialEq for ServerError {
    fn eq(&self, other: &Self) -> bool {
        // Lists every field, so that a new field cannot be forgotten. The two unused ones are compared through methods.
        let Self { text, number, node, subject, details: _, service, retry, retry_of_call: _, flags } = self;
        (text, number, self.response()) == (&other.text, &other.number, other.response())
            && (node, subject) == (&other.node, &other.subject)
            && (service, retry, flags) == (&other.service, &other.retry, &other.flags)
            && self.is_applied_before_response() == other.is_applied_before_response()
    }
}

impl std::error::Error for ServerError {}

#[cfg(test)]
mod tests;

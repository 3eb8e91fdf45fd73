//! [`Failure`]: the error of a request, as the client gets it.
//!
//! Invariant: an error frame contains the text, and the number if the schema has a field for it, because Riak's schema
//! requires both.

use std::fmt;

#[cfg(feature = "connection")]
use super::upstream::UpstreamCall;
use crate::operation::{ErrorFlags, ErrorFrame};
use crate::wire::{DELIMITED, VARINT};
use crate::{Blob, Coded, DecodeError, Frame, FrameError, Message, WriteBuffer};

/// The error of a request. The client gets it instead of a response.
///
/// An [`ErrorReply`] converts to it with `into()` or `?`.
///
/// ```
/// use riak_runtime::server::{ErrorReply, Failure};
///
/// fn quota(used: u32) -> Result<u32, Failure> {
///     if used > 100 {
///         return Err(ErrorReply::new("the quota is used up").with_number(7).into());
///     }
///     Ok(100 - used)
/// }
/// assert_eq!(quota(101).unwrap_err().to_string(), "the quota is used up");
/// ```
///
/// `?` also converts an error type of your own that implements `Into<Failure>`. For an error of another crate, choose a
/// text that the client may see:
///
/// ```
/// # use riak_runtime::server::{ErrorReply, Failure};
/// fn motto() -> Result<String, Failure> {
///     std::fs::read_to_string("motto.txt").map_err(|_| ErrorReply::new("there is no motto").into())
/// }
/// # assert!(motto().is_err());
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Failure {
    /// The client gets this error, in the schema's error frame.
    Error(ErrorReply),
    /// The client gets no response: the connection is closed, once the responses to earlier requests are written.
    Hangup,
}

impl Failure {
    /// Creates the response to a message code that is not served: "Unknown message code: N", as Riak sends it. The
    /// connection stays open.
    #[must_use]
    pub fn unknown_code(code: u8) -> Self {
        ErrorReply::new(format!("Unknown message code: {code}")).nothing_applied().into()
    }

    /// Creates the response to a request whose handler has panicked. The connection stays open.
    ///
    /// Riak never sends this text, so clients do not retry the request. A retry could make the next server panic as
    /// well.
    pub(super) fn panicked() -> Self {
        ErrorReply::new("the server's handler of this request has panicked").into()
    }

    /// Creates the response to a request that cannot be decoded or processed: "Error processing incoming message: …",
    /// as Riak sends it. The connection is closed, as in Riak.
    #[must_use]
    pub fn unprocessable(reason: impl fmt::Display) -> Self {
        ErrorReply::new(format!("Error processing incoming message: {reason}")).and_close().into()
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Error(error) => error.fmt(f),
            Self::Hangup => f.write_str("the connection is closed without a response"),
        }
    }
}

impl std::error::Error for Failure {}

impl From<ErrorReply> for Failure {
    fn from(error: ErrorReply) -> Self {
        Self::Error(error)
    }
}

/// For closures of [`streaming`](super::streaming()): sending a response fails if the call was cancelled, so the client
/// needs no error.
impl<A> From<tokio::sync::mpsc::error::SendError<A>> for Failure {
    fn from(_: tokio::sync::mpsc::error::SendError<A>) -> Self {
        Self::Hangup
    }
}

impl From<DecodeError> for Failure {
    fn from(error: DecodeError) -> Self {
        Self::unprocessable(error)
    }
}

impl From<FrameError> for Failure {
    fn from(error: FrameError) -> Self {
        Self::unprocessable(error)
    }
}

/// An error that is sent to the client: a text, a number, and what the client may conclude from it.
///
/// ```
/// use riak_runtime::server::ErrorReply;
///
/// let error = ErrorReply::new("there is no job 7").with_number(404);
/// assert!(error.text == "there is no job 7" && error.number == 404 && !error.close);
/// ```
///
/// By default, the client assumes that the request may have been applied, and does not retry it. An error can say more:
///
/// ```
/// # use riak_runtime::server::ErrorReply;
/// // The client's `may_have_been_applied()` is false, and a `Cluster` makes the call again.
/// let busy = ErrorReply::new("all workers are busy").nothing_applied().retryable();
/// assert!(busy.flags.nothing_applied && busy.flags.retryable);
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ErrorReply {
    /// What went wrong, for the client to read.
    pub text: Blob,
    /// The error's number. Riak KV always sends zero.
    pub number: u32,
    /// Whether the connection is closed after the error is sent.
    pub close: bool,
    /// What the client may conclude from the error. Sent only if the schema has a field for it: the default error frame
    /// has one, and for an error message of your own, `riak.error` names the field as `flags`.
    pub flags: ErrorFlags,
    /// The error message with further fields: its message code and its encoded fields.
    message: Option<Frame>,
    /// The call to which another server has responded with this text, if it may have forwarded the request that is
    /// being served.
    #[cfg(feature = "connection")]
    pub(super) upstream_call: Option<UpstreamCall>,
}

impl ErrorReply {
    /// Creates an error with this text and number 0, after which the connection stays open.
    pub fn new(text: impl Into<Blob>) -> Self {
        Self {
            text: text.into(),
            number: 0,
            close: false,
            flags: ErrorFlags::default(),
            message: None,
            #[cfg(feature = "connection")]
            upstream_call: None,
        }
    }

    /// Sets the number.
    #[must_use]
    pub fn with_number(self, number: u32) -> Self {
        Self { number, ..self }
    }

    /// Tells the client that the request has changed nothing, so that `CallError::may_have_been_applied` returns `false`.
    #[must_use]
    pub fn nothing_applied(mut self) -> Self {
        self.flags.nothing_applied = true;
        self
    }

    /// Tells the client that the same request may succeed later or at another server, so that `CallError::is_transient`
    /// returns `true`.
    ///
    /// A `Cluster` makes the call again, and `CallError::is_retryable` returns `true`, only if that is safe: if the request
    /// has [changed nothing](Self::nothing_applied), or may be applied twice ([`Retry`](crate::operation::Retry)).
    #[must_use]
    pub fn retryable(mut self) -> Self {
        self.flags.retryable = true;
        self
    }

    /// Adds the fields of an error message of your own, the one that `riak.error` names in the schema. The text, the
    /// number and the flags are those of this `ErrorReply`, whatever the message has in these fields.
    ///
    /// The client gets the message with `ServerError::message`. A message with another code than the service's errors is
    /// left out.
    ///
    #[cfg_attr(feature = "derive", doc = "```")]
    #[cfg_attr(not(feature = "derive"), doc = "```ignore")]
    /// use riak_runtime::RiakMessage;
    /// use riak_runtime::server::ErrorReply;
    ///
    /// #[derive(Clone, Debug, Default, RiakMessage)]
    /// #[riak(code = 9)]
    /// struct Problem {
    ///     #[riak(tag = 1)]
    ///     reason: String,
    ///     #[riak(tag = 2)]
    ///     job: u64,
    /// }
    ///
    /// let error = ErrorReply::new("there is no job 7").with_message(&Problem { job: 7, ..Problem::default() });
    /// ```
    #[must_use]
    pub fn with_message<M: Message + Coded>(mut self, message: &M) -> Self {
        self.message = Some(Frame { code: M::CODE, body: message.encode_to_vec().into() });
        self
    }

    /// Closes the connection after the error is sent.
    #[must_use]
    pub fn and_close(self) -> Self {
        Self { close: true, ..self }
    }

    /// Appends the error to `out` in a schema's error frame. `flags` is the number of its field for the flags.
    pub(super) fn push(&self, frame: ErrorFrame, flags: Option<u32>, out: &mut WriteBuffer) -> Result<(), FrameError> {
        let message = self.message.as_ref().filter(|message| message.code == frame.code);
        out.write(frame.code, |mut body| {
            // The last value of a field counts, so the message's own text, number and flags are ignored.
            if let Some(message) = message {
                body = body.raw(&message.body);
            }
            body = body.tag(frame.text << 3 | DELIMITED).delimited(&self.text);
            if let Some(number) = frame.number {
                body = body.tag(number << 3 | VARINT).varint(self.number.into());
            }
            match flags {
                Some(flags) if message.is_some() || self.flags != ErrorFlags::default() => {
                    body.tag(flags << 3 | VARINT).varint(self.flags.to_number().into())
                }
                _ => body,
            }
        })
    }

    /// Reports to tracing, if the feature is on, an error that cannot be sent because the request already has its
    /// response.
    #[cfg_attr(
        not(feature = "tracing"),
        expect(unused_variables, clippy::unused_self, reason = "only tracing uses them")
    )]
    pub(super) fn report_unsent(&self, code: u8) {
        #[cfg(feature = "tracing")]
        tracing::warn!(
            target: "riak", code, error = %self,
            "a service failed after it had responded to a request of this code, so the client does not get the error"
        );
    }
}

impl fmt::Display for ErrorReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text.to_string_lossy())
    }
}

impl std::error::Error for ErrorReply {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_reads_back_as_it_was_pushed() {
        let frame = ErrorFrame { code: 0, text: 1, number: Some(2) };
        let text = "long ".repeat(100);
        let mut out = WriteBuffer::new();
        ErrorReply::new(&text).with_number(1019).push(frame, None, &mut out).unwrap();
        assert_eq!(frame.read(&out.to_vec()[5..]).unwrap(), (text.as_bytes(), 1019));
        let Failure::Error(error) = Failure::unknown_code(253) else { panic!("it is an error") };
        assert_eq!(error.text, "Unknown message code: 253");
        let mut out = WriteBuffer::new();
        error.push(frame, None, &mut out).unwrap();
        assert!(out.to_vec().ends_with(b"253\x10\x00"));
        let mut out = WriteBuffer::new();
        error.push(frame, Some(3), &mut out).unwrap();
        assert!(out.to_vec().ends_with(b"253\x10\x00\x18\x01"));
    }

    #[test]
    fn a_second_response_is_refused_and_closes_the_connection() {
        let mut outbox = crate::server::Outbox::new(&crate::server::ServerConfig::new());
        outbox.frame(7, &crate::Blob::new()).unwrap();
        let refused = outbox.frame(7, &crate::Blob::new()).unwrap_err();
        assert_eq!(refused, ErrorReply::new("a response was sent after the last one").and_close().into());
    }
}

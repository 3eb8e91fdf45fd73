//! Turns the error of a call that a handler has made into the error for the handler's client.
//!
//! ```text
//! client ── the served request ──> handler ── the handler's call ──> upstream server
//! ```
//!
//! A *refusal* is an error text, such as "Unknown message code", from which a client concludes that its request has
//! changed nothing. The client may then repeat even a request that must not be applied twice.
//!
//! Suppose that a handler charges a card, and then makes a call that the upstream server refuses. If the client got
//! that text, it could repeat its request, and the card would be charged twice. So the handler *quotes* the refusal:
//! the text gets a prefix, and clients conclude nothing from a text with that prefix.
//!
//! A refusal stays unquoted only if the handler has *forwarded* the served request, which means that its call stands for
//! the whole request. The first row that applies decides:
//!
//! | the handler's call | a refusal is |
//! |--|--|
//! | got no response, so that the text is only a description | quoted |
//! | was retried after an attempt that may have been applied | quoted |
//! | is passed to [`Failure::forwarded`] | passed on |
//! | has sent the same code and bytes as the served request | passed on |
//! | is any other call | quoted |
//!
//! [`quoting`] has these rows. But `?` does not know the served request. So for the fourth row, the error keeps a hash of
//! what the call has sent, and the connection compares it later, in [`ErrorReply::quote_unless_forwarded`].

use super::failure::{ErrorReply, Failure};
use crate::Frame;
use crate::client::{CallError, RequestDigest, ServerError};

/// The text in front of a quoted refusal. The client has the same text in its table of known texts.
const QUOTE_PREFIX: &[u8] = b"a call to another server has failed: ";

/// For handlers that call another server, and for proxies. The client gets the error of that server, or the reason why the
/// call failed, which may contain the address of the server. After the text of a crash, the connection is closed, as in
/// Riak, because some clients send the requests behind such a text again.
///
/// From some errors, such as "Unknown message code" or Riak's `match_found`, a client would conclude that its request has
/// changed nothing, although the handler may have done a part of its work. Their texts get the prefix "a call to another
/// server has failed: ", unless [`frame`](crate::client::frame()) or [`frames`](crate::client::frames()) has forwarded the
/// client's request unchanged. [`Failure::forwarded`] is for other ways to forward a request.
///
/// A proxy that sends the unchanged request to two servers must therefore not pass on the error of the second one with
/// `?`: its client would repeat a request that the first server has applied. Such a proxy adds the prefix itself, with
/// `.map_err(|error| ErrorReply::new(format!("a call to another server has failed: {error}")))?`.
///
/// The text and the number are passed on, but not the other fields of an error message of your own. To send these,
/// create an [`ErrorReply`], and add the [message](ServerError::message) with
/// [`with_message`](ErrorReply::with_message).
impl From<CallError> for Failure {
    fn from(error: CallError) -> Self {
        ErrorReply::for_failed_call(&error, Forwarding::Unknown).into()
    }
}

impl Failure {
    /// Passes on the error of a call that stands for the client's whole request: the handler has changed nothing else.
    /// Unlike with `?`, the client learns if the other server has refused the request, and may then send it again.
    ///
    /// ```
    /// use riak_runtime::Request;
    /// use riak_runtime::client::{CallExt, Connection};
    /// use riak_runtime::server::Failure;
    ///
    /// async fn forward<R: Request>(upstream: &Connection, request: R) -> Result<R::Response, Failure> {
    ///     upstream.call(request).await.map_err(Failure::forwarded)
    /// }
    /// ```
    #[must_use]
    #[expect(clippy::needless_pass_by_value, reason = "for `map_err`")]
    pub fn forwarded(error: CallError) -> Self {
        let mut reply = ErrorReply::for_failed_call(&error, Forwarding::Declared);
        reply.flags.nothing_applied = !error.may_have_been_applied();
        reply.into()
    }
}

/// What the handler says about its failed call.
#[derive(Clone, Copy)]
enum Forwarding {
    /// The call has forwarded the served request: the handler uses [`Failure::forwarded`].
    Declared,
    /// Nothing: the handler uses `?`.
    Unknown,
}

/// Whether the error of a call is quoted, in case its text is a refusal.
enum Quoting {
    Always,
    Never,
    /// Unless the served request has this hash, which is that of the request that the call has sent.
    UnlessServed(RequestDigest),
}

/// Decides whether the error of a handler's call is quoted, by the table at the top.
fn quoting(error: &CallError, forwarding: Forwarding) -> Quoting {
    let Some(response) = error.server_error() else { return Quoting::Always };
    // `error` stands for all attempts, and its cause for the last one.
    let may_earlier_attempt_be_applied = error.may_have_been_applied() && !error.cause().may_have_been_applied();
    if may_earlier_attempt_be_applied {
        return Quoting::Always;
    }
    match (forwarding, response.request()) {
        (Forwarding::Declared, _) => Quoting::Never,
        // Only a call with an encoded frame, as a proxy makes it, has a hash of its request.
        (Forwarding::Unknown, Some(request)) => Quoting::UnlessServed(request),
        (Forwarding::Unknown, None) => Quoting::Always,
    }
}

/// What an [`ErrorReply`] keeps of a failed call, so that [`Quoting::UnlessServed`] can be decided later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct UpstreamCall {
    /// The hash of the message code and the body that the call has sent.
    request: RequestDigest,
    /// Whether the upstream server's error means that a retry may help.
    is_transient: bool,
}

impl ErrorReply {
    /// Returns the error for the client of a handler whose call has failed with `error`.
    fn for_failed_call(error: &CallError, forwarding: Forwarding) -> Self {
        let mut reply = Self::unquoted(error);
        // Only the call knows which service has responded, and the meaning of a text depends on that. "image/bmp is not
        // a supported type" resembles an error of a Riak node that is starting, but is permanent in an image service.
        let is_transient = error.server_error().is_some_and(ServerError::is_transient);
        match quoting(error, forwarding) {
            Quoting::Always => reply.quote_if_refusal(is_transient),
            Quoting::Never => {}
            Quoting::UnlessServed(request) => reply.upstream_call = Some(UpstreamCall { request, is_transient }),
        }
        reply
    }

    /// Returns the error of a call with its text unchanged.
    fn unquoted(error: &CallError) -> Self {
        let Some(response) = error.server_error() else { return Self::new(error.to_string()) };
        let mut reply = Self::new(response.text.clone()).with_number(response.number);
        reply.close = response.is_crash();
        reply.flags.retryable = response.flags().retryable;
        reply
    }

    /// Decides [`Quoting::UnlessServed`], just before the error is sent as the response to `served`.
    pub(super) fn quote_unless_forwarded(mut self, served: &Frame) -> Self {
        if let Some(call) = self.upstream_call
            && call.request != RequestDigest::new(served.code, &served.body)
        {
            self.quote_if_refusal(call.is_transient);
        }
        self
    }

    /// Adds the prefix if the text is a refusal. `is_transient` says whether a retry of the failed call may help.
    ///
    /// The prefix hides all that a client would conclude from the text, so two other parts of the error change with it.
    fn quote_if_refusal(&mut self, is_transient: bool) {
        // All refusals of Riak count, whichever service has sent the text, because the handler's client may be a client
        // of Riak.
        if !ServerError::reads_as_refusal(&self.text, self.number) {
            return;
        }
        // A flag now says that a retry may help. That is safe: without a refusal, the client retries only requests that
        // may be applied twice.
        self.flags.retryable |= is_transient;
        // If the text has reported a crash, the client no longer expects the connection to close, so it stays open.
        self.close &= !ServerError::new(self.text.clone(), self.number).is_crash();
        self.text = [QUOTE_PREFIX, &self.text].concat().into();
    }
}

#[cfg(test)]
mod tests;

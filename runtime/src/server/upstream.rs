//! Passes the errors of a handler's own calls on to the handler's client.
//!
//! From a *refusal*, such as "Unknown message code", a client concludes that nothing was applied, and may repeat
//! even a request with `Retry::Never`. A refusal of the upstream server says nothing about the work that the handler
//! did before its call. So it is *quoted*: its text gets a prefix, after which clients conclude nothing from it.
//!
//! | the failed call | a refusal is |
//! |--|--|
//! | may have been applied, by an earlier attempt | quoted |
//! | sent the code and the body of the request that is being served | passed on |
//! | is passed to [`Failure::forwarded`] | passed on |
//! | any other | quoted |
//!
//! A text is quoted if it would be a refusal of Riak's, whichever service has sent it, because the handler's client may
//! be a client of Riak. But whether a retry may help depends on the service: "image/bmp is not a supported type"
//! resembles an error of a Riak node that is starting, and is permanent if an image service sends it.
//!
//! Invariant: a client takes an error of the upstream server for a refusal only if its own request was forwarded.

use super::failure::{ErrorReply, Failure};
use crate::Frame;
use crate::client::{CallError, RequestDigest, ServerError};

/// The text in front of a quoted refusal. It is among the client's known texts.
const QUOTE_PREFIX: &[u8] = b"a call to another server has failed: ";

/// A failed call with an encoded body, which may have forwarded the request that is being served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct UpstreamCall {
    request: RequestDigest,
    /// See [`is_retryable`].
    is_retryable: bool,
}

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
        let mut reply = ErrorReply::of_call(&error);
        let is_retryable = is_retryable(&error);
        let request = error.server_error().and_then(ServerError::request);
        if request.is_none() || hides_applied_attempt(&error) {
            return reply.quote_refusal(is_retryable).into();
        }
        // Only the connection knows which request it serves: see `quote_unless_forwarded`.
        reply.upstream_call = request.map(|request| UpstreamCall { request, is_retryable });
        reply.into()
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
        let mut reply = ErrorReply::of_call(&error);
        if error.server_error().is_none() || hides_applied_attempt(&error) {
            reply = reply.quote_refusal(is_retryable(&error));
        }
        reply.flags.nothing_applied = !error.may_have_been_applied();
        reply.into()
    }
}

/// Reports whether the last attempt of a call has changed nothing, but an earlier attempt may have.
fn hides_applied_attempt(error: &CallError) -> bool {
    error.may_have_been_applied() && !error.cause().may_have_been_applied()
}

/// Reports whether the upstream server has responded with an error that, in its service, means that a retry may help.
fn is_retryable(error: &CallError) -> bool {
    error.server_error().is_some_and(ServerError::is_retryable)
}

impl ErrorReply {
    /// Returns the error of a call with its text unchanged.
    fn of_call(error: &CallError) -> Self {
        let Some(response) = error.server_error() else { return Self::new(error.to_string()) };
        let mut reply = Self::new(response.text.clone()).with_number(response.number);
        reply.close = response.is_crash();
        reply.flags.retryable = response.flags().retryable;
        reply
    }

    /// Quotes the refusal of a request other than the one that is being `served`.
    pub(super) fn quote_unless_forwarded(self, served: &Frame) -> Self {
        match self.upstream_call {
            Some(call) if call.request != RequestDigest::new(served.code, &served.body) => {
                self.quote_refusal(call.is_retryable)
            }
            _ => self,
        }
    }

    /// Quotes the error if it is a refusal. `is_retryable` says whether a retry of the upstream call may help.
    fn quote_refusal(mut self, is_retryable: bool) -> Self {
        if !ServerError::reads_as_refusal(&self.text, self.number) {
            return self;
        }
        // The client no longer learns this from the text. It retries only requests that may be applied twice.
        self.flags.retryable |= is_retryable;
        // Nor does it expect the connection to close.
        self.close &= !ServerError::new(self.text.clone(), self.number).is_crash();
        self.text = [QUOTE_PREFIX, &self.text].concat().into();
        self
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn passed_on(text: &str, number: u32) -> ErrorReply {
        let Failure::Error(reply) = CallError::Server(ServerError::new(text, number)).into() else {
            panic!("it is an error");
        };
        reply
    }

    #[test]
    fn errors_that_are_no_refusals_are_unchanged() {
        for text in ["there is no job 7", "timeout", "overload", "{w_val_unsatisfied,2,1}"] {
            assert_eq!(passed_on(text, 7), ErrorReply::new(text).with_number(7));
        }
        assert_eq!(Failure::from(passed_on("Error processing incoming message: a", 0)), Failure::unprocessable("a"));
        let lost = CallError::Timeout { after: Duration::from_secs(1), sent: true };
        assert_eq!(Failure::from(lost.clone()), ErrorReply::new(lost.to_string()).into());
    }

    #[test]
    fn no_client_takes_a_quoted_refusal_for_a_refusal() {
        let refusals = [
            ("Unknown message code: 9", 0),
            ("Invalid message packet, reason: too long", 0),
            ("Error processing incoming message: error:function_clause:[{orddict,fetch,", 0),
            ("match_found", 0),
            ("{format,modified}", 0),
            ("{error,all_nodes_down}", 0),
            ("{r_val_unsatisfied,2,1}", 0),
            // These two are recognised in any part of a text.
            ("{n_val_violation,3}", 0),
            ("`x` is not a supported type", 0),
            ("t is not an active table.", 1019),
        ];
        for (text, number) in refusals {
            let reply = passed_on(text, number);
            assert_eq!((reply.text.strip_prefix(QUOTE_PREFIX), reply.number), (Some(text.as_bytes()), number));
            assert!(!ServerError::reads_as_refusal(&reply.text, number) && !reply.flags.nothing_applied, "{text}");
            // The next server of a chain adds no second prefix.
            assert_eq!(passed_on(reply.text.to_str().unwrap(), number).text, reply.text);
        }
    }
}

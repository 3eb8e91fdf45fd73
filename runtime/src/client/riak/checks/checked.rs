//! [`Checked`]: applies the checks to requests that are not known to be Riak's, and documents the checks for users.

use super::{stream, unary, with_subject};
use crate::client::{Answered, Call, CallError, FrameStream, Outgoing};
#[cfg(doc)]
use crate::client::{CallOptions, NotSent, ServerErrorKind};

/// Carries calls through another [`Call`], and checks each request that has the message code of one of Riak's.
///
/// Only encoded requests need this type, such as those of [`frame`](crate::client::frame()). Generated and derived requests
/// get the same checks without it, if they have [`served_by`](crate::Operation::served_by) and Riak's codes for the
/// request and its response. No request is checked twice.
///
/// ```no_run
/// use riak_runtime::client::{CallError, Checked, Connection, frame};
/// use riak_runtime::{Blob, Frame, Operation};
///
/// async fn forward(riak: &Connection, operation: &'static Operation, body: &Blob) -> Result<Frame, CallError> {
///     frame(&Checked::new(riak), operation, body).await
/// }
/// ```
///
/// # The checks
///
/// These requests fail with [`NotSent::Refused`], which says what to do instead. Riak would crash on them, which closes
/// the connection for all calls that share it, or would misinterpret them:
///
/// - an update of a data type with no operation or with several, with an empty context, or with a context although
///   there is nothing to remove; a removal, or the disabling of a flag, without the context of a read; an update of a
///   grow-only set with `return_body`, although `OpenRiak` 3.4.2 has repaired that crash;
/// - a change of a map's field without the operation of the field's type;
/// - a query of an index whose name does not end in `_int` or `_bin`, except `$key` and `$bucket`; a query of an `_int`
///   index with a term that is not an integer;
/// - a query or fold whose bucket type is empty;
/// - a query with a continuation that is damaged, or that Riak has not returned, because a node decodes any Erlang term
///   in it, and can crash;
/// - a put with a condition and without a key;
/// - a write with a key of more than 65,536 bytes. Bitcask also counts the bucket's name, so it crashes on slightly shorter
///   keys, which are not refused: on 65,528 bytes in the bucket `users`, for example;
/// - a fold with a bound that Riak would ignore, such as `start_key` without `key_range`;
/// - an `erase_keys` or `reap_tombs` with the method `Job` and no `job_id` above 0, because that is the default, and deletes;
/// - a request of the replication between clusters, if the node runs Riak 3.0.0 to 3.0.6.
///
/// These requests are changed before they are sent. Fields that Riak's schemas lack are kept:
///
/// | request | change | otherwise |
/// |--|--|--|
/// | a put with user metadata that has no value | the value is empty | Riak returns the text `undefined` |
/// | a put with `deleted`, `if_none_match` or `if_not_modified` set to false | the field is left out | some releases read it as true, or crash |
/// | properties with hooks in `precommit` or `postcommit` | `has_precommit` or `has_postcommit` is set | Riak succeeds, and drops the hooks |
/// | a query with a continuation that a URL has changed, such as a space for a `+` | it is restored | Riak cannot decode it |
/// | a query with a continuation that is before the first term | the continuation is left out | Riak returns entries before the range, such as those of another user |
/// | a request of the replication between clusters | takes the form that the node's release expects | the node crashes |
///
/// These calls return an error where Riak does not:
///
/// - a query, listing or fold over a bucket type that does not exist ([`ServerErrorKind::NoSuchBucketType`]). The lookup of
///   a type is a get of the key `k` in the bucket `b` of that type. If the get fails for another reason, such as a missing
///   permission, the request is sent, and Riak may never respond;
/// - a fold while Tictac AAE is off ([`CallError::Misconfigured`]). After an empty result, the client reads the root of the
///   hash tree to tell, and fails if it cannot;
/// - a fold with a count that the Rust type of its response cannot hold ([`CallError::Decode`]).
///
/// A search for tombstones returns the same type of response on all releases, as Riak does since 3.2.
///
/// For a Riak that you have changed, [`CallOptions::unchecked`](CallOptions#structfield.unchecked) skips the checks.
#[derive(Clone, Copy, Debug)]
pub struct Checked<C>(C);

impl<C> Checked<C> {
    /// Wraps `call`, which carries the checked requests.
    pub const fn new(call: C) -> Self {
        Self(call)
    }
}

impl<C: Call> Call for Checked<C> {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        if request.is_checked {
            return self.0.unary(request).await;
        }
        // Boxed, to keep the future small for requests that are already checked.
        Box::pin(unary(&self.0, request)).await.map_err(|error| with_subject(error, request))
    }

    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        if request.is_checked {
            return self.0.stream(request).await;
        }
        Box::pin(stream(&self.0, request)).await.map_err(|error| with_subject(error, request))
    }

    fn allows_shared_requests(&self) -> bool {
        self.0.allows_shared_requests()
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        Some(&self.0)
    }
}

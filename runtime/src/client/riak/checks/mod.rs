//! Refuses or corrects the requests that Riak is known to crash on, or to misinterpret. [`Checked`] lists them.
//!
//! The checks read the encoded request, so they are the same for all Rust types. Each rule was observed on a real node
//! (`OpenRiak` 3.2 or 3.4) or found in Riak's source.
//!
//! Invariant: a request is refused only if it fails on some release of Riak, with two exceptions: removals without a context,
//! which Riak's official clients refuse too, and folds that would affect more keys than the program has named.

/// Creates a refusal that also names the way to skip it.
macro_rules! refusal {
    ($reason:literal) => {
        $crate::client::NotSent::Refused {
            reason: concat!($reason, " (for a Riak that you have changed, `CallOptions::unchecked` skips this check)"),
        }
    };
}

mod anti_entropy;
mod checked;
mod continuation;
mod counts;
mod data_types;
mod fold_bounds;
mod hooks;
mod missing_type;
mod put;
mod query;
pub(crate) mod replication;
mod subject;
mod time_limits;
mod tombstones;

pub use checked::Checked;
pub(crate) use counts::check_counts;
pub use query::parse_integer;
pub(crate) use subject::with_subject;

use super::fields::Fields;
use super::schema::{code, object};
use crate::client::clock::{now, saturating_add};
use crate::client::{Answered, Call, CallError, FrameStream, NotSent, Outgoing};
use crate::{Blob, Frame};

/// What is checked in a request, which depends only on its code.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Put,
    CounterUpdate,
    DataTypeUpdate,
    Properties,
    Query,
    Scan,
    Replication,
    /// A fold over all buckets that have one `n_val`.
    ClusterFold,
    /// A fold over one bucket that deletes nothing.
    BucketFold,
    /// A fold that deletes keys or tombstones.
    Deletion,
    /// Only streams and long calls are checked, for a missing bucket type.
    Other,
}

impl Kind {
    #[inline(always)]
    fn of(request: &Outgoing<'_>) -> Self {
        match request.operation().request {
            code::KV_PUT => Self::Put,
            code::KV_UPDATE_COUNTER => Self::CounterUpdate,
            code::DT_UPDATE => Self::DataTypeUpdate,
            code::BUCKET_SET_PROPS | code::BUCKET_SET_TYPE_PROPS => Self::Properties,
            code::KV_INDEX => Self::Query,
            code::KV_CS_BUCKET => Self::Scan,
            code::REPL_GET | code::REPL_GET_CLUSTER_ID => Self::Replication,
            code::AAE_MERGE_ROOT_N_VAL
            | code::AAE_MERGE_BRANCH_N_VAL
            | code::AAE_FETCH_CLOCKS_N_VAL
            | code::AAE_LIST_BUCKETS => Self::ClusterFold,
            code::AAE_MERGE_TREES_RANGE
            | code::AAE_FETCH_CLOCKS_RANGE
            | code::AAE_FIND_KEYS
            | code::AAE_OBJECT_STATS
            | code::AAE_REPL_KEYS
            | code::AAE_FIND_TOMBS
            | code::AAE_REPAIR_KEYS => Self::BucketFold,
            code::AAE_REAP_TOMBS | code::AAE_ERASE_KEYS => Self::Deletion,
            _ => Self::Other,
        }
    }

    fn is_fold(self) -> bool {
        matches!(self, Self::ClusterFold | Self::BucketFold | Self::Deletion)
    }
}

/// Reports whether [`unary`] would only send the request, as it does with gets and most puts. The caller can then skip
/// `unary`, whose future is large, and only has to pass an error to [`with_subject`].
#[inline(always)]
pub(crate) fn needs_only_sending(request: &Outgoing<'_>) -> bool {
    let is_correct = match Kind::of(request) {
        Kind::Other => true,
        Kind::Put => put::is_certainly_correct(request),
        _ => false,
    };
    is_correct && !request.is_exclusive()
}

/// Checks a request, makes a unary call with it, and checks the response. The caller passes an error to [`with_subject`].
pub(crate) async fn unary(call: &impl Call, original: &Outgoing<'_>) -> Result<Answered, CallError> {
    let checked = CheckedRequest::new(call, original)?;
    let request = &checked.request_to_send(call, original);
    if checked.kind == Kind::Replication && !checked.is_unchecked {
        return Ok(replication::send(call, request).await?.into_only_response()?.into());
    }
    let mut response = checked.wait_for(call, request, call.unary(request)).await?;
    checked.check_response(call, request, &mut response.response).await?;
    Ok(response)
}

/// Does the same as [`unary`] with a streaming call, and its first response.
pub(crate) async fn stream(call: &impl Call, original: &Outgoing<'_>) -> Result<FrameStream, CallError> {
    let checked = CheckedRequest::new(call, original)?;
    let request = &checked.request_to_send(call, original);
    if checked.kind == Kind::Replication && !checked.is_unchecked {
        return replication::send(call, request).await;
    }
    let mut responses = checked.wait_for(call, request, call.stream(request)).await?;
    if let Some(response) = &mut responses.first_frame {
        checked.check_response(call, request, response).await?;
    }
    Ok(responses)
}

/// A request that has passed its checks, with the state that the checks of its response need.
struct CheckedRequest {
    kind: Kind,
    /// Whether the call has the option `unchecked`. It skips all but `time_limits`, `fold_bounds` and `counts`.
    is_unchecked: bool,
    /// The encoded request, which is sent in place of its message, so that the message is not encoded again.
    body: Blob,
    is_corrected: bool,
}

impl CheckedRequest {
    fn new(call: &impl Call, request: &Outgoing<'_>) -> Result<Self, NotSent> {
        let (kind, is_unchecked) = (Kind::of(request), call.request_settings().unchecked);
        let body = request.body().map_err(NotSent::Frame)?;
        let corrected = if is_unchecked && !kind.is_fold() { None } else { corrected(request, Fields(&body))? };
        Ok(Self { kind, is_unchecked, is_corrected: corrected.is_some(), body: corrected.map_or(body, Blob::from) })
    }

    fn request_to_send<'r>(&'r self, call: &impl Call, original: &Outgoing<'r>) -> Outgoing<'r> {
        // The requests that the checks add share this deadline. `With` would give each of them the whole timeout.
        let deadline = call.timeout_of_options().map(|timeout| saturating_add(now(), timeout));
        let request = original.with_encoding(&self.body, self.is_corrected).checked().until(deadline);
        let request = time_limits::apply(self.kind, request, Fields(&self.body));
        if self.is_unchecked { request } else { tombstones::accept_older_response(request) }
    }

    /// Waits for the response. Fails instead if Riak would send none, because the request's bucket type does not exist.
    async fn wait_for<T>(
        &self,
        call: &impl Call,
        request: &Outgoing<'_>,
        response: impl Future<Output = Result<T, CallError>> + Send,
    ) -> Result<T, CallError> {
        if self.is_unchecked || matches!(self.kind, Kind::Put | Kind::DataTypeUpdate) {
            return response.await;
        }
        // Boxed, to keep the future of writes small.
        Box::pin(missing_type::fail_if_missing(call, request, &self.body, response)).await
    }

    /// Converts the response to a fold to the form of current releases, and fails if it is empty because Tictac AAE is off.
    async fn check_response(
        &self,
        call: &impl Call,
        request: &Outgoing<'_>,
        frame: &mut Frame,
    ) -> Result<(), CallError> {
        if self.is_unchecked || !self.kind.is_fold() {
            return Ok(());
        }
        tombstones::convert_older_response(request, Fields(&self.body), frame);
        Box::pin(anti_entropy::fail_if_off(call, request, frame)).await
    }
}

/// Refuses a request, or returns it with its corrections; `None` if it needs no change.
fn corrected(outgoing: &Outgoing<'_>, request: Fields<'_>) -> Result<Option<Vec<u8>>, NotSent> {
    match Kind::of(outgoing) {
        Kind::Put => put::corrected(request),
        Kind::Properties => Ok(hooks::with_flags(request)),
        Kind::Query => query::corrected_query(request),
        Kind::Scan => query::corrected_scan(request),
        Kind::CounterUpdate => check_key(request).map(|()| None),
        Kind::DataTypeUpdate => data_types::check_update(request).map(|()| None),
        Kind::ClusterFold | Kind::BucketFold | Kind::Deletion => fold_bounds::check(outgoing, request).map(|()| None),
        Kind::Replication | Kind::Other => Ok(None),
    }
}

/// The longest key that Riak stores, in bytes.
const MAX_KEY_LEN: usize = 65_536;

/// Refuses a write whose key is too long.
fn check_key(write: Fields<'_>) -> Result<(), NotSent> {
    if write.bytes(object::KEY).is_some_and(|key| key.len() > MAX_KEY_LEN) {
        return Err(refusal!(
            "Riak stores no key of more than 65,536 bytes, and crashes on it: choose a shorter one, such as a hash"
        ));
    }
    Ok(())
}

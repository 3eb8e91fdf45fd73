//! Returns an error for queries and folds over a bucket type that is empty or does not exist.
//!
//! Riak never responds to some of these requests, and keeps an Erlang process for each request until the request's
//! timeout. Invariant: a bucket type is looked up before the program's first such request for this type, and again only
//! after a second without a response, or after a crash.

use std::collections::BTreeSet;
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::sync::{PoisonError, RwLock};
use std::task::Poll;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use super::Kind;
use crate::client::riak::fields::{Fields, Raw, TRUE};
use crate::client::riak::requests::{GET, encode_object_request};
use crate::client::riak::schema::{fold, get, index, scan};
use crate::client::{Call, CallError, Outgoing, ServerErrorKind};

/// Bucket types that exist. Types cannot be deleted, but all clusters of the process share this cache. If a cluster lacks a
/// cached type, the second lookup reports it, except over a single connection.
static EXISTING_TYPES: RwLock<BTreeSet<Box<[u8]>>> = RwLock::new(BTreeSet::new());

/// The maximum size of that cache. Clusters have fewer types, but a server may accept any name.
const MAX_CACHED_TYPES: usize = 1_000;

/// The timeout of the first lookup. After the same time without a response, a cached type is looked up again.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);

/// Waits for the response to a request with this `body`. Fails if the bucket type of a query, fold, stream or long call does
/// not exist, or if a query or fold has an empty bucket type.
pub(super) async fn fail_if_missing<T>(
    call: &impl Call,
    request: &Outgoing<'_>,
    body: &[u8],
    response: impl Future<Output = Result<T, CallError>> + Send,
) -> Result<T, CallError> {
    let queried_type = type_of_query_or_fold(request, Fields(body));
    if queried_type.is_some_and(<[u8]>::is_empty) {
        let refusal = refusal!(
            "the bucket type is empty, which Riak does not accept: name a type, or leave it out for the default type"
        );
        return Err(refusal.into());
    }
    let bucket_type = queried_type.or(request.bucket_type().filter(|_| request.is_exclusive()));
    let Some(bucket_type) = bucket_type.filter(|name| !matches!(*name, b"" | b"default")) else {
        return response.await;
    };
    // Returns the error if the type does not exist.
    let look_up = || async {
        // Riak responds to a get immediately, whether or not the key exists.
        let get = encode_object_request(b"b", b"k", &[(get::HEAD, TRUE), (get::TYPE, Raw::Delimited(bucket_type))]);
        let found = call.unary(&Outgoing::own(GET, &get, Some(bucket_type)).until(request.deadline())).await;
        let mut existing = EXISTING_TYPES.write().unwrap_or_else(PoisonError::into_inner);
        if found.is_ok() && existing.len() < MAX_CACHED_TYPES {
            existing.insert(bucket_type.into());
        }
        // Riak's error does not name the type.
        found.err().filter(|error| error.is(ServerErrorKind::NoSuchBucketType)).map(|error| error.about(bucket_type))
    };
    if !EXISTING_TYPES.read().unwrap_or_else(PoisonError::into_inner).contains(bucket_type) {
        // Leaves the request at least half of the time until its deadline.
        let half_time =
            request.deadline().map(|deadline| deadline.saturating_duration_since(Instant::now().into_std()) / 2);
        let limit = half_time.map_or(LOOKUP_TIMEOUT, |half_time| half_time.min(LOOKUP_TIMEOUT));
        // A single connection has `max_owed`. The request would wait behind the lookup there, so a limit saves no time.
        let limit = if call.max_owed().is_some() { Duration::MAX } else { limit };
        if let Ok(Some(error)) = timeout(limit, look_up()).await {
            return Err(error);
        }
    }
    // Over a single connection, this lookup is queued behind the request, and cancelled by its response.
    let mut late_error = pin!(async {
        sleep(LOOKUP_TIMEOUT).await;
        if let Some(error) = look_up().await { error } else { pending().await }
    });
    let mut response = pin!(response);
    let response_or_error = poll_fn(|context| match response.as_mut().poll(context) {
        Poll::Ready(response) => Poll::Ready(response),
        Poll::Pending => late_error.as_mut().poll(context).map(Err),
    });
    match response_or_error.await {
        // A streamed query crashes the request's process in Riak if the type does not exist.
        Err(error) if error.is(ServerErrorKind::Crashed) => Err(look_up().await.unwrap_or(error)),
        response => response,
    }
}

/// Returns the bucket type of a query or fold. Returns `None` for other requests, such as listings, whose type Riak checks
/// itself.
fn type_of_query_or_fold<'b>(request: &Outgoing<'_>, fields: Fields<'b>) -> Option<&'b [u8]> {
    match Kind::of(request) {
        Kind::Query => fields.bytes(index::TYPE),
        Kind::Scan => fields.bytes(scan::TYPE),
        Kind::BucketFold | Kind::Deletion => fields.bytes(fold::TYPE),
        _ => None,
    }
}

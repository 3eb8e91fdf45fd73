//! Returns an error for queries and folds over a bucket type that is empty or does not exist.
//!
//! Riak never responds to some of these requests, and keeps an Erlang process for each request until the request's
//! timeout. Invariant: a bucket type is looked up before the program's first such request for this type, and again only
//! if a response takes long or is an error.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, select};
use riak_runtime::client::{Call, CallError, NotSent, Outgoing, unary};
use riak_runtime::{Blob, Coded, Owned, Request};
use tokio::time::{Instant, sleep, timeout};

use crate::ServerErrorKind;
use crate::bucket_type_cache::BucketTypeCache;
use crate::riak_kv::{
    RpbAaeFoldEraseKeysReq, RpbAaeFoldFetchClocksRangeReq, RpbAaeFoldFindKeysReq, RpbAaeFoldFindTombsReq,
    RpbAaeFoldMergeTreesRangeReq, RpbAaeFoldObjectStatsReq, RpbAaeFoldReapTombsReq, RpbAaeFoldRepairKeysReq,
    RpbAaeFoldReplKeysReq, RpbCSBucketReq, RpbGetReq, RpbGetResp, RpbIndexReq,
};

/// Bucket types that exist. They cannot be deleted.
static EXISTING_BUCKET_TYPES: BucketTypeCache = BucketTypeCache::new();

/// The timeout of the first lookup. After the same time without a response, a cached type is looked up again.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);

/// Waits for the response to a long request. Fails if the request's bucket type does not exist, or if a query or fold
/// has an empty bucket type.
pub(super) async fn fail_if_missing<T>(
    call: &impl Call,
    request: &Outgoing<'_>,
    response: impl Future<Output = Result<T, CallError>> + Send,
) -> Result<T, CallError> {
    let queried_type = type_of_query_or_fold(request);
    if queried_type.as_ref().is_some_and(|name| name.is_empty()) {
        let reason =
            "the bucket type is empty, which Riak does not accept: name a type, or leave it out for the default type";
        return Err(NotSent::Refused { reason }.into());
    }
    let bucket_type = queried_type.as_deref().or(request.bucket_type());
    let Some(bucket_type) = bucket_type.filter(|name| !matches!(*name, b"" | b"default")) else {
        return response.await;
    };
    // Returns the error if the type does not exist.
    let look_up = || async {
        // Riak responds to a get immediately, whether or not the key exists.
        let get = RpbGetReq { r#type: Some(bucket_type.into()), head: Some(true), ..RpbGetReq::new("b", "k") };
        let found: Result<RpbGetResp, CallError> = unary(call, get).await;
        if found.is_ok() {
            EXISTING_BUCKET_TYPES.insert(bucket_type);
        }
        // Riak's error does not name the type.
        found.err().filter(|error| error.is(ServerErrorKind::NoSuchBucketType)).map(|error| error.about(bucket_type))
    };
    if !EXISTING_BUCKET_TYPES.contains(bucket_type) {
        // Leaves the request at least half of the time until its deadline.
        let half_time =
            request.deadline().map(|deadline| deadline.saturating_duration_since(Instant::now().into_std()) / 2);
        let limit = half_time.map_or(LOOKUP_TIMEOUT, |half_time| half_time.min(LOOKUP_TIMEOUT));
        if let Ok(Some(error)) = timeout(limit, look_up()).await {
            return Err(error);
        }
    }
    // Over a single connection, this lookup is queued behind the request, and cancelled by its response.
    let late_lookup = pin!(async {
        sleep(LOOKUP_TIMEOUT).await;
        look_up().await
    });
    let response = match select(pin!(response), late_lookup).await {
        Either::Left((response, _)) => response,
        Either::Right((Some(error), _)) => return Err(error),
        Either::Right((None, response)) => response.await,
    };
    match response {
        // A streamed query crashes the request's process in Riak if the type does not exist.
        Err(error) if error.is(ServerErrorKind::Crashed) => Err(look_up().await.unwrap_or(error)),
        response => response,
    }
}

/// Returns the bucket type of a query or fold, even if its body is already encoded. Returns `None` for other requests,
/// such as listings, whose type Riak checks itself.
fn type_of_query_or_fold(request: &Outgoing<'_>) -> Option<Blob> {
    match request.operation().request {
        RpbIndexReq::CODE => type_of::<RpbIndexReq>(request),
        RpbCSBucketReq::CODE => type_of::<RpbCSBucketReq>(request),
        RpbAaeFoldMergeTreesRangeReq::CODE => type_of::<RpbAaeFoldMergeTreesRangeReq>(request),
        RpbAaeFoldFetchClocksRangeReq::CODE => type_of::<RpbAaeFoldFetchClocksRangeReq>(request),
        RpbAaeFoldFindKeysReq::CODE => type_of::<RpbAaeFoldFindKeysReq>(request),
        RpbAaeFoldObjectStatsReq::CODE => type_of::<RpbAaeFoldObjectStatsReq>(request),
        RpbAaeFoldReplKeysReq::CODE => type_of::<RpbAaeFoldReplKeysReq>(request),
        RpbAaeFoldFindTombsReq::CODE => type_of::<RpbAaeFoldFindTombsReq>(request),
        RpbAaeFoldRepairKeysReq::CODE => type_of::<RpbAaeFoldRepairKeysReq>(request),
        RpbAaeFoldReapTombsReq::CODE => type_of::<RpbAaeFoldReapTombsReq>(request),
        RpbAaeFoldEraseKeysReq::CODE => type_of::<RpbAaeFoldEraseKeysReq>(request),
        _ => None,
    }
}

/// Returns the bucket type of a request with the message code of `R`; `None` if it has none, or its body is malformed.
fn type_of<R: Request + Owned>(request: &Outgoing<'_>) -> Option<Blob> {
    // Reads the body, because a wrapper may send another body than that of the original message.
    R::decode_blob(&request.body().ok()?).ok()?.bucket_type().map(Blob::from)
}

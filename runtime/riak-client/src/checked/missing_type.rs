//! Returns an error for queries and folds over a bucket type that does not exist.
//!
//! Riak never responds to some of these requests, and keeps an Erlang process for each request until the request's
//! timeout. Invariant: a bucket type is looked up before the program's first such request for this type, and again only
//! if a response takes long or is an error.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, select};
use riak_runtime::client::{Call, CallError, Outgoing, unary};
use tokio::time::{Instant, sleep, timeout};

use crate::ServerErrorKind;
use crate::bucket_type_cache::BucketTypeCache;
use crate::riak_kv::{RpbGetReq, RpbGetResp};

/// Bucket types that exist. They cannot be deleted.
static EXISTING_BUCKET_TYPES: BucketTypeCache = BucketTypeCache::new();

/// The timeout of the first lookup. After the same time without a response, a cached type is looked up again.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);

/// Waits for the response to a long request. Fails if the request's bucket type does not exist.
pub(super) async fn fail_if_missing<T>(
    call: &impl Call,
    request: &Outgoing<'_>,
    response: impl Future<Output = Result<T, CallError>> + Send,
) -> Result<T, CallError> {
    let Some(bucket_type) = request.bucket_type().filter(|name| !matches!(*name, b"" | b"default")) else {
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
        found.err().filter(|error| error.is(ServerErrorKind::NoSuchBucketType))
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

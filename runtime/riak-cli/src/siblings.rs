//! Finds the keys whose objects have siblings, by reading each object, because Riak has no index of them.
//!
//! Invariant: a key whose object cannot be read is an error, and is never taken for a key without siblings.

use std::future::ready;

use futures_util::stream::{StreamExt, TryStreamExt};
use riak_client::riak_kv::RpbGetReq;
use riak_client::{CallError, Location, Riak};

use crate::failure::{Failure, error_text, with_subject};
use crate::keys::NameStream;
use crate::location::{BucketArgs, object_name};
use crate::object;
use crate::outage::repeat_read;

/// How many objects are read at a time. Few enough for a small node, because a node may read the whole object to return
/// its metadata.
const CONCURRENT_READS: usize = 16;

/// Returns those of the `keys` whose objects have several values, in the same order.
pub(crate) fn keys_with_siblings(riak: &Riak, bucket: BucketArgs, keys: NameStream) -> NameStream {
    let riak = riak.clone();
    let reads = keys.map_ok(move |key| {
        let (riak, location) = (riak.clone(), bucket.location_of(key));
        // Spawned as a task, so that the read makes progress while this thread is blocked by standard output.
        let task = tokio::spawn(async move {
            match repeat_read(&riak, || has_siblings(&riak, &location)).await {
                Ok(has_siblings) => Ok(has_siblings.then(|| location.key().clone())),
                Err(error) => Err(Failure::Failed(with_subject(&object_name(&location), error_text(&error)))),
            }
        });
        async { task.await.expect("a read does not panic") }
    });
    reads.try_buffered(CONCURRENT_READS).try_filter_map(|key| ready(Ok(key))).boxed()
}

/// Reports whether an object has several values. As in `get` and `put`, a tombstone is no value.
async fn has_siblings(riak: &Riak, location: &Location) -> Result<bool, CallError> {
    let found = riak.objects().fetch_or_fail(RpbGetReq { head: Some(true), ..location.get() }).await?;
    Ok(object::siblings(found).iter().filter(|sibling| !sibling.deleted).count() > 1)
}

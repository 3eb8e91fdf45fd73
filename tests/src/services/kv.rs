//! Objects, listings, indexes, and the counters of Riak 1.4.
//!
//! Invariant: a response that is not streamed is one frame without `done`; the last frame of a stream of index results
//! carries the continuation.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use riak_client::riak_kv::{
    RpbBucketKeyPreflistItem, RpbCSBucketReq, RpbCSBucketResp, RpbCounterGetReq, RpbCounterGetResp,
    RpbCounterUpdateReq, RpbCounterUpdateResp, RpbDelReq, RpbGetBucketKeyPreflistReq, RpbGetBucketKeyPreflistResp,
    RpbGetReq, RpbGetResp, RpbIndexReq, RpbIndexResp, RpbListBucketsReq, RpbListBucketsResp, RpbListKeysReq,
    RpbListKeysResp, RpbPutReq, RpbPutResp,
};
use riak_client::riak_services::{RiakKvIndexAnswer, RiakKvServer, RpbDelResp};
use riak_runtime::Blob;
use riak_runtime::server::{ErrorReply, Failure, Replies};

use super::ConnectionService;
use crate::parts::ScanResults;
use crate::refusal::Refusal;
use crate::store::{Deadline, PreflistEntry, list_buckets_timeout, list_keys_timeout};

/// Decides whether the streams of a connection get continuations.
///
/// In Riak, the process of a connection counts the results of a stream to recognize a full page. It does not reset the
/// count when a stream ends with an error. From then on, it recognizes no page as full, and sends no continuation.
#[derive(Debug, Default)]
pub(super) struct PageCount {
    /// Whether a stream has ended with an error after some of its results.
    has_failed: AtomicBool,
}

impl PageCount {
    /// Returns the continuation for the last frame of a stream.
    ///
    /// # Errors
    ///
    /// If the request's timeout expired before the scan was complete.
    fn end_stream<P>(&self, found: &ScanResults<P>) -> Result<Option<Blob>, ErrorReply> {
        if found.timed_out {
            self.has_failed.fetch_or(!found.parts.is_empty(), Ordering::Relaxed);
            return Err(stream_timeout());
        }
        Ok(found.continuation.clone().filter(|_| !self.has_failed.load(Ordering::Relaxed)))
    }
}

/// Returns the response to an index query for a bucket type that does not exist. Riak sends it only after the request's
/// timeout, and never if there is none.
async fn wait_for_timeout(timeout: Option<u32>) -> Refusal {
    match timeout {
        Some(millis) => tokio::time::sleep(Duration::from_millis(millis.into())).await,
        None => std::future::pending().await,
    }
    Refusal::Timeout
}

/// Returns the error with which a real node ends the stream of a query at its timeout: the error tuple of the scan.
fn stream_timeout() -> ErrorReply {
    ErrorReply::new("{error,timeout}")
}

/// Fails if the request's timeout expired before the scan was complete.
fn check_timeout(timed_out: bool) -> Result<(), Refusal> {
    if timed_out { Err(Refusal::Timeout) } else { Ok(()) }
}

impl RiakKvServer for ConnectionService {
    async fn get(&self, request: RpbGetReq) -> Result<RpbGetResp, Failure> {
        Ok(self.store.wait_for_replicas(Deadline::of_request(request.timeout), || self.store.get(&request)).await?)
    }

    async fn put(&self, mut request: RpbPutReq) -> Result<RpbPutResp, Failure> {
        let deadline = Deadline::of_request(request.timeout);
        if let Some(gap) = self.store.wait_for_replicas(deadline, || self.store.check_before_put(&request)).await? {
            tokio::time::sleep(gap).await;
            (request.if_none_match, request.if_not_modified) = (None, None);
        }
        Ok(self.store.wait_for_quorum(deadline, || self.store.begin_put(&request)).await?)
    }

    async fn delete(&self, request: RpbDelReq) -> Result<RpbDelResp, Failure> {
        self.store.wait_for_quorum(Deadline::of_request(request.timeout), || self.store.begin_delete(&request)).await?;
        Ok(RpbDelResp::default())
    }

    async fn list_buckets(&self, request: RpbListBucketsReq) -> Result<RpbListBucketsResp, Failure> {
        let deadline = Deadline::of_scan(Some(list_buckets_timeout(&request)));
        let found = self.store.wait_for_replicas(deadline, || self.store.list_buckets(&request)).await?;
        check_timeout(found.timed_out)?;
        Ok(RpbListBucketsResp { buckets: found.parts.concat(), ..RpbListBucketsResp::default() })
    }

    async fn list_buckets_stream(
        &self,
        request: RpbListBucketsReq,
        replies: &mut Replies<'_, RpbListBucketsResp>,
    ) -> Result<(), Failure> {
        let deadline = Deadline::of_scan(Some(list_buckets_timeout(&request)));
        let found = self.store.wait_for_replicas(deadline, || self.store.list_buckets(&request)).await?;
        for buckets in found.parts {
            replies.send(&RpbListBucketsResp { buckets, ..RpbListBucketsResp::default() }).await?;
        }
        Ok(check_timeout(found.timed_out)?)
    }

    async fn list_keys(
        &self,
        request: RpbListKeysReq,
        replies: &mut Replies<'_, RpbListKeysResp>,
    ) -> Result<(), Failure> {
        let deadline = Deadline::of_scan(Some(list_keys_timeout(&request)));
        let found = self.store.wait_for_replicas(deadline, || self.store.list_keys(&request)).await?;
        for keys in found.parts {
            replies.send(&RpbListKeysResp { keys, ..RpbListKeysResp::default() }).await?;
        }
        Ok(check_timeout(found.timed_out)?)
    }

    async fn index(&self, request: RpbIndexReq) -> Result<RiakKvIndexAnswer, Failure> {
        let deadline = Deadline::of_scan(request.timeout);
        let found = match self.store.wait_for_replicas(deadline, || self.store.index(&request)).await {
            Err(Refusal::NoType) => return Err(wait_for_timeout(request.timeout).await.into()),
            found => found?,
        };
        check_timeout(found.timed_out)?;
        let mut response = RpbIndexResp { continuation: found.continuation, ..RpbIndexResp::default() };
        for part in found.parts {
            response.keys.extend(part.keys);
            response.results.extend(part.results);
        }
        Ok(response.into())
    }

    async fn index_stream(&self, request: RpbIndexReq, replies: &mut Replies<'_, RpbIndexResp>) -> Result<(), Failure> {
        let deadline = Deadline::of_scan(request.timeout);
        let found = match self.store.wait_for_replicas(deadline, || self.store.index(&request)).await {
            Err(Refusal::NoType) => return Err(Refusal::no_clause("riak_kv_pb_index", "process", "no_type").into()),
            Err(Refusal::Timeout) => return Err(stream_timeout().into()),
            found => found?,
        };
        for part in &found.parts {
            replies.send(part).await?;
        }
        let continuation = self.state.index_pages.end_stream(&found)?;
        replies.send(&RpbIndexResp { continuation, done: Some(true), ..RpbIndexResp::default() }).await
    }

    async fn cs_bucket(
        &self,
        request: RpbCSBucketReq,
        replies: &mut Replies<'_, RpbCSBucketResp>,
    ) -> Result<(), Failure> {
        let deadline = Deadline::of_scan(request.timeout);
        let found = match self.store.wait_for_replicas(deadline, || self.store.cs_bucket(&request)).await {
            Err(Refusal::Timeout) => return Err(stream_timeout().into()),
            found => found?,
        };
        let continuation = self.state.scan_pages.end_stream(&found);
        for objects in found.parts {
            replies.send(&RpbCSBucketResp { objects, ..RpbCSBucketResp::default() }).await?;
        }
        let continuation = continuation?;
        replies.send(&RpbCSBucketResp { continuation, done: Some(true), ..RpbCSBucketResp::default() }).await
    }

    async fn update_counter(&self, request: RpbCounterUpdateReq) -> Result<RpbCounterUpdateResp, Failure> {
        Ok(self.store.wait_for_quorum(Deadline::of_request(None), || self.store.begin_counter_update(&request)).await?)
    }

    async fn get_counter(&self, request: RpbCounterGetReq) -> Result<RpbCounterGetResp, Failure> {
        Ok(self.store.wait_for_replicas(Deadline::of_request(None), || self.store.get_counter(&request)).await?)
    }

    async fn preflist(&self, request: RpbGetBucketKeyPreflistReq) -> Result<RpbGetBucketKeyPreflistResp, Failure> {
        let entries = self.store.preflist(&request)?;
        let item = |entry: &PreflistEntry| {
            let name = self.node_info.nodes.get(entry.node()).map_or_else(Blob::new, |node| node.name.clone());
            RpbBucketKeyPreflistItem::new(entry.partition.into(), name, entry.is_primary())
        };
        let preflist = entries.iter().map(item).collect();
        Ok(RpbGetBucketKeyPreflistResp { preflist, ..RpbGetBucketKeyPreflistResp::default() })
    }
}

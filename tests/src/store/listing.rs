//! Listing buckets and keys.
//!
//! Invariant: a listing shows what a scan of the keys finds, including tombstones that are not reaped yet.

use std::collections::BTreeSet;

use riak_client::riak_kv::{RpbListBucketsReq, RpbListKeysReq};
use riak_runtime::Blob;

use super::{Site, State};
use crate::bucket::{Bucket, type_or_default};
use crate::bucket_props;
use crate::parts::ScanResults;
use crate::refusal::Refusal;

/// The default timeout of a listing.
const DEFAULT_TIMEOUT_MS: u32 = 60_000;

/// The default timeout of a listing of buckets that is not streamed.
const DEFAULT_UNARY_TIMEOUT_MS: u32 = 480_000;

/// Returns the timeout of a listing of buckets in milliseconds.
pub(crate) fn list_buckets_timeout(request: &RpbListBucketsReq) -> u32 {
    request.timeout.unwrap_or(if request.stream == Some(true) { DEFAULT_TIMEOUT_MS } else { DEFAULT_UNARY_TIMEOUT_MS })
}

/// Returns the timeout of a listing of keys in milliseconds.
pub(crate) fn list_keys_timeout(request: &RpbListKeysReq) -> u32 {
    request.timeout.unwrap_or(DEFAULT_TIMEOUT_MS)
}

impl State {
    /// Lists the buckets of a type, split into the parts of a scan.
    ///
    /// # Errors
    ///
    /// If there is no such type.
    pub(super) fn list_buckets(&mut self, request: &RpbListBucketsReq) -> Result<ScanResults<Vec<Blob>>, Refusal> {
        let offset = self.next_scan();
        let bucket_type = type_or_default(request.r#type.as_ref());
        // A listing of buckets uses the n_val of their type: the partitions are the same for all buckets.
        let props = self.types.of_type(&bucket_type).ok_or_else(|| Refusal::NoTypeNamed(bucket_type.clone()))?;
        let n_val = bucket_props::n_val(props);
        let mut parts = vec![Vec::new(); self.ring.scan_parts(n_val) as usize];
        let mut seen = BTreeSet::new();
        for node in self.coverage(n_val)? {
            let buckets = &self.replicas.at(Site { node, owner: node }).buckets;
            for (bucket, objects) in buckets.iter().filter(|(bucket, _)| bucket.bucket_type == bucket_type) {
                // A bucket is reported by one of the partitions that have keys in it.
                if let Some(key) = objects.keys().next()
                    && seen.insert(bucket)
                {
                    let part = self.ring.scan_part(bucket, key, n_val, offset);
                    parts[part as usize].push(bucket.name.clone());
                }
            }
        }
        Ok(self.result_parts.split(parts, Some(list_buckets_timeout(request))))
    }

    /// Lists the keys of a bucket, split into the parts of a scan.
    ///
    /// # Errors
    ///
    /// If there is no such type.
    pub(super) fn list_keys(&mut self, request: &RpbListKeysReq) -> Result<ScanResults<Vec<Blob>>, Refusal> {
        let offset = self.next_scan();
        let bucket = Bucket::named(request.r#type.as_ref(), &request.bucket);
        let props = self.types.of_bucket(&bucket).ok_or_else(|| Refusal::NoTypeNamed(bucket.bucket_type.clone()))?;
        let n_val = bucket_props::n_val(&props);
        let mut parts = vec![Vec::new(); self.ring.scan_parts(n_val) as usize];
        for key in self.bucket_objects(&bucket, n_val)?.keys().rev() {
            let part = self.ring.scan_part(&bucket, key, n_val, offset);
            parts[part as usize].push(key.clone());
        }
        Ok(self.result_parts.split(parts, Some(list_keys_timeout(request))))
    }
}

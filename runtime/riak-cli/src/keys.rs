//! Finds the keys of a bucket: with an index, or with a scan of the cluster if no index can be queried.
//!
//! Invariant: a slow reader of the keys does not keep a query running on the nodes. An index is read in pages, and the
//! keys that a scan finds are first written to a temporary file, so that they take no memory.
//!
//! After an [`Outage`], a query goes on with the page that has failed. A scan starts over, because Riak cannot resume it.

use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Seek, Write};
use std::pin::Pin;

use futures_util::stream::{self, BoxStream, StreamExt, TryStreamExt};
use riak_client::index::{IndexEntry, IndexPages};
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbIndexReq, RpbListKeysReq};
use riak_client::{Blob, CallError, Riak, ServerErrorKind};

use crate::confirm::confirm;
use crate::failure::Failure;
use crate::location::BucketArgs;
use crate::outage::Outage;
use crate::progress::{Progress, Visibility};
use crate::text;

/// How many keys a page of an index has. Each page is a query of many partitions.
const PAGE_SIZE: u32 = 10_000;

/// A stream of keys, or of the names of buckets.
pub(crate) type NameStream = BoxStream<'static, Result<Blob, Failure>>;

/// Whether a scan of the cluster is allowed.
#[derive(Clone, Copy, clap::Args)]
pub(crate) struct ScanArg {
    /// Allow that Riak reads the keys of all buckets, where the storage backend has no indexes, or queries are forbidden
    #[arg(long)]
    scan: bool,
}

/// Returns the keys of all objects of a bucket. `visibility` applies to the progress line of a scan.
pub(crate) async fn all_keys(
    riak: &Riak,
    bucket: &BucketArgs,
    scan: ScanArg,
    visibility: Visibility,
) -> Result<NameStream, Failure> {
    let name = bucket.bucket.clone();
    let request = index_request(bucket, "$bucket", [name.clone(), name]);
    let mut keys = index_keys(riak, request).peekable();
    match Pin::new(&mut keys).peek().await {
        Some(Err(error)) if scan.replaces_query(error) => {
            scan.confirm(error)?;
            scanned_keys(riak, bucket, visibility).await
        }
        _ => Ok(keys.err_into().boxed()),
    }
}

/// Returns the keys that a query of an index finds.
pub(crate) fn index_keys(riak: &Riak, request: RpbIndexReq) -> BoxStream<'static, Result<Blob, CallError>> {
    let query = Query { riak: riak.clone(), pages: riak.index_pages(request.clone()), request };
    let pages = stream::try_unfold(query, |mut query| async {
        let page = query.next_page().await?;
        Ok::<_, CallError>(page.map(|entries| (stream::iter(entries).map(|entry| Ok(entry.key)), query)))
    });
    pages.try_flatten().boxed()
}

/// A query of an index, page by page.
struct Query {
    riak: Riak,
    request: RpbIndexReq,
    pages: IndexPages<'static>,
}

impl Query {
    /// Returns the next page; `None` after the last page.
    async fn next_page(&mut self) -> Result<Option<Vec<IndexEntry>>, CallError> {
        let mut outage = Outage::new(&self.riak);
        loop {
            match self.pages.next().await.transpose() {
                Err(error) => outage.wait_after(error).await?,
                page => return page,
            }
            let continuation = self.pages.continuation().cloned();
            self.pages = self.riak.index_pages(RpbIndexReq { continuation, ..self.request.clone() });
        }
    }
}

/// Returns the request for the keys with a term in this range, which includes its ends.
pub(crate) fn index_request(bucket: &BucketArgs, index: impl Into<Blob>, [first, last]: [Blob; 2]) -> RpbIndexReq {
    let request = |kind| RpbIndexReq {
        r#type: bucket.bucket_type.name.clone(),
        max_results: Some(PAGE_SIZE),
        ..RpbIndexReq::new(bucket.bucket.clone(), index, kind)
    };
    if first == last {
        return RpbIndexReq { key: Some(first), ..request(IndexQueryType::Eq) };
    }
    RpbIndexReq { range_min: Some(first), range_max: Some(last), ..request(IndexQueryType::Range) }
}

impl ScanArg {
    /// Reports whether a scan finds what the query of an index has not, because there are no indexes, or the node blocks
    /// queries. The user may also lack the permission for the query, and have the permission for the scan.
    pub(crate) fn replaces_query(self, error: &CallError) -> bool {
        error.is(ServerErrorKind::NoIndexes)
            || error.is(ServerErrorKind::Disabled)
            || self.scan && error.is(ServerErrorKind::PermissionDenied)
    }

    /// Asks the user whether Riak may read all keys, after the query of an index has failed with `error`.
    pub(crate) fn confirm(self, error: &CallError) -> Result<(), Failure> {
        if self.scan {
            return Ok(());
        }
        let cause = if error.is(ServerErrorKind::NoIndexes) {
            "the storage backend has no indexes, so Riak has to"
        } else if error.is(ServerErrorKind::PermissionDenied) {
            "the user lacks the permission riak_kv.index, so Riak may have to"
        } else {
            "the node's configuration, such as api_block_list, forbids queries of indexes, so Riak may have to"
        };
        confirm(&format!("{cause} read the keys of all buckets, which slows the whole cluster down"), "--scan")
    }
}

/// Returns the keys of a bucket that a scan of the cluster finds.
async fn scanned_keys(riak: &Riak, bucket: &BucketArgs, visibility: Visibility) -> Result<NameStream, Failure> {
    let mut outage = Outage::new(riak);
    let file = loop {
        match scan_to_file(riak, bucket, visibility).await {
            Ok(file) => break file,
            Err(ScanError::Call(error)) => outage.wait_after(error).await?,
            Err(ScanError::File(error)) => return Err(temp_file_error(error)),
        }
    };
    let key = |line: io::Result<String>| text::from_line(&line.map_err(temp_file_error)?).map_err(Failure::Failed);
    Ok(stream::iter(BufReader::new(file).lines().map(key)).boxed())
}

enum ScanError {
    Call(CallError),
    File(io::Error),
}

/// Scans the cluster, and returns a temporary file with the keys of a bucket, one key per line.
async fn scan_to_file(riak: &Riak, bucket: &BucketArgs, visibility: Visibility) -> Result<File, ScanError> {
    let mut file = BufWriter::new(tempfile::tempfile().map_err(ScanError::File)?);
    let request =
        RpbListKeysReq { r#type: bucket.bucket_type.name.clone(), ..RpbListKeysReq::new(bucket.bucket.clone()) };
    let mut progress = Progress::new("keys found", visibility);
    let mut chunks = riak.kv().list_keys(request).await.map_err(ScanError::Call)?;
    while let Some(chunk) = chunks.next().await {
        for key in chunk.map_err(ScanError::Call)?.keys {
            writeln!(file, "{}", text::to_line(&key)).map_err(ScanError::File)?;
            progress.count_done();
        }
    }
    progress.end();
    file.rewind().map_err(ScanError::File)?;
    file.into_inner().map_err(|error| ScanError::File(error.into_error()))
}

#[expect(clippy::needless_pass_by_value, reason = "the signature of `map_err`")]
fn temp_file_error(error: io::Error) -> Failure {
    Failure::Failed(format!("the temporary file with the keys: {error}; TMPDIR names a directory with more room"))
}

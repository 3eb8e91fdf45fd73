//! `riak-cli export`: writes all objects of a bucket as JSON lines.
//!
//! Invariant: the last line, [`ExportMark::End`], is written only after all objects, so that an import recognises a
//! file that was cut off.

use std::future::ready;
use std::io::{self, BufWriter, IsTerminal, Write};

use futures_util::StreamExt;
use riak_client::jobs::{Job, ResultOrder, run_jobs};
use riak_client::{CallError, Location, Riak};
use riak_dynamic::quote;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use crate::bucket_type::recorded_props;
use crate::cluster::{ClusterArgs, MAX_IN_FLIGHT, are_all_nodes_down};
use crate::data_type::DataTypeValue;
use crate::failure::{Failure, error_text, print_message, with_subject};
use crate::keys::{NameStream, ScanArg, all_keys};
use crate::location::{BucketArgs, object_name};
use crate::object::{self, ExportedObject};
use crate::outage::repeat_read;
use crate::output::json_line;
use crate::progress::{Progress, Visibility};
use crate::text::{self, Text};

/// Write all objects of a bucket as JSON lines, with siblings, indexes and metadata
#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  riak-cli export users > users.jsonl
  riak-cli export users | riak-cli --url riak://new-1.example.com import

Objects that are written meanwhile may be exported or not. An object that cannot be exported, such
as a HyperLogLog, is reported, and the exit code is then 4. After a node was frozen, has lost its
data, or has a damaged data file, an export can succeed and still lack objects: see
\"Repairing listings\" in operating.md.")]
pub(crate) struct ExportArgs {
    #[command(flatten)]
    bucket: BucketArgs,
    #[command(flatten)]
    scan: ScanArg,
    /// Succeed if the bucket has no objects; otherwise that is an error, because a name may be wrong
    #[arg(long)]
    allow_empty: bool,
    /// A file name, which is refused with the advice to redirect standard output.
    #[arg(hide = true)]
    file: Option<String>,
}

/// The first and the last line of an export.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
pub(crate) enum ExportMark {
    Export {
        bucket: Text,
        /// The bucket type, if it is not the default one.
        #[serde(rename = "type", default, skip_serializing_if = "Option::is_none")]
        bucket_type: Option<Text>,
        /// The [`recorded_props`] of the bucket type.
        #[serde(default, skip_serializing_if = "Map::is_empty")]
        props: Map<String, Json>,
    },
    End {
        objects: u64,
    },
}

pub(crate) async fn run(cluster: &ClusterArgs, args: ExportArgs) -> Result<(), Failure> {
    let bucket = args.bucket;
    if let Some(file) = args.file {
        let file = quote::argument(&file);
        return Err(Failure::Usage(format!("objects are written to standard output: write `>` before {file}")));
    }
    let (riak, start) = cluster.connect_for_copy().await?;
    let mut out = BufWriter::with_capacity(64 * 1024, io::stdout().lock());
    let props = match &bucket.bucket_type.name {
        Some(name) => recorded_props(&riak, name).await?,
        None => Map::new(),
    };
    // A terminal merges standard output and standard error, so with `ssh -t … > FILE`, the progress line and the summary
    // would be saved among the objects.
    let are_outputs_merged = io::stdout().is_terminal() && io::stderr().is_terminal();
    let visibility = if are_outputs_merged { Visibility::Hidden } else { Visibility::Shown };
    let keys = all_keys(&riak, &bucket, args.scan, visibility).await?;
    let bucket_type = bucket.bucket_type.name.clone().map(Text);
    out.write_all(&json_line(&ExportMark::Export { bucket: Text(bucket.bucket.clone()), bucket_type, props }))?;
    let mut progress = Progress::new("objects exported", visibility);
    write_objects(&riak, &bucket, keys, &mut out, &mut progress).await?;
    start.check_unchanged(&riak).await?;
    let (objects, failed) = progress.end();
    out.flush()?;
    if failed > 0 {
        return Err(Failure::Partial(format!("objects exported: {objects}, failed: {failed}")));
    }
    if objects == 0 && !args.allow_empty {
        let bucket_type = bucket.bucket_type.name.as_deref().map_or("default".into(), text::to_line);
        return Err(Failure::NotFound(format!(
            "the bucket {} has no objects in the bucket type {}: check its name and -t, or add --allow-empty",
            quote::excerpt(&text::to_line(&bucket.bucket)),
            quote::excerpt(&bucket_type)
        )));
    }
    out.write_all(&json_line(&ExportMark::End { objects }))?;
    out.flush()?;
    if !are_outputs_merged {
        print_message(&format!("objects exported: {objects}"));
    }
    Ok(())
}

/// Writes the line of each key's object, in the order of the keys.
async fn write_objects(
    riak: &Riak,
    bucket: &BucketArgs,
    keys: NameStream,
    out: &mut impl Write,
    progress: &mut Progress,
) -> Result<(), Failure> {
    let mut listing_failure = None;
    let keys = keys.scan((), |(), key| ready(key.map_err(|failure| listing_failure = Some(failure)).ok()));
    let reads = keys.map(|key| ObjectRead { riak: riak.clone(), location: bucket.location_of(key) });
    let mut lines = run_jobs(riak.carrier(), reads, MAX_IN_FLIGHT, ResultOrder::OfJobs).boxed();
    // Only one outage is waited for in vain, because an error that lasts can affect any number of objects.
    let mut has_given_up = false;
    while let Some((_, read, line)) = lines.next().await {
        let line = match line {
            Err(error) if error.is_transient() && !has_given_up => {
                repeat_read(riak, || read.run()).await.inspect_err(|error| has_given_up = error.is_transient())
            }
            line => line,
        };
        match line {
            Ok(ObjectLine::Json(line)) => {
                out.write_all(&line)?;
                progress.count_done();
            }
            Ok(ObjectLine::Deleted) => {}
            Ok(ObjectLine::NotImportable(reason)) => {
                progress.report_failure(&format!("{}: {reason}", object_name(&read.location)))?;
            }
            Err(error) if are_all_nodes_down(riak, &error).await => {
                let (objects, _) = progress.end();
                let text = format!("objects exported: {objects}; then no node responded, so export again: {error}");
                return Err(Failure::Failed(text));
            }
            Err(error) => progress.report_failure(&with_subject(&object_name(&read.location), error_text(&error)))?,
        }
    }
    drop(lines);
    listing_failure.map_or(Ok(()), Err)
}

/// The line of a listed key, or why it has none.
enum ObjectLine {
    Json(Vec<u8>),
    /// The object was deleted. Its key is listed until its tombstone is reaped.
    Deleted,
    /// No import could restore the object, for this reason.
    NotImportable(&'static str),
}

impl ObjectLine {
    fn of(object: Option<ExportedObject>) -> Self {
        match object {
            None => Self::Deleted,
            Some(object) if object.is_mixed() => Self::NotImportable(object::MIXED),
            Some(object) if matches!(object.data, Some(DataTypeValue::Hll(_))) => {
                Self::NotImportable("a HyperLogLog cannot be exported, because Riak does not store its elements")
            }
            Some(object) => Self::Json(json_line(&object)),
        }
    }
}

struct ObjectRead {
    riak: Riak,
    location: Location,
}

impl Job for ObjectRead {
    type Output = ObjectLine;

    const IS_READ: bool = true;

    async fn run(&self) -> Result<Self::Output, CallError> {
        let (riak, location) = (self.riak.clone(), self.location.clone());
        // Spawned as a task, so that the read makes progress while this thread is blocked by standard output.
        let task = tokio::spawn(async move { object::read(&riak, &location).await.map(ObjectLine::of) });
        task.await.expect("a read does not panic")
    }

    fn request_len(&self) -> usize {
        self.location.key().len()
    }

    fn response_len(line: &Self::Output) -> usize {
        match line {
            ObjectLine::Json(line) => line.len(),
            ObjectLine::Deleted | ObjectLine::NotImportable(_) => 0,
        }
    }
}

//! `riak-cli import`: stores exported objects.
//!
//! Invariant: a bucket type is known to exist before any object is written to it, and to be meant for plain values
//! before such a value is moved into it. A key is never written by two calls at the same time, which would create
//! siblings.

use std::collections::{HashMap, HashSet};
use std::io::{self, IsTerminal};
use std::time::Duration;

use riak_client::riak::RpbBucketProps;
use riak_client::riak_kv::RpbGetReq;
use riak_client::{Blob, Location, Riak, ServerErrorKind};
use riak_dynamic::quote::{self, excerpt};
use serde_json::{Map, Value as Json};
use tokio::sync::mpsc::Receiver;
use tokio::time::sleep;

use crate::bucket_type::{how_to_create, is_for_data_types};
use crate::cluster::{ClusterArgs, are_all_nodes_down};
use crate::ctrl_c;
use crate::data_type::DataTypeValue;
use crate::export::ExportMark;
use crate::failure::{Failure, error_text, how_to_pipe, print_message, with_subject};
use crate::input;
use crate::location::object_name;
use crate::membership::CopyStart;
use crate::object::ExportedObject;
use crate::outage::repeat_read;
use crate::progress::{Progress, Visibility};
use crate::store::{ImportOutcome, Overwrite, StoreError};
use crate::target::Target;
use crate::text::{self, shell_word};
use crate::write_queue::{WriteQueue, WriteResult};

/// How long an import that ends early waits for its writes in flight.
const MAX_STOP_DELAY: Duration = Duration::from_secs(5);

const UNKNOWN_INCREMENT: &str = "the increment may have been applied, and was not repeated: when all nodes are up, run \
                                 the same command again";

/// Worded as information, not as advice, because a resumed import prints this notice, too, and needs no `--replace`.
const EXISTING_OBJECTS_NOTICE: &str =
    "existing objects are not overwritten; --replace overwrites them, and with them all changes since the export";

/// Store exported objects, which are read from standard input; existing objects are not changed
#[derive(clap::Args)]
#[command(
    override_usage = "riak-cli import [OPTIONS] < FILE",
    after_help = "\
Examples:
  riak-cli import < users.jsonl
  riak-cli import --bucket users-restored < users.jsonl
  zcat users.jsonl.gz | riak-cli import
  riak-cli get users ada --json | riak-cli --url riak://127.0.0.1 import

To continue an import that was interrupted, run the same command again."
)]
pub(crate) struct ImportArgs {
    #[command(flatten)]
    overwrite: Overwrite,
    #[command(flatten)]
    target: Target,
    /// A file name, which is refused with the advice to redirect standard input.
    #[arg(hide = true)]
    file: Option<String>,
}

pub(crate) async fn run(cluster: &ClusterArgs, args: ImportArgs) -> Result<(), Failure> {
    if args.file.is_some() || io::stdin().is_terminal() {
        let advice = match args.file {
            Some(file) => format!("write `<` before {}", quote::argument(&file)),
            None => "add `< FILE` to the command".to_owned(),
        };
        return Err(Failure::Usage(format!("objects are read from standard input: {advice}")));
    }
    let (riak, start) = cluster.connect_for_copy().await?;
    let mut import = Import {
        cluster,
        writes: WriteQueue::new(&riak, args.overwrite),
        riak,
        start,
        target: args.target,
        replace: args.overwrite.replace,
        existing_types: HashSet::new(),
        plain_types: HashSet::new(),
        type_props: HashMap::new(),
        unchanged_count: 0,
        erased_count: 0,
        is_incomplete: false,
        progress: Progress::new("objects read", Visibility::Hidden),
    };
    tokio::select! {
        biased;
        () = ctrl_c::wait() => Err(import.finish_interrupted().await),
        result = import.run(input::values()) => result,
    }
}

/// What a line of the input is meant to be, even if it is invalid.
#[derive(Clone, Copy, PartialEq)]
enum LineKind {
    /// An [`ExportMark::Export`].
    First,
    Object,
    /// An [`ExportMark::End`].
    Last,
    /// A JSON array, such as all lines of an export after `jq -s`.
    Array,
}

impl LineKind {
    /// Decides by the first word, so that damaged quotes and braces make no difference.
    fn of(value: &[u8]) -> Self {
        if value.trim_ascii_start().starts_with(b"[") {
            return Self::Array;
        }
        let mut words = value.split(|byte| !byte.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
        match words.next() {
            Some(word) if word.eq_ignore_ascii_case(b"export") => Self::First,
            Some(word) if word.eq_ignore_ascii_case(b"end") => Self::Last,
            _ => Self::Object,
        }
    }
}

/// Parses the first or the last line of an export.
fn parse_mark(value: &[u8]) -> serde_json::Result<ExportMark> {
    // The parser of an enum says only "expected value" for a trailing comma.
    serde_json::from_slice::<Json>(value)?;
    serde_json::from_slice(value)
}

/// Says what is wrong with the JSON `value` that begins in this line.
fn describe_invalid_line(line: usize, value: &[u8], kind: LineKind, error: &serde_json::Error) -> String {
    if let Some(fault) = input::encoding_fault(value) {
        return format!("line {line}: {fault}");
    }
    let column = if error.line() == 1 { format!(", column {}", error.column()) } else { String::new() };
    let fault = match kind {
        LineKind::Array => {
            return format!("line {line}: this is a JSON array, not an object: {}", how_to_pipe("jq -c '.[]'"));
        }
        LineKind::First => format!("the first line of the export is damaged: {}", text::parser_message(error)),
        LineKind::Object => text::json_error(error),
        LineKind::Last => format!(
            "the last line of the export is damaged, so the import cannot tell whether the export is complete: {}",
            text::parser_message(error)
        ),
    };
    format!("line {line}{column}: {}", excerpt(&fault))
}

struct Import<'s> {
    cluster: &'s ClusterArgs,
    riak: Riak,
    start: CopyStart,
    target: Target,
    replace: bool,
    writes: WriteQueue,
    /// The bucket types that are known to exist.
    existing_types: HashSet<Blob>,
    /// The bucket types that are known to be for plain values, not for data types.
    plain_types: HashSet<Blob>,
    /// For each bucket type that is written, the properties of the exported type.
    type_props: HashMap<Blob, Map<String, Json>>,
    /// The number of objects that existed, and were not changed.
    unchanged_count: u64,
    /// The number of objects that were skipped, because they are erased.
    erased_count: u64,
    /// Whether objects are missing from the input.
    is_incomplete: bool,
    progress: Progress,
}

/// What the input has. The order of the lines does not matter for these counts, so that a sorted export is complete.
#[derive(Default)]
struct InputCounts {
    objects: u64,
    exports: u64,
    /// The exports that have their last line.
    ended_exports: u64,
    /// The number of objects that these last lines say.
    exported_objects: u64,
}

impl InputCounts {
    /// Counts a line that was reported as invalid, so that it is not also reported as missing.
    fn add_invalid(&mut self, kind: LineKind) {
        match kind {
            LineKind::First => self.exports += 1,
            LineKind::Object | LineKind::Array => self.objects += 1,
            LineKind::Last => self.ended_exports += 1,
        }
    }

    /// Describes what is missing from the input, if anything.
    fn fault(&self) -> Option<String> {
        let Self { objects, exports, ended_exports, exported_objects } = self;
        if ended_exports < exports {
            // The input may be a backup, whose good values a new export would replace with damaged ones.
            let text = "an export was cut off, or has failed: export it again only if the \
                        exported bucket is undamaged; write to a pipe or a new file, never over the input file";
            return Some(text.to_owned());
        }
        (objects < exported_objects).then(|| format!("the input has {objects} of {exported_objects} exported objects"))
    }
}

impl Import<'_> {
    async fn run(&mut self, values: Receiver<io::Result<Vec<u8>>>) -> Result<(), Failure> {
        let result = self.read(values).await;
        // Waits for the writes in flight, and counts them, even if reading has failed.
        while self.finish_write().await? {}
        result?;
        self.start.check_unchanged(&self.riak).await?;
        let (summary, is_complete) = self.end();
        if !is_complete {
            return Err(Failure::Partial(summary));
        }
        print_message(&summary);
        Ok(())
    }

    async fn read(&mut self, mut values: Receiver<io::Result<Vec<u8>>>) -> Result<(), Failure> {
        let mut counts = InputCounts::default();
        let mut is_empty = true;
        let mut next_line = 1;
        let mut follows_invalid_line = false;
        while let Some(value) = values.recv().await {
            let value = value.map_err(|error| Failure::Failed(format!("standard input: {error}")))?;
            let line = next_line;
            next_line += value.split_inclusive(|byte| *byte == b'\n').count();
            if value.trim_ascii().is_empty() {
                continue;
            }
            if is_empty && value.starts_with(b"\x1f\x8b") {
                return Err(Failure::Usage(format!("this is a gzip file: {}", how_to_pipe("zcat"))));
            }
            if is_empty {
                // In `export | import`, a progress line before the first input would erase the prompt of `export`.
                self.progress.show();
            }
            is_empty = false;
            // The rest of an invalid value, whose first line was reported.
            if follows_invalid_line && !value.trim_ascii_start().starts_with(b"{") {
                continue;
            }
            follows_invalid_line = false;
            let object_error = match serde_json::from_slice(&value) {
                Ok(object) => {
                    counts.objects += 1;
                    self.start_write(object, value.len()).await?;
                    continue;
                }
                Err(error) => error,
            };
            let kind = LineKind::of(&value);
            let error = match parse_mark(&value) {
                Ok(ExportMark::Export { bucket_type, props, .. }) => {
                    counts.exports += 1;
                    let target_type = self.target.bucket_type(bucket_type.as_ref().map(|name| &name.0));
                    self.type_props.extend(target_type.map(|name| (name.clone(), props)));
                    continue;
                }
                Ok(ExportMark::End { objects }) => {
                    counts.ended_exports += 1;
                    counts.exported_objects = counts.exported_objects.saturating_add(objects);
                    continue;
                }
                Err(_) if kind == LineKind::Object => object_error,
                Err(mark_error) => mark_error,
            };
            if error.is_eof() && !value.ends_with(b"\n") {
                self.is_incomplete = true;
                self.progress.print_above(&format!("riak-cli: line {line} is cut off"));
                continue;
            }
            follows_invalid_line = true;
            counts.add_invalid(kind);
            self.progress.report_failure(&describe_invalid_line(line, &value, kind, &error))?;
        }
        if is_empty {
            return Err(Failure::Partial("the input is empty: did the export fail?".to_owned()));
        }
        if let Some(fault) = counts.fault() {
            self.is_incomplete = true;
            self.progress.print_above(&format!("riak-cli: {fault}"));
        }
        Ok(())
    }

    /// Adds the write of an object whose JSON has `len` bytes.
    async fn start_write(&mut self, mut object: ExportedObject, len: usize) -> Result<(), Failure> {
        let location = self.target.assign(&object.location())?;
        object.move_to(&location);
        if let Some(bucket_type) = location.bucket_type().filter(|name| !self.existing_types.contains(*name)) {
            self.check_type(bucket_type, &object).await?;
            self.existing_types.insert(bucket_type.clone());
        }
        if let Some(bucket_type) = location.bucket_type().filter(|name| self.needs_plain_type_check(name, &object)) {
            self.check_plain_type(bucket_type, &location).await?;
            self.plain_types.insert(bucket_type.clone());
        }
        while !self.writes.has_room_for(&location) {
            self.finish_write().await?;
        }
        self.writes.push(object, len);
        Ok(())
    }

    /// Waits for a write in flight; `false` if there is none.
    async fn finish_write(&mut self) -> Result<bool, Failure> {
        let Some((location, stored)) = self.writes.next_result().await else { return Ok(false) };
        match stored {
            Err(StoreError::Call(error)) if are_all_nodes_down(&self.riak, &error).await => {
                // The other writes fail for the same reason.
                self.stop_writes(|stored| !matches!(stored, Err(StoreError::Call(_)))).await;
                let (summary, _) = self.end();
                let text = format!("{summary}; then no node responded, and the same command continues: {error}");
                return Err(Failure::Failed(text));
            }
            stored => self.count(&location, stored)?,
        }
        Ok(true)
    }

    /// Counts an object whose write has ended, and reports why it has failed.
    fn count(&mut self, location: &Location, stored: WriteResult) -> Result<(), Failure> {
        match stored {
            Ok(outcome) => {
                self.unchanged_count += u64::from(outcome == ImportOutcome::Unchanged);
                if outcome == ImportOutcome::Erased {
                    self.erased_count += 1;
                    self.progress.print_above(&format!("{}: skipped, because it is erased", object_name(location)));
                }
                self.progress.count_done();
                Ok(())
            }
            // The import ends with a message about all of these objects.
            Err(StoreError::Interrupted) => Ok(()),
            Err(error) => self.progress.report_failure(&self.describe(location, error)),
        }
    }

    /// Ends the import after the user has pressed Ctrl-C.
    async fn finish_interrupted(mut self) -> Failure {
        if !self.writes.is_empty() {
            self.progress.print_above("riak-cli: waiting for the writes in flight");
        }
        self.stop_writes(|_| true).await;
        let (objects, _) = self.progress.end();
        Failure::Interrupted(format!("interrupted after {objects} objects; the same command continues"))
    }

    /// Begins no more writes, waits for those in flight, and counts the results that `is_counted` selects. If the user
    /// presses Ctrl-C, or if a node does not respond, the writes may still be applied.
    async fn stop_writes(&mut self, is_counted: fn(&WriteResult) -> bool) {
        self.writes.interrupt();
        let finish_writes = async {
            while let Some((location, stored)) = self.writes.next_result().await {
                if is_counted(&stored) && self.count(&location, stored).is_err() {
                    break;
                }
            }
        };
        tokio::select! {
            () = finish_writes => {}
            () = sleep(MAX_STOP_DELAY) => {}
            () = ctrl_c::wait() => {}
        }
        for location in self.writes.abandon() {
            self.progress.print_above(&format!("riak-cli: {}: {UNKNOWN_INCREMENT}", object_name(&location)));
        }
    }

    fn describe(&self, location: &Location, error: StoreError) -> String {
        let name = object_name(location);
        match error {
            StoreError::Call(error) => with_subject(&name, error_text(&error)),
            StoreError::IncrementUnconfirmed(error) => {
                format!("{name}: {UNKNOWN_INCREMENT}: {}", error_text(&error))
            }
            StoreError::Interrupted => format!("{name}: the import was interrupted"),
            StoreError::Invalid(text) => format!("{name}: {}", excerpt(&text)),
            StoreError::OnlyOldestSiblings => format!(
                "{name}: the object has only the oldest of the exported siblings, because an application has removed \
                 the others, or an import was interrupted: to restore all siblings, import its line with --replace"
            ),
            StoreError::Mixed => format!(
                "{name}: the object has a plain value where a data type is, or is to be, and --replace cannot remove it: \
                 `riak-cli get --json` shows the object; to restore it, delete it, and import its line"
            ),
            StoreError::Siblings(props) => {
                let advice = self.how_to_keep_siblings(location, &props);
                format!("{name}: the object has siblings, and this bucket keeps none: {advice}")
            }
        }
    }

    /// Says what to do about a bucket whose `props` keep no siblings.
    fn how_to_keep_siblings(&self, location: &Location, props: &RpbBucketProps) -> String {
        for (name, value) in [("write_once", props.write_once), ("consistent", props.consistent)] {
            if value == Some(true) {
                return format!("{name}=true cannot be changed, so select another bucket type with -t");
            }
        }
        let argument = |name: &Blob| excerpt(&shell_word(&text::to_line(name))).into_owned();
        let type_option = location.bucket_type().map_or_default(|name| format!(" -t {}", argument(name)));
        let allow_mult = if props.allow_mult == Some(true) { "" } else { " allow_mult=true" };
        let last_write_wins = if props.last_write_wins == Some(true) { " last_write_wins=false" } else { "" };
        format!(
            "`{} props{type_option} {}{allow_mult}{last_write_wins}` changes that",
            self.cluster.command_prefix(),
            argument(location.bucket())
        )
    }

    /// Checks that a bucket type exists, and otherwise says how to create it.
    async fn check_type(&self, name: &Blob, object: &ExportedObject) -> Result<(), Failure> {
        // A read needs no permission that the import does not need as well. Reading the type's properties does.
        let get = RpbGetReq { head: Some(true), ..object.location().get() };
        let kv = self.riak.kv();
        match repeat_read(&self.riak, || kv.get(&get)).await {
            Err(error) if error.is(ServerErrorKind::NoSuchBucketType) => {
                let datatype = object.data.as_ref().map(DataTypeValue::type_name);
                let props = self.type_props.get(name).cloned().unwrap_or_default();
                let advice = how_to_create(name, &props, datatype);
                Err(Failure::Failed(format!(
                    "the cluster has no bucket type {}. {advice}",
                    excerpt(&text::to_line(name))
                )))
            }
            response => Ok(response.map(drop)?),
        }
    }

    /// Reports whether [`Self::check_plain_type`] has to pass before an object is written to this bucket type.
    fn needs_plain_type_check(&self, name: &Blob, object: &ExportedObject) -> bool {
        // Riak lets applications store plain values in a type for data types. If the exported type was such a type, its
        // plain values are copied like its other objects.
        let was_for_data_types = || self.type_props.get(name).is_some_and(|props| props.contains_key("datatype"));
        object.data.is_none() && !object.values.is_empty() && !self.plain_types.contains(name) && !was_for_data_types()
    }

    /// Checks that the bucket type `name` is not for data types, because Riak would replace a data type at `location`
    /// by a plain value without an error.
    async fn check_plain_type(&self, name: &Blob, location: &Location) -> Result<(), Failure> {
        if repeat_read(&self.riak, || is_for_data_types(&self.riak, location)).await? {
            return Err(Failure::Failed(format!(
                "the import ends before {}, because it is a plain value, and the bucket type {} is for data types: \
                 select another type with -t, or, if the export is of such a type, put its first line first",
                object_name(location),
                excerpt(&text::to_line(name))
            )));
        }
        Ok(())
    }

    /// Removes the progress line, and says why objects were left as they are. Returns a summary, and whether all
    /// objects of the exports were imported.
    fn end(&self) -> (String, bool) {
        let (imported, failed) = self.progress.end();
        if self.unchanged_count > 0 && !self.replace {
            print_message(EXISTING_OBJECTS_NOTICE);
        }
        let mut summary = format!("objects written: {}", imported - self.unchanged_count - self.erased_count);
        let others =
            [("left as they are", self.unchanged_count), ("skipped as erased", self.erased_count), ("failed", failed)];
        for (description, count) in others {
            if count > 0 {
                summary = format!("{summary}, {description}: {count}");
            }
        }
        if self.is_incomplete {
            summary += "; the input is not complete";
        }
        (summary, failed == 0 && !self.is_incomplete)
    }
}

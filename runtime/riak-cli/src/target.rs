//! [`Target`]: the bucket into which an import writes each object.
//!
//! Invariant: two buckets of the input never have the same target, because objects with the same key would overwrite or
//! hide each other.

use std::collections::HashMap;

use riak_client::{Blob, Location};
use riak_dynamic::quote::excerpt;
use serde_json::json;

use crate::failure::{Failure, how_to_pipe};
use crate::location::{location, object_name};
use crate::text::{self, Text, shell_word};

#[derive(clap::Args)]
pub(crate) struct Target {
    /// Store the objects in this bucket, instead of the exported one
    #[arg(long, value_parser = text::parse_argument)]
    bucket: Option<Blob>,
    /// Store the objects in this bucket type, instead of the exported one
    #[arg(short = 't', long = "type", value_name = "TYPE", value_parser = text::parse_argument)]
    bucket_type: Option<Blob>,
    /// For the bucket type and name of each target bucket, the exported location of the first object that it got.
    #[arg(skip)]
    first_sources: HashMap<[Blob; 2], Location>,
}

impl Target {
    /// Returns the bucket type in which objects of an exported type are stored.
    pub(crate) fn bucket_type<'a>(&'a self, exported: Option<&'a Blob>) -> Option<&'a Blob> {
        self.bucket_type.as_ref().or(exported)
    }

    /// Returns where an exported object is stored, and records its bucket. Fails if another bucket has this target.
    pub(crate) fn assign(&mut self, source: &Location) -> Result<Location, Failure> {
        let bucket = self.bucket.as_ref().unwrap_or(source.bucket());
        let target = location(self.bucket_type(source.bucket_type()), bucket, source.key().clone());
        let first_source = self.first_sources.entry(type_and_bucket(&target)).or_insert_with(|| source.clone());
        if type_and_bucket(first_source) != type_and_bucket(source) {
            return Err(Failure::Usage(format!(
                "the import ends before {}, because it would be stored in the same bucket as {}: to import one bucket at \
                 a time, {}, and with another name for --bucket",
                object_name(source),
                object_name(first_source),
                how_to_pipe(&format!("grep -F {}", excerpt(&shell_word(&start_of_object_lines(source)))))
            )));
        }
        Ok(target)
    }
}

/// Returns the text with which an export begins the line of each object in the bucket of `location`.
///
/// The text ends with `"key"`, so that it does not select the first line of the export, which names the bucket as well.
/// With this line and without the last one, the selected lines would count as an export that was cut off.
fn start_of_object_lines(location: &Location) -> String {
    let bucket_type = location.bucket_type().map(|name| format!("\"type\":{},", json!(Text(name.clone()))));
    format!("{{{}\"bucket\":{},\"key\"", bucket_type.unwrap_or_default(), json!(Text(location.bucket().clone())))
}

fn type_and_bucket(location: &Location) -> [Blob; 2] {
    [location.bucket_type().cloned().unwrap_or_else(|| "default".into()), location.bucket().clone()]
}

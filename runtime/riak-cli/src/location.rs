//! The arguments that name a bucket or an object.

use riak_client::{Blob, Location};
use riak_dynamic::quote::excerpt;

use crate::text;

/// Returns the location of an object. `None` is the default bucket type.
pub(crate) fn location(bucket_type: Option<&Blob>, bucket: &Blob, key: Blob) -> Location {
    let location = Location::new(bucket.clone(), key);
    match bucket_type {
        Some(bucket_type) => location.of_type(bucket_type.clone()),
        None => location,
    }
}

/// Returns a location for a message: `default/users/ada`. A name that is not printable is in the form that `ls` prints.
pub(crate) fn object_name(location: &Location) -> String {
    let bucket_type = location.bucket_type().map_or(&b"default"[..], |name| name);
    excerpt(&[bucket_type, location.bucket(), location.key()].map(text::printable).join("/")).into_owned()
}

#[derive(Clone, clap::Args)]
pub(crate) struct TypeArg {
    /// The bucket type
    #[arg(short = 't', long = "type", value_name = "TYPE", value_parser = text::parse_argument)]
    pub(crate) name: Option<Blob>,
}

#[derive(Clone, clap::Args)]
pub(crate) struct BucketArgs {
    /// The bucket
    #[arg(value_parser = text::parse_argument)]
    pub(crate) bucket: Blob,
    #[command(flatten)]
    pub(crate) bucket_type: TypeArg,
}

impl BucketArgs {
    /// Returns the location of an object in the bucket.
    pub(crate) fn location_of(&self, key: Blob) -> Location {
        location(self.bucket_type.name.as_ref(), &self.bucket, key)
    }
}

#[derive(clap::Args)]
pub(crate) struct ObjectArgs {
    #[command(flatten)]
    pub(crate) bucket: BucketArgs,
    /// The key
    #[arg(value_parser = text::parse_argument, allow_negative_numbers = true)]
    key: Blob,
}

impl ObjectArgs {
    pub(crate) fn location(&self) -> Location {
        self.bucket.location_of(self.key.clone())
    }
}

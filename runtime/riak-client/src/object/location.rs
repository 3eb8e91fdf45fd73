//! [`Location`]: the address of an object.
//!
//! Invariant: names are bytes, and are passed on unchanged.

use std::fmt;

use riak_runtime::Blob;

use crate::riak_kv::{RpbDelReq, RpbGetReq, RpbPutReq};

/// The name of the default bucket type.
pub(super) const DEFAULT_TYPE: &[u8] = b"default";

/// The address of an object: bucket type, bucket and key. Each is bytes and need not be text.
///
/// ```
/// use riak_client::Location;
///
/// let carts = Location::new("carts", [0xff, 0, 1]).of_type("maps");
/// assert_eq!(carts.bucket_type().unwrap(), "maps");
/// assert_eq!(Location::new("users", "alice").to_string(), "default/users/alice");
/// ```
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Location {
    bucket_type: Option<Blob>,
    bucket: Blob,
    key: Blob,
}

impl Location {
    /// Creates a location in a bucket of the default bucket type.
    pub fn new(bucket: impl Into<Blob>, key: impl Into<Blob>) -> Self {
        Self { bucket_type: None, bucket: bucket.into(), key: key.into() }
    }

    /// Sets the bucket type.
    #[must_use]
    pub fn of_type(mut self, bucket_type: impl Into<Blob>) -> Self {
        self.bucket_type = Some(bucket_type.into());
        self
    }

    /// Creates a location in a bucket of this type; `None` is the default bucket type.
    pub(crate) fn within(bucket_type: Option<&Blob>, bucket: &Blob, key: Blob) -> Self {
        Self { bucket_type: bucket_type.cloned(), bucket: bucket.clone(), key }
    }

    /// Returns the bucket type; `None` is the default bucket type.
    #[must_use]
    pub fn bucket_type(&self) -> Option<&Blob> {
        self.bucket_type.as_ref()
    }

    /// Returns the name of the bucket type, also for the default bucket type.
    pub(super) fn type_name(&self) -> &[u8] {
        self.bucket_type.as_deref().unwrap_or(DEFAULT_TYPE)
    }

    /// Returns the bucket.
    #[must_use]
    pub fn bucket(&self) -> &Blob {
        &self.bucket
    }

    /// Returns the key.
    #[must_use]
    pub fn key(&self) -> &Blob {
        &self.key
    }

    /// Returns a request that fetches the object.
    ///
    /// Options can be added, for [`Objects::fetch_as`](crate::object::Objects::fetch_as) or [`Riak::kv`](crate::Riak::kv).
    #[must_use]
    pub fn get(&self) -> RpbGetReq {
        RpbGetReq { r#type: self.bucket_type.clone(), ..RpbGetReq::new(self.bucket.clone(), self.key.clone()) }
    }

    /// Returns a request that fetches the object without its value.
    pub(crate) fn head(&self) -> RpbGetReq {
        RpbGetReq { head: Some(true), ..self.get() }
    }

    /// Returns a put without its content.
    #[inline]
    pub(super) fn put(&self) -> RpbPutReq {
        let Self { bucket_type, bucket, key } = self.clone();
        RpbPutReq { r#type: bucket_type, bucket, key: Some(key), ..RpbPutReq::default() }
    }

    pub(super) fn delete(&self) -> RpbDelReq {
        RpbDelReq { r#type: self.bucket_type.clone(), ..RpbDelReq::new(self.bucket.clone(), self.key.clone()) }
    }
}

/// Shows bucket type, bucket and key: `default/users/alice`.
impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.bucket_type {
            Some(bucket_type) => write!(f, "{bucket_type}/")?,
            None => f.write_str("default/")?,
        }
        write!(f, "{}/{}", self.bucket, self.key)
    }
}

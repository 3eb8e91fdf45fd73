//! [`Bucket`]: the part of a [`Typed`](super::Typed) that does not depend on the stored type.
//!
//! A generic function is compiled for each combination of its type parameters, with all its closures, futures and
//! streams, even if they use none of the parameters. So code that neither encodes nor decodes objects takes a `Bucket`,
//! and a program compiles it once, instead of once for each stored type and each type of term.

use riak_runtime::Blob;

use super::{ObjectError, ValueError, ValueErrorKind, ValueFault};
use crate::riak_kv::RpbGetReq;
use crate::{Location, Riak};

/// A bucket, and the client that reads and writes its objects.
#[derive(Clone)]
pub(super) struct Bucket<C> {
    pub(super) riak: Riak<C>,
    pub(super) r#type: Option<Blob>,
    pub(super) name: Blob,
}

impl<C> Bucket<C> {
    pub(super) fn location_of(&self, key: Blob) -> Location {
        Location::within(self.r#type.as_ref(), &self.name, key)
    }

    /// Returns the request for an object. A tombstone is requested as well, so that it is not taken for "not found".
    pub(super) fn request(&self, key: Blob) -> RpbGetReq {
        let r#type = self.r#type.clone();
        RpbGetReq { r#type, deletedvclock: Some(true), ..RpbGetReq::new(self.name.clone(), key) }
    }

    /// Returns the error for an object that cannot be read.
    pub(super) fn fault(&self, key: &Blob, content_type: Option<&Blob>, fault: ValueFault) -> ObjectError {
        let (location, content_type) = (self.location_of(key.clone()), content_type.cloned());
        ObjectError::Value(Box::new(ValueError { location, content_type, fault, kind: ValueErrorKind::Unreadable }))
    }

    /// Returns the error for a write that is refused.
    pub(super) fn refusal(&self, key: &Blob, content_type: Option<&Blob>, fault: ValueFault) -> ObjectError {
        let (location, content_type) = (self.location_of(key.clone()), content_type.cloned());
        ObjectError::Value(Box::new(ValueError { location, content_type, fault, kind: ValueErrorKind::Refused }))
    }
}

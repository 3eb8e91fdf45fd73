//! [`BucketCheck`]: refuses a write in a bucket in which Riak could drop it, and caches the properties that decide this.
//!
//! Invariant: a refusal is never cached, and an approval is based only on properties that were read within
//! [`APPROVAL_LIFETIME`].

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{PoisonError, RwLock};
use std::time::Duration;

use rapidhash::fast::RandomState;
use riak_runtime::Blob;
use riak_runtime::client::{Call, CallError, Excerpt, ServerErrorKind};
use tokio::time::Instant;

use super::location::DEFAULT_TYPE;
use super::{ConcurrentWrites, Location};
use crate::Riak;
use crate::riak::{RpbBucketProps, RpbGetBucketReq};

/// How long a bucket counts as safe after its properties were read. An operator can turn siblings off at any time.
const APPROVAL_LIFETIME: Duration = Duration::from_secs(60);

/// The maximum number of cached buckets, and that of cached bucket types. Programs can have a bucket for each user.
const MAX_CACHED: usize = 10_000;

/// What a write needs of its bucket.
#[derive(Clone, Copy)]
pub(crate) enum BucketCheck {
    /// Any bucket will do, because the write may replace a concurrent one.
    LastWriteMayWin,
    /// The bucket has to keep siblings, or be strongly consistent.
    NoLostWrites {
        /// Advice for the error message: how the program can opt out of this check.
        opt_out: &'static str,
    },
}

/// The properties of a bucket type that are fixed when it is created.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TypeKind {
    Ordinary,
    /// `consistent=true`.
    Consistent,
    /// `write_once=true`.
    WriteOnce,
    /// It has a `datatype`.
    DataType,
    /// Riak refuses to show the properties, usually for lack of the permission.
    Unknown,
}

impl From<&RpbBucketProps> for TypeKind {
    fn from(props: &RpbBucketProps) -> Self {
        match (props.consistent, props.write_once) {
            (Some(true), _) => Self::Consistent,
            (_, Some(true)) => Self::WriteOnce,
            _ if props.datatype.is_some() => Self::DataType,
            _ => Self::Ordinary,
        }
    }
}

/// A bucket that loses no concurrent write.
#[derive(Clone, Copy)]
struct Approval {
    kind: TypeKind,
    expires_at: Instant,
}

/// What a client knows about buckets and their types.
#[derive(Default)]
pub(crate) struct BucketCache {
    types: BoundedMap<Blob, TypeKind>,
    /// By bucket type and bucket.
    approvals: BoundedMap<(Option<Blob>, Blob), Approval>,
}

/// A map that is emptied when it has [`MAX_CACHED`] entries.
struct BoundedMap<K, V>(RwLock<HashMap<K, V, RandomState>>);

impl<K, V> Default for BoundedMap<K, V> {
    fn default() -> Self {
        Self(RwLock::default())
    }
}

impl<K: Eq + Hash, V: Copy> BoundedMap<K, V> {
    fn get(&self, key: &K) -> Option<V> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).get(key).copied()
    }

    fn insert(&self, key: K, value: V) {
        let mut map = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if map.len() >= MAX_CACHED && !map.contains_key(&key) {
            map.clear();
        }
        map.insert(key, value);
    }
}

impl BucketCache {
    /// Returns the kind of the bucket type if the cache shows that the bucket passes `check`.
    #[inline]
    pub(super) fn cached_approval(&self, location: &Location, check: BucketCheck) -> Option<TypeKind> {
        match check {
            BucketCheck::LastWriteMayWin => self.cached_kind(location),
            BucketCheck::NoLostWrites { .. } => {
                let approval = self.approvals.get(&bucket_of(location))?;
                (Instant::now() < approval.expires_at).then_some(approval.kind)
            }
        }
    }

    fn cached_kind(&self, location: &Location) -> Option<TypeKind> {
        match location.bucket_type() {
            Some(name) if **name != *DEFAULT_TYPE => self.types.get(name),
            _ => Some(TypeKind::Ordinary),
        }
    }
}

fn bucket_of(location: &Location) -> (Option<Blob>, Blob) {
    (location.bucket_type().cloned(), location.bucket().clone())
}

impl<C: Call> Riak<C> {
    pub(super) async fn props_of_bucket(&self, location: &Location) -> Result<RpbBucketProps, CallError> {
        let (r#type, bucket) = bucket_of(location);
        Ok(self.buckets().get_props(RpbGetBucketReq { r#type, ..RpbGetBucketReq::new(bucket) }).await?.props)
    }

    /// Returns the kind of a location's bucket type. Makes a request unless the kind is cached.
    pub(crate) async fn kind_of_type(&self, location: &Location) -> Result<TypeKind, CallError> {
        if let Some(kind) = self.state.buckets.cached_kind(location) {
            return Ok(kind);
        }
        let kind = match self.props_of_bucket(location).await {
            Ok(props) => TypeKind::from(&props),
            // A missing type may be created later.
            Err(error) if error.is_transient() || error.is(ServerErrorKind::NoSuchBucketType) => return Err(error),
            Err(_) => TypeKind::Unknown,
        };
        self.state.buckets.types.insert(location.type_name().into(), kind);
        Ok(kind)
    }

    /// Checks the bucket of a write, and returns the kind of its type.
    pub(super) async fn check_bucket(&self, location: &Location, check: BucketCheck) -> Result<TypeKind, CallError> {
        if let Some(kind) = self.state.buckets.cached_approval(location, check) {
            return Ok(kind);
        }
        let BucketCheck::NoLostWrites { opt_out } = check else {
            // A failed lookup is ignored, because the kind only selects the put's condition, and Riak refuses a wrong one.
            return Ok(self.kind_of_type(location).await.unwrap_or(TypeKind::Unknown));
        };
        // The lifetime begins before the request, because the program may be paused while the response is under way.
        let expires_at = Instant::now() + APPROVAL_LIFETIME;
        let props = self.props_of_bucket(location).await.map_err(|error| unchecked_bucket(location, error))?;
        if ConcurrentWrites::from(&props) == ConcurrentWrites::Overwritten {
            return Err(unsafe_bucket(location, opt_out));
        }
        let kind = TypeKind::from(&props);
        self.state.buckets.types.insert(location.type_name().into(), kind);
        self.state.buckets.approvals.insert(bucket_of(location), Approval { kind, expires_at });
        Ok(kind)
    }
}

fn unchecked_bucket(location: &Location, error: CallError) -> CallError {
    if error.is(ServerErrorKind::NoSuchBucketType) {
        return error.about(location.to_string());
    }
    let text = format!(
        "{} was not changed, because the client could not check that its bucket keeps concurrent writes. The check reads \
         the bucket's properties, which with security enabled needs the permission riak_core.get_bucket: {error}",
        Excerpt(location)
    );
    error.of_operation(text)
}

fn unsafe_bucket(location: &Location, opt_out: &str) -> CallError {
    let text = format!(
        "{} was not changed, because its bucket keeps no siblings, so Riak could drop one of two concurrent writes without \
         an error. Use a bucket type that keeps siblings, which an operator creates with `riak eval \
         'riak_core_bucket_type:create(<<\"siblings\">>, [{{allow_mult, true}}]).'` and `riak admin bucket-type activate \
         siblings`, or with `riak-admin bucket-type` in Riak 2; objects that are stored already have to be copied there. \
         Or, if the last write may win, {opt_out}",
        Excerpt(location)
    );
    CallError::Misconfigured { reason: "the bucket keeps no siblings" }.of_operation(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cache_is_bounded() {
        let map = BoundedMap::default();
        for key in 0..3 * MAX_CACHED {
            map.insert(key, ());
            assert_eq!(map.get(&key), Some(()));
            assert!(map.0.read().unwrap().len() <= MAX_CACHED);
        }
    }
}

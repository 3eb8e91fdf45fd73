//! [`BucketTypeCache`]: the names of bucket types that have a certain property, cached for all clients of the process.
//!
//! The properties cached here never change, but another cluster may have a type with the same name and other
//! properties. Invariant: such a wrong entry costs time, but no data.

use std::collections::BTreeSet;
use std::sync::{PoisonError, RwLock, RwLockWriteGuard};

/// The maximum size of a cache. Clusters have fewer types, but programs can pass any name.
const MAX_BUCKET_TYPES: usize = 1_000;

pub(crate) struct BucketTypeCache(RwLock<BTreeSet<Box<[u8]>>>);

impl BucketTypeCache {
    pub(crate) const fn new() -> Self {
        Self(RwLock::new(BTreeSet::new()))
    }

    fn write(&self) -> RwLockWriteGuard<'_, BTreeSet<Box<[u8]>>> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn contains(&self, name: &[u8]) -> bool {
        self.0.read().unwrap_or_else(PoisonError::into_inner).contains(name)
    }

    pub(crate) fn insert(&self, name: &[u8]) {
        let mut names = self.write();
        if names.len() < MAX_BUCKET_TYPES {
            names.insert(name.into());
        }
    }
}

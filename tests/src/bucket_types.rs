//! [`BucketTypes`]: the bucket types of a node, and the properties of single buckets.
//!
//! Invariant: the type `default` always exists. As in Riak, no request creates a type.

use std::collections::BTreeMap;
use std::sync::Arc;

use riak_client::riak::RpbBucketProps;
use riak_runtime::Blob;

use crate::bucket::{Bucket, DEFAULT_TYPE};
use crate::bucket_props::{check, default_type_props, merged, new_type_props};
use crate::crdt::{CrdtKind, DEFAULT_PRECISION};
use crate::refusal::Refusal;

/// The bucket types that every node has besides `default`, each with its `datatype`. Like all new types, `siblings` has
/// `allow_mult=true`.
#[doc(hidden)]
pub const BUILT_IN_TYPES: [(&str, Option<&str>); 6] = [
    ("siblings", None),
    ("counters", Some("counter")),
    ("sets", Some("set")),
    ("maps", Some("map")),
    ("gsets", Some("gset")),
    ("hlls", Some("hll")),
];

/// The bucket types of a node.
#[derive(Clone, Debug)]
pub(crate) struct BucketTypes {
    types: BTreeMap<Blob, Arc<RpbBucketProps>>,
    buckets: BTreeMap<Bucket, RpbBucketProps>,
}

impl BucketTypes {
    /// Creates the bucket types of a new node: `default`, and the [`BUILT_IN_TYPES`].
    pub(crate) fn new() -> Self {
        let default = (Blob::from_static(DEFAULT_TYPE), Arc::new(default_type_props()));
        let mut types = Self { types: BTreeMap::from([default]), buckets: BTreeMap::new() };
        for (name, datatype) in BUILT_IN_TYPES {
            types.create(name.into(), &RpbBucketProps { datatype: datatype.map(Into::into), ..<_>::default() });
        }
        types
    }

    /// Returns the names of all types.
    pub(crate) fn names(&self) -> impl Iterator<Item = &Blob> {
        self.types.keys()
    }

    /// Sets all properties of a type to those of a data file; `None` removes the type.
    pub(crate) fn set_type_props(&mut self, name: Blob, props: Option<RpbBucketProps>) {
        match props {
            Some(props) => drop(self.types.insert(name, Arc::new(props))),
            None => drop(self.types.remove(&name)),
        }
    }

    /// Sets the bucket's own properties; `None` removes them, so that the properties of the type apply.
    pub(crate) fn set_own_props(&mut self, bucket: Bucket, props: Option<RpbBucketProps>) {
        match props {
            Some(props) => drop(self.buckets.insert(bucket, props)),
            None => drop(self.buckets.remove(&bucket)),
        }
    }

    /// Returns the bucket's own properties, without those of its type.
    pub(crate) fn own_props(&self, bucket: &Bucket) -> Option<&RpbBucketProps> {
        self.buckets.get(bucket)
    }

    /// Creates a type with these properties. It replaces a type of the same name.
    pub(crate) fn create(&mut self, name: Blob, props: &RpbBucketProps) {
        let base = if name == *DEFAULT_TYPE { default_type_props() } else { new_type_props() };
        let mut props = merged(base, props);
        if CrdtKind::of(&props) == Some(CrdtKind::Hll) {
            props.hll_precision.get_or_insert(DEFAULT_PRECISION);
        }
        self.types.insert(name, Arc::new(props));
    }

    /// Returns the properties of a type, or `None` if there is no such type.
    pub(crate) fn of_type(&self, bucket_type: &Blob) -> Option<&RpbBucketProps> {
        self.types.get(bucket_type).map(Arc::as_ref)
    }

    /// Returns the properties of a bucket, which default to those of its type, or `None` if there is no such type.
    pub(crate) fn of_bucket(&self, bucket: &Bucket) -> Option<Arc<RpbBucketProps>> {
        let props = self.types.get(&bucket.bucket_type)?;
        Some(match self.buckets.get(bucket) {
            Some(own) => Arc::new(merged((**props).clone(), own)),
            None => Arc::clone(props),
        })
    }

    /// Sets properties of a bucket. As in Riak, the bucket then also keeps all others, even if its type changes.
    ///
    /// # Errors
    ///
    /// If there is no such type, or a property cannot be set.
    pub(crate) fn set_bucket(&mut self, bucket: &Bucket, props: &RpbBucketProps) -> Result<(), Refusal> {
        let Some(existing) = self.of_bucket(bucket) else {
            return Err(Refusal::NoTypeNamed(bucket.bucket_type.clone()));
        };
        check(bucket.has_default_type(), &existing, props)?;
        self.buckets.insert(bucket.clone(), merged(Arc::unwrap_or_clone(existing), props));
        Ok(())
    }

    /// Sets properties of a type.
    ///
    /// # Errors
    ///
    /// If the type does not exist or is `default`, or if a property cannot be set.
    pub(crate) fn set_type(&mut self, bucket_type: &Blob, props: &RpbBucketProps) -> Result<(), Refusal> {
        if *bucket_type == *DEFAULT_TYPE {
            return Err(Refusal::NoDefaultUpdate);
        }
        let existing = self.types.get_mut(bucket_type).ok_or(Refusal::NotActive)?;
        check(false, existing, props)?;
        *existing = Arc::new(merged((**existing).clone(), props));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bucket_has_the_properties_of_its_type_until_one_is_set() {
        let mut types = BucketTypes::new();
        types.create("mine".into(), &RpbBucketProps::default());
        let bucket = Bucket { bucket_type: "mine".into(), name: "b".into() };
        let n_val = |types: &BucketTypes| types.of_bucket(&bucket).unwrap().n_val.unwrap();
        let with_n_val = |n_val| RpbBucketProps { n_val: Some(n_val), ..RpbBucketProps::default() };
        let reads_one = RpbBucketProps { r: Some(1.into()), ..RpbBucketProps::default() };
        types.set_type(&bucket.bucket_type, &with_n_val(5)).unwrap();
        assert_eq!(n_val(&types), 5);
        types.set_bucket(&bucket, &reads_one).unwrap();
        types.set_type(&bucket.bucket_type, &with_n_val(4)).unwrap();
        assert_eq!(n_val(&types), 5);
        types.set_bucket(&bucket, &with_n_val(2)).unwrap();
        assert_eq!(n_val(&types), 2);
        assert_eq!(types.of_bucket(&bucket).unwrap().r, Some(1.into()));
        types.set_own_props(bucket.clone(), None);
        assert_eq!(n_val(&types), 4);
        assert!(types.of_bucket(&Bucket { bucket_type: "other".into(), ..bucket }).is_none());
    }
}

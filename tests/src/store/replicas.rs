//! The objects that each node of a cluster holds.
//!
//! Invariant: [`State::set`] is the only place where a stored object changes.

use std::collections::BTreeMap;

use riak_runtime::Blob;

use super::State;
use super::journal::RecordChange;
use super::records::object_key;
use crate::bucket::{Bucket, Location};
use crate::identity::{Identities, ReplicaId};
use crate::index::{IndexEntry, IndexTerms, Query, search};
use crate::object::Stored;

/// The objects of a bucket, by their keys.
pub(crate) type Objects = BTreeMap<Blob, Stored>;

/// Identifies a replica: the node that stores it, and the primary node of its partitions. If these differ, the objects
/// wait for hinted handoff.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Site {
    pub(super) node: usize,
    pub(super) owner: usize,
}

/// The objects of one replica.
#[derive(Debug)]
pub(super) struct Replica {
    pub(super) id: ReplicaId,
    pub(super) buckets: BTreeMap<Bucket, Objects>,
    /// The terms of these objects in secondary indexes, for the buckets that have any.
    terms: BTreeMap<Bucket, IndexTerms>,
}

/// The replicas of all nodes.
#[derive(Debug)]
pub(super) struct Replicas {
    nodes: usize,
    /// For each node, a replica for each owner.
    all: Vec<Replica>,
}

impl Replicas {
    pub(super) fn new(nodes: usize, identities: &Identities) -> Self {
        let sites = (0..nodes).flat_map(|node| (0..nodes).map(move |owner| (node, owner)));
        let replica = |(node, owner)| Replica {
            id: identities.replica(node, owner),
            buckets: BTreeMap::new(),
            terms: BTreeMap::new(),
        };
        Self { nodes, all: sites.map(replica).collect() }
    }

    pub(super) fn sites(&self) -> impl Iterator<Item = Site> + use<> {
        let nodes = self.nodes;
        (0..nodes).flat_map(move |node| (0..nodes).map(move |owner| Site { node, owner }))
    }

    /// Reports whether the cluster has both nodes.
    pub(super) fn has(&self, site: Site) -> bool {
        site.node.max(site.owner) < self.nodes
    }

    pub(super) fn at(&self, site: Site) -> &Replica {
        &self.all[site.node * self.nodes + site.owner]
    }

    fn at_mut(&mut self, site: Site) -> &mut Replica {
        &mut self.all[site.node * self.nodes + site.owner]
    }
}

impl Replica {
    pub(super) fn get(&self, location: &Location) -> Option<&Stored> {
        self.buckets.get(&location.bucket)?.get(&location.key)
    }

    /// Returns all objects, in the order of their locations.
    pub(super) fn objects(&self) -> impl Iterator<Item = (Location, &Stored)> {
        self.buckets.iter().flat_map(|(bucket, objects)| {
            objects.iter().map(|(key, object)| (Location { bucket: bucket.clone(), key: key.clone() }, object))
        })
    }

    /// Returns the results of an index query, in order. If the bucket `has_entries` in no index, only queries of keys
    /// have results.
    pub(super) fn search<'a>(
        &'a self,
        bucket: &Bucket,
        query: &'a Query,
        has_entries: bool,
    ) -> impl Iterator<Item = IndexEntry> + 'a {
        let terms = self.terms.get(bucket).filter(|_| has_entries);
        self.buckets.get(bucket).into_iter().flat_map(move |objects| search(query, objects, terms))
    }

    /// Replaces an object's entries in secondary indexes by those of its new version.
    fn update_terms(&mut self, Location { bucket, key }: &Location, object: Option<&Stored>) {
        let new = object.map_or_default(Stored::index_entries);
        let terms = match self.terms.get_mut(bucket) {
            Some(terms) => terms,
            None if new.is_empty() => return,
            None => self.terms.entry(compact(bucket)).or_default(),
        };
        let old = self.buckets.get(bucket).and_then(|objects| objects.get(key));
        terms.replace(key, old.map_or_default(Stored::index_entries), new);
        if terms.is_empty() {
            self.terms.remove(bucket);
        }
    }
}

/// Copies the names of a bucket, so that they do not keep the memory of the whole request.
fn compact(bucket: &Bucket) -> Bucket {
    Bucket { bucket_type: bucket.bucket_type.clone().compact(), name: bucket.name.clone().compact() }
}

impl State {
    /// Sets or removes an object of a replica, and returns the previous one.
    pub(super) fn set(&mut self, site: Site, location: &Location, object: Option<Stored>) -> Option<Stored> {
        self.persist_lease();
        let replica = self.replicas.at_mut(site);
        replica.update_terms(location, object.as_ref());
        let new = object.as_ref().map(|object| object.bytes().clone());
        let (buckets, Location { bucket, key }) = (&mut replica.buckets, location);
        let old = if let Some(object) = object {
            let objects = match buckets.get_mut(bucket) {
                Some(objects) => objects,
                None => buckets.entry(compact(bucket)).or_default(),
            };
            // Copied, so that the key does not keep the memory of the whole request.
            objects.insert(key.clone().compact(), object)
        } else {
            let old = buckets.get_mut(bucket).and_then(|objects| objects.remove(key));
            if buckets.get(bucket).is_some_and(Objects::is_empty) {
                buckets.remove(bucket);
            }
            old
        };
        let before = old.as_ref().map(|old| old.bytes().clone());
        self.record(|| RecordChange { key: object_key(site, location), old: before, new });
        old
    }
}

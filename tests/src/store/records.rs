//! The records of a data file: objects, bucket types, properties of buckets, and the lease of identities.
//!
//! Invariant: a store that is restored from the records of an earlier store has the data of the last record, and
//! generates none of the earlier store's identities again.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::MutexGuard;

use riak_client::riak::RpbBucketProps;
use riak_runtime::{Blob, Message, Owned};

use super::journal::{Journal, Persist, RecordChange};
use super::replicas::Site;
use super::replication::Arrival;
use super::{State, Store};
use crate::bucket::{Bucket, Location};
use crate::bucket_props;
use crate::bucket_types::BucketTypes;
use crate::encoding::{Input, put_bytes};
use crate::identity::{Identities, Lease};
use crate::object::Stored;
use crate::quorum::ReadOptions;
use crate::siblings::Policy;

/// The subject of a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Subject {
    /// The lease of identities.
    Identities,
    /// The properties of a bucket type.
    BucketType(Blob),
    /// The properties of a bucket.
    Bucket(Bucket),
    /// An object of a replica.
    Object { site: Site, location: Location },
    /// The number of nodes. A single node need not have this record.
    Nodes,
}

impl Subject {
    /// Returns the record's key. The records of a bucket's objects are in the order of the objects' keys.
    pub(super) fn to_key(&self) -> Vec<u8> {
        match self {
            Self::Identities => vec![0],
            Self::BucketType(name) => [&[1], name.as_slice()].concat(),
            Self::Bucket(bucket) => {
                let mut out = vec![2];
                put_bytes(&bucket.bucket_type, &mut out);
                out.extend_from_slice(&bucket.name);
                out
            }
            Self::Object { site, location } => object_key(*site, location),
            Self::Nodes => vec![4],
        }
    }

    /// Reads a record's key; `None` if it is of a later version of this crate.
    pub(super) fn read(key: &[u8]) -> Option<Self> {
        let mut input = Input(key);
        match input.array()? {
            [0] => Some(Self::Identities),
            [1] => Some(Self::BucketType(input.0.into())),
            [2] => {
                let bucket_type = input.bytes()?.into();
                Some(Self::Bucket(Bucket { bucket_type, name: input.0.into() }))
            }
            [3] => {
                let [node, owner] = input.array()?.map(u8::into);
                let bucket = Bucket { bucket_type: input.bytes()?.into(), name: input.bytes()?.into() };
                Some(Self::Object { site: Site { node, owner }, location: Location { bucket, key: input.0.into() } })
            }
            [4] => Some(Self::Nodes),
            _ => None,
        }
    }
}

/// Returns the key of the record of an object.
pub(super) fn object_key(site: Site, Location { bucket, key }: &Location) -> Vec<u8> {
    let [node, owner] = [site.node, site.owner].map(|index| index.to_le_bytes()[0]);
    let mut out = Vec::with_capacity(8 + bucket.bucket_type.len() + bucket.name.len() + key.len());
    out.extend_from_slice(&[3, node, owner]);
    put_bytes(&bucket.bucket_type, &mut out);
    put_bytes(&bucket.name, &mut out);
    out.extend_from_slice(key);
    out
}

/// A store that is being restored from the records of an earlier store.
pub(crate) struct Restorer<'a> {
    state: MutexGuard<'a, State>,
    /// Bucket types that are in the settings, but not in the records.
    new_types: BTreeSet<Blob>,
    /// The number of nodes that the earlier store had.
    nodes: usize,
    /// The objects of nodes that are not in this cluster, by the keys of their records.
    displaced: BTreeMap<Vec<u8>, Stored>,
    tombstones: Vec<Location>,
}

impl Store {
    /// Starts to restore the store from the changes of an earlier store, which have to be passed in their order. The
    /// store has to be empty.
    #[cfg_attr(not(feature = "command"), expect(dead_code, reason = "only the command keeps data"))]
    pub(crate) fn restore(&self) -> Restorer<'_> {
        let state = self.state();
        let new_types = state.types.names().cloned().collect();
        Restorer { state, new_types, nodes: 1, displaced: BTreeMap::new(), tombstones: Vec::new() }
    }
}

#[cfg_attr(not(feature = "command"), expect(dead_code, reason = "only the command keeps data"))]
impl Restorer<'_> {
    /// Applies a change, and returns the length of the object that it replaces; `None` if this release cannot decode
    /// the record.
    pub(crate) fn apply(&mut self, key: &[u8], value: Option<&[u8]>) -> Option<usize> {
        let (subject, value) = (Subject::read(key)?, value.map(Blob::from));
        match &subject {
            Subject::BucketType(name) => drop(self.new_types.remove(name)),
            Subject::Nodes => self.nodes = value.as_ref()?.first().copied()?.into(),
            &Subject::Object { site, ref location } => {
                let object = value.map(Stored::check).map_or(Some(None), |object| object.map(Some))?;
                if object.as_ref().is_some_and(Stored::is_tombstone) {
                    self.tombstones.push(location.clone());
                }
                let old = if self.state.replicas.has(site) {
                    self.state.set(site, location, object)
                } else if let Some(object) = object {
                    self.displaced.insert(key.into(), object)
                } else {
                    self.displaced.remove(key)
                };
                return Some(old.map_or(0, |old| old.bytes().len()));
            }
            _ => {}
        }
        self.state.restore_record(subject, value.as_ref())?;
        Some(0)
    }

    /// Ends the restoring, and persists all changes from now on. The first changes are the bucket types that are only
    /// in the settings.
    ///
    /// # Errors
    ///
    /// If these changes cannot be persisted.
    pub(crate) fn finish(self, persist: Persist) -> io::Result<()> {
        let Self { mut state, new_types, nodes, displaced, tombstones } = self;
        state.journal = Some(Journal::new(persist));
        for name in new_types {
            let subject = Subject::BucketType(name);
            let new = state.encoded_props(&subject);
            state.record(|| RecordChange { key: subject.to_key(), old: None, new });
        }
        state.persist_lease();
        if nodes != state.members.len() || !displaced.is_empty() {
            state.redistribute(displaced);
        }
        // Continues the hinted handoff and the reaping of tombstones that the last store had not finished.
        state.schedule_handoff();
        for location in tombstones {
            if let Ok(props) = state.props(&location.bucket) {
                // A read queues the tombstone for reaping.
                let _ = state.read_and_repair(&location, &props, &ReadOptions::default());
            }
        }
        state.persist_changes().map_err(io::Error::other)
    }
}

impl State {
    /// Restores the value of a record; `None` if this release cannot decode it.
    pub(super) fn restore_record(&mut self, subject: Subject, value: Option<&Blob>) -> Option<()> {
        let props = || value.map(RpbBucketProps::decode_blob).transpose().ok();
        match subject {
            Subject::Identities => match value {
                Some(lease) => self.identities = Identities::resume(Lease::read(lease)?),
                None => self.identities.end_lease(),
            },
            Subject::BucketType(name) => self.types.set_type_props(name, props()?),
            Subject::Bucket(bucket) => self.types.set_own_props(bucket, props()?),
            Subject::Object { site, location } if self.replicas.has(site) => {
                self.set(site, &location, value.cloned().and_then(Stored::check));
            }
            Subject::Object { .. } | Subject::Nodes => {}
        }
        Some(())
    }

    /// Moves all objects to their nodes after the number of nodes has changed. `displaced` are the objects of nodes
    /// that are not in this cluster.
    fn redistribute(&mut self, displaced: BTreeMap<Vec<u8>, Stored>) {
        let mut all = Vec::new();
        for site in self.replicas.sites() {
            let stored_records = self.replicas.at(site).objects();
            all.extend(stored_records.map(|(location, object)| (site, location, object.clone())));
        }
        for (key, object) in displaced {
            if let Some(Subject::Object { site, location }) = Subject::read(&key) {
                all.push((site, location, object));
            }
        }
        let mut moved = Vec::new();
        for (site, location, object) in all {
            let Ok(props) = self.props(&location.bucket) else { continue };
            let preflist = self.active_preflist(&location, bucket_props::n_val(&props), false);
            let policy = Policy::of(&location.bucket, &props);
            for entry in &preflist {
                let existing = self.replicas.at(entry.site).get(&location);
                if existing.is_none_or(|existing| existing.clock() != object.clock()) {
                    self.receive(entry.site, &location, &object.object(), policy, Arrival::Internal);
                }
            }
            if preflist.iter().all(|entry| entry.site != site) {
                moved.push((site, location, object));
            }
        }
        for (site, location, object) in moved {
            if self.replicas.has(site) {
                self.set(site, &location, None);
            } else {
                let old = Some(object.bytes().clone());
                self.record(|| RecordChange { key: object_key(site, &location), old, new: None });
            }
        }
        let nodes = self.members.len().to_le_bytes()[0];
        self.record(|| RecordChange { key: Subject::Nodes.to_key(), old: None, new: Some([nodes].into()) });
    }

    /// Records a new lease of identities if the last one is used up.
    pub(super) fn persist_lease(&mut self) {
        if self.journal.is_some()
            && let Some(lease) = self.identities.renew()
        {
            self.record(|| RecordChange { key: Subject::Identities.to_key(), old: None, new: Some(lease.write()) });
        }
    }

    /// Changes the properties of a bucket type or a bucket, and records the change.
    pub(super) fn change_props<T>(&mut self, subject: &Subject, change: impl FnOnce(&mut BucketTypes) -> T) -> T {
        let old = self.encoded_props(subject);
        let changed = change(&mut self.types);
        let new = self.encoded_props(subject);
        // A refused change leaves the properties as they were, and is not recorded.
        if old != new {
            self.record(|| RecordChange { key: subject.to_key(), old, new });
        }
        changed
    }

    /// Returns the encoded properties of a bucket type or a bucket.
    fn encoded_props(&self, subject: &Subject) -> Option<Blob> {
        let props = match subject {
            Subject::BucketType(name) => self.types.of_type(name),
            Subject::Bucket(bucket) => self.types.own_props(bucket),
            _ => None,
        };
        props.map(|props| props.encode_to_vec().into())
    }
}

#[cfg(test)]
mod tests {
    use fastrand::Rng;
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::sync::{Arc, Mutex};
    use std::time::Duration;

    use riak_client::riak_kv::{RpbContent, RpbDelReq, RpbGetReq, RpbPutReq};

    use super::*;
    use crate::refusal::Refusal;
    use crate::store::{Health, Settings};
    use crate::{Clock, Node};

    #[test]
    fn subjects_round_trip_through_their_keys() {
        let bucket = Bucket { bucket_type: "kind".into(), name: "bucket".into() };
        for subject in [
            Subject::Identities,
            Subject::BucketType("kind".into()),
            Subject::Bucket(bucket.clone()),
            Subject::Object { site: Site { node: 1, owner: 2 }, location: Location { bucket, key: "key".into() } },
            Subject::Nodes,
        ] {
            assert_eq!(Subject::read(&subject.to_key()), Some(subject));
        }
        assert_eq!((Subject::read(&[]), Subject::read(&[9])), (None, None));
    }

    /// A data file, in memory.
    #[derive(Clone, Default)]
    struct MemoryFile {
        records: Arc<Mutex<BTreeMap<Vec<u8>, Blob>>>,
        is_full: Arc<AtomicBool>,
    }

    impl MemoryFile {
        /// Persists the data of a store in this file.
        fn attach(&self, store: &Store) -> io::Result<()> {
            let mut restorer = store.restore();
            for (key, value) in self.records() {
                restorer.apply(&key, Some(&value)).unwrap();
            }
            let file = self.clone();
            restorer.finish(Box::new(move |changes| {
                if file.is_full.load(Ordering::Relaxed) {
                    return Err(io::Error::other("no space"));
                }
                let mut records = file.records.lock().unwrap();
                for RecordChange { key, old, new } in changes {
                    let replaced = match new {
                        Some(new) => records.insert(key.clone(), new.clone()),
                        None => records.remove(key),
                    };
                    assert!(replaced == *old || old.is_none(), "{key:?}");
                }
                Ok(())
            }))
        }

        fn records(&self) -> BTreeMap<Vec<u8>, Blob> {
            self.records.lock().unwrap().clone()
        }
    }

    /// Returns the records of the objects and bucket types that the next operation will see.
    fn stored_records(store: &Store) -> BTreeMap<Vec<u8>, Blob> {
        let mut state = store.state.lock().unwrap();
        let _ = state.persist_changes();
        let mut stored_records = BTreeMap::new();
        for site in state.replicas.sites() {
            let objects = state.replicas.at(site).objects();
            stored_records.extend(objects.map(|(at, object)| (object_key(site, &at), object.bytes().clone())));
        }
        let types = state.types.names().map(|name| Subject::BucketType(name.clone()));
        let bucket = Subject::Bucket(Bucket::named(None, &"b".into()));
        for subject in types.chain([bucket]) {
            stored_records.extend(state.encoded_props(&subject).map(|props| (subject.to_key(), props)));
        }
        stored_records
    }

    /// Random operations on a cluster whose nodes stop and restart, and whose disk is full at times.
    #[test]
    fn changes_that_cannot_be_persisted_are_rolled_back() {
        let (mut rng, clock) = (Rng::with_seed(7), Clock::manual(Duration::from_secs(1)));
        let settings = Settings { clock: clock.clone(), seed: Some(1), ..Settings::default() };
        let (file, store) = (MemoryFile::default(), Store::new_cluster(settings, 3));
        file.attach(&store).unwrap();
        let (mut refused, mut repaired) = (0, 0);
        for round in 0..2_000 {
            let is_full = rng.usize(..3) == 0;
            file.is_full.store(is_full, Ordering::Relaxed);
            clock.advance(Duration::from_millis(500));
            let (node, before) = (store.of_node(rng.usize(..3)), file.records());
            let key = Blob::from(format!("k{}", rng.usize(..8)));
            let choice = rng.usize(..9);
            let result = match choice {
                0 => node.delete(&RpbDelReq::new("b", key)),
                1 | 2 => {
                    let _ = node.get(&RpbGetReq::new("b", key));
                    Ok(())
                }
                3 => {
                    node.set_health([Health::Up, Health::Stopped][rng.usize(..2)]);
                    Ok(())
                }
                4 => {
                    let props = RpbBucketProps { allow_mult: Some(rng.bool()), ..<_>::default() };
                    node.set_bucket(&Bucket::named(None, &"b".into()), &props)
                }
                _ => {
                    let put = RpbPutReq::new("b", RpbContent::new(format!("{round}")));
                    node.put(&RpbPutReq { key: Some(key), ..put }).map(drop)
                }
            };
            let stored_records = stored_records(&store);
            repaired += usize::from(matches!(choice, 1 | 2) && file.records() != before);
            if is_full {
                assert_eq!(file.records(), before);
                refused += usize::from(result == Err(Refusal::NotKept("no space".to_owned())));
            }
            let mut records = file.records();
            records.retain(|key, _| !matches!(Subject::read(key), Some(Subject::Identities | Subject::Nodes)));
            assert_eq!(stored_records, records, "{round}");
        }
        assert!(refused > 100 && repaired > 20, "{refused}, {repaired}");
    }

    #[test]
    fn a_full_disk_is_reported_once_and_writes_resume_when_there_is_space() {
        let (file, store) = (MemoryFile::default(), Node::builder().build_store());
        file.attach(&store).unwrap();
        let put = RpbPutReq { key: Some("k".into()), ..RpbPutReq::new("b", RpbContent::new("v")) };
        file.is_full.store(true, Ordering::Relaxed);
        for _ in 0..3 {
            assert_eq!(store.put(&put), Err(Refusal::NotKept("no space".to_owned())));
            assert!(store.is_empty());
        }
        assert_eq!(store.warnings(), ["writes are refused until the data can be kept again: no space"]);
        file.is_full.store(false, Ordering::Relaxed);
        store.put(&put).unwrap();
        assert_eq!(store.warnings(), ["the data is kept again"]);
        file.is_full.store(true, Ordering::Relaxed);
        assert!(file.attach(&Node::builder().bucket_type("new", &<_>::default()).build_store()).is_err());
    }
}

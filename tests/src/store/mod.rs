//! [`Store`]: the data of a node, and the operations on it.
//!
//! The nodes of a cluster share one [`State`], which has the replicas of each. Invariant: every operation is atomic.
//! The lock is never held while a connection waits.

mod data_types;
mod journal;
mod listing;
mod members;
mod objects;
mod records;
mod replicas;
mod replication;
mod scans;
mod waiting;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use riak_client::riak::{RpbBucketProps, RpbGetBucketResp};
use riak_client::riak_dt::{DtFetchReq, DtFetchResp, DtUpdateReq, DtUpdateResp};
use riak_client::riak_kv::{
    RpbCSBucketReq, RpbContent, RpbCounterGetReq, RpbCounterGetResp, RpbCounterUpdateReq, RpbCounterUpdateResp,
    RpbDelReq, RpbGetBucketKeyPreflistReq, RpbGetReq, RpbGetResp, RpbIndexObject, RpbIndexReq, RpbIndexResp,
    RpbListBucketsReq, RpbListKeysReq, RpbPutReq, RpbPutResp,
};
use riak_runtime::{Blob, Quorum};
use tokio::sync::Notify;

use crate::bucket::{Bucket, Location, check_names};
use crate::bucket_props;
use crate::bucket_types::BucketTypes;
use crate::clock::Clock;
use crate::conditional::ConditionalPutMode;
use crate::identity::Identities;
use crate::limits::Limits;
use crate::parts::{PartSettings, ScanResults};
use crate::quorum::ReadOptions;
use crate::refusal::Refusal;
use crate::ring::Ring;
use crate::tombstone::{DeleteMode, Reaper};

use journal::Journal;
use members::Members;
use records::Subject;
use replicas::{Replica, Replicas, Site};

#[cfg(feature = "command")]
pub(crate) use journal::RecordChange;
pub(crate) use listing::{list_buckets_timeout, list_keys_timeout};
pub(crate) use members::{Health, PreflistEntry};
pub(crate) use replicas::Objects;
pub(crate) use waiting::{Deadline, Written};

/// The settings that a node is created with.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) clock: Clock,
    pub(crate) seed: Option<u64>,
    pub(crate) delete_mode: DeleteMode,
    pub(crate) conditional_put_mode: ConditionalPutMode,
    /// The number of partitions. `None` means 8 for a single node, and 64 for a cluster.
    pub(crate) ring_size: Option<u32>,
    pub(crate) result_parts: PartSettings,
    pub(crate) limits: Limits,
    pub(crate) types: BucketTypes,
    pub(crate) handoff_delay: Duration,
}

/// The data of a node. Clones share the same data.
///
/// The store of a node in a [`Cluster`](crate::Cluster) handles requests as that node does. Requests can use the
/// replicas of other nodes, but the methods that inspect data show only this node's.
///
/// The operations are the same whether they are called here or over a socket: a test can fill the store, and inspect
/// what the code under test has written. But a call here never waits: if it needs a frozen node, it fails at once with
/// [`Refusal::Timeout`].
///
/// ```
/// use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};
/// use riak_testkit::Store;
///
/// # fn main() -> Result<(), riak_testkit::Refusal> {
/// let store = Store::new();
/// let put = RpbPutReq { key: Some("alice".into()), ..RpbPutReq::new("users", RpbContent::new("hello")) };
/// store.put(&put)?;
/// assert_eq!(store.get(&RpbGetReq::new("users", "alice"))?.content[0].value, "hello");
/// assert_eq!(store.keys("default", "users"), ["alice"]);
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct Store {
    state: Arc<Mutex<State>>,
    /// The node whose store this is, by its number in the cluster.
    node: usize,
    /// Notified when a node of the cluster ceases to be frozen or isolated.
    thawed: Arc<Notify>,
}

/// An object as it is stored, returned by [`Store::object`].
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct StoredObject {
    /// The object's vclock, as clients see it.
    pub vclock: Blob,
    /// The object's concurrent versions, tombstones included.
    pub siblings: Vec<RpbContent>,
}

#[derive(Debug)]
struct State {
    clock: Clock,
    identities: Identities,
    reaper: Reaper,
    conditional_put_mode: ConditionalPutMode,
    ring: Ring,
    result_parts: PartSettings,
    limits: Limits,
    types: BucketTypes,
    members: Members,
    replicas: Replicas,
    /// When hinted handoff is due. `None` if there is nothing to hand off.
    handoff_due: Option<Duration>,
    handoff_delay: Duration,
    /// The index of the node that handles the current request.
    current_node: usize,
    /// Write-ahead log, if the data is persistent.
    journal: Option<Journal>,
    /// The number of scans so far. Each scan reads other partitions than the previous scan.
    scans: u32,
}

impl Default for Store {
    fn default() -> Self {
        Self::new()
    }
}

impl Store {
    /// Creates an empty store with default settings, without a node.
    #[must_use]
    pub fn new() -> Self {
        Self::new_cluster(Settings::default(), 1)
    }

    /// Creates the stores of a cluster of this many nodes, and returns the store of the first node.
    pub(crate) fn new_cluster(settings: Settings, nodes: usize) -> Self {
        let identities = Identities::new(settings.seed);
        let state = State {
            clock: settings.clock,
            replicas: Replicas::new(nodes, &identities),
            identities,
            reaper: Reaper::new(settings.delete_mode),
            conditional_put_mode: settings.conditional_put_mode,
            ring: Ring::new(settings.ring_size.unwrap_or(if nodes == 1 { 8 } else { 64 })),
            result_parts: settings.result_parts,
            limits: settings.limits,
            types: settings.types,
            journal: None,
            members: Members::new(nodes),
            handoff_due: None,
            handoff_delay: settings.handoff_delay,
            current_node: 0,
            scans: 0,
        };
        Self { state: Arc::new(Mutex::new(state)), node: 0, thawed: Arc::default() }
    }

    /// Returns the store of another node of the same cluster.
    pub(crate) fn of_node(&self, node: usize) -> Self {
        Self { node, ..self.clone() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // An operation replaces whole objects, so the data is consistent even if a bug in this crate made one panic.
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        // Changes by read repair and background work do not belong to a request, so no client gets the error.
        let _ = state.persist_changes();
        state.run_background_work();
        let _ = state.persist_changes();
        state.current_node = self.node;
        state
    }

    /// Makes a change, and persists it before the response.
    fn change<T>(&self, change: impl FnOnce(&mut State) -> Result<T, Refusal>) -> Result<T, Refusal> {
        let mut state = self.state();
        let response = change(&mut state);
        // Changes are persisted even after an error, because Riak applies one kind of update that it responds to with
        // an error.
        state.persist_changes()?;
        response
    }

    /// Returns the number of nodes in the cluster.
    pub(crate) fn nodes(&self) -> usize {
        self.state().members.len()
    }

    /// Sets the state of this node. Has no effect on a single node.
    pub(crate) fn set_health(&self, health: Health) {
        let mut state = self.state();
        let was_frozen = state.members.is_frozen(self.node);
        state.set_health(self.node, health);
        if was_frozen {
            self.thawed.notify_waiters();
        }
    }

    /// Cuts these nodes off from all others in the cluster. An empty list ends all partitions.
    pub(crate) fn cut_off(&self, nodes: &[usize]) {
        let mut state = self.state();
        if nodes.is_empty() {
            state.members.heal();
        } else {
            state.members.cut_off(nodes);
        }
        // Nodes that were cut off by different calls may reach each other now.
        state.schedule_handoff();
        self.thawed.notify_waiters();
    }

    /// Drops all messages between this node and the others, until all partitions end.
    pub(crate) fn isolate(&self) {
        self.state().members.isolate(self.node);
    }

    /// Returns the id of the cluster, which tells its nodes from those of other clusters.
    pub(crate) fn cluster_id(&self) -> String {
        self.state().identities.cluster_id()
    }

    /// Returns the nodes that this node considers up, itself included.
    pub(crate) fn up_nodes(&self) -> Vec<usize> {
        let state = self.state();
        (0..state.members.len()).filter(|node| state.members.reaches(self.node, *node)).collect()
    }

    /// Fetches an object, and returns the node's response to this request.
    ///
    /// # Errors
    ///
    /// If the node responds with an error.
    pub fn get(&self, request: &RpbGetReq) -> Result<RpbGetResp, Refusal> {
        self.state().get(request)
    }

    /// Reads an object for a phase of map-reduce: its versions and its vclock. In map-reduce, a tombstone is an object
    /// with an empty value.
    pub(crate) fn versions(&self, at: &Location) -> Result<Option<(Vec<RpbContent>, Blob)>, Refusal> {
        let mut state = self.state();
        let props = state.props(&at.bucket)?;
        let options = ReadOptions { r: Some(Quorum::ONE), ..ReadOptions::default() };
        let found = state.read_and_repair(at, &props, &options)?;
        Ok(found.map(|stored| {
            let (versions, clock) = stored.contents(false);
            (if stored.is_tombstone() { vec![RpbContent::default()] } else { versions }, clock.encode())
        }))
    }

    /// Stores an object, and returns the node's response to this request.
    ///
    /// # Errors
    ///
    /// If the node responds with an error.
    pub fn put(&self, request: &RpbPutReq) -> Result<RpbPutResp, Refusal> {
        self.begin_put(request)?.without_waiting()
    }

    pub(crate) fn begin_put(&self, request: &RpbPutReq) -> Result<Written<RpbPutResp>, Refusal> {
        check_key(request.key.as_ref())?;
        self.change(|state| state.put(request))
    }

    /// Checks the condition of a put if the node checks and writes in separate steps. Returns the time between them;
    /// `None` if [`Store::put`] checks and writes at once.
    pub(crate) fn check_before_put(&self, request: &RpbPutReq) -> Result<Option<Duration>, Refusal> {
        self.state().check_before_put(request)
    }

    /// Deletes an object. It is not an error if there is none.
    ///
    /// # Errors
    ///
    /// If the node responds with an error.
    pub fn delete(&self, request: &RpbDelReq) -> Result<(), Refusal> {
        self.begin_delete(request)?.without_waiting()
    }

    pub(crate) fn begin_delete(&self, request: &RpbDelReq) -> Result<Written<()>, Refusal> {
        self.change(|state| state.delete(request))
    }

    /// Fetches a data type, and returns the node's response to this request.
    ///
    /// # Errors
    ///
    /// If the node responds with an error.
    pub fn fetch(&self, request: &DtFetchReq) -> Result<DtFetchResp, Refusal> {
        self.state().fetch(request)
    }

    /// Updates a data type, and returns the node's response to this request.
    ///
    /// ```
    /// use riak_client::riak_dt::{DtFetchReq, DtOp, DtUpdateReq, SetOp};
    /// use riak_testkit::Node;
    ///
    /// # fn main() -> Result<(), riak_testkit::Refusal> {
    /// let store = Node::builder().build_store();
    /// let add = SetOp { adds: vec!["b".into(), "a".into()], ..SetOp::default() };
    /// let op = DtOp { set_op: Some(add), ..DtOp::default() };
    /// store.update(&DtUpdateReq { key: Some("alice".into()), ..DtUpdateReq::new("tags", "sets", op) })?;
    /// let found = store.fetch(&DtFetchReq::new("tags", "alice", "sets"))?;
    /// assert_eq!(found.value.unwrap().set_value, ["a", "b"]);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// If the node responds with an error. An update of a grow-only set that asks for the new value fails too, but is
    /// applied.
    pub fn update(&self, request: &DtUpdateReq) -> Result<DtUpdateResp, Refusal> {
        self.begin_update(request)?.without_waiting()
    }

    pub(crate) fn begin_update(&self, request: &DtUpdateReq) -> Result<Written<DtUpdateResp>, Refusal> {
        check_key(request.key.as_ref())?;
        self.change(|state| state.update(request))
    }

    /// Fetches a counter of Riak 1.4, and returns the node's response.
    ///
    /// # Errors
    ///
    /// If the node responds with an error.
    pub fn get_counter(&self, request: &RpbCounterGetReq) -> Result<RpbCounterGetResp, Refusal> {
        self.state().get_counter(request)
    }

    /// Increments a counter of Riak 1.4, and returns the node's response.
    ///
    /// # Errors
    ///
    /// If the node responds with an error.
    pub fn update_counter(&self, request: &RpbCounterUpdateReq) -> Result<RpbCounterUpdateResp, Refusal> {
        self.begin_counter_update(request)?.without_waiting()
    }

    pub(crate) fn begin_counter_update(
        &self,
        request: &RpbCounterUpdateReq,
    ) -> Result<Written<RpbCounterUpdateResp>, Refusal> {
        check_key(Some(&request.key))?;
        self.change(|state| state.update_counter(request))
    }

    /// Returns what the node has written to its log about objects that are large or have many siblings, with Riak's
    /// texts, and about a data file whose end was lost in a power failure. Each call returns the warnings since the
    /// last call.
    ///
    /// ```
    /// use riak_client::riak_kv::{RpbContent, RpbPutReq};
    /// use riak_testkit::Node;
    ///
    /// # fn main() -> Result<(), riak_testkit::Refusal> {
    /// let store = Node::builder().warn_object_size(1_000).build_store();
    /// let page = RpbContent::new("x".repeat(2_000));
    /// store.put(&RpbPutReq { key: Some("home".into()), ..RpbPutReq::new("pages", page) })?;
    /// assert!(store.warnings()[0].starts_with("Writing very large object"));
    /// assert!(store.warnings().is_empty());
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        self.state().limits.take_warnings()
    }

    #[cfg(feature = "command")]
    pub(crate) fn warn(&self, warning: String) {
        self.state().limits.add_warning(warning);
    }

    /// Returns the object stored under a key, tombstones included.
    #[must_use]
    pub fn object(
        &self,
        bucket_type: impl Into<Blob>,
        bucket: impl Into<Blob>,
        key: impl Into<Blob>,
    ) -> Option<StoredObject> {
        let bucket = Bucket { bucket_type: bucket_type.into(), name: bucket.into() };
        let state = self.state();
        let object = state.own_replica().get(&Location { bucket, key: key.into() })?;
        let (siblings, clock) = object.contents(false);
        Some(StoredObject { vclock: clock.encode(), siblings })
    }

    /// Returns the keys of a bucket's objects, sorted, without tombstones.
    #[must_use]
    pub fn keys(&self, bucket_type: impl Into<Blob>, bucket: impl Into<Blob>) -> Vec<Blob> {
        let state = self.state();
        let objects = state.own_replica().buckets.get(&Bucket { bucket_type: bucket_type.into(), name: bucket.into() });
        let live = objects.into_iter().flatten().filter(|(_, object)| !object.is_tombstone());
        live.map(|(key, _)| key.clone()).collect()
    }

    /// Returns the buckets of a type that hold objects, sorted.
    #[must_use]
    pub fn buckets(&self, bucket_type: impl Into<Blob>) -> Vec<Blob> {
        let bucket_type = bucket_type.into();
        let state = self.state();
        let live = state.own_replica().buckets.iter().filter(|(bucket, objects)| {
            bucket.bucket_type == bucket_type && objects.values().any(|object| !object.is_tombstone())
        });
        live.map(|(bucket, _)| bucket.name.clone()).collect()
    }

    /// Returns the number of objects, without tombstones.
    #[must_use]
    pub fn len(&self) -> usize {
        let state = self.state();
        state.own_replica().buckets.values().flat_map(Objects::values).filter(|object| !object.is_tombstone()).count()
    }

    /// Reports whether there are no objects.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Removes all objects and tombstones, at each node of a cluster. Bucket types and properties stay.
    pub fn clear(&self) {
        let _ = self.change(|state| {
            state.clear();
            Ok(())
        });
    }

    /// Creates a bucket type with these properties, active at once. It replaces a type of the same name.
    pub fn create_bucket_type(&self, name: impl Into<Blob>, props: &RpbBucketProps) {
        let name = name.into();
        let subject = Subject::BucketType(name.clone());
        let _ = self.change(|state| {
            state.change_props(&subject, |types| types.create(name, props));
            Ok(())
        });
    }

    /// Returns the names of all bucket types, sorted.
    ///
    /// ```
    /// use riak_testkit::Node;
    ///
    /// let store = Node::builder().bucket_type("accounts", &<_>::default()).build_store();
    /// assert_eq!(store.bucket_types()[..3], ["accounts", "counters", "default"]);
    /// ```
    #[must_use]
    pub fn bucket_types(&self) -> Vec<Blob> {
        self.state().types.names().cloned().collect()
    }

    /// Returns the properties of a bucket, or `None` if there is no such type.
    #[must_use]
    pub fn bucket_props(&self, bucket_type: impl Into<Blob>, bucket: impl Into<Blob>) -> Option<RpbBucketProps> {
        let bucket = Bucket { bucket_type: bucket_type.into(), name: bucket.into() };
        self.state().types.of_bucket(&bucket).map(Arc::unwrap_or_clone)
    }

    pub(crate) fn get_bucket(&self, bucket: Bucket) -> Result<RpbGetBucketResp, Refusal> {
        let props = self.state().types.of_bucket(&bucket).ok_or(Refusal::NoTypeNamed(bucket.bucket_type))?;
        Ok(RpbGetBucketResp::new(Arc::unwrap_or_clone(props)))
    }

    pub(crate) fn set_bucket(&self, bucket: &Bucket, props: &RpbBucketProps) -> Result<(), Refusal> {
        let subject = Subject::Bucket(bucket.clone());
        self.change(|state| state.change_props(&subject, |types| types.set_bucket(bucket, props)))
    }

    pub(crate) fn reset_bucket(&self, bucket: Bucket) -> Result<(), Refusal> {
        let subject = Subject::Bucket(bucket.clone());
        self.change(|state| {
            state.change_props(&subject, |types| types.set_own_props(bucket, None));
            Ok(())
        })
    }

    pub(crate) fn get_type(&self, bucket_type: &Blob) -> Result<RpbGetBucketResp, Refusal> {
        let props = self.state().types.of_type(bucket_type).cloned();
        Ok(RpbGetBucketResp::new(props.ok_or_else(|| Refusal::InvalidType(bucket_type.clone()))?))
    }

    pub(crate) fn set_type(&self, bucket_type: &Blob, props: &RpbBucketProps) -> Result<(), Refusal> {
        let subject = Subject::BucketType(bucket_type.clone());
        self.change(|state| state.change_props(&subject, |types| types.set_type(bucket_type, props)))
    }

    pub(crate) fn list_buckets(&self, request: &RpbListBucketsReq) -> Result<ScanResults<Vec<Blob>>, Refusal> {
        self.state().list_buckets(request)
    }

    pub(crate) fn list_keys(&self, request: &RpbListKeysReq) -> Result<ScanResults<Vec<Blob>>, Refusal> {
        self.state().list_keys(request)
    }

    pub(crate) fn index(&self, request: &RpbIndexReq) -> Result<ScanResults<RpbIndexResp>, Refusal> {
        self.state().index(request)
    }

    pub(crate) fn cs_bucket(&self, request: &RpbCSBucketReq) -> Result<ScanResults<Vec<RpbIndexObject>>, Refusal> {
        self.state().cs_bucket(request)
    }

    /// Returns the preference list of a key. As in Riak, it has no fallbacks, because all members are taken as up.
    pub(crate) fn preflist(&self, request: &RpbGetBucketKeyPreflistReq) -> Result<Vec<PreflistEntry>, Refusal> {
        check_names(request.r#type.as_ref(), &request.bucket, Some(&request.key))?;
        let location = Location::named(request.r#type.as_ref(), &request.bucket, &request.key);
        let state = self.state();
        let props = state.props(&location.bucket)?;
        Ok(state.primaries(&location, bucket_props::n_val(&props)))
    }
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            clock: Clock::system(),
            seed: None,
            delete_mode: DeleteMode::default(),
            conditional_put_mode: ConditionalPutMode::default(),
            ring_size: None,
            result_parts: PartSettings::default(),
            limits: Limits::default(),
            types: BucketTypes::new(),
            handoff_delay: Duration::ZERO,
        }
    }
}

impl State {
    /// Returns the properties of a bucket.
    fn props(&self, bucket: &Bucket) -> Result<Arc<RpbBucketProps>, Refusal> {
        self.types.of_bucket(bucket).ok_or(Refusal::NoType)
    }

    /// Returns the replica of this node's own partitions.
    fn own_replica(&self) -> &Replica {
        self.replicas.at(Site { node: self.current_node, owner: self.current_node })
    }

    /// Removes all objects.
    fn clear(&mut self) {
        for site in self.replicas.sites() {
            let all: Vec<Location> = self.replicas.at(site).objects().map(|(location, _)| location).collect();
            for location in all {
                self.set(site, &location, None);
            }
        }
    }

    /// Returns the number of the next scan.
    fn next_scan(&mut self) -> u32 {
        self.scans = self.scans.wrapping_add(1);
        self.scans
    }
}

/// The longest key that a node stores, in bytes.
const MAX_KEY_LEN: usize = 65_536;

/// Refuses a write with a longer key, because a real node crashes on it. Reads and deletes of such a key find no
/// object.
fn check_key(key: Option<&Blob>) -> Result<(), Refusal> {
    if key.is_some_and(|key| key.len() > MAX_KEY_LEN) {
        return Err(Refusal::Crash("throw:{error,key_too_large}:[{riak_object,new,4,[]}]".to_owned()));
    }
    Ok(())
}

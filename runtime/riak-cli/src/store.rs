//! [`ObjectWriter`]: writes the objects of an import.
//!
//! An import may be interrupted and started again, and a write may be applied although its response is lost. So that no
//! value is lost or stored twice:
//!
//! 1. Each attempt reads the object first, and writes only what is missing.
//! 2. A read does not show a write that Riak has received but not applied yet. [`ObjectWriter::store`] therefore waits
//!    for [`SETTLE_TIME`] before it repeats a failed attempt.
//! 3. Another import may have been interrupted a moment ago, after it had sent a write of the same object. So the first
//!    attempt waits as well, unless writing the object twice does no harm.
//!
//! Invariant: only [`Overwrite`] lets an import change an object that existed before, or an erased one.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use riak_client::client::{Cluster, With};
use riak_client::object::ConcurrentWrites;
use riak_client::riak::{RpbBucketProps, RpbGetBucketReq};
use riak_client::riak_dt::DtUpdateReq;
use riak_client::riak_kv::{RpbGetReq, RpbPutReq};
use riak_client::{CallError, CallOptions, Location, Riak, ServerErrorKind, VClock};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use crate::data_type::DataTypeValue;
use crate::object::{self, ExportedObject, Sibling};
use crate::outage::max_wait;

/// How long to wait for a write whose client has ended, or has lost its connection. A frozen node can apply the write
/// even later.
const SETTLE_TIME: Duration = Duration::from_secs(3);

/// What an import may overwrite.
#[derive(Clone, Copy, clap::Args)]
pub(crate) struct Overwrite {
    /// Overwrite existing objects; erased objects are skipped all the same
    #[arg(long)]
    pub(crate) replace: bool,
    /// Write objects under the keys of erased ones; with a backup, this brings the erased data back
    #[arg(long)]
    reuse_erased_keys: bool,
}

/// The result of importing an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ImportOutcome {
    Written,
    /// The object existed, and was not changed.
    Unchanged,
    /// The object is erased, and was not written.
    Erased,
}

/// Why an object was not stored.
#[derive(Debug)]
pub(crate) enum StoreError {
    Call(CallError),
    /// An increment of a counter has no response. It may have been applied, and is not repeated, because it would count
    /// twice.
    IncrementUnconfirmed(CallError),
    /// The object has siblings, and its bucket, which has these properties, keeps none.
    Siblings(Box<RpbBucketProps>),
    /// The object has the first of the imported siblings, and no other values. Nothing shows whether an earlier import
    /// was interrupted, or an application has resolved the siblings.
    OnlyOldestSiblings,
    /// The object has a plain value, and it has or would get a data type as a sibling.
    Mixed,
    /// No request can store this object, for the reason in the text.
    Invalid(String),
    /// The import was interrupted before the object was written.
    Interrupted,
}

/// What the failure of an attempt means for the next one.
enum AttemptFailure {
    /// Another attempt would fail as well.
    Final,
    /// The write may have been applied. So another attempt follows, whose read usually shows whether it was.
    Unconfirmed,
    /// Nothing was written.
    NotApplied,
}

impl AttemptFailure {
    fn of(error: &CallError) -> Self {
        // A strongly consistent write has conflicted with another write, and only a read shows which one has won.
        if error.is(ServerErrorKind::Conflict) {
            return Self::Unconfirmed;
        }
        match (error.is_transient(), error.may_have_been_applied()) {
            (false, _) => Self::Final,
            (true, true) => Self::Unconfirmed,
            (true, false) => Self::NotApplied,
        }
    }
}

/// The writes that an object needs. Each value is written by a put of its own.
enum SiblingPlan {
    Unchanged,
    /// Writes `first` as the object's only value, and then adds `siblings`.
    Create {
        first: Sibling,
        siblings: Vec<Sibling>,
    },
    /// Adds these values to those of the object.
    Add(Vec<Sibling>),
}

/// Stores objects. Clones share the connections.
#[derive(Clone)]
pub(crate) struct ObjectWriter {
    riak: Riak<With<Cluster>>,
    overwrite: Overwrite,
    /// From this time on, the writes of an earlier, interrupted import are assumed to have ended.
    earlier_writes_settled_at: Instant,
    is_interrupted: watch::Receiver<bool>,
}

impl ObjectWriter {
    /// Creates the writer of an import that starts now. No attempt begins after `is_interrupted` has become true.
    pub(crate) fn new(riak: &Riak, overwrite: Overwrite, is_interrupted: watch::Receiver<bool>) -> Self {
        // A call with a deadline waits for nodes that restart.
        let riak = riak.with(CallOptions::new().timeout(max_wait(riak)));
        Self { riak, overwrite, earlier_writes_settled_at: Instant::now() + SETTLE_TIME, is_interrupted }
    }

    /// Stores an object. If nodes restart meanwhile, waits for them. `was_created` is set when this import sends the
    /// object's first value, so that a later attempt may add the siblings that are missing.
    pub(crate) async fn store(
        mut self,
        object: ExportedObject,
        was_created: &AtomicBool,
    ) -> Result<ImportOutcome, StoreError> {
        let location = object.location();
        if Instant::now() < self.earlier_writes_settled_at && !self.is_repeatable(&object, &location).await {
            self.pause_until(self.earlier_writes_settled_at).await?;
        }
        // A call that waits for a node ends shortly before its deadline. No second wait of that length follows.
        let max_wait = max_wait(&self.riak);
        let retry_until = Instant::now() + max_wait.saturating_sub(SETTLE_TIME).max(max_wait / 2);
        loop {
            if *self.is_interrupted.borrow() {
                return Err(StoreError::Interrupted);
            }
            let is_last = Instant::now() > retry_until;
            let error = match self.try_to_store(&location, object.clone(), was_created).await {
                Err(StoreError::Call(error)) => error,
                stored => return stored,
            };
            let is_repeated = match AttemptFailure::of(&error) {
                AttemptFailure::Final => false,
                // Even if the time has passed while this attempt waited for the response.
                AttemptFailure::Unconfirmed => !is_last,
                AttemptFailure::NotApplied => Instant::now() <= retry_until,
            };
            if !is_repeated {
                return Err(error.into());
            }
            self.pause_until(Instant::now() + SETTLE_TIME).await?;
        }
    }

    /// Reports whether a second write of the same object changes nothing. Otherwise, the second write adds a sibling, or
    /// increments a counter again.
    async fn is_repeatable(&self, object: &ExportedObject, location: &Location) -> bool {
        if object.data.is_some() {
            return !object.has_counter();
        }
        let writes = self.riak.objects().concurrent_writes(location).await;
        matches!(writes, Ok(ConcurrentWrites::Overwritten | ConcurrentWrites::Refused))
    }

    async fn pause_until(&mut self, end: Instant) -> Result<(), StoreError> {
        tokio::select! {
            // Also returns if the sender was dropped, because the program ends.
            _ = self.is_interrupted.wait_for(|is_interrupted| *is_interrupted) => Err(StoreError::Interrupted),
            () = sleep_until(end) => Ok(()),
        }
    }

    async fn try_to_store(
        &self,
        location: &Location,
        object: ExportedObject,
        was_created: &AtomicBool,
    ) -> Result<ImportOutcome, StoreError> {
        match object.data {
            Some(_) if !object.values.is_empty() => {
                Err(StoreError::Invalid("the line has both `values` and `data`: remove one of the two".to_owned()))
            }
            Some(data) => self.store_data_type(location, &data).await,
            None if object.values.is_empty() => {
                Err(StoreError::Invalid("the line has neither `values` nor `data`".to_owned()))
            }
            None => self.store_siblings(location, object::without_hidden_values(object.values), was_created).await,
        }
    }

    async fn store_siblings(
        &self,
        location: &Location,
        imported: Vec<Sibling>,
        was_created: &AtomicBool,
    ) -> Result<ImportOutcome, StoreError> {
        // Whether a single value is written does not depend on the content of an existing object.
        let head = (imported.len() == 1).then_some(true);
        let found = self.riak.objects().fetch_or_fail(RpbGetReq { head, ..location.get() }).await?;
        let (vclock, is_erased) = (found.vclock().cloned(), found.is_erased());
        let existing = match object::siblings(found) {
            _ if is_erased && imported.iter().any(Sibling::is_erasure_marker) => return Ok(ImportOutcome::Unchanged),
            _ if is_erased && !self.overwrite.reuse_erased_keys => return Ok(ImportOutcome::Erased),
            _ if is_erased => Vec::new(),
            existing if !self.overwrite.replace => existing,
            existing if existing.iter().any(Sibling::is_data_type) && existing.iter().any(Sibling::is_plain_value) => {
                return Err(StoreError::Mixed);
            }
            _ => Vec::new(),
        };
        match SiblingPlan::new(imported, &existing)? {
            SiblingPlan::Unchanged => Ok(ImportOutcome::Unchanged),
            SiblingPlan::Create { first, siblings } => {
                if !siblings.is_empty() || first.is_erasure_marker() {
                    self.check_siblings_are_kept(location).await?;
                }
                was_created.store(true, Ordering::Relaxed);
                let written = if is_erased {
                    self.riak.objects().reuse_erased_key(location, first.into()).await
                } else {
                    self.write_only_value(location, vclock, first).await
                };
                match written {
                    Ok(()) => self.add_siblings(location, siblings).await,
                    Err(error) if is_refused_as_existing(&error) => Ok(ImportOutcome::Unchanged),
                    Err(error) => Err(error.into()),
                }
            }
            SiblingPlan::Add(_) if !was_created.load(Ordering::Relaxed) => Err(StoreError::OnlyOldestSiblings),
            SiblingPlan::Add(siblings) => {
                self.check_siblings_are_kept(location).await?;
                self.add_siblings(location, siblings).await
            }
        }
    }

    async fn check_siblings_are_kept(&self, location: &Location) -> Result<(), StoreError> {
        let get = RpbGetBucketReq {
            r#type: location.bucket_type().cloned(),
            ..RpbGetBucketReq::new(location.bucket().clone())
        };
        let props = self.riak.buckets().get_props(get).await?.props;
        match ConcurrentWrites::from(&props) {
            ConcurrentWrites::Kept => Ok(()),
            _ => Err(StoreError::Siblings(Box::new(props))),
        }
    }

    async fn add_siblings(&self, location: &Location, siblings: Vec<Sibling>) -> Result<ImportOutcome, StoreError> {
        for sibling in siblings {
            // Not `store_blindly`, which refuses line breaks in metadata that the exported cluster has accepted.
            let put = RpbPutReq {
                r#type: location.bucket_type().cloned(),
                key: Some(location.key().clone()),
                ..RpbPutReq::new(location.bucket().clone(), sibling.into())
            };
            self.riak.kv().put(put).await?;
        }
        Ok(ImportOutcome::Written)
    }

    /// Creates an object, or replaces all values of an existing one. Without `replace`, fails if the object was created
    /// since the read.
    async fn write_only_value(
        &self,
        location: &Location,
        vclock: Option<VClock>,
        value: Sibling,
    ) -> Result<(), CallError> {
        // `Objects::create` would read the object again. A tombstone does not count as an object for `if_none_match`.
        let put = RpbPutReq {
            r#type: location.bucket_type().cloned(),
            key: Some(location.key().clone()),
            vclock: vclock.map(Into::into),
            if_none_match: (!self.overwrite.replace).then_some(true),
            ..RpbPutReq::new(location.bucket().clone(), value.into())
        };
        self.riak.kv().put(put).await.map(drop)
    }

    async fn store_data_type(&self, location: &Location, data: &DataTypeValue) -> Result<ImportOutcome, StoreError> {
        let found = self.riak.objects().fetch_or_fail(RpbGetReq { head: Some(true), ..location.get() }).await?;
        if found.is_erased() {
            return Ok(ImportOutcome::Erased);
        }
        let current = match &object::siblings(found)[..] {
            [] => None,
            _ if !self.overwrite.replace => return Ok(ImportOutcome::Unchanged),
            // An update of a data type keeps plain values as its siblings.
            existing if existing.iter().any(Sibling::is_plain_value) => return Err(StoreError::Mixed),
            _ => object::fetch_data_type(&self.riak, location).await?,
        };
        let (op, context) = data.operation(current).map_err(StoreError::Invalid)?;
        let bucket_type = location.bucket_type().cloned().unwrap_or_else(|| "default".into());
        let update = DtUpdateReq {
            key: Some(location.key().clone()),
            context: context.map(|context| context.as_bytes().clone()),
            ..DtUpdateReq::new(location.bucket().clone(), bucket_type, op)
        };
        match self.riak.data_types().update(update).await {
            Err(error) if data.has_counter() && error.may_have_been_applied() => {
                Err(StoreError::IncrementUnconfirmed(error))
            }
            updated => Ok(updated.map(|_| ImportOutcome::Written)?),
        }
    }
}

/// Reports whether a write was refused because its object exists. An operation that has lost all its races has the same kind
/// of error.
fn is_refused_as_existing(error: &CallError) -> bool {
    error.is(ServerErrorKind::ConditionFailed) && !matches!(error, CallError::Operation { .. })
}

impl SiblingPlan {
    /// Decides how to write the `imported` values of an object that has the `existing` values.
    ///
    /// # Errors
    ///
    /// If no request can write one of the values.
    fn new(mut imported: Vec<Sibling>, existing: &[Sibling]) -> Result<Self, StoreError> {
        if imported.len() == 1 && !existing.is_empty() {
            return Ok(Self::Unchanged);
        }
        // The last value that is written becomes the newest sibling. A tombstone is written after all values, because
        // it deletes the object if it is the only sibling.
        imported.sort_by_key(|sibling| (sibling.deleted, sibling.last_modified));
        let mut siblings = siblings_to_add(imported, existing);
        if siblings.iter().any(Sibling::is_data_type) {
            let text = "the value is a data type in the form that Riak stores it in, which no request can write";
            return Err(StoreError::Invalid(text.to_owned()));
        }
        Ok(match siblings.len() {
            0 => Self::Unchanged,
            _ if existing.is_empty() => Self::Create { first: siblings.remove(0), siblings },
            _ => Self::Add(siblings),
        })
    }
}

/// Returns the siblings that an interrupted attempt would not have written yet. `imported` is in the order in which an
/// import writes.
///
/// An interrupted attempt leaves an object with the first values of `imported`. If the `existing` values are any others,
/// an application has written the object, so nothing is missing.
fn siblings_to_add(mut imported: Vec<Sibling>, existing: &[Sibling]) -> Vec<Sibling> {
    let contains =
        |siblings: &[Sibling], wanted: &Sibling| siblings.iter().any(|it| it.normalized() == wanted.normalized());
    let written_count = imported.iter().take_while(|sibling| contains(existing, sibling)).count();
    if existing.iter().all(|sibling| contains(&imported[..written_count], sibling)) {
        imported.split_off(written_count)
    } else {
        Vec::new()
    }
}

impl From<CallError> for StoreError {
    fn from(error: CallError) -> Self {
        Self::Call(error)
    }
}

//! Builds the content that each kind of write stores, from the program's object and the siblings that were read.
//!
//! A write has five steps. In this example, the type declares only `age`, and the program adds one to it:
//!
//! | step | where | returns | example |
//! |--|--|--|--|
//! | 1. read | [`read`](super::read) | a [`StoredObject`] | `{"age":36,"note":"x"}` is read as `age: 36` |
//! | 2. stamp | [`stamping`](super::stamping) | a [`StampedObject`] | `age` is 37, and gets the time of the write |
//! | 3. compare | `format::undeclared::compare` | the losses of each sibling | the type would lose `note` |
//! | 4. patch | `format::undeclared::patch` | the content | `{"age":{"$at":…,"$value":37},"note":"x"}` |
//! | 5. verify | [`verify`](super::verify) | that content, or a refusal | the content is read back as `age: 37` |
//!
//! [`Typed::patch`] runs the steps 3 and 4. A write that keeps nothing of a stored object, such as `create`,
//! leaves out the steps that it does not need.
//!
//! The functions here do no I/O. Each public method fetches the object if it needs to, and stores the result of its
//! function:
//!
//! | public method | function |
//! |--|--|
//! | `create` | `encode_new` |
//! | `save_blindly` | `encode_blind` |
//! | `save` of an object with the vector clock of a read | `encode_after_read` |
//! | `save` without a clock | `encode_over`, or `encode_new` if the type needs a clock |
//! | `replace` | `encode_replacement` |
//! | `update` and its variants | `update_round`, and `fallback` for `update_or_create` |
//! | `resolve` | `resolve_round` |
//! | `merge_siblings`, and a write whose put reports siblings | `encode_merge_of` |
//!
//! # Glossary
//!
//! - A *content* is one value with its indexes and metadata. *Siblings* are the contents that concurrent writes have left
//!   under one key.
//! - A *stamp* is the time of a member's last change. The *baseline* is the object before the program's change, with which
//!   step 2 compares the changed object.
//! - A *rank* is a metadata entry that says that an object began as a fallback, or with a `replace`. In a merge, it decides
//!   between values without stamps.
//! - A *round* is one attempt to read, change and store an object. A write can take several rounds.
//! - `T::WALK_MEMBERS` is `Some` if a write has to compare members with a baseline, to stamp or to refuse their changes.
//!   `T::RECORDS_CHANGES` is true if a merge other than `merge = max` needs that comparison.

use std::collections::HashSet;

use riak_runtime::Blob;
use riak_runtime::client::Call;

use super::merge::{Start, Walk};
use super::object::{Purpose, ReadClock, comparable_name};
use super::read::{Result, StoredObject, StoredSiblings};
use super::stamping::{Baseline, StampedObject};
use super::{MergeRule, ObjectError, RiakObject, RiakTerm, Typed, ValueFault, newest_first, newest_value};
use crate::Fetched;
use crate::object::Changed;
use crate::riak::RpbPair;
use crate::riak_kv::RpbContent;
use crate::sibling_metrics::SiblingOutcome;

/// An object as an update has written it, and the result of its change.
pub(super) struct Updated<T, R> {
    pub(super) object: T,
    pub(super) result: R,
}

/// When the merge of siblings is stored.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Need {
    /// In any case, as for `merge_siblings`.
    Always,
    /// Only if the merge has an index term that no sibling has. Riak indexes only the siblings, so a query for that term
    /// would miss the object.
    IfTermIsMissing,
}

impl<T: RiakObject, C: Call> Typed<T, C> {
    /// Returns the content of a `create`.
    pub(super) fn encode_new(&self, object: &T) -> Result<RpbContent> {
        self.patch_and_verify(&object.key().to_term(), object, &StoredSiblings::default())
    }

    /// Returns the content of a `save_blindly`.
    pub(super) fn encode_blind(&self, key: &Blob, object: &T) -> Result<RpbContent> {
        self.verify(key, object, self.serialize(object, Purpose::Save)?, &[])
    }

    /// Returns the content with which a `save` replaces the `contents` from which its object was read.
    pub(super) fn encode_after_read(&self, key: &Blob, object: &T, contents: &[RpbContent]) -> Result<RpbContent> {
        let stored = if T::WALK_MEMBERS.is_some() { self.read(key, contents, None)? } else { None };
        // Without a baseline, there is nothing to stamp.
        let Some(StoredObject { object: mut baseline, siblings }) = stored else {
            return self.patch_and_verify(key, object, &self.read_siblings(key, contents));
        };
        // The object is stamped as a copy, which is made by encoding and decoding, and that can round a value. So the
        // baseline is encoded and decoded too, because the rounding would otherwise count as a change by the program.
        if !siblings.are_round_trips_exact() {
            baseline = self.read_back(key, &baseline, &self.serialize(&baseline, Purpose::Save)?, Purpose::Verify)?;
        }
        let stamped = self.stamp(key, self.copy(key, object)?, Baseline::Stored(baseline))?;
        self.encode_change(key, &stamped.object, &siblings)
    }

    /// Returns the content with which a `save` without a clock replaces the siblings in `found`. If the type has a merge
    /// function, `object` is merged with the stored object. Otherwise it overwrites that object.
    pub(super) fn encode_over(&self, key: &Blob, object: &T, found: &Fetched) -> Result<RpbContent> {
        let contents = found.contents();
        if let MergeRule::Function(merge) = T::MERGE
            && let Some(mut stored) = Self::count_outcome(contents, self.read(key, contents, found.vclock()))?
        {
            let mut merged = self.copy(key, object)?;
            merge(&mut merged, stored.object);
            stored.siblings.is_merged_into_object = true;
            return self.patch_and_verify(key, &merged, &stored.siblings);
        }
        self.patch_and_verify(key, object, &self.read_siblings(key, contents))
    }

    /// Returns the content with which a `replace` overwrites `contents`.
    pub(super) fn encode_replacement(&self, key: &Blob, object: &T, contents: &[RpbContent]) -> Result<RpbContent> {
        if !T::RECORDS_CHANGES {
            return self.verify(key, object, self.serialize(object, Purpose::Save)?, contents);
        }
        // A replacement needs stamps too. Otherwise the merge with a concurrent update of one member could restore the old
        // values of all other members.
        let StampedObject { object, rank } =
            self.stamp(key, self.copy(key, object)?, Baseline::Overwritten(contents))?;
        let mut content = self.verify(key, &object, self.serialize(&object, Purpose::Save)?, contents)?;
        if let Some(rank) = rank {
            content.usermeta.push(rank);
        }
        Ok(content)
    }

    /// Returns the object from which `update_or_create` starts if nothing is stored.
    pub(super) fn fallback(&self, key: &Blob, initial: &T) -> Result<T> {
        // Each round decodes its own copy, because `T` need not be `Clone`.
        let copy = self.decode_as_stored(key, &self.serialize(initial, Self::COPY)?)?;
        let mut fallback = self.mark_as_read(key, copy)?;
        // Flags the members as initial values, which get a stamp only if the program changes them.
        self.walk(key, &mut fallback, None, Walk::MarkStart(Start::Initial))?;
        Ok(fallback)
    }

    /// Runs one round of an update: applies `change` to the object in `found`, or else to the result of `initial`. Returns
    /// the content to store, with the changed object and the result of `change`.
    pub(super) fn update_round<R, E: From<ObjectError>>(
        &self,
        key: &Blob,
        found: &Fetched,
        initial: impl Fn() -> Result<T>,
        change: impl Fn(&mut T) -> Result<R, E>,
    ) -> Result<Changed<Updated<T, R>>, E> {
        let contents = found.contents();
        // The baseline is decoded first, so that a field that defaults to the present time is not later in the baseline than
        // in the object. `?` comes later, so that `count_outcome` also counts siblings that cannot be read.
        let stored_baseline = self.stored_baseline(key, contents);
        let stored = Self::count_outcome(contents, self.read(key, contents, found.vclock()))?;
        let baseline = match stored {
            None if T::RECORDS_CHANGES => Baseline::Fallback(initial()?),
            _ => stored_baseline?,
        };
        let (mut object, siblings) = match stored {
            Some(stored) => (stored.object, stored.siblings),
            None => (initial()?, StoredSiblings::default()),
        };
        let result = change(&mut object)?;
        let mut stamped = self.stamp(key, object, baseline)?;
        self.check_same_key(key, &stamped.object)?;
        let mut content = self.encode_change(key, &stamped.object, &siblings)?;
        if let Some(rank) = stamped.rank {
            content.usermeta.push(rank);
        }
        // Clears the clock and the other fields that Riak sets, because they describe the value that is being replaced.
        stamped.object.forget_read();
        Ok(Changed { content: Some(content), result: Updated { object: stamped.object, result } })
    }

    /// Runs one round of a `resolve`: applies the program's `merge` to the siblings in `found`. With fewer than two values,
    /// it returns no content to store.
    pub(super) fn resolve_round(
        &self,
        key: &Blob,
        found: &Fetched,
        merge: impl Fn(Vec<T>) -> T,
    ) -> Result<Changed<Option<T>>> {
        let (contents, mut values) = (found.contents(), Vec::new());
        let (baseline, clock) = (self.stored_baseline(key, contents), ReadClock::new(found.vclock(), contents));
        let decode = |content| self.mark_as_read(key, self.decode(key, content, clock.as_ref(), Some(&mut values))?);
        let mut objects: Vec<T> = newest_first(contents).map(decode).collect::<Result<_>>()?;
        if objects.len() <= 1 {
            return Ok(Changed { content: None, result: objects.pop() });
        }
        SiblingOutcome::Merged.count(T::BUCKET);
        let mut merged = self.stamp(key, merge(objects), baseline?)?.object;
        self.check_same_key(key, &merged)?;
        let siblings = StoredSiblings { contents, values, is_merged_into_object: false };
        let content = self.patch_and_verify(key, &merged, &siblings)?;
        merged.forget_read();
        Ok(Changed { content: Some(content), result: Some(merged) })
    }

    /// Returns the content that replaces several siblings with their merge by the rule of the type; `None` if nothing has to
    /// be stored.
    pub(super) fn encode_merge_of(
        &self,
        key: &Blob,
        contents: &[RpbContent],
        need: Need,
    ) -> Result<Option<RpbContent>> {
        let baseline = self.stored_baseline(key, contents);
        let merged = match Self::count_outcome(contents, self.read(key, contents, None)) {
            Ok(Some(merged)) => merged,
            Err(error) if need == Need::Always => return Err(error),
            // Siblings that cannot be read have no merge that a query could miss. Each read reports them.
            _ => return Ok(None),
        };
        let is_listed = have_all_terms(contents, &self.serialize(&merged.object, Purpose::Terms)?.indexes);
        (need == Need::Always || !is_listed).then(|| self.encode_merge(key, merged, baseline?)).transpose()
    }

    /// Returns the content that replaces siblings with their merge.
    fn encode_merge(&self, key: &Blob, merged: StoredObject<'_, T>, baseline: Baseline<'_, T>) -> Result<RpbContent> {
        // Nothing has changed, so this adds no stamp. It is called because it also notes that each nested struct is still
        // where it was read. Only such a struct is patched field by field in step 4.
        let stamped = self.stamp(key, merged.object, baseline)?;
        self.patch_and_verify(key, &stamped.object, &merged.siblings)
    }

    /// Returns the content that replaces `siblings` with an object that the program has made from their merge.
    fn encode_change(&self, key: &Blob, object: &T, siblings: &StoredSiblings<'_>) -> Result<RpbContent> {
        // Step 4 refuses a write that removes a struct with undeclared data and adds another struct, because that may be a
        // move. A removal by the merge and an insertion by the program would look like a move, and the merge could also hide
        // a real move. So the siblings are first merged into one content, in memory, and the program's change is applied to
        // that content. The recursion ends there, because it has a single sibling.
        let may_keep_data = !self.drops_undeclared_fields && !siblings.are_round_trips_exact();
        if siblings.values.len() > 1 && may_keep_data {
            let baseline = self.stored_baseline(key, siblings.contents)?;
            if let Some(merged) = self.read(key, siblings.contents, None)? {
                let merged = self.encode_merge(key, merged, baseline)?;
                return self.encode_change(key, object, &self.read_siblings(key, &[merged]));
            }
        }
        self.patch_and_verify(key, object, siblings)
    }

    /// Runs the steps 3 to 5.
    fn patch_and_verify(&self, key: &Blob, object: &T, siblings: &StoredSiblings<'_>) -> Result<RpbContent> {
        let content = self.patch(object, siblings).map_err(|fault| {
            let content_type = newest_value(siblings.contents).and_then(|newest| newest.content_type.as_ref());
            self.bucket.refusal(key, content_type, fault)
        })?;
        self.verify(key, object, content, siblings.contents)
    }

    /// Fails unless `object` has the key under which it was read.
    fn check_same_key(&self, key: &Blob, object: &T) -> Result<()> {
        let reason = "an update cannot change the key: while nobody writes the object, `create` it with the new key, and if \
                      that succeeds, delete the old key";
        if object.key().has_term(key) { Ok(()) } else { Err(self.bucket.refusal(key, None, ValueFault::new(reason))) }
    }
}

/// Reports whether each of the `terms` is in one of the `siblings`.
fn have_all_terms(siblings: &[RpbContent], terms: &[RpbPair]) -> bool {
    let entry = |pair: &RpbPair| (comparable_name(&pair.key), pair.value.clone());
    let listed: HashSet<_> = siblings.iter().flat_map(|sibling| &sibling.indexes).map(entry).collect();
    terms.iter().all(|term| listed.contains(&entry(term)))
}

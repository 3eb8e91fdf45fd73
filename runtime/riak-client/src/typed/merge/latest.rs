//! [`Latest`]: a value of which the last change wins.

use std::cmp::Ordering;
use std::fmt;
use std::ops::{Deref, DerefMut};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::identity::{Identity, Path};
use super::origin::Origin;
use super::plain_form::{Form, Marked, reads_absent_field};
use super::plain_members::has_nan;
use super::stamp::Stamp;
use super::tracking::check_stamps;
use super::{MergeMember, Recording, Start, Walk, WriteKind};
use crate::typed::format::item::Notation;
use crate::typed::format::trace;
use crate::typed::thread_state::count_placement;
use crate::typed::{Terms, ValueFault};

/// A value of which the last change wins. A concurrent write that has not changed the value cannot undo a change.
///
/// Read and change it like a `T`, inside an update. An equal value that is stored alike is no change. The value is replaced
/// as a whole, so put values that belong together, such as an amount and its currency, into one `Latest`.
///
/// ```
/// use riak_client::{Latest, RiakObject};
///
/// #[derive(serde::Serialize, serde::Deserialize, RiakObject)]
/// #[riak(bucket = "pages", bucket_type = "siblings")]
/// struct Page {
///     #[riak(key)]
///     path: String,
///     #[riak(merge)]
///     title: Latest<String>,
///     #[riak(index, merge)]
///     editor: Latest<Option<String>>,
/// }
///
/// let mut page = Page { path: "/".into(), title: "Welcome".into(), editor: None.into() };
/// page.title.push('!');
/// page.editor.set(Some("ada".into()));
/// assert_eq!(page.title, "Welcome!");
/// ```
///
/// `==` alone decides about the order of a list or a tuple inside the value, and about a value that has a nonce, or a map whose
/// keys JSON cannot hold.
///
/// A fallback, or the default of an absent field, is not stored. So there, [`set`](Self::set) is a change even if the value stays
/// equal. A change through `*` or a method of `T` counts only if the value differs afterwards.
///
/// A change wins over each change that it has seen, and over the value with which another writer has created the object.
/// Between concurrent changes, the clocks of the writers decide.
///
/// The value is stored as a plain `T` until its first change, and then as `{"$at":1799152415123456,"$value":…}`, with the
/// microseconds since 1970. To tell these apart, `T` is read without hints about its type. So a write fails if `T` needs
/// them, as a JSON number of more than 64 bits does, or an `f64` with the feature `arbitrary_precision` of `serde_json`.
#[derive(Clone, Copy)]
pub struct Latest<T> {
    value: T,
    changed_at: Stamp,
    origin: Origin,
    identity: Identity,
}

/// What a write has done to a [`Latest`].
#[derive(Clone, Copy)]
enum Change {
    None,
    /// The write has filled an absent field with a value that was read elsewhere.
    Copy,
    Edit,
}

impl<T> Latest<T> {
    /// Wraps a value.
    pub const fn new(value: T) -> Self {
        Self { value, changed_at: Stamp::NONE, origin: Origin::Program, identity: Identity::NEW }
    }

    /// Returns a value as if it had been decoded, also one that JSON cannot hold.
    #[cfg(test)]
    pub(super) fn decoded(value: T) -> Self {
        Self { origin: Origin::Decoded, ..Self::new(value) }
    }

    /// Replaces the value.
    pub fn set(&mut self, value: T) {
        self.value = value;
        self.origin = Origin::Program;
    }

    /// Returns the value.
    pub fn into_inner(self) -> T {
        self.value
    }
}

impl<T: PartialEq + Serialize> MergeMember for Latest<T> {
    fn merge_sibling(&mut self, older: Self) {
        let older_wins = match older.changed_at.cmp(&self.changed_at) {
            Ordering::Equal if self.changed_at.is_none() || self.value == older.value => false,
            Ordering::Equal => tie_breaker(&older.value) > tie_breaker(&self.value),
            by_time => by_time.is_gt(),
        };
        if older_wins {
            *self = older;
        }
    }

    fn walk(&mut self, other: Option<&Self>, walk: Walk) -> Result<(), ValueFault> {
        match walk {
            Walk::MarkStart(start) => self.mark_start(start),
            Walk::RecordChanges(recording) => self.record_changes(other, recording)?,
            Walk::CheckReadBack => self.check_read_back(other)?,
        }
        Ok(())
    }

    fn was_read_at(&self, path: Option<Path>) -> bool {
        self.identity.was_read_at(path)
    }
}

impl<T: PartialEq + Serialize> Latest<T> {
    fn mark_start(&mut self, start: Start) {
        self.identity.mark_start(start);
        self.origin = self.origin.at_start(start, &self.value);
    }

    fn record_changes(&mut self, baseline: Option<&Self>, recording: Recording) -> Result<(), ValueFault> {
        self.identity.place_at(recording.path, baseline.is_some());
        let previous = baseline.map_or(Stamp::NONE, |baseline| baseline.changed_at);
        self.changed_at = match self.change_from(baseline, recording) {
            _ if recording.keeps_plain && previous.is_none() => Stamp::NONE,
            Change::Edit => previous.next()?,
            Change::Copy => Stamp::COPY,
            // A fallback can be an object that was read, whose stamps must not count.
            Change::None if recording.kind == WriteKind::Fallback => Stamp::NONE,
            Change::None => previous,
        };
        Ok(())
    }

    /// Fails unless the stamp is that of `original`. Takes over what no encoding has, so that this value can serve as a copy.
    fn check_read_back(&mut self, original: Option<&Self>) -> Result<(), ValueFault> {
        let Some(original) = original else { return Ok(()) };
        self.identity = original.identity;
        self.origin = original.origin.after_borrow(&original.value);
        check_stamps(self.changed_at == original.changed_at)
    }

    /// Decides whether this value is a change. `baseline` is the value before the write; `None` in a new entry of a map.
    fn change_from(&self, baseline: Option<&Self>, recording: Recording) -> Change {
        let is_same = || baseline.is_some_and(|baseline| self.is_same(baseline, recording.path));
        let if_different = |change| if is_same() { Change::None } else { change };
        // A function in `deserialize_with` may have borrowed the stored value, which then still has its stamp.
        let has_stamp = |baseline: &Self| recording.kind == WriteKind::Update && !baseline.changed_at.is_none();
        let is_stored = baseline.is_some_and(|baseline| baseline.origin == Origin::Decoded || has_stamp(baseline));
        let is_copy = baseline.is_some() && self.identity.is_copy(recording);
        match self.origin.after_borrow(&self.value) {
            _ if recording.kind == WriteKind::Replacement => Change::Edit,
            _ if is_stored => if_different(Change::Edit),
            // From here on, any baseline is a fallback or a default. A default can vary, so an untouched one is not compared.
            Origin::Initial(_) if baseline.is_none() || self.was_read_at(Some(recording.path)) => Change::None,
            Origin::Initial(_) | Origin::Decoded if is_copy => if_different(Change::Copy),
            Origin::Initial(_) | Origin::Borrowed(_) | Origin::Decoded => if_different(Change::Edit),
            Origin::Program => Change::Edit,
        }
    }

    /// Reports whether the value is equal to the stored one, and is stored alike. `==` alone ignores the offset of a time, for
    /// example.
    fn is_same(&self, stored: &Self, path: Path) -> bool {
        let is_equal = self.value == stored.value;
        // Most values of an update are untouched, and need not be serialized.
        let is_untouched = self.origin == Origin::Decoded && self.changed_at == stored.changed_at;
        if is_equal && is_untouched && self.was_read_at(Some(path)) {
            return true;
        }
        if !(is_equal || has_nan(&self.value) && has_nan(&stored.value)) {
            return false;
        }
        // A trace ignores the order of collections, because two equal `HashSet`s differ in it.
        let trace_of = |latest: &Self| trace(&latest.value, Notation::Json).ok();
        let stored_trace = trace_of(stored);
        // A value with a nonce is written differently each time, so only `==` can compare it.
        trace_of(self) == stored_trace || is_equal && trace_of(stored) != stored_trace
    }
}

/// Orders values with the same stamp alike in all programs. The sorted bytes come first, because a `HashMap` writes its
/// entries in another order each time.
fn tie_breaker(value: &impl Serialize) -> [Vec<u8>; 2] {
    let json = serde_json::to_vec(value).unwrap_or_default();
    let mut sorted = json.clone();
    sorted.sort_unstable();
    [sorted, json]
}

/// The stored form of a value that was changed. `deny_unknown_fields` refuses a field beside `$value`, where no program looks
/// for it.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Stamped<T> {
    #[serde(rename = "$at")]
    changed_at: Stamp,
    #[serde(rename = "$value")]
    value: T,
}

impl<T> Marked for Stamped<T> {
    const KEYS: &[&str] = &["$at", "$value"];
}

impl<T: Serialize> Serialize for Latest<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { value, changed_at, .. } = self;
        count_placement(self.identity.placement);
        if changed_at.is_none() {
            value.serialize(serializer)
        } else {
            Stamped { changed_at: *changed_at, value }.serialize(serializer)
        }
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Latest<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (value, changed_at) = match Form::deserialize(deserializer)? {
            Form::Plain(value) => (value, Stamp::NONE),
            Form::Marked(Stamped { changed_at, value }) => (value, changed_at),
        };
        let origin = if reads_absent_field::<D>() { Origin::DEFAULT } else { Origin::Decoded };
        Ok(Self { value, changed_at, origin, identity: Identity::NEW })
    }
}

impl<T: Default> Default for Latest<T> {
    fn default() -> Self {
        Self { origin: Origin::DEFAULT, ..Self::new(T::default()) }
    }
}

impl<T> From<T> for Latest<T> {
    fn from(value: T) -> Self {
        Self::new(value)
    }
}

impl From<&str> for Latest<String> {
    fn from(text: &str) -> Self {
        Self::new(text.to_owned())
    }
}

impl<T> Deref for Latest<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> DerefMut for Latest<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.origin = self.origin.borrowed();
        &mut self.value
    }
}

/// Compares only the values.
impl<T: PartialEq> PartialEq for Latest<T> {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl<T: Eq> Eq for Latest<T> {}

impl<T: PartialEq> PartialEq<T> for Latest<T> {
    fn eq(&self, other: &T) -> bool {
        self.value == *other
    }
}

impl PartialEq<&str> for Latest<String> {
    fn eq(&self, other: &&str) -> bool {
        self.value == *other
    }
}

impl<T: fmt::Debug> fmt::Debug for Latest<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

impl<T: fmt::Display> fmt::Display for Latest<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

#[diagnostic::do_not_recommend]
impl<T: Terms> Terms for Latest<T> {
    type Term = T::Term;
    const SEVERAL: bool = T::SEVERAL;

    fn terms(&self) -> impl Iterator<Item = &T::Term> {
        self.value.terms()
    }

    fn of_terms(_: Vec<T::Term>) -> Result<Self, ValueFault> {
        Err(ValueFault::new("metadata has no place for the stamp of a `Latest`: store the member in the value"))
    }
}

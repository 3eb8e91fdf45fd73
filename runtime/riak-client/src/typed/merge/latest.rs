//! [`Latest`]: a value of which the last change wins.

use std::cmp::Ordering;
use std::fmt;
use std::ops::{Deref, DerefMut};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::identity::Identity;
use super::key_path::{KeyPath, MemberCounts};
use super::plain_form::{Form, Marked};
use super::stamp::Stamp;
use super::{Comparison, MergeMember, Recording, check_stamps, has_nan};
use crate::typed::format::item::Notation;
use crate::typed::format::trace;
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
    /// `None` unless the value was decoded.
    key_path: Option<KeyPath>,
    identity: Identity,
}

/// Where a value comes from. If nothing is stored in its place, the origin decides whether the value is a change.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// The value is a default, or has come with a new entry or a fallback object, and is untouched since.
    Initial,
    /// The value was decoded, and is untouched since.
    Decoded,
    /// The program has given the value, or has had a mutable reference to it.
    Program,
}

impl<T> Latest<T> {
    /// Wraps a value.
    pub const fn new(value: T) -> Self {
        Self { value, changed_at: Stamp::NONE, origin: Origin::Program, key_path: None, identity: Identity::New }
    }

    /// Replaces the value.
    pub fn set(&mut self, value: T) {
        **self = value;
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

    fn record_changes(&mut self, stored: Option<&Self>, recording: Recording) -> Result<(), ValueFault> {
        self.identity.record(stored.map(|stored| stored.identity), recording);
        let previous = stored.map_or(Stamp::NONE, |stored| stored.changed_at);
        if recording.comparison == Comparison::ReadBack {
            (self.origin, self.key_path) = stored.map_or((self.origin, self.key_path), |it| (it.origin, it.key_path));
            return check_stamps(stored.is_none() || self.changed_at == previous);
        }
        if recording.comparison == Comparison::Insertion {
            self.origin = if recording.is_inserted_entry { Origin::Program } else { Origin::Initial };
            return Ok(());
        }
        let is_change = match (stored, recording.comparison) {
            _ if recording.keeps_plain && previous.is_none() => false,
            (_, Comparison::Replacement) => true,
            (None, _) => self.origin != Origin::Initial,
            (Some(_), Comparison::Fallback) if self.origin != Origin::Initial => true,
            (Some(stored), _) => !self.is_same(stored),
        };
        // A fallback can be an object that was read, whose stamps must not count.
        let unchanged = if recording.comparison == Comparison::Fallback { Stamp::NONE } else { previous };
        self.changed_at = if is_change { previous.next()? } else { unchanged };
        Ok(())
    }

    fn count_members(&self, stored: &Self) -> MemberCounts {
        MemberCounts::of(self.key_path, stored.key_path)
    }
}

impl<T: PartialEq + Serialize> Latest<T> {
    /// Reports whether the value is equal to the stored one, and is stored alike. `==` alone ignores the offset of a time, for
    /// example.
    fn is_same(&self, stored: &Self) -> bool {
        let is_equal = self.value == stored.value;
        // Most values of an update are untouched, and need not be serialized.
        if is_equal && self.origin == Origin::Decoded && self.identity == Identity::InPlace {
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
        self.identity.count_as_serialized();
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
        Ok(Self {
            value,
            changed_at,
            origin: Origin::Decoded,
            key_path: Some(KeyPath::current()),
            identity: Identity::next(),
        })
    }
}

impl<T: Default> Default for Latest<T> {
    fn default() -> Self {
        Self { origin: Origin::Initial, identity: Identity::next(), ..Self::new(T::default()) }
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
        self.origin = Origin::Program;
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

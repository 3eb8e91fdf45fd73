//! [`MergeSet`]: a set whose removals survive a merge.

use std::collections::{BTreeSet, btree_set};
use std::fmt;
use std::ops::{Deref, DerefMut};
use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::identity::{Identity, Path};
use super::plain_form::{Form, Marked};
use super::removals::{FORGOTTEN, REMOVED, Removals};
use super::stamp::Stamp;
use super::{MergeMember, Recording, Start, Walk, WriteKind};
use crate::typed::thread_state::count_placement;
use crate::typed::{RiakTerm, Terms, ValueFault};

/// A set whose merge keeps each insertion and each removal. Read and change it like a `BTreeSet`, inside an update.
/// A removal wins over a concurrent insertion of the same element.
///
/// ```
/// use riak_client::{MergeSet, RiakObject};
///
/// #[derive(serde::Serialize, serde::Deserialize, RiakObject)]
/// #[riak(bucket = "users", bucket_type = "siblings")]
/// struct User {
///     #[riak(key)]
///     name: String,
///     #[riak(index, merge)]
///     roles: MergeSet<String>,
/// }
///
/// let mut ada = User { name: "ada".into(), roles: ["admin".into()].into() };
/// ada.roles.insert("editor".into());
/// ada.roles.remove("admin");
/// assert_eq!(ada.roles.len(), 1);
/// ```
///
/// For structs, use a [`MergeMap`](super::MergeMap). In a set, two concurrent edits give two elements, and an element with
/// fields that this program does not declare cannot be removed.
///
/// The set is stored as a list. A removed element stays at its end, as `{"$removed":["admin",1799152415123456]}`,
/// until you call [`forget_removals`](Self::forget_removals).
#[derive(Clone)]
pub struct MergeSet<T> {
    elements: BTreeSet<T>,
    removals: Removals<T>,
    identity: Identity,
}

impl<T> MergeSet<T> {
    /// Returns an empty set.
    #[must_use]
    pub const fn new() -> Self {
        Self { elements: BTreeSet::new(), removals: Removals::new(), identity: Identity::NEW }
    }
}

impl<T: Ord> MergeSet<T> {
    /// Drops the elements that were removed more than `age` ago: see
    /// [`MergeMap::forget_removals`](super::MergeMap::forget_removals).
    pub fn forget_removals(&mut self, age: Duration) {
        self.removals.forget_older_than(age);
    }
}

impl<T: Ord + Clone> MergeMember for MergeSet<T> {
    fn merge_sibling(&mut self, mut older: Self) {
        self.elements.retain(|element| !older.removals.is_removed_since(&self.removals, element));
        older.elements.retain(|element| !self.removals.is_removed_since(&older.removals, element));
        self.elements.extend(older.elements);
        self.removals.merge(older.removals);
        self.identity.is_decoded |= older.identity.is_decoded;
    }

    fn walk(&mut self, other: Option<&Self>, walk: Walk) -> Result<(), ValueFault> {
        match (walk, other) {
            (Walk::MarkStart(start @ Start::Read(_)), _) => self.identity.mark_start(start),
            (Walk::MarkStart(_), _) => self.removals.initial_keys = Some(self.elements.clone()),
            (Walk::RecordChanges(recording), baseline) => self.record_changes(baseline, recording)?,
            (Walk::CheckReadBack, Some(original)) => {
                self.identity = original.identity;
                self.removals.check_read_back(&original.removals)?;
            }
            (Walk::CheckReadBack, None) => {}
        }
        Ok(())
    }

    fn was_read_at(&self, path: Option<Path>) -> bool {
        self.identity.was_read_at(path)
    }
}

impl<T: Ord + Clone> MergeSet<T> {
    fn record_changes(&mut self, baseline: Option<&Self>, recording: Recording) -> Result<(), ValueFault> {
        self.identity.place_at(recording.path, baseline.is_some());
        let fills_absent_field = baseline.is_some_and(|it| !it.identity.is_decoded) && self.identity.is_copy(recording);
        // What the program has removed from a copy was never in the stored set that the copy overwrites.
        let overwrites = recording.kind == WriteKind::Update && baseline.is_some() && !fills_absent_field;
        let (initial, empty) =
            (self.removals.initial_keys.take().filter(|_| !overwrites).unwrap_or_default(), Self::new());
        let baseline = baseline.unwrap_or(&empty);
        let removed = baseline.difference(self).chain(initial.difference(self)).cloned().collect();
        // A copy keeps the removals of its source, so that an earlier copy in a sibling restores nothing.
        let of_source = (fills_absent_field && !recording.keeps_plain).then(|| self.removals.clone());
        self.removals.record(of_source.as_ref().unwrap_or(&baseline.removals), removed, recording)
    }
}

/// An element of the stored list that is not in the set. Each removal has a marker of its own, so that a merge only copies
/// markers of its siblings. A combined marker would be a new struct, beside which a write may not remove undeclared data.
#[derive(Serialize, Deserialize)]
enum Marker<T> {
    #[serde(rename = "$removed")]
    Removed(T, Stamp),
    #[serde(rename = "$forgotten")]
    Forgotten(Stamp),
}

impl<T> Marked for Marker<T> {
    const KEYS: &[&str] = &[REMOVED, FORGOTTEN];
}

impl<T: Serialize> Serialize for MergeSet<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { elements, removals: Removals { removed_at, forgotten_until, .. }, .. } = self;
        count_placement(self.identity.placement);
        let removed = removed_at.iter().map(|(element, stamp)| Marker::Removed(element, *stamp));
        let forgotten = (!forgotten_until.is_none()).then_some(Marker::Forgotten(*forgotten_until));
        serializer.collect_seq(elements.iter().map(Form::Plain).chain(removed.chain(forgotten).map(Form::Marked)))
    }
}

impl<'de, T: Ord + Deserialize<'de>> Deserialize<'de> for MergeSet<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (mut elements, mut removals) = (Vec::new(), Removals::new());
        for element in Vec::deserialize(deserializer)? {
            match element {
                Form::Plain(element) => elements.push(element),
                Form::Marked(Marker::Removed(element, stamp)) => _ = removals.removed_at.insert(element, stamp),
                Form::Marked(Marker::Forgotten(stamp)) => removals.forgotten_until = stamp,
            }
        }
        Ok(Self { elements: elements.into_iter().collect(), removals, identity: Identity::DECODED })
    }
}

impl<T> Default for MergeSet<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T> Deref for MergeSet<T> {
    type Target = BTreeSet<T>;

    fn deref(&self) -> &BTreeSet<T> {
        &self.elements
    }
}

impl<T: Clone> DerefMut for MergeSet<T> {
    fn deref_mut(&mut self) -> &mut BTreeSet<T> {
        // If the program then copies the set into an absent field, only these elements show what it has removed.
        if self.identity.was_read_at(None) {
            self.removals.initial_keys.get_or_insert_with(|| self.elements.clone());
        }
        &mut self.elements
    }
}

impl<T> From<BTreeSet<T>> for MergeSet<T> {
    fn from(elements: BTreeSet<T>) -> Self {
        Self { elements, ..Self::new() }
    }
}

impl<T: Ord, const N: usize> From<[T; N]> for MergeSet<T> {
    fn from(elements: [T; N]) -> Self {
        BTreeSet::from(elements).into()
    }
}

impl<T: Ord> FromIterator<T> for MergeSet<T> {
    fn from_iter<I: IntoIterator<Item = T>>(elements: I) -> Self {
        BTreeSet::from_iter(elements).into()
    }
}

impl<T> IntoIterator for MergeSet<T> {
    type Item = T;
    type IntoIter = btree_set::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        self.elements.into_iter()
    }
}

impl<'s, T> IntoIterator for &'s MergeSet<T> {
    type Item = &'s T;
    type IntoIter = btree_set::Iter<'s, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.elements.iter()
    }
}

/// Compares only the elements.
impl<T: PartialEq> PartialEq for MergeSet<T> {
    fn eq(&self, other: &Self) -> bool {
        self.elements == other.elements
    }
}

impl<T: Eq> Eq for MergeSet<T> {}

impl<T: fmt::Debug> fmt::Debug for MergeSet<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.elements.fmt(f)
    }
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> Terms for MergeSet<T> {
    type Term = T;
    const SEVERAL: bool = true;

    fn terms(&self) -> impl Iterator<Item = &T> {
        self.iter()
    }

    fn of_terms(_: Vec<T>) -> Result<Self, ValueFault> {
        Err(ValueFault::new("metadata has no place for the removals of a `MergeSet`: store the member in the value"))
    }
}

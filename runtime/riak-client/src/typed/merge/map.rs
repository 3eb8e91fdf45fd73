//! [`MergeMap`]: a map whose removals survive a merge.

use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::ops::{Deref, DerefMut};
use std::time::Duration;
use std::{fmt, mem};

use serde::de::{self, DeserializeOwned, MapAccess, SeqAccess, Visitor};
use serde::ser::{self, SerializeMap};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::entry::{self, Arrival, Entry, EntryChange};
use super::identity::Identity;
use super::key::Key;
use super::key_path::{KeyPath, MemberCounts};
use super::removals::{FORGOTTEN, REMOVED, Removals};
use super::stamp::Stamp;
use super::{Comparison, MergeMember, Recording};
use crate::typed::ValueFault;

/// A map whose merge keeps each insertion, edit and removal. Read and change it like a `BTreeMap`, inside an update.
///
/// The values need a merge of their own. With [`Latest`](super::Latest), the last edit replaces the entry. A struct with
/// [`#[derive(Merge)]`](macro@crate::Merge) keeps concurrent edits of different members. A removal wins over a concurrent edit.
///
/// ```
/// use riak_client::{Latest, MergeMap, RiakObject};
///
/// #[derive(serde::Serialize, serde::Deserialize, RiakObject)]
/// #[riak(bucket = "posts", bucket_type = "siblings")]
/// struct Post {
///     #[riak(key)]
///     id: u64,
///     #[riak(merge)]
///     comments: MergeMap<String, Latest<String>>,
/// }
///
/// let mut post = Post { id: 1, comments: MergeMap::new() };
/// post.comments.insert("01JH3-ada".into(), "Frist".into());
/// post.comments.insert("01JH3-ada".into(), "First".into());
/// assert_eq!(post.comments["01JH3-ada"], "First");
/// ```
///
/// Use the map in place of a list, with ids that no two writers choose alike, and that begin with the time, such as UUIDs of
/// version 7. The entries are then in the order of their creation.
///
/// A new struct in place of an entry is a removal and an insertion, so it inherits no concurrent edit. A struct stays the same
/// entry if one of its members was read under that key, also through a clone or `collect`. Replace an entry with
/// [`insert`](Self::insert), and edit it with `set`. `*entry = other` looks like an assignment to each member. So a write fails if
/// it has assigned all members of a struct with several `Latest`, `MergeSet` or `MergeMap` members and no others. In any other
/// struct, that is an edit.
///
/// The map is stored as a plain map. After a removal, it also has the entry `"$removed":{"01JH3-ada":1799152415123456}`. A
/// removed key stays there, without its value, until you call [`forget_removals`](Self::forget_removals). A write fails if
/// the map has a key `$removed` or `$forgotten` of your own, or one that is not text, a number or bytes.
#[derive(Clone)]
pub struct MergeMap<K, V> {
    entries: BTreeMap<K, V>,
    removals: Removals<K>,
    /// How the program has added entries since the map was read.
    arrivals: BTreeMap<K, Arrival>,
    /// `None` unless the map was decoded.
    key_path: Option<KeyPath>,
    identity: Identity,
}

impl<K, V> MergeMap<K, V> {
    /// Returns an empty map.
    #[must_use]
    pub const fn new() -> Self {
        Self {
            entries: BTreeMap::new(),
            removals: Removals::new(),
            arrivals: BTreeMap::new(),
            key_path: None,
            identity: Identity::New,
        }
    }
}

impl<K: Ord, V> MergeMap<K, V> {
    /// Drops the keys that were removed more than `age` ago. A write that has not seen such a removal can then restore the
    /// entry, so choose more than the longest outage of a node, such as 30 days. `Duration::ZERO` also drops the keys that
    /// this update removes.
    pub fn forget_removals(&mut self, age: Duration) {
        self.removals.forget_older_than(age);
    }

    /// Reads a map that may still be stored as a list, for `#[serde(deserialize_with)]`. `key_of` returns the key of an
    /// element. [`deserialize_list_or_map`](super::deserialize_list_or_map) has an example.
    ///
    /// # Errors
    ///
    /// Fails if the value is neither such a map nor such a list, and if two elements of a list have the same key.
    pub fn deserialize_list<'de, D: Deserializer<'de>>(deserializer: D, key_of: fn(&V) -> K) -> Result<Self, D::Error>
    where
        K: Deserialize<'de>,
        V: Deserialize<'de>,
    {
        let is_human_readable = deserializer.is_human_readable();
        deserializer.deserialize_any(MapVisitor { is_human_readable, key_of: Some(key_of) })
    }
}

impl<K: Ord + Clone, V: MergeMember> MergeMap<K, V> {
    /// Inserts a value, and returns the previous one. A `Latest` is a change. The members of a struct under a new key are a
    /// *creation*: they win over the fallback of a concurrent [`entry`](Self::entry), and lose to a concurrent change.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.arrivals.insert(key.clone(), Arrival::Insertion);
        self.entries.insert(key, entry::inserted(value))
    }

    /// Moves all entries of `other` into this map, as [`insert`](Self::insert) does.
    pub fn append(&mut self, other: &mut BTreeMap<K, V>) {
        self.extend(mem::take(other));
    }

    /// Returns the entry of a key, to change its value after inserting a fallback if there is none.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        if !self.entries.contains_key(&key) {
            self.arrivals.insert(key.clone(), Arrival::Fallback);
        }
        Entry(self.entries.entry(key))
    }

    /// Returns how the entry with this key has come into the map.
    fn arrival(&self, key: &K, is_stored: bool) -> Arrival {
        match self.arrivals.get(key) {
            Some(arrival) => *arrival,
            None if !is_stored && self.removals.initial_keys.contains(key) => Arrival::Fallback,
            None if self.key_path.is_none() => Arrival::Collected,
            None => Arrival::InPlace,
        }
    }
}

impl<K: Ord + Clone, V: MergeMember> Extend<(K, V)> for MergeMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        entries.into_iter().for_each(|(key, value)| _ = self.insert(key, value));
    }
}

impl<K: Ord + Clone, V: MergeMember> MergeMember for MergeMap<K, V> {
    fn merge_sibling(&mut self, mut older: Self) {
        self.entries.retain(|key, _| !older.removals.is_removed_since(&self.removals, key));
        older.entries.retain(|key, _| !self.removals.is_removed_since(&older.removals, key));
        for (key, mut other) in older.entries {
            let Some(value) = self.entries.get_mut(&key) else {
                self.entries.insert(key, other);
                continue;
            };
            // The first value gives all members without stamps, and a creation comes before a fallback.
            if older.removals.is_inserted(&key) && !self.removals.is_inserted(&key) {
                mem::swap(value, &mut other);
            }
            value.merge_sibling(other);
        }
        self.removals.merge(older.removals);
    }

    fn record_changes(&mut self, stored: Option<&Self>, recording: Recording) -> Result<(), ValueFault> {
        self.identity.record(stored.map(|stored| stored.identity), recording);
        let (empty, of_entries) = (Self::new(), recording.of_children());
        let stored = stored.unwrap_or(&empty);
        if recording.comparison == Comparison::Insertion {
            self.removals.initial_keys = self.keys().cloned().collect();
            self.arrivals.clear();
            return self.values_mut().try_for_each(|value| value.record_changes(None, of_entries));
        }
        let initial_keys = self.removals.initial_keys.iter();
        let mut removed: BTreeSet<K> = initial_keys.filter(|key| !self.contains_key(key)).cloned().collect();
        let (mut entries, mut new_structs) = (mem::take(&mut self.entries), Vec::new());
        // Both maps are sorted, so one pass pairs their entries.
        let mut stored_entries = stored.iter().peekable();
        for (key, value) in &mut entries {
            while let Some((removed_key, _)) = stored_entries.next_if(|(stored_key, _)| *stored_key < key) {
                removed.insert(removed_key.clone());
            }
            let old = stored_entries.next_if(|(stored_key, _)| *stored_key == key).map(|(_, value)| value);
            let change = EntryChange::of(value, old, self.arrival(key, old.is_some()), recording)?;
            if change != EntryChange::Edit {
                new_structs.push((key.clone(), change));
                // `insert` has marked the initial values already, so that later changes differ from them.
                if !self.arrivals.contains_key(key) {
                    value.record_changes(None, Comparison::Insertion.into())?;
                }
            }
            value.record_changes(old.filter(|_| change == EntryChange::Edit), of_entries)?;
        }
        removed.extend(stored_entries.map(|(key, _)| key.clone()));
        (self.entries, self.arrivals) = (entries, BTreeMap::new());
        if recording.comparison == Comparison::ReadBack {
            (self.arrivals, self.key_path) = (stored.arrivals.clone(), stored.key_path);
        }
        self.removals.record(&stored.removals, removed, recording)?;
        new_structs.into_iter().try_for_each(|(key, change)| self.removals.mark(key, change))
    }

    fn count_members(&self, stored: &Self) -> MemberCounts {
        MemberCounts::of(self.key_path, stored.key_path)
    }
}

impl<K: Ord + Serialize + DeserializeOwned, V: Serialize> Serialize for MergeMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { entries, removals: Removals { removed_at, forgotten_until, .. }, .. } = self;
        self.identity.count_as_serialized();
        for reserved in [REMOVED, FORGOTTEN] {
            if Key::parse::<K>(reserved).is_some_and(|key| entries.contains_key(&key)) {
                return Err(ser::Error::custom(format!("a `MergeMap` cannot have the key {reserved}: choose another")));
            }
        }
        let (has_removed, has_forgotten) = (!removed_at.is_empty(), !forgotten_until.is_none());
        let mut map =
            serializer.serialize_map(Some(entries.len() + usize::from(has_removed) + usize::from(has_forgotten)))?;
        for (key, value) in entries {
            map.serialize_entry(key, value)?;
        }
        if has_removed {
            map.serialize_entry(REMOVED, removed_at)?;
        }
        if has_forgotten {
            map.serialize_entry(FORGOTTEN, forgotten_until)?;
        }
        map.end()
    }
}

impl<'de, K: Ord + Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for MergeMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let is_human_readable = deserializer.is_human_readable();
        deserializer.deserialize_map(MapVisitor { is_human_readable, key_of: None })
    }
}

struct MapVisitor<K, V> {
    is_human_readable: bool,
    /// Returns the key of an element, if the map may be stored as a list.
    key_of: Option<fn(&V) -> K>,
}

impl<'de, K: Ord + Deserialize<'de>, V: Deserialize<'de>> Visitor<'de> for MapVisitor<K, V> {
    type Value = MergeMap<K, V>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map (`MergeMap::deserialize_list` also reads a list)")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut stored: A) -> Result<Self::Value, A::Error> {
        let (mut entries, mut removals) = (Vec::new(), Removals::new());
        let decode = |key: Key<'de>| K::deserialize(key.replay::<A::Error>(self.is_human_readable));
        while let Some(key) = stored.next_key::<Key<'de>>()? {
            match key.text() {
                // Under `flatten`, `serde` has buffered the keys as text, from which only a `Key` reads a number.
                Some(REMOVED) => {
                    for (key, stamp) in stored.next_value::<BTreeMap<Key<'de>, Stamp>>()? {
                        removals.removed_at.insert(decode(key)?, stamp);
                    }
                }
                Some(FORGOTTEN) => removals.forgotten_until = stored.next_value()?,
                _ => {
                    let _in_entry = KeyPath::enter(&key);
                    entries.push((decode(key)?, stored.next_value()?));
                }
            }
        }
        Ok(MergeMap {
            removals,
            key_path: Some(KeyPath::current()),
            identity: Identity::next(),
            ..entries.into_iter().collect()
        })
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut stored: A) -> Result<Self::Value, A::Error> {
        let key_of = self.key_of.ok_or_else(|| de::Error::invalid_type(de::Unexpected::Seq, &self))?;
        let mut map = MergeMap { key_path: Some(KeyPath::current()), identity: Identity::next(), ..MergeMap::new() };
        while let Some(element) = stored.next_element()? {
            if map.entries.insert(key_of(&element), element).is_some() {
                return Err(de::Error::custom(
                    "two elements of the list have the same key, as after a union of edited elements: remove one while \
                     the member is a list, as the documentation of `deserialize_list_or_map` shows",
                ));
            }
        }
        Ok(map)
    }
}

impl<K, V> Default for MergeMap<K, V> {
    fn default() -> Self {
        Self { identity: Identity::next(), ..Self::new() }
    }
}

impl<K, V> Deref for MergeMap<K, V> {
    type Target = BTreeMap<K, V>;

    fn deref(&self) -> &BTreeMap<K, V> {
        &self.entries
    }
}

impl<K, V> DerefMut for MergeMap<K, V> {
    fn deref_mut(&mut self) -> &mut BTreeMap<K, V> {
        &mut self.entries
    }
}

impl<K, V> From<BTreeMap<K, V>> for MergeMap<K, V> {
    fn from(entries: BTreeMap<K, V>) -> Self {
        Self { entries, ..Self::new() }
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for MergeMap<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        BTreeMap::from(entries).into()
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for MergeMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        BTreeMap::from_iter(entries).into()
    }
}

impl<K, V> IntoIterator for MergeMap<K, V> {
    type Item = (K, V);
    type IntoIter = btree_map::IntoIter<K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.entries.into_iter()
    }
}

impl<'m, K, V> IntoIterator for &'m MergeMap<K, V> {
    type Item = (&'m K, &'m V);
    type IntoIter = btree_map::Iter<'m, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.entries.iter()
    }
}

/// Compares only the entries.
impl<K: PartialEq, V: PartialEq> PartialEq for MergeMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.entries == other.entries
    }
}

impl<K: Eq, V: Eq> Eq for MergeMap<K, V> {}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for MergeMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.entries.fmt(f)
    }
}

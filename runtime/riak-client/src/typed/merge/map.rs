//! [`MergeMap`]: a map whose removals survive a merge.

use std::collections::{BTreeMap, btree_map};
use std::fmt;
use std::ops::{Deref, DerefMut};
use std::time::Duration;

use serde::de::{self, DeserializeOwned, MapAccess, SeqAccess, Visitor};
use serde::ser::{self, SerializeMap};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::entry::{self, Entry};
use super::key::Key;
use super::removals::{FORGOTTEN, REMOVED, Removals};
use super::{GrowOnly, MergeMember, Recording};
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
/// The map is stored as a plain map. After a removal, it also has the entry `"$removed":{"01JH3-ada":1799152415123456}`. A
/// removed key stays there, without its value, until you call [`forget_removals`](Self::forget_removals). A write fails if
/// the map has a key `$removed` or `$forgotten` of your own, or one that is not text, a number or bytes.
#[derive(Clone)]
pub struct MergeMap<K, V> {
    entries: BTreeMap<K, V>,
    removals: Removals<K>,
}

impl<K, V> MergeMap<K, V> {
    /// Returns an empty map.
    #[must_use]
    pub const fn new() -> Self {
        Self { entries: BTreeMap::new(), removals: Removals::new() }
    }
}

impl<K: Ord, V> MergeMap<K, V> {
    /// Drops the keys that were removed more than `age` ago. A write that has not seen such a removal can then restore the
    /// entry, so choose more than the longest outage of a node, such as 30 days.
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

impl<K: Ord, V: MergeMember> MergeMap<K, V> {
    /// Inserts a value, and returns the previous one. The members of a struct count as initial values: if another writer adds the
    /// same key and then changes a member, that change wins.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.entries.insert(key, entry::inserted(value))
    }

    /// Returns the entry of a key, to change its value after inserting an initial one if there is none.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        Entry(self.entries.entry(key))
    }
}

impl<K: Ord + Clone, V: MergeMember> MergeMember for MergeMap<K, V> {
    fn merge_sibling(&mut self, mut older: Self) {
        self.entries.retain(|key, _| !older.removals.is_removed_since(&self.removals, key));
        older.entries.retain(|key, _| !self.removals.is_removed_since(&older.removals, key));
        self.entries.unite(older.entries);
        self.removals.merge(older.removals);
    }

    fn record_changes(&mut self, stored: Option<&Self>, recording: Recording) -> Result<(), ValueFault> {
        let empty = Self::new();
        let stored = stored.unwrap_or(&empty);
        // Both maps are sorted, so one pass pairs their entries.
        let (mut stored_entries, mut removed) = (stored.entries.iter().peekable(), Vec::new());
        for (key, value) in &mut self.entries {
            while let Some((removed_key, _)) = stored_entries.next_if(|(stored_key, _)| *stored_key < key) {
                removed.push(removed_key);
            }
            let stored_entry = stored_entries.next_if(|(stored_key, _)| *stored_key == key);
            value.record_changes(stored_entry.map(|(_, value)| value), recording.of_children())?;
        }
        removed.extend(stored_entries.map(|(key, _)| key));
        self.removals.record(&stored.removals, removed.into_iter(), recording)
    }
}

impl<K: Ord + Serialize + DeserializeOwned, V: Serialize> Serialize for MergeMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { entries, removals: Removals { removed_at, forgotten_until } } = self;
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
        while let Some(key) = stored.next_key::<Key<'de>>()? {
            match key.text() {
                Some(REMOVED) => removals.removed_at = stored.next_value()?,
                Some(FORGOTTEN) => removals.forgotten_until = stored.next_value()?,
                _ => entries.push((K::deserialize(key.replay(self.is_human_readable))?, stored.next_value()?)),
            }
        }
        Ok(MergeMap { entries: entries.into_iter().collect(), removals })
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut stored: A) -> Result<Self::Value, A::Error> {
        let key_of = self.key_of.ok_or_else(|| de::Error::invalid_type(de::Unexpected::Seq, &self))?;
        let mut map = MergeMap::new();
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
        Self::new()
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
        Self { entries, removals: Removals::new() }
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

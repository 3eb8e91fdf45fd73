//! [`MergeMap`]: a map whose removals survive a merge.

use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::ops::{Deref, DerefMut};
use std::time::Duration;
use std::{fmt, mem};

use serde::de::{self, DeserializeOwned, MapAccess, SeqAccess, Visitor};
use serde::ser::{self, SerializeMap};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::entry::{Arrival, Entry, EntryChange, mark_start};
use super::identity::{Identity, Path};
use super::key::MapKey;
use super::removals::{FORGOTTEN, REMOVED, Removals};
use super::stamp::Stamp;
use super::{MergeMember, Recording, Start, Walk, WriteKind};
use crate::typed::ValueFault;
use crate::typed::thread_state::count_placement;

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
/// Replace an entry with [`insert`](Self::insert), and edit it with `set`. A new struct in place of an entry is a removal and an
/// insertion, so it inherits no concurrent edit. Under a key that was once removed, an inserted struct also replaces an entry that
/// a concurrent [`entry`](Self::entry) has added.
///
/// A struct stays the same entry if one of its `Latest`, `MergeSet` or `MergeMap` members was read in that object, in that map
/// and under that key, also through a clone or `collect`. `*entry = other` looks like an assignment to each member. So a write
/// fails if it has assigned all of several such members. If the struct has only one, the assignment is an edit.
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
    identity: Identity,
}

impl<K, V> MergeMap<K, V> {
    /// Returns an empty map.
    #[must_use]
    pub const fn new() -> Self {
        Self { entries: BTreeMap::new(), removals: Removals::new(), arrivals: BTreeMap::new(), identity: Identity::NEW }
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

impl<K: Ord + Clone + Serialize, V: MergeMember> MergeMap<K, V> {
    /// Inserts a value, and returns the previous one. A `Latest` is a change. The members of a struct under a new key are a
    /// *creation*: they win over the fallback of a concurrent [`entry`](Self::entry), and lose to a concurrent change.
    pub fn insert(&mut self, key: K, mut value: V) -> Option<V> {
        // Marking a struct that is put back would hide what the program has changed in it. A new map does not know its path
        // yet, so there any struct that was read may be put back.
        let path = self.identity.read_at.map(|map| map.entry(&key, self.removals.removed_at.get(&key)));
        let may_be_put_back = V::IS_STRUCT && value.was_read_at(path);
        self.arrivals.insert(key.clone(), if may_be_put_back { Arrival::Unmarked } else { Arrival::Insertion });
        if !may_be_put_back {
            mark_start(&mut value, Start::InsertedEntry);
        }
        self.entries.insert(key, value)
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

    fn mark_start(&mut self, start: Start) {
        self.identity.mark_start(start);
        if !matches!(start, Start::Read(_)) {
            self.removals.initial_keys = Some(self.keys().cloned().collect());
            self.arrivals.clear();
        }
        for (key, value) in &mut self.entries {
            let entry_path = |map: Path| map.entry(key, self.removals.removed_at.get(key));
            _ = value.walk(None, Walk::MarkStart(start).of_child(entry_path));
        }
    }

    fn record_changes(&mut self, baseline: Option<&Self>, recording: Recording) -> Result<(), ValueFault> {
        self.identity.place_at(recording.path, baseline.is_some());
        let (initial_keys, empty) = (self.removals.initial_keys.take().unwrap_or_default(), Self::new());
        let baseline = baseline.unwrap_or(&empty);
        let mut value_of = ascending_lookup(&self.entries);
        let mut removed: BTreeSet<K> = baseline.keys().filter(|key| value_of(key).is_none()).cloned().collect();
        removed.extend(initial_keys.iter().filter(|key| !self.contains_key(key)).cloned());
        drop(value_of);
        self.removals.record(&baseline.removals, removed, recording)?;

        let is_parsed = recording.kind == WriteKind::Update && self.identity.is_decoded && !self.was_read_at(None);
        let (arrivals, mut old_value_of) = (mem::take(&mut self.arrivals), ascending_lookup(baseline));
        for (key, value) in &mut self.entries {
            let old_value = old_value_of(key);
            let arrival = match arrivals.get(key) {
                Some(&arrival) => arrival,
                None if old_value.is_none() && initial_keys.contains(key) => Arrival::Fallback,
                None if self.identity.was_read_at(Some(recording.path)) => Arrival::InPlace,
                None if is_parsed && old_value.is_some() => Arrival::Parsed,
                None => Arrival::Unmarked,
            };
            let path = recording.path.entry(key, baseline.removals.removed_at.get(key));
            let change = EntryChange::record(value, old_value, arrival, Recording { path, ..recording })?;
            if change != EntryChange::Edit {
                self.removals.mark(key.clone(), change)?;
            }
        }
        Ok(())
    }

    /// Fails unless the stamps are those of `original`. Takes over what no encoding has, so that this map can serve as a copy.
    fn check_read_back(&mut self, original: Option<&Self>) -> Result<(), ValueFault> {
        let Some(original) = original else { return Ok(()) };
        (self.identity, self.arrivals) = (original.identity, original.arrivals.clone());
        let mut original_value_of = ascending_lookup(original);
        self.entries.iter_mut().try_for_each(|(key, value)| value.walk(original_value_of(key), Walk::CheckReadBack))?;
        self.removals.check_read_back(&original.removals)
    }
}

/// Returns a function that does what `map.get` does, for keys in ascending order. All its calls together take one pass.
fn ascending_lookup<'m, K: Ord, V>(map: &'m BTreeMap<K, V>) -> impl FnMut(&K) -> Option<&'m V> {
    let mut entries = map.iter().peekable();
    move |wanted| {
        while entries.next_if(|(key, _)| *key < wanted).is_some() {}
        entries.next_if(|(key, _)| *key == wanted).map(|(_, value)| value)
    }
}

impl<K: Ord + Clone + Serialize, V: MergeMember> Extend<(K, V)> for MergeMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        entries.into_iter().for_each(|(key, value)| _ = self.insert(key, value));
    }
}

impl<K: Ord + Clone + Serialize, V: MergeMember> MergeMember for MergeMap<K, V> {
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

impl<K: Ord + Serialize + DeserializeOwned, V: Serialize> Serialize for MergeMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { entries, removals: Removals { removed_at, forgotten_until, .. }, .. } = self;
        count_placement(self.identity.placement);
        for reserved in [REMOVED, FORGOTTEN] {
            if MapKey::parse::<K>(reserved).is_some_and(|key| entries.contains_key(&key)) {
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
        let decode = |key: MapKey<'de>| K::deserialize(key.replay::<A::Error>(self.is_human_readable));
        while let Some(key) = stored.next_key::<MapKey<'de>>()? {
            match key.text() {
                // Under `flatten`, `serde` has buffered the keys as text, from which only a `MapKey` reads a number.
                Some(REMOVED) => {
                    for (key, stamp) in stored.next_value::<BTreeMap<MapKey<'de>, Stamp>>()? {
                        removals.removed_at.insert(decode(key)?, stamp);
                    }
                }
                Some(FORGOTTEN) => removals.forgotten_until = stored.next_value()?,
                _ => entries.push((decode(key)?, stored.next_value()?)),
            }
        }
        Ok(MergeMap { removals, identity: Identity::DECODED, ..entries.into_iter().collect() })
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

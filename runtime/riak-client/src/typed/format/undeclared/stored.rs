//! [`Stored`]: finds out what a type makes of the fields of a stored value.
//!
//! A stored key that the type does not write is one of these:
//!
//! | the key is | example | found by | [`Fields`] has it in |
//! |--|--|--|--|
//! | another spelling of a written key | a UUID in capitals | `respelled_keys` | `by_written_key` |
//! | an alias of a written key | `#[serde(alias)]` | `aliases` | `by_written_key` |
//! | ignored | a field of a newer version | `roles` | `undeclared` and `unwritten` |
//! | read, but left out | `#[serde(skip_serializing_if)]` | `roles` | `unwritten` |

use super::elements::{has_unread_elements, origins};
use super::refusal::Undeclared;
use crate::typed::format::item::{ByHash, Entry, Hashes, Item, Kind, Pairs, Step, hash};
use crate::typed::format::probe::{Prober, Question, Recode, TooManyProbes};

/// A stored value, and its old form.
pub(super) struct Stored<'v> {
    pub(super) root: &'v Item<'v>,
    pub(super) old_root: &'v Item<'v>,
    prober: Prober<'v>,
    pub(super) old_prober: Prober<'v>,
    /// The results of [`Stored::is_equal`], by a hash of the two addresses. Without this cache, each level of a tree would
    /// compare the levels below it again.
    pub(super) comparisons: ByHash<bool>,
}

/// The entries of a stored map.
pub(super) struct Fields<'v> {
    /// The stored entries by the hashes of their keys. An alias or a respelled key is also listed under the key that the
    /// type writes.
    pub(super) by_written_key: ByHash<Entry<'v>>,
    /// The entries that neither the old nor the new form has, in their stored order.
    pub(super) unwritten: Vec<Entry<'v>>,
    /// The keys of the unwritten entries that the type ignores, except for nulls, which count as absent fields.
    pub(super) undeclared: Vec<&'v Item<'v>>,
}

impl<'v> Fields<'v> {
    /// Splits the unwritten entries into those at the start of the stored `map`, and the others. The first ones have to
    /// stay at the start, because some programs need their `$type` there.
    pub(super) fn split_unwritten(&self, map: &'v Item<'v>) -> (&[Entry<'v>], &[Entry<'v>]) {
        let is_same = |(unwritten, entry): &(&Entry<'_>, Entry<'_>)| std::ptr::eq(unwritten.key, entry.key);
        self.unwritten.split_at(self.unwritten.iter().zip(map.entries()).take_while(is_same).count())
    }
}

/// What the type does with a stored key that it does not write.
#[derive(Clone, Copy, PartialEq)]
enum KeyRole {
    Ignored,
    /// The key is an alias, or its field is left out.
    Read,
    /// The value is null. It is not probed, because each combination of nulls is a shape of its own, so that a list could
    /// need too many probes.
    NotProbed,
}

/// A stored map, and a hash of its keys and of those that its type writes.
#[derive(Clone, Copy)]
struct ShapedMap<'v> {
    item: &'v Item<'v>,
    shape: u64,
}

impl<'v> Stored<'v> {
    pub(super) fn new(root: &'v Item<'v>, old_root: &'v Item<'v>, recode: Recode<'v>) -> Self {
        let (prober, old_prober) = (Prober::new(root, old_root, recode), Prober::new(old_root, old_root, recode));
        Self { root, old_root, prober, old_prober, comparisons: ByHash::default() }
    }

    /// See [`Prober::are_shared_answers_right`].
    pub(super) fn are_shared_answers_right(&self) -> bool {
        self.prober.are_shared_answers_right() && self.old_prober.are_shared_answers_right()
    }

    /// Returns the first undeclared fields of the whole value.
    pub(super) fn undeclared_fields(&mut self) -> Result<Option<Undeclared>, TooManyProbes> {
        self.undeclared_in(self.root, Some(self.old_root), &mut Vec::new())
    }

    /// Returns the first undeclared fields in the item at `path`. `old` is `None` if the type does not write the item.
    pub(super) fn undeclared_in(
        &mut self,
        stored: &'v Item<'v>,
        old: Option<&'v Item<'v>>,
        path: &mut Vec<Step<'v>>,
    ) -> Result<Option<Undeclared>, TooManyProbes> {
        if stored.children.is_empty() || old.is_some_and(|old| old.unordered_hash == stored.unordered_hash) {
            return Ok(None);
        }
        let mut children = Vec::new();
        match old {
            _ if stored.kind == Kind::Map => {
                let old = old.into_iter().flat_map(Item::entries);
                let fields = self.fields(stored, old.clone())?;
                if !fields.undeclared.is_empty() {
                    return Ok(Some(Undeclared::new(path, fields.undeclared)));
                }
                let written = old.filter_map(|old| Some((*fields.by_written_key.get(&old.key.hash)?, Some(old.value))));
                let entries = written.chain(fields.unwritten.iter().map(|&entry| (entry, None)));
                children.extend(entries.map(|(entry, old)| (Step::Key(entry.key), entry.value, old)));
            }
            Some(old) if old.kind == Kind::Array => {
                let origins = self.origins(stored, old);
                if has_unread_elements(&stored.children, old.children.len(), &origins) {
                    return Ok(Some(Undeclared::new(path, [])));
                }
                let paired =
                    old.children.iter().enumerate().filter_map(|(at, old)| Some((origins.source_of(at)?, old)));
                children.extend(paired.map(|(index, old)| (Step::Index(index), &stored.children[index], Some(old))));
            }
            _ => {
                // A struct can be stored as an array of its fields, as `rmp_serde::to_vec` writes it.
                let mut old = old.into_iter().flat_map(Item::entries).map(|entry| entry.value);
                children.extend(
                    stored.children.iter().enumerate().map(|(at, stored)| (Step::Index(at), stored, old.next())),
                );
            }
        }
        for (step, stored, old) in children {
            path.push(step);
            let found = self.undeclared_in(stored, old, path)?;
            path.pop();
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }

    /// Returns the [`origins`] of the elements of the array `old`.
    pub(super) fn origins(&mut self, stored: &Item<'_>, old: &Item<'_>) -> Pairs {
        origins(&stored.children, &old.children, || self.old_prober.ask(old, Question::IsSet).unwrap_or(false))
    }

    /// Classifies the entries of a stored map. `written` are the entries of its old form, and then those of its new form.
    pub(super) fn fields(
        &mut self,
        stored: &'v Item<'v>,
        written: impl Iterator<Item = Entry<'v>>,
    ) -> Result<Fields<'v>, TooManyProbes> {
        let mut by_written_key = stored.entries_by_key();
        let mut written_keys = Hashes::default();
        let mut missing: Vec<_> = written
            .filter(|entry| written_keys.insert(entry.key.hash) && !by_written_key.contains_key(&entry.key.hash))
            .collect();
        let mut unwritten: Vec<_> = stored.entries().filter(|entry| !written_keys.contains(&entry.key.hash)).collect();
        let shape = written_keys.iter().copied().fold(hash(stored.keys_hash()), u64::wrapping_add);
        let map = ShapedMap { item: stored, shape };

        // Each step explains some of the `unwritten` stored keys, or some of the `missing` written keys.
        let mut renamed = self.respelled_keys(map, &unwritten, &missing)?;
        let respelled: Hashes = renamed.iter().flat_map(|(stored, key)| [stored.key.hash, *key]).collect();
        unwritten.retain(|entry| !respelled.contains(&entry.key.hash));
        missing.retain(|entry| !respelled.contains(&entry.key.hash));

        let roles = self.roles(map, &unwritten)?;
        let with_role =
            |wanted| unwritten.iter().zip(&roles).filter(move |(_, role)| **role == wanted).map(|(entry, _)| *entry);
        let undeclared = with_role(KeyRole::Ignored).map(|entry| entry.key).collect();

        // The type reads an alias, so no undeclared key is one.
        let candidates = with_role(KeyRole::Read).chain(with_role(KeyRole::NotProbed)).collect();
        for (alias, written_key) in self.aliases(map, candidates, &missing)? {
            unwritten.retain(|entry| entry.key.hash != alias.key.hash);
            renamed.push((alias, written_key));
        }
        by_written_key.extend(renamed.into_iter().map(|(stored, key)| (key, stored)));
        Ok(Fields { by_written_key, unwritten, undeclared })
    }

    /// Returns the role of each of the `unwritten` entries.
    fn roles(&mut self, map: ShapedMap<'v>, unwritten: &[Entry<'v>]) -> Result<Vec<KeyRole>, TooManyProbes> {
        let not_null: Vec<_> = unwritten.iter().copied().filter(|entry| entry.value.kind != Kind::Null).collect();
        let mut read = Vec::new();
        self.collect_read_entries(map, &not_null, &mut read)?;
        let role = |entry: &Entry<'_>| match entry.value.kind {
            Kind::Null => KeyRole::NotProbed,
            _ if read.iter().any(|read| read.key.hash == entry.key.hash) => KeyRole::Read,
            _ => KeyRole::Ignored,
        };
        Ok(unwritten.iter().map(role).collect())
    }

    /// Finds the `candidates` that are aliases of `missing` keys. Returns each with the hash of its written key.
    fn aliases(
        &mut self,
        map: ShapedMap<'v>,
        mut candidates: Vec<Entry<'v>>,
        missing: &[Entry<'v>],
    ) -> Result<Vec<(Entry<'v>, u64)>, TooManyProbes> {
        let mut aliases = Vec::new();
        // All missing keys are probed together first, because a flattened map can gain any number of keys, and usually
        // none has an alias.
        if !candidates.is_empty() && !self.can_add(map, missing)? {
            for &entry in missing {
                if let Some(index) = self.find_alias(map, &candidates, entry)? {
                    aliases.push((candidates.remove(index), entry.key.hash));
                }
            }
        }
        Ok(aliases)
    }

    /// Finds the stored keys that the type writes in another letter case or with other separators. Returns each such
    /// entry with the hash of its written key. A map can have any number of them, so they are probed together.
    fn respelled_keys(
        &mut self,
        map: ShapedMap<'v>,
        unwritten: &[Entry<'v>],
        missing: &[Entry<'v>],
    ) -> Result<Vec<(Entry<'v>, u64)>, TooManyProbes> {
        if unwritten.is_empty() || missing.is_empty() {
            return Ok(Vec::new());
        }
        let name = |entry: &Entry<'_>| Some(hash(simplified_name(&entry.key.text()?)));
        let missing: ByHash<_> = missing.iter().filter_map(|entry| Some((name(entry)?, entry.key))).collect();
        let (stored, keys): (Vec<_>, Vec<&Item<'_>>) =
            unwritten.iter().filter_map(|entry| Some((*entry, *missing.get(&name(entry)?)?))).unzip();
        let (shape, entries) = (map.shape, &stored[..]);
        let are_same_keys = !stored.is_empty()
            && !self.prober.ask(map.item, Question::Ignores { shape, entries })?
            && self.prober.ask(map.item, Question::ReadsTheSameWithKeys { shape, entries, keys: &keys })?;
        Ok(stored.into_iter().zip(keys).filter(|_| are_same_keys).map(|(entry, key)| (entry, key.hash)).collect())
    }

    /// Adds those of `entries` that the type reads to `read`. They are few, so they are found by bisection.
    fn collect_read_entries(
        &mut self,
        map: ShapedMap<'v>,
        entries: &[Entry<'v>],
        read: &mut Vec<Entry<'v>>,
    ) -> Result<(), TooManyProbes> {
        if entries.is_empty() || self.prober.ask(map.item, Question::Ignores { shape: map.shape, entries })? {
            return Ok(());
        }
        if let [entry] = entries {
            read.push(*entry);
            return Ok(());
        }
        let (first, second) = entries.split_at(entries.len() / 2);
        self.collect_read_entries(map, first, read)?;
        self.collect_read_entries(map, second, read)
    }

    /// Reports whether the type can read the map with these further entries.
    fn can_add(&mut self, map: ShapedMap<'v>, entries: &[Entry<'v>]) -> Result<bool, TooManyProbes> {
        Ok(entries.is_empty() || self.prober.ask(map.item, Question::AcceptsAdded { shape: map.shape, entries })?)
    }

    /// Returns the position of the candidate that is another name of `written`, a field that the map seems to lack. The
    /// type refuses `written` beside that candidate, and accepts `written` in its place.
    fn find_alias(
        &mut self,
        map: ShapedMap<'v>,
        candidates: &[Entry<'v>],
        written: Entry<'v>,
    ) -> Result<Option<usize>, TooManyProbes> {
        if candidates.is_empty() || self.can_add(map, &[written])? {
            return Ok(None);
        }
        let mut positions: Vec<_> = (0..candidates.len()).collect();
        positions.sort_by_key(|&position| candidates[position].value.hash != written.value.hash);
        for position in positions {
            let question = Question::AcceptsInstead { shape: map.shape, removed: candidates[position], added: written };
            if self.prober.ask(map.item, question)? {
                return Ok(Some(position));
            }
        }
        Ok(None)
    }

    /// Reports whether the type ignores this entry of a stored map.
    pub(super) fn ignores(&mut self, map: &Item<'_>, entry: Entry<'_>) -> Result<bool, TooManyProbes> {
        Ok(!self.prober.ask(map, Question::IsCollection)?
            && self.prober.ask(map, Question::Ignores { shape: map.keys_hash(), entries: &[entry] })?)
    }

    /// Reports whether a program can remove this entry of a stored map: if it is an `Option`, or if the map is no struct.
    /// Any other field still exists when `skip_serializing_if` leaves it out.
    pub(super) fn can_be_removed(&mut self, map: &Item<'_>, entry: Entry<'_>) -> Result<bool, TooManyProbes> {
        Ok(self.prober.ask(map, Question::AcceptsTwice(entry))?
            || self.prober.ask(map, Question::AcceptsNull(entry))?)
    }
}

/// Returns a name in lower case, and without separators.
fn simplified_name(name: &str) -> String {
    name.chars().filter(|letter| !matches!(letter, '_' | '-')).flat_map(char::to_lowercase).collect()
}

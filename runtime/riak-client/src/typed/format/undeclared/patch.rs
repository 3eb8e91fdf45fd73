//! [`apply`]: builds the value to write from the new form, and from the stored bytes of each unchanged part.
//!
//! | the program has | example | the result |
//! |--|--|--|
//! | left an item unchanged, or moved it within its array | `former.reverse()` | has the stored bytes of the item |
//! | changed the outermost struct | `age += 1` | has its undeclared fields |
//! | changed a nested struct that has undeclared fields itself | `home.city = …` | is refused: an edit looks like a replacement |
//! | removed one of two elements that differ only in undeclared fields | `former.remove(0)` | is refused: either may be meant |
//! | removed an item with undeclared fields | `work = None` | lacks the item, unless [`MoveDetector`] refuses that |
//!
//! The [parent module](super) defines the stored, the old and the new form. Each `patch_…` method takes one item in these
//! forms, and returns the bytes or the children to write for it.

use std::borrow::Cow;

use super::elements::{has_unread_elements, unwritten_texts};
use super::equality::MAX_CANDIDATES;
use super::moves::{MoveDetector, Part};
use super::refusal::{Refusal, Undeclared};
use super::stored::{Fields, Stored};
use crate::typed::format::item::{ByHash, Entry, Hashes, Item, Kind, Pairs, Step, describe_path};

type Bytes<'v> = Cow<'v, [u8]>;

/// The depth of the first attempt to [`apply`] a change.
pub(super) const ALL_LEVELS: usize = usize::MAX;

/// Returns the bytes to store in place of `stored`, for a program whose type writes `new`.
///
/// Only items less than `depth` levels below the root become a mix of stored and new parts. An item at `depth` keeps its
/// stored bytes if it is unchanged. Otherwise it is written in its new form, unless it has undeclared fields.
pub(super) fn apply<'v>(stored: &mut Stored<'v>, new: &'v Item<'v>, depth: usize) -> Result<Vec<u8>, Refusal> {
    let (root, old_root) = (stored.root, stored.old_root);
    let mut patch = Patch {
        stored,
        depth,
        path: Vec::new(),
        moves: MoveDetector::default(),
        pass: Pass::Build,
        copied: Vec::new(),
    };
    let bytes = patch.patch_item(root, old_root, new)?;
    if patch.moves.has_removals() {
        patch.find_additions_in_copied_items()?;
    }
    // A limited depth means that the type has misread the first attempt. That attempt may have paired the elements of a set
    // wrongly, so an element that looks removed may be one that the program has kept.
    if depth != ALL_LEVELS
        && let Some(fields) = patch.moves.removed_fields(patch.stored)?
    {
        return Err(Refusal::ReadDifferently(fields));
    }
    patch.moves.check(patch.stored)?;
    Ok(bytes.into_owned())
}

struct Patch<'s, 'v> {
    stored: &'s mut Stored<'v>,
    /// See [`apply`].
    depth: usize,
    /// The path to the current item.
    path: Vec<Step<'v>>,
    moves: MoveDetector<'v>,
    pass: Pass,
    /// The changed items that have nothing to keep, so that their new form was copied without a look at their children.
    copied: Vec<Change<'v>>,
}

/// Why the items are walked.
#[derive(PartialEq)]
enum Pass {
    /// To build the result. Items that have nothing to keep are copied, which is faster.
    Build,
    /// To find the additions inside the copied items. The result is discarded.
    FindAdditions,
}

struct Change<'v> {
    path: Vec<Step<'v>>,
    old: &'v Item<'v>,
    new: &'v Item<'v>,
}

impl<'v> Patch<'_, 'v> {
    fn patch_item(&mut self, stored: &'v Item<'v>, old: &'v Item<'v>, new: &'v Item<'v>) -> Result<Bytes<'v>, Refusal> {
        let is_unchanged = old.bytes == new.bytes;
        let is_too_deep = self.path.len() > self.depth || (self.path.len() == self.depth && !is_unchanged);
        if is_too_deep && self.stored.undeclared_in(stored, Some(old), &mut self.path)?.is_none() {
            return Ok(new.bytes.into());
        }
        if is_unchanged {
            return Ok(stored.bytes.into());
        }
        if stored.kind != old.kind || old.kind != new.kind || !matches!(new.kind, Kind::Array | Kind::Map) {
            return self.replace(stored, old, new);
        }
        if self.is_nested() {
            if old.unordered_hash != new.unordered_hash {
                self.moves.record_edit(Part::new(&self.path, stored, Some(old)), new);
            }
            if self.pass == Pass::Build && differ_only_in_order(stored, old) {
                self.copied.push(Change { path: self.path.clone(), old, new });
                return Ok(new.bytes.into());
            }
        }
        let children = if new.kind == Kind::Map {
            self.patch_map(stored, Some(old), new)?
        } else {
            self.patch_array(stored, old, new)?
        };
        // The stored tags of CBOR are kept, unless the type writes tags itself.
        Ok(if old.has_tags() || new.has_tags() { new } else { stored }.with_children(&children).into())
    }

    /// Handles a changed scalar, and an item that has another kind in one of its forms.
    fn replace(&mut self, stored: &'v Item<'v>, old: &'v Item<'v>, new: &'v Item<'v>) -> Result<Bytes<'v>, Refusal> {
        if stored.kind != old.kind && old.kind == new.kind && !old.children.is_empty() {
            // The type converts the stored item, and the program may have changed only a part of it.
            if self.stored.is_equal(old, new)? {
                return Ok(stored.bytes.into());
            }
            if let Some(fields) = self.stored.undeclared_in(stored, Some(old), &mut self.path)? {
                return Err(Refusal::Changed(fields));
            }
        }
        self.record_removal(stored, Some(old));
        Ok(self.add(new))
    }

    /// Records an addition, and returns its bytes.
    fn add(&mut self, new: &'v Item<'v>) -> Bytes<'v> {
        self.moves.record_addition(&self.path, new);
        new.bytes.into()
    }

    fn record_removal(&mut self, stored: &'v Item<'v>, old: Option<&'v Item<'v>>) {
        self.moves.record_removal(Part::new(&self.path, stored, old));
    }

    fn is_nested(&self) -> bool {
        !self.path.is_empty()
    }

    /// Runs `action` with `step` appended to the path.
    fn at<R>(&mut self, step: Step<'v>, action: impl FnOnce(&mut Self) -> R) -> R {
        self.path.push(step);
        let result = action(self);
        self.path.pop();
        result
    }

    /// Returns the keys and values of a map. `old` is `None` if `skip_serializing_if` has left out the map.
    fn patch_map(
        &mut self,
        stored: &'v Item<'v>,
        old: Option<&'v Item<'v>>,
        new: &'v Item<'v>,
    ) -> Result<Vec<Bytes<'v>>, Refusal> {
        let (old_by_key, new_by_key) = (old.map(Item::entries_by_key).unwrap_or_default(), new.entries_by_key());
        // If the type does not write one of the stored keys, this is a struct, whose fields can keep their stored order.
        if let Some(old) = old
            && old.unordered_hash == new.unordered_hash
            && stored.entries().any(|entry| !old_by_key.contains_key(&entry.key.hash))
            && self.stored.is_equal(old, new)?
        {
            return self.patch_unchanged_struct(stored, &old_by_key, &new_by_key);
        }

        let old_entries = old.into_iter().flat_map(Item::entries);
        let fields = self.stored.fields(stored, old_entries.clone().chain(new.entries()))?;
        if self.is_nested() && !fields.undeclared.is_empty() {
            return Err(Refusal::Changed(Undeclared::new(&self.path, fields.undeclared)));
        }
        for removed in old_entries.filter(|entry| !new_by_key.contains_key(&entry.key.hash)) {
            if let Some(&entry) = fields.by_written_key.get(&removed.key.hash) {
                self.at(Step::Key(entry.key), |patch| patch.remove_entry(stored, entry, removed.value))?;
            }
        }
        self.patch_changed_map(stored, &fields, &old_by_key, new)
    }

    /// Returns the entries of the new form, and around them the stored entries that the type does not write.
    fn patch_changed_map(
        &mut self,
        stored: &'v Item<'v>,
        fields: &Fields<'v>,
        old: &ByHash<Entry<'v>>,
        new: &'v Item<'v>,
    ) -> Result<Vec<Bytes<'v>>, Refusal> {
        let (leading, trailing) = fields.split_unwritten(stored);
        let mut children: Vec<_> = leading.iter().flat_map(|entry| entry.bytes().map(Bytes::from)).collect();
        for Entry { key, value: new_value } in new.entries() {
            let stored_entry = fields.by_written_key.get(&key.hash).copied();
            let old_value = old.get(&key.hash).map(|entry| entry.value);
            let value = self.at(Step::Key(key), |patch| {
                if let Some(entry) = stored_entry.filter(|_| old_value.is_some_and(|it| it.hash == new_value.hash)) {
                    patch.check_unchanged_field(stored, entry, new_value)?;
                }
                patch.patch_field(stored_entry.map(|entry| entry.value), old_value, new_value)
            })?;
            let stored_key = stored_entry.map_or(key, |entry| entry.key);
            children.extend([stored_key.bytes.into(), value]);
        }
        children.extend(trailing.iter().flat_map(|entry| entry.bytes().map(Bytes::from)));
        Ok(children)
    }

    /// Fails if a changed nested struct ignores its stored `entry` when it reads, and writes a default for it. A field
    /// that the program has reset then looks the same as an untouched field.
    fn check_unchanged_field(&mut self, map: &Item<'_>, entry: Entry<'_>, written: &Item<'_>) -> Result<(), Refusal> {
        // The path ends with the key of the entry.
        let is_map_nested = self.path.len() > 1;
        let is_reset = written.hash != entry.value.hash && written.is_blank() && !entry.value.is_blank();
        if is_map_nested && is_reset && self.stored.ignores(map, entry)? {
            return Err(Refusal::NotRead(describe_path(&self.path)));
        }
        Ok(())
    }

    /// Returns the children of a struct whose old and new form differ only in the order of its maps and sets. The new
    /// order is applied, because a map such as `IndexMap` keeps it.
    fn patch_unchanged_struct(
        &mut self,
        stored: &'v Item<'v>,
        old: &ByHash<Entry<'v>>,
        new: &ByHash<Entry<'v>>,
    ) -> Result<Vec<Bytes<'v>>, Refusal> {
        let mut children = Vec::new();
        for Entry { key, value } in stored.entries() {
            let value = match old.get(&key.hash).zip(new.get(&key.hash)) {
                Some((old, new)) => self.at(Step::Key(key), |patch| patch.patch_item(value, old.value, new.value))?,
                None => value.bytes.into(),
            };
            children.extend([key.bytes.into(), value]);
        }
        Ok(children)
    }

    /// Returns the value for a key of the new form, which the other forms may lack.
    fn patch_field(
        &mut self,
        stored: Option<&'v Item<'v>>,
        old: Option<&'v Item<'v>>,
        new: &'v Item<'v>,
    ) -> Result<Bytes<'v>, Refusal> {
        match (stored, old) {
            (Some(stored), Some(old)) => self.patch_item(stored, old, new),
            (Some(stored), None) if (stored.kind, new.kind) == (Kind::Map, Kind::Map) => {
                Ok(new.with_children(&self.patch_map(stored, None, new)?).into())
            }
            (Some(stored), None) => {
                self.record_removal(stored, None);
                Ok(self.add(new))
            }
            // An unchanged default.
            (None, Some(old)) if old.unordered_hash == new.unordered_hash => Ok(new.bytes.into()),
            (None, _) => Ok(self.add(new)),
        }
    }

    /// Handles a key that the new form lacks. A struct that `skip_serializing_if` omits has been edited, not removed, so
    /// the write is refused if that struct has undeclared fields.
    fn remove_entry(&mut self, map: &'v Item<'v>, entry: Entry<'v>, old: &'v Item<'v>) -> Result<(), Refusal> {
        let Some(part) = Part::new(&self.path, entry.value, Some(old)) else { return Ok(()) };
        let old_fields = old.entries_by_key();
        let has_unwritten_keys = entry.value.entries().any(|field| !old_fields.contains_key(&field.key.hash));
        if has_unwritten_keys && !self.stored.can_be_removed(map, entry)? {
            let undeclared = self.stored.fields(entry.value, old.entries())?.undeclared;
            if !undeclared.is_empty() {
                return Err(Refusal::Changed(Undeclared::new(&self.path, undeclared)));
            }
        }
        self.moves.record_removal(Some(part));
        Ok(())
    }

    fn patch_array(
        &mut self,
        stored: &'v Item<'v>,
        old: &'v Item<'v>,
        new: &'v Item<'v>,
    ) -> Result<Vec<Bytes<'v>>, Refusal> {
        let origins = self.stored.origins(stored, old);
        if has_unread_elements(&stored.children, old.children.len(), &origins) {
            let is_unchanged = self.stored.is_equal(old, new)?;
            let children = stored.children.iter().map(|element| element.bytes.into());
            return if is_unchanged {
                Ok(children.collect())
            } else {
                Err(Refusal::Changed(Undeclared::new(&self.path, [])))
            };
        }
        let (old, new) = (&old.children[..], &new.children[..]);
        // The stored form of each old element. An element of a tuple that is not stored has its default.
        let stored: Vec<_> = (0..old.len())
            .map(|index| origins.source_of(index).map_or(&old[index], |at| &stored.children[at]))
            .collect();

        let mut pairs = self.stored.equal_elements(old, new)?;
        self.check_equal_elements(&stored, old, new, &pairs)?;
        let changed_or_removed: Vec<_> = pairs.unpaired_sources().collect();
        // A different element in the same place may have unchanged children.
        pairs.pair_in_place(|_| true);
        // A removal or an insertion shifts the later elements, so a changed element may not be the one in its place.
        if pairs.unpaired_sources().next().is_some() || pairs.unpaired_targets().next().is_some() {
            for index in changed_or_removed {
                self.at(Step::Index(index), |patch| patch.record_removal(stored[index], Some(&old[index])));
            }
        }
        let element = |(position, new)| match pairs.source_of(position) {
            Some(index) => self.at(Step::Index(index), |patch| patch.patch_item(stored[index], &old[index], new)),
            None => Ok(self.at(Step::Index(position), |patch| patch.add(new))),
        };
        new.iter().enumerate().map(element).collect()
    }

    /// Fails if only some of several equal elements remain, and it matters which ones.
    fn check_equal_elements(
        &mut self,
        stored: &[&'v Item<'v>],
        old: &'v [Item<'v>],
        new: &'v [Item<'v>],
        pairs: &Pairs,
    ) -> Result<(), Refusal> {
        // The positions of the remaining elements, by each hash that they share with an element without a partner.
        let hashes = |index: usize| [old[index].hash, old[index].unordered_hash];
        let mut remaining: ByHash<Vec<usize>> =
            pairs.unpaired_sources().flat_map(hashes).map(|hash| (hash, Vec::new())).collect();
        for index in (0..new.len()).filter_map(|position| pairs.source_of(position)) {
            for hash in hashes(index) {
                remaining.entry(hash).and_modify(|group| group.push(index));
            }
        }
        // Each stored form is compared once, so that many identical elements take linear time.
        let mut compared = Hashes::default();
        for removed in pairs.unpaired_sources().filter(|&index| compared.insert(stored[index].hash)) {
            let [identical, similar] = hashes(removed).map(|hash| &remaining[&hash]);
            for &kept in identical.iter().chain(similar.iter().take(MAX_CANDIDATES)) {
                if stored[kept].unordered_hash == stored[removed].unordered_hash
                    || !self.stored.is_equal(&old[removed], &old[kept])?
                {
                    continue;
                }
                for index in [removed, kept] {
                    let search = |patch: &mut Self| {
                        patch.stored.undeclared_in(stored[index], Some(&old[index]), &mut patch.path)
                    };
                    if let Some(fields) = self.at(Step::Index(index), search)? {
                        return Err(Refusal::OneOfEqualElements(fields));
                    }
                }
                if unwritten_texts(stored[removed], &old[removed]) != unwritten_texts(stored[kept], &old[kept]) {
                    let element = self.at(Step::Index(removed), |patch| Undeclared::new(&patch.path, []));
                    return Err(Refusal::OneOfEqualElements(element));
                }
            }
        }
        Ok(())
    }

    /// Walks the copied items after all, because a removed item may have moved into one of them.
    fn find_additions_in_copied_items(&mut self) -> Result<(), Refusal> {
        self.pass = Pass::FindAdditions;
        for Change { path, old, new } in std::mem::take(&mut self.copied) {
            self.path = path;
            // The old form stands in for the stored form, from which it differs only in order.
            self.patch_item(old, old, new)?;
        }
        Ok(())
    }
}

/// Reports whether the stored and the old form differ at most in the order of maps, or of a set of scalars. Such an item
/// has nothing to keep when it changes.
fn differ_only_in_order(stored: &Item<'_>, old: &Item<'_>) -> bool {
    stored.bytes.len() == old.bytes.len()
        && (stored.hash == old.hash || (stored.unordered_hash == old.unordered_hash && !stored.contains(Kind::Map)))
}

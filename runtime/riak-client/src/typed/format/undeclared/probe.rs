//! [`Prober`]: finds out how a type reads a value, by letting the type read a modified copy of the value.
//!
//! A [`Format`](crate::typed::Format) only converts whole values, and `serde` does not show a deserializer the fields under
//! `flatten`, `tag` and `untagged`. So each *probe* decodes and encodes the whole value.
//!
//! To keep the time linear, items at the same *place* share their answers. A place is a path without the indexes of lists
//! and the keys of maps: `lines[0].tags` and `lines[1].tags` have the same place, but the fields `home` and `work` do not.
//!
//! | question | modification | the answer is yes if the type |
//! |--|--|--|
//! | is it a collection? | repeats children | can read the value |
//! | is it a set? | repeats an element | writes as many items |
//! | is it an alias? | adds the other name | can read the value only without the alias |
//! | is it unused, or an unknown variant? | puts junk in its place | writes the same value |
//!
//! Invariant: a write makes at most [`MAX_PROBES`] probes. After that, each question gets the answer that refuses more.

use std::cell::{Cell, RefCell};

use riak_runtime::Blob;

use super::agreement::{Agreement, compare, differences};
use super::part::Part;
use crate::typed::format::item::{ByHash, Entry, Hashes, Item, Kind, Step, hash, tokens};
use crate::typed::format::{JUNK, Recode, has_junk};

const MAX_PROBES: usize = 512;

/// This many maps with different keys are probed at each place, because they may be variants of an enum. Further maps share
/// one answer.
const MAX_SHAPES: usize = 8;

/// In a struct with more fields, nested structs with the same keys share a place, because a flattened map can have any
/// number of them.
const MAX_FIELDS: usize = 32;

pub(super) struct Prober<'v> {
    /// The stored and the old form of each sibling, and the new form.
    forms: Vec<Form<'v>>,
    pub(super) recode: Recode<'v>,
    /// By a hash of the question and its place.
    answers: RefCell<ByHash<bool>>,
    /// For each place, the hashes of the keys of the maps that have an answer of their own.
    shapes: RefCell<ByHash<Hashes>>,
    probes: Cell<usize>,
}

/// A whole value, and what the type writes after reading it.
#[derive(Clone, Copy)]
pub(super) struct Form<'v> {
    pub(super) input: &'v Item<'v>,
    pub(super) output: &'v Item<'v>,
}

impl<'v> Prober<'v> {
    pub(super) fn new(siblings: &[Part<'v>], new: &'v Item<'v>, recode: Recode<'v>) -> Self {
        let forms = siblings.iter().filter_map(|it| Some([(it.stored, it.old?), (it.old?, it.old?)])).flatten();
        let forms = forms.chain([(new, new)]).map(|(input, output)| Form { input, output }).collect();
        Self { forms, recode, answers: RefCell::default(), shapes: RefCell::default(), probes: Cell::new(0) }
    }

    /// Reports whether a container is a list, a set or a map. These accept repeated children, unlike a struct or a tuple.
    pub(super) fn is_collection(&self, container: &'v Item<'v>) -> bool {
        self.is_collection_at(self.place_of(container), container)
    }

    fn is_collection_at(&self, place: u64, container: &'v Item<'v>) -> bool {
        let children = container.children();
        let probe = || {
            let repeated = if container.kind == Kind::Map { children } else { &children[..1] };
            let is_accepted = self.read_with_children(container, children.iter().chain(repeated)).is_some();
            // A struct also accepts a repeated key that it ignores, but then writes as much without it.
            is_accepted && self.size_changes(container, self.read_with_children(container, [])) == Some(true)
        };
        let for_place = hash(("collection", place, container.kind));
        let mut shapes = self.shapes.borrow_mut();
        let (known, keys) = (
            shapes.entry(for_place).or_default(),
            if children.len() > 2 * MAX_FIELDS { 0 } else { container.keys_hash() },
        );
        if known.len() < MAX_SHAPES {
            known.insert(keys);
        }
        let question = hash((for_place, known.get(&keys)));
        drop(shapes);
        !children.is_empty() && self.ask(question, probe).unwrap_or(false)
    }

    /// Reports whether the type drops a repeated element of this array of an old or the new form.
    pub(super) fn is_set(&self, array: &'v Item<'v>) -> bool {
        let Some(first) = array.children().first() else { return false };
        let probe = || self.size_changes(array, self.read_with_children(array, array.children().iter().chain([first])));
        self.ask(hash(("set", self.place_of(array))), || probe() == Some(false)).unwrap_or(false)
    }

    /// Reports whether the type writes the elements of this array of an old form in the order in which it reads them.
    pub(super) fn keeps_order(&self, array: &'v Item<'v>) -> bool {
        let mut swapped: Vec<_> = array.children().iter().collect();
        let Some(other) = swapped.iter().position(|it| it.unordered_hash != swapped[0].unordered_hash) else {
            return swapped.len() < 2 || !self.is_set(array);
        };
        swapped.swap(0, other);
        let probe = || !self.is_read_as_before(array, self.read_with_children(array, swapped).as_ref());
        !self.is_set(array) && self.ask(hash(("order", self.place_of(array))), probe).unwrap_or(false)
    }

    /// Reports whether a program can remove this entry of a map of an old form: an `Option`, or an entry of a real map. Any
    /// other field still exists when `skip_serializing_if` leaves it out.
    pub(super) fn is_removable(&self, map: &'v Item<'v>, entry: Entry<'v>) -> bool {
        let probe = || {
            self.read_with(entry.value, map.notation().null()).is_some()
                || self.read_with_children(map, map.children().iter().chain([entry.key, entry.value])).is_some()
        };
        self.ask(hash(("removable", self.place_of(entry.value))), probe).unwrap_or(false)
    }

    /// Reports whether an entry of a stored map is an alias of `written`: the type accepts each of them, but not both.
    pub(super) fn is_alias(&self, map: &'v Item<'v>, entry: Entry<'v>, written: Entry<'v>) -> bool {
        let added = [written.key, written.value];
        let probe = || {
            self.read_with_children(map, map.children().iter().chain(added)).is_none()
                && self.read_with_children(map, without(map, entry).chain(added)).is_some()
        };
        self.ask(hash(("alias", self.place_of(entry.value), written.key.hash)), probe).unwrap_or(false)
    }

    /// Reports whether an entry of a stored map has no effect on what the type writes.
    pub(super) fn is_unused(&self, map: &'v Item<'v>, entry: Entry<'v>) -> bool {
        let is_blank = entry.value.is_blank();
        let probe = || {
            if let Some(output) = self.read_with(entry.value, &entry.value.other_value(JUNK)) {
                return self.is_read_as_before(map, Some(&output));
            }
            // The type reads the entry, but may have `skip_serializing`. A blank value is more likely a skipped default.
            !is_blank
                && match self.read_with_children(map, without(map, entry)) {
                    Some(output) => self.is_read_as_before(map, Some(&output)),
                    // The entry is required. If the type writes it under no other name, it cannot read its own output.
                    None => (self.recode)(self.form_of(map).output.bytes).is_none(),
                }
        };
        self.ask(hash(("unused", self.place_of(entry.value), entry.value.kind, is_blank)), probe).unwrap_or(true)
    }

    /// Reports whether the type reads a stored item as it reads junk, as with `#[serde(other)]` or `skip_deserializing`.
    pub(super) fn is_unknown_variant(&self, stored: &'v Item<'v>, old: Option<&'v Item<'v>>) -> bool {
        let read_as = old.unwrap_or(stored);
        // Times, numbers and containers are not the name of a variant, and a list can have any number of different ones.
        let has_digits = read_as.text().is_some_and(|text| text.contains(|letter: char| letter.is_ascii_digit()));
        let is_name = !has_digits && (!read_as.is_container() || read_as.is_blank());
        let for_place = hash(("variant", self.place_of(stored), is_name));
        let for_value = hash((for_place, read_as.hash));
        let probe = || {
            let output = self.read_with(stored, &stored.other_value(JUNK));
            let is_unknown = self.is_read_as_before(stored, output.as_ref());
            // If the type refuses or keeps junk, no other name at this place is an unknown variant either.
            if !is_unknown && (!is_name || output.is_none_or(|output| has_junk(&output))) {
                self.answers.borrow_mut().insert(for_place, false);
            }
            is_unknown && !old.is_some_and(|old| self.is_version(stored, old))
        };
        self.answer(for_value).or_else(|| self.answer(for_place)).or_else(|| self.ask(for_value, probe)).unwrap_or(true)
    }

    /// Reports whether a stored scalar changes how the type reads the rest of its struct. `{"version":1,"amount":0}` does
    /// not show that, so the blank members get other values.
    fn is_version(&self, stored: &'v Item<'v>, old: &Item<'_>) -> bool {
        let Some((parent, ..)) = self.form_of(stored).input.ancestors_of(stored).last() else { return false };
        let read = |version: &[u8]| {
            let member = |child: &Item<'_>| match child.kind {
                _ if child.address() == stored.address() => version.to_vec(),
                Kind::Scalar if child.is_blank() => child.other_value(JUNK),
                _ => child.bytes.to_vec(),
            };
            let children: Vec<_> = parent.children().iter().map(member).collect();
            let output = self.read_with(parent, &parent.with_children(&children))?;
            Some(Item::parse(old.notation(), &output)?.unordered_hash)
        };
        let as_stored = read(stored.bytes);
        // The second comparison rules out a nonce.
        as_stored != read(old.bytes) && as_stored == read(stored.bytes)
    }

    /// Reports whether the type writes a part differently each time, as a scalar or as an array of bytes.
    pub(super) fn is_nonce(&self, stored: &'v Item<'v>, old: &'v Item<'v>) -> bool {
        let form = self.form_of(stored);
        let varies = || {
            let again = (self.recode)(form.input.bytes)?;
            let again = Item::parse(old.notation(), &again)?;
            Some(differences(self, form.output, &again).values().any(|(it, _)| old.addresses().contains(&it.address())))
        };
        old.children().iter().all(Item::is_integer)
            && self.ask(hash(("nonce", self.place_of(old))), || varies() == Some(true)).unwrap_or(false)
    }

    /// Reports whether `output` is what the type writes for the unmodified form that contains `item`.
    fn is_read_as_before(&self, item: &Item<'_>, output: Option<&Blob>) -> bool {
        output.is_some_and(|output| compare(self, self.form_of(item), output) != Agreement::Different)
    }

    /// Reports whether `output` has another number of items than the output of the form that contains `item`.
    fn size_changes(&self, item: &Item<'_>, output: Option<Blob>) -> Option<bool> {
        let before = self.form_of(item).output;
        Some(tokens(before.notation(), &output?).count() != before.tokens().count())
    }

    fn read_with_children(
        &self,
        container: &Item<'_>,
        children: impl IntoIterator<Item = &'v Item<'v>>,
    ) -> Option<Blob> {
        let children: Vec<_> = children.into_iter().map(|child| child.bytes).collect();
        self.read_with(container, &container.with_children(&children))
    }

    /// Returns what the type writes after reading the form that contains `item`, with `bytes` in place of `item`.
    fn read_with(&self, item: &Item<'_>, bytes: &[u8]) -> Option<Blob> {
        (self.recode)(&self.form_of(item).input.with_replaced(item, bytes))
    }

    /// Returns the known answer to a question, or else the result of `probe`; `None` if there have been too many probes.
    fn ask(&self, question: u64, probe: impl FnOnce() -> bool) -> Option<bool> {
        if self.answer(question).is_none() && self.probes.get() < MAX_PROBES {
            self.probes.set(self.probes.get() + 1);
            let answer = probe();
            self.answers.borrow_mut().insert(question, answer);
        }
        self.answer(question)
    }

    fn answer(&self, question: u64) -> Option<bool> {
        self.answers.borrow().get(&question).copied()
    }

    /// Returns a hash of the place of an item of any form.
    fn place_of(&self, item: &Item<'_>) -> u64 {
        self.form_of(item).input.ancestors_of(item).fold(0, |place, (parent, step, child)| match step {
            _ if self.is_collection_at(place, parent) => hash(place),
            _ if child.kind == Kind::Map && parent.children().len() > 2 * MAX_FIELDS => {
                hash((place, child.keys_hash()))
            }
            Step::Key(key) => hash((place, key.hash)),
            Step::Index(index) => hash((place, index)),
        })
    }

    /// Returns the path to an item of any form.
    pub(super) fn path_to(&self, item: &Item<'_>) -> Vec<Step<'v>> {
        self.form_of(item).input.ancestors_of(item).map(|(_, step, _)| step).collect()
    }

    fn form_of(&self, item: &Item<'_>) -> Form<'v> {
        let form = self.forms.iter().find(|form| form.input.addresses().contains(&item.address()));
        *form.expect("each item is a part of a form")
    }
}

/// Returns the keys and values of `map`, except for those of `entry`.
fn without<'v>(map: &'v Item<'v>, entry: Entry<'v>) -> impl Iterator<Item = &'v Item<'v>> {
    map.entries().filter(move |other| other.key.hash != entry.key.hash).flat_map(|other| [other.key, other.value])
}

//! [`Prober`]: finds out how a type reads a value, by letting the type read a modified copy of the value.
//!
//! A [`Format`](super::Format) only converts whole values, and `serde` hides the fields under `flatten`, `tag` and
//! `untagged` from a deserializer. But these behaviours of `serde` can be observed:
//!
//! | input | a struct | a map or a set |
//! |--|--|--|
//! | a known key twice, under any of its names | fails | accepts it |
//! | an unknown key, however often and with any value | ignores it | keeps it, or fails |
//!
//! Each probe decodes and encodes the whole value, so items of the same type have to share their answers. Items are taken
//! to have the same type if they have the same *place*: their path, without the indexes of lists and the keys of maps.
//!
//! | items | place |
//! |--|--|
//! | `lines[0].tags` and `lines[1].tags` in a `Vec` | the same |
//! | `users.ada` and `users.bob` in a `HashMap` | the same |
//! | `home` and `work` in a struct, or `[0]` and `[1]` in a tuple | different |
//!
//! Invariant: a write makes at most [`MAX_PROBES`] probes of each value, and one to
//! [check the shared answers](Prober::are_shared_answers_right), so that its time is linear in the value's size.

use std::borrow::Cow;
use std::mem::discriminant;

use riak_runtime::Blob;

use super::item::{ByHash, Entry, Hashes, Item, Kind, hash};

/// After this many probes, a new answer is cached for all places together, because a recursive type or a flattened map
/// can have any number of places.
const MAX_PROBES_BY_PLACE: usize = 64;

const MAX_PROBES: usize = MAX_PROBES_BY_PLACE + 256;

/// A text that no stored value is expected to contain.
const MARKER: &str = "riak-probe-7f3a9c1e5b";

/// Decodes a value as the program's type, and encodes the result. Returns `None` if either step fails.
pub(super) type Recode<'r> = &'r dyn Fn(&Blob) -> Option<Blob>;

/// More than [`MAX_PROBES`] probes would be needed.
pub(super) struct TooManyProbes;

/// A question about how the type reads one array or map. `shape` is a hash that tells apart the structs at one place,
/// such as the variants of an enum.
#[derive(Clone, Copy)]
pub(super) enum Question<'q> {
    /// Does the type ignore all these entries?
    Ignores { shape: u64, entries: &'q [Entry<'q>] },
    /// Can the type read the map with these further entries?
    AcceptsAdded { shape: u64, entries: &'q [Entry<'q>] },
    /// Can the type read the map with one entry in place of another?
    AcceptsInstead { shape: u64, removed: Entry<'q>, added: Entry<'q> },
    /// Does the type read the same value if these entries have these keys?
    ReadsTheSameWithKeys { shape: u64, entries: &'q [Entry<'q>], keys: &'q [&'q Item<'q>] },
    /// Can the type read the map with this entry twice? A struct cannot.
    AcceptsTwice(Entry<'q>),
    /// Can the type read the map with null as the value of this entry?
    AcceptsNull(Entry<'q>),
    /// Does the type read the same value if the array has its first element twice?
    IsSet,
    /// Can the type read the container with all its children twice? A struct or a tuple cannot.
    IsCollection,
}

/// What the type has to do with a modified value for the answer to be yes.
#[derive(Clone, Copy, PartialEq)]
enum Expectation {
    Readable,
    SameValue,
    NoMarker,
}

/// A modification of one container.
#[derive(Default)]
struct Edit {
    /// The hashes of the keys whose entries are removed.
    removed: Hashes,
    /// The children that are appended.
    added: Vec<Vec<u8>>,
}

impl Question<'_> {
    /// Returns a hash that is the same for questions that have the same answer at one place.
    fn id(self) -> u64 {
        let keys = |shape, entries: &[Entry<'_>]| entries.iter().fold(shape, |id, entry| hash((id, entry.key.hash)));
        let details = match self {
            Self::Ignores { shape, entries }
            | Self::AcceptsAdded { shape, entries }
            | Self::ReadsTheSameWithKeys { shape, entries, .. } => keys(shape, entries),
            Self::AcceptsInstead { shape, removed, added } => keys(shape, &[removed, added]),
            Self::AcceptsTwice(_) | Self::AcceptsNull(_) | Self::IsSet | Self::IsCollection => 0,
        };
        hash((discriminant(&self), details))
    }

    /// Reports whether a wrong "yes" would lose data unnoticed, because the write then keeps a stored order or drops a
    /// struct.
    fn needs_confirmation(self) -> bool {
        match self {
            Self::AcceptsTwice(_) | Self::AcceptsNull(_) | Self::IsSet => true,
            Self::Ignores { .. }
            | Self::AcceptsAdded { .. }
            | Self::AcceptsInstead { .. }
            | Self::ReadsTheSameWithKeys { .. }
            | Self::IsCollection => false,
        }
    }

    fn expectation(self) -> Expectation {
        match self {
            Self::Ignores { .. } => Expectation::NoMarker,
            Self::ReadsTheSameWithKeys { .. } | Self::IsSet => Expectation::SameValue,
            _ => Expectation::Readable,
        }
    }

    /// Adds the modification that answers this question to `edit`.
    fn add_to(self, edit: &mut Edit, container: &Item<'_>) {
        let marker;
        let (removed, added): (&[Entry<'_>], Vec<&[u8]>) = match &self {
            Self::Ignores { entries, .. } => {
                marker = container.notation().short_text(MARKER);
                (entries, entries.iter().flat_map(|it| [it.key.bytes, &marker, it.key.bytes, &marker]).collect())
            }
            Self::AcceptsAdded { entries, .. } => (&[], entries.iter().flat_map(|entry| entry.bytes()).collect()),
            Self::AcceptsInstead { removed, added, .. } => (std::slice::from_ref(removed), added.bytes().into()),
            Self::ReadsTheSameWithKeys { entries, keys, .. } => {
                (entries, entries.iter().zip(*keys).flat_map(|(entry, key)| [key.bytes, entry.value.bytes]).collect())
            }
            Self::AcceptsTwice(entry) => (&[], entry.bytes().into()),
            Self::AcceptsNull(entry) => {
                (std::slice::from_ref(entry), vec![entry.key.bytes, container.notation().null()])
            }
            Self::IsSet => (&[], vec![container.children[0].bytes]),
            Self::IsCollection => (&[], container.children.iter().map(|child| child.bytes).collect()),
        };
        edit.removed.extend(removed.iter().map(|entry| entry.key.hash));
        edit.added.extend(added.into_iter().map(<[u8]>::to_vec));
    }
}

impl Edit {
    /// Returns the children of `container` after this edit. `encode` returns the bytes of a child that stays.
    fn children<'c>(&'c self, container: &'c Item<'c>, encode: impl Fn(&'c Item<'c>) -> Bytes<'c>) -> Vec<Bytes<'c>> {
        // Each chunk is a key and its value. For an array, `removed` is empty, so all elements are kept.
        let kept = container.children.chunks(2).filter(|entry| !self.removed.contains(&entry[0].hash));
        kept.flatten().map(encode).chain(self.added.iter().map(Bytes::from)).collect()
    }
}

type Bytes<'b> = Cow<'b, [u8]>;

/// Answers questions about the containers in one value.
pub(super) struct Prober<'v> {
    value: &'v Item<'v>,
    /// The result of `recode` for the unmodified value.
    recoded: &'v Item<'v>,
    recode: Recode<'v>,
    /// By the hash of a question and a place.
    answers: ByHash<bool>,
    /// Maps the place of a container to the key or index of its first visited child. All children of a collection use
    /// that step, so that they have the same place.
    first_steps: ByHash<u64>,
    unconfirmed: Unconfirmed,
}

/// Questions that were answered "yes" from the cache, without a probe of their own item. They are verified later,
/// because a wrong "yes" would lose data.
#[derive(Default)]
struct Unconfirmed {
    /// The modifications that would answer them, by the hash of the address of their container.
    edits: ByHash<Edit>,
    /// Whether one of them has [`Expectation::SameValue`].
    expects_same_value: bool,
    /// The hashes of questions and of the addresses of their items, so that each is counted once.
    asked: Hashes,
}

impl<'v> Prober<'v> {
    pub(super) fn new(value: &'v Item<'v>, recoded: &'v Item<'v>, recode: Recode<'v>) -> Self {
        let (answers, first_steps, unconfirmed) = Default::default();
        Self { value, recoded, recode, answers, first_steps, unconfirmed }
    }

    /// Answers a question about `container`, which has to be a part of the value.
    pub(super) fn ask(&mut self, container: &Item<'_>, question: Question<'_>) -> Result<bool, TooManyProbes> {
        let subject = match question {
            Question::AcceptsTwice(entry) | Question::AcceptsNull(entry) => entry.value,
            _ => container,
        };
        let key = self.cache_key(question, subject);
        let is_first_time =
            question.needs_confirmation() && self.unconfirmed.asked.insert(hash((question.id(), subject.address())));
        match self.answers.get(&key) {
            Some(true) if is_first_time => {
                question.add_to(self.unconfirmed.edits.entry(hash(container.address())).or_default(), container);
                self.unconfirmed.expects_same_value |= question.expectation() == Expectation::SameValue;
                Ok(true)
            }
            Some(&answer) => Ok(answer),
            None if self.answers.len() >= MAX_PROBES => Err(TooManyProbes),
            None => Ok(self.probe(key, container, question)),
        }
    }

    /// Verifies all [`Unconfirmed`] answers in one probe. A cached answer can be wrong if two variants of an enum have
    /// fields of the same name and of different types.
    pub(super) fn are_shared_answers_right(&self) -> bool {
        let Unconfirmed { edits, expects_same_value, .. } = &self.unconfirmed;
        let expectation = if *expects_same_value { Expectation::SameValue } else { Expectation::Readable };
        edits.is_empty() || self.meets(expectation, with_edits(self.value, edits, &Edit::default()).into_owned())
    }

    /// Returns the key in `answers` for a question about `subject`.
    fn cache_key(&mut self, question: Question<'_>, subject: &Item<'_>) -> u64 {
        let key = hash((question.id(), self.place_of(subject)));
        if self.answers.contains_key(&key) || self.answers.len() < MAX_PROBES_BY_PLACE { key } else { question.id() }
    }

    /// Returns a hash of the place of `item`.
    fn place_of(&mut self, item: &Item<'_>) -> u64 {
        let (mut container, mut place) = (self.value, 0);
        while container.address() != item.address() {
            let index = container.children.partition_point(|child| child.address() <= item.address()) - 1;
            let step = if container.kind == Kind::Map { container.children[index - 1].hash } else { index as u64 };
            // All children of a collection get the step of the first one, which therefore needs no probe.
            let first_step = *self.first_steps.entry(place).or_insert(step);
            let step = if step == first_step || self.is_collection(container, place) { first_step } else { step };
            (container, place) = (&container.children[index], hash((place, step)));
        }
        place
    }

    fn is_collection(&mut self, container: &Item<'_>, place: u64) -> bool {
        let key = hash((Question::IsCollection.id(), place));
        let known = self.answers.get(&key).copied();
        known.unwrap_or_else(|| {
            self.answers.len() < MAX_PROBES_BY_PLACE && self.probe(key, container, Question::IsCollection)
        })
    }

    /// Makes a probe, and caches its answer under `key`.
    fn probe(&mut self, key: u64, container: &Item<'_>, question: Question<'_>) -> bool {
        let mut edit = Edit::default();
        question.add_to(&mut edit, container);
        let children = edit.children(container, |child| child.bytes.into());
        let answer = self.meets(question.expectation(), self.value.with_children_in(container, &children));
        self.answers.insert(key, answer);
        answer
    }

    fn meets(&self, expectation: Expectation, modified: Vec<u8>) -> bool {
        (self.recode)(&modified.into()).is_some_and(|output| match expectation {
            Expectation::Readable => true,
            Expectation::SameValue => Item::parse(self.recoded.notation(), &output)
                .is_some_and(|output| output.unordered_hash == self.recoded.unordered_hash),
            // The output is not compared, so that this also works for a type with a random default.
            Expectation::NoMarker => !output.windows(MARKER.len()).any(|bytes| bytes == MARKER.as_bytes()),
        })
    }
}

/// Encodes `item` with the `edits` of all containers in it.
fn with_edits<'c>(item: &'c Item<'c>, edits: &'c ByHash<Edit>, no_edit: &'c Edit) -> Bytes<'c> {
    if item.children.is_empty() {
        return item.bytes.into();
    }
    let edit = edits.get(&hash(item.address())).unwrap_or(no_edit);
    item.with_children(&edit.children(item, |child| with_edits(child, edits, no_edit))).into()
}

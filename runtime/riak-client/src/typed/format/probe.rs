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
//! Invariant: a write makes at most [`MAX_PROBES`] probes of each value, so that its time is linear in the value's size.

use riak_runtime::Blob;

use super::item::{ByHash, Entry, Hashes, Item};

/// Each probe decodes and encodes the whole value. Answers are cached for all items of the same shape, so the number of
/// probes depends on the type, and not on the length of its lists.
const MAX_PROBES: usize = 256;

/// A text that no stored value is expected to contain.
const MARKER: &str = "riak-probe-7f3a9c1e5b";

/// Decodes a value as the program's type, and encodes the result. Returns `None` if either step fails.
pub(super) type Recode<'r> = &'r dyn Fn(&Blob) -> Option<Blob>;

/// More than [`MAX_PROBES`] probes would be needed.
pub(super) struct TooManyProbes;

/// Asks questions about the containers in one value. The first argument of each method identifies the question in the
/// cache: it is a hash of whatever makes the answer the same for other containers.
pub(super) struct Prober<'v> {
    value: &'v Item<'v>,
    /// The result of `recode` for the unmodified value.
    recoded: &'v Item<'v>,
    recode: Recode<'v>,
    answers: ByHash<bool>,
}

/// What a probe expects from the type.
#[derive(Clone, Copy, Hash)]
enum Expectation {
    Readable,
    SameValue,
    NoMarker,
}

impl<'v> Prober<'v> {
    pub(super) fn new(value: &'v Item<'v>, recoded: &'v Item<'v>, recode: Recode<'v>) -> Self {
        Self { value, recoded, recode, answers: ByHash::default() }
    }

    /// Reports whether the type ignores all these entries of `map`.
    pub(super) fn ignores(
        &mut self,
        question: u64,
        map: &Item<'_>,
        entries: &[Entry<'_>],
    ) -> Result<bool, TooManyProbes> {
        let marker = map.notation().short_text(MARKER);
        self.probe(question, Expectation::NoMarker, map, || {
            let twice = entries.iter().flat_map(|entry| [entry.key.bytes, &marker, entry.key.bytes, &marker]);
            children_without(map, entries).chain(twice).collect()
        })
    }

    /// Reports whether the type can read `container` without the entries `removed`, and with the children `added`.
    pub(super) fn can_read(
        &mut self,
        question: u64,
        container: &Item<'_>,
        removed: &[Entry<'_>],
        added: &[&[u8]],
    ) -> Result<bool, TooManyProbes> {
        let children = || children_without(container, removed).chain(added.iter().copied()).collect();
        self.probe(question, Expectation::Readable, container, children)
    }

    /// Like [`can_read`](Self::can_read), but the type also has to read the same value as without the modification.
    pub(super) fn reads_the_same(
        &mut self,
        question: u64,
        container: &Item<'_>,
        removed: &[Entry<'_>],
        added: &[&[u8]],
    ) -> Result<bool, TooManyProbes> {
        let children = || children_without(container, removed).chain(added.iter().copied()).collect();
        self.probe(question, Expectation::SameValue, container, children)
    }

    fn probe<'c>(
        &mut self,
        question: u64,
        expectation: Expectation,
        container: &Item<'_>,
        children: impl FnOnce() -> Vec<&'c [u8]>,
    ) -> Result<bool, TooManyProbes> {
        let question = super::item::hash((question, expectation));
        if let Some(&answer) = self.answers.get(&question) {
            return Ok(answer);
        }
        if self.answers.len() == MAX_PROBES {
            return Err(TooManyProbes);
        }
        let output = (self.recode)(&self.value.with_children_in(container, &children()).into());
        let answer = output.is_some_and(|output| match expectation {
            Expectation::Readable => true,
            Expectation::SameValue => Item::parse(self.recoded.notation(), &output)
                .is_some_and(|output| output.unordered_hash == self.recoded.unordered_hash),
            // The output is not compared, so that this also works for a type with a random default.
            Expectation::NoMarker => !output.windows(MARKER.len()).any(|bytes| bytes == MARKER.as_bytes()),
        });
        self.answers.insert(question, answer);
        Ok(answer)
    }
}

/// Returns the children of an array, or those of a map except for the entries `removed`.
fn children_without<'c>(container: &'c Item<'c>, removed: &[Entry<'_>]) -> impl Iterator<Item = &'c [u8]> + use<'c> {
    let removed: Hashes = removed.iter().map(|entry| entry.key.hash).collect();
    let kept = container.children.chunks(2).filter(move |entry| !removed.contains(&entry[0].hash));
    kept.flatten().map(|child| child.bytes)
}

//! [`check`]: refuses a value that its type would read back as another value.
//!
//! Types need no `PartialEq`: the value and the value that is read back are compared by what they pass to a serializer.
//! So two variants of an `untagged` enum that make the same calls, such as `A(String)` and `B(String)`, count as equal.
//!
//! A field may differ if the type serializes it but does not deserialize it, as with `skip_deserializing`.

mod trace;

use riak_runtime::Blob;
use serde::Serialize;

use self::trace::{Node, Role, Tracer};
use super::item::{ByHash, Entry, Hashes, Item, Kind, Notation, Pairs, Step, describe_path, hash};
use super::probe::{Prober, Question, Recode};
use super::{Format, ValueFault};

const REASON: &str = "not stored, since its type would read it back as another value (`Some(None)`, and in JSON \
     `Some(NaN)`, are read as `None`; an `untagged` enum is read as the first variant that fits; a map with \
     `#[serde(flatten)]` can also get the fields of other flattened members)";

/// Returns `bytes`, the encoded `value`, unless they are decoded as another value.
///
/// Bytes that `F` cannot decode pass this check, because the program's own format may still decode them. The client tries
/// that format later, and refuses the bytes if it fails too.
pub(super) fn check<F: Format<T>, T: Serialize>(
    value: &T,
    bytes: Blob,
    notation: Notation,
) -> Result<Blob, ValueFault> {
    let Ok(read) = F::decode(&bytes) else { return Ok(bytes) };
    let is_human_readable = notation == Notation::Json;
    let hash = |value| Tracer::hash(value, is_human_readable);
    let written = hash(value)?;
    // A type that writes something else each time, such as a nonce, cannot be checked.
    if written == hash(&read)? || written != hash(value)? {
        return Ok(bytes);
    }
    let (written, read) = (Tracer::tree(value, is_human_readable)?, Tracer::tree(&read, is_human_readable)?);
    let recode = |bytes: &Blob| F::encode_unchecked(&F::decode(bytes).ok()?).ok();
    compare(&written, &read, Item::parse(notation, &bytes).as_ref(), &recode)?;
    Ok(bytes)
}

/// Fails with the path of the first difference that is not in an ignored field.
fn compare(written: &Node, read: &Node, encoded: Option<&Item<'_>>, recode: Recode<'_>) -> Result<(), ValueFault> {
    let Some(item) = encoded else { return Err(ValueFault::new(REASON)) };
    let prober = Prober::new(item, item, recode);
    let mut comparison = Comparison { prober, ignored_fields: Hashes::default(), path: Vec::new() };
    if comparison.is_same(written, read, item) {
        return Ok(());
    }
    Err(ValueFault { field: describe_path(&comparison.path), reason: REASON.into() })
}

struct Comparison<'v> {
    prober: Prober<'v>,
    /// The fields that are known to be ignored, each as a hash of its struct's label and its own name.
    ignored_fields: Hashes,
    /// The path to the current item. After a difference, it stays at that difference.
    path: Vec<Step<'v>>,
}

impl<'v> Comparison<'v> {
    /// `item` is the encoded form of `written`.
    fn is_same(&mut self, written: &Node, read: &Node, item: &'v Item<'v>) -> bool {
        if written.hash == read.hash {
            return true;
        }
        if written.label != read.label || written.children.len() != read.children.len() {
            return false;
        }
        if let (Some(written), Some(read)) = (written.float, read.float) {
            written.is_close_to(read)
        } else if item.kind == Kind::Map {
            self.are_same_fields(written, read, item)
        } else {
            self.are_same_elements(written, read, item)
        }
    }

    fn are_same_elements(&mut self, written: &Node, read: &Node, item: &'v Item<'v>) -> bool {
        let (written, read) = (&written.children, &read.children);
        let mut pairs = Pairs::new(read.len(), written.len());
        if written.first().is_some_and(|first| first.role == Role::Element) {
            pairs.pair_in_place(|index| written[index].hash == read[index].hash);
            pairs.pair_equal(|index| read[index].hash, |index| written[index].hash);
        }
        pairs.pair_rest();
        // The item can have other children than the trace, because a format can encode a type specially, as a CBOR tag.
        item.children.len() == written.len()
            && item.children.iter().enumerate().all(|(index, element)| {
                let read = pairs.source_of(index).map(|source| &read[source]);
                read.is_some_and(|read| self.is_same_child(Step::Index(index), &written[index], read, element))
            })
    }

    /// Walks the traced fields and the encoded entries together. A skipped field has no entry.
    fn are_same_fields(&mut self, written: &Node, read: &Node, item: &'v Item<'v>) -> bool {
        let name = |node: &Node| match node.role {
            Role::Member(name) | Role::Skipped(name) => name,
            Role::Element => 0,
        };
        let read: ByHash<_> = read.children.iter().map(|field| (name(field), field)).collect();
        let mut entries = item.entries();
        written.children.iter().all(|field| {
            let Some(read) = read.get(&name(field)) else { return false };
            if matches!(field.role, Role::Skipped(_)) {
                return field.role == read.role;
            }
            let id = hash((written.label, name(field)));
            entries.next().is_some_and(|entry| self.is_same_field(id, field, read, item, entry))
        })
    }

    /// A field that differs counts as the same if the type ignores it when it reads.
    fn is_same_field(&mut self, id: u64, written: &Node, read: &Node, map: &Item<'_>, entry: Entry<'v>) -> bool {
        let depth = self.path.len();
        if self.ignored_fields.contains(&id) || self.is_same_child(Step::Key(entry.key), written, read, entry.value) {
            return true;
        }
        let is_ignored = self.prober.ask(map, Question::Ignores { shape: id, entries: &[entry] }).unwrap_or(false);
        if is_ignored {
            self.ignored_fields.insert(id);
            self.path.truncate(depth);
        }
        is_ignored
    }

    fn is_same_child(&mut self, step: Step<'v>, written: &Node, read: &Node, item: &'v Item<'v>) -> bool {
        self.path.push(step);
        let is_same = self.is_same(written, read, item);
        if is_same {
            self.path.pop();
        }
        is_same
    }
}

//! [`Object`]: the value stored under a key, and [`Stored`], the bytes in which it is stored.
//!
//! Invariant: an object has at least one sibling. Siblings are in the order of [`Sibling::order`], as a real node
//! returns them.

use std::cmp::Ordering;
use std::ops::Range;
use std::time::Duration;

use riak_client::riak::{RpbPair, RpbPairRef};
use riak_client::riak_kv::{RpbContent, RpbContentRef};
use riak_runtime::{Blob, Decode, Message, Owned};

use crate::crdt::{Crdt, CrdtKind};
use crate::encoding::{Input, put_number};
use crate::erlang::term::Term;
use crate::index::{IndexTerm, normalize_name};
use crate::vclock::{Dot, Vclock};

/// A stored object.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Object {
    pub(crate) clock: Vclock,
    pub(crate) siblings: Vec<Sibling>,
}

/// One of the concurrent versions of an object.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Sibling {
    /// The write that created this version. `None` for data types, which are the result of many writes.
    pub(crate) dot: Option<Dot>,
    /// The content as it is returned: index names in lower case, index terms as the node prints them, vtag and times
    /// set.
    pub(crate) content: RpbContent,
}

impl Sibling {
    /// Reports whether this version marks a delete.
    pub(crate) fn is_tombstone(&self) -> bool {
        self.content.deleted == Some(true)
    }

    /// Returns the time at which it was written, since the Unix epoch.
    pub(crate) fn last_modified(&self) -> Duration {
        Duration::from_secs(self.content.last_mod.unwrap_or(0).into())
            + Duration::from_micros(self.content.last_mod_usecs.unwrap_or(0).into())
    }

    /// Compares two versions as `riak_object:compare/2` does: by their values, and equal values by their metadata.
    pub(crate) fn order(&self, other: &Self) -> Ordering {
        self.content.value.cmp(&other.content.value).then_with(|| {
            let (one, other) = (self.metadata(), other.metadata());
            one.len().cmp(&other.len()).then_with(|| Term::List(one).order(&Term::List(other)))
        })
    }

    /// Returns the metadata as Riak keeps it: pairs of a name and a value, sorted by name.
    fn metadata(&self) -> Vec<Term> {
        let content = &self.content;
        let binary = |bytes: &Option<Blob>| Term::binary(bytes.as_deref().unwrap_or_default());
        let string = |bytes: &Option<Blob>| bytes.as_ref().map(|bytes| Term::string(bytes));
        let list = |items: Vec<Term>| Some(items).filter(|items| !items.is_empty()).map(Term::List);
        let links = content.links.iter();
        let links =
            links.map(|link| Term::pair(Term::pair(binary(&link.bucket), binary(&link.key)), binary(&link.tag)));
        let usermeta = content.usermeta.iter().map(|pair| Term::pair(Term::binary(&pair.key), binary(&pair.value)));
        let index_term = |pair: &RpbPair| match IndexTerm::parse(&pair.key, pair.value.as_ref()?) {
            Ok(IndexTerm::Integer(term)) => Some(Term::Integer(term)),
            _ => Some(binary(&pair.value)),
        };
        let indexes =
            content.indexes.iter().filter_map(|pair| Some(Term::pair(Term::binary(&pair.key), index_term(pair)?)));
        let time = self.last_modified();
        let time = [time.as_secs() / 1_000_000, time.as_secs() % 1_000_000, time.subsec_micros().into()];
        let time = time.map(|part| Term::Integer(part.into())).into();
        let dot = |dot: Dot| Term::pair(Term::binary(&dot.actor), Term::Integer(dot.counter.into()));
        let metadata = [
            ("Links", list(links.collect())),
            ("X-Riak-Deleted", self.is_tombstone().then(|| Term::string(b"true"))),
            ("X-Riak-Last-Modified", Some(Term::Tuple(time))),
            ("X-Riak-Meta", list(usermeta.collect())),
            ("X-Riak-VTag", string(&content.vtag)),
            ("charset", string(&content.charset)),
            ("content-encoding", string(&content.content_encoding)),
            ("content-type", string(&content.content_type)),
            ("dot", self.dot.map(dot)),
            ("index", list(indexes.collect())),
        ];
        let pairs =
            metadata.into_iter().filter_map(|(name, value)| Some(Term::pair(Term::binary(name.as_bytes()), value?)));
        pairs.collect()
    }

    /// Returns the data type whose stored form the value is, if it is one.
    pub(crate) fn crdt(&self) -> Option<Crdt> {
        Crdt::from_stored(&self.content.value)
    }
}

impl Object {
    /// Reports whether all versions mark deletes.
    pub(crate) fn is_tombstone(&self) -> bool {
        self.siblings.iter().all(Sibling::is_tombstone)
    }

    /// Returns the data type of this kind among the versions, and the other versions.
    pub(crate) fn split(self, kind: CrdtKind) -> (Option<Crdt>, Vec<Sibling>) {
        let (mut found, mut others): (Option<Crdt>, _) = (None, Vec::new());
        for sibling in self.siblings {
            match (sibling.crdt().filter(|crdt| crdt.kind() == kind), &mut found) {
                (None, _) => others.push(sibling),
                (Some(crdt), Some(merged)) => merged.merge(&crdt),
                (crdt, None) => found = crdt,
            }
        }
        (found, others)
    }
}

/// The version of the stored form. Later versions of this crate must be able to read this version.
const FORMAT_VERSION: u8 = 1;
/// The second byte of an object that is a tombstone.
const KIND_TOMBSTONE: u8 = 1;
/// The second byte of any other object without entries in secondary indexes. An object with entries has 0 as its second
/// byte. In a data file of version 1, an object without entries may have 0 as well.
const KIND_UNINDEXED: u8 = 2;

/// The size in bytes of the length prefix of a content. Four bytes are enough, because the length of a frame has four,
/// too.
const CONTENT_LEN_SIZE: usize = 4;

/// The bytes of an object: the version of the format, the kind of object, its clock, and its siblings. Each sibling has
/// its dot, as an index into the clock and a counter, and its content, as on the wire.
///
/// Objects are stored in this form in the node's data file, and also in memory, where it takes a fraction of the space
/// of an [`Object`]. Clones share the bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Stored(Blob);

impl From<&Object> for Stored {
    fn from(object: &Object) -> Self {
        let values: usize = object.siblings.iter().map(|sibling| sibling.content.value.len() + 96).sum();
        let mut out = Vec::with_capacity(values + 64);
        let is_indexed = || object.siblings.iter().any(|sibling| !sibling.content.indexes.is_empty());
        let kind = if object.is_tombstone() {
            KIND_TOMBSTONE
        } else if is_indexed() {
            0
        } else {
            KIND_UNINDEXED
        };
        out.extend_from_slice(&[FORMAT_VERSION, kind]);
        object.clock.write(&mut out);
        put_number(object.siblings.len() as u64, &mut out);
        for sibling in &object.siblings {
            let index_in_clock = |dot: &Dot| object.clock.dots().iter().position(|other| other.actor == dot.actor);
            match sibling.dot.and_then(|dot| Some((index_in_clock(&dot)?, dot))) {
                None => put_number(0, &mut out),
                Some((index, dot)) => {
                    put_number(index as u64 + 1, &mut out);
                    put_number(dot.counter, &mut out);
                }
            }
            let start = out.len();
            out.extend_from_slice(&[0; CONTENT_LEN_SIZE]);
            sibling.content.append_to(&mut out);
            let length = (out.len() - start - CONTENT_LEN_SIZE) as u64;
            out[start..start + CONTENT_LEN_SIZE].copy_from_slice(&length.to_be_bytes()[8 - CONTENT_LEN_SIZE..]);
        }
        // Copied, so that the stored bytes have no spare capacity, and share no memory with the request.
        Self(Blob::copy_from_slice(&out))
    }
}

impl Stored {
    /// Checks bytes from a data file. Returns `None` if they are not an object, or have a later version of the format.
    pub(crate) fn check(bytes: Blob) -> Option<Self> {
        let stored = Self(bytes);
        let kind = *stored.0.get(1).filter(|kind| **kind <= KIND_UNINDEXED)?;
        let mut siblings = 0;
        stored.for_each_content(|_, content| {
            siblings += 1;
            let content = RpbContentRef::decode(&stored.0[content]).ok()?;
            let is_of_kind = match kind {
                KIND_TOMBSTONE => content.deleted == Some(true),
                KIND_UNINDEXED => content.indexes.is_empty(),
                _ => true,
            };
            is_of_kind.then_some(())
        })?;
        if siblings == 1 {
            return Some(stored);
        }
        // A data file of version 1 can have the siblings in another order.
        let mut object = stored.object();
        object.siblings.sort_by(Sibling::order);
        Some(Self::from(&object))
    }

    pub(crate) fn bytes(&self) -> &Blob {
        &self.0
    }

    /// Reports whether all versions mark deletes.
    pub(crate) fn is_tombstone(&self) -> bool {
        self.0.get(1) == Some(&KIND_TOMBSTONE)
    }

    /// Returns the object's clock.
    pub(crate) fn clock(&self) -> Vclock {
        let mut input = Input(self.0.get(2..).unwrap_or_default());
        Vclock::read(&mut input).unwrap_or_default()
    }

    /// Returns the object.
    pub(crate) fn object(&self) -> Object {
        let mut siblings = Vec::with_capacity(1);
        let clock = self.read(|dot, content| siblings.push(Sibling { dot, content }));
        // The bytes were encoded by this crate or checked, so decoding cannot fail.
        Object { clock: clock.unwrap_or_default(), siblings }
    }

    /// Returns the versions as clients get them, with empty values if the client asks for the head only, and the clock.
    pub(crate) fn contents(&self, head: bool) -> (Vec<RpbContent>, Vclock) {
        let mut contents = Vec::with_capacity(1);
        let clock = self.read(|_, content| contents.push(content));
        if head {
            for content in &mut contents {
                content.value = Blob::new();
            }
        }
        (contents, clock.unwrap_or_default())
    }

    /// Returns the entries of all versions in secondary indexes, each with its index.
    pub(crate) fn index_entries(&self) -> Vec<(Blob, IndexTerm)> {
        let mut entries = Vec::new();
        if self.0.get(1) == Some(&KIND_UNINDEXED) {
            return entries;
        }
        let _ = self.for_each_content(|_, content| {
            // The index entries were checked when the object was put.
            let entry = |pair: &RpbPairRef<'_>| {
                // A data file of an earlier version may have names in which only ASCII letters are converted.
                let index = normalize_name(pair.key);
                let term = IndexTerm::parse(&index, &pair.value.unwrap_or_default().into());
                Some((index, term.ok()?))
            };
            let content = RpbContentRef::decode(&self.0[content]).ok()?;
            entries.extend(content.indexes.iter().filter_map(entry));
            Some(())
        });
        entries
    }

    /// Calls `version` with the dot and the content of each version, and returns the clock.
    fn read(&self, mut version: impl FnMut(Option<Dot>, RpbContent)) -> Option<Vclock> {
        self.for_each_content(|dot, content| {
            // A long value is shared, not copied.
            version(dot, RpbContent::decode_blob(&self.0.slice(content)).ok()?);
            Some(())
        })
    }

    /// Calls `version` with the dot of each version and the position of its content, and returns the clock. Returns
    /// `None` if `version` does, or if the bytes are no object.
    fn for_each_content(&self, mut version: impl FnMut(Option<Dot>, Range<usize>) -> Option<()>) -> Option<Vclock> {
        let mut input = Input(&self.0);
        let [FORMAT_VERSION, _] = input.array()? else { return None };
        let clock = Vclock::read(&mut input)?;
        for _ in 0..input.length().filter(|count| *count > 0)? {
            let dot = match usize::try_from(input.number()?).ok()?.checked_sub(1) {
                None => None,
                Some(index) => Some(Dot { actor: clock.dots().get(index)?.actor, counter: input.number()? }),
            };
            let length = usize::try_from(u32::from_be_bytes(input.array()?)).ok()?;
            let start = self.0.len() - input.0.len();
            input.take(length)?;
            version(dot, start..start + length)?;
        }
        input.0.is_empty().then_some(clock)
    }
}

#[cfg(test)]
mod tests {
    use riak_client::riak_kv::RpbLink;

    use super::*;

    #[test]
    fn objects_round_trip_through_their_bytes() {
        let dot = Dot { actor: [7; 12], counter: 300 };
        let clock: Vclock = [dot, Dot { actor: [9; 12], counter: 1 }].into_iter().collect();
        let content = RpbContent { vtag: Some("v".into()), last_mod: Some(5), ..RpbContent::new(vec![b'x'; 900]) };
        let deleted = RpbContent { deleted: Some(true), ..RpbContent::default() };
        let siblings = vec![Sibling { dot: Some(dot), content }, Sibling { dot: None, content: deleted }];
        let object = Object { clock, siblings };
        let stored = Stored::from(&object);
        assert_eq!((stored.object(), stored.clock()), (object.clone(), object.clock.clone()));
        assert!(!stored.is_tombstone());
        let tombstone = Object { siblings: object.siblings[1..].to_vec(), clock: object.clock.clone() };
        assert!(Stored::from(&tombstone).is_tombstone());
        for end in 0..stored.bytes().len() {
            assert_eq!(Stored::check(stored.bytes().slice(..end)), None, "{end}");
        }
        let sorted = Stored::check(stored.bytes().clone()).unwrap().object();
        assert!(sorted.siblings[0].is_tombstone(), "an empty value is the first");
        assert_eq!((sorted.siblings.len(), sorted.clock), (2, object.clock));
    }

    #[test]
    fn malformed_contents_are_refused() {
        let content = RpbContent { last_mod: Some(5), ..RpbContent::new("value") };
        let object = Object { clock: Vclock::default(), siblings: vec![Sibling { dot: None, content }] };
        let stored = Stored::from(&object);
        let value = stored.bytes().windows(5).position(|bytes| bytes == b"value").unwrap();
        // A value that is longer than its content, and flags that do not fit the content.
        for (at, byte) in [(value - 1, 100), (1, KIND_TOMBSTONE), (1, 3)] {
            let mut bytes = stored.bytes().to_vec();
            bytes[at] = byte;
            assert_eq!(Stored::check(bytes.into()), None, "{at}");
        }
        assert_eq!(Stored::check(stored.bytes().clone()), Some(stored));
    }

    #[test]
    fn siblings_have_the_order_of_a_real_node() {
        let version = |value: &str, time: u32| RpbContent { last_mod: Some(time), ..RpbContent::new(value) };
        let (text, utf_8) = (Some("text/plain".into()), Some("utf-8".into()));
        let link = RpbLink { bucket: Some("b".into()), ..RpbLink::default() };
        let meta = |value: &str| vec![RpbPair { value: Some(value.into()), ..RpbPair::new("by") }];
        let index = |term: &str| vec![RpbPair { value: Some(term.into()), ..RpbPair::new("age_int") }];
        let sorted = [
            RpbContent { deleted: Some(true), ..version("", 9) },
            version("a", 8),
            // Longer than the next value, but first in the order of terms.
            version("ab", 1),
            // Siblings with the same value: first those with less metadata, ...
            version("b", 7),
            // ... then in the order of the names of their metadata, with links first, and then of the values.
            RpbContent { links: vec![link], ..version("b", 6) },
            RpbContent { usermeta: meta("x"), ..version("b", 2) },
            RpbContent { usermeta: meta("y"), ..version("b", 2) },
            RpbContent { charset: utf_8.clone(), ..version("b", 2) },
            RpbContent { content_type: text.clone(), ..version("b", 2) },
            RpbContent { indexes: index("9"), ..version("b", 2) },
            RpbContent { indexes: index("10"), ..version("b", 2) },
            RpbContent { content_type: text.clone(), ..version("b", 3) },
            RpbContent { content_type: text, charset: utf_8, ..version("b", 1) },
        ];
        let sorted = sorted.map(|content| Sibling { dot: None, content });
        for pair in sorted.windows(2) {
            assert!(pair[0].order(&pair[1]).is_lt() && pair[1].order(&pair[0]).is_gt(), "{pair:?}");
        }
    }
}

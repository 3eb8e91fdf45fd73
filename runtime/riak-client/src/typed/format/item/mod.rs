//! [`Item`]: the structure of a value in JSON, CBOR or `MessagePack`, without a Rust type.
//!
//! An item is a scalar, or an array or a map with all that it contains. It refers to its bytes, so that it can be copied
//! exactly: a `serde_json::Value` would round numbers.
//!
//! Items are compared by hashes of 64 bits, so that comparing all levels of two values takes linear time:
//!
//! | two items differ in | [`Item::hash`] | [`Item::unordered_hash`] |
//! |--|--|--|
//! | white space, the order of a map, or the escapes in a key | same | same |
//! | their spelling, if they are scalars: `5` and `5.0` | same | same |
//! | the spelling of a value in a container: `[5]` and `[5.0]` | different | same |
//! | the order of an array: `[1,2]` and `[2,1]` | different | same |

mod notation;
mod pairs;

use std::collections::{HashMap, HashSet};
use std::fmt::Write;
use std::hash::{BuildHasher, Hash};

pub(super) use self::notation::Notation;
use self::notation::{Header, Scalar};
pub(super) use self::pairs::Pairs;

/// The maximum depth of nesting, which prevents a stack overflow. The decoders refuse deeper values too, except in
/// ignored fields of JSON and in enums of `MessagePack`.
const MAX_DEPTH: usize = 256;

/// A map whose keys are results of [`hash`].
pub(super) type ByHash<T> = HashMap<u64, T, rapidhash::fast::GlobalState>;

/// A set of results of [`hash`].
pub(super) type Hashes = HashSet<u64, rapidhash::fast::GlobalState>;

/// Returns a hash that is the same throughout this process.
#[inline]
pub(super) fn hash(value: impl Hash) -> u64 {
    rapidhash::quality::GlobalState::new().hash_one(value)
}

#[derive(Clone, Copy, Debug, PartialEq, Hash)]
pub(super) enum Kind {
    Null,
    /// Any scalar other than null.
    Scalar,
    Array,
    Map,
}

pub(super) struct Item<'v> {
    pub(super) bytes: &'v [u8],
    pub(super) kind: Kind,
    /// The elements of an array, or the keys and values of a map in turn.
    pub(super) children: Vec<Self>,
    /// Ignores the order of maps, white space, and how a key or a single scalar is spelled. The [spelling](Self::spelling)
    /// of the values in a container counts, so that `[5]` differs from `[5.0]`.
    pub(super) hash: u64,
    /// Ignores all spelling, and also the order of arrays, which differs between two equal `HashSet`s.
    pub(super) unordered_hash: u64,
    /// How many of the first bytes are tags of CBOR.
    tags_len: usize,
    notation: Notation,
}

/// [`Item::hash`] and [`Item::unordered_hash`], while an item is parsed.
struct ItemHashes {
    ordered: u64,
    unordered: u64,
}

impl ItemHashes {
    #[inline]
    fn of_scalar(hash: u64) -> Self {
        Self { ordered: hash, unordered: hash }
    }
}

/// An entry of a map.
#[derive(Clone, Copy)]
pub(super) struct Entry<'v> {
    pub(super) key: &'v Item<'v>,
    pub(super) value: &'v Item<'v>,
}

impl<'v> Entry<'v> {
    pub(super) fn bytes(self) -> [&'v [u8]; 2] {
        [self.key.bytes, self.value.bytes]
    }
}

impl<'v> Item<'v> {
    /// Parses a value; `None` if the bytes are not exactly one item, or if the item is too deep.
    pub(super) fn parse(notation: Notation, bytes: &'v [u8]) -> Option<Self> {
        Self::parse_all::<true>(notation, bytes)
    }

    /// Returns the [`hash`](Self::hash) of a value. This is faster than [`parse`](Self::parse), because it keeps no items.
    pub(super) fn hash_of(notation: Notation, bytes: &'v [u8]) -> Option<u64> {
        Self::parse_all::<false>(notation, bytes).map(|item| item.hash)
    }

    fn parse_all<const KEEPS_CHILDREN: bool>(notation: Notation, bytes: &'v [u8]) -> Option<Self> {
        let mut rest = notation.without_byte_order_mark(bytes);
        let item = Self::parse_next::<KEEPS_CHILDREN>(notation, &mut rest, MAX_DEPTH)?;
        notation.skip_separators(&mut rest);
        rest.is_empty().then_some(item)
    }

    /// Inlined, so that a scalar needs no call.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn parse_next<const KEEPS_CHILDREN: bool>(
        notation: Notation,
        rest: &mut &'v [u8],
        levels_left: usize,
    ) -> Option<Self> {
        notation.skip_separators(rest);
        let start = *rest;
        let tags = notation.take_tags(rest);
        let mut children = Vec::new();
        let (kind, mut hashes) = match notation.take_header(rest)? {
            Header::Scalar(Scalar::Null) => (Kind::Null, ItemHashes::of_scalar(hash(Scalar::Null))),
            Header::Scalar(scalar) => (Kind::Scalar, ItemHashes::of_scalar(hash(scalar))),
            Header::Container { kind, children: len } => {
                let levels_left = levels_left.checked_sub(1)?;
                (kind, Self::parse_children::<KEEPS_CHILDREN>(notation, rest, levels_left, kind, len, &mut children)?)
            }
        };
        if !tags.is_empty() {
            hashes = ItemHashes { ordered: hash((tags, hashes.ordered)), unordered: hash((tags, hashes.unordered)) };
        }
        let ItemHashes { ordered: hash, unordered: unordered_hash } = hashes;
        let bytes = &start[..start.len() - rest.len()];
        Some(Self { bytes, kind, children, hash, unordered_hash, tags_len: tags.len(), notation })
    }

    /// Parses the inside of a container, and returns the container's `hash` and `unordered_hash`.
    fn parse_children<const KEEPS_CHILDREN: bool>(
        notation: Notation,
        rest: &mut &'v [u8],
        levels_left: usize,
        kind: Kind,
        len: Option<usize>,
        children: &mut Vec<Self>,
    ) -> Option<ItemHashes> {
        let (mut ordered, mut unordered, mut key, mut count) = (0_u64, 0_u64, None, 0);
        while len.map_or_else(|| !notation.take_end(rest), |len| count < len) {
            let child = Self::parse_next::<KEEPS_CHILDREN>(notation, rest, levels_left)?;
            let value = child.hash.wrapping_add(child.spelling());
            if kind == Kind::Array {
                ordered = hash((ordered, value));
                unordered = unordered.wrapping_add(child.unordered_hash);
            } else if let Some(key) = key.take() {
                ordered = ordered.wrapping_add(hash((key, value)));
                unordered = unordered.wrapping_add(hash((key, child.unordered_hash)));
            } else {
                key = Some(child.hash);
            }
            count += 1;
            if KEEPS_CHILDREN {
                children.push(child);
            }
        }
        key.is_none().then(|| ItemHashes { ordered: hash((kind, ordered)), unordered: hash((kind, unordered)) })
    }

    /// Returns the length and the first byte of a scalar. They distinguish `5` from `5.0`, and text from bytes.
    #[inline]
    fn spelling(&self) -> u64 {
        match (self.kind, self.bytes) {
            (Kind::Null | Kind::Scalar, [first, rest @ ..]) => (rest.len() as u64) << 8 | u64::from(*first),
            _ => 0,
        }
    }

    pub(super) fn notation(&self) -> Notation {
        self.notation
    }

    pub(super) fn has_tags(&self) -> bool {
        self.tags_len > 0
    }

    /// Returns the entries of a map. Other items have none.
    pub(super) fn entries(&'v self) -> impl Iterator<Item = Entry<'v>> + Clone {
        let children = if self.kind == Kind::Map { &self.children[..] } else { &[] };
        children.chunks_exact(2).map(|entry| Entry { key: &entry[0], value: &entry[1] })
    }

    /// Returns the entries by the hashes of their keys. Of equal keys, the last one counts.
    pub(super) fn entries_by_key(&'v self) -> ByHash<Entry<'v>> {
        self.entries().map(|entry| (entry.key.hash, entry)).collect()
    }

    /// Returns a hash of the keys of a map, which is the same for the values of one struct.
    pub(super) fn keys_hash(&self) -> u64 {
        self.entries().map(|entry| entry.key.hash).fold(0, u64::wrapping_add)
    }

    /// Reports whether this item or one of its descendants has this kind.
    pub(super) fn contains(&self, kind: Kind) -> bool {
        self.kind == kind || self.children.iter().any(|child| child.contains(kind))
    }

    /// Returns a string or a number as text.
    pub(super) fn text(&self) -> Option<String> {
        self.scalar()?.text()
    }

    pub(super) fn is_string(&self) -> bool {
        matches!(self.scalar(), Some(Scalar::String(_)))
    }

    /// Reports whether this is null, false, zero or empty, as most defaults are.
    pub(super) fn is_blank(&self) -> bool {
        self.scalar().map_or(self.children.is_empty(), |scalar| scalar.is_blank())
    }

    fn scalar(&self) -> Option<Scalar<'v>> {
        match self.notation.take_header(&mut &self.bytes[self.tags_len..])? {
            Header::Scalar(scalar) => Some(scalar),
            Header::Container { .. } => None,
        }
    }

    /// Encodes an array or a map like this one, with other children.
    pub(super) fn with_children(&self, children: &[impl AsRef<[u8]>]) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(self.bytes.len());
        bytes.extend_from_slice(&self.bytes[..self.tags_len]);
        self.notation.write_container(self.kind, children, &mut bytes);
        bytes
    }

    /// Encodes this item with the children of `container` replaced. `container` is this item, or one of its descendants.
    pub(super) fn with_children_in(&self, container: &Self, children: &[impl AsRef<[u8]>]) -> Vec<u8> {
        let start = container.address() - self.address();
        let (before, after) = (&self.bytes[..start], &self.bytes[start + container.bytes.len()..]);
        [before, &container.with_children(children), after].concat()
    }

    /// Returns the address of the first byte, which identifies the item within its value.
    pub(super) fn address(&self) -> usize {
        self.bytes.as_ptr().addr()
    }
}

/// One level of the path to an item.
#[derive(Clone, Copy)]
pub(super) enum Step<'v> {
    Key(&'v Item<'v>),
    Index(usize),
}

/// Returns a path such as `lines[2].size`; `None` for the whole value.
pub(super) fn describe_path(path: &[Step<'_>]) -> Option<String> {
    let mut text = String::new();
    for step in path {
        let _ = match step {
            Step::Key(key) => write!(text, ".{}", key.text().as_deref().unwrap_or("?")),
            Step::Index(index) => write!(text, "[{index}]"),
        };
    }
    (!text.is_empty()).then(|| text.strip_prefix('.').unwrap_or(&text).to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hashes(json: &str) -> (u64, u64) {
        let item = Item::parse(Notation::Json, json.as_bytes()).unwrap();
        (item.hash, item.unordered_hash)
    }

    #[test]
    fn hashes_ignore_white_space_and_the_order_of_maps() {
        let (integer, float) = (hashes("[5]"), hashes("[5.0]"));
        assert!(integer.0 != float.0 && integer.1 == float.1);
        assert_eq!(hashes(r#"{"a":5,"ä":[1,2]}"#), hashes("\u{feff} { \"\\u00e4\" : [1, 2], \"a\": 5 }\n"));
        let (ordered, swapped) = (hashes("[1,[2,3]]"), hashes("[[3,2],1]"));
        assert!(ordered.0 != swapped.0 && ordered.1 == swapped.1);
        let values = ["1", r#""1""#, "[]", "{}", "null", "[1]", "[1,1]", "[[1]]", r#"{"a":"b"}"#, r#"{"b":"a"}"#];
        assert_eq!(values.iter().map(|json| hashes(json).1).collect::<Hashes>().len(), values.len());
    }

    #[test]
    fn malformed_and_deep_values_are_not_parsed() {
        let deep = "[".repeat(50_000) + &"]".repeat(50_000);
        for json in ["", "[1", r#"{"a"}"#, r#""a\"#, "1 2", "text", &deep] {
            assert!(Item::parse(Notation::Json, json.as_bytes()).is_none(), "{json}");
        }
    }

    #[test]
    fn random_bytes_cause_no_panic() {
        let mut rng = fastrand::Rng::with_seed(0);
        for _ in 0..20_000 {
            let bytes: Vec<_> = (0..rng.u8(..12)).map(|_| rng.u8(..)).collect();
            for item in Notation::ALL.iter().filter_map(|&notation| Item::parse(notation, &bytes)) {
                assert!(item.bytes.len() <= bytes.len() && (item.text().is_none() || item.kind == Kind::Scalar));
            }
        }
    }
}

//! [`Prober::variant_of`]: tells the variants of an enum apart, so that they do not share the result of a probe.
//!
//! Two variants can have fields of the same name and of different types, such as `Task { status: Priority }` and
//! `Order { status: State }`. An encoded variant looks like a struct, and is identified as follows:
//!
//! | enum | example | identified by |
//! |--|--|--|
//! | with `tag` | `{"type":"Task","status":"High"}` | the value of its tag |
//! | `untagged` | `{"task":1,"status":"High"}` | its keys |
//! | without an attribute | `{"Task":{"status":"High"}}` | nothing here, because `Task` is a key in the path |
//!
//! A struct that is mistaken for an enum only needs more probes.

use std::cell::{OnceCell, RefCell};
use std::hash::Hash;

use super::{Blob, ByHash, Edit, Entry, Hashes, Item, Kind, Place, Prober, has_junk, hash};

/// A field with more different values is not taken for a tag, because each value needs its own probes.
const MAX_VARIANTS: usize = 32;

/// A name of a variant, such as `Sha256`, has at most this many digits. A time or a UUID has more.
const MAX_DIGITS: usize = 3;

#[derive(Default)]
pub(super) struct EnumCache {
    /// The results of [`Prober::variant_of`], by the addresses of the maps. Without them, a map of many fields would take
    /// quadratic time.
    variants: RefCell<ByHash<u64>>,
    /// The result of [`possible_tags`].
    possible_tags: OnceCell<Hashes>,
    /// Whether a field is a tag, by its place.
    is_tag: RefCell<ByHash<bool>>,
    /// Whether a map is a variant of an `untagged` enum, by its place.
    is_untagged: RefCell<ByHash<bool>>,
}

impl<'v> Prober<'v> {
    /// Returns a hash of the variant that the `map` at this `place` encodes, or 0 if it is no variant.
    pub(super) fn variant_of(&self, place: Place, map: &'v Item<'v>) -> u64 {
        // The tests below decode the whole value too, so they end with the other probes.
        if self.is_exhausted() {
            return 0;
        }
        cached(&self.enums.variants, map.address(), || {
            let tags = map.entries().filter(|&entry| self.is_tag(place, entry));
            let tags = tags.map(|tag| hash((tag.key.hash, tag.value.hash))).fold(0, u64::wrapping_add);
            if self.is_untagged(place, map) { hash((tags, map.keys_hash())) } else { tags }
        })
    }

    fn is_tag(&self, place: Place, Entry { key, value }: Entry<'v>) -> bool {
        let possible_tags = || self.enums.possible_tags.get_or_init(|| possible_tags(self.baselines()));
        // A `String` keeps any text, and a tag does not.
        let loses_junk = || !(self.codec.recode)(&self.with_junk_for(value)).is_some_and(|output| has_junk(&output));
        is_name(value)
            && possible_tags().contains(&key.hash)
            && cached(&self.enums.is_tag, place.then(key.hash), loses_junk)
    }

    fn is_untagged(&self, place: Place, map: &'v Item<'v>) -> bool {
        cached(&self.enums.is_untagged, place, || match (self.codec.read)(&self.with_junk_for(map)) {
            // Another variant accepts a text.
            Ok(()) => true,
            // `serde` shows the attribute only in its error: "data did not match any variant of untagged enum". A test fails
            // if that wording changes.
            Err(fault) => fault.reason.contains("untagged"),
        })
    }

    /// Returns the whole value, in which `item` is replaced by *junk*: a text that no value is expected to have.
    fn with_junk_for(&self, item: &'v Item<'v>) -> Blob {
        Edit::JunkText.apply(self.root_of(item), item).into()
    }
}

fn cached<T: Copy>(cache: &RefCell<ByHash<T>>, key: impl Hash, compute: impl FnOnce() -> T) -> T {
    *cache.borrow_mut().entry(hash(key)).or_insert_with(compute)
}

fn is_name(item: &Item<'_>) -> bool {
    item.is_string() && item.bytes[1..].iter().filter(|byte| byte.is_ascii_digit()).count() <= MAX_DIGITS
}

/// Returns the hashes of the keys that may be tags in the values that the type has `written`. `serde` writes a tag as the
/// first entry of its map.
fn possible_tags<'v>(written: impl Iterator<Item = &'v Item<'v>>) -> Hashes {
    let (start_of_map, mut values_by_key) = (hash(Kind::Map), ByHash::<Hashes>::default());
    let mut previous_tokens = [0, 0];
    for token in written.flat_map(Item::tokens) {
        let [start, key] = previous_tokens;
        if start == start_of_map {
            let values = values_by_key.entry(key).or_default();
            values.extend((values.len() <= MAX_VARIANTS).then_some(token));
        }
        previous_tokens = [key, token];
    }
    values_by_key.into_iter().filter(|(_, values)| values.len() <= MAX_VARIANTS).map(|(key, _)| key).collect()
}

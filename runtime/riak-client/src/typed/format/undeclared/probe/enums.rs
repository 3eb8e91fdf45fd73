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

use super::{Blob, ByHash, Edit, Entry, Hashes, Item, Kind, Prober, has_junk, hash};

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
    /// The results of [`Prober::test_junk`].
    tests: RefCell<ByHash<bool>>,
}

impl<'v> Prober<'v> {
    /// Returns a hash of the variant that `map` encodes, or 0 if it is no variant. `place` is a hash of its path.
    pub(super) fn variant_of(&self, place: u64, map: &'v Item<'v>) -> u64 {
        let find = || self.find_variant(place, map);
        *self.enums.variants.borrow_mut().entry(hash(map.address())).or_insert_with(find)
    }

    fn find_variant(&self, place: u64, map: &'v Item<'v>) -> u64 {
        let tags = map.entries().filter(|&entry| self.is_tag(place, entry));
        let tags = tags.map(|tag| hash((tag.key.hash, tag.value.hash))).fold(0, u64::wrapping_add);
        if self.is_untagged(place, map) { hash((tags, map.keys_hash())) } else { tags }
    }

    fn is_tag(&self, place: u64, Entry { key, value }: Entry<'v>) -> bool {
        let possible_tags = || self.enums.possible_tags.get_or_init(|| possible_tags(self.baselines()));
        // A `String` keeps any text, and a tag does not.
        let loses_junk = |junk: &Blob| !(self.codec.recode)(junk).is_some_and(|output| has_junk(&output));
        is_name(value)
            && possible_tags().contains(&key.hash)
            && self.test_junk(hash((place, key.hash)), value, loses_junk)
    }

    /// An `untagged` enum has a variant that accepts a text in place of the map, or `serde` names it in its error.
    fn is_untagged(&self, place: u64, map: &'v Item<'v>) -> bool {
        self.test_junk(place, map, |junk| (self.codec.read)(junk).err().is_none_or(|it| it.reason.contains("untagged")))
    }

    /// Calls `test` with the whole value, in which a junk text replaces `item`. Does so only once for each `place`.
    fn test_junk(&self, place: u64, item: &'v Item<'v>, test: impl FnOnce(&Blob) -> bool) -> bool {
        let run = || !self.is_exhausted() && test(&Edit::JunkText.apply(self.root_of(item), item).into());
        *self.enums.tests.borrow_mut().entry(place).or_insert_with(run)
    }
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

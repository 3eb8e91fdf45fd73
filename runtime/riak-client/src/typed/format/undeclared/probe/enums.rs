//! [`Tagging`]: how the variants of an enum are told apart, so that they do not share the result of a probe.
//!
//! Two variants can have fields of the same name and of different types, such as `Task { status: Priority }` and
//! `Order { status: State }`. An encoded variant looks like a struct. `serde` shows the difference only in its errors, so the
//! type reads *junk*, a text that no value is expected to have, in place of the map. Tests fail if the wording of these
//! errors changes.

use super::{Blob, Edit, Item, Place, Prober, has_junk, hash};

/// What a map that is no collection encodes.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Tagging {
    /// A struct, or `{"Task":{…}}`, whose variant is a key and therefore a part of each path.
    None,
    /// `{"type":"Task",…}`, with the hash of the key `type`.
    Tag(u64),
    /// A variant of an `untagged` enum. Such an enum replaces the errors of its members, so each map inside it looks like this.
    Untagged,
}

impl<'v> Prober<'v> {
    /// Returns the tagging of the maps at a place, of which `map` is one.
    pub(super) fn tagging(&self, place: Place, map: &'v Item<'v>) -> Tagging {
        // The test decodes the whole value, so it ends with the other probes.
        let test = || if self.is_exhausted() { Tagging::None } else { self.test_tagging(map) };
        *self.taggings.borrow_mut().entry(self.key_of(place)).or_insert_with(test)
    }

    /// Returns a hash of the variant that `map` encodes: that of its tag, or without one, that of its keys.
    pub(super) fn variant_of(&self, map: &'v Item<'v>, tagging: Tagging) -> Option<u64> {
        let find = || match tagging {
            Tagging::None => None,
            Tagging::Tag(key) => value_of(map, key).map(|tag| tag.hash),
            Tagging::Untagged => Some(map.keys_hash()),
        };
        // Cached, because a map with a flattened `HashMap` would otherwise be searched for each of its entries.
        if tagging == Tagging::None {
            None
        } else {
            *self.variants.borrow_mut().entry(hash(map.address())).or_insert_with(find)
        }
    }

    fn test_tagging(&self, map: &'v Item<'v>) -> Tagging {
        match (self.codec.read)(&self.with_junk_for(map)).map_err(|fault| fault.reason) {
            // Another variant accepts a text.
            Ok(()) => Tagging::Untagged,
            Err(reason) if reason.contains("untagged enum") => Tagging::Untagged,
            Err(reason) if reason.contains("expected struct") => Tagging::None,
            Err(_) => {
                self.first_written_key(map).filter(|&key| self.is_tag(map, key)).map_or(Tagging::None, Tagging::Tag)
            }
        }
    }

    /// `serde` writes a tag first, but another program may have stored it at any position.
    fn first_written_key(&self, map: &'v Item<'v>) -> Option<u64> {
        let input = self.input_of(map);
        let path: Vec<_> = input.root.ancestors_of(map).map(|(_, step, _)| step).collect();
        input.baseline.at(&path).unwrap_or(map).entries().next().map(|entry| entry.key.hash)
    }

    /// Also true for a struct whose first field is an enum, which then only needs more probes.
    fn is_tag(&self, map: &'v Item<'v>, key: u64) -> bool {
        // The error for the content of `{"Click":{…}}` names a variant too.
        let Some(value) = value_of(map, key).filter(|value| !value.is_container()) else { return false };
        let junk = self.with_junk_for(value);
        match (self.codec.read)(&junk) {
            Err(fault) => fault.reason.contains("variant"),
            // `#[serde(other)]` accepts any tag. Unlike a `String`, it does not keep the text.
            Ok(()) => (self.codec.recode)(&junk).is_some_and(|output| !has_junk(&output)),
        }
    }

    /// Returns the whole value, with junk in place of `item`.
    fn with_junk_for(&self, item: &'v Item<'v>) -> Blob {
        Edit::JunkText.apply(self.root_of(item), item).into()
    }
}

fn value_of<'v>(map: &'v Item<'v>, key: u64) -> Option<&'v Item<'v>> {
    map.entries().find(|entry| entry.key.hash == key).map(|entry| entry.value)
}

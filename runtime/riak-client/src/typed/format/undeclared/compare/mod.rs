//! Step 3 of a write, **compare**: finds the [`Loss`] of a stored value, which is the data that its type would not write back.
//!
//! The *stored* form is compared with the *reencoded* form, which the type writes after it has read the stored one:
//!
//! | stored | reencoded | lost |
//! |--|--|--|
//! | `{"city":"Ulm","zip":1}` | `{"city":"Ulm"}` | the field `zip` |
//! | `"Paid"` | `"Other"` | `"Paid"`, for which `"Other"` is the *substitute* |
//! | `{"fax":null,"at":1.50}` | `{"at":1.5}` | nothing: a null, and another [spelling](meaning) of a number |
//! | `{"mail":"a","tags":[]}` | `{"email":"a"}` | nothing, if the struct declares both: an alias, and an omitted empty list |
//! | `"9f03"` | `"c47b"` | nothing, if the place [varies](super::variation), as a nonce does |
//!
//! This file compares two items. For containers, it calls [`maps`] and [`arrays`], which pair the children, and call back.
//!
//! An `Item` is an encoded scalar, array or map. Items with the same `unordered_hash` have the same data, apart from
//! spelling and the order of arrays. A *place* is a hash of the path to an item. A *sibling* is one of the stored values
//! that the write replaces, and each sibling is compared separately.

mod arrays;
mod maps;

use super::{Codec, Conversion, Rules, Variation};
use crate::typed::format::item::{ByHash, Hashes, Item, Kind, Place, ROOT, field_place, hash, meaning, walk};
use crate::typed::format::probes::Probes;

/// The size in bytes above which the loss of a container is cached.
const MIN_CACHED_LEN: usize = 64;

/// What the reencoded form lacks of one stored item.
#[derive(Clone, Copy, Default)]
pub(super) struct Loss<'v> {
    /// The stored bytes of the first lost field or value, for the error; `None` if nothing is lost.
    pub(super) first: Option<&'v [u8]>,
    /// Whether the type does more than leave out fields: it writes a substitute, adds a default other than null, false, zero
    /// or empty, or changes the length of an array. This can be `true` although nothing is lost.
    pub(super) is_altered: bool,
}

impl Loss<'_> {
    /// Returns the loss of a container that has both of these losses.
    fn and(self, other: Self) -> Self {
        Self { first: self.first.or(other.first), is_altered: self.is_altered || other.is_altered }
    }
}

/// An item of a stored value, with what the type writes for it.
#[derive(Clone, Copy)]
pub(super) struct StoredPart<'v> {
    /// The index of the sibling that has this part.
    pub(super) sibling: usize,
    pub(super) place: Place,
    /// The encoded key under which the part is stored, if it is in a map or a struct. The key can be an alias.
    pub(super) stored_key: Option<&'v [u8]>,
    pub(super) stored: Item<'v>,
    /// `None` if the type does not write this part.
    pub(super) reencoded: Option<Item<'v>>,
    pub(super) loss: Loss<'v>,
}

/// The result of this step for one sibling.
///
/// It has only the outermost part, because a list of all parts would be many times larger than the value. The next step asks
/// for the [fields](Self::compare_maps) and [elements](Self::compare_arrays) of those containers that the program has changed.
pub(super) struct Comparison<'v> {
    pub(super) root: StoredPart<'v>,
    /// The hash of each scalar that the type writes in place of stored data, with the bytes of that data.
    pub(super) substitutes: Vec<(u64, &'v [u8])>,
    /// The places of the outermost fields whose stored values are not compared, because the type drops or converts them.
    pub(super) replaced: Hashes,
    /// Finds out whether the type declares a field.
    probes: Probes<'v>,
    /// Finds out whether the type writes something else at a place each time.
    variation: Variation<'v>,
    /// The losses of large containers. Cached, because the next step needs each of them once for each enclosing map.
    cached_losses: ByHash<Loss<'v>>,
}

impl<'v> Comparison<'v> {
    /// Compares the two forms of the sibling with this index.
    pub(super) fn new(codec: Codec, sibling: usize, stored: Item<'v>, reencoded: Item<'v>, rules: Rules) -> Self {
        let (mut probes, loss) = (Probes::new(stored, codec.is_readable), Loss::default());
        let root = StoredPart { sibling, place: ROOT, stored_key: None, stored, reencoded: Some(reencoded), loss };
        let replaced = replaced_fields(stored, reencoded, rules, &mut probes);
        let variation = Variation::new(codec, reencoded.notation, reencoded.bytes);
        let (substitutes, cached_losses) = Default::default();
        let mut this = Self { root, substitutes, replaced, probes, variation, cached_losses };
        // The outermost value is compared by `map_loss` in place of `loss`, for two reasons. `map_loss` ignores CBOR tags
        // before the map, which is right because the next step keeps these tags. And it finds no loss in a value that is no
        // map, which is right if the type converts the whole value. Forms with the same data take the fast path in `loss`.
        let is_struct =
            stored.kind == Kind::Map && reencoded.kind == Kind::Map || rules.conversion == Conversion::Struct;
        let by_field = is_struct && stored.unordered_hash != reencoded.unordered_hash;
        this.root.loss =
            if by_field { this.map_loss(stored, reencoded, ROOT) } else { this.loss(stored, reencoded, ROOT) };
        this
    }

    /// Compares a stored item with what the type has written for it, if anything.
    fn compare_part(&mut self, stored: Item<'v>, reencoded: Option<Item<'v>>, place: Place) -> StoredPart<'v> {
        // An item that the type does not write is lost as a whole, unless it is null.
        let unwritten = Loss { first: (stored.kind != Kind::Null).then_some(stored.bytes), is_altered: false };
        let loss = reencoded.map_or(unwritten, |reencoded| self.loss(stored, reencoded, place));
        StoredPart { sibling: self.root.sibling, place, stored_key: None, stored, reencoded, loss }
    }

    /// Returns what `reencoded` lacks of `stored`, and records the substitutes in it.
    fn loss(&mut self, stored: Item<'v>, reencoded: Item<'v>, place: Place) -> Loss<'v> {
        let is_comparable = stored.kind == reencoded.kind && stored.tags() == reencoded.tags();
        match stored.kind {
            // The same data.
            _ if stored.unordered_hash == reencoded.unordered_hash => Loss::default(),
            // A null has no data to lose, but the type may read a default for it.
            Kind::Null => Loss { first: None, is_altered: !reencoded.is_blank() },
            Kind::Map | Kind::Array if is_comparable => self.container_loss(stored, reencoded, place),
            // Another spelling, such as another letter case, or a time with `Z` for `+00:00`.
            Kind::Scalar if is_comparable && meaning(stored) == meaning(reencoded) => Loss::default(),
            // A value that differs in each encoding, such as a ciphertext with a nonce.
            Kind::Scalar if is_comparable && self.variation.explains(stored, reencoded, place) => Loss::default(),
            // Another value, another kind of item, or other CBOR tags.
            _ => self.record_substitutes(stored, reencoded),
        }
    }

    /// Returns the loss of a map or an array, from the cache if possible.
    fn container_loss(&mut self, stored: Item<'v>, reencoded: Item<'v>, place: Place) -> Loss<'v> {
        // The addresses identify both items, because their buffers outlive the comparison.
        let cache_key = hash([stored.bytes.as_ptr(), reencoded.bytes.as_ptr()]);
        let loss = match (self.cached_losses.get(&cache_key), stored.kind) {
            (Some(&cached), _) => return cached,
            (None, Kind::Map) => self.map_loss(stored, reencoded, place),
            (None, _) => self.compare_arrays(stored, reencoded, place, None),
        };
        // An altered container has to be compared each time, because a cached loss would not record its substitutes.
        if stored.bytes.len() > MIN_CACHED_LEN && !loss.is_altered {
            self.cached_losses.insert(cache_key, loss);
        }
        loss
    }

    /// Records each scalar in `reencoded` as a substitute for `stored`, and returns `stored` as lost. The next step refuses
    /// a write that may have copied a substitute to another place.
    fn record_substitutes(&mut self, stored: Item<'v>, reencoded: Item<'v>) -> Loss<'v> {
        walk(reencoded, ROOT, &mut |item, _| {
            if item.kind == Kind::Scalar {
                self.substitutes.push((item.hash, stored.bytes));
            }
        });
        Loss { first: Some(stored.bytes), is_altered: true }
    }
}

/// Returns the places of the outermost fields that `rules` drop or convert. If the whole struct converts, these are all fields
/// that the type writes or reads, so that only the undeclared ones are kept.
fn replaced_fields<'v>(stored: Item<'v>, reencoded: Item<'v>, rules: Rules, probes: &mut Probes<'v>) -> Hashes {
    let (converts_all, converted) = match rules.conversion {
        Conversion::Members([]) if rules.dropped_fields.is_empty() => return Hashes::default(),
        Conversion::Members(names) => (false, names),
        Conversion::Struct => (true, &[][..]),
    };
    // Collects the places from both forms, because a field can be in only one of them.
    let is_named = |key: Item<'_>| rules.dropped_fields.iter().chain(converted).any(|name| key.is_text(name));
    let written = reencoded.entries().filter(|field| converts_all || is_named(field.key));
    let mut places: Hashes = written.map(|field| field_place(ROOT, field.key)).collect();
    for field in stored.entries() {
        let place = field_place(ROOT, field.key);
        if is_named(field.key) || converts_all && !places.contains(&place) && probes.is_declared(stored, field, place) {
            places.insert(place);
        }
    }
    places
}

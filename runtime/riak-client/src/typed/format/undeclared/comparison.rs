//! [`Comparison`]: finds the undeclared data of a stored value, which is whatever its reencoded form lacks.
//!
//! | stored | reencoded | undeclared data |
//! |--|--|--|
//! | `{"city":"Ulm","zip":1}` | `{"city":"Ulm"}` | the field `zip` |
//! | `"Paid"` | `"Other"` | `"Paid"`, for which `"Other"` is the *substitute* |
//! | `{"fax":null,"at":1.50}` | `{"at":1.5}` | none: a null and a [spelling](meaning) |
//! | `{"mail":"a","tags":[]}` | `{"email":"a"}` | none, if the struct declares both: an alias and an omitted empty value |
//! | `"9f03"` | `"c47b"` | none, if the place [varies](super::variation): a nonce |

use super::{Codec, Conversion, RoundTrip, Rules, ValueFault, Variation, refusal};
use crate::typed::format::item::{ByHash, Entry, Hashes, Item, Kind, Notation, Place, ROOT};
use crate::typed::format::item::{element_place, field_place, hash, meaning, pair_by_content, walk};

/// Limits the probes of [`Comparison::is_declared`], because each decodes the whole value. Further fields count as undeclared.
const MAX_PROBES: usize = 64;

/// How many of the fields that only the reencoded map has are tried as the new name of a stored field.
const MAX_NEW_NAMES: usize = 32;

/// The size in bytes above which the loss of a container is cached.
const MIN_CACHED_LEN: usize = 64;

/// What a round trip loses of one stored item.
#[derive(Clone, Copy, Default)]
pub(super) struct Loss<'v> {
    /// The stored bytes of the first undeclared field or value; `None` if the round trip loses nothing.
    pub(super) first: Option<&'v [u8]>,
    /// Whether the type does more than leave out fields: it writes a substitute, adds a default that is not
    /// [blank](Item::is_blank), or changes the length of an array.
    pub(super) is_altered: bool,
}

impl Loss<'_> {
    fn and(self, other: Self) -> Self {
        Self { first: self.first.or(other.first), ..self }.altered_if(other.is_altered)
    }

    fn altered_if(self, is_altered: bool) -> Self {
        Self { is_altered: self.is_altered || is_altered, ..self }
    }
}

/// A stored item, and what the type writes for it.
#[derive(Clone, Copy)]
pub(super) struct Part<'v> {
    /// The index of the sibling that has this part.
    pub(super) sibling: usize,
    pub(super) place: Place,
    /// The encoded key of a struct's field as it is stored, which can be an alias.
    pub(super) field_name: Option<&'v [u8]>,
    pub(super) stored: Item<'v>,
    /// `None` if the type does not write this part.
    pub(super) reencoded: Option<Item<'v>>,
    pub(super) loss: Loss<'v>,
}

/// The stored fields of a map, and the entries that only its reencoded form has.
#[derive(Default)]
pub(super) struct Fields<'v> {
    pub(super) parts: Vec<Part<'v>>,
    pub(super) added: Vec<Entry<'v>>,
}

pub(super) struct Comparison<'v> {
    pub(super) codec: Codec,
    /// The whole value.
    pub(super) root: Part<'v>,
    /// The hash of each scalar that the type writes in place of undeclared data, with the bytes of that data.
    pub(super) substitutes: Vec<(u64, &'v [u8])>,
    /// The places of the outermost fields whose stored values do not count, because they are dropped or converted.
    pub(super) replaced: Hashes,
    /// The losses of large containers. Cached, because a write needs each of them once for each enclosing map.
    large_losses: ByHash<Loss<'v>>,
    variation: Variation<'v>,
    probe_count: usize,
    /// The cache keys of the probes that have found a declared field. A key is specific to a struct or to a pair of names,
    /// because a wrong "declared" would lose data.
    declared: Hashes,
    /// The hashes of the names that any probe has found undeclared. They count as undeclared in every struct, which is safe.
    undeclared: Hashes,
}

impl<'v> Comparison<'v> {
    pub(super) fn of_round_trip(
        codec: Codec,
        notation: Notation,
        (sibling, round_trip): (usize, &'v RoundTrip),
        rules: Rules,
    ) -> Result<Self, ValueFault> {
        // A format of the program's own can read another notation than it writes.
        let mut notations = [&notation].into_iter().chain(Notation::ALL);
        let stored = notations.find_map(|&notation| Item::parse(notation, &round_trip.stored));
        let reencoded = round_trip.reencoded.as_ref().and_then(|bytes| Item::parse(notation, bytes));
        let (stored, reencoded) = stored.zip(reencoded).ok_or_else(refusal::not_comparable)?;
        let variation = Variation::new(codec, notation, reencoded.bytes);
        let root =
            Part { sibling, place: ROOT, field_name: None, stored, reencoded: Some(reencoded), loss: Loss::default() };
        let (substitutes, replaced, large_losses, probe_count, declared, undeclared) = Default::default();
        let mut this =
            Self { codec, root, substitutes, replaced, large_losses, variation, probe_count, declared, undeclared };
        this.root.loss = this.root_loss(stored, reencoded, rules);
        Ok(this)
    }

    /// Returns a part of this sibling, with its loss. The type has written `reencoded` for it.
    fn part(&mut self, stored: Item<'v>, reencoded: Option<Item<'v>>, place: Place) -> Part<'v> {
        let unwritten = Loss { first: (stored.kind != Kind::Null).then_some(stored.bytes), is_altered: false };
        let loss = reencoded.map_or(unwritten, |reencoded| self.loss(stored, reencoded, place));
        Part { sibling: self.root.sibling, place, field_name: None, stored, reencoded, loss }
    }

    /// Returns the loss of the whole value, without the fields that `rules` drop or convert. Adds those to
    /// [`replaced`](Self::replaced). If the whole struct converts, they are all fields that the type writes or declares.
    fn root_loss(&mut self, stored: Item<'v>, reencoded: Item<'v>, rules: Rules) -> Loss<'v> {
        let converted = if let Conversion::Members(names) = rules.conversion { names } else { &[] };
        let converts_all = rules.conversion == Conversion::Struct;
        if converts_all || !converted.is_empty() || !rules.dropped_fields.is_empty() {
            let is_named = |key: Item<'_>| rules.dropped_fields.iter().chain(converted).any(|name| key.is_text(name));
            let written = reencoded.entries().filter(|entry| converts_all || is_named(entry.key));
            self.replaced.extend(written.map(|entry| field_place(ROOT, entry.key)));
            for entry in stored.entries() {
                let place = field_place(ROOT, entry.key);
                let is_unwritten = converts_all && !self.replaced.contains(&place);
                if is_named(entry.key) || is_unwritten && self.is_declared(stored, entry, place) {
                    self.replaced.insert(place);
                }
            }
        }
        // The tags of CBOR before the outermost struct stay as they are, so they are not compared.
        let are_maps = stored.kind == Kind::Map && reencoded.kind == Kind::Map;
        let by_field = stored.unordered_hash != reencoded.unordered_hash && (converts_all || are_maps);
        if by_field { self.map_loss(stored, reencoded, ROOT) } else { self.loss(stored, reencoded, ROOT) }
    }

    fn loss(&mut self, stored: Item<'v>, reencoded: Item<'v>, place: Place) -> Loss<'v> {
        match (stored.kind, reencoded.kind) {
            _ if stored.unordered_hash == reencoded.unordered_hash => Loss::default(),
            (Kind::Null, _) => Loss { first: None, is_altered: !reencoded.is_blank() },
            _ if stored.tags() != reencoded.tags() => self.substitute(stored, reencoded),
            (Kind::Map, Kind::Map) | (Kind::Array, Kind::Array) => self.container_loss(stored, reencoded, place),
            (Kind::Scalar, Kind::Scalar)
                if meaning(stored) == meaning(reencoded) || self.variation.explains(stored, reencoded, place) =>
            {
                Loss::default()
            }
            _ => self.substitute(stored, reencoded),
        }
    }

    fn container_loss(&mut self, stored: Item<'v>, reencoded: Item<'v>, place: Place) -> Loss<'v> {
        // The addresses identify both items, because the buffers outlive the comparison.
        let pair = hash([stored.bytes.as_ptr(), reencoded.bytes.as_ptr()]);
        let loss = match (self.large_losses.get(&pair), stored.kind) {
            (Some(&known), _) => known,
            (None, Kind::Map) => self.map_loss(stored, reencoded, place),
            (None, _) => self.elements(stored, reencoded, place, None),
        };
        // An altered container is compared again, because that also records its substitutes.
        self.large_losses.extend((stored.bytes.len() > MIN_CACHED_LEN && !loss.is_altered).then_some((pair, loss)));
        loss
    }

    /// Records that the type writes `reencoded` in place of the data in `stored`.
    fn substitute(&mut self, stored: Item<'v>, reencoded: Item<'v>) -> Loss<'v> {
        walk(reencoded, ROOT, &mut |item, _| {
            self.substitutes.extend((item.kind == Kind::Scalar).then_some((item.hash, stored.bytes)));
        });
        Loss { first: Some(stored.bytes), is_altered: true }
    }

    fn map_loss(&mut self, stored: Item<'v>, reencoded: Item<'v>, place: Place) -> Loss<'v> {
        let Fields { parts, added } = self.fields(stored, reencoded, place);
        let has_defaults = added.iter().any(|entry| !entry.value.is_blank());
        parts.iter().map(|part| part.loss).fold(Loss::default(), Loss::and).altered_if(has_defaults)
    }

    /// Pairs the fields of two maps by their keys, and returns the loss of each stored field.
    ///
    /// A stored key that the type does not write is one of these, which are tried in order:
    ///
    /// 1. another spelling or an alias of a key that only the reencoded map has, with the same value: nothing is lost;
    /// 2. a declared field whose blank value the type omits: nothing is lost;
    /// 3. a declared field whose value the type writes differently, under a new key: that value is a substitute;
    /// 4. an undeclared field.
    pub(super) fn fields(&mut self, stored: Item<'v>, reencoded: Item<'v>, place: Place) -> Fields<'v> {
        let is_compared = |entry: &Entry<'_>| place != ROOT || !self.replaced.contains(&field_place(ROOT, entry.key));
        let entries: Vec<_> = stored.entries().filter(is_compared).collect();
        let keys: Hashes = entries.iter().map(|entry| entry.key.hash).collect();
        let all_keys = keys.iter().copied().fold(0, u64::wrapping_add);
        let (mut written, mut added) = (ByHash::default(), Vec::new());
        for entry in reencoded.entries().filter(is_compared) {
            written.insert(entry.key.hash, entry.value);
            added.extend((!keys.contains(&entry.key.hash)).then_some(entry));
        }
        let respelled: ByHash<_> = added.iter().map(|entry| (meaning(entry.key), entry)).collect();
        let (mut parts, mut renamed) = (Vec::with_capacity(entries.len()), Hashes::default());
        for entry @ Entry { key, value } in entries {
            let own_place = field_place(place, key);
            let mut part = self.part(value, written.get(&key.hash).copied(), own_place);
            if part.reencoded.is_none() {
                let respelled = if added.is_empty() { None } else { respelled.get(&meaning(key)).copied() };
                let unclaimed = added.iter().take(MAX_NEW_NAMES).filter(|new| !renamed.contains(&new.key.hash));
                // The result for one row of a list holds for all rows with the same fields.
                let cache_key = hash((own_place, all_keys));
                if let Some(new) = self.new_name(stored, entry, respelled, unclaimed, place) {
                    renamed.insert(new.key.hash);
                    (part.reencoded, part.place) = (Some(new.value), field_place(place, new.key));
                    part.loss = Loss::default();
                } else if value.is_blank() {
                    part.loss.first = part.loss.first.filter(|_| !self.is_declared(stored, entry, cache_key));
                } else if !added.is_empty() && self.is_declared(stored, entry, cache_key) {
                    // The field may be an alias that holds an unknown variant.
                    added.iter().take(MAX_NEW_NAMES).for_each(|new| _ = self.substitute(value, new.value));
                }
            }
            parts.push(Part { field_name: Some(key.bytes), ..part });
        }
        added.retain(|entry| !renamed.contains(&entry.key.hash));
        Fields { parts, added }
    }

    /// Returns the entry in which the type writes a stored `field` without loss, under another key: the `respelled` key, or
    /// one of the `added` ones, for which the stored key is an alias.
    fn new_name<'a>(
        &mut self,
        map: Item<'v>,
        field: Entry<'v>,
        respelled: Option<&'a Entry<'v>>,
        mut added: impl Iterator<Item = &'a Entry<'v>>,
        place: Place,
    ) -> Option<Entry<'v>> {
        let (may_be_alias, substitute_count) = (!self.undeclared.contains(&field.key.hash), self.substitutes.len());
        let mut is_lossless = |new: &&Entry<'v>| match field.value.kind {
            Kind::Null => new.value.kind == Kind::Null,
            _ => self.loss(field.value, new.value, field_place(place, new.key)).first.is_none(),
        };
        let respelled = respelled.filter(&mut is_lossless);
        let new = respelled.or_else(|| added.find(|new| may_be_alias && is_lossless(new)));
        // The entries that were only tried are no substitutes.
        self.substitutes.truncate(substitute_count);
        let cache_key = |new: &Entry<'_>| hash((field.key.hash, new.key.hash));
        new.copied().filter(|new| respelled.is_some() || self.is_declared(map, field, cache_key(new)))
    }

    /// Probes whether the type of `map` declares a field, by decoding the value with that field twice: `serde` refuses a
    /// duplicate only of a declared field.
    fn is_declared(&mut self, map: Item<'v>, field: Entry<'v>, cache_key: u64) -> bool {
        let is_known = self.declared.contains(&cache_key) || self.undeclared.contains(&field.key.hash);
        if !is_known && self.probe_count < MAX_PROBES {
            self.probe_count += 1;
            if (self.codec.is_readable)(&self.root.stored.with_repeated(map, [field]).into()) {
                self.undeclared.insert(field.key.hash);
            } else {
                self.declared.insert(cache_key);
            }
        }
        self.declared.contains(&cache_key)
    }

    /// Pairs the elements of two arrays by their positions, or as those of a set if the positions do not fit. Returns the loss
    /// of the whole array, and appends the paired elements to `output`. That is optional, because a [`Part`] can be many times
    /// larger than its element.
    pub(super) fn elements(
        &mut self,
        stored: Item<'v>,
        reencoded: Item<'v>,
        place: Place,
        mut output: Option<&mut Vec<Part<'v>>>,
    ) -> Loss<'v> {
        let (substitute_count, element_count) = (self.substitutes.len(), output.as_ref().map_or(0, |it| it.len()));
        let mut compare = |this: &mut Self, partners: &mut dyn Iterator<Item = Option<Item<'v>>>| {
            // The results of an earlier pairing no longer count.
            this.substitutes.truncate(substitute_count);
            _ = output.as_mut().map(|output| output.truncate(element_count));
            let mut loss = Loss::default();
            for element in stored.children() {
                let part = this.part(element, partners.next().flatten(), element_place(place));
                loss = loss.and(part.loss).altered_if(part.reencoded.is_none());
                _ = output.as_mut().map(|output| output.push(part));
            }
            loss.altered_if(partners.next().is_some())
        };
        let by_position = compare(self, &mut reencoded.children().map(Some));
        let partners =
            (by_position.first.is_some() && by_position.is_altered).then(|| pair_by_content(stored, reencoded));
        partners.flatten().map_or(by_position, |partners| compare(self, &mut partners.into_iter()))
    }
}

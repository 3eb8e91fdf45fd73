//! [`Variation`]: finds the places that a type writes differently each time, such as a nonce or the order of a `HashSet`.

use super::Codec;
use crate::typed::format::VARIATION_SAMPLES;
use crate::typed::format::item::{ByHash, Hashes, Item, Kind, Notation, Place, ROOT, hash, walk};

/// How many encodings show a nonce. More than two, because a nonce of one byte can be the same twice.
const NONCE_SAMPLES: usize = 4;

/// Decodes and encodes one value repeatedly, but only as often as necessary.
pub(super) struct Variation<'v> {
    codec: Codec,
    notation: Notation,
    value: &'v [u8],
    /// The [`contents`] of the first encoding.
    first: ByHash<u64>,
    sample_count: usize,
    varying_places: Hashes,
}

impl<'v> Variation<'v> {
    pub(super) fn new(codec: Codec, notation: Notation, value: &'v [u8]) -> Self {
        Self { codec, notation, value, first: ByHash::default(), sample_count: 0, varying_places: Hashes::default() }
    }

    /// Reports whether the type could have written both scalars for the same value.
    pub(super) fn explains(&mut self, one: Item<'_>, other: Item<'_>, place: Place) -> bool {
        // Scalars with the same bytes in another order may be a `HashSet` that is written as one string. A small set has few
        // orders, so it needs more samples than a nonce.
        let byte_sum = |scalar: Item<'_>| scalar.bytes.iter().map(hash).fold(0, u64::wrapping_add);
        self.varies(place, if byte_sum(one) == byte_sum(other) { VARIATION_SAMPLES } else { NONCE_SAMPLES })
    }

    /// Reports whether `read` is one of the `expected` encodings, except in the order of its arrays. Each array must have the
    /// order that it has in any of those, or an order that varies.
    pub(super) fn is_any_of(&mut self, read: &[u8], expected: [&[u8]; 2]) -> bool {
        let Some(read) = Item::parse(self.notation, read) else { return false };
        let expected = expected.into_iter().filter_map(|bytes| Item::parse(self.notation, bytes));
        let expected: Vec<_> = expected.filter(|it| it.unordered_hash == read.unordered_hash).map(contents).collect();
        let is_expected = |place, content| expected.iter().any(|it| it.get(&place) == Some(&content));
        let is_right = |(place, content)| is_expected(place, content) || self.varies(place, VARIATION_SAMPLES);
        !expected.is_empty() && contents(read).into_iter().all(is_right)
    }

    fn varies(&mut self, place: Place, max_samples: usize) -> bool {
        while !self.varying_places.contains(&place) && self.sample_count < max_samples {
            let encoding = (self.codec.recode)(self.value).unwrap_or_default();
            let sample = Item::parse(self.notation, &encoding).map_or_default(contents);
            if self.sample_count == 0 {
                self.first = sample;
            } else {
                let differences = sample.iter().filter(|&(place, content)| self.first.get(place) != Some(content));
                self.varying_places.extend(differences.map(|(place, _)| place));
            }
            self.sample_count += 1;
        }
        self.varying_places.contains(&place)
    }
}

/// Returns a hash for each place: of the scalars there, and of the order of the arrays there.
fn contents(root: Item<'_>) -> ByHash<u64> {
    let mut contents = ByHash::<u64>::default();
    walk(root, ROOT, &mut |item, place| {
        let own = match item.kind {
            Kind::Map => return,
            _ => item.children().fold(item.unordered_hash, |order, element| hash((order, element.unordered_hash))),
        };
        contents.entry(place).and_modify(|sum| *sum = sum.wrapping_add(own)).or_insert(own);
    });
    contents
}

//! [`Variation`]: whether two encodings differ only where their type writes something else each time.
//!
//! For a type that encrypts `pin` with a random nonce:
//!
//! | stored | reencoded | reencoded once more | result |
//! |--|--|--|--|
//! | `{"pin":"9f03"}` | `{"pin":"c47b"}` | `{"pin":"51e0"}` | `pin` varies, so nothing is lost |
//! | `{"state":"Paid"}` | `{"state":"Other"}` | `{"state":"Other"}` | `state` does not vary, so `"Paid"` would be lost |
//!
//! *Reencoded* means decoded as the Rust type, and encoded again. A *sample* is one such reencoding, reduced to a hash for
//! each *place*, which is a path in the value. A place *varies* if two samples of the same bytes differ in it.

use super::Codec;
use crate::typed::format::item::{Item, Kind, Notation, Place, ROOT, hash, walk};
use crate::typed::format::sampler::{MAX_SAMPLES, Sample, Sampler, add_to_sample};

/// How many samples are taken at most to detect a nonce. Two are not enough, because a nonce of one byte can repeat.
const NONCE_SAMPLES: usize = 4;

/// Decodes and encodes one value repeatedly, but only as often as the questions about it need.
pub(super) struct Variation<'v> {
    codec: Codec,
    notation: Notation,
    /// The encoded value from which each sample is made.
    value: &'v [u8],
    sampler: Sampler,
    sample_count: usize,
}

impl<'v> Variation<'v> {
    pub(super) fn new(codec: Codec, notation: Notation, value: &'v [u8]) -> Self {
        Self { codec, notation, value, sampler: Sampler::default(), sample_count: 0 }
    }

    /// Reports whether variation explains why two scalars at `place` differ. That is so if the place varies. The scalars
    /// themselves decide only how many samples are taken.
    pub(super) fn explains(&mut self, one: Item<'_>, other: Item<'_>, place: Place) -> bool {
        // Equal sums mean that both scalars have the same bytes, in any order, as `"a,b"` and `"b,a"` do. They may be a
        // `HashSet` that is written as one string. A small set often repeats its order, so it needs more samples than a
        // nonce.
        let byte_sum = |scalar: Item<'_>| scalar.bytes.iter().map(hash).fold(0, u64::wrapping_add);
        let max_samples = if byte_sum(one) == byte_sum(other) { MAX_SAMPLES } else { NONCE_SAMPLES };
        self.varies(place, max_samples)
    }

    /// Reports whether `actual` has the same data as one of the `expected` values. The order of an array counts, unless it
    /// varies. Each place may have the order of another one of these values.
    ///
    /// ```text
    /// actual   expected   Rust type   result
    /// [2,1]    [1,2]      HashSet     true, because the order varies
    /// [2,1]    [1,2]      Vec         false
    /// [1,3]    [1,2]      HashSet     false, because the data differs
    /// ```
    pub(super) fn is_any_of(&mut self, actual: Item<'_>, expected: &[Item<'_>]) -> bool {
        let with_same_data = expected.iter().filter(|expected| expected.unordered_hash == actual.unordered_hash);
        let expected: Vec<Sample> = with_same_data.copied().map(sample_of).collect();
        let is_expected = |place, content| expected.iter().any(|sample| sample.get(&place) == Some(&content));
        let is_explained = |(place, content)| is_expected(place, content) || self.varies(place, MAX_SAMPLES);
        !expected.is_empty() && sample_of(actual).into_iter().all(is_explained)
    }

    /// Reports whether `place` varies. Takes samples until it does, or until there are `max_samples`, including those of
    /// earlier calls.
    fn varies(&mut self, place: Place, max_samples: usize) -> bool {
        while !self.sampler.varying_places.contains(&place) && self.sample_count < max_samples {
            let encoding = (self.codec.recode)(self.value).unwrap_or_default();
            self.sampler.add(&Item::parse(self.notation, &encoding).map_or_default(sample_of));
            self.sample_count += 1;
        }
        self.sampler.varying_places.contains(&place)
    }
}

/// Returns the sample of an encoded value. It has a hash of each scalar, and of the order of each array.
fn sample_of(root: Item<'_>) -> Sample {
    let mut sample = Sample::default();
    walk(root, ROOT, &mut |item, place| {
        if item.kind != Kind::Map {
            let add_element = |order, element: Item<'_>| hash((order, element.unordered_hash));
            add_to_sample(&mut sample, place, item.children().fold(item.unordered_hash, add_element));
        }
    });
    sample
}

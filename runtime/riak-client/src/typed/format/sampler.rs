//! [`Sampler`]: finds the places that a type writes differently each time, such as a nonce or the order of a `HashSet`.
//!
//! Such a place cannot be compared, so a difference there must not refuse a write. A *sample* is the result of decoding and
//! serializing the same bytes once more, as a hash for each place:
//!
//! | sample | `id` | `nonce` |
//! |--|--|--|
//! | first | 7 | `"9f03"` |
//! | second | 7 | `"c47b"`, so this place varies |

use super::item::{ByHash, Hashes, Place};

/// How many samples are taken at most. Few are not enough: a `HashSet` of two elements has the same order half of the time.
pub(super) const MAX_SAMPLES: usize = 40;

/// A hash of what a value has at each place.
pub(super) type Sample = ByHash<u64>;

/// Compares the samples of one value.
#[derive(Default)]
pub(super) struct Sampler {
    first: Option<Sample>,
    /// The places at which the samples so far differ.
    pub(super) varying_places: Hashes,
}

impl Sampler {
    /// Compares a sample with the first one. Returns `true` if more places turn out to vary.
    pub(super) fn add(&mut self, sample: &Sample) -> bool {
        let (first, known_count) = (self.first.get_or_insert_with(|| sample.clone()), self.varying_places.len());
        let differences = sample.iter().filter(|&(place, content)| first.get(place) != Some(content));
        self.varying_places.extend(differences.map(|(place, _)| place));
        self.varying_places.len() > known_count
    }
}

/// Adds the hash of one thing at `place` to a sample. The elements of a list share a place, and their order does not count.
pub(super) fn add_to_sample(sample: &mut Sample, place: Place, hash: u64) {
    let sum = sample.entry(place).or_default();
    *sum = sum.wrapping_add(hash);
}

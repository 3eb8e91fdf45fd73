//! [`compare`]: decides whether a type has read two inputs as the same value, by comparing what it then writes.
//!
//! Two outputs can differ although the values are equal. So the type reads the first input again, and what it then writes
//! is called a *sample*. Samples excuse a difference in two cases:
//!
//! | member | known output | other output | samples | excused, because |
//! |--|--|--|--|--|
//! | a nonce, or a `HashSet` in a text | `81` | `17` | `40`, `96` | the samples differ from each other |
//! | a field with `skip_deserializing` | `5` | `0` | `0` | a sample equals the other output |

use super::probe::{Form, Prober};
use super::{ByHash, Item, Kind, hash};
use crate::typed::format::VARIATION_SAMPLES;

/// The number of samples that show a nonce. Two are not enough, because one of its bytes can be the same in both.
const NONCE_SAMPLES: usize = 4;

/// How two outputs of a type compare, apart from the order of maps and sets.
#[derive(PartialEq)]
pub(super) enum Agreement {
    Equal,
    /// They differ only in members that the type writes differently each time.
    EqualWhereComparable,
    Different,
}

/// The items that two outputs have in the same place.
pub(super) struct Difference<'v, 'o> {
    pub(super) known: &'v Item<'v>,
    other: &'o Item<'o>,
}

/// Compares `output` with the known output of `form`.
pub(super) fn compare<'v>(prober: &Prober<'v>, form: Form<'v>, output: &[u8]) -> Agreement {
    if output == form.output.bytes {
        return Agreement::Equal;
    }
    let Some(output) = Item::parse(form.output.notation(), output) else { return Agreement::Different };
    let mut unexcused = differences(prober, form.output, &output);
    let (mut agreement, mut in_first_sample) = (Agreement::Equal, ByHash::default());
    for samples in 0..VARIATION_SAMPLES {
        // A small set in a text often has the same order by chance, so it needs more samples than a nonce.
        if unexcused.is_empty() || (samples >= NONCE_SAMPLES && !unexcused.values().all(is_anagram)) {
            break;
        }
        let Some(sample) = (prober.recode)(form.input.bytes) else { break };
        let Some(sample) = Item::parse(form.output.notation(), &sample) else { break };
        let in_sample = differences(prober, form.output, &sample);
        let sampled = |id: &u64, known: &Item<'_>| in_sample.get(id).map_or(known.hash, |sampled| sampled.other.hash);

        // Excuse the items that vary. They are compared with the first sample, because a skipped field differs from the
        // known output without varying.
        let varying = unexcused.extract_if(|id, Difference { known, other }| {
            let first = *in_first_sample.entry(*id).or_insert(sampled(id, known));
            first != sampled(id, known) && known.kind == other.kind
        });
        if varying.count() > 0 {
            agreement = Agreement::EqualWhereComparable;
        }
        // Excuse the items for which this sample equals the other output.
        unexcused.retain(|id, Difference { known, other }| sampled(id, known) != other.hash);
    }
    if unexcused.is_empty() { agreement } else { Agreement::Different }
}

/// Reports whether two items have the same bytes in another order.
fn is_anagram(Difference { known, other }: &Difference<'_, '_>) -> bool {
    let sum = |item: &Item<'_>| item.bytes.iter().map(hash).fold(0, u64::wrapping_add);
    sum(known) == sum(other)
}

/// Returns the innermost items in which `other` differs from `known`, by a hash that identifies the known item.
pub(super) fn differences<'v, 'o>(
    prober: &Prober<'v>,
    known: &'v Item<'v>,
    other: &'o Item<'o>,
) -> ByHash<Difference<'v, 'o>> {
    let (mut found, mut pending) = (ByHash::default(), vec![(known, other)]);
    while let Some((known, other)) = pending.pop() {
        let is_alike = || known.kind == other.kind && known.children().len() == other.children().len();
        match known.kind {
            _ if known.hash == other.hash => {}
            Kind::Map if is_alike() && known.keys_hash() == other.keys_hash() => {
                let others = other.entries_by_key();
                pending.extend(known.entries().filter_map(|it| Some((it.value, others.get(&it.key.hash)?.value))));
            }
            // The same set in another order.
            Kind::Array if known.unordered_hash == other.unordered_hash && prober.is_set(known) => {}
            Kind::Array if is_alike() => pending.extend(known.children().iter().zip(other.children())),
            _ => drop(found.insert(hash(known.address()), Difference { known, other })),
        }
    }
    found
}

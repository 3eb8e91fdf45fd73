//! [`compare`]: decides whether a type has read two inputs as the same value, by comparing what it then writes.
//!
//! Some members are written differently each time, such as a nonce, a clock, or a `HashSet` in a text. So if two outputs
//! differ, the first input is read again, which is called a *sample*. Only members in which samples differ are excused.

use super::probe::{Form, Prober};
use crate::typed::format::VARIATION_SAMPLES;
use crate::typed::format::item::{ByHash, Item, Kind, hash};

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

/// Compares `output` with the output of `form`.
pub(super) fn compare<'v>(prober: &Prober<'v>, form: Form<'v>, output: &[u8]) -> Agreement {
    if output == form.output.bytes {
        return Agreement::Equal;
    }
    let Some(output) = Item::parse(form.output.notation(), output) else { return Agreement::Different };
    let mut unexcused = differences(prober, form.output, &output);
    let (mut agreement, mut in_first_sample) = (Agreement::Equal, ByHash::default());
    for samples in 0..VARIATION_SAMPLES {
        if unexcused.is_empty() || (samples >= NONCE_SAMPLES && !unexcused.values().all(|&it| is_anagram(it))) {
            break;
        }
        let Some(sample) = (prober.recode)(form.input.bytes) else { break };
        let Some(sample) = Item::parse(form.output.notation(), &sample) else { break };
        let in_sample = differences(prober, form.output, &sample);
        unexcused.retain(|&address, (known, other)| {
            let sampled = in_sample.get(&address).map_or(known.hash, |(_, sampled)| sampled.hash);
            let varies = *in_first_sample.entry(address).or_insert(sampled) != sampled && known.kind == other.kind;
            if varies {
                agreement = Agreement::EqualWhereComparable;
            }
            // A sample has the same difference in a field that the type writes but does not read.
            !varies && sampled != other.hash
        });
    }
    if unexcused.is_empty() { agreement } else { Agreement::Different }
}

/// Reports whether two items have the same bytes in another order, as a `HashSet` in a text has.
fn is_anagram((one, other): (&Item<'_>, &Item<'_>)) -> bool {
    let sum = |item: &Item<'_>| item.bytes.iter().map(hash).fold(0, u64::wrapping_add);
    sum(one) == sum(other)
}

/// Returns the innermost items in which `other` differs from `known`, which is an old or the new form. The result has
/// both items, by a hash of the address of the known one.
pub(super) fn differences<'v, 'o>(
    prober: &Prober<'v>,
    known: &'v Item<'v>,
    other: &'o Item<'o>,
) -> ByHash<(&'v Item<'v>, &'o Item<'o>)> {
    let (mut found, mut pending) = (ByHash::default(), vec![(known, other)]);
    while let Some((known, other)) = pending.pop() {
        if known.hash == other.hash {
            continue;
        }
        let is_alike = known.kind == other.kind && known.children().len() == other.children().len();
        match known.kind {
            Kind::Map if is_alike && known.keys_hash() == other.keys_hash() => {
                let others = other.entries_by_key();
                pending.extend(known.entries().filter_map(|it| Some((it.value, others.get(&it.key.hash)?.value))));
            }
            Kind::Array if is_alike && known.unordered_hash == other.unordered_hash && prober.is_set(known) => {}
            Kind::Array if is_alike => pending.extend(known.children().iter().zip(other.children())),
            _ => drop(found.insert(hash(known.address()), (known, other))),
        }
    }
    found
}

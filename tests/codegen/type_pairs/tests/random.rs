//! Compares a derived with a generated type, using random messages: valid, non-canonical, and damaged.
//!
//! The messages are the same in each run.

use std::cell::Cell;

use riak_agreement::choices::{self, Choices};
use riak_agreement::peer::MessageDescriptor;
use riak_agreement::sample::Sampler;
use riak_agreement::wire;
use riak_runtime::Blob;
use riak_type_pairs::TypePair;

/// Compares both types of a pair with `count` random messages, most of which have to be valid.
pub(crate) fn compare(type_pair: &TypePair, descriptor: &MessageDescriptor, count: u64) {
    let (valid, invalid) = (Cell::new(0), Cell::new(0));
    choices::check(type_pair.name, count, |choices| {
        let mut choices = Choices::new(choices);
        // Chosen first, because a large message uses up the choices.
        let damage = choices.chance(16).then(|| (choices.chance(128), choices.word(), choices.byte()));
        let fields = Sampler::for_own_codec(&mut choices).message(descriptor);
        let mut bytes = wire::non_canonical(&fields, &mut choices);
        if let Some((truncates, position, byte)) = damage.filter(|_| !bytes.is_empty()) {
            let index = usize::try_from(position % bytes.len() as u64).unwrap();
            if truncates {
                bytes.truncate(index);
            } else {
                bytes[index] = byte;
            }
        }
        let counter = if type_pair.check(&Blob::from(bytes)).is_ok() { &valid } else { &invalid };
        counter.set(counter.get() + 1);
    });
    let (valid, invalid) = (valid.get(), invalid.get());
    assert!(valid > invalid, "{}: only {valid} messages were valid, and {invalid} were not", type_pair.name);
}

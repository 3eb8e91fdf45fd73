//! Random messages reach every length threshold, and most of them are complete.

use std::collections::BTreeSet;

use prost_reflect::Cardinality;
use riak_agreement::choices::{self, Choices};
use riak_agreement::sample::{LENGTHS, Sampler, Wire};
use riak_agreement::{KINDS, peer, wire};

#[test]
fn without_choices_the_message_is_the_simplest() {
    for kind in KINDS {
        let descriptor = peer::descriptor(kind.name);
        let fields = Sampler::new(&mut Choices::new(&[])).message(&descriptor);
        let required = descriptor.fields().filter(|field| field.cardinality() == Cardinality::Required).count();
        assert_eq!(fields.len(), required, "{}", kind.name);
    }
}

#[test]
fn samples_reach_every_threshold_and_are_mostly_complete() {
    let (mut lengths, mut natures, mut complete, mut all) = (BTreeSet::new(), BTreeSet::new(), 0, 0);
    for kind in KINDS {
        let descriptor = peer::descriptor(kind.name);
        for seed in 0..20 {
            let fields = Sampler::new(&mut Choices::new(&choices::random(seed))).message(&descriptor);
            all += 1;
            complete += usize::from(peer::read(&descriptor, &wire::canonical(&fields)).unwrap().is_complete);
            for field in fields {
                natures.insert(format!("{:?}", field.nature));
                if let Wire::Bytes(bytes) = field.value {
                    lengths.insert(bytes.len());
                }
            }
        }
    }
    assert!(complete * 10 > all * 8 && complete < all, "{complete} of {all} are complete");
    assert!(LENGTHS.iter().all(|len| lengths.contains(len)), "{lengths:?}");
    assert_eq!(natures.len(), 4, "{natures:?}");
}

//! Encodings of samples: the canonical encoding, and all other encodings that decoders have to accept.

use std::collections::BTreeSet;

use riak_agreement::choices::Choices;
use riak_agreement::sample::{Field, Nature, Wire};
use riak_agreement::wire::{canonical, non_canonical};

fn field(number: u32, value: Wire, nature: Nature) -> Field {
    Field { number, value, nature }
}

#[test]
fn without_choices_the_encoding_is_canonical() {
    let inner = vec![field(1, Wire::Varint(300), Nature::Single)];
    let fields = [
        field(1, Wire::Bytes(b"ab".to_vec()), Nature::Single),
        field(2, Wire::Message(inner), Nature::Single),
        field(3, Wire::Varint32(7), Nature::Packable),
        field(16, Wire::Group(Vec::new()), Nature::Unknown),
    ];
    let bytes = [0x0a, 2, b'a', b'b', 0x12, 3, 0x08, 0xac, 0x02, 0x18, 7, 0x83, 0x01, 0x84, 0x01];
    assert_eq!(canonical(&fields), bytes);
    assert_eq!(non_canonical(&fields, &mut Choices::new(&[])), bytes);
}

#[test]
fn every_non_canonical_form_occurs() {
    let inner = vec![field(1, Wire::Varint32(5), Nature::Single), field(2, Wire::Varint32(6), Nature::Single)];
    let fields = [
        field(1, Wire::Varint32(7), Nature::Packable),
        field(1, Wire::Varint32(8), Nature::Packable),
        field(2, Wire::Message(inner), Nature::Single),
    ];
    let mut encodings = BTreeSet::new();
    for seed in 0..=255u8 {
        for step in [1u8, 91, 203] {
            let choices: Vec<u8> = (0..60u8).map(|at| seed.wrapping_add(at.wrapping_mul(step))).collect();
            encodings.insert(non_canonical(&fields, &mut Choices::new(&choices)));
        }
    }
    let written = |bytes: &[u8]| encodings.contains(bytes);
    // Out of order; packed; in two pieces; an overlong tag.
    assert!(written(&[0x12, 4, 0x08, 5, 0x10, 6, 0x08, 7, 0x08, 8]));
    assert!(written(&[0x0a, 2, 7, 8, 0x12, 4, 0x08, 5, 0x10, 6]));
    assert!(written(&[0x08, 7, 0x08, 8, 0x12, 2, 0x08, 5, 0x12, 2, 0x10, 6]));
    assert!(encodings.iter().any(|bytes| bytes[0] >= 0x80));
}

//! Property: this codec and an independent implementation read and write random messages in the same way.
//!
//! Each random message is encoded in canonical and in non-canonical form, and both implementations decode both
//! encodings.

use riak_runtime::{Blob, DecodeErrorKind};

use crate::choices::Choices;
use crate::kinds::{Body, KINDS, Kind};
use crate::sample::Sampler;
use crate::{peer, wire};

/// Checks a random message. The first byte selects the message type, and the rest are the random choices.
///
/// # Panics
///
/// In the same cases as [`check_kind`].
pub fn check(data: &[u8]) {
    if let Some((first, choices)) = data.split_first() {
        check_kind(&KINDS[usize::from(*first) % KINDS.len()], choices);
    }
}

/// Makes a random message of this kind, and compares both implementations.
///
/// # Panics
///
/// If the implementations differ.
pub fn check_kind(kind: &Kind, choices: &[u8]) {
    if kind.body != Body::Fields {
        return;
    }
    let descriptor = peer::descriptor(kind.name);
    let mut choices = Choices::new(choices);
    let fields = Sampler::new(&mut choices).message(&descriptor);
    let canonical = wire::canonical(&fields);
    let non_canonical = wire::non_canonical(&fields, &mut choices);
    let peer = |bytes: &[u8]| {
        peer::read(&descriptor, bytes).unwrap_or_else(|error| panic!("the peer cannot decode {}: {error}", kind.name))
    };
    let peer_result = peer(&canonical);
    let ours = |bytes: &[u8]| kind.read(&Blob::from(bytes));

    let missing = [&canonical, &non_canonical].map(|bytes| match ours(bytes) {
        Ok(_) => false,
        Err(error) if matches!(error.kind(), DecodeErrorKind::MissingField { .. }) => true,
        Err(error) => panic!("{error}, but the peer decodes these bytes: {bytes:02x?}"),
    });
    assert_eq!(
        missing, [!peer_result.is_complete; 2],
        "required fields of {canonical:02x?} and of {non_canonical:02x?}"
    );
    if !peer_result.is_complete {
        return;
    }

    let written = ours(&canonical).expect("these bytes were decoded above");
    assert_eq!(ours(&written).as_ref(), Ok(&written), "a second round trip changes the message");
    assert_eq!(peer(&non_canonical).bytes, peer_result.bytes, "the peer, of {non_canonical:02x?}");
    for bytes in [&canonical, &non_canonical, &peer_result.bytes] {
        let written = ours(bytes).expect("these bytes encode the same message");
        assert_eq!(peer(&written).bytes, peer_result.bytes, "ours, of {bytes:02x?}");
    }
    if !wire::has_unknown(&fields) {
        // Without unknown fields, the order is fixed, and all encoders write the same bytes.
        assert_eq!(written, peer_result.bytes);
        assert_eq!(written, canonical);
        assert_eq!(ours(&non_canonical).as_ref(), Ok(&written), "{non_canonical:02x?}");
    }
}

/// Checks that this codec decodes the same message as the peer, if the peer can decode the bytes. The first byte
/// selects the message type, and the rest are its bytes.
///
/// # Panics
///
/// If the implementations decode different messages.
pub fn check_bytes(data: &[u8]) {
    let Some((first, bytes)) = data.split_first() else { return };
    let kind = &KINDS[usize::from(*first) % KINDS.len()];
    let descriptor = peer::descriptor(kind.name);
    let Ok(peer_result) = peer::read(&descriptor, bytes) else { return };
    // This codec keeps an unknown number of a closed enum as an unknown field, and the peer returns it as a value. So
    // the last value of a field that occurs several times may differ.
    if kind.body != Body::Fields || !peer_result.has_known_enums {
        return;
    }
    match kind.read(&Blob::from(bytes)) {
        Ok(written) => {
            assert!(peer_result.is_complete, "{} is not complete: {bytes:02x?}", kind.name);
            let rewritten = peer::read(&descriptor, &written).expect("this codec writes well-formed messages");
            assert!(
                !rewritten.has_known_enums || rewritten.bytes == peer_result.bytes,
                "{} of {bytes:02x?}",
                kind.name
            );
        }
        Err(error) => match error.kind() {
            DecodeErrorKind::MissingField { .. } => assert!(!peer_result.is_complete, "{error}: {bytes:02x?}"),
            // This implementation limits tags to five bytes, and limits depth and memory.
            DecodeErrorKind::InvalidTag | DecodeErrorKind::TooDeep | DecodeErrorKind::TooManyElements => {}
            _ => panic!("{error}, but the peer decodes these bytes: {bytes:02x?}"),
        },
    }
}

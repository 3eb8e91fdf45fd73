//! [`write()`] for JSON, CBOR and `MessagePack`: parses the stored siblings, so that the new value can be patched.
//!
//! *Siblings* are the stored values that concurrent writes have left; usually there is one. Each is decoded as the
//! program's type, and encoded again. The data that is missing after this [`RoundTrip`] is *hidden data*, which the
//! write has to keep.

use super::verify::{Verified, patch_and_verify};
use super::{Blob, Codec, Item, Notation, Part, Prober, Problem, RoundTrip, Slot, ValueFault};
use super::{hidden, nonce, probe, refusal};

/// Returns `new` with the hidden data of `siblings`, apart from the fields of the outermost struct that are `dropped`.
pub(super) fn write(
    codec: Codec,
    notation: Notation,
    siblings: &[Blob],
    new: Blob,
    dropped: &[&str],
) -> Result<Blob, ValueFault> {
    let mut round_trips = Vec::new();
    for stored in siblings {
        match RoundTrip::new(codec, notation, stored.clone(), dropped) {
            Some(round_trip) => round_trips.push(round_trip),
            // The type can read the sibling but not write it, so its hidden data cannot be found.
            None if codec.is_readable(stored) => return Err(refusal::not_comparable()),
            // The sibling is of another type, and is replaced.
            None => {}
        }
    }
    // The usual case, in which nothing has to be parsed.
    if round_trips.iter().all(RoundTrip::is_exact) {
        return Ok(new);
    }
    match probe::with_prober(codec, &round_trips, &new, notation, patch_siblings)? {
        Verified::Completely(result) => Ok(result),
        // This check parses the result, so it waits until the memory of the parsed siblings is free.
        Verified::ExceptForNonces(result) => nonce::refuse_hidden_data(codec, notation, &result).map(|()| result),
    }
}

fn patch_siblings<'v>(
    prober: &'v Prober<'v>,
    siblings: Vec<Part<'v>>,
    new: &'v Item<'v>,
) -> Result<Verified, ValueFault> {
    let mut sources = Vec::new();
    for sibling in siblings {
        if can_be_copied(sibling.stored, new.notation()) {
            sources.push(sibling);
        } else {
            hidden::ensure_none(sibling, Problem::OTHER_NOTATION)?;
        }
    }
    patch_and_verify(prober, &Slot { new, sources })
}

/// Reports whether the bytes of a stored value are valid inside a value in `notation`. JSON in Latin-1 is not.
fn can_be_copied(stored: &Item<'_>, notation: Notation) -> bool {
    stored.notation() == notation && (notation != Notation::Json || str::from_utf8(stored.bytes).is_ok())
}

//! [`write`] for JSON, CBOR and `MessagePack`: parses the stored siblings, so that the new value can be patched.
//!
//! *Siblings* are the stored values that concurrent writes have left; usually there is one. Each is decoded as the program's
//! type, and encoded again. The data that is missing after this [`RoundTrip`] is *hidden data*, which the write has to keep.

use super::round_trip::{RoundTrip, parse};
use super::{Blob, Codec, Item, Notation, Part, Prober, Problem, Slot, ValueFault, hidden, refusal, verify};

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
    let parsed: Vec<_> = round_trips.iter().map(|it| it.parse(notation)).collect::<Result<_, _>>()?;
    let new_item = parse(notation, &new)?;
    let prober = Prober::new(codec, &parsed, &new_item);
    let result = patch_siblings(&prober, &parsed, &new_item);
    prober.unless_exhausted(result)
}

fn patch_siblings<'v>(
    prober: &'v Prober<'v>,
    siblings: &'v [RoundTrip<Item<'v>>],
    new: &'v Item<'v>,
) -> Result<Blob, ValueFault> {
    let mut sources = Vec::new();
    for sibling in siblings.iter().map(|round_trip| Part::outermost(prober, round_trip)) {
        if can_be_copied(sibling.stored, new.notation()) {
            sources.push(sibling);
        } else {
            hidden::ensure_none(sibling, Problem::OTHER_NOTATION)?;
        }
    }
    verify::patch_and_verify(prober, &Slot { new, sources })
}

/// Reports whether the bytes of a stored value are valid inside a value in `notation`. JSON in Latin-1 is not.
fn can_be_copied(stored: &Item<'_>, notation: Notation) -> bool {
    stored.notation() == notation && (notation != Notation::Json || str::from_utf8(stored.bytes).is_ok())
}

//! [`write_over`] for JSON, CBOR and `MessagePack`: parses the stored siblings, so that the new value can be patched.
//!
//! Each sibling is also *reencoded*: decoded as the program's type, and encoded again. The data that is missing after that
//! is the *hidden data*, which the write has to keep.

use super::refusal::{not_comparable, not_copied};
use super::{Blob, Codec, Item, Notation, Part, Prober, Problem, Scope, Slot, ValueFault, hidden, verify};

/// Returns `new` with the hidden data of `siblings`, apart from the fields of the outermost struct that are `dropped`.
pub(super) fn write_over(
    codec: Codec,
    notation: Notation,
    siblings: Vec<Blob>,
    new: Blob,
    dropped: &[&str],
) -> Result<Blob, ValueFault> {
    let mut encodings = Vec::new();
    for stored in siblings {
        let stored = without_fields(codec, notation, stored, dropped);
        match (codec.recode)(&stored) {
            Some(reencoded) => encodings.push((stored, reencoded)),
            // The type can read the sibling but not write it, so its hidden data cannot be found.
            None if (codec.is_readable)(&stored) => return Err(not_comparable()),
            // The sibling is of another type, and is replaced.
            None => {}
        }
    }
    // The usual case: the type loses nothing, so nothing has to be parsed.
    if encodings.iter().all(|(stored, reencoded)| stored == reencoded) {
        return Ok(new);
    }
    let parse_both = |(stored, reencoded)| Ok([parse(notation, stored)?, parse(notation, reencoded)?]);
    let items = encodings.iter().map(|(stored, reencoded)| parse_both((stored, reencoded)));
    let (items, new) = (items.collect::<Result<Vec<_>, ValueFault>>()?, parse(notation, &new)?);
    let prober = Prober::new(codec, &items, &new);

    let siblings = items.iter().map(|[stored, reencoded]| Part { prober: &prober, stored, reencoded: Some(reencoded) });
    let (sources, replaced): (Vec<_>, Vec<_>) = siblings.partition(|sibling| can_be_copied(sibling.stored, notation));
    replaced.into_iter().try_for_each(|sibling| hidden::ensure_none(sibling, Problem::OTHER_NOTATION))?;
    verify::patch_and_verify(&prober, &Slot { new: &new, sources })
}

/// Fails if the program's own `encoded` value would have hidden data as a sibling, apart from the `dropped` fields.
pub(super) fn refuse_unread_fields(
    codec: Codec,
    notation: Notation,
    encoded: Blob,
    dropped: &[&str],
) -> Result<(), ValueFault> {
    let encoded = without_fields(codec, notation, encoded, dropped);
    // If the type cannot decode the value, the caller gets that error when it makes its copy.
    let Some(reencoded) = (codec.recode)(&encoded).filter(|reencoded| *reencoded != encoded) else { return Ok(()) };
    let items @ [[stored, reencoded]] = &[[parse(notation, &encoded)?, parse(notation, &reencoded)?]];
    let value = Part { prober: &Prober::new(codec, items, reencoded), stored, reencoded: Some(reencoded) };
    hidden::find(value, Scope::All).map_or(Ok(()), |unread| Err(not_copied(unread)))
}

/// Returns `stored` without the fields of the outermost struct that have these names. A field stays if the type cannot be
/// read without it, as when a flattened struct declares a field of the same name.
fn without_fields(codec: Codec, notation: Notation, stored: Blob, names: &[&str]) -> Blob {
    let without_field = |stored: &Blob, name: &str| {
        let map = parse(notation, stored).ok()?;
        let field = map.entries().find(|entry| entry.key.text().as_deref() == Some(name))?;
        Some(map.with_children(map.children_without(field.key)).into()).filter(codec.is_readable)
    };
    names.iter().fold(stored, |stored, name| without_field(&stored, name).unwrap_or(stored))
}

/// Tries the other notations too, because a format of the program's own can read another one than it writes.
fn parse(notation: Notation, bytes: &[u8]) -> Result<Item<'_>, ValueFault> {
    [&notation].into_iter().chain(Notation::ALL).find_map(|&it| Item::parse(it, bytes)).ok_or_else(not_comparable)
}

/// Reports whether the bytes of a stored value are valid inside a value in `notation`. JSON in Latin-1 is not.
fn can_be_copied(stored: &Item<'_>, notation: Notation) -> bool {
    stored.notation() == notation && (notation != Notation::Json || str::from_utf8(stored.bytes).is_ok())
}

//! [`write_over`] for JSON, CBOR and `MessagePack`: parses the stored siblings, so that the new value can be patched.
//!
//! Each sibling is also *reencoded*: decoded as the program's type, and encoded again. The data that is missing after that
//! is the *hidden data*, which the write has to keep.

use super::{Blob, Codec, Entry, Item, Notation, Part, Prober, Problem, RoundTrip, Slot, ValueFault};
use super::{hidden, not_comparable, verify};

/// Returns `new` with the hidden data of `siblings`, apart from the fields of the outermost struct that are `dropped`.
pub(super) fn write_over(
    codec: &Codec<'_>,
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
    let items = encodings
        .iter()
        .map(|(stored, reencoded)| parse_stored(notation, stored).zip(Item::parse(notation, reencoded)));
    let items: Vec<_> = items.collect::<Option<_>>().ok_or_else(not_comparable)?;
    let new = Item::parse(notation, &new).ok_or_else(not_comparable)?;
    let prober = Prober::new(items.iter().map(|(input, output)| RoundTrip { input, output }), &new, codec.recode);

    let mut sources = Vec::new();
    for (stored, reencoded) in &items {
        let sibling = Part { prober: &prober, stored, reencoded: Some(reencoded) };
        if can_be_copied(stored, notation) {
            sources.push(sibling);
        } else {
            hidden::ensure_none(sibling, Problem::OTHER_NOTATION)?;
        }
    }
    verify::patch_and_verify(&prober, &Slot { new: &new, sources })
}

/// Returns `stored` without the fields of the outermost struct that have these names.
pub(super) fn without_fields(codec: &Codec<'_>, notation: Notation, stored: Blob, names: &[&str]) -> Blob {
    names.iter().fold(stored, |stored, name| without_field(codec, notation, &stored, name).unwrap_or(stored))
}

/// Returns `stored` without a field; `None` if it has no such field, or if the type cannot be read without it, as when a
/// flattened struct declares a field of the same name.
fn without_field(codec: &Codec<'_>, notation: Notation, stored: &Blob, name: &str) -> Option<Blob> {
    let item = parse_stored(notation, stored)?;
    let (named, others): (Vec<_>, Vec<_>) = item.entries().partition(|it| it.key.text().as_deref() == Some(name));
    let others: Vec<_> = others.into_iter().flat_map(Entry::bytes).collect();
    (!named.is_empty()).then(|| item.with_children(&others).into()).filter(codec.is_readable)
}

/// Tries the other notations too, because a format of the program's own can read another one than it writes.
fn parse_stored(notation: Notation, stored: &[u8]) -> Option<Item<'_>> {
    [&notation].into_iter().chain(Notation::ALL).find_map(|&notation| Item::parse(notation, stored))
}

/// Reports whether the bytes of a stored value are valid inside a value in `notation`. JSON in Latin-1 is not.
fn can_be_copied(stored: &Item<'_>, notation: Notation) -> bool {
    stored.notation() == notation && (notation != Notation::Json || str::from_utf8(stored.bytes).is_ok())
}

//! [`RoundTrip`]: a stored value, and what the program's type writes after reading it.

use super::{Blob, Codec, Item, Notation, ValueFault, refusal};

/// `T` is a [`Blob`] before the two forms are parsed, and an [`Item`] afterwards.
pub(super) struct RoundTrip<T> {
    /// Without the fields that the write drops on purpose.
    pub(super) stored: T,
    pub(super) reencoded: T,
}

impl RoundTrip<Blob> {
    /// Removes the fields of the outermost struct that have the `dropped` names, and then makes the round trip. Returns
    /// `None` if the type cannot read or write the value.
    pub(super) fn new(codec: Codec, notation: Notation, mut stored: Blob, dropped: &[&str]) -> Option<Self> {
        for name in dropped {
            // A field stays if the value is unreadable without it, as when a flattened struct declares the same name.
            stored = without_field(notation, &stored, name).filter(|it| codec.is_readable(it)).unwrap_or(stored);
        }
        Some(Self { reencoded: (codec.recode)(&stored)?, stored })
    }

    /// Reports whether the type writes the stored bytes exactly, and so loses nothing.
    pub(super) fn is_exact(&self) -> bool {
        self.stored == self.reencoded
    }

    pub(super) fn parse(&self, notation: Notation) -> Result<RoundTrip<Item<'_>>, ValueFault> {
        Ok(RoundTrip { stored: parse(notation, &self.stored)?, reencoded: parse(notation, &self.reencoded)? })
    }
}

/// Tries `notation` first, and then the others, because a format of the program's own can read another one than it
/// writes.
pub(super) fn parse(notation: Notation, bytes: &[u8]) -> Result<Item<'_>, ValueFault> {
    let mut notations = [&notation].into_iter().chain(Notation::ALL);
    notations.find_map(|&notation| Item::parse(notation, bytes)).ok_or_else(refusal::not_comparable)
}

/// Returns `None` if the outermost struct has no such field.
fn without_field(notation: Notation, stored: &[u8], name: &str) -> Option<Blob> {
    let map = parse(notation, stored).ok()?;
    let field = map.entries().find(|entry| entry.key.text().as_deref() == Some(name))?;
    Some(map.with_children(map.children_without(field.key)).into())
}

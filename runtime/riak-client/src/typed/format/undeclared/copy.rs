//! [`refuse_unread_fields`]: refuses to copy a value by decoding its encoding, if the copy would lack a part of the value.
//!
//! Some writes have to change the program's value, but get only a reference, and its type need not be `Clone`. So they change
//! a decoded copy. That copy has the default in each field with `skip_deserializing`, and the write would store this default.

use super::{Blob, Codec, Item, Notation, Part, Prober, RoundTrip, Scope, ValueFault, hidden, refusal, siblings};

/// Fails if the type loses data when it decodes `encoded`, apart from the fields of the outermost struct that are `dropped`.
pub(super) fn refuse_unread_fields(
    codec: &Codec<'_>,
    notation: Notation,
    encoded: &Blob,
    dropped: &[&str],
) -> Result<(), ValueFault> {
    let encoded = siblings::without_fields(codec, notation, encoded.clone(), dropped);
    // If the type cannot decode the value, the caller gets that error when it makes the copy.
    let Some(reencoded) = (codec.recode)(&encoded).filter(|reencoded| *reencoded != encoded) else { return Ok(()) };
    let items = Item::parse(notation, &encoded).zip(Item::parse(notation, &reencoded));
    let (input, output) = &items.ok_or_else(refusal::not_comparable)?;
    let prober = Prober::new([RoundTrip { input, output }].into_iter(), output, codec.recode);
    let unread = hidden::find(Part { prober: &prober, stored: input, reencoded: Some(output) }, Scope::All);
    unread.map_or(Ok(()), |unread| Err(refusal::not_copied(unread)))
}

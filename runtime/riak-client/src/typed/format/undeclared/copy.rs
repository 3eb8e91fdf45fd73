//! [`check_copy`]: refuses to copy a value by decoding its encoding, if the copy would lack a part of the value.
//!
//! Some writes have to change the program's value, but get only a reference, and its type need not be `Clone`. So they
//! change a decoded copy. That copy has the default in each field with `skip_deserializing`, and the write would store
//! this default.

use super::{Blob, Codec, Format, Notation, RoundTrip, Scope, ValueFault, hidden, refusal};

/// Fails if decoding `encoded`, which is the result of [`Format::encode`], loses a field other than the `dropped` ones.
pub(in crate::typed) fn check_copy<F: Format<T>, T>(encoded: &Blob, dropped: &[&str]) -> Result<(), ValueFault> {
    // Only the formats for `serde` have attributes that skip a field.
    let Some(notation) = Notation::of_content_type(F::CONTENT_TYPE) else { return Ok(()) };
    let codec = Codec::of::<F, T>();
    // If the type cannot decode the value, the caller gets that error when it makes the copy.
    let Some(round_trip) = RoundTrip::new(codec, notation, encoded.clone(), dropped) else { return Ok(()) };
    if round_trip.is_exact() {
        return Ok(());
    }
    // The program's value takes the role of a stored one. What the copy lacks is then hidden data.
    hidden::ensure_none_in_value(codec, notation, round_trip, Scope::All, refusal::not_copied)
}

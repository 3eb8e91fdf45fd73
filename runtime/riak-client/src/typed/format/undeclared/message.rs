//! [`write()`] for protobuf: keeps the unknown fields of stored messages, or refuses the write.
//!
//! A message *keeps* the fields that its type does not declare if it has a member with `#[riak(unknown)]`, and
//! otherwise *discards* them. This crate's protobuf decoder reports both cases. If a format uses another decoder,
//! nothing is reported, and the new value is stored as it is.

use riak_runtime::wire::Ignore;

use super::message_merge::restore_unknown_fields;
use super::{Blob, Codec, ValueFault, refusal};

/// Returns the bytes to store in place of `siblings`: the stored message, or several if they were written concurrently.
pub(super) fn write(codec: Codec, siblings: &[Blob], new: Blob, content_type: &str) -> Result<Blob, ValueFault> {
    let has_discarded_fields = siblings.iter().any(|sibling| discards_fields(codec, sibling));
    match siblings {
        // The program has changed nothing, so the stored bytes can stay.
        [stored] if has_discarded_fields && (codec.recode)(stored).is_some_and(|it| it == new) => Ok(stored.clone()),
        _ if has_discarded_fields => Err(refusal::fields_discarded()),
        // After a merge, the new message can lack unknown fields. A value in another format cannot be split into
        // fields.
        [_, _, ..] if content_type.to_ascii_lowercase().contains("protobuf") => {
            restore_unknown_fields(codec, siblings, new)
        }
        _ => Ok(new),
    }
}

/// Reports whether the type reads a stored message, but discards some of its fields.
fn discards_fields(codec: Codec, stored: &Blob) -> bool {
    // `discards_in` reports whether any protobuf decoder discards a field while the closure runs.
    let mut is_readable = false;
    let has_discarded = Ignore::discards_in(|| is_readable = codec.is_readable(stored));
    has_discarded && is_readable
}

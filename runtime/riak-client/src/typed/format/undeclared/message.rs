//! [`write()`] for protobuf: refuses a write that would lose the unknown fields of a stored message.
//!
//! A message *keeps* the fields that its type does not declare if it has a member with `#[riak(unknown)]`, and otherwise
//! *discards* them. This project's decoder reports both, also if a format of the program's own calls it. The fields that
//! another decoder discards, such as that of prost, show as a difference between the stored and the reencoded message.
//!
//! For the stored message `{1: 36, 2: "x"}`, and a type that declares only the field 1:
//!
//! | the type | the program | result |
//! |--|--|--|
//! | keeps unknown fields | sets the field 1 to 37 | `{1: 37, 2: "x"}` |
//! | discards them | changes nothing | the stored bytes |
//! | discards them | sets the field 1 to 37 | is refused |

use riak_runtime::wire::{Ignore, UnknownFields, varint};
use riak_runtime::{Blob, Decode};

use super::{Codec, RoundTrip, Rules, ValueFault, refusal};
use crate::typed::format::item::{Hashes, Pairs, hash};

/// Limits the recursion in bytes that only look like nested messages.
const MAX_DEPTH: usize = 100;

/// Returns the bytes to store in place of `siblings`. A value in another format than protobuf is replaced.
pub(super) fn write(codec: Codec, siblings: &[&RoundTrip], new: Blob, rules: Rules) -> Result<Blob, ValueFault> {
    let is_protobuf = codec.content_type.to_ascii_lowercase().contains("protobuf");
    let whole_hash = |message: &[u8]| Field::join(&split(message), &Hashes::default(), MAX_DEPTH).hash;
    for sibling in siblings.iter().filter(|sibling| !sibling.is_exact()) {
        let is_other_message = || sibling.reencoded.as_deref().map(whole_hash) != Some(whole_hash(&sibling.stored));
        let has_other_decoder = is_protobuf && !codec.reports_discarded_fields;
        if Ignore::discards_in(|| _ = (codec.is_readable)(&sibling.stored)) || has_other_decoder && is_other_message() {
            // If the program has changed nothing, the stored bytes can stay.
            let is_unchanged = siblings.len() == 1 && sibling.reencoded.as_ref() == Some(&new);
            return if is_unchanged { Ok(sibling.stored.clone()) } else { Err(refusal::fields_discarded()) };
        }
    }
    for sibling in siblings.iter().filter_map(|it| it.reencoded.as_ref()).filter(|_| is_protobuf && rules.is_merge) {
        let kept = UnknownFields::kept_in(|| _ = (codec.is_readable)(sibling)).iter().map(hash).collect();
        check_merge(sibling, &new, &kept)?;
    }
    Ok(new)
}

/// Fails unless the `merged` message has each field of a sibling that is or contains one of the `kept` unknown fields. A nested
/// message has to be unchanged, because another one may have the same unknown field.
fn check_merge(sibling: &[u8], merged: &[u8], kept: &Hashes) -> Result<(), ValueFault> {
    let fields_of = |message| split(message).iter().map(|it| Field::parse(it, kept, MAX_DEPTH)).collect::<Vec<_>>();
    let [stored, merged] = [sibling, merged].map(|message| fields_of(if kept.is_empty() { &[] } else { message }));
    let mut pairs = Pairs::new(merged.len(), stored.len());
    pairs.pair_equal(|index| merged[index].hash, |index| stored[index].hash);
    let lost = pairs.unpaired_targets().find_map(|index| stored[index].unknown_number);
    lost.map_or(Ok(()), |number| Err(refusal::field_lost_in_merge(number)))
}

#[derive(Default)]
struct Field {
    /// Ignores the order of nested fields, because a `HashMap` writes its entries in another order each time.
    hash: u64,
    /// The number of the first unknown field that this field is or contains.
    unknown_number: Option<u64>,
}

impl Field {
    /// `kept` has the hashes of the unknown fields.
    fn parse(field: &[u8], kept: &Hashes, levels_left: usize) -> Self {
        // A tag has the number of its field, and in its three lowest bits the wire type.
        let (tag, tag_len) = varint::decode(field).unwrap_or_default();
        let (after_tag, own_number) = (&field[tag_len..], kept.contains(&hash(field)).then_some(tag >> 3));
        let payload = match tag & 7 {
            // A length comes first.
            2 => varint::decode(after_tag).map(|(_, length_len)| &after_tag[length_len..]),
            // A group ends with another tag.
            3 => after_tag.len().checked_sub(tag_len).map(|len| &after_tag[..len]),
            _ => None,
        };
        let nested = payload.filter(|_| levels_left > 0).map(split).filter(|it| Some(&*it.concat()) == payload);
        let nested = nested.map(|fields| Self::join(&fields, kept, levels_left - 1));
        let Self { hash: content, unknown_number } = nested.unwrap_or(Self { hash: hash(field), unknown_number: None });
        Self { hash: hash((tag, content)), unknown_number: own_number.or(unknown_number) }
    }

    fn join(fields: &[Vec<u8>], kept: &Hashes, levels_left: usize) -> Self {
        fields.iter().map(|field| Self::parse(field, kept, levels_left)).fold(Self::default(), |all, field| Self {
            hash: all.hash.wrapping_add(field.hash),
            unknown_number: all.unknown_number.or(field.unknown_number),
        })
    }
}

/// Splits a message into its encoded fields. `UnknownFields` declares no field, so it keeps each as a whole.
fn split(message: &[u8]) -> Vec<Vec<u8>> {
    UnknownFields::kept_in(|| _ = UnknownFields::decode(message))
}

//! [`write()`] for protobuf: refuses a write that would lose the unknown fields of a stored message.
//!
//! A field is *unknown* if the Rust type does not declare it. A type *keeps* its unknown fields if it has a member with
//! `#[riak(unknown)]`, and otherwise *discards* them. How discarded fields are found depends on the decoder:
//!
//! - This project's decoder reports them, even if a format of the program's own calls that decoder.
//! - Another decoder, such as that of prost, reports nothing. So the stored message is compared with the *reencoded*
//!   message, which is the stored message after decoding and encoding it again.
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

/// Returns the bytes to store in place of `siblings`, which are the stored values. Nothing is patched: the result is `new`,
/// or the stored bytes, or an error.
///
/// This is called for each format other than JSON, CBOR and `MessagePack`. If the format is not protobuf either, and does
/// not call this project's decoder, neither check applies, and the result is `new`.
pub(super) fn write(codec: Codec, siblings: &[&RoundTrip], new: Blob, rules: Rules) -> Result<Blob, ValueFault> {
    let is_protobuf = codec.content_type.to_ascii_lowercase().contains("protobuf");
    let whole_hash = |message: &[u8]| Field::join(&split(message), &Hashes::default(), MAX_DEPTH).hash;
    // Check 1: does the type discard fields of a sibling? It cannot if it reencodes the sibling to exactly the stored bytes.
    for sibling in siblings.iter().filter(|sibling| !sibling.is_exact()) {
        let is_other_message = || sibling.reencoded.as_deref().map(whole_hash) != Some(whole_hash(&sibling.stored));
        let has_other_decoder = is_protobuf && !codec.reports_discarded_fields;
        // `is_readable` is called only to run the decoder, so that `discards_in` can observe it.
        if Ignore::discards_in(|| _ = (codec.is_readable)(&sibling.stored)) || has_other_decoder && is_other_message() {
            // If the program has changed nothing, the stored bytes can stay.
            let is_unchanged = siblings.len() == 1 && sibling.reencoded.as_ref() == Some(&new);
            return if is_unchanged { Ok(sibling.stored.clone()) } else { Err(refusal::fields_discarded()) };
        }
    }
    // Check 2: if `new` comes from a merge, has the merge dropped an unknown field that the type keeps?
    for sibling in siblings.iter().filter_map(|it| it.reencoded.as_ref()).filter(|_| is_protobuf && rules.is_merge) {
        let kept = UnknownFields::kept_in(|| _ = (codec.is_readable)(sibling)).iter().map(hash).collect();
        check_merge(sibling, &new, &kept)?;
    }
    Ok(new)
}

/// Fails if the `merged` message lacks an unknown field of `sibling`. `kept` has the hashes of these fields, at any depth.
///
/// Only outermost fields are paired. So a nested message with an unknown field has to be in `merged` unchanged. Finding the
/// unknown field alone would prove nothing, because another nested message may have an equal field.
fn check_merge(sibling: &[u8], merged: &[u8], kept: &Hashes) -> Result<(), ValueFault> {
    let fields_of = |message| split(message).iter().map(|it| Field::parse(it, kept, MAX_DEPTH)).collect::<Vec<_>>();
    // Without unknown fields, nothing can be lost, so neither message is parsed.
    let [stored, merged] = [sibling, merged].map(|message| fields_of(if kept.is_empty() { &[] } else { message }));
    let mut pairs = Pairs::new(merged.len(), stored.len());
    pairs.pair_equal(|index| merged[index].hash, |index| stored[index].hash);
    // The targets are the stored fields. Those without an equal field in `merged` are unpaired.
    let lost = pairs.unpaired_targets().find_map(|index| stored[index].unknown_number);
    lost.map_or(Ok(()), |number| Err(refusal::field_lost_in_merge(number)))
}

/// A summary of one encoded field, or of all fields of a message.
#[derive(Default)]
struct Field {
    /// Ignores the order of nested fields, because a `HashMap` writes its entries in another order each time.
    hash: u64,
    /// The number of the first unknown field that this field is or contains.
    unknown_number: Option<u64>,
}

impl Field {
    /// Summarizes one encoded field, which starts with its tag. `kept` has the hashes of the unknown fields.
    fn parse(field: &[u8], kept: &Hashes, levels_left: usize) -> Self {
        // A tag has the number of its field, and in its three lowest bits the wire type.
        let (tag, tag_len) = varint::decode(field).unwrap_or_default();
        let (after_tag, own_number) = (&field[tag_len..], kept.contains(&hash(field)).then_some(tag >> 3));
        let payload = match tag & 7 {
            // Length-delimited: the payload follows its length.
            2 => varint::decode(after_tag).map(|(_, length_len)| &after_tag[length_len..]),
            // A group: the payload is followed by an end tag, which is as long as the start tag.
            3 => after_tag.len().checked_sub(tag_len).map(|len| &after_tag[..len]),
            _ => None,
        };
        // Without a schema, a nested message looks like a string or bytes. A payload counts as a message if it splits into
        // fields that make up the whole payload.
        let nested = payload.filter(|_| levels_left > 0).map(split).filter(|it| Some(&*it.concat()) == payload);
        let nested = nested.map(|fields| Self::join(&fields, kept, levels_left - 1));
        let Self { hash: content, unknown_number } = nested.unwrap_or(Self { hash: hash(field), unknown_number: None });
        Self { hash: hash((tag, content)), unknown_number: own_number.or(unknown_number) }
    }

    /// Summarizes the `fields` of one message. Their hashes are added, so that their order does not count.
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

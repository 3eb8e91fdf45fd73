//! Corrects puts that Riak would misinterpret.
//!
//! A put that needs no correction is not encoded for the check, because puts are frequent and corrections are rare.

use riak_runtime::client::{NotSent, Outgoing};
use riak_runtime::{Blob, Message, Owned};

use super::key_fault;
use crate::riak_kv::RpbPutReq;

/// Returns the body of a put if the check has corrected or encoded it; `None` if the message is sent as it is.
///
/// - Metadata without a value gets an empty value. Riak would return the text `undefined`.
/// - A condition that is false is removed. `OpenRiak` 3.4 crashes on it.
/// - `deleted` is removed if it is false. Releases with Riak's first object format only check whether the field is
///   present.
/// - The text in `sync_on_write` becomes a number. Riak would skip the field.
///
/// # Errors
///
/// [`NotSent::Refused`] if the key is longer than Riak stores, if `sync_on_write` has an unknown text, and if the put
/// has a condition and no key: the node would look for an object without a key, which stops a partition.
pub(super) fn check(request: &Outgoing<'_>) -> Result<Option<Blob>, NotSent> {
    if request.message().is_some_and(is_correct) {
        return Ok(None);
    }
    let body = request.body().map_err(NotSent::Frame)?;
    let mut put = match RpbPutReq::decode_blob(&body) {
        Ok(put) if !is_correct(&put) => put,
        // Sent unchanged. If the body is malformed, Riak reports the error.
        _ => return Ok(Some(body)),
    };
    if let Some(reason) = key_fault(put.key.as_deref()) {
        return Err(NotSent::Refused { reason });
    }
    put.if_not_modified = put.if_not_modified.filter(|is_set| *is_set);
    put.if_none_match = put.if_none_match.filter(|is_set| *is_set);
    if put.key.is_none() && (put.if_not_modified.is_some() || put.if_none_match.is_some()) {
        let reason = "Riak cannot check the condition of a put without a key: name a key, or leave out the \
                      condition, since a key that Riak makes is new";
        return Err(NotSent::Refused { reason });
    }
    put.content.deleted = put.content.deleted.filter(|is_set| *is_set);
    for pair in &mut put.content.usermeta {
        pair.value.get_or_insert_default();
    }
    if let Some(text) = put.sync_on_write.take() {
        // A number that the put already has is an unknown field. It stays last, so that it takes precedence.
        let other_fields = std::mem::take(&mut put.unknown_fields);
        put.unknown_fields.push(&sync_on_write_field(&text)?);
        put.unknown_fields.push(other_fields.as_bytes());
    }
    Ok(Some(put.encode_to_vec().into()))
}

/// Encodes `sync_on_write` as the enum that `OpenRiak` 3.4.1 declares. The built-in schema keeps `bytes` for
/// compatibility.
fn sync_on_write_field(text: &[u8]) -> Result<[u8; 3], NotSent> {
    let number = match &text.to_ascii_lowercase()[..] {
        b"backend" => 0,
        b"one" => 1,
        b"all" => 2,
        _ => return Err(NotSent::Refused { reason: "sync_on_write has to be `backend`, `one` or `all`" }),
    };
    // The first two bytes are the tag of a varint in field 18.
    Ok([0x90, 0x01, number])
}

/// Reports whether a put needs no correction.
fn is_correct(put: &RpbPutReq) -> bool {
    let is_condition_correct = |condition: Option<bool>| condition.is_none_or(|is_set| is_set && put.key.is_some());
    key_fault(put.key.as_deref()).is_none()
        && is_condition_correct(put.if_not_modified)
        && is_condition_correct(put.if_none_match)
        && put.sync_on_write.is_none()
        && put.content.deleted != Some(false)
        && put.content.usermeta.iter().all(|pair| pair.value.is_some())
}

#[cfg(test)]
mod tests {
    use riak_runtime::Decode;

    use super::*;
    use crate::riak::RpbPair;
    use crate::riak_kv::{RpbContent, RpbPutReqRef};

    fn put() -> RpbPutReq {
        RpbPutReq { key: Some("k".into()), ..RpbPutReq::new("b", RpbContent::new("v")) }
    }

    /// Returns the corrected message that is sent in place of `put`; `None` if `put` itself is sent.
    fn corrected(put: &RpbPutReq) -> Option<RpbPutReq> {
        let body = check(&Outgoing::unary(put)).unwrap_or_else(|error| panic!("{error}"));
        body.map(|body| RpbPutReq::decode_blob(&body).unwrap())
    }

    #[test]
    fn correct_puts_are_sent_unchanged() {
        let full = RpbContent {
            usermeta: vec![RpbPair { value: Some("".into()), ..RpbPair::new("m") }],
            indexes: vec![RpbPair { value: Some("1".into()), ..RpbPair::new("n_int") }],
            content_type: Some("text/plain".into()),
            ..RpbContent::new(vec![0; 40_000])
        };
        let vclock: Blob = vec![1; 20_000].into();
        for put in [
            put(),
            RpbPutReq { key: None, ..put() },
            RpbPutReq { if_none_match: Some(true), ..put() },
            RpbPutReq { if_not_modified: Some(true), vclock: Some(vclock), content: full, ..put() },
        ] {
            assert_eq!(corrected(&put), None, "{put:?}");
        }
    }

    #[test]
    fn a_put_that_was_encoded_for_the_check_is_not_encoded_again() {
        let body = put().encode_to_vec();
        let borrowed = RpbPutReqRef::decode(&body).unwrap();
        assert_eq!(check(&Outgoing::unary(&borrowed)).unwrap().unwrap(), body);
    }

    #[test]
    fn a_condition_without_a_key_is_refused() {
        for put in [
            RpbPutReq { key: None, if_none_match: Some(true), ..put() },
            RpbPutReq { key: None, if_not_modified: Some(true), vclock: Some("c".into()), ..put() },
        ] {
            let error = check(&Outgoing::unary(&put)).unwrap_err();
            assert!(matches!(error, NotSent::Refused { .. }), "{error}");
        }
    }

    #[test]
    fn conditions_that_are_false_are_removed() {
        let none = RpbPutReq { if_none_match: Some(false), if_not_modified: Some(false), ..put() };
        assert_eq!(corrected(&none), Some(put()));
        let one = RpbPutReq { if_none_match: Some(true), ..none };
        assert_eq!(corrected(&one), Some(RpbPutReq { if_none_match: Some(true), ..put() }));
    }

    #[test]
    fn deleted_is_removed_if_it_is_false() {
        let put_with = |deleted| RpbPutReq { content: RpbContent { deleted, ..RpbContent::new("v") }, ..put() };
        assert_eq!(corrected(&put_with(Some(false))), Some(put()));
        assert_eq!(corrected(&put_with(Some(true))), None);
    }

    #[test]
    fn metadata_without_a_value_gets_an_empty_value() {
        let pair = |value: Option<&'static str>| RpbPair { value: value.map(Blob::from), ..RpbPair::new("m") };
        let put_with = |usermeta| RpbPutReq { content: RpbContent { usermeta, ..RpbContent::new("v") }, ..put() };
        let incomplete = put_with(vec![pair(Some("1")), pair(None)]);
        assert_eq!(corrected(&incomplete), Some(put_with(vec![pair(Some("1")), pair(Some(""))])));
    }

    /// Returns a put with `sync_on_write` as a node expects it.
    fn put_with_sync_number(number: u8) -> RpbPutReq {
        RpbPutReq::decode(&[&put().encode_to_vec()[..], &[0x90, 0x01, number]].concat()).unwrap()
    }

    #[test]
    fn sync_on_write_is_sent_as_a_number() {
        for (text, number) in [("backend", 0), ("one", 1), ("all", 2), ("ALL", 2), ("One", 1)] {
            let (owned, expected) = (put().with_sync_on_write(text), put_with_sync_number(number).encode_to_vec());
            let body = owned.encode_to_vec();
            for request in [Outgoing::unary(&owned), Outgoing::unary(&RpbPutReqRef::decode(&body).unwrap())] {
                assert_eq!(check(&request).unwrap().unwrap(), expected, "{text}");
            }
        }
    }

    #[test]
    fn another_text_in_sync_on_write_is_refused() {
        for text in ["", "2", "all ", "true"] {
            let error = check(&Outgoing::unary(&put().with_sync_on_write(text))).unwrap_err();
            assert!(error.to_string().contains("`backend`, `one` or `all`"), "{error}");
        }
    }

    #[test]
    fn a_number_in_sync_on_write_is_kept() {
        let put = put_with_sync_number(2);
        assert_eq!(corrected(&put), None);
        assert_eq!(corrected(&put.clone().with_if_none_match(false)).as_ref(), Some(&put));
        assert!(corrected(&put.with_sync_on_write("one")).unwrap().encode_to_vec().ends_with(&[0x90, 0x01, 2]));
    }
}

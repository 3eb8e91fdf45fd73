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
///
/// # Errors
///
/// [`NotSent::Refused`] if the key is longer than Riak stores, and if the put has a condition and no key: the
/// node would look for an object without a key, which stops a partition.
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
    Ok(Some(put.encode_to_vec().into()))
}

/// Reports whether a put needs no correction.
fn is_correct(put: &RpbPutReq) -> bool {
    let is_condition_correct = |condition: Option<bool>| condition.is_none_or(|is_set| is_set && put.key.is_some());
    key_fault(put.key.as_deref()).is_none()
        && is_condition_correct(put.if_not_modified)
        && is_condition_correct(put.if_none_match)
        && put.content.deleted != Some(false)
        && put.content.usermeta.iter().all(|pair| pair.value.is_some())
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use riak_runtime::Decode;

    use super::*;
    use crate::riak::RpbPair;
    use crate::riak_kv::rpb_put_req::SyncOnWrite;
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
            assert_matches!(error, NotSent::Refused { .. });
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

    #[test]
    fn sync_on_write_is_a_number_without_any_correction() {
        for (value, number) in [(SyncOnWrite::Backend, 0), (SyncOnWrite::One, 1), (SyncOnWrite::All, 2)] {
            let put = put().with_sync_on_write(value);
            assert!(put.encode_to_vec().ends_with(&[0x90, 0x01, number]), "{value:?}");
            assert_eq!(corrected(&put), None);
        }
    }
}

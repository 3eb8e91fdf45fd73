//! Corrects puts that Riak would misinterpret.
//!
//! Puts are frequent, and corrections are rare. So a put is first tested in a single pass over its *outline*, an encoding in
//! which long values are empty. That takes the same time for a value of any size.

use super::check_key;
use crate::client::riak::fields::{FALSE, Fields, Raw};
use crate::client::riak::schema::{content, object, pair, put};
use crate::client::{NotSent, Outgoing};

/// The conditions of a put. `OpenRiak` 3.4 crashes if one is false.
const CONDITIONS: [u32; 2] = [put::IF_NOT_MODIFIED, put::IF_NONE_MATCH];

/// Returns `true` only if the outline shows that [`corrected`] would neither refuse nor change the put.
pub(super) fn is_certainly_correct(request: &Outgoing<'_>) -> bool {
    let Some(outline) = request.outline() else { return false };
    let (mut has_key, mut has_condition) = (false, false);
    for field in Fields(&outline).iter() {
        match field {
            // An empty value may stand for a long one.
            (object::KEY | put::CONTENT, Raw::Delimited([])) => return false,
            (object::KEY, _) => has_key = true,
            (put::CONTENT, Raw::Delimited(content)) if !is_content_correct(Fields(content)) => return false,
            (put::IF_NOT_MODIFIED | put::IF_NONE_MATCH, value) if value == FALSE => return false,
            (put::IF_NOT_MODIFIED | put::IF_NONE_MATCH, _) => has_condition = true,
            _ => {}
        }
    }
    has_key || !has_condition
}

fn is_content_correct(content: Fields<'_>) -> bool {
    for field in content.iter() {
        match field {
            (content::DELETED, Raw::Varint(0)) => return false,
            (content::USERMETA, Raw::Delimited(pair)) if !Fields(pair).has(pair::VALUE) => return false,
            _ => {}
        }
    }
    true
}

/// Returns the put without conditions that are false, and with the [corrected content](corrected_content); `None` if it
/// needs no change.
///
/// # Errors
///
/// [`NotSent::Refused`] if the key is longer than Riak stores, and if the put has a condition and no key: the
/// node would look for an object without a key, which stops a partition.
pub(super) fn corrected(put: Fields<'_>) -> Result<Option<Vec<u8>>, NotSent> {
    check_key(put)?;
    if CONDITIONS.into_iter().any(|condition| put.is_true(condition)) && !put.has(object::KEY) {
        return Err(refusal!(
            "Riak cannot check the condition of a put without a key: name a key, or leave out the condition, since a \
             key that Riak makes is new"
        ));
    }
    let mut removed: Vec<_> = CONDITIONS.into_iter().filter(|condition| put.varint(*condition) == Some(0)).collect();
    let mut contents = Vec::new();
    if !put.messages(put::CONTENT).all(is_content_correct) {
        removed.push(put::CONTENT);
        contents.extend(put.messages(put::CONTENT).map(corrected_content));
    }
    let added = contents.iter().map(|content| (put::CONTENT, Raw::Delimited(content)));
    Ok((!removed.is_empty()).then(|| put.edited(&removed, added)))
}

/// Returns the content with two corrections:
///
/// - Metadata without a value gets an empty value. Riak would return the text `undefined`.
/// - `deleted` is removed if it is false. Releases with Riak's first object format only check whether the field is
///   present.
fn corrected_content(content: Fields<'_>) -> Vec<u8> {
    let with_value = |pair: Fields<'_>| pair.with(pair::VALUE, Raw::Delimited(pair.bytes(pair::VALUE).unwrap_or(b"")));
    let pairs: Vec<_> = content.messages(content::USERMETA).map(with_value).collect();
    let removed: &[u32] =
        if content.is_true(content::DELETED) { &[content::USERMETA] } else { &[content::USERMETA, content::DELETED] };
    content.edited(removed, pairs.iter().map(|pair| (content::USERMETA, Raw::Delimited(pair))))
}

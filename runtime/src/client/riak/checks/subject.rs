//! Adds the name of the object, index or bucket that a request is about to its error, because Riak's errors lack it.

use crate::client::riak::fields::Fields;
use crate::client::riak::schema::{code, data_type, delete, get, index, list_keys, object, put};
use crate::client::{CallError, Outgoing};

#[cold]
pub(crate) fn with_subject(error: CallError, request: &Outgoing<'_>) -> CallError {
    // Other errors have no room for it, and some of them occur many times a second.
    let subject = matches!(error, CallError::Server(_) | CallError::Tried(_)).then(|| subject(request)).flatten();
    if let Some(subject) = subject { error.about(subject) } else { error }
}

/// Returns what a request is about, such as `accounts/users/ada`.
fn subject(request: &Outgoing<'_>) -> Option<Vec<u8>> {
    let (type_field, bucket_field, name_field) = match request.operation().request {
        code::KV_GET => (Some(get::TYPE), object::BUCKET, Some(object::KEY)),
        code::KV_PUT => (Some(put::TYPE), object::BUCKET, Some(object::KEY)),
        code::KV_DELETE => (Some(delete::TYPE), object::BUCKET, Some(object::KEY)),
        code::DT_FETCH | code::DT_UPDATE => (Some(data_type::TYPE), object::BUCKET, Some(object::KEY)),
        code::KV_GET_COUNTER | code::KV_UPDATE_COUNTER => (None, object::BUCKET, Some(object::KEY)),
        code::KV_INDEX => (Some(index::TYPE), index::BUCKET, Some(index::INDEX)),
        code::KV_LIST_KEYS => (Some(list_keys::TYPE), object::BUCKET, None),
        _ => return None,
    };
    // The outline saves copying a large value, but lacks a long key.
    let outline =
        request.outline().filter(|outline| name_field.is_none_or(|name| Fields(outline).bytes(name) != Some(b"")));
    // The request's `WriteGate` is removed, because it would assume that these bytes are sent without its permission.
    let body = outline.map(Into::into).or_else(|| request.with_gate(None).body().ok())?;
    let read = |field| Fields(&body).bytes(field);
    let (bucket_type, bucket) = (type_field.and_then(read).unwrap_or(b"default"), read(bucket_field)?);
    let names: Vec<&[u8]> = [bucket_type, bucket].into_iter().chain(name_field.and_then(read)).collect();
    Some(names.join(&b'/'))
}

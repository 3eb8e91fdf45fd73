//! Adds the name of the object, index or bucket that a request is about to its error, because Riak's errors lack it.

use crate::client::riak::fields::Fields;
use crate::client::riak::schema::{code, data_type, delete, get, index, list_keys, object, put};
use crate::client::{CallError, Outgoing};

#[cold]
pub(crate) fn with_subject(error: CallError, request: &Outgoing<'_>) -> CallError {
    match subject(request) {
        Some(subject) => error.about(subject),
        None => error,
    }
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
    // Without the gate, which would take this for a copy that bypasses it.
    let body = request.with_gate(None).body().ok()?;
    let read = |field| Fields(&body).bytes(field);
    let (bucket_type, bucket) = (type_field.and_then(read).unwrap_or(b"default"), read(bucket_field)?);
    let names: Vec<&[u8]> = [bucket_type, bucket].into_iter().chain(name_field.and_then(read)).collect();
    Some(names.join(&b'/'))
}

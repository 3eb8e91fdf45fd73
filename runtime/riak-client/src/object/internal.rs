//! Recognises data types in Riak's internal format, which plain reads return.
//!
//! Invariant: a value in this format is never written as an object, because Riak would interpret it as the data type.

use riak_runtime::client::NotSent;

use crate::riak_kv::RpbContent;

/// The content types that Riak gives to stored data types.
const DATA_TYPE_CONTENT_TYPES: [&[u8]; 5] = [
    b"application/riak_counter",
    b"application/riak_set",
    b"application/riak_map",
    b"application/riak_gset",
    b"application/riak_hll",
];

/// Reports whether Riak gives this content type to a stored data type.
#[must_use]
pub fn is_data_type(content_type: &[u8]) -> bool {
    DATA_TYPE_CONTENT_TYPES.contains(&content_type)
}

/// Fails if any of the contents, which are to be written or changed, is a data type.
pub(super) fn check_contents(contents: &[RpbContent]) -> Result<(), NotSent> {
    let is_internal = |content: &RpbContent| content.content_type.as_ref().is_some_and(|name| is_data_type(name));
    if contents.iter().any(is_internal) {
        let reason = "this object is a data type in the form that Riak stores it in, and writing that would \
                      damage it: read and update it with convergent()";
        return Err(NotSent::Refused { reason });
    }
    Ok(())
}

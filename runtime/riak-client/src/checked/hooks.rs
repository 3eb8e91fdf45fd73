//! Sets the flags without which Riak ignores the commit hooks in a change of properties.

use riak_runtime::client::{NotSent, Outgoing};
use riak_runtime::{Blob, Coded, Message, Owned};

use crate::riak::{RpbBucketProps, RpbSetBucketReq, RpbSetBucketTypeReq};

/// Returns the body of a request that sets the properties of a bucket or bucket type, with the flags for its hooks.
pub(super) fn with_flags(request: &Outgoing<'_>) -> Result<Blob, NotSent> {
    let body = request.body().map_err(NotSent::Frame)?;
    let corrected = if request.operation().request == RpbSetBucketReq::CODE {
        set_flags(&body, |message: &mut RpbSetBucketReq| &mut message.props)
    } else {
        set_flags(&body, |message: &mut RpbSetBucketTypeReq| &mut message.props)
    };
    // A malformed body is sent unchanged, so that Riak reports the error.
    Ok(corrected.unwrap_or(body))
}

/// Returns the corrected body; `None` if it has no hooks, or is malformed.
fn set_flags<M: Owned + Message>(body: &Blob, props_of: fn(&mut M) -> &mut RpbBucketProps) -> Option<Blob> {
    let mut message = M::decode_blob(body).ok()?;
    let props = props_of(&mut message);
    if props.precommit.is_empty() && props.postcommit.is_empty() {
        return None;
    }
    // A flag without hooks would remove the present hooks, so each flag is set only for its own list.
    if !props.precommit.is_empty() {
        props.has_precommit = Some(true);
    }
    if !props.postcommit.is_empty() {
        props.has_postcommit = Some(true);
    }
    Some(message.encode_to_vec().into())
}

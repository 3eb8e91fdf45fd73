//! Encodes two requests of multi-cluster replication as the node's release expects them.
//!
//! Invariant: each call has its own connection, because a node that expects the other format closes the connection.

use riak_runtime::client::{Answered, Call, CallError, NotSent, Outgoing};
use riak_runtime::{Blob, Coded, Owned};

use crate::ServerErrorKind;
use crate::release::Release;
use crate::riak::RpbGetServerInfoResp;
use crate::riak_repl::{RpbReplGetClusterIdReq, RpbReplGetReq};
use crate::riak_services::RpbGetServerInfoReq;

/// Reports whether Riak 3 has changed the format of a request.
pub(super) fn has_two_formats(request: &Outgoing<'_>) -> bool {
    matches!(request.operation().request, RpbReplGetReq::CODE | RpbReplGetClusterIdReq::CODE)
}

/// Asks for the node's release, and sends a request in the format of this release.
pub(super) async fn unary(call: &impl Call, request: &Outgoing<'_>) -> Result<Answered, CallError> {
    unary_for(read_release(call, request).await?, call, request).await
}

/// Sends a request in the format of this release.
pub(crate) async fn unary_for(
    release: Option<Release>,
    call: &impl Call,
    request: &Outgoing<'_>,
) -> Result<Answered, CallError> {
    let plain = request.body().map_err(NotSent::Frame)?;
    // Riak 3 expects the message code again, as the first byte of the body.
    let with_code: Blob = [&[request.operation().request], plain.as_slice()].concat().into();
    let (expected, other) = match release {
        Some(release) if release.crashes_on_replication() => {
            let reason = "Riak 3.0.0 to 3.0.6 crash on this request: upgrade the node";
            return Err(NotSent::Refused { reason }.into());
        }
        Some(release) if release < Release([3, 0, 0]) => (plain, with_code),
        Some(_) | None => (with_code, plain),
    };
    match call_exclusively(call, request, &expected).await {
        // During an upgrade, the request can reach a node with another release than the node that was asked.
        Err(error) if error.is(ServerErrorKind::Crashed) => call_exclusively(call, request, &other).await,
        response => response,
    }
}

/// Asks a node for its release, before the deadline of `request`.
async fn read_release(call: &impl Call, request: &Outgoing<'_>) -> Result<Option<Release>, CallError> {
    let info_request = RpbGetServerInfoReq::default();
    let outgoing = Outgoing::unary(&info_request);
    let outgoing = request.deadline().map_or(outgoing, |deadline| outgoing.with_deadline(deadline));
    let response = call.unary(&outgoing).await?;
    let info = RpbGetServerInfoResp::decode_blob(response.body()).map_err(CallError::Decode)?;
    Ok(Release::of(&info))
}

/// Sends an encoded request on its own connection, as a stream with one response.
pub(crate) async fn call_exclusively(
    call: &impl Call,
    request: &Outgoing<'_>,
    body: &Blob,
) -> Result<Answered, CallError> {
    let encoded = Outgoing::raw_stream(request.operation(), body).brief();
    let encoded = request.deadline().map_or(encoded, |deadline| encoded.with_deadline(deadline));
    let mut responses = call.stream(&encoded).await?;
    match responses.next().await {
        Some(response) => response.map(Answered::from),
        None => unreachable!("`Call::stream` returns after the first response"),
    }
}

//! Encodes two requests of multi-cluster replication as the node's release expects them.
//!
//! Invariant: each call has its own connection, because a node that expects the other format closes the connection.

use crate::Blob;
use crate::client::riak::fields::Fields;
use crate::client::riak::release::Release;
use crate::client::riak::requests::SERVER_INFO;
use crate::client::{Call, CallError, FrameStream, NotSent, Outgoing, ServerErrorKind};

/// Asks for the node's release, and sends a request in the format of this release.
pub(super) async fn send(call: &impl Call, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
    // Boxed, to keep the future of other calls small.
    Box::pin(async { send_for(read_release(call, request).await?, call, request).await }).await
}

/// Sends a request in the format of this release.
pub(crate) async fn send_for(
    release: Option<Release>,
    call: &impl Call,
    request: &Outgoing<'_>,
) -> Result<FrameStream, CallError> {
    let plain = request.body().map_err(NotSent::Frame)?;
    // Riak 3 expects the message code again, as the first byte of the body.
    let with_code: Blob = [&[request.operation().request], plain.as_slice()].concat().into();
    let (expected, other) = match release {
        Some(release) if release.crashes_on_replication() => {
            return Err(refusal!("Riak 3.0.0 to 3.0.6 crash on this request: upgrade the node").into());
        }
        Some(release) if release < Release([3, 0, 0]) => (plain, with_code),
        Some(_) | None => (with_code, plain),
    };
    match send_exclusively(call, request, &expected).await {
        // During an upgrade, the request can reach a node with another release than the node that was asked.
        Err(error) if error.is(ServerErrorKind::Crashed) => send_exclusively(call, request, &other).await,
        response => response,
    }
}

/// Asks a node for its release, before the deadline of `request`.
async fn read_release(call: &impl Call, request: &Outgoing<'_>) -> Result<Option<Release>, CallError> {
    let response = call.unary(&Outgoing::own(SERVER_INFO, &Blob::new(), None).until(request.deadline())).await?;
    Ok(Release::of(Fields(response.body())))
}

/// Sends `body` in place of the request on a connection of its own, as a stream with one response.
async fn send_exclusively(call: &impl Call, request: &Outgoing<'_>, body: &Blob) -> Result<FrameStream, CallError> {
    call.stream(&Outgoing::raw_stream(request.operation(), body).brief().checked().until(request.deadline())).await
}

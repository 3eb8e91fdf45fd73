//! [`RequestFilter`]: responds to frames that never reach the generated traits, as a real node does.
//!
//! Invariant: every other frame passes through unchanged.

use std::sync::Arc;

use riak_client::MessageCode;
use riak_client::riak::RpbAuthReq;
use riak_client::riak_dt::{DtFetchReq, DtUpdateReq};
use riak_client::riak_kv::{
    RpbContent, RpbCounterGetReq, RpbCounterGetResp, RpbDelReq, RpbGetReq, RpbGetResp, RpbIndexReq, RpbPutReq,
};
use riak_client::riak_repl::RpbReplGetClusterIdReq;
use riak_client::riak_services::RpbDelResp;
use riak_runtime::operation::{Direction, ErrorFrame, Operation};
use riak_runtime::server::{ErrorReply, Failure, Outbox, Service};
use riak_runtime::{Coded, DecodeErrorKind, Frame, Message, Owned};

use crate::block_list::Api;
use crate::refusal::Refusal;

/// Empty fields of data type requests, as they are encoded on the wire.
const EMPTY_BUCKET_AND_KEY: [u8; 4] = [0x0a, 0, 0x12, 0];
const EMPTY_OPERATION: [u8; 2] = [0x2a, 0];

/// The type of an index query: a range.
const RANGE_QUERY_TYPE: [u8; 2] = [0x18, 1];

/// The content of a put, with an empty value.
const EMPTY_CONTENT: [u8; 4] = [0x22, 2, 0x0a, 0];

/// A filter for frames in front of the node's services.
#[derive(Debug)]
pub(super) struct RequestFilter<S> {
    pub(super) services: S,
    pub(super) block_list: Arc<[Api]>,
    /// Whether the node reports a release of Riak 2.
    pub(super) is_riak_2: bool,
}

impl<S> RequestFilter<S> {
    /// Returns the error for a request that the block list refuses.
    fn blocked(&self, code: u8) -> Option<ErrorReply> {
        self.block_list.iter().find_map(|api| api.refusal(code))
    }
}

impl<S: Service> Service for RequestFilter<S> {
    fn serves(&self, code: u8) -> bool {
        // Without this check, the dispatcher would decode the body of a request that the node does not serve, and would
        // report errors in the body instead of the unknown code.
        let operation = MessageCode::try_from(code).ok().and_then(MessageCode::operation);
        // Current releases serve this request of the enterprise edition.
        let is_served = code == RpbReplGetClusterIdReq::CODE || operation.is_some_and(is_served);
        (self.services.serves(code) && is_served)
            || response_sent_as_request(code).is_some()
            || self.blocked(code).is_some()
    }

    fn error_frame(&self, code: Option<u8>) -> Option<ErrorFrame> {
        self.services.error_frame(code)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        if let Some(error) = self.blocked(request.code) {
            return Err(error.into());
        }
        if let Some(response) = response_sent_as_request(request.code) {
            let name = response.name().to_ascii_lowercase();
            return Err(Refusal::no_clause("riak_api_pb_service", "process", &name).into());
        }
        // A real node does not check required fields here: without a bucket or a key, the object is not found.
        if request.code == RpbGetReq::CODE && lacks_required_field::<RpbGetReq>(&request) {
            return outbox.answer(&RpbGetResp::default());
        }
        if request.code == RpbDelReq::CODE && lacks_required_field::<RpbDelReq>(&request) {
            return outbox.answer(&RpbDelResp::default());
        }
        if request.code == RpbCounterGetReq::CODE && lacks_required_field::<RpbCounterGetReq>(&request) {
            return outbox.answer(&RpbCounterGetResp::default());
        }
        // Riak accepts a fetch without a bucket and a key, and an update without an operation, so these fields are
        // added. Without any other required field, the process crashes.
        let request = match request.code {
            DtFetchReq::CODE => complete_fields::<DtFetchReq>(request, &EMPTY_BUCKET_AND_KEY)?,
            DtUpdateReq::CODE => complete_fields::<DtUpdateReq>(request, &EMPTY_OPERATION)?,
            RpbPutReq::CODE => {
                let Err(failure) = self.services.call(request.clone(), outbox).await else { return Ok(()) };
                with_value(&request).ok_or(failure)?
            }
            RpbIndexReq::CODE if lacks_required_field::<RpbIndexReq>(&request) => {
                prepend_fields(&RANGE_QUERY_TYPE, &request)
            }
            // Since Riak 3.0.7, the message code comes first in the body, too.
            RpbReplGetClusterIdReq::CODE if !self.is_riak_2 => {
                let body = request.body.strip_prefix(&[request.code]);
                let body = body.ok_or_else(|| ErrorReply::new("Unknown message code: 129"))?;
                Frame { code: request.code, body: body.into() }
            }
            _ => request,
        };
        self.services.call(request, outbox).await
    }
}

/// Reports whether a node without security serves a request. The schema also has the requests of Riak TS, of Riak
/// Search and of the enterprise edition.
pub(crate) fn is_served(operation: &Operation) -> bool {
    matches!(operation.served_by, Some("api" | "core" | "kv")) && operation.request != RpbAuthReq::CODE
}

/// Returns the message code of a request if Riak has registered it as the code of a response. Riak passes such a
/// message to the service, which crashes, because it cannot process the message. Riak refuses the codes of other
/// responses as unknown.
fn response_sent_as_request(code: u8) -> Option<MessageCode> {
    let response = MessageCode::try_from(code).ok().filter(|code| code.direction() == Direction::Response)?;
    let mut operations = MessageCode::ALL.iter().filter_map(|request| request.operation());
    operations.any(|operation| operation.response == code && is_served(operation)).then_some(response)
}

/// Reports whether a request lacks a required field and is otherwise well-formed. An empty body does not count, because
/// Riak decodes it as the name of the message.
fn lacks_required_field<M: Owned>(request: &Frame) -> bool {
    let missing = |kind: &DecodeErrorKind| matches!(kind, DecodeErrorKind::MissingField { .. });
    !request.body.is_empty() && request.decode::<M>().is_err_and(|error| missing(error.kind()))
}

/// Adds an empty value to a put whose content has no value, because the generated code refuses such a put, and Riak
/// stores an empty value.
pub(crate) fn with_value(request: &Frame) -> Option<Frame> {
    let missing = DecodeErrorKind::MissingField { message: RpbContent::NAME, field: "value" };
    let lacks_value =
        request.code == RpbPutReq::CODE && request.decode::<RpbPutReq>().is_err_and(|error| *error.kind() == missing);
    lacks_value.then(|| prepend_fields(&EMPTY_CONTENT, request))
}

/// Returns a request with `fields` in front of its own fields. For a field that occurs twice, the request's own value
/// wins, because it comes later; nested messages are merged.
fn prepend_fields(fields: &[u8], request: &Frame) -> Frame {
    Frame { code: request.code, body: [fields, &*request.body].concat().into() }
}

/// Adds `fields` to the request if it lacks a required field.
///
/// # Errors
///
/// [`Refusal::Crash`] if the request still lacks a required field.
fn complete_fields<M: Owned>(request: Frame, fields: &[u8]) -> Result<Frame, Refusal> {
    if !lacks_required_field::<M>(&request) {
        return Ok(request);
    }
    let completed = prepend_fields(fields, &request);
    if lacks_required_field::<M>(&completed) {
        return Err(Refusal::no_clause("riak_kv_pb_crdt", "process", "undefined"));
    }
    Ok(completed)
}

#[cfg(test)]
mod tests {
    use super::response_sent_as_request;

    #[test]
    fn only_codes_of_registered_services_count_as_responses() {
        for code in [2, 10, 18, 26, 34, 81, 222] {
            assert!(response_sent_as_request(code).is_some(), "{code}");
        }
        for code in [0, 1, 9, 28, 42, 55, 91, 199, 201, 254, 255] {
            assert!(response_sent_as_request(code).is_none(), "{code}");
        }
    }
}

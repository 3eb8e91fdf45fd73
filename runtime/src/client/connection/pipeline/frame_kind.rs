//! [`FrameKind`]: decides what a received frame means for the call that it responds to.
//!
//! A call gets one response, or a *stream* of responses, the last of which has its *end flag* set. The call's operation
//! names the message codes that may arrive: that of the regular response, that of errors, and those of *alternatives*,
//! which are further types of responses. For example, in a stream of keys, whose end flag is the field `done`:
//!
//! | frame | kind |
//! |--|--|
//! | keys | `Response { is_last: false }` |
//! | keys, with `done` | `Response { is_last: true }` |
//! | the error "overload" | `Error` |
//! | the response to a get | `Invalid` |

use crate::Frame;
use crate::client::{CallError, ConnectionError, Outgoing, ServerError};
use crate::operation::{Operation, StreamEnd};

pub(super) enum FrameKind {
    /// A response for the caller.
    Response { is_last: bool },
    /// An error response, which ends the call. The error is [`CallError::Decode`] if the response is malformed.
    Error(CallError),
    /// A frame after which it is unknown where the call's responses end. Later frames could be matched with the wrong
    /// calls, so the connection fails as well.
    Invalid { call_error: CallError, connection_error: ConnectionError },
}

impl FrameKind {
    /// Classifies a frame that responds to a request of `operation`.
    ///
    /// `request` is `None` if the call was cancelled or has timed out. Such a call has a single response, because
    /// cancelling a stream closes its connection.
    #[inline(always)]
    pub(super) fn of(frame: &Frame, operation: &'static Operation, request: Option<&Outgoing<'_>>) -> Self {
        let (code, expected) = (frame.code, operation.response);
        // `None` unless the call is a stream.
        let end_flag = request.and_then(Outgoing::stream_end);
        if code == expected {
            return Self::response(frame, end_flag);
        }
        if let Some(format) = operation.error.filter(|format| format.code == code) {
            let error = ServerError::read(operation, format, operation.error_flags, frame);
            return Self::Error(error.map_or_else(CallError::Decode, CallError::Server));
        }
        let call_error = match operation.alternative(code) {
            Some(_) if end_flag.is_none() => return Self::Response { is_last: true },
            // In a stream, an alternative needs an end flag of its own, which may be another field.
            Some(alternative) if alternative.end.is_some() => return Self::response(frame, alternative.end),
            Some(_) => CallError::Alternative(frame.clone()),
            None => CallError::UnexpectedCode { code, expected },
        };
        let connection_error = ConnectionError::UnexpectedCode { code, expected, operation: operation.name };
        Self::Invalid { call_error, connection_error }
    }

    #[inline(always)]
    fn response(frame: &Frame, end_flag: Option<StreamEnd>) -> Self {
        let Some(end_flag) = end_flag else { return Self::Response { is_last: true } };
        match end_flag.is_last(&frame.body) {
            Ok(is_last) => Self::Response { is_last },
            Err(error) => Self::Invalid {
                call_error: CallError::Decode(error.clone()),
                connection_error: ConnectionError::StreamEnd(error),
            },
        }
    }
}

//! [`AnyRequest`]: the message of an [`Outgoing`](super::Outgoing), without its type.

use std::any::Any;
use std::time::Duration;

use crate::client::timing::TimeoutField;
use crate::frame::{encode_body, encode_outline};
use crate::{Blob, FrameError, Request, WriteBuffer};

/// A request of any type: the object-safe subset of [`Request`] used here.
pub(super) trait AnyRequest: Sync {
    fn as_any(&self) -> Option<&dyn Any>;
    /// Reports whether the encoded request asks for a stream; `None` if that depends on whether its reader knows the default
    /// of an absent field, which a proxy may not.
    fn asks_for_stream(&self) -> Option<bool>;
    fn timeout_field(&self) -> TimeoutField;
    fn has_context(&self) -> bool;
    fn bucket_type(&self) -> Option<&[u8]>;
    fn push(&self, code: u8, fields: &[u8], out: &mut WriteBuffer) -> Result<(), FrameError>;
    fn len(&self) -> usize;
    fn bytes(&self) -> Result<Blob, FrameError>;
    fn outline(&self) -> Result<Vec<u8>, FrameError>;
}

impl<R: Request> AnyRequest for R {
    fn as_any(&self) -> Option<&dyn Any> {
        self.as_owned().map(|request| request as &dyn Any)
    }

    fn asks_for_stream(&self) -> Option<bool> {
        R::asks_for_stream(self).or((!R::OPERATION.streams_by_default).then_some(false))
    }

    fn timeout_field(&self) -> TimeoutField {
        match R::server_timeout(self) {
            None => TimeoutField::Unset,
            Some(Duration::ZERO) => TimeoutField::ServerDefault,
            Some(timeout) => TimeoutField::Set(timeout),
        }
    }

    fn has_context(&self) -> bool {
        R::has_context(self)
    }

    fn bucket_type(&self) -> Option<&[u8]> {
        R::bucket_type(self)
    }

    fn push(&self, code: u8, fields: &[u8], out: &mut WriteBuffer) -> Result<(), FrameError> {
        out.push_with(code, self, fields)
    }

    fn len(&self) -> usize {
        self.encoded_len()
    }

    fn bytes(&self) -> Result<Blob, FrameError> {
        encode_body(self).map(Blob::from)
    }

    fn outline(&self) -> Result<Vec<u8>, FrameError> {
        encode_outline(self)
    }
}

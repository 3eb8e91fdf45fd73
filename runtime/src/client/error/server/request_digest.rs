//! [`RequestDigest`]: identifies the encoded request that an error responds to, so that a server can tell whether it has
//! forwarded its own request.
//!
//! An error has a digest in place of the request, because the request may be large or contain a password.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::num::NonZeroU64;

use crate::client::error::{CallError, NotSent};

/// A hash of a request's message code and body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RequestDigest(NonZeroU64);

impl RequestDigest {
    pub(crate) fn new(code: u8, body: &[u8]) -> Self {
        Self(NonZeroU64::MIN | BuildHasherDefault::<DefaultHasher>::new().hash_one((code, body)))
    }

    /// Records this request in the [error response](CallError::server_error) of a call, if it has one.
    pub(crate) fn record_in(self, error: &mut CallError) {
        let response = match error {
            CallError::Server(response) => response,
            CallError::NotSent(NotSent::Interrupted(response)) => response,
            CallError::Tried(tried) => return self.record_in(tried.last_error_mut()),
            _ => return,
        };
        response.details.get_or_insert_default().request = Some(self);
    }
}

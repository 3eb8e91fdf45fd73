//! [`WriteRecord`]: the outcome of a write, for operations that share the write with its sender.
//!
//! The connections update the record, so it is complete even if the sender is cancelled or no longer polled. A write can have
//! several *attempts*, because it can be retried.

#![cfg_attr(not(feature = "derive"), expect(dead_code, reason = "only typed maps share writes"))]

use std::sync::Mutex;

use riak_runtime::Frame;
use riak_runtime::client::CallError;

use super::lock;

#[derive(Default)]
pub(crate) struct WriteRecord(Mutex<Attempts>);

#[derive(Default)]
struct Attempts {
    begun: usize,
    /// How many attempts have failed, and were certainly not applied.
    not_applied: usize,
    /// The last error after which the write may have been applied.
    error: Option<CallError>,
    response: Option<Frame>,
}

pub(crate) enum WriteOutcome {
    Acknowledged(Frame),
    /// The write may have been applied. There is no error if its sender was cancelled first.
    Unknown(Option<CallError>),
    NotApplied,
}

impl WriteRecord {
    /// Counts an attempt, which may be applied unless its result says otherwise.
    pub(super) fn begin_attempt(&self) {
        lock(&self.0).begun += 1;
    }

    pub(super) fn end_attempt(&self, result: Result<&Frame, &CallError>) {
        let mut attempts = lock(&self.0);
        match result {
            Ok(response) => attempts.response = Some(response.clone()),
            Err(error) if error.may_have_been_applied() => attempts.error = Some(error.clone()),
            Err(_) => attempts.not_applied += 1,
        }
    }

    /// Returns the outcome, which is final once the turn of the write has passed on.
    pub(crate) fn outcome(&self) -> WriteOutcome {
        let attempts = lock(&self.0);
        match &attempts.response {
            Some(response) => WriteOutcome::Acknowledged(response.clone()),
            None if attempts.begun > attempts.not_applied => WriteOutcome::Unknown(attempts.error.clone()),
            None => WriteOutcome::NotApplied,
        }
    }
}

//! [`Sharing`]: when a unary call may share a connection with other unary calls.
//!
//! A server handles the calls of a connection one after the other, so a call waits for all calls before it. The pool
//! measures how fast earlier responses have come, but that predicts the next response only if the requests are alike.

use crate::client::outgoing::Outgoing;

/// When a unary call is sent behind other calls, and other calls behind it. Calls of other lanes never share.
///
/// The greater value is the stricter one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Sharing {
    /// Whenever the measured response times show that sharing is faster, even while other connections are idle. This
    /// suits Riak, whose unary requests are alike and never wait for each other.
    IfFaster,
    /// Only if no other connection is idle or can be opened. Another service may have both quick and slow methods, or a
    /// method that waits for another call: a `take` that waits for a job would block the `put` that brings the job.
    LastResort,
}

impl Sharing {
    /// Only the operations of Riak have [`served_by`](crate::Operation::served_by). A request that is passed as an
    /// encoded body, as by a proxy, has the same operation as the message.
    #[inline(always)]
    pub(super) fn of(request: &Outgoing<'_>) -> Self {
        if request.operation().served_by.is_some() { Self::IfFaster } else { Self::LastResort }
    }
}

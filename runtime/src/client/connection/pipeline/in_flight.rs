//! [`InFlight`]: the requests that wait for their responses, in the order in which the server responds.
//!
//! The requests of a connection are numbered from 0. A request whose call was cancelled or has timed out is
//! *abandoned*. It keeps its place, because the server still responds to it. For example, after five requests of 10
//! bytes each, two responses, and the cancellation of request 3:
//!
//! | number | `ticket` | `frame_end` | |
//! |--|--|--|--|
//! | 2 | `Some` | 30 | the *front*: the next frame responds to it |
//! | 3 | `None` | 40 | abandoned |
//! | 4 | `Some` | 50 | the *back* |
//!
//! Here, `completed` is 2, `abandoned` is 1, and `front_start` is 20.

use std::collections::VecDeque;

use super::{Outgoing, Ticket};
use crate::operation::Operation;

/// A request in flight.
#[derive(Clone, Copy, Debug)]
pub(super) struct SentRequest {
    /// Identifies the call that waits for the response; `None` if the request is abandoned.
    pub(super) ticket: Option<Ticket>,
    pub(super) operation: &'static Operation,
    /// Whether no other request may be in flight with this one.
    pub(super) is_exclusive: bool,
    /// Where the request ends in all the bytes that the connection sends.
    pub(super) frame_end: u64,
}

#[derive(Debug, Default)]
pub(crate) struct InFlight {
    requests: VecDeque<SentRequest>,
    /// How many of `requests` are abandoned.
    pub(super) abandoned: usize,
    /// How many requests have been removed, which is also the number of the front.
    pub(crate) completed: u64,
    /// Where the front begins in all the bytes that the connection sends.
    pub(super) front_start: u64,
}

impl InFlight {
    /// Adds a request at the back, and returns its number.
    pub(super) fn push(&mut self, ticket: Ticket, request: &Outgoing<'_>, frame_end: u64) -> u64 {
        let number = self.total();
        let (operation, is_exclusive) = (request.operation(), request.is_exclusive());
        self.requests.push_back(SentRequest { ticket: Some(ticket), operation, is_exclusive, frame_end });
        number
    }

    /// Abandons a request and returns it. The request has to be in flight, and not abandoned yet.
    pub(super) fn abandon(&mut self, number: u64) -> SentRequest {
        #[expect(clippy::cast_possible_truncation, reason = "the difference is less than the length of `requests`")]
        let request = &mut self.requests[(number - self.completed) as usize];
        request.ticket = None;
        self.abandoned += 1;
        *request
    }

    pub(super) fn pop_front(&mut self) -> Option<SentRequest> {
        let request = self.requests.pop_front()?;
        self.abandoned -= usize::from(request.ticket.is_none());
        self.completed += 1;
        self.front_start = request.frame_end;
        Some(request)
    }

    pub(super) fn front(&self) -> Option<SentRequest> {
        self.requests.front().copied()
    }

    /// Reports whether a further request may be sent now, if at most `max_len` may be in flight.
    pub(super) fn has_room(&self, is_exclusive: bool, max_len: usize) -> bool {
        self.requests.back().is_none_or(|back| !is_exclusive && !back.is_exclusive && self.len() < max_len)
    }

    pub(crate) fn len(&self) -> usize {
        self.requests.len()
    }

    /// Returns the number of requests that are or have been in flight.
    pub(crate) fn total(&self) -> u64 {
        self.completed + self.requests.len() as u64
    }
}

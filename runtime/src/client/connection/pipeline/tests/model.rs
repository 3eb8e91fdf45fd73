//! A minimal model of the pipeline: the outcomes that each caller has yet to observe.

use std::collections::VecDeque;

use super::{Kind, MAX_ABANDONED_RESPONSES, MAX_IN_FLIGHT, Outcome};

/// A call, and the outcomes that its caller has yet to observe.
#[derive(Clone, Debug)]
pub(super) struct ModelCall {
    pub(super) kind: Kind,
    /// `None` when the caller has observed the end or has dropped the call.
    pub(super) unobserved: Option<Vec<Outcome>>,
}

/// A request in flight.
#[derive(Clone, Copy, Debug)]
pub(super) struct ModelRequest {
    /// The index of the call.
    pub(super) call: usize,
    /// Whether the caller waits for the response.
    pub(super) is_awaited: bool,
    pub(super) is_written: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Model {
    pub(super) calls: Vec<ModelCall>,
    pub(super) waiting: VecDeque<usize>,
    pub(super) in_flight: VecDeque<ModelRequest>,
    /// Whether a stream has had its first response.
    pub(super) has_begun: bool,
    pub(super) refuses: bool,
    pub(super) closed: bool,
}

impl Model {
    /// Adds an outcome that the caller of `call` has to observe.
    pub(super) fn expect_outcome(&mut self, call: usize, seen: Outcome) {
        self.calls[call].unobserved.as_mut().expect("its caller waits").push(seen);
    }

    /// Sends waiting calls as far as allowed.
    pub(super) fn start(&mut self) {
        while let Some(&call) = self.waiting.front() {
            let exclusive = self.calls[call].kind.is_exclusive();
            let may_send = match self.in_flight.back() {
                None => true,
                Some(last) => {
                    !exclusive && !self.calls[last.call].kind.is_exclusive() && self.in_flight.len() < MAX_IN_FLIGHT
                }
            };
            if !may_send {
                break;
            }
            self.waiting.pop_front();
            self.in_flight.push_back(ModelRequest { call, is_awaited: true, is_written: false });
        }
    }

    pub(super) fn stop_accepting(&mut self) {
        self.refuses = true;
        for call in std::mem::take(&mut self.waiting) {
            self.expect_outcome(call, Outcome::NotSent);
        }
    }

    pub(super) fn close(&mut self) {
        self.stop_accepting();
        self.closed = true;
        self.has_begun = false;
        for ModelRequest { call, is_awaited, is_written } in std::mem::take(&mut self.in_flight) {
            if is_awaited {
                self.expect_outcome(call, if is_written { Outcome::Lost } else { Outcome::NotSent });
            }
        }
    }

    /// Enforces the limit of abandoned responses, then sends waiting calls.
    pub(super) fn settle(&mut self) {
        let owed = self.in_flight.iter().filter(|request| !request.is_awaited).count();
        if owed > MAX_ABANDONED_RESPONSES {
            self.stop_accepting();
        }
        if self.refuses && owed == self.in_flight.len() {
            self.close();
        }
        self.start();
    }

    /// Applies the server's response to its oldest request.
    pub(super) fn respond(&mut self, seen: Outcome, last: bool) {
        let ModelRequest { call, is_awaited, .. } = self.in_flight[0];
        let breaks = self.has_begun && matches!(seen, Outcome::Server(_));
        self.has_begun = !last;
        if is_awaited {
            let unary = self.calls[call].kind != Kind::Stream;
            let is_frame = matches!(seen, Outcome::Frame(_));
            self.expect_outcome(call, seen);
            if last && is_frame && !unary {
                self.expect_outcome(call, Outcome::End);
            }
        }
        if last {
            self.in_flight.pop_front();
        }
        if breaks {
            self.close();
        }
    }

    pub(super) fn drop_call(&mut self, call: usize) {
        self.calls[call].unobserved = None;
        if let Some(index) = self.waiting.iter().position(|&waiting| waiting == call) {
            self.waiting.remove(index);
        } else if let Some(request) = self.in_flight.iter_mut().find(|request| request.call == call) {
            request.is_awaited = false;
            if self.calls[call].kind.is_exclusive() {
                self.close();
            }
        }
    }

    pub(super) fn expire(&mut self) {
        for call in self.waiting.clone() {
            self.expect_outcome(call, Outcome::Timeout(false));
        }
        self.waiting.clear();
        self.time_out_in_flight();
    }

    pub(super) fn time_out_in_flight(&mut self) {
        for ModelRequest { call, is_awaited, is_written } in self.in_flight.clone() {
            if is_awaited {
                // The request will still be written, unless its timeout closes the connection.
                self.expect_outcome(call, Outcome::Timeout(is_written || !self.calls[call].kind.is_exclusive()));
                let seen = self.calls[call].unobserved.take();
                self.drop_call(call);
                self.calls[call].unobserved = seen;
            }
        }
    }
}

//! [`Verdict`]: what the end of an attempt shows about its node.
//!
//! [`Verdict::of`] judges by the error alone. [`Verdict::given`] excuses the node if the [`Circumstances`] explain the
//! error.

use std::time::{Duration, Instant};

use super::breaker::Health;
use super::served::needs_storage;
use crate::client::error::{CallError, ConnectionError, NotSent, ServerError, ServerErrorKind};
use crate::operation::Operation;

/// Whether a node has processed a request. Load balancing needs the failure rate: a failing node responds quickly and
/// has nothing in flight, so it would otherwise get every call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RequestOutcome {
    /// The node has processed the request, even if it has refused it because the request itself was at fault.
    Processed,
    Failed,
    Unknown,
}

/// What the end of an attempt shows about its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Verdict {
    /// For the circuit breaker, which decides whether the node gets calls.
    pub(crate) health: Health,
    /// For the failure rate, which decides how many.
    pub(crate) outcome: RequestOutcome,
}

/// What is known about a failed attempt besides its error.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Circumstances {
    pub(crate) started_at: Instant,
    /// How long the attempt took.
    pub(crate) took: Duration,
    /// Whether the call had its connection to itself, as streams and long calls do.
    pub(crate) is_exclusive: bool,
    /// The average time in which the node responds.
    pub(crate) latency: Duration,
    /// How long the last connection to the node took to open.
    pub(crate) connect_time: Duration,
    /// Whether the node has responded to any other call during the attempt.
    pub(crate) responds_to_others: bool,
}

impl Verdict {
    /// The attempt shows nothing, and changes nothing.
    pub(crate) const UNKNOWN: Self = Self { health: Health::Unknown, outcome: RequestOutcome::Unknown };

    /// The node works, so that it may get calls again.
    pub(crate) const RESPONDED: Self = Self { health: Health::Good, outcome: RequestOutcome::Processed };

    /// The node will not respond to the next call either, and gets none until it is back.
    pub(crate) const DOWN: Self = Self { health: Health::Down, outcome: RequestOutcome::Unknown };

    /// The connection has failed, perhaps because of the node.
    const CONNECTION_FAILED: Self = Self { health: Health::Bad, outcome: RequestOutcome::Unknown };

    /// Returns the verdict on a node that has responded to this operation. A starting node responds to requests of its
    /// API, such as pings, before its storage has started, so these responses do not close the breaker.
    pub(crate) fn of_response(operation: &Operation) -> Self {
        if needs_storage(operation) { Self::RESPONDED } else { Self::UNKNOWN }
    }

    /// Returns the verdict on an error. A node that refuses a request as unknown counts as starting.
    pub(crate) fn of(error: &CallError) -> Self {
        match error {
            CallError::Server(error) => Self::of_server_error(error),
            CallError::Alternative(_) => Self::RESPONDED,
            CallError::Timeout { sent: true, .. } => Self { health: Health::Unclear, outcome: RequestOutcome::Failed },
            // The call's time has run out, which need not be enough to connect.
            CallError::NotSent(
                NotSent::Connecting { .. } | NotSent::Connection(ConnectionError::SetupTimeout { .. }),
            ) => Self { health: Health::Unclear, ..Self::UNKNOWN },
            CallError::UnexpectedCode { .. } => Self::CONNECTION_FAILED,
            CallError::Lost(error) if !error.is_caused_by_client() => Self::CONNECTION_FAILED,
            // A wrong user or password is the caller's fault.
            CallError::NotSent(NotSent::Connection(_)) if !error.is_transient() => Self::UNKNOWN,
            CallError::NotSent(NotSent::Connection(error)) if !error.is_caused_by_client() => Self::DOWN,
            _ => Self::UNKNOWN,
        }
    }

    fn of_server_error(error: &ServerError) -> Self {
        use ServerErrorKind as Kind;
        let (health, outcome) = match error.trusted_kind() {
            Kind::NotServed => (Health::Bad, RequestOutcome::Unknown),
            // The cause may be this node, or a replica on another node.
            Kind::Overload | Kind::Timeout => (Health::Unclear, RequestOutcome::Failed),
            // Only this request may crash the node.
            Kind::Crashed => (Health::Unknown, RequestOutcome::Failed),
            // The request itself was at fault.
            Kind::Other if error.is_certain_refusal() && !error.is_transient() => return Self::RESPONDED,
            // The node itself works, but replicas on other nodes may not.
            Kind::Other | Kind::QuorumUnmet | Kind::Unavailable => (Health::Good, RequestOutcome::Failed),
            // All other kinds are about the request or its object.
            _ => return Self::RESPONDED,
        };
        Self { health, outcome }
    }

    /// Returns the verdict on an error, given its circumstances.
    pub(crate) fn given(self, error: &CallError, circumstances: &Circumstances) -> Self {
        if circumstances.excuse(error) {
            Self::UNKNOWN
        } else if let CallError::Lost(_) = error
            && self.health == Health::Bad
            && !circumstances.is_exclusive
        {
            // All calls of the connection fail together.
            Self { health: Health::Lost { call_started_at: circumstances.started_at }, ..self }
        } else {
            self
        }
    }
}

impl Circumstances {
    /// Reports whether an error is not the node's fault.
    fn excuse(&self, error: &CallError) -> bool {
        match error {
            // The node is busy or at its connection limit, but not down.
            CallError::NotSent(NotSent::Connection(_)) | CallError::Timeout { .. }
                if self.is_exclusive && self.responds_to_others =>
            {
                true
            }
            // The caller has not waited for as long as the node usually takes. Otherwise, one caller with impossible
            // deadlines would open the breaker for all callers.
            CallError::Timeout { sent: true, .. } => !self.is_exclusive && self.took < self.latency,
            // A node that accepts no connections is noticed when connecting times out. The last step of the setup may be
            // a ping, which takes a round trip.
            CallError::NotSent(
                NotSent::Connecting { .. } | NotSent::Connection(ConnectionError::SetupTimeout { .. }),
            ) => self.took < self.connect_time + self.latency,
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(text: &'static str) -> CallError {
        CallError::Server(ServerError::new(text, 0))
    }

    #[test]
    fn node_failures_are_distinguished_from_caller_errors() {
        for text in ["timeout", "overload", "{insufficient_vnodes,0,need,2}", "{error,eio}"] {
            assert_eq!(Verdict::of(&server(text)).outcome, RequestOutcome::Failed, "{text}");
        }
        for text in ["modified", "notfound", "Permission denied: x", "{n_val_violation,3}"] {
            assert_eq!(Verdict::of(&server(text)).outcome, RequestOutcome::Processed, "{text}");
        }
        assert_eq!(Verdict::of(&server("Unknown message code: 9")).outcome, RequestOutcome::Unknown);
    }

    #[test]
    fn a_node_is_excused_for_impatient_callers_and_long_calls() {
        let second = Duration::from_secs(1);
        let usual = Circumstances {
            started_at: Instant::now(),
            took: second,
            is_exclusive: false,
            latency: second / 2,
            connect_time: second,
            responds_to_others: true,
        };
        let timeout = CallError::Timeout { after: second, sent: true };
        let connecting = CallError::from(NotSent::Connecting { after: second });
        let long = Circumstances { is_exclusive: true, ..usual };
        for (error, circumstances, is_excused) in [
            (&timeout, usual, false),
            (&timeout, Circumstances { latency: 2 * second, ..usual }, true),
            (&timeout, long, true),
            (&timeout, Circumstances { responds_to_others: false, ..long }, false),
            (&connecting, usual, true),
            (&connecting, Circumstances { took: 2 * second, ..usual }, false),
        ] {
            let verdict = Verdict::of(error).given(error, &circumstances);
            assert_eq!(verdict == Verdict::UNKNOWN, is_excused, "{error}, {circumstances:?}");
        }
    }
}

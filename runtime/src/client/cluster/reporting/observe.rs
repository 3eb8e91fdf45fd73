//! [`AttemptReport`]: reports an attempt at a call to tracing and metrics. The functions `node_is_…` report outages.
//!
//! Without the features `tracing` and `metrics`, an [`AttemptReport`] is empty. Invariant: only the bucket type and
//! sizes of a request are reported, but no body, key or password, and no text of a server's error that may quote them.
//!
//! The spans and metrics are public API: the module `client` documents them.
#![cfg_attr(
    not(all(feature = "tracing", feature = "metrics")),
    allow(unused_variables, unused_mut, clippy::unused_self, reason = "each feature uses something else")
)]

use crate::client::error::{CallError, ServerErrorKind};
use crate::client::node::Node;
use crate::client::outgoing::Outgoing;

/// The span and the metrics of an attempt. Both end when the report is dropped: after [`AttemptReport::ended`], or
/// because the caller dropped the call.
pub(crate) struct AttemptReport {
    #[cfg(feature = "tracing")]
    span: tracing::Span,
    #[cfg(feature = "metrics")]
    meter: meter::Meter,
}

impl AttemptReport {
    pub(crate) fn new(request: &Outgoing<'_>, node: &Node, attempt: usize) -> Self {
        Self {
            #[cfg(feature = "tracing")]
            span: span(request, node, attempt),
            #[cfg(feature = "metrics")]
            meter: meter::Meter::new(request, node),
        }
    }

    /// Reports the end of the attempt: the length of the response's body, or an error.
    pub(crate) fn ended(&mut self, result: Result<usize, &CallError>) {
        #[cfg(feature = "tracing")]
        {
            self.span.record("outcome", outcome(result));
            match result {
                Ok(bytes) => {
                    self.span.record("bytes_in", integer(bytes));
                }
                Err(error) => report_failure(&self.span, error),
            }
        }
        #[cfg(feature = "metrics")]
        self.meter.ended(result);
    }
}

#[cfg(feature = "tracing")]
fn span(request: &Outgoing<'_>, node: &Node, attempt: usize) -> tracing::Span {
    use tracing::field::Empty;

    let span = tracing::debug_span!(
        target: "riak",
        "call",
        operation = request.operation().name,
        %node,
        attempt = integer(attempt),
        bucket_type = Empty,
        bytes_out = Empty,
        bytes_in = Empty,
        outcome = Empty,
        // OpenTelemetry's semantic conventions. `tracing-opentelemetry` reads the fields `otel.…`.
        otel.kind = "client",
        otel.name = request.operation().name,
        otel.status_code = Empty,
        otel.status_description = Empty,
        db.system.name = "riak",
        db.operation.name = request.operation().name,
        server.address = node.host(),
        server.port = i64::from(node.port()),
        "error.type" = Empty,
    );
    if !span.is_disabled() {
        if let Some(bucket_type) = request.bucket_type() {
            span.record("bucket_type", tracing::field::display(String::from_utf8_lossy(bucket_type)));
        }
        span.record("bytes_out", integer(request.body_len()));
    }
    span
}

/// Converts a number for a span. `tracing-opentelemetry` exports unsigned numbers as strings.
#[cfg(feature = "tracing")]
fn integer(number: usize) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

/// Marks the span of an attempt as failed, and adds an event with the error.
#[cfg(feature = "tracing")]
fn report_failure(span: &tracing::Span, error: &CallError) {
    use tracing::field::{debug, display};

    let reason = RedactedError(error);
    span.record("otel.status_code", "ERROR");
    span.record("otel.status_description", display(&reason));
    match error.server_error() {
        Some(response) => span.record("error.type", debug(response.trusted_kind())),
        None => span.record("error.type", outcome(Err(error))),
    };
    tracing::debug!(target: "riak", parent: span, error = %reason, "an attempt at a call failed");
}

/// Reports that a node has been down for a while, and why the last call failed. Reported again if the reason has become
/// one that somebody has to remove, such as a wrong password.
pub(crate) fn node_is_down(node: &Node, error: &CallError) {
    #[cfg(feature = "tracing")]
    tracing::warn!(target: "riak", %node, error = %RedactedError(error), "a node is down");
}

/// Reports that a node is outside of the cluster.
pub(crate) fn node_is_outside(node: &Node) {
    #[cfg(feature = "tracing")]
    tracing::warn!(target: "riak", %node, "a node gets no calls, because it belongs to another cluster");
}

/// Reports that a node that was down has responded, or that a node has joined the cluster.
pub(crate) fn node_is_back(node: &Node) {
    #[cfg(feature = "tracing")]
    tracing::info!(target: "riak", %node, "a node is back");
}

/// Reports that a node was removed from the list while it was down.
pub(crate) fn node_is_removed(node: &Node) {
    #[cfg(feature = "tracing")]
    tracing::info!(target: "riak", %node, "a node that was down has left the list");
}

/// Prints an error without the server's text, which may quote the request. The text of `NotServed` is printed, because
/// it never quotes the request.
pub(super) struct RedactedError<'e>(pub(super) &'e CallError);

impl std::fmt::Display for RedactedError<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.0.server_error() {
            Some(response) if response.flags().shutting_down => f.write_str("the server is closing the connection"),
            Some(response) if response.trusted_kind() != ServerErrorKind::NotServed => {
                write!(f, "the server responded with an error: {:?}", response.trusted_kind())
            }
            _ => self.0.fmt(f),
        }
    }
}

/// Returns the name of an attempt's outcome.
#[cfg(any(feature = "tracing", feature = "metrics"))]
fn outcome(result: Result<usize, &CallError>) -> &'static str {
    match result {
        Ok(_) => "ok",
        Err(error) => match error.cause() {
            CallError::Server(_) => "server_error",
            CallError::Timeout { .. } => "timeout",
            CallError::Lost(_) => "lost",
            CallError::NotSent(_) => "not_sent",
            CallError::Decode(_)
            | CallError::TooLong { .. }
            | CallError::UnexpectedCode { .. }
            | CallError::Alternative(_)
            | CallError::Misconfigured { .. }
            | CallError::Tried(_)
            | CallError::Operation { .. } => "bad_answer",
        },
    }
}

#[cfg(feature = "metrics")]
mod meter {
    use metrics::{Label, counter, histogram};

    use super::{CallError, Node, Outgoing, outcome};
    use crate::client::clock::now;

    /// Updates the metrics of one attempt when it ends or is dropped.
    pub(super) struct Meter {
        /// The operation and the node.
        labels: Vec<Label>,
        /// Bytes of the request that were sent, or may have been.
        bytes_out: usize,
        started_at: std::time::Instant,
        outcome: &'static str,
    }

    impl Meter {
        pub(crate) fn new(request: &Outgoing<'_>, node: &Node) -> Self {
            let labels = vec![Label::new("operation", request.operation().name), Label::new("node", node.to_string())];
            Self { labels, bytes_out: request.body_len(), started_at: now(), outcome: "dropped" }
        }

        pub(crate) fn ended(&mut self, result: Result<usize, &CallError>) {
            match result {
                Ok(bytes) => counter!("riak_bytes_received_total", self.labels.clone()).increment(bytes as u64),
                Err(CallError::NotSent(_) | CallError::Timeout { sent: false, .. }) => self.bytes_out = 0,
                Err(_) => {}
            }
            self.outcome = outcome(result);
        }
    }

    impl Drop for Meter {
        fn drop(&mut self) {
            let mut labels = std::mem::take(&mut self.labels);
            let duration = now().saturating_duration_since(self.started_at);
            counter!("riak_bytes_sent_total", labels.clone()).increment(self.bytes_out as u64);
            histogram!("riak_attempt_seconds", labels.clone()).record(duration.as_secs_f64());
            labels.push(Label::new("outcome", self.outcome));
            counter!("riak_attempts_total", labels).increment(1);
        }
    }
}

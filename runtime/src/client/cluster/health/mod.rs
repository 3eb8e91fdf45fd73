//! Whether a node works.

mod availability; // locks a node's circuit breaker, and reports outages
mod breaker; // the circuit breaker
mod liveness; // detects frozen nodes
mod long_calls; // cancels streams and long calls that wait for a failed node
mod probe; // tests whether a node is back
mod served; // the kinds of requests that a node has served
mod verdict; // what the end of an attempt shows about its node

pub(super) use availability::{Availability, is_permanent};
pub(super) use breaker::Health;
pub use breaker::{BreakerConfig, BreakerState};
pub(super) use liveness::keep_watching;
pub(super) use long_calls::{FailedPing, LongCalls};
pub use probe::Probe;
pub(super) use served::{NotServed, ServedRequests};
pub(super) use verdict::{Circumstances, RequestOutcome, Verdict};

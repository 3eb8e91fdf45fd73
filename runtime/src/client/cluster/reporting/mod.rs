//! Reports what a cluster does to the program and its operators.

pub(super) mod observe; // tracing and metrics
mod stats; // `Cluster::stats`

pub use stats::{ClusterStats, NodeStats};

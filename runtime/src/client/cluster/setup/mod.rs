//! Sets up a cluster: its settings, its first connections and its background tasks.

mod cluster_config; // the settings
mod connect; // `Cluster::connect`
mod lazy; // `Cluster::lazy`
mod protocol; // `Cluster::for_riak`, and the ping and probe
mod upkeep; // starts the background tasks

pub use cluster_config::{ClusterConfig, RetryConfig};
pub(super) use protocol::{Protocol, prepare_for};
pub(super) use upkeep::{Upkeep, start_tasks, start_tasks_if_due};

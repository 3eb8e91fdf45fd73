//! Lets `Cluster::connect` wait until some node is known to belong to the cluster, so that the program's first call
//! does not spend its own time on that.

use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::time::timeout;

use super::super::inquiry::MAX_SILENCE;
use super::wait_until_open_or_all_asked;
use crate::client::cluster::ClusterInner;

/// Waits until the gate is open, which means that some node belongs to the cluster, or until each node has been
/// asked for its cluster in vain. Ends early if no node responds at all.
///
/// `connect_time` is how long the first connection took to open, which allows for a slow network.
pub(crate) async fn wait_until_open_or_all_silent(
    cluster: &Arc<ClusterInner>,
    deadline: Option<Instant>,
    connect_time: Duration,
) {
    // A slow node looks frozen until its first response. So the nodes get `MAX_SILENCE`, which is one second, or
    // half of the time that a call may take if that is longer.
    let half_of_timeout = cluster.config.timeout.unwrap_or_default() / 2;
    let time_for_first_response = MAX_SILENCE.max(half_of_timeout) + connect_time;

    let mut wait = pin!(wait_until_open_or_all_asked(cluster, deadline));
    let is_still_waiting = timeout(time_for_first_response, &mut wait).await.is_err();
    if is_still_waiting && cluster.members().iter().any(|member| member.has_ever_responded()) {
        wait.await;
    }
}

//! Lets [`Cluster::connect`] wait until some node is known to belong to the cluster, so that the program's first call
//! does not spend its own time on that.

use std::pin::pin;
use std::time::{Duration, Instant};

use tokio::time::timeout;

use crate::client::cluster::Cluster;
use crate::client::cluster::membership::inquiry::MAX_SILENCE;

impl Cluster {
    /// Waits until the gate is open, which means that some node belongs to the cluster, or until each node has been
    /// asked for its cluster in vain. Ends early if no node responds at all.
    ///
    /// `connect_time` is how long the first connection took to open, which allows for a slow network.
    pub(in crate::client::cluster) async fn wait_until_open_or_all_silent(
        &self,
        deadline: Option<Instant>,
        connect_time: Duration,
    ) {
        // A slow node looks frozen until its first response. So the nodes get `MAX_SILENCE`, which is one second, or
        // half of the time that a call may take if that is longer.
        let half_of_timeout = self.inner.config.timeout.unwrap_or_default() / 2;
        let time_for_first_response = MAX_SILENCE.max(half_of_timeout) + connect_time;

        let mut wait = pin!(self.wait_until_open_or_all_asked(deadline));
        let is_still_waiting = timeout(time_for_first_response, &mut wait).await.is_err();
        if is_still_waiting && self.inner.members().iter().any(|member| member.has_ever_responded()) {
            wait.await;
        }
    }
}

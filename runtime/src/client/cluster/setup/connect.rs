//! [`Cluster::connect`]: finds out at startup whether any node can be reached.
//!
//! It works in *rounds*. A round tries all nodes at once, and succeeds as soon as one of them is connected. A failed
//! round is repeated until the client's timeout expires, so that a program can start a little earlier than its cluster.
//! For example, with two nodes and a timeout of 10 seconds:
//!
//! | node A             | node B            | `connect`                                     |
//! |--------------------|-------------------|-----------------------------------------------|
//! | is up              | is down           | succeeds in the first round                   |
//! | starts after 3 s   | is down           | succeeds soon after 3 s                       |
//! | is down            | is down           | fails after 10 s, with the error of each node |
//! | refuses a password | refuses it, too   | fails after the first round                   |

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::upkeep::start_tasks;
use crate::client::clock::now;
use crate::client::cluster::Cluster;
use crate::client::cluster::health::is_permanent;
use crate::client::cluster::nodes::Member;
use crate::client::cluster::nodes::membership::{is_membership_checked, wait_until_open_or_all_silent};
use crate::client::error::{Attempt, CallError, ConnectionError, NotSent, Tried};
use crate::operation::Operation;

/// The pause between two rounds. Each node's pool already delays its next attempt after a failure. But a pool whose
/// queue is full fails at once, and the rounds would then spin.
const ROUND_PAUSE: Duration = Duration::from_millis(10);

impl Cluster {
    /// Connects to all nodes at once, and returns as soon as one node is connected.
    ///
    /// Call this at startup to find out whether the cluster is reachable. The other nodes continue to connect in the
    /// background. With a [`timeout`](crate::client::ClusterConfig::timeout), nodes that cannot be connected to yet are retried
    /// until it expires, unless every node refuses the certificate or password. A node that has accepted a connection
    /// by then may still complete the login.
    ///
    /// # Errors
    ///
    /// Fails if no node can be connected to; the error names all of them.
    ///
    /// # Panics
    ///
    /// Panics outside of a tokio runtime with timers and IO.
    pub async fn connect(&self) -> Result<(), CallError> {
        let started_at = now();
        let deadline = self.inner.config.timeout.and_then(|timeout| started_at.checked_add(timeout));
        let mut previous_error = None;
        start_tasks(&self.inner);
        loop {
            let round_started_at = now();
            let Err(error) = self.connect_round(round_started_at, deadline).await else {
                // Calls go only to nodes that have confirmed that they belong to the cluster. Waiting for that here
                // saves the first call the time. If no node has confirmed it afterwards, that call goes on waiting.
                wait_until_open_or_all_silent(&self.inner, deadline, now() - round_started_at).await;
                return Ok(());
            };
            if !should_repeat(&error, deadline) {
                return Err(final_error(error, previous_error, now() - started_at));
            }
            previous_error = Some(error);
            sleep(ROUND_PAUSE).await;
        }
    }

    /// Runs one round.
    async fn connect_round(&self, started_at: Instant, deadline: Option<Instant>) -> Result<(), CallError> {
        let mut tasks = JoinSet::new();
        let time_limit = deadline.map_or(Duration::MAX, |deadline| deadline.saturating_duration_since(started_at));
        let members = self.inner.members();
        // A frozen node still accepts connections, so a ping has to tell it from the others. That is not needed for a
        // single node, or if the membership check sends each node a request anyway.
        let ping = self.inner.protocol.ping().filter(|_| members.len() > 1 && !is_membership_checked(&self.inner));
        for member in members.iter().map(Arc::clone) {
            tasks.spawn(async move {
                let result = connect_node(&member, ping, time_limit).await;
                result.map_err(|error| Attempt { node: member.node().clone(), error, after: now() - started_at })
            });
        }
        first_success(&mut tasks).await?;

        // The other nodes get the same time again to connect, so that load balancing knows at the first call which
        // nodes respond. After that, they continue to connect in the background.
        let took = now().saturating_duration_since(started_at);
        let other_nodes = async { while tasks.join_next().await.is_some() {} };
        let _ = timeout(took.min(time_limit.saturating_sub(took)), other_nodes).await;
        tasks.detach_all();
        Ok(())
    }
}

/// Connects to one node within the time `limit`, and sends it `ping` if there is one.
async fn connect_node(member: &Member, ping: Option<&'static Operation>, limit: Duration) -> Result<(), CallError> {
    match timeout(limit, member.connect(ping)).await {
        Ok(result) => result,
        // The time is up, but the node has accepted the connection. A login may rightly take longer than a call, so the
        // wait goes on, now without `ping`.
        Err(_) if member.pool.is_accepted() => member.pool.connect().await,
        Err(_) => Err(NotSent::Connecting { after: limit }.into()),
    }
}

/// Waits until one of the tasks has connected. If all fail, returns an error that lists their attempts.
async fn first_success(tasks: &mut JoinSet<Result<(), Attempt>>) -> Result<(), CallError> {
    let mut failed = Vec::new();
    while let Some(joined) = tasks.join_next().await {
        match joined {
            Ok(Ok(())) => return Ok(()),
            Ok(Err(attempt)) => failed.push(attempt),
            Err(join_error) if join_error.is_panic() => std::panic::resume_unwind(join_error.into_panic()),
            // The runtime is shutting down and has cancelled the task.
            Err(_) => return Err(NotSent::Connection(ConnectionError::Stopped).into()),
        }
    }
    Err(if failed.is_empty() { NotSent::NoNodes.into() } else { Tried::connecting(failed) })
}

/// Reports whether another round follows one that has failed with `error`. Without a deadline, there is only one round.
fn should_repeat(error: &CallError, deadline: Option<Instant>) -> bool {
    // A permanent error, such as a wrong password, lasts until somebody changes the configuration.
    let are_all_permanent = match error {
        CallError::Tried(tried) => tried.attempts().iter().all(|attempt| is_permanent(&attempt.error)),
        error => is_permanent(error),
    };
    !are_all_permanent && error.is_transient() && deadline.is_some_and(|deadline| now() < deadline)
}

/// Returns the error of `connect`, given those of the last round and of the round before it, if there was one.
fn final_error(last: CallError, previous: Option<CallError>, total_time: Duration) -> CallError {
    let Some(previous) = previous else { return last };
    // A round that the deadline has cut off does not show why connecting fails, but the round before it does.
    let is_cut_off = matches!(last.cause(), CallError::NotSent(NotSent::Connecting { .. }));
    Tried::repeated_for(if is_cut_off { previous } else { last }, total_time)
}

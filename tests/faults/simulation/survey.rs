//! [`Survey`]: measures which nodes the client sends its calls to. The survey first makes reads for some seconds, so
//! that the client can learn which nodes work, and then counts the attempts at each node.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use riak_client::client::BreakerState;
use riak_client::riak_kv::RpbGetReq;
use tokio::time::{sleep, timeout};

use crate::client::Client;
use crate::conditions::Period;
use crate::world::World;

/// The number of gets that are made at once.
const GETS_PER_ROUND: u64 = 6;

const LEARNING_ROUNDS: u64 = 7;
const COUNTED_ROUNDS: u64 = 6;

/// The number of gets whose attempts are counted.
pub(crate) const COUNTED_GETS: u64 = COUNTED_ROUNDS * GETS_PER_ROUND;

/// How long a get is waited for. Longer than it takes to leave a frozen node.
const MAX_WAIT: Duration = Duration::from_secs(15);

#[derive(Debug)]
pub(crate) struct Survey {
    pub(crate) period: Period,
    pub(crate) client_created_at: Duration,
    /// By the numbers of the nodes.
    pub(crate) nodes: BTreeMap<usize, SurveyedNode>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct SurveyedNode {
    /// Whether the node counts as up at the end.
    pub(crate) is_up: bool,
    /// The attempts at the node during the whole survey.
    pub(crate) all_attempts: u64,
    /// Those during the last [`COUNTED_GETS`].
    pub(crate) late_attempts: u64,
}

pub(crate) async fn survey(client: &Client, world: &World) -> Survey {
    let (started_at, at_start) = (world.now(), client.node_stats(world));
    make_gets(client, LEARNING_ROUNDS, Duration::from_secs(1)).await;
    let after_learning = client.node_stats(world);
    make_gets(client, COUNTED_ROUNDS, Duration::from_millis(200)).await;
    let nodes = client.node_stats(world).into_iter().filter_map(|(node, stats)| {
        let all_attempts = stats.calls.checked_sub(at_start.get(&node)?.calls)?;
        let late_attempts = stats.calls.checked_sub(after_learning.get(&node)?.calls)?;
        Some((node, SurveyedNode { is_up: stats.breaker == BreakerState::Closed, all_attempts, late_attempts }))
    });
    Survey { nodes: nodes.collect(), period: started_at..world.now(), client_created_at: client.created_at }
}

async fn make_gets(client: &Client, rounds: u64, pause: Duration) {
    let kv = client.direct.kv();
    for round in 0..rounds {
        let get = |number| timeout(MAX_WAIT, kv.get(RpbGetReq::new("survey", format!("{round}.{number}"))));
        join_all((0..GETS_PER_ROUND).map(get)).await;
        sleep(pause).await;
    }
}

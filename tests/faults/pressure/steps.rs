//! [`Step`]: a kind of pressure; [`random_steps`]: random sequences of steps.

use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use riak_client::CallError;
use riak_client::riak_kv::RpbListKeysReq;
use riak_runtime::client::{Cluster, ClusterConfig, Connecting, Connection, Connector, Node};
use riak_testkit::Faults;
use tokio::runtime::Handle;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::load::{Load, TIMEOUT};
use crate::nodes::Nodes;

/// How long nodes are frozen or stopped, and processors are busy.
const OUTAGE: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Many calls at once, and a pause in which their deadline passes.
    Burst {
        calls: usize,
        timeout: Duration,
    },
    /// A firewall forgets all connections while they are idle.
    ForgottenConnections,
    /// Two nodes stop, while responses take a third of a second.
    StoppedAndSlowNodes([usize; 2]),
    /// Both threads of the client's runtime are blocked several times.
    BlockedThreads {
        times: usize,
        time: Duration,
    },
    /// Other threads compete for the processors, as other processes do.
    BusyProcessors {
        threads_per_processor: usize,
    },
    /// The tasks of a new client wait for its first connection.
    FirstConnection {
        tasks: usize,
    },
    /// A loop over an endless stream, in a `timeout`.
    EndlessStream,
    FrozenNode(usize),
}

impl Step {
    /// Returns the number of callers during the step.
    pub(crate) fn callers(self) -> usize {
        match self {
            Self::ForgottenConnections => 0,
            // Few enough for the connections that are open, so that no call waits for others.
            Self::StoppedAndSlowNodes(_) => 8,
            _ => 64,
        }
    }

    /// Returns the number of callers after the step.
    pub(crate) fn later_callers(self, nodes: &Nodes) -> usize {
        // So few callers use one connection after the other, and each forgotten connection would cost a call.
        if self == Self::ForgottenConnections { nodes.cluster.len() } else { 64 }
    }

    pub(crate) async fn apply(self, nodes: &Nodes, load: &Arc<Load>) {
        let runtime = load.runtime.clone();
        match self {
            Self::Burst { calls, timeout } => {
                let mut reads = JoinSet::new();
                for _ in 0..calls {
                    let load = Arc::clone(load);
                    reads.spawn_on(async move { load.read(&load.riak, timeout).await }, &runtime);
                }
                block_threads(&runtime, timeout).await;
                reads.join_all().await;
            }
            Self::ForgottenConnections => {
                // Applies to all connections that are open now, and to no later ones.
                nodes.set_faults(&Faults::new().forget_after(Duration::ZERO));
                nodes.set_faults(&Faults::new());
            }
            Self::StoppedAndSlowNodes(stopped) => {
                nodes.set_faults(&Faults::new().latency(Duration::from_millis(160)));
                for node in stopped {
                    nodes.cluster[node].stop();
                }
                sleep(OUTAGE).await;
                for node in stopped {
                    nodes.cluster[node].restart().await.unwrap();
                }
                nodes.set_faults(&Faults::new());
            }
            Self::BlockedThreads { times, time } => {
                for _ in 0..times {
                    block_threads(&runtime, time).await;
                    sleep(time / 4).await;
                }
            }
            Self::BusyProcessors { threads_per_processor } => {
                let threads = threads_per_processor * thread::available_parallelism().unwrap().get();
                let until = Instant::now() + OUTAGE;
                let threads: Vec<_> = (0..threads).map(|_| thread::spawn(move || spin_until(until))).collect();
                sleep(OUTAGE).await;
                for thread in threads {
                    thread.join().unwrap();
                }
            }
            Self::FirstConnection { tasks } => {
                let config = ClusterConfig::new().timeout(TIMEOUT);
                let cluster = Cluster::new([nodes.cluster[0].addr().into()], Arc::new(SlowConnector), config);
                let mut connecting = JoinSet::new();
                for _ in 0..tasks {
                    let (waiting, cluster) = (Arc::clone(load), cluster.clone());
                    connecting.spawn_on(async move { waiting.limit(TIMEOUT, cluster.connect()).await }, &runtime);
                }
                connecting.join_all().await;
            }
            Self::EndlessStream => {
                let riak = load.riak.clone();
                let read = async move {
                    let mut keys = riak.kv().list_keys(RpbListKeysReq::new("b")).await?;
                    while keys.next().await.transpose()?.is_some() {
                        // The server is faster, so that the next response has always arrived.
                        spin_until(Instant::now() + Duration::from_micros(500));
                    }
                    Ok::<_, CallError>(())
                };
                let (waiting, reading) = (Arc::clone(load), runtime.spawn(timeout(TIMEOUT, read)));
                run_on(&runtime, async move { waiting.limit(TIMEOUT, reading).await }).await;
            }
            Self::FrozenNode(node) => {
                nodes.cluster[node].freeze();
                sleep(OUTAGE).await;
                nodes.cluster[node].thaw();
            }
        }
    }

    /// Returns a random step for a cluster of this many nodes.
    fn random(random: &mut impl FnMut(usize) -> usize, nodes: usize) -> Self {
        let millis = |count| Duration::from_millis(count as u64);
        match random(if nodes > 3 { 8 } else { 6 }) {
            0 => Self::Burst { calls: 1 + random(20_000), timeout: millis(1 + random(2_000)) },
            1 => Self::ForgottenConnections,
            2 => Self::BlockedThreads { times: 1 + random(20), time: millis(1 + random(500)) },
            3 => Self::BusyProcessors { threads_per_processor: 1 + random(16) },
            4 => Self::FirstConnection { tasks: 1 + random(8_000) },
            5 => Self::EndlessStream,
            6 => Self::FrozenNode(random(nodes)),
            _ => {
                let first = random(nodes);
                Self::StoppedAndSlowNodes([first, (first + 1 + random(nodes - 1)) % nodes])
            }
        }
    }
}

/// Returns a random sequence of steps, which depends only on the seed and the number of nodes.
pub(crate) fn random_steps(seed: u64, nodes: usize) -> impl Iterator<Item = Step> {
    let mut rng = fastrand::Rng::with_seed(seed);
    let mut random = move |below: usize| rng.usize(..below);
    std::iter::repeat_with(move || Step::random(&mut random, nodes))
}

/// Runs a future in another runtime.
async fn run_on<T: Send + 'static>(runtime: &Handle, future: impl Future<Output = T> + Send + 'static) -> T {
    runtime.spawn(future).await.unwrap()
}

/// Blocks both threads of the client's runtime.
async fn block_threads(runtime: &Handle, time: Duration) {
    let block = || run_on(runtime, async move { thread::sleep(time) });
    tokio::join!(block(), block());
}

fn spin_until(time: Instant) {
    while Instant::now() < time {}
}

/// Takes a second to connect.
#[derive(Debug)]
struct SlowConnector;

impl Connector for SlowConnector {
    fn connect<'a>(&'a self, node: &'a Node) -> Connecting<'a> {
        Box::pin(async {
            sleep(Duration::from_secs(1)).await;
            Connection::connect((node.host(), node.port())).await
        })
    }
}

//! Node discovery: lists that change, and sources that hang, panic, or return the view of an isolated node.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

use riak_client::Riak;
use riak_runtime::client::{Cluster, ClusterConfig, Discover, Discovering, Node};
use tokio::runtime::{Builder, Runtime};
use tokio::time::{Instant, sleep};

use super::server::{DirectConnector, Server, State, cluster};
use super::{failures, get, ms, put, wait_until};

/// A source that returns one node, counts its queries, and panics at the first query if `panics` is `true`.
#[derive(Debug)]
struct SingleNodeSource {
    node: Node,
    panics: bool,
    queries: AtomicUsize,
}

impl SingleNodeSource {
    fn new(server: &Server, panics: bool) -> Arc<Self> {
        Arc::new(Self { node: server.node.clone(), panics, queries: AtomicUsize::new(0) })
    }

    fn queries(&self) -> usize {
        self.queries.load(Ordering::SeqCst)
    }
}

impl Discover for SingleNodeSource {
    fn nodes<'a>(&'a self, _: &'a Cluster) -> Discovering<'a> {
        let first = self.queries.fetch_add(1, Ordering::SeqCst) == 0;
        Box::pin(async move {
            assert!(!first || !self.panics, "the first query panics, as the test wants");
            Ok(vec![self.node.clone()])
        })
    }
}

/// A source that never returns.
#[derive(Debug)]
struct SilentSource;

impl Discover for SilentSource {
    fn nodes<'a>(&'a self, _: &'a Cluster) -> Discovering<'a> {
        Box::pin(std::future::pending())
    }
}

fn runtime() -> Runtime {
    Builder::new_current_thread().enable_all().build().unwrap()
}

/// Makes calls until the source has been queried three more times.
async fn call_until_queried(cluster: &Cluster, source: &SingleNodeSource) {
    let before = source.queries();
    let call = async {
        while source.queries() < before + 3 {
            Riak::over(cluster).kv().get(get()).await.unwrap();
        }
    };
    tokio::time::timeout(Duration::from_secs(30), call).await.expect("the source is queried");
}

/// A source that has panicked once is still used.
#[test]
fn discovery_continues_in_any_runtime_that_makes_calls() {
    let [server] = Server::start();
    let (source, cluster) = (SingleNodeSource::new(&server, true), cluster(&[&server], ClusterConfig::new()));
    // The first runtime stays, but is no longer polled.
    let idle_runtime = runtime();
    idle_runtime.block_on(async {
        cluster.keep_discovering(Arc::clone(&source) as _, ms(10));
        wait_until(|| source.queries() >= 3).await;
    });
    for _ in 0..2 {
        runtime().block_on(call_until_queried(&cluster, &source));
    }
}

#[tokio::test(start_paused = true)]
async fn a_closed_cluster_queries_no_source() {
    let [server] = Server::start();
    let (source, cluster) = (SingleNodeSource::new(&server, false), cluster(&[&server], ClusterConfig::new()));
    cluster.keep_discovering(Arc::clone(&source) as _, ms(10));
    call_until_queried(&cluster, &source).await;
    cluster.close().await;
    let before = source.queries();
    sleep(ms(50)).await;
    cluster.keep_discovering(Arc::clone(&source) as _, ms(10));
    sleep(ms(50)).await;
    assert_eq!(source.queries(), before);
}

#[tokio::test(start_paused = true)]
async fn a_hanging_source_does_not_keep_the_client_alive() {
    let [server] = Server::start();
    let cluster = cluster(&[&server], ClusterConfig::new());
    cluster.keep_discovering(Arc::new(SilentSource), Duration::ZERO);
    Riak::over(&cluster).kv().get(get()).await.unwrap();
    drop(cluster);
    wait_until(|| server.open_connections() == 0).await;
}

/// An isolated node reports only itself, and then disappears, or finds too few replicas. The other configured nodes are
/// then called again.
#[tokio::test(start_paused = true)]
async fn configured_nodes_are_called_again_if_discovered_nodes_fail() {
    for disappears in [true, false] {
        let [configured, isolated] = Server::start();
        let source = SingleNodeSource::new(&isolated, false);
        let cluster = cluster(&[&configured, &isolated], ClusterConfig::new());
        let riak = Riak::over(cluster.clone());
        cluster.discover(&*source).await.unwrap();
        for _ in 0..10 {
            riak.kv().put(put()).await.unwrap();
        }
        assert_eq!((cluster.nodes(), configured.requests()), (vec![isolated.node.clone()], 0));
        if disappears {
            isolated.set_state(State::Down);
            isolated.close_connections();
            wait_until(|| isolated.open_connections() == 0).await;
        } else {
            isolated.fail_with("{insufficient_vnodes,0,need,2}");
        }
        let failed = failures(50, async || riak.kv().put(put()).await).await;
        // Calls that were not sent are sent to another node at once.
        assert!(if disappears { failed == 0 } else { failed < 15 }, "{failed} of 50, {disappears}");
        let both = [isolated.node.clone(), configured.node.clone()];
        assert_eq!(cluster.nodes(), both);
        // The configured nodes stay while the discovered one fails, whatever the source returns.
        cluster.discover(&*source).await.unwrap();
        assert_eq!(cluster.nodes(), both);
        // Afterwards, the source is used as before.
        isolated.set_state(State::Up);
        isolated.stop_failing();
        let start = Instant::now();
        while cluster.nodes() != [isolated.node.clone()] {
            riak.kv().put(put()).await.unwrap();
            cluster.discover(&*source).await.unwrap();
            assert!(start.elapsed() < ms(10_000), "{:?}", cluster.stats());
        }
    }
}

/// A source that blocks its thread until the test lets it return.
#[derive(Debug)]
struct BlockingSource(Node, Mutex<mpsc::Receiver<()>>);

impl Discover for BlockingSource {
    fn nodes<'a>(&'a self, _: &'a Cluster) -> Discovering<'a> {
        Box::pin(async {
            let _ = self.1.lock().unwrap().recv();
            Ok(vec![self.0.clone()])
        })
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_result_of_a_replaced_source_changes_nothing() {
    let nodes = ["a:1", "b:1"].map(|node| node.parse::<Node>().unwrap());
    let cluster = Cluster::new(nodes.clone(), Arc::new(DirectConnector::default()), ClusterConfig::new());
    let (release, released) = mpsc::channel();
    let source = Arc::new(BlockingSource(nodes[0].clone(), Mutex::new(released)));
    cluster.keep_discovering(Arc::clone(&source) as _, Duration::from_hours(1));
    wait_until(|| source.1.try_lock().is_err()).await;
    cluster.keep_discovering(Arc::new(SilentSource), Duration::from_hours(1));
    release.send(()).unwrap();
    // The discovery task drops the source when it ends.
    wait_until(|| Arc::strong_count(&source) == 1).await;
    assert_eq!(cluster.nodes(), nodes);
    assert_eq!(cluster.stats().discovery_error, None);
}

#[tokio::test(start_paused = true)]
async fn the_list_of_nodes_can_be_replaced() {
    let [one, other] = Server::start();
    let cluster = cluster(&[&one], ClusterConfig::new());
    let riak = Riak::over(cluster.clone());
    riak.kv().put(put()).await.unwrap();
    cluster.set_nodes([one.node.clone(), other.node.clone()]);
    assert_eq!(cluster.stats().nodes[0].calls, 1, "the node has lost its state");
    cluster.set_nodes([other.node.clone(), other.node.clone()]);
    assert!(cluster.nodes().iter().eq([&other.node]), "{:?}", cluster.nodes());
    riak.kv().get(get()).await.unwrap();
    wait_until(|| one.open_connections() == 0).await;
}

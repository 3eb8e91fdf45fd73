//! Spans, events and metrics of calls, and tower layers around calls.
#![cfg(all(feature = "metrics", feature = "server", feature = "tower", feature = "tracing"))]

use std::collections::BTreeMap;
use std::future::{Future, poll_fn};
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use crate::echo::in_process::InProcess;
use crate::echo::*;
use crate::reserved_addr::ReservedAddr;
use crate::subscriber::record;
use metrics::{
    Counter, CounterFn, Gauge, Histogram, HistogramFn, Key, KeyName, Metadata, Recorder, SharedString, Unit,
};
use riak_runtime::Blob;
use riak_runtime::client::{
    self, BreakerState, CallService, Cluster, ClusterConfig, Connecting, ConnectionError, Connector, Node, RetryConfig,
    TcpConnector,
};
use tower::{Service, ServiceBuilder, ServiceExt};
use tracing::Level;

async fn cluster() -> (Cluster, Node) {
    let node = Node::from(mirror().await);
    let connector = Arc::new(TcpConnector::default());
    let config = ClusterConfig::new().retry(RetryConfig::new().max_attempts(1));
    (Cluster::new([node.clone()], connector, config), node)
}

fn request(nonce: &'static str) -> EchoReq {
    EchoReq { nonce: Blob::from(nonce), ..EchoReq::default() }
}

#[tokio::test]
async fn a_span_records_operation_node_and_outcome() {
    let (cluster, node) = cluster().await;
    let (recorded, _guard) = record();
    let _: EchoResp = client::unary(&cluster, request("a key")).await.unwrap();
    client::unary::<_, _, EchoResp>(&cluster, request("error")).await.unwrap_err();
    let spans = recorded.spans.lock().unwrap();
    let expected = |outcome: &str, out: &str, back: Option<&str>, error: Option<&str>| {
        let mut fields = BTreeMap::from([
            ("span", "call".to_owned()),
            ("operation", "Echo.Echo".to_owned()),
            ("node", node.to_string()),
            ("attempt", "1".to_owned()),
            ("bytes_out", out.to_owned()),
            ("outcome", outcome.to_owned()),
            // Required by the `tracing` layer and the semantic conventions of OpenTelemetry.
            ("otel.kind", "client".to_owned()),
            ("otel.name", "Echo.Echo".to_owned()),
            ("db.system.name", "riak".to_owned()),
            ("db.operation.name", "Echo.Echo".to_owned()),
            ("server.address", node.host().to_owned()),
            ("server.port", node.port().to_string()),
        ]);
        fields.extend(back.map(|back| ("bytes_in", back.to_owned())));
        if let Some(error) = error {
            fields.extend([
                ("otel.status_code", "ERROR".to_owned()),
                ("otel.status_description", format!("the server responded with an error: {error}")),
                ("error.type", error.to_owned()),
            ]);
        }
        fields
    };
    let ok = expected("ok", "7", Some("7"), None);
    assert_eq!(*spans, [ok, expected("server_error", "7", None, Some("Overload"))]);
}

/// In a log without spans, a failed attempt whose retry succeeded appears only as an event.
#[tokio::test]
async fn a_failed_attempt_is_an_event_that_quotes_no_request() {
    let down = ReservedAddr::new().unwrap();
    let closed_address = down.addr();
    let (cluster, _) = cluster().await;
    let config = ClusterConfig::new().retry(RetryConfig::new().max_attempts(1));
    let unreachable = Cluster::new([closed_address.into()], Arc::new(TcpConnector::default()), config);
    let (recorded, guard) = record();
    let _: EchoResp = client::unary(&cluster, request("a key")).await.unwrap();
    for nonce in ["error", "stopping"] {
        client::unary::<_, _, EchoResp>(&cluster, request(nonce)).await.unwrap_err();
    }
    client::unary::<_, _, EchoResp>(&unreachable, request("a key")).await.unwrap_err();
    drop(guard);
    let events = recorded.events.lock().unwrap();
    assert!(events.iter().all(|(level, _)| *level == Level::DEBUG), "{events:?}");
    let [(_, refused), (_, stopping), (_, unreachable)] = &events[..] else { panic!("{events:?}") };
    assert_eq!(refused["message"], "an attempt at a call failed");
    assert_eq!(refused["error"], "the server responded with an error: Overload");
    assert!(stopping["error"].contains("Unknown message code: 9"), "{stopping:?}");
    assert!(unreachable["error"].contains(&format!("cannot connect to {closed_address}")), "{unreachable:?}");
}

/// A node that refuses connections until the flag is set.
#[derive(Debug, Default)]
struct RestartingNode(AtomicBool);

impl Connector for RestartingNode {
    fn connect<'a>(&'a self, node: &'a Node) -> Connecting<'a> {
        if self.0.load(Ordering::Relaxed) {
            return InProcess.connect(node);
        }
        let error = std::io::Error::from(std::io::ErrorKind::ConnectionRefused);
        Box::pin(std::future::ready(Err(ConnectionError::Unresolved(Arc::new(error)))))
    }
}

/// However many calls fail, there is one event for the beginning and one event for the end.
#[tokio::test(start_paused = true)]
async fn an_outage_of_a_node_is_an_event_at_its_beginning_and_its_end() {
    let node = Arc::new(RestartingNode::default());
    let cluster = Cluster::new([Node::new("node", 1)], Arc::clone(&node) as _, ClusterConfig::new());
    let (recorded, guard) = record();
    for _ in 0..20 {
        client::unary::<_, _, EchoResp>(&cluster, request("a key")).await.unwrap_err();
    }
    node.0.store(true, Ordering::Relaxed);
    tokio::time::sleep(Duration::from_secs(1)).await;
    for _ in 0..20 {
        let _: EchoResp = client::unary(&cluster, request("a key")).await.unwrap();
    }
    drop(guard);
    let mut events = recorded.events.lock().unwrap();
    events.retain(|(level, _)| *level != Level::DEBUG);
    let [(Level::WARN, down), (Level::INFO, back)] = &events[..] else { panic!("{events:?}") };
    assert_eq!((&*down["message"], &*down["node"]), ("a node is down", "node:1"));
    assert!(down["error"].contains("connection refused"), "{down:?}");
    assert_eq!((&*back["message"], &*back["node"]), ("a node is back", "node:1"));
}

/// Discovery removes nodes that are down, so no later event would report the end of the outage.
#[tokio::test(start_paused = true)]
async fn an_outage_ends_when_its_node_leaves_the_list() {
    let down = Arc::new(RestartingNode::default());
    let cluster = Cluster::new([Node::new("node", 1)], down, ClusterConfig::new());
    let (recorded, guard) = record();
    for _ in 0..20 {
        client::unary::<_, _, EchoResp>(&cluster, request("a key")).await.unwrap_err();
    }
    cluster.set_nodes([1, 2].map(|port| Node::new("node", port)));
    cluster.set_nodes([Node::new("node", 2)]);
    cluster.set_nodes([Node::new("node", 3)]);
    drop(guard);
    let mut events = recorded.events.lock().unwrap();
    events.retain(|(level, _)| *level != Level::DEBUG);
    let [(Level::WARN, down), (Level::INFO, removed)] = &events[..] else { panic!("{events:?}") };
    assert_eq!((&*down["message"], &*down["node"]), ("a node is down", "node:1"));
    assert_eq!((&*removed["message"], &*removed["node"]), ("a node that was down has left the list", "node:1"));
}

/// With an event for each failure, an overloaded cluster would log hundreds of lines a second.
#[tokio::test(start_paused = true)]
async fn short_failures_of_a_node_are_not_reported_as_an_outage() {
    let once = ClusterConfig::new().retry(RetryConfig::new().max_attempts(1));
    let cluster = Cluster::new([Node::new("node", 1)], Arc::new(InProcess), once);
    let (recorded, guard) = record();
    for _ in 0..100 {
        for _ in 0..10 {
            client::unary::<_, _, EchoResp>(&cluster, request("error")).await.unwrap_err();
        }
        assert_ne!(cluster.stats().nodes[0].breaker, BreakerState::Closed);
        let _: EchoResp = client::unary(&cluster, request("a key")).await.unwrap();
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    drop(guard);
    let events = recorded.events.lock().unwrap();
    assert!(events.iter().all(|(level, _)| *level == Level::DEBUG), "{events:?}");
}

/// Sums the values of each metric.
#[derive(Default)]
struct MetricSums(Mutex<BTreeMap<String, Arc<MetricSum>>>);

#[derive(Default)]
struct MetricSum(AtomicU64);

impl CounterFn for MetricSum {
    fn increment(&self, value: u64) {
        self.0.fetch_add(value, Ordering::Relaxed);
    }

    fn absolute(&self, _: u64) {}
}

impl HistogramFn for MetricSum {
    fn record(&self, _: f64) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

impl MetricSums {
    fn sum(&self, key: &Key) -> Arc<MetricSum> {
        let labels: Vec<String> = key
            .labels()
            .filter(|label| label.key() != "node")
            .map(|label| format!("{}={}", label.key(), label.value()))
            .collect();
        let name = format!("{} {}", key.name(), labels.join(" "));
        Arc::clone(self.0.lock().unwrap().entry(name).or_default())
    }

    fn all(&self) -> BTreeMap<String, u64> {
        let sums = self.0.lock().unwrap();
        sums.iter().map(|(name, sum)| (name.clone(), sum.0.load(Ordering::Relaxed))).collect()
    }
}

impl Recorder for MetricSums {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        Counter::from_arc(self.sum(key))
    }

    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }

    fn register_histogram(&self, key: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::from_arc(self.sum(key))
    }
}

#[tokio::test]
async fn metrics_count_attempts_by_their_outcome() {
    let (cluster, _) = cluster().await;
    let sums = MetricSums::default();
    let guard = metrics::set_default_local_recorder(&sums);
    for _ in 0..3 {
        let _: EchoResp = client::unary(&cluster, request("a key")).await.unwrap();
    }
    client::unary::<_, _, EchoResp>(&cluster, request("error")).await.unwrap_err();
    {
        // Drop the call as soon as it has been sent.
        let mut dropped = pin!(client::unary::<_, _, EchoResp>(&cluster, request("a key")));
        assert!(poll_fn(|cx| Poll::Ready(dropped.as_mut().poll(cx).is_pending())).await);
    }
    drop(guard);
    let expected = [
        ("riak_attempt_seconds operation=Echo.Echo", 5),
        ("riak_attempts_total operation=Echo.Echo outcome=dropped", 1),
        ("riak_attempts_total operation=Echo.Echo outcome=ok", 3),
        ("riak_attempts_total operation=Echo.Echo outcome=server_error", 1),
        ("riak_bytes_received_total operation=Echo.Echo", 21),
        ("riak_bytes_sent_total operation=Echo.Echo", 35),
    ];
    assert_eq!(sums.all(), expected.map(|(name, sum)| (name.to_owned(), sum)).into());
}

/// A request that never reaches a node does not count as traffic.
#[tokio::test]
async fn unsent_requests_do_not_count_as_bytes_sent() {
    let down = ReservedAddr::new().unwrap();
    let closed_address = down.addr();
    let cluster = Cluster::new([closed_address.into()], Arc::new(TcpConnector::default()), ClusterConfig::new());
    let sums = MetricSums::default();
    let guard = metrics::set_default_local_recorder(&sums);
    client::unary::<_, _, EchoResp>(&cluster, request("a key")).await.unwrap_err();
    drop(guard);
    let sums = sums.all();
    assert_eq!(sums["riak_attempts_total operation=Echo.Echo outcome=not_sent"], 3);
    assert_eq!(sums["riak_bytes_sent_total operation=Echo.Echo"], 0);
}

#[tokio::test]
async fn tower_layers_wrap_calls() {
    let (cluster, _) = cluster().await;
    let mut service = ServiceBuilder::new()
        .concurrency_limit(2)
        .timeout(Duration::from_hours(1))
        .service(CallService::new(cluster.clone()));
    let ready = ServiceExt::<EchoReq>::ready(&mut service).await.unwrap();
    let response: EchoResp = ready.call(request("one")).await.unwrap();
    assert_eq!(response.nonce, "one");
    let ready = ServiceExt::<EchoReq>::ready(&mut service).await.unwrap();
    let error = ready.call(request("error")).await.unwrap_err();
    assert!(error.downcast_ref::<client::CallError>().unwrap().server_error().is_some());
}

//! For each retry class and each way in which an attempt fails: whether a cluster retries the call, and whether its error
//! says that the request may have been applied. The documentation of generated methods states these results.
#![cfg(all(feature = "client", feature = "server"))]

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use riak_derive::RiakMessage;
use riak_runtime::client::{
    Call, CallError, CallExt, CallOptions, Cluster, ClusterConfig, Connecting, Connection, ConnectionConfig,
    ConnectionError, Connector, Node, RetryConfig, With,
};
use riak_runtime::operation::{ErrorFrame, Retry};
use riak_runtime::server::{ErrorReply, Failure, Outbox, ServerConfig, Service, serve_connection};
use riak_runtime::{Blob, Frame, Request};

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(crate = riak_runtime, code = 20)]
struct Done;

macro_rules! requests {
    ($($name:ident: $retry:tt,)*) => {$(
        #[derive(Clone, Debug, Default, RiakMessage)]
        #[riak(crate = riak_runtime, code = 1, response = Done, served_by = "kv", retry = $retry)]
        struct $name(#[riak(tag = 1, context)] Option<Blob>);
    )*};
}

requests! {
    ReadOnlyReq: "read_only",
    SafeReq: "safe",
    IfContextReq: "if_context",
    NeverReq: "never",
    IfUnsentReq: "if_unsent",
    OnceReq: "once",
}

/// How each attempt fails.
#[derive(Clone, Copy, Debug)]
enum Fault {
    /// The node refuses the connection.
    NotSent,
    /// The node does not know the request, as while it starts.
    Refused,
    TooFewReplicas,
    NoResponse,
}

/// The columns of the tables below.
const FAULTS: [Fault; 4] = [Fault::NotSent, Fault::Refused, Fault::TooFewReplicas, Fault::NoResponse];

/// The number of attempts at a call, and `may_have_been_applied()` of its error.
type Outcome = (usize, bool);

const READ: [Outcome; 4] = [(3, false), (3, false), (3, false), (3, false)];
const ALWAYS_RETRIED: [Outcome; 4] = [(3, false), (3, false), (3, false), (3, true)];
const RETRIED_IF_NOT_APPLIED: [Outcome; 4] = [(3, false), (3, false), (3, false), (1, true)];
const APPLIED_WITHOUT_REPLICAS: [Outcome; 4] = [(3, false), (3, false), (1, true), (1, true)];

/// Nodes that all have the same fault, and count the requests that they receive.
#[derive(Clone, Debug)]
struct FaultyNodes {
    fault: Fault,
    received: Arc<AtomicUsize>,
}

impl FaultyNodes {
    fn new(fault: Fault) -> Self {
        Self { fault, received: Arc::default() }
    }

    fn cluster(&self, config: ClusterConfig) -> Cluster {
        Cluster::new(["a", "b", "c"].map(|host| Node::new(host, 8087)), Arc::new(self.clone()), config)
    }
}

impl Connector for FaultyNodes {
    fn connect<'a>(&'a self, _: &'a Node) -> Connecting<'a> {
        Box::pin(async move {
            if matches!(self.fault, Fault::NotSent) {
                return Err(ConnectionError::from(std::io::Error::from(std::io::ErrorKind::ConnectionRefused)));
            }
            let ((ours, theirs), service) = (tokio::io::duplex(1024), self.clone());
            tokio::spawn(async move { serve_connection(theirs, &service, &ServerConfig::new()).await });
            let (connection, driver) = Connection::new(ours, ConnectionConfig::new());
            tokio::spawn(driver);
            Ok(connection)
        })
    }
}

impl Service for FaultyNodes {
    fn serves(&self, _: u8) -> bool {
        true
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame::RIAK)
    }

    async fn call(&self, _: Frame, _: &mut Outbox) -> Result<(), Failure> {
        self.received.fetch_add(1, Ordering::Relaxed);
        // Riak's texts, without the flags that a server of this crate would add.
        match self.fault {
            Fault::Refused => Err(ErrorReply::new("Unknown message code: 1").into()),
            Fault::TooFewReplicas => Err(ErrorReply::new("{insufficient_vnodes,0,need,2}").into()),
            Fault::NotSent | Fault::NoResponse => std::future::pending().await,
        }
    }
}

async fn call<R: Request>(carrier: &impl Call, request: &R, option: Option<Retry>) -> CallError {
    let options = option.map_or(CallOptions::new(), |retry| CallOptions::new().retry(retry));
    With::new(carrier, options).call(request).await.map(drop).unwrap_err()
}

/// Makes the call once for each of the [`FAULTS`].
async fn outcomes_with<R: Request>(config: ClusterConfig, request: R, option: Option<Retry>) -> Vec<Outcome> {
    let mut outcomes = Vec::new();
    for fault in FAULTS {
        let nodes = FaultyNodes::new(fault);
        let error = call(&nodes.cluster(config.clone()), &request, option).await;
        let attempts = if let CallError::Tried(tried) = &error { tried.attempts().len() } else { 1 };
        let sent = if matches!(fault, Fault::NotSent) { 0 } else { attempts };
        assert_eq!(nodes.received.load(Ordering::Relaxed), sent, "{fault:?}: {error}");
        outcomes.push((attempts, error.may_have_been_applied()));
    }
    outcomes
}

async fn outcomes<R: Request>(request: R, option: Option<Retry>) -> Vec<Outcome> {
    outcomes_with(ClusterConfig::new(), request, option).await
}

#[tokio::test(start_paused = true)]
async fn each_class_has_its_outcomes_whether_it_is_declared_or_an_option() {
    let context = || Some(Blob::from("of a read"));

    assert_eq!(outcomes(ReadOnlyReq(None), None).await, READ);
    assert_eq!(outcomes(SafeReq(None), None).await, ALWAYS_RETRIED);
    assert_eq!(outcomes(IfContextReq(context()), None).await, ALWAYS_RETRIED);
    assert_eq!(outcomes(IfContextReq(None), None).await, RETRIED_IF_NOT_APPLIED);
    assert_eq!(outcomes(NeverReq(context()), None).await, RETRIED_IF_NOT_APPLIED);
    assert_eq!(outcomes(IfUnsentReq(None), None).await, RETRIED_IF_NOT_APPLIED);
    assert_eq!(outcomes(OnceReq(None), None).await, APPLIED_WITHOUT_REPLICAS);

    for (option, context, expected) in [
        // Only the schema can say that a request changes nothing.
        (Retry::ReadOnly, None, ALWAYS_RETRIED),
        (Retry::Safe, None, ALWAYS_RETRIED),
        (Retry::IfContext, context(), ALWAYS_RETRIED),
        (Retry::IfContext, None, RETRIED_IF_NOT_APPLIED),
        (Retry::Never, None, RETRIED_IF_NOT_APPLIED),
        (Retry::IfUnsent, None, RETRIED_IF_NOT_APPLIED),
        (Retry::Once, None, APPLIED_WITHOUT_REPLICAS),
    ] {
        assert_eq!(outcomes(IfContextReq(context), Some(option)).await, expected, "{option:?}");
    }
    assert_eq!(outcomes(SafeReq(None), Some(Retry::Never)).await, RETRIED_IF_NOT_APPLIED);
    // Only a request that is declared with this class reports its context.
    assert_eq!(outcomes(NeverReq(context()), Some(Retry::IfContext)).await, RETRIED_IF_NOT_APPLIED);
}

#[tokio::test(start_paused = true)]
async fn no_option_makes_a_request_that_is_declared_once_count_as_not_applied() {
    for option in [Retry::Never, Retry::IfUnsent, Retry::IfContext, Retry::Once] {
        assert_eq!(outcomes(OnceReq(None), Some(option)).await, APPLIED_WITHOUT_REPLICAS, "{option:?}");
    }
    for option in [Retry::Safe, Retry::ReadOnly] {
        let expected = [(3, false), (3, false), (3, true), (3, true)];
        assert_eq!(outcomes(OnceReq(None), Some(option)).await, expected, "{option:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_read_with_the_option_once_still_changes_nothing() {
    let expected = [(3, false), (3, false), (1, false), (1, false)];
    assert_eq!(outcomes(ReadOnlyReq(None), Some(Retry::Once)).await, expected);
}

#[tokio::test(start_paused = true)]
async fn the_option_once_applies_without_a_cluster() {
    let connection = FaultyNodes::new(Fault::TooFewReplicas).connect(&Node::new("a", 8087)).await.unwrap();
    assert!(!call(&connection, &NeverReq(None), None).await.may_have_been_applied());
    assert!(call(&connection, &NeverReq(None), Some(Retry::Once)).await.may_have_been_applied());
}

#[tokio::test(start_paused = true)]
async fn max_attempts_1_makes_a_single_attempt() {
    let config = ClusterConfig::new().retry(RetryConfig::new().max_attempts(1));
    assert_eq!(outcomes_with(config, SafeReq(None), None).await, [(1, false), (1, false), (1, false), (1, true)]);
}

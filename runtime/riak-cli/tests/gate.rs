//! [`GatedNode`]: a node that holds requests, so that a test can act at a known point of a command.

use std::net::TcpListener;
use std::ops::Deref;

use riak_client::operation::ErrorFrame;
use riak_client::server::{ErrorReply, Failure, Outbox, Service};
use riak_client::{Frame, MessageCode, Riak, ServerErrorKind, client};
use riak_testkit::Node;
use tokio::sync::watch;

use crate::{node, until};

/// A node that can hold the unary requests with one message code.
pub(crate) struct GatedNode {
    front: Node,
    /// A node with the same data, which responds to the requests that pass.
    backend: Node,
    state: watch::Sender<GateState>,
}

#[derive(Default)]
struct GateState {
    /// The number of requests that have arrived since the gate was closed.
    arrived: usize,
    /// How many of these requests pass; `None` if the gate is open.
    limit: Option<usize>,
}

impl GatedNode {
    /// Starts a node with the bucket types of [`node`], and an open gate.
    pub(crate) async fn start(code: MessageCode) -> Self {
        let (backend, state) = (node().await, watch::Sender::default());
        let gate = Gate { code, backend: Riak::connect(backend.addr()).await.unwrap(), state: state.clone() };
        let front = Node::builder().store(backend.store().clone()).with_service(gate).start().await.unwrap();
        Self { front, backend, state }
    }

    /// Returns a node with the same data, and without the gate.
    pub(crate) fn backend(&self) -> &Node {
        &self.backend
    }

    /// Lets `count` more requests pass, and holds all later ones.
    pub(crate) fn hold_after(&self, count: usize) {
        self.state.send_replace(GateState { arrived: 0, limit: Some(count) });
    }

    pub(crate) fn is_holding(&self) -> bool {
        let state = self.state.borrow();
        state.limit.is_some_and(|limit| state.arrived > limit)
    }

    /// Lets the held requests and all later ones pass.
    pub(crate) fn open(&self) {
        self.state.send_modify(|state| state.limit = None);
    }

    /// Stops the node, and opens the gate. Restarts the node when a command has tried to connect more often than the
    /// client does for one call, or has ended.
    pub(crate) async fn crash_and_restart(&self, mut has_ended: impl FnMut() -> bool) {
        self.stop();
        let mut listener = None;
        until(async || {
            listener = TcpListener::bind(self.addr()).ok();
            listener.is_some()
        })
        .await;
        let listener = listener.unwrap();
        listener.set_nonblocking(true).unwrap();
        let mut connections = 0;
        until(async || {
            connections += usize::from(listener.accept().is_ok());
            connections == 8 || has_ended()
        })
        .await;
        drop(listener);
        self.open();
        self.restart().await.unwrap();
    }
}

impl Deref for GatedNode {
    type Target = Node;

    fn deref(&self) -> &Node {
        &self.front
    }
}

struct Gate {
    code: MessageCode,
    backend: Riak,
    state: watch::Sender<GateState>,
}

impl Service for Gate {
    fn serves(&self, code: u8) -> bool {
        code == u8::from(self.code)
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame::RIAK)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        let mut number = 0;
        self.state.send_modify(|state| {
            state.arrived += 1;
            number = state.arrived;
        });
        self.state.subscribe().wait_for(|state| state.limit.is_none_or(|limit| number <= limit)).await.unwrap();
        match client::frame(self.backend.carrier(), self.code.operation().unwrap(), &request.body).await {
            Ok(response) => outbox.frame(response.code, &response.body),
            Err(error) if error.is(ServerErrorKind::ConditionFailed) => Err(ErrorReply::new("modified").into()),
            // The nodes share their store, so the backend is down as well while the front node is stopped.
            Err(_) => Err(ErrorReply::new("timeout").into()),
        }
    }
}

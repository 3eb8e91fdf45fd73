//! [`Server`]: an in-memory node that records some requests, and responds to them as a test says.

use std::sync::{Arc, Mutex};

use riak_runtime::operation::ErrorFrame;
use riak_runtime::server::{Failure, Outbox, Service};
use riak_runtime::{Blob, Coded, Frame, Message, Owned, Request};
use riak_testkit::{Network, Node, NodeBuilder};

use crate::clients::{self, Client};

type Respond = Box<dyn Fn(&Frame) -> Result<Frame, Failure> + Send + Sync>;

pub(crate) struct Server {
    pub(crate) node: Node,
    pub(crate) network: Network,
    received: Arc<Mutex<Vec<Frame>>>,
}

impl Server {
    /// Starts a node that has the bucket types of the data types, and serves all requests itself.
    pub(crate) async fn plain() -> Self {
        Self::recording(&[], |_| unreachable!("no code is recorded")).await
    }

    /// Starts a node that passes the requests with these codes to `respond`.
    pub(crate) async fn recording(
        codes: &'static [u8],
        respond: impl Fn(&Frame) -> Result<Frame, Failure> + Send + Sync + 'static,
    ) -> Self {
        Self::of(Node::builder(), codes, Box::new(respond)).await
    }

    pub(crate) async fn of(node: NodeBuilder, codes: &'static [u8], respond: Respond) -> Self {
        let (network, received) = (Network::new(), Arc::default());
        let recorder = Recorder { codes, respond, received: Arc::clone(&received) };
        let node = node.network(&network).with_service(recorder).start().await.unwrap();
        Self { node, network, received }
    }

    pub(crate) fn clients(&self) -> Vec<Client> {
        clients::all(&self.network, self.node.addr())
    }

    /// Removes and returns the recorded requests.
    pub(crate) fn take(&self) -> Vec<Frame> {
        std::mem::take(&mut self.received.lock().unwrap())
    }

    /// Makes a call that has to succeed, and returns the request that has arrived, without the timeout that the client adds.
    pub(crate) async fn arrival<R: Request + Owned>(&self, client: &Client, request: &R) -> R {
        client.call(request).await.unwrap_or_else(|error| panic!("{client:?}: {error}"));
        let [frame] = &self.take()[..] else { panic!("{client:?} has not sent one request") };
        let mut cursor = riak_runtime::wire::raw::Cursor { rest: &frame.body };
        let mut body = Vec::new();
        while let Some((tag, value)) = cursor.field().unwrap() {
            if Some(tag >> 3) != R::OPERATION.timeout {
                riak_runtime::wire::raw::put(tag >> 3, value, &mut body);
            }
        }
        R::decode(&body).unwrap()
    }
}

struct Recorder {
    codes: &'static [u8],
    respond: Respond,
    received: Arc<Mutex<Vec<Frame>>>,
}

impl Service for Recorder {
    fn serves(&self, code: u8) -> bool {
        self.codes.contains(&code)
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame::RIAK)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        self.received.lock().unwrap().push(request.clone());
        let response = (self.respond)(&request)?;
        outbox.frame(response.code, &response.body)
    }
}

pub(crate) fn frame<M: Message + Coded>(message: &M) -> Frame {
    Frame { code: M::CODE, body: message.encode_to_vec().into() }
}

/// Returns the regular response to a request, without any field.
#[expect(clippy::unnecessary_wraps, reason = "passed to `Server::recording`")]
pub(crate) fn empty_response(request: &Frame) -> Result<Frame, Failure> {
    let operation = riak_client::MessageCode::try_from(request.code).unwrap().operation().unwrap();
    Ok(Frame { code: operation.response, body: Blob::new() })
}

/// Returns the message with a field 99, as a fork of Riak may add it.
pub(crate) fn with_field_of_fork<M: Owned>(message: &M) -> M {
    M::decode(&[&message.encode_to_vec()[..], b"\x9a\x06\x04acme"].concat()).unwrap()
}

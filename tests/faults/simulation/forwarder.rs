//! [`Forwarder`]: a proxy between the client under test and the cluster. Like the proxy of `riak_client::server`, it
//! forwards each request through a client of its own.

use std::sync::Arc;

use riak_client::client::{Connecting, Connector, Node as Address, frame, frames};
use riak_client::operation::{ErrorFrame, Operation};
use riak_client::server::{ErrorReply, Failure, Outbox, ServerConfig, Service, serve_connection};
use riak_client::{CallError, Frame, MessageCode, Riak};

use crate::world::{connection_config, connection_over};

#[derive(Clone, Debug)]
pub(crate) struct Forwarder {
    pub(crate) riak: Riak,
    /// Whether it keeps its connection open after the text of a crash, unlike Riak.
    pub(crate) stays_open: bool,
}

impl Forwarder {
    fn failure(&self, error: CallError) -> Failure {
        match error.server_error() {
            Some(error) if self.stays_open => ErrorReply::new(error.text.clone()).into(),
            _ => error.into(),
        }
    }
}

impl Service for Forwarder {
    fn serves(&self, code: u8) -> bool {
        operation(code).is_some()
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame::RIAK)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        let operation = operation(request.code).ok_or_else(|| Failure::unknown_code(request.code))?;
        if !operation.is_streamed(&request.body)? {
            let answer =
                frame(self.riak.carrier(), operation, &request.body).await.map_err(|error| self.failure(error))?;
            return outbox.frame(answer.code, &answer.body);
        }
        outbox.begin_stream();
        let mut answers = frames(self.riak.carrier(), operation, &request.body).await?;
        while let Some(answer) = answers.next().await {
            let answer = answer?;
            outbox.room().await;
            outbox.frame(answer.code, &answer.body)?;
        }
        Ok(())
    }
}

fn operation(code: u8) -> Option<&'static Operation> {
    MessageCode::try_from(code).ok()?.operation().filter(|operation| !operation.handshake)
}

impl Connector for Forwarder {
    fn connect<'a>(&'a self, _: &'a Address) -> Connecting<'a> {
        let (ours, theirs) = tokio::io::duplex(16 * 1024);
        let service = Arc::new(self.clone());
        tokio::spawn(async move { serve_connection(theirs, &service, &ServerConfig::new()).await });
        Box::pin(std::future::ready(Ok(connection_over(ours))))
    }

    fn queue_limits(&self) -> (usize, usize) {
        let config = connection_config();
        (config.max_queued, config.max_queued_bytes)
    }
}

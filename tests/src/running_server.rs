//! [`RunningServer`]: the task that serves a node's connections, from a start of the node to its stop.
//!
//! Invariant: dropping it closes the listener and all connections.

use std::future::ready;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::Poll;

use riak_runtime::server::{Server, ServerConfig, ServerHandle, Service, serve_connection_until};
use tokio::task::{JoinHandle, JoinSet};

use crate::network::MemoryListener;
use crate::socket::Listener;

/// Boxed, so that tokio's code for tasks is compiled once, not for every service.
type BoxedTask = Pin<Box<dyn Future<Output = ()> + Send>>;

#[derive(Debug)]
pub(crate) struct RunningServer {
    handle: ServerHandle,
    /// The number of open connections in memory. `handle` counts those over TCP.
    memory_connections: Arc<AtomicUsize>,
    task: JoinHandle<()>,
}

impl RunningServer {
    /// Starts to serve each connection with a service of its own.
    pub(crate) fn start<S: Service>(
        listener: Listener,
        config: ServerConfig,
        new_service: impl Fn() -> S + Send + 'static,
    ) -> Self {
        let server = Server::new(config.clone());
        let (handle, memory_connections) = (server.handle(), Arc::default());
        let serving: BoxedTask = match listener {
            // Not `serve_with`, which would also be compiled for TLS streams, for every service.
            Listener::Tcp(listener) => {
                Box::pin(server.serve_opened(listener, move |socket, _| ready(Ok((socket, new_service())))))
            }
            Listener::Memory(listener) => {
                let connections = Arc::clone(&memory_connections);
                Box::pin(serve_in_memory(listener, config, handle.clone(), connections, new_service))
            }
        };
        Self { handle, memory_connections, task: tokio::spawn(serving) }
    }

    pub(crate) fn connections(&self) -> usize {
        self.handle.connections() + self.memory_connections.load(Ordering::Relaxed)
    }

    /// Reports whether the server has ended with its runtime.
    pub(crate) fn has_ended(&self) -> bool {
        self.task.is_finished()
    }

    /// Stops accepting connections, and returns when the open ones have finished their requests.
    pub(crate) async fn shut_down(mut self) {
        self.handle.shut_down();
        // The result is never an abort: only `Drop` aborts the task.
        let _ = (&mut self.task).await;
    }
}

impl Drop for RunningServer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Does for connections in memory what [`Server::serve_opened`] does for sockets.
async fn serve_in_memory<S: Service>(
    mut listener: MemoryListener,
    config: ServerConfig,
    handle: ServerHandle,
    open_connections: Arc<AtomicUsize>,
    new_service: impl Fn() -> S,
) {
    let mut connections = JoinSet::new();
    while let Some(stream) = until(handle.stopped(), listener.accept()).await {
        while connections.try_join_next().is_some() {}
        let (service, config, handle) = (new_service(), config.clone(), handle.clone());
        let open_connections = Arc::clone(&open_connections);
        open_connections.fetch_add(1, Ordering::Relaxed);
        let connection: BoxedTask = Box::pin(async move {
            // An error means that the client has closed the connection.
            let _ = serve_connection_until(stream, &service, &config, handle.stopped()).await;
            open_connections.fetch_sub(1, Ordering::Relaxed);
        });
        connections.spawn(connection);
    }
    drop(listener);
    let ended = async { while connections.join_next().await.is_some() {} };
    let _ = tokio::time::timeout(config.grace, ended).await;
    connections.shutdown().await;
}

/// Returns the output of `future`, or `None` if `stop` is ready first. Unlike `select!`, it polls in a fixed order.
async fn until<T>(stop: impl Future<Output = ()>, future: impl Future<Output = T>) -> Option<T> {
    let (mut stop, mut future) = (std::pin::pin!(stop), std::pin::pin!(future));
    std::future::poll_fn(|cx| match stop.as_mut().poll(cx) {
        Poll::Ready(()) => Poll::Ready(None),
        Poll::Pending => future.as_mut().poll(cx).map(Some),
    })
    .await
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::io::AsyncWriteExt;
    use tokio::time::{Instant, sleep};

    use super::*;
    use crate::{Network, Node};

    #[tokio::test(start_paused = true)]
    async fn a_shutdown_in_memory_waits_no_longer_than_the_grace_period() {
        let (network, grace) = (Network::new(), Duration::from_secs(3));
        let node = Node::builder().network(&network).server_config(ServerConfig::new().grace(grace));
        let node = node.start().await.unwrap();
        node.set_delay(100 * grace);
        let mut client = network.connect(node.addr()).unwrap();
        client.write_all(&[0, 0, 0, 1, 1]).await.unwrap();
        sleep(Duration::from_secs(1)).await;
        let start = Instant::now();
        node.shutdown().await;
        assert_eq!(start.elapsed(), grace);
    }
}

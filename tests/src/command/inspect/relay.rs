//! Forwards the bytes of connections, and reports them as events.
//!
//! Invariant: the bytes are forwarded unchanged, and so is the end of the connection: closed, half closed, or reset.

use std::convert::Infallible;
use std::io;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::Sender;
use tokio::task::JoinSet;

use super::conversation::Side;

/// The size of the read buffer. Large, because busy connections fill it.
const READ_BUFFER_SIZE: usize = 64 * 1024;

/// An event on a connection, which is identified by its number.
pub(super) struct Event {
    pub(super) connection: u64,
    pub(super) side: Side,
    pub(super) at: Instant,
    pub(super) kind: EventKind,
}

pub(super) enum EventKind {
    Bytes(Vec<u8>),
    /// The connection has ended. This side was the first to close it.
    Closed,
    /// The node could not be reached.
    Unreachable(io::Error),
}

/// Accepts connections to the node at `target`. If the output is too slow, the clients have to wait.
pub(super) async fn relay(listener: TcpListener, target: String, events: Sender<Event>) -> Infallible {
    let target = Arc::new(target);
    let mut connections = JoinSet::new();
    let mut number = 0;
    loop {
        // `accept` fails for connections that were reset, and while too many files are open.
        let Ok((client, _)) = listener.accept().await else {
            tokio::time::sleep(Duration::from_millis(10)).await;
            continue;
        };
        while connections.try_join_next().is_some() {}
        number += 1;
        connections.spawn(connect(client, Arc::clone(&target), number, events.clone()));
    }
}

async fn connect(client: TcpStream, target: Arc<String>, connection: u64, events: Sender<Event>) {
    let send_event = |side, kind| {
        let event = Event { connection, side, at: Instant::now(), kind };
        // The receiver is dropped only when the program ends.
        let events = &events;
        async move { drop(events.send(event).await) }
    };
    let node = match TcpStream::connect(&*target).await {
        Ok(node) => node,
        Err(error) => return send_event(Side::Node, EventKind::Unreachable(error)).await,
    };
    // A failure affects only latency.
    let _ = (client.set_nodelay(true), node.set_nodelay(true));
    let (from_client, to_client) = client.into_split();
    let (from_node, to_node) = node.into_split();
    let first_closed = Arc::new(OnceLock::new());
    let mut directions = JoinSet::new();
    for (side, from, to) in [(Side::Client, from_client, to_node), (Side::Node, from_node, to_client)] {
        let (events, first_closed) = (events.clone(), Arc::clone(&first_closed));
        directions.spawn(async move { (side, forward(connection, side, from, to, &events, &first_closed).await) });
    }
    while let Some(Ok((side, forwarded))) = directions.join_next().await {
        // After the node has closed its side, there are no more responses, although the client's side may still be
        // open.
        if side == Side::Node || forwarded.is_err() {
            send_event(*first_closed.get_or_init(|| side), EventKind::Closed).await;
        }
        if forwarded.is_err() {
            return;
        }
    }
}

/// Forwards the bytes of one side until that side closes its direction. `first_closed` is set to the side that closes
/// its direction first.
///
/// # Errors
///
/// If the other direction has to be closed as well.
async fn forward(
    connection: u64,
    side: Side,
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    events: &Sender<Event>,
    first_closed: &OnceLock<Side>,
) -> io::Result<()> {
    let mut buffer = vec![0; READ_BUFFER_SIZE];
    loop {
        let read = from.read(&mut buffer).await;
        if !matches!(read, Ok(1..)) {
            first_closed.get_or_init(|| side);
        }
        let count = match read {
            Ok(0) => return to.shutdown().await,
            Ok(count) => count,
            Err(error) => {
                // Resets the other connection as well.
                #[allow(deprecated, reason = "`set_zero_linger` does the same, but needs tokio 1.50")]
                let _ = to.as_ref().set_linger(Some(std::time::Duration::ZERO));
                return Err(error);
            }
        };
        let kind = EventKind::Bytes(buffer[..count].into());
        // The event is sent before the bytes are forwarded, so that a request is reported before its response.
        let _ = events.send(Event { connection, side, at: Instant::now(), kind }).await;
        match to.write_all(&buffer[..count]).await {
            // If the node no longer reads, its last bytes still have to be forwarded to the client.
            Err(_) if side == Side::Client => return Ok(()),
            written => written?,
        }
    }
}

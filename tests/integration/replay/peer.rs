//! A minimal client that reads and writes frames on a socket without using the runtime's client.
//!
//! It reads only the frames that a test requests, so that a test can check that there are no more.

use std::net::SocketAddr;
use std::time::Duration;

use riak_runtime::Frame;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// Turns a hang into a failure with a message. No frame takes nearly as long, even on a busy machine.
const FRAME_TIMEOUT: Duration = Duration::from_secs(120);

/// One connection.
pub(crate) struct Peer<S = TcpStream> {
    pub(crate) socket: S,
}

impl Peer {
    pub(crate) async fn connect(addr: SocketAddr) -> Self {
        Self { socket: TcpStream::connect(addr).await.unwrap() }
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> Peer<S> {
    /// Sends a frame and returns the response, or `None` if the node closes the connection.
    pub(crate) async fn request(&mut self, frame: &Frame) -> Option<Frame> {
        if self.try_send(frame).await { self.read().await } else { None }
    }

    pub(crate) async fn send(&mut self, frame: &Frame) {
        assert!(self.try_send(frame).await, "the node has closed the connection");
    }

    /// Sends a frame, and reports whether the connection is still open.
    pub(crate) async fn try_send(&mut self, frame: &Frame) -> bool {
        let length = u32::try_from(frame.body.len() + 1).unwrap().to_be_bytes();
        self.socket.write_all(&[&length[..], &[frame.code], &frame.body].concat()).await.is_ok()
            && self.socket.flush().await.is_ok()
    }

    /// Returns the next frame, or `None` if the node has closed the connection.
    pub(crate) async fn read(&mut self) -> Option<Frame> {
        timeout(FRAME_TIMEOUT, self.next()).await.expect("the node neither responds nor closes")
    }

    async fn next(&mut self) -> Option<Frame> {
        let mut length = [0; 4];
        self.socket.read_exact(&mut length).await.ok()?;
        let mut bytes = vec![0; u32::from_be_bytes(length) as usize];
        self.socket.read_exact(&mut bytes).await.ok()?;
        Some(Frame { code: bytes[0], body: bytes[1..].into() })
    }

    /// Asserts that the node has sent nothing else: its next frame is the response to a ping.
    pub(crate) async fn expect_idle(&mut self, place: &str) {
        let response = self.request(&Frame { code: 1, body: Vec::new().into() }).await;
        assert_eq!(response, Some(Frame { code: 2, body: Vec::new().into() }), "{place}: the node said more");
    }

    /// Asserts that the node has closed the connection and sent nothing else.
    pub(crate) async fn expect_closed(&mut self, place: &str) {
        assert_eq!(self.read().await, None, "{place}: the node should have closed");
    }
}

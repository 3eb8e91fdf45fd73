//! A server that responds to every request at once with the same prepared frame.
//!
//! The server does as little as possible: it reads once, counts frames by their length prefixes, and writes all
//! responses at once from a prepared buffer. Only requests for the server's version get another response, because some
//! clients begin with such a request and wait for the response.

use std::io;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::exchange;
use crate::frames::FrameCounter;

/// The number of prepared responses in the buffer.
const PREPARED_RESPONSES: usize = 1024;

pub(super) async fn run() -> io::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    super::announce(listener.local_addr()?)?;
    let response: &'static [u8] = exchange::response().leak();
    let ready: &'static [u8] = response.repeat(PREPARED_RESPONSES).leak();
    let info: &'static [u8] = exchange::info().leak();
    loop {
        let (socket, _) = listener.accept().await?;
        // Errors are ignored; the server continues with the next connection.
        tokio::spawn(async move { drop(serve(socket, ready, response.len(), info).await) });
    }
}

async fn serve(mut socket: TcpStream, ready: &[u8], response_len: usize, info: &[u8]) -> io::Result<()> {
    socket.set_nodelay(true)?;
    let mut frames = FrameCounter::new();
    loop {
        let count = socket.read(frames.spare()).await?;
        if count == 0 {
            return Ok(());
        }
        let mut requests_info = false;
        let mut outstanding = frames.advance(count, |code| requests_info |= code == exchange::INFO_CODES.0);
        if requests_info {
            socket.write_all(info).await?;
            continue;
        }
        while outstanding > 0 {
            let now = outstanding.min(PREPARED_RESPONSES);
            socket.write_all(&ready[..now * response_len]).await?;
            outstanding -= now;
        }
    }
}

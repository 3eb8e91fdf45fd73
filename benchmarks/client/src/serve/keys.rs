//! A server that lists keys, in parts. The name of the bucket is the number of keys.
//!
//! A ping gets its own response, and all other requests get the response to a get. The server sends the same part again
//! and again, so only the client's memory can grow with the number of keys.

use std::io;

use riak_client::riak_kv::{RpbListKeysReq, RpbListKeysResp};
use riak_runtime::{Blob, FrameReader, Owned};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::exchange;

/// The number of keys in one response, as in Riak.
pub(crate) const KEYS_PER_RESPONSE: usize = 100;

/// The codes of a key listing and of its responses.
const LIST_CODES: (u8, u8) = (17, 18);

pub(super) async fn run() -> io::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    super::announce(listener.local_addr()?)?;
    loop {
        let (socket, _) = listener.accept().await?;
        // Errors are ignored: a client may drop a stream at any time.
        tokio::spawn(async move { drop(serve(socket).await) });
    }
}

async fn serve(mut socket: TcpStream) -> io::Result<()> {
    socket.set_nodelay(true)?;
    let keys = (0..KEYS_PER_RESPONSE).map(|index| Blob::from(format!("customer/2026/{index:08}"))).collect();
    let part = exchange::frame(LIST_CODES.1, &RpbListKeysResp { keys, ..RpbListKeysResp::default() });
    let last = exchange::frame(LIST_CODES.1, &RpbListKeysResp { done: Some(true), ..RpbListKeysResp::default() });
    let response = exchange::response();
    let several = part.repeat(64);
    let mut reader = FrameReader::default();
    loop {
        let count = socket.read(reader.spare()).await?;
        if count == 0 {
            return Ok(());
        }
        reader.advance(count);
        while let Some(frame) = reader.next_frame().map_err(io::Error::other)? {
            if frame.code == exchange::PING_CODES.0 {
                // After the loss of a connection, a client pings the new one before it sends other requests.
                socket.write_all(&[0, 0, 0, 1, exchange::PING_CODES.1]).await?;
                continue;
            }
            if frame.code != LIST_CODES.0 {
                socket.write_all(&response).await?;
                continue;
            }
            let mut parts =
                requested_keys(&frame.body).ok_or_else(|| io::Error::other("no number of keys"))? / KEYS_PER_RESPONSE;
            while parts > 0 {
                let now = parts.min(64);
                socket.write_all(&several[..now * part.len()]).await?;
                parts -= now;
            }
            socket.write_all(&last).await?;
        }
    }
}

/// Returns the requested number of keys.
fn requested_keys(body: &Blob) -> Option<usize> {
    let request = RpbListKeysReq::decode_blob(body).ok()?;
    std::str::from_utf8(&request.bucket).ok()?.parse().ok()
}

//! A server whose calls take different times: a get of one key takes [`SLOW_CALL_TIME`], and any other call takes
//! [`SHORT_CALL_TIME`].
//!
//! Each connection has a thread, which works on one request at a time and writes its responses as Riak does: once 1,024
//! bytes of them are ready, or once it has responded to all complete requests that it has read. The server uses
//! threads, because tokio's timers have a resolution of milliseconds.

use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::Duration;

use riak_runtime::FrameReader;

use crate::exchange::{self, SLOW_KEY};

const SHORT_CALL_TIME: Duration = Duration::from_millis(1);
const SLOW_CALL_TIME: Duration = Duration::from_millis(200);

/// The number of bytes that a node collects before it writes its responses.
const FLUSH_LEN: usize = 1024;

pub(super) fn run() -> io::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    super::announce(listener.local_addr()?)?;
    for socket in listener.incoming() {
        let socket = socket?;
        // Errors are ignored: a client may close its connections at any time.
        thread::spawn(move || drop(serve(socket)));
    }
    Ok(())
}

fn serve(mut socket: TcpStream) -> io::Result<()> {
    socket.set_nodelay(true)?;
    let (response, info) = (exchange::response(), exchange::info());
    let (mut reader, mut responses) = (FrameReader::default(), Vec::new());
    loop {
        let count = socket.read(reader.spare())?;
        if count == 0 {
            return Ok(());
        }
        reader.advance(count);
        while let Some(request) = reader.next_frame().map_err(io::Error::other)? {
            if request.code == exchange::INFO_CODES.0 {
                responses.extend_from_slice(&info);
                continue;
            }
            thread::sleep(if request.body.ends_with(SLOW_KEY.as_bytes()) { SLOW_CALL_TIME } else { SHORT_CALL_TIME });
            responses.extend_from_slice(&response);
            if responses.len() >= FLUSH_LEN {
                socket.write_all(&responses)?;
                responses.clear();
            }
        }
        socket.write_all(&responses)?;
        responses.clear();
    }
}

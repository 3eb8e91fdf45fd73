//! [`dial`]: resolves an address, and opens a TCP socket with the options that calls need.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::{TcpStream, ToSocketAddrs};

use super::happy_eyeballs::first_connection;
use crate::client::clock::now;
use crate::client::error::ConnectionError;
use crate::keepalive::keep_alive;

/// Connects to one of a node's addresses within `timeout`, which includes the name lookup.
pub(crate) async fn dial(address: impl ToSocketAddrs, timeout: Duration) -> Result<TcpStream, ConnectionError> {
    let start = now();
    let timed_out = ConnectionError::ConnectTimeout { after: timeout };
    let unresolved = |error| ConnectionError::Unresolved(Arc::new(error));
    let Ok(found) = tokio::time::timeout(timeout, tokio::net::lookup_host(address)).await else {
        return Err(timed_out);
    };
    let addresses: Vec<SocketAddr> = found.map_err(unresolved)?.collect();
    if addresses.is_empty() {
        return Err(unresolved(io::Error::new(io::ErrorKind::NotFound, "it has no address")));
    }
    let time_left = timeout.saturating_sub(now().saturating_duration_since(start));
    let mut last_error = None;
    let connected = first_connection(addresses, time_left, &mut last_error, connect);
    match tokio::time::timeout(time_left, connected).await {
        Ok(Some(socket)) => Ok(socket),
        // The error of an address that refused is more specific than the timeout of another address.
        _ => Err(last_error.map_or(timed_out, |error| ConnectionError::Unreachable(Arc::new(error)))),
    }
}

/// How long sent bytes may stay unacknowledged, or unsent because the peer's receive window is full, before TCP closes
/// the connection (`TCP_USER_TIMEOUT`).
///
/// The system's default is a quarter of an hour. The value must exceed one minute, because a Riak node may handle a
/// request for up to that long, and reads nothing from the socket meanwhile.
#[cfg(any(target_os = "linux", target_os = "android"))]
const USER_TIMEOUT: Duration = Duration::from_secs(75);

/// Connects to an address, and sets the options of the socket.
async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    let socket = TcpStream::connect(address).await?;
    // With Nagle's algorithm a small request may wait 40 ms for an acknowledgement.
    if let Err(error) = socket.set_nodelay(true) {
        // After a reset by the peer, macOS reports an invalid argument here, and the reset only as the socket's pending
        // error (`SO_ERROR`).
        return Err(socket.take_error()?.unwrap_or(error));
    }
    keep_alive(&socket);
    // Ignored where the system does not support the option.
    #[cfg(any(target_os = "linux", target_os = "android"))]
    let _ = socket2::SockRef::from(&socket).set_tcp_user_timeout(Some(USER_TIMEOUT));
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use socket2::SockRef;
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn connections_are_kept_alive() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let socket = dial(listener.local_addr().unwrap(), Duration::from_hours(1)).await.unwrap();
        let options = SockRef::from(&socket);
        assert!(options.keepalive().unwrap() && socket.nodelay().unwrap());
        #[cfg(target_os = "linux")]
        assert_eq!(options.tcp_user_timeout().unwrap(), Some(USER_TIMEOUT));
    }

    /// On Linux, a listener whose queue is full silently drops connection attempts.
    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn an_address_that_does_not_respond_leaves_time_for_the_next() {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let full = socket.listen(1).unwrap();
        let silent = full.local_addr().unwrap();
        let mut waiting = tokio::task::JoinSet::new();
        for _ in 0..8 {
            waiting.spawn(TcpStream::connect(silent));
        }
        while waiting.try_join_next().is_some() || waiting.len() > 6 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        // Loopback accepts or refuses at once, so the clock advances only while the silent address is waited for.
        tokio::time::pause();
        let good = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let good_address = good.local_addr().unwrap();
        let addresses = [silent, good_address];
        let socket = dial(&addresses[..], Duration::from_secs(2)).await.unwrap();
        assert_eq!(socket.peer_addr().unwrap(), addresses[1]);
        let error = dial(silent, Duration::from_millis(50)).await.unwrap_err();
        assert_matches!(error, ConnectionError::ConnectTimeout { .. });
        // The error of an address that refused is more specific than the timeout of another address.
        drop(good);
        for addresses in [[good_address, silent], [silent, good_address]] {
            let error = dial(&addresses[..], Duration::from_millis(500)).await.unwrap_err();
            let ConnectionError::Unreachable(unreachable) = &error else { panic!("{error:?}") };
            assert_eq!(unreachable.address, good_address);
        }
    }

    #[tokio::test]
    async fn missing_and_invalid_addresses_are_unresolved() {
        let after = Duration::from_hours(1);
        let none: &[SocketAddr] = &[];
        let url = dial("riak://127.0.0.1:8087?timeout=5s", after).await;
        for error in [dial(none, after).await, dial("127.0.0.1", after).await, url] {
            let error = error.unwrap_err();
            assert_matches!(error, ConnectionError::Unresolved(_));
            assert!(format!("{error:?}").contains("host:port"), "{error:?}");
        }
    }
}

//! [`keep_alive`]: detects TCP connections whose peer has disappeared.
//!
//! Some firewalls silently drop connections after one or a few minutes without traffic. The probes are more frequent.

use std::time::Duration;

use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;

/// Idle time before the first probe.
const IDLE_TIME: Duration = Duration::from_secs(30);

/// Enables TCP keepalive. Errors are ignored, because the connection also works without keepalive.
pub(crate) fn keep_alive(socket: &TcpStream) {
    let keepalive = TcpKeepalive::new().with_time(IDLE_TIME);
    // Sets the time between probes. Other systems, such as OpenBSD and Solaris, keep their default, because socket2 lacks
    // the method there.
    #[cfg(any(
        target_os = "android",
        target_os = "cygwin",
        target_os = "dragonfly",
        target_os = "freebsd",
        target_os = "fuchsia",
        target_os = "illumos",
        target_os = "linux",
        target_os = "netbsd",
        target_vendor = "apple",
        windows,
    ))]
    let keepalive = keepalive.with_interval(Duration::from_secs(10));
    let _ = SockRef::from(socket).set_tcp_keepalive(&keepalive);
}

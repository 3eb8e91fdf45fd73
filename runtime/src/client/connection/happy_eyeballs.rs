//! Connects to one of a host's addresses with Happy Eyeballs ([RFC 8305](https://www.rfc-editor.org/rfc/rfc8305)).
//!
//! An address that does not respond delays a connection by [`MAX_ATTEMPT_DELAY`] at most. The same applies on Windows
//! to an address that refuses, because Windows retries a refused connection for two seconds.

use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::client::error::Unreachable;

/// The Connection Attempt Delay that the RFC recommends.
const MAX_ATTEMPT_DELAY: Duration = Duration::from_millis(250);

/// Returns the first connection that succeeds, or `None` after all addresses have failed. The next address is tried as
/// soon as an address has failed, or the previous address has not connected in time. All attempts begin within
/// `time_limit`. `last_error` is set to the error of the address that failed last.
///
/// Dropping the future cancels the attempts in flight.
pub(super) async fn first_connection<T, F>(
    addresses: Vec<SocketAddr>,
    time_limit: Duration,
    last_error: &mut Option<Unreachable>,
    connect: impl Fn(SocketAddr) -> F,
) -> Option<T>
where
    T: Send + 'static,
    F: Future<Output = io::Result<T>> + Send + 'static,
{
    let count = u32::try_from(addresses.len()).unwrap_or(u32::MAX).max(1);
    let attempt_delay = MAX_ATTEMPT_DELAY.min(time_limit / count);
    let mut untried = alternate_families(addresses).into_iter();
    let mut in_flight = JoinSet::new();
    loop {
        if let Some(address) = untried.next() {
            let attempt = connect(address);
            in_flight.spawn(async move { attempt.await.map_err(|error| Unreachable { address, error }) });
        }
        let delay = if untried.len() > 0 { attempt_delay } else { Duration::MAX };
        match timeout(delay, in_flight.join_next()).await {
            Ok(Some(Ok(Ok(connection)))) => return Some(connection),
            Ok(Some(Ok(Err(error)))) => *last_error = Some(error),
            Ok(None) => return None,
            // The previous address has not connected in time, or the runtime is shutting down.
            Err(_) | Ok(Some(Err(_))) => {}
        }
    }
}

/// Orders addresses so that IPv6 and IPv4 alternate, beginning with the family of the first address. Within a family,
/// the order stays as it is.
fn alternate_families(addresses: Vec<SocketAddr>) -> Vec<SocketAddr> {
    let begins_with_ipv6 = addresses.first().is_some_and(SocketAddr::is_ipv6);
    let count = addresses.len();
    let (preferred, other): (Vec<_>, Vec<_>) =
        addresses.into_iter().partition(|address| address.is_ipv6() == begins_with_ipv6);
    let (mut preferred, mut other) = (preferred.into_iter(), other.into_iter());
    let mut ordered = Vec::with_capacity(count);
    while ordered.len() < count {
        ordered.extend(preferred.next());
        ordered.extend(other.next());
    }
    ordered
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use tokio::time::{Instant, sleep};

    use super::*;

    /// An address, how long it takes to respond, and whether it then accepts.
    type ScriptedAddress = (&'static str, u64, bool);

    /// Connects to addresses that respond as `script` says. Returns the address that was connected to, the time until
    /// then, and the start time of each attempt. Times are in milliseconds.
    async fn connect_within(
        time_limit: Duration,
        script: &[ScriptedAddress],
    ) -> (Option<&'static str>, u128, Vec<(&'static str, u128)>) {
        let start = Instant::now();
        let attempt_times = RefCell::new(Vec::new());
        let addresses = script.iter().map(|(address, ..)| address.parse().unwrap()).collect();
        let mut last_error = None;
        let connected = first_connection(addresses, time_limit, &mut last_error, |address| {
            let (text, delay, accepts) = *script.iter().find(|(text, ..)| text.parse() == Ok(address)).unwrap();
            attempt_times.borrow_mut().push((text, start.elapsed().as_millis()));
            async move {
                sleep(Duration::from_millis(delay)).await;
                if accepts { Ok(text) } else { Err(io::ErrorKind::ConnectionRefused.into()) }
            }
        });
        let connected = connected.await;
        (connected, start.elapsed().as_millis(), attempt_times.into_inner())
    }

    async fn connect(script: &[ScriptedAddress]) -> (Option<&'static str>, u128, Vec<(&'static str, u128)>) {
        connect_within(Duration::from_secs(5), script).await
    }

    const NEVER: u64 = 1_000_000;

    #[tokio::test(start_paused = true)]
    async fn the_first_address_to_accept_wins() {
        let (connected, took, attempts) = connect(&[("[::1]:1", NEVER, true), ("127.0.0.1:1", 10, true)]).await;
        assert_eq!((connected, took), (Some("127.0.0.1:1"), 260));
        assert_eq!(attempts, [("[::1]:1", 0), ("127.0.0.1:1", 250)]);
        // A slow attempt continues while other addresses are tried.
        let (connected, took, _) = connect(&[("[::1]:1", 300, true), ("127.0.0.1:1", 100, true)]).await;
        assert_eq!((connected, took), (Some("[::1]:1"), 300));
        // No second attempt begins if the first attempt succeeds within 250 ms.
        let (connected, _, attempts) = connect(&[("[::1]:1", 100, true), ("127.0.0.1:1", 0, true)]).await;
        assert_eq!((connected, attempts), (Some("[::1]:1"), vec![("[::1]:1", 0)]));
    }

    #[tokio::test(start_paused = true)]
    async fn after_a_refusal_the_next_address_is_tried_at_once() {
        let refusing = [("[::1]:1", 5, false), ("127.0.0.1:1", 5, false), ("127.0.0.2:1", 5, false)];
        let (connected, took, attempts) = connect(&refusing).await;
        assert_eq!((connected, took), (None, 15));
        assert_eq!(attempts, [("[::1]:1", 0), ("127.0.0.1:1", 5), ("127.0.0.2:1", 10)]);
    }

    /// Windows retries a refused connection for two seconds.
    #[tokio::test(start_paused = true)]
    async fn a_late_refusal_does_not_end_other_attempts() {
        let (connected, took, _) = connect(&[("[::1]:1", 2000, false), ("127.0.0.1:1", 3000, true)]).await;
        assert_eq!((connected, took), (Some("127.0.0.1:1"), 3250));
    }

    #[tokio::test(start_paused = true)]
    async fn a_short_timeout_is_divided_among_all_addresses() {
        let script = [("[::1]:1", NEVER, true), ("127.0.0.1:1", NEVER, true), ("127.0.0.2:1", 10, true)];
        let (connected, _, attempts) = connect_within(Duration::from_millis(60), &script).await;
        assert_eq!(connected, Some("127.0.0.2:1"));
        assert_eq!(attempts, [("[::1]:1", 0), ("127.0.0.1:1", 20), ("127.0.0.2:1", 40)]);
    }

    #[test]
    fn address_families_alternate() {
        let ordered = |addresses: &[&str]| {
            let addresses = addresses.iter().map(|address| address.parse().unwrap()).collect();
            alternate_families(addresses).iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        assert_eq!(
            ordered(&["[::1]:1", "[::2]:1", "[::3]:1", "1.0.0.1:1", "1.0.0.2:1"]),
            ["[::1]:1", "1.0.0.1:1", "[::2]:1", "1.0.0.2:1", "[::3]:1"]
        );
        assert_eq!(ordered(&["1.0.0.1:1", "1.0.0.2:1", "[::1]:1"]), ["1.0.0.1:1", "[::1]:1", "1.0.0.2:1"]);
        assert_eq!(ordered(&[]), [""; 0]);
    }
}

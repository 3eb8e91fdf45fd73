//! [`Link`]: one direction of a network with a limited number of bytes per second.
//!
//! Invariant: packets pass in the order in which they were offered, whichever connections they belong to. A connection
//! offers one packet at a time, so that all busy connections get the same share.

use std::num::NonZeroU64;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

/// The number of packets per second on a busy link.
const PACKETS_PER_SECOND: u64 = 50;

/// The length prefix and the message code of a frame, which its first packet has to contain.
const MIN_PACKET_SIZE: u64 = 5;

/// How much unused time a link makes up for, because tokio's timers are up to a millisecond late.
const MAX_BURST: Duration = Duration::from_millis(2);

#[derive(Debug, Default)]
pub(super) struct Link {
    /// When the last packet that was offered will have passed.
    busy_until: Mutex<Option<Instant>>,
}

impl Link {
    /// Returns the maximum number of bytes that pass in one piece.
    pub(super) fn packet_size(bytes_per_second: Option<NonZeroU64>) -> u64 {
        bytes_per_second.map_or(u64::MAX, |rate| (rate.get() / PACKETS_PER_SECOND).max(MIN_PACKET_SIZE))
    }

    /// Waits until a packet of this many bytes has passed.
    pub(super) async fn transmit(&self, bytes: usize, bytes_per_second: Option<NonZeroU64>) {
        let Some(rate) = bytes_per_second else { return };
        let nanos = bytes as u128 * 1_000_000_000 / u128::from(rate.get());
        let passed_at = self.reserve(Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX)));
        if passed_at > Instant::now() {
            sleep_until(passed_at).await;
        }
    }

    /// Reserves the link for this time, after all earlier reservations. Returns the end of the reservation.
    fn reserve(&self, time: Duration) -> Instant {
        let now = Instant::now();
        let earliest = now.checked_sub(MAX_BURST).unwrap_or(now);
        let mut busy_until = self.busy_until.lock().unwrap_or_else(PoisonError::into_inner);
        let start = busy_until.map_or(now, |until| until.max(earliest));
        *busy_until.insert(start + time)
    }
}

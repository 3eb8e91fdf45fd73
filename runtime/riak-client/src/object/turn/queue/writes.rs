//! Counts the attempts at a write that are in flight, during which no turn begins.
//!
//! The response to a write is read by the *driver* of its connection, a task that counts its *rounds* of I/O. If the driver's
//! runtime idles, a cancelled write never ends. So waiters wake the driver at each check, and watch whether its count grows.

use std::time::Duration;

use riak_runtime::client::DriverProbe;

use super::{Activity, LEASE_CHECKS, QueueState, TurnNumber};

/// The driver of a connection that has a write in flight.
pub(super) struct Driver {
    probe: DriverProbe,
    /// How many rounds it had run at the last check.
    rounds: u64,
    /// The duration of the stall at the first check that found this number.
    unchanged_since: Duration,
}

impl QueueState {
    /// Counts an attempt at a write as in flight, unless its turn has ended. Reports whether it may be sent.
    pub(in crate::object::turn) fn admit_attempt(&mut self, turn: TurnNumber, driver: DriverProbe) -> bool {
        let Some(holder) = self.holder.as_mut().filter(|_| self.turn == turn) else { return false };
        if let Activity::SendingCopy { .. } = holder.activity {
            // The program's `Call` has only looked at the request.
            holder.activity = Activity::Pending { lease_end: self.checks + LEASE_CHECKS };
        }
        self.attempts += 1;
        self.driver = Some(Driver { probe: driver, rounds: 0, unchanged_since: self.stalled_for() });
        true
    }

    pub(in crate::object::turn) fn release_attempt(&mut self) {
        self.attempts -= 1;
        if self.attempts == 0 {
            (self.driver, self.stall) = (None, None);
            self.advance();
        }
    }

    fn stalled_for(&self) -> Duration {
        self.stall.map_or(Duration::ZERO, |stall| stall.duration)
    }

    /// Returns the driver of a cancelled write that an earlier check has found in flight, too.
    pub(super) fn driver_of_stalled_write(&self) -> Option<DriverProbe> {
        // An operation that still waits for its response may only be on a busy runtime.
        let is_cancelled = self.holder.is_none();
        self.driver
            .as_ref()
            .filter(|_| is_cancelled && !self.stalled_for().is_zero())
            .map(|driver| driver.probe.clone())
    }

    /// Records how many rounds the driver of the write in flight has run. Returns for how long it has run none.
    pub(in crate::object::turn) fn record_driver_rounds(&mut self, rounds: u64) -> Duration {
        let stalled_for = self.stalled_for();
        let Some(driver) = &mut self.driver else { return Duration::ZERO };
        if driver.rounds != rounds {
            (driver.rounds, driver.unchanged_since) = (rounds, stalled_for);
        }
        stalled_for.saturating_sub(driver.unchanged_since)
    }
}

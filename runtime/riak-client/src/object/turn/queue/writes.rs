//! [`WriteInFlight`]: keeps the turn on a key from passing on until its write has ended.
//!
//! A write consists of one or more *attempts*, because it can be retried. A connection asks the queue to *admit* each attempt
//! before it sends it. It *releases* the attempt when that is answered, fails or times out, even if the operation that has
//! sent it was cancelled meanwhile.

use riak_runtime::client::DriverProbe;

use super::{QueueState, TurnNumber};

pub(super) struct WriteInFlight {
    /// How many attempts are admitted and not released. Never zero.
    attempts: usize,
    /// The task that owns the socket of the latest attempt.
    pub(super) driver: DriverProbe,
}

/// The turn in which a write was computed has ended, so the write must not be sent.
pub(crate) struct TurnEnded;

impl QueueState {
    /// Counts an attempt at the write of `turn` as in flight.
    #[inline]
    pub(crate) fn admit_attempt(&mut self, turn: TurnNumber, driver: DriverProbe) -> Result<(), TurnEnded> {
        let holder = self.holder.as_mut().filter(|_| self.turn == turn).ok_or(TurnEnded)?;
        // The original request has reached a connection, so the program's wrappers have not replaced it with a copy.
        holder.rule_out_copy(&self.clock);
        let earlier_attempts = self.write_in_flight.as_ref().map_or(0, |write| write.attempts);
        self.write_in_flight = Some(WriteInFlight { attempts: earlier_attempts + 1, driver });
        Ok(())
    }

    /// Ends an admitted attempt. After the last one, the turn may pass on.
    #[inline]
    pub(crate) fn release_attempt(&mut self) {
        match &mut self.write_in_flight {
            Some(write) if write.attempts > 1 => write.attempts -= 1,
            _ => {
                self.write_in_flight = None;
                self.stall = None;
                self.advance();
            }
        }
    }
}

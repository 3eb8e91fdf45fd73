//! [`QueueState::poll_waiter`]: what happens when an operation that waits for the turn on a key is polled.
//!
//! The queue has no task of its own, so the waiters watch the *holder*, which is the operation that has the turn. Every few
//! milliseconds, one of them makes a *check*, which wakes the holder. A holder that is not polled for several checks loses
//! the turn.

use std::task::Waker;

use riak_runtime::client::DriverProbe;
use tokio::time::Instant;

use super::clock::CheckDuty;
use super::{Holder, Obstacle, Operation, QueueState, Stall, Ticket, TurnNumber, Waiter};

pub(crate) enum WaitStatus {
    Turn(TurnNumber),
    /// The operation has waited for the shared write of a group, and that group has ended.
    GroupEnded,
    /// The operation is polled from within the holder's function, so the holder cannot end first.
    WithinHolder,
    Waiting(Waiting),
}

/// What a waiter has to know until its next poll.
pub(crate) struct Waiting {
    pub(crate) next_poll_at: Instant,
    pub(crate) stall: Option<Stall>,
    /// The task that has to read the response to the write in flight, if it is time to find out whether that task still runs.
    pub(crate) driver_to_probe: Option<DriverProbe>,
}

impl QueueState {
    /// Records that a waiting operation is polled, and makes a check if that is its duty.
    pub(crate) fn poll_waiter(&mut self, operation: &Operation, waker: &Waker, now: Instant) -> WaitStatus {
        if self.has_group_ended(operation) {
            return WaitStatus::GroupEnded;
        }
        if let Some(turn) = self.try_run(operation) {
            return WaitStatus::Turn(turn);
        }
        if self.holder.as_ref().is_some_and(Holder::is_running_on_this_thread) {
            return WaitStatus::WithinHolder;
        }

        let duty = self.clock.duty(self.waiters.get(operation).map(|waiter| waiter.lease), now);
        if duty == CheckDuty::Now {
            self.check(operation.ticket, now);
        }
        let sleep = self.clock.sleep(operation.ticket, self.waiters.len(), now);
        self.waiters.insert(Waiter { operation: *operation, waker: waker.clone(), lease: sleep.lease });

        // If the holder has left or is parked, this may give the turn to this very operation.
        self.advance();
        if let Some(turn) = self.resume(operation.ticket) {
            return WaitStatus::Turn(turn);
        }
        let driver_to_probe = match duty {
            CheckDuty::NotDue => None,
            // Also without a check, because a waiter that finds a long stall gives up at its first poll.
            CheckDuty::Now | CheckDuty::AtNextPoll => self.write_in_flight.as_ref().map(|write| write.driver.clone()),
        };
        WaitStatus::Waiting(Waiting { next_poll_at: sleep.until, stall: self.stall, driver_to_probe })
    }

    fn check(&mut self, checker: Ticket, now: Instant) {
        self.clock.record_check(checker, now);
        if let Some(holder) = &mut self.holder {
            if holder.has_overdue_copy(now) {
                holder.rule_out_copy(&self.clock);
            }
            self.to_wake.extend(holder.waker.clone());
        }
        self.stall = self.obstacle().map(|obstacle| Stall::after_check(self.stall, obstacle));
    }

    fn obstacle(&self) -> Option<Obstacle> {
        if self.write_in_flight.is_some() { Some(Obstacle::Write) } else { self.holder.as_ref()?.obstacle() }
    }
}

#[cfg(test)]
mod tests {
    use super::super::clock::CHECK_INTERVAL;
    use super::super::{LeaseLength, Role, Suspension};
    use super::*;

    /// One pass of the executor through its tasks takes twelve intervals, in each of which it polls one waiter.
    #[test]
    fn a_holder_on_a_busy_executor_is_overtaken_only_when_it_is_no_longer_polled() {
        let (mut queue, mut now) = (QueueState::default(), Instant::now());
        let operation = |ticket| Operation { ticket, role: Role::Exclusive };
        let mut poll_waiters = |queue: &mut QueueState| {
            (1..=12).any(|ticket| {
                now += CHECK_INTERVAL;
                matches!(queue.poll_waiter(&operation(ticket), Waker::noop(), now), WaitStatus::Turn(_))
            })
        };
        for _ in 0..20 {
            assert_eq!(queue.try_run(&operation(0)), Some(1));
            queue.suspend(Suspension::Waiting(LeaseLength::NORMAL), Waker::noop());
            assert!(!poll_waiters(&mut queue));
        }
        assert!((0..4).any(|_| poll_waiters(&mut queue)));
    }
}

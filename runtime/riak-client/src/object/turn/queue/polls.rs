//! [`QueueState::poll_waiter`]: what happens when an operation that waits for the turn on a key is polled.
//!
//! The queue has no task of its own, so the waiters watch the *holder*, which is the operation that has the turn. Every
//! 25 ms, one waiter makes a *check*, which wakes the holder. A holder that is not polled for several checks is
//! *parked*, and loses the turn. Each waiter has a *lease* too, which shows that it is still polled.

use std::task::Waker;

use riak_runtime::client::DriverProbe;
use tokio::time::Instant;

use super::clock::CheckDuty;
use super::{Holder, Obstacle, Operation, QueueState, Stall, Ticket, TurnNumber, Waiter};

pub(crate) enum WaitStatus {
    Turn(TurnNumber),
    /// The operation has waited for the shared write of a group, and that group has ended.
    GroupEnded,
    /// The program's function in the holder's update waits for this operation, so waiting for the holder would never end.
    WithinHolder,
    /// The operation is polled so rarely that it has lost each of several turns.
    OvertakenTooOften,
    Waiting(Waiting),
}

/// What a waiter has to know until its next poll.
pub(crate) struct Waiting {
    pub(crate) next_poll_at: Instant,
    pub(crate) stall: Option<Stall>,
    /// The *driver* is the task that reads the response to the write in flight. If this is set, the waiter has to test whether
    /// that task still runs.
    pub(crate) driver_to_probe: Option<DriverProbe>,
}

impl QueueState {
    /// Records that a waiting operation is polled, and makes a check if that is its duty.
    pub(crate) fn poll_waiter(&mut self, operation: &Operation, waker: &Waker, now: Instant) -> WaitStatus {
        if self.has_group_ended(operation) {
            return WaitStatus::GroupEnded;
        }
        // The key is free, or the turn was handed to this operation while it slept.
        if let Some(turn) = self.try_run(operation) {
            return WaitStatus::Turn(turn);
        }
        if self.is_overtaken_too_often(operation) {
            return WaitStatus::OvertakenTooOften;
        }
        if self.holder.as_ref().is_some_and(Holder::is_running_on_this_thread) {
            return WaitStatus::WithinHolder;
        }

        let duty = self.clock.duty(self.waiters.get(operation).map(|waiter| waiter.lease), now);
        if duty == CheckDuty::Now {
            self.check(operation.ticket, now);
        }
        // After the check, so that the new lease counts from it.
        let next_poll_at = self.renew_waiter(operation, waker, now);
        // If the holder is parked, `advance` hands the turn to the first waiter, which may be this operation. `resume` then marks it
        // as running.
        self.advance();
        match self.resume(operation.ticket) {
            Some(turn) => WaitStatus::Turn(turn),
            None => WaitStatus::Waiting(Waiting {
                next_poll_at,
                stall: self.stall,
                driver_to_probe: self.driver_to_probe(duty),
            }),
        }
    }

    /// Puts an operation into the queue with a new lease, and returns when it has to be polled again.
    fn renew_waiter(&mut self, operation: &Operation, waker: &Waker, now: Instant) -> Instant {
        let sleep = self.clock.sleep(operation.ticket, self.lease_length(operation), self.waiters.len(), now);
        self.waiters.insert(Waiter { operation: *operation, waker: waker.clone(), lease: sleep.lease });
        sleep.until
    }

    /// Returns the driver of the write in flight whenever a check is due, even if this waiter does not make the check. After a
    /// long stall, each new waiter gives up at its first poll, so no waiter makes checks any more.
    fn driver_to_probe(&self, duty: CheckDuty) -> Option<DriverProbe> {
        self.write_in_flight.as_ref().filter(|_| duty != CheckDuty::NotDue).map(|write| write.driver.clone())
    }

    /// Counts a check, wakes the holder, and records what keeps the turn from passing on.
    fn check(&mut self, checker: Ticket, now: Instant) {
        self.clock.record_check(checker, now);
        if let Some(holder) = &mut self.holder {
            // A holder whose write the queue cannot follow keeps the turn only until its deadline.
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
    use super::super::{Role, Suspension};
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
            queue.suspend(Suspension::Waiting, Waker::noop());
            assert!(!poll_waiters(&mut queue));
        }
        assert!((0..4).any(|_| poll_waiters(&mut queue)));
    }
}

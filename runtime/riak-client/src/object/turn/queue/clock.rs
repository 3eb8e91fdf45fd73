//! [`LeaseClock`]: decides when an operation counts as *parked*, which means that its future is no longer polled.
//!
//! The operations that wait for a key make a *check* every 25 ms, which wakes the operation that has the turn. Each poll
//! gives an operation a new [`Lease`], and an operation whose lease has expired is parked:
//!
//! | check | A, which has the turn | B, which waits |
//! |--|--|--|
//! | | is polled for the last time, and gets a lease of three checks | arrives |
//! | 1 | is woken | makes the check |
//! | 2 | is woken | makes the check |
//! | 3 | is parked | makes the check, and gets the turn |
//!
//! Leases count checks and not time, so that a pause of the whole process uses up only one check.
//!
//! Each waiter needs a timer of its own, because all other waiters may be parked. So that thousands of waiters do not occupy
//! the executor, most of them sleep through some checks, and get longer leases.

use std::time::Duration;

use tokio::time::Instant;

use super::operation::Ticket;

pub(super) const CHECK_INTERVAL: Duration = Duration::from_millis(25);

/// A waiter sleeps through up to one check for each this many waiters. So about as many waiters are polled for each check,
/// however many there are.
const WAITERS_PER_CHECK: usize = 1000;

/// How many checks a lease lasts.
#[derive(Clone, Copy)]
pub(super) struct LeaseLength(usize);

impl LeaseLength {
    /// Three checks span two whole intervals.
    pub(super) const NORMAL: Self = Self(3);

    /// Returns the length for an operation that has lost this many turns. It doubles up to 2.4 s, so that an operation
    /// that is polled rarely does not start over for ever.
    #[inline]
    pub(super) fn after(lost_turns: u32) -> Self {
        Self(Self::NORMAL.0 << lost_turns.min(5))
    }
}

#[derive(Clone, Copy)]
pub(super) struct Lease {
    /// The number of checks that were made before the lease began.
    start: usize,
    length: LeaseLength,
}

/// Whether a waiter that is polled has to make a check.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CheckDuty {
    NotDue,
    Now,
    /// A check is due, but this is the waiter's first poll since the last check. Only a second poll proves that the executor,
    /// however busy, has had time for the operation that the last check has woken.
    AtNextPoll,
}

/// When a waiter has to be polled again, and its lease until then.
pub(super) struct Sleep {
    pub(super) until: Instant,
    pub(super) lease: Lease,
}

#[derive(Default)]
pub(super) struct LeaseClock {
    /// How many checks were made.
    checks: usize,
    /// `None` before the first check.
    next_check: Option<NextCheck>,
}

#[derive(Clone, Copy)]
struct NextCheck {
    due_at: Instant,
    /// The waiter that has made the last check. It does not sleep through the next one, so that the checks go on.
    checker: Ticket,
}

impl LeaseClock {
    /// Returns a lease that begins now.
    #[inline]
    pub(super) fn lease(&self, length: LeaseLength) -> Lease {
        Lease { start: self.checks, length }
    }

    pub(super) fn has_expired(&self, lease: Lease) -> bool {
        self.checks >= lease.start + lease.length.0
    }

    /// Returns the duty of a waiter. `lease` is from its previous poll, and `None` if it is not in the queue.
    pub(super) fn duty(&self, lease: Option<Lease>, now: Instant) -> CheckDuty {
        if self.future_check(now).is_some() {
            CheckDuty::NotDue
        } else if lease.is_some_and(|lease| lease.start == self.checks) {
            CheckDuty::Now
        } else {
            CheckDuty::AtNextPoll
        }
    }

    pub(super) fn record_check(&mut self, checker: Ticket, now: Instant) {
        self.checks += 1;
        self.next_check = Some(NextCheck { due_at: now + CHECK_INTERVAL, checker });
    }

    /// Returns the sleep of a waiter, in a queue of `waiter_count` waiters.
    pub(super) fn sleep(&self, waiter: Ticket, length: LeaseLength, waiter_count: usize, now: Instant) -> Sleep {
        let (next_check_at, skipped_checks) = match self.future_check(now) {
            // The check is overdue, so this waiter may be the only one that is polled.
            None => (now + CHECK_INTERVAL, 0),
            Some(next) if next.checker == waiter => (next.due_at, 0),
            // Random, so that waiters that have arrived together wake for different checks.
            Some(next) => {
                let max = waiter_count / WAITERS_PER_CHECK;
                (next.due_at, fastrand::usize(max / 2..=max))
            }
        };
        Sleep {
            until: next_check_at + CHECK_INTERVAL * u32::try_from(skipped_checks).unwrap_or(u32::MAX),
            lease: self.lease(LeaseLength(length.0 + skipped_checks)),
        }
    }

    /// Returns the next check if it is not due yet.
    fn future_check(&self, now: Instant) -> Option<NextCheck> {
        self.next_check.filter(|next| now < next.due_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_number_of_polls_for_each_check_does_not_grow_with_the_waiters() {
        let (mut clock, now) = (LeaseClock::default(), Instant::now());
        clock.record_check(0, now);
        for count in [10, 1000, 30_000] {
            let checks_slept = |ticket| {
                (clock.sleep(ticket, LeaseLength::NORMAL, count, now).until - now).div_duration_f64(CHECK_INTERVAL)
            };
            assert!(checks_slept(0) < 1.5, "the checker sleeps through no check");
            let polls_per_check: f64 = (1..).take(count).map(|ticket| 1.0 / checks_slept(ticket)).sum();
            assert!(polls_per_check < 2000.0, "{count}: {polls_per_check}");
        }
    }
}

//! [`Wakers`]: the wakers that have to be called or dropped once a connection's lock is released.
//!
//! Calling or dropping a waker runs code of the executor, which must not run under the lock. So code that holds the
//! lock only records here what has to happen. Two kinds of tasks wait: *callers* for the results of their calls, and
//! the *driver*, which owns the socket, for work.
//!
//! For example, a caller adds a request and sets `is_driver_needed`. Just before it unlocks, it gets the driver's
//! waker from [`Wakers::take_driver`], and it calls that waker afterwards. A second caller gets `None` until the driver
//! has run and registered again, so the driver is woken only once.

use std::task::Waker;

use crate::client::connection::driver_probe::IgnoredProbes;
use crate::client::outgoing::Admission;

#[derive(Debug, Default)]
pub(crate) struct Wakers {
    /// The driver's waker; `None` if it has been taken since the driver last registered.
    driver: Option<Waker>,
    /// Whether there is work that the driver has not seen, so that it has to be woken.
    pub(super) is_driver_needed: bool,
    /// The wakers of the callers for whom a response or an error has arrived.
    pub(super) callers: Vec<Waker>,
    /// `None` unless the driver was probed after it last registered.
    pub(in crate::client::connection) ignored_probes: Option<IgnoredProbes>,
    pub(crate) discarded: Vec<Discarded>,
}

/// A value that only has to be dropped.
#[derive(Debug)]
#[expect(dead_code, reason = "the fields are only dropped")]
pub(crate) enum Discarded {
    Waker(Waker),
    /// Dropping it can wake the tasks that wait for its write.
    Admission(Admission),
}

impl Wakers {
    /// Stores the waker of the driver, which has seen all work so far.
    pub(crate) fn register_driver(&mut self, waker: &Waker) {
        self.is_driver_needed = false;
        self.ignored_probes = None;
        let replaced = replace_waker(&mut self.driver, waker);
        self.discard(replaced);
    }

    /// Keeps a waker until it can be dropped outside of the lock.
    pub(super) fn discard(&mut self, waker: Option<Waker>) {
        if let Some(waker) = waker {
            self.discarded.push(Discarded::Waker(waker));
        }
    }

    /// Keeps an admission until it can be released outside of the lock.
    pub(super) fn release(&mut self, admission: Admission) {
        self.discarded.push(Discarded::Admission(admission));
    }

    /// Has the driver woken, and keeps `probes` until it runs.
    pub(in crate::client::connection) fn probe_driver(&mut self, probes: IgnoredProbes) {
        self.is_driver_needed = true;
        self.ignored_probes = Some(probes);
    }

    /// Returns the driver's waker if the driver has to be woken.
    pub(crate) fn take_driver(&mut self) -> Option<Waker> {
        if self.is_driver_needed { self.driver.take() } else { None }
    }

    /// Moves the wakers of the callers that have to be woken to `to_wake`.
    pub(crate) fn take_callers(&mut self, to_wake: &mut Vec<Waker>) {
        if !self.callers.is_empty() {
            to_wake.append(&mut self.callers);
        }
    }
}

/// Stores `waker`, unless the stored one wakes the same task. Returns the replaced waker, for [`Wakers::discard`].
pub(super) fn replace_waker(stored: &mut Option<Waker>, waker: &Waker) -> Option<Waker> {
    match stored {
        Some(stored) if stored.will_wake(waker) => None,
        _ => stored.replace(waker.clone()),
    }
}

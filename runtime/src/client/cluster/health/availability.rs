//! [`Availability`]: a node's circuit breaker behind a lock, and the outages that it reports to tracing.

use std::sync::atomic::{AtomicBool, Ordering};

use super::breaker::{Breaker, Health};
use crate::client::clock::now;
use crate::client::cluster::nodes::Member;
use crate::client::cluster::reporting::observe;
use crate::client::connection::{Mutex, MutexGuard, lock};
use crate::client::error::{CallError, ConnectionError};

#[derive(Debug, Default)]
pub(crate) struct Availability {
    breaker: Mutex<Breaker>,
    /// A copy of [`Breaker::is_suspect`]. While it is `false`, calls do not take the breaker's lock.
    is_suspect: AtomicBool,
    /// Why the last call failed while the breaker was open. It keeps the error after the node has recovered.
    pub(crate) outage_error: Mutex<Option<CallError>>,
}

impl Member {
    pub(crate) fn breaker(&self) -> MutexGuard<'_, Breaker> {
        lock(&self.availability.breaker)
    }

    /// Reports whether the breaker lets calls pass.
    pub(crate) fn is_up(&self) -> bool {
        !self.is_suspect() || self.breaker().is_closed()
    }

    /// Reports whether the breaker is open or has counted failures.
    pub(crate) fn is_suspect(&self) -> bool {
        self.availability.is_suspect.load(Ordering::Relaxed)
    }

    /// Tells the breaker what the end of a call shows. Returns whether the node has recovered.
    pub(crate) fn record_health(&self, health: Health, error: Option<&CallError>) -> bool {
        if health == Health::Unknown || health == Health::Good && !self.is_suspect() {
            return false;
        }
        // Without a probe, nothing else can show which node has failed.
        let health = if health == Health::Unclear && self.protocol.probe().is_none() { Health::Bad } else { health };
        let mut breaker = self.breaker();
        let (was_closed, was_outage) = (breaker.is_closed(), breaker.is_outage);
        breaker.record(health, now(), &self.config.breaker);
        let (is_closed, is_outage) = (breaker.is_closed(), breaker.is_outage);
        self.availability.is_suspect.store(breaker.is_suspect(), Ordering::Relaxed);
        // Unlocked first, because a tracing subscriber may call `Cluster::stats`.
        drop(breaker);

        if let Some(error) = error.filter(|_| !is_closed) {
            let previous = lock(&self.availability.outage_error).replace(error.clone());
            // An outage is reported again if somebody now has to remove its cause, such as a wrong password.
            let has_become_permanent = is_permanent(error) && !previous.as_ref().is_some_and(is_permanent);
            if is_outage && (!was_outage || has_become_permanent) {
                observe::node_is_down(self.node(), error);
            }
        } else if was_outage && !is_outage {
            observe::node_is_back(self.node());
        }
        is_closed && !was_closed
    }
}

/// Reports whether connecting fails until somebody changes the configuration, such as a password.
pub(crate) fn is_permanent(error: &CallError) -> bool {
    error.connection_error().is_some_and(ConnectionError::is_permanent)
}

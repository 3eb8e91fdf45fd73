//! [`Availability`]: a node's circuit breaker behind a lock, and the outages that it reports to tracing.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::breaker::{Breaker, BreakerConfig, Health, Outage};
use super::observe::{self, RedactedError};
use crate::client::clock::now;
use crate::client::error::{CallError, ConnectionError};
use crate::client::node::Node;

#[derive(Debug)]
pub(super) struct Availability {
    node: Node,
    config: BreakerConfig,
    breaker: Mutex<Breaker>,
    /// A copy of [`Breaker::is_suspect`]. While it is `false`, calls do not take the breaker's lock.
    is_suspect: AtomicBool,
    /// Why the last call failed while the breaker was open. It keeps the error after the node has recovered.
    outage_error: Mutex<Option<CallError>>,
}

impl Availability {
    pub(super) fn new(node: Node, config: BreakerConfig) -> Self {
        Self {
            node,
            breaker: Mutex::new(Breaker::new(&config)),
            config,
            is_suspect: AtomicBool::new(false),
            outage_error: Mutex::default(),
        }
    }

    pub(super) fn breaker(&self) -> MutexGuard<'_, Breaker> {
        self.breaker.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reports whether the breaker lets calls pass.
    pub(super) fn is_up(&self) -> bool {
        !self.is_suspect() || self.breaker().is_closed()
    }

    /// Reports whether the breaker is open or has counted failures.
    pub(super) fn is_suspect(&self) -> bool {
        self.is_suspect.load(Ordering::Relaxed)
    }

    /// Records what the end of a call shows. Returns whether the node has recovered.
    pub(super) fn record(&self, health: Health, error: Option<&CallError>) -> bool {
        let changes_nothing = match health {
            Health::Unknown => true,
            Health::Good => !self.is_suspect(),
            Health::Bad | Health::Unclear | Health::Lost { .. } | Health::Down => false,
        };
        if changes_nothing {
            return false;
        }
        let mut breaker = self.breaker();
        let was_closed = breaker.is_closed();
        let outage = breaker.record(health, now(), &self.config);
        let is_closed = breaker.is_closed();
        self.is_suspect.store(breaker.is_suspect(), Ordering::Relaxed);
        // Unlocked first, because a tracing subscriber may call `Cluster::stats`.
        drop(breaker);
        let is_new_reason = !is_closed && error.is_some_and(|error| self.store_outage_error(error));
        match (outage, error) {
            (Outage::Began, Some(error)) => observe::node_is_down(&self.node, error),
            (Outage::Continues, Some(error)) if is_new_reason => observe::node_is_down(&self.node, error),
            (Outage::Ended, _) => observe::node_is_back(&self.node),
            _ => {}
        }
        is_closed && !was_closed
    }

    /// Stores why the node is down. Returns whether the reason has become one that somebody has to remove, such as a
    /// wrong password.
    fn store_outage_error(&self, error: &CallError) -> bool {
        let previous = self.lock_outage_error().replace(error.clone());
        is_permanent(error) && !previous.as_ref().is_some_and(is_permanent)
    }

    /// Returns why the last call failed while the breaker was open or about to open.
    pub(super) fn outage_error(&self) -> Option<String> {
        self.lock_outage_error().as_ref().map(|error| RedactedError(error).to_string())
    }

    fn lock_outage_error(&self) -> MutexGuard<'_, Option<CallError>> {
        self.outage_error.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Reports whether connecting fails until somebody changes the configuration, such as a password.
pub(super) fn is_permanent(error: &CallError) -> bool {
    error.connection_error().is_some_and(ConnectionError::is_permanent)
}

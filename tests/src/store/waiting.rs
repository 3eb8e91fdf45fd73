//! How a request waits for frozen nodes: until they respond, or until the request's timeout.
//!
//! | the request | meanwhile | when a node is thawed |
//! |--|--|--|
//! | has changed nothing yet: a read, a scan, or a write without a coordinator | fails with [`Refusal::Timeout`] | it is made again |
//! | is a write that too few replicas have acknowledged | is [`Written`], with [`MissingAcks`] | the node acknowledges it |
//!
//! An isolated node looks frozen to the others, and they do to it.
//!
//! Invariant: a write is applied once, however long it waits.

use std::time::Duration;

use tokio::time::Instant;

use super::members::PreflistEntry;
use super::replication::Arrival;
use super::{State, Store};
use crate::bucket::Location;
use crate::object::Object;
use crate::quorum::WriteTally;
use crate::refusal::Refusal;
use crate::siblings::Policy;

/// When Riak stops waiting for the replicas of a request.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Deadline {
    At(Instant),
    Never,
}

impl Deadline {
    /// The timeout of most requests that do not set one.
    const DEFAULT_TIMEOUT_MS: u32 = 60_000;

    /// Returns the deadline of a read or write with this timeout in milliseconds.
    pub(crate) fn of_request(timeout: Option<u32>) -> Self {
        Self::of_scan(timeout.filter(|millis| *millis > 0).or(Some(Self::DEFAULT_TIMEOUT_MS)))
    }

    /// Returns the deadline of a scan with this timeout in milliseconds. A timeout of 0 means none.
    pub(crate) fn of_scan(timeout: Option<u32>) -> Self {
        match timeout {
            None | Some(0) => Self::Never,
            Some(millis) => Self::At(Instant::now() + Duration::from_millis(millis.into())),
        }
    }

    /// Waits for `event`, and returns whether it has occurred before the deadline.
    async fn wait_for(self, event: impl Future<Output = ()>) -> bool {
        match self {
            Self::At(deadline) => tokio::time::timeout_at(deadline, event).await.is_ok(),
            Self::Never => {
                event.await;
                true
            }
        }
    }
}

/// A write that the replicas have stored, except those at frozen nodes.
#[derive(Debug)]
pub(crate) struct Written<T> {
    /// The response, once the write has its quorum.
    pub(super) response: T,
    /// `None` if the write has its quorum.
    pub(super) missing_acks: Option<Box<MissingAcks>>,
}

/// What a write still needs for its quorum.
#[derive(Debug)]
pub(super) struct MissingAcks {
    pub(super) tally: WriteTally,
    /// The replicas at frozen nodes.
    pub(super) replicas: Vec<PreflistEntry>,
    pub(super) location: Location,
    pub(super) object: Object,
    pub(super) policy: Policy,
}

impl<T> Written<T> {
    pub(super) fn acknowledged(response: T) -> Self {
        Self { response, missing_acks: None }
    }

    pub(super) fn map<U>(self, convert: impl FnOnce(T) -> U) -> Written<U> {
        Written { response: convert(self.response), missing_acks: self.missing_acks }
    }

    /// Returns the response for a caller that cannot wait.
    pub(super) fn without_waiting(self) -> Result<T, Refusal> {
        if self.missing_acks.is_some() { Err(Refusal::Timeout) } else { Ok(self.response) }
    }
}

impl State {
    /// Lets the replicas at thawed nodes store a write, and returns the write's outcome.
    fn collect_acks(&mut self, acks: &mut MissingAcks) -> Result<(), Refusal> {
        let responds = |node| self.responds(node) && self.members.reaches(self.current_node, node);
        let thawed: Vec<_> = acks.replicas.extract_if(.., |entry| responds(entry.node())).collect();
        for entry in thawed {
            let is_stored = self.receive(entry.site, &acks.location, &acks.object, acks.policy, Arrival::Internal);
            acks.tally.add(entry.node(), entry.is_primary(), is_stored);
        }
        acks.tally.outcome()
    }
}

impl Store {
    /// Makes a request that changes nothing if it fails with [`Refusal::Timeout`], and waits for frozen nodes.
    pub(crate) async fn wait_for_replicas<T>(
        &self,
        deadline: Deadline,
        request: impl FnMut() -> Result<T, Refusal>,
    ) -> Result<T, Refusal> {
        self.repeat_while(|result| matches!(result, Err(Refusal::Timeout)), deadline, request).await
    }

    /// Makes a write, and waits for frozen nodes until it has its quorum.
    pub(crate) async fn wait_for_quorum<T>(
        &self,
        deadline: Deadline,
        write: impl FnMut() -> Result<Written<T>, Refusal>,
    ) -> Result<T, Refusal> {
        let Written { response, missing_acks } = self.wait_for_replicas(deadline, write).await?;
        if let Some(mut acks) = missing_acks {
            self.wait_for_replicas(deadline, || self.change(|state| state.collect_acks(&mut acks))).await?;
        }
        Ok(response)
    }

    /// Makes a request again after each thaw, as long as its result `is_timeout` and a frozen node
    /// can be the cause. Returns the last result.
    pub(crate) async fn repeat_while<T>(
        &self,
        is_timeout: impl Fn(&T) -> bool,
        deadline: Deadline,
        mut request: impl FnMut() -> T,
    ) -> T {
        loop {
            let thawed = self.thawed.notified();
            let result = request();
            if !is_timeout(&result) || !self.state().members.has_silent_node() {
                return result;
            }
            let is_thawed = deadline.wait_for(thawed).await;
            self.wait_until_up().await;
            if !is_thawed {
                return result;
            }
        }
    }

    /// Waits until no node that this node reaches is frozen.
    pub(crate) async fn wait_for_frozen_nodes(&self) {
        let is_any_frozen = || {
            let up = self.up_nodes();
            up.into_iter().any(|node| !self.state().responds(node))
        };
        self.repeat_while(|is_frozen| *is_frozen, Deadline::Never, is_any_frozen).await;
    }

    /// Waits while this node is frozen or stopped, which it may have become since the request arrived.
    async fn wait_until_up(&self) {
        loop {
            let thawed = self.thawed.notified();
            if self.state().responds(self.node) {
                return;
            }
            thawed.await;
        }
    }
}

//! [`Conditions`]: which faults the nodes and the network have at one moment. [`Timeline`]: how these faults change
//! during a run.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use crate::scenario::{Change, Fault};

/// A part of a run, as times since its start.
pub(crate) type Period = Range<Duration>;

/// The faults for which the other nodes wait.
pub(crate) const SILENT: [Fault; 2] = [Fault::Frozen, Fault::Isolated];

/// The faults for which the other nodes use fallbacks.
pub(crate) const ABSENT: [Fault; 5] =
    [Fault::Stopped, Fault::Starting, Fault::CutOff, Fault::Empty, Fault::EmptyAlmostStarted];

/// The faults with which a node outside of the cluster has the address of a member.
pub(crate) const EMPTY: [Fault; 2] = [Fault::Empty, Fault::EmptyAlmostStarted];

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Conditions {
    /// The faults, by the numbers of their nodes.
    pub(crate) faults: BTreeMap<usize, Fault>,
    /// The limit of each link in bytes per second.
    pub(crate) link_limit: Option<u64>,
    /// The nodes that have been [upgraded](Change::Upgrade), which is no fault.
    pub(crate) upgraded: BTreeSet<usize>,
}

impl Conditions {
    pub(crate) fn after(&self, change: Change) -> Self {
        let mut next = self.clone();
        match change {
            Change::Fail(node, fault) => drop(next.faults.insert(node, fault)),
            Change::Recover(node) => drop(next.faults.remove(&node)),
            Change::Upgrade(node) => drop(next.upgraded.insert(node)),
            Change::LimitLinks(limit) => next.link_limit = Some(limit),
            Change::RestoreLinks => next.link_limit = None,
        }
        next
    }

    pub(crate) fn without_faults(&self) -> Self {
        Self { upgraded: self.upgraded.clone(), ..Self::default() }
    }

    pub(crate) fn is_faultless(&self) -> bool {
        self.faults.is_empty() && self.link_limit.is_none()
    }

    pub(crate) fn fault(&self, node: usize) -> Option<Fault> {
        self.faults.get(&node).copied()
    }

    /// Returns the number of nodes that have one of these faults.
    pub(crate) fn count(&self, faults: &[Fault]) -> usize {
        self.faults.values().filter(|fault| faults.contains(fault)).count()
    }

    /// Reports whether a member is running, and so may handle requests of clients.
    pub(crate) fn is_running(&self, node: usize) -> bool {
        !matches!(
            self.fault(node),
            Some(Fault::Stopped | Fault::Frozen | Fault::Starting | Fault::Empty | Fault::EmptyAlmostStarted)
        )
    }

    /// Reports whether the replicas at one member respond to the requests that another member handles.
    pub(crate) fn replica_responds(&self, replica: usize, to: usize) -> bool {
        let is_cut_off = |node| matches!(self.fault(node), Some(Fault::CutOff | Fault::Isolated));
        self.is_running(replica) && (replica == to || !(is_cut_off(replica) || is_cut_off(to)))
    }
}

/// The conditions of a run, each with the time at which it began.
#[derive(Clone, Debug)]
pub(crate) struct Timeline {
    changes: Vec<(Duration, Conditions)>,
    /// How long the responses and errors from before a change may still be in transit.
    transit_time: Duration,
}

impl Timeline {
    pub(crate) fn new(transit_time: Duration) -> Self {
        Self { changes: vec![(Duration::ZERO, Conditions::default())], transit_time }
    }

    pub(crate) fn push(&mut self, since: Duration, conditions: Conditions) {
        self.changes.push((since, conditions));
    }

    pub(crate) fn current(&self) -> &Conditions {
        &self.changes.last().expect("it begins with an entry").1
    }

    pub(crate) fn at(&self, time: Duration) -> &Conditions {
        &self.changes.iter().rfind(|(since, _)| *since <= time).expect("it begins at zero").1
    }

    /// Returns the conditions that a client can notice in a period.
    pub(crate) fn during(&self, period: &Period) -> impl Iterator<Item = &Conditions> {
        let overlaps = |(phase, _): &(Period, _)| phase.start <= period.end && period.start <= phase.end;
        self.phases().filter(overlaps).map(|(_, conditions)| conditions)
    }

    /// Returns the faults of a node that a client can notice in a period.
    pub(crate) fn faults_of(&self, node: usize, period: &Period) -> impl Iterator<Item = Fault> {
        self.phases().filter_map(move |(phase, conditions)| {
            let fault = conditions.fault(node)?;
            let aftermath = match fault {
                Fault::Slow(request_time) => request_time,
                // A connection that has lost a response never works again.
                Fault::Unreliable => Duration::MAX,
                _ => Duration::ZERO,
            };
            (phase.start <= period.end && period.start <= phase.end.saturating_add(aftermath)).then_some(fault)
        })
    }

    pub(crate) fn is_healthy(&self, node: usize, period: &Period) -> bool {
        self.faults_of(node, period).next().is_none()
    }

    /// Reports whether a node has one of these faults in a period.
    pub(crate) fn has_fault(&self, node: usize, faults: &[Fault], period: &Period) -> bool {
        self.faults_of(node, period).any(|fault| faults.contains(&fault))
    }

    /// Returns the times from which a client can no longer notice one of the conditions.
    pub(crate) fn phase_ends(&self) -> impl Iterator<Item = Duration> {
        self.changes.iter().skip(1).map(|(since, _)| *since + self.transit_time + Duration::from_millis(1))
    }

    /// Reports whether nothing has a fault in a period.
    pub(crate) fn is_faultless(&self, period: &Period) -> bool {
        self.during(period).all(Conditions::is_faultless)
    }

    /// Reports whether a node was frozen or isolated and has ceased to be, up to this time.
    pub(crate) fn has_thaw_until(&self, time: Duration) -> bool {
        let changes = self.changes.windows(2).filter(|pair| pair[1].0 <= time);
        changes.map(|pair| (&pair[0].1, &pair[1].1)).any(|(before, after)| {
            before.faults.iter().any(|(node, fault)| SILENT.contains(fault) && after.fault(*node) != Some(*fault))
        })
    }

    /// Reports whether the links have become slower in a period.
    pub(crate) fn has_link_slowed(&self, period: &Period) -> bool {
        let speed = |(_, conditions): &(_, Conditions)| conditions.link_limit.unwrap_or(u64::MAX);
        self.changes.windows(2).any(|pair| period.contains(&pair[1].0) && speed(&pair[1]) < speed(&pair[0]))
    }

    fn phases(&self) -> impl Iterator<Item = (Period, &Conditions)> {
        let ends = self.changes.iter().skip(1).map(|(since, _)| *since + self.transit_time).chain([Duration::MAX]);
        self.changes.iter().zip(ends).map(|((since, conditions), end)| (*since..end, conditions))
    }
}

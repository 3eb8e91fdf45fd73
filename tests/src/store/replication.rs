//! Reads with read repair, replicated writes, and hinted handoff.
//!
//! Invariant: a replica merges each object that arrives into its stored object, so that no acknowledged write is lost,
//! in whichever order writes arrive.

use riak_client::riak::RpbBucketProps;

use super::State;
use super::members::{Health, PreflistEntry, count_reachable};
use super::replicas::Site;
use super::waiting::{MissingAcks, Written};
use crate::bucket::Location;
use crate::object::{Object, Stored};
use crate::quorum::{
    ReachableReplicas, ReadOptions, ReadQuorums, ReadTally, ReplicaResponse, WriteOptions, WriteQuorums, WriteTally,
};
use crate::refusal::Refusal;
use crate::siblings::{Policy, merge};

/// Where a write goes: to the coordinator, which adds it to the vclock, and then to the other replicas.
#[derive(Debug)]
pub(super) struct Route {
    pub(super) coordinator: Site,
    preflist: Vec<PreflistEntry>,
    quorums: WriteQuorums,
    pub(super) policy: Policy,
}

/// Why an object arrives at a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    /// A write of a client. The replica refuses the merged object if it exceeds a limit.
    Write,
    /// Read repair or handoff, which no limit applies to.
    Internal,
}

impl State {
    /// Reads an object, tombstones included, from as many replicas as the request asks for. Outdated replicas are
    /// repaired, and a tombstone that all replicas have is scheduled for reaping.
    ///
    /// # Errors
    ///
    /// If too few replicas respond.
    pub(super) fn read_and_repair(
        &mut self,
        location: &Location,
        props: &RpbBucketProps,
        options: &ReadOptions,
    ) -> Result<Option<Stored>, Refusal> {
        let quorums = ReadQuorums::new(props, options);
        if self.members.len() == 1 {
            let found = self.own_replica().get(location).cloned();
            let nodes = if found.is_some() || quorums.notfound_ok { quorums.n_val } else { 0 };
            quorums.check(ReachableReplicas { nodes, ..ReachableReplicas::all(quorums.n_val) })?;
            if let Some(tombstone) = found.as_ref().filter(|object| object.is_tombstone())
                && quorums.is_for_all_replicas()
            {
                self.reaper.schedule(self.clock.now(), location, &tombstone.clock());
            }
            return Ok(found);
        }
        let mut preflist = self.active_preflist(location, quorums.n_val, quorums.sloppy);
        quorums.check(count_reachable(&preflist))?;
        // This node's own replica responds first, and then fallbacks, which often have nothing to read. So their `not
        // found` can outvote a replica that has the object, as in a real cluster.
        preflist.sort_by_key(|entry| (entry.site.node != self.current_node, entry.is_primary()));
        let policy = Policy::of(&location.bucket, props);
        let mut reads = ReadTally::new(quorums);
        let (mut merged, mut response): (Option<Object>, _) = (None, None);
        let mut responses = Vec::with_capacity(preflist.len());
        for entry in preflist.into_iter().filter(|entry| self.responds(entry.site.node)) {
            let found = self.replicas.at(entry.site).get(location).map(Stored::object);
            let kind = match &found {
                None => ReplicaResponse::NotFound,
                Some(object) if object.is_tombstone() => ReplicaResponse::Tombstone,
                Some(_) => ReplicaResponse::Value,
            };
            reads.add(entry.site.node, entry.is_primary(), kind);
            merged = match (merged, &found) {
                (Some(merged), Some(found)) => Some(merge(&merged, found, policy)),
                (merged, found) => merged.or_else(|| found.clone()),
            };
            responses.push((entry, found));
            if response.is_none() {
                response = reads
                    .outcome()
                    .map(|outcome| outcome.map(|found| merged.as_ref().filter(|_| found).map(Stored::from)));
            }
        }
        if let Some(merged) = merged {
            for (entry, _) in responses.iter().filter(|(_, found)| found.as_ref() != Some(&merged)) {
                self.receive(entry.site, location, &merged, policy, Arrival::Internal);
            }
            // Replicas without the object do not count, because read repair has just given them a new actor in the
            // vclock.
            let replicas_with_object =
                responses.iter().filter(|(entry, found)| entry.is_primary() && found.is_some()).count();
            if merged.is_tombstone() && replicas_with_object == quorums.n_val as usize && quorums.is_for_all_replicas()
            {
                self.reaper.schedule(self.clock.now(), location, &merged.clock);
            }
        }
        response.unwrap_or(Err(Refusal::Timeout))
    }

    /// Returns where a write goes.
    ///
    /// # Errors
    ///
    /// If too few replicas can be reached for the write.
    pub(super) fn route(
        &self,
        location: &Location,
        props: &RpbBucketProps,
        options: &WriteOptions,
    ) -> Result<Route, Refusal> {
        let (quorums, policy) = (WriteQuorums::new(props, options), Policy::of(&location.bucket, props));
        if self.members.len() == 1 {
            quorums.check(ReachableReplicas::all(quorums.n_val))?;
            let coordinator = Site { node: 0, owner: 0 };
            return Ok(Route { coordinator, preflist: Vec::new(), quorums, policy });
        }
        let mut preflist = self.active_preflist(location, quorums.n_val, quorums.sloppy);
        quorums.check(count_reachable(&preflist))?;
        // The coordinator is this node if it has a replica, and otherwise the first node that responds.
        let responds = |entry: &PreflistEntry| self.responds(entry.site.node);
        let own_replica = preflist.iter().position(|entry| entry.site.node == self.current_node);
        let first = own_replica.or_else(|| preflist.iter().position(responds)).ok_or(Refusal::Timeout)?;
        let coordinator = preflist.remove(first);
        preflist.insert(0, coordinator);
        Ok(Route { coordinator: coordinator.site, preflist, quorums, policy })
    }

    /// Stores the coordinator's new version of an object at all replicas, and returns its stored form.
    ///
    /// # Errors
    ///
    /// If the coordinator refuses it, in which case nothing is stored; or if too many other replicas refuse it, in
    /// which case the object stays at the replicas that have stored it.
    pub(super) fn write(
        &mut self,
        location: &Location,
        object: &Object,
        route: &Route,
    ) -> Result<Written<Stored>, Refusal> {
        let stored = Stored::from(object);
        self.limits.check_write(location, object, &stored)?;
        self.set(route.coordinator, location, Some(stored.clone()));
        if route.preflist.is_empty() {
            return Ok(Written::acknowledged(stored));
        }
        let (mut writes, mut frozen) = (WriteTally::new(route.quorums), Vec::new());
        for (index, entry) in route.preflist.iter().enumerate() {
            if index == 0 {
                writes.add(entry.site.node, entry.is_primary(), true);
            } else if self.responds(entry.site.node) {
                let is_stored = self.receive(entry.site, location, object, route.policy, Arrival::Write);
                writes.add(entry.site.node, entry.is_primary(), is_stored);
            } else {
                // The node is frozen, so the write waits at the coordinator.
                let hint = Site { node: route.coordinator.node, owner: entry.site.owner };
                self.receive(hint, location, object, route.policy, Arrival::Internal);
                frozen.push(*entry);
            }
        }
        match writes.outcome() {
            Err(Refusal::Timeout) => {
                let (location, object) = (location.clone(), object.clone());
                let acks = MissingAcks { tally: writes, replicas: frozen, location, object, policy: route.policy };
                Ok(Written { response: stored, missing_acks: Some(Box::new(acks)) })
            }
            outcome => outcome.map(|()| Written::acknowledged(stored)),
        }
    }

    /// Merges an object that arrives from another replica, and returns whether it is stored.
    pub(super) fn receive(
        &mut self,
        site: Site,
        location: &Location,
        object: &Object,
        policy: Policy,
        arrival: Arrival,
    ) -> bool {
        let replica = self.replicas.at(site);
        let merged = match replica.get(location) {
            Some(_) if policy.last_write_wins && arrival == Arrival::Write => object.clone(),
            Some(stored) => merge(&stored.object(), object, policy),
            None => {
                let mut object = object.clone();
                // The replica has written this key before, and has lost its counter since, so it continues as a new
                // actor.
                if object.clock.dots().iter().any(|dot| dot.actor.starts_with(&replica.id)) {
                    let actor = self.identities.next_epoch(replica.id);
                    object.clock.tick(actor);
                }
                object
            }
        };
        let stored = Stored::from(&merged);
        if arrival == Arrival::Write && self.limits.check_write(location, &merged, &stored).is_err() {
            return false;
        }
        self.set(site, location, Some(stored));
        true
    }

    /// Moves the objects that wait for hinted handoff to their primary nodes, if these can be reached.
    fn hand_off(&mut self) {
        for site in self.replicas.sites().filter(|site| site.node != site.owner) {
            let both_respond =
                self.members.responds(site.node, site.owner) && self.members.responds(site.owner, site.node);
            if !both_respond || !self.members.reaches(site.node, site.owner) {
                continue;
            }
            let owner = Site { node: site.owner, owner: site.owner };
            let hints = self.replicas.at(site).objects().map(|(location, object)| (location, object.clone()));
            for (location, object) in hints.collect::<Vec<_>>() {
                let Ok(props) = self.props(&location.bucket) else { continue };
                let policy = Policy::of(&location.bucket, &props);
                self.receive(owner, &location, &object.object(), policy, Arrival::Internal);
                self.set(site, &location, None);
            }
        }
    }

    /// Runs the background work that is due: hinted handoff, and reaping tombstones that have not been overwritten.
    pub(super) fn run_background_work(&mut self) {
        let now = self.clock.now();
        if self.handoff_due.is_some_and(|due| due <= now) {
            self.handoff_due = None;
            self.hand_off();
        }
        while let Some((location, clock)) = self.reaper.take_due(now) {
            for site in self.replicas.sites().filter(|site| site.node == site.owner) {
                let unchanged = |object: &&Stored| object.is_tombstone() && object.clock() == clock;
                let found = self.replicas.at(site).get(&location).filter(unchanged);
                if found.is_some() && self.members.responds(site.node, site.node) {
                    self.set(site, &location, None);
                }
            }
        }
    }

    /// Sets the state of a node. Has no effect on a single node, because tests may use its store while the node
    /// is stopped.
    pub(super) fn set_health(&mut self, node: usize, health: Health) {
        if self.members.len() > 1 {
            self.members.set_health(node, health);
            self.schedule_handoff();
        }
    }

    /// Schedules hinted handoff.
    pub(super) fn schedule_handoff(&mut self) {
        self.handoff_due = Some(self.clock.now().saturating_add(self.handoff_delay));
    }
}

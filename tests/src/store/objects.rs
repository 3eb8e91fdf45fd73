//! Get, put and delete.
//!
//! Invariant: the checks run in Riak's order, because the first one that fails decides the response. A refused request
//! changes nothing.

use std::sync::Arc;
use std::time::Duration;

use riak_client::riak::{RpbBucketProps, RpbPair};
use riak_client::riak_kv::{RpbContent, RpbDelReq, RpbGetReq, RpbGetResp, RpbPutReq, RpbPutResp};
use riak_runtime::{Blob, Quorum};

use super::replication::Route;
use super::waiting::Written;
use super::{Site, State};
use crate::bucket::{Bucket, Location, check_names};
use crate::conditional;
use crate::index::{IndexTerm, parse_entries};
use crate::object::{Object, Sibling, Stored};
use crate::quorum::{ReadOptions, WriteOptions};
use crate::refusal::Refusal;
use crate::siblings::{after_write, merge, with_replicated};
use crate::vclock::{Dot, Vclock};

/// Decodes the clock that a client sent.
fn decode_context(bytes: Option<&Blob>) -> Result<Vclock, Refusal> {
    let crash = || Refusal::Crash("error:data_error:[{zlib,inflateEnd_nif}]".to_owned());
    Vclock::decode(bytes.map(Blob::as_slice)).ok_or_else(crash)
}

impl State {
    pub(super) fn get(&mut self, request: &RpbGetReq) -> Result<RpbGetResp, Refusal> {
        check_names(request.r#type.as_ref(), &request.bucket, Some(&request.key))?;
        let location = Location::named(request.r#type.as_ref(), &request.bucket, &request.key);
        let props = self.props(&location.bucket)?;
        let &RpbGetReq { n_val, r, pr, node_confirms, notfound_ok, basic_quorum, sloppy_quorum, .. } = request;
        let options = ReadOptions { n_val, r, pr, node_confirms, notfound_ok, basic_quorum, sloppy_quorum };
        let Some(stored) = self.read_and_repair(&location, &props, &options)? else {
            return Ok(RpbGetResp::default());
        };
        self.limits.check_read(&location, &stored);
        if stored.is_tombstone() {
            let vclock = (request.deletedvclock == Some(true)).then(|| stored.clock().encode());
            return Ok(RpbGetResp { vclock, ..RpbGetResp::default() });
        }
        // No clock means the empty clock. An object has the empty clock after a put with `asis` and without a clock.
        let seen = decode_context(request.if_modified.as_ref())?;
        let (content, clock) = stored.contents(request.head == Some(true));
        if seen == clock {
            return Ok(RpbGetResp { unchanged: Some(true), ..RpbGetResp::default() });
        }
        Ok(RpbGetResp { content, vclock: Some(clock.encode()), ..RpbGetResp::default() })
    }

    /// Checks the names and the condition of a put. Returns its bucket, the bucket's properties, and the clock that the
    /// client sent.
    fn check_put(&mut self, request: &RpbPutReq) -> Result<(Bucket, Arc<RpbBucketProps>, Vclock), Refusal> {
        check_names(request.r#type.as_ref(), &request.bucket, request.key.as_ref())?;
        let bucket = Bucket::named(request.r#type.as_ref(), &request.bucket);
        let props = self.props(&bucket)?;
        let context = decode_context(request.vclock.as_ref())?;
        let is_consistent = props.consistent == Some(true);
        let stored = match &request.key {
            Some(key) if is_consistent || conditional::is_conditional(request) => {
                let location = Location { bucket: bucket.clone(), key: key.clone() };
                let options = ReadOptions {
                    n_val: request.n_val,
                    sloppy_quorum: request.sloppy_quorum,
                    ..ReadOptions::default()
                };
                let found = self.read_and_repair(&location, &props, &options);
                match found {
                    // A failed read counts as `not found`. A read that waits for frozen nodes has not failed yet.
                    Err(refusal) if request.if_none_match == Some(true) && refusal != Refusal::Timeout => None,
                    found => found?,
                }
            }
            _ => None,
        };
        let stored = stored.as_ref();
        if !is_consistent {
            conditional::check(request, &context, stored)?;
        } else if request.if_not_modified.is_some() {
            return Err(Refusal::Crash("error:{case_clause,{true,undefined,true,false}}".to_owned()));
        } else {
            conditional::check_consistent(&context, stored)?;
        }
        Ok((bucket, props, context))
    }

    pub(super) fn check_before_put(&mut self, request: &RpbPutReq) -> Result<Option<Duration>, Refusal> {
        let Some(gap) = self.conditional_put_mode.gap(request) else { return Ok(None) };
        let (_, props, _) = self.check_put(request)?;
        Ok((props.consistent != Some(true)).then_some(gap))
    }

    pub(super) fn put(&mut self, request: &RpbPutReq) -> Result<Written<RpbPutResp>, Refusal> {
        let (bucket, props, seen) = self.check_put(request)?;
        let &RpbPutReq { n_val, w, dw, pw, node_confirms, sloppy_quorum, .. } = request;
        let options = WriteOptions { n_val, w, dw, pw, node_confirms, sloppy_quorum };
        let key = request.key.clone().unwrap_or_else(|| self.identities.new_key());
        let location = Location { bucket, key };
        let route = self.route(&location, &props, &options)?;
        if props.write_once == Some(true) {
            let written = self.overwrite(&location, &route, &request.content)?;
            let key = request.key.is_none().then_some(location.key);
            return Ok(written.map(|_| RpbPutResp { key, ..RpbPutResp::default() }));
        }
        let entries = parse_entries(&request.content.indexes).map_err(Refusal::InvalidIndexes)?;
        let asis = request.asis == Some(true);
        let content = self.prepare(&request.content, &entries, asis);
        let written = self.store(&location, &route, seen, content, asis)?;

        let key = request.key.is_none().then_some(location.key);
        let mut response = RpbPutResp { key, ..RpbPutResp::default() };
        let head = request.return_head == Some(true);
        if head || request.return_body == Some(true) {
            let (content, clock) = written.response.contents(head);
            (response.content, response.vclock) = (content, Some(clock.encode()));
        }
        Ok(written.map(|_| response))
    }

    /// Stores an object of a write-once bucket. Riak neither reads the stored object nor checks the index entries, and
    /// gives all such objects the same vclock.
    fn overwrite(&mut self, location: &Location, route: &Route, sent: &RpbContent) -> Result<Written<Stored>, Refusal> {
        let content = RpbContent { indexes: sent.indexes.clone(), ..self.prepare(sent, &[], false) };
        let clock = Vclock::from(Dot { actor: [0; 12], counter: 1 });
        let object = Object { clock, siblings: vec![Sibling { dot: None, content }] };
        self.write(location, &object, route)
    }

    pub(super) fn delete(&mut self, request: &RpbDelReq) -> Result<Written<()>, Refusal> {
        let location = Location::named(request.r#type.as_ref(), &request.bucket, &request.key);
        let props = self.props(&location.bucket)?;
        // The quorum `default` counts as absent.
        let explicit = |quorum: Option<Quorum>| quorum.filter(|quorum| *quorum != Quorum::DEFAULT);
        let (r, w, rw) = (explicit(request.r), explicit(request.w), explicit(request.rw).or(props.rw));
        let seen = if let Some(clock) = &request.vclock {
            decode_context(Some(clock))?
        } else {
            // Without a clock the node reads first, and stops if the read finds nothing or a tombstone. Only then does
            // it check the write quorums.
            let options = ReadOptions {
                n_val: request.n_val,
                r: if r.is_none() && w.is_none() { rw } else { r },
                pr: request.pr,
                sloppy_quorum: request.sloppy_quorum,
                ..ReadOptions::default()
            };
            match self.read_and_repair(&location, &props, &options)? {
                Some(object) if !object.is_tombstone() => object.clock(),
                _ => return Ok(Written::acknowledged(())),
            }
        };
        let options = WriteOptions {
            n_val: request.n_val,
            w: w.or(rw),
            dw: request.dw,
            pw: request.pw,
            sloppy_quorum: request.sloppy_quorum,
            ..WriteOptions::default()
        };
        let route = self.route(&location, &props, &options)?;
        if props.consistent == Some(true) {
            let stored = self.read_and_repair(&location, &props, &ReadOptions::default())?;
            conditional::check_consistent(&seen, stored.as_ref())?;
            // A strongly consistent object leaves no tombstone, unless a node may miss the delete.
            if self.members.len() == 1 {
                self.set(Site { node: 0, owner: 0 }, &location, None);
                return Ok(Written::acknowledged(()));
            }
        }
        let content = RpbContent { deleted: Some(true), ..RpbContent::default() };
        let content = self.prepare(&content, &[], false);
        let written = self.store(&location, &route, seen, content, false)?;
        // Riak reads the object again, so that the tombstone is reaped, but not if the delete has an `n_val`. The
        // client does not get errors of this read.
        if request.n_val.is_none() {
            let _ = self.read_and_repair(&location, &props, &ReadOptions::default());
            self.run_background_work();
        }
        Ok(written.map(drop))
    }

    /// Returns the content to store for the content of a request.
    pub(super) fn prepare(&mut self, sent: &RpbContent, entries: &[(Blob, IndexTerm)], asis: bool) -> RpbContent {
        let mut content = sent.clone();
        content.unknown_fields = <_>::default();
        for pair in &mut content.usermeta {
            // Riak stores an absent value as the atom `undefined`, and returns that as text.
            pair.value.get_or_insert(Blob::from_static(b"undefined"));
        }
        content.indexes = entries
            .iter()
            .map(|(index, term)| RpbPair { value: Some(term.to_blob()), ..RpbPair::new(index) })
            .collect();
        content.deleted = content.deleted.filter(|is_deleted| *is_deleted);
        if !asis || content.vtag.is_none() {
            content.vtag = Some(self.identities.new_vtag());
        }
        if !asis || content.last_mod.is_none() {
            let now = self.clock.now();
            content.last_mod = Some(u32::try_from(now.as_secs()).unwrap_or(u32::MAX));
            content.last_mod_usecs = Some(now.subsec_micros());
        }
        content
    }

    /// Adds a version to the stored versions, or replaces them.
    ///
    /// # Errors
    ///
    /// The errors of [`State::write`].
    fn store(
        &mut self,
        location: &Location,
        route: &Route,
        seen: Vclock,
        content: RpbContent,
        asis: bool,
    ) -> Result<Written<Stored>, Refusal> {
        let policy = route.policy;
        let replica = self.replicas.at(route.coordinator);
        let stored = replica.get(location).map(Stored::object);
        let object = if asis {
            // The version was written in another cluster, and keeps its vclock.
            let incoming = Object { clock: seen, siblings: vec![Sibling { dot: None, content }] };
            match stored.filter(|_| !policy.last_write_wins) {
                Some(stored) if stored.clock == incoming.clock => with_replicated(stored, incoming, policy),
                // The stored object is newer.
                Some(stored) if stored.clock.descends(&incoming.clock) => stored,
                Some(stored) => merge(&stored, &incoming, policy),
                None => incoming,
            }
        } else {
            let clock = stored.as_ref().map(|stored| &stored.clock);
            let dot = self.identities.next_dot(replica.id, clock, &seen);
            after_write(stored.as_ref(), &seen, dot, content, policy)
        };
        self.write(location, &object, route)
    }
}

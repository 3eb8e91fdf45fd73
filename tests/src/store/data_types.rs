//! Data types: reading and updating them, and the counters of Riak 1.4.
//!
//! Invariant: the checks run in Riak's order. A refused request changes nothing, with one exception, as in Riak.
//!
//! A data type is a version of an object, and the object can have plain versions as well. Names may be empty, because
//! Riak does not check them in these requests.

use std::sync::Arc;

use riak_client::riak::RpbBucketProps;
use riak_client::riak_dt::{DtFetchReq, DtFetchResp, DtUpdateReq, DtUpdateResp, DtValue};
use riak_client::riak_kv::{
    RpbContent, RpbCounterGetReq, RpbCounterGetResp, RpbCounterUpdateReq, RpbCounterUpdateResp,
};
use riak_runtime::Blob;

use super::State;
use super::waiting::Written;
use crate::bucket::{Bucket, DEFAULT_TYPE, Location};
use crate::crdt::{Change, Crdt, CrdtKind, as_increment, fetch_response, update_response};
use crate::erlang::text;
use crate::object::{Object, Stored};
use crate::quorum::{ReadOptions, WriteOptions};
use crate::refusal::Refusal;
use crate::siblings;
use crate::vclock::Vclock;

impl State {
    pub(super) fn fetch(&mut self, request: &DtFetchReq) -> Result<DtFetchResp, Refusal> {
        if *request.r#type == *DEFAULT_TYPE {
            return self.fetch_legacy(request);
        }
        let location = Location::named(Some(&request.r#type), &request.bucket, &request.key);
        let props = self.data_type_props(&location.bucket)?;
        let kind = CrdtKind::of(&props).ok_or_else(|| Refusal::UnsupportedType(props.datatype.clone()))?;
        let &DtFetchReq { n_val, r, pr, node_confirms, notfound_ok, basic_quorum, sloppy_quorum, .. } = request;
        let options = ReadOptions { n_val, r, pr, node_confirms, notfound_ok, basic_quorum, sloppy_quorum };
        Ok(match self.read_existing(&location, &props, &options)? {
            Some(object) => fetch_response(kind, object.split(kind).0.as_ref(), request.include_context()),
            None => DtFetchResp::new(kind.data_type()),
        })
    }

    pub(super) fn update(&mut self, request: &DtUpdateReq) -> Result<Written<DtUpdateResp>, Refusal> {
        if *request.r#type == *DEFAULT_TYPE {
            return self.update_legacy(request);
        }
        let bucket = Bucket::named(Some(&request.r#type), &request.bucket);
        let props = self.data_type_props(&bucket)?;
        let change = Change::read(&request.op)?;
        let kind = CrdtKind::of(&props).ok_or_else(|| Refusal::UnsupportedDatatype(props.datatype.clone()))?;
        if change.kind() != kind {
            return Err(Refusal::wrong_operation(change.kind(), kind));
        }
        let &DtUpdateReq { n_val, w, dw, pw, node_confirms, sloppy_quorum, .. } = request;
        let options = WriteOptions { n_val, w, dw, pw, node_confirms, sloppy_quorum };
        let key = request.key.clone().unwrap_or_else(|| self.identities.new_key());
        let location = Location { bucket, key };
        let context = request.context.as_ref().map(Blob::as_slice);
        let written = self.apply(&change, kind, context, &location, &props, &options)?;
        let generated = request.key.is_none().then_some(location.key);
        if request.return_body != Some(true) {
            return Ok(written.map(|_| DtUpdateResp { key: generated, ..DtUpdateResp::default() }));
        }
        let response = update_response(&written.response, request.include_context());
        if kind == CrdtKind::GSet {
            // The update is applied, but Riak fails to encode the response.
            let elements: Vec<_> = response.gset_value.iter().map(|element| text::binary(element)).collect();
            let arguments = format!("gset,[{}],undefined,undefined", elements.join(","));
            return Err(Refusal::no_clause("riak_pb_dt_codec", "encode_update_response", &arguments));
        }
        Ok(written.map(|_| DtUpdateResp { key: generated, ..response }))
    }

    pub(super) fn get_counter(&mut self, request: &RpbCounterGetReq) -> Result<RpbCounterGetResp, Refusal> {
        let location = Location::named(None, &request.bucket, &request.key);
        let props = self.props(&location.bucket)?;
        let &RpbCounterGetReq { r, pr, node_confirms, notfound_ok, basic_quorum, .. } = request;
        let options = ReadOptions { r, pr, node_confirms, notfound_ok, basic_quorum, ..ReadOptions::default() };
        let object = self.read_existing(&location, &props, &options)?;
        let kind = CrdtKind::LegacyCounter;
        let value = object.and_then(|object| fetch_response(kind, object.split(kind).0.as_ref(), false).value);
        Ok(RpbCounterGetResp { value: value.and_then(|value| value.counter_value), ..RpbCounterGetResp::default() })
    }

    pub(super) fn update_counter(
        &mut self,
        request: &RpbCounterUpdateReq,
    ) -> Result<Written<RpbCounterUpdateResp>, Refusal> {
        let location = Location::named(None, &request.bucket, &request.key);
        let props = self.props(&location.bucket)?;
        if props.allow_mult != Some(true) {
            return Err(Refusal::NoSiblingsForCounters);
        }
        let &RpbCounterUpdateReq { w, dw, pw, node_confirms, .. } = request;
        let options = WriteOptions { w, dw, pw, node_confirms, ..WriteOptions::default() };
        let change = Change::Counter(request.amount);
        let written = self.apply(&change, CrdtKind::LegacyCounter, None, &location, &props, &options)?;
        let value =
            (request.returnvalue == Some(true)).then(|| update_response(&written.response, false).counter_value);
        Ok(written.map(|_| RpbCounterUpdateResp { value: value.flatten(), ..RpbCounterUpdateResp::default() }))
    }

    /// Fetches from the default type, which has only the counters of Riak 1.4.
    fn fetch_legacy(&mut self, request: &DtFetchReq) -> Result<DtFetchResp, Refusal> {
        // Riak drops all fields that the counter request of Riak 1.4 does not have, such as the timeout and `n_val`.
        let &DtFetchReq { r, pr, notfound_ok, basic_quorum, .. } = request;
        let old = RpbCounterGetReq::new(request.bucket.clone(), request.key.clone());
        let found = self.get_counter(&RpbCounterGetReq { r, pr, notfound_ok, basic_quorum, ..old })?;
        let value = found.value.map(|value| DtValue { counter_value: Some(value), ..DtValue::default() });
        Ok(DtFetchResp { value, ..DtFetchResp::new(CrdtKind::LegacyCounter.data_type()) })
    }

    fn update_legacy(&mut self, request: &DtUpdateReq) -> Result<Written<DtUpdateResp>, Refusal> {
        let amount = as_increment(&request.op)?;
        let Some(key) = &request.key else {
            if self.props(&Bucket::named(None, &request.bucket))?.allow_mult != Some(true) {
                return Err(Refusal::NoSiblingsForCounters);
            }
            // The counter request of Riak 1.4 cannot generate keys.
            return Err(Refusal::no_clause("riak_object", "new", "undefined"));
        };
        let written = self.update_counter(&RpbCounterUpdateReq {
            w: request.w,
            dw: request.dw,
            pw: request.pw,
            returnvalue: request.return_body,
            ..RpbCounterUpdateReq::new(request.bucket.clone(), key.clone(), amount)
        })?;
        // Riak loses the value when it converts the response.
        Ok(written.map(|_| DtUpdateResp::default()))
    }

    /// Returns the properties of a bucket, which has to allow data types.
    fn data_type_props(&self, bucket: &Bucket) -> Result<Arc<RpbBucketProps>, Refusal> {
        let props = self.types.of_bucket(bucket);
        let props = props.ok_or_else(|| Refusal::NoBucketType(bucket.bucket_type.clone()))?;
        if props.allow_mult == Some(true) { Ok(props) } else { Err(Refusal::NoSiblings) }
    }

    /// Returns the object that a read finds, which is never a tombstone.
    fn read_existing(
        &mut self,
        location: &Location,
        props: &RpbBucketProps,
        options: &ReadOptions,
    ) -> Result<Option<Object>, Refusal> {
        let found = self.read_and_repair(location, props, options)?;
        Ok(found.filter(|object| !object.is_tombstone()).map(|object| object.object()))
    }

    /// Applies a change to the stored data type, or to a new one.
    fn apply(
        &mut self,
        change: &Change,
        kind: CrdtKind,
        seen: Option<&[u8]>,
        location: &Location,
        props: &RpbBucketProps,
        options: &WriteOptions,
    ) -> Result<Written<Crdt>, Refusal> {
        let route = self.route(location, props, options)?;
        let replica = self.replicas.at(route.coordinator);
        let stored = replica.get(location).map(Stored::object);
        let clock = stored.as_ref().map(|stored| &stored.clock);
        let dot = self.identities.next_dot(replica.id, clock, &Vclock::default());
        let stored = stored.filter(|_| !route.policy.last_write_wins);
        let clock = stored.as_ref().map_or_default(|stored| stored.clock.clone());
        let (found, others) = stored.map_or_default(|stored| stored.split(kind));
        let mut crdt = found.unwrap_or_else(|| Crdt::new(kind, props.hll_precision));
        crdt.update(change, dot.actor, seen, self.clock.now())?;
        if kind == CrdtKind::Map {
            // Riak merges each update with the stored map, which applies deferred removals to what the update has added.
            crdt.merge(&crdt.clone());
        }
        let content =
            RpbContent { content_type: Some(kind.content_type().into()), ..RpbContent::new(crdt.to_stored()) };
        let content = self.prepare(&content, &[], false);
        let object = siblings::after_update(clock, others, dot, content);
        Ok(self.write(location, &object, &route)?.map(|_| crdt))
    }
}

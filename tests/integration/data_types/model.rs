//! Random sequences of updates by several clients, compared with models.
//!
//! Clients send back contexts byte for byte as they received them. The model has contexts of its own.

use std::collections::BTreeSet;
use std::time::Duration;

use fastrand::Rng;
use riak_client::riak_dt::map_field::MapFieldType;
use riak_client::riak_dt::map_update::FlagOp;
use riak_client::riak_dt::{DtFetchReq, DtOp, DtUpdateReq, MapField, MapOp, MapUpdate, SetOp};
use riak_client::riak_kv::RpbDelReq;
use riak_runtime::Blob;
use riak_testkit::{Clock, Store};

use super::log::{Log, SeenUpdates};
use super::requests::*;

const CLIENT_COUNT: usize = 3;
const ROUND_COUNT: u64 = 40;

/// The contexts of a client's last read, from the node and from the model.
#[derive(Clone, Default)]
struct Client {
    context: Option<Blob>,
    seen: Option<SeenUpdates>,
}

/// A store and its model, for one kind of data type.
struct Simulation {
    store: Store,
    clock: Clock,
    log: Log,
    clients: [Client; CLIENT_COUNT],
    rng: Rng,
    kind: &'static str,
}

impl Simulation {
    fn new(kind: &'static str, seed: u64) -> Self {
        let (store, clock) = stores();
        let clients = [const { Client { context: None, seen: None } }; CLIENT_COUNT];
        Self { store, clock, log: Log::default(), clients, rng: Rng::with_seed(seed), kind }
    }

    /// In most cases does nothing. Otherwise, a client reads the value or forgets its context, or the object is deleted
    /// and its tombstone reaped.
    fn random_event(&mut self) {
        let client = self.rng.usize(..CLIENT_COUNT);
        match self.rng.usize(..12) {
            0..=3 => {
                if let Some(context) = context(&self.store, self.kind) {
                    self.clients[client] = Client { context: Some(context), seen: Some(self.log.read()) };
                }
            }
            4 => self.clients[client] = Client::default(),
            5 if self.rng.usize(..5) == 0 => {
                let delete = RpbDelReq { r#type: Some(self.kind.into()), ..RpbDelReq::new("b", "k") };
                self.store.delete(&delete).unwrap();
                self.clock.advance(Duration::from_secs(10));
                self.log.clear();
            }
            _ => {}
        }
        // Registers order their values by time.
        self.clock.advance(Duration::from_micros(1));
    }

    fn random_client(&mut self) -> Client {
        let client = self.rng.usize(..CLIENT_COUNT);
        self.clients[client].clone()
    }

    fn random_set_op(&mut self) -> SetOp {
        let names = |rng: &mut Rng| -> Vec<Blob> {
            (0..rng.usize(..3)).map(|_| rng.choice(["a", "b", "c", "d"]).unwrap().into()).collect()
        };
        SetOp { adds: names(&mut self.rng), removes: names(&mut self.rng), ..SetOp::default() }
    }

    fn random_field(&mut self, depth: usize) -> MapField {
        let kinds = [
            MapFieldType::Counter,
            MapFieldType::Register,
            MapFieldType::Flag,
            MapFieldType::Set,
            MapFieldType::Map,
            MapFieldType::Map,
        ];
        let count = if depth == 0 { 4 } else { kinds.len() };
        MapField::new(self.rng.choice(["x", "y"]).unwrap(), self.rng.choice(&kinds[..count]).copied().unwrap())
    }

    fn random_map_op(&mut self, depth: usize) -> MapOp {
        let removes = (0..self.rng.usize(..2)).map(|_| self.random_field(depth)).collect();
        let updates = (0..self.rng.usize(..4)).map(|_| self.random_field_update(depth)).collect();
        MapOp { removes, updates, ..MapOp::default() }
    }

    fn random_field_update(&mut self, depth: usize) -> MapUpdate {
        let mut update = MapUpdate::new(self.random_field(depth));
        match update.field.r#type {
            MapFieldType::Counter => {
                update.counter_op = counter(i64::try_from(self.rng.usize(..7)).unwrap() - 3).counter_op;
            }
            MapFieldType::Register => update.register_op = Some(self.rng.u64(..).to_string().into()),
            MapFieldType::Flag => {
                update.flag_op = Some(self.rng.choice([FlagOp::Enable, FlagOp::Disable]).unwrap());
            }
            MapFieldType::Set => update.set_op = Some(self.random_set_op()),
            MapFieldType::Map => update.map_op = Some(self.random_map_op(depth - 1)),
        }
        update
    }

    /// Asserts that the node behaves as the model.
    fn check(&mut self, client: &Client, op: DtOp, accepted: bool, place: &str) {
        let request = with_context(client.context.as_ref(), update(self.kind, op));
        let result = self.store.update(&request);
        match (&result, accepted) {
            (Ok(_), true) => {}
            (Err(error), false) => {
                assert!(error.to_string().starts_with("{precondition,{not_present,"), "{place}: {error}");
            }
            _ => panic!("{place}: {result:?}, for {request:?}"),
        }
        let value = self.store.fetch(&fetch(self.kind)).unwrap().value.unwrap_or_default();
        assert_eq!(value.set_value, if self.kind == "sets" { self.log.elements() } else { vec![] }, "{place}");
        assert_eq!(value.map_value, if self.kind == "maps" { self.log.fields() } else { vec![] }, "{place}");
    }
}

#[test]
fn sets_match_their_model() {
    let (mut accepted, mut refused) = (0, 0);
    for seed in 0..ROUND_COUNT {
        let mut simulation = Simulation::new("sets", seed);
        for step in 0..60 {
            simulation.random_event();
            let (client, op) = (simulation.random_client(), simulation.random_set_op());
            let result = simulation.log.update_set(&op, client.seen.as_ref());
            *if result.is_ok() { &mut accepted } else { &mut refused } += 1;
            let op = DtOp { set_op: Some(op), ..DtOp::default() };
            simulation.check(&client, op, result.is_ok(), &format!("seed {seed}, step {step}"));
        }
    }
    assert!(accepted > 1_000 && refused > 200, "{accepted} and {refused}");
}

#[test]
fn maps_match_their_model() {
    let (mut accepted, mut refused) = (0, 0);
    for seed in 0..ROUND_COUNT {
        let mut simulation = Simulation::new("maps", seed);
        for step in 0..60 {
            simulation.random_event();
            let (client, op) = (simulation.random_client(), simulation.random_map_op(2));
            let result = simulation.log.update_map(&op, client.seen.as_ref());
            *if result.is_ok() { &mut accepted } else { &mut refused } += 1;
            let op = DtOp { map_op: Some(op), ..DtOp::default() };
            simulation.check(&client, op, result.is_ok(), &format!("seed {seed}, step {step}"));
        }
    }
    assert!(accepted > 1_000 && refused > 300, "{accepted} and {refused}");
}

/// A context is valid for one key only: for another key, the same dots are other events.
#[test]
fn a_context_of_another_key_removes_nothing() {
    let store = store();
    let for_key = |key: &'static str, op| DtUpdateReq { key: Some(key.into()), ..update("sets", op) };
    for key in ["k", "other"] {
        store.update(&for_key(key, set(&["x", "y"], &[]))).unwrap();
    }
    let other = context(&store, "sets");
    assert_ne!(other, store.fetch(&DtFetchReq::new("b", "other", "sets")).unwrap().context);
    store.update(&with_context(other.as_ref(), for_key("other", set(&[], &["x"])))).unwrap();
    let remaining = store.fetch(&DtFetchReq::new("b", "other", "sets")).unwrap().value.unwrap();
    assert_eq!(remaining.set_value, ["x", "y"]);
}

#[test]
fn counters_sum_up_and_grow_only_types_keep_everything() {
    let names: Vec<&'static str> = (0..200).map(|number| &*number.to_string().leak()).collect();
    let mut rng = Rng::with_seed(1);
    let (store, mut sum, mut all) = (store(), 0, BTreeSet::new());
    for _ in 0..300 {
        let by = i64::try_from(rng.usize(..2_000)).unwrap() - 1_000;
        sum += by;
        store.update(&update("counters", counter(by))).unwrap();
        let some: Vec<_> = (0..rng.usize(..4)).map(|_| *rng.choice(&names).unwrap()).collect();
        all.extend(some.iter().copied());
        store.update(&update("gsets", gset(&some))).unwrap();
        store.update(&update("hlls", hll(&some))).unwrap();
        let value = |kind| store.fetch(&fetch(kind)).unwrap().value.unwrap();
        assert_eq!(value("counters").counter_value, Some(sum));
        assert_eq!(value("gsets").gset_value, all.iter().copied().map(Blob::from).collect::<Vec<_>>());
        // Counts this small are exact, or off by one.
        assert!(value("hlls").hll_value.unwrap().abs_diff(all.len() as u64) <= 1);
    }
    assert!(all.len() > 150);
}

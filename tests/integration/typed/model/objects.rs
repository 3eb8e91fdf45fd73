//! Writers that change objects at the same time, and the model of what they have stored.
//!
//! Which of several concurrent writes are kept depends on their timing. So after each round, the model reads the raw
//! siblings, checks that the writes allow them, and merges them itself.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use fastrand::Rng;
use futures_util::future::join_all;
use riak_client::riak::RpbBucketProps;
use riak_client::riak_kv::RpbContent;
use riak_client::{Fetched, ObjectError, Riak, Typed};
use riak_testkit::{Clock, ConditionalPutMode, Network, Node};

use super::order::{Order, Stored};
use super::{queries, seeds};
use crate::{in_network, node_address};

const WRITERS: usize = 3;
const ROUNDS: usize = 20;

/// Riak sorts these keys differently, as text.
pub(super) const KEYS: [u32; 6] = [1, 2, 9, 10, 11, 100];

/// An object in the model.
pub(super) struct Expected {
    /// The newest first.
    pub(super) siblings: Vec<Order>,
    /// The siblings that were stored with their terms.
    pub(super) with_terms: Vec<Order>,
    pub(super) merged: Order,
}

pub(super) type Model = BTreeMap<u32, Expected>;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Method {
    Update,
    TryUpdate,
    UpdateOrCreate,
    Save,
    SaveWithClock,
    SaveBlindly,
    /// A blind save by an older program, which knows neither indexes nor metadata.
    SaveWithoutTerms,
    Create,
    Delete,
}

/// A call of a writer.
#[derive(Debug)]
struct Write {
    method: Method,
    order: Order,
}

#[derive(Debug, PartialEq)]
enum Outcome {
    Stored,
    Deleted,
    NotFound,
    Exists,
}

impl Write {
    fn random(id: u32, number: u64, random: &mut Rng) -> Self {
        use Method::{Create, Delete, Save, SaveBlindly, SaveWithClock, TryUpdate, Update, UpdateOrCreate};
        let methods = [
            Update,
            Update,
            TryUpdate,
            UpdateOrCreate,
            UpdateOrCreate,
            Save,
            SaveWithClock,
            SaveBlindly,
            Method::SaveWithoutTerms,
            Create,
            Delete,
        ];
        let (method, mut order) = (random.choice(methods).unwrap(), Order::random(id, number, random));
        if method == Method::SaveWithoutTerms {
            // These members are not in the value.
            (order.shelves, order.source) = Default::default();
        }
        Self { method, order }
    }

    /// Replaces all members of an order, and continues its history.
    fn change(&self, order: &mut Order) {
        let history = order.history.union(&self.order.history).copied().collect();
        *order = Order { history, clock: order.clock.take(), ..self.order.clone() };
    }

    async fn run<const MERGES: bool>(&self, orders: &Typed<Stored<MERGES>>, riak: &Riak) -> Outcome {
        let (id, new) = (self.order.id, Stored(self.order.clone()));
        let change = |stored: &mut Stored<MERGES>| self.change(&mut stored.0);
        let result = match self.method {
            Method::Update => orders.update(id, change).await.map(drop),
            Method::TryUpdate => {
                let try_change = |stored: &mut Stored<MERGES>| {
                    change(stored);
                    Ok(())
                };
                orders.try_update(id, try_change).await.map(drop)
            }
            Method::UpdateOrCreate => orders.update_or_create(&new, change).await.map(drop),
            Method::Save => orders.save(&new).await,
            Method::SaveWithClock => {
                let Some(mut read) = orders.get(id).await.unwrap() else { return Outcome::NotFound };
                change(&mut read);
                orders.save(&read).await
            }
            Method::SaveBlindly => orders.save_blindly(&new).await,
            Method::SaveWithoutTerms => {
                let content = RpbContent::new(serde_json::to_vec(&self.order).unwrap());
                riak.objects().store_blindly(&orders.location(id), content).await.map(drop).map_err(ObjectError::from)
            }
            Method::Create => orders.create(&new).await,
            Method::Delete => return orders.delete(id).await.map(|()| Outcome::Deleted).unwrap(),
        };
        match result {
            Ok(()) => Outcome::Stored,
            Err(ObjectError::NotFound(_)) => Outcome::NotFound,
            Err(ObjectError::Exists(_)) => Outcome::Exists,
            Err(error) => panic!("{self:?}: {error}"),
        }
    }
}

/// The writers of a bucket, and its model.
struct Run<const MERGES: bool> {
    writers: Vec<Typed<Stored<MERGES>>>,
    riak: Riak,
    keeps_siblings: bool,
    /// All writes so far. The number of a write is its position.
    writes: Vec<Write>,
    model: Model,
    /// How often two conditional puts have both succeeded, and left siblings.
    races: usize,
}

impl<const MERGES: bool> Run<MERGES> {
    /// Lets each writer make one call, mostly for the same key, and updates the model.
    async fn write_at_once(&mut self, random: &mut Rng) {
        let (first, contended_id) = (self.writes.len(), random.choice(KEYS).unwrap());
        for number in first..first + WRITERS {
            let id = if random.u8(..4) == 0 { random.choice(KEYS).unwrap() } else { contended_id };
            self.writes.push(Write::random(id, number as u64, random));
        }
        let round = &self.writes[first..];
        let outcomes =
            join_all(round.iter().zip(&self.writers).map(|(write, orders)| write.run(orders, &self.riak))).await;
        for id in round.iter().map(|write| write.order.id).collect::<BTreeSet<_>>() {
            let calls: Vec<_> = round.iter().zip(&outcomes).filter(|(write, _)| write.order.id == id).collect();
            let (before, after) = (self.model.remove(&id), self.read_siblings(id).await);
            match calls[..] {
                [(write, outcome)] => self.check_lone_write(write, outcome, before.as_ref(), after.as_ref()),
                _ => self.check_concurrent_writes(&calls, before.as_ref(), after.as_ref()),
            }
            let is_conditional = |order: &&Order| {
                !matches!(self.method_of(order), Method::SaveWithClock | Method::SaveBlindly | Method::SaveWithoutTerms)
            };
            self.races +=
                usize::from(after.iter().flat_map(|after| &after.siblings).filter(is_conditional).count() > 1);
            self.model.extend(after.map(|after| (id, after)));
        }
    }

    fn method_of(&self, sibling: &Order) -> Method {
        self.writes[usize::try_from(sibling.write).unwrap()].method
    }

    /// Reads an object without the typed client, and checks that each sibling is the value of a write.
    async fn read_siblings(&self, id: u32) -> Option<Expected> {
        let mut contents = self.riak.kv().get(self.writers[0].location(id).get()).await.unwrap().content;
        contents.retain(|content| content.deleted != Some(true));
        contents.sort_by_key(|content| (content.last_mod, content.last_mod_usecs, content.value.clone()));
        let siblings = contents.iter().rev().map(|content| {
            let stored: Order = serde_json::from_slice(&content.value).unwrap();
            let written = &self.writes[usize::try_from(stored.write).unwrap()].order;
            // The members with `#[serde(skip)]` are not in the value.
            let stored = Order { shelves: written.shelves.clone(), source: written.source.clone(), ..stored };
            // `save` merges the present object into the new one.
            let mut allowed = written.clone();
            allowed.absorb(&stored);
            assert_eq!(stored, allowed);
            stored
        });
        let siblings: Vec<_> = siblings.collect();
        assert!(self.keeps_siblings || siblings.len() <= 1, "{siblings:#?}");
        let mut merged = siblings.first()?.clone();
        if MERGES {
            for sibling in &siblings {
                merged.absorb(sibling);
            }
        }
        let with_terms = siblings.iter().filter(|sibling| self.method_of(sibling) != Method::SaveWithoutTerms);
        Some(Expected { with_terms: with_terms.cloned().collect(), siblings, merged })
    }

    /// Checks the only write of an object in a round, which has only one correct result.
    fn check_lone_write(&self, write: &Write, outcome: &Outcome, before: Option<&Expected>, after: Option<&Expected>) {
        let mut new = write.order.clone();
        let siblings_before = before.map_or_else(Vec::new, |before| before.siblings.clone());
        let expected = match (write.method, before) {
            (Method::Delete, _) => (&Outcome::Deleted, Vec::new()),
            (Method::Update | Method::TryUpdate | Method::SaveWithClock, None) => (&Outcome::NotFound, Vec::new()),
            (Method::Create, Some(_)) => (&Outcome::Exists, siblings_before),
            (Method::SaveBlindly | Method::SaveWithoutTerms, _) if self.keeps_siblings => {
                (&Outcome::Stored, [vec![new], siblings_before].concat())
            }
            (Method::Save, Some(before)) if MERGES => {
                new.absorb(&before.merged);
                (&Outcome::Stored, vec![new])
            }
            (Method::Save | Method::SaveBlindly | Method::SaveWithoutTerms, _) | (_, None) => {
                (&Outcome::Stored, vec![new])
            }
            (Method::Update | Method::TryUpdate | Method::UpdateOrCreate | Method::SaveWithClock, Some(before)) => {
                new.history.extend(&before.merged.history);
                (&Outcome::Stored, vec![new])
            }
        };
        assert_eq!((outcome, after.map_or_else(Vec::new, |after| after.siblings.clone())), expected, "{write:?}");
    }

    /// Checks that concurrent writes of an object have lost nothing that the bucket and the type promise to keep.
    fn check_concurrent_writes(
        &self,
        calls: &[(&Write, &Outcome)],
        before: Option<&Expected>,
        after: Option<&Expected>,
    ) {
        let stored = calls.iter().filter(|(_, outcome)| **outcome == Outcome::Stored);
        let stored: BTreeSet<u64> = stored.map(|(write, _)| write.order.write).collect();
        let numbers = |object: Option<&Expected>| -> BTreeSet<u64> {
            object.iter().flat_map(|object| &object.siblings).map(|sibling| sibling.write).collect()
        };
        assert!(numbers(after).is_subset(&(&numbers(before) | &stored)), "a failed write is stored: {calls:#?}");
        if calls.iter().any(|(_, outcome)| **outcome == Outcome::Deleted) {
            return;
        }
        if stored.is_empty() {
            assert_eq!(numbers(after), numbers(before), "{calls:#?}");
        } else {
            assert!(!numbers(after).is_disjoint(&stored), "all writes are lost: {calls:#?}");
        }
        if MERGES && self.keeps_siblings {
            let history = |object: Option<&Expected>| object.map(|object| object.merged.history.clone());
            assert_eq!(
                history(after).unwrap_or_default(),
                &history(before).unwrap_or_default() | &stored,
                "{calls:#?}"
            );
        }
    }

    async fn check_reads(&self, random: &mut Rng) {
        let (orders, id) = (&self.writers[0], random.choice(KEYS).unwrap());
        let expected = self.model.get(&id);
        assert_eq!(orders.get(id).await.unwrap().map(Stored::into_order).as_ref(), expected.map(|it| &it.merged));

        let fetched = match orders.fetch(id).await.unwrap() {
            Fetched::Found(object) => vec![object.content],
            Fetched::Siblings(siblings) => siblings.contents,
            _ => Vec::new(),
        };
        let fetched: Vec<_> = fetched.into_iter().map(Stored::into_order).collect();
        let siblings = expected.map_or(&[][..], |expected| &expected.siblings);
        assert!(fetched.len() == siblings.len() && siblings.iter().all(|it| fetched.contains(it)), "{fetched:#?}");

        let many = orders.get_many(KEYS).all().await.unwrap();
        assert!(many.into_iter().map(Stored::into_order).eq(self.model.values().map(|it| it.merged.clone())));
    }

    async fn check_listing(&self) {
        let listed = self.writers[0].list_keys_by_scanning_the_cluster().all().await.unwrap();
        // Deleted objects are listed for a while.
        assert!(self.model.keys().all(|id| listed.contains(id)), "{listed:?}");
    }
}

/// Returns a client for each writer, and the node unless it is real.
async fn connect_writers(is_real: bool, seed: u64) -> (Option<Node>, Vec<Riak>) {
    let (node, config) = if is_real {
        (None, format!("riak://{}", node_address().await).parse().unwrap())
    } else {
        let allow_mult = |allow_mult| RpbBucketProps { allow_mult: Some(allow_mult), ..RpbBucketProps::default() };
        let network = Network::new();
        let node = Node::builder()
            .network(&network)
            .seed(seed)
            .clock(Clock::tokio(Duration::from_secs(1_700_000_000)))
            .conditional_put_mode(ConditionalPutMode::ApiOnly { gap: Duration::from_millis(2) })
            .bucket_type("siblings", &allow_mult(true))
            .bucket_type("plain", &allow_mult(false));
        let node = node.start().await.unwrap();
        let config = in_network(&network, [node.addr()], "");
        (Some(node), config)
    };
    let writers = join_all((0..WRITERS).map(|_| Riak::connect(config.clone()))).await;
    (node, writers.into_iter().map(Result::unwrap).collect())
}

/// Runs all seeds in a bucket type.
fn check<const MERGES: bool>(bucket_type: &'static str) {
    let (is_real, keeps_siblings) = (std::env::var_os("RIAK_ADDR").is_some(), bucket_type == "siblings");
    let run_seed = async |seed| {
        // The client draws the pauses after conflicts from this generator.
        fastrand::seed(seed);
        let (_node, clients) = connect_writers(is_real, seed).await;
        let orders = |riak: &Riak| *riak.typed::<Stored<MERGES>>().of_type(bucket_type).in_bucket("orders-of-model");
        let (writers, riak) = (clients.iter().map(orders).collect(), clients[0].clone());
        let mut run = Run { writers, riak, keeps_siblings, writes: Vec::new(), model: Model::new(), races: 0 };
        let mut random = Rng::with_seed(seed);
        for _ in 0..ROUNDS {
            run.write_at_once(&mut random).await;
            run.check_reads(&mut random).await;
            queries::check_some(&run.riak, &run.writers[0], &run.model, &mut random).await;
            // Later rounds have later timestamps, also on a paused clock.
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        run.check_listing().await;
        run.races
    };
    let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().start_paused(!is_real).build();
    let races: usize = seeds().map(|seed| runtime().unwrap().block_on(run_seed(seed))).sum();
    println!("{races} races have left siblings");
    // On a real node, the timing decides whether writes overlap.
    assert!(is_real || !keeps_siblings || races > 0, "the writers do not overlap");
}

#[test]
fn siblings_that_are_merged() {
    check::<true>("siblings");
}

#[test]
fn siblings_of_which_the_newest_wins() {
    check::<false>("siblings");
}

#[test]
fn a_type_whose_newest_write_wins_in_a_bucket_without_siblings() {
    check::<false>("plain");
}

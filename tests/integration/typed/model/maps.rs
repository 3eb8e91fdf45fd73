//! Writers that edit a map at the same time, and the model of how Riak merges their changes.
//!
//! Each edit makes the next one in its closure. So all edits of a round read the same map, also on a real node, and the
//! first edit writes last.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};
use fastrand::Rng;
use riak_client::client::Cluster;
use riak_client::typed::TypedMap;
use riak_client::{Counter, ObjectError, Riak, RiakMap};

use super::seeds;
use crate::{block_on, node_address};

const ROUNDS: usize = 40;

#[derive(Clone, Debug, Default, PartialEq, RiakMap)]
struct Cart {
    visits: Counter,
    is_member: bool,
    name: String,
    discount: f64,
    picture: Vec<u8>,
    seen: Option<DateTime<Utc>>,
    tags: BTreeSet<u8>,
    featured: Line,
    lines: BTreeMap<u8, Line>,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMap)]
struct Line {
    #[riak(last_write_wins)]
    cents: u32,
    count: Counter,
}

fn change_at_random(cart: &mut Cart, random: &mut Rng) {
    let number = random.u8(1..4);
    match random.u8(..23) / 2 {
        0 => cart.visits += random.i64(-3..4),
        1 => cart.is_member = !cart.is_member,
        2 => cart.name = "a".repeat(random.usize(..3)),
        3 => (cart.discount, cart.picture) = (f64::from(number) / 3.0, vec![0xff, number]),
        4 => cart.seen = DateTime::from_timestamp(number.into(), 1).filter(|_| random.bool()),
        5 | 6 if !cart.tags.remove(&number) => drop(cart.tags.insert(number)),
        5 | 6 => {}
        7 => cart.featured = Line { cents: number.into(), count: i64::from(number).into() },
        8 => cart.lines.entry(number).or_default().count += 1,
        9 => cart.lines.entry(number).or_default().cents = random.u32(1..9),
        10 => drop(cart.lines.remove(&number)),
        _ => *cart = Cart::default(),
    }
}

/// Writes a register if an edit has changed it. The edits are applied in the order of their writes.
fn assign<T: Clone + PartialEq>(stored: &mut T, read: &T, edited: &T) {
    if edited != read {
        stored.clone_from(edited);
    }
}

impl Line {
    fn apply(&mut self, read: &Self, edited: &Self) {
        assign(&mut self.cents, &read.cents, &edited.cents);
        self.count += edited.count.value() - read.count.value();
    }
}

impl Cart {
    /// Applies the changes from `read` to `edited`, except for removals of lines.
    fn apply(&mut self, read: &Self, edited: &Self) {
        self.visits += edited.visits.value() - read.visits.value();
        assign(&mut self.is_member, &read.is_member, &edited.is_member);
        assign(&mut self.name, &read.name, &edited.name);
        assign(&mut self.discount, &read.discount, &edited.discount);
        assign(&mut self.picture, &read.picture, &edited.picture);
        // A change wins over a concurrent removal.
        if edited.seen.is_some() || self.seen == read.seen {
            assign(&mut self.seen, &read.seen, &edited.seen);
        }
        self.tags = &(&self.tags | &(&edited.tags - &read.tags)) - &(&read.tags - &edited.tags);
        self.featured.apply(&read.featured, &edited.featured);
        for (number, line) in edited.lines.iter().filter(|(number, line)| read.lines.get(number) != Some(line)) {
            self.lines.entry(*number).or_default().apply(&read.lines.get(number).cloned().unwrap_or_default(), line);
        }
    }
}

/// Returns the map that concurrent edits of `read` leave. `found` decides where Riak's result depends on its nodes.
fn merge(read: &Cart, edits: &[Cart], found: &Cart) -> Cart {
    let mut merged = read.clone();
    for edited in edits {
        merged.apply(read, edited);
    }
    for (number, line) in &read.lines {
        let is_removed = edits.iter().any(|edited| !edited.lines.contains_key(number));
        let changes: Vec<_> =
            edits.iter().filter_map(|edited| edited.lines.get(number)).filter(|it| *it != line).collect();
        if is_removed && changes.is_empty() {
            merged.lines.remove(number);
        } else if is_removed {
            // The line stays, but only a register that was changed is certain.
            let (expected, found) = (merged.lines.get_mut(number).unwrap(), found.lines.get(number).expect("it stays"));
            expected.count = found.count;
            if changes.iter().all(|change| change.cents == line.cents) {
                expected.cents = found.cents;
            }
        }
    }
    merged
}

/// Makes an edit with each map, which all read `read`. Returns the edited maps in the order of their writes.
fn edit_at_once(maps: &[TypedMap<'_, Cluster, Cart>], read: &Cart, random: &mut Rng) -> Vec<Cart> {
    let Some((map, others)) = maps.split_first() else { return Vec::new() };
    let (mut edits, uses_try_edit) = (Vec::new(), random.bool());
    let mut change = |cart: &mut Cart| {
        assert_eq!(cart, read);
        (0..random.u8(..4)).for_each(|_| change_at_random(cart, random));
        edits = edit_at_once(others, read, random);
    };
    let edited = if uses_try_edit {
        block_on(map.try_edit(|cart| {
            change(cart);
            Ok::<_, ObjectError>(())
        }))
    } else {
        block_on(map.edit(change))
    };
    edits.push(edited.unwrap());
    edits
}

async fn run_seed(seed: u64) {
    let address = node_address().await;
    let mut writers = Vec::new();
    for _ in 0..3 {
        writers.push(Riak::connect(address).await.unwrap());
    }
    let (mut model, mut random) = (BTreeMap::<u8, Cart>::new(), Rng::with_seed(seed));
    for _ in 0..ROUNDS {
        let key = random.u8(..2);
        let maps: Vec<_> = writers.iter().map(|riak| riak.typed_map::<Cart>("carts", key).of_type("maps")).collect();
        let read = model.remove(&key).unwrap_or_default();
        // A delete that races with an edit can lose later edits, as `TypedMap::delete` says.
        if random.u8(..15) == 0 {
            maps[0].delete().await.unwrap();
            assert_eq!(maps[1].get().await.unwrap(), None);
            continue;
        }
        let edits = edit_at_once(&maps[..random.usize(1..=3)], &read, &mut random);
        let found = maps[2].get().await.unwrap().unwrap_or_default();
        assert_eq!(found, merge(&read, &edits, &found), "read {read:#?}, edited {edits:#?}");
        model.insert(key, found);
    }
}

#[test]
fn concurrent_edits_of_a_map_are_merged() {
    for seed in seeds() {
        tokio::runtime::Runtime::new().unwrap().block_on(run_seed(seed));
    }
}

//! Random updates at three replicas that now and then merge: the merge is commutative, associative and idempotent, and
//! so gives the same value everywhere.

use std::time::Duration;

use fastrand::Rng;
use riak_client::riak_dt::SetOp;
use riak_runtime::Blob;

use super::change::{FieldChange, MapChange};
use super::map::{Field, FieldKind};
use super::*;

fn random_names(rng: &mut Rng) -> Vec<Blob> {
    (0..rng.usize(..3)).map(|_| rng.choice(["a", "b", "c"]).unwrap().into()).collect()
}

fn random_increment(rng: &mut Rng) -> i64 {
    rng.choice([-4, -1, 0, 1, 2, 7]).unwrap()
}

fn random_set_op(rng: &mut Rng) -> SetOp {
    SetOp { adds: random_names(rng), removes: random_names(rng), ..SetOp::default() }
}

fn random_field(rng: &mut Rng, depth: u32) -> Field {
    let kinds = [FieldKind::Counter, FieldKind::Register, FieldKind::Flag, FieldKind::Set, FieldKind::Map];
    let kind = rng.choice(&kinds[..if depth == 0 { 4 } else { 5 }]).copied().unwrap();
    Field { name: rng.choice(["x", "y"]).unwrap().into(), kind }
}

fn random_map_change(rng: &mut Rng, depth: u32) -> MapChange {
    let removes = (0..rng.usize(..2)).map(|_| random_field(rng, depth)).collect();
    let mut updates = Vec::new();
    for _ in 0..rng.usize(..3) {
        let field = random_field(rng, depth);
        let change = match field.kind {
            FieldKind::Counter => FieldChange::Counter(random_increment(rng)),
            FieldKind::Register => FieldChange::Register(random_names(rng).pop()),
            FieldKind::Flag => FieldChange::Flag(rng.bool()),
            FieldKind::Set => FieldChange::Set(random_set_op(rng)),
            FieldKind::Map => FieldChange::Map(random_map_change(rng, depth - 1)),
        };
        updates.push((field, change));
    }
    MapChange { removes, updates }
}

fn random_change(rng: &mut Rng, kind: CrdtKind) -> Change {
    match kind {
        CrdtKind::Counter | CrdtKind::LegacyCounter => Change::Counter(random_increment(rng)),
        CrdtKind::Set => Change::Set(random_set_op(rng)),
        CrdtKind::Map => Change::Map(random_map_change(rng, 2)),
        CrdtKind::GSet => Change::GSet(random_names(rng)),
        CrdtKind::Hll => Change::Hll(random_names(rng)),
    }
}

fn merged(one: &Crdt, other: &Crdt) -> Crdt {
    let mut merged = one.clone();
    merged.merge(other);
    merged
}

#[test]
fn replicas_merge_to_the_same_value_in_any_order() {
    let mut different = 0;
    for seed in 1..=50 {
        for kind in
            [CrdtKind::Counter, CrdtKind::LegacyCounter, CrdtKind::Set, CrdtKind::Map, CrdtKind::GSet, CrdtKind::Hll]
        {
            let mut rng = Rng::with_seed(seed);
            let mut replicas: [Crdt; 3] = std::array::from_fn(|_| Crdt::new(kind, Some(4)));
            let mut contexts = vec![None];
            for step in 0..24 {
                let at = rng.usize(..3);
                match rng.usize(..8) {
                    0 => {
                        let from = rng.usize(..3);
                        replicas[at] = merged(&replicas[at], &replicas[from]);
                    }
                    // A context may come from another replica, and cover updates that this one has not seen.
                    1 | 2 if matches!(kind, CrdtKind::Set | CrdtKind::Map) => {
                        contexts.push(fetch_response(kind, Some(&replicas[at]), true).context);
                    }
                    _ => {
                        let context = contexts[rng.usize(..contexts.len())].clone();
                        let (mut updated, change) = (replicas[at].clone(), random_change(&mut rng, kind));
                        let (actor, now) = ([at.to_le_bytes()[0]; 12], Duration::from_secs(step));
                        if updated.update(&change, actor, context.as_deref(), now).is_ok() {
                            replicas[at] = updated;
                        }
                    }
                }
            }
            let [a, b, c] = &replicas;
            let place = format!("seed {seed}, {kind:?}");
            assert_eq!(merged(a, a), *a, "{place}");
            assert_eq!(merged(a, b), merged(b, a), "{place}");
            let all = merged(&merged(a, b), c);
            assert_eq!(merged(a, &merged(b, c)), all, "{place}");
            assert_eq!(merged(&merged(c, a), b), all, "{place}");
            assert_eq!(merged(&all, b), all, "{place}");
            assert_eq!(Crdt::from_stored(&all.to_stored()), Some(all.clone()), "{place}");
            different += usize::from(a != b && b != c && a != c);
        }
    }
    assert!(different > 150, "{different}");
}

#[test]
fn other_bytes_are_no_data_type() {
    let mut set = Crdt::new(CrdtKind::Set, None);
    let change = Change::Set(SetOp { adds: vec!["a".into()], ..SetOp::default() });
    set.update(&change, [1; 12], None, Duration::ZERO).unwrap();
    let stored = set.to_stored();
    for end in 0..stored.len() {
        assert_eq!(Crdt::from_stored(&stored[..end]), None, "{end}");
    }
    assert_eq!(Crdt::from_stored(&[&stored[..], b"x"].concat()), None);
    assert_eq!(Crdt::from_stored(b"Eric"), None);
}

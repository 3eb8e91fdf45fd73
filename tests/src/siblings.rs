//! The effect of a write on an object: which versions survive, and the new clock.
//!
//! Invariant: the new clock covers the write and, unless the last write wins, everything that was stored before.

use std::time::Duration;

use riak_client::riak::RpbBucketProps;
use riak_client::riak_kv::RpbContent;
use riak_runtime::Blob;

use crate::bucket::Bucket;
use crate::crdt::Crdt;
use crate::object::{Object, Sibling};
use crate::vclock::{Dot, Vclock};

/// The properties of a bucket that control concurrent versions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Policy {
    /// Whether concurrent versions are kept.
    pub(crate) allow_mult: bool,
    /// Whether a write replaces all stored versions, whatever its context is.
    pub(crate) last_write_wins: bool,
    /// Whether each version records the write that created it, so that a write replaces exactly the versions that its
    /// context covers. In buckets of the type `default`, versions have no dots, and a context covers all stored
    /// versions or none.
    pub(crate) dotted: bool,
}

impl Policy {
    /// Returns the policy of a bucket with these properties.
    pub(crate) fn of(bucket: &Bucket, props: &RpbBucketProps) -> Self {
        Self {
            allow_mult: props.allow_mult == Some(true),
            last_write_wins: props.last_write_wins == Some(true) || props.write_once == Some(true),
            dotted: !bucket.has_default_type(),
        }
    }
}

/// Returns the object after a write with this causal context.
pub(crate) fn after_write(
    stored: Option<&Object>,
    context: &Vclock,
    dot: Dot,
    version: RpbContent,
    policy: Policy,
) -> Object {
    let mut clock = context.clone();
    let mut siblings = Vec::new();
    if let Some(stored) = stored.filter(|_| !policy.last_write_wins) {
        clock.merge(&stored.clock);
        siblings = unseen_versions(stored, context, policy.dotted);
    }
    clock.add(dot);
    // The new version is last, because it wins over a version with the same time.
    siblings.push(Sibling { dot: Some(dot), content: version });
    with_allowed_siblings(Object { clock, siblings }, policy)
}

/// Returns the object after an update of a data type. `clock` is the stored clock, and `others` are the stored versions
/// of other kinds, which stay.
///
/// The new version has no dot, so a delete removes it only if its context covers everything that is stored.
pub(crate) fn after_update(mut clock: Vclock, others: Vec<Sibling>, dot: Dot, content: RpbContent) -> Object {
    clock.add(dot);
    let mut siblings = others;
    siblings.push(Sibling { dot: None, content });
    with_sorted_siblings(Object { clock, siblings })
}

/// Adds versions that arrive with the same clock as the stored object. They replace the stored versions that have dots.
pub(crate) fn with_replicated(mut stored: Object, incoming: Object, policy: Policy) -> Object {
    stored.siblings.retain(|sibling| sibling.dot.is_none() || !policy.dotted);
    stored.siblings.extend(incoming.siblings);
    with_allowed_siblings(stored, policy)
}

/// Merges two replicas of an object. The result is the same in whichever order any number of them are merged.
///
/// A version that only one of the replicas has is dropped if the other replica's clock covers it. Data types are
/// merged. This applies to all buckets, with and without dots.
pub(crate) fn merge(one: &Object, other: &Object, policy: Policy) -> Object {
    if one.clock == other.clock {
        return one.clone();
    }
    let mut clock = one.clock.clone();
    clock.merge(&other.clock);
    let (mut siblings, mut crdts): (Vec<Sibling>, Vec<(Crdt, Sibling)>) = (Vec::new(), Vec::new());
    for (mine, theirs) in [(one, other), (other, one)] {
        let all_seen = theirs.clock.descends(&mine.clock);
        for sibling in &mine.siblings {
            let seen = sibling.dot.map_or(all_seen, |dot| theirs.clock.covers(dot));
            if (seen && !theirs.siblings.contains(sibling)) || siblings.contains(sibling) {
                continue;
            }
            match sibling.crdt().filter(|_| sibling.dot.is_none()) {
                None => siblings.push(sibling.clone()),
                Some(crdt) => match crdts.iter_mut().find(|(merged, _)| merged.kind() == crdt.kind()) {
                    None => crdts.push((crdt, sibling.clone())),
                    Some((merged, latest)) => {
                        merged.merge(&crdt);
                        if rank(latest) < rank(sibling) {
                            latest.clone_from(sibling);
                        }
                    }
                },
            }
        }
    }
    siblings.extend(crdts.into_iter().map(|(crdt, mut sibling)| {
        sibling.content.value = crdt.to_stored();
        sibling
    }));
    if siblings.is_empty() {
        // Each replica has dropped the other's versions, for example because the bucket keeps only the latest one. The
        // versions of a replica stay dropped if the clock of the other replica covers its clock.
        for (mine, theirs) in [(one, other), (other, one)] {
            if !theirs.clock.descends(&mine.clock) {
                siblings.extend_from_slice(&mine.siblings);
            }
        }
    }
    siblings.sort_by(|one, other| rank(one).cmp(&rank(other)));
    with_allowed_siblings(Object { clock, siblings }, policy)
}

/// Returns the sort key for the latest version. It breaks ties in the same way at each replica.
fn rank(sibling: &Sibling) -> (Duration, bool, &Option<Blob>) {
    (sibling.last_modified(), !sibling.is_tombstone(), &sibling.content.vtag)
}

/// Returns the stored versions that a context does not cover.
fn unseen_versions(stored: &Object, context: &Vclock, dotted: bool) -> Vec<Sibling> {
    let descends = context.descends(&stored.clock);
    let seen = |sibling: &&Sibling| match sibling.dot {
        Some(dot) if dotted => context.covers(dot),
        _ => descends,
    };
    stored.siblings.iter().filter(|sibling| !seen(sibling)).cloned().collect()
}

/// Returns an object with all of its versions or, if the bucket keeps no siblings, with the latest version. If several
/// versions have the same time, the last of them is kept.
fn with_allowed_siblings(mut object: Object, policy: Policy) -> Object {
    if !policy.allow_mult {
        object.siblings.sort_by_key(Sibling::last_modified);
        object.siblings.drain(..object.siblings.len() - 1);
    }
    with_sorted_siblings(object)
}

fn with_sorted_siblings(mut object: Object) -> Object {
    object.siblings.sort_by(Sibling::order);
    object
}

#[cfg(test)]
mod tests {
    use fastrand::Rng;

    use super::*;

    const DOTTED: Policy = Policy { allow_mult: true, last_write_wins: false, dotted: true };
    const PLAIN: Policy = Policy { dotted: false, ..DOTTED };
    const SINGLE: Policy = Policy { allow_mult: false, ..PLAIN };

    fn version(name: &str) -> RpbContent {
        RpbContent { vtag: Some(name.into()), ..RpbContent::new(name) }
    }

    fn dot(actor: u8, counter: u64) -> Dot {
        Dot { actor: [actor; 12], counter }
    }

    fn put(stored: Option<&Object>, context: &Vclock, counter: u64, policy: Policy) -> Object {
        let name = counter.to_string();
        after_write(stored, context, dot(1, counter), version(&name), policy)
    }

    fn values(object: &Object) -> Vec<String> {
        object.siblings.iter().map(|sibling| sibling.content.value.to_string_lossy().into_owned()).collect()
    }

    #[test]
    fn without_siblings_the_latest_of_concurrent_versions_wins() {
        let at = |name, time| RpbContent { last_mod: Some(time), ..version(name) };
        let write =
            |stored, context: &Vclock, counter, version| after_write(stored, context, dot(1, counter), version, SINGLE);
        let old = write(None, &Vclock::default(), 1, at("old", 1));
        let new = write(Some(&old), &old.clock, 2, at("new", 5));
        for (time, expected) in [(4, "new"), (5, "late"), (6, "late")] {
            assert_eq!(values(&write(Some(&new), &old.clock, 3, at("late", time))), [expected], "{time}");
            assert_eq!(values(&write(Some(&new), &new.clock, 3, at("late", time))), ["late"]);
        }
    }

    #[test]
    fn without_dots_an_old_context_covers_nothing() {
        let one = put(None, &Vclock::default(), 1, PLAIN);
        let two = put(Some(&one), &Vclock::default(), 2, PLAIN);
        assert_eq!(values(&put(Some(&two), &one.clock, 3, PLAIN)), ["1", "2", "3"]);
        assert_eq!(values(&put(Some(&two), &two.clock, 3, PLAIN)), ["3"]);
    }

    /// A version with its own vclock, like the version of a put with `asis`.
    fn replicated_object(clock: &Vclock, name: &str, time: u32) -> Object {
        let content = RpbContent { last_mod: Some(time), ..version(name) };
        Object { clock: clock.clone(), siblings: vec![Sibling { dot: None, content }] }
    }

    #[test]
    fn replicated_versions_keep_their_history() {
        let one = put(None, &Vclock::default(), 1, DOTTED);
        let two = put(Some(&one), &one.clock, 2, DOTTED);
        // An older version has no effect, and a newer version replaces the stored one.
        assert_eq!(merge(&two, &replicated_object(&one.clock, "1", 0), DOTTED), two);
        let newer = merge(&one, &replicated_object(&two.clock, "2", 0), DOTTED);
        assert_eq!((values(&newer), &newer.clock), (vec!["2".to_owned()], &two.clock));
        // If siblings are allowed, both concurrent versions stay. Otherwise, only the later version stays.
        let other = Vclock::from(dot(9, 1));
        assert_eq!(values(&merge(&two, &replicated_object(&other, "x", 0), DOTTED)), ["2", "x"]);
        let mut single = put(None, &Vclock::default(), 1, SINGLE);
        single.siblings[0].content.last_mod = Some(10);
        assert_eq!(values(&merge(&single, &replicated_object(&other, "x", 9), SINGLE)), ["1"]);
    }

    #[test]
    fn merging_never_drops_all_versions() {
        let object = |surviving: u8, own: u8| {
            let sibling = Sibling { dot: Some(dot(surviving, 1)), content: version(&surviving.to_string()) };
            let clock = [dot(1, 1), dot(2, 1), dot(own, 1)].into_iter().collect();
            Object { clock, siblings: vec![sibling] }
        };
        let (one, two) = (object(1, 3), object(2, 4));
        for (policy, expected) in [(SINGLE, &["2"][..]), (DOTTED, &["1", "2"])] {
            assert_eq!(values(&merge(&one, &two, policy)), expected);
            assert_eq!(values(&merge(&two, &one, policy)), expected);
        }
        let newer = Object { clock: one.clock.clone(), ..object(1, 2) };
        assert_eq!(merge(&newer, &object(2, 2), SINGLE), newer);
    }

    /// Random writes and merges at three replicas, whose clocks show the same time.
    #[test]
    fn replicas_merge_to_the_same_object_in_any_order() {
        let mut rng = Rng::with_seed(1);
        let (mut different, mut most) = (0, 0);
        for round in 0..450 {
            let policy = [DOTTED, PLAIN, SINGLE][round % 3];
            let first = put(None, &Vclock::default(), 1, policy);
            let mut replicas = [first.clone(), first.clone(), first];
            let mut contexts = vec![Vclock::default()];
            for time in 0..12_u32 {
                let at = rng.usize(..3);
                let stored = replicas[at].clone();
                match rng.usize(..6) {
                    0 => replicas[at] = merge(&stored, &replicas[rng.usize(..3)], policy),
                    1 | 2 => contexts.push(stored.clock),
                    _ => {
                        let actor = [u8::try_from(at).unwrap() + 2; 12];
                        let dot = Dot { actor, counter: stored.clock.counter(actor) + 1 };
                        let seen = &contexts[rng.usize(..contexts.len())];
                        let content = RpbContent {
                            deleted: (rng.usize(..4) == 0).then_some(true),
                            last_mod: Some(time),
                            ..version(&format!("{round}.{time}"))
                        };
                        replicas[at] = after_write(Some(&stored), seen, dot, content, policy);
                    }
                }
            }
            let [a, b, c] = &replicas;
            let merge = |one: &Object, other: &Object| merge(one, other, policy);
            assert_eq!(merge(a, a), *a);
            assert_eq!(merge(a, b), merge(b, a), "{policy:?}");
            let all = merge(&merge(a, b), c);
            assert_eq!(merge(a, &merge(b, c)), all, "{policy:?}");
            assert_eq!(merge(&merge(c, a), b), all, "{policy:?}");
            assert_eq!(merge(&all, b), all, "{policy:?}");
            different += usize::from(a != b && b != c && a != c);
            most = most.max(all.siblings.len());
        }
        assert!(different > 150 && most > 4, "{different} and {most}");
    }
}

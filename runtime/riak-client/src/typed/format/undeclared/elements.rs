//! Pairs the elements of an array in two of its forms: stored and old, or old and new.

use crate::typed::format::item::{ByHash, Hashes, Item, Kind, Pairs, hash};

/// Pairs each element of `old`, as the target, with the stored element that it was read from.
///
/// The positions are not enough, because a set changes the order of its elements. The most certain pass comes first. In
/// the examples, `x` is undeclared:
///
/// | pass | stored | old |
/// |--|--|--|
/// | equal in place | `[1, 2]` | `[1, 2]` |
/// | all extended in place | `[{a:1, x:0}, {a:2, x:0}]` | `[{a:1}, {a:2}]` |
/// | equal anywhere | `[2, 1]` | `[1, 2]` |
/// | same shared scalars | `[{a:2, x:0}, {a:1, x:0}]` | `[{a:1}, {a:2}]` |
/// | same scalars, without the default `b` that only some store | `[{a:2}, {a:1}, {a:3, b:0}]` | `[{a:1, b:0}, {a:2, b:0}, {a:3, b:0}]` |
/// | the rest in order | `["A"]` | `["a"]` |
pub(super) fn origins(stored: &[Item<'_>], old: &[Item<'_>]) -> Pairs {
    let mut pairs = Pairs::new(stored.len(), old.len());
    // Equal in place.
    pairs.pair_in_place(|index| stored[index].unordered_hash == old[index].unordered_hash);
    // All extended in place. A single element needs only the last pass.
    if stored.len() > 1 && old.len() == stored.len() && (0..old.len()).all(|index| extends(&stored[index], &old[index]))
    {
        pairs.pair_in_place(|_| true);
    }
    // Equal anywhere.
    pairs.pair_equal(|index| stored[index].unordered_hash, |index| old[index].unordered_hash);
    // Same shared scalars, and then only those that both forms have equally often.
    let filters: [fn(&Occurrences) -> bool; 2] = [|it| it.stored > 0 && it.old > 0, |it| it.stored == it.old];
    for is_compared in filters {
        if stored.len() > 1 && pairs.unpaired_targets().next().is_some() {
            let scalars = select_scalars(stored, old, is_compared);
            let (stored, old) = (hashes_of_scalars(stored, &scalars), hashes_of_scalars(old, &scalars));
            pairs.pair_in_place(|index| stored[index] == old[index]);
            pairs.pair_equal(|index| stored[index], |index| old[index]);
        }
    }
    pairs.pair_rest();
    pairs
}

/// Reports whether `stored` is `old` with more fields. This is the common case, and is found without allocations.
fn extends(stored: &Item<'_>, old: &Item<'_>) -> bool {
    match (stored.kind, old.kind) {
        _ if stored.unordered_hash == old.unordered_hash => true,
        (Kind::Map, Kind::Map) => {
            let mut stored = stored.entries();
            old.entries()
                .all(|old| stored.find(|it| it.key.hash == old.key.hash).is_some_and(|it| extends(it.value, old.value)))
        }
        (Kind::Array, Kind::Array) => {
            stored.children.len() == old.children.len()
                && stored.children.iter().zip(&old.children).all(|(stored, old)| extends(stored, old))
        }
        _ => false,
    }
}

/// How often the elements of each form have one scalar in one field.
#[derive(Default)]
struct Occurrences {
    stored: usize,
    old: usize,
}

/// Returns the hashes of the scalars that `is_compared` accepts. It leaves out undeclared fields and defaults, so that the
/// stored and the old form of an element have the same remaining scalars.
fn select_scalars(stored: &[Item<'_>], old: &[Item<'_>], is_compared: fn(&Occurrences) -> bool) -> Hashes {
    let mut occurrences = ByHash::<Occurrences>::default();
    for element in stored {
        for_each_scalar(element, 0, &mut |_, scalar| occurrences.entry(scalar).or_default().stored += 1);
    }
    for element in old {
        for_each_scalar(element, 0, &mut |_, scalar| occurrences.entry(scalar).or_default().old += 1);
    }
    occurrences.into_iter().filter(|(_, occurrences)| is_compared(occurrences)).map(|(scalar, _)| scalar).collect()
}

/// Returns for each element a hash of its scalars that are in `selected`.
fn hashes_of_scalars(elements: &[Item<'_>], selected: &Hashes) -> Vec<u64> {
    let hash_of = |element| {
        let mut sum = 0_u64;
        for_each_scalar(element, 0, &mut |_, scalar| {
            sum = sum.wrapping_add(if selected.contains(&scalar) { scalar } else { 0 });
        });
        sum
    };
    elements.iter().map(hash_of).collect()
}

/// Calls `visit` with each scalar, and with a hash of the scalar and of the keys that lead to it.
fn for_each_scalar(item: &Item<'_>, keys: u64, visit: &mut dyn FnMut(&Item<'_>, u64)) {
    match item.kind {
        Kind::Null | Kind::Scalar => visit(item, hash((keys, item.hash))),
        Kind::Array => item.children.iter().for_each(|element| for_each_scalar(element, keys, visit)),
        Kind::Map => item.entries().for_each(|entry| for_each_scalar(entry.value, hash((keys, entry.key.hash)), visit)),
    }
}

/// Returns the hashes of the stored texts that the old form lacks, such as the name of a variant that the type reads
/// as `#[serde(other)]`.
pub(super) fn unwritten_texts(stored: &Item<'_>, old: &Item<'_>) -> Hashes {
    let mut texts = Hashes::default();
    for_each_scalar(stored, 0, &mut |scalar, _| {
        texts.extend((scalar.is_string() && !scalar.is_blank()).then_some(scalar.hash));
    });
    for_each_scalar(old, 0, &mut |scalar, _| _ = texts.remove(&scalar.hash));
    texts
}

/// Reports whether the type has left out a stored element, other than a null or a duplicate in a set.
pub(super) fn has_unread_elements(stored: &[Item<'_>], old_len: usize, origins: &Pairs) -> bool {
    let mut left_out = origins.unpaired_sources().filter(|&index| stored[index].kind != Kind::Null).peekable();
    left_out.peek().is_some() && {
        let read = (0..old_len).filter_map(|index| origins.source_of(index));
        let read: Hashes = read.map(|index| stored[index].unordered_hash).collect();
        left_out.any(|index| !read.contains(&stored[index].unordered_hash))
    }
}

/// Pairs each element of `new`, as the target, with an element of `old` that has the same [`Item::hash`], wherever it has
/// moved. Elements that contain a `HashSet` can be equal without that.
pub(super) fn identical_elements(old: &[Item<'_>], new: &[Item<'_>]) -> Pairs {
    let mut pairs = Pairs::new(old.len(), new.len());
    // The unchanged start and end come first, so that an inserted copy of an element is not taken for the original.
    let is_equal = |&(source, target): &(usize, usize)| old[source].hash == new[target].hash;
    pairs.pair((0..old.len()).zip(0..new.len()).take_while(is_equal));
    pairs.pair((0..old.len()).rev().zip((0..new.len()).rev()).take_while(is_equal));
    pairs.pair_equal(|index| old[index].hash, |index| new[index].hash);
    pairs
}

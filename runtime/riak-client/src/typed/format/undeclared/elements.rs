//! Pairs the elements of an array in its stored and its old form.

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
///
/// The passes ignore the order of the arrays inside an element, because these may be sets too. But if the array itself
/// is a set, two of its elements can differ only in such an order, as `{a:[1,2]}` and `{a:[2,1]}` do. So for a set, the
/// passes first compare the order. `is_set` is called only if the answer matters, because it needs a probe.
pub(super) fn origins(stored: &[Item<'_>], old: &[Item<'_>], is_set: impl FnOnce() -> bool) -> Pairs {
    let mut pairs = Pairs::new(stored.len(), old.len());
    let has_arrays = stored.len() > 1 && old.iter().any(|element| element.contains(Kind::Array));
    if has_arrays && !are_extended_in_place(stored, old, Order::Compared) && has_permutations(old) && is_set() {
        run_passes(&mut pairs, stored, old, Order::Compared);
    }
    run_passes(&mut pairs, stored, old, Order::Ignored);
    pairs.pair_rest();
    pairs
}

/// Reports whether two elements have the same scalars under the same keys.
fn has_permutations(elements: &[Item<'_>]) -> bool {
    let mut seen = Hashes::default();
    elements.iter().any(|element| !seen.insert(hash_of_scalars(element, Order::Ignored, |_| true)))
}

/// What a pass does with the order of the arrays inside an element.
#[derive(Clone, Copy, PartialEq)]
enum Order {
    Compared,
    Ignored,
}

impl Order {
    fn hash_of(self, item: &Item<'_>) -> u64 {
        match self {
            Self::Compared => item.hash,
            Self::Ignored => item.unordered_hash,
        }
    }
}

/// Runs all passes of [`origins`] but the last.
fn run_passes<'v>(pairs: &mut Pairs, stored: &[Item<'v>], old: &[Item<'v>], order: Order) {
    // Equal in place.
    pairs.pair_in_place(|index| order.hash_of(&stored[index]) == order.hash_of(&old[index]));
    // All extended in place. A single element needs only the last pass.
    if stored.len() > 1 && are_extended_in_place(stored, old, order) {
        pairs.pair_in_place(|_| true);
    }
    // Equal anywhere.
    pairs.pair_equal(|index| order.hash_of(&stored[index]), |index| order.hash_of(&old[index]));
    // Same shared scalars, and then only the scalars that occur equally often in both forms.
    let filters: [fn(&Occurrences) -> bool; 2] = [|it| it.stored > 0 && it.old > 0, |it| it.stored == it.old];
    for is_compared in filters {
        if stored.len() > 1 && pairs.unpaired_targets().next().is_some() {
            let scalars = select_scalars(stored, old, order, is_compared);
            let hash_of = |element| hash_of_scalars(element, order, |scalar| scalars.contains(&scalar));
            let (stored, old): (Vec<_>, Vec<_>) =
                (stored.iter().map(hash_of).collect(), old.iter().map(hash_of).collect());
            pairs.pair_in_place(|index| stored[index] == old[index]);
            pairs.pair_equal(|index| stored[index], |index| old[index]);
        }
    }
}

/// Reports whether each stored element [extends] the old element at its position.
fn are_extended_in_place(stored: &[Item<'_>], old: &[Item<'_>], order: Order) -> bool {
    stored.len() == old.len() && stored.iter().zip(old).all(|(stored, old)| extends(stored, old, order))
}

/// Reports whether `stored` is `old` with more fields. This is the common case, and is found without allocations.
fn extends(stored: &Item<'_>, old: &Item<'_>, order: Order) -> bool {
    match (stored.kind, old.kind) {
        _ if order.hash_of(stored) == order.hash_of(old) => true,
        (Kind::Map, Kind::Map) => {
            let mut stored = stored.entries();
            old.entries().all(|old| {
                stored.find(|it| it.key.hash == old.key.hash).is_some_and(|it| extends(it.value, old.value, order))
            })
        }
        (Kind::Array, Kind::Array) => are_extended_in_place(&stored.children, &old.children, order),
        _ => false,
    }
}

/// How often the elements of each form have one scalar in one field.
#[derive(Default)]
struct Occurrences {
    stored: usize,
    old: usize,
}

/// Returns the hashes of the scalars that `is_compared` accepts. The filter leaves out undeclared fields and defaults, so
/// that the stored and the old form of an element have the same remaining scalars.
fn select_scalars(
    stored: &[Item<'_>],
    old: &[Item<'_>],
    order: Order,
    is_compared: fn(&Occurrences) -> bool,
) -> Hashes {
    let mut occurrences = ByHash::<Occurrences>::default();
    for element in stored {
        for_each_hash(element, order, |scalar| occurrences.entry(scalar).or_default().stored += 1);
    }
    for element in old {
        for_each_hash(element, order, |scalar| occurrences.entry(scalar).or_default().old += 1);
    }
    occurrences.into_iter().filter(|(_, occurrences)| is_compared(occurrences)).map(|(scalar, _)| scalar).collect()
}

/// Returns a hash of the selected scalars of an element.
fn hash_of_scalars(element: &Item<'_>, order: Order, is_selected: impl Fn(u64) -> bool) -> u64 {
    let mut sum = 0_u64;
    for_each_hash(element, order, |scalar| sum = sum.wrapping_add(if is_selected(scalar) { scalar } else { 0 }));
    sum
}

/// Calls `visit` with a hash of each scalar and its keys. With [`Order::Compared`], a second hash adds the scalar's
/// positions. Both are needed, because an inner set that is stored in another order matches only by the first hash.
fn for_each_hash(element: &Item<'_>, order: Order, mut visit: impl FnMut(u64)) {
    for_each_scalar(element, PathHashes::default(), &mut |scalar, path| {
        visit(hash((path.keys, scalar.hash)));
        if order == Order::Compared {
            visit(hash((path.keys, path.positions, scalar.hash)));
        }
    });
}

/// Hashes of the steps that lead to a scalar.
#[derive(Clone, Copy, Default)]
struct PathHashes {
    keys: u64,
    positions: u64,
}

fn for_each_scalar(item: &Item<'_>, path: PathHashes, visit: &mut dyn FnMut(&Item<'_>, PathHashes)) {
    match item.kind {
        Kind::Null | Kind::Scalar => visit(item, path),
        Kind::Array => {
            for (index, element) in item.children.iter().enumerate() {
                for_each_scalar(element, PathHashes { positions: hash((path.positions, index)), ..path }, visit);
            }
        }
        Kind::Map => {
            for entry in item.entries() {
                for_each_scalar(entry.value, PathHashes { keys: hash((path.keys, entry.key.hash)), ..path }, visit);
            }
        }
    }
}

/// Returns the hashes of the stored texts that the old form lacks, such as the name of a variant that the type reads
/// as `#[serde(other)]`.
pub(super) fn unwritten_texts(stored: &Item<'_>, old: &Item<'_>) -> Hashes {
    let mut texts = Hashes::default();
    for_each_scalar(stored, PathHashes::default(), &mut |scalar, _| {
        texts.extend((scalar.is_string() && !scalar.is_blank()).then_some(scalar.hash));
    });
    for_each_scalar(old, PathHashes::default(), &mut |scalar, _| _ = texts.remove(&scalar.hash));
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

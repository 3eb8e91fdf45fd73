//! [`pair_by_content`]: finds the stored element from which each element of a set was read.
//!
//! A set writes its elements in its own order. They can also differ from the stored ones, by a new field or a nonce. So
//! elements are recognized by the scalars that the round trip has preserved in all of them:
//!
//! | stored | reencoded | preserved |
//! |--|--|--|
//! | `[{"id":2,"pin":"9f"},{"id":1,"pin":"03"}]` | `[{"id":1,"pin":"c4"},{"id":2,"pin":"7b"}]` | `id` |
//!
//! The result is only a proposal. The caller compares each pair, so a wrong pair leads to a refusal.

use super::{ByHash, Hashes, Item, Pairs, Place, ROOT, hash, meaning, walk};

/// Returns for each element of the array `stored` one of `reencoded`, if any is left, and then `None` for each that remains.
/// Returns nothing if all elements are paired by their positions.
pub(in crate::typed) fn pair_by_content<'v>(stored: Item<'v>, reencoded: Item<'v>) -> Option<Vec<Option<Item<'v>>>> {
    let [stored, reencoded] = [stored, reencoded].map(|array| array.children().collect::<Vec<_>>());
    // A column is preserved if both lists have a column with its sum. It may have another place, because of an alias.
    let (stored_sums, reencoded_sums) = (column_sums(&stored), column_sums(&reencoded));
    let in_stored: Hashes = stored_sums.values().copied().collect();
    let preserved: Hashes = reencoded_sums.values().copied().filter(|sum| in_stored.contains(sum)).collect();
    let preserved_content = |element, sums: &ByHash<u64>| {
        // A set, because a new column can equal a preserved one, as a second field that is always `false` does.
        let mut cells = Hashes::default();
        for_each_cell(element, |column, cell| cells.extend(preserved.get(&sums[&column]).map(|sum| hash((sum, cell)))));
        cells.into_iter().fold(0, u64::wrapping_add)
    };
    let mut pairs = Pairs::new(reencoded.len(), stored.len());
    pairs.pair_equal(|index| reencoded[index].unordered_hash, |index| stored[index].unordered_hash);
    pairs.pair_equal(
        |index| preserved_content(reencoded[index], &reencoded_sums),
        |index| preserved_content(stored[index], &stored_sums),
    );
    let mut sources = pairs.finish();
    let has_moved = sources.iter().enumerate().any(|(index, source)| source.is_some_and(|source| source != index));
    sources.resize(stored.len().max(reencoded.len()), None);
    has_moved.then(|| sources.iter().map(|source| source.map(|index| reencoded[index])).collect())
}

fn column_sums(elements: &[Item<'_>]) -> ByHash<u64> {
    let mut sums = ByHash::<u64>::default();
    for &element in elements {
        for_each_cell(element, |column, cell| {
            sums.entry(column).and_modify(|sum| *sum = sum.wrapping_add(cell)).or_insert(cell);
        });
    }
    sums
}

/// Each place in an element has two columns: one for its scalars, and one for the kinds of its items, which a nonce preserves.
fn for_each_cell(element: Item<'_>, mut visit: impl FnMut(Place, u64)) {
    walk(element, ROOT, &mut |item, place| {
        visit(hash((place, "kind")), hash((place, item.kind)));
        if !item.is_container() {
            visit(place, meaning(item));
        }
    });
}

//! [`pair_by_content`]: finds the stored element from which each element of a set was read.
//!
//! A set writes its elements in its own order. They can also differ from the stored ones, by a new field or a nonce. So
//! elements are recognized by the scalars that the round trip has preserved in all of them:
//!
//! | stored | reencoded | preserved |
//! |--|--|--|
//! | `[{"id":2,"pin":"9f"},{"id":1,"pin":"03"}]` | `[{"id":1,"pin":"c4"},{"id":2,"pin":"7b"}]` | `id` |
//!
//! The elements are treated as the rows of a table. A *column* is a place in the elements, such as `id`, and a *cell* is the
//! hash of what one element has there. The sum of a column's cells does not depend on the order of the rows, so a column
//! counts as preserved if both arrays have a column with that sum.
//!
//! The result is only a proposal. The caller compares each pair, so a wrong pair leads to a refusal.

use super::{ByHash, Hashes, Item, Pairs, Place, ROOT, hash, meaning, walk};

/// Returns the partner in the array `reencoded` of each element of the array `stored`, or `None` if no element has moved.
///
/// The list is as long as the longer array, and has `None` where there is no partner.
pub(in crate::typed) fn pair_by_content<'v>(stored: Item<'v>, reencoded: Item<'v>) -> Option<Vec<Option<Item<'v>>>> {
    let [stored, reencoded] = [stored, reencoded].map(|array| array.children().collect::<Vec<_>>());
    // Columns are matched by their sums and not by their places, because an alias gives a column another place.
    let (stored_sums, reencoded_sums) = (column_sums(&stored), column_sums(&reencoded));
    let in_stored: Hashes = stored_sums.values().copied().collect();
    let preserved: Hashes = reencoded_sums.values().copied().filter(|sum| in_stored.contains(sum)).collect();
    let preserved_hash = |element, sums: &ByHash<u64>| {
        // Equal cells count once, because a new column can equal a preserved one, for example if both are always `false`.
        let mut cells = Hashes::default();
        for_each_cell(element, |column, cell| cells.extend(preserved.get(&sums[&column]).map(|sum| hash((sum, cell)))));
        cells.into_iter().fold(0, u64::wrapping_add)
    };
    let mut pairs = Pairs::new(reencoded.len(), stored.len());
    // Equal elements are paired first, and the others by their preserved columns.
    pairs.pair_equal(|index| reencoded[index].unordered_hash, |index| stored[index].unordered_hash);
    pairs.pair_equal(
        |index| preserved_hash(reencoded[index], &reencoded_sums),
        |index| preserved_hash(stored[index], &stored_sums),
    );
    let mut partners = pairs.finish();
    let has_moved = partners.iter().enumerate().any(|(index, partner)| partner.is_some_and(|partner| partner != index));
    partners.resize(stored.len().max(reencoded.len()), None);
    has_moved.then(|| partners.iter().map(|partner| partner.map(|index| reencoded[index])).collect())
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

/// Calls `visit` with each column and cell of an element. Each place has a second column with the [`Kind`](super::Kind) of its
/// item, which stays the same even if the item is a nonce.
fn for_each_cell(element: Item<'_>, mut visit: impl FnMut(Place, u64)) {
    walk(element, ROOT, &mut |item, place| {
        visit(hash((place, "kind")), hash((place, item.kind)));
        if !item.is_container() {
            visit(place, meaning(item));
        }
    });
}

//! [`combine`]: finds the stored element that each element of a new list comes from, which is called its *source*.
//!
//! An element is recognized only by being unchanged, wherever it has moved. So a changed element is reported as removed.
//!
//! If the type has read `[a, b, c]`, and now writes `[c, a, x]`, then `c` and `a` have their stored elements as sources, and
//! `b` is removed. `x` may be an edited `b`. So a field that is equal in both keeps its stored *spelling*, such as `1.50`
//! for `1.5`. But `x` never gets any *hidden data* of `b`: stored data that the type loses, such as an undeclared field.

use super::change::hasher_for;
use super::{Item, Pairs, Part, Prober, Problem, Slot, ValueFault, equal_elements, hidden};

/// Returns each element of `new` with its sources, and adds the stored elements that `new` lacks to `all_removed`. Each of
/// `lists` has the elements that one sibling stores, from the newest sibling to the oldest.
pub(super) fn combine<'v>(
    prober: &'v Prober<'v>,
    new: &'v Item<'v>,
    lists: Vec<Vec<Part<'v>>>,
    all_removed: &mut Vec<Part<'v>>,
) -> Result<impl Iterator<Item = Slot<'v>> + use<'v>, ValueFault> {
    let as_read = |element: &Part<'v>| element.reencoded.unwrap_or(element.stored);
    let hash = hasher_for(prober, &mut lists.iter().flatten().map(as_read).chain(new.children()));
    let written: Vec<_> = new.children().iter().map(&hash).collect();
    let (mut paired_lists, mut removed) = (Vec::new(), Vec::new());
    for list in lists {
        let read: Vec<_> = list.iter().map(as_read).map(&hash).collect();
        let mut pairs = Pairs::new(read.len(), written.len());
        pairs.pair_equal(|index| read[index], |index| written[index]);
        equal_elements::refuse_ambiguous(&list, &read, &written, &pairs)?;
        removed.extend(pairs.unpaired_sources().map(|index| list[index]));
        paired_lists.push((list, pairs));
    }
    // Suppose that `a1` and `a2` differ only in hidden data. A merge sees the siblings `[a1]` and `[a1, a2]` as `[a]` and
    // `[a, a]`. So if it removes an element, it cannot have known which one.
    if paired_lists.len() > 1 {
        removed.iter().try_for_each(|&element| hidden::ensure_none(element, Problem::SIBLINGS_DIFFER))?;
    }
    all_removed.extend(&removed);

    // The first element without a source gets the spelling of the first removed one, and so on. That is a guess, which is
    // harmless because a spelling is copied only to an equal value. It ends before the first element with hidden data.
    let mut guessed_sources = removed.into_iter().take_while(|&element| !hidden::exists(element));
    Ok(new.children().iter().enumerate().map(move |(index, new)| {
        let sources = paired_lists.iter().filter_map(|(list, pairs)| Some(list[pairs.source_of(index)?]));
        let mut sources: Vec<_> = sources.collect();
        if sources.is_empty() {
            sources.extend(guessed_sources.next());
        }
        Slot { new, sources }
    }))
}

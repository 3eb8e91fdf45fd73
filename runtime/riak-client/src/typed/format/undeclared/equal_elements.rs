//! [`refuse_ambiguous`]: refuses the change of a list if it is unknown which of several equal elements has hidden data.
//!
//! *Hidden data* is stored data that the program's type loses, such as an undeclared field. In the examples, `a1` and
//! `a2` are *twins*: they are stored with different hidden data, and the type writes `a` for both.

use super::{Counts, Pairs, Part, Problem, ValueFault, hidden};

/// `read` has the hash of each element of the stored `list` as the type sees it, and `written` the hash of each new
/// element. `pairs` has paired the equal hashes of the two, in their order. `siblings_differ` says whether the new list
/// is a merge of different lists, which concurrent writes have stored.
pub(super) fn refuse_ambiguous(
    list: &[Part<'_>],
    read: &[u64],
    written: &[u64],
    pairs: &Pairs,
    siblings_differ: bool,
) -> Result<(), ValueFault> {
    let [read_counts, written_counts] = [read, written].map(|hashes| Counts::of(hashes.iter().copied()));
    let stored_counts = Counts::of(list.iter().map(|element| element.stored.hash));
    let is_reordered = !(0..written.len()).filter_map(|index| pairs.source_of(index)).is_sorted();
    for (&element, &hash) in list.iter().zip(read) {
        // `[a1, a2]` has two elements that equal `a`, but only one that equals `a1`.
        let has_twin = stored_counts.count(element.stored.hash) < read_counts.count(hash);
        let is_ambiguous = match written_counts.count(hash) {
            // `[a1, a2]` to `[]`: both are removed.
            0 => false,
            // `[a1]` to `[a, a]`: either may be the added one.
            count if count > read_counts.count(hash) => true,
            // `[a1, a2]` to `[a]`: either may be the removed one.
            count if count < read_counts.count(hash) => has_twin,
            // `[a1, a2, b]` to `[b, a, a]`: the twins may have changed places too. The same holds for a merge.
            _ => has_twin && (is_reordered || siblings_differ),
        };
        if is_ambiguous {
            hidden::ensure_none(element, Problem::EQUAL_ELEMENTS)?;
        }
    }
    Ok(())
}

//! [`search`]: lists where hidden data can be in a stored container whose children cannot be paired.
//!
//! *Hidden data* is stored data that the program's type loses. To find it, each stored child is usually compared with
//! the child that the type writes for it. In an *opaque* container, such as a `HashSet`, it is unknown which one that
//! is. So only the two containers as a whole can be compared:
//!
//! | stored | the type writes | result |
//! |--|--|--|
//! | `{"Paid":1}` | `{"Other":1}` | the key `"Paid"` is lost |
//! | `{"a":1,"a":2}` | `{"a":2,"b":0}` | the map is lost, because it has a repeated key |
//! | `{"a":1}` | no map | the value `1` is suspect |
//! | `[1,2,3]` | `[1,2]` | the array is lost, because it has an unread element |
//! | `["Paid","Open"]` | `["Open","Other"]` | only `"Paid"` is suspect, because `"Open"` is written back |
//! | `[1,2,1]` | `[1,2]` | all are suspect: a set drops the second `1` without a loss, but a tuple may not have read it |
//! | `[1,2]` | no array | all are suspect |

use super::{Hashes, Item, Kind, Part};

pub(super) enum Finding<'v> {
    /// This part is hidden data.
    Lost(Part<'v>),
    /// These values of a map or elements of an array have to be searched.
    Suspects(Vec<&'v Item<'v>>),
}

/// `container` has the stored item, and the *reencoded* one, which the type writes for it.
pub(super) fn search(container: Part<'_>) -> Finding<'_> {
    let stored = container.stored;
    let written = container.reencoded.filter(|written| written.kind == stored.kind);
    match (stored.kind, written) {
        // Two maps would have been paired by their keys, so a key is lost or repeated.
        (Kind::Map, Some(written)) => Finding::Lost(lost_key(container, written).unwrap_or(container)),
        (Kind::Map, None) => Finding::Suspects(stored.entries().map(|entry| entry.value).collect()),
        (Kind::Array, Some(written)) if count_distinct(stored) > written.child_count() => Finding::Lost(container),
        (Kind::Array, Some(written)) if stored.child_count() == written.child_count() => {
            let written_back: Hashes = written.children().iter().map(|element| element.unordered_hash).collect();
            let others = stored.children().iter().filter(|element| !written_back.contains(&element.unordered_hash));
            Finding::Suspects(others.collect())
        }
        // The last two rows of the table, and scalars, which have no children.
        _ => Finding::Suspects(stored.children().iter().collect()),
    }
}

fn lost_key<'v>(map: Part<'v>, written: &'v Item<'v>) -> Option<Part<'v>> {
    let written = written.entries_by_key();
    let entry = map.stored.entries().find(|entry| !written.contains_key(&entry.key.hash))?;
    Some(map.child(entry.key, None))
}

fn count_distinct<'v>(array: &'v Item<'v>) -> usize {
    array.children().iter().map(|element| element.hash).collect::<Hashes>().len()
}

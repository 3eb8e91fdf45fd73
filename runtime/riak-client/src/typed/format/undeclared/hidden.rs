//! Finds the hidden data in a stored part.
//!
//! | stored | old | hidden |
//! |--|--|--|
//! | `{"a":1,"b":2}` | `{"a":1}` | `b`, if it has no effect: it is undeclared, or has `skip_serializing` |
//! | `{"a":1,"b":null}` | `{"a":1}` | nothing |
//! | `"Paid"` | `"Other"` | the unknown variant, if the type reads junk as `"Other"` too |
//! | `[1,2,3]` | `[1,2]` | the array, because it has an unread element |

use super::part::{Layout, Part};
use super::probe::Prober;
use super::refusal::{Problem, Refusal};
use crate::typed::format::item::{Entry, Hashes, Item, Kind};

/// Which hidden data a search finds.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Scope {
    All,
    /// Leaves out unknown variants, which the program may overwrite. The type writes a name for each, such as `Other`, so
    /// the result shows if one is neither overwritten nor removed.
    WithoutVariants,
    /// Leaves out the elements of lists, sets and maps.
    OutsideCollections,
}

/// Fails with `problem` if `part` has hidden data.
pub(super) fn refuse_any<'v>(prober: &Prober<'v>, part: Part<'v>, problem: Problem) -> Result<(), Refusal> {
    find(prober, part, Scope::All).map_or(Ok(()), |hidden| Err(Refusal::new(prober, hidden, problem)))
}

/// Returns the first stored item in `part` that is hidden data.
pub(super) fn find<'v>(prober: &Prober<'v>, part: Part<'v>, scope: Scope) -> Option<&'v Item<'v>> {
    let Part { stored, old } = part;
    if !part.may_have_hidden_data(prober) {
        return None;
    }
    let is_read_as_scalar = !old.unwrap_or(stored).is_container() || !stored.is_container();
    if is_read_as_scalar && prober.is_unknown_variant(stored, old) {
        let has_name = old.is_some_and(|old| old.kind == Kind::Scalar && !old.is_blank());
        return (scope != Scope::WithoutVariants || !has_name).then_some(stored);
    }
    let in_field = |entry, old| match old {
        None if is_hidden_field(prober, stored, entry) => Some(entry.value),
        _ => find(prober, Part { stored: entry.value, old }, scope),
    };
    match part.layout(prober) {
        Layout::Opaque if has_unread_children(part) => Some(stored),
        Layout::Opaque if stored.kind == Kind::Map => stored.entries().find_map(|entry| in_field(entry, None)),
        Layout::Opaque => stored.children().iter().find_map(|stored| find(prober, Part { stored, old: None }, scope)),
        _ if scope == Scope::OutsideCollections && old.is_some_and(|old| prober.is_collection(old)) => None,
        Layout::Fields(fields) => fields.iter().find_map(|field| in_field(field.stored, field.value().old)),
        Layout::Elements(elements) => elements.iter().find_map(|&element| find(prober, element, scope)),
    }
}

/// Reports whether an entry of a stored map, which the old form lacks, is hidden data as a whole.
pub(super) fn is_hidden_field<'v>(prober: &Prober<'v>, map: &'v Item<'v>, entry: Entry<'v>) -> bool {
    entry.value.kind != Kind::Null && prober.is_unused(map, entry)
}

/// Reports whether an opaque part is a map with keys that the type replaces, or an array with more different elements than
/// its old form has.
fn has_unread_children(Part { stored, old }: Part<'_>) -> bool {
    let distinct_elements = || stored.children().iter().map(|element| element.hash).collect::<Hashes>().len();
    let old = old.filter(|old| old.kind == stored.kind);
    old.is_some_and(|old| old.kind == Kind::Map || distinct_elements() > old.children().len())
}

/// Returns the first stored item in `parts` that the type writes as another scalar, and that `is_wanted` accepts together
/// with this scalar.
pub(super) fn find_scalar<'v>(
    prober: &Prober<'v>,
    parts: &[Part<'v>],
    is_wanted: &dyn Fn(&'v Item<'v>, &'v Item<'v>) -> bool,
) -> Option<&'v Item<'v>> {
    parts.iter().filter(|part| part.may_have_hidden_data(prober)).find_map(|part| match part.layout(prober) {
        Layout::Fields(fields) => fields.iter().find_map(|field| find_scalar(prober, &[field.value()], is_wanted)),
        Layout::Elements(elements) => find_scalar(prober, &elements, is_wanted),
        Layout::Opaque => {
            part.old.filter(|old| old.kind == Kind::Scalar && is_wanted(part.stored, old)).map(|_| part.stored)
        }
    })
}

//! [`find`]: searches a stored part for *hidden data*, which the type reads past or does not write back.
//!
//! | stored | the type writes | hidden |
//! |--|--|--|
//! | `{"a":1,"b":2}` | `{"a":1}` | `b`, if it has no effect: it is undeclared, or has `skip_serializing` |
//! | `{"a":1,"b":null}` | `{"a":1}` | nothing |
//! | `"Paid"` | `"Other"` | the unknown variant, if the type reads any junk as `"Other"` too |
//! | `[1,2,3]` | `[1,2]` | the array, because it has an unread element |

use super::part::{Layout, Part};
use super::{Entry, Hashes, Item, Kind, Prober, Problem, ValueFault};

/// Which hidden data a search finds.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Scope {
    All,
    /// Leaves out the unknown variants that the type writes as a name, such as `Other`. For a part that is changed or
    /// removed, because the program may overwrite them.
    WithoutVariants,
}

/// Fails with `problem` if `part` has hidden data.
pub(super) fn refuse<'v>(prober: &Prober<'v>, part: Part<'v>, problem: Problem) -> Result<(), ValueFault> {
    find(prober, part, Scope::All).map_or(Ok(()), |hidden| Err(problem.at(prober, hidden)))
}

/// Returns the first stored item in `part` that is hidden data.
pub(super) fn find<'v>(prober: &Prober<'v>, part: Part<'v>, scope: Scope) -> Option<&'v Item<'v>> {
    let Part { stored, old } = part;
    if !part.may_have_hidden_data(prober) {
        return None;
    }
    let may_be_variant = !stored.is_container() || old.is_some_and(|old| !old.is_container());
    if may_be_variant && prober.is_unknown_variant(stored, old) {
        let has_name = old.is_some_and(|old| old.kind == Kind::Scalar && !old.is_blank());
        return (scope == Scope::All || !has_name).then_some(stored);
    }
    let in_field = |entry, old| match old {
        None if is_hidden_field(prober, stored, entry) => Some(entry.value),
        _ => find(prober, Part { stored: entry.value, old }, scope),
    };
    match part.layout(prober) {
        Layout::Fields(map) => map.fields.iter().find_map(|field| in_field(field.stored, field.value().old)),
        Layout::Elements(elements) => elements.iter().find_map(|&element| find(prober, element, scope)),
        Layout::Opaque if has_unread_children(part) => Some(stored),
        // It is not known what the type writes for each child, so each is tested for an effect.
        Layout::Opaque if stored.kind == Kind::Map => stored.entries().find_map(|entry| in_field(entry, None)),
        Layout::Opaque => stored.children().iter().find_map(|stored| find(prober, Part { stored, old: None }, scope)),
    }
}

/// Reports whether an entry of a stored map, which the type does not write, is hidden data as a whole.
pub(super) fn is_hidden_field<'v>(prober: &Prober<'v>, map: &'v Item<'v>, entry: Entry<'v>) -> bool {
    entry.value.kind != Kind::Null && prober.is_unused(map, entry)
}

/// Reports whether the type loses children of a container whose children cannot be paired: it writes other keys for a map,
/// or fewer elements than an array has different ones.
fn has_unread_children(Part { stored, old }: Part<'_>) -> bool {
    let distinct_elements = || stored.children().iter().map(|element| element.hash).collect::<Hashes>().len();
    let old = old.filter(|old| old.kind == stored.kind);
    old.is_some_and(|old| old.kind == Kind::Map || distinct_elements() > old.children().len())
}

//! [`find`]: searches a stored part for *hidden data*, which the program's type loses when it reads and writes the part.
//!
//! | stored | the type writes | hidden data |
//! |--|--|--|
//! | `{"a":1,"b":2}` | `{"a":1}` | `b`, if the type does not use it: it is undeclared, or has `skip_serializing` |
//! | `{"a":1,"b":null}` | `{"a":1}` | none |
//! | `"Paid"` | `"Other"` | the *unknown variant*, if the type reads a random text as `"Other"` too |
//! | `7` | `0` | the number, if the type reads other numbers as `0` too, as with `skip_deserializing` |
//! | `1.50` | `1.5` | none, because the type reads the number |
//! | `[1,2,3]` | `[1,2]` | the array, because it has an unread element |

use super::{Hashes, Item, Kind, Layout, Part, Problem, ValueFault};

/// Which hidden data a search finds.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Scope {
    All,
    /// Skips unknown variants, because a program may overwrite them: it knows that `Other` stands for something else.
    ExceptVariants,
}

/// Fails with `problem` if `part` has any hidden data.
pub(super) fn ensure_none(part: Part<'_>, problem: Problem) -> Result<(), ValueFault> {
    find(part, Scope::All).map_or(Ok(()), |hidden| Err(problem.at(hidden)))
}

/// Returns the first hidden data in `part`.
pub(super) fn find(part: Part<'_>, scope: Scope) -> Option<Part<'_>> {
    if !part.may_lose_data() {
        return None;
    }
    if is_lost_value(part) {
        // For an unknown variant the type writes a name or a number. For a skipped field it writes a default.
        let is_variant = || part.reencoded.is_some_and(|it| it.kind == Kind::Scalar) && !part.is_read_as_default();
        return (scope == Scope::All || !is_variant()).then_some(part);
    }
    match part.layout() {
        Layout::Fields(map) => map.fields.iter().find_map(|field| find_in_field(field.value, scope)),
        Layout::Elements(elements) => elements.into_iter().find_map(|element| find(element, scope)),
        Layout::Opaque if part.stored.kind == Kind::Map => find_in_opaque_map(part, scope),
        Layout::Opaque => find_in_opaque_array(part, scope),
    }
}

/// Searches a map whose entries are not paired with reencoded ones.
fn find_in_opaque_map(map: Part<'_>, scope: Scope) -> Option<Part<'_>> {
    // If the type writes a map too, the entries are unpaired because it has replaced a key, such as `Paid` by `Other`.
    if map.reencoded.is_some_and(|reencoded| reencoded.kind == Kind::Map) {
        return Some(map);
    }
    map.stored.entries().find_map(|entry| find_in_field(map.child(entry.value, None), scope))
}

/// Searches an array whose elements are not paired with reencoded ones, such as a `HashSet`. A scalar has no elements.
fn find_in_opaque_array(array: Part<'_>, scope: Scope) -> Option<Part<'_>> {
    let stored = array.stored.children();
    let mut written_back = Hashes::default();
    if let Some(reencoded) = array.reencoded.filter(|it| it.kind == Kind::Array).map(Item::children) {
        // A set drops repeated elements, which is no loss. Any other missing element is.
        if stored.iter().map(|element| element.hash).collect::<Hashes>().len() > reencoded.len() {
            return Some(array);
        }
        // In a shorter array, an unread element could equal a written one, so all elements are searched.
        if stored.len() == reencoded.len() {
            written_back.extend(reencoded.iter().map(|element| element.unordered_hash));
        }
    }
    let mut others = stored.iter().filter(|element| !written_back.contains(&element.unordered_hash));
    others.find_map(|element| find(array.child(element, None), scope))
}

/// Reports whether the type loses a part as a whole, as it loses an unknown variant, or a field with `skip_deserializing`.
fn is_lost_value(Part { prober, stored, reencoded }: Part<'_>) -> bool {
    // An unknown variant can have content: `{"Card":{…}}` is read as `"Other"`.
    let is_written_as_scalar = reencoded.is_some_and(|it| !it.is_container());
    (!stored.is_container() || is_written_as_scalar) && prober.is_lost(stored, reencoded)
}

fn find_in_field(value: Part<'_>, scope: Scope) -> Option<Part<'_>> {
    if is_hidden_field(value) { Some(value) } else { find(value, scope) }
}

/// Reports whether the value of a stored field is hidden data as a whole.
pub(super) fn is_hidden_field(value: Part<'_>) -> bool {
    value.reencoded.is_none() && value.stored.kind != Kind::Null && value.prober.is_unused_field(value.stored)
}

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
//! | `{"Paid":1}` | `{"Other":1}` | the key, because the type replaces it |
//! | `{"Other":1,"Paid":2}` | `{"Other":2}` | the entry `Paid`, because the map is a collection that has lost an entry |
//!
//! A part has a stored item and a *reencoded* item, which is the one that the type writes. A part without a reencoded
//! item is either not written, or is in a container whose children cannot be paired, such as a `HashSet`. The search
//! need not know which: in both cases it asks the type, with a *probe*.

use super::opaque::{self, Finding};
use super::{Blob, Codec, Kind, Layout, Notation, Part, Problem, RoundTrip, ValueFault, probe};

/// Which hidden data a search finds.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Scope {
    All,
    /// Skips unknown variants, because a program may overwrite them: it knows that `Other` stands for something else.
    ExceptVariants,
    /// Skips undeclared fields, which cannot affect how the type reads the other fields.
    ExceptUndeclared,
}

pub(super) fn exists(part: Part<'_>) -> bool {
    find(part, Scope::All).is_some()
}

/// Fails with `problem` if `part` has any hidden data.
pub(super) fn ensure_none(part: Part<'_>, problem: Problem) -> Result<(), ValueFault> {
    find(part, Scope::All).map_or(Ok(()), |hidden| Err(problem.at(hidden)))
}

/// Like [`ensure_none`], for a whole value that is not parsed yet. `refusal` gets the first hidden data.
pub(super) fn ensure_none_in_value(
    codec: Codec,
    notation: Notation,
    value: RoundTrip<Blob>,
    scope: Scope,
    refusal: fn(Part<'_>) -> ValueFault,
) -> Result<(), ValueFault> {
    // A prober needs a new value. Nothing has changed, so that is the reencoded one.
    let new = value.reencoded.clone();
    probe::with_prober(codec, &[value], &new, notation, |_prober, roots, _new| {
        find(roots[0], scope).map_or(Ok(()), |hidden| Err(refusal(hidden)))
    })
}

/// Returns the first hidden data in `part`.
pub(super) fn find(part: Part<'_>, scope: Scope) -> Option<Part<'_>> {
    // A comparison of the two items rules out most parts, without a probe.
    if !part.may_lose_data() {
        return None;
    }
    // A container is judged by its children, unless it becomes a scalar, as `{"Card":{…}}` becomes `"Other"`.
    let is_leaf = !part.stored.is_container() || part.reencoded.is_some_and(|it| !it.is_container());
    if is_leaf && probe::is_ignored(part) {
        let is_skipped = scope == Scope::ExceptVariants && is_unknown_variant(part);
        return (!is_skipped).then_some(part);
    }
    let search = |child| find_in_child(part, child, scope);
    match part.layout() {
        Layout::Fields(map) => map.fields.iter().map(|field| field.value).find_map(search),
        Layout::Elements(elements) => elements.into_iter().find_map(search),
        Layout::Opaque => match opaque::search(part) {
            Finding::Lost(lost) => Some(lost),
            Finding::Suspects(items) => items.into_iter().map(|item| part.child(item, None)).find_map(search),
        },
    }
}

/// `child` is an element of the `container`, or the value of one of its entries.
fn find_in_child<'v>(container: Part<'v>, child: Part<'v>, scope: Scope) -> Option<Part<'v>> {
    if container.stored.kind == Kind::Map && is_lost_entry_with_data(container, child) {
        let is_skipped = scope == Scope::ExceptUndeclared && probe::is_undeclared_in_plain_struct(container, child);
        return (!is_skipped).then_some(child);
    }
    find(child, scope)
}

/// The type ignores the stored `leaf`. Tells `"Paid"`, for which it writes `"Other"`, from a field with
/// `skip_deserializing`, for which it writes `0` or `""`.
fn is_unknown_variant(leaf: Part<'_>) -> bool {
    leaf.reencoded.is_some_and(|it| it.kind == Kind::Scalar) && !leaf.is_read_as_default()
}

/// Like [`is_lost_entry`], but false for a `null`, which is no data.
pub(super) fn is_lost_entry_with_data<'v>(map: Part<'v>, value: Part<'v>) -> bool {
    value.stored.kind != Kind::Null && is_lost_entry(map, value)
}

/// Reports whether the type loses the whole entry of the stored `map` that has this `value`:
///
/// | map | entry | is lost |
/// |--|--|--|
/// | any | one that the type writes | no |
/// | a struct | a default that the type omits, or a field that it converts to another one | no |
/// | a struct | an undeclared `"zip":1`, or a field with `skip_serializing` | yes |
/// | a collection | `"Paid":2`, which the type merges into the entry `Other` | yes |
pub(super) fn is_lost_entry<'v>(map: Part<'v>, value: Part<'v>) -> bool {
    let is_written_as_map = map.reencoded.is_some_and(|it| it.kind == Kind::Map);
    let is_dropped_from_collection = || is_written_as_map && !value.stored.is_blank() && probe::is_collection(map);
    value.reencoded.is_none() && (probe::is_unused_field(value) || is_dropped_from_collection())
}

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
//! A part has a stored item and a *reencoded* item, which is the one that the type writes. A part is *opaque* if the
//! children of these two items cannot be paired, as in a `HashSet`. So a part without a reencoded item is either not
//! written, or is inside an opaque part. The search need not know which: in both cases it asks the type, with a probe.

use super::{Blob, Codec, Hashes, Item, Kind, Layout, Notation, Part, Problem, RoundTrip, ValueFault, probe};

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
    // A comparison of the two items rules out most parts, without a probe of the type.
    if !part.may_lose_data() {
        return None;
    }
    if is_lost_as_a_whole(part) {
        return (scope != Scope::ExceptVariants || !is_unknown_variant(part)).then_some(part);
    }
    let stored = part.stored;
    match (part.layout(), stored.kind) {
        (Layout::Fields(map), _) => map.fields.iter().find_map(|field| find_in_field(part, field.value, scope)),
        (Layout::Elements(elements), _) => elements.into_iter().find_map(|element| find(element, scope)),
        (Layout::Opaque, Kind::Map) => {
            let mut values = stored.entries().map(|entry| part.child(entry.value, None));
            find_lost_key(part).or_else(|| values.find_map(|value| find_in_field(part, value, scope)))
        }
        (Layout::Opaque, Kind::Array) => find_in_opaque_array(part, scope),
        (Layout::Opaque, Kind::Null | Kind::Scalar) => None,
    }
}

/// Searches the `value` of an entry of the stored `map`.
fn find_in_field<'v>(map: Part<'v>, value: Part<'v>, scope: Scope) -> Option<Part<'v>> {
    if !is_hidden_field(map, value) {
        return find(value, scope);
    }
    (scope != Scope::ExceptUndeclared || !probe::is_undeclared(map, value)).then_some(value)
}

/// Reports whether the type writes the same for this part, whatever is stored.
fn is_lost_as_a_whole(part: Part<'_>) -> bool {
    // A container is judged by its children, unless it becomes a scalar, as the unknown `{"Card":{…}}` becomes
    // `"Other"`.
    let stays_container = part.stored.is_container() && part.reencoded.is_none_or(Item::is_container);
    !stays_container && probe::is_ignored(part)
}

/// Tells `"Paid"`, for which the type writes `"Other"`, from a field with `skip_deserializing`, for which it writes `0`
/// or `""`.
fn is_unknown_variant(lost: Part<'_>) -> bool {
    lost.reencoded.is_some_and(|it| it.kind == Kind::Scalar) && !lost.is_read_as_default()
}

/// Reports whether `value`, which is the value of an entry of the stored `map`, is hidden data as a whole. A `null` is
/// no data.
pub(super) fn is_hidden_field<'v>(map: Part<'v>, value: Part<'v>) -> bool {
    value.reencoded.is_none() && value.stored.kind != Kind::Null && is_unknown_to_type(map, value)
}

/// The type does not write the entry of `map` that has this `value`. Reports whether that is because the type does not
/// keep it:
///
/// | map | entry | is unknown to the type |
/// |--|--|--|
/// | a struct | an undeclared `"zip":1` | yes |
/// | a struct | a default that it omits, or a field that it converts | no |
/// | a collection | `"Paid":2`, which it merges into the entry `Other` | yes |
pub(super) fn is_unknown_to_type<'v>(map: Part<'v>, value: Part<'v>) -> bool {
    let is_written_as_map = map.reencoded.is_some_and(|it| it.kind == Kind::Map);
    let is_dropped_from_collection = || is_written_as_map && !value.stored.is_blank() && probe::is_collection(map);
    probe::is_unused_field(value) || is_dropped_from_collection()
}

/// A map is opaque if the type loses one of its keys. Returns that key; `None` if the type writes no map for it.
///
/// | stored | reencoded | result |
/// |--|--|--|
/// | `{"Paid":1}` | `{"Other":1}` | the key `"Paid"` |
/// | `{"a":1,"a":2}` | `{"a":2,"b":0}` | the whole map, which has a repeated key |
fn find_lost_key(map: Part<'_>) -> Option<Part<'_>> {
    let written = map.reencoded.filter(|it| it.kind == Kind::Map)?.entries_by_key();
    let entry = map.stored.entries().find(|entry| !written.contains_key(&entry.key.hash));
    Some(entry.map_or(map, |entry| map.child(entry.key, None)))
}

/// Searches an array whose elements are not paired with reencoded ones.
///
/// | stored | reencoded | result |
/// |--|--|--|
/// | `[1,2,3]` | `[1,2]` | the array |
/// | `["Paid","Open"]` | `["Open","Other"]` | only `"Paid"` is searched, because `"Open"` is written back |
/// | `[1,2,1]` | `[1,2]` | all elements are searched: a set drops the second `1` without a loss, but a tuple may not have read it |
/// | `[1,2]` | no array | all elements are searched |
fn find_in_opaque_array(array: Part<'_>, scope: Scope) -> Option<Part<'_>> {
    let stored = array.stored.children();
    let written_back: Hashes = match array.reencoded.filter(|it| it.kind == Kind::Array).map(Item::children) {
        Some(reencoded) if lacks_elements(stored, reencoded) => return Some(array),
        Some(reencoded) if reencoded.len() == stored.len() => reencoded.iter().map(|it| it.unordered_hash).collect(),
        _ => Hashes::default(),
    };
    let mut others = stored.iter().filter(|element| !written_back.contains(&element.unordered_hash));
    others.find_map(|element| find(array.child(element, None), scope))
}

/// `[1,2]` lacks an element of `[1,2,3]`. It lacks none of `[1,2,1]`, because a set drops a repetition without a loss.
fn lacks_elements(stored: &[Item<'_>], reencoded: &[Item<'_>]) -> bool {
    stored.iter().map(|element| element.hash).collect::<Hashes>().len() > reencoded.len()
}

//! [`decide`]: what becomes of a stored part, the *source*, when the program writes a new item in its place.
//!
//! *Hidden data* is stored data that the program's type loses. In these examples, the type does not declare `zip`,
//! reads the unknown variant `"Paid"` as `"Other"`, and reads each stored total as `0`, because of
//! `skip_deserializing`:
//!
//! | source | new item | outcome |
//! |--|--|--|
//! | `{"city":"Ulm"}` | `{"city":"Rom"}` | [`Outcome::CombineFields`] |
//! | `{"city":"Ulm","zip":1}`, nested | `{"city":"Rom"}` | refused |
//! | `{"city":"Ulm","zip":1}` | `null` | [`Outcome::RemoveSource`] |
//! | `"Paid"` | `"Other"` | [`Outcome::KeepStored`] |
//! | `"Paid"` | `"Open"` | [`Outcome::RemoveSource`] |
//! | the total `7` | `12` | [`Outcome::WriteNew`] |
//!
//! Invariant: a nested struct that has changed never gets the hidden data of its source. Encodings do not show whether
//! the program has edited the address, or has assigned another one, to which the `zip` does not belong.

use super::{Item, Kind, Layout, Part, Problem, Scope, Slot, StoredMap, ValueFault, hidden, probe};

pub(super) enum Outcome<'v> {
    /// The source and the new item are maps, and each field gets an outcome of its own.
    CombineFields(StoredMap<'v>),
    /// The source and the new item are arrays, and each element gets an outcome of its own.
    CombineElements(Vec<Part<'v>>),
    /// The new item is written, and the source has nothing to keep.
    WriteNew,
    /// The source is unchanged, and is copied with its hidden data.
    KeepStored,
    /// The new item is written, and the hidden data of the source is dropped. The caller checks that the source has not
    /// moved.
    RemoveSource,
}

/// Returns the outcome for one of the sources of `slot`, which has a source from each stored sibling.
pub(super) fn decide<'v>(slot: &Slot<'v>, source: Part<'v>) -> Result<Outcome<'v>, ValueFault> {
    // A changed struct with hidden data is not combined. It reaches `decide_for_whole`, which refuses the edit.
    let can_combine = || source.stored.kind == slot.new.kind && !is_changed_struct_with_hidden_data(source, slot.new);
    match source.layout() {
        Layout::Fields(map) if can_combine() => Ok(Outcome::CombineFields(map)),
        Layout::Elements(elements) if can_combine() => Ok(Outcome::CombineElements(elements)),
        _ => decide_for_whole(slot, source),
    }
}

/// Reports whether `source` is a nested struct or tuple that has hidden data at any depth, and differs from `new`.
fn is_changed_struct_with_hidden_data<'v>(source: Part<'v>, new: &'v Item<'v>) -> bool {
    let Part { prober, stored, .. } = source;
    // An array with another length is a list, because a tuple has a fixed length.
    if stored.kind == Kind::Array && stored.child_count() != new.child_count() {
        return false;
    }
    if prober.is_outermost(stored) || !source.may_lose_data() || source.is_unchanged(new) {
        return false;
    }
    // The search comes last, because it would probe each row of a collection.
    !probe::is_collection(source) && hidden::exists(source)
}

/// Decides for a source that is kept or replaced as a whole. The first row that applies counts:
///
/// | the source | outcome |
/// |--|--|
/// | has no hidden data, or is a scalar with `skip_deserializing` that the program has assigned | [`Outcome::WriteNew`] |
/// | has hidden data in which siblings differ | refused |
/// | is unchanged | [`Outcome::KeepStored`] |
/// | is a container with hidden data, and may have been edited | refused |
/// | is replaced by something else | [`Outcome::RemoveSource`] |
fn decide_for_whole<'v>(slot: &Slot<'v>, source: Part<'v>) -> Result<Outcome<'v>, ValueFault> {
    let Some(hidden_data) = hidden::find(source, Scope::All) else { return Ok(Outcome::WriteNew) };
    if is_unread_and_assigned(slot, source) {
        return Ok(Outcome::WriteNew);
    }
    // The caller ignores the other sources after a `KeepStored`, so a conflict with them has to be found first.
    if is_sibling_conflict(slot, source) {
        return Err(Problem::SIBLINGS_DIFFER.at(hidden_data));
    }
    if source.is_unchanged(slot.new) {
        return Ok(Outcome::KeepStored);
    }
    // Unknown variants do not prevent an edit, because the program sees them as `Other`, and overwrites them on
    // purpose.
    match hidden::find(source, Scope::ExceptVariants) {
        Some(hidden_data) if may_be_edited(source, slot.new) => Err(Problem::CHANGED.at(hidden_data)),
        _ => Ok(Outcome::RemoveSource),
    }
}

/// Reports whether the program has assigned a scalar with `skip_deserializing`, such as the total `12`. It then
/// overwrites the stored `7` on purpose. The `7` cannot have been moved, because the type has read it as `0`.
fn is_unread_and_assigned<'v>(slot: &Slot<'v>, source: Part<'v>) -> bool {
    let is_assigned = !slot.sources.iter().any(|source| source.is_unchanged(slot.new));
    is_assigned && !source.stored.is_container() && source.is_read_as_default()
}

/// Reports whether a merge of siblings would lose hidden data, which `source` has. *Siblings* are stored values from
/// concurrent writes, and the program has merged them without seeing their hidden data.
///
/// | `source` | another sibling | new item | is a conflict |
/// |--|--|--|--|
/// | `"Paid"` | `"Paid"` | any | no, because the siblings agree |
/// | `"Paid"` | `"Held"` or `"Open"` | any | yes |
/// | the set `["Paid","Open"]` | `["Open"]` | the unchanged source | no, because all hidden data is in `source`, which stays |
/// | the set `["Paid","Open"]` | `["Held"]` | any | yes |
fn is_sibling_conflict<'v>(slot: &Slot<'v>, source: Part<'v>) -> bool {
    if !slot.siblings_differ() {
        return false;
    }
    let is_copy_or_lossless = |other: &Part<'v>| other.stored.hash == source.stored.hash || other.is_written_back();
    let is_kept_container = slot.new.is_container() && source.is_unchanged(slot.new);
    let keeps_all_hidden_data = is_kept_container && slot.sources.iter().all(is_copy_or_lossless);
    !keeps_all_hidden_data
}

/// Reports whether `new` may be the container `source` after an edit. The program would then expect the hidden data to
/// stay.
fn may_be_edited(source: Part<'_>, new: &Item<'_>) -> bool {
    let is_cleared_collection = || new.is_blank() && !probe::is_struct(source);
    source.stored.is_container() && new.is_container() && !is_cleared_collection()
}

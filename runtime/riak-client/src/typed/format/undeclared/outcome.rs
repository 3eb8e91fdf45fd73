//! [`decide`]: what becomes of a stored part, the *source*, when the program writes a new item in its place.
//!
//! *Hidden data* is stored data that the program's type loses. In the examples, the type does not declare `zip`, and reads the
//! unknown variant `"Paid"` as `"Other"`.
//!
//! *Siblings* are the stored values that concurrent writes have left. A [`Slot`] is a new item with one source from each sibling.
//!
//! Invariant: a nested struct that has changed never gets the hidden data of its source. Encodings do not show whether the
//! program has edited an address, or has assigned another one, to which the `zip` does not belong.

use super::{Item, Kind, Layout, Part, Problem, Scope, Slot, StoredMap, ValueFault, hidden};

pub(super) enum Outcome<'v> {
    /// The source and the new item are maps, and each field gets an outcome of its own.
    CombineFields(StoredMap<'v>),
    /// The source and the new item are arrays, and each element gets an outcome of its own.
    CombineElements(Vec<Part<'v>>),
    /// The source has no hidden data, so the new item can simply be written.
    WriteNew,
    /// The source has hidden data, and is unchanged. So the stored `"Paid"` is written, and not the new `"Other"`.
    KeepStored,
    /// The program has replaced a source with hidden data: `{"city":"Ulm","zip":1}` becomes `null`, or `"Paid"` becomes
    /// `"Open"`. `removal.rs` and `variants.rs` then check that the program has not moved the source elsewhere.
    DropHiddenData,
    /// The program has set a field that it reads only as its default, as with `skip_deserializing`. It has never seen the
    /// stored value, and so cannot have moved it.
    OverwriteDefault,
}

/// Returns the outcome for one of the sources of `slot`.
pub(super) fn decide<'v>(slot: &Slot<'v>, source: Part<'v>) -> Result<Outcome<'v>, ValueFault> {
    let has_same_kind = source.reencoded.is_some_and(|reencoded| reencoded.kind == slot.new.kind);
    let layout = if has_same_kind { source.layout() } else { Layout::Opaque };
    let outcome = match layout {
        Layout::Opaque => decide_for_opaque(source, slot.new)?,
        _ if is_changed_struct_with_hidden_data(source, slot.new) => decide_for_changed_struct(source)?,
        Layout::Fields(map) => Outcome::CombineFields(map),
        Layout::Elements(elements) => Outcome::CombineElements(elements),
    };
    if conflicts_with_sibling(slot, source, &outcome) {
        hidden::ensure_none(source, Problem::SIBLINGS_DIFFER)?;
    }
    Ok(outcome)
}

/// Refuses the change, unless the only hidden data of the struct are unknown variants, which a program may overwrite. So
/// `{"state":"Paid"}` can become `{"state":"Open"}`. If the new struct still has an `Other`, `variants.rs` refuses the write.
fn decide_for_changed_struct(source: Part<'_>) -> Result<Outcome<'_>, ValueFault> {
    match hidden::find(source, Scope::ExceptVariants) {
        Some(hidden) => Err(Problem::CHANGED.at(hidden)),
        None => Ok(Outcome::DropHiddenData),
    }
}

/// Decides for a source that can only be kept or replaced as a whole, such as a scalar, or a set that the type has reordered.
fn decide_for_opaque<'v>(source: Part<'v>, new: &'v Item<'v>) -> Result<Outcome<'v>, ValueFault> {
    let Some(hidden) = hidden::find(source, Scope::All) else { return Ok(Outcome::WriteNew) };
    if source.is_unchanged(new) {
        Ok(Outcome::KeepStored)
    } else if !source.stored.is_container() {
        Ok(if source.is_read_as_default() { Outcome::OverwriteDefault } else { Outcome::DropHiddenData })
    } else if source.reencoded.is_some() && (new.is_blank() || !new.is_container()) {
        // The program has emptied the container, or has replaced it by a scalar such as `null`.
        Ok(Outcome::DropHiddenData)
    } else {
        // The program has edited the container, and it is unknown to which of its children the hidden data belongs.
        Err(Problem::CHANGED.at(hidden))
    }
}

/// Reports whether `source` is a nested struct or tuple that has hidden data at any depth, and differs from `new`.
fn is_changed_struct_with_hidden_data<'v>(source: Part<'v>, new: &'v Item<'v>) -> bool {
    let Part { prober, stored, .. } = source;
    // An array whose length has changed is no tuple.
    let may_be_nested_struct =
        !prober.is_outermost(stored) && (stored.kind == Kind::Map || stored.children().len() == new.children().len());
    // The slower tests come later.
    may_be_nested_struct
        && !source.is_unchanged(new)
        && hidden::find(source, Scope::All).is_some()
        && prober.is_nested_struct(stored)
}

/// Reports whether `outcome` would lose hidden data because the siblings disagree about it. `slot.new` is the result of
/// their merge, in which the program has seen each `"Paid"` and each `"Held"` as `"Other"`.
fn conflicts_with_sibling<'v>(slot: &Slot<'v>, source: Part<'v>, outcome: &Outcome<'v>) -> bool {
    let mut differing = slot.sources.iter().filter(|other| other.stored.hash != source.stored.hash);
    match outcome {
        // Nothing is lost here. The children of a container get a check of their own.
        Outcome::CombineFields(_) | Outcome::CombineElements(_) | Outcome::WriteNew => false,
        // Keeping the set `["Paid","Open"]` loses nothing if the type writes back all of each other sibling's set.
        Outcome::KeepStored if slot.new.is_container() => differing.any(|other| !other.is_written_back()),
        // If another sibling has `"Held"` or `"Open"` in place of `"Paid"`, the merge could not see what it chose between.
        Outcome::KeepStored | Outcome::DropHiddenData => differing.next().is_some(),
        // Siblings have the totals `7` and `9`, which the type reads as `0`. A new `12` is no sibling's value, so the program has
        // computed it, and there is no conflict. If the new item is a sibling's value, the merge has chosen it.
        Outcome::OverwriteDefault => differing.any(|other| other.is_unchanged(slot.new)),
    }
}

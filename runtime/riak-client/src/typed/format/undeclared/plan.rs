//! [`decide`]: whether an item of the new value is copied, or is mixed with the parts that are stored in its place.
//!
//! These parts are its *sources*: one for each sibling that has such a part, with the newest first. *Hidden data* is what
//! the type reads past or does not write back.
//!
//! Invariant: a nested struct that has changed never inherits hidden data, because it may be another struct.
//!
//! For a type that does not declare `zip`, and the source `{"city":"Ulm","zip":1}`:
//!
//! | new item | decision |
//! |--|--|
//! | `{"city":"Ulm"}` | copy the source |
//! | `{"city":"Rom"}`, as the outermost struct | mix the fields |
//! | `{"city":"Rom"}`, as a nested struct | refuse |
//! | `null` | copy the new item, and report the source as removed |

use super::hidden::{self, Scope};
use super::part::{Layout, Part};
use super::{Item, Kind, Prober, Problem, ValueFault, elements, fields};

/// How to write an unchanged part that has no hidden data, such as a stored `1.50` that the type writes as `1.5`.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Spelling {
    Stored,
    New,
}

/// An item of the new value, with its sources. An item without sources is copied.
pub(super) struct Slot<'v> {
    pub(super) new: &'v Item<'v>,
    pub(super) sources: Vec<Part<'v>>,
}

pub(super) struct Plan<'v> {
    pub(super) action: Action<'v>,
    /// The sources, or children of them, that the action does not keep.
    pub(super) removed: Vec<Part<'v>>,
}

pub(super) enum Action<'v> {
    /// Write this new or stored item as it is.
    Copy(&'v Item<'v>),
    /// Write a container with these elements, or with these keys and values in turn.
    Assemble(Vec<Slot<'v>>),
}

/// Returns the plan for one item. The first of these cases applies:
///
/// 1. The item is an [`obvious_copy`].
/// 2. A source is a changed nested struct with hidden data: the write is refused, unless it only overwrites unknown variants.
/// 3. An unchanged source has hidden data, and can only be kept as a whole: that source is copied.
/// 4. The item and some sources are maps, or are arrays: their children are mixed.
/// 5. The item is copied, and replaces its sources.
pub(super) fn decide<'v>(prober: &Prober<'v>, slot: &Slot<'v>, spelling: Spelling) -> Result<Plan<'v>, ValueFault> {
    if let Some(item) = obvious_copy(slot, spelling) {
        return Ok(Plan { action: Action::Copy(item), removed: Vec::new() });
    }
    let Slot { new, sources } = slot;
    // A source is indivisible if it has no children that correspond to those of `new`. All scalars are.
    let (mut maps, mut arrays, mut indivisible, mut removed) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for &source in sources {
        let has_same_kind = source.old.is_some_and(|old| old.kind == new.kind);
        match if has_same_kind { source.layout(prober) } else { Layout::Opaque } {
            Layout::Opaque => indivisible.push(source),
            _ if is_changed_struct_with_hidden_data(prober, source, new) => {
                // The program may overwrite an unknown variant. With siblings, the merge may have done that instead.
                let scope = if sources.len() == 1 { Scope::WithoutVariants } else { Scope::All };
                if let Some(hidden) = hidden::find(prober, source, scope) {
                    return Err(Problem::CHANGED.at(prober, hidden));
                }
                removed.push(source);
            }
            Layout::Fields(map) => maps.push(map),
            Layout::Elements(elements) => arrays.push(elements),
        }
    }
    if let Some(kept) = source_to_keep(prober, slot, &indivisible)? {
        return Ok(Plan { action: Action::Copy(kept.stored), removed });
    }
    for &source in indivisible.iter().filter(|source| !source.is_unchanged(prober, new)) {
        removed.extend(removed_by(prober, source, new)?);
    }
    let respelled = stored_spelling(new, &indivisible).filter(|_| spelling == Spelling::Stored);
    let plan = match new.kind {
        Kind::Map if !maps.is_empty() => fields::mix(prober, new, &maps, spelling)?,
        Kind::Array if !arrays.is_empty() => elements::mix(prober, new, &arrays)?,
        _ => Plan { action: Action::Copy(respelled.unwrap_or(new)), removed: Vec::new() },
    };
    Ok(Plan { removed: [removed, plan.removed].concat(), ..plan })
}

/// Decides the common cases, which need no search for hidden data.
fn obvious_copy<'v>(Slot { new, sources }: &Slot<'v>, spelling: Spelling) -> Option<&'v Item<'v>> {
    let Some(newest) = sources.first() else { return Some(new) };
    let are_alike = sources.iter().all(|source| source.stored.hash == newest.stored.hash);
    if let Some(stored) = stored_spelling(new, sources).filter(|_| are_alike && spelling == Spelling::Stored) {
        return Some(stored);
    }
    let has_nothing_to_keep = |source: &Part<'_>| source.old.is_some_and(|old| old.hash == source.stored.hash);
    (new.is_container() && sources.iter().all(has_nothing_to_keep)).then_some(new)
}

/// Returns the first stored item that the type writes as exactly the bytes of `new`.
fn stored_spelling<'v>(new: &Item<'_>, sources: &[Part<'v>]) -> Option<&'v Item<'v>> {
    sources.iter().find(|source| source.old.is_some_and(|old| old.bytes == new.bytes)).map(|source| source.stored)
}

/// Reports whether `source` is a nested struct or tuple that differs from `new`, and has hidden data at any depth.
fn is_changed_struct_with_hidden_data<'v>(prober: &Prober<'v>, source: Part<'v>, new: &'v Item<'v>) -> bool {
    // An array whose length has changed is no tuple, so the type need not be asked.
    let may_be_struct = |old: &Item<'_>| old.kind == Kind::Map || old.children().len() == new.children().len();
    !source.is_unchanged(prober, new)
        && source.old.is_some_and(|old| may_be_struct(old) && prober.is_nested_struct(old))
        && hidden::find(prober, source, Scope::All).is_some()
}

/// Returns the `indivisible` source to write instead of an unchanged `new`, because it has hidden data: `"Paid"` instead of
/// `"Other"`. Fails if another of the `sources` differs in that data, such as `"Held"`.
fn source_to_keep<'v>(
    prober: &Prober<'v>,
    Slot { new, sources }: &Slot<'v>,
    indivisible: &[Part<'v>],
) -> Result<Option<Part<'v>>, ValueFault> {
    if !sources.iter().any(|source| source.is_unchanged(prober, new)) {
        return Ok(None);
    }
    let with_hidden_data = indivisible.iter().find(|&&source| hidden::find(prober, source, Scope::All).is_some());
    let Some(&kept) = with_hidden_data else { return Ok(None) };
    // A container can just lack the hidden data. A scalar without it is another variant.
    let agrees =
        |other: &Part<'_>| other.stored.hash == kept.stored.hash || (new.is_container() && other.is_written_back());
    if !(kept.is_unchanged(prober, new) && sources.iter().all(agrees)) {
        hidden::refuse(prober, kept, Problem::SIBLINGS_DIFFER)?;
    }
    Ok(Some(kept))
}

/// Returns an indivisible `source` that `new` replaces, if the program could have moved it elsewhere. Fails if it is a
/// container with hidden data that has changed, rather than become empty or a scalar.
fn removed_by<'v>(prober: &Prober<'v>, source: Part<'v>, new: &Item<'_>) -> Result<Option<Part<'v>>, ValueFault> {
    if !source.stored.is_container() {
        // A scalar that the type reads as a default, or does not write, leaves the program nothing to move.
        return Ok(source.old.filter(|old| !old.is_blank()).map(|_| source));
    }
    if source.old.is_none() || (new.is_container() && !new.is_blank()) {
        hidden::refuse(prober, source, Problem::CHANGED)?;
    }
    Ok(Some(source))
}

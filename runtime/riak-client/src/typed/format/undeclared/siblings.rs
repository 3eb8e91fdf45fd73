//! [`combine`]: gathers the undeclared fields of two siblings in one value.

use std::borrow::Cow;

use super::elements::origins;
use super::refusal::{Refusal, Undeclared};
use crate::typed::format::item::{Item, Kind, Step};

/// Returns `new` with the undeclared fields of both `newer` and `older`, each of which is `new` with the stored parts of
/// other siblings. Fails if they have different values in an undeclared field, because only a program that declares the
/// field can merge it.
pub(super) fn combine(newer: &[u8], older: &[u8], new: &Item<'_>) -> Result<Vec<u8>, Refusal> {
    let parse = |bytes| Item::parse(new.notation(), bytes).ok_or(Refusal::NotComparable);
    let (newer, older) = (parse(newer)?, parse(older)?);
    Ok(combine_items(&newer, &older, new, &mut Vec::new())?.into_owned())
}

fn combine_items<'v>(
    newer: &'v Item<'v>,
    older: &'v Item<'v>,
    new: &'v Item<'v>,
    path: &mut Vec<Step<'v>>,
) -> Result<Cow<'v, [u8]>, Refusal> {
    // An older scalar is a declared value, which has been merged.
    if older.hash == newer.hash || older.unordered_hash == new.unordered_hash || older.children.is_empty() {
        return Ok(newer.bytes.into());
    }
    if newer.unordered_hash == new.unordered_hash {
        return Ok(older.bytes.into());
    }
    let children = match (newer.kind, older.kind, new.kind) {
        (Kind::Map, Kind::Map, Kind::Map) => combine_maps(newer, older, new, path)?,
        (Kind::Array, Kind::Array, Kind::Array)
            if newer.children.len() == new.children.len() && older.children.len() == new.children.len() =>
        {
            combine_arrays(&newer.children, &older.children, &new.children, path)?
        }
        _ => return Err(Refusal::SiblingsDiffer(Undeclared::new(path, []))),
    };
    Ok(newer.with_children(&children).into())
}

fn combine_maps<'v>(
    newer: &'v Item<'v>,
    older: &'v Item<'v>,
    new: &'v Item<'v>,
    path: &mut Vec<Step<'v>>,
) -> Result<Vec<Cow<'v, [u8]>>, Refusal> {
    let (in_newer, in_older, in_new) = (newer.entries_by_key(), older.entries_by_key(), new.entries_by_key());
    let mut children = Vec::new();
    for entry in newer.entries() {
        let [older, new] = [&in_older, &in_new].map(|map| map.get(&entry.key.hash).map(|entry| entry.value));
        let value = match (older, new) {
            (Some(older), Some(new)) => {
                path.push(Step::Key(entry.key));
                let value = combine_items(entry.value, older, new, path)?;
                path.pop();
                value
            }
            // A null counts as absent, because that is how a newer type writes a field that nobody has set.
            (Some(older), None) if entry.value.kind == Kind::Null => older.bytes.into(),
            (Some(older), None) if older.kind != Kind::Null && older.hash != entry.value.hash => {
                return Err(Refusal::SiblingsDiffer(Undeclared::new(path, [entry.key])));
            }
            _ => entry.value.bytes.into(),
        };
        children.extend([entry.key.bytes.into(), value]);
    }
    for entry in older.entries().filter(|entry| !in_newer.contains_key(&entry.key.hash)) {
        // `newer` lacks a declared field if the field has its default, or is stored under an alias.
        if in_new.get(&entry.key.hash).is_none_or(|new| new.value.unordered_hash != entry.value.unordered_hash) {
            children.extend(entry.bytes().map(Cow::from));
        }
    }
    Ok(children)
}

fn combine_arrays<'v>(
    newer: &'v [Item<'v>],
    older: &'v [Item<'v>],
    new: &'v [Item<'v>],
    path: &mut Vec<Step<'v>>,
) -> Result<Vec<Cow<'v, [u8]>>, Refusal> {
    // An unchanged set has its stored order.
    let (in_newer, in_older) = (origins(newer, new), origins(older, new));
    let mut children = Vec::new();
    for (index, new) in new.iter().enumerate() {
        let newer = in_newer.source_of(index).map_or(new, |source| &newer[source]);
        let older = in_older.source_of(index).map_or(new, |source| &older[source]);
        path.push(Step::Index(index));
        children.push(combine_items(newer, older, new, path)?);
        path.pop();
    }
    Ok(children)
}

//! [`combine`]: gathers the undeclared fields of two siblings in one value.
//!
//! | name | what it is | example |
//! |--|--|--|
//! | `declared` | what the type writes after the merge | `{"age":2}` |
//! | `combined` | `declared` with the stored parts of the newer siblings | `{"age":2,"a":1}` |
//! | `sibling` | `declared` with the stored parts of the next older sibling | `{"age":2,"b":1}` |
//!
//! The result is `{"age":2,"a":1,"b":1}`.

use std::borrow::Cow;

use super::elements::origins;
use super::refusal::{Refusal, Undeclared};
use crate::typed::format::item::{Item, Kind, Step};

/// Returns `declared` with the undeclared fields of both `combined` and `sibling`. Fails if they have different values in
/// an undeclared field, because only a program that declares the field can merge it.
pub(super) fn combine(combined: &[u8], sibling: &[u8], declared: &Item<'_>) -> Result<Vec<u8>, Refusal> {
    let parse = |bytes| Item::parse(declared.notation(), bytes).ok_or(Refusal::NotComparable);
    let (combined, sibling) = (parse(combined)?, parse(sibling)?);
    Ok(combine_items(&combined, &sibling, declared, &mut Vec::new())?.into_owned())
}

fn combine_items<'v>(
    combined: &'v Item<'v>,
    sibling: &'v Item<'v>,
    declared: &'v Item<'v>,
    path: &mut Vec<Step<'v>>,
) -> Result<Cow<'v, [u8]>, Refusal> {
    // An older scalar is a declared value, which has been merged.
    if sibling.hash == combined.hash || sibling.unordered_hash == declared.unordered_hash || sibling.children.is_empty()
    {
        return Ok(combined.bytes.into());
    }
    if combined.unordered_hash == declared.unordered_hash {
        return Ok(sibling.bytes.into());
    }
    let children = match (combined.kind, sibling.kind, declared.kind) {
        (Kind::Map, Kind::Map, Kind::Map) => combine_maps(combined, sibling, declared, path)?,
        (Kind::Array, Kind::Array, Kind::Array)
            if combined.children.len() == declared.children.len()
                && sibling.children.len() == declared.children.len() =>
        {
            combine_arrays(&combined.children, &sibling.children, &declared.children, path)?
        }
        _ => return Err(Refusal::SiblingsDiffer(Undeclared::new(path, []))),
    };
    Ok(combined.with_children(&children).into())
}

fn combine_maps<'v>(
    combined: &'v Item<'v>,
    sibling: &'v Item<'v>,
    declared: &'v Item<'v>,
    path: &mut Vec<Step<'v>>,
) -> Result<Vec<Cow<'v, [u8]>>, Refusal> {
    let (in_combined, in_sibling, in_declared) =
        (combined.entries_by_key(), sibling.entries_by_key(), declared.entries_by_key());
    let mut children = Vec::new();
    for entry in combined.entries() {
        let [sibling, declared] =
            [&in_sibling, &in_declared].map(|map| map.get(&entry.key.hash).map(|entry| entry.value));
        let value = match (sibling, declared) {
            (Some(sibling), Some(declared)) => {
                path.push(Step::Key(entry.key));
                let value = combine_items(entry.value, sibling, declared, path)?;
                path.pop();
                value
            }
            // A null counts as absent, because that is how a newer type writes a field that nobody has set.
            (Some(sibling), None) if entry.value.kind == Kind::Null => sibling.bytes.into(),
            (Some(sibling), None) if sibling.kind != Kind::Null && sibling.hash != entry.value.hash => {
                return Err(Refusal::SiblingsDiffer(Undeclared::new(path, [entry.key])));
            }
            _ => entry.value.bytes.into(),
        };
        children.extend([entry.key.bytes.into(), value]);
    }
    for entry in sibling.entries().filter(|entry| !in_combined.contains_key(&entry.key.hash)) {
        // `combined` lacks a declared field if the field has its default, or is stored under an alias.
        if in_declared
            .get(&entry.key.hash)
            .is_none_or(|declared| declared.value.unordered_hash != entry.value.unordered_hash)
        {
            children.extend(entry.bytes().map(Cow::from));
        }
    }
    Ok(children)
}

fn combine_arrays<'v>(
    combined: &'v [Item<'v>],
    sibling: &'v [Item<'v>],
    declared: &'v [Item<'v>],
    path: &mut Vec<Step<'v>>,
) -> Result<Vec<Cow<'v, [u8]>>, Refusal> {
    // An unchanged set has its stored order.
    let (in_combined, in_sibling) = (origins(combined, declared), origins(sibling, declared));
    let mut children = Vec::new();
    for (index, declared) in declared.iter().enumerate() {
        let combined = in_combined.source_of(index).map_or(declared, |source| &combined[source]);
        let sibling = in_sibling.source_of(index).map_or(declared, |source| &sibling[source]);
        path.push(Step::Index(index));
        children.push(combine_items(combined, sibling, declared, path)?);
        path.pop();
    }
    Ok(children)
}

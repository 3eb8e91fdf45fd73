//! [`combine`]: gathers the undeclared fields of two siblings in one value.
//!
//! | name | what it is | example |
//! |--|--|--|
//! | `new` | what the type writes after the merge | `{"age":2}` |
//! | `combined` | `new` with the stored parts of the newer siblings | `{"age":2,"a":1}` |
//! | `sibling` | `new` with the stored parts of the next older sibling | `{"age":2,"b":1}` |
//!
//! The result is `{"age":2,"a":1,"b":1}`.

use std::borrow::Cow;

use super::elements::origins;
use super::refusal::{Refusal, Undeclared};
use crate::typed::format::item::{Item, Kind, Step};
use crate::typed::format::probe::{Prober, Question, Recode};

/// Returns `new` with the undeclared fields of both `combined` and `sibling`. Fails if these two have different values
/// in an undeclared field, because only a program that declares the field can merge it.
pub(super) fn combine(combined: &[u8], sibling: &[u8], new: &Item<'_>, recode: Recode<'_>) -> Result<Vec<u8>, Refusal> {
    let parse = |bytes| Item::parse(new.notation(), bytes).ok_or(Refusal::NotComparable);
    let (combined, sibling) = (parse(combined)?, parse(sibling)?);
    let mut walk = Walk { path: Vec::new(), prober: Prober::new(new, new, recode) };
    Ok(combine_items(&combined, &sibling, new, &mut walk)?.into_owned())
}

/// The state of a walk through the new form.
struct Walk<'v> {
    /// The path to the current item.
    path: Vec<Step<'v>>,
    prober: Prober<'v>,
}

fn combine_items<'v>(
    combined: &'v Item<'v>,
    sibling: &'v Item<'v>,
    new: &'v Item<'v>,
    walk: &mut Walk<'v>,
) -> Result<Cow<'v, [u8]>, Refusal> {
    let has_nothing_undeclared = sibling.children.is_empty() || sibling.unordered_hash == new.unordered_hash;
    if has_nothing_undeclared || sibling.hash == combined.hash {
        return Ok(combined.bytes.into());
    }
    if combined.unordered_hash == new.unordered_hash {
        return Ok(sibling.bytes.into());
    }
    let children = match (combined.kind, sibling.kind, new.kind) {
        (Kind::Map, Kind::Map, Kind::Map) => combine_maps(combined, sibling, new, walk)?,
        (Kind::Array, Kind::Array, Kind::Array)
            if combined.children.len() == new.children.len() && sibling.children.len() == new.children.len() =>
        {
            combine_arrays(&combined.children, &sibling.children, new, walk)?
        }
        _ => return Err(Refusal::SiblingsDiffer(Undeclared::new(&walk.path, []))),
    };
    Ok(combined.with_children(&children).into())
}

fn combine_maps<'v>(
    combined: &'v Item<'v>,
    sibling: &'v Item<'v>,
    new: &'v Item<'v>,
    walk: &mut Walk<'v>,
) -> Result<Vec<Cow<'v, [u8]>>, Refusal> {
    let (in_combined, in_sibling, in_new) = (combined.entries_by_key(), sibling.entries_by_key(), new.entries_by_key());
    let mut children = Vec::new();
    for entry in combined.entries() {
        let [sibling, new] = [&in_sibling, &in_new].map(|map| map.get(&entry.key.hash).map(|entry| entry.value));
        let value = match (sibling, new) {
            (Some(sibling), Some(new)) => {
                walk.path.push(Step::Key(entry.key));
                let value = combine_items(entry.value, sibling, new, walk)?;
                walk.path.pop();
                value
            }
            // A null counts as absent, because that is how a newer type writes a field that nobody has set.
            (Some(sibling), None) if entry.value.kind == Kind::Null => sibling.bytes.into(),
            (Some(sibling), None) if sibling.kind != Kind::Null && sibling.hash != entry.value.hash => {
                return Err(Refusal::SiblingsDiffer(Undeclared::new(&walk.path, [entry.key])));
            }
            _ => entry.value.bytes.into(),
        };
        children.extend([entry.key.bytes.into(), value]);
    }
    for entry in sibling.entries().filter(|entry| !in_combined.contains_key(&entry.key.hash)) {
        // An entry with its declared value is skipped, because `combined` may omit it as a default, or have an alias.
        if in_new.get(&entry.key.hash).is_none_or(|new| new.value.unordered_hash != entry.value.unordered_hash) {
            children.extend(entry.bytes().map(Cow::from));
        }
    }
    Ok(children)
}

fn combine_arrays<'v>(
    combined: &'v [Item<'v>],
    sibling: &'v [Item<'v>],
    new: &'v Item<'v>,
    walk: &mut Walk<'v>,
) -> Result<Vec<Cow<'v, [u8]>>, Refusal> {
    // Paired by content, because an unchanged set keeps its stored order, which can differ from that in `new`.
    let mut is_set = || walk.prober.ask(new, Question::IsSet).unwrap_or(false);
    let [in_combined, in_sibling] = [combined, sibling].map(|stored| origins(stored, &new.children, &mut is_set));
    let mut children = Vec::new();
    for (index, new) in new.children.iter().enumerate() {
        let combined = in_combined.source_of(index).map_or(new, |source| &combined[source]);
        let sibling = in_sibling.source_of(index).map_or(new, |source| &sibling[source]);
        walk.path.push(Step::Index(index));
        children.push(combine_items(combined, sibling, new, walk)?);
        walk.path.pop();
    }
    Ok(children)
}

//! Reads stamps and removals in an encoded value, for a write whose type may not declare the members that have them.
//!
//! For example, two siblings have `"gp":{"$at":5,"$value":"Lee"}` and `"gp":{"$at":7,"$value":"Kim"}`. A type without the field
//! `gp` cannot merge them, but [`stamp_of`] shows that the write has to keep Kim.

use super::removals::{FORGOTTEN, REMOVED, Removals};
use super::stamp::Stamp;
use crate::typed::format::item::{Item, Kind};

const AT: &str = "$at";
const VALUE: &str = "$value";

/// Returns the stamp and the value of a [`Latest`](super::Latest) that has been changed.
fn stamped(item: Item<'_>) -> Option<(Stamp, Item<'_>)> {
    // The key comes first, so that the value of another map's first entry is not parsed.
    item.first_key().filter(|key| key.is_text(AT) || key.is_text(VALUE))?;
    let mut entries = item.entries();
    let (first, second) = entries.next().zip(entries.next()).filter(|_| entries.next().is_none())?;
    let (at, value) = if first.key.is_text(AT) { (first, second) } else { (second, first) };
    (at.key.is_text(AT) && value.key.is_text(VALUE)).then_some((parse_stamp(at.value)?, value.value))
}

/// Some libraries write each number back as a float, such as `1.799152415123456E15`.
fn parse_stamp(number: Item<'_>) -> Option<Stamp> {
    let text = number.text()?;
    text.parse().ok().or_else(|| text.parse::<f64>().ok()?.to_string().parse().ok()).map(Stamp)
}

pub(in crate::typed) fn stamp_of(item: Item<'_>) -> Option<Stamp> {
    stamped(item).map(|(stamp, _)| stamp)
}

/// Returns the value of a `Latest` that has a stamp, and any other item as it is.
pub(in crate::typed) fn without_stamp(item: Item<'_>) -> Item<'_> {
    stamped(item).map_or(item, |(_, value)| value)
}

/// Reports whether the merging types use this key for their stamps and removals.
pub(in crate::typed) fn is_reserved_key(key: Item<'_>) -> bool {
    [AT, VALUE, REMOVED, FORGOTTEN].iter().any(|marker| key.is_text(marker))
}

/// Reports whether an element of a list is no element of its [`MergeSet`](super::MergeSet), but the marker of a removal.
pub(in crate::typed) fn is_removal_marker(element: Item<'_>) -> bool {
    element.first_key().is_some_and(|key| key.is_text(REMOVED) || key.is_text(FORGOTTEN))
}

/// Reports whether an item is a `Latest` with a stamp, or a `MergeSet` or `MergeMap` with removals.
pub(in crate::typed) fn has_own_stamps(item: Item<'_>) -> bool {
    match item.kind {
        Kind::Array => item.children().any(is_removal_marker),
        _ => item.entries().any(|entry| is_reserved_key(entry.key)),
    }
}

/// The removals of a [`MergeMap`](super::MergeMap). Any other map has none.
pub(in crate::typed) struct StoredRemovals(Removals<u64>);

impl StoredRemovals {
    /// `id` returns the number by which a key is known.
    pub(in crate::typed) fn of(map: Item<'_>, id: impl Fn(Item<'_>) -> u64) -> Self {
        let mut removals = Removals::new();
        for entry in map.entries() {
            if entry.key.is_text(REMOVED) {
                removals.removed_at =
                    entry.value.entries().filter_map(|it| Some((id(it.key), parse_stamp(it.value)?))).collect();
            } else if entry.key.is_text(FORGOTTEN) {
                removals.forgotten_until = parse_stamp(entry.value).unwrap_or_default();
            }
        }
        Self(removals)
    }

    /// Reports whether a key was removed here after the map with `other` has inserted it.
    pub(in crate::typed) fn is_removed_since(&self, other: &Self, key: u64) -> bool {
        self.0.is_removed_since(&other.0, &key)
    }
}

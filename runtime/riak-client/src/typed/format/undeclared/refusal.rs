//! [`Refusal`]: why a write cannot keep the undeclared fields of a stored value.
//!
//! Invariant: the text of a refusal names places and fields, but quotes no stored value.

use std::fmt;

use riak_runtime::client::Excerpt;

use crate::typed::ValueFault;
use crate::typed::format::item::{Item, Step, describe_path};
use crate::typed::format::probe::TooManyProbes;

/// The way out of each refusal.
pub(super) const DROP_ADVICE: &str = "drop them by writing through `dropping_undeclared_fields()`";

/// The number of fields that a refusal names.
const MAX_NAMES: usize = 8;

pub(super) enum Refusal {
    /// A nested struct has changed, or has been replaced by another one.
    Changed(Undeclared),
    /// A nested struct has disappeared, and may have become another value that is new or changed.
    MaybeMoved(Undeclared),
    /// One of several elements that differ only in undeclared fields has been removed or changed.
    OneOfEqualElements(Undeclared),
    /// Siblings have different values in an undeclared field.
    SiblingsDiffer(Undeclared),
    /// With the undeclared fields, the type would read another value than it has written.
    ReadDifferently(Undeclared),
    /// The stored value has another notation or charset than the new value.
    OtherNotation(Undeclared),
    /// Items at the same path have turned out to have different types, as in two variants of an enum.
    AmbiguousTypes(Undeclared),
    /// A nested struct has changed, and writes the default for the stored field at this path, which it does not read.
    NotRead(Option<String>),
    UnknownProtobufFields,
    /// The stored value cannot be parsed or written again, or would need too many probes.
    NotComparable,
}

impl From<TooManyProbes> for Refusal {
    fn from(_: TooManyProbes) -> Self {
        Self::NotComparable
    }
}

/// The undeclared data in one item.
pub(super) struct Undeclared {
    path: Option<String>,
    /// The names of the fields. There are none if the data are elements of an array.
    names: Vec<String>,
}

impl Undeclared {
    pub(super) fn new<'v>(path: &[Step<'_>], keys: impl IntoIterator<Item = &'v Item<'v>>) -> Self {
        let names = keys.into_iter().take(MAX_NAMES + 1).map(|key| key.text().unwrap_or_else(|| "?".into()));
        Self { path: describe_path(path), names: names.collect() }
    }
}

impl fmt::Display for Undeclared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.names.is_empty() {
            return f.write_str("data that the type does not declare");
        }
        let names: Vec<_> = self.names.iter().take(MAX_NAMES).map(|name| format!("`{name}`")).collect();
        let more = if self.names.len() > MAX_NAMES { " and more" } else { "" };
        write!(f, "fields that the type does not declare ({}{more})", Excerpt(names.join(", ")))
    }
}

impl From<Refusal> for ValueFault {
    fn from(refusal: Refusal) -> Self {
        let (fields, problem) = match refusal {
            Refusal::Changed(fields) => (fields, "and it has changed, so they may no longer belong to it"),
            Refusal::MaybeMoved(fields) => (
                fields,
                "and it has disappeared while another nested value is new or changed, so it may have been edited or \
                 moved (to remove it, do that in an update of its own)",
            ),
            Refusal::OneOfEqualElements(fields) => {
                (fields, "and only they tell it from other elements, of which one has been removed or changed")
            }
            Refusal::SiblingsDiffer(fields) => (fields, "and siblings differ in them"),
            Refusal::ReadDifferently(fields) => (fields, "and with them, the type would not read what it has written"),
            Refusal::OtherNotation(fields) => (fields, "and they cannot be copied into another format or charset"),
            Refusal::AmbiguousTypes(fields) => (
                fields,
                "and the change cannot be located, because variants use one name for fields of different types",
            ),
            Refusal::NotRead(field) => {
                let reason = "not stored, since the type does not read this field, so its stored value may be outdated: \
                              replace `skip_deserializing` with `default`, or store what the type writes through \
                              `dropping_undeclared_fields()`";
                return Self { field, reason: reason.into() };
            }
            Refusal::UnknownProtobufFields => {
                return Self::new(format!(
                    "not stored, since the stored message has fields or enum values that the type does not declare: \
                     declare them, keep them in a member with `#[riak(unknown)]` in each message, or {DROP_ADVICE}"
                ));
            }
            Refusal::NotComparable => {
                return Self::new(format!(
                    "not stored, since the stored value cannot be searched for fields that the type does not declare \
                     (it is too deep or too irregular, is in another charset, or cannot be written again): if there may \
                     be such fields, change the value with objects(), or {DROP_ADVICE}"
                ));
            }
        };
        let reason = format!(
            "not stored, since the stored value has {fields}, {problem}: declare them, collect them in a map with \
             `#[serde(flatten)]`, or {DROP_ADVICE}"
        );
        Self { field: fields.path, reason }
    }
}

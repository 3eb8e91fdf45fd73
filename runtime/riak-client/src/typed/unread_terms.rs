//! [`UnreadTerms`]: index terms and metadata that decoding has ignored, and that a write would therefore erase.
//!
//! Java's client stores an email address only in an index, while a Rust type may read it from the value:
//!
//! | | value | index `email_bin` |
//! |--|--|--|
//! | stored | `{"age":36}` | `ada@x` |
//! | read as `User { age: u32, email: Option<String> }` | `email` is `None` | is ignored |
//! | would be written | `{"age":37,"email":null}` | is empty |
//!
//! The read notes the term `ada@x`, so that this write is refused. The values of metadata are also called *terms* here.

use riak_runtime::Blob;
use riak_runtime::client::Excerpt;

use super::ValueFault;
use super::format::item::{Item, Kind, Notation};
use super::object::values_named;
use super::term::{RiakTerm, Terms};
use crate::riak_kv::RpbContent;

/// The stored terms of one member, which the decoded member lacks.
#[derive(Debug)]
pub(super) struct UnreadTerms {
    name: TermsName,
    stored: Vec<Blob>,
    /// The term of the member's default, which the type has read instead.
    default: Option<Blob>,
    is_collection: bool,
}

/// The index or metadata entry in which a member of the struct is stored.
#[derive(Debug)]
enum TermsName {
    Index(Blob),
    Meta(Blob),
}

impl TermsName {
    fn terms_in<'c>(&self, content: &'c RpbContent) -> impl Iterator<Item = &'c Blob> {
        match self {
            Self::Index(name) => values_named(&content.indexes, name),
            Self::Meta(name) => values_named(&content.usermeta, name),
        }
    }
}

/// Compares the members of a decoded object with the terms of the content from which it was decoded. Derived code calls it
/// for each member that is both a field of the value, and an index or metadata.
#[doc(hidden)]
#[derive(Debug)]
pub struct UnreadTermsFinder<'c> {
    pub(super) content: &'c RpbContent,
    /// The value of `content`, without any compression.
    pub(super) value: &'c [u8],
    pub(super) found: Vec<UnreadTerms>,
}

impl UnreadTermsFinder<'_> {
    /// Compares a member with its index. `field_names` are the names under which the value may have the member.
    pub fn compare_index<T: Terms>(&mut self, name: &str, member: &T, field_names: &[&str]) {
        self.compare(TermsName::Index(T::Term::KIND.index(name)), member, field_names);
    }

    /// Does the same as [`compare_index`](Self::compare_index) for metadata.
    pub fn compare_meta<T: Terms>(&mut self, name: &str, member: &T, field_names: &[&str]) {
        self.compare(TermsName::Meta(name.into()), member, field_names);
    }

    fn compare<T: Terms>(&mut self, name: TermsName, member: &T, field_names: &[&str]) {
        let mut terms = member.terms();
        let default = terms.next();
        // A member with several terms has been read from the value, because a default has at most one term.
        if terms.next().is_some() {
            return;
        }
        let is_unread = |term: &&Blob| !default.is_some_and(|default| default.has_term(term));
        let stored: Vec<_> = name.terms_in(self.content).filter(is_unread).cloned().collect();
        if !stored.is_empty() && lacks_field(self.value, field_names) {
            let default = default.map(RiakTerm::to_term);
            self.found.push(UnreadTerms { name, stored, default, is_collection: T::SEVERAL });
        }
    }
}

/// Reports whether a stored value is a struct that has no field with any of these names.
fn lacks_field(stored: &[u8], names: &[&str]) -> bool {
    let Some(value) = Notation::ALL.iter().find_map(|&notation| Item::parse(notation, stored)) else { return false };
    value.kind == Kind::Map && !value.entries().any(|entry| names.iter().any(|name| entry.key.is_text(name)))
}

impl UnreadTerms {
    /// Fails if the `new` content lacks one of the terms, unless the program has overwritten a member with a single term.
    pub(super) fn check_kept_in(&self, new: &RpbContent) -> Result<(), ValueFault> {
        let is_overwritten = !self.is_collection && self.name.terms_in(new).next() != self.default.as_ref();
        let is_kept = |term| self.name.terms_in(new).any(|kept| kept == term);
        if is_overwritten || self.stored.iter().all(is_kept) {
            return Ok(());
        }
        let (kind, name) = match &self.name {
            TermsName::Index(name) => ("index", name),
            TermsName::Meta(name) => ("metadata", name),
        };
        Err(ValueFault::of_stored_data(format!(
            "not stored: if other programs store a member only in its {kind}, write `#[serde(skip)]` before it. The value \
             lacks the member, so the write would erase the {kind} `{}`. `dropping_undeclared_fields()` erases it, with all \
             undeclared data",
            Excerpt(name)
        )))
    }
}

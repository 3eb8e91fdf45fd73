//! [`ReadNotes`]: the reencoded value of each sibling that a write has decoded, and the index terms and metadata that the
//! decoded object lacks.
//!
//! The decoded object is encoded before the program changes it, and again afterwards. Because both encodings are of the same
//! object, an untouched `HashSet` has the same order in both, and no second decoding is needed.

use std::cell::RefCell;
use std::ptr;

use riak_runtime::Blob;
use riak_runtime::client::Excerpt;

use super::ValueFault;
use super::format::RoundTrip;
use super::format::item::{Item, Kind, Notation};
use super::object::is_same_name;
use super::term::{RiakTerm, Terms};
use crate::riak::RpbPair;
use crate::riak_kv::RpbContent;

#[derive(Debug, Default)]
pub(super) struct ReadNotes(RefCell<Vec<SiblingNotes>>);

#[derive(Clone, Debug)]
pub(super) struct SiblingNotes {
    /// The address of the sibling's content, because siblings can have equal bytes. A moved or cloned sibling has no notes.
    address: usize,
    pub(super) round_trip: RoundTrip,
    unread_terms: Vec<UnreadTerms>,
}

/// The index or metadata entry in which a member of the struct is stored. The values of both are called *terms* here.
#[derive(Clone, Debug)]
pub(super) enum TermsName {
    Index(Blob),
    Meta(Blob),
}

/// Terms that decoding has ignored, and that a write would therefore erase.
///
/// For example, Java's client stores `email` only in the index `email_bin`. A type that reads `email` from the value finds
/// no such field, reads `None`, and would write no term.
#[derive(Clone, Debug)]
struct UnreadTerms {
    name: TermsName,
    stored: Vec<Blob>,
    /// The term of the member's default, which the type has read instead.
    default: Option<Blob>,
    is_collection: bool,
}

impl TermsName {
    fn terms_in<'c>(&self, content: &'c RpbContent) -> impl Iterator<Item = &'c Blob> {
        let (pairs, name): (&[RpbPair], _) = match self {
            Self::Index(name) => (&content.indexes, name),
            Self::Meta(name) => (&content.usermeta, name),
        };
        pairs.iter().filter(|pair| is_same_name(&pair.key, name)).filter_map(|pair| pair.value.as_ref())
    }
}

impl ReadNotes {
    pub(super) fn add(&self, sibling: &RpbContent, round_trip: RoundTrip) {
        let address = ptr::from_ref(sibling).addr();
        self.0.borrow_mut().push(SiblingNotes { address, round_trip, unread_terms: Vec::new() });
    }

    /// Records the [`UnreadTerms`] of `member`, if the stored value has none of its `field_names`. Call this directly after
    /// [`add`](Self::add) for the same `sibling`.
    pub(super) fn compare_terms<T: Terms>(
        &self,
        sibling: &RpbContent,
        name: TermsName,
        member: &T,
        field_names: &[&str],
    ) {
        let (mut notes, mut terms) = (self.0.borrow_mut(), member.terms());
        // A member with several terms has been read from the value, because a default has at most one term.
        let (Some(notes), default, None) = (notes.last_mut(), terms.next(), terms.next()) else { return };
        let is_unread = |term: &&Blob| !default.is_some_and(|default| default.has_term(term));
        let stored: Vec<_> = name.terms_in(sibling).filter(is_unread).cloned().collect();
        if !stored.is_empty() && lacks_field(&notes.round_trip.stored, field_names) {
            let default = default.map(RiakTerm::to_term);
            notes.unread_terms.push(UnreadTerms { name, stored, default, is_collection: T::SEVERAL });
        }
    }

    /// Returns `None` if the sibling has not been decoded, or its value is not of the type.
    pub(super) fn of(&self, sibling: &RpbContent) -> Option<SiblingNotes> {
        self.0.borrow().iter().find(|notes| notes.address == ptr::from_ref(sibling).addr()).cloned()
    }

    /// Reports whether siblings have been decoded, and the type writes each of them exactly as it is stored.
    pub(super) fn are_round_trips_exact(&self) -> bool {
        let notes = self.0.borrow();
        !notes.is_empty() && notes.iter().all(|notes| notes.round_trip.is_exact())
    }
}

/// Reports whether a stored value is a struct that has no field with any of these names.
fn lacks_field(stored: &[u8], names: &[&str]) -> bool {
    let map =
        Notation::ALL.iter().find_map(|&notation| Item::parse(notation, stored)).filter(|it| it.kind == Kind::Map);
    map.is_some_and(|map| !map.entries().any(|entry| names.iter().any(|name| entry.key.is_text(name))))
}

impl SiblingNotes {
    /// Fails if the `new` content lacks an unread term, unless the program has overwritten a member with a single term.
    pub(super) fn check_terms_kept(&self, new: &RpbContent) -> Result<(), ValueFault> {
        let is_erased = |unread: &&UnreadTerms| {
            let is_overwritten = !unread.is_collection && unread.name.terms_in(new).next() != unread.default.as_ref();
            !is_overwritten && unread.stored.iter().any(|term| !unread.name.terms_in(new).any(|kept| kept == term))
        };
        let (kind, name) = match self.unread_terms.iter().find(is_erased).map(|unread| &unread.name) {
            Some(TermsName::Index(name)) => ("index", name),
            Some(TermsName::Meta(name)) => ("metadata", name),
            None => return Ok(()),
        };
        Err(ValueFault::new(format!(
            "not stored, since the write would erase the {kind} `{}`, whose member is missing from the stored value: if \
             other programs store the member only there, write `#[serde(skip)]` before it. A write through \
             `dropping_undeclared_fields()` erases the {kind}, and drops all undeclared data of the object",
            Excerpt(name)
        )))
    }
}

//! [`Prober`]: lets a type read modified copies of a value, and remembers the answers that this gives.
//!
//! A [`Format`](crate::typed::Format) only converts whole values, so each such *probe* decodes and encodes the whole value.
//! [`questions`](super::questions) has the probes themselves.
//!
//! To keep the time linear, items at the same *place* share their answers. A place is a path without the indexes of lists
//! and the keys of maps: `lines[0].tags` and `lines[1].tags` have the same place, but the fields `home` and `work` do not.
//!
//! Invariant: a write makes at most [`MAX_PROBES`] probes. After that, each question gets the answer that refuses more.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;

use super::{Blob, Item, Kind, Part, Recode, Step, hash};

const MAX_PROBES: usize = 512;

/// A map with more entries is not expected to be a plain struct.
const MAX_FIELDS: usize = 32;

/// What a probe finds out about an item. Items at one place share an answer only if they agree in the fields here.
///
/// *Junk* is a text that no stored value is expected to contain. A probe puts it in place of the item.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Question {
    /// Is the container a list, a set or a map? Maps at one place can be different variants of an enum, so the hash of the
    /// first key of a small map is a part of the question.
    IsCollection { kind: Kind, first_key: Option<u64> },
    /// Does the type drop a repeated element?
    IsSet,
    /// Does the type write the elements in the order in which it reads them?
    KeepsOrder,
    /// Can a program remove the entry?
    IsRemovable,
    /// Is the entry's key an alias of the key with this hash?
    IsAliasOf(u64),
    /// Does the type write the same without the entry? The fields describe the entry's value.
    IsUnused { kind: Kind, is_blank: bool },
    /// Does the type accept junk, and write something else for it?
    ReplacesJunk,
    /// Does the type write the name with this hash, such as `Other`, for junk too?
    ReadsNameAsJunk(u64),
    /// Does the type write this time, number or container for junk too?
    ReadsValuesAsJunk,
    /// Does the type write the item differently each time?
    IsNonce,
}

impl Question {
    /// Returns the answer that makes more writes fail, for use without a probe.
    fn cautious_answer(self) -> bool {
        match self {
            // Yes makes the item hidden data.
            Self::IsUnused { .. } | Self::ReplacesJunk | Self::ReadsNameAsJunk(_) | Self::ReadsValuesAsJunk => true,
            // No makes the item a struct, which must not change if it has hidden data; or leaves two items unpaired.
            Self::IsCollection { .. }
            | Self::IsRemovable
            | Self::IsSet
            | Self::KeepsOrder
            | Self::IsAliasOf(_)
            | Self::IsNonce => false,
        }
    }
}

/// A whole value, and what the type writes after reading it.
#[derive(Clone, Copy)]
pub(super) struct Form<'v> {
    pub(super) input: &'v Item<'v>,
    pub(super) output: &'v Item<'v>,
}

pub(super) struct Prober<'v> {
    /// The values whose items can be probed: what each sibling stores, what the type writes for that, and the new value.
    forms: Vec<Form<'v>>,
    /// Decodes a whole value as the type, and encodes it again.
    pub(super) recode: Recode<'v>,
    /// By the place and the question.
    answers: RefCell<HashMap<(u64, Question), bool, rapidhash::fast::GlobalState>>,
    probes: Cell<usize>,
}

impl<'v> Prober<'v> {
    pub(super) fn new(siblings: &[Part<'v>], new: &'v Item<'v>, recode: Recode<'v>) -> Self {
        let forms = siblings.iter().filter_map(|it| Some([(it.stored, it.old?), (it.old?, it.old?)])).flatten();
        let forms = forms.chain([(new, new)]).map(|(input, output)| Form { input, output }).collect();
        Self { forms, recode, answers: RefCell::default(), probes: Cell::new(0) }
    }

    /// Returns the answer for the place of `item`. Calls `probe` if there is none yet.
    pub(super) fn ask(&self, question: Question, item: &Item<'_>, probe: impl FnOnce() -> bool) -> bool {
        self.ask_at(self.place_of(item), question, probe)
    }

    fn ask_at(&self, place: u64, question: Question, probe: impl FnOnce() -> bool) -> bool {
        let known = self.answers.borrow().get(&(place, question)).copied();
        if known.is_some() || self.probes.get() == MAX_PROBES {
            return known.unwrap_or(question.cautious_answer());
        }
        self.probes.set(self.probes.get() + 1);
        let answer = probe();
        self.answers.borrow_mut().insert((place, question), answer);
        answer
    }

    /// Reports whether a container is a list, a set or a map, rather than a struct or a tuple.
    pub(super) fn is_collection(&self, container: &'v Item<'v>) -> bool {
        self.is_collection_at(self.place_of(container), container)
    }

    fn is_collection_at(&self, place: u64, container: &'v Item<'v>) -> bool {
        let Some(first) = container.children().first() else { return false };
        let first_key = (container.kind == Kind::Map && !is_large(container)).then_some(first.hash);
        let question = Question::IsCollection { kind: container.kind, first_key };
        self.ask_at(place, question, || self.accepts_repeated_children(container))
    }

    /// Returns a hash of the place of an item.
    fn place_of(&self, item: &Item<'_>) -> u64 {
        self.form_of(item).input.ancestors_of(item).fold(0, |place, (parent, step, child)| match step {
            _ if self.is_collection_at(place, parent) => hash(place),
            // A struct with a flattened map can have any number of nested structs. Those with the same keys share a place.
            _ if child.kind == Kind::Map && is_large(parent) => hash((place, child.keys_hash())),
            Step::Key(key) => hash((place, key.hash)),
            Step::Index(index) => hash((place, index)),
        })
    }

    /// Returns what the type writes after reading the value that contains `item`, with `bytes` in place of `item`; `None`
    /// if the type refuses that value.
    pub(super) fn read_with(&self, item: &Item<'_>, bytes: &[u8]) -> Option<Blob> {
        (self.recode)(&self.form_of(item).input.with_replaced(item, bytes))
    }

    /// Returns the whole value that contains `item`.
    pub(super) fn form_of(&self, item: &Item<'_>) -> Form<'v> {
        let form = self.forms.iter().find(|form| form.input.addresses().contains(&item.address()));
        *form.expect("each item is a part of a form")
    }
}

fn is_large(container: &Item<'_>) -> bool {
    container.children().len() > 2 * MAX_FIELDS
}

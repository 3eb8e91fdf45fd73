//! [`Walk`]: the three walks through the merging members of an object, and their arguments.
//!
//! For `update(key, |ticket| ticket.status.set(Closed))`:
//!
//! | walk | when | what it does with `status` |
//! |--|--|--|
//! | `MarkStart` | after the read | notes the path at which the value was read |
//! | `RecordChanges` | after the program's function | finds that the value differs from the stored one, and stamps it |
//! | `CheckReadBack` | before the put | fails if the encoded object would be read without that stamp |
//!
//! Derived code passes each walk on to the members of a struct. `Latest`, `MergeSet` and `MergeMap` have a method for each.

use super::identity::Path;
use crate::typed::ValueFault;

/// [`MergeMember::walk`](super::MergeMember::walk) for a whole object.
pub type WalkMembers<T> = fn(&mut T, Option<&T>, Walk) -> Result<(), ValueFault>;

/// What a walk does with each value. Two of the walks compare that value with an *other* one.
#[derive(Clone, Copy, Debug)]
pub enum Walk {
    /// Notes how the program has got the value. There is no other value, and the walk cannot fail.
    MarkStart(Start),
    /// Stamps changes. The other value is the *baseline*: the value before the program's change, if there was one.
    RecordChanges(Recording),
    /// Checks the stamps of a value that was decoded from the encoding of the other value.
    CheckReadBack,
}

impl Walk {
    /// Returns the walk for a struct's member.
    #[must_use]
    #[inline]
    pub fn of_member(self, name: &str) -> Self {
        self.of_child(|path| path.child(name))
    }

    /// Returns the walk for a member or an entry. `child_path` derives its path from that of the parent.
    pub(super) fn of_child(self, child_path: impl FnOnce(Path) -> Path) -> Self {
        match self {
            Self::MarkStart(Start::Read(path)) => Self::MarkStart(Start::Read(child_path(path))),
            Self::MarkStart(Start::Initial | Start::InsertedEntry) => Self::MarkStart(Start::Initial),
            Self::RecordChanges(parent) => Self::RecordChanges(Recording { path: child_path(parent.path), ..parent }),
            Self::CheckReadBack => self,
        }
    }

    /// Fails with `reason` if this walk records a change that the member forbids. A replacement may change anything.
    pub(super) fn refuse_if(self, is_forbidden_change: impl FnOnce() -> bool, reason: &str) -> Result<(), ValueFault> {
        let is_edit = matches!(self, Self::RecordChanges(recording) if recording.kind != WriteKind::Replacement);
        if is_edit && is_forbidden_change() { Err(ValueFault::new(reason)) } else { Ok(()) }
    }
}

/// How a value comes into the hands of the program.
#[derive(Clone, Copy, Debug)]
pub enum Start {
    /// It was read from a stored object.
    Read(Path),
    /// It is a fallback, or a part of a new entry. It counts as a change only if the program changes it afterwards.
    Initial,
    /// It is a whole entry that the program inserts into a map. A `Latest` then counts as a change.
    InsertedEntry,
}

/// What the baseline of a write is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::typed) enum WriteKind {
    /// The program has changed the stored object, which is the baseline.
    Update,
    /// The program has changed a fallback, which is the baseline, and is not stored.
    Fallback,
    /// The program overwrites each member. The baseline is the stored object, if there is any.
    Replacement,
}

/// Where the walk `RecordChanges` is, and how it treats differences there.
#[derive(Clone, Copy, Debug)]
pub struct Recording {
    pub(in crate::typed) kind: WriteKind,
    pub(in crate::typed) path: Path,
    /// Whether values without stamps get none, so that programs with the plain types can still read them.
    pub(in crate::typed) keeps_plain: bool,
}

/// Fails unless the stamps of a member were read back.
#[inline]
pub(super) fn check_stamps(are_read_back: bool) -> Result<(), ValueFault> {
    let reason = "not stored, since the stamps of this member would not be read back: remove `serde`'s `skip_serializing_if`, \
                  `serialize_with`, `deserialize_with` or `with`. To read an earlier form, convert the inner type, with \
                  `#[serde(from)]` before it";
    if are_read_back { Ok(()) } else { Err(ValueFault::new(reason)) }
}

/// Puts the name of a member before the place of a fault inside that member.
#[doc(hidden)]
#[inline]
pub fn within(member: &str, result: Result<(), ValueFault>) -> Result<(), ValueFault> {
    result.map_err(|ValueFault { field, reason, .. }| {
        let field = field.map_or_else(|| member.to_owned(), |inner| format!("{member}.{inner}"));
        ValueFault { field: Some(field), ..ValueFault::new(reason) }
    })
}

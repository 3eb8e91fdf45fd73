//! [`Origin`]: whether the program has changed a [`Latest`](super::Latest) that has no stored value to be compared with.
//!
//! Such a value is *initial*: it is a fallback, a member of a new entry, or the default of an absent field. An initial value
//! gets no stamp, so that it loses to concurrent writes. For an initial `cc: Latest<Vec<String>>` that is empty:
//!
//! | the program calls | origin afterwards | is it a change? |
//! |--|--|--|
//! | nothing | `Initial` | no |
//! | `cc.retain(…)` | `Borrowed`, and the fingerprint is the same | no |
//! | `cc.push(…)` | `Borrowed`, and the fingerprint differs | yes |
//! | `cc.set(Vec::new())` | `Program` | yes |

use std::num::NonZeroU64;

use serde::Serialize;

use super::Start;
use crate::typed::format::item::{Notation, hash};
use crate::typed::format::trace;

/// Where a value comes from, and what the program has done to it since.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// The value was decoded, and is untouched.
    Decoded,
    /// The value is initial, and untouched. It has this [`fingerprint`], if that is known.
    Initial(Option<NonZeroU64>),
    /// The value was initial, with this fingerprint, and the program has had a mutable reference to it.
    Borrowed(Option<NonZeroU64>),
    /// The program has given the value, or has had a mutable reference to a decoded value.
    Program,
}

impl Origin {
    /// The origin of `Latest::default()`, which cannot take a fingerprint, because its type need not be `Serialize`.
    pub(super) const DEFAULT: Self = Self::Initial(None);

    /// Returns the origin of a value that starts in this way.
    pub(super) fn at_start(self, start: Start, value: &impl Serialize) -> Self {
        match (start, self) {
            (Start::InsertedEntry, _) => Self::Program,
            // A value that the program has made during a read is from a function in `#[serde(default = "…")]`.
            (Start::Initial, _) | (Start::Read(_), Self::Program) => Self::Initial(Some(fingerprint(value))),
            (Start::Read(_), _) => self,
        }
    }

    /// Returns the origin of a value to which the program gets a mutable reference.
    pub(super) fn borrowed(self) -> Self {
        match self {
            Self::Initial(fingerprint) | Self::Borrowed(fingerprint) => Self::Borrowed(fingerprint),
            Self::Decoded | Self::Program => Self::Program,
        }
    }

    /// Returns `Initial` for a borrowed value that has stayed the same, and any other origin as it is.
    pub(super) fn after_borrow(self, value: &impl Serialize) -> Self {
        match self {
            Self::Borrowed(Some(initial)) if initial == fingerprint(value) => Self::Initial(Some(initial)),
            _ => self,
        }
    }
}

/// Returns a hash of all that a value serializes. It stands in for a clone, because the value need not be `Clone`.
fn fingerprint(value: &impl Serialize) -> NonZeroU64 {
    // The trace lacks the order of lists, and JSON writes some different values alike.
    NonZeroU64::MIN | hash((trace(value, Notation::Json).ok(), serde_json::to_vec(value).ok()))
}

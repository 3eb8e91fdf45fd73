//! [`Prober::is_lost`]: whether a stored value that the program's type writes as another one is lost, or only respelled.
//!
//! To find out, the type reads *junk* in place of the value: another number, or a random text. If it then writes the same
//! as before, it has not really read the value.
//!
//! | stored | written | for junk, the type | is lost |
//! |--|--|--|--|
//! | `"Paid"`, an undeclared variant | `"Other"` | writes `"Other"` | yes |
//! | `7`, with `skip_deserializing` | `0` | writes `0` | yes |
//! | `"open"`, an alias | `"Open"` | writes `"Other"`, or fails | no |
//! | `"Ann"`, which it makes lowercase | `"ann"` | writes the junk | no |
//! | `"10:00:00.000"`, a time | `"10:00:00"` | fails | no |
//!
//! A probe decodes the whole value. So the elements of a list share it, unless they pass different *groups* to
//! [`Prober::effect`].

use super::{Edit, Effect, Item, Prober};

impl<'v> Prober<'v> {
    /// Reports whether the type loses the `stored` item, for which it writes `written`.
    pub(crate) fn is_lost(&self, stored: &'v Item<'v>, written: &Item<'_>) -> bool {
        let may_be_variant = may_be_name(written);
        match self.effect(stored, Edit::Junk, may_be_variant) {
            // The type checks or keeps whatever it reads in this place.
            Effect::Refused | Effect::JunkWritten => false,
            // In one list, `"Paid"` can be lost while `"open"` is not. So each written name is a group of its own.
            _ if may_be_variant => self.effect(stored, Edit::Junk, written.hash).may_be_ignored(),
            // A list can have thousands of different times or numbers, so all of them are one group.
            effect => effect.may_be_ignored(),
        }
    }

    /// Reports whether the type writes `new` after reading `stored` in its place, as it writes `"Other"` for `"Paid"`.
    pub(crate) fn reads_as(&self, stored: &'v Item<'v>, new: &'v Item<'v>) -> bool {
        // Two variants of an enum can have fields of the same name and of different types, so each item is its own group.
        self.effect(new, Edit::Replace(stored.bytes), (stored.hash, new.address())).may_be_ignored()
    }

    /// Reports whether the type accepts any text in place of an item. A field with `skip_deserializing` does, and an enum of
    /// numbers does not.
    pub(crate) fn accepts_text(&self, stored: &'v Item<'v>) -> bool {
        self.effect(stored, Edit::JunkText, ()).is_accepted()
    }
}

/// Reports whether an item looks like the name of a variant or an empty default, rather than a time, a number or a struct.
fn may_be_name(item: &Item<'_>) -> bool {
    match item.text() {
        Some(text) => !text.contains(|letter: char| letter.is_ascii_digit()),
        None => !item.is_container() || item.is_blank(),
    }
}

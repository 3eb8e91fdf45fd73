//! Questions about how the program's type reads the fields of an encoded struct, and the elements of an array.
//!
//! Each question makes an [`Edit`] to an item, and looks at its [`Effect`] on what the type then writes. A field is
//! identified by its `value`. If an effect is unknown, the answer is the one with which no stored data can be lost.

use super::{Edit, Effect, Entry, Item, Kind, Prober, Shape};

impl<'v> Prober<'v> {
    /// Reports whether a stored field, which the type does not write, has no effect on what the type writes.
    pub(crate) fn is_unused_field(&self, value: &'v Item<'v>) -> bool {
        match self.effect(value, Edit::Junk, ("field", value.is_blank())) {
            // The field is undeclared, or has `skip_serializing`.
            Effect::Ignored | Effect::Unknown => true,
            // The type converts the field to another one, or has left out only this value, by `skip_serializing_if`.
            Effect::Changed | Effect::JunkWritten => false,
            // The field is declared, with a type for which the junk is invalid, such as a list. If the type converted it to
            // another field, it would notice its absence. An empty field has no content to lose.
            Effect::Refused => !value.is_blank() && self.effect(value, Edit::RemoveField, ()).may_be_ignored(),
        }
    }

    /// Reports whether the key of a stored field is an alias of the key of the `written` entry. The type then accepts either
    /// of the two entries, but refuses both together as a duplicate.
    pub(crate) fn is_alias(&self, value: &'v Item<'v>, written: Entry<'v>) -> bool {
        self.effect(value, Edit::AddBesideField(written), written.key.hash) == Effect::Refused
            && self.effect(value, Edit::ReplaceField(written), written.key.hash).is_accepted()
    }

    /// Reports whether a program can remove a field that the type has written. It cannot remove a plain struct.
    pub(crate) fn can_be_removed(&self, value: &'v Item<'v>) -> bool {
        let is_option = || self.effect(value, Edit::Replace(value.notation().null()), ()).is_accepted();
        // A struct refuses a repeated key, and a `HashMap` does not.
        let is_entry_of_map = || self.effect(value, Edit::RepeatField, ()).is_accepted();
        value.kind != Kind::Map || is_option() || is_entry_of_map() || self.is_collection(value)
    }

    /// Reports whether the type writes the elements of an array in the order in which it reads them, and does not sort them.
    pub(crate) fn keeps_order(&self, array: &'v Item<'v>) -> bool {
        let elements = array.children();
        match elements.iter().position(|element| element.unordered_hash != elements[0].unordered_hash) {
            Some(other) => !self.effect(array, Edit::SwapElements(other), ()).may_be_ignored(),
            // The elements look alike, so a swap would show nothing.
            None => elements.len() < 2 || self.shape(array) != Shape::Set,
        }
    }
}

impl Effect {
    pub(super) fn is_accepted(self) -> bool {
        !matches!(self, Self::Refused | Self::Unknown)
    }

    pub(super) fn may_be_ignored(self) -> bool {
        matches!(self, Self::Ignored | Self::Unknown)
    }
}

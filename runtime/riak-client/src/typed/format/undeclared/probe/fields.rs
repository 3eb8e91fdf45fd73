//! Questions about how the program's type reads a field of an encoded struct.
//!
//! A `field` is the item of its value. Each question makes an [`Edit`] to the field, lets the type read and write the whole
//! value, and looks at the [`Effect`]. With [`Sharing::All`], the same field in the other elements of a list gets that answer too.
//!
//! An effect is unknown after too many questions. The field then counts as unused, as no alias, and as not removable. With
//! these answers the write keeps the field, or is refused.

use super::{Edit, Effect, Entry, Item, Kind, Prober, Sharing};

impl<'v> Prober<'v> {
    /// Reports whether a stored field, which the type does not write, has no effect on what the type writes.
    pub(crate) fn is_unused_field(&self, field: &'v Item<'v>) -> bool {
        match self.effect(field, Edit::Junk, Sharing::All) {
            // The field is undeclared, or has `skip_serializing`.
            Effect::Ignored | Effect::Unknown => true,
            // The type converts the field to another one, or has left out only this value, by `skip_serializing_if`.
            Effect::Changed | Effect::JunkWritten => false,
            // Such as `"tags":[]`, which `skip_serializing_if` leaves out. The junk is a text, which a list refuses.
            Effect::Refused if field.is_blank() => false,
            // Such as `"tags":["a"]`, which either has `skip_serializing`, or is converted to a `"tag":"a"`.
            Effect::Refused => match self.effect(field, Edit::RemoveField, Sharing::All) {
                // The field is required. A type that converts it can read its own output, and a type that skips it cannot.
                Effect::Refused => !self.reads_own_output(field),
                effect => effect.may_be_ignored(),
            },
        }
    }

    fn reads_own_output(&self, stored: &Item<'_>) -> bool {
        let output = self.input_of(stored).baseline;
        self.effect(output, Edit::Keep, Sharing::All).is_accepted()
    }

    /// Reports whether the key of a stored field is an alias of the key of the `written` entry. The type then accepts either
    /// of the two entries, but refuses both together as a duplicate.
    pub(crate) fn is_alias(&self, field: &'v Item<'v>, written: Entry<'v>) -> bool {
        self.effect(field, Edit::AddBesideField(written), Sharing::All) == Effect::Refused
            && self.effect(field, Edit::ReplaceField(written), Sharing::All).is_accepted()
    }

    /// Reports whether a program can remove a field that the type has written. It cannot remove `home: Address`, and can remove
    /// `work: Option<Address>` or an entry of a `HashMap`. A scalar or a collection that is left out when empty counts as removed.
    pub(crate) fn can_be_removed(&self, field: &'v Item<'v>) -> bool {
        let is_option = || self.effect(field, Edit::Replace(field.notation().null()), Sharing::All).is_accepted();
        // A struct refuses a repeated key, and a `HashMap` does not.
        let is_entry_of_map = || self.effect(field, Edit::RepeatField, Sharing::All).is_accepted();
        field.kind != Kind::Map || is_option() || is_entry_of_map() || self.is_collection(field)
    }
}

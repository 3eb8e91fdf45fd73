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
    ///
    /// | the field | another value in it is | its removal is | is unused |
    /// |--|--|--|--|
    /// | is undeclared | ignored | | yes |
    /// | is a text with `skip_serializing` | ignored | | yes |
    /// | is a `0` that `skip_serializing_if` leaves out | written | | no |
    /// | is a `[]` that `skip_serializing_if` leaves out | refused, because that value is a text | | no |
    /// | is a list with `skip_serializing` and `default` | refused | ignored | yes |
    /// | is an optional list that the type converts | refused | noticed | no |
    /// | is a required list | refused | refused | yes, unless the type converts it |
    pub(crate) fn is_unused_field(&self, field: &'v Item<'v>) -> bool {
        match self.effect(field, Edit::Junk, Sharing::All) {
            Effect::Ignored | Effect::Unknown => true,
            Effect::Changed | Effect::JunkWritten => self.is_unused_beside_omitted_default(field),
            Effect::Refused if field.is_blank() => false,
            Effect::Refused => match self.effect(field, Edit::RemoveField, Sharing::All) {
                // A type that converts a required field can read its own output, and a type that skips the field cannot.
                Effect::Refused => !self.reads_own_output(field),
                effect => effect.may_be_ignored(),
            },
        }
    }

    /// If the type leaves out a default at the place of `field`, a field with another value may be of another variant of an enum.
    fn is_unused_beside_omitted_default(&self, field: &'v Item<'v>) -> bool {
        self.effect(field, Edit::RemoveField, Sharing::All) == Effect::Ignored
            && self.is_among_first_values(field, field.hash)
            && self.effect(field, Edit::Junk, Sharing::Equal(field.hash)).may_be_ignored()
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

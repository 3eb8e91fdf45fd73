//! Questions about how the program's type reads a stored field or scalar.
//!
//! Each question makes an [`Edit`] to the stored item of a [`Part`], lets the type read and write the result, and looks
//! at the [`Effect`]. For a field, that item is its value.

use super::numbers::is_unreadable_number;
use super::{Edit, Effect, Entry, Item, Kind, Part, effect_of, is_collection};

/// Reports whether the type writes the same for another value in place of this one. It has then not really read the
/// value.
///
/// | stored | the type writes | for another value, it | is ignored |
/// |--|--|--|--|
/// | `"Paid"`, an undeclared variant of an enum with `#[serde(other)]` | `"Other"` | writes `"Other"` | yes |
/// | `7`, with `skip_deserializing` | `0` | writes `0` | yes |
/// | `"open"`, an alias | `"Open"` | writes `"Other"`, or fails | no |
/// | `"Ann"`, which it makes lowercase | `"ann"` | writes that value | no |
/// | `"10:00:00.000"`, a time | `"10:00:00"` | fails | no |
pub(crate) fn is_ignored(value: Part<'_>) -> bool {
    effect_of(value, Edit::OtherValue) == Effect::Ignored || is_unreadable_number(value)
}

/// Reports whether the type writes the same for `other` in place of this value, as it does for `"Paid"` in place of
/// `"Other"`.
pub(crate) fn is_read_like<'v>(value: Part<'v>, other: &Item<'v>) -> bool {
    effect_of(value, Edit::Replace(other.bytes)) == Effect::Ignored
}

/// Reports whether the type accepts an array in place of a scalar. A field with `skip_deserializing` does, and an enum
/// does not.
pub(crate) fn accepts_array(value: Part<'_>) -> bool {
    effect_of(value, Edit::Replace(value.stored.notation().empty_array())).is_accepted()
}

/// Reports whether a stored field, which the type does not write, has no effect on what the type writes.
///
/// | the field | with another value | without the field | is unused |
/// |--|--|--|--|
/// | is undeclared, or is a text with `skip_serializing` | `Ignored` | | yes |
/// | is a `2.5` that a lenient `Option<u32>` reads as `None` | `Changed` | | yes |
/// | is a `0` that `skip_serializing_if` leaves out | `Changed` | | no |
/// | is a `[]` that `skip_serializing_if` leaves out | `Refused` | | no |
/// | is a list with `skip_serializing` and `default` | `Refused` | `Ignored` | yes |
/// | is an optional list that `serde(from)` converts | `Refused` | `Changed` | no |
/// | is a required list with `skip_serializing` | `Refused` | `Refused` | yes |
/// | is a required list that `serde(from)` converts | `Refused` | `Refused` | no |
///
/// A list refuses the other value, because that value is a text.
pub(crate) fn is_unused_field(field: Part<'_>) -> bool {
    match effect_of(field, Edit::OtherValue) {
        Effect::Ignored => true,
        Effect::Changed => is_unreadable_number(field),
        Effect::Refused if field.stored.is_blank() => false,
        Effect::Refused => match effect_of(field, Edit::RemoveField) {
            Effect::Ignored => true,
            Effect::Changed => false,
            // The last two rows. With `skip_serializing`, the type's output lacks a required field, so the type cannot
            // read it.
            Effect::Refused => !field.prober.baseline_of(field.stored).is_output_readable(),
        },
    }
}

/// Reports whether the type writes the same without a stored field, as without a `[]` that `skip_serializing_if` leaves
/// out.
pub(crate) fn is_redundant(field: Part<'_>) -> bool {
    effect_of(field, Edit::RemoveField) == Effect::Ignored
}

/// Reports whether a struct declares a stored field, under this name or as an alias. It then refuses to read the field
/// twice.
pub(crate) fn is_declared(field: Part<'_>) -> bool {
    effect_of(field, Edit::RepeatField) == Effect::Refused
}

/// Reports whether the stored `map` accepts a `field` twice, but not all its fields. This is stricter than the opposite
/// of [`is_declared`]: a struct that is converted from a `Value` accepts both, and so may use any field.
pub(crate) fn is_undeclared_in_plain_struct<'v>(map: Part<'v>, field: Part<'v>) -> bool {
    !is_declared(field) && effect_of(map, Edit::RepeatChildren) == Effect::Refused
}

/// Reports whether the key of a stored field is an alias of the key of the `written` entry. The type then accepts
/// either of the two entries, but refuses both together as a duplicate.
pub(crate) fn is_alias<'v>(field: Part<'v>, written: Entry<'v>) -> bool {
    let accepts = |edit| effect_of(field, edit).is_accepted();
    !accepts(Edit::AddBesideField(written)) && accepts(Edit::ReplaceField(written))
}

/// Reports whether a program can remove a stored field. It cannot remove `home: Address`, and can remove
/// `work: Option<Address>` or an entry of a `HashMap`. A scalar or a collection that is left out when empty counts as
/// removed, because the program cannot empty it without discarding its content.
pub(crate) fn can_be_removed(field: Part<'_>) -> bool {
    let accepts = |edit| effect_of(field, edit).is_accepted();
    let is_written_as_map = field.reencoded.is_some_and(|it| it.kind == Kind::Map);
    // A struct refuses a repeated key, and a `HashMap` does not.
    let is_entry_of_map = || accepts(Edit::RepeatField);
    let is_option = || accepts(Edit::Replace(field.stored.notation().null()));
    !is_written_as_map || is_entry_of_map() || is_option() || is_collection(field)
}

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
//! Each such probe decodes the whole value. [`Sharing`] says which elements of a list get the same answer.

use super::{Edit, Effect, Item, Kind, Prober, Sharing};

impl<'v> Prober<'v> {
    /// Reports whether the type loses the `stored` item, because junk in its place makes no difference. `written` is what
    /// the type writes for the item, if that is known.
    pub(crate) fn is_lost(&self, stored: &'v Item<'v>, written: Option<&'v Item<'v>>) -> bool {
        let written = written.unwrap_or(stored);
        let is_name = is_name_or_empty(written);
        // One coarse probe settles most cases. An enum can have a time and a name in the same place, so these two do not share it.
        match self.effect(stored, Edit::Junk, Sharing::WrittenAsName(is_name)) {
            // A type that checks or keeps any text in this place loses no value there. But a name may be of another type.
            Effect::Refused | Effect::JunkWritten if !(is_name && self.is_among_first_values(stored, written.hash)) => {
                false
            }
            // One list can have both a lost `"Paid"` and a respelled `"open"`. So `"Other"` and `"Open"` each get an exact probe.
            _ if is_name => self.effect(stored, Edit::Junk, Sharing::WrittenAs(written.hash)).may_be_ignored(),
            // A list can have thousands of different times or numbers, which is too many for a probe each.
            shared_effect => shared_effect.may_be_ignored(),
        }
    }

    /// Reports whether the type writes `new` after reading `stored` in its place, as it writes `"Other"` for `"Paid"`. The
    /// replacement then has no effect on what it writes.
    pub(crate) fn reads_as(&self, stored: &'v Item<'v>, new: &'v Item<'v>) -> bool {
        // Two variants of an enum can have fields of the same name and of different types. So only the equal elements of one
        // array share the probe.
        let parent = self.root_of(new).ancestors_of(new).last().map(|(parent, ..)| parent);
        let owner = parent.filter(|parent| parent.kind == Kind::Array).unwrap_or(new);
        let sharing = Sharing::EqualWithin { address: owner.address(), hash: new.hash };
        self.effect(new, Edit::Replace(stored.bytes), sharing).may_be_ignored()
    }

    /// Reports whether the type accepts any text in place of an item. A field with `skip_deserializing` does, and an enum of
    /// numbers does not.
    pub(crate) fn accepts_text(&self, stored: &'v Item<'v>) -> bool {
        self.effect(stored, Edit::JunkText, Sharing::All).is_accepted()
    }
}

/// Reports whether an item looks like what a type writes for a value that it does not know: the name of a variant, or an
/// empty default such as `0`. A time, another number or a struct does not.
fn is_name_or_empty(item: &Item<'_>) -> bool {
    // `text` also returns the digits of a number.
    let has_digit = item.text().is_some_and(|text| text.contains(|letter: char| letter.is_ascii_digit()));
    item.is_blank() || !(has_digit || item.is_container())
}

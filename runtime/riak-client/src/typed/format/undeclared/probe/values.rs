//! Questions about a stored value that the program's type writes as another one: is it lost, or only spelled differently?
//!
//! To find out, the type reads the whole value with *junk* in place of the item: another number, or a random text. If the
//! type then writes the same as without the junk, which is called the *baseline*, it has not really read the item.

use super::{Item, JUNK, Prober, differences, has_junk};

impl<'v> Prober<'v> {
    /// Reports whether the type loses a stored item. `reencoded` is what the type writes for the item, if anything.
    ///
    /// | stored | reencoded | for junk, the type | answer |
    /// |--|--|--|--|
    /// | `"Paid"`, an undeclared variant | `"Other"` | writes `"Other"` | yes |
    /// | `7`, with `skip_deserializing` | `0` | writes `0` | yes |
    /// | `"open"`, an alias | `"Open"` | writes `"Other"`, or fails | no |
    /// | `"Ann"`, which it makes lowercase | `"ann"` | writes the junk | no |
    /// | `"10:00:00.000"`, a time | `"10:00:00"` | fails | no |
    ///
    /// If the type cannot be asked any more, the answer is yes, so that the item is protected.
    pub(crate) fn is_lost(&self, stored: &'v Item<'v>, reencoded: Option<&'v Item<'v>>) -> bool {
        let written = reencoded.unwrap_or(stored);
        if is_time_number_or_struct(written) { self.loses_values(stored) } else { self.loses_name(stored, written) }
    }

    /// A list can have thousands of different times, and each probe decodes the whole value. So all of them share one answer.
    fn loses_values(&self, stored: &'v Item<'v>) -> bool {
        self.ask(stored, "loses_values", || self.reads_like_junk(stored)).unwrap_or(true)
    }

    /// In one list, `"Paid"` can be lost while `"open"` is not. So each `name` that the type writes has its own answer.
    fn loses_name(&self, stored: &'v Item<'v>, name: &Item<'_>) -> bool {
        // If the type refuses junk, or writes it back as a `String` does, it loses no name. That saves a probe for each name.
        let replaces_junk = || self.output_with_junk(stored).is_some_and(|output| !has_junk(&output));
        self.ask(stored, "replaces_junk", replaces_junk).unwrap_or(true)
            && self.ask(stored, ("loses_name", name.hash), || self.reads_like_junk(stored)).unwrap_or(true)
    }

    fn reads_like_junk(&self, stored: &Item<'_>) -> bool {
        self.is_baseline(stored, self.output_with_junk(stored))
    }

    /// Reports whether the type writes `new` after reading `stored` in its place, as it writes `"Other"` for `"Paid"`.
    pub(crate) fn reads_as(&self, stored: &Item<'_>, new: &'v Item<'v>) -> bool {
        let probe = || self.is_baseline(new, self.output_with(new, stored.bytes));
        // Two variants of an enum can have fields of the same name and of different types, so no two items share this answer.
        self.ask(new, ("reads_as", stored.hash, new.address()), probe).unwrap_or(true)
    }

    /// Reports whether the type can read any text in place of a stored item. A field with `skip_deserializing` can, and an enum
    /// of numbers cannot.
    pub(crate) fn accepts_text(&self, stored: &'v Item<'v>) -> bool {
        let probe = || self.output_with(stored, &stored.notation().short_text(JUNK)).is_some();
        self.ask(stored, "accepts_text", probe).unwrap_or(false)
    }

    /// Reports whether the type encodes an item differently each time, as it does with a member that is encrypted with a nonce.
    /// `encoded` is one of these encodings.
    pub(crate) fn has_nonce(&self, encoded: &'v Item<'v>) -> bool {
        let differs_next_time = || {
            let whole = self.round_trip_of(encoded).output;
            let Some(next) = (self.recode)(whole.bytes) else { return false };
            let Some(next) = Item::parse(whole.notation(), &next) else { return false };
            differences(self, whole, &next).iter().any(|it| encoded.addresses().contains(&it.first.address()))
        };
        // A struct around such a member differs each time too, but its other members can be compared.
        let is_scalar_or_bytes = encoded.children().iter().all(Item::is_integer);
        is_scalar_or_bytes && self.ask(encoded, "has_nonce", differs_next_time).unwrap_or(false)
    }
}

/// Reports whether an item looks like a time, a number or a struct, rather than the name of a variant or an empty default.
fn is_time_number_or_struct(item: &Item<'_>) -> bool {
    let has_digit = item.text().is_some_and(|text| text.contains(|letter: char| letter.is_ascii_digit()));
    has_digit || (item.is_container() && !item.is_blank())
}

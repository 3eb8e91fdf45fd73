//! The questions that a write asks about a type, each with the modified value that answers it.
//!
//! `serde` does not tell which fields a type declares. So the type reads a modified copy of the value, and writes it again:
//!
//! | question | modification | the answer is yes if the type |
//! |--|--|--|
//! | is `[1]` a collection? | `[1,1]` | can read it |
//! | is `[1]` a set? | `[1,1]` | writes `[1]` |
//! | is `mail` an alias of `email`? | both fields | can read each alone, but not both |
//! | is `"zip":"1"` unused? | `"zip":"junk"` | writes the same as before |
//! | is `"Paid"` an unknown variant? | `"junk"` | writes the same as before |
//!
//! An *old* item is what the type writes for a stored item. A *blank* item is null, false, zero or empty.

use super::agreement::{Agreement, compare, differences};
use super::probe::{Prober, Question};
use super::{Blob, Entry, Item, Kind, tokens};
use crate::typed::format::{JUNK, has_junk};

impl<'v> Prober<'v> {
    /// Reports whether a container is a struct or a tuple, other than the outermost one.
    pub(super) fn is_nested_struct(&self, container: &'v Item<'v>) -> bool {
        container.address() != self.form_of(container).input.address() && !self.is_collection(container)
    }

    /// The probe of [`is_collection`](Self::is_collection), for a container that has children.
    pub(super) fn accepts_repeated_children(&self, container: &'v Item<'v>) -> bool {
        let children = container.children();
        let repeated = if container.kind == Kind::Map { children } else { &children[..1] };
        // A struct also accepts a repeated key that it ignores, but then writes as much without any key.
        self.read_with_children(container, children.iter().chain(repeated)).is_some()
            && self.read_with_children(container, []).is_some_and(|output| !self.has_same_size(container, &output))
    }

    /// Reports whether the type drops a repeated element of an old or new array.
    pub(super) fn is_set(&self, array: &'v Item<'v>) -> bool {
        let with_repetition = array.children().iter().chain(array.children().first());
        let probe = || self.read_with_children(array, with_repetition).is_some_and(|it| self.has_same_size(array, &it));
        !array.children().is_empty() && self.ask(Question::IsSet, array, probe)
    }

    /// Reports whether the type writes the elements of an old array in the order in which it reads them.
    pub(super) fn keeps_order(&self, array: &'v Item<'v>) -> bool {
        let mut swapped: Vec<_> = array.children().iter().collect();
        let Some(other) = swapped.iter().position(|it| it.unordered_hash != swapped[0].unordered_hash) else {
            // The elements look alike, so only a set could have reordered them.
            return swapped.len() < 2 || !self.is_set(array);
        };
        swapped.swap(0, other);
        let probe = || !self.is_read_as_before(array, self.read_with_children(array, swapped));
        self.ask(Question::KeepsOrder, array, probe)
    }

    /// Reports whether an entry of an old map is a struct that a program cannot remove. It could remove an `Option`, which
    /// can be null, and an entry of a real map, which can be repeated.
    pub(super) fn is_required_struct(&self, map: &'v Item<'v>, Entry { key, value }: Entry<'v>) -> bool {
        let probe = || {
            self.read_with(value, map.notation().null()).is_some()
                || self.read_with_children(map, map.children().iter().chain([key, value])).is_some()
        };
        value.kind == Kind::Map && !self.ask(Question::IsRemovable, value, probe) && self.is_nested_struct(value)
    }

    /// Reports whether the key of an entry of a stored map is an alias of the key of `old`.
    pub(super) fn is_alias(&self, map: &'v Item<'v>, entry: Entry<'v>, old: Entry<'v>) -> bool {
        self.ask(Question::IsAliasOf(old.key.hash), entry.value, || {
            self.read_with_children(map, map.children().iter().chain([old.key, old.value])).is_none()
                && self.read_with_children(map, without(map, entry).chain([old.key, old.value])).is_some()
        })
    }

    /// Reports whether an entry of a stored map has no effect on what the type writes.
    ///
    /// | the entry is | with junk as its value, the type | without it, the type | answer |
    /// |--|--|--|--|
    /// | undeclared | writes the same | | yes |
    /// | text that the type converts to another field | writes something else | | no |
    /// | a number with `skip_serializing` and `default` | fails | writes the same | yes |
    /// | a number that the type converts to another field | fails | writes something else | no |
    /// | the same, if the type requires it | fails | fails | no |
    /// | a required number with `skip_serializing` | fails | fails, also on its own output | yes |
    /// | a blank value that `skip_serializing_if` leaves out | fails | | no |
    pub(super) fn is_unused(&self, map: &'v Item<'v>, entry: Entry<'v>) -> bool {
        let is_blank = entry.value.is_blank();
        let probe = || match self.read_with_junk(entry.value) {
            Some(output) => self.is_read_as_before(map, Some(output)),
            // The type reads the entry. A blank one is taken for a default that `skip_serializing_if` leaves out.
            None if is_blank => false,
            None => match self.read_with_children(map, without(map, entry)) {
                // An entry with `skip_serializing` makes no difference.
                Some(output) => self.is_read_as_before(map, Some(output)),
                // The entry is required. If the type writes it under no other name, it cannot read its own output.
                None => (self.recode)(self.form_of(map).output.bytes).is_none(),
            },
        };
        self.ask(Question::IsUnused { kind: entry.value.kind, is_blank }, entry.value, probe)
    }

    /// Reports whether the type reads a stored item as it reads junk, as with `#[serde(other)]` or `skip_deserializing`.
    ///
    /// | stored | the type writes | for junk, it | answer |
    /// |--|--|--|--|
    /// | `"Paid"`, which it does not declare | `"Other"` | writes `"Other"` | yes |
    /// | `"open"`, an alias | `"Open"` | writes `"Other"`, or fails | no |
    /// | `"Ann"`, which it makes lowercase | `"ann"` | writes the junk | no |
    pub(super) fn is_unknown_variant(&self, stored: &'v Item<'v>, old: Option<&'v Item<'v>>) -> bool {
        let read_as = old.unwrap_or(stored);
        let is_read_as_junk = || self.is_read_as_before(stored, self.read_with_junk(stored));
        // A list can have any number of different times, numbers and containers, so these share one answer.
        let has_digits = read_as.text().is_some_and(|text| text.contains(|letter: char| letter.is_ascii_digit()));
        if has_digits || (read_as.is_container() && !read_as.is_blank()) {
            return self.ask(Question::ReadsValuesAsJunk, stored, is_read_as_junk);
        }
        // If the type refuses or keeps junk, no name at this place is an unknown variant, which saves a probe for each.
        self.ask(Question::ReplacesJunk, stored, || self.read_with_junk(stored).is_some_and(|it| !has_junk(&it)))
            && self.ask(Question::ReadsNameAsJunk(read_as.hash), stored, is_read_as_junk)
    }

    /// Reports whether the type writes a part differently each time, as a scalar or as an array of bytes.
    ///
    /// The type reads and writes the unmodified value a second time, and the two outputs are compared at `old`.
    pub(super) fn is_nonce(&self, stored: &'v Item<'v>, old: &'v Item<'v>) -> bool {
        let form = self.form_of(stored);
        let varies = || {
            let again = (self.recode)(form.input.bytes)?;
            let again = Item::parse(old.notation(), &again)?;
            Some(
                differences(self, form.output, &again).values().any(|it| old.addresses().contains(&it.known.address())),
            )
        };
        old.children().iter().all(Item::is_integer) && self.ask(Question::IsNonce, old, || varies() == Some(true))
    }

    /// Reports whether `output` is what the type writes for the unmodified value that contains `item`.
    fn is_read_as_before(&self, item: &Item<'_>, output: Option<Blob>) -> bool {
        output.is_some_and(|output| compare(self, self.form_of(item), &output) != Agreement::Different)
    }

    /// Reports whether `output` has as many items as the type writes for the unmodified value that contains `item`.
    fn has_same_size(&self, item: &Item<'_>, output: &[u8]) -> bool {
        let before = self.form_of(item).output;
        tokens(before.notation(), output).count() == before.tokens().count()
    }

    fn read_with_junk(&self, item: &Item<'_>) -> Option<Blob> {
        self.read_with(item, &item.other_value(JUNK))
    }

    fn read_with_children(&self, parent: &Item<'_>, children: impl IntoIterator<Item = &'v Item<'v>>) -> Option<Blob> {
        let children: Vec<_> = children.into_iter().map(|child| child.bytes).collect();
        self.read_with(parent, &parent.with_children(&children))
    }
}

/// Returns the keys and values of `map`, except for those of `entry`.
fn without<'v>(map: &'v Item<'v>, entry: Entry<'v>) -> impl Iterator<Item = &'v Item<'v>> {
    map.entries().filter(move |other| other.key.hash != entry.key.hash).flat_map(|other| [other.key, other.value])
}

//! Questions about how the program's type reads a field of an encoded struct. A field is identified by its `value`.
//!
//! Each question modifies the field, and lets the type read and write the whole value. What it writes is the *output*. The
//! *baseline* is the output without a modification. *Junk* is another number, or a random text.
//!
//! Answers are cached by `ask`, which returns `None` after too many questions. Each question then assumes the answer with which
//! the field is more likely to count as data that must not be lost.

use super::{Entry, Item, Kind, Prober, Step};

impl<'v> Prober<'v> {
    /// Reports whether a stored field, which the type does not write, has no effect on the output.
    ///
    /// | the field | with junk, the type | without the field, the type | answer |
    /// |--|--|--|--|
    /// | is undeclared | writes the baseline | | yes |
    /// | is a text that is converted to another field | writes something else | | no |
    /// | is empty or zero, and has `skip_serializing_if` | fails | | no |
    /// | has `skip_serializing` and `default` | fails | writes the baseline | yes |
    /// | is an optional number that is converted | fails | writes something else | no |
    /// | has `skip_serializing`, and is required | fails | fails, and cannot read the baseline either | yes |
    /// | is a required number that is converted | fails | fails, but can read the baseline | no |
    pub(crate) fn is_unused_field(&self, value: &'v Item<'v>) -> bool {
        let is_blank = value.is_blank();
        let probe = || match self.output_with_junk(value) {
            Some(output) => self.is_baseline(value, Some(output)),
            None if is_blank => false,
            None => self.has_skip_serializing(value),
        };
        self.ask(value, ("is_unused", value.kind, is_blank), probe).unwrap_or(true)
    }

    /// The last four rows of the table at [`is_unused_field`](Self::is_unused_field).
    fn has_skip_serializing(&self, value: &'v Item<'v>) -> bool {
        let (map, key) = self.map_and_key_of(value);
        match self.output_with_children(map, without(map, key)) {
            Some(output) => self.is_baseline(map, Some(output)),
            None => (self.recode)(self.round_trip_of(map).output.bytes).is_none(),
        }
    }

    /// Reports whether the key of a stored field is an alias of the key of `written`. The type then accepts either of the two
    /// entries, but refuses both together as a duplicate.
    pub(crate) fn is_alias(&self, value: &'v Item<'v>, written: Entry<'v>) -> bool {
        let probe = || {
            let ((map, key), entry) = (self.map_and_key_of(value), [written.key, written.value]);
            self.output_with_children(map, map.children().iter().chain(entry)).is_none()
                && self.output_with_children(map, without(map, key).chain(entry)).is_some()
        };
        self.ask(value, ("is_alias", written.key.hash), probe).unwrap_or(false)
    }

    /// Reports whether a field that the type has written is a struct that a program cannot remove.
    pub(crate) fn is_required_struct(&self, value: &'v Item<'v>) -> bool {
        let is_removable = || {
            let (map, key) = self.map_and_key_of(value);
            // A program can remove an `Option`, which shows by accepting null, and an entry of a `HashMap`, which shows by
            // accepting its key twice.
            self.output_with(value, map.notation().null()).is_some()
                || self.output_with_children(map, map.children().iter().chain([key, value])).is_some()
        };
        value.kind == Kind::Map
            && !self.ask(value, "is_removable", is_removable).unwrap_or(false)
            && self.is_nested_struct(value)
    }

    fn map_and_key_of(&self, value: &'v Item<'v>) -> (&'v Item<'v>, &'v Item<'v>) {
        match self.round_trip_of(value).input.ancestors_of(value).last() {
            Some((map, Step::Key(key), _)) => (map, key),
            _ => unreachable!("the item is the value of an entry"),
        }
    }
}

/// Returns the keys and values of `map` in turn, except for those of the entry with `key`.
fn without<'v>(map: &'v Item<'v>, key: &'v Item<'v>) -> impl Iterator<Item = &'v Item<'v>> {
    map.entries().filter(move |entry| entry.key.hash != key.hash).flat_map(|entry| [entry.key, entry.value])
}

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
    pub(crate) fn is_unused_field(&self, value: &'v Item<'v>) -> bool {
        let is_blank = value.is_blank();
        let probe = || match self.output_with_junk(value) {
            // The junk has no effect in an undeclared field. It has one in a text that the type converts to another field.
            Some(output) => self.is_baseline(value, Some(output)),
            // The type refuses the junk, so it declares the field. An empty one is only left out by `skip_serializing_if`.
            None if is_blank => false,
            // The field either has `skip_serializing`, or is a number that the type converts to another field.
            None => self.is_declared_but_dropped(value),
        };
        self.ask(value, ("is_unused", value.kind, is_blank), probe).unwrap_or(true)
    }

    /// Reports whether the content of a declared field is missing from the output, rather than converted to another field.
    fn is_declared_but_dropped(&self, value: &'v Item<'v>) -> bool {
        let (map, key) = self.map_and_key_of(value);
        match self.output_with_children(map, without(map, key)) {
            // The field is optional. If the type converted it, the output would change without it.
            Some(output) => self.is_baseline(map, Some(output)),
            // The field is required. A type that converts it can read its own output, and a type that drops it cannot.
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

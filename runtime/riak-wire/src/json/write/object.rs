//! Writes an ordinary message as a JSON object, with one member for each field.
//!
//! An encoder writes the declared fields of a message first, each with all its values together. The unknown fields
//! follow, as they were received. JSON omits them, except for the extensions among them:
//!
//! | in the bytes                               | in the object        |
//! |--------------------------------------------|----------------------|
//! | field 1, `order_id`: 7                     | `"orderId":"7"`      |
//! | field 2, `items`: "a", and field 2: "b"    | `"items":["a","b"]`  |
//! | field 50, which nothing declares           | nothing              |
//! | field 100, the extension `shop.gift`: true | `"[shop.gift]":true` |
//!
//! A *slot* is the index that identifies a field or extension within its message. The members of a oneof share a slot.

use serde::Serializer;
use serde::ser::SerializeMap;

use super::field::ZeroValue;
use super::{BinaryMessage, Origin, WriteContext};
use crate::table::{Count, Cursor, Field, SlotSet, canonical};

/// What to do with the field that a tag begins.
enum Action {
    /// Write the field, with all of its values.
    Write { slot: usize, field: &'static Field },
    /// Skip one value.
    Skip,
    /// The fields that the table declares end here. Look for extensions in the rest of the bytes.
    WriteExtensions,
}

impl BinaryMessage<'_> {
    /// Writes the object. `type_url` is given if the message is packed in an `Any`.
    #[inline(always)]
    pub(super) fn write_object<S: Serializer>(&self, type_url: Option<&str>, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        if let Some(type_url) = type_url {
            map.serialize_entry("@type", type_url)?;
        }
        let mut seen = SlotSet::default();
        self.write_fields(&mut seen, &mut map)?;
        if self.context.options.writes_all_fields {
            self.write_absent_fields(&seen, &mut map)?;
        }
        map.end()
    }

    /// Writes the fields that are in the bytes, and adds their slots to `seen`.
    ///
    /// The loop stops at malformed bytes instead of failing, because an encoder may write bytes that are not protobuf:
    /// some of Riak's messages have a raw body, and a program can add any bytes to the unknown fields.
    #[inline(always)]
    fn write_fields<M: SerializeMap>(&self, seen: &mut SlotSet, map: &mut M) -> Result<(), M::Error> {
        let (mut input, mut likely_slot) = (Cursor { rest: self.bytes }, 0);
        while !input.rest.is_empty() {
            let remaining_fields = input.rest;
            let Ok(tag) = input.tag() else { break };
            let (slot, field) = match self.table.guess_by_tag(tag, likely_slot) {
                // The common case, in which none of the exceptions in `action_for` and `write_name` applies.
                Some((slot, field)) if field.is_plain && !self.table.is_ambiguous && seen.insert(slot) => {
                    map.serialize_key(self.usual_name(field))?;
                    (slot, field)
                }
                _ => match self.action_for(tag, input, likely_slot, seen) {
                    Action::Write { slot, field } => {
                        seen.insert(slot);
                        self.write_name(slot, field, map)?;
                        (slot, field)
                    }
                    Action::Skip if input.with_copy(|input| input.value(tag)).is_ok() => continue,
                    Action::Skip => break,
                    Action::WriteExtensions => return self.write_extensions(remaining_fields, seen, map),
                },
            };
            likely_slot = slot + 1;
            self.write_member_value(field, &mut input, map)?;
        }
        Ok(())
    }

    /// Decides about the field with this `tag` and `value`. `likely_slot` only speeds up the search for the field.
    #[inline(never)]
    fn action_for(&self, tag: u32, value: Cursor<'_>, likely_slot: usize, seen: &SlotSet) -> Action {
        let WriteContext { ref registry, origin, .. } = *self.context;
        let found = registry.by_tag(self.table, tag, likely_slot);
        let is_declared = found.is_some_and(|(slot, _)| self.table.has_slot(slot));
        // An encoder copies extensions as they were received, so they have to be sorted and merged first. For
        // `Origin::Received`, that has been done already, and they are written like declared fields.
        if !is_declared && origin == Origin::Encoder && registry.extends(self.table) {
            return Action::WriteExtensions;
        }
        match found {
            None => Action::Skip,
            Some((_, field)) if self.is_omitted_secret(field) => Action::Skip,
            // A number that a closed enum does not declare is an unknown field.
            Some((_, field)) if !value.is_at_known_value(field) => Action::Skip,
            // All values of a field are written at its first tag, so a later occurrence is among the unknown fields. An
            // example is a map entry whose value a closed enum does not declare.
            Some((slot, _)) if seen.contains(slot) => Action::Skip,
            Some((slot, field)) => Action::Write { slot, field },
        }
    }

    #[inline(never)]
    fn write_name<M: SerializeMap>(&self, slot: usize, field: &Field, map: &mut M) -> Result<(), M::Error> {
        if !self.table.is_ambiguous && self.table.has_slot(slot) {
            return map.serialize_key(self.usual_name(field));
        }
        map.serialize_key(&*self.table.unique_json_name(slot, field, self.context.options.writes_schema_names))
    }

    /// Returns the name of a field that is no extension, and whose name no other field has.
    #[inline]
    fn usual_name(&self, field: &Field) -> &'static str {
        if self.context.options.writes_schema_names { field.name } else { field.json }
    }

    /// Sorts and merges the unknown fields in `rest`, and writes the extensions among them.
    #[cold]
    fn write_extensions<M: SerializeMap>(&self, rest: &[u8], seen: &mut SlotSet, map: &mut M) -> Result<(), M::Error> {
        let context = &WriteContext { origin: Origin::Received, ..*self.context };
        let bytes = &canonical(self.table, &context.registry, rest).map_err(|_| self.malformed_error())?;
        BinaryMessage { context, bytes, ..*self }.write_fields(seen, map)
    }

    /// Writes the fields that the bytes omit because they are zero or empty.
    #[cold]
    fn write_absent_fields<M: SerializeMap>(&self, seen: &SlotSet, map: &mut M) -> Result<(), M::Error> {
        for (slot, field) in self.table.fields.iter().enumerate() {
            // For a field with presence, absent is not the same as zero.
            let has_presence = matches!(field.count, Count::Single);
            if !seen.contains(slot) && !has_presence && !self.is_omitted_secret(field) {
                self.write_name(slot, field, map)?;
                map.serialize_value(&ZeroValue { message: self, field })?;
            }
        }
        Ok(())
    }

    #[inline]
    fn is_omitted_secret(&self, field: &Field) -> bool {
        field.secret && self.context.options.omits_secrets
    }
}

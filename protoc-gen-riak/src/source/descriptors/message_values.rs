//! Checks and encodes message values, such as `{ name: "x" }` as the value of an option.
//!
//! As in the text format, a group may be named like its message, and a value of `google.protobuf.Any` may be written as
//! a type name with the fields of that type.

use riak_codegen::suggest::nearest;

use super::Describer;
use super::options::Owner;
use super::wire::{Encoded, Record};
use crate::features::Features;
use crate::lookup::last_part;
use crate::source::ast::{Label, Value, ValueField, ValueKind};
use crate::source::types::{FieldInfo, SymbolKind, ValueType};

const ANY_TYPE_NAME: &str = "google.protobuf.Any";

/// The URL prefixes of types in a `google.protobuf.Any`. `protoc` accepts no other prefixes.
const ANY_URL_PREFIXES: [&str; 2] = ["type.googleapis.com", "type.googleprod.com"];

impl<'a> Describer<'a> {
    pub(super) fn message_value(
        &mut self,
        owner: Owner<'_>,
        field: &FieldInfo<'_>,
        id: usize,
        value: &Value,
    ) -> Option<Vec<Record>> {
        let ValueKind::Message(fields) = &value.kind else {
            let message =
                format!("`{}` is a message: write its fields in braces, or set one of them by `{0}.name`", field.name);
            self.error(value.span, message);
            return None;
        };
        if let [part] = fields.as_slice()
            && self.types.messages[id].full_name == ANY_TYPE_NAME
            && part.name.is_extension
            && let Some((prefix, name)) = part.name.text.split_once('/')
        {
            return self.any_value(owner, part, prefix, name);
        }
        let mut records = Vec::new();
        // The singular fields that have been set.
        let mut set_fields = Vec::new();
        let mut is_valid = true;
        for part in fields {
            match self.value_field(owner, id, part, &mut set_fields) {
                Some(encoded) => records.extend(encoded),
                None => is_valid = false,
            }
        }
        let message = &self.types.messages[id];
        let missing: Vec<String> = message
            .fields
            .iter()
            .filter(|field| field.is_required() && set_fields.iter().all(|set| set.number != field.number))
            .map(|field| format!("`{}`", field.name))
            .collect();
        if !missing.is_empty() {
            let message = format!("`{}` needs {} as well", message.full_name, missing.join(", "));
            self.error(value.span, message);
            is_valid = false;
        }
        is_valid.then_some(records)
    }

    fn value_field(
        &mut self,
        owner: Owner<'_>,
        id: usize,
        part: &ValueField,
        set_fields: &mut Vec<FieldInfo<'a>>,
    ) -> Option<Vec<Record>> {
        let field = if part.name.is_extension {
            if part.name.text.contains('/') {
                let message = format!(
                    "`{}` is the type of a value of `{ANY_TYPE_NAME}`, which has no other fields: `{}` cannot have it",
                    part.name.as_written(),
                    self.types.messages[id].full_name
                );
                self.error(part.name.span, message);
                return None;
            }
            self.extension_field(owner, id, &part.name)?
        } else {
            let types = self.types;
            let message = &types.messages[id];
            let Some(field) = message.field(&part.name.text).or_else(|| self.group_field(id, &part.name.text)) else {
                // A reserved name belongs to a removed field, whose value is ignored.
                if message.ast.reserved.names.iter().any(|name| name.text == part.name.text) {
                    return Some(Vec::new());
                }
                if self.types.may_be_unparsed(self.unit, &part.name.text) {
                    return None;
                }
                let names = message.fields.iter().map(|field| field.name);
                let text = match nearest(&part.name.text, names) {
                    Some(similar) => {
                        format!("`{}` has no field `{}`: did you mean `{similar}`?", message.full_name, part.name.text)
                    }
                    None => format!("`{}` has no field `{}`", message.full_name, part.name.text),
                };
                self.error(part.name.span, text);
                return None;
            };
            *field
        };
        let oneof = |field: &FieldInfo<'_>| field.ast.and_then(|field| field.oneof);
        let conflict = set_fields.iter().find(|previous| {
            previous.number == field.number || (oneof(previous).is_some() && oneof(previous) == oneof(&field))
        });
        if let Some(previous) = conflict {
            let message = if previous.number == field.number {
                format!("`{}` is not repeated: give it one value", field.name)
            } else {
                format!("`{}` and `{}` are in one oneof: set one of them", previous.name, field.name)
            };
            self.error(part.name.span, message);
            return None;
        }
        if field.label != Label::Repeated {
            set_fields.push(field);
        }
        self.check_support(owner, &field, &part.name);
        self.encode(owner, &field, &part.value, true)
    }

    /// Returns the group field whose message has this name.
    fn group_field(&self, id: usize, name: &str) -> Option<&'a FieldInfo<'a>> {
        self.types.messages[id].fields.iter().find(|field| match field.ty {
            // In editions, a `DELIMITED` field and its message may have different names. Only the field's name is valid
            // then.
            ValueType::Group(group) => {
                last_part(&self.types.messages[group].full_name) == name && field.name == name.to_ascii_lowercase()
            }
            _ => false,
        })
    }

    /// Encodes `[type.googleapis.com/name] { fields }`, a value of `google.protobuf.Any`.
    fn any_value(&mut self, owner: Owner<'_>, part: &ValueField, prefix: &str, name: &str) -> Option<Vec<Record>> {
        if !ANY_URL_PREFIXES.contains(&prefix) {
            let message = format!("write `{}/` before the name of the type, and not `{prefix}/`", ANY_URL_PREFIXES[0]);
            self.error(part.name.span, message);
            return None;
        }
        let Some(SymbolKind::Message(id)) = self.types.kind_of(name) else {
            if !self.types.may_be_unparsed(self.unit, name) {
                let message = format!("there is no message `{name}`: write its full name, with its package");
                self.error(part.name.span, message);
            }
            return None;
        };
        let field = FieldInfo::singular(&part.name.text, 2, ValueType::Message(id), Features::PROTO2);
        let value = self.message_value(owner, &field, id, &part.value)?;
        let url = Encoded::Bytes(part.name.text.clone().into_bytes());
        Some(vec![(1, url), (2, Encoded::Message(value))])
    }
}

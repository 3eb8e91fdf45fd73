//! Creates the descriptors of messages, and checks the messages.

use std::collections::{HashMap, HashSet};

use super::ranges::{NumberRange, Purpose};
use super::{Describer, MAX_FIELD_NUMBER, names, to_i32, visibility};
use crate::descriptor::descriptor_proto::{ExtensionRange, ReservedRange};
use crate::descriptor::{DescriptorProto, FieldDescriptorProto, OneofDescriptorProto};
use crate::path::step;
use crate::source::ast::{Field, FieldType, Message, Name, Syntax, is_true, json_name};
use crate::source::types::{MessageInfo, SymbolKind};

impl Describer<'_> {
    pub(super) fn message(&mut self, scope: &str, from: &Message) -> DescriptorProto {
        let mut to = DescriptorProto { name: Some(from.name.text.clone()), ..Default::default() };
        let types = self.types;
        let Some(SymbolKind::Message(id)) = types.declared_at(self.unit, from.name.span.start) else {
            return to;
        };
        let info = &types.messages[id];
        if from.is_map_entry {
            to.field = info.fields.iter().map(|field| self.plain_field(field)).collect();
            to.options.get_or_insert_default().map_entry = Some(true);
            return to;
        }
        self.check_message_options(from);
        self.check_numbers(from, info);
        if !is_true(&from.options, "deprecated_legacy_json_field_conflicts") {
            self.check_json_names(&from.fields, info.features.unique_json_names);
        }
        let full_name = &info.full_name;
        to.visibility = from.visibility.map(visibility);
        to.options = self.options(scope, &from.options);
        to.nested_type = from.messages.iter().map(|message| self.message(full_name, message)).collect();
        to.enum_type = from.enums.iter().map(|declared| self.enumeration(full_name, declared)).collect();
        to.extension = from.extensions.iter().map(|extension| self.extension(full_name, extension)).collect();
        to.field = from.fields.iter().zip(&info.fields).map(|(from, info)| self.field(full_name, from, info)).collect();
        copy_map_features(&mut to, &from.fields);
        self.oneofs(&mut to, from, full_name);
        let ranges =
            from.extension_ranges.iter().zip(info.extension_ranges()).map(|(from, (start, end))| ExtensionRange {
                start: Some(to_i32(start)),
                end: Some(to_i32(end.saturating_add(1))),
                options: self.options(full_name, &from.options),
                ..Default::default()
            });
        to.extension_range = ranges.collect();
        let ranges = from.reserved.ranges.iter().map(|from| ReservedRange {
            start: Some(to_i32(from.start.value)),
            end: Some(to_i32(from.last(MAX_FIELD_NUMBER).saturating_add(1))),
            ..Default::default()
        });
        to.reserved_range = ranges.collect();
        to.reserved_name = names(&from.reserved.names);
        to
    }

    /// Creates the descriptors of oneofs: first the declared oneofs, then the synthetic oneofs of proto3 `optional`
    /// fields.
    fn oneofs(&mut self, to: &mut DescriptorProto, from: &Message, full_name: &str) {
        let declared = from.oneofs.iter().map(|from| OneofDescriptorProto {
            name: Some(from.name.text.clone()),
            options: self.options(full_name, &from.options),
            ..Default::default()
        });
        to.oneof_decl = declared.collect();
        if !to.field.iter().any(FieldDescriptorProto::proto3_optional) {
            return;
        }
        let fields = to.field.iter().map(FieldDescriptorProto::name);
        let mut taken: HashSet<String> =
            fields.chain(to.oneof_decl.iter().map(OneofDescriptorProto::name)).map(str::to_owned).collect();
        for field in to.field.iter_mut().filter(|field| field.proto3_optional()) {
            let mut name = field.name().to_owned();
            if !name.starts_with('_') {
                name.insert(0, '_');
            }
            while !taken.insert(name.clone()) {
                name.insert(0, 'X');
            }
            field.oneof_index = Some(step(to.oneof_decl.len()));
            to.oneof_decl.push(OneofDescriptorProto { name: Some(name), ..Default::default() });
        }
    }

    /// Reports fields whose number or name is already in use.
    fn check_numbers(&mut self, message: &Message, info: &MessageInfo<'_>) {
        let highest = info.highest_extension();
        let extensions =
            message.extension_ranges.iter().map(|range| NumberRange::new(range, highest, Purpose::Extensions));
        let reserved =
            message.reserved.ranges.iter().map(|range| NumberRange::new(range, MAX_FIELD_NUMBER, Purpose::Reserved));
        let ranges = self.check_ranges(extensions.chain(reserved).collect(), 1, "fields");
        let mut seen: HashMap<i64, &Name> = HashMap::new();
        for field in &message.fields {
            let (name, number) = (&field.name, field.number.value);
            if !self.check_number(field) {
                continue;
            }
            if let Some(previous) = seen.get(&number) {
                let line = self.line(previous.span);
                let message = format!(
                    "`{}` has the number {number} of `{}` in line {line}: choose another",
                    name.text, previous.text
                );
                self.error(field.number.span, message);
            }
            seen.entry(number).or_insert(name);
        }
        let declared = message.fields.iter().map(|field| (&field.name, field.number));
        self.check_reserved(&ranges, &message.reserved.names, declared);
        if let Some(first) = message.extension_ranges.first()
            && self.syntax == Syntax::Proto3
        {
            self.error(first.span, "proto3 has no extension ranges: leave `extensions` out");
        }
    }

    /// Reports fields with the same JSON name. In proto2, this is an error only if both names differ from the default. As
    /// in `protoc`, the default JSON name of a field stays taken even if the field has a `json_name`.
    fn check_json_names(&mut self, fields: &[Field], is_strict: bool) {
        let mut defaults: HashMap<String, &Field> = HashMap::new();
        let mut names: HashMap<String, &Field> = HashMap::new();
        for field in fields {
            let name = &field.name.text;
            let default = json_name(name);
            let own = field.json_name.as_ref().map_or_else(|| default.clone(), |(own, _)| own.text.clone());
            // Two fields with the same protobuf name are reported as duplicate names.
            let is_conflict = |previous: &Field| {
                previous.name.text != *name
                    && (is_strict || (previous.has_custom_json_name() && field.has_custom_json_name()))
            };
            let by_default = defaults.get(&default).copied().filter(|_| is_strict);
            let conflict = match (by_default, names.get(&own).copied()) {
                (Some(previous), _) => Some((previous, &default, "underscores do not count in it: rename one")),
                (None, Some(previous)) => Some((previous, &own, "rename one, or choose another json_name")),
                (None, None) => None,
            };
            if let Some((previous, json, hint)) = conflict.filter(|(previous, ..)| is_conflict(previous)) {
                let line = self.line(previous.name.span);
                let message =
                    format!("`{name}` has the JSON name `{json}` of `{}` in line {line}: {hint}", previous.name.text);
                self.error(field.name.span, message);
            }
            defaults.entry(default).or_insert(field);
            names.entry(own).or_insert(field);
        }
    }
}

/// Copies the features of each map field to the key and the value of the map.
fn copy_map_features(message: &mut DescriptorProto, fields: &[Field]) {
    let maps = fields.iter().zip(&message.field).filter(|(from, _)| matches!(from.ty, FieldType::Map(..)));
    let entries = message.nested_type.iter_mut().filter(|nested| nested.options().map_entry());
    for ((_, map), entry) in maps.zip(entries) {
        if let Some(features) = &map.options().features {
            for part in &mut entry.field {
                part.options.get_or_insert_default().features = Some(features.clone());
            }
        }
    }
}

//! Creates the descriptors of fields and extensions, and checks their numbers, labels, types and options.

use super::{Describer, MAX_FIELD_NUMBER, default_text, to_i32};
use crate::builtin::is_options_message;
use crate::descriptor::FieldDescriptorProto;
use crate::descriptor::field_descriptor_proto::{Label as ProtoLabel, Type};
use crate::descriptor::known_options::is_riak_option;
use crate::path::step;
use crate::source::ast::{Field, FieldType, Label, Name, Syntax, is_true, json_name, scalar_name};
use crate::source::text::Span;
use crate::source::types::{ExtensionInfo, FieldInfo, SymbolKind, ValueType};

/// The field numbers that protobuf reserves for its implementation.
const RESERVED_NUMBERS: std::ops::RangeInclusive<i64> = 19_000..=19_999;

impl Describer<'_> {
    pub(super) fn field(&mut self, scope: &str, from: &Field, info: &FieldInfo<'_>) -> FieldDescriptorProto {
        self.check_field(from, info);
        let mut to = self.plain_field(info);
        if let Some((name, _)) = &from.json_name {
            to.json_name = Some(name.text.clone());
        }
        if let Some((value, _)) = &from.default {
            to.default_value = Some(default_text::default_text(info.ty, value));
        }
        to.oneof_index = from.oneof.map(step);
        if self.syntax == Syntax::Proto3 && matches!(from.label, Some((Label::Optional, _))) {
            to.proto3_optional = Some(true);
        }
        to.options = self.options(scope, &from.options);
        to
    }

    /// Creates a descriptor with the properties that all fields have, including the fields of map entries.
    pub(super) fn plain_field(&self, info: &FieldInfo<'_>) -> FieldDescriptorProto {
        let mut to = FieldDescriptorProto {
            name: Some(info.name.to_owned()),
            json_name: Some(json_name(info.name)),
            number: Some(to_i32(info.number)),
            ..Default::default()
        };
        to.label = Some(match info.label {
            Label::Optional => ProtoLabel::Optional,
            Label::Required => ProtoLabel::Required,
            Label::Repeated => ProtoLabel::Repeated,
        });
        let (ty, referenced_type) = match info.ty {
            ValueType::Scalar(scalar) => (scalar, None),
            ValueType::Group(id) if self.syntax.edition().is_none() => (Type::Group, Some(SymbolKind::Message(id))),
            ValueType::Message(id) | ValueType::Group(id) => (Type::Message, Some(SymbolKind::Message(id))),
            ValueType::Enum(id) => (Type::Enum, Some(SymbolKind::Enum(id))),
            // The unknown type has already been reported.
            ValueType::Unknown => (Type::Message, None),
        };
        to.r#type = Some(ty);
        to.type_name = referenced_type.map(|kind| format!(".{}", self.types.full_name(kind)));
        to
    }

    pub(super) fn extension(&mut self, scope: &str, from: &Field) -> FieldDescriptorProto {
        let types = self.types;
        let Some(SymbolKind::Extension(id)) = types.declared_at(self.unit, from.span.start) else {
            return FieldDescriptorProto::default();
        };
        let info = &types.extensions[id];
        let mut to = self.field(scope, from, &info.field);
        if info.field.is_required() && self.syntax != Syntax::Proto3 {
            let span = from.label.map_or(from.name.span, |(_, span)| span);
            self.error(span, format!("the extension `{}` cannot be required", from.name.text));
        }
        if RESERVED_NUMBERS.contains(&from.number.value) {
            self.check_number(from);
        }
        if let Some((_, span)) = from.json_name
            && from.has_custom_json_name()
        {
            self.error(span, "an extension has no json_name: leave it out");
        }
        if let (Some(extendee), Some(written)) = (info.extendee, &from.extendee) {
            let target = &types.messages[extendee];
            to.extendee = Some(format!(".{}", target.full_name));
            if self.syntax == Syntax::Proto3 && !is_options_message(&target.full_name) {
                let message = format!(
                    "proto3 extends only the options of `google/protobuf/descriptor.proto`: `{}` is no such message",
                    target.full_name
                );
                self.error(written.span, message);
            }
            self.check_message_set_extension(from, info.field.ty, target);
            self.check_extension_number(from, id, extendee);
        }
        to
    }

    /// Checks that an extension has a unique number, in a range that the extended message declares for extensions.
    fn check_extension_number(&mut self, field: &Field, id: usize, extendee: usize) {
        let target = &self.types.messages[extendee];
        let (name, number) = (&field.name.text, field.number.value);
        if target.extension_range(number).is_some() {
            let first = *self.extension_numbers.entry((extendee, number)).or_insert(id);
            let (first, second) = (&self.types.extensions[first], &self.types.extensions[id]);
            if first.full_name != second.full_name {
                self.report_duplicate_number(first, second);
            }
        } else if target.ast.extension_ranges.is_empty() {
            self.error(field.number.span, format!("`{}` declares no extension numbers", target.full_name));
        } else {
            let allowed = target.extension_ranges().map(|(start, end)| format!("{start} to {end}"));
            let message = format!(
                "the number {number} of `{name}` is not an extension number of `{}`, which declares {}",
                target.full_name,
                allowed.collect::<Vec<_>>().join(", ")
            );
            self.error(field.number.span, message);
        }
    }

    /// Reports an error at one of two extensions with the same number. Prefers the user's extension, because Riak's
    /// options must keep their numbers.
    fn report_duplicate_number(&mut self, first: &ExtensionInfo<'_>, second: &ExtensionInfo<'_>) {
        let number = first.field.number;
        // If one copy of `riak_options.proto` declares both, only the name tells which is Riak's.
        let may_be_renamed = first.unit != second.unit;
        let is_riaks = |extension: &ExtensionInfo<'_>| {
            self.types.is_in_options_file(extension)
                && is_riak_option(extension.field.name, to_i32(number).cast_unsigned(), may_be_renamed)
        };
        let (reported, other, advice) = match (is_riaks(first), is_riaks(second)) {
            (true, true) => (second, first, "use only one copy of riak_options.proto"),
            (false, true) => (first, second, "choose another"),
            (_, false) => (second, first, "choose another"),
        };
        let (name, other) = (reported.field.name, &other.full_name);
        let message = format!("the number {number} of `{name}` is already used by the extension `{other}`: {advice}");
        let offset = reported.field.ast.map_or(0, |field| field.number.span.start);
        self.errors.extend(self.types.graph.units[reported.unit].error(offset, message));
    }

    /// Checks the properties that both fields and extensions have.
    fn check_field(&mut self, field: &Field, info: &FieldInfo<'_>) {
        let name = &field.name.text;
        let type_span = field.ty.span().unwrap_or(field.name.span);
        let is_map = matches!(field.ty, FieldType::Map(..));
        let proto3 = self.syntax == Syntax::Proto3;
        let edition = self.syntax.edition().is_some();
        let label = match field.label {
            Some((_, span)) if is_map => {
                Some((span, format!("the map `{name}` cannot have a label: remove the word before `map`")))
            }
            Some((Label::Required, span)) if proto3 => {
                Some((span, format!("proto3 has no required fields: leave `required` out of `{name}`")))
            }
            Some((Label::Required, span)) if edition => Some((
                span,
                format!(
                    "editions have no label `required`: write `{name}` with [features.field_presence = LEGACY_REQUIRED]"
                ),
            )),
            Some((Label::Optional, span)) if edition => Some((
                span,
                format!("editions have no label `optional`: leave it out, `{name}` is optional without it"),
            )),
            None if self.syntax == Syntax::Proto2 && !is_map && field.oneof.is_none() => {
                let file = self.types.graph.units[self.unit].file();
                let proto3 = if file.is_some_and(|file| file.has_syntax_statement) {
                    ""
                } else {
                    "begin the file with `syntax = \"proto3\";`, or "
                };
                let labels = "write `optional`, `required` or `repeated` before its type";
                Some((type_span, format!("`{name}` has no label: {proto3}{labels}")))
            }
            _ => None,
        };
        if let Some((span, message)) = label {
            self.error(span, message);
        }
        if let FieldType::Group(group) = &field.ty
            && (proto3 || edition)
        {
            let kind = if proto3 { "proto3 has" } else { "editions have" };
            let message = format!("{kind} no groups: declare the message `{}` and a field of that type", group.text);
            self.error(group.span, message);
        }
        if let FieldType::Map(types, span) = &field.ty {
            self.check_map(field, &types.0, info.ty, *span);
        }
        if let ValueType::Enum(id) = info.ty
            && proto3
            && self.types.enums[id].closed
        {
            let message = format!(
                "the enum `{}` is closed, like all enums of proto2, and has no unknown values: a proto3 field cannot \
                 have it as its type",
                self.types.enums[id].full_name
            );
            self.error(type_span, message);
        }
        if is_true(&field.options, "packed") && !info.can_pack() {
            let message = format!("`{name}` cannot be packed: only repeated fields of numbers, bools and enums can");
            self.error(field.name.span, message);
        }
        if let Some((Name { text, .. }, span)) = &field.json_name
            && (text.contains('\0') || (text.starts_with('[') && text.ends_with(']')))
        {
            self.error(*span, "a json_name has no character 0, and no brackets, which are for extensions");
        }
        self.check_default(field, info);
        self.check_field_options(field, info.ty);
        if edition {
            self.check_features(field, info);
        }
    }

    fn check_map(&mut self, field: &Field, key: &FieldType, entry: ValueType, span: Span) {
        let name = &field.name.text;
        if field.oneof.is_some() {
            self.error(span, format!("the map `{name}` cannot be in a oneof: move it out"));
        }
        if field.extendee.is_some() {
            self.error(span, format!("the map `{name}` cannot be an extension"));
        }
        let invalid_key = match key {
            FieldType::Scalar(scalar @ (Type::Float | Type::Double | Type::Bytes)) => Some(scalar_name(*scalar)),
            FieldType::Scalar(_) => None,
            FieldType::Named(name) => Some(name.text.as_str()),
            FieldType::Group(_) | FieldType::Map(..) => Some("map"),
        };
        if let Some(invalid_key) = invalid_key {
            let message =
                format!("the keys of the map `{name}` cannot be `{invalid_key}`: keys are integers, bools or strings");
            self.error(span, message);
        }
        // If a map entry has no value, its value is the first value of the enum. The first value must be zero, because
        // other languages use zero as the default.
        if let ValueType::Message(entry) = entry
            && let Some(FieldInfo { ty: ValueType::Enum(id), .. }) = self.types.messages[entry].field("value")
            && self.types.enums[*id].ast.values.first().is_some_and(|first| first.number.value != 0)
        {
            let message = format!(
                "the enum `{}` has a first value other than 0, so the map `{name}` cannot have it as its value type: \
                 put a value 0 first, or wrap it in a message",
                self.types.enums[*id].full_name
            );
            self.error(span, message);
        }
    }

    /// Checks a field number, and returns whether it is valid.
    pub(super) fn check_number(&mut self, field: &Field) -> bool {
        let number = field.number.value;
        let name = &field.name.text;
        let message = if number < 1 {
            format!("`{name}` has the number {number}: numbers of fields start at 1")
        } else if number > MAX_FIELD_NUMBER {
            format!("`{name}` has a number that is too high: numbers of fields go up to {MAX_FIELD_NUMBER}")
        } else if RESERVED_NUMBERS.contains(&number) {
            format!(
                "`{name}` has the number {number}: protobuf reserves {} to {}",
                RESERVED_NUMBERS.start(),
                RESERVED_NUMBERS.end()
            )
        } else {
            return true;
        };
        self.error(field.number.span, message);
        false
    }
}

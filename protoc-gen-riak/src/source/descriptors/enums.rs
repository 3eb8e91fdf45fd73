//! Creates the descriptors of enums, and checks the enums.

use std::collections::HashMap;

use super::ranges::{NumberRange, Purpose};
use super::{Describer, names, to_i32, visibility};
use crate::descriptor::enum_descriptor_proto::EnumReservedRange;
use crate::descriptor::{EnumDescriptorProto, EnumValueDescriptorProto};
use crate::source::ast::{Enum, Syntax, built_in_option, is_true};
use crate::source::types::SymbolKind;

/// The highest number of a value.
const MAX_ENUM_NUMBER: i64 = i32::MAX as i64;

impl Describer<'_> {
    pub(super) fn enumeration(&mut self, scope: &str, from: &Enum) -> EnumDescriptorProto {
        self.check_values(from);
        let reserved =
            from.reserved.ranges.iter().map(|range| NumberRange::new(range, MAX_ENUM_NUMBER, Purpose::Reserved));
        let ranges = self.check_ranges(reserved.collect(), i64::from(i32::MIN), "enum values");
        self.check_reserved(&ranges, &from.reserved.names, from.values.iter().map(|value| (&value.name, value.number)));
        let mut to = EnumDescriptorProto {
            name: Some(from.name.text.clone()),
            visibility: from.visibility.map(visibility),
            options: self.options(scope, &from.options),
            ..Default::default()
        };
        let values = from.values.iter().map(|from| EnumValueDescriptorProto {
            name: Some(from.name.text.clone()),
            number: Some(to_i32(from.number.value)),
            options: self.options(scope, &from.options),
            ..Default::default()
        });
        to.value = values.collect();
        let ranges = from.reserved.ranges.iter().map(|from| EnumReservedRange {
            start: Some(to_i32(from.start.value)),
            end: Some(to_i32(from.last(MAX_ENUM_NUMBER))),
            ..Default::default()
        });
        to.reserved_range = ranges.collect();
        to.reserved_name = names(&from.reserved.names);
        to
    }

    fn check_values(&mut self, declared: &Enum) {
        let name = &declared.name;
        let Some(first) = declared.values.first() else {
            if declared.parsed_completely {
                let message = format!("the enum `{}` has no value: an enum needs at least one", name.text);
                self.error(name.span, message);
            }
            return;
        };
        let is_open = match self.types.declared_at(self.unit, name.span.start) {
            Some(SymbolKind::Enum(id)) => !self.types.enums[id].closed,
            _ => false,
        };
        if is_open && first.number.value != 0 && declared.parsed_completely {
            let kind = if self.syntax == Syntax::Proto3 { "a proto3" } else { "an open" };
            let message = format!(
                "the first value of {kind} enum must be 0, and `{}` is {}: put the default value first",
                first.name.text, first.number.value
            );
            self.error(first.number.span, message);
        }
        let alias = built_in_option(&declared.options, "allow_alias");
        let allows_alias = alias.is_some_and(|option| option.value.is_word("true"));
        let mut has_alias = false;
        let mut seen = HashMap::new();
        for value in &declared.values {
            let number = value.number.value;
            if i32::try_from(number).is_err() {
                self.error(value.number.span, format!("the value `{}` does not fit 32 bits", value.name.text));
            } else if let Some(previous) = seen.insert(number, &value.name.text) {
                has_alias = true;
                if !allows_alias {
                    let message = format!(
                        "`{}` has the number {number} of `{previous}`: choose another, or set \
                         `option allow_alias = true;` if both should mean the same",
                        value.name.text
                    );
                    self.error(value.number.span, message);
                }
            }
        }
        let allows_similar_names =
            self.syntax == Syntax::Proto2 && is_true(&declared.options, "deprecated_legacy_json_field_conflicts");
        if !allows_similar_names {
            self.check_distinct_names(declared);
        }
        if alias.is_some() && !has_alias && declared.parsed_completely {
            let message = format!("no two values of `{}` have the same number: leave `allow_alias` out", name.text);
            self.error(name.span, message);
        }
    }

    /// Reports values whose names differ only in case, underscores and the enum's name. Languages that convert the case
    /// of names, as Rust does, could not distinguish the values.
    fn check_distinct_names(&mut self, declared: &Enum) {
        let mut seen = HashMap::new();
        for value in &declared.values {
            let name = value.name.text.as_str();
            let (previous, number) =
                *seen.entry(normalized_name(&declared.name.text, name)).or_insert((name, value.number.value));
            if previous != name && number != value.number.value {
                let message = format!(
                    "`{name}` differs from `{previous}` only in case, underscores or the name of the enum: \
                     choose another, or give both one number"
                );
                self.error(value.name.span, message);
            }
        }
    }
}

/// Normalizes a value's name for comparison: removes the enum's name from the start, and converts the rest to camel
/// case.
fn normalized_name(declared: &str, value: &str) -> String {
    let prefix = declared.replace('_', "").to_ascii_lowercase();
    let mut prefix = prefix.chars().peekable();
    let mut rest = value;
    while let Some(expected) = prefix.peek() {
        let mut chars = rest.chars();
        match chars.next() {
            Some('_') => {}
            Some(char) if char.to_ascii_lowercase() == *expected => {
                prefix.next();
            }
            _ => break,
        }
        rest = chars.as_str();
    }
    let stripped = rest.trim_start_matches('_');
    let name = if prefix.peek().is_some() || stripped.is_empty() { value } else { stripped };
    let mut camel_case = String::new();
    let mut starts_word = true;
    for char in name.chars() {
        match char {
            '_' => starts_word = true,
            char if std::mem::take(&mut starts_word) => camel_case.push(char.to_ascii_uppercase()),
            char => camel_case.push(char.to_ascii_lowercase()),
        }
    }
    camel_case
}

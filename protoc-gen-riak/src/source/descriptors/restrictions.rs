//! Checks that built-in options are set only on elements to which they apply.
//!
//! The existence and the value of each option have already been checked.

use super::Describer;
use crate::descriptor::field_descriptor_proto::Type;
use crate::features::{FieldPresence, number};
use crate::source::ast::{Field, FieldType, Label, Message, OptionAssignment, Syntax, built_in_option, is_true};
use crate::source::feature_options::overridden;
use crate::source::types::{FieldInfo, MessageInfo, ValueType};

/// The 64-bit integer types, which JavaScript's numbers cannot represent.
const INTEGERS_OF_64_BITS: [Type; 5] = [Type::Int64, Type::Uint64, Type::Sint64, Type::Fixed64, Type::Sfixed64];

/// The value of `field_presence` that can be set for a field, but not for a whole file.
const LEGACY_REQUIRED: u64 = 3;

const MESSAGE_SET_OPTION: &str = "message_set_wire_format";

impl Describer<'_> {
    /// Checks the options of a field or an extension.
    pub(super) fn check_field_options(&mut self, field: &Field, ty: ValueType) {
        let name = &field.name.text;
        for option in ["lazy", "unverified_lazy"] {
            if is_true(&field.options, option) && !matches!(ty, ValueType::Message(_) | ValueType::Unknown) {
                let message = format!("`{name}` cannot be {option}: only fields with a message as their type can");
                self.error(field.name.span, message);
            }
        }
        let is_wide = match ty {
            ValueType::Scalar(scalar) => INTEGERS_OF_64_BITS.contains(&scalar),
            _ => ty == ValueType::Unknown,
        };
        if let Some(option) = built_in_option(&field.options, "jstype")
            && !is_wide
            && !option.value.is_word("JS_NORMAL")
        {
            let message = format!("`{name}` cannot have a jstype: only fields of 64-bit integers can");
            self.error(option.name_span(), message);
        }
    }

    /// Checks the values of the features that the options of an element override.
    pub(super) fn check_feature_values(&mut self, is_file: bool, options: &[OptionAssignment]) {
        let Some(option) = options.iter().find(|option| option.name[0].is_features()) else { return };
        for (feature, value) in overridden(options) {
            if value == 0 {
                self.error(option.name_span(), "a feature cannot be unknown: choose one of its other values");
            } else if is_file && (feature, value) == (number::FIELD_PRESENCE, LEGACY_REQUIRED) {
                self.error(option.name_span(), "a file cannot have this feature with this value");
            }
        }
    }

    /// Checks the features that a field of an edition overrides.
    pub(super) fn check_features(&mut self, field: &Field, info: &FieldInfo<'_>) {
        let name = &field.name.text;
        let is_message = matches!(info.ty, ValueType::Message(_) | ValueType::Group(_));
        let is_map = matches!(field.ty, FieldType::Map(..));
        let repeated = info.label == Label::Repeated;
        let is_text = |ty| matches!(ty, ValueType::Scalar(Type::String) | ValueType::Unknown);
        let holds_text = match info.ty {
            ValueType::Message(entry) if is_map => {
                self.types.messages[entry].fields.iter().any(|part| is_text(part.ty))
            }
            ty => is_text(ty),
        };
        for (feature, value) in overridden(&field.options) {
            let reason = match feature {
                number::FIELD_PRESENCE if repeated || field.oneof.is_some() => {
                    "is repeated or in a oneof, so it has no field_presence"
                }
                number::FIELD_PRESENCE if field.extendee.is_some() && value != LEGACY_REQUIRED => {
                    "is an extension, so it has no field_presence"
                }
                number::FIELD_PRESENCE if value == 2 && is_message => "is a message, whose presence is never implicit",
                number::REPEATED_FIELD_ENCODING if !repeated => "is not repeated, so it has no repeated_field_encoding",
                number::REPEATED_FIELD_ENCODING if value == 1 && !info.can_pack() => {
                    "cannot be packed: only repeated fields of numbers, bools and enums can"
                }
                number::UTF8_VALIDATION if !holds_text => "is not a string, so it has no utf8_validation",
                number::MESSAGE_ENCODING if (!is_message || is_map) && info.ty != ValueType::Unknown => {
                    "is not a message, so it has no message_encoding"
                }
                _ => continue,
            };
            self.error(field.name.span, format!("`{name}` {reason}"));
        }
        for (option, year, feature) in
            [("packed", 2023, "repeated_field_encoding"), ("ctype", 2024, "(pb.cpp).string_type")]
        {
            if let Some(set) = built_in_option(&field.options, option).filter(|_| self.syntax.year() >= year) {
                let message = format!("editions have no option `{option}`: give `{name}` the feature {feature}");
                self.error(set.name_span(), message);
            }
        }
        // The value of a map is a separate field, which inherits the features of the map field.
        let single = match info.ty {
            ValueType::Message(entry) if is_map => self.types.messages[entry].field("value").map(|value| value.ty),
            ty => (!repeated && field.oneof.is_none()).then_some(ty),
        };
        if info.features.presence == FieldPresence::Implicit
            && let Some(ValueType::Enum(id)) = single
            && self.types.enums[id].closed
        {
            let what = if is_map { "the type of its values, so their" } else { "its type, so its" };
            let message = format!("`{name}` has a closed enum as {what} presence cannot be implicit");
            self.error(field.name.span, message);
        }
    }

    /// Checks the options of a message.
    pub(super) fn check_message_options(&mut self, message: &Message) {
        let name = &message.name.text;
        if let Some(option) = built_in_option(&message.options, "map_entry") {
            let message = "map_entry is set by protobuf itself: declare a field `map<key, value>` instead";
            self.error(option.name_span(), message);
        }
        let message_set =
            built_in_option(&message.options, MESSAGE_SET_OPTION).filter(|option| option.value.is_word("true"));
        let Some(option) = message_set else { return };
        if self.syntax == Syntax::Proto3 {
            let message = format!("proto3 has no message sets: leave {MESSAGE_SET_OPTION} out of `{name}`");
            self.error(option.name_span(), message);
        } else if let Some(field) = message.fields.first() {
            let message = format!(
                "`{name}` is a message set, which has extensions and no fields: leave `{}` out",
                field.name.text
            );
            self.error(field.name.span, message);
        }
    }

    /// Checks that an extension of a message set is a singular message.
    pub(super) fn check_message_set_extension(&mut self, field: &Field, ty: ValueType, target: &MessageInfo<'_>) {
        let is_single = matches!(field.label, None | Some((Label::Optional, _)));
        if target.is_message_set() && !(is_single && matches!(ty, ValueType::Message(_) | ValueType::Unknown)) {
            let message = format!(
                "`{}` is a message set, whose extensions are optional messages: `{}` is none",
                target.full_name, field.name.text
            );
            self.error(field.name.span, message);
        }
    }
}

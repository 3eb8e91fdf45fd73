//! Resolves, checks and encodes options.

use std::collections::HashMap;

use riak_codegen::suggest::nearest;
use riak_wire::Decode;
use riak_wire::wire::raw::Raw;

use super::Describer;
use super::default_text::{expected_values, unknown_value};
use super::wire::{self, Encoded, Record};
use crate::descriptor::field_descriptor_proto::Type;
use crate::descriptor::known_options::is_riak_option_name;
use crate::encoding;
use crate::lookup::last_part;
use crate::source::ast::{Label, NamePart, OptionAssignment, Value, ValueKind, built_in_option, scalar_name};
use crate::source::types::{FieldInfo, Lookup, SymbolKind, ValueType};

/// The field for unresolved options in `FieldOptions` and similar messages.
const UNINTERPRETED_OPTION: &str = "uninterpreted_option";

/// The number of elements at the end of an unresolved option's path that identify the option.
const UNINTERPRETED_PATH_LEN: usize = 2;

/// The options messages, each with the name of its element in error messages, and the name of its element as an option
/// target.
const OPTION_OWNERS: [(&str, &str, &str); 9] = [
    ("FileOptions", "a file", "TARGET_TYPE_FILE"),
    ("MessageOptions", "a message", "TARGET_TYPE_MESSAGE"),
    ("ExtensionRangeOptions", "an extension range", "TARGET_TYPE_EXTENSION_RANGE"),
    ("FieldOptions", "a field", "TARGET_TYPE_FIELD"),
    ("OneofOptions", "a oneof", "TARGET_TYPE_ONEOF"),
    ("EnumOptions", "an enum", "TARGET_TYPE_ENUM"),
    ("EnumValueOptions", "an enum value", "TARGET_TYPE_ENUM_ENTRY"),
    ("ServiceOptions", "a service", "TARGET_TYPE_SERVICE"),
    ("MethodOptions", "a method", "TARGET_TYPE_METHOD"),
];

/// The element whose options are described.
#[derive(Clone, Copy)]
pub(super) struct Owner<'s> {
    /// The scope in which names are looked up.
    scope: &'s str,
    noun: &'static str,
    target: &'static str,
}

impl<'a> Describer<'a> {
    /// Returns the options of an element as a message. `scope` is the scope of the element.
    pub(super) fn options<M: for<'b> Decode<'b>>(
        &mut self,
        scope: &str,
        options: &[OptionAssignment],
    ) -> Option<Box<M>> {
        let first = options.first()?;
        let (_, noun, target) = OPTION_OWNERS.iter().find(|(options, ..)| *options == last_part(M::NAME))?;
        let owner = Owner { scope, noun, target };
        let Some(SymbolKind::Message(message)) = self.types.kind_of(M::NAME) else {
            // The user may have a `descriptor.proto` without this message.
            let message = "`google/protobuf/descriptor.proto` in the include directories declares \
                           no such options: remove that file";
            self.error(first.name_span(), message);
            return None;
        };
        if self.syntax.edition().is_some() {
            self.check_feature_values(last_part(M::NAME) == "FileOptions", options);
        }
        let mut all: Vec<Record> = Vec::new();
        // The paths of singular options that are set, including options with an invalid value.
        let mut set_paths: Vec<Vec<i32>> = Vec::new();
        let mut value_counts: HashMap<Vec<i32>, i32> = HashMap::new();
        for option in options {
            let Some(fields) = self.option_fields(owner, message, option) else { continue };
            let Some((last, outer)) = fields.split_last() else { continue };
            let mut path: Vec<i32> = fields.iter().map(|field| number(field).cast_signed()).collect();
            if last.label == Label::Repeated {
                let count = value_counts.entry(path.clone()).or_default();
                path.push(*count);
                *count += 1;
            } else if set_paths.contains(&path) || wire::is_set(&all, &path) {
                let message = format!("the option `{}` is already set", option.written_name());
                self.error(option.name_span(), message);
                continue;
            } else {
                set_paths.push(path.clone());
            }
            let Some(mut records) = self.encode(owner, last, &option.value, false) else { continue };
            for outer in outer.iter().rev() {
                let nested = match outer.ty {
                    ValueType::Group(_) => Encoded::Group(records),
                    _ => Encoded::Message(records),
                };
                records = vec![(number(outer), nested)];
            }
            wire::merge_records(&mut all, records, outer.len());
            // The location may be missing: if a block has no end, the parser drops the block's locations, but keeps its
            // content.
            if let Some(location) = self.locations.get_mut(option.location) {
                location.path.truncate(location.path.len().saturating_sub(UNINTERPRETED_PATH_LEN));
                location.path.extend(path);
            }
        }
        // The bytes were encoded for this message, so they can be parsed.
        encoding::parse(&wire::encode_message(all)).ok().map(Box::new)
    }

    /// Resolves the parts of an option's name to fields. The first part is a field of the message `id`.
    fn option_fields(&mut self, owner: Owner<'_>, id: usize, option: &OptionAssignment) -> Option<Vec<FieldInfo<'a>>> {
        let mut fields: Vec<FieldInfo<'a>> = Vec::new();
        for part in &option.name {
            let id = match fields.last().map(|outer| (outer.ty, outer)) {
                None if part.is_features() && self.syntax.edition().is_none() => {
                    self.error(part.span, "features are for editions: proto2 and proto3 have none");
                    return None;
                }
                None => id,
                Some((ValueType::Message(id) | ValueType::Group(id), outer)) if outer.label != Label::Repeated => id,
                Some((ValueType::Unknown, _)) => return None,
                Some((_, outer)) => {
                    let written = part.as_written();
                    let message = format!("`{}` is not a singular message, so `{written}` cannot be set", outer.name);
                    self.error(part.span, message);
                    return None;
                }
            };
            let field = if part.is_extension {
                self.extension_field(owner, id, part)?
            } else if fields.is_empty() {
                self.option_field(owner.scope, owner.noun, id, part)?
            } else {
                let parent = format!("`{}`", self.types.messages[id].full_name);
                self.option_field(owner.scope, &parent, id, part)?
            };
            self.check_support(owner, &field, part);
            fields.push(field);
        }
        Some(fields)
    }

    /// Resolves one part of an option's name to a field of a message.
    fn option_field(&mut self, scope: &str, parent: &str, id: usize, part: &NamePart) -> Option<FieldInfo<'a>> {
        let name = part.text.as_str();
        let types = self.types;
        let known = || types.messages[id].fields.iter().filter(|field| field.name != UNINTERPRETED_OPTION);
        if let Some(field) = known().find(|field| field.name == name) {
            return Some(*field);
        }
        if self.types.may_be_unparsed(self.unit, name) {
            return None;
        }
        let declared = || types.extensions.iter().find(|known| last_part(&known.full_name) == name);
        let hint = if let Some(similar) = nearest(name, known().map(|field| field.name)) {
            format!(": did you mean `{similar}`?")
        } else if let Some(declared) = declared() {
            let written = types.name_in_scope(self.unit, scope, &declared.full_name);
            format!(": write `({written})`, in parentheses, for one that a schema declares")
        } else {
            String::new()
        };
        let message = format!("there is no option `{name}` of {parent}{hint}");
        self.error(part.span, message);
        None
    }

    /// Reports an option that this element or this edition does not support. The field of a built-in or custom option
    /// declares the supported elements with `targets`, and the supported editions with `feature_support`.
    pub(super) fn check_support(&mut self, owner: Owner<'_>, field: &FieldInfo<'_>, part: &NamePart) {
        let options = field.ast.map_or(&[][..], |field| &field.options);
        let mut targets = options.iter().filter(|option| option.is_built_in("targets")).peekable();
        if targets.peek().is_some() && !targets.any(|option| option.value.is_word(owner.target)) {
            self.error(part.span, format!("{} cannot have the option `{}`", owner.noun, part.as_written()));
        }
        let Some(ValueKind::Message(support)) =
            built_in_option(options, "feature_support").map(|option| &option.value.kind)
        else {
            return;
        };
        let year = |name: &str| match &support.iter().find(|field| field.name.text == name)?.value.kind {
            ValueKind::Ident { text, .. } => text.strip_prefix("EDITION_")?.parse::<u32>().ok(),
            _ => None,
        };
        let own = self.syntax.year();
        if let Some(year) = year("edition_introduced").filter(|year| own < *year) {
            let message = format!("the option `{}` is for edition {year} and later ones", part.as_written());
            self.error(part.span, message);
        } else if let Some(year) = year("edition_removed").filter(|year| own >= *year) {
            let message = format!("there is no option `{}` since edition {year}: leave it out", part.as_written());
            self.error(part.span, message);
        }
    }

    /// Resolves a name in parentheses or brackets to an extension of a message, or to a field of that message.
    pub(super) fn extension_field(&mut self, owner: Owner<'_>, id: usize, part: &NamePart) -> Option<FieldInfo<'a>> {
        let types = self.types;
        let found = types.lookup_any(self.unit, owner.scope, &part.text);
        let target = &types.messages[id];
        match found {
            Lookup::Found(SymbolKind::Field(message)) if message == id => {
                return target.field(last_part(&part.text)).copied();
            }
            Lookup::Found(SymbolKind::Extension(extension)) => {
                let extension = &types.extensions[extension];
                let extendee = extension.extendee?;
                if extendee == id {
                    return Some(extension.field);
                }
                let message = format!(
                    "`{}` extends `{}`, so it cannot be used here, where `{}` is needed",
                    part.as_written(),
                    types.messages[extendee].full_name,
                    target.full_name
                );
                self.error(part.span, message);
            }
            Lookup::NotFound if !types.may_be_unparsed(self.unit, &part.text) => {
                let similar = types.suggestions.search(|| {
                    let known = types.extensions.iter().filter(|known| known.extendee == Some(id));
                    let mut known = known.map(|known| known.full_name.as_str());
                    let similar = nearest(last_part(&part.text), known.clone().map(last_part))?;
                    known.find(|full| last_part(full) == similar)
                });
                let message = match similar.map(|full| types.name_in_scope(self.unit, owner.scope, full)) {
                    _ if target.field(&part.text).is_some() => format!(
                        "there is no option `{}`: write `{}`, without parentheses, for the built-in option",
                        part.as_written(),
                        part.text
                    ),
                    Some(similar) if similar.strip_prefix('.') == Some(&part.text) => format!(
                        "`{}` is looked up in an inner `{}`, which has no such option: write `({similar})`",
                        part.as_written(),
                        part.text.split('.').next().unwrap_or_default()
                    ),
                    Some(similar) => {
                        format!("there is no option `{}`: did you mean `({similar})`?", part.as_written())
                    }
                    None if is_riak_option_name(part.text.trim_start_matches('.')) => {
                        format!("there is no option `{}`: import `riak_options.proto`", part.as_written())
                    }
                    None => format!(
                        "there is no option `{}`: declare it, or import the file that declares it",
                        part.as_written()
                    ),
                };
                self.error(part.span, message);
            }
            found => {
                let expected = "an extension";
                if let Some(reason) = self.types.lookup_error(self.unit, owner.scope, &part.text, found, expected) {
                    self.error(part.span, reason);
                }
            }
        }
        None
    }

    /// Encodes the value of a field. `in_message` means that the value is inside a message value, where lists and
    /// additional spellings are allowed.
    pub(super) fn encode(
        &mut self,
        owner: Owner<'_>,
        field: &FieldInfo<'_>,
        value: &Value,
        in_message: bool,
    ) -> Option<Vec<Record>> {
        if let ValueKind::List(items) = &value.kind {
            if field.label != Label::Repeated {
                let message = format!("`{}` is not repeated: give it one value", field.name);
                self.error(value.span, message);
                return None;
            }
            let mut records = Vec::new();
            let mut is_valid = true;
            for item in items {
                if matches!(item.kind, ValueKind::List(_)) {
                    self.error(item.span, "a list cannot contain a list");
                    is_valid = false;
                    continue;
                }
                match self.encode(owner, field, item, in_message) {
                    Some(encoded) => records.extend(encoded),
                    None => is_valid = false,
                }
            }
            return is_valid.then_some(records);
        }
        let in_field = |value| match value {
            Encoded::Number(number) if field.packed => Encoded::Packed(number),
            value => value,
        };
        let encoded = match field.ty {
            ValueType::Scalar(scalar) => in_field(self.scalar(field, scalar, value, in_message)?),
            ValueType::Enum(id) => in_field(self.enum_value(id, value, in_message)?),
            ValueType::Message(id) => Encoded::Message(self.message_value(owner, field, id, value)?),
            ValueType::Group(id) => Encoded::Group(self.message_value(owner, field, id, value)?),
            ValueType::Unknown => return None,
        };
        Some(vec![(number(field), encoded)])
    }

    fn scalar(&mut self, field: &FieldInfo<'_>, scalar: Type, value: &Value, in_message: bool) -> Option<Encoded> {
        let plain = if in_message { usual_spelling(scalar, value) } else { None };
        let value = plain.as_ref().unwrap_or(value);
        if let Some(expected) = expected_values(scalar, value) {
            let (name, ty) = (field.name, scalar_name(scalar));
            let message = format!("the value of `{name}` does not fit its type `{ty}`: write {expected}");
            self.error(value.span, message);
            return None;
        }
        Some(wire::encode_scalar(scalar, value))
    }

    fn enum_value(&mut self, id: usize, value: &Value, in_message: bool) -> Option<Encoded> {
        let declared = &self.types.enums[id];
        let number = match &value.kind {
            ValueKind::Ident { negative: false, text } => declared.number(text),
            ValueKind::Int { .. } if in_message => {
                let number = value.integer().and_then(|value| i32::try_from(value).ok()).map(i64::from);
                let is_known = |number| declared.ast.values.iter().any(|known| known.number.value == number);
                number.filter(|number| !declared.closed || is_known(*number))
            }
            _ => None,
        };
        if let Some(number) = number {
            return Some(Encoded::Number(Raw::Varint(number.cast_unsigned())));
        }
        let message = match &value.kind {
            ValueKind::Ident { text, .. } if self.types.may_be_unparsed(self.unit, text) => return None,
            ValueKind::Ident { text, .. } => unknown_value(declared, text, &self.types.suggestions),
            _ => format!("write the name of a value of the enum `{}`", declared.full_name),
        };
        self.error(value.span, message);
        None
    }
}

/// Returns the number of a field. A number that does not fit has already been reported.
pub(super) fn number(field: &FieldInfo<'_>) -> u32 {
    u32::try_from(field.number).unwrap_or_default()
}

/// Converts a value from a spelling that only message values allow to the usual spelling. Returns `None` if the value
/// has the usual spelling.
fn usual_spelling(scalar: Type, value: &Value) -> Option<Value> {
    let (negative, text) = match &value.kind {
        ValueKind::Ident { negative, text } => (*negative, text.as_str()),
        ValueKind::Int { negative: false, magnitude: 1 } => (false, "t"),
        ValueKind::Int { negative: false, magnitude: 0 } => (false, "f"),
        _ => return None,
    };
    let is = |word: &str| text.eq_ignore_ascii_case(word);
    let word = match scalar {
        Type::Bool if text == "t" || text == "True" => "true",
        Type::Bool if text == "f" || text == "False" => "false",
        Type::Float | Type::Double if is("nan") => "nan",
        Type::Float | Type::Double if is("inf") || is("infinity") => "inf",
        _ => return None,
    };
    Some(Value { kind: ValueKind::Ident { negative, text: word.to_owned() }, span: value.span })
}

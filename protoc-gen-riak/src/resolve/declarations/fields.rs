//! Resolves the fields of a message.
//!
//! Invariant: a resolved field has an existing type and a valid default. Any other field is reported and left out.

use std::collections::{BTreeSet, HashSet};

use protobuf::descriptor::field_descriptor_proto::{Label, Type as ProtoType};
use protobuf::descriptor::{EnumValueDescriptorProto, FieldDescriptorProto};
use riak_codegen::ident::{Scope, snake_case, upper_camel_case};
use riak_codegen::model::{BytesType, Field, Literal, Message, MessageId, Oneof, Presence, Type};
use riak_codegen::suggest::did_you_mean;

use super::default_value;
use super::messages::UNKNOWN_FIELDS;
use super::names::Names;
use super::{Decls, MessageDecl, TypeDecl};
use crate::features::{Features, FieldPresence};
use crate::lookup::{join, without_dot};
use crate::new_fields;
use crate::path::{child, field, message, step};
use crate::resolve::options::{self, Options, annotations, wire};
use crate::resolve::report::Report;

/// Resolves the fields of messages.
pub(crate) struct FieldResolver<'r> {
    pub(crate) decls: &'r Decls<'r>,
    pub(crate) names: &'r Names,
    pub(crate) options: &'r Options,
    /// The full names of the `string` fields that are stored as bytes, because a `bytes` rule names the field itself.
    pub(crate) text_in_bytes: BTreeSet<String>,
    /// The full names of the fields with `debug_redact`.
    pub(crate) redacted: BTreeSet<String>,
    /// The indexes of the `bytes` rules that apply to at least one field.
    pub(crate) used_bytes_rules: HashSet<usize>,
}

impl<'r> FieldResolver<'r> {
    pub(crate) fn new(decls: &'r Decls<'r>, names: &'r Names, options: &'r Options) -> Self {
        let (text_in_bytes, redacted, used_bytes_rules) = (BTreeSet::new(), BTreeSet::new(), HashSet::new());
        Self { decls, names, options, text_in_bytes, redacted, used_bytes_rules }
    }

    /// Resolves the fields and oneofs of a message.
    pub(crate) fn resolve(&mut self, id: MessageId, report: &mut Report) -> (Vec<Field>, Vec<Oneof>) {
        let decls = self.decls;
        let decl = &decls.messages[id.0];
        let mut oneofs = Oneofs::new(decl, decls, self.names, id);
        let (field_names, oneof_names) = member_names(decl, &oneofs);
        let mut fields = Vec::new();
        for (index, proto) in decl.proto.field.iter().enumerate() {
            let path = child(&decl.path, &[message::FIELD, step(index)]);
            let field = self.field(decl, proto, &path, &oneofs, report);
            let Some(mut field) = field else { continue };
            field.rust_name.clone_from(&field_names[index]);
            if let Presence::Oneof(oneof) = field.presence {
                oneofs.declared[oneof].variants.push((fields.len(), String::new()));
            }
            fields.push(field);
        }
        for (oneof, rust_name) in oneofs.declared.iter_mut().zip(oneof_names) {
            oneof.rust_name = rust_name;
            let members: Vec<&str> = oneof.variants.iter().map(|(field, _)| fields[*field].name.as_str()).collect();
            let variants = Scope::new().take_all(&members, upper_camel_case);
            for ((_, variant), name) in oneof.variants.iter_mut().zip(variants) {
                *variant = name;
            }
        }
        (fields, oneofs.declared)
    }

    /// Resolves a field or an extension. An extension inherits the features of the message or file that declares it.
    pub(crate) fn field(
        &mut self,
        decl: &MessageDecl<'_>,
        proto: &FieldDescriptorProto,
        path: &[i32],
        oneofs: &Oneofs,
        report: &mut Report,
    ) -> Option<Field> {
        let locations = &self.decls.files[decl.file.0].locations;
        let location = locations.name_location(path);
        let full_name = join(&decl.full_name, proto.name());
        let features = field_features(decl, proto);
        let Some(mut ty) = self.value_type(proto, features) else {
            let message = format!("the type \"{}\" of {full_name} is not known", proto.type_name());
            report.error(&location, message);
            return None;
        };
        let presence = match self.decls.symbol(proto.type_name()) {
            Some(TypeDecl::MapEntry(entry)) => {
                let [key, value] = entry.field.as_slice() else {
                    report.error(&location, format!("{full_name} is a map without key and value"));
                    return None;
                };
                // Values in a map entry never have the `DELIMITED` encoding.
                let features = Features { delimited: false, ..features };
                let mut part_type = |part: &FieldDescriptorProto| {
                    let error = match (self.value_type(part, features), self.decls.symbol(part.type_name())) {
                        (_, Some(TypeDecl::MapEntry(_))) => format!("{full_name} is a map whose key or value is a map"),
                        (None, _) => format!("the type \"{}\" of {full_name} is not known", part.type_name()),
                        (Some(ty), _) => return Some(ty),
                    };
                    report.error(&location, error);
                    None
                };
                let key = part_type(key)?;
                ty = part_type(value)?;
                Presence::Map { key }
            }
            _ => presence(proto, features, ty, oneofs),
        };
        let declared_type = ty;
        if ty == Type::String && self.has_own_bytes_rule(&full_name) {
            ty = Type::Bytes;
            self.text_in_bytes.insert(full_name.clone());
        }
        let Ok(number) = u32::try_from(proto.number()) else {
            report.error(&location, format!("the number of {full_name} is negative"));
            return None;
        };
        let field_options = proto.options.special_fields.unknown_fields();
        if wire::integer(field_options, new_fields::FIELD_DEBUG_REDACT) == Some(1) {
            self.redacted.insert(full_name.clone());
        }
        let kind = annotations::read_kind(field_options);
        let kind = kind.unwrap_or_else(|unknown| {
            let option = [field::OPTIONS, step(annotations::number::KIND)];
            let location = locations.find(&child(path, &option));
            report.error(&location, format!("the kind of {full_name}: {unknown}"));
            None
        });
        let mut field = Field {
            name: proto.name().to_owned(),
            rust_name: String::new(),
            number,
            ty,
            presence,
            default: None,
            kind: kind.unwrap_or_default(),
            boxed: false,
            bytes: self.bytes_type(ty, &full_name),
            with: None,
            docs: locations.docs(path),
            deprecated: proto.options.deprecated(),
        };
        if proto.has_default_value() {
            match self.default(proto.default_value(), declared_type) {
                Ok(Literal::Text(text)) if ty == Type::Bytes => field.default = Some(Literal::Bytes(text.into_bytes())),
                Ok(literal) => field.default = Some(literal),
                Err(error) => {
                    let location = locations.find(&child(path, &[field::DEFAULT]));
                    report.error(&location, format!("the default of {full_name}: {error}"));
                }
            }
        }
        Some(field)
    }

    /// Returns the type of one value. For a map, this is a placeholder. The caller reads the types of key and value
    /// from the map entry.
    fn value_type(&self, proto: &FieldDescriptorProto, features: Features) -> Option<Type> {
        Some(match proto.type_() {
            ProtoType::TYPE_INT32 => Type::Int32,
            ProtoType::TYPE_INT64 => Type::Int64,
            ProtoType::TYPE_UINT32 => Type::Uint32,
            ProtoType::TYPE_UINT64 => Type::Uint64,
            ProtoType::TYPE_SINT32 => Type::Sint32,
            ProtoType::TYPE_SINT64 => Type::Sint64,
            ProtoType::TYPE_FIXED32 => Type::Fixed32,
            ProtoType::TYPE_FIXED64 => Type::Fixed64,
            ProtoType::TYPE_SFIXED32 => Type::Sfixed32,
            ProtoType::TYPE_SFIXED64 => Type::Sfixed64,
            ProtoType::TYPE_FLOAT => Type::Float,
            ProtoType::TYPE_DOUBLE => Type::Double,
            ProtoType::TYPE_BOOL => Type::Bool,
            ProtoType::TYPE_STRING => Type::String,
            ProtoType::TYPE_BYTES => Type::Bytes,
            ProtoType::TYPE_ENUM | ProtoType::TYPE_MESSAGE | ProtoType::TYPE_GROUP => {
                match self.decls.symbol(proto.type_name())? {
                    TypeDecl::Enum(id) => Type::Enum(id),
                    TypeDecl::MapEntry(_) => Type::Bool,
                    TypeDecl::Message(id) => {
                        let group = proto.type_() == ProtoType::TYPE_GROUP || features.delimited;
                        if group { Type::Group(id) } else { Type::Message(id) }
                    }
                }
            }
        })
    }

    /// Reports whether a `bytes` rule names this field, and not only a message or package that contains the field.
    pub(super) fn has_own_bytes_rule(&self, full_name: &str) -> bool {
        self.options.bytes.iter().any(|(path, _)| without_dot(path) == full_name)
    }

    fn bytes_type(&mut self, ty: Type, full_name: &str) -> BytesType {
        if ty != Type::Bytes {
            return BytesType::default();
        }
        let Some((rule, &bytes)) = options::best_match(&self.options.bytes, full_name) else {
            return BytesType::default();
        };
        self.used_bytes_rules.insert(rule);
        bytes
    }

    fn default(&self, text: &str, ty: Type) -> Result<Literal, String> {
        let values: Vec<&str> = match ty {
            Type::Enum(id) => {
                let values = &self.decls.enums[id.0].proto.value;
                values.iter().map(EnumValueDescriptorProto::name).collect()
            }
            _ => Vec::new(),
        };
        default_value::parse(text, ty, &values)
    }
}

/// Finds the message field that an option names.
///
/// # Errors
///
/// Returns an error if the message has no such field.
pub(crate) fn field_named(message: &Message, name: &str) -> Result<usize, String> {
    let index = message.fields.iter().position(|field| field.name == name);
    index.ok_or_else(|| {
        let known_names = message.fields.iter().map(|field| field.name.as_str());
        format!("{} has no field \"{name}\"{}", message.full_name, did_you_mean(name, known_names))
    })
}

/// Returns the features of a field, which override the features of its oneof or message.
fn field_features(decl: &MessageDecl<'_>, proto: &FieldDescriptorProto) -> Features {
    let oneof = proto.oneof_index.and_then(|index| decl.proto.oneof_decl.get(usize::try_from(index).ok()?));
    let inherited = oneof.map_or(decl.features, |oneof| {
        let options = oneof.options.special_fields.unknown_fields();
        decl.features.overridden_in(options, new_fields::ONEOF_FEATURES)
    });
    let options = proto.options.special_fields.unknown_fields();
    inherited.overridden_in(options, new_fields::FIELD_FEATURES)
}

fn presence(proto: &FieldDescriptorProto, features: Features, ty: Type, oneofs: &Oneofs) -> Presence {
    let is_message = matches!(ty, Type::Message(_) | Type::Group(_));
    if proto.label() == Label::LABEL_REPEATED {
        let packable = !is_message && !matches!(ty, Type::String | Type::Bytes);
        let packed = proto.options.packed.unwrap_or(features.packed);
        return Presence::Repeated { packed: packable && packed };
    }
    if let Some(oneof) = oneofs.index_of(proto) {
        return Presence::Oneof(oneof);
    }
    if proto.label() == Label::LABEL_REQUIRED || features.presence == FieldPresence::LegacyRequired {
        Presence::Required
    } else if proto.proto3_optional() || is_message || features.presence == FieldPresence::Explicit {
        Presence::Explicit
    } else {
        Presence::Implicit
    }
}

/// The oneofs of a message, without the synthetic oneofs of proto3 `optional` fields.
#[derive(Default)]
pub(crate) struct Oneofs {
    declared: Vec<Oneof>,
    /// For each oneof of the descriptor, the index in `declared`. `None` for a synthetic oneof.
    index: Vec<Option<usize>>,
}

impl Oneofs {
    fn new(decl: &MessageDecl<'_>, decls: &Decls<'_>, names: &Names, id: MessageId) -> Self {
        let locations = &decls.files[decl.file.0].locations;
        let mut declared = Vec::new();
        let mut index = Vec::new();
        for (number, proto) in decl.proto.oneof_decl.iter().enumerate() {
            let is_member = |field: &&FieldDescriptorProto| field.oneof_index == Some(step(number));
            let mut members = decl.proto.field.iter().filter(is_member);
            if members.all(FieldDescriptorProto::proto3_optional) {
                index.push(None);
                continue;
            }
            index.push(Some(declared.len()));
            let (enum_name, enum_ref_name) = names.message(id).oneofs[number].clone();
            declared.push(Oneof {
                name: proto.name().to_owned(),
                rust_name: String::new(),
                enum_name,
                enum_ref_name,
                variants: Vec::new(),
                docs: locations.docs(&child(&decl.path, &[message::ONEOF, step(number)])),
            });
        }
        Self { declared, index }
    }

    fn index_of(&self, field: &FieldDescriptorProto) -> Option<usize> {
        let index = usize::try_from(field.oneof_index?).ok()?;
        *self.index.get(index)?
    }
}

/// Chooses the names of a struct's members. Returns the names of the fields, and the names of the oneofs. Fields of a
/// oneof are not members, but need names for the items that are derived from them.
fn member_names(decl: &MessageDecl<'_>, oneofs: &Oneofs) -> (Vec<String>, Vec<String>) {
    let mut scope = Scope::with_taken([UNKNOWN_FIELDS]);
    let fields = &decl.proto.field;
    let (members, in_oneofs): (Vec<usize>, Vec<usize>) =
        (0..fields.len()).partition(|&index| oneofs.index_of(&fields[index]).is_none());
    let declared = members.iter().map(|&index| fields[index].name());
    let declared: Vec<&str> = declared.chain(oneofs.declared.iter().map(|oneof| oneof.name.as_str())).collect();
    let mut taken = scope.take_all(&declared, snake_case);
    let oneof_names = taken.split_off(members.len());
    let declared: Vec<&str> = in_oneofs.iter().map(|&index| fields[index].name()).collect();
    taken.extend(scope.take_all(&declared, snake_case));
    let mut field_names = vec![String::new(); fields.len()];
    for (index, name) in members.into_iter().chain(in_oneofs).zip(taken) {
        field_names[index] = name;
    }
    (field_names, oneof_names)
}

//! Finds the type and the presence of a field.
//!
//! The *type* is that of one value. The *presence* says how many values the field holds, and when it is written:
//!
//! | declaration in proto3     | type     | presence                    |
//! |---------------------------|----------|-----------------------------|
//! | `int32 a = 1;`            | `Int32`  | `Implicit`                  |
//! | `optional int32 a = 1;`   | `Int32`  | `Explicit`                  |
//! | `repeated int32 a = 1;`   | `Int32`  | `Repeated { packed: true }` |
//! | `map<bool, bytes> a = 1;` | `Bytes`  | `Map { key: Bool }`         |
//!
//! In a descriptor, a map is a repeated field whose type is an *entry*: a message with the key and the value.

use riak_codegen::model::{Presence, Type};

use super::fields::FieldDecl;
use super::{Decls, TypeDecl};
use crate::descriptor::FieldDescriptorProto;
use crate::descriptor::field_descriptor_proto::{Label, Type as ProtoType};
use crate::features::FieldPresence;

/// Returns the type and the presence of a field, or the text of an error. `oneof` is the index of the field's oneof.
pub(super) fn of(decls: &Decls<'_>, field: &FieldDecl<'_>, oneof: Option<usize>) -> Result<(Type, Presence), String> {
    if let Some(TypeDecl::MapEntry(entry)) = decls.symbol(field.proto.type_name()) {
        let [key, value] = entry.field.as_slice() else {
            return Err(format!("{} is a map without key and value", field.full_name));
        };
        let key = declared_type(decls, key, &field.full_name)?;
        return Ok((declared_type(decls, value, &field.full_name)?, Presence::Map { key }));
    }
    let ty = match declared_type(decls, field.proto, &field.full_name)? {
        // In editions, the feature `DELIMITED` encodes a message as a group. It never applies to the values of a map.
        Type::Message(id) if field.features.delimited => Type::Group(id),
        ty => ty,
    };
    Ok((ty, presence(field, ty, oneof)))
}

/// Returns the type of a field that is not a map, or of the key or the value of a map. `full_name` is for errors.
fn declared_type(decls: &Decls<'_>, proto: &FieldDescriptorProto, full_name: &str) -> Result<Type, String> {
    // A descriptor may leave out the type of a field that has the name of a message or an enum.
    Ok(match proto.r#type.unwrap_or(ProtoType::Message) {
        ProtoType::Int32 => Type::Int32,
        ProtoType::Int64 => Type::Int64,
        ProtoType::Uint32 => Type::Uint32,
        ProtoType::Uint64 => Type::Uint64,
        ProtoType::Sint32 => Type::Sint32,
        ProtoType::Sint64 => Type::Sint64,
        ProtoType::Fixed32 => Type::Fixed32,
        ProtoType::Fixed64 => Type::Fixed64,
        ProtoType::Sfixed32 => Type::Sfixed32,
        ProtoType::Sfixed64 => Type::Sfixed64,
        ProtoType::Float => Type::Float,
        ProtoType::Double => Type::Double,
        ProtoType::Bool => Type::Bool,
        ProtoType::String => Type::String,
        ProtoType::Bytes => Type::Bytes,
        ProtoType::Enum | ProtoType::Message | ProtoType::Group => match decls.symbol(proto.type_name()) {
            Some(TypeDecl::Enum(id)) => Type::Enum(id),
            Some(TypeDecl::Message(id)) if proto.r#type() == ProtoType::Group => Type::Group(id),
            Some(TypeDecl::Message(id)) => Type::Message(id),
            Some(TypeDecl::MapEntry(_)) => return Err(format!("{full_name} is a map whose key or value is a map")),
            None => return Err(format!("the type \"{}\" of {full_name} is not known", proto.type_name())),
        },
    })
}

/// Returns the presence of a field that is not a map.
fn presence(field: &FieldDecl<'_>, ty: Type, oneof: Option<usize>) -> Presence {
    let FieldDecl { proto, features, .. } = field;
    let is_message = matches!(ty, Type::Message(_) | Type::Group(_));
    if proto.label() == Label::Repeated {
        let packable = !is_message && !matches!(ty, Type::String | Type::Bytes);
        let packed = proto.options().packed.unwrap_or(features.packed);
        return Presence::Repeated { packed: packable && packed };
    }
    if let Some(oneof) = oneof {
        return Presence::Oneof(oneof);
    }
    if proto.label() == Label::Required || features.presence == FieldPresence::LegacyRequired {
        Presence::Required
    } else if proto.proto3_optional() || is_message || features.presence == FieldPresence::Explicit {
        Presence::Explicit
    } else {
        Presence::Implicit
    }
}

//! Collects the fields and oneofs of a message, and chooses their Rust names.
//!
//! A *member* is a field of the generated struct. Each oneof is one member, whose type is an enum with a variant for
//! each field of the oneof. Every other field is a member itself:
//!
//! ```text
//! message M {
//!   int32 maxAge = 1;             // the member `max_age`
//!   oneof owner {                 // the member `owner`
//!     string user_name = 2;       // the variant `UserName`
//!   }
//!   optional int32 limit = 3;     // the member `limit`
//! }
//! ```
//!
//! In proto3, the descriptor puts an `optional` field such as `limit` into a *synthetic* oneof, which is ignored here.

use std::collections::BTreeSet;

use riak_codegen::ident::{Scope, snake_case, upper_camel_case};
use riak_codegen::model::{Field, MessageId, Oneof, Presence};

use super::fields::{FieldDecl, FieldResolver};
use super::messages::UNKNOWN_FIELDS;
use crate::descriptor::{DescriptorProto, FieldDescriptorProto};
use crate::path::{self, child, step};
use crate::resolve::report::Report;

/// Returns the fields and the oneofs of a message.
pub(super) fn of(resolver: &mut FieldResolver<'_>, id: MessageId, report: &mut Report) -> (Vec<Field>, Vec<Oneof>) {
    let FieldResolver { decls, names, .. } = *resolver;
    let decl = &decls.messages[id.0];
    let real_oneofs = real_oneofs(decl.proto);
    let (field_names, oneof_names) = rust_names(decl.proto, &real_oneofs);

    let mut fields = Vec::new();
    for (index, (proto, rust_name)) in decl.proto.field.iter().zip(field_names).enumerate() {
        let field_decl = FieldDecl::new(decls, &decl.scope(), proto, [path::message::FIELD, step(index)]);
        let field = resolver.resolve(&field_decl, oneof_of(proto, &real_oneofs), report);
        fields.extend(field.map(|field| Field { rust_name, ..field }));
    }

    let mut fields_by_oneof = vec![Vec::new(); real_oneofs.len()];
    for (index, field) in fields.iter().enumerate() {
        if let Presence::Oneof(oneof) = field.presence {
            fields_by_oneof[oneof].push(index);
        }
    }
    let mut oneofs = Vec::new();
    for ((index, rust_name), field_indexes) in real_oneofs.into_iter().zip(oneof_names).zip(fields_by_oneof) {
        let name = decl.proto.oneof_decl[index].name().to_owned();
        let (enum_name, enum_ref_name) = names.message(id).oneofs[index].clone();
        let variants = variants(&fields, field_indexes);
        let docs = decls.files[decl.file.0].locations.docs(&child(&decl.path, &[path::message::ONEOF, step(index)]));
        oneofs.push(Oneof { name, rust_name, enum_name, enum_ref_name, variants, docs });
    }
    (fields, oneofs)
}

/// Returns the indexes in the descriptor of the oneofs that are not synthetic, in ascending order.
fn real_oneofs(message: &DescriptorProto) -> Vec<usize> {
    let declared_in_oneofs = message.field.iter().filter(|field| !field.proto3_optional());
    let indexes = declared_in_oneofs.filter_map(|field| usize::try_from(field.oneof_index?).ok());
    let indexes: BTreeSet<usize> = indexes.filter(|&index| index < message.oneof_decl.len()).collect();
    indexes.into_iter().collect()
}

/// Returns the position in `real_oneofs` of the oneof that contains a field. `Presence::Oneof` holds this position.
fn oneof_of(field: &FieldDescriptorProto, real_oneofs: &[usize]) -> Option<usize> {
    real_oneofs.binary_search(&usize::try_from(field.oneof_index?).ok()?).ok()
}

/// Returns distinct Rust names: one for each field of the message, and one for each of the `real_oneofs`.
fn rust_names(message: &DescriptorProto, real_oneofs: &[usize]) -> (Vec<String>, Vec<String>) {
    let fields = &message.field;
    let (plain, in_oneofs): (Vec<usize>, Vec<usize>) =
        (0..fields.len()).partition(|&index| oneof_of(&fields[index], real_oneofs).is_none());
    let names_of = |indexes: &[usize]| -> Vec<&str> { indexes.iter().map(|&index| fields[index].name()).collect() };
    // A `Scope` converts names, and changes a name that it has already given out. So the members choose first.
    let mut scope = Scope::with_taken([UNKNOWN_FIELDS]);
    let mut members = names_of(&plain);
    members.extend(real_oneofs.iter().map(|&index| message.oneof_decl[index].name()));
    let mut plain_names = scope.take_all(&members, snake_case);
    let oneof_names = plain_names.split_off(plain.len());
    // The fields of a oneof are not members, but need names for the items that are derived from them, such as getters.
    let names_in_oneofs = scope.take_all(&names_of(&in_oneofs), snake_case);

    let mut field_names = vec![String::new(); fields.len()];
    for (index, name) in plain.into_iter().zip(plain_names).chain(in_oneofs.into_iter().zip(names_in_oneofs)) {
        field_names[index] = name;
    }
    (field_names, oneof_names)
}

/// Returns the variants of a oneof, whose fields have these `indexes` in `fields`. Each is an index and a Rust name.
fn variants(fields: &[Field], indexes: Vec<usize>) -> Vec<(usize, String)> {
    let names: Vec<&str> = indexes.iter().map(|&index| fields[index].name.as_str()).collect();
    indexes.into_iter().zip(Scope::new().take_all(&names, upper_camel_case)).collect()
}

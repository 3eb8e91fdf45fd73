//! Creates the messages and enums of the schema from their declarations and names.
//!
//! Invariant: each message and each enum has the same index in the schema as in [`Decls`].

use std::collections::HashSet;

use riak_codegen::ident::{Scope, screaming_snake_case, strip_enum_prefix, variant};
use riak_codegen::model::{Docs, Enum, EnumId, EnumValue, FileId, Message, MessageId, Presence};

use super::fields::FieldResolver;
use super::locations::Locations;
use super::names::{MessageNames, Names};
use super::{Decls, EnumDecl, cycles, members, unused};
use crate::descriptor::EnumValueDescriptorProto;
use crate::path::{child, enumeration, step};
use crate::resolve::options;
use crate::resolve::report::Report;

/// Resolves all messages and enums.
pub(crate) fn resolve(fields: &mut FieldResolver<'_>, report: &mut Report) -> (Vec<Message>, Vec<Enum>) {
    let FieldResolver { decls, names, options, .. } = *fields;
    let mut used_rules = HashSet::new();
    let mut messages = Vec::new();
    for index in 0..decls.messages.len() {
        let id = MessageId(index);
        let mut message = message(decls, names, id);
        let rule = options::best_match(&options.unknown_fields, &message.full_name);
        if let Some((rule, &keep)) = rule {
            used_rules.insert(rule);
            message.unknown = message.unknown.filter(|_| keep);
        }
        (message.fields, message.oneofs) = members::of(fields, id, report);
        messages.push(message);
    }
    for (id, field) in cycles::fields_on_cycles(&messages, |_| true) {
        messages[id.0].fields[field].boxed = true;
    }
    for (id, field) in cycles::fields_on_cycles(&messages, |field| field.presence == Presence::Required) {
        make_optional(decls, &mut messages, id, field, report);
    }
    unused::report("unknown_fields", &options.unknown_fields, &used_rules, "message", report);
    let enums = (0..decls.enums.len()).map(|index| enumeration(decls, names, EnumId(index)));
    (messages, enums.collect())
}

/// Makes a required field optional, because a message that contains itself would be infinitely large. Protobuf accepts
/// such a schema, although no message can satisfy it.
fn make_optional(decls: &Decls<'_>, messages: &mut [Message], id: MessageId, field: usize, report: &mut Report) {
    let decl = &decls.messages[id.0];
    let field = &mut messages[id.0].fields[field];
    field.presence = Presence::Explicit;
    let text = format!(
        "{}.{} is required and contains {} again: no value of it would be finite, so it is treated as optional",
        decl.full_name, field.name, decl.full_name
    );
    report.warn(&decls.files[decl.file.0].locations.name_location(&decl.field_path(&field.name)), text);
}

/// The name of the member that holds unknown fields.
pub(crate) const UNKNOWN_FIELDS: &str = "unknown_fields";

fn message(decls: &Decls<'_>, names: &Names, id: MessageId) -> Message {
    let decl = &decls.messages[id.0];
    let docs = decls.files[decl.file.0].locations.docs(&decl.path);
    Message {
        deprecated: decl.proto.options().deprecated(),
        reserved_names: decl.proto.reserved_name.clone(),
        messages: emitted_messages(&decl.messages, names),
        enums: emitted_enums(&decl.enums, names),
        ..empty_message(decl.full_name.clone(), names.message(id), decl.file, docs)
    }
}

/// Returns a message without fields that stores unknown fields.
pub(crate) fn empty_message(full_name: String, names: &MessageNames, file: FileId, docs: Docs) -> Message {
    Message {
        full_name,
        path: names.path.clone(),
        ref_name: names.ref_name.clone(),
        file,
        docs,
        nested_module: names.nested_module.clone(),
        unknown: Some(UNKNOWN_FIELDS.to_owned()),
        ..Message::default()
    }
}

/// Returns the messages without those that an extern path maps to another crate.
pub(crate) fn emitted_messages(ids: &[MessageId], names: &Names) -> Vec<MessageId> {
    let emitted = |id: &MessageId| names.message(*id).path.root.is_none();
    ids.iter().copied().filter(emitted).collect()
}

/// Returns the enums without those that an extern path maps to another crate.
pub(crate) fn emitted_enums(ids: &[EnumId], names: &Names) -> Vec<EnumId> {
    let emitted = |id: &EnumId| names.enumeration(*id).root.is_none();
    ids.iter().copied().filter(emitted).collect()
}

fn enumeration(decls: &Decls<'_>, names: &Names, id: EnumId) -> Enum {
    let decl = &decls.enums[id.0];
    let locations = &decls.files[decl.file.0].locations;
    Enum {
        full_name: decl.full_name.clone(),
        path: names.enumeration(id).clone(),
        closed: decl.closed,
        values: values(decl, locations),
        docs: locations.docs(&decl.path),
        deprecated: decl.proto.options().deprecated(),
    }
}

fn values(decl: &EnumDecl<'_>, locations: &Locations<'_>) -> Vec<EnumValue> {
    let declared: Vec<&str> = decl.proto.value.iter().map(EnumValueDescriptorProto::name).collect();
    let convert = if decl.closed { variant } else { screaming_snake_case };
    let short = strip_enum_prefix(decl.proto.name(), &declared, convert);
    let rust_names = Scope::new().take_all(&short, convert);
    let values = decl.proto.value.iter().zip(rust_names).enumerate();
    values
        .map(|(index, (proto, rust_name))| {
            let path = child(&decl.path, &[enumeration::VALUE, step(index)]);
            EnumValue {
                name: proto.name().to_owned(),
                rust_name,
                json_name: None,
                number: proto.number(),
                docs: locations.docs(&path),
                deprecated: proto.options().deprecated(),
            }
        })
        .collect()
}

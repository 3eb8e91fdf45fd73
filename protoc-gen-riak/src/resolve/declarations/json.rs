//! Collects the JSON names and reserved names, which are only needed for JSON and the text format.

use std::collections::{BTreeSet, HashMap};

use riak_codegen::emit::Json;
use riak_codegen::ident::json_name;

use super::{Decls, EnumDecl, MessageDecl};
use crate::new_fields::{ENUM_VALUE_JSON, ENUM_VALUE_JSON_STRING};
use crate::path::{child, enumeration, step};
use crate::resolve::options::wire::{self, Entry};
use crate::resolve::report::Report;

/// Returns the declared JSON names of fields and enum values, and the reserved names of messages. Reports fields with
/// the same JSON name. `text_in_bytes` has the full names of `string` fields that are stored as bytes.
pub(crate) fn json(decls: &Decls<'_>, text_in_bytes: BTreeSet<String>, report: &mut Report) -> Json {
    let mut json = Json::default();
    json.text_in_bytes = text_in_bytes;
    for message in &decls.messages {
        let MessageDecl { proto, full_name, .. } = message;
        let mut names = HashMap::new();
        for field in &proto.field {
            let default = json_name(field.name());
            let name = if field.has_json_name() { field.json_name().to_owned() } else { default.clone() };
            if name != default {
                json.names.insert(format!("{full_name}.{}", field.name()), name.clone());
            }
            let file = &decls.files[message.file.0];
            let first = *names.entry(name.clone()).or_insert(field.name());
            if first != field.name() && file.emit {
                let text = format!(
                    "{full_name}.{} has the name \"{name}\" in JSON, as {first} has, so JSON has another name for it, \
                     which programs in other languages do not know: give one of them another `json_name`",
                    field.name()
                );
                report.warn(&file.locations.name_location(&message.field_path(field.name())), text);
            }
        }
        if !proto.reserved_name.is_empty() {
            json.reserved.insert(full_name.clone(), proto.reserved_name.clone());
        }
    }
    for decl in &decls.enums {
        add_enum_names(decls, decl, &mut json, report);
    }
    json
}

/// Adds the names that `(pb.enumvalue.json).string` gives to the values of an enum. A name that would be read back as
/// another value is reported and left out.
fn add_enum_names(decls: &Decls<'_>, decl: &EnumDecl<'_>, json: &mut Json, report: &mut Report) {
    let (file, values) = (&decls.files[decl.file.0], &decl.proto.value);
    let mut numbers: HashMap<_, _> = values.iter().map(|value| (value.name().to_owned(), value.number())).collect();
    for (index, value) in values.iter().enumerate() {
        let option = wire::message(value.options.special_fields.unknown_fields(), ENUM_VALUE_JSON).unwrap_or_default();
        let string = option.iter().rfind(|entry| entry.number == ENUM_VALUE_JSON_STRING);
        let Some(name) = string.and_then(Entry::text) else { continue };
        if *numbers.entry(name.clone()).or_insert(value.number()) == value.number() {
            json.enum_names.entry(decl.full_name.clone()).or_default().push((name, value.number()));
        } else if file.emit {
            let text = format!("the JSON name {name:?} is ignored, because another value has it: choose another name");
            report.warn(&file.locations.name_location(&child(&decl.path, &[enumeration::VALUE, step(index)])), text);
        }
    }
}

//! Checks the names that fields and enum values have in JSON.

use std::collections::HashMap;

use riak_codegen::model::{Enum, Message};

use super::Decls;
use crate::descriptor::wire::{self, Entry};
use crate::path::{child, enumeration, message, step};
use crate::resolve::report::Report;

/// The extension `pb.enumvalue.json` of `EnumValueOptions`, and its field `string`.
const ENUM_VALUE_JSON: u32 = 998;
const ENUM_VALUE_JSON_STRING: u32 = 1;

/// Warns about each field that has the JSON name of an earlier field.
pub(crate) fn report_shared_names(decls: &Decls<'_>, messages: &[Message], report: &mut Report) {
    for (decl, Message { full_name, fields, .. }) in decls.messages.iter().zip(messages) {
        let file = &decls.files[decl.file.0];
        let mut by_json_name = HashMap::new();
        for (index, field) in fields.iter().enumerate().filter(|_| file.emit) {
            let first = *by_json_name.entry(&field.json_name).or_insert(&field.name);
            if *first != field.name {
                let text = format!(
                    "{full_name}.{} has the name \"{}\" in JSON, as {first} has, so JSON has another name for it, \
                     which programs in other languages do not know: give one of them another `json_name`",
                    field.name, field.json_name
                );
                report.warn(&file.locations.name_location(&child(&decl.path, &[message::FIELD, step(index)])), text);
            }
        }
    }
}

/// Sets the names that `(pb.enumvalue.json).string` gives to the values of enums. A name that would be read back as
/// another value is left out, with a warning if `emits_json`.
pub(crate) fn name_enum_values(decls: &Decls<'_>, enums: &mut [Enum], emits_json: bool, report: &mut Report) {
    for (decl, item) in decls.enums.iter().zip(enums) {
        let file = &decls.files[decl.file.0];
        let mut numbers: HashMap<_, _> = item.values.iter().map(|value| (value.name.clone(), value.number)).collect();
        for (index, (proto, value)) in decl.proto.value.iter().zip(&mut item.values).enumerate() {
            let parts = wire::messages(&proto.options().unknown_fields, ENUM_VALUE_JSON);
            let strings = parts.into_iter().flat_map(wire::entries).filter(|it| it.number == ENUM_VALUE_JSON_STRING);
            let Some(name) = strings.last().as_ref().and_then(Entry::text) else { continue };
            if *numbers.entry(name.clone()).or_insert(value.number) == value.number {
                value.json_name = Some(name);
            } else if emits_json && file.emit {
                let text =
                    format!("the JSON name {name:?} is ignored, because another value has it: choose another name");
                report
                    .warn(&file.locations.name_location(&child(&decl.path, &[enumeration::VALUE, step(index)])), text);
            }
        }
    }
}

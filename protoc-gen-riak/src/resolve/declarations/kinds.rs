//! The kinds of fields (`riak.kind`), such as a causal context or a timeout. A schema sets a kind at the field, or in a
//! file option with the field's path.
//!
//! Invariant: a kind fits the type of its field, and a field has at most one kind.

use riak_codegen::model::{Field, Kind, Presence, Schema, Type};

use super::Decls;
use super::fields::field_named;
use crate::path::{child, field, file, step};
use crate::resolve::options::annotations::{self, FieldFact, kind_name, number};
use crate::resolve::report::Report;

/// Checks the kinds that are set at fields, and applies the kinds that are set in file options.
pub(crate) fn apply(decls: &Decls<'_>, schema: &mut Schema, report: &mut Report) {
    check_kinds_at_fields(decls, schema, report);
    for file in &decls.files {
        let facts = annotations::read_facts(file.proto.options.special_fields.unknown_fields());
        for (index, fact) in facts.into_iter().enumerate() {
            if let Err(error) = set_kind(decls, schema, file.proto.package(), fact) {
                let option = [file::OPTIONS, step(number::FIELD), step(index)];
                report.error(&file.locations.find(&option), error);
            }
        }
    }
}

/// Sets the kind of the field that a file option names.
fn set_kind(decls: &Decls<'_>, schema: &mut Schema, scope: &str, fact: FieldFact) -> Result<(), String> {
    let (Some(path), Some(kind)) = (fact.path, fact.kind) else {
        return Err("a riak.field option needs a path and a kind".into());
    };
    let Some((message, field)) = path.rsplit_once('.').filter(|(message, _)| !message.is_empty()) else {
        return Err(format!("\"{path}\" is not the path of a field: write Message.field"));
    };
    let message = &mut schema.messages[decls.message_named(scope, message)?.0];
    let index = field_named(message, field)?;
    let kind = kind.map_err(|unknown| format!("the kind of {path}: {unknown}"))?;
    let field = &mut message.fields[index];
    let full_name = format!("{}.{}", message.full_name, field.name);
    if let Some(requirement) = unmet_requirement(kind, field) {
        return Err(mismatch_text(&full_name, kind, requirement));
    }
    if field.kind != Kind::Plain && field.kind != kind {
        let (first, second) = (kind_name(field.kind), kind_name(kind));
        return Err(format!("{full_name} is {first} and cannot be {second} as well"));
    }
    field.kind = kind;
    Ok(())
}

fn check_kinds_at_fields(decls: &Decls<'_>, schema: &mut Schema, report: &mut Report) {
    for (decl, message) in decls.messages.iter().zip(&mut schema.messages) {
        for field in &mut message.fields {
            let Some(requirement) = unmet_requirement(field.kind, field) else {
                continue;
            };
            let option = child(&decl.field_path(&field.name), &[field::OPTIONS, step(number::KIND)]);
            let locations = &decls.files[decl.file.0].locations;
            let full_name = format!("{}.{}", decl.full_name, field.name);
            let text = mismatch_text(&full_name, field.kind, requirement);
            report.error(&locations.find(&option), text);
            field.kind = Kind::Plain;
        }
    }
}

fn mismatch_text(full_name: &str, kind: Kind, requirement: &str) -> String {
    format!("{full_name} cannot be {}: that is {requirement}", kind_name(kind))
}

/// If a field does not have the type that a kind requires, returns a description of that type.
fn unmet_requirement(kind: Kind, field: &Field) -> Option<&'static str> {
    let is_bytes = field.ty == Type::Bytes;
    let is_text = is_bytes || field.ty == Type::String;
    let is_map = matches!(field.presence, Presence::Map { .. });
    let (fits, requirement) = match kind {
        Kind::Quorum | Kind::NodeConfirms => {
            (field.ty == Type::Uint32 && field.presence.is_singular(), "a singular uint32")
        }
        Kind::Millis | Kind::UnixSeconds => (field.ty.is_integer() && !is_map, "an integer field"),
        Kind::VClock | Kind::Context | Kind::CoverContext => (is_bytes && !is_map, "a bytes field"),
        Kind::Key | Kind::Text | Kind::Continuation | Kind::Bucket | Kind::BucketType => {
            (is_text && !is_map, "a bytes or string field")
        }
        _ => (true, ""),
    };
    (!fits).then_some(requirement)
}

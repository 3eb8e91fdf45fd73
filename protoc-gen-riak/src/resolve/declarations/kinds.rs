//! The kinds of fields (`riak.kind`), such as a causal context or a timeout. A schema sets a kind at the field, or in a
//! file option with the field's path.
//!
//! Invariant: a kind fits the type of its field, and a field has at most one kind.

use riak_codegen::model::{Field, FileId, Kind, Message, MessageId, Presence, Schema, Type};

use super::Decls;
use super::externs::is_generated;
use super::fields::field_named;
use crate::descriptor::option_numbers::option;
use crate::descriptor::riak_options::FieldFact;
use crate::lookup::last_part;
use crate::path::{child, field, file, step};
use crate::resolve::options::Options;
use crate::resolve::options::annotations::{self, kind_name};
use crate::resolve::report::Report;
use crate::riak_schema::RIAK_SCHEMA;

/// Checks the kinds that are set at fields, and applies the kinds that are set in file options.
pub(crate) fn apply(decls: &Decls<'_>, schema: &mut Schema, options: &Options, report: &mut Report) {
    check_kinds_at_fields(decls, schema, report);
    for (file_index, file) in decls.files.iter().enumerate() {
        let facts = annotations::read_facts(&file.proto.options().unknown_fields, &file.foreign_options);
        for (index, fact) in facts.iter().enumerate() {
            let location = || file.locations.find(&[file::OPTIONS, step(option::FIELD), step(index)]);
            match set_kind(decls, schema, file.proto.package(), fact) {
                Ok(None) => {}
                Ok(Some(changed)) => {
                    if let Some(warning) = other_crate_warning(schema, options, FileId(file_index), changed) {
                        report.warn(&location(), warning);
                    }
                }
                Err(error) => report.error(&location(), error),
            }
        }
    }
    hide_riaks_password(&mut schema.messages);
    for field in schema.messages.iter_mut().flat_map(|message| &mut message.fields) {
        if field.kind == Kind::Wide {
            field.ty = Type::Uint64;
        }
    }
}

/// Makes the password in Riak's request for authentication a secret. Riak's own files have no options, and may be read
/// without the overlay that marks the password. A fork may have moved the message to another file or package.
fn hide_riaks_password(messages: &mut [Message]) {
    let requests = messages.iter_mut().filter(|message| last_part(&message.full_name) == "RpbAuthReq");
    for field in requests.flat_map(|request| &mut request.fields) {
        if field.name == "password" && field.kind == Kind::Plain {
            field.kind = Kind::Secret;
        }
    }
}

/// A field that had no kind until a file option set it.
#[derive(Clone, Copy)]
struct ChangedField {
    message: MessageId,
    index: usize,
}

/// Returns a warning if an option in `option_file` has set the kind of a field whose Rust type another crate declares.
/// This run does not change that type, so its `Debug` prints a secret unless the other crate sets the kind as well.
fn other_crate_warning(
    schema: &Schema,
    options: &Options,
    option_file: FileId,
    changed: ChangedField,
) -> Option<String> {
    let message = schema.message(changed.message);
    let (message_name, Field { name, kind, .. }) = (&message.full_name, &message.fields[changed.index]);
    let file_name = &schema.files[option_file.0].name;
    // The other crate was generated from the file of the message, and from the files that an extern path names. A
    // mapped package does not tell which files it was generated from, because any overlay may declare that package.
    let other_crate_has_option =
        option_file == message.file || options.extern_paths.iter().any(|(path, _)| path == file_name);
    let riak_client_has_kind = || {
        let riaks = RIAK_SCHEMA.messages.iter().filter(|riaks| riaks.full_name == *message_name);
        riaks.flat_map(|riaks| &riaks.fields).any(|field| field.name == *name && field.kind == *kind)
    };
    if is_generated(schema, message) || other_crate_has_option || riak_client_has_kind() {
        return None;
    }
    // The other crate may read the same overlay, so removing the option could expose the secret there.
    let advice = if *kind == Kind::Secret {
        "make sure that the kind is set there"
    } else {
        "move this option there, or remove it"
    };
    Some(format!(
        "{message_name} is not generated here, so its field {name} is {} only if that kind is also set where the Rust \
         type is generated or derived: {advice}",
        kind_name(*kind)
    ))
}

/// Sets the kind of the field that a file option names. Returns `None` if the field already has this kind.
fn set_kind(
    decls: &Decls<'_>,
    schema: &mut Schema,
    scope: &str,
    fact: &FieldFact,
) -> Result<Option<ChangedField>, String> {
    let (Some(path), Some(kind)) = (&fact.path, annotations::kind_in(fact)) else {
        return Err("a riak.field option needs a path and a kind".into());
    };
    let Some((message, field)) = path.rsplit_once('.').filter(|(message, _)| !message.is_empty()) else {
        return Err(format!("\"{path}\" is not the path of a field: write Message.field"));
    };
    let id = decls.message_named(scope, message)?;
    let message = &mut schema.messages[id.0];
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
    let is_changed = field.kind != kind;
    field.kind = kind;
    Ok(is_changed.then_some(ChangedField { message: id, index }))
}

fn check_kinds_at_fields(decls: &Decls<'_>, schema: &mut Schema, report: &mut Report) {
    for (decl, message) in decls.messages.iter().zip(&mut schema.messages) {
        for field in &mut message.fields {
            let Some(requirement) = unmet_requirement(field.kind, field) else {
                continue;
            };
            let option = child(&decl.field_path(&field.name), &[field::OPTIONS, step(option::KIND)]);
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
        Kind::Wide => (matches!(field.ty, Type::Uint32 | Type::Uint64) && !is_map, "a uint32 or uint64 field"),
        Kind::VClock | Kind::Context | Kind::CoverContext => (is_bytes && !is_map, "a bytes field"),
        Kind::Key | Kind::Text | Kind::Continuation | Kind::Bucket | Kind::BucketType => {
            (is_text && !is_map, "a bytes or string field")
        }
        _ => (true, ""),
    };
    (!fits).then_some(requirement)
}

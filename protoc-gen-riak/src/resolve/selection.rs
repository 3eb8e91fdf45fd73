//! The setting `only`: removes from a resolved schema all that the named declarations do not need.
//!
//! | a declaration that stays | needs                                                              |
//! |--------------------------|--------------------------------------------------------------------|
//! | a method                 | its request, all of its responses, and the error message           |
//! | a message                | the types of its fields, and its extensions                        |
//! | an extension             | the type of its value, and the message that it extends             |
//! | any                      | the message or service that contains it, but not its other members |
//!
//! Ids stay valid: a removed message stays in the schema's table, as a message of a file that gets no code.

use std::collections::{HashMap, HashSet};

use riak_codegen::model::{DEFAULT_ERROR_CODE, Field, File, FileId, Schema, Service, Type};
use riak_codegen::suggest::did_you_mean;

use super::declarations::Decls;
use super::options::Options;
use super::report::{Report, SourceLocation};
use crate::lookup::{is_selected_by, join, with_enclosing_names, without_dot, without_package};
use crate::path::{self, step};

/// A method, a message, an enum or an extension. All names are full names.
struct Declaration<'s> {
    name: String,
    package: &'s str,
    is_generated: bool,
    needs: Vec<&'s str>,
}

/// Applies the setting, and drops the warnings about the removed declarations.
pub(super) fn apply(decls: &Decls<'_>, options: &Options, schema: &mut Schema, report: &mut Report) {
    // After an error, a name may match nothing only because its declaration is invalid.
    if options.only.is_empty() || report.has_errors() {
        return;
    }
    let declarations = declarations(decls, schema);
    let mut selected = Vec::new();
    for name in &options.only {
        match generated_matches(name, &declarations) {
            Ok(matches) => selected.extend(matches),
            Err(reason) => report.error(&SourceLocation::option(), format!("only={name}: {reason}")),
        }
    }
    let kept = with_needed_names(selected, &declarations);
    remove_others(schema, &kept);
    drop_warnings(decls, options, schema, &kept, report);
}

fn declarations<'s>(decls: &Decls<'_>, schema: &'s Schema) -> Vec<Declaration<'s>> {
    let message_name = |id| schema.message(id).full_name.as_str();
    let type_name = |field: &Field| match field.ty {
        Type::Message(id) | Type::Group(id) => Some(message_name(id)),
        Type::Enum(id) => Some(schema.enumeration(id).full_name.as_str()),
        _ => None,
    };
    let mut all = Vec::new();
    let mut add = |name: &str, file: &'s File, is_foreign: bool, needs| {
        let is_generated = file.emit && !is_foreign;
        all.push(Declaration { name: name.to_owned(), package: &file.package, is_generated, needs });
    };
    for message in &schema.messages {
        let extensions = schema.extensions.iter().filter(|it| message_name(it.message) == message.full_name);
        let needs = message.fields.iter().filter_map(type_name).chain(extensions.map(|it| it.field.name.as_str()));
        add(&message.full_name, &schema.files[message.file.0], message.path.root.is_some(), needs.collect());
    }
    for (decl, declared) in decls.enums.iter().zip(&schema.enums) {
        add(&declared.full_name, &schema.files[decl.file.0], declared.path.root.is_some(), Vec::new());
    }
    for file in &schema.files {
        for service in &file.services {
            for method in &service.operations {
                let alternatives = method.alternatives.iter().map(|&(_, id)| id);
                let messages = [method.request, method.response].into_iter().chain(alternatives).map(message_name);
                let needs = messages.chain(error_message(schema, service));
                add(&join(&service.full_name, &method.name), file, false, needs.collect());
            }
        }
    }
    all.extend(schema.extensions.iter().map(|extension| Declaration {
        name: extension.field.name.clone(),
        package: "",
        is_generated: true,
        needs: type_name(&extension.field).into_iter().chain([message_name(extension.message)]).collect(),
    }));
    all
}

/// Returns the full name of the message with which a service reports errors, if the schema declares it.
fn error_message<'s>(schema: &'s Schema, service: &Service) -> Option<&'s str> {
    let id = if service.has_default_error() {
        schema.frames.iter().find(|frame| frame.code == DEFAULT_ERROR_CODE)?.message?
    } else {
        service.error?.message
    };
    Some(&schema.message(id).full_name)
}

/// Returns the full names of the generated declarations that `name` selects, or the reason why there are none.
fn generated_matches<'d>(name: &str, declarations: &'d [Declaration<'_>]) -> Result<Vec<&'d str>, String> {
    let matches = || declarations.iter().filter(|it| is_selected_by(name, it.package, &it.name));
    let generated: Vec<&str> = matches().filter(|it| it.is_generated).map(|it| it.name.as_str()).collect();
    if !generated.is_empty() {
        return Ok(generated);
    }
    if let Some(foreign) = matches().next() {
        return Err(format!(
            "{} is not generated here, because it belongs to another crate or only describes options: remove this name",
            foreign.name
        ));
    }
    let known = declarations.iter().flat_map(|it| [it.name.as_str(), without_package(&it.name, it.package)]);
    let hint = did_you_mean(without_dot(name), known.flat_map(with_enclosing_names));
    Err(format!(
        "the schemas have no such service, method or message. If it is left out, as for an older release of Riak, a \
         run without `only` says why{hint}"
    ))
}

/// Returns `names`, and the names of all that they need, directly or indirectly.
fn with_needed_names<'d>(mut names: Vec<&'d str>, declarations: &'d [Declaration<'_>]) -> HashSet<String> {
    let needs: HashMap<&str, &[&str]> = declarations.iter().map(|it| (it.name.as_str(), &it.needs[..])).collect();
    let mut kept = HashSet::new();
    while let Some(name) = names.pop() {
        if kept.insert(name.to_owned()) {
            names.extend(needs.get(name).copied().unwrap_or_default());
            names.extend(with_enclosing_names(name).nth(1));
        }
    }
    kept
}

/// Removes each declaration whose name is not `kept`, its message code, and each module that becomes empty.
fn remove_others(schema: &mut Schema, kept: &HashSet<String>) {
    let has_message: Vec<bool> = schema.messages.iter().map(|it| kept.contains(&it.full_name)).collect();
    let has_enum: Vec<bool> = schema.enums.iter().map(|it| kept.contains(&it.full_name)).collect();
    schema.extensions.retain(|extension| kept.contains(&extension.field.name));
    schema.frames.retain(|frame| frame.message.is_some_and(|id| has_message[id.0]));
    for message in &mut schema.messages {
        message.messages.retain(|id| has_message[id.0]);
        message.enums.retain(|id| has_enum[id.0]);
        if !kept.contains(&message.full_name) && schema.files[message.file.0].emit {
            // The file that is added below.
            message.file = FileId(schema.files.len());
        }
    }
    for file in &mut schema.files {
        file.messages.retain(|id| has_message[id.0]);
        file.enums.retain(|id| has_enum[id.0]);
        file.services.retain(|service| kept.contains(&service.full_name));
        for service in &mut file.services {
            service.operations.retain(|method| kept.contains(&join(&service.full_name, &method.name)));
        }
        let has_extensions = schema.extensions.iter().any(|extension| extension.path.module == file.module);
        file.emit &= has_extensions || !(file.messages.is_empty() && file.enums.is_empty() && file.services.is_empty());
    }
    schema.files.push(File::default());
}

/// Drops the warnings at the removed declarations and rows of tables.
fn drop_warnings(decls: &Decls<'_>, options: &Options, schema: &Schema, kept: &HashSet<String>, report: &mut Report) {
    let mut removed: HashSet<(&str, Vec<i32>)> = HashSet::new();
    let mut add_unless_kept = |file: FileId, name: &str, path: Vec<i32>| {
        let proto = decls.files[file.0].proto;
        // A service that is left out is not in the schema, but its warning matters if a name covers it.
        if !kept.contains(name) && !options.only.iter().any(|only| is_selected_by(only, proto.package(), name)) {
            removed.insert((proto.name(), path));
        }
    };
    decls.messages.iter().for_each(|decl| add_unless_kept(decl.file, &decl.full_name, decl.path.clone()));
    decls.enums.iter().for_each(|decl| add_unless_kept(decl.file, &decl.full_name, decl.path.clone()));
    for (file, decl) in decls.files.iter().enumerate() {
        for (index, service) in decl.proto.service.iter().enumerate() {
            let (name, path) = (join(decl.proto.package(), service.name()), vec![path::file::SERVICE, step(index)]);
            for (index, method) in service.method.iter().enumerate() {
                let path = path::child(&path, &[path::service::METHOD, step(index)]);
                add_unless_kept(FileId(file), &join(&name, method.name()), path);
            }
            add_unless_kept(FileId(file), &name, path);
        }
    }
    let rows = options.codes.iter().flat_map(|table| &table.rows);
    let removed_rows: Vec<_> = rows.filter(|row| schema.frames.iter().all(|frame| frame.code != row.code)).collect();
    report.drop_warnings(|at| {
        (1..=at.path.len()).any(|len| removed.contains(&(at.file.as_str(), at.path[..len].to_vec())))
            || removed_rows.iter().any(|row| (&row.location.file, row.location.line) == (&at.file, at.line))
    });
}

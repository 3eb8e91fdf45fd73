//! Resolves *descriptors*, which are parsed `.proto` files, to the [`Schema`] from which code is emitted.
//!
//! There are five phases, and each needs the results of those before it:
//!
//! | phase         | result                                                                    | module         |
//! |---------------|---------------------------------------------------------------------------|----------------|
//! | 1. names      | an id and a Rust name for each file, message and enum                     | `declarations` |
//! | 2. types      | the schema with its messages, fields and enums                            | `declarations` |
//! | 3. operations | its services, and the *code* that identifies each message on the wire     | `operations`   |
//! | 4. attributes | attributes that the user wants on the types, such as `#[derive(Hash)]`    | `declarations` |
//! | 5. selection  | the schema without all that the setting `only` leaves out                 | `selection`    |
//!
//! Each step adds its errors and warnings to a `Report` and continues, so that the user sees all errors at once. The
//! report sorts them by position. Steps named `check…` and `report…` change nothing but the report.
//!
//! Invariant: the schema depends only on the files, the names of the files to generate, and the options. The order of
//! the descriptors does not matter.

mod declarations;
mod operations;
pub(crate) mod options;
mod report;
mod selection;

use std::collections::BTreeSet;

use riak_codegen::emit;
use riak_codegen::model::{File, Schema};

pub(crate) use declarations::attributes::parse as parse_attributes;
pub(crate) use declarations::externs::is_generated;
pub use options::Options;
pub use options::codes::CodeTable;
pub(crate) use options::is_rust_path;

use crate::descriptor::FileDescriptorSet;
use crate::diagnostic::{Diagnostic, Diagnostics};
use declarations::fields::FieldResolver;
use declarations::names::Names;
use declarations::{
    Decls, attributes, extensions, externs, files, json, kinds, messages, missing_files, name_conflicts, unused,
};
use operations::frames::{self, CodeRegistry};
use operations::services::ServiceResolver;
use operations::{error_frames, field_rules, infer, method_names, omitted_services, riak_codes};
use report::Report;

/// Resolves a set of descriptors to the schema to emit. The set must contain the files to generate and all their
/// imports.
///
/// The second value contains warnings about inferred operations and about parts that were left out.
///
/// # Errors
///
/// Returns all errors in the options of the schema, in its message codes and in `options`.
pub fn resolve(
    set: &FileDescriptorSet,
    to_generate: &[String],
    options: &Options,
) -> Result<(Schema, Vec<Diagnostic>), Diagnostics> {
    resolve_for(&emit::Options::default(), set, to_generate, options)
}

/// Like [`resolve`], for a schema that will be emitted with the options `emit`. These decide which names can conflict,
/// and which imported files the code needs.
///
/// # Errors
///
/// As [`resolve`].
pub fn resolve_for(
    emit: &emit::Options,
    set: &FileDescriptorSet,
    to_generate: &[String],
    options: &Options,
) -> Result<(Schema, Vec<Diagnostic>), Diagnostics> {
    let mut needed_files = BTreeSet::new();
    loop {
        let mut report = Report::default();

        // Phase 1. `decls` has all declarations, by id. An *extern* path maps some of them to types of another crate.
        let files = files::resolve(set, to_generate, &needed_files, options, &mut report);
        let decls = Decls::new(files, &mut report);
        externs::check(&decls, options, &mut report);
        let mut names = Names::new(&decls, options);
        name_conflicts::report(&decls, &names, emit, &mut report);

        let mut schema = resolve_types(&decls, &names, options, emit, &mut report);
        add_operations(&mut schema, &decls, &mut names, options, emit, &mut report);

        // All phases depend on which files are emitted, so they start over if a file is missing.
        let missing = missing_files::find(&decls, &schema, emit);
        if !missing.is_subset(&needed_files) {
            needed_files.extend(missing);
            continue;
        }

        // Phase 4 comes after phase 3, because attributes also apply to the messages that this has added.
        attributes::apply(options, &mut schema, &mut report);
        selection::apply(&decls, options, &mut schema, &mut report);

        // Errors and warnings in the files to generate are listed before those in imports.
        let all_files = decls.files.iter().map(|file| file.proto.name());
        let warnings = report.finish(to_generate.iter().map(String::as_str).chain(all_files))?;
        return Ok((schema, warnings));
    }
}

/// Phase 2: returns a schema with messages and enums, but without services and codes.
fn resolve_types(
    decls: &Decls<'_>,
    names: &Names,
    options: &Options,
    emit: &emit::Options,
    report: &mut Report,
) -> Schema {
    let mut field_resolver = FieldResolver::new(decls, names, options);
    let (mut messages, mut enums) = messages::resolve(&mut field_resolver, report);
    name_conflicts::report_fields(decls, &messages, emit, report);
    let extensions = extensions::apply(&mut field_resolver, &mut messages, report);
    json::name_enum_values(decls, &mut enums, emit.json, report);
    if emit.json {
        json::report_shared_names(decls, &messages, report);
    }
    let mut schema = Schema { files: schema_files(decls, names), messages, enums, extensions, ..Schema::default() };
    // A *kind* says what a field means, such as a quorum. A file may set it for a field of any message.
    kinds::apply(decls, &mut schema, options, report);

    // The resolver has now seen all fields and extensions, so what it has collected about them is complete.
    let FieldResolver { used_bytes_rules, .. } = field_resolver;
    // A rule of the setting `bytes` has no effect if it matches no field, or only fields of another crate.
    let rule_target = "bytes field, and is not the full name of a string field";
    unused::report("bytes", &options.bytes, &used_bytes_rules, rule_target, report);
    externs::check_bytes_rules(&schema, options, &used_bytes_rules, report);
    schema
}

/// Returns the files of the schema, without their services.
fn schema_files(decls: &Decls<'_>, names: &Names) -> Vec<File> {
    let files = decls.files.iter().zip(&names.files);
    files
        .map(|(decl, module)| File {
            name: decl.proto.name().to_owned(),
            package: decl.proto.package().to_owned(),
            module: module.clone(),
            docs: decl.locations.file_docs(),
            emit: decl.emit,
            messages: messages::emitted_messages(&decl.messages, names),
            enums: messages::emitted_enums(&decl.enums, names),
            services: Vec::new(),
        })
        .collect()
}

/// Phase 3: adds the services and the codes to the schema. A code may come from a *table*, such as a CSV file. If a
/// table names a message that is not declared, this may add an empty message.
fn add_operations(
    schema: &mut Schema,
    decls: &Decls<'_>,
    names: &mut Names,
    options: &Options,
    emit: &emit::Options,
    report: &mut Report,
) {
    // Codes have three sources: the options of messages, the options of services, and tables. If two disagree, the
    // registry keeps the earlier code, and reports an error at the later one.
    let mut registry = CodeRegistry::default();
    frames::claim_declared(decls, schema, &mut registry, report);
    let omitted = ServiceResolver::resolve(decls, names, options.codes.as_ref(), schema, &mut registry, report);
    // Requests that no declared service sends get their operations from the names in a table.
    let infer = |table| infer::Inference::new(table, decls, names, schema, &mut registry, report).apply();
    let pair_warnings = options.codes.as_ref().map_or_default(infer);

    // The remaining steps need all operations, both declared and inferred.
    method_names::apply(schema, names);
    for warning in pair_warnings {
        warning.report(schema, report);
    }
    name_conflicts::report_methods(decls, schema, report);
    for file in &mut schema.files {
        file.services.retain(|service| !service.operations.is_empty());
        file.services.iter_mut().for_each(|it| it.errors_close_connection = error_frames::is_code_taken(it));
    }
    error_frames::report_unsent_errors(schema, &registry, report);
    riak_codes::report_own_requests(decls, schema, &registry, report);
    field_rules::add_riaks_rules(schema, &registry, report);
    registry.finish(schema);

    // Without clients and servers, the user does not miss a service that was left out.
    if emit.client || emit.server {
        omitted_services::report(&omitted, report);
    }
}

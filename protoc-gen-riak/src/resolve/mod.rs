//! Resolves descriptors to the model from which code is emitted.
//!
//! `options` has the options of the run and of the schema, `declarations` the messages, enums and fields, and
//! `operations` the requests and message codes.
//!
//! Invariant: the model depends only on the files, the names of the files to generate, and the options. The order of
//! the descriptors does not matter. All errors of a run are reported, not only the first.

mod declarations;
mod operations;
pub(crate) mod options;
mod report;

use protobuf::descriptor::FileDescriptorSet;
use riak_codegen::emit;
use riak_codegen::model::{File, Schema};

pub(crate) use declarations::attributes::parse as parse_attributes;
pub(crate) use declarations::externs::is_generated;
pub use options::Options;
pub use options::codes::CodeTable;
pub(crate) use options::is_rust_path;

use crate::diagnostic::{Diagnostic, Diagnostics};
use declarations::fields::FieldResolver;
use declarations::names::Names;
use declarations::{
    Decls, FileDecl, attributes, extensions, externs, files, json, kinds, messages, name_conflicts, unused,
};
use operations::frames::{self, CodeRegistry};
use operations::services::ServiceResolver;
use operations::{comment_codes, error_frames, infer, method_names, omitted_services};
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
    resolve_for(&mut emit::Options::default(), set, to_generate, options)
}

/// Like [`resolve`], but also sets the options in `emit` that depend on the schema.
///
/// # Errors
///
/// As [`resolve`].
pub fn resolve_for(
    emit: &mut emit::Options,
    set: &FileDescriptorSet,
    to_generate: &[String],
    options: &Options,
) -> Result<(Schema, Vec<Diagnostic>), Diagnostics> {
    let mut report = Report::default();
    let files = files::resolve(set, to_generate, options, &mut report);
    let decls = Decls::new(files, &mut report);
    externs::check(&decls, options, &mut report);
    let mut names = Names::new(&decls, options);
    name_conflicts::report(&decls, &names, emit, &mut report);
    let mut fields = FieldResolver::new(&decls, &names, options);
    let (mut messages, enums) = messages::resolve(&mut fields, &mut report);
    name_conflicts::report_fields(&decls, &messages, emit, &mut report);
    emit.extensions = extensions::apply(&mut fields, &mut messages, &mut report);
    let FieldResolver { text_in_bytes, redacted, used_bytes_rules, .. } = fields;
    emit.redacted = redacted;
    let kind = "bytes field, and is not the full name of a string field";
    unused::report("bytes", &options.bytes, &used_bytes_rules, kind, &mut report);
    let mut schema =
        Schema { files: model_files(&decls, &names), messages, enums, frames: Vec::new(), ..Schema::default() };
    externs::check_bytes_rules(&schema, &emit.extensions.declared, options, &used_bytes_rules, &mut report);
    kinds::apply(&decls, &mut schema, options, &mut report);
    let mut registry = CodeRegistry::default();
    frames::claim_declared(&decls, &schema, &mut registry, &mut report);
    let omitted =
        ServiceResolver::resolve(&decls, &names, options.codes.as_ref(), &mut schema, &mut registry, &mut report);
    for table in tables(&decls, options, &registry) {
        infer::Inference::new(&table, &mut names, &mut schema, &mut registry, &mut report).apply();
    }
    if emit.client || emit.server {
        omitted_services::report(&omitted, &mut report);
    }
    error_frames::report_unsent_errors(&schema, &registry, &mut report);
    method_names::apply(&mut schema, &mut names);
    name_conflicts::report_methods(&decls, &schema, &mut report);
    registry.finish(&mut schema);
    attributes::apply(options, &mut schema, &mut report);
    emit.json = emit.json.take().map(|_| json::json(&decls, text_in_bytes, &mut report));
    let generated_files = to_generate.iter().map(String::as_str);
    let all_files = decls.files.iter().map(|file| file.proto.name());
    let warnings = report.finish(generated_files.chain(all_files))?;
    Ok((schema, warnings))
}

fn model_files(decls: &Decls<'_>, names: &Names) -> Vec<File> {
    let files = decls.files.iter().zip(&names.files);
    files
        .map(|(decl, module)| File {
            name: decl.proto.name().to_owned(),
            module: module.clone(),
            docs: decl.locations.file_docs(),
            emit: decl.emit,
            messages: messages::emitted_messages(&decl.messages, names),
            enums: messages::emitted_enums(&decl.enums, names),
            services: Vec::new(),
        })
        .collect()
}

/// Returns the code tables to apply in addition to the schema's options. This is the table in `options`, if there is
/// one. Otherwise, it is the table in the comments of each file in which no message has a code.
fn tables(decls: &Decls<'_>, options: &Options, registry: &CodeRegistry) -> Vec<CodeTable> {
    if let Some(table) = &options.codes {
        return vec![table.clone()];
    }
    let has_codes = |file: &FileDecl<'_>| file.messages.iter().any(|id| registry.code_of(*id).is_some());
    let files = decls.files.iter().filter(|file| file.emit && !has_codes(file));
    files.map(|file| comment_codes::code_table(decls, file)).filter(|table| !table.rows.is_empty()).collect()
}

//! Finds the files whose types the emitted code names, although no code is emitted for these files.
//!
//! `files` follows the types of fields and methods, which the descriptors show. The other types that emitted code names
//! are known only in the resolved schema, because they depend on options, on code tables and on the settings.
//!
//! Invariant: a type counts only if the emitter names it with these settings. Otherwise, output that compiles would get
//! more modules.

use riak_codegen::emit::{self, Extension};
use riak_codegen::model::{FileId, Frame, Schema, Type};

use super::{Decls, TypeDecl};
use crate::lookup::with_enclosing_names;

/// Returns the files that are missing from the output, possibly with repetitions.
pub(crate) fn find(decls: &Decls<'_>, schema: &Schema, emit: &emit::Options) -> Vec<FileId> {
    let locations = named_types(decls, schema, emit).into_iter().filter_map(|ty| match ty {
        Type::Message(id) | Type::Group(id) => Some((schema.message(id).file, &schema.message(id).path)),
        Type::Enum(id) => Some((decls.enums[id.0].file, &schema.enumeration(id).path)),
        _ => None,
    });
    let missing = locations.filter(|(file, path)| path.root.is_none() && !schema.files[file.0].emit);
    missing.map(|(file, _)| file).collect()
}

/// Returns the types that the emitted code names for extensions, responses and frames.
fn named_types(decls: &Decls<'_>, schema: &Schema, emit: &emit::Options) -> Vec<Type> {
    let mut types = Vec::new();
    for extension in &emit.extensions.declared {
        let has_constant = emit.extensions.extensible.contains(&schema.message(extension.message).full_name)
            && !is_in_mapped_message(decls, schema, extension);
        if has_constant {
            types.push(Type::Message(extension.message));
        }
        // Without owned forms, a constant returns a message as its encoded fields.
        let is_named_by_constant = has_constant && (emit.owned || matches!(extension.field.ty, Type::Enum(_)));
        // The table for JSON names the types of all extensions.
        if is_named_by_constant || emit.json.is_some() {
            types.push(extension.field.ty);
        }
    }
    // Operations are emitted only with owned forms.
    if emit.owned {
        for operation in schema.services().flat_map(|service| &service.operations) {
            types.push(Type::Message(operation.response));
            types.extend(operation.alternatives.iter().map(|&(_, message)| Type::Message(message)));
        }
    }
    // `AnyMessage` has a variant for each frame. It is the only place that names the type of an error frame.
    if emit.codes {
        types.extend(schema.frames.iter().filter_map(Frame::body).map(Type::Message));
    }
    types
}

/// Reports whether an extension is declared inside a message of another crate, so that its constant is in that crate.
fn is_in_mapped_message(decls: &Decls<'_>, schema: &Schema, extension: &Extension) -> bool {
    let scope = with_enclosing_names(&extension.field.name).nth(1).and_then(|name| decls.symbol(name));
    matches!(scope, Some(TypeDecl::Message(id)) if schema.message(id).path.root.is_some())
}

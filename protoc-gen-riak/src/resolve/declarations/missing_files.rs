//! Finds the files whose types the emitted code names, although no code is emitted for these files.
//!
//! `files` follows the types of fields and methods, which the descriptors show. The other types that emitted code names
//! are known only in the resolved schema, because they depend on options, on code tables and on the settings.
//!
//! Invariant: a type counts only if the emitter names it with these settings. Otherwise, output that compiles would get
//! more modules.

use riak_codegen::emit;
use riak_codegen::model::{FileId, Frame, Schema, Type};

use super::Decls;

/// Returns the files that are missing from the output, possibly with repetitions.
pub(crate) fn find(decls: &Decls<'_>, schema: &Schema, emit: &emit::Options) -> Vec<FileId> {
    let locations = named_types(schema, emit).into_iter().filter_map(|ty| match ty {
        Type::Message(id) | Type::Group(id) => Some((schema.message(id).file, &schema.message(id).path)),
        Type::Enum(id) => Some((decls.enums[id.0].file, &schema.enumeration(id).path)),
        _ => None,
    });
    let missing = locations.filter(|(file, path)| path.root.is_none() && !schema.files[file.0].emit);
    missing.map(|(file, _)| file).collect()
}

/// Returns the types that the emitted code names for extensions, responses and frames.
fn named_types(schema: &Schema, emit: &emit::Options) -> Vec<Type> {
    let mut types = Vec::new();
    for extension in &emit.extensions.declared {
        let has_constant = emit.extensions.extensible.contains(&schema.message(extension.message).full_name);
        if has_constant {
            types.push(Type::Message(extension.message));
        }
        // The table for JSON also lists the extensions without a constant.
        if has_constant || emit.json.is_some() {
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

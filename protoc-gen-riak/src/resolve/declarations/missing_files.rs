//! Finds *missing* files: files that get no module, although the generated code refers to one of their types.
//!
//! For example, an imported file that only declares a custom option of the type `Policy` gets no module at first. If an
//! input file has `extend Policy { … }`, the constant of that extension refers to `Policy`, so the file is missing.
//!
//! The module [`files`](super::files) has already added the files with the types of fields and methods. The other
//! references depend on options, code tables and settings, so only the resolved schema shows them.
//!
//! Invariant: [`referenced_types`] has the same conditions as the emitter. If it omits a type, the output does not
//! compile. If it has too many, users get modules that they do not need. `tests/generating/option_types.rs` has cases
//! for both.

use std::collections::BTreeSet;

use riak_codegen::emit;
use riak_codegen::model::{Message, Schema, Type};

use super::Decls;
use super::externs::is_generated;

/// Returns the names of the missing files. The caller resolves the schema again with modules for them.
pub(crate) fn find<'a>(decls: &Decls<'a>, schema: &Schema, settings: &emit::Options) -> BTreeSet<&'a str> {
    let locations = referenced_types(schema, settings).into_iter().filter_map(|ty| match ty {
        Type::Message(id) | Type::Group(id) => Some((schema.message(id).file, &schema.message(id).path)),
        Type::Enum(id) => Some((decls.enums[id.0].file, &schema.enumeration(id).path)),
        _ => None,
    });
    // A path with a `root` is in another crate.
    let missing = locations.filter(|(file, path)| path.root.is_none() && !schema.files[file.0].emit);
    missing.map(|(file, _)| decls.files[file.0].proto.name()).collect()
}

/// Returns the types that the generated code refers to for extensions, responses and frames.
fn referenced_types(schema: &Schema, settings: &emit::Options) -> Vec<Type> {
    let mut types = Vec::new();
    for extension in &schema.extensions {
        let (extendee, value_type) = (extension.message, extension.field.ty);
        let has_constant = schema.message(extendee).extensible && is_generated_module(schema, &extension.path.module);
        if has_constant {
            types.push(Type::Message(extendee));
        }
        // With `owned=false`, a message value stays encoded, so the constant does not refer to the message's type.
        let constant_has_value_type = has_constant && (settings.owned || matches!(value_type, Type::Enum(_)));
        // The table for JSON refers to the value types of all extensions.
        if constant_has_value_type || settings.json {
            types.push(value_type);
        }
    }
    // With `owned=false`, no code is generated for operations.
    if settings.owned {
        for operation in schema.services().flat_map(|service| &service.operations) {
            types.push(Type::Message(operation.response));
            types.extend(operation.alternatives.iter().map(|&(_, message)| Type::Message(message)));
        }
    }
    // The generated enum `AnyMessage` has a variant for each frame. Nothing else refers to the type of an error frame.
    if settings.codes {
        types.extend(schema.frames.iter().filter_map(|frame| frame.message).map(Type::Message));
    }
    types
}

/// Reports whether `module` is generated for a file or a message. The module of a message of another crate is not.
fn is_generated_module(schema: &Schema, module: &[String]) -> bool {
    let is_module_of = |message: &Message| module.split_last() == Some((&message.nested_module, &message.path.module));
    schema.files.iter().any(|file| file.emit && file.module == module)
        || schema.messages.iter().any(|message| is_module_of(message) && is_generated(schema, message))
}

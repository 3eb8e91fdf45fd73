//! Resolves extensions: fields that an `extend` block adds to a message, which is called their *extendee*.
//!
//! The extendee's struct has no member for an extension. The value stays among the struct's unknown fields, and the
//! generator emits a constant with which programs read and write it. The constant is in the module of the extension's
//! *scope*, which is the file or message that contains the `extend` block:
//!
//! ```text
//! // In shop.proto:
//! extend Order { string note = 100; }                    // the constant shop::NOTE
//! message Gift { extend Order { bool wrapped = 101; } }  // the constant shop::gift::WRAPPED
//! ```

use std::collections::HashSet;

use riak_codegen::ident::{self, screaming_snake_case};
use riak_codegen::model::{EnumId, Extension, FileId, Message, MessageId, Presence, RustPath};

use super::fields::{FieldDecl, FieldResolver};
use super::names::Names;
use super::{DeclScope, Decls, TypeDecl};
use crate::builtin::is_options_or_feature_set;
use crate::descriptor::FieldDescriptorProto;
use crate::descriptor::field_descriptor_proto::Type;
use crate::features::Features;
use crate::path::{self, step};
use crate::resolve::report::Report;

/// A file or a message, with the extensions that it declares.
struct ExtensionScope<'a> {
    decl: DeclScope<'a>,
    extensions: Vec<ExtensionDecl<'a>>,
    /// The Rust module of the constants.
    module: Vec<String>,
    /// The enums in the same module.
    enums: &'a [EnumId],
}

struct ExtensionDecl<'a> {
    extendee: MessageId,
    field: FieldDecl<'a>,
}

/// Returns the extensions to emit, and sets [`Message::text_extensions`] and [`Message::extensible`] of each of the `messages`.
pub(crate) fn apply(resolver: &mut FieldResolver<'_>, messages: &mut [Message], report: &mut Report) -> Vec<Extension> {
    let decls = resolver.decls;
    let scopes = scopes(decls, resolver.names);
    record_utf8_extensions(&scopes, resolver, messages);

    let mut extensions = Vec::new();
    for mut scope in scopes.into_iter().filter(|scope| decls.files[scope.decl.file.0].emit) {
        // Custom options and features are extensions too, of messages such as `FieldOptions`. They get no constants.
        scope.extensions.retain(|extension| !is_options_or_feature_set(&messages[extension.extendee.0].full_name));
        warn_about_dropped_values(&scope.extensions, messages, report);
        extensions.extend(constants(&scope, resolver, report));
    }
    mark_extensible_messages(decls, messages);
    extensions
}

/// Returns all files and all messages as scopes.
fn scopes<'a>(decls: &'a Decls<'a>, names: &Names) -> Vec<ExtensionScope<'a>> {
    let mut scopes = Vec::new();
    for (index, file) in decls.files.iter().enumerate() {
        // Errors about the syntax or edition of a file have already been reported.
        let Ok(features) = Features::of_file(file.proto) else { continue };
        let decl = DeclScope { file: FileId(index), name: file.proto.package(), path: &[], features, oneofs: &[] };
        let extensions = extensions_in(decls, &decl, &file.proto.extension, path::file::EXTENSION);
        scopes.push(ExtensionScope { decl, extensions, module: names.files[index].clone(), enums: &file.enums });
    }
    for (message, message_names) in decls.messages.iter().zip(&names.messages) {
        let decl = message.scope();
        let extensions = extensions_in(decls, &decl, &message.proto.extension, path::message::EXTENSION);
        let module = message_names.path.module.iter().chain([&message_names.nested_module]).cloned().collect();
        scopes.push(ExtensionScope { decl, extensions, module, enums: &message.enums });
    }
    scopes
}

/// Returns those `protos` whose extendee is known. The descriptor of `scope` has them in its field `list_number`.
fn extensions_in<'a>(
    decls: &'a Decls<'a>,
    scope: &DeclScope<'_>,
    protos: &'a [FieldDescriptorProto],
    list_number: i32,
) -> Vec<ExtensionDecl<'a>> {
    let extensions = protos.iter().enumerate().filter_map(|(index, proto)| {
        let TypeDecl::Message(extendee) = decls.symbol(proto.extendee())? else { return None };
        Some(ExtensionDecl { extendee, field: FieldDecl::new(decls, scope, proto, [list_number, step(index)]) })
    });
    extensions.collect()
}

/// Gives each message the numbers of its extensions that must be UTF-8, so that its decoder can reject other values.
/// These are the `string` extensions, unless proto2 or the feature `utf8_validation` allows any bytes. Extensions from
/// files for which no code is emitted count too.
fn record_utf8_extensions(scopes: &[ExtensionScope<'_>], resolver: &FieldResolver<'_>, messages: &mut [Message]) {
    for scope in scopes {
        for ExtensionDecl { extendee, field } in &scope.extensions {
            let features = scope.decl.features.overridden_in(field.proto.options().features());
            // As for other fields, the user can turn a `string` into arbitrary bytes with the setting `bytes`.
            let is_string = field.proto.r#type() == Type::String && !resolver.has_own_bytes_rule(&field.full_name);
            if is_string && features.utf8_strings {
                messages[extendee.0].text_extensions.push(field.proto.number().unsigned_abs());
            }
        }
    }
    for message in messages {
        message.text_extensions.sort_unstable();
        message.text_extensions.dedup();
    }
}

/// Warns once for each extendee that keeps no unknown fields, because its decoder drops the values of `extensions`.
fn warn_about_dropped_values(extensions: &[ExtensionDecl<'_>], messages: &[Message], report: &mut Report) {
    let mut seen_extendees = HashSet::new();
    for first in extensions {
        let Message { full_name, unknown, .. } = &messages[first.extendee.0];
        if unknown.is_none() && seen_extendees.insert(first.extendee) {
            let dropped = extensions.iter().filter(|extension| extension.extendee == first.extendee);
            let names = dropped.map(|extension| extension.field.proto.name()).collect::<Vec<_>>().join(", ");
            let text = format!("the extensions {names} are dropped, since {full_name} keeps no unknown fields");
            report.warn(&first.field.name_location(), text);
        }
    }
}

/// Returns the constants for the extensions of a scope. An invalid extension is reported.
fn constants(scope: &ExtensionScope<'_>, resolver: &mut FieldResolver<'_>, report: &mut Report) -> Vec<Extension> {
    // An open enum is emitted as a tuple struct, whose name is also a function, and so would collide with a constant.
    let enum_names = scope.enums.iter().map(|id| resolver.names.enumeration(*id).name.clone());
    let mut unique_names = ident::Scope::with_taken(enum_names);
    let mut constants = Vec::new();
    for extension in &scope.extensions {
        let Some(mut field) = resolver.resolve(&extension.field, None, report) else { continue };
        if resolver.decls.messages[extension.extendee.0].proto.options().message_set_wire_format() {
            let text = "`message_set_wire_format` is not supported, so this extension gets no constant, and JSON and \
                        the text format leave it out: its value is an unknown field";
            report.warn(&extension.field.name_location(), text);
        }
        let name = unique_names.take(&screaming_snake_case(&field.name));
        field.name.clone_from(&extension.field.full_name);
        field.json_name.clone_from(&field.name);
        // A singular extension is either set or absent, even in proto3.
        if field.presence.is_singular() {
            field.presence = Presence::Explicit;
        }
        let path = RustPath { root: None, module: scope.module.clone(), name };
        constants.push(Extension { message: extension.extendee, path, field });
    }
    constants
}

/// Marks the messages that allow extensions, and have unknown fields in which to store them.
fn mark_extensible_messages(decls: &Decls<'_>, messages: &mut [Message]) {
    for (decl, message) in decls.messages.iter().zip(messages) {
        // A message set encodes its extensions in a legacy format, and not as fields with their numbers.
        let is_message_set = decl.proto.options().message_set_wire_format();
        message.extensible = !decl.proto.extension_range.is_empty() && !is_message_set && message.unknown.is_some();
    }
}

//! The files of a schema: their order, and whether code is emitted for them.
//!
//! Code is emitted for input files and their imports, with three exceptions: files that an extern path maps to another
//! crate, files that only mapped files import, and files that only declare options. The last two kinds are emitted if
//! the emitted code refers to one of their types. Files that only declare options are also emitted if there are no other
//! input files. Invariant: the result depends on the set of files and on the names of the files to generate, not on
//! their order.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::FileDecl;
use super::locations::Locations;
use crate::builtin::{DESCRIPTOR_FILE, is_options_or_feature_set};
use crate::descriptor::{DescriptorProto, FieldDescriptorProto, FileDescriptorProto, FileDescriptorSet};
use crate::lookup::{with_enclosing_names, without_dot};
use crate::resolve::options::Options;
use crate::resolve::options::foreign::{ForeignOptions, OptionDecl, check_copy_of_options};
use crate::resolve::report::{Report, SourceLocation};

/// Returns the files of a set in alphabetical order, except that each file comes after its imports. The lists of their
/// messages and enums are empty. Code is emitted for `needed_files` even if they only declare options.
pub(crate) fn resolve<'a>(
    set: &'a FileDescriptorSet,
    to_generate: &[String],
    needed_files: &BTreeSet<&str>,
    options: &Options,
    report: &mut Report,
) -> Vec<FileDecl<'a>> {
    let by_name: BTreeMap<&str, &FileDescriptorProto> = set.file.iter().map(|file| (file.name(), file)).collect();
    for name in to_generate.iter().filter(|name| !by_name.contains_key(name.as_str())) {
        let message = format!("{name} is to be generated, but is not among the files that were read");
        report.error(&SourceLocation::option(), message);
    }
    let root = |file: &FileDescriptorProto| options.extern_file(file.name(), file.package());
    let is_mapped = |name: &str| by_name.get(name).is_none_or(|file| root(file).is_some());
    let emitted = emitted_files(&by_name, to_generate, needed_files, &is_mapped);
    for file in emitted.iter().filter_map(|name| by_name.get(name)).filter(|file| declares_only_options(file)) {
        if file.message_type.is_empty() && file.enum_type.is_empty() {
            let location = SourceLocation::whole_file(file.name());
            report.warn(
                &location,
                "this file only declares options without types of their own, for which there is no code",
            );
        }
    }
    for file in by_name.values() {
        check_copy_of_options(file, report);
    }
    let option_decls: Vec<_> = by_name.values().flat_map(|file| OptionDecl::all_in(file)).collect();
    let files = imports_first(&by_name).into_iter().map(|proto| FileDecl {
        proto,
        locations: Locations::new(proto),
        foreign_options: ForeignOptions::resolve(proto, &by_name, &option_decls, report),
        emit: emitted.contains(proto.name()),
        root: root(proto).map(str::to_owned),
        messages: Vec::new(),
        enums: Vec::new(),
    });
    files.collect()
}

/// Sorts files so that each comes after the files that it imports.
fn imports_first<'a>(by_name: &BTreeMap<&str, &'a FileDescriptorProto>) -> Vec<&'a FileDescriptorProto> {
    let mut order = Vec::new();
    let mut seen = BTreeSet::new();
    // Files to visit, the next one last. The second value is whether the imports of the file have been visited.
    let mut stack: Vec<(&FileDescriptorProto, bool)> = by_name.values().rev().map(|file| (*file, false)).collect();
    while let Some((file, has_visited_imports)) = stack.pop() {
        if has_visited_imports {
            order.push(file);
        } else if seen.insert(file.name()) {
            stack.push((file, true));
            let imports: BTreeSet<&str> = file.dependency.iter().map(String::as_str).collect();
            stack.extend(imports.into_iter().rev().filter_map(|name| Some((*by_name.get(name)?, false))));
        }
    }
    order
}

/// Returns the names of the files for which code is emitted.
fn emitted_files<'a>(
    by_name: &BTreeMap<&'a str, &'a FileDescriptorProto>,
    to_generate: &'a [String],
    needed_files: &BTreeSet<&'a str>,
    is_mapped: &dyn Fn(&str) -> bool,
) -> BTreeSet<&'a str> {
    let types = by_name.iter().flat_map(|(&file, proto)| top_level_types(proto).map(move |(name, _)| (name, file)));
    let file_of_type: HashMap<String, &str> = types.collect();
    let file_of = |name| with_enclosing_names(name).find_map(|name| file_of_type.get(name));
    let mut emitted_files = BTreeSet::new();
    let declares_types = |name: &str| by_name.get(name).is_some_and(|file| !declares_only_options(file));
    let named_files = || to_generate.iter().map(String::as_str);
    let mut queue: Vec<&str> = named_files().filter(|name| declares_types(name)).collect();
    if queue.is_empty() {
        queue.extend(named_files());
    }
    queue.extend(needed_files);
    while let Some(name) = queue.pop() {
        if is_mapped(name) || !emitted_files.insert(name) {
            continue;
        }
        let Some(file) = by_name.get(name) else {
            continue;
        };
        let imports = file.dependency.iter().map(String::as_str);
        queue.extend(imports.filter(|import| declares_types(import)));
        queue.extend(file_references(file).into_iter().filter_map(file_of));
    }
    emitted_files
}

/// Reports whether a file only declares options: it extends the options in `descriptor.proto`, and all its types are
/// used by these extensions.
fn declares_only_options(file: &FileDescriptorProto) -> bool {
    if file.name() == DESCRIPTOR_FILE {
        return true;
    }
    let mut used_types: Vec<&str> = file
        .extension
        .iter()
        .filter(|field| is_options_or_feature_set(without_dot(field.extendee())))
        .map(FieldDescriptorProto::type_name)
        .collect();
    if used_types.is_empty() || used_types.len() < file.extension.len() || !file.service.is_empty() {
        return false;
    }
    let mut unused_types: HashMap<String, Option<&DescriptorProto>> = top_level_types(file).collect();
    while let Some(name) = used_types.pop() {
        // If a nested type is used, its outermost message counts as used.
        if let Some(Some(message)) = with_enclosing_names(name).find_map(|name| unused_types.remove(name)) {
            add_message_references(message, &mut used_types);
        }
    }
    unused_types.is_empty()
}

/// Returns the messages and enums at the top level of a file, by full name with a leading dot. The value is `None` for
/// an enum.
fn top_level_types(file: &FileDescriptorProto) -> impl Iterator<Item = (String, Option<&DescriptorProto>)> {
    let scope = if file.package().is_empty() { String::new() } else { format!(".{}", file.package()) };
    let messages = file.message_type.iter().map(|message| (message.name(), Some(message)));
    let enums = file.enum_type.iter().map(|declared| (declared.name(), None));
    messages.chain(enums).map(move |(name, message)| (format!("{scope}.{name}"), message))
}

/// Returns the types that the messages and services of a file use, as full names with a leading dot.
fn file_references(file: &FileDescriptorProto) -> Vec<&str> {
    let mut found = Vec::new();
    for message in &file.message_type {
        add_message_references(message, &mut found);
    }
    for method in file.service.iter().flat_map(|service| &service.method) {
        found.extend([method.input_type(), method.output_type()]);
    }
    found
}

/// Adds the types that a message and its nested messages use.
fn add_message_references<'a>(message: &'a DescriptorProto, found: &mut Vec<&'a str>) {
    let fields = message.field.iter();
    found.extend(fields.map(FieldDescriptorProto::type_name).filter(|name| !name.is_empty()));
    for nested in &message.nested_type {
        add_message_references(nested, found);
    }
}

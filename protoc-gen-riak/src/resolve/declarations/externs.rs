//! Checks the extern paths of a run against its schema.

use std::collections::HashSet;

use riak_codegen::model::{Message, Schema, Type};

use super::Decls;
use crate::lookup::{is_within, join, without_dot};
use crate::resolve::options::{Options, best_match, is_file, is_rust_path};
use crate::resolve::report::{Report, SourceLocation};

/// Reports targets that are not Rust paths, and rules that map nothing. Also reports a run in which all files are
/// mapped, and each generated file that a mapped file imports.
pub(crate) fn check(decls: &Decls<'_>, options: &Options, report: &mut Report) {
    for (path, target) in &options.extern_paths {
        let rule = format!("extern_path={path}={target}");
        if !is_rust_path(target) {
            let text = format!("{rule}: \"{target}\" is not a Rust path: write one such as ::riak_client");
            report.error(&SourceLocation::option(), text);
        } else if !is_used(decls, path) {
            let text =
                format!("{rule} has no effect: it matches no file (a/b.proto), package (.a.b) or type (.a.b.Type)");
            report.warn(&SourceLocation::option(), text);
        }
    }
    let mapped = decls.files.iter().rev().find_map(|file| Some((file.proto.name(), file.root.as_ref()?)));
    if let Some((name, root)) = mapped.filter(|_| decls.files.iter().all(|file| !file.emit)) {
        let text = format!(
            "nothing is generated: all files belong to other crates, such as {name}, which is mapped to {root}"
        );
        report.warn(&SourceLocation::option(), text);
    }
    let emitted: HashSet<&str> = decls.files.iter().filter(|file| file.emit).map(|file| file.proto.name()).collect();
    for file in &decls.files {
        let Some(root) = &file.root else { continue };
        for import in file.proto.dependency.iter().filter(|name| emitted.contains(name.as_str())) {
            let text = format!(
                "{import} is generated here, and {}, which imports it, is mapped to {root}: \
                 map {import} to it as well, or its types will be different ones",
                file.proto.name()
            );
            report.warn(&file.locations.whole_file(), text);
        }
    }
}

/// Reports whether this run generates the Rust type of a message.
pub(crate) fn is_generated(schema: &Schema, message: &Message) -> bool {
    schema.files[message.file.0].emit && message.path.root.is_none()
}

/// Warns about each rule of the setting `bytes` that names a message of another crate, or one of its fields. `matched`
/// has the indexes of the rules that match a field in any crate. The other rules already have a warning.
pub(crate) fn check_bytes_rules(schema: &Schema, options: &Options, matched: &HashSet<usize>, report: &mut Report) {
    let (generated, foreign): (Vec<_>, Vec<_>) = schema.messages.iter().partition(|it| is_generated(schema, it));
    let fields = generated.iter().flat_map(|message| message.fields.iter().map(|field| (&*message.full_name, field)));
    // The name of an extension is a full name already.
    let fields = fields.chain(schema.extensions.iter().map(|extension| ("", &extension.field)));
    let names = fields.filter(|(_, field)| field.ty == Type::Bytes).map(|(scope, field)| join(scope, &field.name));
    let effective: HashSet<usize> = names.filter_map(|name| Some(best_match(&options.bytes, &name)?.0)).collect();
    for (index, (path, _)) in options.bytes.iter().enumerate() {
        if matched.contains(&index)
            && !effective.contains(&index)
            && let Some(message) = foreign.iter().find(|message| is_within(without_dot(path), &message.full_name))
        {
            let text = format!(
                "the rule bytes={path} has no effect, because {} is not generated here: move the rule to the crate \
                 that generates it",
                message.full_name
            );
            report.warn(&SourceLocation::option(), text);
        }
    }
}

fn is_used(decls: &Decls<'_>, path: &str) -> bool {
    let is_package = |package: &str| !is_file(path) && is_within(package, without_dot(path));
    let mut files = decls.files.iter();
    let is_type = path.starts_with('.') && decls.symbol(path).is_some();
    is_type || files.any(|file| file.proto.name() == path || is_package(file.proto.package()))
}

#[cfg(test)]
mod tests {
    use crate::Config;

    #[test]
    fn a_dot_stands_for_the_packages_of_all_files() {
        let dir = tempfile::tempdir().unwrap();
        let schema = dir.path().join("a.proto");
        std::fs::write(&schema, "syntax = \"proto3\"; package p.q; message A {}").unwrap();
        let config = Config::new().extern_path(".", "::other").unwrap();
        let (_, warnings) = config.schema(&[&schema], &[dir.path()]).unwrap();
        let warnings: Vec<&str> = warnings.iter().map(|warning| warning.message.as_str()).collect();
        let expected = "nothing is generated: all files belong to other crates, such as a.proto, which is mapped to \
                        ::other";
        assert_eq!(warnings, [expected]);
    }
}

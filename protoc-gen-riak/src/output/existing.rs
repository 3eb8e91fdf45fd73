//! The files in the output directory before a run: which of them may be replaced, and what is lost with them.
//!
//! Invariant: a file is replaced only if it is empty or a generator has written it, so that no file that a person wrote
//! is lost.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use syn::Item;
use syn::ext::IdentExt;

use super::OutputFile;
use crate::{Diagnostic, Error};

/// The conventional mark of generated files.
const MARK: &[u8] = b"@generated";

/// The name that the header of this generator contains.
const OWN_NAME: &str = "protoc-gen-riak";

/// The number of lines at the start of a file that are searched for a mark. A mark need not be in the first line,
/// because some tools add a license above it.
const SEARCHED_LINES: usize = 20;

/// Code of earlier runs that a run removes, or no longer compiles.
#[derive(Debug, Default)]
pub(crate) struct LostOutput {
    pub(crate) warnings: Vec<Diagnostic>,
    /// The files that stay in the directory, although no module declares them any more.
    pub(crate) undeclared_files: Vec<PathBuf>,
}

/// Checks that each of `files` may be written into `dir`.
///
/// # Errors
///
/// Returns an error that names all files that would be lost.
pub(crate) fn check_replaceable(dir: &Path, files: &[OutputFile]) -> Result<(), Error> {
    // A file that cannot be read may be from a person.
    let may_be_written =
        |path: &PathBuf| path.symlink_metadata().is_err() || read_file(path).is_some_and(|text| is_replaceable(&text));
    let paths: Vec<PathBuf> =
        files.iter().map(|file| dir.join(&file.name)).filter(|path| !may_be_written(path)).collect();
    if paths.is_empty() { Ok(()) } else { Err(Error::NotGenerated { paths }) }
}

/// Returns which code of earlier runs is lost when `files` are written into `dir`.
pub(crate) fn lost_output(dir: &Path, files: &[OutputFile]) -> LostOutput {
    let names: BTreeSet<&str> = files.iter().map(|file| file.name.as_str()).collect();
    let schemas: BTreeSet<&str> = files.iter().filter_map(|file| schema_in_header(&file.text)).collect();
    let mut lost = LostOutput::default();
    for file in files {
        let path = dir.join(&file.name);
        let Some(old_text) = read_file(&path).filter(|text| text != file.text.as_bytes()) else { continue };
        let old_text = String::from_utf8_lossy(&old_text);
        let undeclared_files: Vec<String> = declared_files(&file.name, &old_text)
            .into_iter()
            .filter(|name| !names.contains(name.as_str()) && dir.join(name).exists())
            .collect();
        let texts = [
            other_generator_warning(&old_text),
            other_schema_warning(&old_text, &file.text, &schemas),
            undeclared_files_warning(&undeclared_files),
        ];
        let warning = |text| Diagnostic::new(path.display().to_string(), 0, 0, text);
        lost.warnings.extend(texts.into_iter().flatten().map(warning));
        lost.undeclared_files.extend(undeclared_files.iter().map(|name| dir.join(name)));
    }
    lost
}

fn other_generator_warning(old_text: &str) -> Option<String> {
    let is_empty = old_text.trim_start_matches('\u{feff}').trim().is_empty();
    let text = "this replaces the code of another generator: to keep both, write to another directory, and restore the \
                file";
    (!is_empty && !old_text.contains(OWN_NAME)).then(|| text.to_owned())
}

/// Returns a warning if a file had the code of another schema, which is lost. Nothing is lost if the other schema is in
/// `schemas`, because this run writes its code to another file.
fn other_schema_warning(old_text: &str, new_text: &str, schemas: &BTreeSet<&str>) -> Option<String> {
    let (old, new) = (schema_in_header(old_text)?, schema_in_header(new_text)?);
    (!schemas.contains(old)).then(|| {
        format!(
            "this replaces the code of {old} by that of {new}: to keep both, name both schemas in one run, or write to \
             another directory"
        )
    })
}

fn undeclared_files_warning(files: &[String]) -> Option<String> {
    (!files.is_empty()).then(|| {
        format!(
            "this no longer declares {}, from an earlier run: to keep these modules, name all schemas in one run, or \
             write to another directory; otherwise, delete the files",
            files.join(", ")
        )
    })
}

/// Reads a file. Returns `None` for a directory, a device or a dangling link.
fn read_file(path: &Path) -> Option<Vec<u8>> {
    path.is_file().then(|| fs::read(path).ok()).flatten()
}

/// Reports whether a file with this content may be replaced.
fn is_replaceable(content: &[u8]) -> bool {
    let text = content.strip_prefix("\u{feff}".as_bytes()).unwrap_or(content);
    let has_mark = |line: &[u8]| line.windows(MARK.len()).any(|window| window == MARK);
    text.trim_ascii().is_empty() || text.split(|byte| *byte == b'\n').take(SEARCHED_LINES).any(has_mark)
}

/// Returns the schema that the first line of a generated file names. [`header`](super::header) writes this line.
fn schema_in_header(text: &str) -> Option<&str> {
    let (_, rest) = text.lines().next()?.split_once("@generated by protoc-gen-riak ")?;
    let (_, schema) = rest.strip_suffix(". Do not edit.")?.split_once(" from ")?;
    Some(schema)
}

/// Returns the names of the module files that a generated file declares. `name` is the name of the generated file.
fn declared_files(name: &str, text: &str) -> Vec<String> {
    let module = name.strip_suffix(".rs").filter(|module| *module != "mod");
    let dir = module.map_or_default(|module| format!("{module}/"));
    let mut files = Vec::new();
    // The old text may not be Rust, for example after a merge conflict.
    if let Ok(file) = syn::parse_file(text) {
        add_declared_files(&file.items, &dir, &mut files);
    }
    files
}

/// Adds the files of the modules in `items`. `dir` is the directory of these files.
fn add_declared_files(items: &[Item], dir: &str, files: &mut Vec<String>) {
    for item in items {
        match item {
            Item::Mod(module) => {
                let name = module.ident.unraw();
                match &module.content {
                    Some((_, items)) => add_declared_files(items, &format!("{dir}{name}/"), files),
                    None => files.push(format!("{dir}{name}.rs")),
                }
            }
            // The root module declares its modules in a macro.
            Item::Macro(item) => {
                if let Ok(file) = item.mac.parse_body::<syn::File>() {
                    add_declared_files(&file.items, dir, files);
                }
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_empty_and_generated_files_are_replaceable() {
        let after = |lines: usize| format!("{}// @generated", "// License\r\n".repeat(lines));
        for text in [
            "",
            "\u{feff}",
            " \r\n",
            "// This file is @generated by protoc-gen-riak 0.1.0 from a.proto. Do not edit.\n",
            "\u{feff}// @generated",
            &after(19),
        ] {
            assert!(is_replaceable(text.as_bytes()), "{text:?}");
        }
        for text in ["fn main() {}", "\u{feff}fn main() {}", "\n\n//", "// generated", "\0", &after(20)] {
            assert!(!is_replaceable(text.as_bytes()), "{text:?}");
        }
        assert!(!is_replaceable(b"// caf\xe9\n"));
    }

    #[test]
    fn declared_modules_have_the_names_of_their_files() {
        let root = "/// mod docs;\npub mod a;\r\n#[allow(x)]\npub mod google {\n    pub mod protobuf {\n        pub mod any;\n    }\n    \
                    pub mod r#type;\n}\nmod message_code;\npub use message_code::MessageCode;\n";
        assert_eq!(
            declared_files("mod.rs", root),
            ["a.rs", "google/protobuf/any.rs", "google/type.rs", "message_code.rs"]
        );
        let in_macro = format!("macro_rules! _a {{ ($($item:item)*) => {{ $($item)* }} }}\n_a! {{\n{root}}}\n");
        assert_eq!(declared_files("mod.rs", &in_macro), declared_files("mod.rs", root));
        let module = "impl A {\n    fn a() {\n    }\n}\npub mod order {\n    pub struct B {\n    }\n}\npub mod part;\n";
        assert_eq!(declared_files("acme/stock.rs", module), ["acme/stock/part.rs"]);
    }
}

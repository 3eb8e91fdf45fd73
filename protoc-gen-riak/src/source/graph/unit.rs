//! [`Unit`]: one `.proto` file that the generator has read, with its syntax tree and the files that it imports.

use crate::builtin::{self, SERVICES_FILE};
use crate::source::ast::{File, ImportKind};
use crate::source::parser::ParsedFile;
use crate::source::text::SourceText;
use crate::{Diagnostic, encoding};

/// The reason why a file is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum UnitRole {
    /// The user has asked for code for this file.
    Input,
    /// The user has named this file as an overlay: it adds services and options to schemas that it imports. Unlike an
    /// input, it may refer to files and declarations that do not exist. Such parts are removed from it.
    Overlay,
    /// Another file imports this file.
    Import,
    /// The generator's built-in text of one of protobuf's own files, such as `google/protobuf/any.proto`.
    Standard,
}

pub(crate) struct Unit {
    pub(crate) source: SourceText,
    /// `None` if the file cannot be read, if its syntax or edition is unknown, or if it duplicates another unit.
    pub(crate) parsed: Option<ParsedFile>,
    pub(crate) role: UnitRole,
    /// One element for each import statement in `parsed`, in the same order: the index of the imported unit in
    /// `Graph::units`, or `None` for a missing file.
    pub(crate) imports: Vec<Option<usize>>,
}

impl Unit {
    /// Returns the syntax tree, if the file could be parsed.
    pub(crate) fn file(&self) -> Option<&File> {
        self.parsed.as_ref().map(|parsed| &parsed.file)
    }

    /// Returns the indexes of the units that this unit imports, for the kinds of import that `is_included` accepts.
    pub(super) fn imported_units(&self, is_included: impl Fn(ImportKind) -> bool) -> impl Iterator<Item = usize> {
        let imports = self.file().into_iter().flat_map(|file| &file.imports).zip(&self.imports);
        imports.filter(move |(import, _)| is_included(import.kind)).filter_map(|(_, unit)| *unit)
    }

    /// Reports whether the unit is an input file or an overlay, and not only an import.
    pub(crate) fn is_root(&self) -> bool {
        matches!(self.role, UnitRole::Input | UnitRole::Overlay)
    }

    /// Reports whether the unit is the built-in `riak_services.proto`, or an unchanged copy of it.
    pub(crate) fn is_built_in_services_file(&self) -> bool {
        self.source.name == SERVICES_FILE && builtin::is_built_in_text(SERVICES_FILE, self.source.text())
    }

    /// Reports whether all names that the unit declares or imports are known. They are not if an import is missing, or
    /// if a syntax error has made the parser skip an import or the rest of the file.
    pub(crate) fn is_complete(&self) -> bool {
        self.parsed.as_ref().is_some_and(|parsed| !parsed.skipped.may_declare_anything)
            && self.imports.iter().all(Option::is_some)
    }

    /// Creates an error at an offset. Returns `None` for a standard file, because that file is valid: an error there
    /// always follows from a user's file that declares the same names.
    pub(crate) fn error(&self, offset: usize, message: impl Into<String>) -> Option<Diagnostic> {
        (self.role != UnitRole::Standard).then(|| self.source.diagnose(offset, message))
    }

    /// Returns a warning if the comments of the file are not UTF-8.
    pub(crate) fn encoding_warning(&self) -> Option<Diagnostic> {
        let offset = self.source.is_lossy.then(|| self.source.text().find(char::REPLACEMENT_CHARACTER))??;
        Some(self.source.diagnose(offset, encoding::NOT_UTF_8_WARNING))
    }

    /// Returns an error if a comment hides the rest of the file. This happens with `//` if lines end with only a
    /// carriage return.
    pub(crate) fn hidden_rest_error(&self) -> Option<Diagnostic> {
        let text = self.source.text();
        // After the last token, there are only comments and white space.
        let mut rest = text[self.parsed.as_ref()?.end..].trim_start();
        // Block comments are skipped, because they may contain `//`, for example in a URL.
        while let Some(block) = rest.strip_prefix("/*") {
            rest = block.split_once("*/")?.1.trim_start();
        }
        let comment_offset = text.len() - rest.len();
        let hides_text = rest.starts_with("//") && !text.contains('\n') && rest.trim_end().contains('\r');
        let message = "this comment hides the rest of the file, because lines end with only a carriage return: save \
                       it with line feeds";
        hides_text.then(|| self.source.diagnose(comment_offset, message))
    }
}

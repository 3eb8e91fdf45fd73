//! Collects the errors and warnings of resolving a schema.
//!
//! Resolving continues after an error, so that a run reports all errors.

use std::collections::HashSet;

use crate::diagnostic::{Diagnostic, Diagnostics};

/// A position in a source file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct SourceLocation {
    /// The name of the file in import statements. Empty for errors in the options of a run.
    pub(crate) file: String,
    /// The line, counted from 1, or 0 if unknown.
    pub(crate) line: u32,
    /// The column, counted from 1, or 0 if unknown.
    pub(crate) column: u32,
    /// The [path](crate::path) of the declaration in the descriptor of the file, if there is one.
    pub(crate) path: Vec<i32>,
}

impl SourceLocation {
    /// Returns the position of errors in an option of the run, which have no file.
    pub(crate) fn option() -> Self {
        Self::default()
    }

    /// Returns a position with a file, but without a line.
    pub(crate) fn whole_file(name: &str) -> Self {
        Self { file: name.to_owned(), ..Self::default() }
    }

    /// Returns `file:line`, for a message that refers to a second position.
    pub(crate) fn short(&self) -> String {
        if self.line == 0 { self.file.clone() } else { format!("{}:{}", self.file, self.line) }
    }
}

/// The errors and warnings of one run.
#[derive(Debug, Default)]
pub(crate) struct Report {
    errors: Vec<Diagnostic>,
    /// The messages of `errors`.
    error_texts: HashSet<String>,
    warnings: Vec<(SourceLocation, String)>,
}

impl Report {
    /// Reports an error.
    pub(crate) fn error(&mut self, location: &SourceLocation, message: impl Into<String>) {
        let error = diagnostic(location, message);
        self.error_texts.insert(error.message.clone());
        self.errors.push(error);
    }

    /// Reports an error that several declarations have in common, such as the invalid code of a message, at the first
    /// of them only.
    pub(crate) fn error_once(&mut self, location: &SourceLocation, text: String) {
        if !self.error_texts.contains(&text) {
            self.error(location, text);
        }
    }

    /// Reports a warning, for example about an inferred operation or an omitted part.
    pub(crate) fn warn(&mut self, location: &SourceLocation, message: impl Into<String>) {
        self.warnings.push((location.clone(), message.into()));
    }

    pub(crate) fn has_errors(&self) -> bool {
        !self.errors.is_empty()
    }

    /// Removes the warnings at the positions that `is_dropped` accepts.
    pub(crate) fn drop_warnings(&mut self, is_dropped: impl Fn(&SourceLocation) -> bool) {
        self.warnings.retain(|(location, _)| !is_dropped(location));
    }

    /// Returns the warnings, or the errors if there are any, sorted in the order of `files`.
    pub(crate) fn finish<'a>(
        self,
        files: impl Iterator<Item = &'a str> + Clone,
    ) -> Result<Vec<Diagnostic>, Diagnostics> {
        if !self.errors.is_empty() {
            return Err(Diagnostics::sorted(self.errors, files));
        }
        let warnings = self.warnings.into_iter().map(|(location, message)| diagnostic(&location, message));
        Ok(Diagnostics::sorted(warnings.collect(), files).into_iter().collect())
    }
}

/// Creates an error or warning at a position.
pub(super) fn diagnostic(location: &SourceLocation, message: impl Into<String>) -> Diagnostic {
    Diagnostic::new(location.file.clone(), location.line, location.column, message)
}

//! Errors and warnings about a schema, with their positions.
//!
//! Invariant: a [`Diagnostics`] is sorted by file (in the order in which the files were given), then by line, then by
//! column. If it is returned as an error, it has at least one entry.

use std::collections::HashMap;
use std::error::Error;
use std::fmt;

use crate::printable::{printable, shortened};

/// An error or warning at a position in a source file.
///
/// Displays as `file:line:column: message`. Unknown parts of the position are left out. Control characters are
/// escaped, so that the text is a single line.
///
/// ```
/// let error = protoc_gen_riak::Diagnostic::new("shop.proto", 3, 7, "there is no type `Itm`");
/// assert_eq!(error.to_string(), "shop.proto:3:7: there is no type `Itm`");
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Diagnostic {
    /// The file, as it was given to the generator, or empty if unknown.
    pub file: String,
    /// The line, counted from 1, or 0 if unknown.
    pub line: u32,
    /// The column, counted from 1, or 0 if unknown. In errors about options and codes, the column counts bytes, and a
    /// tab advances to the next multiple of 8, as in `protoc`. In all other errors, the column counts characters.
    pub column: u32,
    /// The description of the problem and how to solve it, in lower case.
    pub message: String,
}

impl Diagnostic {
    /// Creates an error or warning. Shortens a message to about 500 bytes, because it may quote a long input.
    #[must_use]
    pub fn new(file: impl Into<String>, line: u32, column: u32, message: impl Into<String>) -> Self {
        Self { file: file.into(), line, column, message: shortened(&message.into()) }
    }

    /// Creates a warning about a whole file that lists names from Riak's schemas, and is therefore not shortened.
    pub(crate) fn with_list(file: &str, message: String) -> Self {
        Self { file: file.to_owned(), line: 0, column: 0, message }
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.file.is_empty() {
            // A file without a line may not exist, so its name can be any long argument.
            let file = if self.line == 0 { &shortened(&self.file) } else { &self.file };
            write!(f, "{}:", printable(file))?;
            if self.line != 0 {
                write!(f, "{}:", self.line)?;
                if self.column != 0 {
                    write!(f, "{}:", self.column)?;
                }
            }
            f.write_str(" ")?;
        }
        f.write_str(&printable(&self.message))
    }
}

/// All errors of a run, sorted by file, line and column.
///
/// Displays one error on each line.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Diagnostics(Vec<Diagnostic>);

impl Diagnostics {
    /// Sorts errors by file, line and column. Files have the order of `files`. Other files follow in the order in which
    /// `errors` first names them. Duplicates are removed.
    #[must_use]
    pub fn sorted<'a>(mut errors: Vec<Diagnostic>, files: impl IntoIterator<Item = &'a str>) -> Self {
        let mut order: HashMap<String, usize> = HashMap::new();
        let others = errors.iter().map(|error| error.file.clone());
        for file in files.into_iter().map(str::to_owned).chain(others) {
            let next = order.len();
            order.entry(file).or_insert(next);
        }
        errors.sort_by_cached_key(|error| (order[&error.file], error.line, error.column, error.message.clone()));
        errors.dedup();
        Self(errors)
    }

    /// Returns the errors.
    #[must_use]
    pub fn as_slice(&self) -> &[Diagnostic] {
        &self.0
    }

    /// Reports whether there are no errors.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the number of errors.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Iterates over the errors in order.
    pub fn iter(&self) -> std::slice::Iter<'_, Diagnostic> {
        self.0.iter()
    }
}

impl From<Diagnostic> for Diagnostics {
    fn from(error: Diagnostic) -> Self {
        Self(vec![error])
    }
}

impl IntoIterator for Diagnostics {
    type Item = Diagnostic;
    type IntoIter = std::vec::IntoIter<Diagnostic>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a> IntoIterator for &'a Diagnostics {
    type Item = &'a Diagnostic;
    type IntoIter = std::slice::Iter<'a, Diagnostic>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl fmt::Display for Diagnostics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, error) in self.0.iter().enumerate() {
            if index > 0 {
                f.write_str("\n")?;
            }
            error.fmt(f)?;
        }
        Ok(())
    }
}

impl Error for Diagnostics {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_parts_of_a_position_are_not_shown() {
        let shown = |line, column| Diagnostic::new("a.proto", line, column, "no").to_string();
        assert_eq!(shown(3, 7), "a.proto:3:7: no");
        assert_eq!(shown(3, 0), "a.proto:3: no");
        assert_eq!(shown(0, 0), "a.proto: no");
        assert_eq!(Diagnostic::new("", 0, 0, "no").to_string(), "no");
    }

    #[test]
    fn errors_are_sorted_in_the_given_order_of_files() {
        let at = |file, line, column| Diagnostic::new(file, line, column, "x");
        let errors = vec![
            at("z.proto", 1, 1),
            at("b.proto", 9, 1),
            at("a.proto", 2, 2),
            at("b.proto", 1, 5),
            at("a.proto", 2, 1),
            at("a.proto", 2, 2),
        ];
        let sorted = Diagnostics::sorted(errors, ["b.proto", "a.proto"]);
        assert_eq!(
            sorted.to_string(),
            "b.proto:1:5: x\nb.proto:9:1: x\na.proto:2:1: x\na.proto:2:2: x\nz.proto:1:1: x"
        );
        assert_eq!(sorted.len(), 5);
    }
}

//! The positions and comments of a file's declarations.
//!
//! A path without a position has the position of the nearest enclosing declaration, so that errors are located as
//! precisely as possible.

use std::collections::HashMap;

use super::docs;
use crate::descriptor::FileDescriptorProto;
use crate::descriptor::source_code_info::Location;
use crate::path::{NAME, child, file};
use crate::resolve::report::SourceLocation;
use riak_codegen::model::Docs;

/// The positions and comments in one file.
#[derive(Debug)]
pub(crate) struct Locations<'a> {
    file: &'a str,
    by_path: HashMap<&'a [i32], &'a Location>,
    first_statement: Option<&'a Location>,
}

impl<'a> Locations<'a> {
    pub(crate) fn new(file: &'a FileDescriptorProto) -> Self {
        let mut by_path = HashMap::new();
        for location in &file.source_code_info().location {
            // An option that is set in several statements has the position of the first statement.
            by_path.entry(location.path.as_slice()).or_insert(location);
        }
        let statements = file.source_code_info().location.iter().filter(|location| !location.path.is_empty());
        let first_statement = statements.min_by_key(|location| (location.span.first(), location.span.get(1)));
        Self { file: file.name(), by_path, first_statement }
    }

    /// Returns the position of a path, or of the nearest enclosing path.
    pub(crate) fn find(&self, path: &[i32]) -> SourceLocation {
        let mut enclosing_paths = (1..=path.len()).rev().map(|len| &path[..len]);
        let start = enclosing_paths.find_map(|enclosing| Self::start(self.by_path.get(enclosing)?));
        let (line, column) = start.unwrap_or_default();
        SourceLocation { file: self.file.to_owned(), line, column, path: path.to_vec() }
    }

    /// Returns the position of a declaration's name, for example of a message or a method.
    pub(crate) fn name_location(&self, path: &[i32]) -> SourceLocation {
        self.find(&child(path, &[NAME]))
    }

    /// Returns a position with the file, but without a line.
    pub(crate) fn whole_file(&self) -> SourceLocation {
        SourceLocation::whole_file(self.file)
    }

    /// Returns the line and the column at which a location starts.
    fn start(location: &Location) -> Option<(u32, u32)> {
        let [line, column, ..] = location.span[..] else { return None };
        Some((u32::try_from(line).ok()? + 1, u32::try_from(column).ok()? + 1))
    }

    /// Returns the comments before and after a declaration.
    pub(crate) fn docs(&self, path: &[i32]) -> Docs {
        self.by_path
            .get(path)
            .map_or_default(|location| docs::from_comments(location.leading_comments(), location.trailing_comments()))
    }

    /// Returns the comment about the whole file. This is the comment at its `syntax`, `edition` or `package` statement,
    /// or otherwise the first detached comment above the first statement. Copyright notices are skipped.
    pub(crate) fn file_docs(&self) -> Docs {
        let statements = [file::SYNTAX, file::EDITION, file::PACKAGE];
        let at_statements = statements
            .iter()
            .filter_map(|&number| self.by_path.get(&[number][..]))
            .flat_map(|location| location.leading_comments.iter().chain(&location.leading_detached_comments));
        at_statements
            .chain(self.first_statement.into_iter().flat_map(|location| &location.leading_detached_comments))
            .find(|comment| !is_license(comment))
            .map_or_default(|comment| docs::from_comment(comment))
    }
}

fn is_license(comment: &str) -> bool {
    let comment = comment.to_ascii_lowercase();
    ["copyright", "licensed under", "spdx-license"].iter().any(|word| comment.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn location(path: &[i32], span: &[i32]) -> Location {
        Location { path: path.to_vec(), span: span.to_vec(), ..Location::default() }
    }

    fn file(locations: Vec<Location>) -> FileDescriptorProto {
        let mut file = FileDescriptorProto { name: Some("a.proto".to_owned()), ..Default::default() };
        file.source_code_info.get_or_insert_default().location = locations;
        file
    }

    #[test]
    fn path_without_a_position_has_the_position_of_the_enclosing_path() {
        let file = file(vec![
            location(&[], &[0, 0, 9, 0]),
            location(&[4, 0], &[2, 0, 4, 1]),
            location(&[4, 0, 1], &[2, 8, 11]),
        ]);
        let locations = Locations::new(&file);
        let at = |path: &[i32]| {
            let position = locations.find(path);
            (position.line, position.column)
        };
        assert_eq!(at(&[4, 0, 2, 7]), (3, 1));
        assert_eq!(at(&[4, 0, 1]), (3, 9));
        // An error about the whole file has no line.
        assert_eq!(at(&[6, 0]), (0, 0));
        assert_eq!(locations.name_location(&[4, 0]).column, 9);
        assert_eq!(locations.find(&[4, 0]).short(), "a.proto:3");
    }

    #[test]
    fn license_is_not_the_file_documentation() {
        let mut first = location(&[4, 0], &[9, 0, 10, 1]);
        first.leading_detached_comments = vec![" Copyright 2010.\n".to_owned(), " About gets.\n".to_owned()];
        let mut syntax = location(&[12], &[0, 0, 10]);
        assert_eq!(Locations::new(&file(vec![first.clone()])).file_docs().lines, ["About gets."]);
        syntax.leading_comments = Some(" Frames.\n".to_owned());
        assert_eq!(Locations::new(&file(vec![first, syntax])).file_docs().lines, ["Frames."]);
    }
}

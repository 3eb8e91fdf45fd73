//! The types that the built-in files declare, so that an error can name the file to import.

use std::collections::HashMap;

use crate::builtin::STANDARD_FILES;
use crate::lookup::{join, last_part};

/// These files describe schemas. A short name such as `Type` or `Field` is rarely meant to be one of their messages.
const FILES_ABOUT_SCHEMAS: [&str; 4] = ["/api.proto", "/descriptor.proto", "/source_context.proto", "/type.proto"];

/// The top-level types of the built-in files: the file and the full name of each type, by the last part of the name.
pub(super) struct BuiltinTypes(HashMap<String, Vec<(String, String)>>);

impl BuiltinTypes {
    /// Finds the types in `builtin`, which has the names and texts of files, and in the standard files.
    pub(super) fn new(builtin: &[(&str, &str)]) -> Self {
        let mut types: HashMap<_, Vec<_>> = HashMap::new();
        for &(file, text) in builtin.iter().chain(STANDARD_FILES) {
            let package = text.lines().find_map(|line| line.strip_prefix("package ")?.strip_suffix(';'));
            let declarations =
                text.lines().filter_map(|line| line.strip_prefix("message ").or_else(|| line.strip_prefix("enum ")));
            for name in declarations.filter_map(|rest| rest.split([' ', '{']).next()) {
                types
                    .entry(name.to_owned())
                    .or_default()
                    .push((file.to_owned(), join(package.unwrap_or_default(), name)));
            }
        }
        Self(types)
    }

    /// Returns the file that declares a type, and the type's full name. `name` is the full name or its last part.
    pub(super) fn find(&self, name: &str) -> Option<(&str, &str)> {
        let name = name.trim_start_matches('.');
        let is_common = |file: &str| !FILES_ABOUT_SCHEMAS.iter().any(|about| file.ends_with(about));
        let mut types =
            self.0.get(last_part(name))?.iter().map(|(file, full_name)| (file.as_str(), full_name.as_str()));
        types.find(|(file, full_name)| name == *full_name || (!name.contains('.') && is_common(file)))
    }
}

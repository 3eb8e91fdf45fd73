//! The options of a run, and the options in a schema.
//!
//! This file has the options of a run that change the model. `codes` reads the message-code table, which one of these
//! options sets. `annotations` reads Riak's options in a schema, `foreign` distinguishes them from other options with
//! the same numbers, and `descriptor_features` reads the features of protobuf's editions.
//!
//! If several path rules match a declaration, the rule with the longest path applies. If the paths are equally long,
//! the last rule applies. All rules are matched here, except for the rules for attributes.

pub(crate) mod annotations;
pub(crate) mod codes;
mod descriptor_features;
pub(crate) mod foreign;

use std::path::Path;

use riak_codegen::model::{Attribute, BytesType};

use crate::lookup::{is_within, without_dot};
use codes::CodeTable;

/// The options for resolving a schema. Each field is also a plugin parameter, a flag and a method of the same name.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The names of the services, methods and messages to generate. Empty for all.
    pub only: Vec<String>,
    /// A message-code table that accompanies the schema.
    pub codes: Option<CodeTable>,
    /// Types that another crate has already generated. The key is a file (`riak_kv.proto`), a package
    /// (`.google.protobuf`), or a message or enum (`.riak.Foo`). The value is the module that contains the other
    /// crate's schema modules (`::riak_client`). For a single type, it may also be the path of that type
    /// (`::my_types::Foo`).
    pub extern_paths: Vec<(String, String)>,
    /// Rust types of `bytes` fields, by path: `.` for all fields, `.pkg`, `.pkg.Msg` or `.pkg.Msg.field`.
    pub bytes: Vec<(String, BytesType)>,
    /// Whether messages store unknown fields, by the same paths as in `bytes`. The default is true.
    pub unknown_fields: Vec<(String, bool)>,
    /// Attributes of messages, enums and oneofs, by path. Unlike for the other rules, all matching rules apply, and a
    /// rule with the full name of a type applies only to that type.
    pub type_attributes: Vec<(String, Vec<Attribute>)>,
    /// Attributes of messages only, with the same rules as `type_attributes`.
    pub message_attributes: Vec<(String, Vec<Attribute>)>,
    /// Attributes of fields, of members that hold oneofs, and of enum values, with the same rules as `type_attributes`.
    pub field_attributes: Vec<(String, Vec<Attribute>)>,
}

/// Returns the index and the value of the rule that applies to a full name.
pub(crate) fn best_match<'a, T: 'a>(
    rules: impl IntoIterator<Item = &'a (String, T)>,
    name: &str,
) -> Option<(usize, &'a T)> {
    rules
        .into_iter()
        .enumerate()
        .filter(|(_, (path, _))| is_within(name, without_dot(path)))
        .max_by_key(|(index, (path, _))| (without_dot(path).len(), *index))
        .map(|(index, (_, value))| (index, value))
}

/// The target of an extern path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ExternTarget {
    /// The root module of generated code in another crate. Below this module, the type has the same path as it would
    /// have in the code being generated.
    Root(String),
    /// A type of another crate: the path of its module, and its name.
    Type(String, String),
}

impl Options {
    /// Returns the crate root that a whole file is mapped to.
    pub(crate) fn extern_file(&self, file: &str, package: &str) -> Option<&str> {
        let by_name = self.extern_paths.iter().rev().find(|(path, _)| path == file).map(|(_, root)| root);
        let by_package = || {
            // A path that is longer than the package names a type, and does not match.
            let others = self.extern_paths.iter().filter(|(path, _)| !is_file(path));
            best_match(others, package).map(|(_, root)| root)
        };
        by_name.or_else(by_package).map(String::as_str)
    }

    /// Returns the target of an extern path for this type.
    pub(crate) fn extern_type(&self, full_name: &str) -> Option<ExternTarget> {
        let (_, target) = self.extern_paths.iter().rev().find(|(path, _)| path.strip_prefix('.') == Some(full_name))?;
        let is_type = |name: &str| name.starts_with(|c: char| c.is_ascii_uppercase());
        let of_type = target.rsplit_once("::").filter(|(module, name)| !module.is_empty() && is_type(name));
        Some(match of_type {
            Some((module, name)) => ExternTarget::Type(module.to_owned(), name.to_owned()),
            None => ExternTarget::Root(target.clone()),
        })
    }
}

/// Reports whether an extern path is the name of a file. Packages have a leading dot, because a package may also be
/// called `riak.proto`.
pub(crate) fn is_file(path: &str) -> bool {
    !path.starts_with('.') && Path::new(path).extension().is_some_and(|end| end == "proto")
}

/// Reports whether a path can precede a type's name: identifiers joined by `::`, optionally with a leading `::`.
pub(crate) fn is_rust_path(path: &str) -> bool {
    let is_name = |segment: &str| {
        let plain = segment.strip_prefix("r#").unwrap_or(segment);
        // The character check is needed because the parser also accepts white space and comments.
        plain.chars().all(|char| char.is_alphanumeric() || char == '_') && syn::parse_str::<syn::Ident>(segment).is_ok()
    };
    if let Some(absolute) = path.strip_prefix("::") {
        return absolute.split("::").all(is_name);
    }
    let mut segments = path.split("::");
    let first = segments.next().unwrap_or_default();
    match first {
        "crate" => segments.all(is_name),
        "self" | "super" => segments.skip_while(|segment| *segment == "super").all(is_name),
        _ => is_name(first) && segments.all(is_name),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rules<T: Copy>(rules: &[(&str, T)]) -> Vec<(String, T)> {
        rules.iter().map(|&(path, value)| (path.to_owned(), value)).collect()
    }

    #[test]
    fn the_rule_with_the_longest_path_applies() {
        let rules = rules(&[(".", 1), (".p.M", 2), ("p.M.f", 3), (".p", 4), (".", 5)]);
        let value_for = |name| best_match(&rules, name).map(|(_, value)| *value);
        assert_eq!(value_for("p.M.f"), Some(3));
        assert_eq!(value_for("p.M.g"), Some(2));
        assert_eq!(value_for("p.Mx"), Some(4));
        assert_eq!(value_for("q"), Some(5));
        assert_eq!(best_match::<()>(&[], "q"), None);
    }

    #[test]
    fn extern_paths_match_files_packages_and_types() {
        let options = Options {
            extern_paths: [
                ("riak_kv.proto", "::riak_client"),
                (".google.protobuf", "::known"),
                (".p.Foo", "::own::types::Foo"),
                (".p.Bar", "::own"),
                (".p.Own", "::Own"),
            ]
            .map(|(path, target)| (path.to_owned(), target.to_owned()))
            .to_vec(),
            ..Options::default()
        };
        assert_eq!(options.extern_file("riak_kv.proto", ""), Some("::riak_client"));
        assert_eq!(options.extern_file("google/protobuf/any.proto", "google.protobuf"), Some("::known"));
        assert_eq!(options.extern_file("p.proto", "p"), None);
        assert_eq!(options.extern_type("p.Foo"), Some(ExternTarget::Type("::own::types".to_owned(), "Foo".to_owned())));
        assert_eq!(options.extern_type("p.Bar"), Some(ExternTarget::Root("::own".to_owned())));
        assert_eq!(options.extern_type("p.Baz"), None);
        // A package with the name of a file, and a crate with the name of a type.
        assert_eq!(options.extern_file("own.proto", "riak_kv.proto"), None);
        assert_eq!(options.extern_type("p.Own"), Some(ExternTarget::Root("::Own".to_owned())));
    }

    #[test]
    fn rust_paths_are_recognised() {
        assert!(is_rust_path("::riak_client"));
        assert!(is_rust_path("crate::r#gen::x"));
        assert!(is_rust_path("crate::gen"));
        assert!(is_rust_path("crate"));
        assert!(is_rust_path("super::super::x"));
        assert!(is_rust_path("r#fn::x"));
        assert!(!is_rust_path(""));
        assert!(!is_rust_path("::"));
        assert!(!is_rust_path("a-b"));
        assert!(!is_rust_path("a::"));
        assert!(!is_rust_path("a::fn"));
        assert!(!is_rust_path("a::crate"));
        assert!(!is_rust_path("::self::a"));
        assert!(!is_rust_path("a ::b"));
    }
}

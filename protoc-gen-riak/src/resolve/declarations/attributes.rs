//! Attributes that the generator's settings add to generated declarations.
//!
//! A rule whose path matches no declaration is an error, because code that relies on the attributes would not compile.
//! Only `.` and `.unknown_fields` may match nothing, because they name no part of the schema.

use std::collections::{BTreeMap, BTreeSet};

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use riak_codegen::model::{Attribute, Attributes, EnumId, MessageId, Schema};
use riak_codegen::suggest::did_you_mean;
use syn::parse::Parser;

use super::messages::UNKNOWN_FIELDS;
use crate::lookup::{is_within, join, scopes, without_dot};
use crate::resolve::options::Options;
use crate::resolve::report::{Report, SourceLocation};

/// Parses one or more attributes, such as `#[derive(Eq, Hash)]`.
///
/// # Errors
///
/// Returns an error message that says what to write.
pub(crate) fn parse(text: &str) -> Result<Vec<Attribute>, String> {
    let error = || format!("{text} is not an attribute: write one such as #[derive(Eq, Hash)]");
    let tokens: TokenStream = text.parse().map_err(|_| error())?;
    if syn::Attribute::parse_outer.parse2(tokens.clone()).map_err(|_| error())?.is_empty() {
        return Err(error());
    }
    // Each attribute is a `#` and a group in brackets.
    let attribute_in_brackets = |token| match token {
        TokenTree::Group(group) => Some(attribute(&group.stream())),
        _ => None,
    };
    Ok(tokens.into_iter().filter_map(attribute_in_brackets).collect())
}

/// Returns the attribute with this text in its brackets.
fn attribute(inside: &TokenStream) -> Attribute {
    let parts: Vec<TokenTree> = inside.clone().into_iter().collect();
    match parts.as_slice() {
        [TokenTree::Ident(name), TokenTree::Group(traits)]
            if name == "derive" && traits.delimiter() == Delimiter::Parenthesis =>
        {
            let traits = traits.stream().to_string();
            let paths = traits.split(',').map(|path| path.split_whitespace().collect::<String>());
            Attribute::Derive(paths.filter(|path| !path.is_empty()).collect())
        }
        _ => Attribute::Other(format!("#[{inside}]")),
    }
}

/// Adds the attributes of the options to the schema.
pub(crate) fn apply(options: &Options, schema: &mut Schema, report: &mut Report) {
    let Options { type_attributes, message_attributes, field_attributes, .. } = options;
    if [type_attributes, message_attributes, field_attributes].into_iter().all(Vec::is_empty) {
        return;
    }
    let mut names = GeneratedNames::default();
    for file in schema.files.iter().filter(|file| file.emit) {
        names.collect(schema, &file.messages, &file.enums);
    }
    let mut attributes = Attributes::default();
    let mut add = |added: &mut AttributesByName,
                   setting: &str,
                   rules: &[Rule],
                   kind: &str,
                   names: &BTreeSet<String>,
                   with_unknown_fields: &[String]| {
        for (path, attributes) in rules {
            let mut matching_names: Vec<String> = matching_names(path, names).into_iter().cloned().collect();
            // A schema may declare the name `unknown_fields` itself. That declaration takes precedence.
            if matching_names.is_empty() {
                matching_names = unknown_fields_members(path, with_unknown_fields);
            }
            let is_for_any_schema = path == "." || (kind == "field" && without_dot(path) == UNKNOWN_FIELDS);
            if matching_names.is_empty() && !is_for_any_schema {
                let path = without_dot(path);
                let hint = did_you_mean(path, names.iter().map(String::as_str));
                let text =
                    format!("{setting}=.{path}: no {kind} with this name, or with a name below it, is generated{hint}");
                report.error(&SourceLocation::option(), text);
            }
            for name in matching_names {
                added.entry(name).or_default().extend_from_slice(attributes);
            }
        }
    };
    let Attributes { types, members } = &mut attributes;
    add(types, "type_attribute", type_attributes, "type", &names.types, &[]);
    add(types, "message_attribute", message_attributes, "message", &names.messages, &[]);
    add(members, "field_attribute", field_attributes, "field", &names.members, &names.with_unknown_fields);
    schema.attributes = attributes;
}

type Rule = (String, Vec<Attribute>);

/// The attributes of each declaration.
type AttributesByName = BTreeMap<String, Vec<Attribute>>;

/// If a path is the full name of a declaration, returns that name. Otherwise, returns all names below the path.
fn matching_names<'n>(path: &str, names: &'n BTreeSet<String>) -> Vec<&'n String> {
    let path = without_dot(path);
    match names.get(path) {
        Some(name) => vec![name],
        None => names.iter().filter(|name| is_within(name, path)).collect(),
    }
}

/// If a path is `SCOPE.unknown_fields`, returns the member that holds unknown fields for each of `messages` at or below
/// the scope.
fn unknown_fields_members(path: &str, messages: &[String]) -> Vec<String> {
    let is_matched = |message: &&String| scopes(message).any(|scope| join(scope, UNKNOWN_FIELDS) == without_dot(path));
    messages.iter().filter(is_matched).map(|message| join(message, Attributes::UNKNOWN_FIELDS)).collect()
}

/// The names of the generated declarations.
#[derive(Default)]
struct GeneratedNames {
    /// Messages, enums and oneofs.
    types: BTreeSet<String>,
    messages: BTreeSet<String>,
    members: BTreeSet<String>,
    /// The messages that have a member for unknown fields.
    with_unknown_fields: Vec<String>,
}

impl GeneratedNames {
    fn collect(&mut self, schema: &Schema, messages: &[MessageId], enums: &[EnumId]) {
        for item in enums.iter().map(|&id| schema.enumeration(id)) {
            self.types.insert(item.full_name.clone());
            self.members.extend(item.values.iter().map(|value| format!("{}.{}", item.full_name, value.name)));
        }
        for &id in messages {
            let message = schema.message(id);
            let inside = |name: &String| format!("{}.{name}", message.full_name);
            self.types.insert(message.full_name.clone());
            self.messages.insert(message.full_name.clone());
            self.types.extend(message.oneofs.iter().map(|oneof| inside(&oneof.name)));
            self.members.extend(message.fields.iter().map(|field| inside(&field.name)));
            self.members.extend(message.oneofs.iter().map(|oneof| inside(&oneof.name)));
            let is_raw = schema.frames.iter().any(|frame| frame.raw && frame.message == Some(id));
            if message.unknown.is_some() && !is_raw {
                self.with_unknown_fields.push(message.full_name.clone());
            }
            self.collect(schema, &message.messages, &message.enums);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attributes_are_parsed_one_by_one() {
        let derive = |traits: &[&str]| Attribute::Derive(traits.iter().map(ToString::to_string).collect());
        assert_eq!(
            parse("#[derive(serde::Serialize, Eq,)] #[serde(default)]\n#[non_exhaustive]").unwrap(),
            [
                derive(&["serde::Serialize", "Eq"]),
                Attribute::Other("#[serde (default)]".to_owned()),
                Attribute::Other("#[non_exhaustive]".to_owned()),
            ]
        );
        for text in ["", "Eq", "derive(Eq)", "#![allow(x)]", "#[a", "#[a b]", "#[a] struct B;"] {
            let error = parse(text).unwrap_err();
            assert!(error.starts_with(&format!("{text} is not an attribute")), "{error}");
            assert!(error.ends_with("write one such as #[derive(Eq, Hash)]"), "{error}");
        }
    }

    #[test]
    fn a_path_matches_one_name_or_all_names_below_it() {
        let names: BTreeSet<String> = ["p.A", "p.A.B", "p.q.C", "px.D"].map(str::to_owned).into();
        assert_eq!(matching_names(".", &names).len(), 4);
        assert_eq!(matching_names(".p", &names), ["p.A", "p.A.B", "p.q.C"]);
        assert_eq!(matching_names("p.A", &names), ["p.A"]);
        assert_eq!(matching_names(".p.A.C", &names), Vec::<&String>::new());
    }
}

//! Resolves the *field rules* of a request, which say that some of its fields need others.
//!
//! ```proto
//! option (riak.operation) = {
//!   rule { if_set: ["start_key", "end_key"] needs: "key_range" reason: "set `key_range` to true" }
//! };
//! ```
//!
//! Clients test the rules on the encoded request, so each name becomes a [`FieldTest`]:
//!
//! | field | in `if_set` | in `needs` |
//! |--|--|--|
//! | singular bool | is true | is true |
//! | other singular number, enum, text or bytes | is not zero or empty | is present |
//! | message, list or map | is present | is present |

use riak_codegen::model::{Field, FieldRule, FieldTest, Message, MessageId, Presence, Schema, Type};

use super::frames::CodeRegistry;
use super::method::DeclaredMethod;
use super::services::{Resolved, ServiceResolver};
use crate::descriptor::option_numbers::operation;
use crate::descriptor::riak_options;
use crate::lookup::last_part;
use crate::resolve::declarations::fields::field_named;
use crate::resolve::report::Report;
use crate::riak_schema::RIAK_SCHEMA;

/// The requests for which the built-in `riak_services.proto` has rules.
const RIAKS_REQUESTS_WITH_RULES: [&str; 2] = ["RpbAaeFoldReapTombsReq", "RpbAaeFoldEraseKeysReq"];

impl ServiceResolver<'_, '_> {
    /// Resolves the rules that the options of a method declare.
    pub(super) fn field_rules(&mut self, method: &DeclaredMethod<'_>, request: MessageId) -> Resolved<Vec<FieldRule>> {
        let rules = resolve_all(self.schema.message(request), &method.options.rule);
        rules.or_else(|text| self.report_error(&method.site.operation_location(operation::RULE), text))
    }
}

/// Gives Riak's requests their built-in rules, unless they have rules of their own. Riak's own files have no options,
/// and can get their methods from a table of codes or from a user's overlay.
pub(crate) fn add_riaks_rules(schema: &mut Schema, registry: &CodeRegistry, report: &mut Report) {
    let services = schema.files.iter_mut().flat_map(|file| &mut file.services);
    for operation in services.flat_map(|service| &mut service.operations) {
        let request = &schema.messages[operation.request.0];
        let name = last_part(&request.full_name);
        // This check comes first, because `RIAK_SCHEMA` takes long to load, and is itself resolved with this function.
        if !operation.rules.is_empty() || !RIAKS_REQUESTS_WITH_RULES.contains(&name) {
            continue;
        }
        // A copy of the message may lack a bound, which then needs no rule.
        let mut rules = built_in_rules(name);
        for rule in &mut rules {
            rule.if_set.retain(|name| field_named(request, name).is_ok());
        }
        rules.retain(|rule| !rule.if_set.is_empty());
        match resolve_all(request, &rules) {
            Ok(rules) => operation.rules = rules,
            Err(text) => {
                let location = registry.entry(operation.request_code).map(|entry| entry.location.clone());
                let text = format!("Riak would ignore the bounds of this request without their flags, and {text}");
                report.error(&location.unwrap_or_default(), text);
            }
        }
    }
}

/// Returns the built-in rules of one of Riak's requests, as they are written in its options.
fn built_in_rules(request_name: &str) -> Vec<riak_options::FieldRule> {
    let mut rules = Vec::new();
    for operation in RIAK_SCHEMA.services().flat_map(|service| &service.operations) {
        let request = RIAK_SCHEMA.message(operation.request);
        let names = |tests: &[FieldTest]| {
            let is_tested = |field: &&Field| tests.iter().any(|test| test.number() == field.number);
            request.fields.iter().filter(is_tested).map(|field| field.name.clone()).collect()
        };
        rules.extend(operation.rules.iter().filter(|_| request.full_name == request_name).map(|rule| {
            riak_options::FieldRule {
                if_set: names(&rule.if_set),
                needs: names(&rule.needs),
                reason: Some(rule.reason.clone()),
                ..Default::default()
            }
        }));
    }
    rules
}

fn resolve_all(request: &Message, rules: &[riak_options::FieldRule]) -> Result<Vec<FieldRule>, String> {
    rules.iter().map(|rule| resolve(request, rule)).collect()
}

fn resolve(request: &Message, rule: &riak_options::FieldRule) -> Result<FieldRule, String> {
    let reason = rule.reason.clone().unwrap_or_default();
    if rule.if_set.is_empty() || rule.needs.is_empty() || reason.is_empty() {
        return Err(format!(
            "a rule for {} is incomplete: write \"if_set\", \"needs\" and \"reason\"",
            request.full_name
        ));
    }
    let tests = |names: &[String], test: fn(&Field) -> FieldTest| -> Result<Vec<FieldTest>, String> {
        names.iter().map(|name| testable_field(request, name).map(test)).collect()
    };
    let (if_set, needs) = (tests(&rule.if_set, test_if_set)?, tests(&rule.needs, test_if_needed)?);
    Ok(FieldRule { if_set, needs, reason })
}

/// Returns the field with this name, unless it has a default, which an encoded request does not show.
fn testable_field<'m>(request: &'m Message, name: &str) -> Result<&'m Field, String> {
    let field = &request.fields[field_named(request, name)?];
    if field.default.is_some() {
        return Err(format!(
            "{}.{name} has a default, so a rule cannot name it: remove the default",
            request.full_name
        ));
    }
    Ok(field)
}

fn test_if_set(field: &Field) -> FieldTest {
    let is_list = matches!(field.presence, Presence::Repeated { .. } | Presence::Map { .. });
    if is_list || field.embedded().is_some() {
        FieldTest::Present(field.number)
    } else {
        FieldTest::NonZero(field.number)
    }
}

fn test_if_needed(field: &Field) -> FieldTest {
    if field.ty == Type::Bool { test_if_set(field) } else { FieldTest::Present(field.number) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_list_of_requests_with_rules_is_that_of_the_schema() {
        let operations = RIAK_SCHEMA.services().flat_map(|service| &service.operations);
        let with_rules = operations.filter(|operation| !operation.rules.is_empty());
        let names: Vec<&str> = with_rules.map(|operation| &*RIAK_SCHEMA.message(operation.request).full_name).collect();
        assert_eq!(names, RIAKS_REQUESTS_WITH_RULES);
    }
}

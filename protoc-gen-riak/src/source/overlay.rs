//! Removes the parts of overlays that refer to messages, fields or files that the schemas do not have.
//!
//! An overlay is written for the newest schemas, but also used with older schemas. Options for a missing file, message
//! or field are replaced by spaces before the checks, so that an older schema causes no error. Each removal is as
//! small as is safe:
//!
//! - an import of a missing file;
//! - a method whose request or response is missing, or a streaming method without the field that ends or requests the
//!   stream. The whole method is removed, because a stream must not be read as a single response;
//! - in other methods, an alternative response with a missing message, and a time limit with a missing field;
//! - an error frame whose message or text field is missing. If only the field for the error number is missing, only the
//!   field `number` of the option is removed;
//! - an option for a missing field, unless it says that the field is a secret. A misspelt name would expose the secret,
//!   so this option stays, and causes an error later.
//!
//! Each removal causes a warning. The built-in overlay is an exception, because users can change neither it nor Riak's
//! releases: a single warning lists the methods that it loses.
//!
//! Invariant: the text keeps its length, so that the positions of all other parts stay the same.

use super::ast::{File, Method, OptionAssignment, Service, Value, ValueField, ValueKind};
use super::graph::{Graph, Unit, UnitRole};
use super::lexer::{self, Token};
use super::parser::comments_before;
use super::text::Span;
use super::types::{FieldInfo, Lookup, SymbolKind, Types, ValueType};
use crate::Diagnostic;
use crate::descriptor::known_options::is_riak_option;
use crate::descriptor::option_numbers::{alternative, error_frame, field_fact, operation, option};
use crate::descriptor::riak_options::Kind;
use crate::lookup::{is_selected_by, join};

/// The only secret in Riak's schemas. Old releases lack it, and it is hidden even without an option.
const RIAKS_PASSWORD: &str = "RpbAuthReq.password";

/// Removes the parts of overlays that refer to missing declarations. Returns the warnings about them, except for
/// methods that the setting `only` does not select.
pub(crate) fn prune(graph: &mut Graph, only: &[String]) -> Vec<Diagnostic> {
    let overlays: Vec<usize> = (0..graph.units.len()).filter(|&at| graph.units[at].role == UnitRole::Overlay).collect();
    if overlays.is_empty() {
        return Vec::new();
    }
    // Errors are ignored here, because types are collected again from the remaining text.
    let types = Types::collect(graph, &[], &mut Vec::new());
    let removals: Vec<Removals> = overlays.iter().map(|&index| Removals::find(&types, index, only)).collect();
    let mut warnings = Vec::new();
    for (index, removals) in overlays.into_iter().zip(removals) {
        let unit = &graph.units[index];
        // Without own copies, the built-in overlay loses only the methods of files that the user has not asked for.
        if !unit.is_built_in_services_file() {
            warnings.extend(removals.warnings);
        } else if graph.has_own_copy {
            warnings.extend(lost_methods_warning(unit, &removals.lost_methods));
        }
        if !removals.spans.is_empty() {
            graph.replace_overlay_text(index, blank_spans(unit.source.text(), &removals.spans));
        }
    }
    warnings
}

/// The parts of an overlay that refer to missing declarations.
#[derive(Default)]
struct Removals {
    spans: Vec<Span>,
    /// A warning for each part.
    warnings: Vec<Diagnostic>,
    /// The names of the removed methods, such as `RiakKv.Coverage`. A service that loses all of its methods is listed
    /// in their place.
    lost_methods: Vec<String>,
}

impl Removals {
    fn find(types: &Types<'_>, unit_index: usize, only: &[String]) -> Self {
        let unit = &types.graph.units[unit_index];
        let Some(file) = unit.file() else { return Self::default() };
        let tokens = lexer::lex(unit.source.text()).tokens;
        let mut pruner = Pruner { types, unit_index, unit, file, tokens, only, removals: Self::default() };
        pruner.prune_file();
        pruner.removals
    }
}

/// Returns the only warning about the built-in overlay, if it has lost methods.
fn lost_methods_warning(unit: &Unit, lost_methods: &[String]) -> Option<Diagnostic> {
    let text = format!(
        "these methods and services are left out, because the schemas lack their messages or fields, as those of an \
         older release do: {}",
        lost_methods.join(", ")
    );
    (!lost_methods.is_empty()).then(|| Diagnostic::with_list(&unit.source.display_name, text))
}

/// Replaces spans of a text by spaces, except for line ends.
fn blank_spans(text: &str, removed_spans: &[Span]) -> String {
    let mut bytes = text.as_bytes().to_vec();
    for span in removed_spans {
        for byte in &mut bytes[span.start..span.end] {
            if *byte != b'\n' {
                *byte = b' ';
            }
        }
    }
    // Spans start and end at tokens and comments, so no character is split.
    String::from_utf8(bytes).unwrap_or_else(|_| text.to_owned())
}

/// A field that an option sets, written as `(option).field = value` or `(option) = { field: value }`.
struct OptionField<'a> {
    field: &'a FieldInfo<'a>,
    value: &'a Value,
    /// The span to replace by spaces, to remove the field.
    span: Span,
}

impl OptionField<'_> {
    fn has_number(&self, number: u32) -> bool {
        self.field.number == i64::from(number)
    }
}

struct Pruner<'a> {
    types: &'a Types<'a>,
    unit_index: usize,
    unit: &'a Unit,
    file: &'a File,
    tokens: Vec<Token>,
    only: &'a [String],
    removals: Removals,
}

impl<'a> Pruner<'a> {
    fn warn(&mut self, span: Span, message: String) {
        self.removals.warnings.push(self.unit.source.diagnose(span.start, message));
    }

    fn prune_file(&mut self) {
        let file = self.file;
        for (import, _) in file.imports.iter().zip(&self.unit.imports).filter(|(_, target)| target.is_none()) {
            let message = format!("the import of `{}` is left out: the schemas have no such file", import.name.text);
            // The file may be needed only by methods that are not selected. The others get their own warnings.
            if self.only.is_empty() {
                self.warn(import.name.span, message);
            }
            self.blank_statement(import.span);
        }
        let package = file.package();
        for option in &file.options {
            self.prune_field_option(package, option);
        }
        for service in &file.services {
            self.prune_service(package, service);
        }
    }

    fn prune_service(&mut self, package: &str, service: &'a Service) {
        let scope = join(package, &service.name.text);
        let (only, first_warning) = (self.only, self.removals.warnings.len());
        let is_selected = |method: &Method| {
            only.is_empty() || only.iter().any(|only| is_selected_by(only, package, &join(&scope, &method.name.text)))
        };
        for option in &service.options {
            self.prune_error_frame(package, &scope, option);
        }
        if !only.is_empty() && !service.methods.iter().any(is_selected) {
            self.removals.warnings.truncate(first_warning);
        }
        let (mut lost, mut has_methods) = (Vec::new(), false);
        for method in &service.methods {
            let first_warning = self.removals.warnings.len();
            let fields = method.options.iter().filter_map(|it| self.option_fields(&scope, it, option::OPERATION));
            let fields: Vec<OptionField<'a>> = fields.flatten().collect();
            let is_kept = self.prune_method(&scope, method, &fields);
            has_methods |= is_kept;
            // The messages of replication are published apart from Riak's other schemas, so no release has them.
            let is_of_release = field_text(&fields, operation::SERVED_BY).is_none_or(|(part, _)| part != "repl");
            if !is_selected(method) {
                self.removals.warnings.truncate(first_warning);
            } else if !is_kept && is_of_release {
                lost.push(join(&service.name.text, &method.name.text));
            }
        }
        if !has_methods && !lost.is_empty() {
            lost = vec![service.name.text.clone()];
        }
        self.removals.lost_methods.extend(lost);
    }

    /// Removes a method, or parts of its option `riak.operation`, which has these `fields`. Reports whether it stays.
    fn prune_method(&mut self, scope: &str, method: &Method, fields: &[OptionField<'a>]) -> bool {
        let Some((span, reason)) = self.missing_requirement(scope, method, fields) else {
            self.prune_operation(scope, method, fields);
            return true;
        };
        self.warn(span, format!("the method `{}` is left out: {reason} in the schemas", method.name.text));
        self.blank_statement(method.span);
        false
    }

    // Lookup.

    fn message(&self, scope: &str, name: &str) -> Option<usize> {
        match self.types.lookup_type(self.unit_index, scope, name) {
            Lookup::Found(SymbolKind::Message(id)) => Some(id),
            _ => None,
        }
    }

    /// Reports whether a name refers to a type. A type that is not a message is reported by the later checks.
    fn is_type(&self, scope: &str, name: &str) -> bool {
        matches!(self.types.lookup_type(self.unit_index, scope, name), Lookup::Found(_))
    }

    /// Looks up a type that an option names in a string, as in `path: "Login.token"`. Unlike the request of a method,
    /// such a type may be in any file of the run, for example in an import of an import.
    fn type_in_option(&self, scope: &str, name: &str) -> Lookup {
        // The built-in overlay imports all files that it is about. Its options are not for a user's messages that have
        // the same names as Riak's.
        if self.unit.is_built_in_services_file() {
            self.types.lookup_type(self.unit_index, scope, name)
        } else {
            self.types.lookup_in_all_files(scope, name)
        }
    }

    fn has_field(&self, message: usize, name: &str) -> bool {
        self.types.messages[message].field(name).is_some()
    }

    /// Describes the missing message, or the missing field of the message. Returns `None` if both exist.
    fn missing_field(&self, scope: &str, message: &str, field: Option<&str>) -> Option<String> {
        match self.type_in_option(scope, message) {
            Lookup::Found(SymbolKind::Message(id)) => {
                let field = field.filter(|field| !self.has_field(id, field))?;
                Some(format!("`{message}` has no field `{field}`"))
            }
            Lookup::Found(_) => None,
            _ => Some(format!("there is no message `{message}`")),
        }
    }

    /// Returns the fields that an option sets, if it is Riak's option with this number.
    fn option_fields(&self, scope: &str, option: &'a OptionAssignment, number: u32) -> Option<Vec<OptionField<'a>>> {
        let name = option.name.first().filter(|part| part.is_extension)?;
        let Lookup::Found(SymbolKind::Extension(id)) = self.types.lookup_any(self.unit_index, scope, &name.text) else {
            return None;
        };
        let extension = &self.types.extensions[id].field;
        let ValueType::Message(message) = extension.ty else { return None };
        let may_be_renamed = self.types.is_in_options_file(&self.types.extensions[id]);
        if extension.number != i64::from(number) || !is_riak_option(extension.name, number, may_be_renamed) {
            return None;
        }
        Some(match (option.name.as_slice(), &option.value.kind) {
            ([_], ValueKind::Message(fields)) => self.value_fields(message, fields),
            ([_, part], _) => {
                let span = self.statement_with_comments(option.span);
                let field = self.types.messages[message].field(&part.text);
                field.map(|field| OptionField { field, value: &option.value, span }).into_iter().collect()
            }
            _ => Vec::new(),
        })
    }

    /// Returns the fields that a message value sets.
    fn value_fields(&self, message: usize, fields: &'a [ValueField]) -> Vec<OptionField<'a>> {
        let message = &self.types.messages[message];
        let known = fields.iter().filter_map(|part| Some((message.field(&part.name.text)?, part)));
        known.map(|(field, part)| OptionField { field, value: &part.value, span: part.span }).collect()
    }

    // Removal.

    fn prune_field_option(&mut self, scope: &str, option: &'a OptionAssignment) {
        let fields = self.option_fields(scope, option, option::FIELD).unwrap_or_default();
        if let Some((path, span)) = field_text(&fields, field_fact::PATH)
            && (!self.has_secret_kind(&fields) || path == RIAKS_PASSWORD)
            && let Some((message, field)) = path.rsplit_once('.')
            && let Some(reason) = self.missing_field(scope, message, Some(field))
        {
            let message = format!("the kind of `{path}` is left out: {reason} in the schemas");
            self.warn(span, message);
            self.blank_statement(option.span);
        }
    }

    /// Reports whether the option `riak.field` with these fields has the kind `SECRET`, by its name or its number.
    fn has_secret_kind(&self, fields: &[OptionField<'_>]) -> bool {
        fields.iter().filter(|field| field.has_number(field_fact::KIND)).any(|kind| {
            let number = match (&kind.value.kind, kind.field.ty) {
                (ValueKind::Ident { text, .. }, ValueType::Enum(id)) => self.types.enums[id].number(text),
                _ => kind.value.integer().and_then(|number| number.try_into().ok()),
            };
            // A misspelt kind may have been meant as `SECRET`.
            number.is_none_or(|number| number == Kind::Secret as i64)
        })
    }

    fn prune_error_frame(&mut self, package: &str, scope: &str, option: &'a OptionAssignment) {
        let fields = self.option_fields(package, option, option::ERROR).unwrap_or_default();
        let Some((name, span)) = field_text(&fields, error_frame::TYPE) else { return };
        let field = field_text(&fields, error_frame::TEXT).map(|(field, _)| field);
        if let Some(reason) = self.missing_field(scope, &name, field.as_deref()) {
            let message = format!("the error frame is left out: {reason} in the schemas");
            self.warn(span, message);
            self.blank_statement(option.span);
        } else if let Lookup::Found(SymbolKind::Message(id)) = self.type_in_option(scope, &name) {
            self.blank_if_missing(id, &fields, error_frame::NUMBER, "the number of the error frame");
        }
    }

    /// Removes the option field with this number if its value is the name of a field that `message` lacks. `noun`
    /// describes the removed field in the warning.
    fn blank_if_missing(&mut self, message: usize, fields: &[OptionField<'_>], number: u32, noun: &str) {
        let Some((field, span)) = field_text(fields, number).filter(|(field, _)| !self.has_field(message, field))
        else {
            return;
        };
        let full = &self.types.messages[message].full_name;
        let text = format!("{noun} is left out: `{full}` has no field `{field}` in the schemas");
        self.warn(span, text);
        self.removals.spans.extend(fields.iter().filter(|field| field.has_number(number)).map(|field| field.span));
    }

    /// Removes parts of the option `riak.operation` of a method that stays. The option has these `fields`.
    fn prune_operation(&mut self, scope: &str, method: &Method, fields: &[OptionField<'a>]) {
        for alternative in fields.iter().filter(|field| field.has_number(operation::ALTERNATIVE)) {
            self.prune_alternative(scope, &method.name.text, alternative);
        }
        if let Some(request) = self.message(scope, &method.input.text) {
            let noun = format!("the time limit of `{}`", method.name.text);
            self.blank_if_missing(request, fields, operation::TIMEOUT, &noun);
        }
    }

    /// Returns the position and a description of a message or field that a method requires and the schemas lack.
    fn missing_requirement(&self, scope: &str, method: &Method, fields: &[OptionField<'_>]) -> Option<(Span, String)> {
        for (name, role) in [(&method.input, "request"), (&method.output, "response")] {
            if !self.is_type(scope, &name.text) {
                return Some((name.span, format!("there is no message `{}`, its {role},", name.text)));
            }
        }
        let request = self.message(scope, &method.input.text)?;
        let response = self.message(scope, &method.output.text)?;
        let requirements = [
            (operation::DONE, response, "response", "end the stream"),
            (
                operation::STREAM_IF,
                request,
                "request",
                "ask for a stream, so that a single response could not be distinguished from a stream",
            ),
        ];
        requirements.into_iter().find_map(|(number, message, role, purpose)| {
            let is_missing = |field: &str| !field.is_empty() && !self.has_field(message, field);
            let (field, span) = field_text(fields, number).filter(|(field, _)| is_missing(field))?;
            let full = &self.types.messages[message].full_name;
            Some((span, format!("its {role} `{full}` has no field `{field}`, which would {purpose},")))
        })
    }

    fn prune_alternative(&mut self, scope: &str, method: &str, option: &OptionField<'a>) {
        let ValueType::Message(message) = option.field.ty else { return };
        let (items, in_list) = match &option.value.kind {
            ValueKind::List(items) => (items.as_slice(), true),
            _ => (std::slice::from_ref(option.value), false),
        };
        for item in items {
            let ValueKind::Message(fields) = &item.kind else { continue };
            let named = field_text(&self.value_fields(message, fields), alternative::TYPE);
            let is_missing = |name: &str| !matches!(self.type_in_option(scope, name), Lookup::Found(_));
            let Some((name, span)) = named.filter(|(name, _)| is_missing(name)) else { continue };
            let message = format!(
                "the alternative response `{name}` of `{method}` is left out: there is no such message in the schemas"
            );
            self.warn(span, message);
            let span = if in_list { self.item_with_comma(item.span) } else { option.span };
            self.removals.spans.push(span);
        }
    }

    // Blanking.

    fn token_at(&self, offset: usize) -> usize {
        let tokens = &self.tokens;
        tokens.partition_point(|token| token.span.start < offset).min(tokens.len() - 1)
    }

    /// Returns the span of a statement including its comments.
    fn statement_with_comments(&self, span: Span) -> Span {
        let text = self.unit.source.text();
        let tokens = &self.tokens;
        let first = self.token_at(span.start);
        let after = self.token_at(span.end);
        let leading = comments_before(text, tokens, first).leading;
        let trailing = comments_before(text, tokens, after).trailing;
        Span {
            start: leading.map_or(span.start, |comment| comment.span.start),
            end: trailing.map_or(span.end, |comment| comment.span.end.max(span.end)),
        }
    }

    fn blank_statement(&mut self, span: Span) {
        let span = self.statement_with_comments(span);
        self.removals.spans.push(span);
    }

    /// Returns the span of a list item including the comma after it, or before it if none follows.
    fn item_with_comma(&self, item: Span) -> Span {
        let tokens = &self.tokens;
        let is_comma = |index: usize| {
            let span = tokens[index].span;
            let is_removed = self.removals.spans.iter().any(|gap| gap.start <= span.start && span.end <= gap.end);
            self.unit.source.slice(span) == "," && !is_removed
        };
        let after = self.token_at(item.end);
        if is_comma(after) {
            return item.to(tokens[after].span);
        }
        match self.token_at(item.start).checked_sub(1) {
            Some(before) if is_comma(before) => tokens[before].span.to(item),
            _ => item,
        }
    }
}

/// Returns the text that an option has in the field with this number, and its position.
fn field_text(fields: &[OptionField<'_>], number: u32) -> Option<(String, Span)> {
    let value = fields.iter().find(|field| field.has_number(number))?.value;
    let ValueKind::Text(bytes) = &value.kind else { return None };
    Some((String::from_utf8(bytes.clone()).ok()?, value.span))
}

//! Writes single declarations.
//!
//! Invariant: each level is indented by two spaces, and a blank line separates declarations.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use crate::operation::ErrorFrame;

use super::print::{File, Syntax};
use super::{
    DefaultValue, Description, Done, EnumDescription, Field, Label, Member, MessageDescription, Reference, SchemaError,
    Type,
};

/// Writes the declarations of a file.
pub(super) struct DeclarationWriter<'f> {
    file: &'f File<'f>,
    text: String,
    depth: usize,
    /// Whether the innermost declaration is still empty.
    is_at_start: bool,
}

impl<'f> DeclarationWriter<'f> {
    pub(super) fn new(file: &'f File<'f>) -> Self {
        Self { file, text: String::new(), depth: 0, is_at_start: true }
    }

    pub(super) fn finish(self) -> String {
        self.text
    }

    fn line(&mut self, line: &str) {
        if !line.is_empty() {
            let _ = write!(self.text, "{:1$}{line}", "", 2 * self.depth);
        }
        self.text.push('\n');
        self.is_at_start = false;
    }

    /// Writes a blank line, except at the start of a declaration.
    pub(super) fn blank_line(&mut self) {
        if !self.is_at_start {
            self.line("");
        }
    }

    fn docs(&mut self, docs: &str) {
        for line in docs.split('\n').filter(|_| !docs.is_empty()) {
            let blank = if line.is_empty() { "" } else { " " };
            self.line(&format!("//{blank}{line}"));
        }
    }

    /// Returns the name of one of Riak's options.
    fn option(&self, name: &str) -> String {
        // In a package with a component `riak`, a relative name would refer to that component.
        let dot = if self.file.package.split('.').skip(1).any(|part| part == "riak") { "." } else { "" };
        format!("({dot}riak.{name})")
    }

    /// Writes syntax, package and imports.
    pub(super) fn head(&mut self) {
        self.line(match self.file.syntax {
            Syntax::Proto2 => "syntax = \"proto2\";",
            Syntax::Proto3 => "syntax = \"proto3\";",
            Syntax::Edition2023 => "edition = \"2023\";",
        });
        if !self.file.package.is_empty() {
            self.blank_line();
            self.line(&format!("package {};", self.file.package));
        }
        let mut imports: BTreeSet<&str> = self.file.schema.imports.iter().map(String::as_str).collect();
        if self.file.schema.service.is_some() || self.file.messages().any(|(_, message)| has_options(message)) {
            imports.insert("riak_options.proto");
        }
        if !imports.is_empty() {
            self.blank_line();
        }
        for import in imports {
            self.line(&format!("import \"{}\";", import.as_bytes().escape_ascii()));
        }
    }

    /// Writes an enum.
    pub(super) fn enumeration(&mut self, name: &str, item: &EnumDescription) {
        self.docs(item.docs);
        self.begin(&format!("enum {name}"));
        let is_closed = self.file.syntax == Syntax::Edition2023 && !item.open;
        let numbers: BTreeSet<i32> = item.values.iter().map(|value| value.number).collect();
        let has_aliases = numbers.len() < item.values.len();
        let options = [("features.enum_type = CLOSED", is_closed), ("allow_alias = true", has_aliases)];
        for (option, _) in options.into_iter().filter(|(_, is_set)| *is_set) {
            self.line(&format!("option {option};"));
        }
        if is_closed || has_aliases {
            self.line("");
        }
        // In an open enum, zero must be the first value.
        let (zero, others): (Vec<&super::Value>, Vec<&super::Value>) =
            item.values.iter().partition(|value| item.open && value.number == 0);
        for value in zero.into_iter().chain(others) {
            self.docs(value.docs);
            self.line(&format!("{} = {};", value.name, value.number));
        }
        self.close();
    }

    fn begin(&mut self, head: &str) {
        self.line(&format!("{head} {{"));
        self.depth += 1;
        self.is_at_start = true;
    }

    /// Closes the innermost declaration.
    pub(super) fn close(&mut self) {
        self.depth -= 1;
        if self.is_at_start {
            // The declaration is empty.
            self.text.truncate(self.text.len() - 1);
            self.text.push_str("}\n");
            self.is_at_start = false;
        } else {
            self.line("}");
        }
    }

    /// Opens a message.
    pub(super) fn open(&mut self, name: &str, message: &MessageDescription) {
        self.docs(message.docs);
        self.begin(&format!("message {name}"));
        if let Some(code) = message.code {
            let line = format!("option {} = {code};", self.option("code"));
            self.line(&line);
        }
        let numbers = message
            .reserved
            .iter()
            .map(|(first, last)| if first == last { first.to_string() } else { format!("{first} to {last}") });
        let names = message.reserved_names.iter().map(|name| match self.file.syntax {
            Syntax::Edition2023 => (*name).to_owned(),
            _ => format!("\"{name}\""),
        });
        let [numbers, names] = [numbers.collect::<Vec<_>>(), names.collect::<Vec<_>>()];
        for reserved in [numbers, names].iter().filter(|reserved| !reserved.is_empty()) {
            self.line(&format!("reserved {};", reserved.join(", ")));
        }
    }

    /// Writes the fields of a message.
    pub(super) fn members(&mut self, message: &MessageDescription) -> Result<(), SchemaError> {
        if !message.members.is_empty() {
            self.blank_line();
        }
        for member in message.members {
            match member {
                Member::Field(field) => self.field(message, field)?,
                Member::Oneof(name, oneof) => {
                    self.begin(&format!("oneof {name}"));
                    if let Some(Description::Oneof(fields)) = oneof().description {
                        fields.iter().try_for_each(|field| self.field(message, field))?;
                    }
                    self.close();
                }
            }
        }
        Ok(())
    }

    fn field(&mut self, message: &MessageDescription, field: &Field) -> Result<(), SchemaError> {
        self.docs(field.docs);
        let ty = match field.ty {
            Type::Scalar(name) => name.to_owned(),
            Type::Message(ty) | Type::Group(ty) | Type::Enum(ty) => self.file.reference(ty().name),
        };
        let is_number = matches!(field.ty, Type::Enum(_) | Type::Scalar(_)) && !matches!(&*ty, "string" | "bytes");
        // A field whose label is not the default of the syntax needs an option.
        let (label, option) = match (field.label, self.file.syntax) {
            (Label::Required, Syntax::Edition2023) => ("", "features.field_presence = LEGACY_REQUIRED"),
            (Label::Implicit, Syntax::Edition2023) => ("", "features.field_presence = IMPLICIT"),
            (Label::Packed, Syntax::Proto2) => ("repeated ", "packed = true"),
            (Label::Repeated, Syntax::Proto3) if is_number => ("repeated ", "packed = false"),
            (Label::Repeated, Syntax::Edition2023) if is_number => {
                ("repeated ", "features.repeated_field_encoding = EXPANDED")
            }
            (Label::Repeated | Label::Packed, _) => ("repeated ", ""),
            (Label::Required, _) => ("required ", ""),
            (Label::Optional, Syntax::Proto2 | Syntax::Proto3) => ("optional ", ""),
            (Label::Implicit | Label::Optional | Label::Map(_) | Label::Oneof, _) => ("", ""),
        };
        let mut options = Vec::from_iter((!option.is_empty()).then(|| option.to_owned()));
        if matches!(field.ty, Type::Group(_)) {
            options.push("features.message_encoding = DELIMITED".to_owned());
        }
        if let Some(default) = field.default {
            options.push(format!("default = {}", default_text(message, field, default)?));
        }
        if !field.kind.is_empty() {
            options.push(format!("{} = {}", self.option("kind"), field.kind));
        }
        let options = if options.is_empty() { String::new() } else { format!(" [{}]", options.join(", ")) };
        let ty = if let Label::Map(key) = field.label { format!("map<{key}, {ty}>") } else { ty };
        self.line(&format!("{label}{ty} {} = {}{options};", field.name, field.number));
        Ok(())
    }

    /// Writes all requests as a service.
    pub(super) fn service(&mut self, name: &str, requests: &[&'static MessageDescription]) -> Result<(), SchemaError> {
        self.blank_line();
        self.begin(&format!("service {name}"));
        let schema = self.file.schema;
        let frame =
            schema.error.map_or(Some(ErrorFrame::RIAK), |(message, text, number)| error_frame(message, text, number));
        for request in requests {
            if frame.as_ref() != Some(schema.error_frames.get(request.name).unwrap_or(&ErrorFrame::RIAK)) {
                return Err(SchemaError::ErrorFrame { request: request.name });
            }
        }
        if let Some((message, text, number)) = schema.error {
            let (error, ty) = (self.option("error"), self.file.absolute(message.name));
            let number = number.map_or_default(|number| format!(" number: \"{number}\""));
            self.line(&format!("option {error} = {{ type: \"{ty}\" text: \"{text}\"{number} }};"));
        }
        let mut methods = Vec::new();
        for message in requests {
            self.blank_line();
            self.method(message, &mut methods)?;
        }
        self.close();
        Ok(())
    }

    fn method(&mut self, message: &'static MessageDescription, methods: &mut Vec<String>) -> Result<(), SchemaError> {
        let Some(request) = &message.request else { return Ok(()) };
        let simple = message.name.rsplit('.').next().unwrap_or(message.name);
        let without_suffix = simple.strip_suffix("Request").or(simple.strip_suffix("Req")).unwrap_or(simple);
        let numbered = (2..).map(|count| format!("{simple}{count}"));
        let mut names = [without_suffix, simple].map(str::to_owned).into_iter().chain(numbered);
        let is_free = |name: &String| !name.is_empty() && !methods.contains(name);
        let method = names.find(is_free).unwrap_or_default();
        let response = (request.answer)();
        let description = self.response(message, response);
        let done = match request.done {
            None => None,
            Some(Done::Name(name)) => Some(name),
            Some(Done::Number(number)) => {
                let field =
                    description.iter().flat_map(|message| message.fields()).find(|field| field.number == number);
                Some(field.ok_or(SchemaError::StreamEnd { request: message.name })?.name)
            }
        };
        description?;
        let fields = [("stream_if", request.stream_if), ("timeout", request.timeout)];
        let fields = fields.into_iter().filter(|(_, field)| !field.is_empty());
        let fields = done.map(|done| ("done", done)).into_iter().chain(fields);
        let mut options: Vec<String> = fields.map(|(option, field)| format!("{option}: \"{field}\"")).collect();
        for (_, alternative) in self.file.schema.alternatives.iter().filter(|(request, _)| *request == message.name) {
            self.response(message, *alternative)?;
            options.push(format!("alternative {{ type: \"{}\" }}", self.file.absolute(alternative.name)));
        }
        options.extend((!request.facts.is_empty()).then(|| request.facts.to_owned()));
        let stream = if request.streams { "stream " } else { "" };
        // A relative name would first be looked up among the methods.
        let [request_type, response_type] = [message.name, response.name].map(|name| self.file.absolute(name));
        self.docs(message.docs);
        let head = format!("rpc {method}({request_type}) returns ({stream}{response_type})");
        if options.is_empty() {
            self.line(&format!("{head};"));
        } else {
            self.begin(&head);
            let operation = self.option("operation");
            self.line(&format!("option {operation} = {{ {} }};", options.join(" ")));
            self.close();
        }
        methods.push(method);
        Ok(())
    }

    /// Returns the description of a response. Fails if the file does not declare the response with its code.
    fn response(
        &self,
        request: &MessageDescription,
        response: Reference,
    ) -> Result<&'static MessageDescription, SchemaError> {
        let description = match response.description {
            Some(Description::Message(description)) => Some(description),
            _ => self.file.message(response.name),
        };
        let description = description.filter(|message| message.code.is_some());
        description.ok_or_else(|| SchemaError::NotDerived { by: request.name.to_owned(), rust: response.rust })
    }
}

/// Returns the text of a field's default.
fn default_text(message: &MessageDescription, field: &Field, default: DefaultValue) -> Result<String, SchemaError> {
    let variant = match default {
        DefaultValue::Plain(text) => return Ok(text.to_owned()),
        DefaultValue::Bytes(bytes) => return Ok(format!("\"{}\"", bytes.escape_ascii())),
        DefaultValue::Variant(variant) => variant,
    };
    if let Type::Enum(ty) = field.ty
        && let Some(Description::Enum(item)) = ty().description
        && let Some(value) = item.values.iter().find(|value| value.variant == variant)
    {
        return Ok(value.name.to_owned());
    }
    Err(SchemaError::NoSuchValue { field: format!("{}.{}", message.name, field.name), variant })
}

/// Returns the error frame with this message as its body; `None` if the message lacks a field.
fn error_frame(message: &MessageDescription, text: &str, number: Option<&str>) -> Option<ErrorFrame> {
    let number_of = |name: &str| message.fields().find(|field| field.name == name).map(|field| field.number);
    let number = match number {
        Some(name) => Some(number_of(name)?),
        None => None,
    };
    Some(ErrorFrame { code: message.code?, text: number_of(text)?, number })
}

/// Reports whether one of Riak's options is written in a message.
fn has_options(message: &MessageDescription) -> bool {
    message.code.is_some() || message.fields().any(|field| !field.kind.is_empty())
}

#[cfg(test)]
mod tests {
    use crate::schema::Schema;

    #[test]
    fn imports_are_escaped() {
        let text = Schema::new().import("größe.proto").print().unwrap();
        assert!(text.ends_with("\nimport \"gr\\xc3\\xb6\\xc3\\x9fe.proto\";\n"), "{text}");
    }
}

//! Parses options and their values.

use super::{MAX_DEPTH, Parsed, Parser};
use crate::path::{child, field, step};
use crate::source::ast::{Field, Name, NamePart, OptionAssignment, Value, ValueField, ValueKind};
use crate::source::lexer::{SyntaxError, TokenKind, int_value};
use crate::source::text::Span;

impl Parser<'_> {
    /// Parses `option name = value;`. `path` is the path of the element's options.
    pub(super) fn option_statement(&mut self, path: &[i32], to: &mut Vec<OptionAssignment>) -> Parsed<()> {
        let all = self.open_location(path);
        let location = self.open_location(&unresolved_path(path, to.len()));
        let start = self.advance();
        let mut option = self.option(location)?;
        self.finish(";", location, "`;` after the value of the option")?;
        self.close_location(all);
        option.span = start.to(self.previous_span());
        to.push(option);
        Ok(())
    }

    /// Parses options in brackets, if there are any.
    pub(super) fn bracketed_options(&mut self, path: &[i32]) -> Parsed<Vec<OptionAssignment>> {
        self.bracketed_options_except(path, |_| Ok(false))
    }

    /// Parses options in brackets, except for those that `other` parses.
    fn bracketed_options_except(
        &mut self,
        path: &[i32],
        mut other: impl FnMut(&mut Self) -> Parsed<bool>,
    ) -> Parsed<Vec<OptionAssignment>> {
        let mut options = Vec::new();
        if !self.next_is("[") {
            return Ok(options);
        }
        let all = self.open_location(path);
        self.advance();
        loop {
            if !other(self)? {
                let location = self.open_location(&unresolved_path(path, options.len()));
                options.push(self.option(location)?);
                self.close_location(location);
            }
            if !self.take_if(",") {
                break;
            }
        }
        self.take("]", "`,` or `]` after the option")?;
        self.close_location(all);
        Ok(options)
    }

    /// Parses the options of a field. In descriptors, `default` and `json_name` are not options.
    pub(super) fn field_options(&mut self, path: &[i32], to: &mut Field) -> Parsed<()> {
        to.options = self.bracketed_options_except(&child(path, &[field::OPTIONS]), |parser| {
            if parser.next_is("default") {
                parser.default(path, &mut to.default)?;
            } else if parser.next_is("json_name") {
                parser.json_name(path, &mut to.json_name)?;
            } else {
                return Ok(false);
            }
            Ok(true)
        })?;
        Ok(())
    }

    fn default(&mut self, path: &[i32], to: &mut Option<(Value, Span)>) -> Parsed<()> {
        if to.is_some() {
            return Err(self.error("the field already has a default"));
        }
        let start = self.advance();
        self.take("=", "`=` and the default")?;
        let path = child(path, &[field::DEFAULT]);
        let value = self.located(&path, |parser| parser.value("a number, a string or a name"))?;
        let span = start.to(self.previous_span());
        *to = Some((value, span));
        Ok(())
    }

    fn json_name(&mut self, path: &[i32], to: &mut Option<(Name, Span)>) -> Parsed<()> {
        let path = child(path, &[field::JSON_NAME]);
        let location = self.open_location(&path);
        if to.is_some() {
            return Err(self.error("the field already has a json_name"));
        }
        let start = self.advance();
        self.take("=", "`=` and the name")?;
        let name = self.located(&path, |parser| parser.text_string("the name in quotes"))?;
        self.close_location(location);
        *to = Some((name, start.to(self.previous_span())));
        Ok(())
    }

    /// Parses `name = value`.
    fn option(&mut self, location: usize) -> Parsed<OptionAssignment> {
        let start = self.span();
        let mut name = vec![self.name_part()?];
        while self.take_if(".") {
            if name.len() == MAX_DEPTH {
                let message = format!("the name of this option has more than {MAX_DEPTH} parts: flatten its messages");
                return Err(SyntaxError::new(start.start, message));
            }
            name.push(self.name_part()?);
        }
        self.take("=", "`=` and the value of the option")?;
        let value = self.value("the value of the option")?;
        Ok(OptionAssignment { name, value, span: start.to(self.previous_span()), location })
    }

    fn name_part(&mut self) -> Parsed<NamePart> {
        let start = self.span();
        let is_extension = self.take_if("(");
        let name = if is_extension {
            let name = self.type_name("the name of an extension")?;
            self.take(")", "`)` after the name of the extension")?;
            name
        } else {
            self.name("the name of an option")?
        };
        Ok(NamePart { text: name.text, is_extension, span: start.to(self.previous_span()) })
    }

    /// Parses a value outside of message values: a single value, or a message in braces.
    fn value(&mut self, expected: &str) -> Parsed<Value> {
        if self.next_is("{") { self.message_value() } else { self.single_value(expected) }
    }

    fn single_value(&mut self, expected: &str) -> Parsed<Value> {
        let start = self.span();
        let negative = self.take_if("-");
        let kind = match self.kind() {
            TokenKind::Ident => {
                let text = self.text().to_owned();
                let is_number = ["inf", "infinity", "nan"].iter().any(|word| text.eq_ignore_ascii_case(word));
                if negative && !is_number {
                    return Err(self.unexpected_token("a number after the `-`"));
                }
                self.advance();
                ValueKind::Ident { negative, text }
            }
            TokenKind::Int => {
                let text = self.text();
                let kind = match (int_value(text), text.parse::<f64>()) {
                    (Some(magnitude), _) => ValueKind::Int { negative, magnitude },
                    // As in `protoc`, an integer that does not fit 64 bits is a floating-point number.
                    (None, Ok(size)) if !text.starts_with('0') => ValueKind::Float(if negative { -size } else { size }),
                    (None, _) => {
                        let message = "the number does not fit 64 bits: write a smaller one, or a decimal one";
                        return Err(SyntaxError::new(start.start, message));
                    }
                };
                self.advance();
                kind
            }
            TokenKind::Float => {
                // The lexer only accepts digits, one point and an exponent.
                let value: f64 = self.text().parse().unwrap_or(f64::NAN);
                self.advance();
                ValueKind::Float(if negative { -value } else { value })
            }
            TokenKind::Str if !negative => ValueKind::Text(self.string(expected)?.0),
            _ if negative => return Err(self.unexpected_token("a number after the `-`")),
            _ => return Err(self.unexpected_token(expected)),
        };
        let span = start.to(self.previous_span());
        Ok(Value { kind, span })
    }

    /// Parses a message value, in `{}` or `<>`.
    fn message_value(&mut self) -> Parsed<Value> {
        self.enter("values")?;
        let start = self.span();
        let close = if self.take_if("<") {
            ">"
        } else {
            self.take("{", "`{`")?;
            "}"
        };
        let mut fields = Vec::new();
        loop {
            self.skip_hash_comments();
            if self.take_if(close) {
                break;
            }
            if self.kind() != TokenKind::Ident && !self.next_is("[") {
                let expected = format!("the name of a field or `{close}`");
                return Err(self.unexpected_token(&expected));
            }
            fields.push(self.value_field()?);
        }
        self.leave();
        Ok(Value { kind: ValueKind::Message(fields), span: start.to(self.previous_span()) })
    }

    /// Skips comments of the text format, from a `#` to the end of the line.
    fn skip_hash_comments(&mut self) {
        while self.next_is("#") {
            let start = self.span().start;
            let rest = self.source.text().get(start..).unwrap_or_default();
            let end = start + rest.find('\n').unwrap_or(rest.len());
            while self.span().start < end && !matches!(self.kind(), TokenKind::End | TokenKind::Invalid) {
                self.advance();
            }
        }
    }

    fn value_field(&mut self) -> Parsed<ValueField> {
        let start = self.span();
        let is_extension = self.take_if("[");
        let text = if is_extension {
            let mut text = self.type_name("the name of an extension")?.text;
            if self.take_if("/") {
                text.push('/');
                text.push_str(&self.type_name("the name of a message")?.text);
            }
            self.take("]", "`]` after the name")?;
            text
        } else {
            self.name("the name of a field")?.text
        };
        let name = NamePart { text, is_extension, span: start.to(self.previous_span()) };
        // The colon is optional before a message and a list of messages.
        let first = if self.next_is("[") { self.text_ahead() } else { self.text() };
        let holds_messages = ["{", "<", "]"].contains(&first);
        if !self.take_if(":") && !holds_messages {
            return Err(self.unexpected_token("`:` and the value of the field"));
        }
        let value = self.field_value()?;
        if !self.take_if(",") {
            self.take_if(";");
        }
        Ok(ValueField { name, value, span: start.to(self.previous_span()) })
    }

    fn field_value(&mut self) -> Parsed<Value> {
        if self.next_is("{") || self.next_is("<") {
            self.message_value()
        } else if self.next_is("[") {
            self.list_value()
        } else {
            self.single_value("the value of the field")
        }
    }

    fn list_value(&mut self) -> Parsed<Value> {
        self.enter("values")?;
        let start: Span = self.advance();
        let mut items = Vec::new();
        if !self.take_if("]") {
            loop {
                items.push(self.field_value()?);
                if !self.take_if(",") {
                    break;
                }
            }
            self.take("]", "`,` or `]` after the value")?;
        }
        self.leave();
        Ok(Value { kind: ValueKind::List(items), span: start.to(self.previous_span()) })
    }
}

/// Returns the path of an option whose name is not resolved yet: the path of the element's options, followed by
/// `uninterpreted_option` and the index.
fn unresolved_path(options: &[i32], index: usize) -> Vec<i32> {
    const UNINTERPRETED_OPTION_FIELD: i32 = 999;
    child(options, &[UNINTERPRETED_OPTION_FIELD, step(index)])
}

//! Parses the tokens of a file into a syntax tree, and records the location of each element.
//!
//! This file has the state that the whole grammar uses: the current token, the locations recorded so far, and the
//! comments for the next declaration. The other files in this folder have the grammar.
//!
//! Invariant: locations have the same order, paths, spans and comments as in `protoc`. Only the paths of options are
//! incomplete until their names are resolved.

mod enums;
mod file;
mod message;
mod options;
mod ranges;
mod recovery;
mod service;

use riak_codegen::text::without_end;

use super::ast::{File, Name, Number, Syntax, Visibility};
use super::comments::{self, Comment, Comments};
use super::lexer::{self, SyntaxError, Token, TokenKind};
use super::text::{SourceText, Span};
use crate::escapes::unescape;
use crate::lookup::MAX_NAME_LEN;
use crate::path::{NAME, child};
pub(crate) use recovery::SkippedStatements;

/// The maximum depth of nested messages, groups and values, and the maximum number of parts of an option's name.
pub(crate) const MAX_DEPTH: usize = 64;

/// The position of an element.
#[derive(Debug, Clone, Default)]
pub(crate) struct Location {
    pub(crate) path: Vec<i32>,
    pub(crate) span: Span,
    /// Boxed, because most elements have no comments, and a schema has several elements per line.
    pub(crate) comments: Option<Box<Comments>>,
}

/// A parsed file.
#[derive(Debug, Clone)]
pub(crate) struct ParsedFile {
    pub(crate) file: File,
    pub(crate) locations: Vec<Location>,
    /// The offset at which the last token ends.
    pub(crate) end: usize,
    /// The statements with syntax errors, which are not in `file`.
    pub(crate) skipped: SkippedStatements,
}

/// Parses a file, and returns its syntax errors. A statement with an error is left out. If the syntax or edition of the
/// file is unknown, there is no tree.
pub(crate) fn parse(source: &SourceText) -> (Option<ParsedFile>, Vec<SyntaxError>) {
    let lexed = lexer::lex(source.text());
    let mut parser = Parser {
        source,
        tokens: &lexed.tokens,
        next_token: 0,
        syntax: Syntax::Proto2,
        token_errors: &lexed.errors,
        errors: lexed.errors_in_comments,
        skipped: SkippedStatements { may_declare_anything: lexed.has_unclosed_comment, ..SkippedStatements::default() },
        locations: Vec::new(),
        leading_comment: None,
        detached_comments: Vec::new(),
        depth: 0,
    };
    let file = match parser.file() {
        Ok(file) => file,
        Err(error) => return (None, vec![error]),
    };
    let Parser { locations, skipped, errors, .. } = parser;
    // The last token marks the end of the file, so this uses the token before it.
    let end = lexed.tokens.iter().nth_back(1).map_or(0, |token| token.span.end);
    (Some(ParsedFile { file, locations, end, skipped }), errors)
}

/// Returns the comments before a token.
pub(crate) fn comments_before(text: &str, tokens: &[Token], index: usize) -> Comments {
    let next = tokens[index];
    let start = index
        .checked_sub(1)
        .map_or_else(|| text.len() - text.trim_start_matches('\u{feff}').len(), |previous| tokens[previous].span.end);
    let gap = Span { start, end: next.span.start.max(start) };
    let closes = matches!(next.kind, TokenKind::End | TokenKind::Invalid)
        || matches!(&text[next.span.start..next.span.end], "}" | "]" | ")");
    comments::classify(text, gap, index == 0, closes)
}

type Parsed<T> = Result<T, SyntaxError>;

struct Parser<'a> {
    source: &'a SourceText,
    tokens: &'a [Token],
    next_token: usize,
    syntax: Syntax,
    /// The errors about invalid tokens, in the order of the tokens.
    token_errors: &'a [SyntaxError],
    errors: Vec<SyntaxError>,
    skipped: SkippedStatements,
    locations: Vec<Location>,
    /// The leading comment of the next declaration.
    leading_comment: Option<Comment>,
    /// The detached comments before the next declaration.
    detached_comments: Vec<Comment>,
    depth: usize,
}

impl Parser<'_> {
    // Tokens.

    fn token(&self) -> Token {
        self.tokens[self.next_token]
    }

    fn span(&self) -> Span {
        self.token().span
    }

    /// Returns the span of the token before the next one.
    fn previous_span(&self) -> Span {
        self.next_token.checked_sub(1).map_or_else(|| self.span(), |previous| self.tokens[previous].span)
    }

    fn text(&self) -> &str {
        self.source.slice(self.span())
    }

    /// Returns the text of the token after the next one.
    fn text_ahead(&self) -> &str {
        self.tokens.get(self.next_token + 1).map_or("", |token| self.source.slice(token.span))
    }

    fn kind(&self) -> TokenKind {
        self.token().kind
    }

    /// Reports whether the next token is this word or symbol.
    fn next_is(&self, text: &str) -> bool {
        matches!(self.kind(), TokenKind::Ident | TokenKind::Symbol) && self.text() == text
    }

    /// Moves to the next token, but never past the last one.
    fn advance(&mut self) -> Span {
        let span = self.span();
        if self.kind() != TokenKind::End {
            self.next_token += 1;
        }
        span
    }

    fn take_if(&mut self, text: &str) -> bool {
        let found = self.next_is(text);
        if found {
            self.advance();
        }
        found
    }

    /// Returns an error at the next token.
    fn error(&self, message: impl Into<String>) -> SyntaxError {
        SyntaxError::new(self.span().start, message)
    }

    /// Returns the error for an unexpected next token. `expected` describes the expected token.
    fn unexpected_token(&self, expected: &str) -> SyntaxError {
        if self.kind() == TokenKind::Invalid {
            let index = self.token_errors.partition_point(|error| error.offset < self.span().start);
            return self.token_errors.get(index).cloned().unwrap_or_else(|| self.error("this cannot be read"));
        }
        let found = match self.kind() {
            TokenKind::End => "the end of the file".to_owned(),
            TokenKind::Str => format!("the string {}", truncate_token(self.text())),
            _ => format!("`{}`", truncate_token(self.text())),
        };
        self.error(format!("expected {expected}, found {found}"))
    }

    fn take(&mut self, text: &str, expected: &str) -> Parsed<Span> {
        if self.next_is(text) { Ok(self.advance()) } else { Err(self.unexpected_token(expected)) }
    }

    fn name(&mut self, expected: &str) -> Parsed<Name> {
        if self.kind() != TokenKind::Ident {
            return Err(self.unexpected_token(expected));
        }
        let text = self.text().to_owned();
        limited(Name { text, span: self.advance() })
    }

    /// Parses the name of an element with the given path, and adds its location.
    fn declared_name(&mut self, path: &[i32], expected: &str) -> Parsed<Name> {
        self.located(&child(path, &[NAME]), |parser| parser.name(expected))
    }

    /// Parses a name of several parts, with a leading dot if it is absolute.
    fn type_name(&mut self, expected: &str) -> Parsed<Name> {
        let start = self.span();
        let mut text = String::new();
        if self.take_if(".") {
            text.push('.');
        }
        text.push_str(&self.name(expected)?.text);
        while self.take_if(".") {
            text.push('.');
            text.push_str(&self.name("a name after the `.`")?.text);
        }
        limited(Name { text, span: start.to(self.previous_span()) })
    }

    /// Parses an integer, with a leading `-` if `signed` allows it.
    fn integer(&mut self, signed: bool, expected: &str) -> Parsed<Number> {
        let start = self.span();
        let negative = signed && self.take_if("-");
        if self.kind() != TokenKind::Int {
            return Err(self.unexpected_token(expected));
        }
        let magnitude = lexer::int_value(self.text()).and_then(|value| i64::try_from(value).ok());
        let span = start.to(self.advance());
        let value = match (magnitude, negative) {
            (Some(value), false) => value,
            (Some(value), true) => -value,
            (None, false) => i64::MAX,
            (None, true) => i64::MIN,
        };
        Ok(Number { value, span })
    }

    /// Parses adjacent strings, and returns their concatenated bytes.
    fn string(&mut self, expected: &str) -> Parsed<(Vec<u8>, Span)> {
        if self.kind() != TokenKind::Str {
            return Err(self.unexpected_token(expected));
        }
        let start = self.span();
        let mut bytes = Vec::new();
        while self.kind() == TokenKind::Str {
            let span = self.advance();
            let inner = Span { start: span.start + 1, end: span.end - 1 };
            let unescaped = unescape(self.source.slice(inner));
            bytes.extend(unescaped.map_err(|(at, reason)| SyntaxError::new(inner.start + at, reason))?);
        }
        Ok((bytes, start.to(self.previous_span())))
    }

    /// Parses a string that must be UTF-8.
    fn text_string(&mut self, expected: &str) -> Parsed<Name> {
        let (bytes, span) = self.string(expected)?;
        let text = String::from_utf8(bytes)
            .map_err(|_| SyntaxError::new(span.start, "the escapes in this string are not UTF-8 text: correct them"))?;
        Ok(Name { text, span })
    }

    /// Takes the keyword `export` or `local` before a message or an enum, if there is one.
    fn visibility(&mut self) -> Option<Visibility> {
        let visibility = match self.text() {
            "export" => Visibility::Export,
            "local" => Visibility::Local,
            _ => return None,
        };
        let found = self.syntax.year() >= 2024 && matches!(self.text_ahead(), "message" | "enum");
        found.then(|| {
            self.advance();
            visibility
        })
    }

    // Nesting.

    /// Enters a nesting level. [`Self::leave`] must be called at its end.
    fn enter(&mut self, noun: &str) -> Parsed<()> {
        if self.depth == MAX_DEPTH {
            return Err(self.error(format!("{noun} nest more than {MAX_DEPTH} levels deep: flatten them")));
        }
        self.depth += 1;
        Ok(())
    }

    fn leave(&mut self) {
        self.depth -= 1;
    }

    // Locations.

    /// Starts the location of an element at the next token.
    fn open_location(&mut self, path: &[i32]) -> usize {
        let start = self.span().start;
        self.locations.push(Location { path: path.to_vec(), span: Span { start, end: start }, ..Location::default() });
        self.locations.len() - 1
    }

    /// Ends a location at the last token.
    fn close_location(&mut self, location: usize) {
        let end = self.previous_span().end;
        let span = &mut self.locations[location].span;
        span.end = end.max(span.start);
    }

    /// Parses an element, and adds its location.
    fn located<T>(&mut self, path: &[i32], parse: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        let location = self.open_location(path);
        let parsed = parse(self)?;
        self.close_location(location);
        Ok(parsed)
    }

    /// Adds a location with a known span.
    fn add_location(&mut self, path: &[i32], span: Span) {
        self.locations.push(Location { path: path.to_vec(), span, ..Location::default() });
    }

    // Ends of declarations, where comments are assigned.

    /// Takes the token that ends a declaration or the head of its block, and ends `location` there. Adds the pending
    /// comments and the trailing comment to `location`.
    fn finish(&mut self, text: &str, location: usize, expected: &str) -> Parsed<()> {
        if text == ";" && !self.next_is(";") && self.ends_statement() {
            // The statement is complete except for the `;`, so parsing continues.
            let error = self.unexpected_token(expected);
            self.record_error(error);
        } else {
            self.take(text, expected)?;
        }
        self.close_location(location);
        let next = comments_before(self.source.text(), self.tokens, self.next_token);
        let comments = Comments {
            leading: std::mem::replace(&mut self.leading_comment, next.leading),
            trailing: next.trailing,
            detached: std::mem::replace(&mut self.detached_comments, next.detached),
        };
        self.locations[location].comments = (comments != Comments::default()).then(|| Box::new(comments));
        Ok(())
    }

    /// Takes an empty statement, if there is one. Drops its leading and trailing comments.
    fn skip_empty(&mut self) -> bool {
        let found = self.take_if(";");
        if found {
            let before = std::mem::take(&mut self.detached_comments);
            self.read_comments();
            self.detached_comments.splice(0..0, before);
        }
        found
    }

    /// Takes the end of a block, if the next token is one. Drops pending comments in the block.
    fn end_block(&mut self) -> bool {
        let found = self.take_if("}");
        if found {
            self.read_comments();
        }
        found
    }

    /// Reads the comments before the next token for the declaration that starts there.
    fn read_comments(&mut self) {
        let Comments { leading, detached, .. } = comments_before(self.source.text(), self.tokens, self.next_token);
        (self.leading_comment, self.detached_comments) = (leading, detached);
    }

    /// Parses a block from `{` to `}`, and ends `location` there. Returns whether all statements were free of syntax
    /// errors. `noun` is the kind of declaration, and `brace` describes the `{`, for error messages.
    fn block(
        &mut self,
        location: usize,
        (noun, brace): (&str, &str),
        mut statement: impl FnMut(&mut Self) -> Parsed<()>,
    ) -> Parsed<bool> {
        self.finish("{", location, brace)?;
        let mut parsed_completely = true;
        while !self.end_block() {
            self.require_more(location, noun)?;
            if !self.skip_empty() {
                parsed_completely &= self.statement(&mut statement);
            }
        }
        self.close_location(location);
        Ok(parsed_completely)
    }

    /// Like [`Self::block`], for a block that must have at least one statement, and cannot have empty statements.
    fn filled_block(
        &mut self,
        location: usize,
        (noun, brace): (&str, &str),
        mut statement: impl FnMut(&mut Self) -> Parsed<()>,
    ) -> Parsed<()> {
        self.finish("{", location, brace)?;
        loop {
            self.require_more(location, noun)?;
            self.statement(&mut statement);
            if self.end_block() {
                self.close_location(location);
                return Ok(());
            }
        }
    }

    /// Returns an error if the file ends inside the block of the declaration at `location`.
    fn require_more(&self, location: usize, noun: &str) -> Parsed<()> {
        if self.kind() == TokenKind::End {
            let (line, _) = self.source.line_and_column(self.locations[location].span.start);
            return Err(self.unexpected_token(&format!("the `}}` of the {noun} of line {line}")));
        }
        Ok(())
    }
}

/// Returns a name, or an error if it is too long.
fn limited(name: Name) -> Parsed<Name> {
    if name.text.len() <= MAX_NAME_LEN {
        return Ok(name);
    }
    let message = format!("the name `{}` is longer than {MAX_NAME_LEN} bytes: shorten it", truncate_token(&name.text));
    Err(SyntaxError::new(name.span.start, message))
}

/// Truncates a token's text for an error message.
fn truncate_token(text: &str) -> String {
    without_end(text, 40)
}

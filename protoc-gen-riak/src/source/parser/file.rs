//! Parses the top level of a file: syntax, package, imports and declarations.

use super::message::NestedMessages;
use super::{Parsed, Parser};
use crate::path::{file, step};
use crate::source::ast::{File, Import, ImportKind, Name, Syntax};
use crate::source::lexer::{SyntaxError, TokenKind};

/// The statements allowed at the top level, for error messages.
const TOP_LEVEL_STATEMENTS: &str = "`message`, `enum`, `service`, `extend`, `import`, `package`, `option` or `;`";

/// The maximum number of parts of a package, as in `protoc`.
const MAX_PACKAGE_PARTS: usize = 101;

impl Parser<'_> {
    pub(super) fn file(&mut self) -> Parsed<File> {
        self.read_comments();
        let root = self.open_location(&[]);
        let has_syntax_statement = self.next_is("syntax") || self.next_is("edition");
        if has_syntax_statement {
            self.syntax = self.syntax()?;
        }
        let mut file = File { syntax: self.syntax, has_syntax_statement, ..File::default() };
        while self.kind() != TokenKind::End {
            if self.next_is("syntax") || self.next_is("edition") {
                // The declarations above this statement have already been parsed as proto2.
                let message = format!("`{}` must be the first statement of a file: move it up", self.text());
                return Err(self.error(message));
            }
            let start = self.next_token;
            self.statement(|parser| parser.top_level(&mut file));
            if self.next_token == start {
                // The token is a `}` without a matching `{`.
                self.advance();
            }
        }
        self.close_location(root);
        Ok(file)
    }

    fn syntax(&mut self) -> Parsed<Syntax> {
        let location = self.open_location(&[file::SYNTAX]);
        let edition = self.next_is("edition");
        self.advance();
        self.take("=", "`=`")?;
        let expected = if edition { "\"2023\", \"2024\" or \"2026\"" } else { "\"proto2\" or \"proto3\"" };
        let name = self.text_string(expected)?;
        let syntax = match (edition, name.text.as_str()) {
            (false, "proto2") => Syntax::Proto2,
            (false, "proto3") => Syntax::Proto3,
            (true, "2023") => Syntax::Edition2023,
            (true, "2024") => Syntax::Edition2024,
            (true, "2026") => Syntax::Edition2026,
            (_, other) => {
                let noun = if edition { "edition" } else { "syntax" };
                let message = format!("there is no {noun} {other:?}: write {expected}");
                return Err(SyntaxError::new(name.span.start, message));
            }
        };
        self.finish(";", location, "`;`")?;
        Ok(syntax)
    }

    fn top_level(&mut self, to: &mut File) -> Parsed<()> {
        if self.skip_empty() {
            return Ok(());
        }
        if self.kind() != TokenKind::Ident {
            return Err(self.unexpected_token(TOP_LEVEL_STATEMENTS));
        }
        let visibility = self.visibility();
        match self.text() {
            "message" => {
                let path = [file::MESSAGE, step(to.messages.len())];
                let message = self.message(&path, visibility)?;
                to.messages.push(message);
            }
            "enum" => {
                let path = [file::ENUM, step(to.enums.len())];
                let declared = self.enumeration(&path, visibility)?;
                to.enums.push(declared);
            }
            "service" => {
                let path = [file::SERVICE, step(to.services.len())];
                let service = self.service(&path)?;
                to.services.push(service);
            }
            "extend" => {
                let mut groups = NestedMessages { path: vec![file::MESSAGE], messages: &mut to.messages };
                self.extend(&[file::EXTENSION], &mut to.extensions, &mut groups)?;
            }
            "import" => self.import(to)?,
            "package" => {
                let package = self.package(to.package.as_ref())?;
                to.package = Some(package);
            }
            "option" => self.option_statement(&[file::OPTIONS], &mut to.options)?,
            _ => return Err(self.unexpected_token(TOP_LEVEL_STATEMENTS)),
        }
        Ok(())
    }

    fn import(&mut self, to: &mut File) -> Parsed<()> {
        let count = |is_counted: &dyn Fn(ImportKind) -> bool| {
            step(to.imports.iter().filter(|known| is_counted(known.kind)).count())
        };
        let location = self.open_location(&[file::DEPENDENCY, count(&|kind| kind != ImportKind::Option)]);
        let start = self.advance();
        let kind = match self.text() {
            "public" => ImportKind::Public,
            "weak" => ImportKind::Weak,
            "option" if self.syntax.year() >= 2024 => ImportKind::Option,
            _ => ImportKind::Plain,
        };
        let index = count(&|known| known == kind);
        match kind {
            ImportKind::Plain => {}
            ImportKind::Public => {
                let span = self.advance();
                self.add_location(&[file::PUBLIC_DEPENDENCY, index], span);
            }
            ImportKind::Weak if self.syntax.year() >= 2024 => {
                let message = "editions since 2024 have no weak imports: write `import option` for a file with options";
                return Err(self.error(message));
            }
            ImportKind::Weak => {
                let span = self.advance();
                self.add_location(&[file::WEAK_DEPENDENCY, index], span);
            }
            ImportKind::Option => {
                self.advance();
                self.locations[location].path = vec![file::OPTION_DEPENDENCY, index];
            }
        }
        let name = self.text_string("the name of the file to import, in quotes")?;
        self.finish(";", location, "`;` after the import")?;
        to.imports.push(Import { name, kind, span: start.to(self.previous_span()) });
        Ok(())
    }

    fn package(&mut self, before: Option<&Name>) -> Parsed<Name> {
        if let Some(before) = before {
            return Err(self.error(format!("the file already has the package `{}`", before.text)));
        }
        let location = self.open_location(&[file::PACKAGE]);
        self.advance();
        let expected = "the name of the package";
        let package = if self.next_is(".") { Err(self.unexpected_token(expected)) } else { self.type_name(expected) }?;
        if package.text.split('.').count() > MAX_PACKAGE_PARTS {
            let message = format!("this package has more than {MAX_PACKAGE_PARTS} parts: shorten it");
            return Err(SyntaxError::new(package.span.start, message));
        }
        self.finish(";", location, "`;` after the package")?;
        Ok(package)
    }
}

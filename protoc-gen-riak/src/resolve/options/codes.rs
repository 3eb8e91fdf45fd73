//! The message-code table that accompanies a schema: a CSV file of `code,name,file`.
//!
//! Invariant: a table has no duplicate codes or names.

use std::collections::HashMap;

use crate::diagnostic::{Diagnostic, Diagnostics};
use crate::resolve::report::{SourceLocation, diagnostic};

/// A message-code table, which accompanies a schema without options.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CodeTable {
    pub(crate) rows: Vec<CodeRow>,
}

/// One row of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CodeRow {
    pub(crate) code: u8,
    /// The name of the message, usually without its package.
    pub(crate) name: String,
    /// The name of the schema file without `.proto`, if the row has one.
    pub(crate) file: Option<String>,
    pub(crate) location: SourceLocation,
    /// Whether a response may consist of several of these frames.
    pub(crate) may_stream: bool,
}

impl CodeTable {
    /// Parses a table of rows `code,name,file`. The third column may be missing, and further columns are ignored. A
    /// header with these titles may put the columns in another order. Semicolons and tabs separate values, too. Empty
    /// rows, lines that start with `#`, white space and quotes around values, and line ends of any kind are allowed.
    ///
    /// `file` is the file name in error messages.
    ///
    /// # Errors
    ///
    /// Returns an error for each line that is not a row, and for each duplicate code or name. If most lines do not
    /// have a number as their code, the file is not a table, and only the first such line is reported.
    pub fn parse(file: &str, text: &str) -> Result<Self, Diagnostics> {
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        // Some spreadsheets still end lines with only a carriage return.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let has_content = |line: &str| cells(line).any(|(cell, _)| !cell.is_empty()) && !is_comment(line);
        let lines = (1..).zip(text.lines()).filter(|(_, line)| has_content(line));
        let mut lines = lines.skip_while(|(_, line)| declares_separator(line)).peekable();
        let mut columns = Columns::USUAL;
        while let Some(titled) = lines.peek().and_then(|(_, line)| Columns::of_header(line)) {
            columns = titled;
            lines.next();
        }
        let lines: Vec<(u32, &str)> = lines.collect();
        let has_code = |line| cells(line).nth(columns.code).is_some_and(|(cell, _)| is_number(cell));
        let without_number: Vec<_> = lines.iter().filter(|(_, line)| !has_code(line)).collect();
        if without_number.len() * 2 > lines.len() {
            let &(number, line) = without_number[0];
            let message = format!(
                "this file is not a table of message codes: such a table has lines code,name,file, such as \
                 9,RpbGetReq,riak_kv, and the first other line is \"{}\"",
                excerpt(line)
            );
            return Err(Diagnostic::new(file, number, 1, message).into());
        }
        let (mut rows, mut errors) = (Vec::new(), Vec::new());
        for (number, line) in lines {
            let location = |column| SourceLocation { file: file.to_owned(), line: number, column };
            match row(line, columns, location) {
                Ok(row) => rows.push(row),
                Err((column, message)) => errors.push(Diagnostic::new(file, number, column, message)),
            }
        }
        errors.extend(duplicates(&rows));
        if errors.is_empty() { Ok(Self { rows }) } else { Err(Diagnostics::sorted(errors, [file])) }
    }
}

/// The positions of the columns in a row, counted from 0.
#[derive(Clone, Copy)]
struct Columns {
    code: usize,
    name: usize,
    file: Option<usize>,
}

impl Columns {
    /// The order of Riak's table, which has no header.
    const USUAL: Self = Self { code: 0, name: 1, file: Some(2) };

    /// Returns the order that a header declares, or `None` if the line is not a header. Only the codes need their title:
    /// in `message,code`, the names are in the first other column.
    fn of_header(line: &str) -> Option<Self> {
        let position = |title: &str| cells(line).position(|(cell, _)| cell.eq_ignore_ascii_case(title));
        // A row may have a message or a file with the name `Code`.
        let code = position("code").filter(|_| !cells(line).any(|(cell, _)| is_number(cell)))?;
        let file = position("file");
        let name = position("name").or_else(|| (0..3).find(|&index| index != code && Some(index) != file))?;
        let is_usual = (code, name) == (Self::USUAL.code, Self::USUAL.name);
        Some(Self { code, name, file: file.or(Self::USUAL.file.filter(|_| is_usual)) })
    }
}

/// Reports whether a line is like `sep=;`, which some spreadsheets write above the header.
fn declares_separator(line: &str) -> bool {
    cells(line).next().is_some_and(|(cell, _)| cell.eq_ignore_ascii_case("sep="))
}

fn is_number(cell: &str) -> bool {
    !cell.is_empty() && cell.bytes().all(|byte| byte.is_ascii_digit())
}

/// Reports whether a line is a comment. A cell with a spreadsheet error also begins with `#`, but is not a comment:
/// `#DIV/0!`, `#NAME?`, `#N/A`, `####`.
fn is_comment(line: &str) -> bool {
    let mut values = cells(line).map(|(cell, _)| cell).filter(|cell| !cell.is_empty());
    let Some(text) = values.next().and_then(|first| first.strip_prefix('#')) else { return false };
    let no_words = !text.contains(|char: char| char.is_lowercase() || char.is_whitespace());
    let is_error =
        text.ends_with(['!', '?']) || text == "N/A" || text.len() > 1 && text.chars().all(|char| char == '#');
    let is_row = values.next().is_some();
    !(is_row && no_words && is_error)
}

/// Returns the start of a line, with control characters replaced.
fn excerpt(line: &str) -> String {
    const MAX_CHARS: usize = 40;
    let line = line.trim();
    let shown = |char: char| if char.is_control() { char::REPLACEMENT_CHARACTER } else { char };
    let mut text: String = line.chars().take(MAX_CHARS).map(shown).collect();
    if line.chars().nth(MAX_CHARS).is_some() {
        text.push('…');
    }
    text
}

/// Parses a line as a row. An error has a column and a message.
fn row(line: &str, columns: Columns, location: impl Fn(u32) -> SourceLocation) -> Result<CodeRow, (u32, String)> {
    let cell = |index| cells(line).nth(index);
    let (code, code_column) = cell(columns.code).unwrap_or(("", 1));
    let code = code.parse::<u8>().map_err(|_| {
        let message = format!("\"{code}\" is not a message code: a row is code,name,file, with a code from 0 to 255");
        (code_column, message)
    })?;
    let Some((name, name_column)) = cell(columns.name).filter(|(name, _)| !name.is_empty()) else {
        let message = format!("code {code} has no name: a row is code,name,file");
        return Err((code_column, message));
    };
    let is_name = |part: &str| {
        part.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
            && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
    };
    if !name.split('.').all(is_name) {
        return Err((name_column, format!("\"{name}\" is not the name of a message")));
    }
    let file = columns.file.and_then(cell).filter(|(file, _)| !file.is_empty());
    let file = file.map(|(file, _)| file.strip_suffix(".proto").unwrap_or(file).to_owned());
    Ok(CodeRow { code, name: name.to_owned(), file, location: location(name_column), may_stream: false })
}

/// Returns the cells of a line, without surrounding white space and quotes. Each cell has its column, counted from 1.
fn cells(line: &str) -> impl Iterator<Item = (&str, u32)> {
    let mut column = 1;
    line.split([',', ';', '\t']).map(move |cell| {
        let is_blank = |c: char| c.is_whitespace() || c == '"';
        let value = cell.trim_start_matches(is_blank);
        let leading_chars = cell[..cell.len() - value.len()].chars().count();
        let start = column + u32::try_from(leading_chars).unwrap_or(0);
        column += u32::try_from(cell.chars().count()).unwrap_or(0) + 1;
        (value.trim_end_matches(is_blank), start)
    })
}

/// Returns an error for each row whose code or name already occurs in an earlier row.
fn duplicates(rows: &[CodeRow]) -> Vec<Diagnostic> {
    let mut by_code: HashMap<u8, &CodeRow> = HashMap::new();
    let mut by_name: HashMap<&str, &CodeRow> = HashMap::new();
    let mut errors = Vec::new();
    for row in rows {
        let mut error = |message| errors.push(diagnostic(&row.location, message));
        let first = *by_code.entry(row.code).or_insert(row);
        if first != row && first.name == row.name {
            error(format!("{} already has the same row ({}): remove one of the two", row.name, first.location.short()));
            continue;
        }
        if first != row {
            let (code, location) = (row.code, first.location.short());
            error(format!("code {code} is taken by {} ({location})", first.name));
        }
        let first = *by_name.entry(&row.name).or_insert(row);
        if first != row {
            let (name, location) = (&row.name, first.location.short());
            error(format!(
                "{name} already has the code {} ({location}): remove one of the two, or, if these are messages of two \
                 packages, write each name with its package, such as shop.{name}",
                first.code
            ));
        }
    }
    errors
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_parsed_in_every_style() {
        let text = "\u{feff}Code,Name,File\r\n# riak\r\n\r\n0,RpbErrorResp,riak\r\n \
                    9 , RpbGetReq , riak_kv.proto , x\r\n104,TsTtbMsg\n255,\"RpbStartTls\",\"riak\"";
        let table = CodeTable::parse("codes.csv", text).unwrap();
        let rows: Vec<_> = table
            .rows
            .iter()
            .map(|row| (row.code, row.name.as_str(), row.file.as_deref(), row.location.line, row.location.column))
            .collect();
        assert_eq!(
            rows,
            [
                (0, "RpbErrorResp", Some("riak"), 4, 3),
                (9, "RpbGetReq", Some("riak_kv"), 5, 6),
                (104, "TsTtbMsg", None, 6, 5),
                (255, "RpbStartTls", Some("riak"), 7, 6),
            ]
        );
    }

    #[test]
    fn tables_saved_by_spreadsheets_are_parsed() {
        for (style, text) in [
            ("line ends of old Macs", "code,name,file\r1,A,a\r2,B,a\r"),
            ("quotes around everything", "\"code\",\"name\",\"file\"\n\"1\",\"A\",\"a\"\n\"2\",\"B\",\"a\"\n"),
            ("a title with spaces", " Code , Name , File \n1,A,a\n2,B,a\n"),
            ("a title alone", "Code\n1,A,a\n2,B,a\n"),
            ("rows without content", ",,\ncode,name,file\n1,A,a\n,,\n2,B,a\n\"\",,\n"),
            ("a comma as the decimal point", "code;name;file\r\n1;A;a\r\n2;B;a\r\n"),
            ("a separator for other spreadsheets", "sep=;\r\ncode;name;file\r\n1;A;a\r\n2;B;a\r\n"),
            ("text with tabs", "code\tname\tfile\n1\tA\ta\n2\tB\ta\n"),
            ("comments in cells", "\"# ours, so far\",,\n1,A,a\n# 3,C,a\n#3,C,a\n##,\n2,B,a\n"),
        ] {
            let table = CodeTable::parse("codes.csv", text).unwrap_or_else(|errors| panic!("{style}: {errors}"));
            let rows: Vec<_> = table.rows.iter().map(|row| (row.code, row.name.as_str())).collect();
            assert_eq!(rows, [(1, "A"), (2, "B")], "{style}");
        }
    }

    #[test]
    fn a_header_decides_the_order_of_the_columns() {
        for (text, file) in [
            ("name,code,file\nA,1,a\nCode,2,a\n", Some("a")),
            ("sep=;\nFile;Note;Name;Code\na;ours;A;1\na;;Code;2\n", Some("a")),
            ("code,file,name\n1,a,A\n2,a,Code\n", Some("a")),
            ("code,message,proto\n1,A,a\n2,Code,a\n", Some("a")),
            ("message,code,note\nA,1,ours\nCode,2\n", None),
        ] {
            let table = CodeTable::parse("c.csv", text).unwrap_or_else(|errors| panic!("{text}: {errors}"));
            let rows: Vec<_> = table.rows.iter().map(|row| (row.code, &*row.name, row.file.as_deref())).collect();
            assert_eq!(rows, [(1, "A", file), (2, "Code", file)], "{text}");
        }
        assert_eq!(CodeTable::parse("c.csv", "2,Code,a\n").unwrap().rows.len(), 1);
        let errors = CodeTable::parse("c.csv", "name,code\nA,1\nB,256\n").unwrap_err().to_string();
        assert!(errors.starts_with("c.csv:3:3: \"256\" is not a message code"), "{errors}");
    }

    #[test]
    fn errors_of_a_spreadsheet_are_not_comments() {
        for error in ["#DIV/0!", "#NAME?", "#N/A", "#REF!", "#WERT!", "#####", "\"#VALUE!\""] {
            let errors = CodeTable::parse("c.csv", &format!("1,A,a\n{error},B,a\n")).unwrap_err().to_string();
            let shown = error.trim_matches('"');
            assert!(
                errors.contains(&format!("\"{shown}\" is not a message code: a row is code,name,file")),
                "{errors}"
            );
        }
    }

    #[test]
    fn every_error_has_a_position() {
        let text = "1,A,a\n256,B,a\nx,C,a\n2\n3,no name,a\n1,D,a\n4,A,a\n";
        let errors = CodeTable::parse("c.csv", text).unwrap_err().to_string();
        let expected = [
            "c.csv:2:1: \"256\" is not a message code: a row is code,name,file, with a code from 0 to 255",
            "c.csv:3:1: \"x\" is not a message code: a row is code,name,file, with a code from 0 to 255",
            "c.csv:4:1: code 2 has no name: a row is code,name,file",
            "c.csv:5:3: \"no name\" is not the name of a message",
            "c.csv:6:3: code 1 is taken by A (c.csv:1)",
            "c.csv:7:3: A already has the code 1 (c.csv:1): remove one of the two, or, if these are messages of two \
             packages, write each name with its package, such as shop.A",
        ];
        assert_eq!(errors.lines().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn a_repeated_row_is_one_error() {
        let errors = CodeTable::parse("c.csv", "1,A,a\n2,B,a\n1,A,b\n").unwrap_err().to_string();
        assert_eq!(errors, "c.csv:3:3: A already has the same row (c.csv:1): remove one of the two");
    }

    #[test]
    fn a_file_that_is_no_table_has_one_error() {
        let error = |text| CodeTable::parse("f", text).unwrap_err().to_string();
        let expected_error = |line: u32, shown: &str| {
            format!(
                "f:{line}:1: this file is not a table of message codes: such a table has lines code,name,file, such \
                 as 9,RpbGetReq,riak_kv, and the first other line is \"{shown}\""
            )
        };
        let schema = "# a schema\n\nsyntax = \"proto2\";\nmessage A {\n  optional bytes a = 1;\n}\n";
        assert_eq!(error(schema), expected_error(3, "syntax = \"proto2\";"));
        assert_eq!(error("9|RpbGetReq|riak_kv\n10|RpbGetResp|riak_kv\n"), expected_error(1, "9|RpbGetReq|riak_kv"));
        assert_eq!(error("1,A,a\n2,B,a\nx\n\u{0}y\nz\n"), expected_error(3, "x"));
        assert_eq!(
            error("\u{7f}ELF\u{0}\u{1b}[2J this is a very long line of a program\n"),
            expected_error(1, "\u{fffd}ELF\u{fffd}\u{fffd}[2J this is a very long line of a …")
        );
    }

    #[test]
    fn a_table_with_few_errors_reports_each_error() {
        let errors = CodeTable::parse("c.csv", "1,A,a\nB,2,a\nC,3,a\n4,D,a\n").unwrap_err();
        assert_eq!(errors.iter().map(|error| error.line).collect::<Vec<_>>(), [2, 3]);
        assert!(errors.to_string().contains("\"B\" is not a message code"), "{errors}");
    }
}

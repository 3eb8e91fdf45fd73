//! [`Scanner`]: splits text into names, numbers, strings and punctuation.
//!
//! Invariant: white space and comments are skipped before each token, and `start` is the offset of the last token.

use super::TextError;

/// A result, or the text of an error at the last token.
pub(super) type ScanResult<T> = Result<T, String>;

/// Reads text token by token.
pub(super) struct Scanner<'t> {
    text: &'t str,
    rest: &'t str,
    pub(super) start: usize,
    /// The offset and the text of an error for each `string` value that is not UTF-8. The message may accept the value.
    pub(super) non_utf8_errors: Vec<(usize, String)>,
}

impl<'t> Scanner<'t> {
    pub(super) fn new(text: &'t str) -> Self {
        // Some editors start files with a byte order mark.
        Self { text, rest: text.strip_prefix('\u{feff}').unwrap_or(text), start: 0, non_utf8_errors: Vec::new() }
    }

    /// Returns an error with the line and column of an offset, counted from 1.
    pub(super) fn error_at(&self, offset: usize, fault: String) -> TextError {
        let preceding = &self.text[..offset];
        let line = preceding.rsplit('\n').next().unwrap_or_default();
        TextError::Text { line: preceding.matches('\n').count() + 1, column: line.chars().count() + 1, fault }
    }

    /// Advances to the next token, and returns the rest of the text.
    pub(super) fn next(&mut self) -> &'t str {
        self.rest = self.rest.trim_start();
        while self.rest.starts_with('#') {
            self.rest = self.rest.trim_start_matches(|char| char != '\n').trim_start();
        }
        self.start = self.text.len() - self.rest.len();
        self.rest
    }

    /// Skips this punctuation character if it comes next. Returns whether it was skipped.
    pub(super) fn take(&mut self, punctuation: char) -> bool {
        let rest = self.next().strip_prefix(punctuation);
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }

    /// Reports whether a message ends here: at its closing bracket, which is skipped, or if it has none, at the end of
    /// the text.
    pub(super) fn ends(&mut self, bracket: Option<char>) -> bool {
        if let Some(bracket) = bracket { self.take(bracket) } else { self.next().is_empty() }
    }

    fn char(&mut self) -> ScanResult<char> {
        let char = self.rest.chars().next().ok_or("this string or name is not closed")?;
        self.rest = &self.rest[char.len_utf8()..];
        Ok(char)
    }

    /// Reads a name, or a number with its sign. Returns an empty string if something else follows.
    pub(super) fn word(&mut self) -> String {
        let sign = if self.take('-') { "-" } else { "" };
        let (rest, mut last) = (self.next(), ' ');
        let end = rest.find(|char: char| {
            // An exponent may have a sign.
            let is_sign = matches!((std::mem::replace(&mut last, char), char), ('e' | 'E', '+' | '-'));
            !is_sign && !char.is_ascii_alphanumeric() && !matches!(char, '_' | '.')
        });
        let (word, rest) = rest.split_at(end.unwrap_or(rest.len()));
        self.rest = rest;
        format!("{sign}{word}")
    }

    /// Reads the name of a field. The name of an extension, or a type URL, is returned with its brackets, and without
    /// the white space and comments in it.
    pub(super) fn name(&mut self) -> ScanResult<String> {
        if !self.take('[') {
            return Some(self.word()).filter(|name| !name.is_empty()).ok_or("expected the name of a field".into());
        }
        let (start, mut name) = (self.start, "[".to_owned());
        while !name.ends_with(']') {
            self.next();
            self.start = start;
            name.push(self.char()?);
        }
        Ok(name)
    }

    /// Reads one or more quoted strings, which are joined; `None` if something else follows.
    pub(super) fn quoted(&mut self) -> ScanResult<Option<Vec<u8>>> {
        let mut bytes = None;
        while self.next().starts_with(['"', '\'']) {
            let (quote, bytes) = (self.char()?, bytes.get_or_insert_with(Vec::new));
            loop {
                match self.char()? {
                    char if char == quote => break,
                    '\n' => return Err("expected a quote before the end of the line".to_owned()),
                    '\\' => {
                        self.escaped(bytes).ok_or("expected an escape such as `\\n`, `\\x7f` or `\\u00e9`")?;
                    }
                    char => bytes.extend_from_slice(char.encode_utf8(&mut [0; 4]).as_bytes()),
                }
            }
        }
        Ok(bytes)
    }

    /// Reads an escape sequence after its backslash; `None` if there is no such escape.
    fn escaped(&mut self, bytes: &mut Vec<u8>) -> Option<()> {
        let digits = self.rest;
        let char = self.char().ok()?;
        let code = match char {
            '\\' | '\'' | '"' | '?' => u32::from(char),
            'x' | 'X' => self.number(16, 1, 2)?,
            'u' => self.number(16, 4, 4)?,
            'U' => self.number(16, 8, 8)?,
            '0'..='7' => {
                self.rest = digits;
                self.number(8, 1, 3)?
            }
            // These letters are in the order of their codes, which start at 7.
            _ => 7 + u32::try_from("abtnvfr".find(char)?).ok()?,
        };
        if let 'u' | 'U' = char {
            bytes.extend_from_slice(char::from_u32(code)?.encode_utf8(&mut [0; 4]).as_bytes());
        } else {
            bytes.push(u8::try_from(code).ok()?);
        }
        Some(())
    }

    /// Reads `min` to `max` digits.
    fn number(&mut self, radix: u32, min: usize, max: usize) -> Option<u32> {
        let len = self.rest.chars().take(max).take_while(|char| char.is_digit(radix)).count();
        let (digits, rest) = self.rest.split_at(len);
        self.rest = rest;
        u32::from_str_radix(digits, radix).ok().filter(|_| len >= min)
    }
}

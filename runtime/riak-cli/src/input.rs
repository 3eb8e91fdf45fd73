//! The JSON values of standard input, decoded to UTF-8.
//!
//! A thread of its own reads them, so that calls and Ctrl-C are handled while no input arrives. These four lines are two
//! values, the second of which has three lines:
//!
//! ```text
//! {"key": "ada"}
//! {
//!   "key": "bob"
//! }
//! ```
//!
//! Invariant: each line of the input is sent once, in order. Only the lines of one value are in memory at a time, apart
//! from [`MAX_VALUES_AHEAD`], and from lines that end with only a carriage return, which are read together.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Read};
use std::thread;

use encoding_rs_io::DecodeReaderBytesBuilder;
use serde::Deserialize;
use serde::de::IgnoredAny;
use tokio::sync::mpsc::{Receiver, channel};

/// How many values are read ahead. Each may be an object of many megabytes.
const MAX_VALUES_AHEAD: usize = 16;

/// How often the same lines are searched in vain for the end of a value. Without a limit, input in which each line begins
/// a value that never ends would take quadratic time.
const MAX_FAILED_SEARCHES: usize = 16;

/// Returns standard input, decoded according to its byte order mark. PowerShell writes files in UTF-16, and some editors
/// put a mark in front of UTF-8.
pub(crate) fn decoded_stdin() -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(io::stdin().lock())
}

/// Explains why input is not JSON, if its character encoding is the reason. JSON in UTF-8 has no zero bytes.
pub(crate) fn encoding_fault(input: &[u8]) -> Option<&'static str> {
    (input.contains(&0) || std::str::from_utf8(input).is_err()).then_some(
        "this is not UTF-8: convert it to UTF-8, or to UTF-16 with a byte order mark, for example with iconv",
    )
}

/// Starts to read standard input. Each item is a line, or the lines of a value that has several. It ends with its line
/// break, if there is one.
pub(crate) fn values() -> Receiver<io::Result<Vec<u8>>> {
    let (sender, receiver) = channel(MAX_VALUES_AHEAD);
    thread::spawn(move || {
        let input = BufReader::with_capacity(64 * 1024, decoded_stdin());
        let mut lines = Lines { input, read_ahead: VecDeque::new(), failed_searches: 0 };
        loop {
            let value = match lines.next_value() {
                Ok(value) if value.is_empty() => break,
                value => value,
            };
            let is_error = value.is_err();
            // The channel is closed if the import has ended before its input.
            if sender.blocking_send(value).is_err() || is_error {
                break;
            }
        }
    });
    receiver
}

/// The lines of the input that were not returned yet.
struct Lines<R> {
    input: R,
    /// Lines that were read to find the end of a value.
    read_ahead: VecDeque<Vec<u8>>,
    /// How many searches for the end of a value have failed since `read_ahead` was last empty.
    failed_searches: usize,
}

impl<R: BufRead> Lines<R> {
    /// Removes and returns the lines of the next value. Empty at the end of the input.
    fn next_value(&mut self) -> io::Result<Vec<u8>> {
        let count = self.count_lines_of_value()?;
        let value = self.read_ahead.drain(..count).reduce(|mut value, line| {
            value.extend(line);
            value
        });
        Ok(value.unwrap_or_default())
    }

    /// Returns how many lines the next value has. If the value is not completed by the lines after its first, returns 1,
    /// so that objects in these lines are not lost.
    fn count_lines_of_value(&mut self) -> io::Result<usize> {
        if self.read_ahead.is_empty() {
            self.failed_searches = 0;
        }
        let first = self.line(0)?;
        if first.is_empty() {
            return Ok(0);
        }
        if !is_unfinished(first) || self.failed_searches >= MAX_FAILED_SEARCHES {
            return Ok(1);
        }
        let mut reader = LineReader { lines: self, index: 0, position: 0 };
        // The parser stops behind the value.
        let value = IgnoredAny::deserialize(&mut serde_json::Deserializer::from_reader(&mut reader));
        if value.is_ok() {
            return Ok(reader.index + 1);
        }
        self.failed_searches += 1;
        Ok(1)
    }

    /// Returns a line without removing it. `index` is at most the number of lines read ahead. Empty at the end of the
    /// input.
    fn line(&mut self, index: usize) -> io::Result<&[u8]> {
        if index == self.read_ahead.len() {
            let mut line = Vec::new();
            if self.input.read_until(b'\n', &mut line)? == 0 {
                return Ok(&[]);
            }
            if line.trim_ascii_end().contains(&b'\r') {
                self.read_ahead.extend(split_at_carriage_returns(&line));
            } else {
                self.read_ahead.push_back(line);
            }
        }
        Ok(&self.read_ahead[index])
    }
}

/// Reads lines without removing them.
struct LineReader<'l, R> {
    lines: &'l mut Lines<R>,
    /// The line with the last byte that was read.
    index: usize,
    /// How many bytes of this line were read.
    position: usize,
}

impl<R: BufRead> Read for LineReader<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let line = self.lines.line(self.index)?;
            if self.position < line.len() || line.is_empty() {
                let count = (&line[self.position..]).read(buffer)?;
                self.position += count;
                return Ok(count);
            }
            (self.index, self.position) = (self.index + 1, 0);
        }
    }
}

/// Returns the lines of `text`, with line feeds in place of carriage returns. That changes no value, because JSON
/// escapes both within strings.
fn split_at_carriage_returns(text: &[u8]) -> impl Iterator<Item = Vec<u8>> {
    let lines = text.split_inclusive(|byte| *byte == b'\r').filter(|line| *line != b"\n");
    lines.map(|line| line.iter().map(|&byte| if byte == b'\r' { b'\n' } else { byte }).collect())
}

/// Reports whether a line is the beginning of a JSON value.
fn is_unfinished(line: &[u8]) -> bool {
    !line.trim_ascii().is_empty() && serde_json::from_slice::<IgnoredAny>(line).is_err_and(|error| error.is_eof())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_that_never_end_their_value_are_searched_a_limited_number_of_times() {
        let input = "[\n".repeat(1000);
        let mut lines = Lines { input: input.as_bytes(), read_ahead: VecDeque::new(), failed_searches: 0 };
        for _ in 0..1000 {
            assert_eq!(lines.next_value().unwrap(), b"[\n");
        }
        assert_eq!(lines.failed_searches, MAX_FAILED_SEARCHES);
    }
}

//! How values are shown to people.
//!
//! Invariant: the terminal gets neither control characters nor secrets of a message.

use std::fmt::{self, Write as _};
use std::time::Duration;

use riak_codegen::model::Kind;
use riak_codegen::text::without_end;
use riak_dynamic::message::{Message, Value};

/// The maximum number of bytes of a value in the full format. JSON has all bytes.
const MAX_SHOWN_BYTES: usize = 4096;

/// The maximum length of a message's fields in a line.
const MAX_DETAILS_WIDTH: usize = 100;

/// Displays bytes as text if they are printable, and otherwise as hexadecimal digits after `0x`.
pub(crate) struct DisplayBytes<'a>(pub(crate) &'a [u8]);

impl fmt::Display for DisplayBytes<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Tabs and line breaks belong to text, other control characters do not.
        let is_binary = |char: char| char.is_control() && !char.is_ascii_whitespace();
        if let Ok(text) = std::str::from_utf8(self.0)
            && !text.contains(is_binary)
        {
            return text.chars().try_for_each(|char| match char {
                char if char.is_control() => write!(f, "{}", char.escape_default()),
                char => f.write_char(char),
            });
        }
        f.write_str("0x")?;
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

/// Returns a number of bytes as text, such as `3.1 kB`.
#[expect(clippy::cast_precision_loss, reason = "two digits are shown")]
pub(crate) fn size(bytes: usize) -> String {
    match bytes {
        ..1000 => format!("{bytes} B"),
        1000..1_000_000 => format!("{:.1} kB", bytes as f64 / 1e3),
        _ => format!("{:.1} MB", bytes as f64 / 1e6),
    }
}

/// Returns a duration as text, such as `1.2 ms`.
pub(crate) fn elapsed(duration: Duration) -> String {
    let millis = duration.as_secs_f64() * 1e3;
    match millis {
        ..10.0 => format!("{millis:.1} ms"),
        ..1000.0 => format!("{millis:.0} ms"),
        _ => format!("{:.1} s", millis / 1e3),
    }
}

/// A value on one line.
pub(crate) struct Compact<'m, 'a>(pub(crate) &'m Value<'a>);

impl fmt::Display for Compact<'_, '_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Value::Bool(value) => write!(f, "{value}"),
            Value::Int(value) => write!(f, "{value}"),
            Value::Uint(value) => write!(f, "{value}"),
            Value::Float(value) => write!(f, "{value}"),
            Value::Name(name) => f.write_str(name),
            // The rest would be cut off anyway.
            Value::Bytes(bytes) if bytes.len() > MAX_DETAILS_WIDTH => {
                write!(f, "{}…", DisplayBytes(whole_chars(&bytes[..MAX_DETAILS_WIDTH])))
            }
            Value::Bytes(bytes) => write!(f, "{}", DisplayBytes(bytes)),
            Value::Secret => f.write_str("***"),
            Value::Unexplained { len } => write!(f, "({len} bytes)"),
            Value::Message(message) => {
                let fields = message.fields.iter().map(|field| format!("{}={}", field.name, Compact(&field.value)));
                write!(f, "{{{}}}", fields.collect::<Vec<_>>().join(" "))
            }
        }
    }
}

/// Returns the fields of a message on one line: `r=quorum return_body=true`. Omits vclocks and other opaque tokens,
/// timeouts, flags that are `false`, and the fields for which `is_omitted` returns `true`.
pub(crate) fn details(message: &Message<'_>, is_omitted: impl Fn(&str, Kind) -> bool) -> String {
    let mut text = String::new();
    for field in &message.fields {
        let is_noise =
            matches!(field.kind, Kind::VClock | Kind::Context | Kind::Continuation | Kind::CoverContext | Kind::Millis);
        if !is_noise && field.value != Value::Bool(false) && !is_omitted(&field.name, field.kind) {
            let space = if text.is_empty() { "" } else { " " };
            let _ = write!(text, "{space}{}={}", field.name, Compact(&field.value));
        }
        // The rest would be cut off anyway.
        if text.len() > 4 * MAX_DETAILS_WIDTH {
            break;
        }
    }
    shortened(&text)
}

/// Returns as much of a text as fits into a line.
pub(crate) fn shortened(text: &str) -> String {
    without_end(text, MAX_DETAILS_WIDTH)
}

/// Writes a message with a line for each field, indented by `depth` steps.
pub(crate) fn write_full(message: &Message<'_>, depth: usize, out: &mut String) {
    for field in &message.fields {
        let _ = write!(out, "{:1$}{name}:", "", depth * 2, name = field.name);
        match &field.value {
            Value::Message(message) => {
                out.push('\n');
                write_full(message, depth + 1, out);
            }
            Value::Bytes(bytes) => {
                let is_long = bytes.len() > MAX_SHOWN_BYTES;
                let shown = if is_long { whole_chars(&bytes[..MAX_SHOWN_BYTES]) } else { bytes };
                let _ = write!(out, " {}", DisplayBytes(shown));
                let _ = if is_long { writeln!(out, "… ({})", size(bytes.len())) } else { writeln!(out) };
            }
            value => {
                let _ = writeln!(out, " {}", Compact(value));
            }
        }
    }
    if let Some(fault) = &message.fault {
        let _ = writeln!(out, "{:1$}({fault})", "", depth * 2);
    }
}

/// Returns bytes without an incomplete character at the end.
fn whole_chars(bytes: &[u8]) -> &[u8] {
    match std::str::from_utf8(bytes) {
        Err(error) if error.error_len().is_none() => &bytes[..error.valid_up_to()],
        _ => bytes,
    }
}

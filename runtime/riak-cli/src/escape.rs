//! Escapes control characters, so that stored data cannot send commands to the user's terminal.
//!
//! The escapes are those of JSON, such as `\u001b`. So JSON keeps its meaning: it has control characters only in strings.

use std::borrow::Cow;

/// Escapes all control characters but tabs and line breaks. This includes U+0080 to U+009F, which `serde_json` does not
/// escape.
pub(crate) fn control_characters(text: &str) -> Cow<'_, str> {
    let is_control = |char: char| char.is_control() && !matches!(char, '\t' | '\n');
    // A carriage return on its own lets the following text overwrite the line.
    let controls = text.match_indices(is_control).filter(|(start, _)| !text[*start..].starts_with("\r\n"));
    let (mut escaped, mut copied) = (String::new(), 0);
    for (start, control) in controls {
        escaped += &text[copied..start];
        escaped.extend(control.encode_utf16().map(unit));
        copied = start + control.len();
    }
    if copied == 0 { text.into() } else { (escaped + &text[copied..]).into() }
}

/// Escapes all characters that are not ASCII.
pub(crate) fn non_ascii(text: &str) -> String {
    let escaped = |value: u16| match u8::try_from(value) {
        Ok(byte) if byte.is_ascii() => char::from(byte).to_string(),
        _ => unit(value),
    };
    text.encode_utf16().map(escaped).collect()
}

/// Returns the escape of a code unit of UTF-16.
fn unit(value: u16) -> String {
    format!("\\u{value:04x}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_tabs_and_line_breaks_are_not_escaped() {
        let plain = "ä\tb\nc\r\n";
        assert_eq!(control_characters(plain), plain);
        assert_eq!(control_characters("\x1b[2Jä\u{9b}\r\x7f\0."), r"\u001b[2Jä\u009b\u000d\u007f\u0000.");
    }

    #[test]
    fn non_ascii_characters_can_be_escaped() {
        let json = "\"a\\\"ä\\n😀\"";
        let escaped = non_ascii(json);
        assert_eq!(escaped, r#""a\"\u00e4\n\ud83d\ude00""#);
        assert_eq!(serde_json::from_str::<String>(&escaped).unwrap(), "a\"ä\n😀");
    }
}

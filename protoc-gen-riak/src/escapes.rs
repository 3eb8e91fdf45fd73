//! C escapes in the strings of schemas, and in the defaults of `bytes` fields in descriptors.
//!
//! Invariant: [`unescape`] restores the bytes from the result of [`escape_bytes`].

use std::fmt::Write as _;

/// Returns the bytes for a text with escapes.
///
/// # Errors
///
/// Returns the offset of an invalid escape, and an error message.
pub(crate) fn unescape(text: &str) -> Result<Vec<u8>, (usize, &'static str)> {
    let mut bytes = Vec::with_capacity(text.len());
    let mut offset = 0;
    while let Some(plain_length) = text[offset..].find('\\') {
        let start = offset + plain_length;
        bytes.extend_from_slice(&text.as_bytes()[offset..start]);
        let consumed = decode_escape(&text[start + 1..], &mut bytes).map_err(|reason| (start, reason))?;
        offset = start + 1 + consumed;
    }
    bytes.extend_from_slice(&text.as_bytes()[offset..]);
    Ok(bytes)
}

/// Appends the value of an escape sequence. `text` starts after the backslash. Returns the length of the sequence.
fn decode_escape(text: &str, bytes: &mut Vec<u8>) -> Result<usize, &'static str> {
    let simple = match text.chars().next() {
        Some('a') => 0x07,
        Some('b') => 0x08,
        Some('f') => 0x0c,
        Some('n') => b'\n',
        Some('r') => b'\r',
        Some('t') => b'\t',
        Some('v') => 0x0b,
        Some('\\') => b'\\',
        Some('?') => b'?',
        Some('\'') => b'\'',
        Some('"') => b'"',
        Some('0'..='7') => {
            let (value, consumed) = parse_digits(text, 8, 3);
            let value = u8::try_from(value).map_err(|_| "an octal escape goes up to `\\377`")?;
            bytes.push(value);
            return Ok(consumed);
        }
        Some('x' | 'X') => {
            let (value, consumed) = parse_digits(&text[1..], 16, 2);
            if consumed == 0 {
                return Err("`\\x` needs hexadecimal digits after it");
            }
            // Two hexadecimal digits fit a byte.
            bytes.push(u8::try_from(value).unwrap_or_default());
            return Ok(1 + consumed);
        }
        Some('u') => return decode_unicode_escape(text, 4, bytes),
        Some('U') => return decode_unicode_escape(text, 8, bytes),
        _ => return Err("no such escape sequence: write a backslash as `\\\\`"),
    };
    bytes.push(simple);
    Ok(1)
}

/// Appends the character of a `\u` or `\U` escape, which has exactly `width` digits. Two consecutive `\u` escapes may
/// be a surrogate pair, as in JSON.
fn decode_unicode_escape(text: &str, width: usize, bytes: &mut Vec<u8>) -> Result<usize, &'static str> {
    let (value, consumed) = parse_digits(&text[1..], 16, width);
    let next = text[1 + consumed..].strip_prefix("\\u").map(|next| parse_digits(next, 16, 4));
    let (value, length) = match next {
        Some((low @ 0xdc00..0xe000, 4)) if width == 4 && (0xd800..0xdc00).contains(&value) => {
            (0x10000 + ((value - 0xd800) << 10) + (low - 0xdc00), 1 + consumed + 2 + 4)
        }
        _ => (value, 1 + consumed),
    };
    let value = char::from_u32(value)
        .filter(|_| consumed == width)
        .ok_or("`\\u` needs the 4, `\\U` the 8 hexadecimal digits of a character")?;
    bytes.extend_from_slice(value.encode_utf8(&mut [0; 4]).as_bytes());
    Ok(length)
}

/// Parses up to `max_digits` digits at the start of a text, and returns their value and number. `max_digits` must be at
/// most 8, so that the value fits.
fn parse_digits(text: &str, radix: u32, max_digits: usize) -> (u32, usize) {
    text.chars()
        .take(max_digits)
        .map_while(|c| c.to_digit(radix))
        .fold((0, 0), |(value, consumed), digit| (value * radix + digit, consumed + 1))
}

/// Escapes bytes as ASCII text.
pub(crate) fn escape_bytes(bytes: &[u8]) -> String {
    let mut out = String::new();
    for &byte in bytes {
        // Writing to a string does not fail.
        let _ = match byte {
            b'\t' | b'\n' | b'\r' | b' '..=b'~' => write!(out, "{}", byte.escape_ascii()),
            _ => write!(out, "\\{byte:03o}"),
        };
    }
    out
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn escapes_are_decoded_and_restored() {
        for (text, bytes) in [
            (r#"a\n\"\'\\"#, &b"a\n\"'\\"[..]),
            (r"\101\1\x4a\x4\377", b"A\x01J\x04\xff"),
            (r"\u00e4x\U0001F600", "äx😀".as_bytes()),
            (r"\ud83d\ude00\u0021", "😀!".as_bytes()),
        ] {
            assert_eq!(unescape(text).as_deref(), Ok(bytes), "{text}");
            assert_eq!(unescape(&escape_bytes(bytes)).as_deref(), Ok(bytes), "{text}");
        }
        for text in [r"\400", r"\q", r"\u12", r"\ud83d", r"\ud83d\u0021", r"\ude00\ud83d", r"\x"] {
            assert_matches!(unescape(text), Err((0, _)), "{text}");
        }
    }
}

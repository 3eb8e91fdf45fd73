//! Bytes as hexadecimal digits.

use std::fmt::Write as _;

use riak_codegen::text::without_end;

/// Returns bytes as hexadecimal digits without anything between them.
#[must_use]
pub fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::with_capacity(bytes.len() * 2), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}

/// Parses hexadecimal digits. Bytes may be separated by spaces, line breaks, commas, colons, quotes, brackets, `0x` and
/// `\x`.
///
/// # Errors
///
/// If the text contains a character that is neither a hexadecimal digit nor a separator, or a group with an odd number
/// of digits. The exception is a group of one digit, which stands for one byte.
pub fn parse(text: &str) -> Result<Vec<u8>, String> {
    for escaped in text.split("\\x").skip(1) {
        let group = escaped.split(|char: char| !char.is_ascii_hexdigit()).next().unwrap_or_default();
        if group.len() > 2 {
            let group = excerpt(group);
            return Err(format!("`\\x{group}` can be read in two ways; put literals with text in quotes"));
        }
    }
    let text = text.replace("0x", " ").replace("0X", " ").replace("\\x", " ");
    let mut bytes = Vec::with_capacity(text.len() / 2);
    // A group of digits may have several bytes (`0a0b`), but no byte continues in the next group.
    for group in text.split(|char: char| char.is_whitespace() || ",;:-'\"{}[]()".contains(char)) {
        bytes.extend(parse_group(group)?);
    }
    Ok(bytes)
}

fn parse_group(group: &str) -> Result<Vec<u8>, String> {
    if let Some(other) = group.chars().find(|char| !char.is_ascii_hexdigit()) {
        return Err(format!("`{other}` in `{}` is no hexadecimal digit", excerpt(group)));
    }
    // A single digit is a byte as well, as in `0x0`.
    let padded = if group.len() == 1 { format!("0{group}") } else { group.to_owned() };
    if padded.len() % 2 == 1 {
        return Err(format!("`{}` has {} digits, which leaves half a byte", excerpt(group), group.len()));
    }
    let pairs = (0..padded.len()).step_by(2);
    Ok(pairs.filter_map(|start| u8::from_str_radix(&padded[start..start + 2], 16).ok()).collect())
}

/// Shortens a text of more than 20 characters, and appends an ellipsis.
#[must_use]
pub fn excerpt(text: &str) -> String {
    without_end(text, 20)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_invalid_digit() {
        assert_eq!(parse("00 0g"), Err("`g` in `0g` is no hexadecimal digit".to_owned()));
        assert_eq!(parse("000"), Err("`000` has 3 digits, which leaves half a byte".to_owned()));
        assert_eq!(parse("0x0, 0xA:0b"), Ok(vec![0, 10, 11]));
    }
}

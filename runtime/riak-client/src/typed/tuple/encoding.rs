//! [`Encoding`]: writes the term of one part of a tuple as text that sorts like the part, as bytes.
//!
//! Each part ends with [`SEPARATOR`], which sorts before all bytes that a value is written with. So a text sorts before the
//! longer texts that begin with it. [`TermPart`](super::TermPart) documents the format.
//!
//! Invariant: the output has no white space, no ASCII control character, and no `#` or `$` but the separator.

use riak_runtime::Blob;

use crate::typed::term::{TermKind, TermShape};

pub(super) const SEPARATOR: u8 = b'#';

/// Sorts after the separator, and before each longer value.
pub(super) const AFTER_SEPARATOR: u8 = b'$';

/// Ends a descending text, and sorts after all its bytes. So a text sorts after the longer texts that begin with it.
const DESCENDING_END: u8 = b'~';

/// The [`mirror`] of this byte is `&`, the least byte that needs no escape. Greater bytes are escaped with `%`, so they sort first.
const LAST_MIRRORED: u8 = b'C';

#[derive(Clone, Copy)]
pub(super) struct Encoding {
    pub(super) kind: TermKind,
    pub(super) shape: TermShape,
    pub(super) is_descending: bool,
}

impl Encoding {
    /// Appends a part without its separator. `term` is `None` for the `None` of an `Option`.
    pub(super) fn write(self, term: Option<&Blob>, out: &mut Vec<u8>) {
        match (term, self.kind) {
            (None, _) => out.extend(self.none()),
            (Some(number), TermKind::Integer) => self.write_integer(number, out),
            (Some(text), TermKind::Bytes) if self.is_descending => self.write_descending(text, out),
            (Some(text), TermKind::Bytes) => write_ascending(text, out),
        }
    }

    pub(super) fn none(self) -> &'static [u8] {
        if self.is_descending { b"~~" } else { b"!" }
    }

    /// The number of digits comes first, so that 9 sorts before 10. A descending number is written as its negative.
    fn write_integer(self, number: &[u8], out: &mut Vec<u8>) {
        let digits: Vec<u8> =
            number.iter().copied().filter(u8::is_ascii_digit).skip_while(|digit| *digit == b'0').collect();
        let (is_zero, is_negative) = (digits.is_empty(), number.starts_with(b"-"));
        let text =
            if is_zero { b"01:0".to_vec() } else { [format!("{:02}:", digits.len()).into_bytes(), digits].concat() };
        if is_zero || is_negative == self.is_descending {
            out.extend(text);
        } else {
            out.push(b'-');
            out.extend(text.into_iter().map(|byte| if byte == b':' { byte } else { mirror(byte) }));
        }
    }

    fn write_descending(self, text: &[u8], out: &mut Vec<u8>) {
        for (index, &byte) in text.iter().enumerate() {
            match byte {
                _ if self.is_punctuation_of_time(index, byte) => out.push(byte),
                ..=LAST_MIRRORED => out.push(mirror(byte)),
                _ => write_escaped(!byte, out),
            }
        }
        out.push(DESCENDING_END);
    }

    /// All times have these bytes at the same places, so they do not affect the order, and can stay readable.
    fn is_punctuation_of_time(self, index: usize, byte: u8) -> bool {
        self.shape == TermShape::Time && index > 0 && b"-:.TZ".contains(&byte)
    }

    /// Returns the term from which a part was written; `None` if the part is invalid.
    pub(super) fn read(self, part: &[u8]) -> Option<Blob> {
        let term = match self.kind {
            TermKind::Integer => self.read_integer(part)?,
            TermKind::Bytes if self.is_descending => self.read_descending(part.strip_suffix(&[DESCENDING_END])?)?,
            TermKind::Bytes => read_ascending(part)?,
        };
        Some(term.into())
    }

    fn read_integer(self, part: &[u8]) -> Option<Vec<u8>> {
        let (is_mirrored, digits) = match part {
            [b'-', _, _, b':', digits @ ..] => (true, digits.iter().copied().map(mirror).collect()),
            [_, _, b':', digits @ ..] => (false, digits.to_vec()),
            _ => return None,
        };
        let is_negative = is_mirrored != self.is_descending && digits != b"0";
        Some(if is_negative { [b"-", &*digits].concat() } else { digits })
    }

    fn read_descending(self, part: &[u8]) -> Option<Vec<u8>> {
        let (mut bytes, mut text) = (part.iter().copied(), Vec::new());
        while let Some(byte) = bytes.next() {
            text.push(match byte {
                _ if self.is_punctuation_of_time(text.len(), byte) => byte,
                b'%' => !read_escaped(&mut bytes)?,
                _ => mirror(byte),
            });
        }
        Some(text)
    }
}

/// Reverses the order of bytes, and exchanges `0` with `9`.
fn mirror(byte: u8) -> u8 {
    (b'0' + b'9').wrapping_sub(byte)
}

fn write_ascending(text: &[u8], out: &mut Vec<u8>) {
    for &byte in text {
        match byte {
            ..=b'%' => write_escaped(byte, out),
            b'~' => out.extend(b"~0"),
            0x7f => out.extend(b"~1"),
            _ => out.push(byte),
        }
    }
}

fn read_ascending(part: &[u8]) -> Option<Vec<u8>> {
    let (mut bytes, mut text) = (part.iter().copied(), Vec::new());
    while let Some(byte) = bytes.next() {
        text.push(match byte {
            b'%' => read_escaped(&mut bytes)?,
            b'~' => b'~'.wrapping_add(bytes.next()?.wrapping_sub(b'0')),
            _ => byte,
        });
    }
    Some(text)
}

fn write_escaped(byte: u8, out: &mut Vec<u8>) {
    out.extend(percent_encoding::percent_encode_byte(byte).bytes());
}

/// Reads the two hexadecimal digits after a `%`.
fn read_escaped(bytes: &mut impl Iterator<Item = u8>) -> Option<u8> {
    u8::from_str_radix(str::from_utf8(&[bytes.next()?, bytes.next()?]).ok()?, 16).ok()
}

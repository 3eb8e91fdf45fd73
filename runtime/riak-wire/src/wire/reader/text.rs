//! UTF-8 validation of `string` fields.
//!
//! Invariant: everything that is returned as text is UTF-8.

/// The maximum length of text that is checked here. Most text is short, and for short text the check of the standard
/// library takes half of the time of reading the field.
const MAX_SHORT_LEN: usize = 32;

/// The highest bit of each of eight bytes. ASCII characters do not have this bit.
const NON_ASCII_BITS: u64 = 0x8080_8080_8080_8080;

/// Returns the bytes as text if they are UTF-8.
// Not inlined, so that the code that reads a field is short enough to be inlined itself.
#[inline(never)]
pub(crate) fn text(bytes: &[u8]) -> Option<&str> {
    if bytes.len() <= MAX_SHORT_LEN && is_ascii(bytes) {
        // SAFETY: all bytes are ASCII, which is valid UTF-8.
        return Some(unsafe { std::str::from_utf8_unchecked(bytes) });
    }
    std::str::from_utf8(bytes).ok()
}

/// Reports whether all bytes are ASCII. Checks the bytes in words; the last word overlaps the previous word.
#[inline]
fn is_ascii(bytes: &[u8]) -> bool {
    if let Some(last) = bytes.last_chunk() {
        let (words, _) = bytes.as_chunks();
        let bits = words.iter().chain([last]).fold(0, |bits, word| bits | u64::from_ne_bytes(*word));
        return bits & NON_ASCII_BITS == 0;
    }
    if let (Some(first), Some(last)) = (bytes.first_chunk(), bytes.last_chunk()) {
        return (u32::from_ne_bytes(*first) | u32::from_ne_bytes(*last)) & 0x8080_8080 == 0;
    }
    match bytes {
        [] => true,
        [first, ..] => (first | bytes[bytes.len() / 2] | bytes[bytes.len() - 1]) < 0x80,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_rng::{Rng, repetitions};

    #[test]
    fn an_invalid_byte_is_found_at_any_position() {
        for len in 0..=MAX_SHORT_LEN + 8 {
            let ascii = vec![b'~'; len];
            assert_eq!(text(&ascii).map(str::len), Some(len));
            for at in 0..len {
                let mut bytes = ascii.clone();
                bytes[at] = 0x80;
                assert_eq!(text(&bytes), None, "{len} bytes, wrong at {at}");
            }
        }
    }

    #[test]
    fn utf8_validation_agrees_with_the_standard_library() {
        let mut rng = Rng::with_seed(9);
        for _ in 0..repetitions(50_000) {
            let mut bytes = Vec::new();
            for _ in 0..rng.usize(..14) {
                match rng.usize(..8) {
                    0 => bytes.extend("é".bytes()),
                    1 => bytes.extend("漢".bytes()),
                    2 => bytes.extend("🦀".bytes()),
                    3 if rng.usize(..4) == 0 => bytes.push(0xe6),
                    _ => bytes.push(b'a'),
                }
            }
            assert_eq!(text(&bytes), std::str::from_utf8(&bytes).ok(), "{bytes:02x?}");
        }
    }
}

//! Decodes text files, in the encodings that editors and shells use.

use std::borrow::Cow;

/// Returns the text in a file: UTF-8, or the encoding that a byte order mark names. `None` if the file is not such text.
pub(crate) fn read(bytes: &[u8]) -> Option<Cow<'_, str>> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    (!is_malformed).then_some(text)
}

#[cfg(test)]
mod tests {
    use super::read;

    #[test]
    fn text_is_read_in_each_encoding() {
        for bytes in [&b"\xc3\xa4b"[..], b"\xef\xbb\xbf\xc3\xa4b", b"\xff\xfe\xe4\0b\0", b"\xfe\xff\0\xe4\0b"] {
            assert_eq!(read(bytes).as_deref(), Some("äb"), "{bytes:?}");
        }
        for bytes in [&b"\xe4b"[..], b"\xff\xfea"] {
            assert_eq!(read(bytes), None, "{bytes:?}");
        }
    }
}

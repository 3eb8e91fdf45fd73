//! Decodes files and requests of `protoc` whose texts may not be UTF-8, as `protoc` allows.
//!
//! Invalid bytes become U+FFFD. In a comment, that causes a warning. Where it would change what the generated code
//! does, as in a default, it is an error.

use std::collections::HashMap;
use std::sync::LazyLock;

use riak_wire::wire::raw::{self, Cursor, Raw};
use riak_wire::{Decode, DecodeError, DecodeErrorKind};

use crate::Diagnostic;
use crate::descriptor::plugin::CodeGeneratorRequest;
use crate::descriptor::wire::{self, Entry};
use crate::descriptor::{FileDescriptorProto, fields};
use crate::lookup::last_part;
use crate::source::field_types_in_descriptors;

/// The number of the field `proto_file` in `CodeGeneratorRequest`.
const PROTO_FILE_FIELD: u32 = 15;

/// The warning about a schema that is not UTF-8.
pub(crate) const NOT_UTF_8_WARNING: &str =
    "this file is not UTF-8, so some characters of its comments are lost in the documentation: save it as UTF-8";

/// The text of a file.
pub(crate) struct Decoded {
    pub(crate) text: String,
    /// Whether invalid bytes were replaced by U+FFFD.
    pub(crate) is_lossy: bool,
}

/// Decodes a file as UTF-8, or as UTF-16 if its byte order mark says so, as PowerShell and spreadsheets write it.
///
/// This uses `std`, because `encoding_rs` would make the first build of a build script a tenth slower.
///
/// # Errors
///
/// Returns the end of a sentence about the file, if it is UTF-16 without that mark, UTF-32, or not text at all.
pub(crate) fn decode_file(bytes: &[u8]) -> Result<Decoded, &'static str> {
    let decode_utf16 = |to_unit: fn([u8; 2]) -> u16| {
        let units: Vec<u16> = bytes.as_chunks().0.iter().copied().map(to_unit).collect();
        Decoded { text: String::from_utf16_lossy(&units), is_lossy: String::from_utf16(&units).is_err() }
    };
    let decoded = match bytes {
        [0xff, 0xfe, ..] => decode_utf16(u16::from_le_bytes),
        [0xfe, 0xff, ..] => decode_utf16(u16::from_be_bytes),
        _ => Decoded { text: String::from_utf8_lossy(bytes).into(), is_lossy: str::from_utf8(bytes).is_err() },
    };
    // Such a file has zeros beside each letter, which would cause many errors that do not name the cause.
    if decoded.text.chars().take(2).any(|char| char == '\0') {
        return Err("is not UTF-8 text, and has no byte order mark of UTF-16: save it as UTF-8");
    }
    Ok(decoded)
}

/// Parses a message whose texts may not be UTF-8.
///
/// # Errors
///
/// Returns an error if the bytes are not a message of this type.
pub(crate) fn parse<M: for<'a> Decode<'a>>(bytes: &[u8]) -> Result<M, DecodeError> {
    match M::decode(bytes) {
        Err(error) if *error.kind() == DecodeErrorKind::InvalidUtf8 => {
            M::decode(&reencode_as_utf8(bytes, last_part(M::NAME)))
        }
        result => result,
    }
}

/// Returns the files in a request whose texts were not UTF-8.
pub(crate) fn non_utf8_files<'p>(request: &[u8], parsed: &'p CodeGeneratorRequest) -> Vec<&'p FileDescriptorProto> {
    let encoded = wire::entries(request).filter(|entry| entry.number == PROTO_FILE_FIELD);
    let is_utf_8 = |file: &Entry<'_>| FileDescriptorProto::decode(file.bytes().unwrap_or_default()).is_ok();
    encoded.zip(&parsed.proto_file).filter(|(encoded, _)| !is_utf_8(encoded)).map(|(_, file)| file).collect()
}

/// Returns an error for each field whose default or JSON name has lost characters. `file` was not UTF-8.
pub(crate) fn damaged_fields(file: &FileDescriptorProto) -> impl Iterator<Item = Diagnostic> {
    let is_damaged = |text: &str| text.contains(char::REPLACEMENT_CHARACTER);
    let damaged = fields(file).filter(move |field| is_damaged(field.default_value()) || is_damaged(field.json_name()));
    damaged.map(|field| {
        let text = format!(
            "the default or the json_name of `{}` is not UTF-8 text: correct escapes such as \\xff, or declare the \
             field as `bytes`. If the text has no escapes, save the file as UTF-8",
            field.name()
        );
        Diagnostic::new(file.name(), 0, 0, text)
    })
}

/// Returns an encoded message with all of its texts converted to UTF-8. `message` is the short name of its type.
/// Malformed bytes stay, so that the decoder reports them.
fn reencode_as_utf8(bytes: &[u8], message: &str) -> Vec<u8> {
    static FIELD_TYPES: LazyLock<HashMap<String, HashMap<i64, String>>> = LazyLock::new(field_types_in_descriptors);

    let Some(types) = FIELD_TYPES.get(message) else { return bytes.to_vec() };
    let (mut input, mut reencoded) = (Cursor { rest: bytes }, Vec::with_capacity(bytes.len()));
    while let Some(field) = input.field().transpose() {
        let Ok((tag, value)) = field else { return bytes.to_vec() };
        let number = tag >> 3;
        if let (Raw::Delimited(body), Some(ty)) = (value, types.get(&i64::from(number))) {
            let body = if ty == "string" {
                String::from_utf8_lossy(body).into_owned().into()
            } else {
                reencode_as_utf8(body, ty)
            };
            raw::put(number, Raw::Delimited(&body), &mut reencoded);
        } else {
            raw::put(number, value, &mut reencoded);
        }
    }
    reencoded
}

#[cfg(test)]
mod tests {
    use riak_wire::Message as _;

    use super::*;
    use crate::descriptor::SourceCodeInfo;
    use crate::descriptor::source_code_info::Location;

    fn request_with_comment(comment: String) -> CodeGeneratorRequest {
        let location = Location { path: vec![4, 200], leading_comments: Some(comment), ..Default::default() };
        let source_code_info = Some(Box::new(SourceCodeInfo { location: vec![location], ..Default::default() }));
        let file = FileDescriptorProto { name: Some("a.proto".to_owned()), source_code_info, ..Default::default() };
        CodeGeneratorRequest {
            file_to_generate: vec!["a.proto".to_owned()],
            proto_file: vec![file],
            ..Default::default()
        }
    }

    #[test]
    fn texts_of_a_request_are_converted_to_utf_8() {
        // The letters take three times as many bytes in UTF-8, so the lengths of all enclosing messages change.
        let mut bytes = request_with_comment("~".repeat(127)).encode_to_vec();
        bytes.iter_mut().filter(|byte| **byte == b'~').for_each(|byte| *byte = 0xe9);
        assert!(CodeGeneratorRequest::decode(&bytes).is_err());
        let parsed = parse::<CodeGeneratorRequest>(&bytes).unwrap();
        assert_eq!(parsed, request_with_comment("\u{fffd}".repeat(127)));
        assert_eq!(non_utf8_files(&bytes, &parsed), [&parsed.proto_file[0]]);
        assert_eq!(non_utf8_files(&parsed.encode_to_vec(), &parsed).len(), 0);
    }

    #[test]
    fn malformed_requests_are_rejected() {
        let too_long = [0xff; 11];
        for request in [&b"\x7a\x05\x4a\xff"[..], b"\x7a", b"\x7b\xff", b"\x00\x01", b"\x0a\x01\xe9\x7a", &too_long] {
            assert!(parse::<CodeGeneratorRequest>(request).is_err());
        }
    }
}

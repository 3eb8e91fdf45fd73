//! Decodes files and requests of `protoc` whose texts may not be UTF-8, as `protoc` allows.
//!
//! Invalid bytes become U+FFFD. In a comment, that causes a warning. Where it would change what the generated code
//! does, as in a default, it is an error.

use protobuf::descriptor::FileDescriptorProto;
use protobuf::plugin::CodeGeneratorRequest;
use protobuf::reflect::{MessageDescriptor, RuntimeFieldType, RuntimeType};
use protobuf::rt::WireType;
use protobuf::{CodedInputStream, CodedOutputStream, Message as _, MessageFull, UnknownValue};

use crate::Diagnostic;
use crate::resolve::options::foreign::fields;
use crate::resolve::options::wire::{self, Entry};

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
pub(crate) fn parse<M: MessageFull>(bytes: &[u8]) -> protobuf::Result<M> {
    M::parse_from_bytes(bytes).or_else(|error| match reencode_as_utf8(bytes, &M::descriptor()) {
        Some(reencoded) => M::parse_from_bytes(&reencoded),
        None => Err(error),
    })
}

/// Returns the files in a request whose texts were not UTF-8.
pub(crate) fn non_utf8_files<'p>(request: &[u8], parsed: &'p CodeGeneratorRequest) -> Vec<&'p FileDescriptorProto> {
    let encoded = wire::entries(request).filter(|entry| entry.number == PROTO_FILE_FIELD);
    let is_utf_8 = |file: &Entry| FileDescriptorProto::parse_from_bytes(file.bytes().unwrap_or_default()).is_ok();
    encoded.zip(&parsed.proto_file).filter(|(encoded, _)| !is_utf_8(encoded)).map(|(_, file)| file).collect()
}

/// Returns an error for each field whose default or JSON name has lost characters. `file` was not UTF-8.
pub(crate) fn damaged_fields(file: &FileDescriptorProto) -> impl Iterator<Item = Diagnostic> {
    let is_damaged = |text: &str| text.contains(char::REPLACEMENT_CHARACTER);
    let damaged = fields(file).filter(move |field| is_damaged(field.default_value()) || is_damaged(field.json_name()));
    damaged.map(|field| {
        let text =
            format!("the default or the json_name of `{}` is not UTF-8 text: save the file as UTF-8", field.name());
        Diagnostic::new(file.name(), 0, 0, text)
    })
}

/// Returns an encoded message with all of its texts converted to UTF-8. Returns `None` if the message is malformed.
fn reencode_as_utf8(bytes: &[u8], message: &MessageDescriptor) -> Option<Vec<u8>> {
    let mut input = CodedInputStream::from_bytes(bytes);
    let mut reencoded = Vec::with_capacity(bytes.len());
    let mut output = CodedOutputStream::vec(&mut reencoded);
    while let Some(tag) = input.read_raw_tag_or_eof().ok()? {
        // `write_unknown` panics if the number is 0.
        let number = Some(tag >> 3).filter(|number| *number != 0)?;
        let mut value = input.read_unknown(WireType::new(tag & 7)?).ok()?;
        if let UnknownValue::LengthDelimited(body) = &mut value {
            let field = message.field_by_number(number).map(|field| field.runtime_field_type());
            if let Some(RuntimeFieldType::Singular(ty) | RuntimeFieldType::Repeated(ty)) = field {
                match ty {
                    RuntimeType::String => *body = String::from_utf8_lossy(body).into_owned().into_bytes(),
                    RuntimeType::Message(nested) => *body = reencode_as_utf8(body, &nested)?,
                    _ => {}
                }
            }
        }
        output.write_unknown(number, value.get_ref()).ok()?;
    }
    output.flush().ok()?;
    drop(output);
    Some(reencoded)
}

#[cfg(test)]
mod tests {
    use protobuf::descriptor::source_code_info::Location;

    use super::*;

    #[test]
    fn texts_of_a_request_are_converted_to_utf_8() {
        // The letters take three times as many bytes in UTF-8, so the lengths of all enclosing messages change.
        let (mut file, mut location) = (FileDescriptorProto::new(), Location::new());
        location.set_leading_comments("~".repeat(127));
        file.source_code_info.mut_or_insert_default().location.push(location);
        let mut request = CodeGeneratorRequest::new();
        request.file_to_generate.push("a.proto".to_owned());
        file.set_name("a.proto".to_owned());
        request.proto_file.push(file);
        let mut bytes = request.write_to_bytes().unwrap();
        bytes.iter_mut().filter(|byte| **byte == b'~').for_each(|byte| *byte = 0xe9);
        assert!(CodeGeneratorRequest::parse_from_bytes(&bytes).is_err());
        let info = &mut request.proto_file[0].source_code_info;
        info.mut_or_insert_default().location[0].set_leading_comments("\u{fffd}".repeat(127));
        let parsed = parse::<CodeGeneratorRequest>(&bytes).unwrap();
        assert_eq!(parsed, request);
        assert_eq!(non_utf8_files(&bytes, &parsed), [&parsed.proto_file[0]]);
        let bytes = request.write_to_bytes().unwrap();
        assert_eq!(non_utf8_files(&bytes, &request).len(), 0);
    }

    #[test]
    fn malformed_requests_are_rejected() {
        let too_long = [0xff; 11];
        for request in [&b"\x7a\x05\x4a\xff"[..], b"\x7a", b"\x7b\xff", b"\x00\x01", &too_long] {
            assert!(parse::<CodeGeneratorRequest>(request).is_err());
        }
    }
}

//! Decodes texts that are not UTF-8: comments and strings of schemas that were saved as Windows-1252, strings with
//! escapes such as `\\xff`, and files in UTF-16, which spreadsheets and shells may write.
//!
//! `protoc` accepts such comments and strings, and passes them on to plugins unchanged. A text is decoded in the same
//! way whether it comes from a file or from `protoc`.

use protobuf::descriptor::FileDescriptorProto;
use protobuf::plugin::CodeGeneratorRequest;
use protobuf::reflect::{MessageDescriptor, RuntimeFieldType, RuntimeType};
use protobuf::rt::WireType;
use protobuf::{CodedInputStream, CodedOutputStream, Message as _, MessageFull, UnknownValue};

use crate::resolve::options::wire::{self, Entry};

/// The characters of Windows-1252 at 0x80 to 0x9f, where Latin-1 has control characters. Five bytes are not assigned,
/// and are decoded as control characters, as in browsers.
const WINDOWS_1252: [char; 32] = [
    '€', '\u{81}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{8d}', 'Ž', '\u{8f}', //
    '\u{90}', '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\u{9d}', 'ž', 'Ÿ',
];

/// The number of the field `proto_file` in `CodeGeneratorRequest`.
const PROTO_FILE_FIELD: u32 = 15;

/// The warning about a schema that is not UTF-8. Callers may append details.
pub(crate) const NOT_UTF_8_WARNING: &str =
    "this file is not UTF-8, and is read as Windows-1252: unless its texts are right, save it as UTF-8.";

/// Decodes bytes as UTF-8. Invalid bytes are decoded as Windows-1252, and returned with the offsets of their characters
/// in the text.
pub(crate) fn decode_text(bytes: &[u8]) -> (String, Vec<(usize, u8)>) {
    let mut text = String::with_capacity(bytes.len());
    let mut replaced = Vec::new();
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        for &byte in chunk.invalid() {
            replaced.push((text.len(), byte));
            let special = byte.checked_sub(0x80).and_then(|at| WINDOWS_1252.get(usize::from(at)));
            text.push(special.copied().unwrap_or(char::from(byte)));
        }
    }
    (text, replaced)
}

/// Decodes a file. The file is UTF-16 if it begins with a byte order mark, or has a zero byte beside its first letter.
/// Otherwise, [`decode_text`] decodes the file.
pub(crate) fn decode_file(bytes: &[u8]) -> (String, Vec<(usize, u8)>) {
    let decode_unit = match bytes {
        [0xff, 0xfe, ..] | [1..=127, 0, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] | [0, 1..=127, ..] => u16::from_be_bytes,
        _ => return decode_text(bytes),
    };
    let units: Vec<u16> = bytes.as_chunks().0.iter().copied().map(decode_unit).collect();
    (String::from_utf16_lossy(&units), Vec::new())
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

/// Returns the names of the files in a request with texts that are not UTF-8.
pub(crate) fn non_utf8_files(request: &[u8], parsed: &CodeGeneratorRequest) -> Vec<String> {
    let encoded = wire::entries(request).filter(|entry| entry.number == PROTO_FILE_FIELD);
    let is_utf_8 = |file: &Entry| FileDescriptorProto::parse_from_bytes(file.bytes().unwrap_or_default()).is_ok();
    let files = encoded.zip(&parsed.proto_file).filter(|(encoded, _)| !is_utf_8(encoded));
    files.map(|(_, file)| file.name().to_owned()).collect()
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
                    RuntimeType::String => *body = decode_text(body).0.into_bytes(),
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
    fn bytes_that_are_not_utf_8_are_windows_1252() {
        assert_eq!(decode_text(b"caf\xe9, \xc3\xa9"), ("café, é".to_owned(), vec![(3, 0xe9)]));
        assert_eq!(decode_text(b"\x931 \x80\x94 \x96 \x9f\xff\xa0").0, "“1 €” – Ÿÿ\u{a0}");
    }

    #[test]
    fn utf_16_files_are_decoded() {
        for text in ["\u{feff}9,Größe\n", "9,Größe\n"] {
            for encode_unit in [u16::to_le_bytes, u16::to_be_bytes] {
                let bytes: Vec<u8> = text.encode_utf16().flat_map(encode_unit).collect();
                assert_eq!(decode_file(&bytes).0, text);
            }
        }
        assert_eq!(decode_file(b"9,Gr\xf6\xdfe").0, "9,Größe");
    }

    #[test]
    fn texts_of_a_request_are_converted_to_utf_8() {
        // The letters take twice as many bytes in UTF-8, so the lengths of all enclosing messages change.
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
        info.mut_or_insert_default().location[0].set_leading_comments("é".repeat(127));
        let parsed = parse::<CodeGeneratorRequest>(&bytes).unwrap();
        assert_eq!(parsed, request);
        assert_eq!(non_utf8_files(&bytes, &parsed), ["a.proto"]);
        let bytes = request.write_to_bytes().unwrap();
        assert_eq!(non_utf8_files(&bytes, &request), [""; 0]);
    }

    #[test]
    fn malformed_requests_are_rejected() {
        let too_long = [0xff; 11];
        for request in [&b"\x7a\x05\x4a\xff"[..], b"\x7a", b"\x7b\xff", b"\x00\x01", &too_long] {
            assert!(parse::<CodeGeneratorRequest>(request).is_err());
        }
    }
}

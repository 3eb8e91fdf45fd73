//! [`Fields`]: the fields of a message whose type is not known when this program is compiled.
//!
//! The codec reads the fields. This module says what is wrong with malformed bytes. Invariant: no bytes are skipped,
//! except after an error.

use riak_runtime::wire::raw::Cursor;
pub use riak_runtime::wire::raw::{Raw, put};

/// Why a field cannot be read.
#[derive(Debug, PartialEq, Eq)]
pub struct Fault {
    /// The field's number; `None` if the tag cannot be read.
    pub number: Option<u32>,
    /// What is wrong.
    pub text: String,
}

/// Reads the fields of a message.
pub struct Fields<'a> {
    /// The bytes that are not read yet.
    pub rest: &'a [u8],
}

impl<'a> Iterator for Fields<'a> {
    type Item = Result<(u32, Raw<'a>), Fault>;

    /// Returns no more fields after an error.
    fn next(&mut self) -> Option<Self::Item> {
        let mut cursor = Cursor { rest: self.rest };
        match cursor.field() {
            Ok(None) => None,
            Ok(Some((tag, raw))) if tag >> 3 > 0 => {
                self.rest = cursor.rest;
                Some(Ok((tag >> 3, raw)))
            }
            _ => Some(Err(fault(std::mem::take(&mut self.rest)))),
        }
    }
}

/// Says why `bytes` do not begin with a field.
fn fault(bytes: &[u8]) -> Fault {
    let mut cursor = Cursor { rest: bytes };
    let Ok(tag) = cursor.varint() else {
        return Fault { number: None, text: "a field is cut off in its number".to_owned() };
    };
    let Some(number) = u32::try_from(tag).ok().map(|tag| tag >> 3).filter(|number| *number > 0) else {
        let text = "a field has an impossible number: this is no protobuf, or another message";
        return Fault { number: None, text: text.to_owned() };
    };
    let text = match tag & 7 {
        2 => match cursor.varint() {
            Ok(length) => format!("has {length} bytes, of which {} are here", cursor.rest.len()),
            Err(_) => "is cut off".to_owned(),
        },
        3 => "has no end".to_owned(),
        0 | 1 | 5 => "is cut off".to_owned(),
        other => format!("has the wire type {other}, which does not belong here"),
    };
    Fault { number: Some(number), text }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_fields_are_described() {
        for (bytes, number, text) in [
            (&[0x80][..], None, "a field is cut off in its number"),
            (&[0x02], None, "a field has an impossible number"),
            (&[0x08, 0x80], Some(1), "is cut off"),
            (&[0x15, 1, 2], Some(2), "is cut off"),
            (&[0x0a, 9, 1, 2], Some(1), "has 9 bytes, of which 2 are here"),
            (&[0x0b, 0x08, 1], Some(1), "has no end"),
            (&[0x0c], Some(1), "has the wire type 4, which does not belong here"),
        ] {
            // A valid field comes first.
            let bytes = [&[0x18, 7], bytes].concat();
            let mut fields = Fields { rest: &bytes };
            assert_eq!(fields.next(), Some(Ok((3, Raw::Varint(7)))));
            let fault = fields.next().unwrap().unwrap_err();
            assert!(fault.number == number && fault.text.starts_with(text), "{fault:?}, not {text}");
            assert_eq!(fields.next(), None);
        }
    }
}

//! [`Text`]: bytes, such as keys, that are written as text: in a line, an argument, or a string of JSON.
//!
//! Invariant: written bytes are read back unchanged. Bytes that are not UTF-8 are written as `{"base64":"…"}`. In a
//! line, text is also written in this form if it has a control character such as a line break, starts like this form,
//! or would be refused as an argument: if it starts with `-`, or has a URL with a password.

use std::borrow::Cow;
use std::fmt;

use riak_client::Blob;
use riak_dynamic::{json, quote};
use serde::de::{Deserializer, Error, MapAccess, Visitor};
use serde::{Deserialize, Serialize, Serializer};

/// How bytes in base64 begin: with quotation marks, and without them, because PowerShell removes them from arguments.
const BASE64_PREFIXES: [&str; 2] = ["{\"base64\":", "{base64:"];

/// Reads an argument.
///
/// # Errors
///
/// If it is empty, because buckets and keys have no empty names, or if its base64 is invalid.
pub(crate) fn parse_argument(text: &str) -> Result<Blob, String> {
    let bytes = from_line(text)?;
    if bytes.is_empty() { Err("it is empty".to_owned()) } else { Ok(bytes) }
}

/// Reads back what [`to_line`] returns.
///
/// # Errors
///
/// If its base64 is invalid.
pub(crate) fn from_line(text: &str) -> Result<Blob, String> {
    let Some(encoded) = BASE64_PREFIXES.iter().find_map(|prefix| text.strip_prefix(prefix)?.strip_suffix('}')) else {
        return Ok(text.to_owned().into());
    };
    json::from_base64(encoded.trim().trim_matches('"')).map(Into::into)
}

/// Returns bytes as the text of a line, without a line break.
pub(crate) fn to_line(bytes: &[u8]) -> Cow<'_, str> {
    let is_refused = bytes.starts_with(b"-") || std::str::from_utf8(bytes).is_ok_and(quote::has_url_with_password);
    if is_refused { json::base64_object(bytes).to_string().into() } else { printable(bytes) }
}

/// Does the same as [`to_line`] for text that cannot be taken for an option, so that it may start with `-`.
pub(crate) fn printable(bytes: &[u8]) -> Cow<'_, str> {
    let is_plain = |text: &&str| {
        !text.contains(char::is_control) && !BASE64_PREFIXES.iter().any(|prefix| text.starts_with(prefix))
    };
    match std::str::from_utf8(bytes).ok().filter(is_plain) {
        Some(text) => text.into(),
        None => json::base64_object(bytes).to_string().into(),
    }
}

/// Returns an argument as it is typed in a shell.
pub(crate) fn shell_word(argument: &str) -> Cow<'_, str> {
    if argument.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_./:@,".contains(&byte)) {
        return argument.into();
    }
    format!("'{}'", argument.replace('\'', r"'\''")).into()
}

/// Returns the reason why JSON cannot be read, without the position and the names of Rust types.
pub(crate) fn json_error(error: &serde_json::Error) -> String {
    if error.is_syntax() || error.is_eof() {
        return format!("this is {}", json::refusal(error));
    }
    parser_message(error)
}

/// Like [`json_error`], but also names the fault of a text that is not valid JSON, such as a trailing comma.
pub(crate) fn parser_message(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let text = text.trim_end_matches(&format!(" at line {} column {}", error.line(), error.column()));
    let Some((text, expected)) = text.rsplit_once("expected ") else { return text.to_owned() };
    let expected = match expected {
        "i64" | "u64" => "a whole number",
        expected if expected.contains("sequence") || expected.contains("tuple") => "a list",
        expected => expected,
    };
    format!("{text}expected {expected}")
}

/// Bytes that are a string in JSON if they are UTF-8, and otherwise `{"base64":"…"}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Text(pub(crate) Blob);

impl From<Blob> for Text {
    fn from(bytes: Blob) -> Self {
        Self(bytes)
    }
}

impl Serialize for Text {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match std::str::from_utf8(&self.0) {
            Ok(text) => serializer.serialize_str(text),
            Err(_) => json::base64_object(&self.0).serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TextVisitor).map(|bytes| Text(bytes.unwrap_or_default()))
    }
}

/// Returns `None` for `""`, which a [`LinkPart`] distinguishes from `{"base64":""}`.
struct TextVisitor;

impl<'de> Visitor<'de> for TextVisitor {
    type Value = Option<Blob>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a text, or {\"base64\":\"…\"}")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Self::Value, E> {
        Ok((!text.is_empty()).then(|| text.to_owned().into()))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        match (map.next_entry::<String, String>()?, map.next_key::<String>()?) {
            (Some((name, encoded)), None) if name == "base64" => {
                json::from_base64(&encoded).map(|bytes| Some(bytes.into())).map_err(Error::custom)
            }
            _ => Err(Error::custom("bytes are {\"base64\":\"…\"}, without other members")),
        }
    }
}

/// The bucket, key or tag of a link, which can be absent. In JSON, `""` is an absent part, because existing exports
/// have it in that form. So an empty part is `{"base64":""}`. Other parts are written like a [`Text`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LinkPart(pub(crate) Option<Blob>);

impl Serialize for LinkPart {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            None => serializer.serialize_str(""),
            Some(bytes) if bytes.is_empty() => json::base64_object(bytes).serialize(serializer),
            Some(bytes) => Text(bytes.clone()).serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for LinkPart {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TextVisitor).map(LinkPart)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_round_trip_through_a_line_and_json() {
        for (bytes, shown) in [
            (&b"ada"[..], "ada"),
            ("ä {} 😀".as_bytes(), "ä {} 😀"),
            (b"\xff\0", r#"{"base64":"/wA="}"#),
            (b"two\nlines", r#"{"base64":"dHdvCmxpbmVz"}"#),
            (b"-t", r#"{"base64":"LXQ="}"#),
            (br#"{"base64":"YQ=="}"#, r#"{"base64":"eyJiYXNlNjQiOiJZUT09In0="}"#),
        ] {
            assert_eq!(to_line(bytes), shown);
            assert_eq!(parse_argument(shown).unwrap(), *bytes);
            assert_eq!(parse_argument(&shown.replace('"', "")).unwrap(), *bytes, "PowerShell removes quotation marks");
            let json = serde_json::to_string(&Text(bytes.into())).unwrap();
            assert_eq!(serde_json::from_str::<Text>(&json).unwrap().0, *bytes);
        }
    }

    #[test]
    fn arguments_are_quoted_for_a_shell() {
        for (argument, shown) in [("riak://a:1,b", "riak://a:1,b"), ("a b", "'a b'"), ("it's", r"'it'\''s'")] {
            assert_eq!(shell_word(argument), shown);
        }
    }

    #[test]
    fn invalid_arguments_and_json_are_errors() {
        for wrong in ["", r#"{"base64":""}"#, r#"{"base64":"a"}"#, r#"{"base64":"ä"}"#] {
            assert!(parse_argument(wrong).is_err(), "{wrong}");
        }
        for wrong in ["1", r#"{"base64":"YQ==","hex":""}"#, r#"{"hex":"00"}"#, "{}"] {
            assert!(serde_json::from_str::<Text>(wrong).is_err(), "{wrong}");
        }
    }
}

//! Messages as JSON.
//!
//! Bytes are a string if they are UTF-8 text, and otherwise an object with the member `hex` or `base64`. Numbers that
//! JSON lacks are strings: `"NaN"`, `"Infinity"` and `"-Infinity"`.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Map, Value as Json, json};

use crate::message::{Message, Value};
use crate::{hex, quote};

/// How bytes that are not UTF-8 are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Binary {
    /// `{"hex":"ff00"}`, which people can read.
    Hex,
    /// `{"base64":"/wA="}`, which is shorter.
    Base64,
}

/// Returns a message as an object. If the bytes are invalid, the member `fault` says why.
#[must_use]
pub fn object(message: &Message<'_>, binary: Binary) -> Json {
    let mut object = Map::new();
    for field in &message.fields {
        let value = value(&field.value, binary);
        match object.get_mut(&*field.name) {
            Some(Json::Array(values)) if field.is_repeated => values.push(value),
            _ if field.is_repeated => drop(object.insert(field.name.to_string(), Json::Array(vec![value]))),
            _ => drop(object.insert(field.name.to_string(), value)),
        }
    }
    if let Some(fault) = &message.fault {
        object.insert("fault".to_owned(), json!(fault));
    }
    Json::Object(object)
}

/// Returns the value of a field.
#[must_use]
pub fn value(value: &Value<'_>, binary: Binary) -> Json {
    match value {
        Value::Bool(value) => json!(value),
        Value::Int(value) => json!(value),
        Value::Uint(value) => json!(value),
        Value::Float(value) if value.is_finite() => json!(value),
        Value::Float(value) if value.is_nan() => json!("NaN"),
        Value::Float(value) => json!(if *value > 0.0 { "Infinity" } else { "-Infinity" }),
        Value::Name(name) => json!(name),
        Value::Secret => json!("***"),
        Value::Unexplained { len } => json!({ "length": len }),
        Value::Message(message) => object(message, binary),
        Value::Bytes(bytes) => self::bytes(bytes, binary),
    }
}

/// Returns bytes as a string if they are UTF-8, and otherwise in the form of `binary`.
#[must_use]
pub fn bytes(bytes: &[u8], binary: Binary) -> Json {
    match (std::str::from_utf8(bytes), binary) {
        (Ok(text), _) => json!(text),
        (_, Binary::Hex) => json!({ "hex": hex::to_hex(bytes) }),
        (_, Binary::Base64) => base64_object(bytes),
    }
}

/// Returns bytes as `{"base64":"…"}`, whether or not they are text.
#[must_use]
pub fn base64_object(bytes: &[u8]) -> Json {
    json!({ "base64": BASE64_STANDARD.encode(bytes) })
}

/// Reads the text in `{"base64":"…"}`.
///
/// # Errors
///
/// If it is not valid base64.
pub fn from_base64(text: &str) -> Result<Vec<u8>, String> {
    BASE64_STANDARD.decode(text).map_err(|error| format!("`{}` is not valid base64: {error}", quote::argument(text)))
}

/// Says why the parser has refused a text, as in `not valid JSON` or `too deep: …`.
///
/// ```
/// let deep = "[".repeat(200) + &"]".repeat(200);
/// let error = serde_json::from_str::<serde_json::Value>(&deep).unwrap_err();
/// assert!(riak_dynamic::json::refusal(&error).starts_with("too deep"));
/// ```
#[must_use]
pub fn refusal(error: &serde_json::Error) -> &'static str {
    // `serde_json` reports its limit as an error of syntax, which only the text tells from the others.
    if error.to_string().starts_with("recursion limit exceeded") {
        "too deep: JSON may have at most 127 levels of objects and lists"
    } else {
        "not valid JSON"
    }
}

/// Reads bytes, as [`bytes`] returns them. Returns `None` if the JSON has another form.
///
/// # Errors
///
/// If the base64 or the hexadecimal digits are invalid.
pub(crate) fn read_bytes(json: &Json) -> Result<Option<Vec<u8>>, String> {
    let member = |name| {
        json.get(name).and_then(Json::as_str).filter(|_| json.as_object().is_some_and(|members| members.len() == 1))
    };
    match (json.as_str(), member("base64"), member("hex")) {
        (Some(text), ..) => Ok(Some(text.into())),
        (_, Some(text), _) => from_base64(text).map(Some),
        (.., Some(digits)) => hex::parse(digits).map(Some),
        _ => Ok(None),
    }
}

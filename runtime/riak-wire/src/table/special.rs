//! [`SpecialJson`]: the well-known types of protobuf whose JSON is not an object with their fields.

/// The JSON of a message, if it is not an object with the message's fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SpecialJson {
    /// An object with the fields of the packed message.
    Any,
    /// A date and time.
    Timestamp,
    /// A number of seconds.
    Duration,
    /// A list of paths, separated by commas.
    FieldMask,
    /// Any JSON.
    Value,
    /// The JSON of the message's only field: for wrappers, `Struct` and `ListValue`.
    OnlyField,
    /// No JSON, because the type has no table of its fields.
    Missing,
}

impl SpecialJson {
    /// Returns the special JSON of the message with this full name, if it has one.
    pub(super) const fn of_message(name: &str) -> Option<Self> {
        let Some((b"google.protobuf.", name)) = name.as_bytes().split_at_checked(16) else { return None };
        Some(match name {
            b"Any" => Self::Any,
            b"Timestamp" => Self::Timestamp,
            b"Duration" => Self::Duration,
            b"FieldMask" => Self::FieldMask,
            b"Value" => Self::Value,
            b"Struct" | b"ListValue" | b"DoubleValue" | b"FloatValue" | b"Int64Value" | b"UInt64Value"
            | b"Int32Value" | b"UInt32Value" | b"BoolValue" | b"StringValue" | b"BytesValue" => Self::OnlyField,
            _ => return None,
        })
    }
}

//! Placeholders in the model for messages and enums that a derive does not see.
//!
//! Invariant: code emitted for a placeholder is correct for every type that it may stand for. A placeholder message
//! therefore has a required field, and a placeholder enum is closed.

use riak_codegen::model::{Enum, EnumId, EnumValue, Field, Message, MessageId, Presence, RustPath, Type};

/// The derived message.
pub(crate) const THIS_MESSAGE: MessageId = MessageId(0);
/// The placeholder for all other messages.
pub(crate) const PLACEHOLDER_MESSAGE: MessageId = MessageId(1);
/// The placeholder for enums.
pub(crate) const PLACEHOLDER_ENUM: EnumId = EnumId(0);

/// Returns a message of this name without fields.
pub(crate) fn empty_message(name: &str) -> Message {
    Message {
        full_name: name.to_owned(),
        path: RustPath { name: name.to_owned(), ..RustPath::default() },
        ref_name: name.to_owned(),
        ..Message::default()
    }
}

/// Returns the placeholder for a message. It has a required field, since the actual message may have one.
pub(crate) fn placeholder_message() -> Message {
    let mut message = empty_message("Message");
    message.fields.push(Field::new("", 1, Type::Bool, Presence::Required));
    message
}

/// Returns a placeholder for an enum. It is closed, because the code that reads a closed
/// enum can also read an open one.
pub(crate) fn placeholder_enum(name: &str, value: &str) -> Enum {
    Enum {
        full_name: name.to_owned(),
        path: RustPath { name: name.to_owned(), ..RustPath::default() },
        closed: true,
        values: vec![EnumValue { name: value.to_owned(), rust_name: value.to_owned(), ..EnumValue::default() }],
        ..Enum::default()
    }
}

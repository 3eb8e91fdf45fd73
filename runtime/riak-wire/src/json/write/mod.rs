//! Writes a message as JSON.
//!
//! The message is first encoded to protobuf's binary form. These bytes are then converted, with the field names and
//! types in the message's [`Table`]. For example, `08 07 12 01 61` becomes `{"orderId":"7","items":["a"]}`.
//!
//! The conversion makes a single pass. So it needs the bytes in *canonical form*, in which the fields are in order, and
//! all values of a field are adjacent. This file prepares each message for that pass, and the submodules write it:
//!
//! | module         | writes                                                     |
//! |----------------|------------------------------------------------------------|
//! | [`object`]     | an ordinary message, as an object with a member per field  |
//! | [`well_known`] | a message with a JSON form of its own, such as `Timestamp` |
//! | [`field`]      | the value of one field: a single value, a list or a map    |
//! | [`scalar`]     | numbers, enums, strings and bytes                          |
//!
//! Invariant: a written value is read back unchanged, or writing fails.

mod field;
mod object;
mod scalar;
mod well_known;

use std::borrow::Cow;

use serde::ser::Error;
use serde::{Serialize, Serializer};

pub(super) use scalar::key_text;

use crate::Message;
use crate::table::{MAX_DEPTH, MessageWriter, ProtoOptions, Table, TypeRegistry, canonical};

impl<M: Message> Serialize for MessageWriter<'_, M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (options, registry) = (self.options, self.options.registry::<M>());
        let context = &WriteContext { options, registry, origin: Origin::Encoder };
        let message = BinaryMessage { context, table: M::TABLE, bytes: &self.binary(), depth: 0 };
        JsonMessage::new(message).serialize(serializer)
    }
}

/// What a nested message inherits from the message around it.
struct WriteContext<'a> {
    options: &'a ProtoOptions,
    /// The known extensions, and the message types that an `Any` may hold.
    registry: TypeRegistry<'a>,
    origin: Origin,
}

/// Where the bytes of a message come from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// The message's encoder has just written them, so they are in canonical form.
    Encoder,
    /// They are inside an extension or an `Any`. The encoder copies such bytes as they were received, so they may be in
    /// any order, or malformed.
    Received,
}

/// The binary form of a message, with all that is needed to convert it.
#[derive(Clone, Copy)]
struct BinaryMessage<'a> {
    context: &'a WriteContext<'a>,
    table: &'static Table,
    bytes: &'a [u8],
    /// The number of messages around this one.
    depth: usize,
}

/// A message that `serde` can serialize.
#[derive(Clone, Copy)]
struct JsonMessage<'a> {
    binary: BinaryMessage<'a>,
    /// Whether any step of [`BinaryMessage::prepare_and_write`] applies. Most messages need none. The answer does not
    /// depend on the bytes, and is stored so that a list of messages computes it only once.
    needs_preparation: bool,
}

impl<'a> JsonMessage<'a> {
    #[inline]
    fn new(binary: BinaryMessage<'a>) -> Self {
        let BinaryMessage { context, table, depth, .. } = binary;
        let needs_preparation = context.origin == Origin::Received
            || table.special.is_some()
            || depth > MAX_DEPTH
            || context.registry.changes_inside(table);
        Self { binary, needs_preparation }
    }

    /// Returns another message of the same type and depth, such as the next element of a list.
    #[inline]
    fn with_bytes(self, bytes: &'a [u8]) -> Self {
        Self { binary: BinaryMessage { bytes, ..self.binary }, ..self }
    }
}

impl Serialize for JsonMessage<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.needs_preparation {
            return self.binary.prepare_and_write(None, serializer);
        }
        self.binary.write_object(None, serializer)
    }
}

impl BinaryMessage<'_> {
    /// Writes any message. `type_url` is given for an ordinary message in an `Any`, and becomes its member `@type`.
    #[cold]
    fn prepare_and_write<S: Serializer>(&self, type_url: Option<&str>, serializer: S) -> Result<S::Ok, S::Error> {
        // Fails if the message is nested too deep, or if its table is only a placeholder.
        self.table.check(self.depth).map_err(S::Error::custom)?;
        // A derived message lists no types. A generated message inside it brings the types of its own schema.
        let context = &WriteContext { registry: self.context.registry.inside(self.table), ..*self.context };
        let bytes = match context.origin {
            Origin::Encoder => Cow::Borrowed(self.bytes),
            Origin::Received => {
                canonical(self.table, &context.registry, self.bytes).map_err(|_| self.malformed_error())?
            }
        };
        let prepared = BinaryMessage { context, bytes: &bytes, ..*self };
        match self.table.special {
            Some(special) => prepared.write_special(special, serializer),
            None => prepared.write_object(type_url, serializer),
        }
    }

    fn malformed_error<E: Error>(&self) -> E {
        E::custom(format!("the bytes of a {} are malformed", self.table.name))
    }
}

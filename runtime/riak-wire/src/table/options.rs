//! [`ProtoOptions`]: the choices that protobuf's JSON and text format leave to programs.

use std::marker::PhantomData;

use super::{TypeRegistry, Types};
use crate::wire::Writer;
use crate::{Blob, DecodeError, Framed, Message, Owned};

/// How messages are written as JSON or text, and read.
///
#[cfg_attr(feature = "derive", doc = "```")]
#[cfg_attr(not(feature = "derive"), doc = "```ignore")]
/// # extern crate riak_wire as riak_runtime;
/// use riak_runtime::table::ProtoOptions;
/// use serde::de::DeserializeSeed;
/// # use riak_runtime::RiakMessage;
/// # #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
/// # #[riak(crate = riak_wire)]
/// # struct Order { #[riak(tag = 1)] order_id: u64 }
///
/// let options = ProtoOptions::new().schema_names(true).ignore_unknown(true);
/// let text = serde_json::to_string(&options.write(&Order { order_id: 7 }))?;
/// assert_eq!(text, r#"{"order_id":"7"}"#);
///
/// let mut newer = serde_json::Deserializer::from_str(r#"{"orderId": 7, "color": "red"}"#);
/// let order: Order = options.read().deserialize(&mut newer)?;
/// assert_eq!(order, options.read().text("order_id: 7 color: RED")?);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of its own")]
pub struct ProtoOptions {
    pub(crate) skips_unknown: bool,
    pub(crate) writes_schema_names: bool,
    pub(crate) writes_enum_numbers: bool,
    pub(crate) writes_all_fields: bool,
    pub(crate) writes_unknown_fields: bool,
    pub(crate) omits_secrets: bool,
    types: Vec<&'static Types>,
}

impl ProtoOptions {
    pub(crate) const DEFAULT: &'static Self = &Self::new();

    /// Creates the options that [`ProtoJson`](crate::json::ProtoJson) and [`ProtoText`](crate::text::ProtoText) have.
    #[must_use]
    pub const fn new() -> Self {
        Self {
            skips_unknown: false,
            writes_schema_names: false,
            writes_enum_numbers: false,
            writes_all_fields: false,
            writes_unknown_fields: false,
            omits_secrets: false,
            types: Vec::new(),
        }
    }

    /// Skips unknown field names, which newer programs may send. In JSON, also skips unknown names of enum values, and
    /// numbers that a closed enum does not declare. Without this option, these are errors.
    #[must_use]
    pub fn ignore_unknown(mut self, ignore: bool) -> Self {
        self.skips_unknown = ignore;
        self
    }

    /// Writes `order_id` in JSON, as in the schema, and not `orderId`. When JSON is read, both names are always
    /// accepted.
    #[must_use]
    pub fn schema_names(mut self, schema: bool) -> Self {
        self.writes_schema_names = schema;
        self
    }

    /// Writes the numbers of enum values in JSON, and not their names. When JSON is read, both are always accepted.
    #[must_use]
    pub fn enum_numbers(mut self, numbers: bool) -> Self {
        self.writes_enum_numbers = numbers;
        self
    }

    /// In JSON, also writes empty lists and maps, and fields without presence that are zero or empty.
    #[must_use]
    pub fn all_fields(mut self, all: bool) -> Self {
        self.writes_all_fields = all;
        self
    }

    /// In the text format, also writes unknown fields, with their numbers as names. Such fields cannot be read back.
    #[must_use]
    pub fn unknown_fields(mut self, unknown: bool) -> Self {
        self.writes_unknown_fields = unknown;
        self
    }

    /// Leaves out the fields that the schema marks as [secrets](crate::table::Field::secret), and unknown fields, which may
    /// be secrets: for logs. Without this option, a password is written like all other fields, since the message could
    /// not be read back otherwise.
    #[must_use]
    pub fn without_secrets(mut self, without: bool) -> Self {
        self.omits_secrets = without;
        self
    }

    /// Adds types that an `Any` may hold, and extensions: `&other_crate::generated::TYPES`. Types that were generated
    /// together with the message need not be added.
    #[must_use]
    pub fn types(mut self, types: &'static Types) -> Self {
        self.types.push(types);
        self
    }

    /// Returns the types that a message may refer to by name. A message without a table is a compile error.
    pub(crate) fn registry<M: Message>(&self) -> TypeRegistry<'_> {
        const {
            assert!(
                !M::TABLE.is_missing(),
                "this message has no table of its fields, which JSON and text need: generate it with the setting `json`, or \
                 derive `RiakMessage` with the feature `json` of `riak-runtime`; Riak's own messages have tables with the \
                 feature `json` of `riak-client`"
            );
        }
        TypeRegistry { own: M::TABLE.types, added: &self.types }
    }

    /// Returns a value that `serde` serializes as the message's JSON, and that `{}` and `{:#}` format as its text.
    ///
    /// Writing JSON fails if the message holds a value that has no JSON, such as a `Timestamp` beyond the year 9999 or
    /// an `Any` of an unknown type. Writing JSON or text panics if the message is longer than
    /// [`MAX_LEN`](crate::message::MAX_LEN).
    pub fn write<'o, M: Message>(&'o self, message: &'o M) -> MessageWriter<'o, M> {
        MessageWriter { options: self, message }
    }

    /// Returns a reader of messages, for any of `serde`'s deserializers and for [text](MessageReader::text).
    #[must_use]
    pub fn read<M: FromWire>(&self) -> MessageReader<'_, M> {
        MessageReader { options: self, message: PhantomData }
    }
}

/// Writes a message with [`ProtoOptions`].
#[derive(Debug)]
pub struct MessageWriter<'o, M> {
    pub(crate) options: &'o ProtoOptions,
    pub(crate) message: &'o M,
}

impl<M: Message> MessageWriter<'_, M> {
    /// Returns the binary form, from which JSON and text are converted.
    pub(crate) fn binary(&self) -> Vec<u8> {
        Writer::collect(M::NAME, size_of::<M>(), |out| self.message.encode_even_if_bodyless(out))
    }
}

/// Reads a message with [`ProtoOptions`].
#[derive(Debug)]
pub struct MessageReader<'o, M> {
    pub(crate) options: &'o ProtoOptions,
    message: PhantomData<fn() -> M>,
}

/// A message that can be read from JSON or text: an owned message, or a [`Framed`] message.
pub trait FromWire: Sized {
    /// The message whose table describes it.
    type Message: Message;

    /// Decodes the binary form, into which the JSON or the text has been converted.
    ///
    /// # Errors
    ///
    /// If a required field is missing, or a limit is exceeded.
    fn from_wire(bytes: Vec<u8>) -> Result<Self, DecodeError>;
}

impl<M: Owned> FromWire for M {
    type Message = M;

    fn from_wire(bytes: Vec<u8>) -> Result<Self, DecodeError> {
        // With a blob, the long values of a message are shared instead of copied. For a short message, creating the
        // blob takes longer.
        if bytes.len() < 4096 { M::decode(&bytes) } else { M::decode_blob(&Blob::from(bytes)) }
    }
}

impl<M: Owned> FromWire for Framed<M> {
    type Message = M;

    fn from_wire(bytes: Vec<u8>) -> Result<Self, DecodeError> {
        Self::decode(Blob::from(bytes))
    }
}

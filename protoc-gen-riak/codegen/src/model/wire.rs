//! The properties of operations as the runtime needs them: with the numbers of fields, instead of their indexes.
//!
//! The emitter writes these values as constants, and `riak-dynamic` builds the same constants at run time.

use super::{DEFAULT_ERROR_CODE, Field, MessageId, Mode, Operation, Schema, Service, Type};

/// What marks the last response of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EndFlag {
    /// A frame that carries no response.
    NoField,
    /// A bool field of the response.
    Field {
        /// The number of the field.
        number: u32,
        /// The value of the field if it is absent.
        when_absent: bool,
    },
}

impl EndFlag {
    /// Returns the mark of a stream that this field ends, or that has no such field.
    #[must_use]
    pub fn of(flag: Option<&Field>) -> Self {
        flag.map_or(Self::NoField, |flag| Self::Field { number: flag.number, when_absent: flag.is_true_by_default() })
    }
}

/// The code of an error frame, and the numbers of its fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "documented at `ErrorFrame`")]
pub struct ErrorFields {
    pub code: u8,
    pub text: u32,
    pub number: Option<u32>,
}

impl ErrorFields {
    /// Riak's error frame, which is also that of a service that declares none.
    pub const RIAK: Self = Self { code: DEFAULT_ERROR_CODE, text: 1, number: Some(2) };
}

/// The request's field for the server's time limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeout {
    /// The number of the field.
    pub number: u32,
    /// The encoding of the milliseconds.
    pub encoding: IntegerEncoding,
}

/// How an integer is encoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "protobuf's own names")]
pub enum IntegerEncoding {
    Varint,
    Zigzag,
    Fixed32,
    Fixed64,
}

impl Service {
    /// Reports whether the response to a failed request is Riak's error frame, because the service declares none.
    #[must_use]
    pub fn has_default_error(&self) -> bool {
        self.error.is_none() && !self.errors_close_connection
    }

    /// Returns the frame with which the service responds to a failed request; `None` if errors close the connection.
    #[must_use]
    pub fn error_fields(&self, schema: &Schema) -> Option<ErrorFields> {
        let declared = self.error.map(|error| {
            let number_of = |index: usize| schema.message(error.message).fields[index].number;
            ErrorFields { code: error.code, text: number_of(error.text), number: error.number.map(number_of) }
        });
        (!self.errors_close_connection).then(|| declared.unwrap_or(ErrorFields::RIAK))
    }

    /// Returns the number of the field for flags in the error frame that the service declares.
    #[must_use]
    pub fn declared_error_flags(&self, schema: &Schema) -> Option<u32> {
        let error = self.error?;
        Some(schema.message(error.message).fields[error.flags?].number)
    }
}

impl Operation {
    /// Reports whether a request asks for a stream if its field for that is absent.
    #[must_use]
    pub fn streams_by_default(&self, schema: &Schema) -> bool {
        let Mode::Conditional { stream_if, .. } = self.mode else { return false };
        schema.message(self.request).fields[stream_if].is_true_by_default()
    }

    /// Returns the mark of the regular response whose field at the index `done` ends a stream.
    #[must_use]
    pub fn end_flag(&self, schema: &Schema, done: Option<usize>) -> EndFlag {
        EndFlag::of(done.map(|index| &schema.message(self.response).fields[index]))
    }

    /// Returns how an alternative response ends a stream: by its bool field with the name of the regular response's
    /// flag. `None` if there is no stream, or if the alternative lacks that field.
    #[must_use]
    pub fn alternative_end_flag(&self, schema: &Schema, alternative: MessageId) -> Option<EndFlag> {
        let (Mode::Stream { done } | Mode::Conditional { done, .. }) = self.mode else { return None };
        let Some(done) = done else { return Some(EndFlag::NoField) };
        let name = &schema.message(self.response).fields[done].name;
        let flag = schema.message(alternative).fields.iter().find(|it| it.name == *name && it.ty == Type::Bool)?;
        Some(EndFlag::of(Some(flag)))
    }

    /// Returns the request's field for the server's time limit, if it has one.
    #[must_use]
    pub fn timeout_field(&self, schema: &Schema) -> Option<Timeout> {
        let field = &schema.message(self.request).fields[self.timeout?];
        let encoding = match field.ty {
            Type::Sint32 | Type::Sint64 => IntegerEncoding::Zigzag,
            Type::Fixed32 | Type::Sfixed32 => IntegerEncoding::Fixed32,
            Type::Fixed64 | Type::Sfixed64 => IntegerEncoding::Fixed64,
            _ => IntegerEncoding::Varint,
        };
        Some(Timeout { number: field.number, encoding })
    }
}

//! The description of an operation: its request, its responses, how a stream of responses ends, and whether it may be
//! retried.
//!
//! Generated and derived code has one [`Operation`] constant for each request; clients, servers, proxies and pools read
//! it. Message codes are plain `u8`s here, since the runtime knows no schema. Invariant: everything here is plain data.

mod encoded;
mod error_flags;
mod field_rule;
mod integer_encoding;
mod stream_end;

use std::time::Duration;

use crate::error::{DecodeError, DecodeErrorKind};
use crate::frame::encode_body;
use crate::message::{Coded, Message, Owned};
use crate::wire::{Context, DELIMITED, Reader, VARINT};
use crate::{DecodeLimits, Frame, Framed};

pub use encoded::EncodedRequest;
pub use error_flags::ErrorFlags;
pub use field_rule::{FieldRule, FieldTest};
pub use integer_encoding::IntegerEncoding;
pub use stream_end::{Flags, FlagsOf, NoFlags, StreamEnd};

/// A message to which a server responds.
///
/// Generated from a `service`, or derived with `#[riak(response = …)]`. Implemented by the owned and the borrowed form,
/// and by references to them. Requests are [`Send`] and [`Sync`] so that the futures of calls, which hold them, are
/// [`Send`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a request",
    note = "pass the message that the method sends, such as `RpbGetReq::new(bucket, key)`, or a reference to it",
    note = "a derived message is a request if it names its response: `#[riak(code = …, response = FooResp)]`"
)]
pub trait Request: Message + Coded + Send + Sync {
    /// The owned form of the request. If a derived request that borrows names none, this type keeps the fields encoded.
    type Owned: Request<Owned = Self::Owned, Response = Self::Response> + Owned;

    /// The regular response, or one response of the stream.
    type Response: Owned + Coded;

    /// How the request is sent, and how the server responds.
    const OPERATION: &'static Operation;

    /// Returns the request if it is in its owned form, so that code that does not know its type can access its fields.
    /// `None` if it has another form.
    fn as_owned(&self) -> Option<&Self::Owned> {
        None
    }

    /// Reports whether this request asks for a stream of responses. `None` if the request has no field for that, or the
    /// field is not set. The default implementation encodes the request to find the field.
    fn asks_for_stream(&self) -> Option<bool> {
        let Mode::Conditional { stream_if, .. } = Self::OPERATION.mode else { return None };
        let value = varint_field(&encode_body(self).ok()?, stream_if).ok()??;
        Some(value != 0)
    }

    /// Returns how long the server may take. `None` if the request has no field for that, or the field is not set. The
    /// default implementation encodes the request to find the field.
    fn server_timeout(&self) -> Option<Duration> {
        Self::OPERATION.timeout?;
        Self::OPERATION.timeout_in(&encode_body(self).ok()?).map(Duration::from_millis)
    }

    /// Reports whether the request carries the causal context of a read, by which the server recognises a retry.
    /// `false` if the request has no field for that; an empty context counts as none.
    fn has_context(&self) -> bool {
        false
    }

    /// Returns the bucket type that the request names. `None` if the request has no field for that, or the field is not
    /// set.
    fn bucket_type(&self) -> Option<&[u8]> {
        None
    }
}

impl<R: Request> Request for &R {
    type Owned = R::Owned;
    type Response = R::Response;
    const OPERATION: &'static Operation = R::OPERATION;

    fn as_owned(&self) -> Option<&R::Owned> {
        R::as_owned(self)
    }

    fn asks_for_stream(&self) -> Option<bool> {
        R::asks_for_stream(self)
    }

    fn server_timeout(&self) -> Option<Duration> {
        R::server_timeout(self)
    }

    fn has_context(&self) -> bool {
        R::has_context(self)
    }

    fn bucket_type(&self) -> Option<&[u8]> {
        R::bucket_type(self)
    }
}

/// The type that a response is decoded into: a message with a code, its [`Framed`] form, or an enum of several messages.
pub trait Answer: Sized + Send + 'static {
    /// Decodes a frame, within `limits`.
    ///
    /// # Errors
    ///
    /// If the frame has another code, or its body is malformed or exceeds the limits.
    fn from_frame_within(frame: &Frame, limits: &DecodeLimits) -> Result<Self, DecodeError>;

    /// Decodes a frame, within [`DecodeLimits::DEFAULT`].
    ///
    /// # Errors
    ///
    /// The errors of [`Answer::from_frame_within`].
    fn from_frame(frame: &Frame) -> Result<Self, DecodeError> {
        Self::from_frame_within(frame, &DecodeLimits::DEFAULT)
    }
}

impl<M: Owned + Coded> Answer for M {
    fn from_frame_within(frame: &Frame, limits: &DecodeLimits) -> Result<Self, DecodeError> {
        check_code::<M>(frame)?;
        M::decode_blob_within(&frame.body, limits)
    }
}

impl<M: Owned<Ref<'static>: Send> + Coded> Answer for Framed<M> {
    fn from_frame_within(frame: &Frame, limits: &DecodeLimits) -> Result<Self, DecodeError> {
        check_code::<M>(frame)?;
        Self::decode_within(frame.body.clone(), limits)
    }
}

#[inline]
fn check_code<M: Coded>(&Frame { code, .. }: &Frame) -> Result<(), DecodeError> {
    if code == M::CODE { Ok(()) } else { Err(DecodeError::new(DecodeErrorKind::UnexpectedCode { code }, 0)) }
}

/// How one kind of request is sent, and how the server responds.
///
/// Generated code provides it as [`Request::OPERATION`]. Its values come from the schema's `riak.operation` options;
/// Riak's options are in `riak_services.proto`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The names of the service and the method, such as `RiakKv.Get`.
    pub name: &'static str,
    /// The request's message code.
    pub request: u8,
    /// The regular response's message code.
    pub response: u8,
    /// Responses that may come instead of the regular response.
    pub alternatives: &'static [Alternative],
    /// The frame that reports errors; `None` if the schema has none.
    pub error: Option<ErrorFrame>,
    /// The number of the field that holds the [`ErrorFlags`] of an error response; `None` if the schema has none.
    pub error_flags: Option<u32>,
    /// How many responses the request gets, and how the last response is recognised.
    pub mode: Mode,
    /// Whether a request with [`Mode::Conditional`] asks for a stream if its field for that is absent.
    pub streams_by_default: bool,
    /// The cost of the operation for the server.
    pub cost: Cost,
    /// Whether the request may be sent again.
    pub retry: Retry,
    /// The meaning of a response without a body.
    pub absent: Absent,
    /// Whether the request is always sent without a body, whatever fields it has.
    pub bodyless: bool,
    /// Whether the request is only allowed while a connection is being set up.
    pub handshake: bool,
    /// The first release of the server that supports the operation, if known.
    pub since: Option<&'static str>,
    /// The part of Riak that serves the operation, such as `kv`; `None` for a service of your own. With any value, clients
    /// batch calls on few connections, and read errors as Riak's: they take the text `unavailable` to mean that nothing
    /// was applied, and repeat the request.
    pub served_by: Option<&'static str>,
    /// The number of the request's field for the server-side timeout in milliseconds, if it has one.
    pub timeout: Option<u32>,
    /// How the field for the [`timeout`](Self::timeout) is encoded.
    pub timeout_encoding: IntegerEncoding,
    /// The rules for the request's fields. Calls refuse a message that breaks a rule. They do not check a body that is
    /// already encoded, so that a proxy forwards every frame.
    pub rules: &'static [FieldRule],
}

impl Operation {
    /// Creates the description of an operation with one response and the default of every other property. Generated
    /// code sets the properties that differ.
    #[must_use]
    pub const fn new(name: &'static str, request: u8, response: u8) -> Self {
        Self {
            name,
            request,
            response,
            alternatives: &[],
            error: None,
            error_flags: None,
            mode: Mode::Unary,
            streams_by_default: false,
            cost: Cost::Unary,
            retry: Retry::Never,
            absent: Absent::Defaults,
            bodyless: false,
            handshake: false,
            since: None,
            served_by: None,
            timeout: None,
            timeout_encoding: IntegerEncoding::Varint,
            rules: &[],
        }
    }

    /// Returns the alternative response with this code, if the operation has one.
    #[must_use]
    pub fn alternative(&self, code: u8) -> Option<&'static Alternative> {
        self.alternatives.iter().find(|alternative| alternative.code == code)
    }

    /// Returns the frame with which a server reports errors. `None` if the regular response has the same code, because
    /// clients would take the error for that response.
    #[must_use]
    pub fn error_frame(&self) -> Option<ErrorFrame> {
        self.error.filter(|error| error.code != self.response)
    }

    /// Returns how a stream of responses with this code ends; `None` if the responses do not mark the end.
    #[must_use]
    pub fn stream_end(&self, code: u8) -> Option<StreamEnd> {
        let (Mode::Stream(end) | Mode::Conditional { end, .. }) = self.mode else { return None };
        self.alternative(code).map_or(Some(end), |alternative| alternative.end)
    }

    /// Reports whether the response to a request with this body is a stream. For proxies: a client may send its next
    /// request before it has received this response, unless the response is a stream.
    ///
    /// # Errors
    ///
    /// If that depends on the body, and the body is malformed.
    pub fn is_streamed(&self, body: &[u8]) -> Result<bool, DecodeError> {
        match self.mode {
            Mode::Unary => Ok(false),
            Mode::Stream(_) => Ok(true),
            Mode::Conditional { stream_if, .. } => flag(body, stream_if, self.streams_by_default),
        }
    }

    /// Returns the timeout in milliseconds that an encoded request sets; `None` if it sets none, or is malformed. A
    /// negative timeout counts as zero.
    #[must_use]
    pub fn timeout_in(&self, body: &[u8]) -> Option<u64> {
        self.timeout_encoding.read_field(body, self.timeout?).ok()?
    }

    /// Returns the first of the [`rules`](Self::rules) that an encoded request breaks. `None` if it keeps all rules, or is
    /// malformed, which the server reports.
    #[must_use]
    pub fn broken_rule(&self, body: &[u8]) -> Option<&'static FieldRule> {
        self.rules.iter().find(|rule| rule.is_broken_by(body).unwrap_or(false))
    }
}

/// A response that may come instead of the regular response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Alternative {
    /// Its message code.
    pub code: u8,
    /// How a stream of these responses ends; `None` if the responses do not mark the end.
    pub end: Option<StreamEnd>,
}

/// How many responses a request gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Mode {
    /// One response.
    Unary,
    /// A stream of responses.
    Stream(StreamEnd),
    /// One response, or a stream if the request asks for it.
    Conditional {
        /// How the stream ends.
        end: StreamEnd,
        /// The number of the request's bool field that asks for a stream.
        stream_if: u32,
    },
}

/// The frame with which a server responds to a failed request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ErrorFrame {
    /// The message code.
    pub code: u8,
    /// The number of the field that holds the text.
    pub text: u32,
    /// The number of the field that holds the error's number, if it has one.
    pub number: Option<u32>,
}

impl ErrorFrame {
    /// Riak's own error frame: `RpbErrorResp`, with code 0.
    pub const RIAK: Self = Self { code: 0, text: 1, number: Some(2) };

    /// Returns the text and the number in the body of an error frame. A missing text is empty and a missing number is
    /// zero: an error without a text is still an error.
    ///
    /// # Errors
    ///
    /// If the body is malformed.
    pub fn read(self, body: &[u8]) -> Result<(&[u8], u32), DecodeError> {
        let (mut ctx, mut input): (_, Reader<'_>) = Context::new(body, None, &DecodeLimits::DEFAULT);
        let (mut text, mut number) = (&[][..], 0);
        while let Some(tag) = input.tag(&ctx)? {
            if is_field(tag, self.text, DELIMITED) {
                text = input.delimited(&ctx)?;
            } else if self.number.is_some_and(|number| is_field(tag, number, VARINT)) {
                #[expect(clippy::cast_possible_truncation, reason = "protobuf takes the low bits")]
                let value = input.varint(&ctx)? as u32;
                number = value;
            } else {
                input.skip_value(tag, &mut ctx)?;
            }
        }
        Ok((text, number))
    }
}

/// Reports whether a tag belongs to the field with this number. Shifts the tag, and not the number: a hand-written
/// [`Operation`] may have a number that is too large for a field, and shifting that number would overflow.
fn is_field(tag: u32, number: u32, wire_type: u32) -> bool {
    (tag >> 3, tag & 7) == (number, wire_type)
}

/// Returns the value of the bool field with this number, or `when_absent`.
fn flag(body: &[u8], number: u32, when_absent: bool) -> Result<bool, DecodeError> {
    Ok(varint_field(body, number)?.map_or(when_absent, |value| value != 0))
}

/// Returns the value of the varint field with this number; `None` if it is absent.
fn varint_field(body: &[u8], number: u32) -> Result<Option<u64>, DecodeError> {
    let (mut ctx, mut input) = Context::new(body, None, &DecodeLimits::DEFAULT);
    let mut value = None;
    while let Some(tag) = input.tag(&ctx)? {
        if is_field(tag, number, VARINT) {
            value = Some(input.varint(&ctx)?);
        } else {
            input.skip_value(tag, &mut ctx)?;
        }
    }
    Ok(value)
}

/// The side that sends frames with a message code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Direction {
    /// Only the client sends it.
    Request,
    /// Only the server sends it.
    Response,
    /// Both send it, under the same code.
    Both,
    /// Unknown: other messages contain the message, and only a table of codes has its code.
    Nested,
}

/// The error of converting a `u8` to a generated `MessageCode`: the schema has no message with this code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownCode(pub u8);

impl std::fmt::Display for UnknownCode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the schema has no message code {}", self.0)
    }
}

impl std::error::Error for UnknownCode {}

/// The cost of an operation for the server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cost {
    /// The server responds at once. Calls are pipelined.
    #[default]
    Unary,
    /// The server sends one response, after seconds to minutes, such as for a fold over much data. The call has its
    /// connection to itself.
    Long,
}

/// Whether a request may be retried if it may have been applied, for example because no response came.
///
/// In each class, a request may be retried if it cannot have been applied: it was not sent, or the server refused it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Retry {
    /// No: a retry would take effect a second time.
    #[default]
    Never,
    /// Yes: the request sets something to the same value each time.
    Safe,
    /// No: a retry may have another effect than the first call. Clients treat this class like [`Never`](Self::Never).
    IfUnsent,
    /// Yes, if the request carries the causal context of a read; otherwise no.
    IfContext,
    /// Yes: the request changes nothing.
    ReadOnly,
    /// No. Unlike in the other classes, the response that too few replicas are available does not count as a refusal,
    /// because the request may take effect nevertheless.
    Once,
}

impl Retry {
    /// Reports whether the call may be retried in any case: [`Safe`](Self::Safe) and [`ReadOnly`](Self::ReadOnly).
    #[must_use]
    pub const fn is_safe(self) -> bool {
        matches!(self, Self::Safe | Self::ReadOnly)
    }
}

/// The meaning of a response without a body, for programs that handle requests of any type. Calls return such a
/// response like any other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Absent {
    /// The message with no field set.
    #[default]
    Defaults,
    /// The requested item does not exist.
    NotFound,
    /// The request was carried out.
    Ok,
    /// An empty list.
    EmptyList,
}

#[cfg(test)]
mod tests;

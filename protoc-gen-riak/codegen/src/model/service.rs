//! Services, operations and message codes, as plain data.
//!
//! The invariants of [`Schema`](super::Schema) hold here as well.

use super::{Docs, MessageId};

/// One service.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Service {
    /// The protobuf name without package, which is also the name of the client struct.
    pub name: String,
    /// The fully qualified protobuf name without a leading dot.
    pub full_name: String,
    /// The name of the server trait, such as `RiakKvServer` or `RiakServerHandler`.
    pub server_name: String,
    /// The name of the struct that dispatches requests to a server trait by message code, such as `RiakKvService`.
    pub dispatcher_name: String,
    /// The comments above and after the declaration.
    pub docs: Docs,
    /// Whether the schema marks the service deprecated.
    pub deprecated: bool,
    /// The response to a failed request; `None` if it is Riak's error frame.
    pub error: Option<ErrorFrame>,
    /// Whether a failed request closes the connection, because clients would take the error frame for a response with
    /// the same code.
    pub errors_close_connection: bool,
    /// The methods that are operations, in declaration order.
    pub operations: Vec<Operation>,
}

/// The code of the error frame of a service that declares no error frame.
pub const DEFAULT_ERROR_CODE: u8 = 0;

/// The response to a failed request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ErrorFrame {
    /// The message code.
    pub code: u8,
    /// The message.
    pub message: MessageId,
    /// The index of the message's field with the error text (`bytes` or `string`).
    pub text: usize,
    /// The index of the message's field with the error number (`uint32`).
    pub number: Option<usize>,
    /// The index of the message's field with the flags of the error (`uint32`).
    pub flags: Option<usize>,
}

/// One operation: a request and its possible responses.
#[derive(Clone, Debug, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "facts of the schema that do not depend on one another")]
pub struct Operation {
    /// The protobuf name of the method, such as `ListKeys`.
    pub name: String,
    /// The Rust name of the method, such as `list_keys`.
    pub rust_name: String,
    /// The request.
    pub request: MessageId,
    /// The code of the request.
    pub request_code: u8,
    /// The regular response.
    pub response: MessageId,
    /// The code of the regular response.
    pub response_code: u8,
    /// Whether the request gets a single response or a stream, and how the last response is marked.
    pub mode: Mode,
    /// The codes and messages of the responses that may replace the regular response.
    pub alternatives: Vec<(u8, MessageId)>,
    /// The name of the enum of all responses, such as `RiakKvIndexAnswer`. Unused if there are no alternatives.
    pub answer_name: String,
    /// The meaning of a response without a body.
    pub absent: Absent,
    /// How long the operation takes on the server.
    pub cost: Cost,
    /// Whether the request may be sent again.
    pub retry: Retry,
    /// The first server release that has the operation.
    pub since: Option<String>,
    /// The part of the server that serves the operation.
    pub served_by: Option<String>,
    /// Whether the operation is only allowed while a connection is being set up.
    pub handshake: bool,
    /// Whether bodies are not protobuf, but passed through as bytes.
    pub raw: bool,
    /// Whether the request is sent without a body.
    pub bodyless: bool,
    /// The index of the request's field with the server-side timeout in milliseconds.
    pub timeout: Option<usize>,
    /// The rules for the fields of the request. Clients refuse a request that breaks a rule.
    pub rules: Vec<FieldRule>,
    /// The comments above and after the declaration.
    pub docs: Docs,
    /// Whether the schema marks the method deprecated.
    pub deprecated: bool,
}

/// Says that some fields of a request need others, such as the bound of a range and the flag that enables the range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldRule {
    /// The rule applies to a request that passes any of these tests.
    pub if_set: Vec<FieldTest>,
    /// Such a request has to pass all of these tests.
    pub needs: Vec<FieldTest>,
    /// The text of the error for a request that breaks the rule.
    pub reason: String,
}

/// A test of the field with this number in an encoded request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldTest {
    /// The field occurs, with any value.
    Present(u32),
    /// The field has a value other than zero, false or empty.
    NonZero(u32),
}

impl FieldTest {
    /// Returns the number of the field.
    #[must_use]
    pub fn number(self) -> u32 {
        let (Self::Present(number) | Self::NonZero(number)) = self;
        number
    }
}

/// Whether a request gets a single response or a stream, and how the last response is marked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// One response.
    #[default]
    Unary,
    /// A stream of responses. The last response has its `done` flag set.
    Stream {
        /// The index of the flag among the response's fields. Without a flag, a frame that carries no response ends
        /// the stream.
        done: Option<usize>,
    },
    /// A stream if a flag of the request asks for it, and otherwise a single response.
    Conditional {
        /// As in [`Mode::Stream`].
        done: Option<usize>,
        /// The index, among the request's fields, of the flag that asks for a stream.
        stream_if: usize,
    },
}

/// The meaning of a response without a body.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Absent {
    /// A message with no field set.
    #[default]
    Defaults,
    /// The requested item does not exist.
    NotFound,
    /// The operation succeeded and has no result.
    Ok,
    /// An empty list.
    EmptyList,
}

/// How long an operation takes on the server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Cost {
    /// The response is sent immediately.
    #[default]
    Unary,
    /// The request takes seconds to minutes, and needs a separate connection.
    Long,
}

/// Whether a call whose outcome is unknown may be sent again. A call that cannot have been applied may be sent again in
/// each class.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Retry {
    /// Never.
    #[default]
    Never,
    /// Always.
    Safe,
    /// Never. Clients treat this class like [`Never`](Self::Never).
    IfUnsent,
    /// Only if the request carries the causal context of a read.
    IfContext,
    /// Always: the request changes nothing.
    ReadOnly,
    /// Never. The request takes effect even if the server then responds with an error about missing replicas.
    Once,
}

/// One row of the message-code table.
#[derive(Clone, Debug, PartialEq)]
pub struct Frame {
    /// The message code.
    pub code: u8,
    /// The protobuf name of the message, without package.
    pub name: String,
    /// The name of the variant in the generated `MessageCode` enum.
    pub variant: String,
    /// The message; `None` if the schema declares none for this code.
    pub message: Option<MessageId>,
    /// Which side sends the frame.
    pub direction: Direction,
    /// Whether the body is not protobuf.
    pub raw: bool,
}

/// The side that sends a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// The client.
    Request,
    /// The server.
    Response,
    /// Both sides, under the same code.
    Both,
    /// Unknown: other messages contain the message, and only a code table has its code.
    Nested,
}

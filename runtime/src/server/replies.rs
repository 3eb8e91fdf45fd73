//! [`Replies`]: sends the responses of a streaming method, and ends its stream.
//!
//! A client recognizes the last response of a stream by its *end flag*, a bool field such as `done`. If the method does
//! not set the flag, [`Replies::finish`] sends an *end frame*: a response that contains nothing but the flag. If the
//! responses have no such field, the end frame has a reserved field in its place ([`StreamEnd::NO_FLAG`]).
//!
//! A streaming method also serves requests that ask for a *single* response. For example:
//!
//! | the method sends | in a stream, the client gets | as a single response, it gets |
//! |--|--|--|
//! | nothing | the end frame | the end frame, or an error if the responses have no end flag |
//! | A | A, the end frame | A |
//! | A, then B with the end flag | A, B | an error |

use std::fmt;
use std::io::IoSlice;
use std::marker::PhantomData;

use super::failure::{ErrorReply, Failure};
use super::outbox::{Outbox, Reply};
use crate::WriteBuffer;
use crate::frame::HEADER;
use crate::operation::{Operation, StreamEnd};
use crate::wire::VARINT;

/// The stream of responses to one request, which a streaming method sends to.
///
/// The client's call returns only with the first response. So a method that may have to wait for its data should send a
/// response at once, such as the current state or a response without values.
///
/// The stream ends when the method returns: the dispatcher then sends a frame that says so, see
/// [`StreamEnd`]. If the responses have a flag for the end, a response in which it is set ends the stream as well.
pub struct Replies<'o, A> {
    outbox: &'o mut Outbox,
    operation: &'static Operation,
    state: State,
    response: PhantomData<fn(A)>,
}

/// What the request asks for, and what the method has sent so far.
// An explicit tag, because `send` tests the state twice, and a tag in the buffer's niche takes longer to decode.
#[repr(u8)]
enum State {
    /// No response of the stream had the end flag.
    StreamOpen,
    /// A response of the stream had the end flag.
    StreamEnded,
    /// The method has not sent the single response yet.
    SingleMissing,
    /// The single response, which has no end flag. It is held back until the method returns, so that the client gets
    /// only an error if a second response follows.
    SingleHeld(WriteBuffer),
    /// The single response had the end flag, and is in the outbox.
    SingleEnded,
    /// A second response has followed the one that was held back. The client gets neither.
    SingleExceeded,
}

impl<'o, A> Replies<'o, A> {
    /// Begins the responses to a request that asks for a stream.
    pub(super) fn for_stream(outbox: &'o mut Outbox, operation: &'static Operation) -> Self {
        Self { outbox, operation, state: State::StreamOpen, response: PhantomData }
    }

    /// Begins the response to a request that asks for a single one.
    pub(super) fn for_single(outbox: &'o mut Outbox, operation: &'static Operation) -> Self {
        Self { outbox, operation, state: State::SingleMissing, response: PhantomData }
    }
}

impl<A: Reply> Replies<'_, A> {
    /// Sends a response. Then waits while [`write_buffer`](super::ServerConfig::write_buffer) bytes or more are
    /// buffered, so that a slow client delays the method instead of filling memory.
    ///
    /// The response is written only when the method waits, which `send` itself does not while the buffer has room. So
    /// move a long computation between two responses to [`spawn_blocking`](tokio::task::spawn_blocking).
    ///
    /// An error that the method returns after the last response is not sent.
    ///
    /// # Errors
    ///
    /// If the response is longer than a frame may be, or follows the last response. In the second case, the connection
    /// is closed as well. If the request gets a single response, a second response is an error too, and the client then
    /// gets only the error.
    pub async fn send(&mut self, response: &A) -> Result<(), Failure> {
        if self.has_ended() {
            let text = format!("{}: a response was sent after the last one", self.operation.name);
            return Err(ErrorReply::new(text).and_close().into());
        }
        let mut frame = WriteBuffer::new();
        response.push(&mut frame)?;
        let is_last = self.has_end_flag(&frame)?;
        match self.state {
            State::StreamOpen if is_last => self.state = State::StreamEnded,
            State::SingleMissing if is_last => self.state = State::SingleEnded,
            State::SingleMissing => {
                self.state = State::SingleHeld(frame);
                return Ok(());
            }
            State::SingleHeld(_) => {
                self.state = State::SingleExceeded;
                return Err(several_responses(self.operation));
            }
            // The stream goes on. The other states were refused above.
            _ => {}
        }
        self.outbox.lock().append_frame(is_last, frame)?;
        self.outbox.room().await;
        Ok(())
    }

    /// Reports whether the end flag is set in an encoded response.
    fn has_end_flag(&self, frame: &WriteBuffer) -> Result<bool, Failure> {
        let read_flag = |bytes: &[u8]| {
            // The header consists of the length and, in its last byte, the message code.
            let (code, body) = (bytes[HEADER - 1], &bytes[HEADER..]);
            self.operation.stream_end(code).map_or(Ok(false), |end| Ok(end.is_last(body)?))
        };
        // Most frames are one slice of memory, and are read without a copy.
        let mut slices = [IoSlice::new(&[]); 2];
        match frame.slices(&mut slices) {
            1 => read_flag(&slices[0]),
            _ => read_flag(&frame.to_vec()),
        }
    }
}

impl<A> Replies<'_, A> {
    /// Ends the stream, unless a response has ended it. Dispatchers call it when the method has succeeded.
    ///
    /// # Errors
    ///
    /// If a request that gets a single response got several responses or none.
    #[expect(clippy::unused_async, reason = "async like `send`")]
    pub async fn finish(self) -> Result<(), Failure> {
        let operation = self.operation;
        // `None` if the operation has no streams.
        let end = operation.stream_end(operation.response);
        match (self.state, end) {
            (State::SingleHeld(frame), _) => self.outbox.lock().append_frame(true, frame),
            (State::SingleExceeded, _) => Err(several_responses(operation)),
            // An end frame can stand for the single response only if its flag is a field of the response.
            (State::SingleMissing | State::SingleEnded, None | Some(StreamEnd::NO_FLAG)) => {
                let text = format!("{}: the server's handler has not responded to it", operation.name);
                Err(ErrorReply::new(text).into())
            }
            (State::StreamOpen | State::SingleMissing, Some(end)) => append_end_frame(self.outbox, operation, end),
            (State::StreamOpen, None) | (State::StreamEnded | State::SingleEnded, _) => Ok(()),
        }
    }

    /// Reports whether the method may send no further response.
    fn has_ended(&self) -> bool {
        matches!(self.state, State::StreamEnded | State::SingleEnded | State::SingleExceeded)
    }
}

/// Appends a response whose only field is the end flag, with the value true.
fn append_end_frame(outbox: &Outbox, operation: &Operation, end: StreamEnd) -> Result<(), Failure> {
    let flag_tag = end.field << 3 | VARINT;
    outbox.lock().append(true, |frames| frames.write(operation.response, |body| body.tag(flag_tag).varint(1)))
}

/// Returns the error for several responses to a request that gets a single response.
#[cold]
fn several_responses(operation: &Operation) -> Failure {
    let text = format!("{}: there are several responses, and the request asks for a single one", operation.name);
    ErrorReply::new(text).into()
}

impl<A> fmt::Debug for Replies<'_, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replies")
            .field("operation", &self.operation.name)
            .field("ended", &self.has_ended())
            .finish_non_exhaustive()
    }
}

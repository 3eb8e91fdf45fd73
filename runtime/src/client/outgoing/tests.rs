//! Tests of encoded requests.

use std::any::Any;

use super::*;
use crate::WriteBuffer;
use crate::client::timing::EarlyEnd;

/// Returns an operation. The message code of its response is the code of the request plus one.
pub(in crate::client) const fn operation(name: &'static str, request: u8, mode: Mode) -> Operation {
    Operation { mode, retry: Retry::Safe, served_by: Some("kv"), ..Operation::new(name, request, request + 1) }
}

/// An operation that streams if the request asks for it.
pub(in crate::client) static CONDITIONAL: Operation =
    operation("Test.Index", 25, Mode::Conditional { end: StreamEnd { field: 4, when_absent: false }, stream_if: 2000 });

/// A request without encoded fields, whose properties can be set.
#[derive(Default)]
struct StubRequest {
    server_timeout: Option<Duration>,
    has_context: bool,
}

impl AnyRequest for StubRequest {
    fn as_any(&self) -> Option<&dyn Any> {
        None
    }

    fn asks_for_stream(&self) -> Option<bool> {
        Some(false)
    }

    fn timeout_field(&self) -> TimeoutField {
        self.server_timeout.map_or(TimeoutField::Unset, TimeoutField::Set)
    }

    fn has_context(&self) -> bool {
        self.has_context
    }

    fn bucket_type(&self) -> Option<&[u8]> {
        None
    }

    fn push(&self, code: u8, fields: &[u8], out: &mut WriteBuffer) -> Result<(), FrameError> {
        out.push_body(code, fields)
    }

    fn outline(&self) -> Result<Vec<u8>, FrameError> {
        self.bytes().map(|bytes| bytes.to_vec())
    }

    fn len(&self) -> usize {
        0
    }

    fn bytes(&self) -> Result<Blob, FrameError> {
        Ok(Blob::new())
    }
}

#[test]
fn a_conditional_request_sets_its_stream_field() {
    let body = Blob::from("\x0a\x01b");
    let mut out = WriteBuffer::new();
    Outgoing::raw_unary(&CONDITIONAL, &body).encode(&mut out, Instant::now()).unwrap();
    assert_eq!(out.to_vec(), [0, 0, 0, 7, 25, 0x0a, 1, b'b', 0x80, 0x7d, 0]);
    let stream = Outgoing::raw_stream(&CONDITIONAL, &body);
    let mut out = WriteBuffer::new();
    stream.encode(&mut out, Instant::now()).unwrap();
    assert_eq!(out.to_vec()[8..], [0x80, 0x7d, 1]);
    assert!(stream.is_exclusive() && !Outgoing::raw_unary(&CONDITIONAL, &body).is_exclusive());
}

#[test]
fn the_server_is_told_the_deadline_unless_the_request_sets_a_timeout() {
    let operation = Operation { timeout: Some(9), ..CONDITIONAL.clone() };
    let operation: &'static Operation = Box::leak(Box::new(operation));
    let (message, now) = (StubRequest::default(), Instant::now());
    let request = Outgoing::new(operation, Body::Message(&message), unary_kind(operation));
    let sent = |request: Outgoing<'_>| {
        let mut out = WriteBuffer::new();
        request.encode(&mut out, now).unwrap();
        out.to_vec()[5..].to_vec()
    };
    assert_eq!(sent(request), b"");
    // 80 ms are left. The server is told seven eighths of this time.
    let soon = request.with_deadline(now + Duration::from_millis(80));
    assert_eq!(sent(soon), [0x48, 70]);
    assert_eq!(sent(soon.with_deadline(now + Duration::from_secs(9))), [0x48, 70]);
    let late = request.with_deadline(now + Duration::from_secs(2));
    assert_eq!(sent(late), [0x48, 0xec, 14]);
    assert_eq!(sent(request.with_deadline(now)), [0x48, 1]);
    // Riak crashes on a timeout that exceeds the maximum of Erlang's timers, and has a minute without a timeout.
    let longest = request.with_options(&CallOptions::new().timeout(Duration::MAX), now);
    assert_eq!(sent(longest), [0x48, 0xff, 0xff, 0xff, 0xff, 7]);
    let message = StubRequest { server_timeout: Some(Duration::from_secs(1)), ..StubRequest::default() };
    let request = Outgoing::new(operation, Body::Message(&message), unary_kind(operation));
    assert_eq!(sent(request.with_deadline(now)), b"");
    // A second read gets half of the time of its attempt, unless its own timeout is shorter.
    let second = request.with_options(&CallOptions::new().timeout(Duration::from_secs(9)).second_read(), now);
    assert_eq!(sent(second), b"");
    let early_end = EarlyEnd::UnlessAnswered(now + Duration::from_millis(80));
    assert_eq!(sent(Outgoing { timing: Timing { early_end, ..second.timing }, ..second }), [0x48, 40]);
    // Without a timeout, Riak ends a listing after a minute, so a timeout of a day is sent.
    let message = StubRequest::default();
    let stream = Outgoing::new(operation, Body::Message(&message), CallKind::Stream);
    assert_eq!(sent(stream), [0x80, 0x7d, 1, 0x48, 0x80, 0xb8, 0x99, 0x29]);
    assert_eq!(sent(stream.without_stream_timeout()), [0x80, 0x7d, 1]);
    let soon = stream.without_stream_timeout().with_deadline(now + Duration::from_millis(80));
    assert_eq!(sent(soon), [0x80, 0x7d, 1, 0x48, 70]);
    // An encoded body gets only the stream's field.
    let body = Blob::new();
    assert_eq!(sent(Outgoing::raw_unary(operation, &body).with_deadline(now)), [0x80, 0x7d, 0]);
    assert_eq!(Outgoing::raw_unary(operation, &body).timeout_field(), TimeoutField::ServerDefault);
    let field = Outgoing::raw_unary(operation, &Blob::from([0x48, 70])).timeout_field();
    assert_eq!(field, TimeoutField::Set(Duration::from_millis(70)));
}

#[test]
fn queueing_does_not_change_the_bytes_of_a_request() {
    let operation: &'static Operation = Box::leak(Box::new(Operation { timeout: Some(9), ..CONDITIONAL.clone() }));
    let (now, large) = (Instant::now(), Blob::from(vec![7; 20_000]));
    let messages = [None, Some(Duration::from_secs(1))]
        .map(|server_timeout| StubRequest { server_timeout, ..StubRequest::default() });
    let [first, second] = &messages;
    let replaced = Body::Replaced { original: first, encoded: &large, is_changed: true };
    for body in [Body::Message(first), Body::Message(second), Body::Empty, Body::Encoded(&large), replaced] {
        for (is_stream, is_limited) in [(false, false), (false, true), (true, false), (true, true)] {
            let mut request =
                Outgoing::new(operation, body, if is_stream { CallKind::Stream } else { CallKind::Short });
            if is_limited {
                request = request.with_deadline(now + Duration::from_secs(2));
            }
            let (queued, later) = (request.encode_for_queue().unwrap(), now + Duration::from_secs(1));
            let [expected, sent] = [request, queued.outgoing()].map(|request| {
                // The request follows another request in the same buffer.
                let mut out = WriteBuffer::new();
                out.push_blob(1, &large, &[]).unwrap();
                request.encode(&mut out, later).unwrap();
                (out.to_vec(), request.timeout_field(), request.is_exclusive())
            });
            assert!(sent == expected, "{:?} {:?}", &sent.0[20_005..], &expected.0[20_005..]);
        }
    }
}

#[test]
fn a_retry_class_that_depends_on_a_context_is_resolved_for_options_too() {
    let messages = [false, true].map(|has_context| StubRequest { has_context, ..StubRequest::default() });
    let [without, with] =
        messages.each_ref().map(|message| Outgoing::new(&CONDITIONAL, Body::Message(message), CallKind::Short));
    let options = CallOptions::new().retry(Retry::IfContext);
    assert_eq!(with.with_options(&options, Instant::now()).retry(), Retry::Safe);
    assert_eq!(without.with_options(&options, Instant::now()).retry(), Retry::IfContext);
}

//! Tests of features that the model in [`super`] lacks: timers, limits and malformed bodies.

use std::assert_matches;

use super::*;
use crate::client::{QueueLimit, ServerErrorKind};

#[test]
fn a_call_that_waits_for_half_of_its_time_is_not_sent() {
    let mut system = System::new(config().max_in_flight(1).wait_timeout(Some(Duration::from_secs(4))));
    let start = system.now;
    let at = |seconds| start + Duration::from_secs(seconds);
    system.call(Kind::Unary).unwrap();
    // The second call may be queued for four seconds, the third for half of its six seconds.
    system.call(Kind::Unary).unwrap();
    let request_body = body(2, false);
    let request = Outgoing::raw_unary(&GET, &request_body).with_deadline(at(6));
    system.tickets.push(Some(system.pipeline.call(&request, start, Waker::noop()).unwrap()));
    system.call(Kind::Unary).unwrap();
    system.write();
    assert_eq!(system.expire(start), Some(at(3)));
    // The response to another call arrives before the timer fires.
    let first = system.tickets[0].take().unwrap();
    system.receive(10, body(0, true));
    assert!(system.pipeline.poll_response(first, Waker::noop()).is_ready());
    system.write();
    system.now = at(3);
    system.receive(10, body(1, true));
    system.write();
    assert_eq!(system.observe(1, Kind::Unary), [Outcome::Frame(1)]);
    assert_eq!(system.observe(2, Kind::Unary), [Outcome::Timeout(false)]);
    assert_eq!(system.unanswered.back(), Some(&(9, 3)));
    // A call that has been sent keeps its original timeout.
    system.pipeline.sync_driver(system.bytes_written);
    assert_eq!(system.expire(at(9)), Some(at(10)));
    assert_eq!(system.observe(3, Kind::Unary), []);
}

#[test]
fn the_timer_is_set_to_the_earliest_of_the_remaining_deadlines() {
    for deadlines in [[1, 2, 60], [60, 2, 1]] {
        let mut system = System::new(config().max_in_flight(3).max_owed(3).call_timeout(None));
        let start = system.now;
        let at = |seconds| start + Duration::from_secs(seconds);
        for (nonce, seconds) in (0..).zip(deadlines) {
            let request_body = body(nonce, false);
            let request = Outgoing::raw_unary(&GET, &request_body).with_deadline(at(seconds));
            system.tickets.push(Some(system.pipeline.call(&request, start, Waker::noop()).unwrap()));
        }
        system.write();
        system.pipeline.sync_driver(system.bytes_written);
        assert_eq!([0, 1, 2].map(|seconds| system.expire(at(seconds))), [1, 2, 60].map(|seconds| Some(at(seconds))));
        assert_eq!(system.observe(1, Kind::Unary), [Outcome::Timeout(true)]);
    }
}

#[test]
fn alternatives_without_an_end_field_apply_to_unary_calls_only() {
    let mut system = System::with_sent_requests(&[Kind::Unary, Kind::Stream]);
    system.receive(42, body(5, true));
    assert_eq!(system.observe(0, Kind::Unary), [Outcome::Frame(5)]);
    system.write();
    // This alternative has no end field.
    system.receive(42, body(6, true));
    let ticket = system.tickets[1].unwrap();
    let Poll::Ready(Some(Err(CallError::Alternative(frame)))) = system.pipeline.poll_frame(ticket, Waker::noop())
    else {
        panic!("the alternative is returned");
    };
    assert_eq!(frame.body[2], 6);
    assert!(system.pipeline.closed.is_some());
}

#[test]
fn alternatives_end_a_stream_by_their_own_field() {
    let mut system = System::with_sent_requests(&[Kind::Stream]);
    system.receive(43, Blob::from([0x0a, 1, 7, 0x18, 1]));
    assert_eq!(system.observe(0, Kind::Stream), [Outcome::Frame(7)]);
    system.receive(43, Blob::from([0x0a, 1, 8, 0x10, 1]));
    assert_eq!(system.observe(0, Kind::Stream), [Outcome::Frame(8), Outcome::End]);
    assert!(system.pipeline.closed.is_none());
}

#[test]
fn an_unrequested_frame_closes_the_connection() {
    let mut system = System::new(config());
    // The request was encoded, but not written.
    system.call(Kind::Unary).unwrap();
    system.receive(10, body(0, true));
    assert_eq!(system.observe(0, Kind::Unary), [Outcome::NotSent]);
    assert_matches!(system.pipeline.closed, Some(ConnectionError::Unasked { code: 10 }));
}

/// The error is about the request that the server has partly received.
#[test]
fn an_error_ends_the_call_whose_request_was_being_sent() {
    let interrupted = |error| matches!(error, CallError::NotSent(NotSent::Interrupted(_)));
    // Each of the two requests has five bytes. `has_responded` says whether the first response has arrived.
    for (has_responded, written, expected) in
        [(false, 0, [false, false]), (false, 3, [true, false]), (true, 5, [false, false]), (true, 7, [false, true])]
    {
        let mut pipeline = Pipeline::new(config());
        let now = Instant::now();
        let calls =
            [(); 2].map(|()| pipeline.call(&Outgoing::raw_unary(&GET, &Blob::new()), now, Waker::noop()).unwrap());
        pipeline.take_output(&mut WriteBuffer::new());
        pipeline.sync_driver(written);
        if has_responded {
            pipeline.receive(Frame { code: GET.response, body: Blob::new() }, now).unwrap();
        }
        let error = Frame { code: GET.error.unwrap().code, body: Blob::from(&b"\x0a\x08too long\x10\x00"[..]) };
        let closed = pipeline.receive(error, now).unwrap_err();
        pipeline.fail_all(&closed);
        assert_matches!(closed, ConnectionError::Interrupted(error) if error.text == "too long");
        let ends = calls.map(|call| match pipeline.poll_response(call, Waker::noop()) {
            Poll::Ready(result) => result.is_err_and(interrupted),
            Poll::Pending => panic!("the call has not ended"),
        });
        assert_eq!(ends, expected, "{has_responded} {written}");
    }
}

#[test]
fn the_number_of_waiting_calls_is_limited() {
    let mut system = System::new(config().max_queued(1));
    for _ in 0..=MAX_IN_FLIGHT {
        system.call(Kind::Unary).unwrap();
    }
    let Err(NotSent::QueueFull { max }) = system.call(Kind::Unary) else { panic!("the call is queued") };
    assert_eq!(max, QueueLimit::Calls(1));
}

#[test]
fn a_malformed_error_fails_its_call_only() {
    let mut system = System::with_sent_requests(&[Kind::Unary]);
    system.receive(0, Blob::from([0x0a]));
    assert_matches!(system.poll_result(0), Some(Err(CallError::Decode(_))));
    assert!(system.pipeline.closed.is_none());
}

/// The response of a server whose handler crashed, before it closes the connection.
fn crash_response() -> Frame {
    let text = b"Error processing incoming message: error:badarg:[]";
    let mut body = vec![0x0a, u8::try_from(text.len()).unwrap()];
    body.extend_from_slice(text);
    Frame { code: 0, body: Blob::from(body) }
}

#[test]
fn calls_after_a_crashed_call_were_not_sent_if_the_server_then_closes() {
    for is_cancelled in [false, true] {
        let mut system = System::with_sent_requests(&[Kind::Unary; 2]);
        if is_cancelled {
            system.pipeline.cancel(system.tickets[0].take().unwrap(), system.now);
        }
        system.pipeline.receive(crash_response(), system.now).unwrap();
        let crashed = |end: Result<_, CallError>| {
            end.is_err_and(|error| error.is(ServerErrorKind::Crashed) && error.may_have_been_applied())
        };
        assert_eq!(system.poll_result(0).map(crashed), (!is_cancelled).then_some(true));
        assert!(system.poll_result(1).is_none() && system.call(Kind::Unary).is_err());
        system.pipeline.fail_all(&ConnectionError::Closed { within_frame: false });
        let next = system.poll_result(1).unwrap().unwrap_err();
        assert!(!next.may_have_been_applied() && next.is_retryable(), "{next:?}");
        assert_matches!(next.connection_error(), Some(ConnectionError::Crashed { operation: "Test.Get" }));
        assert!(system.pipeline.finished().is_some(), "the socket is closed");
    }
}

/// A proxy forwards the text of a crash, and goes on with the next request.
#[test]
fn calls_after_a_crashed_call_may_be_applied_if_the_server_goes_on() {
    let mut system = System::with_sent_requests(&[Kind::Unary; 2]);
    system.pipeline.receive(crash_response(), system.now).unwrap();
    system.receive(GET.response, body(1, true));
    assert!(system.poll_result(1).unwrap().is_ok());
    assert!(system.pipeline.finished().is_some(), "the socket is closed");

    // It begins another response, or stays open for a while, before the connection fails.
    for go_on in [Pipeline::receive_partial, Pipeline::expire] {
        let mut system = System::with_sent_requests(&[Kind::Unary; 2]);
        system.pipeline.receive(crash_response(), system.now).unwrap();
        go_on(&mut system.pipeline, system.now + Duration::from_secs(2));
        system.pipeline.fail_all(&std::io::Error::from(std::io::ErrorKind::ConnectionReset).into());
        let error = system.poll_result(1).unwrap().unwrap_err();
        assert!(error.may_have_been_applied(), "{error}");
    }
}

/// The driver reports how much it has written only after the write.
#[test]
fn requests_taken_by_the_driver_may_have_been_applied_when_the_connection_is_stopped() {
    let mut system = System::with_sent_requests(&[Kind::Unary]);
    system.call(Kind::Unary).unwrap();
    system.pipeline.stop();
    let ends = [0, 1].map(|call| system.poll_result(call).unwrap().unwrap_err().may_have_been_applied());
    assert_eq!(ends, [true, false]);
}

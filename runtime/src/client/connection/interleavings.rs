//! Tests with callers and the driver on separate threads, in every order in which they can take the connection's lock.
//! They check that no thread waits forever, and that no call gets the response to another call.
//!
//! `pipeline/tests/` checks what happens under the lock: it compares the pipeline with a model for all short sequences
//! of events. These tests check that the threads wake each other. `tests/interleavings` compiles them, with loom's
//! types in place of the standard library's:
//!
//! ```sh
//! cargo test -p riak-interleavings --test interleavings -- interleavings
//! ```

use std::future::Future;
use std::pin::pin;
use std::task::{Poll, Waker};

use loom::future::block_on;
use loom::thread;

use super::scripted::{Scripted, Step};
use crate::client::outgoing::tests::operation;
use crate::client::{self, CallError, Connection, ConnectionConfig, ConnectionError, Driver, NotSent};
use crate::operation::{Mode, Operation, StreamEnd};
use crate::{Blob, FrameReader};

pub(in crate::client) static GET: Operation = operation("Test.Get", 9, Mode::Unary);
pub(in crate::client) static LIST: Operation =
    operation("Test.List", 17, Mode::Stream(StreamEnd { field: 2, when_absent: false }));
static SCAN: Operation = operation("Test.Scan", 25, Mode::Stream(StreamEnd { field: 2, when_absent: false }));

/// Field 2 with the value `true`, which marks the last response of a stream.
const STREAM_END: &[u8] = &[0x10, 1];

/// Returns a socket whose other end responds as soon as a request is written: `GET` with the request's own body, `LIST`
/// with one response that does not end the stream, `SCAN` with three responses.
pub(in crate::client) fn mirror() -> Scripted {
    let (mut requests, mut responses, mut reader) = (FrameReader::default(), Vec::new(), None::<Waker>);
    Scripted(Box::new(move |step, cx| {
        match step {
            Step::Read(_) if responses.is_empty() => {
                reader = Some(cx.waker().clone());
                return Poll::Pending;
            }
            Step::Read(buffer) => {
                let count = responses.len().min(buffer.remaining());
                buffer.put_slice(&responses[..count]);
                responses.drain(..count);
            }
            Step::Write(bytes) => {
                requests.spare()[..bytes.len()].copy_from_slice(bytes);
                requests.advance(bytes.len());
                while let Some(frame) = requests.next_frame().unwrap() {
                    let ends: &[&[u8]] = if frame.code == SCAN.request { &[&[], &[], STREAM_END] } else { &[&[]] };
                    for end in ends {
                        let length = u32::try_from(frame.body.len() + end.len() + 1).unwrap();
                        responses.extend(length.to_be_bytes());
                        responses.push(frame.code + 1);
                        responses.extend_from_slice(&frame.body);
                        responses.extend_from_slice(end);
                    }
                }
                reader.take().into_iter().for_each(Waker::wake);
                return Poll::Ready(Ok(bytes.len()));
            }
            Step::Flush => {}
        }
        Poll::Ready(Ok(0))
    }))
}

/// Returns a body that identifies its call.
pub(in crate::client) fn body(number: u8) -> Blob {
    Blob::from([0x0a, 1, number])
}

async fn get(connection: &Connection, number: u8) -> Result<(), CallError> {
    let body = body(number);
    let frame = client::frame(connection, &GET, &body).await?;
    assert_eq!((frame.code, frame.body), (GET.response, body), "the response belongs to another call");
    Ok(())
}

/// Polls a call once, and drops it.
pub(in crate::client) async fn poll_once_and_drop(call: impl Future) {
    let mut call = pin!(call);
    std::future::poll_fn(|cx| {
        let _ = call.as_mut().poll(cx);
        Poll::Ready(())
    })
    .await;
}

/// Returns a model with at most two preemptive thread switches, or as many as `LOOM_MAX_PREEMPTIONS` says.
fn model() -> loom::model::Builder {
    let mut model = loom::model::Builder::new();
    model.preemption_bound = model.preemption_bound.or(Some(2));
    model
}

fn without_timers(config: ConnectionConfig) -> ConnectionConfig {
    config.wait_timeout(None).call_timeout(None).long_call_timeout(None).stream_idle_timeout(None)
}

/// Explores all interleavings of the [`model`]. The driver's thread runs `drive`.
pub(in crate::client) fn explore(
    config: ConnectionConfig,
    drive: fn(Driver<Scripted>),
    scenario: impl Fn(Connection) + Send + Sync + 'static,
) {
    let config = without_timers(config);
    model().check(move || {
        let (connection, driver) = Connection::new(mirror(), config.clone());
        let driver = thread::spawn(move || drive(driver));
        scenario(connection);
        driver.join().unwrap();
    });
}

/// Drives a connection until its last handle is dropped, or until dropped calls close it.
pub(in crate::client) fn drive(driver: Driver<Scripted>) {
    match block_on(driver) {
        Ok(()) | Err(ConnectionError::Abandoned { .. } | ConnectionError::Owed { .. }) => {}
        Err(error) => panic!("{error}"),
    }
}

/// With a `max_in_flight` of 1, one of the calls is queued.
#[test]
fn two_callers_each_get_their_own_response() {
    for max_in_flight in [1, 2] {
        explore(ConnectionConfig::new().max_in_flight(max_in_flight), drive, |connection| {
            let other = connection.clone();
            let other = thread::spawn(move || block_on(get(&other, 1)).unwrap());
            block_on(get(&connection, 2)).unwrap();
            other.join().unwrap();
        });
    }
}

#[test]
fn dropping_a_call_at_any_time_affects_no_other_call() {
    explore(ConnectionConfig::new().max_in_flight(1), drive, |connection| {
        let other = connection.clone();
        let other = thread::spawn(move || block_on(poll_once_and_drop(get(&other, 1))));
        block_on(get(&connection, 2)).unwrap();
        other.join().unwrap();
    });
}

#[test]
fn dropping_a_stream_closes_the_connection_and_wakes_waiting_calls() {
    explore(ConnectionConfig::new(), drive, |connection| {
        let other = connection.clone();
        let other = thread::spawn(move || {
            block_on(async {
                let body = body(1);
                if let Ok(mut stream) = client::frames(&other, &LIST, &body).await {
                    let first = stream.next().await.unwrap().unwrap();
                    assert_eq!((first.code, first.body), (LIST.response, body));
                }
            });
        });
        match block_on(get(&connection, 2)) {
            Ok(()) => {}
            Err(CallError::NotSent(NotSent::Connection(ConnectionError::Abandoned { .. }))) => {}
            Err(error) => panic!("{error}"),
        }
        other.join().unwrap();
    });
}

#[test]
fn exceeding_the_limit_of_dropped_calls_fails_only_unsent_calls() {
    explore(ConnectionConfig::new().max_owed(0), drive, |connection| {
        let other = connection.clone();
        let other = thread::spawn(move || block_on(poll_once_and_drop(get(&other, 1))));
        match block_on(get(&connection, 2)) {
            Ok(()) => {}
            Err(CallError::NotSent(NotSent::Connection(ConnectionError::Owed { .. }))) => {}
            Err(error) => panic!("{error}"),
        }
        other.join().unwrap();
    });
}

#[test]
fn a_stream_resumes_when_its_slow_consumer_reads_again() {
    explore(ConnectionConfig::new().stream_buffer(1), drive, |connection| {
        block_on(async {
            let body = body(1);
            let mut stream = client::frames(&connection, &SCAN, &body).await.unwrap();
            let mut count = 0;
            while let Some(frame) = stream.next().await {
                assert_eq!(frame.unwrap().body[..3], body[..]);
                count += 1;
            }
            assert_eq!(count, 3);
        });
    });
}

#[test]
fn a_stream_moved_to_another_thread_wakes_its_new_owner() {
    explore(ConnectionConfig::new().stream_buffer(1), drive, |connection| {
        let body = body(1);
        let mut stream = block_on(client::frames(&connection, &SCAN, &body)).unwrap();
        let other = thread::spawn(move || {
            block_on(poll_once_and_drop(stream.next()));
            stream
        });
        let mut stream = other.join().unwrap();
        block_on(async {
            while let Some(frame) = stream.next().await {
                frame.unwrap();
            }
        });
        block_on(get(&connection, 2)).unwrap();
    });
}

#[test]
fn dropping_the_driver_fails_all_waiting_calls() {
    let drive = |driver| block_on(poll_once_and_drop(driver));
    explore(ConnectionConfig::new().max_in_flight(1), drive, |connection| {
        let other = connection.clone();
        let other = thread::spawn(move || block_on(get(&other, 1)));
        for result in [block_on(get(&connection, 2)), other.join().unwrap()] {
            match result {
                Ok(()) | Err(CallError::Lost(ConnectionError::Stopped)) => {}
                Err(CallError::NotSent(NotSent::Connection(ConnectionError::Stopped))) => {}
                Err(error) => panic!("{error}"),
            }
        }
    });
}

#[test]
fn a_stream_that_is_given_up_counts_as_sent_if_its_request_is_written() {
    model().check(|| {
        let (writes, written) = std::sync::mpsc::channel();
        let frozen = Scripted(Box::new(move |step, _| match step {
            Step::Write(bytes) => {
                writes.send(()).unwrap();
                Poll::Ready(Ok(bytes.len()))
            }
            Step::Read(_) => Poll::Pending,
            Step::Flush => Poll::Ready(Ok(0)),
        }));
        let (connection, driver) = Connection::new(frozen, without_timers(ConnectionConfig::new()));
        let driver = thread::spawn(move || drive(driver));
        let body = body(1);
        let mut call = pin!(async { client::frames(&connection, &LIST, &body).await?.next().await.unwrap() });
        block_on(poll_once_and_drop(call.as_mut()));
        connection.give_up(client::clock::now(), |_| true);
        let error = block_on(call).unwrap_err();
        driver.join().unwrap();
        assert_eq!(error.may_have_been_applied(), written.try_recv().is_ok(), "{error:?}");
    });
}

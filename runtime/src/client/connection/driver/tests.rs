//! Tests of the driver with byte streams that fail, stall or send without end.

use std::assert_matches;
use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::*;
use crate::Blob;
use crate::client::connection::pipeline::tests::{FOLD, GET};
use crate::client::connection::scripted::{Scripted, Step};
use crate::client::{CallError, Connection, ConnectionConfig, frame};

#[tokio::test]
async fn a_failed_write_that_is_assumed_to_be_sent_may_have_been_applied() {
    for assumes_sent in [false, true] {
        let broken = Scripted(Box::new(|step, _| match step {
            Step::Write(_) => Poll::Ready(Err(io::ErrorKind::BrokenPipe.into())),
            Step::Read(_) | Step::Flush => Poll::Pending,
        }));
        let (connection, driver) = Connection::new(broken, ConnectionConfig::new());
        let driver = if assumes_sent { driver.assume_sent() } else { driver };
        let body = Blob::from("value");
        let (result, _) = tokio::join!(frame(&connection, &GET, &body), driver);
        let error = result.unwrap_err();
        assert_eq!(error.may_have_been_applied(), assumes_sent, "{error:?}");
        assert_eq!(matches!(error, CallError::Lost(_)), assumes_sent, "{error:?}");
    }
}

/// A server that asks for renegotiation sends no responses before it gets a reply: a read prepares the reply, and a
/// flush sends it.
#[tokio::test(start_paused = true)]
async fn replies_of_tls_do_not_wait_for_the_next_request() {
    let (mut has_reply, mut reader) = (false, None);
    let renegotiates = Scripted(Box::new(move |step, cx| match step {
        Step::Read(buffer) if has_reply => {
            buffer.put_slice(&[0, 0, 0, 1, 10]);
            Poll::Ready(Ok(0))
        }
        Step::Read(_) => {
            reader = Some(cx.waker().clone());
            Poll::Pending
        }
        Step::Write(bytes) => Poll::Ready(Ok(bytes.len())),
        Step::Flush => {
            if let Some(reader) = reader.take() {
                has_reply = true;
                reader.wake();
            }
            Poll::Ready(Ok(0))
        }
    }));
    let (connection, driver) = Connection::new(renegotiates, ConnectionConfig::new());
    let driving = tokio::spawn(driver.assume_sent());
    let call = async { frame(&connection, &GET, &Blob::new()).await };
    let response = tokio::time::timeout(Duration::from_secs(5), call).await.unwrap().unwrap();
    assert_eq!(response.code, 10);
    driving.abort();
}

/// A response that arrived in time is delivered even if the driver was blocked until after the deadline. The response
/// is reported to the pool at once, although the next response is late.
#[tokio::test(start_paused = true)]
async fn a_response_that_has_arrived_is_not_timed_out() {
    let (near, mut far) = tokio::io::duplex(1 << 17);
    let config = ConnectionConfig::new().call_timeout(Some(Duration::from_millis(50)));
    let (connection, driver) = Connection::new(near, config);
    let (reports, reported) = std::sync::mpsc::channel();
    connection.observe(move |progress, _| _ = reports.send(progress.completed));
    let driver = tokio::spawn(driver);
    let server = async {
        far.read_exact(&mut [0; 10]).await.unwrap();
        // One response, and the first half of another.
        far.write_all(&[&[0, 0, 0, 1, 10, 0, 1, 0, 0, 10][..], &vec![0; 1 << 15]].concat()).await.unwrap();
        tokio::time::advance(Duration::from_millis(100)).await;
    };
    let call = async || frame(&connection, &GET, &Blob::new()).await;
    let (first, second, ()) = tokio::join!(call(), call(), server);
    assert_eq!((first.unwrap().code, reported.try_recv()), (10, Ok(1)));
    assert_matches!(second, Err(CallError::Timeout { .. }));
    driver.abort();
}

/// The server sends one endless frame.
#[tokio::test(start_paused = true)]
async fn a_server_that_sends_without_end_postpones_no_deadline() {
    let (near, mut far) = tokio::io::duplex(64 * 1024);
    let config = ConnectionConfig::new().call_timeout(Some(Duration::from_millis(50)));
    let (connection, driver) = Connection::new(near, config);
    let driver = tokio::spawn(driver);
    let sender = tokio::spawn(async move {
        // Sends a frame a few bytes at a time. The frame is too long to be complete within the timeout.
        far.write_all(&[2, 0, 0, 0, 10]).await?;
        loop {
            far.write_all(&[0; 8]).await?;
            tokio::time::advance(Duration::from_millis(1)).await;
        }
        #[expect(unreachable_code, reason = "names the error type")]
        Ok::<(), io::Error>(())
    });
    let start = tokio::time::Instant::now();
    let error = frame(&connection, &GET, &Blob::new()).await.unwrap_err();
    assert_matches!(error, CallError::Timeout { .. });
    assert!(start.elapsed() < Duration::from_millis(100), "{:?}", start.elapsed());
    driver.abort();
    sender.abort();
}

/// On a multi-threaded runtime, a driver that is woken runs right after the first caller, before the other callers.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_write_takes_the_requests_of_all_callers_that_are_about_to_run() {
    const CALLERS: usize = 16;
    const CALLS: usize = 50;
    let (mut near, mut far) = tokio::io::duplex(1 << 16);
    let writes = std::sync::Arc::new(AtomicUsize::new(0));
    let counted = std::sync::Arc::clone(&writes);
    let stream = Scripted(Box::new(move |step, cx| match step {
        Step::Read(buffer) => Pin::new(&mut near).poll_read(cx, buffer).map_ok(|()| 0),
        Step::Write(bytes) => {
            counted.fetch_add(1, Ordering::Relaxed);
            Pin::new(&mut near).poll_write(cx, bytes)
        }
        Step::Flush => Poll::Ready(Ok(0)),
    }));
    let (connection, driver) = Connection::new(stream, ConnectionConfig::new());
    tokio::spawn(driver);
    let server = tokio::spawn(async move {
        let mut requests = [0; 1 << 12];
        loop {
            let len = far.read(&mut requests).await.unwrap();
            if len == 0 {
                return;
            }
            // With this delay, several calls are in flight at once.
            tokio::time::sleep(Duration::from_millis(1)).await;
            // Neither requests nor responses have a body, so each has a length of 5 bytes.
            far.write_all(&[0, 0, 0, 1, 10].repeat(len / 5)).await.unwrap();
        }
    });
    let callers: Vec<_> = (0..CALLERS)
        .map(|_| {
            let connection = connection.clone();
            tokio::spawn(async move {
                for _ in 0..CALLS {
                    frame(&connection, &GET, &Blob::new()).await.unwrap();
                }
            })
        })
        .collect();
    for caller in callers {
        caller.await.unwrap();
    }
    drop(connection);
    server.await.unwrap();
    let writes = writes.load(Ordering::Relaxed);
    assert!(writes <= CALLERS * CALLS / 4, "{writes} writes for {} calls", CALLERS * CALLS);
}

/// The last read before a timeout may also write the rest of the output. The exclusive call that times out was sent in
/// this case.
#[tokio::test(start_paused = true)]
async fn a_request_written_just_before_the_deadline_may_have_been_applied() {
    let limit = Duration::from_millis(50);
    for (writable_at, sent) in [(limit, true), (limit * 2, false)] {
        let writable_at = tokio::time::Instant::now() + writable_at;
        let stream = Scripted(Box::new(move |step, _| match step {
            Step::Write(bytes) if tokio::time::Instant::now() >= writable_at => Poll::Ready(Ok(bytes.len())),
            _ => Poll::Pending,
        }));
        let config = ConnectionConfig::new().long_call_timeout(Some(limit));
        let (connection, driver) = Connection::new(stream, config);
        let body = Blob::from("value");
        let (result, _) = tokio::join!(frame(&connection, &FOLD, &body), driver.assume_sent());
        let error = result.unwrap_err();
        assert_matches!(error, CallError::Timeout { .. });
        assert_eq!(error.may_have_been_applied(), sent, "{error:?}");
    }
}

/// The pool gives a call up from outside of the driver, which may be in the middle of its I/O just then. A stream that
/// buffers still delivers the request when it is shut down.
#[tokio::test(start_paused = true)]
async fn a_call_that_is_given_up_while_it_is_written_may_have_been_applied() {
    #[derive(Clone, Copy, Debug)]
    enum Moment {
        BeforeWrite,
        AfterWrite,
        WhileFlushIsPending,
    }
    for moment in [Moment::BeforeWrite, Moment::AfterWrite, Moment::WhileFlushIsPending] {
        let give_up = |connection: &Connection| connection.give_up(crate::client::clock::now(), |_| true);
        let (sender, receiver) = std::sync::mpsc::channel();
        let stream = Scripted(Box::new(move |step, _| {
            if matches!((&step, moment), (Step::Write(_), Moment::BeforeWrite) | (Step::Flush, Moment::AfterWrite)) {
                give_up(&receiver.try_recv().unwrap());
            }
            match (step, moment) {
                (Step::Write(bytes), _) => Poll::Ready(Ok(bytes.len())),
                (Step::Read(_), _) | (Step::Flush, Moment::WhileFlushIsPending) => Poll::Pending,
                (Step::Flush, _) => Poll::Ready(Ok(0)),
            }
        }));
        let (connection, driver) = Connection::new(stream, ConnectionConfig::new());
        sender.send(connection.clone()).unwrap();
        // A task of its own, so that the timer below does not poll the driver.
        tokio::spawn(driver);
        let give_up_later = async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            give_up(&connection);
        };
        let body = Blob::from("job");
        let (result, ()) = tokio::join!(frame(&connection, &FOLD, &body), give_up_later);
        assert_matches!(result, Err(CallError::Timeout { sent: true, .. }), "{moment:?}: {result:?}");
    }
}

/// Makes three calls, to which the server sends these reads before it resets the connection. Returns the error of the
/// third call.
async fn third_call_after(reads: [&[u8]; 2]) -> CallError {
    let mut reads: Vec<_> = reads.iter().rev().filter(|bytes| !bytes.is_empty()).map(|bytes| bytes.to_vec()).collect();
    // Each request has five bytes.
    let mut unwritten = 3 * 5;
    let stream = Scripted(Box::new(move |step, _| match step {
        Step::Write(bytes) => {
            unwritten -= bytes.len();
            Poll::Ready(Ok(bytes.len()))
        }
        Step::Read(_) if unwritten > 0 => Poll::Pending,
        Step::Read(buffer) => {
            buffer.put_slice(&reads.pop().ok_or(io::ErrorKind::ConnectionReset)?);
            Poll::Ready(Ok(0))
        }
        Step::Flush => Poll::Ready(Ok(0)),
    }));
    let (connection, driver) = Connection::new(stream, ConnectionConfig::new().max_frame(50));
    let call = async || frame(&connection, &GET, &Blob::new()).await;
    tokio::join!(biased; call(), call(), call(), driver).2.unwrap_err()
}

/// A proxy may forward the report of a crash, and go on with the next requests.
#[tokio::test(start_paused = true)]
async fn any_byte_after_the_report_of_a_crash_shows_that_later_requests_may_have_run() {
    let report = b"\0\0\0\x27\0\x0a\x24Error processing incoming message: x";
    for next_length in [3, 51] {
        let bytes = [&report[..], &[0, 0, 0, next_length], &vec![10; next_length.into()]].concat();
        for end in report.len()..=bytes.len() {
            for cut in 0..end {
                let error = third_call_after([&bytes[..cut], &bytes[cut..end]]).await;
                assert_eq!(error.may_have_been_applied(), end > report.len(), "{next_length}, {cut}, {end}: {error:?}");
            }
        }
    }
}

//! A handler passes on the errors of its own calls. Its client sees a refusal only if its request was forwarded.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use riak_runtime::client::{
    Call, CallError, CallExt, CallOptions, Cluster, Connection, ServerErrorKind, With, frame, frames,
};
use riak_runtime::operation::ErrorFrame;
use riak_runtime::server::{ErrorReply, Failure, Outbox, Server, Service, streaming, unary};
use riak_runtime::{Blob, Frame, Message, Request, RiakMessage};
use tokio::net::TcpListener;
use tokio::sync::mpsc::Sender;

use crate::calls::connect;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 1, response = Paid, retry = "never", served_by = "kv")]
struct Pay(#[riak(tag = 1)] u32);

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 20)]
struct Paid;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 3, response = Paid, stream, served_by = "kv")]
struct PayAll;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 4, response = Paid, retry = "safe", served_by = "kv")]
struct Close;

/// A request of a service that is not Riak's.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 5, response = Paid, retry = "safe")]
struct Convert(#[riak(tag = 1)] u32);

async fn cluster(service: impl Service) -> With<Cluster> {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let cluster = Cluster::lazy(listener.local_addr().unwrap()).unwrap();
    // Boxed, so that tokio's code for tasks is compiled once, not for each service.
    let serving: std::pin::Pin<Box<dyn Future<Output = ()> + Send>> =
        Box::pin(Server::default().serve(listener, service));
    tokio::spawn(serving);
    With::new(cluster, CallOptions::new().timeout(Duration::from_secs(600)))
}

/// Returns a server that responds to each request with the next of these errors, and then succeeds.
fn failing(errors: &'static [&'static str]) -> impl Service {
    let count = Arc::new(AtomicUsize::new(0));
    let next = move || match errors.get(count.fetch_add(1, Ordering::Relaxed)) {
        Some(text) => std::future::ready(Err(ErrorReply::new(*text).into())),
        None => std::future::ready(Ok(Paid)),
    };
    let also = next.clone();
    (unary(move |_: Pay| next()), unary(move |_: Close| also()))
}

#[tokio::test]
async fn a_handler_that_has_done_its_work_is_not_called_again() {
    for errors in [&["Unknown message code: 1"], &["all_nodes_down"], &["match_found"], &["{n_val_violation,3}"]] {
        for is_encoded in [false, true] {
            let (upstream, payments) = (connect(failing(errors)).await, Arc::new(AtomicUsize::new(0)));
            let counted = Arc::clone(&payments);
            let handler = unary(move |request: Pay| {
                let upstream = upstream.clone();
                counted.fetch_add(1, Ordering::Relaxed);
                async move {
                    if is_encoded {
                        frame(&upstream, Pay::OPERATION, &Pay(request.0 + 1).encode_to_vec().into()).await?;
                        return Ok(Paid);
                    }
                    Ok(upstream.call(request).await?)
                }
            });
            let error = cluster(handler).await.call(Pay(1)).await.unwrap_err();
            assert!(error.may_have_been_applied() && error.is(ServerErrorKind::Other), "{error}");
            assert!(error.to_string().contains(errors[0]), "{error}");
            assert_eq!(payments.load(Ordering::Relaxed), 1);
        }
    }
}

#[tokio::test]
async fn a_safe_request_is_still_retried() {
    let upstream = connect(failing(&["Unknown message code: 1"])).await;
    let handler = unary(move |_: Close| {
        let upstream = upstream.clone();
        async move { Ok(upstream.call(Pay(1)).await?) }
    });
    cluster(handler).await.call(Close).await.unwrap();
}

/// Calls a handler that passes on this error of its backend, which is not Riak. Returns the error that the client gets,
/// and how often the backend was called.
async fn convert_with_failing_backend(text: &'static str, is_encoded: bool) -> (CallError, usize) {
    let calls = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&calls);
    let backend = connect(unary(move |_: Convert| {
        counted.fetch_add(1, Ordering::Relaxed);
        std::future::ready(Err(ErrorReply::new(text).into()))
    }))
    .await;
    let handler = unary(move |request: Convert| {
        let (backend, request) = (backend.clone(), Convert(request.0 + 1));
        async move {
            if is_encoded {
                frame(&backend, Convert::OPERATION, &request.encode_to_vec().into()).await?;
                return Ok(Paid);
            }
            Ok(backend.call(request).await?)
        }
    });
    let error = cluster(handler).await.call(Convert(1)).await.unwrap_err();
    (error, calls.load(Ordering::Relaxed))
}

#[tokio::test]
async fn the_error_of_another_service_is_not_retried_because_it_resembles_one_of_riak() {
    for text in ["image/bmp is not a supported type", "unavailable", "{r_val_unsatisfied,2,1}"] {
        for is_encoded in [false, true] {
            let (error, calls) = convert_with_failing_backend(text, is_encoded).await;
            assert_eq!((calls, error.is_transient()), (1, false), "{error}");
            assert!(error.may_have_been_applied() && error.to_string().contains(text), "{error}");
        }
    }
}

/// Every server of the runtime sends this text, whatever its service.
#[tokio::test]
async fn a_safe_request_is_retried_if_another_service_does_not_know_the_code() {
    for is_encoded in [false, true] {
        let (error, calls) = convert_with_failing_backend("Unknown message code: 5", is_encoded).await;
        assert!(calls > 1 && error.is_retryable(), "{calls} calls: {error}");
    }
}

/// A proxy, as in the manual.
struct Forward<C>(C);

impl<C: Call + 'static> Service for Forward<C> {
    fn serves(&self, _: u8) -> bool {
        true
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame::RIAK)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        let operations = [Pay::OPERATION, PayAll::OPERATION, Close::OPERATION];
        let operation = operations.into_iter().find(|operation| operation.request == request.code).unwrap();
        if !operation.is_streamed(&request.body)? {
            let response = frame(&self.0, operation, &request.body).await?;
            return outbox.frame(response.code, &response.body);
        }
        outbox.begin_stream();
        let mut responses = frames(&self.0, operation, &request.body).await?;
        while let Some(response) = responses.next().await {
            let response = response?;
            outbox.frame(response.code, &response.body)?;
        }
        Ok(())
    }
}

#[tokio::test]
async fn a_proxy_passes_refusals_on() {
    let proxy = connect(Forward(cluster(failing(&["match_found"])).await)).await;
    let error = proxy.call(Pay(1)).await.unwrap_err();
    assert!(error.is(ServerErrorKind::ConditionFailed) && !error.may_have_been_applied(), "{error}");

    for count in [0, 1] {
        let upstream = streaming(move |_: PayAll, responses: Sender<Paid>| async move {
            for _ in 0..count {
                responses.send(Paid).await?;
            }
            Err(ErrorReply::new("no_type").into())
        });
        let proxy = connect(Forward(cluster(upstream).await)).await;
        let error = async { proxy.call_stream(PayAll).await?.all().await }.await.unwrap_err();
        assert_eq!(error.server_error().unwrap().text, "no_type");
    }
}

#[tokio::test]
async fn a_proxy_quotes_a_refusal_after_an_attempt_that_may_have_been_applied() {
    let proxy = connect(Forward(cluster(failing(&["timeout", "no_type"])).await)).await;
    let error = proxy.call(Close).await.unwrap_err();
    assert!(error.may_have_been_applied() && error.to_string().contains("no_type"), "{error}");
}

#[tokio::test]
async fn a_handler_may_declare_that_it_has_only_forwarded_the_request() {
    let upstream = connect(failing(&["match_found", "timeout"])).await;
    let handler = unary(move |request: Pay| {
        let upstream = upstream.clone();
        async move { upstream.call(request).await.map_err(Failure::forwarded) }
    });
    let proxy = connect(handler).await;
    for (text, may_have_been_applied) in [("match_found", false), ("timeout", true)] {
        let error = proxy.call(Pay(1)).await.unwrap_err();
        assert_eq!(error.server_error().unwrap().text, Blob::from(text));
        assert_eq!(error.may_have_been_applied(), may_have_been_applied);
    }
}

/// A proxy that sends each request to two servers, as during a migration.
struct ForwardTwice {
    first: Connection,
    second: Connection,
}

impl Service for ForwardTwice {
    fn serves(&self, code: u8) -> bool {
        code == Pay::OPERATION.request
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        Some(ErrorFrame::RIAK)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        let (operation, second) = (Pay::OPERATION, &self.second);
        let response = frame(&self.first, operation, &request.body).await?;
        // The statement that the documentation of `riak_client::server` shows.
        frame(second, operation, &request.body)
            .await
            .map_err(|error| ErrorReply::new(format!("a call to another server has failed: {error}")))?;
        outbox.frame(response.code, &response.body)
    }
}

#[tokio::test]
async fn a_proxy_for_two_servers_keeps_its_client_from_repeating_a_request() {
    // Clients recognise the last two in any part of a text, so not every prefix would hide them.
    for errors in [&["all_nodes_down"], &["no_type"], &["{n_val_violation,3}"], &["`x` is not a supported type"]] {
        let payments = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&payments);
        let first = unary(move |_: Pay| {
            counted.fetch_add(1, Ordering::Relaxed);
            std::future::ready(Ok(Paid))
        });
        let proxy = ForwardTwice { first: connect(first).await, second: connect(failing(errors)).await };
        let error = cluster(proxy).await.call(Pay(1)).await.unwrap_err();
        assert!(error.may_have_been_applied() && error.to_string().contains(errors[0]), "{error}");
        assert_eq!(payments.load(Ordering::Relaxed), 1);
    }
}

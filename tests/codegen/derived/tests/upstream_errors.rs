//! A handler passes on the errors of its own calls. Its client sees a refusal only if its request was forwarded.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use riak_runtime::client::{Call, CallExt, CallOptions, Cluster, ServerErrorKind, With, frame, frames};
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
#[riak(code = 2)]
struct Paid;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 3, response = Paid, stream, served_by = "kv")]
struct PayAll;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 4, response = Paid, retry = "safe", served_by = "kv")]
struct Close;

async fn cluster(service: impl Service) -> With<Cluster> {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let cluster = Cluster::lazy(listener.local_addr().unwrap()).unwrap();
    tokio::spawn(Server::default().serve(listener, service));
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

//! Requests that the server refuses before they reach the service: the service learns of each of them.
#![cfg(feature = "server")]

use std::assert_matches;
use std::sync::{Arc, Mutex};

use crate::echo::{self, *};
use crate::raw::RawClient;
use riak_runtime::Frame;
use riak_runtime::operation::ErrorFrame;
use riak_runtime::server::{ErrorReply, Failure, Outbox, ServerConfig, Service, unary};

type Log = Arc<Mutex<Vec<(Option<u8>, String)>>>;

/// Records the errors of requests that are refused.
struct Logged<S>(S, Log);

impl<S: Service> Service for Logged<S> {
    fn serves(&self, code: u8) -> bool {
        self.0.serves(code)
    }

    fn error_frame(&self, code: Option<u8>) -> Option<ErrorFrame> {
        self.0.error_frame(code)
    }

    fn error_flags(&self, code: Option<u8>) -> Option<u32> {
        self.0.error_flags(code)
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        self.0.call(request, outbox).await
    }

    fn on_refused(&self, code: Option<u8>, error: &ErrorReply) {
        self.1.lock().unwrap().push((code, error.to_string()));
    }
}

#[tokio::test]
async fn a_service_learns_of_requests_that_do_not_reach_it() {
    let log = Log::default();
    // A tuple and an `Arc` pass the errors on.
    let other = unary(|_: PingReq| async { Ok(PingResp::default()) });
    let service = Arc::new((other, Logged(EchoService(Mirror), Arc::clone(&log))));
    let (address, ..) = serve(ServerConfig::new().max_frame(1000), service).await;
    let taken = || std::mem::take(&mut *log.lock().unwrap());

    let mut raw = RawClient::connect(address).await;
    raw.send(frame(77, &[])).await;
    assert_eq!(raw.error().await, "Unknown message code: 77");
    assert_eq!(taken(), [(Some(77), "Unknown message code: 77".to_owned())]);
    // The connection stays open. Errors of the service itself are not reported.
    raw.send(framed(&echo::echo("error"))).await;
    assert_eq!(raw.error().await, "overload");
    assert_eq!(taken(), []);

    raw.send(frame(9, &[0; 1000])).await;
    let text = raw.error().await;
    assert!(text.contains("1001 bytes"), "{text}");
    assert_eq!(taken(), [(None, text)]);
    assert!(raw.next().await.is_none());

    let mut raw = RawClient::connect(address).await;
    raw.send([0; 4]).await;
    assert!(raw.next().await.is_none());
    let logged = taken();
    assert_matches!(&logged[..], [(None, text)] if text.contains("length 0"));

    let mut raw = RawClient::connect(address).await;
    raw.send(framed(&list("hang", 1))).await;
    assert_eq!(raw.next().await.unwrap().code, 18);
    raw.send(framed(&echo::echo("x"))).await;
    let text = raw.error().await;
    assert_eq!(taken(), [(Some(17), text)]);
}

//! Tests the errors of a program's own service: their texts, flags and further fields.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use riak_runtime::client::{CallError, Cluster, ClusterConfig, Connection, Node, ServerErrorKind, TcpConnector, frame};
use riak_runtime::operation::{ErrorFlags, ErrorFrame};
use riak_runtime::server::{ErrorReply, Failure, Outbox, Server, ServerConfig, Service, serve_connection_until};
use riak_runtime::{Coded, Frame, Request};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::time::{Instant, sleep};

use self::generated::jobs::{
    Control, ControlServer, ControlService, GetJobReq, Job, Jobs, JobsServer, JobsService, Problem, StopJobReq,
};
use crate::calls::connect;

#[allow(unreachable_pub, reason = "usually the root module of a crate")]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/jobs/mod.rs"));
}

/// Responds to each request with an error.
struct Failing(ErrorReply);

impl JobsServer for Failing {
    async fn get(&self, _: GetJobReq) -> Result<Job, Failure> {
        Err(self.0.clone().into())
    }
}

impl ControlServer for Failing {
    async fn stop(&self, _: StopJobReq) -> Result<Job, Failure> {
        Err(self.0.clone().into())
    }
}

/// Returns the errors of a service with the default error frame, and of a service with an error message of its own.
async fn errors(reply: ErrorReply) -> [CallError; 2] {
    let connection = connect((JobsService(Failing(reply.clone())), ControlService(Failing(reply)))).await;
    let get = Jobs::new(&connection).get(GetJobReq::default()).await.unwrap_err();
    [get, Control::new(&connection).stop(StopJobReq::default()).await.unwrap_err()]
}

#[tokio::test]
async fn texts_do_not_have_the_meaning_that_riak_gives_them() {
    for (text, kind) in [
        ("Permission denied: only owners may do this", ServerErrorKind::PermissionDenied),
        ("failed", ServerErrorKind::Conflict),
        ("timeout", ServerErrorKind::Timeout),
        ("all_nodes_down", ServerErrorKind::Unavailable),
        ("notfound", ServerErrorKind::NotFound),
    ] {
        for error in errors(ErrorReply::new(text)).await {
            assert_eq!(error.to_string(), format!("the server responded with an error: {text}"));
            assert!(!error.is_transient() && error.may_have_been_applied(), "{text}");
            assert!(error.is(kind), "{text}");
        }
    }
}

/// Servers send these texts themselves, whatever their service is.
#[tokio::test]
async fn texts_of_the_server_keep_their_meaning() {
    for (text, is_transient) in [
        ("Unknown message code: 9", true),
        ("overload", true),
        ("Error processing incoming message: the tag is invalid", false),
    ] {
        let [error, _] = errors(ErrorReply::new(text)).await;
        assert_eq!(error.is_transient(), is_transient, "{text}");
    }
}

#[tokio::test]
async fn an_error_may_say_that_nothing_was_applied_and_that_a_retry_may_help() {
    for (reply, may_be_applied, is_transient) in [
        (ErrorReply::new("there is no job 7"), true, false),
        (ErrorReply::new("there is no job 7").nothing_applied(), false, false),
        (ErrorReply::new("busy").retryable(), true, true),
        (ErrorReply::new("busy").nothing_applied().retryable(), false, true),
    ] {
        for error in errors(reply).await {
            assert_eq!(
                (error.may_have_been_applied(), error.is_transient()),
                (may_be_applied, is_transient),
                "{error}"
            );
        }
    }
}

#[tokio::test]
async fn an_error_message_may_have_more_fields() {
    // The text and the flags of the message itself are ignored.
    let problem = Problem { reason: "?".to_owned(), job: 7, flags: 3, ..Problem::default() };
    let [default, own] = errors(ErrorReply::new("there is no job 7").with_message(&problem)).await;
    let received: Problem = own.server_error().unwrap().message().unwrap();
    assert_eq!((&*received.reason, received.job, received.flags), ("there is no job 7", 7, 0));
    assert!(own.may_have_been_applied());
    // The default error frame has no such fields.
    assert_eq!(default.to_string(), "the server responded with an error: there is no job 7");
    assert!(default.server_error().unwrap().message::<Problem>().is_err());
}

/// The proxy in the documentation of `riak_client::server`, adapted to `Jobs`.
struct Forward(Connection);

impl Service for Forward {
    fn serves(&self, code: u8) -> bool {
        code == GetJobReq::CODE
    }

    fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
        GetJobReq::OPERATION.error_frame()
    }

    async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
        let response = frame(&self.0, GetJobReq::OPERATION, &request.body).await?;
        outbox.frame(response.code, &response.body)
    }
}

#[tokio::test]
async fn a_proxy_of_frames_loses_the_flags_of_an_error() {
    let backend = connect(JobsService(Failing(ErrorReply::new("busy").nothing_applied().retryable()))).await;
    let error = Jobs::new(connect(Forward(backend)).await).get(GetJobReq::default()).await.unwrap_err();
    assert!(error.to_string().contains("busy") && error.may_have_been_applied() && !error.is_transient(), "{error}");
}

/// Refuses the first request.
struct BusyOnce(AtomicU32);

impl JobsServer for BusyOnce {
    async fn get(&self, GetJobReq { id, .. }: GetJobReq) -> Result<Job, Failure> {
        if self.0.fetch_add(1, Ordering::Relaxed) == 0 {
            return Err(ErrorReply::new("busy").nothing_applied().retryable().into());
        }
        Ok(Job { id, ..Job::default() })
    }
}

/// By default, the request may not be sent twice.
#[tokio::test]
async fn a_cluster_repeats_a_call_that_has_changed_nothing() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let node = Node::from(listener.local_addr().unwrap());
    let service = Arc::new(JobsService(BusyOnce(AtomicU32::new(0))));
    tokio::spawn(Server::default().serve(listener, Arc::clone(&service)));
    let cluster = Cluster::new([node], Arc::new(TcpConnector::default()), ClusterConfig::new());
    let job = Jobs::new(&cluster).get(GetJobReq { id: 7, ..GetJobReq::default() }).await.unwrap();
    assert_eq!((job.id, service.0.0.load(Ordering::Relaxed)), (7, 2));
}

/// Returns the job that is asked for.
struct Finding;

impl JobsServer for Finding {
    async fn get(&self, request: GetJobReq) -> Result<Job, Failure> {
        Ok(Job { id: request.id, ..Job::default() })
    }
}

/// A client that makes one call after another sends the next request before it can know of the shutdown. The refusal says
/// that nothing was applied, so that a cluster makes the call again when the server is back.
#[tokio::test(start_paused = true)]
async fn a_request_after_the_last_response_of_a_shutdown_is_refused() {
    let (mut client, server) = tokio::io::duplex(1024);
    let (service, config) = (JobsService(Finding), ServerConfig::new());
    let serving = tokio::spawn(async move {
        serve_connection_until(server, &service, &config, std::future::ready(())).await.unwrap();
    });
    let request = [0, 0, 0, 1, GetJobReq::CODE];
    client.write_all(&request).await.unwrap();
    let mut response = [0; 5];
    client.read_exact(&mut response).await.unwrap();
    assert_eq!(response, [0, 0, 0, 1, Job::CODE]);
    client.write_all(&request).await.unwrap();
    let mut refusal = Vec::new();
    client.read_to_end(&mut refusal).await.unwrap();
    let flags = ErrorFlags::read(&refusal[5..], ErrorFlags::DEFAULT_FIELD).unwrap();
    assert!(flags.nothing_applied && flags.shutting_down, "{refusal:?}");
    drop(client);
    serving.await.unwrap();
}

/// A connection that shuts down waits neither for the end of a frame that is too long, nor for a pause between requests.
#[tokio::test(start_paused = true)]
async fn a_client_that_goes_on_sending_does_not_prevent_a_shutdown() {
    const CODE: u8 = GetJobReq::CODE;
    // Each part of the further requests ends within a request.
    for (start, part) in [(&[][..], [0xff; 5]), (&[0], [0, 0, 1, CODE, 0])] {
        let (mut client, server) = tokio::io::duplex(1024);
        let (service, config) = (JobsService(Finding), ServerConfig::new());
        let serving = tokio::spawn(async move {
            serve_connection_until(server, &service, &config, std::future::ready(())).await.unwrap();
        });
        client.write_all(&[0, 0, 0, 1, CODE]).await.unwrap();
        client.read_exact(&mut [0; 5]).await.unwrap();
        let started_at = Instant::now();
        let (mut reading, mut writing) = tokio::io::split(client);
        let sending = tokio::spawn(async move {
            writing.write_all(start).await.unwrap();
            for _ in 0..1000 {
                if writing.write_all(&part).await.is_err() {
                    return;
                }
                sleep(Duration::from_millis(10)).await;
            }
        });
        reading.read_to_end(&mut Vec::new()).await.unwrap();
        assert!(started_at.elapsed() < Duration::from_secs(2), "{:?}", started_at.elapsed());
        serving.await.unwrap();
        sending.await.unwrap();
    }
}

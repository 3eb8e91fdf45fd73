//! Derived requests whose error frames and ends of streams differ from those of Riak's requests.

use std::sync::Arc;
use std::time::Duration;

use riak_client::riak_ts::TsQueryResp;
use riak_runtime::client::{
    CallExt, Connecting, Connection, ConnectionConfig, Connector, Node, Pool, PoolConfig, ServerErrorKind,
};
use riak_runtime::operation::{ErrorFrame, Mode, StreamEnd};
use riak_runtime::schema::{Schema, SchemaError};
use riak_runtime::server::{
    ErrorReply, Failure, Replies, Server, ServerConfig, Service, StreamHandler, serve_connection, streaming, unary,
};
use riak_runtime::{Blob, Request, RiakMessage};
use tokio::net::TcpListener;
use tokio::sync::mpsc::Sender;

/// Returns a connection to a server of `service`.
pub(crate) async fn connect(service: impl Service) -> Connection {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    // Boxed, so that tokio's code for tasks is compiled once, not for each service.
    let serving: std::pin::Pin<Box<dyn Future<Output = ()> + Send>> =
        Box::pin(Server::default().serve(listener, service));
    tokio::spawn(serving);
    Connection::connect(address).await.unwrap()
}

/// As with `TsQueryResp`, a response without `done` is the last one.
#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 216)]
struct RowsResp {
    #[riak(tag = 1)]
    rows: Vec<u32>,
    #[riak(tag = 3, default = true)]
    done: Option<bool>,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 215, response = RowsResp, stream, done = 3)]
struct RowsReq;

/// The response is a generated message, whose `done` is true by default, too.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 220, response = TsQueryResp, stream, done = "done")]
struct QueryReq;

struct Rows;

impl StreamHandler<RowsReq> for Rows {
    async fn handle(&self, _: RowsReq, replies: &mut Replies<'_, RowsResp>) -> Result<(), Failure> {
        replies.send(&RowsResp { rows: vec![1], done: Some(false) }).await?;
        replies.send(&RowsResp { rows: vec![2], done: None }).await
    }
}

/// The frame of [`Refusal`].
const REFUSAL: ErrorFrame = ErrorFrame { code: 219, text: 2, number: None };

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 219)]
struct Refusal {
    #[riak(tag = 2)]
    reason: String,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 217, response = OpenResp, error = REFUSAL)]
struct OpenReq;

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 218)]
struct OpenResp;

#[tokio::test]
async fn a_protocol_may_have_its_own_error_frame() {
    assert_eq!(OpenReq::OPERATION.error, Some(REFUSAL));
    let connection = connect(unary(|_: OpenReq| async { Err(ErrorReply::new("it is closed").into()) })).await;
    // The second call shows that the connection stays open.
    for _ in 0..2 {
        let error = connection.call(&OpenReq).await.unwrap_err();
        assert_eq!(error.server_error().expect("the server's own").text, "it is closed");
    }

    let schema = Schema::new().with::<OpenReq>().service("Doors").error::<Refusal>("reason", None);
    let text = schema.print().unwrap();
    assert!(text.contains(r#"option (riak.error) = { type: ".Refusal" text: "reason" };"#), "{text}");
    assert!(text.contains("message Refusal {"), "{text}");
}

/// A request with an unknown code gets the error frame of the first service.
#[tokio::test]
async fn services_on_one_port_need_the_same_error_frame() {
    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 1, response = OpenResp)]
    struct DefaultPing;

    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 1, response = OpenResp, error = REFUSAL)]
    struct Ping;

    /// A method that the server does not have yet.
    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 2, response = OpenResp, error = REFUSAL)]
    struct LockReq;

    let doors = || unary(|_: OpenReq| async { Ok(OpenResp) });
    let different = connect((unary(|_: DefaultPing| async { Ok(OpenResp) }), doors())).await;
    let error = different.call(LockReq).await.unwrap_err();
    assert!(!error.is(ServerErrorKind::NotServed) && error.may_have_been_applied(), "{error}");
    let same = connect((unary(|_: Ping| async { Ok(OpenResp) }), doors())).await;
    let error = same.call(LockReq).await.unwrap_err();
    assert!(error.is(ServerErrorKind::NotServed) && !error.may_have_been_applied(), "{error}");
}

#[tokio::test]
async fn a_stream_of_bytes_needs_a_message_instead_of_raw_responses() {
    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 1, response = RawLine, stream)]
    struct RawReq;

    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 2, raw)]
    struct RawLine {
        body: Blob,
    }

    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 3, response = Line, stream)]
    struct LinesReq;

    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 4)]
    struct Line(#[riak(tag = 1)] Blob);

    let raw = streaming(|_: RawReq, lines: Sender<RawLine>| async move {
        lines.send(RawLine { body: "a,b".into() }).await.map_err(|_| Failure::Hangup)
    });
    assert!(connect(raw).await.call_stream(RawReq).await.is_err());

    let wrapped = streaming(|_: LinesReq, lines: Sender<Line>| async move {
        lines.send(Line("a,b".into())).await.map_err(|_| Failure::Hangup)
    });
    let connection = connect(wrapped).await;
    let mut lines = connection.call_stream(LinesReq).await.unwrap();
    assert_eq!(lines.next().await.unwrap().unwrap().0, "a,b");
    assert!(lines.next().await.is_none());
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 229, response = Refusal, error = REFUSAL)]
struct ExplainReq;

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 0)]
struct ZeroResp;

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 230, response = ZeroResp, stream)]
struct ZeroReq;

/// The client would take an error frame for the response.
#[tokio::test]
async fn an_error_with_the_code_of_the_response_closes_the_connection() {
    let refuse = unary(|_: ExplainReq| async { Err(ErrorReply::new("no").into()) });
    assert!(connect(refuse).await.call(&ExplainReq).await.is_err());
    let refuse = streaming(|_: ZeroReq, _: Sender<ZeroResp>| async { Err(ErrorReply::new("no").into()) });
    assert!(connect(refuse).await.call_stream(&ZeroReq).await.is_err());
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 228)]
struct Complaint {
    #[riak(tag = 2)]
    reason: String,
}

/// Clients that are generated from a schema with another error frame would close the connection at each error.
#[test]
fn a_service_is_printed_only_with_the_error_frame_that_its_requests_have() {
    #[derive(Debug, RiakMessage)]
    #[riak(frames)]
    enum Doors {
        #[allow(dead_code, reason = "it is printed, and not made")]
        Open(OpenReq),
    }

    let refused = |schema: Schema| match schema.service("Doors").print() {
        Err(error @ SchemaError::ErrorFrame { request }) => {
            assert!(error.to_string().contains("pass the message of its frame to `Schema::error`"), "{error}");
            request
        }
        other => panic!("{other:?}"),
    };
    let open = || Schema::new().with::<OpenReq>();
    assert_eq!(refused(open()), "OpenReq");
    assert_eq!(refused(Schema::new().with::<Doors>()), "OpenReq");
    assert_eq!(refused(open().error::<Complaint>("reason", None)), "OpenReq");
    assert_eq!(refused(open().error::<Refusal>("reason", Some("number"))), "OpenReq");
    // The errors of `RowsReq` have the default frame.
    assert_eq!(refused(open().with::<RowsReq>().error::<Refusal>("reason", None)), "RowsReq");
    open().print().unwrap();
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 221, response = Reading, stream)]
struct WatchReq(#[riak(tag = 1)] u32);

/// Its field is required, as is usual in derived types.
#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 222)]
struct Reading(#[riak(tag = 1)] u32);

/// Sends `count` readings. If `count` is more than ten, it fails after ten.
async fn readings(WatchReq(count): WatchReq, responses: Sender<Reading>) -> Result<(), Failure> {
    for number in 0..count.min(10) {
        responses.send(Reading(number)).await?;
    }
    if count > 10 { Err(ErrorReply::new("too many").into()) } else { Ok(()) }
}

#[tokio::test]
async fn a_stream_has_the_responses_that_were_sent_and_no_others() {
    let connection = connect(streaming(readings)).await;
    for count in [0, 1, 3] {
        let responses = connection.call_stream(&WatchReq(count)).await.unwrap().all().await.unwrap();
        assert_eq!(responses, (0..count).map(Reading).collect::<Vec<_>>());
    }
    // Clients in other languages receive this frame.
    let mut frames = connection.call_stream(&WatchReq(0)).await.unwrap().into_frames();
    let last = frames.next().await.unwrap().unwrap();
    assert_eq!((last.code, &last.body[..]), (222, &[0xf8, 0xff, 0xff, 0xff, 0x0f, 1][..]));
    assert!(frames.next().await.is_none());
}

#[tokio::test]
async fn an_error_follows_the_responses_that_were_sent_before() {
    let connection = connect(streaming(readings)).await;
    let mut responses = connection.call_stream(&WatchReq(11)).await.unwrap();
    for number in 0..10 {
        assert_eq!(responses.next().await.unwrap().unwrap(), Reading(number));
    }
    let error = responses.next().await.unwrap().unwrap_err();
    assert_eq!(error.server_error().unwrap().text, "too many");
    assert!(responses.next().await.is_none());
}

#[tokio::test]
async fn other_tasks_may_send_the_responses() {
    let service = streaming(|WatchReq(count): WatchReq, responses: Sender<Reading>| async move {
        for number in 0..count {
            let responses = responses.clone();
            tokio::spawn(async move { responses.send(Reading(number)).await });
        }
        Ok(())
    });
    let connection = connect(service).await;
    let mut responses = connection.call_stream(&WatchReq(20)).await.unwrap().all().await.unwrap();
    responses.sort_unstable_by_key(|Reading(number)| *number);
    assert_eq!(responses, (0..20).map(Reading).collect::<Vec<_>>());
}

/// The documentation of `streaming` advises this, because the stream would otherwise end as complete.
#[tokio::test]
async fn a_closure_that_awaits_its_sending_task_reports_a_panic_of_that_task() {
    let service = streaming(|_: WatchReq, responses: Sender<Reading>| async move {
        let task = tokio::spawn(async move {
            responses.send(Reading(1)).await.unwrap();
            panic!("the sensor is broken");
        });
        task.await.map_err(|_| ErrorReply::new("the task has panicked").into())
    });
    let connection = connect(service).await;
    let mut responses = connection.call_stream(&WatchReq(1)).await.unwrap();
    assert_eq!(responses.next().await.unwrap().unwrap(), Reading(1));
    assert_eq!(responses.next().await.unwrap().unwrap_err().server_error().unwrap().text, "the task has panicked");
}

/// The manual advises `spawn_blocking`, because responses are written only while the handler waits.
#[tokio::test]
async fn a_response_is_written_while_its_handler_computes_on_another_thread() {
    // The computation ends only after the client has received the first response.
    let received = Arc::new(tokio::sync::Mutex::new(()));
    let not_received = received.lock().await;
    let awaited = Arc::clone(&received);
    let service = streaming(move |_: WatchReq, responses: Sender<Reading>| {
        let received = Arc::clone(&awaited);
        async move {
            responses.send(Reading(1)).await?;
            tokio::task::spawn_blocking(move || drop(received.blocking_lock())).await.unwrap();
            Ok(responses.send(Reading(2)).await?)
        }
    });
    let connection = connect(service).await;
    let mut responses = connection.call_stream(&WatchReq(1)).await.unwrap();
    assert_eq!(responses.next().await.unwrap().unwrap(), Reading(1));
    drop(not_received);
    assert_eq!(responses.all().await.unwrap(), [Reading(2)]);
}

/// Sends one reading, and never ends the stream.
fn endless() -> impl Service {
    streaming(|_: WatchReq, responses: Sender<Reading>| async move {
        responses.send(Reading(1)).await?;
        std::future::pending().await
    })
}

/// Connects to a service with an [endless] stream, without a socket, so that the clock can be paused.
fn connect_in_process(config: ConnectionConfig) -> Connection {
    let (ours, theirs) = tokio::io::duplex(1024);
    let service = (endless(), unary(|_: OpenReq| async { Ok(OpenResp) }));
    tokio::spawn(async move { serve_connection(theirs, &service, &ServerConfig::new()).await });
    let (connection, driver) = Connection::new(ours, config);
    tokio::spawn(driver);
    connection
}

#[derive(Debug)]
struct InProcess;

impl Connector for InProcess {
    fn connect<'a>(&'a self, _: &'a Node) -> Connecting<'a> {
        Box::pin(async { Ok(connect_in_process(ConnectionConfig::new())) })
    }
}

#[tokio::test(start_paused = true)]
async fn the_error_of_a_call_that_waited_for_a_stream_names_the_stream() {
    let brief = Duration::from_millis(50);
    let connection = connect_in_process(ConnectionConfig::new().wait_timeout(Some(brief)));
    let stream = connection.call_stream(&WatchReq(1)).await.unwrap();
    let error = connection.call(&OpenReq).await.unwrap_err().to_string();
    assert!(error.contains("earlier calls and streams use all connections"), "{error}");
    drop(stream);

    // A stream waits for sixty times as long as a unary call.
    let config = PoolConfig::new().max_streams(1).wait_timeout(brief / 10);
    let pool = Pool::new(Node::new("in-process", 0), Arc::new(InProcess), config);
    let _stream = pool.call_stream(&WatchReq(1)).await.unwrap();
    pool.call(&OpenReq).await.unwrap();
    let error = pool.call_stream(&WatchReq(1)).await.unwrap_err().to_string();
    assert!(error.contains("max_streams"), "{error}");
}

/// A response of a protocol that marks the end of a stream.
#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 224)]
struct MarkedResp {
    #[riak(tag = 1)]
    number: u32,
    #[riak(tag = 2)]
    done: Option<bool>,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 223, response = MarkedResp, stream, done = "done")]
struct MarkedReq;

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 226)]
struct OptionalResp {
    #[riak(tag = 1)]
    number: Option<u32>,
    #[riak(tag = 2)]
    done: Option<bool>,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 225, response = OptionalResp, stream, done = "done")]
struct OptionalReq;

#[tokio::test]
async fn a_frame_that_only_ends_the_stream_is_a_response_unless_fields_are_required() {
    let marked = streaming(|_: MarkedReq, responses: Sender<MarkedResp>| async move {
        Ok(responses.send(MarkedResp { number: 1, done: None }).await?)
    });
    let optional = streaming(|_: OptionalReq, responses: Sender<OptionalResp>| async move {
        Ok(responses.send(OptionalResp { number: Some(1), done: None }).await?)
    });
    let connection = connect((marked, optional)).await;
    let responses = connection.call_stream(&MarkedReq).await.unwrap().all().await.unwrap();
    assert_eq!(responses, [MarkedResp { number: 1, done: None }]);
    // Some programs loop until a response has `done`.
    let responses = connection.call_stream(&OptionalReq).await.unwrap().all().await.unwrap();
    assert_eq!(
        responses,
        [OptionalResp { number: Some(1), done: None }, OptionalResp { number: None, done: Some(true) }]
    );
}

#[tokio::test]
async fn a_response_without_done_is_the_last_one_if_the_default_is_true() {
    let end = Mode::Stream(StreamEnd { field: 3, when_absent: true });
    assert_eq!((RowsReq::OPERATION.mode, QueryReq::OPERATION.mode), (end, end));
    let connection = connect(streaming::<RowsReq, _>(Rows)).await;
    let responses = connection.call_stream(&RowsReq).await.unwrap().all().await.unwrap();
    assert_eq!(responses.iter().map(|response| response.rows[0]).collect::<Vec<_>>(), [1, 2]);
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 219, response = OpenResp)]
struct PlainReq {
    #[riak(tag = 1, implicit, timeout)]
    timeout: u32,
    #[riak(tag = 2, implicit, bucket_type)]
    bucket_type: Blob,
}

/// If the timeout is absent, the client sets the field to its own deadline.
#[test]
fn an_implicit_field_that_is_zero_counts_as_absent() {
    let mut request = PlainReq::default();
    assert_eq!((request.server_timeout(), request.bucket_type()), (None, None));
    request = PlainReq { timeout: 5, bucket_type: "maps".into() };
    assert_eq!(request.server_timeout(), Some(Duration::from_millis(5)));
    assert_eq!(request.bucket_type(), Some(&b"maps"[..]));
}

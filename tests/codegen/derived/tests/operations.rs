//! A derived request can say what `riak.operation` says, and then behaves like the generated request.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use riak_client::riak_kv::{RpbGetReq, RpbIndexBodyResp, RpbIndexReq, RpbIndexResp};
use riak_client::riak_services::{RpbStartTls, TsTtbMsg};
use riak_runtime::client::{self, CallError, CallExt, CallOptions, Cluster, ServerErrorKind, With};
use riak_runtime::operation::{Alternative, ErrorFrame, StreamEnd};
use riak_runtime::server::{ErrorReply, Server, streaming, unary};
use riak_runtime::{Blob, Decode, Message, Operation, Request, RiakMessage, View};
use tokio::net::TcpListener;
use tokio::sync::mpsc::Sender;

use crate::calls::connect;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 9, response = GetResp, served_by = "kv", since = "0.10", retry = "read_only", absent = "not_found")]
struct GetReq(#[riak(tag = 10, timeout)] Option<u32>);

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 10)]
struct GetResp;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 11, response = GetResp, served_by = "kv", retry = "if_unsent")]
struct PutReq;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 25, response = RpbIndexResp, alternative = RpbIndexBodyResp, stream_if = "stream", done = "done")]
#[riak(served_by = "kv", since = "1.2.0", retry = "read_only", absent = "empty_list", cost = "long")]
struct IndexReq {
    #[riak(tag = 8)]
    stream: Option<bool>,
    #[riak(tag = 11, timeout)]
    timeout: Option<u32>,
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 255, response = StartTls, handshake, bodyless, served_by = "api", since = "2.0.0", absent = "ok")]
struct StartTls;

#[test]
fn derived_operations_equal_generated_ones() {
    fn compare<D: Request, G: Request>() {
        // A derived request expects the flags that this project's servers send. Riak's schema has no field for them.
        assert_eq!(Operation { name: G::OPERATION.name, error_flags: None, ..D::OPERATION.clone() }, *G::OPERATION);
    }
    compare::<GetReq, RpbGetReq>();
    compare::<IndexReq, RpbIndexReq>();
    compare::<StartTls, RpbStartTls>();
}

#[tokio::test]
async fn the_errors_of_riak_have_their_meaning() {
    let attempts = Arc::new(AtomicUsize::new(0));
    let get = unary(move |_: GetReq| {
        let error = ["timeout", "all_nodes_down"].get(attempts.fetch_add(1, Ordering::Relaxed));
        std::future::ready(error.map_or(Ok(GetResp), |text| Err(ErrorReply::new(*text).into())))
    });
    let put = unary(|_: PutReq| async { Err(ErrorReply::new("match_found").into()) });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let cluster = Cluster::lazy(listener.local_addr().unwrap()).unwrap();
    tokio::spawn(Server::default().serve(listener, (get, put)));
    let cluster = With::new(cluster, CallOptions::new().timeout(Duration::from_secs(600)));
    cluster.call(GetReq(None)).await.unwrap();
    let error = cluster.call(PutReq).await.unwrap_err();
    assert!(error.is(ServerErrorKind::ConditionFailed) && !error.may_have_been_applied(), "{error}");
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 104, response = Term, raw, borrowed = TermRef)]
struct Term {
    body: Blob,
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 104, raw, owned = Term)]
struct TermRef<'a> {
    body: &'a [u8],
}

#[tokio::test]
async fn a_raw_message_keeps_its_body() {
    let term = Term { body: Blob::from(&b"\x83\xff"[..]) };
    assert_eq!(TermRef::decode(b"\x83\xff").unwrap().owned(), term);
    let connection = connect(unary(|request: TsTtbMsg| async { Ok(request) })).await;
    assert_eq!(connection.call(&term).await.unwrap(), term);
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 2)]
struct Part {
    #[riak(tag = 1)]
    number: u64,
}

#[tokio::test]
async fn an_alternative_response_is_returned_as_a_frame() {
    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 1, response = GetResp, alternative(Part))]
    struct Either;

    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 1, response = Part)]
    struct Served;

    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 3, response = GetResp, alternative(Part), stream)]
    struct WithoutFlag;

    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 4, response = RpbIndexResp, alternative(Part), stream, done = 4)]
    struct WithFlag;

    #[derive(Debug, PartialEq, RiakMessage)]
    #[riak(frames)]
    enum Response {
        Part(Part),
    }

    assert_eq!(WithoutFlag::OPERATION.alternatives, [Alternative { code: 2, end: Some(StreamEnd::NO_FLAG) }]);
    assert_eq!(WithFlag::OPERATION.alternatives, [Alternative { code: 2, end: None }]);
    let connection = connect(unary(|_: Served| async { Ok(Part { number: 7 }) })).await;
    assert_matches!(connection.call(Either).await, Err(CallError::Alternative(frame)) if frame.code == 2);
    let response: Response = client::unary(&connection, Either).await.unwrap();
    assert_eq!(response, Response::Part(Part { number: 7 }));
}

#[tokio::test]
async fn the_timeout_arrives_in_every_integer_type() {
    macro_rules! check {
        ($($wire_type:ident $ty:ty),*) => {$({
            #[derive(Clone, Debug, Default, RiakMessage)]
            #[riak(code = 1, response = Part)]
            struct Timed(#[riak(tag = 1, $wire_type, timeout)] Option<$ty>);

            let echo = unary(|Timed(millis): Timed| async move {
                Ok(Part { number: millis.and_then(|millis| u64::try_from(i128::from(millis)).ok()).unwrap_or_default() })
            });
            let options = CallOptions::new().timeout(Duration::from_secs(1000));
            let millis = With::new(connect(echo).await, options).call(Timed(None)).await.unwrap().number;
            assert!((500_001..1_000_000).contains(&millis), "{}: {millis}", stringify!($wire_type));
        })*};
    }
    check!(uint32 u32, int64 i64, sint32 i32, sint64 i64, fixed32 u32, sfixed32 i32, fixed64 u64, sfixed64 i64);
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 1, response = Part, stream_if = "parts")]
struct SumReq {
    #[riak(tag = 1, default = true)]
    parts: Option<bool>,
}

#[tokio::test]
async fn the_call_decides_about_a_stream_if_the_default_is_true() {
    let service = streaming(|request: SumReq, responses: Sender<Part>| async move {
        for &number in if request.parts() { &[1, 2][..] } else { &[3] } {
            responses.send(Part { number }).await?;
        }
        Ok(())
    });
    let connection = connect(service).await;
    for parts in [None, Some(false), Some(true)] {
        assert_eq!(connection.call(SumReq { parts }).await.unwrap().number, 3);
        let responses = connection.call_stream(SumReq { parts }).await.unwrap().all().await.unwrap();
        assert_eq!(responses, [Part { number: 1 }, Part { number: 2 }]);
    }

    /// The request of a client that relies on the default.
    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 1, response = Part, stream)]
    #[expect(clippy::items_after_statements, reason = "it belongs to the next line")]
    struct WithoutField;
    assert_eq!(connection.call_stream(WithoutField).await.unwrap().all().await.unwrap().len(), 2);
}

#[test]
fn a_borrowed_form_has_the_error_frame_of_its_owned_form() {
    const ERROR: ErrorFrame = ErrorFrame { code: 9, text: 1, number: Some(3) };

    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 1, response = Part, error = ERROR, borrowed = NameRef)]
    struct Name(#[riak(tag = 1)] String);

    #[derive(Clone, Debug, Default, RiakMessage)]
    #[riak(code = 1, response = Part, owned = Name)]
    struct NameRef<'a>(#[riak(tag = 1)] &'a str);

    // The number in field 3 would otherwise be read as flags, which say that nothing was applied.
    assert_eq!((NameRef::OPERATION.error, NameRef::OPERATION.error_flags), (Some(ERROR), None));
    assert_eq!(NameRef("a").encode_to_vec(), Name("a".into()).encode_to_vec());
}

#[test]
fn a_hand_written_request_reports_the_fields_that_it_encodes() {
    use riak_runtime::wire::Writer;

    struct Wrapper(IndexReq);

    impl riak_runtime::Message for Wrapper {
        const NAME: &'static str = "Wrapper";

        fn encode<'w>(&self, out: Writer<'w>) -> Writer<'w> {
            self.0.encode(out)
        }
    }

    impl riak_runtime::Coded for Wrapper {
        const CODE: u8 = 25;
    }

    impl Request for Wrapper {
        type Owned = IndexReq;
        type Response = RpbIndexResp;
        const OPERATION: &'static Operation = IndexReq::OPERATION;
    }

    let set = Wrapper(IndexReq { stream: Some(true), timeout: Some(70) });
    assert_eq!((set.asks_for_stream(), set.server_timeout()), (Some(true), Some(Duration::from_millis(70))));
    let unset = Wrapper(IndexReq::default());
    assert_eq!((unset.asks_for_stream(), unset.server_timeout()), (None, None));
}

#[test]
fn an_implicit_field_can_be_of_a_generic_open_enum() {
    #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
    #[riak(enum)]
    enum Role {
        #[default]
        Member,
        #[riak(other)]
        Other(i32),
    }

    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct User<E: Default>(#[riak(tag = 1, enum, implicit)] E);

    assert_eq!(<User<Role> as riak_runtime::Decode>::decode(&[0x08, 7]), Ok(User(Role::Other(7))));
}

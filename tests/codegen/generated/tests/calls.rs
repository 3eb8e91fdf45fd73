//! Tests generated clients and servers over a connection.

use std::assert_matches;

use riak_runtime::client::{Call, CallError, CallExt, Connection};
use riak_runtime::operation::{Absent, Cost, Mode, Retry};
use riak_runtime::server::{ErrorReply, Failure, Replies, Server, Service};
use riak_runtime::{Coded, Frame, Quorum, Request};

use super::generated::acme::calls::{
    Bare, BareRef, Elsewhere, Fault, GetReq, GetReqRef, GetResp, Gone, GoneService, ListReq, ListReqRef, ListResp,
    Login, LoginRef, Loose, PingReq, Pong, RawReq, RawReqRef, RawResp, ScanReq, ScanReqRef, ScanResp, Store,
    StoreGetAnswer, StoreScanAnswer, StoreServer, StoreService, nested,
};
use super::generated::acme::stock::Item;
use super::generated::acme::stock::part::{Part, PartRef};
use super::generated::{AnyMessage, MessageCode};

/// A server with an operation of every kind.
struct Shop;

impl StoreServer for Shop {
    async fn get(&self, request: GetReq) -> Result<StoreGetAnswer, Failure> {
        match &request.key[..] {
            b"gone" => Ok(Gone { why: Some("sold".to_owned()), ..Gone::default() }.into()),
            b"bad" => Err(ErrorReply::new("no such thing").with_number(404).into()),
            _ => Ok(GetResp { value: Some(request.key), ..GetResp::default() }.into()),
        }
    }

    async fn list(&self, request: ListReq, replies: &mut Replies<'_, ListResp>) -> Result<(), Failure> {
        for number in 0..3 {
            let key = format!("{}{number}", request.prefix.as_deref().unwrap_or_default());
            replies.send(&ListResp { keys: vec![key.into()], ..ListResp::default() }).await?;
        }
        Ok(())
    }

    async fn scan(&self, request: ScanReq) -> Result<StoreScanAnswer, Failure> {
        Ok(ScanResp { key: Some(request.key), ..ScanResp::default() }.into())
    }

    async fn scan_stream(&self, request: ScanReq, replies: &mut Replies<'_, ScanResp>) -> Result<(), Failure> {
        replies.send(&ScanResp { key: Some(request.key.clone()), last: Some(false), ..ScanResp::default() }).await?;
        replies.send(&ScanResp { key: Some(request.key), last: Some(true), ..ScanResp::default() }).await
    }

    async fn ping(&self, _: PingReq) -> Result<Pong, Failure> {
        Ok(Pong::default())
    }

    async fn self_(&self, request: RawReq) -> Result<RawResp, Failure> {
        Ok(RawResp { body: request.body })
    }

    async fn log_in(&self, request: Login) -> Result<Pong, Failure> {
        if &request.password[..] == b"hunter2" { Ok(Pong::default()) } else { Err(ErrorReply::new("no").into()) }
    }

    async fn new_(&self, request: nested::Req) -> Result<nested::Resp, Failure> {
        Ok(nested::Resp { a: request.a, ..nested::Resp::default() })
    }
}

/// Returns a connection to a server of `service`.
pub(crate) async fn connect(service: impl Service) -> Connection {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(Server::default().serve(listener, service));
    Connection::connect(address).await.unwrap()
}

#[tokio::test]
async fn unary_calls_return_the_response_or_the_error() {
    let connection = connect(StoreService(Shop)).await;
    let store = Store::new(&connection);
    let response = store.get(GetReqRef { key: b"key", ..GetReqRef::default() }).await.unwrap();
    assert_eq!(response.value.as_deref(), Some(&b"key"[..]));
    assert_eq!(store.ping().await.unwrap(), Pong::default());
    let part = nested::Req { a: Some("a".to_owned()), ..nested::Req::default() };
    assert_eq!(store.new_(&part).await.unwrap().a, part.a);
    store.log_in(Login::new("user", "hunter2")).await.unwrap();
    let raw = RawReq { body: "\u{0}raw".into() };
    assert_eq!(store.self_(&raw).await.unwrap().body, raw.body);
    let error = store.get(GetReq::new("bad")).await.unwrap_err();
    assert_matches!(&error, CallError::Server(_));
    assert!(error.to_string().contains("no such thing"), "{error}");
}

/// The method of a client has no argument if the request has no fields, so the first field of a request breaks calls of
/// the method. A call with the request compiles before and after.
#[tokio::test]
async fn requests_can_be_sent_in_the_same_way_with_and_without_fields() {
    let connection = connect(StoreService(Shop)).await;
    assert_eq!(Store::new(&connection).ping().await.unwrap(), Pong::default());
    assert_eq!(connection.call(PingReq::default()).await.unwrap(), Pong::default());
    assert_eq!(
        connection.call(ScanReq::default()).await.unwrap(),
        ScanResp { key: Some("".into()), ..ScanResp::default() }
    );
}

#[tokio::test]
async fn requests_may_have_alternative_responses() {
    let connection = connect(StoreService(Shop)).await;
    let store = Store::new(&connection);
    let response = store.get_any(GetReq::new("gone")).await.unwrap();
    assert_matches!(response, StoreGetAnswer::Gone(Gone { why: Some(why), .. }) if why == "sold");
    assert_matches!(store.get_any(GetReq::new("x")).await.unwrap(), StoreGetAnswer::GetResp(_));
    // A method that returns only the regular response fails with an alternative one.
    let error = store.get(GetReq::new("gone")).await.unwrap_err();
    assert_matches!(error, CallError::Alternative(frame) if frame.code == Gone::CODE);
}

#[tokio::test]
async fn streams_return_all_responses() {
    let connection = connect(StoreService(Shop)).await;
    let store = Store::new(&connection);
    let responses = store.list(ListReq { prefix: Some("k".to_owned()), ..ListReq::default() }).await.unwrap();
    let keys: Vec<_> = responses.all().await.unwrap().into_iter().flat_map(|part| part.keys).collect();
    assert_eq!(keys, ["k0", "k1", "k2"]);
    // One method returns a single response to the request, and another method returns a stream.
    let request = ScanReq::new("key");
    assert_eq!(store.scan(&request).await.unwrap().key, Some(request.key.clone()));
    let parts = store.scan_stream(&request).await.unwrap().all().await.unwrap();
    assert_eq!(parts.len(), 2);
}

/// Implements only the first of the two methods for the same request.
struct UnaryScan;

impl StoreServer for UnaryScan {
    async fn scan(&self, request: ScanReq) -> Result<StoreScanAnswer, Failure> {
        Shop.scan(request).await
    }
}

#[tokio::test]
async fn a_request_for_a_stream_may_get_a_single_response() {
    let connection = connect(StoreService(UnaryScan)).await;
    let responses = Store::new(&connection).scan_stream(ScanReq::new("key")).await.unwrap();
    let keys: Vec<_> = responses.all().await.unwrap().into_iter().filter_map(|response| response.key).collect();
    assert_eq!(keys, ["key"]);
}

#[tokio::test]
#[allow(deprecated, reason = "the schema deprecates one of the methods")]
async fn unimplemented_methods_return_an_error() {
    let connection = connect(StoreService(Shop)).await;
    let store = Store::new(&connection);
    for error in [store.call(Part::default()).await.unwrap_err(), store.r#type().await.unwrap_err()] {
        assert!(error.to_string().contains("Unknown message code"), "{error}");
    }
    // The connection remains usable.
    store.ping().await.unwrap();
}

#[tokio::test]
async fn services_compose() {
    struct LoosePing;
    impl super::generated::acme::calls::GoneServer for LoosePing {
        async fn ping(&self, request: Loose) -> Result<Loose, Failure> {
            Ok(request)
        }
    }
    let both = (GoneService(LoosePing), StoreService(Shop));
    assert!(both.serves(200) && both.serves(11) && !both.serves(12));
    let connection = connect(both).await;
    let loose = Loose { unix: Some(1), ..Loose::default() };
    assert_eq!(super::generated::acme::calls::Gone_::new(&connection).ping(&loose).await.unwrap(), loose);
    Store::new(&connection).ping().await.unwrap();
}

#[test]
fn operations_have_the_declared_properties() {
    let get = GetReq::OPERATION;
    assert_eq!((get.name, get.request, get.response), ("Store.Get", 11, 12));
    assert_eq!((get.retry, get.absent, get.cost), (Retry::ReadOnly, Absent::NotFound, Cost::Unary));
    assert_eq!((get.since, get.served_by, get.timeout), (Some("1.0"), Some("store"), Some(3)));
    assert_eq!(get.error.map(|error| (error.code, error.text, error.number)), Some((10, 1, Some(2))));
    assert_eq!(GetReqRef::OPERATION, get);
    assert_eq!(<&GetReq as Request>::OPERATION, get);
    let timed = GetReq { timeout: Some(1500), ..GetReq::new("k") };
    assert_eq!(timed.server_timeout(), Some(std::time::Duration::from_millis(1500)));
    assert_eq!(ScanReq { wait: Some(-1), ..ScanReq::default() }.server_timeout(), Some(std::time::Duration::ZERO));
    assert_eq!(ScanReqRef { stream: Some(true), ..ScanReqRef::default() }.asks_for_stream(), Some(true));
    let scan = ScanReq::OPERATION;
    let Mode::Conditional { end, stream_if } = scan.mode else { panic!("{:?}", scan.mode) };
    assert_eq!((end.field, end.when_absent, stream_if), (2, true, 1));
    assert_matches!(ListReq::OPERATION.mode, Mode::Stream(end) if end.field == 2 && !end.when_absent);
    assert_eq!(ListReq::OPERATION.cost, Cost::Long);
    let bare = Bare::OPERATION;
    assert!(bare.bodyless && bare.handshake && bare.retry == Retry::IfUnsent);
}

#[test]
fn frames_are_decoded_by_code() {
    assert_eq!(MessageCode::ALL.len(), 27);
    assert!(MessageCode::ALL.is_sorted());
    for code in MessageCode::ALL {
        assert_eq!(MessageCode::try_from(u8::from(code)), Ok(code));
    }
    assert_eq!((MessageCode::GetReq.name(), u8::from(MessageCode::GetReq)), ("GetReq", 11));
    assert_eq!(MessageCode::GetReq.operation(), Some(GetReq::OPERATION));
    assert_eq!(MessageCode::Loose.operation(), Some(Loose::OPERATION));
    assert_eq!(MessageCode::GetResp.operation(), None);
    assert_eq!(MessageCode::try_from(99).unwrap_err().to_string(), "the schema has no message code 99");
    let sent = AnyMessage::from(Fault::new("text", 5));
    let mut buffer = riak_runtime::WriteBuffer::default();
    sent.write_to(&mut buffer).unwrap();
    let frame = Frame { code: Fault::CODE, body: riak_runtime::Message::encode_to_vec(&Fault::new("text", 5)).into() };
    assert_eq!(AnyMessage::decode(&frame).unwrap(), sent);
    assert!(AnyMessage::decode(&Frame { code: 99, ..frame }).is_err());
}

/// Compiles only if the type is `Send`.
fn assert_send<T: Send>(_: T) {}

#[test]
#[allow(deprecated, reason = "the schema deprecates one of the methods")]
fn futures_are_send() {
    fn calls<C: Call + Clone>(store: &Store<C>, key: &[u8]) {
        let (get, scan, list) = (GetReq::new("x"), ScanReq::new("x"), ListReq::default());
        assert_send(store.get(&get));
        assert_send(store.get(GetReqRef { key, ..GetReqRef::default() }));
        assert_send(store.get_any(&get));
        assert_send(store.get(get));
        assert_send(store.list(&list));
        assert_send(store.list(ListReqRef::default()));
        assert_send(store.list(list));
        assert_send(store.scan(&scan));
        assert_send(store.scan_any(ScanReqRef { key, ..ScanReqRef::default() }));
        assert_send(store.scan_stream(ScanReqRef { key, ..ScanReqRef::default() }));
        assert_send(store.scan_any_stream(&scan));
        assert_send(store.scan_stream(scan));
        assert_send(store.ping());
        assert_send(store.self_(RawReqRef { body: key }));
        assert_send(store.r#type());
        assert_send(store.log_in(LoginRef { user: key, ..LoginRef::default() }));
        assert_send(store.call(PartRef::default()));
        assert_send(store.new_(nested::ReqRef::default()));
    }
    let _ = calls::<Connection>;
    assert_send(BareRef::default());
    let _: fn() -> Quorum = Quorum::default;
    let _ = (Item::default(), Elsewhere::default());
}

//! The recorded exchanges with a node whose security is on, replayed.
//!
//! Codes, closes and error texts have to be the recorded ones. Only the values of objects are compared, because their
//! other fields differ from node to node.

use std::time::Duration;

use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbGetResp, RpbListKeysReq, RpbMapRedReq, RpbPutReq};
use riak_client::riak_services::{RpbAuthResp, RpbStartTls};
use riak_client::{Location, Riak, ServerErrorKind};
use riak_runtime::tls::TlsConfig;
use riak_runtime::{Blob, Coded, Frame};
use riak_testkit::{Node, SecuredNode, Security};
use tokio::io::{AsyncRead, AsyncWrite};

use super::authority::{Authority, for_localhost};
use super::start_with_users;
use crate::replay::peer::Peer;
use crate::replay::transcript;

/// Starts the recorded node, with its users.
async fn start_recorded_node(authority: &Authority) -> (Node, SecuredNode) {
    let users =
        |security: Security| security.password("riak", "riakpw").password("ro", "ropw").grant("ro", ["riak_kv.get"]);
    start_with_users(authority, users).await
}

/// Switches to TLS, with a client certificate if the node requests one.
async fn start_tls(mut clear: Peer, authority: &Authority) -> Peer<impl AsyncRead + AsyncWrite + Unpin + use<>> {
    let start = Frame { code: RpbStartTls::CODE, body: Blob::default() };
    assert_eq!(clear.request(&start).await, Some(start));
    let (certificate, key) = authority.sign(|_| {});
    let tls = TlsConfig::new().ca_pem(authority.pem()).client_certificate_pem(certificate, key).build().unwrap();
    Peer { socket: tls.handshake(clear.socket, "localhost").await.unwrap() }
}

#[tokio::test]
async fn replayed_exchanges_match_the_recording() {
    let authority = Authority::new();
    let (_node, secured) = start_recorded_node(&authority).await;
    let (mut clear, mut tls) = (Peer::connect(secured.addr()).await, None);
    for recorded in transcript("security") {
        let place = &recorded.name;
        let [request] = &recorded.send[..] else { panic!("{place}") };
        if request.code == RpbStartTls::CODE && recorded.recv[0].code == RpbStartTls::CODE {
            // Each further STARTTLS is sent on a new connection.
            let clear = std::mem::replace(&mut clear, Peer::connect(secured.addr()).await);
            tls = Some(start_tls(clear, &authority).await);
            continue;
        }
        let response = match &mut tls {
            Some(tls) => tls.request(request).await,
            None => clear.request(request).await,
        };
        assert_eq!(response.is_none(), recorded.closed, "{place}");
        let Some(response) = response else { continue };
        let expected = &recorded.recv[0];
        if response.code == RpbGetResp::CODE {
            let value = |frame: &Frame| frame.decode::<RpbGetResp>().unwrap().content[0].value.clone();
            assert_eq!(value(&response), value(expected), "{place}");
        } else {
            assert_eq!(response, *expected, "{place}");
        }
    }
}

#[tokio::test]
async fn refusals_keep_their_place_among_pipelined_responses() {
    let authority = Authority::new();
    let (_node, secured) = start_recorded_node(&authority).await;
    let mut peer = start_tls(Peer::connect(secured.addr()).await, &authority).await;
    let login = Frame { code: 253, body: Blob::from(b"\x0a\x02ro\x12\x04ropw") };
    assert_eq!(peer.request(&login).await.unwrap().code, RpbAuthResp::CODE);
    let (ping, get, put) = (
        Frame { code: 1, body: Blob::default() },
        Frame { code: 9, body: Blob::from(b"\x0a\x01b\x12\x01k") },
        Frame { code: 11, body: Blob::from(b"\x0a\x01b\x12\x01k\x22\x03\x0a\x01v") },
    );
    // The node itself refuses another authentication, with the error text of an unknown code.
    for request in [&ping, &put, &login, &get, &put, &put, &ping] {
        peer.send(request).await;
    }
    let mut responses = Vec::new();
    for _ in 0..7 {
        let response = peer.read().await.unwrap();
        let text = response.body.to_string_lossy().into_owned();
        responses.push((response.code, text.contains("Permission denied"), text.contains("code: 253")));
    }
    let (alive, denied, found) = ((2, false, false), (0, true, false), (10, false, false));
    assert_eq!(responses, [alive, denied, (0, false, true), found, denied, denied, alive]);
}

/// Some encoders omit empty fields, such as the password of a user with a certificate, or the value of a put.
#[tokio::test]
async fn empty_fields_may_be_left_out() {
    let authority = Authority::new();
    let users =
        |security: Security| security.client_authority(authority.pem()).certificate("ro").grant("ro", ["riak_kv.get"]);
    let (_node, secured) = start_with_users(&authority, users).await;
    let mut peer = start_tls(Peer::connect(secured.addr()).await, &authority).await;
    let login = Frame { code: 253, body: Blob::from(b"\x0a\x02ro") };
    assert_eq!(peer.request(&login).await.unwrap().code, RpbAuthResp::CODE);
    let put = Frame { code: 11, body: Blob::from(b"\x0a\x01b\x12\x01k\x22\x00") };
    let response = peer.request(&put).await.unwrap();
    assert!(response.body.to_string_lossy().contains("does not have 'riak_kv.put'"), "{response:?}");
}

#[tokio::test]
async fn missing_permissions_are_named() {
    let authority = Authority::new();
    let (_node, secured) = start_recorded_node(&authority).await;
    let tls = TlsConfig::new().ca_pem(authority.pem());
    let config = super::config(&secured, tls).credentials("ro", "ropw");
    let riak = Riak::connect(config).await.unwrap();
    riak.kv().get(RpbGetReq::new("b", "k")).await.unwrap();
    let denied = |error: riak_client::CallError, permission: &str| {
        assert!(error.is(ServerErrorKind::PermissionDenied), "{error}");
        let text = format!("User 'ro' does not have '{permission}");
        assert!(error.to_string().contains(&text), "{error}");
    };
    let put = RpbPutReq { r#type: Some("t".into()), ..RpbPutReq::new("b", RpbContent::new("v")) };
    denied(riak.kv().put(put).await.unwrap_err(), "riak_kv.put' on t/b");
    let mut keys = riak.kv().list_keys(RpbListKeysReq::new("b")).await;
    let error = match &mut keys {
        Ok(keys) => keys.next().await.unwrap().unwrap_err(),
        Err(_) => keys.unwrap_err(),
    };
    denied(error, "riak_kv.list_keys' on default/b");
    let counter = Location::new("b", "k").of_type("counters");
    denied(
        riak.convergent().update(&counter, riak_client::Update::increment(1)).await.unwrap_err(),
        "riak_kv.put' on counters/b",
    );
    let props = riak.buckets().get_type_props(riak_client::riak::RpbGetBucketTypeReq::new("t")).await;
    denied(props.unwrap_err(), "riak_core.get_bucket_type' on t");
}

#[tokio::test]
async fn jobs_need_permission_for_their_inputs_and_follow_no_links() {
    let authority = Authority::new();
    let users = |security: Security| security.password("jobs", "pw").grant("jobs", ["riak_kv.mapreduce"]);
    let (_node, secured) = start_with_users(&authority, users).await;
    let config = super::config(&secured, TlsConfig::new().ca_pem(authority.pem())).credentials("jobs", "pw");
    let riak = Riak::connect(config).await.unwrap();
    for (inputs, query, expected) in [
        (r#"[["b","k"]]"#, "", None),
        (r#""b""#, "", Some("does not have 'riak_kv.list_keys' on default/b")),
        (r#"{"bucket":["t","b"],"index":"i_bin","key":"k"}"#, "", Some("does not have 'riak_kv.index' on t/b")),
        (r#"[["b","k"]]"#, r#"{"link":{}}"#, Some("Link walking is deprecated in Riak 2.0")),
    ] {
        let job = format!(r#"{{"inputs":{inputs},"query":[{query}]}}"#);
        let results = riak.map_reduce().run(RpbMapRedReq::new(job, "application/json")).await;
        if let Some(expected) = expected {
            let error = results.unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        } else {
            let first = results.unwrap().next().await.unwrap().unwrap();
            assert_eq!(first.response.unwrap(), r#"[["b","k"]]"#);
        }
    }
}

#[tokio::test]
async fn a_grant_of_an_unknown_permission_is_refused_at_the_start() {
    let (certificate, key) = Authority::new().sign(for_localhost);
    let node = Node::start().await.unwrap();
    let security =
        Security::new(certificate, key).password("ro", "ropw").pause(Duration::ZERO).grant("ro", ["riak_kv.gte"]);
    let error = SecuredNode::start(node.addr(), security).await.unwrap_err();
    assert!(error.to_string().contains("`riak_kv.gte` is no permission"), "{error}");
    assert!(error.to_string().contains("riak_kv.get"), "{error}");
}

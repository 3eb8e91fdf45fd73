//! Puts that Riak would crash on, or misinterpret.

use riak_client::riak::RpbPair;
use riak_client::riak_dt::{CounterOp, DtOp, DtUpdateReq};
use riak_client::riak_kv::rpb_put_req::SyncOnWrite;
use riak_client::riak_kv::{RpbContent, RpbCounterUpdateReq, RpbDelReq, RpbGetReq, RpbPutReq};
use riak_runtime::{Blob, Coded};

use crate::server::{Server, empty_response, with_field_of_fork};

/// The checks first read an outline of a put, which has only the short values.
const LENGTHS: [usize; 5] = [0, 1, 256, 257, 40_000];

async fn start() -> Server {
    let codes = &[RpbPutReq::CODE, RpbGetReq::CODE, RpbDelReq::CODE, RpbCounterUpdateReq::CODE, DtUpdateReq::CODE];
    Server::recording(codes, empty_response).await
}

fn text(len: usize) -> Blob {
    vec![b'x'; len].into()
}

fn put_of(content: RpbContent) -> RpbPutReq {
    RpbPutReq::new("b", content).with_key("k")
}

#[tokio::test(start_paused = true)]
async fn correct_puts_are_sent_unchanged() {
    let server = start().await;
    for (client, len) in server.clients().iter().flat_map(|client| LENGTHS.map(|len| (client, len))) {
        let pairs = [RpbPair::new("m").with_value(text(len))];
        let full = RpbContent::new(text(len)).with_usermeta(pairs).with_indexes([RpbPair::new("n_int")]);
        let put = || put_of(RpbContent::new(text(len)));
        for put in [
            put(),
            put().with_key(text(len)).with_if_none_match(true),
            RpbPutReq { key: None, ..put() },
            put().with_sync_on_write(SyncOnWrite::Backend),
            put_of(full.with_deleted(true)).with_if_not_modified(true).with_vclock(text(len)),
        ] {
            assert_eq!(server.arrival(client, &put).await, put, "{client:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn false_flags_are_removed_and_metadata_gets_a_value() {
    let server = start().await;
    for (client, len) in server.clients().iter().flat_map(|client| LENGTHS.map(|len| (client, len))) {
        let content = || with_field_of_fork(&RpbContent::new(text(len)));
        let put = |content| with_field_of_fork(&put_of(content));
        let pair = || with_field_of_fork(&RpbPair::new(text(len)));
        let with_last = |last| put(content().with_usermeta([RpbPair::new("a").with_value("1"), last]));
        for (sent, expected) in [
            (put(content()).with_if_none_match(false), put(content())),
            (put(content()).with_if_not_modified(false), put(content())),
            (
                put(content()).with_if_none_match(true).with_if_not_modified(false),
                put(content()).with_if_none_match(true),
            ),
            (put(content().with_deleted(false)), put(content())),
            (with_last(pair()), with_last(pair().with_value(""))),
        ] {
            assert_eq!(server.arrival(client, &sent).await, expected, "{client:?}");
            assert_eq!(server.arrival(&client.unchecked(), &sent).await, sent, "{client:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_condition_without_a_key_is_refused() {
    let server = start().await;
    for client in server.clients() {
        let put = || RpbPutReq::new("b", RpbContent::new(text(40_000)));
        for put in [put().with_if_none_match(true), put().with_if_not_modified(true).with_vclock("c")] {
            let reason = client.refusal(&put).await;
            assert!(reason.contains("name a key") && reason.contains("`CallOptions::unchecked`"), "{reason}");
        }
        assert_eq!(server.arrival(&client, &put().with_if_none_match(false)).await, put());
    }
}

#[tokio::test(start_paused = true)]
async fn writes_with_a_key_that_riak_does_not_store_are_refused() {
    let server = start().await;
    let put = |len| put_of(RpbContent::new("v")).with_key(text(len));
    let update =
        |len| DtUpdateReq::new("b", "t", DtOp::default().with_counter_op(CounterOp::default())).with_key(text(len));
    let count = |len| RpbCounterUpdateReq::new("b", text(len), 1);
    for client in server.clients() {
        let reasons = [
            client.refusal(&put(65_537)).await,
            client.refusal(&update(65_537)).await,
            client.refusal(&count(65_537)).await,
        ];
        assert!(reasons.iter().all(|reason| reason.contains("65,536 bytes")), "{reasons:?}");
        server.arrival(&client, &put(65_536)).await;
        server.arrival(&client, &update(65_536)).await;
        server.arrival(&client, &count(65_536)).await;
        // Reads and deletes succeed, because no such object exists.
        server.arrival(&client, &RpbGetReq::new("b", text(65_537))).await;
        server.arrival(&client, &RpbDelReq::new("b", text(65_537))).await;
    }
}

#[tokio::test(start_paused = true)]
async fn an_error_names_the_object() {
    let server = Server::plain().await;
    for client in server.clients() {
        let errors = [
            client.call(&put_of(RpbContent::new("v")).with_type("misspelt")).await.unwrap_err(),
            client.call(&RpbGetReq::new("b", "k").with_type("misspelt")).await.unwrap_err(),
        ];
        assert!(errors.iter().all(|error| error.to_string().contains("misspelt/b/k")), "{client:?}: {errors:?}");
    }
}

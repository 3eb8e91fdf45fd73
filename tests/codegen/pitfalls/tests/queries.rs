//! Index queries and scans that would crash Riak, hang, or return entries from outside of their range.

use std::time::Duration;

use riak_client::riak::RpbPair;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbCSBucketReq, RpbCSBucketResp, RpbContent, RpbIndexReq, RpbPutReq};
use riak_runtime::Coded;
use riak_runtime::client::{Cluster, ClusterConfig, ServerErrorKind};
use tokio::time::Instant;

use crate::clients::{Carrier, Client, INTERFACES, Interface, connector};
use crate::server::{Server, empty_response, frame, with_field_of_fork};

async fn start() -> Server {
    Server::recording(&[RpbIndexReq::CODE, RpbCSBucketReq::CODE], |request| match request.code {
        RpbCSBucketReq::CODE => Ok(frame(&RpbCSBucketResp::default().with_done(true))),
        _ => empty_response(request),
    })
    .await
}

fn of_term(index: &str, term: &str) -> RpbIndexReq {
    with_field_of_fork(&RpbIndexReq::new("b", index, IndexQueryType::Eq).with_key(term))
}

fn of_range(index: &str, first: &str, last: &str) -> RpbIndexReq {
    RpbIndexReq::new("b", index, IndexQueryType::Range).with_range_min(first).with_range_max(last)
}

fn scan(first: &str) -> RpbCSBucketReq {
    with_field_of_fork(&RpbCSBucketReq::new("b", first))
}

/// Compares queries without `stream`, which the client may set to false.
async fn assert_arrives(server: &Server, client: &Client, sent: &RpbIndexReq, expected: &RpbIndexReq) {
    assert_eq!(RpbIndexReq { stream: None, ..server.arrival(client, sent).await }, *expected, "{client:?}");
}

#[tokio::test(start_paused = true)]
async fn only_queries_that_crash_a_node_are_refused() {
    let server = start().await;
    for client in server.clients() {
        for query in [
            of_term("n_int", "5"),
            of_term("n_int", "-5"),
            of_term("n_int", "+5"),
            of_term("N_INT", "007"),
            of_term("$x_int", "5"),
            of_term("n_bin", ""),
            of_term("$x_Bin", "k"),
            of_term("$key", "k"),
            of_term("$KEY", "k"),
            of_term("$bucket", ""),
            // Riak ignores the terms of the other type of query, and reports a missing term.
            of_term("n_int", "5").with_range_min("").with_range_max("x"),
            of_range("n_int", "5", "6").with_key(""),
            RpbIndexReq::new("b", "n_int", IndexQueryType::Eq),
        ] {
            assert_arrives(&server, &client, &query, &query).await;
        }
        for query in [
            of_term("n", "5"),
            of_term("_bin", "5"),
            of_term("_INT", "5"),
            of_term("n_int", ""),
            of_term("n_int", "-"),
            of_term("n_int", "5 "),
            of_term("n_int", "1.5"),
            of_term("$foo", "5"),
            of_term("$BUCKET", "b"),
            of_term("$x_int", "k"),
            of_range("n_int", "", "6"),
            of_range("n_int", "5", "x"),
        ] {
            assert!(client.refusal(&query).await.starts_with("Riak crashes on"));
            assert_arrives(&server, &client.unchecked(), &query, &query).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_forged_continuation_is_refused_and_one_from_a_url_is_restored() {
    let server = start().await;
    let (atom, returned, from_url) = ("g2QACm90aGVyX2F0b20=", "g20AAAAEaz4+Pw==", "g20AAAAEaz4 Pw==");
    let query = |continuation| of_term("$bucket", "b").with_continuation(continuation);
    let scan = |continuation| scan("k").with_continuation(continuation);
    for client in server.clients() {
        assert!(client.refusal(&query(atom)).await.contains("begin without one"));
        assert!(client.refusal(&scan(atom)).await.contains("begin without one"));
        for sent in [returned, from_url] {
            assert_arrives(&server, &client, &query(sent), &query(returned)).await;
            assert_eq!(server.arrival(&client, &scan(sent)).await, scan(returned));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn pages_begin_in_their_range() {
    let server = start().await;
    // <<"k2">>, {7, <<"k2">>}, {-300, <<"k2">>}, {<<"carl/1">>, <<"k2">>}
    let (key, seven, negative, text) =
        ("g20AAAACazI=", "g2gCYQdtAAAAAmsy", "g2gCYv///tRtAAAAAmsy", "g2gCbQAAAAZjYXJsLzFtAAAAAmsy");
    for client in server.clients() {
        for (index, first, continuation, is_before) in [
            ("$key", "k3", key, true),
            ("$KEY", "k3", seven, true),
            ("$key", "k2", key, false),
            ("$key", "k1", text, false),
            ("$bucket", "z", key, false),
            ("$bucket", "z", text, false),
            ("name_bin", "carl/2", text, true),
            ("name_bin", "carl/1", text, false),
            ("name_bin", "", text, false),
            ("name_bin", "z", key, false),
            // Riak sorts integers before text.
            ("name_bin", "", seven, true),
            ("age_int", "0", text, false),
            ("age_int", "08", seven, true),
            ("AGE_INT", "10", seven, true),
            ("age_int", "7", seven, false),
            ("age_int", "-10", seven, false),
            ("age_int", "-299", negative, true),
            ("age_int", "-300", negative, false),
            ("age_int", "-1000000000000000000000", negative, false),
            ("age_int", "1000000000000000000000", seven, true),
            ("age_int", "1000000000000000000000", key, false),
        ] {
            for query in [of_term(index, first), of_range(index, first, "9")] {
                let sent = query.clone().with_continuation(continuation);
                let expected = if is_before { query.with_pagination_sort(true) } else { sent.clone() };
                assert_arrives(&server, &client, &sent, &expected).await;
            }
        }
        for (first, is_before) in [("k3", true), ("k2", false)] {
            let sent = scan(first).with_continuation(key);
            assert_eq!(server.arrival(&client, &sent).await, if is_before { scan(first) } else { sent });
        }
    }
}

/// Returns the query for a page with one order of this user.
fn page_of(user: &str) -> RpbIndexReq {
    of_range("user_bin", user, &format!("{user}~")).with_max_results(1)
}

async fn start_with_orders() -> Server {
    let server = Server::plain().await;
    for (user, key) in [("ada", "ada-1"), ("ada", "ada-2"), ("bob", "bob-1")] {
        let content = RpbContent::new("order").with_indexes([RpbPair::new("user_bin").with_value(user)]);
        server.clients()[0].call(&RpbPutReq::new("b", content).with_key(key)).await.unwrap();
    }
    server
}

#[tokio::test(start_paused = true)]
async fn the_continuation_of_another_query_returns_no_key_of_another_user() {
    let server = start_with_orders().await;
    for client in server.clients() {
        let of_ada = client.call(&page_of("ada")).await.unwrap().continuation.unwrap();
        let query = page_of("bob").with_continuation(of_ada);
        assert_eq!(client.call(&query).await.unwrap().keys, ["bob-1"], "{client:?}");
        assert_eq!(client.unchecked().call(&query).await.unwrap().keys, ["ada-2"], "{client:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn query_timeout_ends_a_slow_page() {
    let server = start_with_orders().await;
    server.node.set_delay(Duration::from_secs(4));
    for interface in INTERFACES {
        let config = ClusterConfig::new().query_timeout(Duration::from_secs(2));
        let cluster = Cluster::new([server.node.addr().into()], connector(&server.network), config);
        let client = Client::new(interface, Carrier::Cluster(cluster));
        for client in [client.unchecked(), client] {
            let start = Instant::now();
            let error = client.call(&page_of("bob")).await.unwrap_err();
            assert!(error.is_timeout() && start.elapsed() <= Duration::from_millis(2010), "{client:?}: {error}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_query_in_a_wrong_bucket_type_is_not_sent() {
    let server = start().await;
    for client in server.clients() {
        let errors = [
            client.call(&of_term("n_int", "1").with_type("misspelt")).await.unwrap_err(),
            client.call(&scan("k").with_type("misspelt")).await.unwrap_err(),
        ];
        assert!(errors.iter().all(|error| error.is(ServerErrorKind::NoSuchBucketType)), "{client:?}: {errors:?}");
        assert!(client.refusal(&of_term("n_int", "1").with_type("")).await.contains("the bucket type is empty"));
        assert!(client.refusal(&scan("k").with_type("")).await.contains("the bucket type is empty"));
        assert_eq!(server.take(), []);
        server.arrival(&client, &of_term("n_int", "1").with_type("sets")).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_slow_connection_waits_for_the_lookup_of_a_bucket_type() {
    let server = start().await;
    server.node.set_delay(Duration::from_secs(2));
    for client in server.clients().into_iter().filter(|client| matches!(client.carrier, Carrier::Connection(_))) {
        let error = client.call(&of_term("n_int", "1").with_type("misspelt")).await.unwrap_err();
        assert!(error.is(ServerErrorKind::NoSuchBucketType), "{client:?}: {error}");
    }
    assert_eq!(server.take(), []);
}

#[tokio::test(start_paused = true)]
async fn a_query_that_is_not_declared_as_long_has_the_timeout_of_the_cluster() {
    let server = start_with_orders().await;
    server.node.freeze();
    let config = ClusterConfig::new().timeout(Duration::from_millis(500));
    let cluster = Cluster::new([server.node.addr().into()], connector(&server.network), config);
    let start = Instant::now();
    let error = Client::new(Interface::Derived, Carrier::Cluster(cluster)).call(&page_of("bob")).await.unwrap_err();
    assert!(error.is_timeout() && start.elapsed() <= Duration::from_millis(510), "{error}");
}

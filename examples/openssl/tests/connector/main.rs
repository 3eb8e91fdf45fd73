//! Runs the connector with a server whose TLS is as limited as that of Riak 2.

mod riak_2;

use riak_2::Riak2;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};
use riak_openssl::connect;

#[tokio::test]
async fn the_connector_logs_in_and_carries_calls() {
    let node = Riak2::start().await;
    let riak = connect(&node.url("localhost"), node.ca_file(), "alice".into(), "secret".into()).await.unwrap();
    let value = vec![7; 3 << 20];
    let put = RpbPutReq { key: Some("k".into()), ..RpbPutReq::new("b", RpbContent::new(value.clone())) };
    riak.kv().put(put).await.unwrap();
    assert_eq!(riak.kv().get(RpbGetReq::new("b", "k")).await.unwrap().content[0].value.as_slice(), value);
    assert!(!format!("{riak:?}").contains("secret"));
}

#[tokio::test]
async fn the_connector_checks_the_authority_and_the_name_and_reports_a_wrong_password() {
    let (node, other) = (Riak2::start().await, Riak2::start().await);
    for (host, ca_file, password, expected) in [
        ("localhost", other.ca_file(), "secret", "certificate verify failed"),
        ("127.0.0.1", node.ca_file(), "secret", "certificate verify failed"),
        ("localhost", node.ca_file(), "wrong", "Authentication failed"),
    ] {
        let error = connect(&node.url(host), ca_file, "alice".into(), password.into()).await.unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
    }
}

//! TLS and authentication with a node whose security is enabled: valid and invalid certificates and credentials.
#![cfg(any(feature = "tls", feature = "tls-ring"))]

mod authority;
mod endings;
mod faults;
mod files;
mod handshakes;
mod recorded;
mod renewal;
mod service;

use std::assert_matches;
use std::time::Duration;

use authority::{Authority, for_localhost};
use rcgen::{CertificateParams, DnType, SanType};
use riak_client::client::ConnectionError;
use riak_client::riak_kv::RpbGetReq;
use riak_client::{ClientConfig, ConnectError, Riak, ServerErrorKind};
use riak_runtime::client::Node as NodeAddress;
use riak_runtime::tls::{TlsConfig, TlsError, Verify};
use riak_testkit::{Cluster, Node, SecuredNode, Security};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};
use tokio_rustls::rustls::crypto::{self, CryptoProvider};

/// Returns the provider of cryptography for the enabled feature.
#[allow(deprecated, reason = "newer releases of rustls prefer another provider to ring")]
fn default_provider() -> CryptoProvider {
    #[cfg(feature = "tls")]
    return crypto::aws_lc_rs::default_provider();
    #[cfg(not(feature = "tls"))]
    crypto::ring::default_provider()
}

/// Starts a secured node with a certificate of this authority, and these users.
async fn start_with_users(authority: &Authority, users: impl FnOnce(Security) -> Security) -> (Node, SecuredNode) {
    let (certificate, key) = authority.sign(for_localhost);
    let node = Node::start().await.unwrap();
    let secured = SecuredNode::start(node.addr(), users(Security::new(certificate, key))).await.unwrap();
    (node, secured)
}

/// Starts a secured node with this certificate, which accepts the user `alice`.
async fn start_secured((certificate, key): (String, String)) -> (Node, SecuredNode) {
    let node = Node::start().await.unwrap();
    let security = Security::new(certificate, key).password("alice", "secret");
    let secured = SecuredNode::start(node.addr(), security).await.unwrap();
    (node, secured)
}

/// Like [`start_secured`], for a member of a cluster, which gets calls even while the other listed nodes fail.
async fn start_secured_member((certificate, key): (String, String)) -> (Cluster, SecuredNode) {
    let cluster = Node::builder().nodes(2).start().await.unwrap();
    let security = Security::new(certificate, key).password("alice", "secret");
    let secured = SecuredNode::start(cluster[0].addr(), security).await.unwrap();
    (cluster, secured)
}

fn config(secured: &SecuredNode, tls: TlsConfig) -> ClientConfig {
    ClientConfig::new([NodeAddress::new("localhost", secured.addr().port())]).credentials("alice", "secret").tls(tls)
}

/// Returns the error of a connect, which has to fail without retries.
async fn connect_error(mut config: ClientConfig) -> (ConnectionError, String) {
    config.cluster.timeout = Some(Duration::from_hours(1));
    let connecting = timeout(Duration::from_secs(60), Riak::connect(config));
    match connecting.await.expect("it tries again and again") {
        Err(ConnectError::Call(error)) => {
            let text = error.to_string();
            assert!(!text.contains("secret"), "{text}");
            (error.connection_error().expect("it is the connection's").clone(), text)
        }
        Err(error) => panic!("{error}"),
        Ok(_) => panic!("it should not connect"),
    }
}

fn tls_error(error: &ConnectionError) -> &TlsError {
    match error {
        ConnectionError::Tls(error) => error,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_valid_certificate_and_password_are_accepted() {
    let authority = Authority::new();
    let (_node, secured) = start_secured(authority.sign(for_localhost)).await;
    let config = config(&secured, TlsConfig::new().ca_pem(authority.pem()));
    let riak = Riak::connect(&config).await.unwrap();
    riak.server().ping().await.unwrap();
    let mut running = tokio::task::JoinSet::new();
    for number in 0..100 {
        let riak = riak.clone();
        running.spawn(async move { riak.kv().get(RpbGetReq::new("b", format!("{number}"))).await });
    }
    while let Some(result) = running.join_next().await {
        assert_eq!(result.unwrap().unwrap().content, []);
    }
    assert!(!format!("{riak:?} {config:?}").contains("secret"));
}

/// A real node takes more than a second of processor time to check a password.
#[tokio::test]
async fn connecting_waits_for_a_login_that_takes_longer_than_the_timeout() {
    let authority = Authority::new();
    let (_node, secured) = start_secured(authority.sign(for_localhost)).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        let (mut client, _) = listener.accept().await.unwrap();
        sleep(Duration::from_millis(1_500)).await;
        let mut node = TcpStream::connect(secured.addr()).await.unwrap();
        tokio::io::copy_bidirectional(&mut client, &mut node).await
    });
    let config = ClientConfig::new([NodeAddress::new("localhost", port)]).credentials("alice", "secret");
    let config = config.tls(TlsConfig::new().ca_pem(authority.pem())).timeout(Duration::from_secs(1));
    Riak::connect(config).await.unwrap();
}

#[tokio::test]
async fn a_certificate_for_another_name_is_refused_unless_that_name_is_configured() {
    let authority = Authority::new();
    let elsewhere = |params: &mut CertificateParams| {
        params.subject_alt_names = vec![SanType::DnsName("riak.example.com".try_into().unwrap())];
    };
    let (_node, secured) = start_secured(authority.sign(elsewhere)).await;
    let tls = TlsConfig::new().ca_pem(authority.pem());
    let (error, text) = connect_error(config(&secured, tls.clone())).await;
    assert_matches!(tls_error(&error), TlsError::WrongName { .. }, "{error:?}");
    assert!(text.contains("`localhost` is not a subject alternative name of the server's certificate"), "{text}");
    assert!(text.contains("which has [\"riak.example.com\"]"), "{text}");
    let named = config(&secured, tls.clone().server_name("riak.example.com"));
    Riak::connect(named).await.unwrap();
    Riak::connect(config(&secured, tls.verify(Verify::Chain))).await.unwrap();
}

#[tokio::test]
async fn the_common_name_is_ignored() {
    let authority = Authority::new();
    let common_name = |params: &mut CertificateParams| {
        params.distinguished_name.push(DnType::CommonName, "localhost");
    };
    let (_node, secured) = start_secured(authority.sign(common_name)).await;
    let tls = TlsConfig::new().ca_pem(authority.pem());
    let (error, text) = connect_error(config(&secured, tls.clone())).await;
    assert_matches!(tls_error(&error), TlsError::WrongName { presented, .. } if presented.is_empty(), "{error:?}");
    assert!(text.contains("a common name does not count"), "{text}");
    assert!(text.contains("`tls=chain`, `Verify::Chain`") && text.contains("impersonate a node"), "{text}");
    Riak::connect(config(&secured, tls.verify(Verify::Chain))).await.unwrap();
}

#[tokio::test]
async fn an_expired_certificate_is_refused_even_without_a_name_check() {
    let authority = Authority::new();
    let expired = |params: &mut CertificateParams| {
        for_localhost(params);
        params.not_before = rcgen::date_time_ymd(2001, 1, 1);
        params.not_after = rcgen::date_time_ymd(2002, 1, 1);
    };
    let (_node, secured) = start_secured(authority.sign(expired)).await;
    for verify in [Verify::Full, Verify::Chain] {
        let tls = TlsConfig::new().ca_pem(authority.pem()).verify(verify);
        let (error, text) = connect_error(config(&secured, tls)).await;
        let TlsError::Expired { ago } = tls_error(&error) else { panic!("{error:?}") };
        assert!(ago.as_secs() > 20 * 365 * 24 * 3600, "{ago:?}");
        assert!(text.contains(" days ago: renew it"), "{text}");
    }
}

#[tokio::test]
async fn an_unknown_authority_is_refused_even_without_a_name_check() {
    let (authority, other) = (Authority::new(), Authority::new());
    let (_node, secured) = start_secured(authority.sign(for_localhost)).await;
    for verify in [Verify::Full, Verify::Chain] {
        let tls = TlsConfig::new().ca_pem(other.pem()).verify(verify);
        let (error, text) = connect_error(config(&secured, tls)).await;
        assert_eq!(*tls_error(&error), TlsError::UnknownIssuer);
        assert!(text.contains("name the CA file"), "{text}");
    }
}

#[tokio::test]
async fn a_client_certificate_replaces_a_password() {
    let authority = Authority::new();
    let alice = |security: Security| security.client_authority(authority.pem()).certificate("alice");
    let (_node, secured) = start_with_users(&authority, alice).await;
    let tls = TlsConfig::new().ca_pem(authority.pem());
    let (certificate, key) = authority.sign(|params| {
        params.distinguished_name.push(DnType::CommonName, "alice");
    });
    let with = config(&secured, tls.clone().client_certificate_pem(certificate, key)).credentials("alice", "");
    Riak::connect(with).await.unwrap().server().ping().await.unwrap();
    let (error, _) = connect_error(config(&secured, tls.clone())).await;
    assert_matches!(error, ConnectionError::Refused(_));
    // A certificate of another authority is refused in the handshake.
    let (certificate, key) = Authority::new().sign(|_| {});
    let (error, text) = connect_error(config(&secured, tls.client_certificate_pem(certificate, key))).await;
    assert_matches!(tls_error(&error), TlsError::Refused(_), "{error:?}");
    assert!(text.contains("refused the TLS handshake"), "{text}");
}

#[tokio::test]
async fn a_wrong_password_is_reported_as_such() {
    let authority = Authority::new();
    let other = |security: Security| security.password("alice", "other").pause(Duration::from_millis(50));
    let (_node, secured) = start_with_users(&authority, other).await;
    let (error, text) = connect_error(config(&secured, TlsConfig::new().ca_pem(authority.pem()))).await;
    let ConnectionError::Refused(error) = &error else { panic!("{error:?}") };
    assert_eq!(error.kind(), ServerErrorKind::AuthenticationFailed);
    assert!(text.contains("Authentication failed (check the user, the password"), "{text}");
}

/// `riak admin security add-user Alice` adds a user `alice`.
#[tokio::test]
async fn the_error_for_a_user_in_capital_letters_names_the_stored_user() {
    let authority = Authority::new();
    let (_node, secured) = start_secured(authority.sign(for_localhost)).await;
    let config = config(&secured, TlsConfig::new().ca_pem(authority.pem()));
    let (_, text) = connect_error(config.credentials("Alice", "secret")).await;
    assert!(text.contains("log in as `alice`") && text.contains("Authentication failed"), "{text}");
}

/// For example, each node may check passwords with its own system, or a node may have missed a change of the password.
#[tokio::test]
async fn a_password_that_one_node_refuses_fails_no_call() {
    let authority = Authority::new();
    let (_cluster, good) = start_secured_member(authority.sign(for_localhost)).await;
    let other = |security: Security| security.password("alice", "other").pause(Duration::from_millis(50));
    let (_other_node, other) = start_with_users(&authority, other).await;
    let mut config = config(&good, TlsConfig::new().ca_pem(authority.pem()));
    config.nodes.push(NodeAddress::new("localhost", other.addr().port()));
    let riak = Riak::connect(config).await.unwrap();
    for _ in 0..20 {
        let calls = (0..10).map(|number| RpbGetReq::new("b", format!("{number}")));
        let mut results = riak.bulk().get_many(calls);
        while let Some((_, result)) = results.next().await {
            result.unwrap();
        }
    }
}

#[tokio::test]
async fn a_client_with_credentials_sends_nothing_without_tls() {
    let node = Node::start().await.unwrap();
    let tls = TlsConfig::new().ca_pem(Authority::new().pem());
    let config = ClientConfig::new([NodeAddress::from(node.addr())]).credentials("alice", "secret").tls(tls);
    let (error, text) = connect_error(config).await;
    let ConnectionError::Refused(error) = &error else { panic!("{error:?}") };
    assert_eq!(error.kind(), ServerErrorKind::SecurityOff);
    assert!(text.contains("STARTTLS not allowed. (enable security on the node"), "{text}");
    // A client without TLS gets an error that says the node requires it.
    let authority = Authority::new();
    let (_node, secured) = start_secured(authority.sign(for_localhost)).await;
    let riak = Riak::connect(secured.addr()).await.unwrap();
    let error = riak.kv().get(RpbGetReq::new("b", "k")).await.unwrap_err();
    assert_eq!(error.server_error().unwrap().kind(), ServerErrorKind::SecurityRequired);
}

/// An attacker in between responds to STARTTLS with bytes that a careless client might accept as a reason to continue
/// without TLS.
#[tokio::test]
async fn an_attacker_in_between_gets_no_password() {
    for response in [
        // A valid response, followed by a response to an authentication that was not sent.
        &b"\0\0\0\x01\xff\0\0\0\x01\xfe"[..],
        // The response to an authentication, in place of the response to STARTTLS.
        b"\0\0\0\x01\xfe",
        // An invalid frame.
        b"\0\0\0\0",
        b"HTTP/1.1 200 OK\r\n\r\n",
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let received = tokio::spawn(async move {
            let (mut socket, _) = listener.accept().await.unwrap();
            let mut start = [0; 5];
            socket.read_exact(&mut start).await.unwrap();
            assert_eq!(start, [0, 0, 0, 1, 255]);
            socket.write_all(response).await.unwrap();
            let mut received = Vec::new();
            let _ = socket.read_to_end(&mut received).await;
            received
        });
        let tls = TlsConfig::new().ca_pem(Authority::new().pem());
        let config = ClientConfig::new([NodeAddress::from(address)]).credentials("alice", "secret").tls(tls);
        let riak = Riak::connect(config).await;
        assert!(riak.is_err());
        drop(riak);
        let received = received.await.unwrap();
        assert!(!received.windows(6).any(|window| window == b"secret"), "{received:?}");
    }
}

//! A service of one's own over TLS, without Riak's login.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use riak_runtime::RiakMessage;
use riak_runtime::client::{CallError, CallExt, Cluster};
use riak_runtime::server::{Server, ServerHandle, unary};
use riak_runtime::tls::{TlsConfig, TlsError};
use riak_testkit::ReservedAddr;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep};

use super::authority::{Authority, for_localhost};
use super::handshakes::{VERSION_1, VERSION_1_KEY};
use super::tls_error;

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 1, response = AddResp)]
struct AddReq(#[riak(tag = 1)] u32, #[riak(tag = 2)] u32);

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 2)]
struct AddResp(#[riak(tag = 1)] u32);

/// The files of a certificate and its key.
struct Files(PathBuf, PathBuf);

impl Files {
    /// Writes files with these names, which no other test uses.
    fn write(name: &str, pem: &(String, String)) -> Self {
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR"));
        let files = Self(directory.join(format!("{name}.pem")), directory.join(format!("{name}.key")));
        files.replace(pem);
        files
    }

    fn replace(&self, (certificate, key): &(String, String)) {
        fs::write(&self.0, certificate).unwrap();
        fs::write(&self.1, key).unwrap();
    }

    fn server(&self) -> Server {
        Server::default().tls(&self.0, &self.1).unwrap()
    }
}

/// Serves additions at an address, once an earlier server has released it.
async fn serve(server: Server, address: SocketAddr) -> (ServerHandle, JoinHandle<()>) {
    let listener = loop {
        match TcpListener::bind(address).await {
            Ok(listener) => break listener,
            Err(_) => sleep(Duration::from_millis(5)).await,
        }
    };
    let add = unary(|AddReq(one, other): AddReq| async move { Ok(AddResp(one + other)) });
    (server.handle(), tokio::spawn(server.serve(listener, add)))
}

fn connect(address: SocketAddr, tls: &TlsConfig) -> Cluster {
    Cluster::lazy_tls(format!("localhost:{}", address.port()), tls.build().unwrap()).unwrap()
}

async fn add(cluster: &Cluster) -> Result<u32, CallError> {
    cluster.call(AddReq(1, 2)).await.map(|response| response.0)
}

#[track_caller]
fn assert_tls_error(error: &CallError, is_expected: impl Fn(&TlsError) -> bool) {
    let error = tls_error(error.connection_error().unwrap_or_else(|| panic!("{error}")));
    assert!(is_expected(error), "{error:?}");
}

/// A call whose response is lost would fail, because the schema does not allow its retry.
#[tokio::test]
async fn no_call_fails_while_the_server_restarts() {
    let authority = Authority::new();
    let files = Files::write("restarted-service", &authority.sign(for_localhost));
    let reserved = ReservedAddr::new().unwrap();
    let address = reserved.addr();
    let cluster = connect(address, &TlsConfig::new().ca_pem(authority.pem()));
    let mut callers = JoinSet::new();
    for _ in 0..8 {
        let cluster = cluster.clone();
        callers.spawn(async move {
            let start = Instant::now();
            while start.elapsed() < Duration::from_secs(3) {
                assert_eq!(add(&cluster).await.unwrap(), 3);
            }
        });
    }
    for _ in 0..4 {
        let (handle, serving) = serve(files.server(), address).await;
        sleep(Duration::from_millis(400)).await;
        handle.shut_down();
        serving.await.unwrap();
        sleep(Duration::from_millis(100)).await;
    }
    serve(files.server(), address).await;
    callers.join_all().await;
}

#[tokio::test]
async fn clients_refuse_servers_that_they_do_not_trust() {
    let (authority, other) = (Authority::new(), Authority::new());
    let reserved = ReservedAddr::new().unwrap();
    let address = reserved.addr();
    serve(Files::write("service", &authority.sign(for_localhost)).server(), address).await;
    let error = add(&connect(address, &TlsConfig::new().ca_pem(other.pem()))).await.unwrap_err();
    assert_tls_error(&error, |error| *error == TlsError::UnknownIssuer);
    let by_address = Cluster::lazy_tls(address, TlsConfig::new().ca_pem(authority.pem()).build().unwrap()).unwrap();
    assert_tls_error(&add(&by_address).await.unwrap_err(), |error| matches!(error, TlsError::WrongName { .. }));
}

#[tokio::test]
async fn a_server_can_require_certificates_of_its_clients() {
    let authority = Authority::new();
    let files = Files::write("mutual-service", &authority.sign(for_localhost));
    let ca = Path::new(env!("CARGO_TARGET_TMPDIR")).join("mutual-ca.pem");
    fs::write(&ca, authority.pem()).unwrap();
    let reserved = ReservedAddr::new().unwrap();
    let address = reserved.addr();
    serve(Server::default().mutual_tls(&files.0, &files.1, &ca).unwrap(), address).await;

    let tls = TlsConfig::new().ca_file(&ca);
    let (certificate, key) = authority.sign(|_| ());
    assert_eq!(add(&connect(address, &tls.clone().client_certificate_pem(certificate, key))).await.unwrap(), 3);
    let (certificate, key) = Authority::new().sign(|_| ());
    for tls in [tls.clone(), tls.client_certificate_pem(certificate, key)] {
        add(&connect(address, &tls)).await.unwrap_err();
    }
}

#[tokio::test]
async fn a_server_refuses_a_client_certificate_of_version_1() {
    let authority = Authority::new();
    let files = Files::write("version-1-service", &authority.sign(for_localhost));
    // The client's certificate is self-signed, so the server trusts its issuer.
    let ca = Path::new(env!("CARGO_TARGET_TMPDIR")).join("version-1-ca.pem");
    fs::write(&ca, authority.pem() + VERSION_1).unwrap();
    let reserved = ReservedAddr::new().unwrap();
    let address = reserved.addr();
    serve(Server::default().mutual_tls(&files.0, &files.1, &ca).unwrap(), address).await;

    let tls = TlsConfig::new().ca_pem(authority.pem());
    let (certificate, key) = authority.sign(|_| ());
    assert_eq!(add(&connect(address, &tls.clone().client_certificate_pem(certificate, key))).await.unwrap(), 3);
    add(&connect(address, &tls.client_certificate_pem(VERSION_1, VERSION_1_KEY))).await.unwrap_err();
}

#[tokio::test]
async fn a_renewed_certificate_is_used_for_the_next_connection() {
    let (old, new) = (Authority::new(), Authority::new());
    let files = Files::write("renewed-service", &old.sign(for_localhost));
    let reserved = ReservedAddr::new().unwrap();
    let address = reserved.addr();
    serve(files.server(), address).await;
    let trusts_new = TlsConfig::new().ca_pem(new.pem());
    assert_eq!(add(&connect(address, &TlsConfig::new().ca_pem(old.pem()))).await.unwrap(), 3);
    add(&connect(address, &trusts_new)).await.unwrap_err();
    files.replace(&new.sign(for_localhost));
    assert_eq!(add(&connect(address, &trusts_new)).await.unwrap(), 3);
}

#[tokio::test]
async fn a_server_without_a_usable_certificate_does_not_start() {
    let authority = Authority::new();
    let [one, other] = [0; 2].map(|_| authority.sign(for_localhost));
    let files = Files::write("mismatched-service", &(one.0, other.1));
    let error = Server::default().tls(&files.0, &files.1).unwrap_err().to_string();
    assert!(error.contains("mismatched-service.key") && error.contains("is not that of"), "{error}");
    let error = Server::default().tls("missing.pem", &files.1).unwrap_err().to_string();
    assert!(error.contains("`missing.pem` (the certificate of the server) cannot be used"), "{error}");
}

/// The port of a plain client is open, but the server speaks TLS.
#[tokio::test]
async fn a_client_without_tls_is_told_so() {
    let authority = Authority::new();
    let reserved = ReservedAddr::new().unwrap();
    let address = reserved.addr();
    serve(Files::write("plainly-called-service", &authority.sign(for_localhost)).server(), address).await;
    let error = add(&Cluster::lazy(address).unwrap()).await.unwrap_err().to_string();
    assert!(error.contains("TLS from the first byte: use TLS, as with Cluster::lazy_tls"), "{error}");
}

/// `serve_opened` gets plain sockets, so it would serve in clear text.
#[tokio::test]
#[should_panic(expected = "`serve_opened` does not use the certificate")]
async fn a_certificate_is_never_ignored() {
    let files = Files::write("opened-service", &Authority::new().sign(for_localhost));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let open = |socket: TcpStream, _| async move { Ok((socket, unary(|_: AddReq| async { Ok(AddResp(0)) }))) };
    files.server().serve_opened(listener, open).await;
}

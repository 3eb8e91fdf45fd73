//! Handshakes without a node: certificates of version 1, and servers that refuse.
//!
//! A handshake that fails names the reason and what to do about it.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use rcgen::{BasicConstraints, IsCa};
use riak_runtime::tls::{TlsConfig, TlsError, Verify};
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::client::danger::HandshakeSignatureValid;
use tokio_rustls::rustls::crypto::{CryptoProvider, GetRandomFailed, SecureRandom};
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use tokio_rustls::rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::version::TLS13;
use tokio_rustls::rustls::{DigitallySignedStruct, DistinguishedName, Error, ServerConfig, SignatureScheme};

use super::authority::{Authority, for_localhost};
use super::{default_provider, faults};

/// A self-signed certificate of X.509 version 1 for `localhost`, as `openssl x509 -req` makes it without extensions. It
/// was made for these tests.
pub(crate) const VERSION_1: &str = "\
-----BEGIN CERTIFICATE-----
MIIBJDCBywIUCL8gvQIpa+PCnDfYcmDVw4uzrPUwCgYIKoZIzj0EAwIwFDESMBAG
A1UEAwwJbG9jYWxob3N0MCAXDTI2MTEyNzEyMzc0NloYDzIxMjYxMTAzMTIzNzQ2
WjAUMRIwEAYDVQQDDAlsb2NhbGhvc3QwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
AATwfvrtEW7ZiW/ziseUhAuBC2KVva+pjQJt+Foj+nlsCwJDon/s1puia7Vs1BxT
JN6xQ6E825NkiQyEjuVswWo+MAoGCCqGSM49BAMCA0gAMEUCIQDJ6GjkG5D7JPJb
l0gaHRCC+DaOOJUsruAHJNt0tgdLowIgQ+obIYXglJlXCEpVZReTbFzArCYKhia5
WzRnquT82F0=
-----END CERTIFICATE-----
";

/// The key of [`VERSION_1`], in the format of SEC 1.
pub(crate) const VERSION_1_KEY: &str = "\
-----BEGIN EC PRIVATE KEY-----
MHcCAQEEINPoMDzcF1maTk3/ayXx6zbbjl4COaollXeVCCJVIboWoAoGCCqGSM49
AwEHoUQDQgAE8H767RFu2Ylv84rHlIQLgQtilb2vqY0CbfhaI/p5bAsCQ6J/7Nab
omu1bNQcUyTesUOhPNuTZIkMhI7lbMFqPg==
-----END EC PRIVATE KEY-----
";

/// Accepts any client certificate. rustls itself refuses certificates of version 1, and Erlang accepts them.
#[derive(Debug)]
struct AnyClient(Arc<CryptoProvider>);

impl ClientCertVerifier for AnyClient {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}

/// Returns an acceptor with this certificate, valid or not, that requires a client certificate.
fn acceptor(certificate: &str, key: &str) -> TlsAcceptor {
    let provider = Arc::new(default_provider());
    let certificate = CertificateDer::from_pem_slice(certificate.as_bytes()).unwrap();
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap();
    let key = provider.key_provider.load_private_key(key).unwrap();
    let certified_key = SingleCertAndKey::from(CertifiedKey::new(vec![certificate], key));
    let config = ServerConfig::builder_with_provider(Arc::clone(&provider))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_client_cert_verifier(Arc::new(AnyClient(provider)))
        .with_cert_resolver(Arc::new(certified_key));
    TlsAcceptor::from(Arc::new(config))
}

/// Returns why a handshake with a server that has this certificate fails.
async fn handshake_error(certificate: &str, key: &str, tls: TlsConfig) -> (TlsError, String) {
    let (client_socket, server_socket) = tokio::io::duplex(64 * 1024);
    let acceptor = acceptor(certificate, key);
    let server = tokio::spawn(async move { acceptor.accept(server_socket).await.map(drop) });
    let error = tls.build().unwrap().handshake(client_socket, "localhost").await.unwrap_err();
    assert!(server.await.unwrap().is_err());
    (error.clone(), error.to_string())
}

/// Returns why a handshake fails with a server that runs `serve` after the client's first message.
async fn refused_handshake_error<F: Future<Output = ()>>(serve: impl FnOnce(DuplexStream) -> F) -> (TlsError, String) {
    let (client_socket, mut server_socket) = tokio::io::duplex(64 * 1024);
    let tls = TlsConfig::new().ca_pem(Authority::new().pem()).build().unwrap();
    let server = async {
        let mut head = [0; 5];
        server_socket.read_exact(&mut head).await.unwrap();
        let mut hello = vec![0; usize::from(u16::from_be_bytes([head[3], head[4]]))];
        server_socket.read_exact(&mut hello).await.unwrap();
        serve(server_socket).await;
    };
    let (result, ()) = tokio::join!(tls.handshake(client_socket, "localhost"), server);
    let error = result.unwrap_err();
    (error.clone(), error.to_string())
}

#[tokio::test]
async fn a_client_certificate_of_version_1_is_sent() {
    let authority = Authority::new();
    let (certificate, key) = authority.sign(for_localhost);
    let tls = TlsConfig::new().ca_pem(authority.pem()).client_certificate_pem(VERSION_1, VERSION_1_KEY);
    let (client_socket, server_socket) = tokio::io::duplex(64 * 1024);
    let acceptor = acceptor(&certificate, &key);
    let tls = tls.build().unwrap();
    let (client_socket, server_socket) =
        tokio::join!(tls.handshake(client_socket, "localhost"), acceptor.accept(server_socket));
    client_socket.unwrap();
    let client_certificate = CertificateDer::from_pem_slice(VERSION_1.as_bytes()).unwrap();
    assert_eq!(server_socket.unwrap().get_ref().1.peer_certificates().unwrap(), [client_certificate]);
}

/// `ring` does not support such keys.
#[cfg(feature = "tls")]
#[tokio::test]
async fn a_key_on_p_521_is_accepted() {
    let authority = Authority::new();
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P521_SHA512).unwrap();
    let (certificate, key) = authority.sign_key(&key, for_localhost);
    let (client, server) = tokio::io::duplex(1 << 16);
    // Both sides use the same key.
    let tls = TlsConfig::new().ca_pem(authority.pem()).client_certificate_pem(certificate.as_str(), key.as_str());
    let accepting = tokio::spawn(acceptor(&certificate, &key).accept(server));
    let _secured = tls.build().unwrap().handshake(client, "localhost").await.unwrap();
    accepting.await.unwrap().unwrap();
}

/// Counts the random bytes that are drawn with the process's default provider.
#[derive(Debug)]
struct CountingRandom(&'static dyn SecureRandom);

static DRAWN_BYTES: AtomicUsize = AtomicUsize::new(0);

impl SecureRandom for CountingRandom {
    fn fill(&self, bytes: &mut [u8]) -> Result<(), GetRandomFailed> {
        DRAWN_BYTES.fetch_add(bytes.len(), Ordering::Relaxed);
        self.0.fill(bytes)
    }
}

/// The program may need an approved provider, for example.
#[tokio::test]
async fn the_provider_that_the_program_has_installed_is_used() {
    let recommended = default_provider();
    let secure_random = Box::leak(Box::new(CountingRandom(recommended.secure_random)));
    CryptoProvider { secure_random, ..recommended }.install_default().unwrap();
    let authority = Authority::new();
    let (client, server) = tokio::io::duplex(1 << 16);
    let tls = TlsConfig::new().ca_pem(authority.pem()).build().unwrap();
    let accepting = tokio::spawn(faults::acceptor(&authority, &TLS13).accept(server));
    let _secured = tls.handshake(client, "localhost").await.unwrap();
    accepting.await.unwrap().unwrap();
    assert_ne!(DRAWN_BYTES.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn a_server_certificate_of_version_1_is_refused() {
    for verify in [Verify::Full, Verify::Chain] {
        let tls = TlsConfig::new().ca_pem(VERSION_1).verify(verify);
        let (error, text) = handshake_error(VERSION_1, VERSION_1_KEY, tls).await;
        assert_matches!(error, TlsError::Certificate(_));
        assert!(text.contains("UnsupportedCertVersion") && text.contains("`riak_runtime::tls` lists"), "{text}");
    }
}

#[tokio::test]
async fn a_server_must_not_have_the_certificate_of_an_authority() {
    let authority = Authority::new();
    let (certificate, key) = authority.sign(|params| {
        for_localhost(params);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    });
    for verify in [Verify::Full, Verify::Chain] {
        let tls = TlsConfig::new().ca_pem(authority.pem()).verify(verify);
        let (error, text) = handshake_error(&certificate, &key, tls).await;
        assert_matches!(error, TlsError::Certificate(_));
        assert!(text.contains("CaUsedAsEndEntity"), "{text}");
    }
}

/// The alerts that Erlang sends if there is no cipher suite or TLS version in common, if a client certificate is
/// missing, or if Erlang does not trust the authority of the certificate.
#[tokio::test]
async fn the_name_of_an_alert_is_reported() {
    for (alert, part) in [
        (71, "(InsufficientSecurity)"),
        (40, "it may require a client certificate (`cert`)"),
        (70, "(ProtocolVersion)"),
        (48, "(UnknownCA)"),
    ] {
        let (error, text) = refused_handshake_error(|mut server_socket| async move {
            server_socket.write_all(&[21, 3, 3, 0, 2, 2, alert]).await.unwrap();
        })
        .await;
        assert_matches!(error, TlsError::Refused(_));
        assert!(text.contains(part), "{text}");
    }
}

/// Erlang closes without an alert if its TLS options contradict each other, and so do Riak 2.2.3 and 2.9.10 after the
/// `ClientHello` of rustls.
#[tokio::test]
async fn the_error_of_a_close_without_an_alert_mentions_the_servers_log_and_riak_2() {
    let (error, text) = refused_handshake_error(|server_socket| async move { drop(server_socket) }).await;
    assert_matches!(error, TlsError::Io(..));
    assert!(text.contains("the connection failed during the TLS handshake"), "{text}");
    assert!(text.contains("log may say why"), "{text}");
    assert!(text.contains("if the server is Riak 2, it needs OpenSSL: see examples/openssl"), "{text}");
    assert!(include_str!("../../../examples/openssl/src/lib.rs").contains("Riak 2"));
}

#[tokio::test]
async fn other_protocols_are_reported_as_such() {
    for response in [&b"HTTP/1.1 400 Bad Request\r\n\r\n"[..], b"\0\0\0\x01\xfe"] {
        let (error, text) =
            refused_handshake_error(
                |mut server_socket| async move { server_socket.write_all(response).await.unwrap() },
            )
            .await;
        assert_matches!(error, TlsError::Protocol(_));
        assert!(text.contains("is not TLS"), "{text}");
    }
}

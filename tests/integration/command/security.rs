//! `riak-node --tls`: its certificates, users and permissions.

use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};
use riak_client::{ClientConfig, Riak};
use riak_runtime::client::Node as NodeAddress;
use riak_runtime::tls::TlsConfig;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;

use super::{ServerProcess, outcome};

/// A misspelled name in `--grant` would leave the intended user without restrictions.
#[test]
fn a_permission_for_an_unknown_user_is_an_error() {
    let dir = tempfile::tempdir().unwrap();
    let option = format!("--tls={}", dir.path().display());
    for (users, hint) in [(&["--user", "grace:secret"][..], "did you mean \"grace\"?"), (&[], "there is riak")] {
        let (code, text) = outcome(&[&["--port", "0", &option, "--grant", "grcae=riak_kv.get"], users].concat());
        assert_eq!(code, 1, "{text}");
        assert!(text.contains("grcae") && text.contains(hint), "{text}");
    }
}

#[tokio::test]
async fn tls_needs_the_authority_and_a_password_or_a_certificate() {
    let dir = tempfile::tempdir().unwrap();
    let option = format!("--tls={}", dir.path().display());
    let args = [&option, "--user", "ada:secret", "--user", "grace", "--grant", "ada=riak_kv.get"];
    let authority = || std::fs::read_to_string(dir.path().join("ca.pem")).unwrap();
    let first = ServerProcess::start_node(&args);
    let before = authority();
    drop(first);
    let node = ServerProcess::start_node(&args);
    assert_eq!(authority(), before, "the certificates stay the same");
    let tls = TlsConfig::new().ca_pem(authority());
    let config = ClientConfig::new([NodeAddress::new("localhost", node.addr.port())]).tls(tls);
    assert!(Riak::connect(config.clone().credentials("ada", "wrong")).await.is_err());
    let riak = Riak::connect(config.credentials("ada", "secret")).await.unwrap();
    assert_eq!(riak.kv().get(RpbGetReq::new("b", "k")).await.unwrap().content, []);
    let denied = riak.kv().put(RpbPutReq::new("b", RpbContent::new("v"))).await.unwrap_err();
    assert!(denied.to_string().contains("riak_kv.put"), "{denied}");
    let files = format!("ca={0}/ca.pem&cert={0}/client.pem", dir.path().display());
    let riak = Riak::connect(format!("riak://grace@{}?tls=full&{files}", node.addr)).await.unwrap();
    riak.kv().put(RpbPutReq::new("b", RpbContent::new("v"))).await.unwrap();
}

/// Python 3.13 and later, and OpenSSL in strict mode, require these extensions.
#[test]
fn certificates_have_the_extensions_that_strict_clients_require() {
    const KEY_USAGE: [u8; 3] = [0x55, 0x1d, 15];
    const AUTHORITY_KEY_ID: [u8; 3] = [0x55, 0x1d, 35];
    const EXTENDED_KEY_USAGE: [u8; 3] = [0x55, 0x1d, 37];
    let dir = tempfile::tempdir().unwrap();
    drop(ServerProcess::start_node(&[&format!("--tls={}", dir.path().display())]));
    for (file, extensions) in [
        ("ca.pem", &[KEY_USAGE][..]),
        ("node.pem", &[KEY_USAGE, AUTHORITY_KEY_ID, EXTENDED_KEY_USAGE]),
        ("client.pem", &[KEY_USAGE, AUTHORITY_KEY_ID, EXTENDED_KEY_USAGE]),
    ] {
        let certificate = CertificateDer::from_pem_file(dir.path().join(file)).unwrap();
        for extension in extensions {
            assert!(certificate.windows(3).any(|bytes| bytes == extension), "{file} lacks {extension:?}");
        }
    }
}

#[test]
fn a_certificate_that_cannot_be_used_is_named() {
    let dir = tempfile::tempdir().unwrap();
    let option = format!("--tls={}", dir.path().display());
    drop(ServerProcess::start_node(&[&option]));
    let file = |name| dir.path().join(name);
    for (name, content, hint) in [
        ("ca.pem", "", "ca.pem` cannot be used: it holds no certificate"),
        ("node.pem", "hello", "node.pem` cannot be used: it holds no certificate"),
        (
            "node-key.pem",
            "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n",
            "encrypted",
        ),
        (
            "node-key.pem",
            &std::fs::read_to_string(file("client-key.pem")).unwrap(),
            "node.pem` cannot be used: the private key",
        ),
    ] {
        let before = std::fs::read(file(name)).unwrap();
        std::fs::write(file(name), content).unwrap();
        let (code, text) = outcome(&["--port", "0", &option]);
        assert!(code == 1 && text.contains(hint) && text.contains("remove the directory"), "{text}");
        std::fs::write(file(name), before).unwrap();
    }
    let (code, text) = outcome(&["--port", "0", &format!("--tls={}", file("ca.pem").display())]);
    assert!(code == 1 && text.contains("name a directory"), "{text}");
}

/// A directory has certificates if it has the file `ca.pem`.
#[test]
fn a_key_without_its_authority_is_not_replaced() {
    let dir = tempfile::tempdir().unwrap();
    let key = dir.path().join("node-key.pem");
    std::fs::write(&key, "the only copy").unwrap();
    let (code, text) = outcome(&["--port", "0", &format!("--tls={}", dir.path().display())]);
    assert!(code == 1 && text.contains("there is a node-key.pem, but no ca.pem"), "{text}");
    assert_eq!(std::fs::read_to_string(key).unwrap(), "the only copy");
}

#[tokio::test]
async fn nodes_that_start_together_have_the_same_certificates() {
    let dir = tempfile::tempdir().unwrap();
    let option = format!("--tls={}", dir.path().display());
    let starting: Vec<_> = (0..4)
        .map(|_| {
            let option = option.clone();
            std::thread::spawn(move || ServerProcess::start_node(&[&option]))
        })
        .collect();
    for node in starting {
        let node = node.join().unwrap();
        let url = format!("riak://riak:riak@{}?tls=full&ca={}/ca.pem", node.addr, dir.path().display());
        Riak::connect(url).await.unwrap();
    }
}
